//! Finds the batch that a list continues, and plans the list's rows.

use std::collections::BTreeMap;

use futures_util::future::try_join_all;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use sn17_core::TaskId;
use sn17_core::library::labels::read_name;
use sn17_domain::asset::{Asset, AssetId, BatchId};
use sn17_domain::batch::api::{LIST_ROWS_MAX, ListRow, PlanRequest, RowDefaults};
use sn17_domain::batch::estimate::{self, Estimator};
use sn17_domain::batch::matching::{self, Relation};
use sn17_domain::batch::model::OrderedRow;
use sn17_domain::batch::plan::{self, RowPlan};
use sn17_domain::batch::responses::{PlanResponse, PlannedRow, RowAction};
use sn17_domain::batch::row::{self, ValidRow};
use sn17_domain::batch::{Batch, submission};
use sn17_domain::stored::keys;
use sn17_wire::v1::GeneratorList;

use super::error::BatchError;
use super::reading::{find_batch, load_batch, summarise};
use crate::assets::{PAGE_RECORDS, all_assets, page_of_listings, refresh_versions};
use crate::library::quota::library_for_new_task;
use crate::ports::PortResult;
use crate::transaction::transact;
use crate::{App, Caller};

/// Maximum number of batches of each [`Relation`] that a list is compared with.
const CANDIDATES_MAX: usize = 4;
/// The number of rows whose earlier orders point to batches with other names.
const SAMPLED_ROWS: usize = 16;
/// The number of rows whose earlier orders are looked up concurrently.
const PARALLEL_LOOKUPS: usize = 64;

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
        let rows: Vec<&ValidRow> = checked.iter().flatten().collect();

        let found = Box::pin(find_continued(self, caller, &request, &rows)).await?;
        let new_id =
            if request.new_batch { random_id(self) } else { matching::id_for(caller.task_owner, &rows) };
        let (batch, assets) = match found {
            Some((batch, assets)) => (Some(batch), assets),
            None if request.dry_run || rows.is_empty() => (None, Vec::new()),
            None => {
                let batch = open_batch(self, caller, new_id, &name).await?;
                let assets = all_assets(self, batch.id).await?;
                (Some(batch), assets)
            }
        };
        let id = batch.as_ref().map_or(new_id, |batch| batch.id);
        let mut assets = without_stale_versions(self, id, assets).await?;
        for asset in &mut assets {
            asset.allow_renaming_back(caller.account, None);
        }
        let mut plans = plan::plan(id, &rows, &assets);
        Box::pin(find_existing_tasks(self, caller, &mut plans)).await?;

        let mut estimator = Estimator::new(&generators);
        let valid_rows =
            plans.iter().map(|plan| describe(plan, &request.defaults, &generators, &mut estimator));
        let planned_rows = in_list_order(&checked, valid_rows);
        Ok(PlanResponse {
            batch: batch.map(|batch| summarise(self, &batch)),
            rows: planned_rows,
            unlisted: plan::unlisted(&plans, &assets),
            estimate: estimator.finish(request.defaults.queue_secs.or(self.regime.queue_secs(&self.policy))),
        })
    }
}

/// Outside a library, a new task would be paid for without becoming a version.
pub(super) async fn require_library(app: &App, caller: &Caller) -> Result<(), BatchError> {
    library_for_new_task(app, caller).await?.map(drop).ok_or(BatchError::NoLibrary)
}

/// A version that awaits a paid job stops waiting when its time is up, which no commit announces.
pub(super) async fn without_stale_versions(
    app: &App,
    batch: BatchId,
    assets: Vec<Asset>,
) -> PortResult<Vec<Asset>> {
    let mut awaited: Vec<(TaskId, AssetId)> = Vec::new();
    for asset in &assets {
        awaited.extend(
            asset
                .versions
                .iter()
                .filter(|version| version.is_awaited)
                .map(|version| (version.task, asset.id)),
        );
    }
    if awaited.is_empty() {
        return Ok(assets);
    }
    for (task, asset) in awaited {
        refresh_versions(app, task, &[asset]).await?;
    }
    all_assets(app, batch).await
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
    let order = &plan.row.order;
    if plan.action.generates()
        && let Err(fault) = estimate::with_takers(generators, order, &plan.row.options(defaults))
            .and_then(|order| estimator.add(&order))
    {
        return invalid(plan.row.row.line, plan.row.title.clone(), fault);
    }
    plan.describe(defaults)
}

async fn find_continued(
    app: &App,
    caller: &Caller,
    request: &PlanRequest,
    rows: &[&ValidRow],
) -> Result<Option<(Batch, Vec<Asset>)>, BatchError> {
    if let Some(id) = request.batch {
        return Ok(Some((load_batch(app, caller, id).await?, all_assets(app, id).await?)));
    }
    if request.new_batch {
        return Ok(None);
    }
    let mut best = None;
    for (id, relation) in candidates(app, caller, request, rows).await? {
        let Some(batch) = find_batch(app, caller, id).await? else { continue };
        let assets = all_assets(app, id).await?;
        let Some(shared) = matching::shared_rows(rows, &assets, relation) else { continue };
        // Among equally similar batches the oldest wins, so that all colleagues agree.
        let rank = (
            relation == Relation::Previous && shared > 0,
            shared,
            relation,
            std::cmp::Reverse(batch.created),
        );
        if best.as_ref().is_none_or(|(best_rank, _)| rank > *best_rank) {
            best = Some((rank, (batch, assets)));
        }
    }
    Ok(best.map(|(_, found)| found))
}

async fn candidates(
    app: &App,
    caller: &Caller,
    request: &PlanRequest,
    rows: &[&ValidRow],
) -> PortResult<BTreeMap<BatchId, Relation>> {
    let sample = rows.iter().step_by(rows.len().div_ceil(SAMPLED_ROWS).max(1));
    let record_ids: Vec<String> =
        sample.map(|row| keys::ordered_row(caller.task_owner, &row.stem, &row.fingerprint).id).collect();
    let orders = try_join_all(record_ids.iter().map(|id| app.record::<OrderedRow>(id))).await?;
    let mut candidates = BTreeMap::new();
    for batch in orders.into_iter().flatten().filter_map(|order| order.asset.batch) {
        if candidates.len() < CANDIDATES_MAX {
            candidates.insert(batch, Relation::None);
        }
    }
    let (listings, _) = page_of_listings(app, caller.task_owner, "", PAGE_RECORDS).await?;
    let namesakes =
        listings.iter().filter(|listing| matching::is_same_list_name(&listing.name, &request.name));
    for (place, listing) in namesakes.enumerate() {
        if place < CANDIDATES_MAX || candidates.contains_key(&listing.batch) {
            candidates.insert(listing.batch, Relation::SameName);
        }
    }
    candidates.extend(request.previous_batch.map(|id| (id, Relation::Previous)));
    Ok(candidates)
}

fn random_id(app: &App) -> BatchId {
    BatchId::new((app.random() >> 64) as u64)
}

async fn open_batch(app: &App, caller: &Caller, mut id: BatchId, name: &str) -> PortResult<Batch> {
    loop {
        let creator = caller.clone();
        let name = name.to_owned();
        if let Some(batch) = transact(app, move |tx| submission::open_batch(tx, &creator, id, &name)).await? {
            return Ok(batch);
        }
        // The batch with this id has moved to a team that the caller has left since.
        id = random_id(app);
    }
}

async fn find_existing_tasks(app: &App, caller: &Caller, plans: &mut [RowPlan<'_>]) -> PortResult<()> {
    let mut lookups = Vec::new();
    for plan in plans.iter().filter(|plan| plan.action.generates()) {
        let caller = caller.clone();
        let row = plan.row.clone();
        let file = plan.file.clone();
        let asset = plan.id;
        lookups.push(transact(app, move |tx| {
            Ok(submission::existing_task(tx, &caller, asset, &file, &row)?.map(|task| task.id))
        }));
    }
    let tasks: Vec<Option<TaskId>> = stream::iter(lookups).buffered(PARALLEL_LOOKUPS).try_collect().await?;
    for (plan, task) in plans.iter_mut().filter(|plan| plan.action.generates()).zip(tasks) {
        plan.reuse(task);
    }
    Ok(())
}
