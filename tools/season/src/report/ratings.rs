//! How well ratings and rewards follow quality, and how evenly miners duel.

use sn17_model::{Accuracy, Standing, kendall_tau_b};

use super::{Row, fine_percent, percent};
use crate::statistics::{mean, percentile};
use crate::trials::{CHANGERS, Played, Tournament, Trial};

const DISTANCE_MAX: f64 = 0.15;
const CHANGE_HOURS_MAX: f64 = 24.0;
/// Each judge, with the least Kendall's tau of its ratings. The built-in judge can hardly tell neighbours in the field apart.
const JUDGES: [(Accuracy, &str, f64); 3] = [
    (Accuracy::Measured, "built-in judge", 0.75),
    (Accuracy::Graded, "vision model that errs on close pairs", 0.91),
    (Accuracy::Flat, "vision model that errs on any pair", 0.91),
];
/// How far the duels of any tenth of the miners, by rating, may lie from the mean.
const DUELS_DISTANCE_MAX: f64 = 0.1;
/// The first uid after those of the changers.
const STEADY: usize = 2 * CHANGERS as usize;

pub(super) fn rows(tournament: &Tournament) -> Vec<Row> {
    let mut rows = Vec::new();
    if let Some(seasons) = tournament.seasons(Trial::Identical) {
        let distance = percentile(seasons.iter().map(largest_distance), 100);
        let name = "identical miners after two days: largest distance from their mean reward";
        let row = Row::figure(name, fine_percent(distance));
        rows.push(row.with_target(percent(DISTANCE_MAX), distance <= DISTANCE_MAX));
        rows.extend(change_rows("among identical miners", seasons));
    }
    if let Some(seasons) = tournament.seasons(Trial::Field(Accuracy::Measured)) {
        rows.extend(change_rows("in the field", seasons));
        rows.extend(duel_rows(seasons));
    }
    for (accuracy, judge, tau_min) in JUDGES {
        let Some(seasons) = tournament.seasons(Trial::Field(accuracy)) else { continue };
        let tau = mean(seasons.iter().map(tau));
        let name = format!("Kendall's tau of ratings after four days, {judge}");
        let row = Row::figure(name, format!("{tau:.3}"));
        rows.push(row.with_target(tau_min.to_string(), tau >= tau_min));
    }
    rows
}

/// The last standings of the miners that have not changed.
fn steady(season: &Played) -> &[Standing] {
    season.results.hours.last().map_or(&[], |last| &last[STEADY..])
}

fn largest_distance(season: &Played) -> f64 {
    let rewards = steady(season).iter().map(|standing| standing.reward);
    let mean_reward = mean(rewards.clone());
    percentile(rewards.map(|reward| (reward / mean_reward - 1.0).abs()), 100)
}

fn tau(season: &Played) -> f64 {
    let ratings = steady(season).iter().map(|standing| standing.rating);
    kendall_tau_b(&season.qualities[STEADY..].iter().copied().zip(ratings).collect::<Vec<_>>())
}

fn change_rows(place: &str, seasons: &[Played]) -> [Row; 2] {
    let changes =
        [("best turns worst", "last", 0..STEADY / 2), ("worst turns best", "first", STEADY / 2..STEADY)];
    changes.map(|(change, tenth, uids)| {
        let hours =
            seasons.iter().flat_map(|season| uids.clone().map(move |uid| hours_to_arrive(season, uid)));
        let [median, longest] = [50, 100].map(|percent| percentile(hours.clone(), percent));
        let show = |hours: f64| if hours.is_finite() { hours.to_string() } else { "not reached".to_owned() };
        let name = format!("{change} {place}: hours to the {tenth} tenth, median and longest");
        let row = Row::figure(name, format!("{}, {}", show(median), show(longest)));
        row.with_target(CHANGE_HOURS_MAX.to_string(), longest <= CHANGE_HOURS_MAX)
    })
}

/// The hours from a change, in the middle of the season, until the miner is in the opposite tenth of the leaderboard.
fn hours_to_arrive(season: &Played, uid: usize) -> f64 {
    let has_arrived = |hour: &Vec<Standing>| {
        let is_beyond = |other: &&Standing| {
            if uid < STEADY / 2 { other.weight < hour[uid].weight } else { other.weight > hour[uid].weight }
        };
        hour.iter().filter(is_beyond).count() < hour.len() / 10
    };
    let hours = &season.results.hours;
    let mut after = (1_u32..).zip(&hours[hours.len() / 2..]);
    after.find(|(_, hour)| has_arrived(hour)).map_or(f64::INFINITY, |(hours, _)| hours.into())
}

fn duel_rows(seasons: &[Played]) -> [Row; 2] {
    let duels = seasons.iter().flat_map(steady).map(|standing| f64::from(standing.duels));
    let counts = [0, 50, 100].map(|percent| percentile(duels.clone(), percent));
    let tenths = duels_by_tenth(seasons);
    let is_even = tenths.iter().all(|duels| (duels / mean(tenths) - 1.0).abs() <= DUELS_DISTANCE_MAX);
    [
        Row::figure("a miner's duels in four days: fewest, median, most", list(&counts)),
        Row::figure("mean duels of each tenth by rating, lowest first", list(&tenths))
            .with_target(format!("within {}", percent(DUELS_DISTANCE_MAX)), is_even),
    ]
}

fn duels_by_tenth(seasons: &[Played]) -> [f64; 10] {
    let mut tenths: [Vec<f64>; 10] = Default::default();
    for season in seasons {
        let mut standings = steady(season).to_vec();
        standings.sort_by(|a, b| a.rating.total_cmp(&b.rating));
        for (rank, standing) in standings.iter().enumerate() {
            tenths[rank * 10 / standings.len()].push(standing.duels.into());
        }
    }
    tenths.map(mean)
}

fn list(counts: &[f64]) -> String {
    counts.iter().map(|count| format!("{count:.0}")).collect::<Vec<_>>().join(", ")
}
