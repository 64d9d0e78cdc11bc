//! What became of one prompt.

use serde::{Deserialize, Serialize};
use sn17_core::judging::Likeness;
use sn17_core::scoring::Metrics;
use sn17_outbound::address;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Row {
    /// From 1; the names of its files begin with it.
    pub(super) number: usize,
    /// The text, or the picture's name.
    pub(super) prompt: String,
    pub(super) prompt_key: String,
    pub(super) is_picture: bool,
    pub(super) verdict: Verdict,
    /// Why it is not accepted.
    pub(super) reason: Option<String>,
    /// What is wrong with it besides.
    #[serde(default)]
    pub(super) remarks: Vec<String>,
    /// The generator's time, if it has made an object.
    pub(super) seconds: Option<f64>,
    pub(super) size: Option<Size>,
    /// There if the object could be drawn, and then it has pictures too.
    pub(super) measured: Option<Measured>,
}

/// In the order from worst to best.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Verdict {
    /// The network would refuse the object, with a penalty.
    Refused,
    /// The generator has given no splat.
    #[default]
    Failed,
    /// Its answer was empty.
    Passed,
    Accepted,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Size {
    pub(super) splats: u64,
    /// As it is submitted.
    pub(super) file_bytes: u64,
    /// As numbers in a renderer's memory.
    pub(super) memory_bytes: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Measured {
    pub(super) score: f64,
    pub(super) metrics: Metrics,
    pub(super) likeness: Likeness,
}

impl Verdict {
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Refused => "refused",
            Self::Failed => "failed",
            Self::Passed => "skipped",
            Self::Accepted => "accepted",
        }
    }
}

impl Row {
    /// Whether the generator has given a splat.
    pub(super) const fn has_object(&self) -> bool {
        matches!(self.verdict, Verdict::Accepted | Verdict::Refused)
    }

    /// A generator's error may repeat its URL, also in a stored row.
    pub(super) fn hide_secrets(&mut self) {
        self.reason = self.reason.as_deref().map(address::shown_in);
    }

    /// 0 without an object that can be drawn.
    pub(super) fn score(&self) -> f64 {
        self.measured.map_or(0.0, |measured| measured.score)
    }
}

/// Remarks on objects that were given for an earlier prompt too, as by a generator that mixes up its requests.
pub(super) fn note_repeats(rows: &mut [Row]) {
    for at in 0..rows.len() {
        let Some(measured) = rows[at].measured else { continue };
        let is_same = |earlier: &&Row| {
            earlier.measured.is_some_and(|earlier| {
                earlier.likeness.is_same(&measured.likeness)
                    && earlier.likeness.picture == measured.likeness.picture
            })
        };
        if let Some(earlier) = rows[..at].iter().find(is_same) {
            let remark = format!("the same object as for prompt {}", earlier.number);
            rows[at].remarks.push(remark);
        }
    }
}

#[cfg(test)]
pub(super) mod tests {
    use sn17_core::judging::Sketch;
    use sn17_core::scoring::{MetricRules, metrics_with_score};

    use super::*;

    /// A row with an object of its own, which has taken as many seconds as its number says.
    pub(in crate::bench) fn scored(number: u8, score: f64) -> Row {
        let likeness = Likeness {
            geometry: [number; 32],
            sketch: Sketch([number.into(); 64]),
            picture: 0,
            sides: 0.5,
            appearance: None,
        };
        let is_accepted = score >= 0.6;
        Row {
            number: number.into(),
            prompt: format!("thing {number}"),
            prompt_key: number.to_string(),
            verdict: if is_accepted { Verdict::Accepted } else { Verdict::Refused },
            reason: (!is_accepted).then(|| format!("the score {score} is below 0.6")),
            seconds: Some(number.into()),
            size: Some(Size { splats: 10_000, file_bytes: 150_000, memory_bytes: 560_000 }),
            measured: Some(Measured {
                score,
                metrics: metrics_with_score(score, &MetricRules::default()),
                likeness,
            }),
            ..Row::default()
        }
    }

    #[test]
    fn an_object_for_two_prompts_is_named() {
        let mut rows = [scored(1, 0.8), scored(2, 0.8), Row { number: 3, ..scored(2, 0.1) }, Row::default()];
        note_repeats(&mut rows);
        assert_eq!(rows.map(|row| row.remarks.concat()), ["", "", "the same object as for prompt 2", ""]);
    }
}
