//! What the demo prints while it runs and at its end.

use std::time::Instant;

use sn17_miner::events::Event;
use sn17_miner::link::now_secs;
use sn17_wire::synapse::PromptKind;

use super::Status;

/// Something that happened to a miner.
#[derive(Debug)]
pub(super) struct Happening {
    miner: &'static str,
    what: What,
}

#[derive(Debug)]
enum What {
    Pulled(String),
    Answered(Row),
    Other(String),
}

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

impl Happening {
    pub(super) fn new(miner: &'static str, event: &Event<'_>) -> Self {
        let prompt_of = |task: &sn17_wire::synapse::ProtocolTask| match task.kind {
            PromptKind::Text => format!("\"{}\"", task.prompt),
            PromptKind::Image => "(picture)".to_owned(),
        };
        let what = match event {
            Event::Pulled(task) => What::Pulled(prompt_of(task)),
            Event::Answered(task, answer) => {
                let feedback = answer.feedback.unwrap_or_default();
                What::Answered(Row {
                    miner,
                    prompt: prompt_of(task),
                    verdict: answer.message.clone(),
                    score: feedback.task_fidelity_score,
                    accepted: feedback.generations_within_the_window,
                    rating: feedback.current_duel_rating,
                    reward: feedback.current_miner_reward,
                    cooldown_secs: answer.cooldown_until.saturating_sub(now_secs()),
                })
            }
            Event::Waiting(wait) => What::Other(format!("waits {} s", wait.as_secs())),
            Event::Failed(reason) | Event::Refused(reason) => What::Other(reason.clone()),
            Event::Alert(alert) => What::Other(alert.words()),
        };
        Self { miner, what }
    }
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

    pub(super) fn note(&mut self, happening: Happening) {
        let Happening { miner, what } = happening;
        match what {
            What::Pulled(prompt) => self.line(miner, &format!("pulled {prompt}")),
            What::Other(words) => self.line(miner, &words),
            What::Answered(row) => self.answered(row),
        }
    }

    pub(super) fn answered(&mut self, row: Row) {
        self.line(row.miner, &format!("submitted {}: score {:.3}, {}", row.prompt, row.score, row.verdict));
        self.rows.push(row);
    }

    pub(super) fn task_ended(&self, task: &str, status: &Status) {
        self.line("client", &format!("{task} ended: {} {}", status.status, status.reason));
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
