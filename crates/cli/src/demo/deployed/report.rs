//! What the demo of a deployed network prints while it runs and at its end.

use std::time::Instant;

/// A line of the table.
#[derive(Debug)]
pub(super) struct Row {
    pub(super) miner: &'static str,
    pub(super) prompt: String,
    pub(super) verdict: String,
    pub(super) score: f64,
    pub(super) accepted: u64,
    pub(super) rating: f64,
    pub(super) reward: f64,
    pub(super) cooldown_secs: u64,
}

/// Prints events as they happen, and keeps the verdicts for the table at the end.
#[derive(Debug)]
pub(super) struct Report {
    started: Instant,
    rows: Vec<Row>,
    /// Whether it prints to standard error.
    is_aside: bool,
}

impl Report {
    pub(super) const fn new(started: Instant) -> Self {
        Self { started, rows: Vec::new(), is_aside: false }
    }

    /// The same, which leaves standard output to others if `is_aside`.
    pub(super) fn aside(self, is_aside: bool) -> Self {
        Self { is_aside, ..self }
    }

    pub(super) fn answered(&mut self, row: Row) {
        self.line(row.miner, &format!("submitted {}: score {:.3}, {}", row.prompt, row.score, row.verdict));
        self.rows.push(row);
    }

    pub(super) fn line(&self, who: &str, words: &str) {
        self.say(&format!("{:>6.1} s   {who:<9} {words}", self.started.elapsed().as_secs_f64()));
    }

    pub(super) fn say(&self, text: &str) {
        if self.is_aside { eprintln!("{text}") } else { println!("{text}") }
    }

    pub(super) fn print(&self, synthetic: bool) {
        let lengths = self.rows.iter().map(|row| row.prompt.chars().count());
        let width = lengths.fold("PROMPT".len(), usize::max);
        self.say(&format!(
            "\n{:<9} {:<width$} {:>6} {:>9} {:>9} {:>7} {:>8}  VERDICT",
            "MINER", "PROMPT", "SCORE", "COOLDOWN", "ACCEPTED", "RATING", "REWARD"
        ));
        for row in &self.rows {
            self.say(&format!(
                "{:<9} {:<width$} {:>6.3} {:>7} s {:>9} {:>7.0} {:>8.0}  {}",
                row.miner,
                row.prompt,
                row.score,
                row.cooldown_secs,
                row.accepted,
                row.rating,
                row.reward,
                row.verdict
            ));
        }
        if synthetic {
            self.say(
                "The scores were made with SYNTHETIC model weights: they show the mechanism, not quality.",
            );
        }
    }
}
