//! What a judge's answers about known pairs add up to.

use serde_json::{Value, json};
use sn17_app::{JudgeError, advice};
use sn17_core::judging::{Trouble, Worst};

use crate::proportion::Proportion;

/// One question, and what came of it.
pub(super) struct Asked {
    /// The right answer.
    pub(super) known: Worst,
    pub(super) answer: Result<Worst, JudgeError>,
    pub(super) seconds: f64,
}

#[derive(Debug, Default)]
pub(super) struct Report {
    /// Pairs that the better result would have won.
    right: Proportion,
    on_damage: Proportion,
    on_objects: Proportion,
    /// Pairs that the worse result would have won.
    reversed: Proportion,
    /// Of the pairs with an answer in both orders.
    contradictions: Proportion,
    /// Of the answers that prefer one result.
    to_the_first: Proportion,
    /// Of all questions.
    malformed: Proportion,
    unanswered: Proportion,
    answers: Vec<Worst>,
    last_error: Option<JudgeError>,
    seconds: f64,
    pub(super) tokens: u64,
    pub(super) cost: Option<f64>,
}

impl Report {
    /// Counts the questions about one pair. Returns what was not right about their answers, if anything.
    pub(super) fn note(&mut self, is_damage: bool, questions: Vec<Asked>) -> Option<&'static str> {
        let count = questions.len();
        // For each answer whether the better result wins; none for a draw.
        let mut wins = Vec::new();
        for Asked { known, answer, seconds } in questions {
            self.seconds += seconds;
            let trouble = answer.as_ref().err().map(JudgeError::trouble);
            self.malformed.note(trouble == Some(Trouble::Malformed));
            self.unanswered.note(trouble == Some(Trouble::Silent));
            match answer {
                Ok(worst) => {
                    self.answers.push(worst);
                    wins.push((worst != Worst::Neither).then_some(worst == known));
                    if worst != Worst::Neither {
                        self.to_the_first.note(worst == Worst::Second);
                    }
                }
                Err(error) => self.last_error = Some(error),
            }
        }
        if let [one, other] = wins[..] {
            self.contradictions.note(one != other);
        }
        let fault = match wins[..] {
            _ if wins.len() < count => Some("no verdict"),
            [one, other] if one != other => Some("contradiction"),
            [Some(true), ..] => None,
            [Some(false), ..] => Some("wrong"),
            [None, ..] | [] => Some("draw"),
        };
        self.right.note(fault.is_none());
        if is_damage { &mut self.on_damage } else { &mut self.on_objects }.note(fault.is_none());
        self.reversed.note(wins == vec![Some(false); count]);
        fault
    }

    /// Whether no question has got any reply.
    pub(super) const fn is_silent(&self) -> bool {
        self.unanswered.count == self.unanswered.of
    }

    /// What is wrong with the judge and what to do, if anything is.
    pub(super) fn trouble(&self) -> Option<String> {
        if let Some(error) = &self.last_error {
            return Some(format!("{error}. {}", advice(error.trouble())));
        }
        if self.answers.len() > 1 && self.answers.iter().all(|answer| *answer == self.answers[0]) {
            return Some(advice(Trouble::Constant).to_owned());
        }
        (2 * self.right.count <= self.right.of).then(|| advice(Trouble::Wrong).to_owned())
    }

    fn seconds_each(&self) -> f64 {
        self.seconds / f64::from(self.malformed.of.max(1))
    }

    pub(super) fn json(&self, judge: &str) -> Value {
        json!({
            "judge": judge,
            "pairs": self.right.of,
            "questions": self.malformed.of,
            "right": self.right.value(),
            "right_error": self.right.error(),
            "right_on_damage": self.on_damage.value(),
            "right_on_wrong_objects": self.on_objects.value(),
            "reversed": self.reversed.value(),
            "contradictions": self.contradictions.value().unwrap_or(0.0),
            "to_the_first": self.to_the_first.value(),
            "malformed": self.malformed.value(),
            "unanswered": self.unanswered.value(),
            "seconds": self.seconds_each(),
            "tokens": self.tokens,
            "cost": self.cost,
            "trouble": self.trouble(),
        })
    }

    pub(super) fn table(&self, judge: &str) -> String {
        let shares = [
            ("right", self.right),
            ("  on damage", self.on_damage),
            ("  on wrong objects", self.on_objects),
            ("the worse one wins", self.reversed),
            ("contradicts itself", self.contradictions),
            ("prefers the first", self.to_the_first),
            ("out of form", self.malformed),
            ("no response", self.unanswered),
        ];
        let mut rows = vec![("judge", judge.to_owned())];
        rows.extend(shares.map(|(name, share)| (name, share.to_string())));
        rows.push(("seconds a question", format!("{:.1}", self.seconds_each())));
        rows.extend((self.tokens > 0).then(|| ("tokens in all", self.tokens.to_string())));
        rows.extend(self.cost.map(|cost| ("cost in all", format!("{cost:.4}, in the server's currency"))));
        rows.extend(self.trouble().map(|trouble| ("trouble", trouble)));
        rows.iter().map(|(name, value)| format!("{name:<20} {value}\n")).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::Worst::{First, Neither, Second};
    use super::*;

    #[test]
    fn a_pair_is_right_only_if_both_orders_are() {
        let mut report = Report::default();
        for (answers, fault) in [
            ([Ok(Second), Ok(First)], None),
            ([Ok(First), Ok(Second)], Some("wrong")),
            ([Ok(Second), Ok(Second)], Some("contradiction")),
            ([Ok(Neither), Ok(Neither)], Some("draw")),
            ([Ok(Second), Err(JudgeError::Invalid("poetry".to_owned()))], Some("no verdict")),
        ] {
            let asked = [Second, First].into_iter().zip(answers).map(|(known, answer)| Asked {
                known,
                answer,
                seconds: 3.0,
            });
            assert_eq!(report.note(true, asked.collect()), fault);
        }
        let json = report.json("");
        let figures =
            ["pairs", "right", "reversed", "contradictions", "to_the_first", "malformed", "seconds"];
        assert_eq!(
            figures.map(|name| json[name].as_f64()),
            [5.0, 0.2, 0.2, 0.25, 5.0 / 7.0, 0.1, 3.0].map(Some)
        );
    }
}
