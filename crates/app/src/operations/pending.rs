//! Finishes the work that requests have left: the rest of a large batch, or whatever a closed connection has interrupted.

use sn17_core::record;
use sn17_teams::decisions::pending::{PendingWork, Work};

use crate::App;
use crate::assets::update_assets;
use crate::batches::cancelling::{Budget, continue_ending};
use crate::clients::deletion::delete_any_task;
use crate::clients::following::update_tasks;
use crate::ports::PortResult;
use crate::records::{Record as _, RecordRange};

/// Maximum number of records that one sweep reads.
const RECORDS_MAX: usize = 200;
/// A sweep starts no further work after this time. A sweep on AWS has other duties too, and must end within two minutes.
const WORKING_SECS_MAX: u64 = 20;

pub(super) async fn finish_pending_work(app: &App) -> PortResult<()> {
    let range = RecordRange {
        kind: PendingWork::KIND,
        after: "!".to_owned(),
        last: "~".to_owned(),
        containing: Vec::new(),
        examined_max: RECORDS_MAX,
    };
    let budget = Budget { until: app.now().plus_secs(WORKING_SECS_MAX), assets_max: usize::MAX };
    for (id, json) in &app.ports.ledger.page_of_records(app.now(), &range).await?.found {
        let pending: PendingWork = record::parse(id, json)?;
        if (pending.due..budget.until).contains(&app.now())
            && let Err(error) = Box::pin(finish(app, pending, budget)).await
        {
            tracing::error!(work = id, %error, "pending work has failed; the next sweep retries");
        }
    }
    Ok(())
}

async fn finish(app: &App, pending: PendingWork, budget: Budget) -> PortResult<()> {
    match pending.work {
        Work::Task(id) => update_assets(app, id).await,
        Work::TaskDeletion(id) => delete_any_task(app, id).await.map(drop),
        Work::Asset(id, _) => update_tasks(app, id).await,
        Work::Batch { .. } => continue_ending(app, pending, budget).await.map(drop),
    }
}
