//! Whether a competition's miner is online. Such miners send no heartbeats, and are silent during a task and a cooldown.

use serde::{Deserialize, Serialize};

use crate::UnixMs;
use crate::miner::track_record::TrackRecord;
use crate::policy::Policy;
use crate::state::Session;

/// A miner may pull this long after its cooldown, for example because it works for another validator first.
const LATENESS_SECS_MAX: u64 = 120;
/// A small network's long deadline is for its queue, and generators are no slower there.
const WORK_SECS_MAX: u64 = 600;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Activity {
    Unregistered,
    NeverPulled,
    Working,
    Cooldown,
    /// Violations have made the cooldown longer than a client's task lives.
    Suspended,
    Offline,
}

impl Activity {
    pub fn of(session: &Session, now: UnixMs, policy: &Policy) -> Self {
        let deadline_secs = policy.tasks.deadline_secs;
        let has_task = session
            .assignment
            .as_ref()
            .is_some_and(|held| now < held.assigned_at.plus_secs(deadline_secs.min(WORK_SECS_MAX)));
        let is_suspended = session.violations > policy.miners.violations_allowed
            && session.cooldown_until > now.plus_secs(deadline_secs).secs();
        if has_task {
            Self::Working
        } else if is_suspended {
            Self::Suspended
        } else if session.cooldown_until == 0 && session.last_pull == UnixMs(0) {
            Self::NeverPulled
        } else if now.secs() < session.cooldown_until.saturating_add(LATENESS_SECS_MAX) {
            Self::Cooldown
        } else {
            Self::Offline
        }
    }

    pub const fn is_online(self) -> bool {
        matches!(self, Self::Working | Self::Cooldown)
    }
}

/// What everybody may know of a miner's session. Times are in Unix seconds.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MinerActivity {
    pub state: Activity,
    /// When a pull last brought the miner a new task.
    pub last_pull: Option<u64>,
    /// `None` unless a cooldown is running.
    pub cooldown_until: Option<u64>,
    pub violations: u32,
    pub violations_allowed: u32,
    /// The moving average of the time from a pull to the submission, over the miner's judged duels.
    pub generation_secs: Option<f64>,
}

impl MinerActivity {
    /// `session` is `None` for an unregistered hotkey.
    pub fn of(session: Option<&Session>, track: Option<&TrackRecord>, now: UnixMs, policy: &Policy) -> Self {
        Self {
            state: session.map_or(Activity::Unregistered, |session| Activity::of(session, now, policy)),
            last_pull: session.map(|session| session.last_pull.secs()).filter(|secs| *secs > 0),
            cooldown_until: session.map(|session| session.cooldown_until).filter(|until| *until > now.secs()),
            violations: session.map_or(0, |session| session.violations),
            violations_allowed: policy.miners.violations_allowed,
            generation_secs: track.and_then(|track| Some(track.usual?.secs)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Activity::{Cooldown, NeverPulled, Offline, Suspended, Working};
    use super::*;
    use crate::state::{Assignment, Neuron, Prompt, TaskKind};
    use crate::{Hotkey, TaskId};

    const START_SECS: u64 = 1_000_000;

    fn fresh() -> Session {
        let neuron = Neuron { uid: 1, hotkey: Hotkey([1; 32]), coldkey: None, stake: 0.0, incentive: 0.0 };
        Session::fresh(&neuron, false)
    }

    fn after<const N: usize>(session: &Session, secs: [u64; N]) -> [Activity; N] {
        secs.map(|secs| Activity::of(session, UnixMs::from_secs(START_SECS + secs), &Policy::default()))
    }

    #[test]
    fn a_miner_goes_offline_when_its_task_or_its_next_pull_is_overdue() {
        let now = UnixMs::from_secs(START_SECS);
        let prompt = Prompt::Text(String::new());
        let task = Assignment { task: TaskId(1), assigned_at: now, kind: TaskKind::Synthetic, prompt };
        assert_eq!(after(&fresh(), [0]), [NeverPulled]);
        let working = fresh().holding(task, None, now);
        assert_eq!(after(&working, [599, 600]), [Working, Offline]);
        assert_eq!(Activity::of(&working, now.plus_secs(600), &Policy::small()), Offline);
        let resting = Session { last_pull: now, cooldown_until: START_SECS + 300, ..fresh() };
        assert_eq!(after(&resting, [419, 420]), [Cooldown, Offline]);
    }

    #[test]
    fn a_cooldown_from_violations_does_not_keep_a_miner_online() {
        let slowed = Session { cooldown_until: START_SECS + 3600, violations: 100, ..fresh() };
        assert_eq!(after(&slowed, [0]), [Cooldown]);
        assert_eq!(after(&Session { violations: 101, ..slowed }, [2999, 3000]), [Suspended, Cooldown]);
    }
}
