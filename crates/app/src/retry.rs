//! The use cases' retry loop for write conflicts. A ledger also retries the conflicts of a decision's items.

use crate::port_error::{PortError, PortErrorKind, PortResult};

/// Each round of conflicting writers has a winner, and the pauses spread the others out.
pub(crate) const ATTEMPTS_MAX: usize = 32;

/// The outcome of work that is based on stored state.
pub(crate) enum Attempt<T> {
    Done(T),
    /// The state changed before the work was committed, so the work must start again.
    Outdated,
}

/// Repeats `attempt` until it is done. `subject` names the changing state for the error. `pause` is the store's
/// [`pause_before_retry`](crate::records::Records::pause_before_retry).
///
/// Use cases call this only if they do other I/O between reading and committing, such as copying files.
pub(crate) async fn until_done<T, P: Future<Output = ()>, F: Future<Output = PortResult<Attempt<T>>>>(
    subject: &str,
    attempts_max: usize,
    pause: impl Fn(u32) -> P,
    attempt: impl Fn() -> F,
) -> PortResult<T> {
    for conflicts in (0..).take(attempts_max) {
        if conflicts > 0 {
            pause(conflicts).await;
        }
        if let Attempt::Done(value) = Box::pin(attempt()).await? {
            return Ok(value);
        }
    }
    let message = format!("write conflict: {subject} changed during each of {attempts_max} attempts");
    Err(PortError::new(PortErrorKind::Conflict, message))
}
