//! The alerts that follow from a miner's last verdicts.

use super::{Listing, Shown};
use crate::UnixMs;
use crate::alerts::{Alert, Outcome, Watch};
use crate::state::SubmissionState;

/// Number of latest verdicts that alerts are found in: most of a day at the default cooldown.
pub const WATCHED: u64 = 200;
/// Number of cooldowns on which it depends whether [`Watch`] finds the next one grown.
const COOLDOWNS_KNOWN: usize = 23;

/// An alert in a miner's history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Warning {
    /// It is the same whenever the alert is listed, and no other alert of the miner has it.
    pub id: String,
    /// The time of the last verdict up to it.
    pub at: UnixMs,
    /// What has happened.
    pub alert: Alert,
}

/// The alerts in a miner's last [`WATCHED`] verdicts and since, the latest first. `rules` is the version in force.
pub fn warnings(listing: &Listing, is_registered: bool, rules: u64) -> Vec<Warning> {
    let verdicts = &listing.verdicts;
    let (mut watch, mut found) = (Watch::default(), Vec::new());
    // What began before the oldest verdict here would be found at another place whenever that moves on.
    let is_whole = listing.next.is_none();
    let (mut knows_refusals, mut knows_empty) = (is_whole, is_whole);
    for (place, Shown { number, verdict, .. }) in verdicts.iter().enumerate().rev() {
        let outcome = match &verdict.state {
            SubmissionState::Accepted(_) => Some(Outcome::Accepted),
            SubmissionState::Rejected { reason, .. } => Some(Outcome::Refused(reason)),
            SubmissionState::Empty => Some(Outcome::Empty),
            SubmissionState::Submitted { .. } | SubmissionState::Failed { .. } => None,
        };
        knows_refusals |= outcome == Some(Outcome::Accepted);
        knows_empty |= matches!(outcome, Some(Outcome::Accepted | Outcome::Refused(_)));
        let knows_row = if outcome == Some(Outcome::Empty) { knows_empty } else { knows_refusals };
        let knows_cooldowns = is_whole || verdicts.len() - place > COOLDOWNS_KNOWN;
        let next_rules = place.checked_sub(1).map_or(rules, |later| verdicts[later].verdict.rules);
        let mut tell = |alert: Option<Alert>, version: u64| {
            let Some(alert) = alert else { return };
            let id = format!("{}-{number}-{}-{version:016x}", alert.kind(), verdict.at.0);
            found.push(Warning { id, at: verdict.at, alert });
        };
        tell(outcome.and_then(|outcome| watch.note_outcome(outcome)).filter(|_| knows_row), verdict.rules);
        tell(watch.note_cooldown(verdict.cooldown_secs).filter(|_| knows_cooldowns), verdict.rules);
        if next_rules != verdict.rules {
            let change = format!("version {next_rules:016x}, which `/v1/rules` shows while it holds");
            tell(Some(Alert::NewRules { change }), next_rules);
        }
        tell((place == 0 && !is_registered).then_some(Alert::Unregistered), verdict.rules);
    }
    found.reverse();
    found
}
