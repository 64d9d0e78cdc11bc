//! The error of a `make` that has stopped waiting for a blocked task.

use std::fmt;

use sn17_program::terminal::printable;
use sn17_teams::model::cost;
use sn17_wire::v1::TaskReply;

use crate::api::is_open;

/// A command that runs the task's generators itself may know that nothing was paid, and then cancel the task.
#[derive(Debug)]
pub struct GivenUp {
    task: TaskReply,
    reason: String,
    is_about_accounts: bool,
    /// Whether the same command finds the task again.
    is_resumable: bool,
    is_cancelled: bool,
}

impl GivenUp {
    pub(super) fn new(task: &TaskReply, reason: String, is_about_accounts: bool, is_resumable: bool) -> Self {
        Self { task: task.clone(), reason, is_about_accounts, is_resumable, is_cancelled: !is_open(task) }
    }

    /// The task's ID, if the task is open, the network knows of no payment or work, and only these miners can take the task.
    pub fn unpaid_task_of(&self, miners: &[String]) -> Option<&str> {
        let task = &self.task;
        let is_untouched = task.cost.is_none() && task.miners_at_work == 0 && task.refused.is_empty();
        let has_no_other_miner =
            !task.miners.is_empty() && task.miners.iter().all(|miner| miners.contains(miner));
        (!self.is_cancelled && is_untouched && has_no_other_miner).then_some(task.id.as_str())
    }

    pub const fn note_cancelled(&mut self) {
        self.is_cancelled = true;
    }

    fn open_task_advice(&self) -> String {
        let id = printable(&self.task.id);
        let charge = match self.task.cost {
            Some(cost) => format!("charged so far: {}", cost::describe(cost)),
            None => "no charge is recorded so far".to_owned(),
        };
        let resumption = if self.is_resumable {
            "running the same command again".to_owned()
        } else {
            format!("`sn17 make --task {id}` with the same output options")
        };
        format!(
            "{charge}; the task stays open, and a generator that works again will finish it, so do not order it again: \
             {resumption} waits for the object, and `sn17 objects delete {id}` cancels the task"
        )
    }
}

impl fmt::Display for GivenUp {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (problem, remedy) = if self.is_about_accounts {
            ("the generator's service rejects the request", "fix that, and run the command again")
        } else {
            (
                "no miner could serve the task for two minutes",
                "run the command again with --wait to wait for a miner",
            )
        };
        let reason = &self.reason;
        if self.is_cancelled {
            write!(formatter, "{problem}: {reason}; nothing was charged, and the task is cancelled; {remedy}")
        } else {
            write!(formatter, "{problem}: {reason}; {}", self.open_task_advice())
        }
    }
}

impl std::error::Error for GivenUp {}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::examples::task;

    #[test]
    fn a_task_is_unpaid_only_if_nobody_else_can_have_paid() {
        for (fields, is_unpaid) in [
            (json!({ "miners": ["fal"] }), true),
            (json!({}), false),
            (json!({ "miners": ["fal", "meshy"] }), false),
            (json!({ "miners": ["fal"], "cost": { "calls": 1 } }), false),
            (json!({ "miners": ["fal"], "miners_at_work": 1 }), false),
        ] {
            let given_up = GivenUp::new(&task(fields.clone()), String::new(), true, true);
            assert_eq!(given_up.unpaid_task_of(&["fal".to_owned()]).is_some(), is_unpaid, "{fields}");
        }
    }
}
