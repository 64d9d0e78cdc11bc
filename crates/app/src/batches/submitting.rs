//! Applies the planned rows of a list, and creates the tasks that the rows need.

use serde_json::Value;
use sn17_core::library::labels::TAG_CHARS_MAX;
use sn17_domain::asset::changes::{self, RowLabels, add_tags};
use sn17_domain::asset::{Asset, BatchId};
use sn17_domain::batch::api::{RowSubmission, SubmitRequest};
use sn17_domain::batch::responses::AssetBody;
use sn17_domain::batch::row;
use sn17_domain::batch::submission::{self, Applied, RowRejection, SubmittedRow};

use super::error::BatchError;
use super::planning::require_library;
use super::reading::load_batch;
use crate::assets::announce_sharing;
use crate::clients::requests::{AddTask, accept_request, discard};
use crate::queue::review::review_new_task;
use crate::transaction::{transact, transact_at};
use crate::{App, Caller};

impl App {
    /// Checks that a batch still takes the rows of this request. Returns the tags that every new task gets.
    pub async fn begin_submission(
        &self,
        caller: &Caller,
        id: BatchId,
        request: &SubmitRequest,
    ) -> Result<Vec<String>, BatchError> {
        let batch = load_batch(self, caller, id).await?;
        require_library(self, caller).await?;
        if batch.run != request.run {
            return Err(RowRejection::Cancelled.into());
        }
        if request.rows.iter().any(|row| row.asset.batch != Some(id)) {
            return Err(BatchError::Invalid(
                "rows",
                "a row was planned for another batch: send the list again".to_owned(),
            ));
        }
        let batch_tag: String = batch.name.replace(',', " ").chars().take(TAG_CHARS_MAX).collect();
        Ok(vec![batch_tag.trim().to_owned()])
    }

    /// Validates a submitted row. Also returns the body of `POST /v1/tasks` for the row, in case the row needs a task.
    pub fn read_submitted_row(
        &self,
        request: &SubmitRequest,
        submitted: &RowSubmission,
        batch_tags: &[String],
    ) -> Result<(SubmittedRow, Value), BatchError> {
        let row = row::validate(&submitted.row, &request.defaults, &self.policy.tasks)
            .map_err(|fault| BatchError::Invalid("rows", fault))?;
        let mut tags = batch_tags.to_vec();
        add_tags(&mut tags, &request.defaults.tags);
        add_tags(&mut tags, &row.row.tags);
        let mut task = row.task_request(&request.defaults, &tags);
        if row.order.is_image {
            task["image"] = submitted.row.image.clone().into();
        }
        let submitted = SubmittedRow {
            asset: submitted.asset,
            row,
            run: request.run,
            last_version: submitted.last_version,
            may_generate: submitted.may_generate,
            common_tags: request.defaults.tags.clone(),
        };
        Ok((submitted, task))
    }

    /// Applies a row that needs no new task. Returns `None`, and changes nothing, if the row needs a task.
    pub async fn apply_row(
        &self,
        caller: &Caller,
        row: &SubmittedRow,
    ) -> Result<Option<AssetBody>, BatchError> {
        let caller = caller.clone();
        let row = row.clone();
        let applied = transact(self, move |tx| submission::apply(tx, &caller, &row, None)).await?;
        finish(self, applied).await
    }

    /// Applies a row with a new task, unless a colleague has ordered the same row meanwhile.
    pub async fn order_row(
        &self,
        caller: &Caller,
        row: &SubmittedRow,
        task: AddTask,
    ) -> Result<AssetBody, BatchError> {
        let now = self.now();
        let accepted = Box::pin(accept_request(self, caller, AddTask { is_bulk: true, ..task }, now)).await?;
        let id = accepted.task.id;
        let caller = caller.clone();
        let row = row.clone();
        let request = accepted.clone();
        let applied =
            transact_at(self, now, move |tx| submission::apply(tx, &caller, &row, Some(&request))).await?;
        if matches!(&applied, Applied::Done { asset, .. } if asset.has_task(id)) {
            review_new_task(self, id).await;
        } else {
            discard(self, &accepted).await;
        }
        Ok(finish(self, applied).await?.ok_or(RowRejection::PlanOutdated)?)
    }
}

async fn finish(app: &App, applied: Applied) -> Result<Option<AssetBody>, BatchError> {
    match applied {
        Applied::Done { asset, labels } => {
            relabel_tasks(app, &asset, &labels).await?;
            let asset = AssetBody::from(&*asset);
            announce_sharing(app, &asset).await?;
            Ok(Some(asset))
        }
        Applied::NeedsTask => Ok(None),
        Applied::Rejected(rejection) => Err(rejection.into()),
    }
}

async fn relabel_tasks(app: &App, asset: &Asset, labels: &RowLabels) -> Result<(), BatchError> {
    if *labels == RowLabels::default() {
        return Ok(());
    }
    for task in submission::labelled_tasks(asset) {
        let labels = labels.clone();
        transact(app, move |tx| changes::relabel_task(tx, task, &labels)).await?;
    }
    Ok(())
}
