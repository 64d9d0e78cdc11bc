//! Removes what generators have said about a deleted task, because a message may quote the prompt.

use sn17_core::TaskId;
use sn17_core::state::Task;
use sn17_core::transaction::{Decision, Transaction};

use crate::model::keys;
use crate::model::miner::status::MinerStatus;

/// One commit cleans one miner's status, so repeat this while it returns true.
pub fn forget_messages(tx: &mut Transaction<'_>, id: TaskId, task: &Task) -> Decision<bool> {
    if tx.policy.presence_rules().is_none() && !task.schedule.is_queued() {
        return Ok(false);
    }
    let has_errors = tx.get(&keys::generator_errors(id))?.is_some();
    if !has_errors && task.holders.iter().all(|holder| holder.finished) {
        return Ok(false);
    }
    // An offline miner's last pause is never overwritten.
    let mut quoting = tx
        .list::<MinerStatus>()?
        .into_values()
        .filter(|status| status.without_message_of(id).is_some_and(|clean| clean != *status));
    if let Some(listed) = quoting.next() {
        let key = keys::miner_status(listed.presence.hotkey);
        if let Some(clean) = tx.get(&key)?.and_then(|status| status.without_message_of(id)) {
            tx.put(&key, &clean)?;
        }
    }
    let has_more = quoting.next().is_some();
    if !has_more {
        tx.delete(&keys::generator_errors(id))?;
    }
    Ok(has_more)
}
