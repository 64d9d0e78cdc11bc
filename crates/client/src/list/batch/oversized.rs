//! A list that is too large for a batch runs without a batch, unless rows would then be paid for twice.

use std::collections::BTreeSet;

use sn17_teams::model::batch::api::{LIST_BYTES_MAX, ListRow, PlanRequest};
use sn17_teams::model::batch::responses::{PlannedRow, RowAction};
use sn17_teams::model::batch::row::title_of;
use sn17_teams::model::file_name::folded;
use sn17_wire::v1::Warning;

use crate::api::batches::TOO_LARGE;
use crate::list::run::ListRun;

/// The number of rows that one dry run looks up in the team's batches.
const ROWS_PER_LOOKUP: usize = 500;
const NO_BATCH: &str = "no_batch";
const NO_BATCH_MESSAGE: &str = "the list is too large for one batch, so only this output folder records which rows \
                                are paid for; split the list to share it with your team";
const LIST_REDUCED: &str = "list_reduced";

/// Removes details from the request until it fits into a batch, so that a list at the limit continues its existing
/// batch. Returns what the list then cannot do, or `None` if the request does not fit.
fn reduce(request: &mut PlanRequest) -> anyhow::Result<Option<Vec<&'static str>>> {
    let mut losses = Vec::new();
    if is_oversized(request)? {
        shorten_omitted_rows(request);
    }
    if !request.omitted.is_empty() && is_oversized(request)? {
        request.omitted.clear();
        request.partial = true;
        losses.push("a renamed row counts as a new row");
    }
    if !request.receipts.is_empty() && is_oversized(request)? {
        request.receipts.clear();
        losses.push("returning to an earlier value counts as a conflict");
    }
    if request.rows.iter().any(|row| !row.clear.is_empty()) && is_oversized(request)? {
        request.rows.iter_mut().for_each(|row| row.clear.clear());
        losses.push("an empty cell clears nothing");
    }
    Ok((!is_oversized(request)?).then_some(losses))
}

/// The title is enough for an omitted row to keep its asset, unless a planned row has the same title.
fn shorten_omitted_rows(request: &mut PlanRequest) {
    let planned: BTreeSet<String> = request.rows.iter().map(|row| folded(&title_of(row))).collect();
    for row in &mut request.omitted {
        let title = title_of(row);
        if !planned.contains(&folded(&title)) {
            *row = ListRow { name: Some(title), ..ListRow::default() };
        }
    }
}

fn is_oversized(request: &PlanRequest) -> anyhow::Result<bool> {
    Ok(serde_json::to_vec(request)?.len() as u64 > LIST_BYTES_MAX)
}

impl ListRun<'_> {
    /// Returns whether the request fits into a batch.
    pub(super) fn fit_into_batch(&mut self, request: &mut PlanRequest) -> anyhow::Result<bool> {
        let Some(losses) = reduce(request)? else { return Ok(false) };
        if !losses.is_empty() {
            let message = format!(
                "the list is near the size limit of a batch, so {}; split the list to avoid that",
                losses.join(", and ")
            );
            self.notes.push(crate::warnings::line(&message));
            self.warnings.push(Warning::new(LIST_REDUCED, message));
        }
        Ok(true)
    }

    /// Fails if the request needs a batch, or if a batch already has some of the rows.
    pub(super) async fn allow_without_batch(&mut self, mut request: PlanRequest) -> anyhow::Result<()> {
        let needs_batch =
            request.batch.is_some() || request.new_batch || !request.defaults.options.is_empty();
        anyhow::ensure!(!needs_batch, TOO_LARGE);
        for rows in std::mem::take(&mut request.rows).chunks(ROWS_PER_LOOKUP) {
            request.rows = rows.to_vec();
            let Some(plan) = self.api.plan_batch(&request).await? else {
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

#[cfg(test)]
mod tests {
    use super::*;

    /// A list whose hidden rows alone exceed the limit.
    fn filtered_list(rows: usize, name_bytes: usize) -> PlanRequest {
        let row = ListRow {
            name: Some("n".repeat(name_bytes)),
            prompt: Some("p".repeat(usize::try_from(LIST_BYTES_MAX).unwrap() / rows)),
            ..ListRow::default()
        };
        PlanRequest { omitted: vec![row; rows], ..PlanRequest::default() }
    }

    #[test]
    fn hidden_rows_lose_their_prompts_before_they_lose_their_assets() {
        let mut request = filtered_list(100, 10);
        request.omitted[0].name = Some("Mug".to_owned());
        request.rows.push(ListRow { name: Some("mug".to_owned()), ..ListRow::default() });
        assert_eq!(reduce(&mut request).unwrap(), Some(Vec::new()));
        assert!(request.omitted[0].prompt.is_some() && request.omitted[1].prompt.is_none());
        assert_eq!((request.omitted.len(), request.partial), (100, false));

        let mut request = filtered_list(25_000, 200);
        assert_eq!(reduce(&mut request).unwrap(), Some(vec!["a renamed row counts as a new row"]));
        assert_eq!((request.omitted.len(), request.partial), (0, true));
    }
}
