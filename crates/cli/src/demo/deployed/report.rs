//! What the demo of a deployed network prints while it runs and at its end.

use std::time::Instant;

use sn17_program::table::{Column, table_lines};

/// A line of the table.
#[derive(Debug)]
pub(super) struct Row {
    pub(super) miner: &'static str,
    pub(super) prompt: String,
    pub(super) verdict: String,
    pub(super) score: f64,
    pub(super) score_label: &'static str,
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
        let Row { miner, prompt, score, score_label, verdict, .. } = &row;
        self.line(miner, &format!("submitted {prompt}: score {score:.3}{score_label}, {verdict}"));
        self.rows.push(row);
    }

    pub(super) fn line(&self, who: &str, words: &str) {
        self.say(&format!("{:>6.1} s   {who:<9} {words}", self.started.elapsed().as_secs_f64()));
    }

    pub(super) fn say(&self, text: &str) {
        if self.is_aside { eprintln!("{text}") } else { println!("{text}") }
    }

    pub(super) fn print(&self, synthetic: bool) {
        let columns = [
            Column::left("MINER", 9).gap(1),
            Column::auto("PROMPT").gap(1),
            Column::right("SCORE", 6).gap(1),
            Column::right("COOLDOWN", 9).gap(1),
            Column::right("ACCEPTED", 9).gap(1),
            Column::right("RATING", 7).gap(1),
            Column::right("REWARD", 8),
            Column::auto("VERDICT"),
        ];
        let rows = self.rows.iter().map(|row| {
            [
                row.miner.to_owned(),
                row.prompt.clone(),
                format!("{:.3}", row.score),
                format!("{} s", row.cooldown_secs),
                row.accepted.to_string(),
                format!("{:.0}", row.rating),
                format!("{:.0}", row.reward),
                row.verdict.clone(),
            ]
        });
        self.say(&format!("\n{}", table_lines(columns, rows).join("\n")));
        if synthetic {
            self.say("The scores come from SYNTHETIC models: they show the mechanism, not quality.");
        }
    }
}
