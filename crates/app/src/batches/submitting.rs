//! Applies the planned rows of a list, and creates the tasks that the rows need.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::Value;
use sn17_teams::decisions::asset::links::add_tags;
use sn17_teams::decisions::batch::submission::{self, Applied, RowRejection, SubmittedRow};
use sn17_teams::model::asset::Asset;
use sn17_teams::model::asset::request::Request;
use sn17_teams::model::batch::api::{ListRow, RowSubmission, SubmitRequest};
use sn17_teams::model::batch::responses::AssetBody;
use sn17_teams::model::batch::row;
use sn17_teams::model::id::BatchId;
use sn17_wire::labels::{Labels, TAG_CHARS_MAX};

use super::error::BatchError;
use super::planning::require_library;
use super::reading::load_batch;
use crate::clients::following::update_tasks;
use crate::clients::requests::{AddTask, accept_request, discard};
use crate::queue::review::review_new_task;
use crate::transaction::{transact, transact_at};
use crate::{AgainSeed, App, Caller, LoadedPrompt};

/// The outcome of a row without a new task.
#[derive(Debug)]
pub enum AppliedRow {
    Done(Box<AssetBody>),
    /// Nothing has changed. The value is the body of `POST /v1/tasks` for the request, without the row's inline image.
    NeedsTask(Request, Value),
}

impl App {
    /// Checks that a batch still takes the rows of this request. Returns the tags that every task of the batch gets.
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

    pub fn read_submitted_row(
        &self,
        request: &SubmitRequest,
        submitted: &RowSubmission,
        batch_tags: &[String],
    ) -> Result<SubmittedRow, BatchError> {
        let row = row::validate(&submitted.row, &request.defaults, &self.policy.tasks)
            .map_err(|fault| BatchError::Invalid("rows", fault))?;
        let limit = request.limit.zip(submitted.asset.batch);
        Ok(SubmittedRow {
            // The row may have a large image, which the valid row no longer has.
            planned: RowSubmission { row: ListRow::default(), edits: submitted.edits.clone(), ..*submitted },
            row,
            run: request.run,
            defaults: request.defaults.clone(),
            flags: row::flags_of(&request.defaults),
            limit: limit.map(|(limit, batch)| limit.for_task(batch, request.run, submitted.calls)),
            batch_tags: batch_tags.to_vec(),
        })
    }

    /// Applies a row unless the row needs a new task.
    pub async fn apply_row(&self, caller: &Caller, row: &SubmittedRow) -> Result<AppliedRow, BatchError> {
        let submitter = caller.clone();
        let submitted = row.clone();
        match transact(self, move |tx| submission::apply(tx, &submitter, &submitted, None)).await? {
            Applied::Done(asset) => Ok(AppliedRow::Done(Box::new(finish(self, caller, &asset).await?))),
            Applied::NeedsTask(asset) => {
                let mut labels = Labels { name: asset.values().name, tags: row.batch_tags.clone() };
                add_tags(&mut labels.tags, &[&asset.common_tags[..], &asset.tags].concat());
                let request = asset.request(&row.flags);
                let mut task = row.row.task_request(&request, &row.defaults, &labels);
                if !row.row.row.has_content() {
                    Box::pin(add_kept_content(self, caller, &asset, &mut task)).await?;
                }
                Ok(AppliedRow::NeedsTask(request, task))
            }
            Applied::Rejected(rejection) => Err(rejection.into()),
        }
    }

    /// Applies a row with a new task for `request`, unless a colleague has ordered the same row meanwhile.
    pub async fn order_row(
        &self,
        caller: &Caller,
        row: &SubmittedRow,
        request: Request,
        task: AddTask,
    ) -> Result<AssetBody, BatchError> {
        let now = self.now();
        let accepted = Box::pin(accept_request(self, caller, AddTask { is_bulk: true, ..task }, now)).await?;
        let id = accepted.accepted.task.id;
        let submitter = caller.clone();
        let row = row.clone();
        let task = (accepted.clone(), request);
        let applied =
            transact_at(self, now, move |tx| submission::apply(tx, &submitter, &row, Some(&task))).await?;
        let is_created = matches!(&applied, Applied::Done(asset) if asset.has_task(id));
        if is_created {
            review_new_task(self, id).await;
        } else {
            discard(self, &accepted).await;
        }
        match applied {
            Applied::Done(asset) if is_created && asset.versions.len() == 1 => Ok(AssetBody::from(&*asset)),
            Applied::Done(asset) => finish(self, caller, &asset).await,
            Applied::NeedsTask(_) => Err(RowRejection::PlanOutdated.into()),
            Applied::Rejected(rejection) => Err(rejection.into()),
        }
    }
}

/// Copies the asset's prompt or image from an earlier task into the body of `POST /v1/tasks`.
async fn add_kept_content(
    app: &App,
    caller: &Caller,
    asset: &Asset,
    task: &mut Value,
) -> Result<(), BatchError> {
    let source = asset.task_with_content().ok_or(RowRejection::PlanOutdated)?;
    match app.request_like(caller, source, AgainSeed::New).await?.prompt {
        LoadedPrompt::Text(prompt) => task["prompt"] = prompt.into(),
        LoadedPrompt::Image(image) => task["image"] = BASE64_STANDARD.encode(image).into(),
    }
    Ok(())
}

/// Returns the asset after its tasks have followed the row.
async fn finish(app: &App, caller: &Caller, asset: &Asset) -> Result<AssetBody, BatchError> {
    Box::pin(update_tasks(app, asset.id)).await?;
    Ok(app.asset_details(caller, asset.id).await?.ok_or(RowRejection::UnknownBatch)?)
}
