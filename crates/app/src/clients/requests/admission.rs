//! Refuses the tasks that a competition would not finish in time, because scoring is behind (LD-2).

use sn17_core::UnixMs;
use sn17_core::load::intake::Allowance;
use sn17_core::load::slowdown::Slowdown;
use sn17_core::state::KeyHash;

use super::AddTaskError;
use crate::ports::QuotaWindow;
use crate::prompts::synthetic::sha256;
use crate::slowdown::current_slowdown;
use crate::{App, Caller};

/// A counter lasts at least two such periods, and therefore outlasts the measurement to which it belongs.
const PERIOD_SECS: u32 = 120;

/// Counts a new task against the published limit. Returns false if there is no limit.
pub(super) async fn claim_place(app: &App, caller: &Caller, now: UnixMs) -> Result<bool, AddTaskError> {
    let Some(Slowdown { intake: Some(intake), measured_at, .. }) = current_slowdown(app).await else {
        return Ok(false);
    };
    let (owner, ledger) = (caller.task_owner, &app.ports.ledger);
    for Allowance { own, total } in intake.allowances(owner, now.ms_since(measured_at) / 1000) {
        if ledger.bump(&tasks_since(measured_at, &owner.0), now, own).await? {
            if ledger.bump(&tasks_since(measured_at, b"all keys"), now, total).await? {
                return Ok(true);
            }
            break;
        }
    }
    Err(AddTaskError::ScoringBehind { retry_after_secs: intake.retry_after_secs(owner) })
}

/// The counter of somebody's tasks since one measurement.
fn tasks_since(measured_at: UnixMs, whose: &[u8]) -> QuotaWindow {
    let key = KeyHash(sha256(&[whose, &measured_at.0.to_be_bytes()].concat()));
    QuotaWindow { key, period_secs: PERIOD_SECS, number: measured_at.secs() / u64::from(PERIOD_SECS) }
}
