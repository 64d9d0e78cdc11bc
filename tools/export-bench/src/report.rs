//! The results as Markdown tables.

use std::fmt::{self, Write as _};

use crate::contender::{Contender, Usage};

pub(crate) const HEADER: &str = "| mesh | budget | tool | triangles | error | MB | CPU s | peak MB |\n\
                                 | --- | --- | --- | --- | --- | --- | --- | --- |";
/// The peers take a ratio, and may round it up.
const PEER_TOLERANCE: f64 = 1.01;

pub(crate) struct Row {
    pub(crate) mesh: String,
    pub(crate) percent: usize,
    pub(crate) budget: usize,
    pub(crate) contender: Contender,
    pub(crate) triangles: usize,
    pub(crate) error: f64,
    pub(crate) bytes: u64,
    pub(crate) usage: Usage,
}

impl Row {
    fn meets_budget(&self) -> bool {
        let tolerance = if self.contender == Contender::Sn17 { 1.0 } else { PEER_TOLERANCE };
        self.triangles as f64 <= self.budget as f64 * tolerance
    }
}

impl fmt::Display for Row {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { mesh, budget, triangles, error, .. } = self;
        let Usage { cpu_secs, peak_megabytes } = self.usage;
        let tool = self.contender.name();
        let missed = if self.meets_budget() { "" } else { " (missed)" };
        let megabytes = self.bytes as f64 / 1e6;
        write!(
            formatter,
            "| {mesh} | {budget} | {tool} | {triangles}{missed} | {error:.2} | {megabytes:.2} | {cpu_secs:.2} | {peak_megabytes:.0} |"
        )
    }
}

/// sn17's figures divided by each peer's. Errors are compared only where the peer has met the budget.
pub(crate) fn summary(rows: &[Row]) -> String {
    let mut table =
        "| sn17 divided by | budgets that the tool met | error | file size | CPU time | memory |\n\
                     | --- | --- | --- | --- | --- | --- |\n"
            .to_owned();
    for contender in Contender::ALL {
        let pairs: Vec<(&Row, &Row)> = rows
            .iter()
            .filter(|row| row.contender == contender)
            .filter_map(|row| Some((ours(rows, row)?, row)))
            .collect();
        let met: Vec<(&Row, &Row)> = pairs.iter().copied().filter(|(_, peer)| peer.meets_budget()).collect();
        let figures = [
            ratios(&met, |row| row.error),
            ratios(&met, |row| row.bytes as f64),
            // GNU time reports hundredths of a second.
            ratios(&pairs, |row| row.usage.cpu_secs.max(0.01)),
            ratios(&pairs, |row| row.usage.peak_megabytes),
        ];
        if !pairs.is_empty() {
            let _ = writeln!(
                table,
                "| {} | {} of {} | {} |",
                contender.name(),
                met.len(),
                pairs.len(),
                figures.join(" | ")
            );
        }
    }
    table + "\nEach cell has the geometric mean and, in brackets, the largest ratio."
}

fn ours<'a>(rows: &'a [Row], peer: &Row) -> Option<&'a Row> {
    rows.iter()
        .find(|row| row.contender == Contender::Sn17 && row.mesh == peer.mesh && row.percent == peer.percent)
}

fn ratios(pairs: &[(&Row, &Row)], figure: fn(&Row) -> f64) -> String {
    let ratios: Vec<f64> = pairs.iter().map(|(ours, peer)| figure(ours) / figure(peer)).collect();
    let mean = (ratios.iter().map(|ratio| ratio.ln()).sum::<f64>() / ratios.len() as f64).exp();
    format!("{mean:.2} ({:.2})", ratios.iter().copied().fold(0.0, f64::max))
}
