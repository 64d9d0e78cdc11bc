//! The order in which clients' results are scored while scoring is behind (LD-1).
//!
//! A queue has only two classes, and a result's importance changes while the result waits. The worker that receives a client's result
//! therefore decides whether to score the result now, or to queue it again.

use crate::UnixMs;
use crate::policy::Policy;
use crate::state::{Task, TaskState};

/// A wait in the clients' queue is long from this fraction of the time for which a task waits after its first result.
const PATIENCE_DIVISOR: u64 = 3;
/// The time to queue one message again, with a margin. If the patience were shorter than one pass over the queue, workers would only
/// move messages.
const REQUEUE_MS: u64 = 200;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Triage {
    Score,
    /// Goes to the end of the clients' queue, so that the first results of other keys pass.
    Yield,
    /// Becomes background work.
    Demote,
}

/// A client's result that a worker has received from the clients' queue.
#[derive(Clone, Copy, Debug)]
pub struct QueuedResult<'a> {
    /// `None` if the task has been deleted.
    pub task: Option<&'a Task>,
    /// When the message last entered the queue.
    pub queued_at: UnixMs,
    /// The messages in the clients' queue, including this message.
    pub queue_length: u64,
}

impl QueuedResult<'_> {
    pub fn triage(self, now: UnixMs, policy: &Policy) -> Triage {
        let Some(task) = self.task.filter(|task| task.state_at(now) == TaskState::Open) else {
            return Triage::Demote;
        };
        let own_messages = task.holders.iter().filter(|holder| !holder.finished).count().max(1);
        let delays_others = self.queue_length > own_messages as u64;
        let patience_ms = policy.tasks.first_result_secs.saturating_mul(1000) / PATIENCE_DIVISOR;
        let waited_ms = now.ms_since(self.queued_at);
        if !delays_others || waited_ms <= patience_ms {
            return Triage::Score;
        }
        if !task.results.is_empty() {
            return Triage::Demote;
        }
        let has_waited_a_pass = waited_ms > patience_ms + self.queue_length.saturating_mul(REQUEUE_MS);
        // Newer results pass too, so the same result could be unlucky again and again.
        let has_time =
            task.clock().is_none_or(|clock| clock.deadline.ms_since(now) > now.ms_since(task.created));
        if task.is_surplus() && has_waited_a_pass && has_time { Triage::Yield } else { Triage::Score }
    }
}
