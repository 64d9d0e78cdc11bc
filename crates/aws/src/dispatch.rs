//! Sends the effects in the table's stream to the queues.
//!
//! The stream is a transactional outbox. An effect is stored in the item that causes it, so it exists if and only if
//! the commit took place. A record whose effects cannot be sent is reported as failed, and the stream delivers it
//! again with the records after it. So a message may be sent twice. That is safe, since its consumers are idempotent
//! by state.

use sn17_app::ports::{PortError, PortErrorKind, PortResult, WorkClass};
use sn17_core::ledger::Effect;
use sn17_core::state::Item;

use crate::queue::priority::PriorityQueue;

/// Reads the effects in a stream record's attribute `fx`.
///
/// # Errors
/// `Corrupt` for anything but a list of effects. Retrying such a record does not help.
pub fn effects_in(fx: &str) -> PortResult<Vec<Effect>> {
    let corrupt = |error| PortError::new(PortErrorKind::Corrupt, format!("not a list of effects: {error}"));
    serde_json::from_str(fx).map_err(corrupt)
}

/// Adds their classes to the effects of a stream record. `cause` is the record's item.
pub fn classify(effects: &[Effect], cause: Option<&Item>) -> Vec<(Effect, WorkClass)> {
    effects.iter().map(|effect| (*effect, WorkClass::of(effect, cause))).collect()
}

/// Sends the effects of several records to their queues. Returns one result for each record: the first error of its
/// effects, if there is any.
///
/// The effects of a record with an error may have been sent nevertheless, and so may those of the records after it.
/// The queues keep no order, so the requests are made concurrently.
pub async fn send_all(queue: &PriorityQueue, records: &[Vec<(Effect, WorkClass)>]) -> Vec<PortResult<()>> {
    let mut outcomes = queue.send_all(&records.concat()).await.into_iter();
    let mut answers = Vec::with_capacity(records.len());
    for effects in records {
        let outcomes: Vec<PortResult<()>> = outcomes.by_ref().take(effects.len()).collect();
        answers.push(outcomes.into_iter().collect());
    }
    answers
}

#[cfg(test)]
mod tests {
    use sn17_core::{TaskId, UnixMs};

    use super::*;

    #[test]
    fn effects_are_read_as_the_ledger_writes_them() {
        let effects = vec![Effect::Timer { task: TaskId(1), at: UnixMs(5) }];
        let fx = serde_json::to_string(&effects).unwrap();
        assert_eq!(effects_in(&fx).unwrap(), effects);
        assert_eq!(effects_in("[]").unwrap(), []);
        for fx in ["", "{}", r#"["Nothing"]"#] {
            assert_eq!(effects_in(fx).unwrap_err().kind, PortErrorKind::Corrupt, "{fx}");
        }
    }
}
