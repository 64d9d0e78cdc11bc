//! CD-3: what may and must happen while scoring is behind.

use sn17_core::Hotkey;
use sn17_core::load::slowdown::{Slowdown, Withheld};
use sn17_core::state::{Duel, Item, Key, Session, Submission, SubmissionState, TaskKind};

use super::commit::Commit;
use super::{Checked, broken};

#[derive(Debug, Default)]
pub(crate) struct SlowdownLaws {
    /// The slowdown at the time of the next commit.
    pub(crate) published: Option<Slowdown>,
    /// The delay that the host has drawn for the next submission.
    pub(crate) delay_secs: u64,
    pub(crate) delays: u64,
    pub(crate) stacked_penalties: u64,
    pub(crate) withheld_tasks: u64,
}

impl SlowdownLaws {
    /// The delay that a new submission must add to its cooldown. The delay is at most twice its mean.
    pub(super) fn delay(&mut self, commit: &Commit<'_>) -> Result<u64, super::Broken> {
        let factor = self.published.as_ref().map_or(1.0, |slowdown| slowdown.cooldown_factor);
        let mean_secs = seconds(commit.policy.miners.cooldown_secs) * (factor - 1.0);
        if seconds(self.delay_secs) > (2.0 * mean_secs).ceil() {
            broken("CD-3", format!("a delay of {} s at the factor {factor}", self.delay_secs))?;
        }
        self.delays += u64::from(self.delay_secs > 0);
        Ok(self.delay_secs)
    }

    /// No withheld task is assigned. Without a submission or a violation, only a withheld task changes a cooldown.
    pub(super) fn session(&mut self, commit: &Commit<'_>, old: &Session, new: &Session) -> Checked {
        let withheld = self.published.as_ref().map_or(Withheld::Nothing, |slowdown| slowdown.withheld);
        if let Some(assigned) = new.assignment.as_ref().filter(|_| new.assignment != old.assignment) {
            let is_synthetic = assigned.kind != TaskKind::Organic;
            if withheld == Withheld::AllTasks || withheld == Withheld::SyntheticTasks && is_synthetic {
                return broken("CD-3", format!("{:?} was assigned in spite of {withheld:?}", assigned.kind));
            }
        }
        let is_deferred = commit.writes.len() == 1
            && old.assignment.is_none()
            && new.cooldown_until > old.cooldown_until
            && new.violation_at == old.violation_at;
        if is_deferred && withheld == Withheld::Nothing {
            return broken("CD-3", "a miner got a cooldown instead of a task below the limit".to_owned());
        }
        self.withheld_tasks += u64::from(is_deferred);
        Ok(())
    }

    /// A duel's time limits grow with the cooldowns, but a duel closes before a miner's history can show its prompt.
    pub(super) fn duel(&self, commit: &Commit<'_>, duel: &Duel) -> Checked {
        let factor = self.published.as_ref().map_or(1.0, |slowdown| slowdown.cooldown_factor);
        let rules = &commit.policy.duels;
        let open_secs = (seconds(rules.open_secs) * factor).min(seconds(commit.policy.duel_secs_max()));
        let pull_secs = (seconds(rules.pull_secs) * factor).min(open_secs);
        for (end, expected_secs) in [(duel.pull_until, pull_secs), (duel.closes, open_secs)] {
            let secs = seconds(end.ms_since(duel.created) / 1000);
            if (secs - expected_secs).abs() > 0.5 {
                return broken("CD-3", format!("a duel has {secs} s instead of {expected_secs} s"));
            }
        }
        Ok(())
    }

    /// No delay hides a penalty, and no result is given up because it has waited.
    pub(super) fn verdict(&mut self, commit: &Commit<'_>, hotkey: Hotkey, settled: &Submission) -> Checked {
        if matches!(&settled.state, SubmissionState::Failed { reason } if reason.ends_with("in time")) {
            return broken("LD-3", format!("a result of {hotkey:?} was given up for its age"));
        }
        let Some(slowdown) = &self.published else { return Ok(()) };
        let is_penalised =
            matches!(settled.state, SubmissionState::Rejected { .. }) && slowdown.cooldown_factor > 1.0;
        let Some(new) = commit.session_of(hotkey).filter(|_| is_penalised) else { return Ok(()) };
        let before = match commit.before(&Key::Session(hotkey)) {
            Some(Item::Session(old)) => old.cooldown_until,
            Some(_) | None => new.cooldown_until,
        };
        if new.cooldown_until < before + commit.policy.miners.penalty_secs {
            return broken("CD-3", format!("the delay of {hotkey:?} hides its penalty"));
        }
        self.stacked_penalties += 1;
        Ok(())
    }
}

fn seconds(secs: u64) -> f64 {
    f64::from(u32::try_from(secs).unwrap_or(u32::MAX))
}
