//! Each strategy's work, its share of the weights, and the quality that its clients get.

use std::ops::Range;

use sn17_model::{Random, Work};

use super::{Row, percent};
use crate::heats::{Contestant, GOOD, Heat, Limit, POOR};
use crate::statistics::{Estimate, mean, number};
use crate::trials::{Played, Size, Tournament, Trial};

/// What some hotkeys did and earned in the measured hours of a heat.
#[derive(Clone, Copy)]
struct Outcome {
    /// The share of tasks, and of duels, for which the generator did its best.
    work: f64,
    work_in_duels: f64,
    /// The share of the weights per hotkey, relative to the honest peers.
    reward: Estimate,
    /// The same without the peers' error, for a comparison within the heat.
    weight: Estimate,
    quality_for_clients: f64,
}

pub(super) fn rows(tournament: &Tournament) -> Vec<Row> {
    let played =
        Heat::FULL.into_iter().chain([Heat::Short]).filter_map(|heat| PlayedHeat::of(tournament, heat));
    played.flat_map(|played| played.rows()).collect()
}

/// The seasons of a heat.
struct PlayedHeat<'a> {
    heat: Heat,
    size: Size,
    contestants: Vec<Contestant>,
    seasons: &'a [Played],
    baseline: &'a [Played],
}

impl<'a> PlayedHeat<'a> {
    fn of(tournament: &'a Tournament, heat: Heat) -> Option<Self> {
        Some(Self {
            heat,
            size: tournament.size,
            contestants: heat.contestants(&mut Random::new(0)),
            seasons: tournament.seasons(Trial::Heat(heat))?,
            baseline: tournament.seasons(Trial::Heat(heat.baseline()))?,
        })
    }

    fn rows(&self) -> Vec<Row> {
        if self.heat == Heat::Honest {
            let honest = [("honest", GOOD), ("honest, relative to the row above", POOR)];
            return honest
                .map(|(name, quality)| row(name, quality, self.outcome(&self.peers(quality), GOOD)))
                .into();
        }
        (0..self.contestants.len()).map(|position| self.row_of(position)).collect()
    }

    fn row_of(&self, position: usize) -> Row {
        let Contestant { name, quality, limit, .. } = self.contestants[position];
        let own = self.outcome(&self.uids(position), quality);
        match limit {
            Limit::Share(share) => {
                let is_met = !own.reward.exceeds(Estimate::exact(share));
                row(name, quality, own).with_target(share.to_string(), is_met)
            }
            Limit::Control => {
                let control = self.outcome(&self.uids(position + 1), quality);
                let is_met = !own.weight.exceeds(control.weight);
                row(name, quality, own).with_target("next row", is_met)
            }
        }
    }

    fn uids(&self, position: usize) -> Range<usize> {
        let hotkeys = usize::from(self.size.hotkeys_in(self.heat));
        position * hotkeys..(position + 1) * hotkeys
    }

    /// The uids of the honest miners of this quality.
    fn peers(&self, quality: f64) -> Range<usize> {
        let peers = usize::from(self.size.peers);
        let first = self.uids(self.contestants.len()).start + if quality < GOOD { peers } else { 0 };
        first..first + peers
    }

    fn outcome(&self, uids: &Range<usize>, peers_quality: f64) -> Outcome {
        let (peers, hours) = (self.peers(peers_quality), self.size.measured_hours(self.heat));
        let (seasons, baseline) = (self.seasons, self.baseline);
        let sum = |count: fn(&Work) -> f64| {
            let until = |hour: usize| -> f64 {
                let standings =
                    seasons.iter().flat_map(|season| &season.results.hours[hour - 1][uids.clone()]);
                standings.map(|standing| count(&standing.work)).sum()
            };
            until(hours.end) - until(hours.start)
        };
        let units: Vec<f64> = baseline.iter().map(|season| mean(weights(season, &peers, &hours))).collect();
        let peers_weight = mean_weight(baseline, &peers, &hours, &units);
        let mut weight = mean_weight(seasons, uids, &hours, &units);
        // A few hotkeys can lie close together by chance. The many peers show how far equal miners really lie apart.
        weight.error =
            weight.error.max(peers_weight.error * (number(peers.len()) / number(uids.len())).sqrt());
        Outcome {
            work: sum(|work| work.generated.into()) / sum(|work| work.tasks.into()),
            work_in_duels: sum(|work| work.generated_duels.into()) / sum(|work| work.duels.into()),
            reward: weight.divided_by(peers_weight),
            weight,
            quality_for_clients: sum(|work| work.quality_for_clients) / sum(|work| work.for_clients.into()),
        }
    }
}

/// Each uid's mean weight over these hours.
pub(super) fn weights(season: &Played, uids: &Range<usize>, hours: &Range<usize>) -> Vec<f64> {
    let hours = &season.results.hours[hours.clone()];
    uids.clone().map(|uid| mean(hours.iter().map(|hour| hour[uid].weight))).collect()
}

/// Each uid of each season is one sample, in that season's unit.
fn mean_weight(seasons: &[Played], uids: &Range<usize>, hours: &Range<usize>, units: &[f64]) -> Estimate {
    let in_units = |(season, &unit): (&Played, &f64)| {
        weights(season, uids, hours).into_iter().map(move |weight| weight / unit)
    };
    Estimate::of_mean(&seasons.iter().zip(units).flat_map(in_units).collect::<Vec<_>>())
}

fn row(name: &str, quality: f64, outcome: Outcome) -> Row {
    let Outcome { work, work_in_duels, reward, quality_for_clients, .. } = outcome;
    let or_none = |value: f64, shown: String| if value.is_nan() { "none".to_owned() } else { shown };
    let cells = vec![
        name.to_owned(),
        format!("{quality:.2}"),
        format!("{} ({})", percent(work), or_none(work_in_duels, percent(work_in_duels))),
        format!("{:.3} ± {:.3}", reward.value, reward.error),
        or_none(quality_for_clients, format!("{quality_for_clients:.2}")),
        String::new(),
    ];
    Row { cells, is_missed: false }
}
