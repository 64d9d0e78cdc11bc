//! Runs a decision against state in memory, for tests and simulations. A network runs its decisions with `sn17-app`.

use super::{Changes, Decision, Interrupt, Snapshot, Transaction};
use crate::UnixMs;
use crate::ledger::{LOADS_MAX, LoadSpec, MalformedCommit, View, check_writes};
use crate::policy::Policy;
use crate::record::{CorruptRecord, RecordName, Versioned};

/// The items and records that a decision can read. Whatever has expired by `now` must count as absent.
pub trait State {
    /// Adds the items and the pages of `spec` to `view`.
    fn load(&self, now: UnixMs, spec: &LoadSpec, view: &mut View);

    fn read_record(&self, now: UnixMs, name: &RecordName) -> Option<Versioned<String>>;
}

/// Why a decision has not finished.
#[derive(Debug, thiserror::Error)]
pub enum ContractError {
    #[error(transparent)]
    Malformed(#[from] MalformedCommit),
    #[error("a decision asked for more than {LOADS_MAX} loads, and last for {0:?}")]
    TooManyLoads(LoadSpec),
    #[error("a decision asked for all records of the kind {0}, which this state cannot list")]
    List(&'static str),
    #[error(transparent)]
    Corrupt(#[from] CorruptRecord),
}

/// Returns the decision's reply and its changes, which the caller may commit.
///
/// # Errors
/// Fails where a ledger would reject the decision.
pub fn decide<R>(
    state: &impl State,
    now: UnixMs,
    policy: &Policy,
    decision: impl Fn(&mut Transaction<'_>) -> Decision<R>,
) -> Result<(R, Changes), ContractError> {
    let mut snapshot = Snapshot::default();
    // Only the loads within one call of a ledger are limited. A host reads records between two calls.
    let mut loads = 0;
    loop {
        let mut tx = Transaction::new(&snapshot, now, policy);
        match decision(&mut tx) {
            Ok(reply) => {
                let changes = tx.into_changes();
                check_writes(&changes.items)?;
                return Ok((reply, changes));
            }
            Err(Interrupt::NeedsItems(spec)) if loads == LOADS_MAX => {
                return Err(ContractError::TooManyLoads(spec));
            }
            Err(Interrupt::NeedsItems(spec)) => {
                state.load(now, &spec, &mut snapshot.items);
                loads += 1;
            }
            Err(Interrupt::NeedsExtraItems(spec)) => {
                state.load(now, &spec, &mut snapshot.items);
                loads = 1;
            }
            Err(Interrupt::NeedsRecords(names)) => {
                snapshot
                    .records
                    .extend(names.iter().map(|name| (name.clone(), state.read_record(now, name))));
                loads = 0;
            }
            Err(Interrupt::NeedsList(kind)) => return Err(ContractError::List(kind)),
            Err(Interrupt::Corrupt(error)) => return Err(error.into()),
        }
    }
}
