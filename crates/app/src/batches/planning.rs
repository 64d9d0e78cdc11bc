//! Plans a list's rows.

use std::collections::BTreeSet;

use sn17_core::transaction::Transaction;
use sn17_teams::decisions::batch::pairing::{Comparison, List};
use sn17_teams::decisions::batch::plan::{self, RowPlan};
use sn17_teams::model::asset::Asset;
use sn17_teams::model::asset::request::GeneratorSettings;
use sn17_teams::model::batch::Batch;
use sn17_teams::model::batch::api::{
    FOLDER_BATCHES_MAX, LIST_ROWS_MAX, Limit, ListRow, PlanRequest, RowDefaults,
};
use sn17_teams::model::batch::estimate::{self, Estimate, Estimator};
use sn17_teams::model::batch::responses::{DroppedRow, PlanResponse, PlannedRow, RowAction};
use sn17_teams::model::batch::row::{self, ValidRow};
use sn17_teams::model::keys;
use sn17_teams::model::task::TaskWithMetadata;
use sn17_wire::labels::{NAME_CHARS_MAX, read_name};
use sn17_wire::v1::GeneratorList;

use super::error::BatchError;
use super::reading::{find_batch, summarise};
use super::reuse::reuse_tasks;
use super::target::{Target, find_target};
use crate::assets::{all_assets, refresh_versions};
use crate::library::quota::library_for_new_task;
use crate::ports::PortResult;
use crate::transaction::look_up;
use crate::{App, Caller};

impl App {
    /// Says what each row of a list needs. Creates the batch unless the request is a dry run, but never creates a task.
    pub async fn plan_batch(
        &self,
        caller: &Caller,
        request: PlanRequest,
    ) -> Result<PlanResponse, BatchError> {
        require_library(self, caller).await?;
        let name = check_request(&request)?;
        let generators = self.generators().await?;
        estimate::chosen(&generators, &request.defaults.generators)
            .map_err(|fault| BatchError::Invalid("defaults", fault))?;
        let checked: Vec<Result<ValidRow, Box<PlannedRow>>> = (1..)
            .zip(&request.rows)
            .map(|(position, row)| check_row(self, position, row, &request.defaults))
            .collect();
        let valid = checked.iter().flatten().collect();
        let rejected = request.rows.iter().zip(&checked).filter(|(_, checked)| checked.is_err());
        let invalid = rejected.map(|(row, _)| row).collect();
        let list = List::new(&request, valid, invalid, caller.account, &self.policy.tasks);

        let Target { batch, mut assets, is_stored, may_correct } =
            Box::pin(find_target(self, caller, &list, name, &generators)).await?;
        refresh_awaited_versions(self, &mut assets).await?;
        Box::pin(upgrade_assets(self, &mut assets)).await?;
        let comparison = Comparison::new(&list, &batch, &assets);
        let mut plans = plan::plan(&comparison);
        Box::pin(reuse_tasks(self, caller, &mut plans)).await?;

        let mut estimator = Estimator::new(&generators);
        let valid_rows =
            plans.iter().map(|plan| describe(plan, &request.defaults, &generators, &mut estimator));
        let planned_rows = in_list_order(&checked, valid_rows);
        if request.binding {
            estimator.allow_retries();
        }
        let estimate = estimator.finish(request.defaults.queue_secs.or(self.policy.queue_secs()));
        let dropped = Box::pin(dropped_rows(self, caller, &comparison, &plans)).await?;
        let leaving: BTreeSet<_> = dropped.iter().map(|row| row.asset).collect();
        let staying =
            plan::unlisted(&plans, &assets).into_iter().filter(|asset| !leaving.contains(&asset.id));
        let ignoring = plans.iter().filter(|plan| plan.ignores_flags());
        Ok(PlanResponse {
            batch: is_stored.then(|| summarise(self, &batch)),
            may_correct: may_correct.map(|batch| summarise(self, &batch)),
            kept_receipts: plan::kept_receipts(&comparison, &plans, &planned_rows),
            rows: planned_rows,
            unlisted: staying.map(|asset| asset.name.clone()).collect(),
            dropped,
            ignore_defaults: ignoring.map(|plan| plan.asset.name.clone()).collect(),
            limit: request.binding.then(|| new_limit(self, &batch, &estimate)),
            estimate,
        })
    }
}

/// Outside a library, a new task would be paid for without becoming a version.
pub(super) async fn require_library(app: &App, caller: &Caller) -> Result<(), BatchError> {
    library_for_new_task(app, caller).await?.map(drop).ok_or(BatchError::NoLibrary)
}

pub(super) fn new_limit(app: &App, batch: &Batch, estimate: &Estimate) -> Limit {
    Limit { id: (app.random() >> 96) as u32, retries: estimate.retries, revision: batch.revision }
}

/// A version that awaits a paid job stops waiting when its time is up, which no commit announces.
pub(super) async fn refresh_awaited_versions(app: &App, assets: &mut [Asset]) -> PortResult<()> {
    for asset in assets {
        let awaited = Vec::from_iter(asset.versions.iter().filter(|own| own.is_awaited).map(|own| own.task));
        for task in awaited {
            refresh_versions(app, task, &[asset.id]).await?;
            if let Some(refreshed) = app.record(&keys::asset(asset.id).id).await? {
                *asset = refreshed;
            }
        }
    }
    Ok(())
}

/// A list without a seed or generator column must not erase the settings of an asset that has them only in its task.
async fn upgrade_assets(app: &App, assets: &mut [Asset]) -> PortResult<()> {
    let mut lookups = Vec::new();
    for (place, asset) in assets.iter().enumerate() {
        let Some(id) = asset.task_with_unknown_settings() else { continue };
        lookups.push((place, move |tx: &mut Transaction<'_>| {
            Ok(TaskWithMetadata::load(tx, id)?.as_ref().map(GeneratorSettings::of_task))
        }));
    }
    for (place, used) in look_up(app, lookups).await? {
        used.into_iter().for_each(|used| assets[place].upgrade_from_task(&used));
    }
    Ok(())
}

/// Returns the list's name.
fn check_request(request: &PlanRequest) -> Result<String, BatchError> {
    if !(1..=LIST_ROWS_MAX).contains(&request.rows.len()) {
        return Err(BatchError::Invalid(
            "rows",
            format!("must have 1 to {LIST_ROWS_MAX} rows: split a longer list"),
        ));
    }
    if request.defaults.results == Some(0) {
        return Err(BatchError::Invalid("defaults", "`results` must be at least 1".to_owned()));
    }
    if request.new_batch && request.batch.is_some() {
        return Err(BatchError::Invalid("new_batch", "cannot be combined with `batch`".to_owned()));
    }
    if request.folder_batches.len() > FOLDER_BATCHES_MAX {
        return Err(BatchError::Invalid(
            "folder_batches",
            format!("must have at most {FOLDER_BATCHES_MAX} ids"),
        ));
    }
    if request.sheet.as_ref().is_some_and(|sheet| sheet.chars().count() > NAME_CHARS_MAX) {
        return Err(BatchError::Invalid("sheet", format!("must have at most {NAME_CHARS_MAX} characters")));
    }
    let needs_binding = request.overwrite || !request.receipts.is_empty();
    if needs_binding && !request.binding {
        return Err(BatchError::Invalid("binding", "must be true with `overwrite` or `receipts`".to_owned()));
    }
    let name = read_name(&request.name).map_err(|error| BatchError::Invalid("name", error.to_string()))?;
    name.ok_or_else(|| BatchError::Invalid("name", "must not be empty".to_owned()))
}

fn check_row(
    app: &App,
    position: u32,
    row: &ListRow,
    defaults: &RowDefaults,
) -> Result<ValidRow, Box<PlannedRow>> {
    let line = if row.line == 0 { position } else { row.line };
    let mut valid = row::validate(row, defaults, &app.policy.tasks)
        .map_err(|fault| invalid(line, row::title_of(row), fault))?;
    valid.row.line = line;
    Ok(valid)
}

/// Puts the invalid rows back between the plans of the valid rows.
fn in_list_order(
    checked: &[Result<ValidRow, Box<PlannedRow>>],
    mut valid_rows: impl Iterator<Item = PlannedRow>,
) -> Vec<PlannedRow> {
    let mut rows = Vec::new();
    for row in checked {
        match row {
            Ok(_) => rows.extend(valid_rows.next()),
            Err(invalid) => rows.push(PlannedRow::clone(invalid)),
        }
    }
    rows
}

const fn invalid(line: u32, name: String, message: String) -> PlannedRow {
    PlannedRow {
        line,
        action: RowAction::Invalid,
        name,
        asset: None,
        file: None,
        version: None,
        message: Some(message),
        changes: Vec::new(),
        mesh: None,
        receipt: None,
        submit: None,
    }
}

/// Only a row that needs a task is checked against today's generators. A finished row may name a generator that has left.
fn describe(
    plan: &RowPlan<'_>,
    defaults: &RowDefaults,
    generators: &GeneratorList,
    estimator: &mut Estimator<'_>,
) -> PlannedRow {
    if let Some(fault) = plan.fault() {
        return invalid(plan.row.row.line, plan.row.title.clone(), fault.to_owned());
    }
    if !plan.action().generates() {
        return plan.describe(0);
    }
    let order = plan.row.order(&plan.request, defaults);
    let order = estimate::with_takers(generators, &order, &plan.request.settings().options);
    match order.and_then(|order| estimator.add(&order)) {
        Ok(calls) => plan.describe(calls),
        Err(fault) => invalid(plan.row.row.line, plan.row.title.clone(), fault),
    }
}

/// A text list whose every line was corrected shares no row with its batch, and so drops the rows of another batch.
async fn dropped_rows(
    app: &App,
    caller: &Caller,
    comparison: &Comparison<'_>,
    plans: &[RowPlan<'_>],
) -> PortResult<Vec<DroppedRow>> {
    let request = comparison.list.request;
    let Some(previous) = request.previous_batch.filter(|_| !request.receipts.is_empty()) else {
        return Ok(Vec::new());
    };
    if previous == comparison.batch.id {
        return Ok(plan::dropped(comparison, plans));
    }
    let is_rewritten = request.batch.is_none() && !request.new_batch && comparison.assets.is_empty();
    let Some(batch) = find_batch(app, caller, previous).await?.filter(|_| is_rewritten) else {
        return Ok(Vec::new());
    };
    let assets = all_assets(app, previous).await?;
    Ok(plan::dropped(&Comparison::new(comparison.list, &batch, &assets), plans))
}
