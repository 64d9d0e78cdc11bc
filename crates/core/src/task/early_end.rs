//! Tells whether anybody is left to improve a task that has a result. If not, the host [ends the task early](super::ending::end_early).
//!
//! The host looks for such a miner outside of the decision, so that a task never conflicts with the sessions of all miners.

use crate::cooldown::cooldown_until;
use crate::policy::Policy;
use crate::state::{Session, Task, TaskState};
use crate::{Hotkey, UnixMs};

impl Task {
    /// Whether the task has a result, and is open only because another miner of this network may still take it.
    pub fn waits_for_miners(&self, now: UnixMs, policy: &Policy) -> bool {
        let waits_for_validators = policy.tasks.organic_route.has_validators() && !self.is_fully_lent(policy);
        policy.tasks.ends_early
            && !self.results.is_empty()
            && self.state_at(now) == TaskState::Open
            && !self.is_worked_on()
            && !waits_for_validators
    }

    /// Whether this miner is active, and can get the task before it ends.
    pub fn could_go_to(&self, hotkey: &Hotkey, session: &Session, now: UnixMs, policy: &Policy) -> bool {
        // At best a miner that has another task hands that in now.
        let held = session.assignment.as_ref();
        let after_held = held.map_or(0, |held| cooldown_until(held.assigned_at, now, &policy.miners, 0));
        let free_at = UnixMs::from_secs(session.cooldown_until.max(after_held)).max(now);
        session.is_active(now, policy) && self.is_assignable(hotkey, session.strong, free_at)
    }
}
