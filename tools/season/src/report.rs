//! The tournament's Markdown tables, and the targets that the rules miss.

mod clients;
mod matches;
mod ratings;
mod rewards;

use std::fmt;

use crate::trials::Tournament;

const REWARDS_HEADING: [&str; 6] =
    ["strategy", "generator", "work (in duels)", "weight", "clients get", "limit"];
const FIGURES_HEADING: [&str; 3] = ["figure", "result", "target"];

#[derive(Debug)]
pub struct Report {
    matches: Vec<Row>,
    rewards: Vec<Row>,
    figures: Vec<Row>,
}

/// A row of any table. Its first cell is its name, and its last cell is its target.
#[derive(Debug)]
struct Row {
    cells: Vec<String>,
    is_missed: bool,
}

impl Row {
    /// A figure without a target.
    fn figure(name: impl Into<String>, value: String) -> Self {
        Self { cells: vec![name.into(), value, String::new()], is_missed: false }
    }

    fn with_target(mut self, target: impl Into<String>, is_met: bool) -> Self {
        self.cells.pop();
        self.cells.push(target.into());
        Self { is_missed: !is_met, ..self }
    }
}

impl Report {
    pub fn of(tournament: &Tournament) -> Self {
        let figures = ratings::rows(tournament).into_iter().chain(clients::rows(tournament));
        Self {
            matches: matches::rows(tournament),
            rewards: rewards::rows(tournament),
            figures: figures.collect(),
        }
    }

    /// The names of the rows whose limit or target is missed.
    pub fn misses(&self) -> Vec<&str> {
        let rows = self.matches.iter().chain(&self.rewards).chain(&self.figures);
        rows.filter(|row| row.is_missed).map(|row| row.cells[0].as_str()).collect()
    }
}

impl fmt::Display for Report {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_table(formatter, &matches::HEADING, &self.matches)?;
        write_table(formatter, &REWARDS_HEADING, &self.rewards)?;
        write_table(formatter, &FIGURES_HEADING, &self.figures)
    }
}

fn write_table(formatter: &mut fmt::Formatter<'_>, heading: &[&str], rows: &[Row]) -> fmt::Result {
    if rows.is_empty() {
        return Ok(());
    }
    writeln!(formatter, "| {} |\n|{}", heading.join(" | "), " --- |".repeat(heading.len()))?;
    rows.iter().try_for_each(|row| writeln!(formatter, "| {} |", row.cells.join(" | ")))?;
    writeln!(formatter)
}

fn percent(share: f64) -> String {
    format!("{:.0} %", 100.0 * share)
}

/// A share in which tenths of a percent matter.
fn fine_percent(share: f64) -> String {
    format!("{:.1} %", 100.0 * share)
}
