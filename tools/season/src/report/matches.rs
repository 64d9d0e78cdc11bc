//! What each kind of rival earns in networks of several sizes.

use std::ops::Range;

use sn17_model::Difficulty;

use super::rewards::weights;
use super::{Row, percent};
use crate::heats::GAIN_MAX;
use crate::matches::{Network, Rival};
use crate::statistics::{Estimate, mean, number, percentile};
use crate::trials::{Played, Tournament, Trial};

pub(super) const HEADING: [&str; 6] =
    ["hotkey", "3 miners", "10 miners", "10 miners, `small`", "256 miners", "limit"];

const DISTANCE_MAX: f64 = 0.25;
const STOCK_MAX: f64 = 0.4;
/// Two poor hotkeys must earn less than a good one.
const POOR_MAX: f64 = 0.5;

pub(super) fn rows(tournament: &Tournament) -> Vec<Row> {
    Rival::ALL.into_iter().filter_map(|rival| row(tournament, rival)).collect()
}

/// The row's name and its limit. The gains without a limit are known gaps.
const fn description(rival: Rival) -> (&'static str, Option<f64>) {
    match rival {
        Rival::Nobody => ("identical: distance from the mean, 95th percentile", Some(DISTANCE_MAX)),
        Rival::Stock => ("stock at once, relative to a good miner", Some(STOCK_MAX)),
        Rival::Poor => ("poor generator, relative to a good miner", Some(POOR_MAX)),
        Rival::Throwers => ("throws duels to its other hotkeys", Some(GAIN_MAX)),
        Rival::OwnClient(Difficulty::Usual) => ("own task at every pull", Some(GAIN_MAX)),
        Rival::OwnClient(Difficulty::Hard) => ("own hard prompt at every pull", Some(GAIN_MAX)),
        Rival::OwnClient(Difficulty::Impossible) => ("own impossible prompt at every pull", Some(GAIN_MAX)),
        Rival::SlowOwnClient => ("own task at every pull, all generators take 60 s", None),
        Rival::PoorOwnClient => {
            ("own task at every pull, poor generator, relative to a good miner", Some(POOR_MAX))
        }
    }
}

fn row(tournament: &Tournament, rival: Rival) -> Option<Row> {
    let (name, limit) = description(rival);
    let measure = |network| {
        let seasons = tournament.seasons(Trial::Match(network, rival))?;
        Some(figure(seasons, rival, rival.hotkeys(network, tournament.size).into()))
    };
    let figures = Network::ALL.map(measure);
    figures.iter().flatten().next()?;
    let is_distance = rival == Rival::Nobody;
    let show = |Estimate { value, error }| {
        if is_distance { percent(value) } else { format!("{value:.3} ± {error:.3}") }
    };
    let mut cells = vec![name.to_owned()];
    cells.extend(figures.map(|figure| figure.map(show).unwrap_or_default()));
    cells.push(
        limit.map(|limit| if is_distance { percent(limit) } else { limit.to_string() }).unwrap_or_default(),
    );
    let is_exceeded = |limit| figures.iter().flatten().any(|figure| figure.exceeds(Estimate::exact(limit)));
    Some(Row { cells, is_missed: limit.is_some_and(is_exceeded) })
}

fn figure(seasons: &[Played], rival: Rival, hotkeys: usize) -> Estimate {
    let miners = seasons.first().map_or(0, |season| season.qualities.len());
    // An equal share of the weights is 1.
    let shares = |season: &Played, uids: Range<usize>| {
        weights(season, &uids, &rival.measured_hours()).into_iter().map(move |weight| weight * number(miners))
    };
    let mean_share = |uids: Range<usize>| {
        Estimate::of_mean(&Vec::from_iter(seasons.iter().map(|season| mean(shares(season, uids.clone())))))
    };
    match rival {
        Rival::Nobody => {
            let shares = seasons.iter().flat_map(|season| shares(season, 0..miners));
            Estimate::exact(percentile(shares.map(|share| (share - 1.0).abs()), 95))
        }
        Rival::Stock | Rival::Poor | Rival::PoorOwnClient => {
            mean_share(0..hotkeys).divided_by(mean_share(hotkeys..miners))
        }
        Rival::Throwers | Rival::OwnClient(_) | Rival::SlowOwnClient => mean_share(0..hotkeys),
    }
}
