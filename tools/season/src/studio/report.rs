//! The figures of many seasons, as the tables of `docs/reference/measurements.md`.

use anyhow::Result;
use sn17_core::policy::OnDemandRules;
use sn17_teams::model::votes::closeness::Estimate;

use super::generators::{EQUAL_GENERATORS, GENERATORS, Generator};
use super::season::{Snapshot, Studio};

const CHOICES: usize = 400;
/// The numbers of choices after which the margins are checked.
const CHECKPOINTS: [usize; 3] = [20, 100, CHOICES];
/// Number of tasks with one result at the end of a season.
const BATCH: u32 = 100;
const PAIRS: usize = 10;

struct Season {
    /// One after each choice.
    snapshots: Vec<Snapshot>,
    batch: [u32; 5],
}

/// Plays each seed three times: with the person, with the judge alone, and with equal generators.
pub fn report(seeds: u64) -> Result<String> {
    let mut seasons = Vec::new();
    let mut judges_batches = Vec::new();
    let mut equal_seasons = Vec::new();
    for seed in 1..=seeds {
        seasons.push(play(GENERATORS, seed)?);
        judges_batches.push(batch_without_choices(seed)?);
        equal_seasons.push(play(EQUAL_GENERATORS, seed)?);
    }
    let agreed = mean(seasons.iter().map(|season| season.snapshots[CHOICES - 1].agreed as f64));
    let parts = [
        format!("{seeds} seasons of {CHOICES} choices, {agreed:.0} of which were the judge's best"),
        ratings(&seasons, &judges_batches),
        milestones(&seasons),
        errors(&seasons, &equal_seasons),
    ];
    Ok(parts.join("\n\n"))
}

fn play(generators: [Generator; 5], seed: u64) -> Result<Season> {
    let mut studio = Studio::new(generators, seed)?;
    let snapshots = (0..CHOICES).map(|_| studio.choose()).collect::<Result<_>>()?;
    Ok(Season { snapshots, batch: studio.batch(BATCH)? })
}

fn batch_without_choices(seed: u64) -> Result<[u32; 5]> {
    let mut studio = Studio::new(GENERATORS, seed)?;
    for _ in 0..CHOICES {
        studio.compare()?;
    }
    studio.batch(BATCH)
}

fn ratings(seasons: &[Season], judges_batches: &[[u32; 5]]) -> String {
    let ends = || seasons.iter().map(|season| &season.snapshots[CHOICES - 1]);
    let row = |(index, generator): (usize, &Generator)| {
        let judge: Vec<Estimate> = ends().map(|end| end.judge[index]).collect();
        let people: Vec<Estimate> = ends().filter_map(|end| end.people[index]).collect();
        [
            generator.name.to_owned(),
            format!("{} %", generator.failures_per_mille / 10),
            format!("{:.0}", generator.appeal),
            with_margin(&people),
            with_margin(&judge),
            format!("{:.0}", mean(judges_batches.iter().map(|batch| f64::from(batch[index])))),
            format!("{:.0}", mean(seasons.iter().map(|season| f64::from(season.batch[index])))),
        ]
    };
    let heading =
        ["generator", "fails", "true rating", "people's", "judge's", "tasks without choices", "with choices"];
    table(heading, GENERATORS.iter().enumerate().map(row))
}

fn milestones(seasons: &[Season]) -> String {
    let row = |name: &str, holds: fn(&Snapshot) -> bool| {
        let holding_at_end =
            |season: &Season| season.snapshots.iter().rev().take_while(|snapshot| holds(snapshot)).count();
        let mut counts: Vec<usize> =
            seasons.iter().map(|season| CHOICES + 1 - holding_at_end(season)).collect();
        counts.sort_unstable();
        let cell = |index: usize| match counts[index] {
            count @ ..=CHOICES => count.to_string(),
            _ => format!("over {CHOICES}"),
        };
        [name.to_owned(), cell(counts.len() / 2), cell(0), cell(counts.len() - 1)]
    };
    let rows = [
        row("some pair is told apart", |snapshot| !snapshot.told_apart.is_empty()),
        row("`faithful` is told from `glossy`", |snapshot| snapshot.told_apart.contains(&[1, 2])),
        row("all five are in the right order", Snapshot::is_in_order),
        row("all five are told apart", |snapshot| {
            snapshot.is_in_order() && snapshot.told_apart.len() == PAIRS
        }),
    ];
    table(["choices until, for good,", "median", "fewest", "most"], rows)
}

fn errors(seasons: &[Season], equal_seasons: &[Season]) -> String {
    let row = |choices: usize| {
        let percent = |seasons: &[Season], share: fn(&Snapshot) -> f64| {
            let shares = seasons.iter().map(|season| share(&season.snapshots[choices - 1]));
            format!("{:.1} %", 100.0 * mean(shares))
        };
        [
            choices.to_string(),
            percent(seasons, share_outside_margins),
            percent(equal_seasons, |snapshot| snapshot.told_apart.len() as f64 / PAIRS as f64),
            percent(equal_seasons, share_told_apart_by_judge),
        ]
    };
    let heading = [
        "choices",
        "true rating outside people's margin",
        "equal pairs told apart by people",
        "by the judge",
    ];
    table(heading, CHECKPOINTS.map(row))
}

fn share_outside_margins(snapshot: &Snapshot) -> f64 {
    let is_outside = |(estimate, generator): (&Option<Estimate>, Generator)| {
        estimate.map(|estimate| (estimate.rating - generator.appeal).abs() > margin(&estimate))
    };
    mean(snapshot.people.iter().zip(GENERATORS).filter_map(is_outside).map(f64::from))
}

fn share_told_apart_by_judge(snapshot: &Snapshot) -> f64 {
    let certainty = OnDemandRules::default().certainty;
    let mut pairs = 0;
    for (index, one) in snapshot.judge.iter().enumerate() {
        pairs += snapshot.judge[..index].iter().filter(|other| one.differs_from(**other, certainty)).count();
    }
    pairs as f64 / PAIRS as f64
}

fn margin(estimate: &Estimate) -> f64 {
    OnDemandRules::default().certainty * estimate.deviation
}

fn with_margin(estimates: &[Estimate]) -> String {
    let rating = mean(estimates.iter().map(|estimate| estimate.rating));
    format!("{rating:.0} ± {:.0}", mean(estimates.iter().map(margin)))
}

fn mean(values: impl Iterator<Item = f64>) -> f64 {
    let values: Vec<f64> = values.collect();
    values.iter().sum::<f64>() / values.len() as f64
}

fn table<const COLUMNS: usize>(
    heading: [&str; COLUMNS],
    rows: impl IntoIterator<Item = [String; COLUMNS]>,
) -> String {
    let head = [heading, ["---"; COLUMNS]].map(|cells| cells.map(str::to_owned));
    let lines: Vec<String> =
        head.into_iter().chain(rows).map(|cells| format!("| {} |", cells.join(" | "))).collect();
    lines.join("\n")
}
