//! Finds in a validator's answers what a miner's owner must be told.

use std::time::Duration;

use sn17_core::alerts::{Alert, Outcome, Watch};
use sn17_core::state::ModelSet;
use sn17_wire::synapse::SUCCESS;
use tokio::time::Instant;

use super::link::MinerFeedback;
use crate::ending::Ending;

/// A validator that is only restarted is back sooner.
const AWAY_AFTER: Duration = Duration::from_secs(60);

/// What a miner's owner is told.
#[derive(Clone, Debug)]
pub enum Trouble {
    /// What the feed of the miner's history can tell too.
    Alert(Alert),
    /// No pull or submission gets through, for this reason.
    ValidatorAway(String),
    /// So many duels in a row were lost, which has led to this rating.
    LostDuels { count: u32, rating: f64 },
}

impl Trouble {
    /// Its name for programs.
    pub(super) const fn kind(&self) -> &'static str {
        match self {
            Self::Alert(alert) => alert.kind(),
            Self::ValidatorAway(_) => "validator_away",
            Self::LostDuels { .. } => "lost_duels",
        }
    }

    pub fn words(&self) -> String {
        match self {
            Self::Alert(alert) => alert.words(),
            Self::ValidatorAway(reason) => {
                format!("No work has been possible for a minute or more: {reason}.")
            }
            Self::LostDuels { count, rating } => format!(
                "{count} duels in a row were lost, and the rating is now {rating:.0}. The miner's page links to both results of each duel."
            ),
        }
    }
}

/// When a row of failed requests began.
#[derive(Debug, Default)]
pub(super) struct Outage(Option<Instant>);

impl Outage {
    /// Notes one more failure, which is a trouble once the row has lasted for [`AWAY_AFTER`].
    pub(super) fn note(&mut self, reason: String) -> Option<Trouble> {
        let began = self.0.get_or_insert_with(Instant::now);
        (began.elapsed() >= AWAY_AFTER).then_some(Trouble::ValidatorAway(reason))
    }
}

impl From<Alert> for Trouble {
    fn from(alert: Alert) -> Self {
        Self::Alert(alert)
    }
}

/// The hotkey is not registered; the text says how to register it.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct Unregistered(pub(super) String);

/// The validator's operator has banned the miner, for this reason.
#[derive(Debug, thiserror::Error)]
#[error("only the validator's operator can lift this miner's ban, whose reason is: {0}")]
pub(super) struct Banned(pub(super) String);

/// Notes what became of a task. A generator that passes on what it does not make is in no trouble.
pub(super) fn note(watch: &mut Watch, ending: &Ending, answer: &MinerFeedback) -> Option<Alert> {
    let alert = watch.note_outcome(match ending {
        Ending::Object(..) => outcome(answer)?,
        Ending::Refused(reason) => Outcome::Refused(reason),
        Ending::Failed => Outcome::Empty,
        Ending::Passed => return None,
    })?;
    Some(labelled(alert, answer.models.as_deref()))
}

/// The reason for a rejection may have a score, which `models` have made.
pub(super) fn labelled(alert: Alert, models: Option<&str>) -> Alert {
    if let Alert::Refusals { reason } = &alert
        && models == Some(ModelSet::Synthetic.name())
    {
        return Alert::Refusals { reason: format!("{reason} (the scores are synthetic, and mean nothing)") };
    }
    alert
}

/// None if the verdict is pending, or scoring has failed.
fn outcome(answer: &MinerFeedback) -> Option<Outcome<'_>> {
    if let Some(reason) = answer.message.strip_prefix("Rejected: ") {
        return Some(Outcome::Refused(reason));
    }
    let feedback =
        answer.feedback.filter(|feedback| answer.message == SUCCESS && !feedback.validation_failed)?;
    // The original's validators report a refusal as a success with a score of 0.
    let is_accepted = feedback.task_fidelity_score > 0.0;
    Some(if is_accepted {
        Outcome::Accepted
    } else {
        Outcome::Refused("the validator gives it a score of 0")
    })
}

#[cfg(test)]
mod tests {
    use sn17_wire::synapse::Feedback;

    use super::*;

    #[test]
    fn an_alert_labels_a_synthetic_score() {
        for (models, is_labelled) in [(Some("synthetic"), true), (Some("open"), false), (None, false)] {
            let alert = labelled(Alert::Refusals { reason: "low quality: 0.49".to_owned() }, models);
            assert_eq!(format!("{alert:?}").contains("synthetic"), is_labelled);
        }
    }

    #[test]
    fn a_refusal_is_known_from_either_kind_of_validator() {
        for (message, validation_failed, task_fidelity_score, expected) in [
            ("Success", false, 0.8, Some(Outcome::Accepted)),
            ("Rejected: too few splats", true, 0.0, Some(Outcome::Refused("too few splats"))),
            ("Success", false, 0.0, Some(Outcome::Refused("the validator gives it a score of 0"))),
            ("Success", true, 0.0, None),
            ("Success; verdict pending", false, 0.0, None),
        ] {
            let feedback = Some(Feedback { validation_failed, task_fidelity_score, ..Feedback::default() });
            let answer = MinerFeedback {
                feedback,
                cooldown_until: 0,
                message: message.to_owned(),
                models: None,
                remedy: None,
                ticket: None,
            };
            assert_eq!(outcome(&answer), expected, "{message}");
        }
    }
}
