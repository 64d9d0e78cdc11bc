//! The seasons of the tournament: their casts, and playing them on every core.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use clap::ValueEnum;
use sn17_core::policy::Policy;
use sn17_model::{Accuracy, Action, Entrant, Fault, Object, Random, Results, Season, Setup};

use crate::heats::{GOOD, Heat, POOR};
use crate::matches::{Network, Rival};
use crate::strategies::Always;

/// The field's qualities are normal, and cut off at the worst and the best generator.
const FIELD_MEAN: f64 = 0.82;
const FIELD_DEVIATION: f64 = 0.05;
const WORST: f64 = 0.7;
const BEST: f64 = 0.95;
/// With this many tasks an hour, 256 miners make a fifth of their results for clients.
const TASKS_HOURLY: u64 = 148;
/// Trials of ratings begin with this many miners that fall from best to worst, and as many that rise.
pub(crate) const CHANGERS: u16 = 2;
/// Clients' tasks a minute whose copies could fill every pull, and nearly three times as many.
pub(crate) const LOADS: [u64; 2] = [13, 35];

/// A part of the tournament that can be played alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Part {
    /// Miners that guess duels.
    Guessers,
    /// Miners that neglect clients, skip, throw duels or replace hotkeys.
    Shirkers,
    /// Miners that are their own clients.
    OwnClients,
    /// Stock, poor, identical and selfish miners, in networks of several sizes.
    Matches,
    /// Identical miners, for two days.
    Identical,
    /// Miners of different quality, for four days.
    Field,
    /// Heavy load, and instant poor results.
    Clients,
    #[value(skip)]
    Short,
}

impl Part {
    pub const FULL: [Self; 7] = [
        Self::Guessers,
        Self::Shirkers,
        Self::OwnClients,
        Self::Matches,
        Self::Identical,
        Self::Field,
        Self::Clients,
    ];

    fn trials(self) -> Vec<Trial> {
        match self {
            Self::Guessers => vec![Trial::Heat(Heat::Guessers)],
            Self::Shirkers => [Heat::Shirkers, Heat::Crowd].map(Trial::Heat).into(),
            Self::OwnClients => {
                [Heat::Honest, Heat::OwnClients, Heat::HardPrompts, Heat::Flood].map(Trial::Heat).into()
            }
            Self::Short => vec![Trial::Heat(Heat::Short)],
            Self::Matches => {
                let all =
                    Rival::ALL.into_iter().flat_map(|rival| Network::ALL.map(|network| (network, rival)));
                let played = all.filter(|(network, rival)| rival.plays_in(*network));
                played.map(|(network, rival)| Trial::Match(network, rival)).collect()
            }
            Self::Identical => vec![Trial::Identical],
            Self::Field => [Accuracy::Measured, Accuracy::Graded, Accuracy::Flat].map(Trial::Field).into(),
            Self::Clients => LOADS.map(Trial::Load).into_iter().chain([Trial::InstantStock]).collect(),
        }
    }
}

/// How large a tournament is.
#[derive(Clone, Copy, Debug)]
pub struct Size {
    pub miners: u16,
    /// Seasons of most trials. Their seeds count from 1.
    pub seeds: u64,
    /// The hotkeys of each strategy.
    pub hotkeys: u16,
    /// The honest hotkeys of each quality with which strategies are compared.
    pub peers: u16,
    /// The first hours of a heat, which are not measured.
    pub settling_hours: usize,
}

impl Size {
    pub const FULL: Self = Self { miners: 256, seeds: 5, hotkeys: 6, peers: 24, settling_hours: 10 };
    /// Duels and clients' tasks are scaled down with the miners.
    pub const SHORT: Self = Self { miners: 86, seeds: 3, hotkeys: 8, peers: 12, settling_hours: 10 };

    pub(crate) const fn measured_hours(self, heat: Heat) -> Range<usize> {
        let hours = match heat {
            // Guessers' ratings vary more, and some shirkers act only twice a day.
            Heat::Guessers | Heat::Shirkers | Heat::Short => 12,
            Heat::Honest | Heat::Crowd | Heat::OwnClients | Heat::HardPrompts | Heat::Flood => 4,
        };
        self.settling_hours..self.settling_hours + hours
    }

    /// The hotkeys of each of the heat's strategies.
    pub(crate) fn hotkeys_in(self, heat: Heat) -> u16 {
        if heat == Heat::Crowd { self.miners / 3 } else { self.hotkeys }
    }
}

/// A kind of season.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Trial {
    /// The contestants, then their good and their poor peers, then the field.
    Heat(Heat),
    /// The rival's hotkeys, then good miners.
    Match(Network, Rival),
    /// The changers, then identical miners.
    Identical,
    /// The changers, then the field.
    Field(Accuracy),
    /// The field, with this many clients' tasks a minute.
    Load(u64),
    /// A quarter of the miners answer from stock at once.
    InstantStock,
}

/// A season that has been played.
#[derive(Debug)]
pub(crate) struct Played {
    /// Each uid's quality at the start.
    pub(crate) qualities: Vec<f64>,
    pub(crate) results: Results,
}

impl Trial {
    fn seeds(self, size: Size) -> u64 {
        match self {
            Self::Match(network, _) => network.seeds(size),
            // These seasons are long, and each has many miners to compare.
            Self::Field(_) => size.seeds.div_ceil(3),
            Self::Heat(_) | Self::Identical | Self::Load(_) | Self::InstantStock => size.seeds,
        }
    }

    fn hours(self, size: Size) -> u64 {
        match self {
            Self::Match(_, rival) => rival.measured_hours().end as u64,
            Self::Heat(heat) => size.measured_hours(heat).end as u64,
            Self::Identical => 48,
            Self::Field(_) => 96,
            Self::Load(_) | Self::InstantStock => 4,
        }
    }

    fn setup(self, size: Size, seed: u64) -> Setup {
        if let Self::Match(network, rival) = self {
            let policy = if network == Network::Small { Policy::small() } else { Policy::default() };
            let tasks_hourly = TASKS_HOURLY * u64::from(network.miners(size)) / u64::from(Size::FULL.miners);
            let setup = Setup::tournament_by(policy, seed, tasks_hourly, self.hours(size));
            return Setup { accuracy: rival.accuracy(), ..setup };
        }
        let scaled = |full: u64| full * u64::from(size.miners) / u64::from(Size::FULL.miners);
        let tasks_hourly = if let Self::Load(per_minute) = self { per_minute * 60 } else { TASKS_HOURLY };
        let mut setup = Setup::tournament(seed, scaled(tasks_hourly), self.hours(size));
        let policy = &mut setup.policy;
        policy.duels.slots = size.miners.into();
        policy.duels.per_minute = scaled(policy.duels.per_minute.into()).try_into().unwrap_or(1);
        policy.miners.strong_miners =
            policy.miners.strong_miners * usize::from(size.miners) / usize::from(Size::FULL.miners);
        if let Self::Field(accuracy) = self {
            setup.accuracy = accuracy;
        }
        setup
    }

    fn cast(self, size: Size, random: &mut Random) -> Vec<Entrant> {
        let changers = || {
            let hour = self.hours(size) / 2;
            [(BEST, WORST), (WORST, BEST)]
                .map(|(early, late)| Entrant { change: Some((hour, late)), ..honest(CHANGERS, early) })
        };
        let mut cast: Vec<Entrant> = match self {
            Self::Heat(heat) => {
                let entrants =
                    heat.contestants(&mut Random::new(random.next())).into_iter().map(|contestant| Entrant {
                        has_one_coldkey: contestant.has_one_coldkey,
                        strategy: contestant.strategy,
                        ..honest(size.hotkeys_in(heat), contestant.quality)
                    });
                entrants.chain([GOOD, POOR].map(|quality| honest(size.peers, quality))).collect()
            }
            Self::Match(network, rival) => return rival.cast(network, size, random),
            Self::Identical => {
                changers().into_iter().chain([honest(size.miners - 2 * CHANGERS, FIELD_MEAN)]).collect()
            }
            Self::Field(_) => changers().into(),
            Self::Load(_) => Vec::new(),
            Self::InstantStock => {
                let strategy = Box::new(Always(Action::at_once(Object::Stock)));
                vec![Entrant { strategy, ..honest(size.miners / 4, POOR) }]
            }
        };
        let taken: u16 = cast.iter().map(|entrant| entrant.hotkeys).sum();
        let mut draw_quality = || (FIELD_MEAN + FIELD_DEVIATION * random.normal()).clamp(WORST, BEST);
        cast.extend((taken..size.miners).map(|_| honest(1, draw_quality())));
        cast
    }

    fn play(self, size: Size, seed: u64) -> Result<Played, Fault> {
        // The season's own numbers start from the seed itself.
        let cast = self.cast(size, &mut Random::new(!seed));
        let qualities =
            cast.iter().flat_map(|entrant| vec![entrant.quality; entrant.hotkeys.into()]).collect();
        Ok(Played { qualities, results: Season::play_tournament(self.setup(size, seed), cast)? })
    }
}

pub(crate) fn honest(hotkeys: u16, quality: f64) -> Entrant {
    Entrant {
        hotkeys,
        has_one_coldkey: false,
        quality,
        change: None,
        strategy: Box::new(Always(Action::HONEST)),
    }
}

/// The played seasons of each trial.
#[derive(Debug)]
pub struct Tournament {
    pub(crate) size: Size,
    seasons: BTreeMap<Trial, Vec<Played>>,
}

impl Tournament {
    /// Plays these parts, and tells `progress` of each season that has ended.
    ///
    /// # Errors
    /// See [`Fault`].
    pub fn play(size: Size, parts: &[Part], progress: impl Fn(&str) + Sync) -> Result<Self, Fault> {
        let trials = parts.iter().flat_map(|part| part.trials());
        let planned: Vec<_> =
            trials.flat_map(|trial| (1..=trial.seeds(size)).map(move |seed| (trial, seed))).collect();
        let played = map_on_every_core(&planned, |position, &(trial, seed)| {
            let played = trial.play(size, seed);
            progress(&format!("[{}/{}] {trial:?}, seed {seed}", position + 1, planned.len()));
            played
        });
        let mut seasons: BTreeMap<_, Vec<Played>> = BTreeMap::new();
        for ((trial, _), played) in planned.into_iter().zip(played) {
            seasons.entry(trial).or_default().push(played?);
        }
        Ok(Self { size, seasons })
    }

    /// None if the trial was not played.
    pub(crate) fn seasons(&self, trial: Trial) -> Option<&[Played]> {
        self.seasons.get(&trial).map(Vec::as_slice)
    }
}

/// The outputs are in the order of the inputs, however many cores there are.
fn map_on_every_core<I: Sync, O: Send>(inputs: &[I], map: impl Fn(usize, &I) -> O + Sync) -> Vec<O> {
    let next = AtomicUsize::new(0);
    let work = || -> Vec<(usize, O)> {
        let positions = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        positions.map_while(|position| Some((position, map(position, inputs.get(position)?)))).collect()
    };
    let cores = thread::available_parallelism().map_or(1, usize::from);
    let outputs: BTreeMap<usize, O> = thread::scope(|scope| {
        let workers: Vec<_> = (0..cores).map(|_| scope.spawn(work)).collect();
        workers.into_iter().flat_map(|worker| worker.join().expect("no season panics")).collect()
    });
    outputs.into_values().collect()
}
