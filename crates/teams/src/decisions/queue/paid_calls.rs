//! Keeps a task's paid calls within the number that its user has confirmed (BT-5).

use sn17_core::Hotkey;
use sn17_core::state::Prompt;
use sn17_core::transaction::{Decision, Transaction};

use crate::model::keys;
use crate::model::report::Report;
use crate::model::spending::{self, Charge};
use crate::model::task::TaskWithMetadata;
use crate::model::task::call_limit::{CallLimit, RetryAllowance};

/// How long the record of an allowance outlives its last retry. A year is longer than any task stays open.
const ALLOWANCE_SECS: u64 = 365 * 24 * 3600;
const LIMIT_REACHED: &str = "the confirmed paid calls are used up; retry the row to allow more";

/// Allows a miner its next paid call, or else records why the miner delivers nothing. Returns whether the call is allowed.
pub(super) fn grant(
    tx: &mut Transaction<'_>,
    mut task: TaskWithMetadata,
    miner: Hotkey,
    report: &Report,
) -> Decision<bool> {
    let Some(mut limit) = task.metadata.call_limit.clone() else { return Ok(true) };
    let reported = report.spent.filter(|spent| spent.task == task.id).map_or(0, |spent| spent.calls);
    let paid = charged_calls(&task, miner).max(reported);
    let calls = report.calls.unwrap_or_default();
    let first_attempt =
        if matches!(task.item.prompt, Prompt::Text(_)) { calls.text } else { calls.image }.max(1);
    let needed = first_attempt.max(paid.saturating_add(1));
    if limit.grants.iter().any(|(hotkey, granted)| *hotkey == miner && *granted >= needed) {
        return Ok(true);
    }

    limit.grants.retain(|(hotkey, _)| *hotkey != miner);
    for (hotkey, granted) in &mut limit.grants {
        // A miner that has returned the task leaves its unused calls to the other miners.
        if !task.item.holders.iter().any(|holder| holder.hotkey == *hotkey && !holder.finished) {
            *granted = charged_calls(&task, *hotkey);
        }
    }
    let total = limit.grants.iter().fold(needed, |total, (_, granted)| total.saturating_add(*granted));
    // A retry must not take the calls that are reserved for another generator's first attempt.
    let missing = total.saturating_sub(limit.reserved).max(u32::from(needed > first_attempt));
    if missing > 0 && !draw(tx, &limit, missing)? {
        return record_refusal(tx, &task, miner).map(|()| false);
    }
    limit.reserved = limit.reserved.saturating_add(missing);
    limit.grants.push((miner, needed));
    task.metadata.call_limit = Some(limit);
    task.save(tx).map(|()| true)
}

fn charged_calls(task: &TaskWithMetadata, miner: Hotkey) -> u32 {
    let is_own = |charge: &Charge| spending::has_paid(&[*charge], miner);
    let own: Vec<Charge> = task.metadata.charges.iter().copied().filter(is_own).collect();
    u32::try_from(spending::total(&own).calls).unwrap_or(u32::MAX)
}

/// Returns false if the plan's allowance has too few calls left.
fn draw(tx: &mut Transaction<'_>, limit: &CallLimit, calls: u32) -> Decision<bool> {
    let key = keys::retry_allowance(limit);
    tx.prefetch([key.name(), keys::batch(limit.batch).name()])?;
    let drawn = tx.get(&key)?.map_or(0, |allowance| allowance.drawn).saturating_add(calls);
    let is_cancelled = tx.get(&keys::batch(limit.batch))?.is_none_or(|batch| batch.run != limit.run);
    if is_cancelled || drawn > limit.allowance {
        return Ok(false);
    }
    tx.put(&key, &RetryAllowance { drawn, until: tx.now.plus_secs(ALLOWANCE_SECS) }).map(|()| true)
}

/// The task's failure reason quotes this error.
fn record_refusal(tx: &mut Transaction<'_>, task: &TaskWithMetadata, miner: Hotkey) -> Decision<()> {
    let key = keys::generator_errors(task.id);
    let errors = tx.get(&key)?.unwrap_or_default();
    let message = match errors.of(miner).or_else(|| errors.parking_reason(miner)) {
        Some(cause) => format!("{LIMIT_REACHED} (the last job: {cause})"),
        None => LIMIT_REACHED.to_owned(),
    };
    tx.put(&key, &errors.with(miner, message, tx.now))
}
