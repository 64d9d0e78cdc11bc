//! Finds the tasks that a team already has for the rows of a plan (BT-1).

use sn17_core::transaction::Transaction;
use sn17_teams::decisions::asset::wishes;
use sn17_teams::decisions::batch::loans::{self, Offers};
use sn17_teams::decisions::batch::plan::{Loan, RowPlan};
use sn17_teams::decisions::batch::submission;
use sn17_teams::model::task::TaskWithMetadata;

use crate::ports::PortResult;
use crate::transaction::look_up;
use crate::{App, Caller};

pub(super) async fn reuse_tasks(app: &App, caller: &Caller, plans: &mut [RowPlan<'_>]) -> PortResult<()> {
    keep_own_tasks(app, plans).await?;
    adopt_named_tasks(app, caller, plans).await?;
    borrow_from_other_batches(app, caller, plans).await
}

async fn keep_own_tasks(app: &App, plans: &mut [RowPlan<'_>]) -> PortResult<()> {
    let mut lookups = Vec::new();
    for (place, id) in
        plans.iter().enumerate().filter_map(|(place, plan)| Some((place, plan.replaced_task()?)))
    {
        let asked = plans[place].request.settings();
        lookups.push((place, move |tx: &mut Transaction<'_>| {
            // Only the task knows whether a generator's address and its name are the same generator.
            let is_fulfilled =
                TaskWithMetadata::load(tx, id)?.is_some_and(|task| asked.are_fulfilled_by_task(&task));
            Ok(is_fulfilled || tx.task(id)?.is_none_or(wishes::has_begun))
        }));
    }
    for (place, _) in look_up(app, lookups).await?.into_iter().filter(|(_, stays)| *stays) {
        plans[place].keep_own_task();
    }
    Ok(())
}

async fn adopt_named_tasks(app: &App, caller: &Caller, plans: &mut [RowPlan<'_>]) -> PortResult<()> {
    let mut lookups = Vec::new();
    let naming =
        plans.iter().enumerate().filter(|(_, plan)| plan.row.adopted_task.is_some() && plan.needs_task());
    for (place, plan) in naming {
        let caller = caller.clone();
        let row = plan.row.clone();
        let flags = plan.request.settings();
        lookups.push((place, move |tx: &mut Transaction<'_>| {
            let task = submission::adopted_task(tx, &caller, &row)?;
            Ok(task.map(|task| Loan {
                task: task.id,
                is_certain: true,
                fulfils_flags: flags.are_fulfilled_by_task(&task),
            }))
        }));
    }
    for (place, loan) in look_up(app, lookups).await? {
        loan.into_iter().for_each(|loan| plans[place].borrow(loan));
    }
    Ok(())
}

async fn borrow_from_other_batches(app: &App, caller: &Caller, plans: &mut [RowPlan<'_>]) -> PortResult<()> {
    let mut searches = Vec::new();
    for (place, search) in loans::searches(caller.task_owner, plans) {
        searches.push((place, move |tx: &mut Transaction<'_>| search.orders(tx)));
    }
    let found = look_up(app, searches).await?;
    let offers = Offers::new(plans, found);
    let mut inquiries = Vec::new();
    for (index, inquiry) in offers.inquiries.iter().cloned().enumerate() {
        let caller = caller.clone();
        inquiries.push((index, move |tx: &mut Transaction<'_>| inquiry.task(tx, &caller)));
    }
    let tasks = Vec::from_iter(look_up(app, inquiries).await?.into_iter().map(|(_, task)| task));
    offers.grant(plans, &tasks);
    Ok(())
}
