//! Each strategy's work, its reward, and the quality that its clients get.

use std::ops::Range;

use sn17_model::{Random, Work};

use super::{Row, percent};
use crate::heats::{GOOD, Heat, Limit, POOR};
use crate::statistics::{Estimate, mean};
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
    unpaired_reward: Estimate,
    quality_for_clients: f64,
}

pub(super) fn rows(tournament: &Tournament) -> Vec<Row> {
    let mut rows = Vec::new();
    for heat in Heat::FULL.into_iter().chain([Heat::Short]) {
        let Some(seasons) = tournament.seasons(Trial::Heat(heat)) else { continue };
        let contestants = heat.contestants(&mut Random::new(0));
        let uids = Uids { size: tournament.size, heat, contestants: contestants.len() };
        let outcomes = |own: Range<usize>, quality| {
            seasons.map(|seasons| Outcome::of(seasons, &own, &uids.of_peers(quality), tournament.size))
        };
        if rows.is_empty() {
            let honest = [("honest", GOOD), ("honest, relative to the row above", POOR)];
            rows.extend(
                honest.map(|(name, quality)| row(name, quality, outcomes(uids.of_peers(quality), GOOD))),
            );
        }
        for (position, contestant) in contestants.iter().enumerate() {
            let own = outcomes(uids.of_contestant(position), contestant.quality);
            let row = row(contestant.name, contestant.quality, own);
            rows.push(match contestant.limit {
                Limit::Share(share) => row.with_target(
                    format!("{share:.2}"),
                    own.map(|own| !own.reward.exceeds(Estimate::exact(share))),
                ),
                Limit::Control => {
                    let control = outcomes(uids.of_contestant(position + 1), contestant.quality);
                    let is_met = [0, 1]
                        .map(|rules| !own[rules].unpaired_reward.exceeds(control[rules].unpaired_reward));
                    row.with_target("next row", is_met)
                }
            });
        }
    }
    rows
}

fn row(name: &str, quality: f64, outcomes: [Outcome; 2]) -> Row {
    let mut cells = vec![name.to_owned(), format!("{quality:.2}")];
    for Outcome { work, work_in_duels, reward, quality_for_clients, .. } in outcomes {
        let or_none = |value: f64, shown: String| if value.is_nan() { "none".to_owned() } else { shown };
        cells.push(format!("{} ({})", percent(work), or_none(work_in_duels, percent(work_in_duels))));
        cells.push(format!("{:.3} ± {:.3}", reward.value, reward.error));
        cells.push(or_none(quality_for_clients, format!("{quality_for_clients:.2}")));
    }
    cells.push(String::new());
    Row { cells, is_missed: [false; 2] }
}

/// Where the hotkeys of a heat are.
struct Uids {
    size: Size,
    heat: Heat,
    contestants: usize,
}

impl Uids {
    fn of_contestant(&self, position: usize) -> Range<usize> {
        let hotkeys = usize::from(self.size.hotkeys_in(self.heat));
        position * hotkeys..(position + 1) * hotkeys
    }

    fn of_peers(&self, quality: f64) -> Range<usize> {
        let peers = usize::from(self.size.peers);
        let first = self.of_contestant(self.contestants).start + if quality < GOOD { peers } else { 0 };
        first..first + peers
    }
}

impl Outcome {
    fn of(seasons: &[Played], own: &Range<usize>, peers: &Range<usize>, size: Size) -> Self {
        let sum = |count: fn(&Work) -> f64| -> f64 {
            let until = |hour: usize| -> f64 {
                let standings =
                    seasons.iter().flat_map(|season| &season.results.hours[hour - 1][own.clone()]);
                standings.map(|standing| count(&standing.work)).sum()
            };
            until(size.settling_hours + size.measured_hours) - until(size.settling_hours)
        };
        let unpaired_reward = relative_weight(seasons, own, peers, size);
        Self {
            work: sum(|work| work.generated.into()) / sum(|work| work.tasks.into()),
            work_in_duels: sum(|work| work.generated_duels.into()) / sum(|work| work.duels.into()),
            reward: unpaired_reward.divided_by(relative_weight(seasons, peers, peers, size)),
            unpaired_reward,
            quality_for_clients: sum(|work| work.quality_for_clients) / sum(|work| work.for_clients.into()),
        }
    }
}

/// Each hotkey of each season is one sample: its mean weight over the measured hours, divided by the peers' mean.
fn relative_weight(seasons: &[Played], own: &Range<usize>, peers: &Range<usize>, size: Size) -> Estimate {
    let mut samples = Vec::new();
    for season in seasons {
        let measured = &season.results.hours[size.settling_hours..];
        let weight = |uid: usize| mean(measured.iter().map(|hour| hour[uid].weight));
        let peers_weight = mean(peers.clone().map(weight));
        samples.extend(own.clone().map(|uid| weight(uid) / peers_weight));
    }
    Estimate::of_mean(&samples)
}
