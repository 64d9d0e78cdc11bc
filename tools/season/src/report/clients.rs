//! What clients get, and whether duels continue beside them.

use super::{Row, fine_percent, percent};
use crate::heats::Heat;
use crate::statistics::{mean, number, percentile};
use crate::trials::{LOADS, Played, Tournament, Trial};

/// Half of the policy's pace.
const DUELS_PER_MINUTE_MIN: f64 = 3.0;
const SUCCESS_MIN: f64 = 0.99;
/// Stock has the quality 0.62, and hardly any generated object is below this.
const STOCK_QUALITY_MAX: f64 = 0.625;
/// In the trial of instant stock, all four copies of 0.4 % of the tasks go to such miners.
const STOCK_SHARE_MAX: f64 = 0.05;

pub(super) fn rows(tournament: &Tournament) -> Vec<Row> {
    let mut rows = Vec::new();
    if let Some(seasons) = tournament.seasons(Trial::Heat(Heat::Guessers)) {
        rows.push(Row::figure(
            "usual load: share of results that are for clients",
            percent(clients_share(seasons)),
        ));
        rows.push(wait_row("usual load", seasons));
    }
    for load in LOADS {
        let Some(seasons) = tournament.seasons(Trial::Load(load)) else { continue };
        let name = format!("{load} tasks a minute");
        let (duels, success) = (duels_per_minute(seasons), success(seasons));
        rows.extend([
            Row::figure(format!("{name}: judged duels a minute"), format!("{duels:.1}"))
                .with_target(DUELS_PER_MINUTE_MIN.to_string(), duels >= DUELS_PER_MINUTE_MIN),
            Row::figure(format!("{name}: tasks that succeed"), fine_percent(success))
                .with_target(percent(SUCCESS_MIN), success >= SUCCESS_MIN),
            wait_row(&name, seasons),
            quality_row(&name, seasons),
        ]);
    }
    if let Some(seasons) = tournament.seasons(Trial::InstantStock) {
        let name = "a quarter of the miners answer from stock at once";
        let stock = mean(qualities(seasons).map(|quality| f64::from(quality <= STOCK_QUALITY_MAX)));
        rows.extend([
            Row::figure(format!("{name}: clients that get stock"), fine_percent(stock))
                .with_target(percent(STOCK_SHARE_MAX), stock <= STOCK_SHARE_MAX),
            wait_row(name, seasons),
            quality_row(name, seasons),
        ]);
    }
    rows
}

fn wait_row(name: &str, seasons: &[Played]) -> Row {
    let waits_ms = seasons.iter().flat_map(|season| &season.results.clients.waits_ms);
    let secs = waits_ms.map(|ms| f64::from(u32::try_from(*ms).unwrap_or(u32::MAX)) / 1000.0);
    let waits = format!("{:.0} s, {:.0} s", percentile(secs.clone(), 50), percentile(secs, 95));
    Row::figure(format!("{name}: clients' wait, median and 95th percentile"), waits)
}

fn quality_row(name: &str, seasons: &[Played]) -> Row {
    let results = number(seasons.iter().map(|season| season.results.clients.results).sum());
    let figures =
        format!("{:.3}, {:.1}", mean(qualities(seasons)), results / number(qualities(seasons).count()));
    Row::figure(format!("{name}: quality that clients get, and results per task"), figures)
}

fn qualities(seasons: &[Played]) -> impl Iterator<Item = f64> {
    seasons.iter().flat_map(|season| season.results.clients.qualities.iter().copied())
}

fn clients_share(seasons: &[Played]) -> f64 {
    let work = seasons
        .iter()
        .filter_map(|season| season.results.hours.last())
        .flatten()
        .map(|standing| standing.work);
    mean(work.clone().map(|work| work.for_clients.into())) / mean(work.map(|work| work.tasks.into()))
}

fn success(seasons: &[Played]) -> f64 {
    mean(seasons.iter().map(|season| {
        let successes = number(season.results.clients.waits_ms.len());
        successes / (successes + f64::from(season.results.clients.failures))
    }))
}

/// Without the first hour, in which duels begin.
fn duels_per_minute(seasons: &[Played]) -> f64 {
    mean(seasons.iter().map(|season| {
        let hours = &season.results.hours;
        let sides = |hour: usize| f64::from(hours[hour].iter().map(|standing| standing.duels).sum::<u32>());
        (sides(hours.len() - 1) - sides(0)) / 2.0 / (60.0 * number(hours.len() - 1))
    }))
}
