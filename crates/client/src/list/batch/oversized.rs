//! A list that is too large for a batch runs without a batch, as in release 0.6.0, unless rows would then be paid for twice.

use sn17_domain::batch::api::{LIST_BYTES_MAX, ListRow, PlanRequest};
use sn17_domain::batch::responses::{PlannedRow, RowAction};
use sn17_wire::v1::Warning;

use crate::api::batches::TOO_LARGE;
use crate::list::run::ListRun;

/// The number of rows that one dry run looks up in the team's batches.
const ROWS_PER_LOOKUP: usize = 500;
const NO_BATCH: &str = "no_batch";
const NO_BATCH_MESSAGE: &str = "the list is too large for one batch, so only this output folder records which rows \
                                are paid for; split the list to share it with your team";

/// Returns whether the request fits into a batch. A list at the limit does without reverts and without clearing fields, so that
/// the list continues the batch that release 0.7.0 has started for it.
pub(super) fn fit_into_batch(request: &mut PlanRequest) -> anyhow::Result<bool> {
    if !request.omitted.is_empty() && is_oversized(request)? {
        (request.omitted, request.partial) = (Vec::new(), true);
    }
    if is_oversized(request)? {
        request.receipts.clear();
    }
    if is_oversized(request)? {
        request.rows.iter_mut().for_each(|row| row.clear.clear());
    }
    Ok(!is_oversized(request)?)
}

fn is_oversized(request: &PlanRequest) -> anyhow::Result<bool> {
    Ok(serde_json::to_vec(request)?.len() as u64 > LIST_BYTES_MAX)
}

impl ListRun<'_> {
    /// Fails if the request needs a batch, or if a batch already has some of the rows.
    pub(super) async fn allow_without_batch(&mut self, mut request: PlanRequest) -> anyhow::Result<()> {
        let needs_batch =
            request.batch.is_some() || request.new_batch || !request.defaults.options.is_empty();
        anyhow::ensure!(!needs_batch, TOO_LARGE);
        for rows in std::mem::take(&mut request.rows).chunks(ROWS_PER_LOOKUP) {
            request.rows = rows.to_vec();
            let Some(plan) = self.api.plan_batch(&mut request).await? else {
                return Ok(());
            };
            let has_paid_rows = rows.iter().zip(&plan.rows).any(is_paid_in_a_batch);
            anyhow::ensure!(
                request.previous_batch.is_none() && plan.batch.is_none() && !has_paid_rows,
                TOO_LARGE
            );
        }
        self.notes.push(crate::warnings::line(NO_BATCH_MESSAGE));
        self.warnings.push(Warning::new(NO_BATCH, NO_BATCH_MESSAGE));
        Ok(())
    }
}

/// A row with its own `task` is reused from the folder's journal, which a run without a batch also reads.
fn is_paid_in_a_batch((row, planned): (&ListRow, &PlannedRow)) -> bool {
    planned.action == RowAction::Reused && row.task.is_none()
}
