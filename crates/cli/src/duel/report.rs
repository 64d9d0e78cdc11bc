//! A replayed duel as text, as JSON and as a picture.

use std::path::Path;

use serde_json::{Value, json};
use sn17_core::glicko::Outcome;
use sn17_core::judging::ranking::CLEAR_DAMAGE;
use sn17_core::policy::Policy;
use sn17_program::table::{Column, table_lines};
use sn17_program::terminal::printable;
use sn17_render::Frame;

use super::side::Side;
use crate::duel_picture::{self, Card};

/// The judge's reasons call the sides by these names.
const NAMES: [&str; 2] = ["first", "second"];

pub(super) struct Report {
    pub(super) sides: [Side; 2],
    pub(super) outcome: Outcome,
    pub(super) reason: String,
    pub(super) model_version: String,
    pub(super) is_synthetic: bool,
}

/// A side's figures, by their names in JSON.
fn figures(side: &Side) -> [(&'static str, Option<f64>); 7] {
    let (verdict, ranking) = (side.verdict, side.ranking.as_ref());
    let alignment = verdict.map(|verdict| verdict.metrics.alignment);
    [
        ("score", verdict.map(|verdict| verdict.score)),
        ("iqa", verdict.map(|verdict| verdict.metrics.iqa)),
        ("alignment", ranking.map(|ranking| ranking.alignment).or(alignment)),
        ("agreement", ranking.map(|ranking| ranking.agreement)),
        ("strict_quality", ranking.map(|ranking| ranking.quality)),
        ("damage", ranking.and_then(|ranking| ranking.damage)),
        ("depth", side.likeness.map(|likeness| likeness.sides)),
    ]
}

/// What each of the [`figures`] must reach.
fn limits(policy: &Policy) -> [String; 7] {
    let lead = |lead: f64| format!("a lead of {lead} counts");
    [
        format!("{} is accepted", policy.submissions.threshold),
        "the main part of the score".to_owned(),
        lead(policy.judge.agreement_lead_min),
        lead(policy.judge.agreement_lead_min),
        lead(policy.judge.quality_lead_min),
        format!("{CLEAR_DAMAGE} more than the rival cannot win"),
        "a flat card cannot win".to_owned(),
    ]
}

impl Report {
    const fn winner(&self) -> Option<usize> {
        match self.outcome {
            Outcome::Left => Some(0),
            Outcome::Right => Some(1),
            Outcome::Draw => None,
        }
    }

    pub(super) fn text(&self, picture: &Path, policy: &Policy) -> String {
        let mut lines = self.table(policy);
        lines.push(String::new());
        lines.push(match self.winner() {
            Some(at) => format!("{} wins: {}", self.sides[at].file, self.reason),
            None => format!("draw: {}", self.reason),
        });
        for side @ Side { file, rejection, flaw, .. } in &self.sides {
            lines.extend(rejection.iter().map(|reason| format!("{file} is rejected: {reason}")));
            lines.extend(flaw.map(|flaw| format!("largest flaw of {file}: {}", flaw.words())));
            lines.extend(side.remedy().map(|remedy| format!("remedy for {file}: {remedy}")));
        }
        if self.is_synthetic {
            lines.push("SYNTHETIC models have scored, so the verdict says nothing about quality.".to_owned());
        }
        lines.push(format!("picture: {}", picture.display()));
        lines.iter().map(|line| printable(line).into_owned() + "\n").collect()
    }

    fn table(&self, policy: &Policy) -> Vec<String> {
        let [left, right] = &self.sides;
        let mut rows = vec![["file".to_owned(), left.file.clone(), right.file.clone(), String::new()]];
        let cell = |value: Option<f64>| value.map_or_else(|| "-".to_owned(), |value| format!("{value:.3}"));
        for (((name, left), (_, right)), limit) in
            figures(left).into_iter().zip(figures(right)).zip(limits(policy))
        {
            if left.or(right).is_some() {
                rows.push([name.replace('_', " "), cell(left), cell(right), limit]);
            }
        }
        table_lines(["", "FIRST (LEFT)", "SECOND (RIGHT)", "RULE"].map(Column::auto), rows)
    }

    pub(super) fn json(&self, picture: &Path) -> Value {
        let [first, second] = self.sides.each_ref().map(|side| {
            let mut members = json!({
                "file": side.file,
                "rejection": side.rejection,
                "cause": side.diagnosis.map(|diagnosis| diagnosis.cause),
                "flaw": side.flaw,
                "remedy": side.remedy(),
            });
            for (name, value) in figures(side) {
                members[name] = value.into();
            }
            members
        });
        json!({
            "winner": self.winner().map(|at| NAMES[at]),
            "reason": self.reason,
            "first": first,
            "second": second,
            "picture": picture.display().to_string(),
            "model_version": self.model_version,
            "synthetic": self.is_synthetic,
        })
    }

    /// The picture's alphabet cannot write every prompt or file name, so it has neither.
    pub(super) fn picture(&self) -> anyhow::Result<Frame> {
        let cards = [0, 1].map(|at| {
            let side = &self.sides[at];
            let footer = match (&side.rejection, side.verdict) {
                (None, Some(verdict)) => format!("score {:.2}", verdict.score),
                _ => "rejected".to_owned(),
            };
            Card { name: NAMES[at], has_won: self.winner() == Some(at), views: side.views.as_deref(), footer }
        });
        duel_picture::draw("duel", &cards, self.is_synthetic)
    }
}
