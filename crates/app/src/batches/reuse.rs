//! Finds the tasks that a team already has for the rows of a plan (BT-1).

use std::collections::{BTreeMap, BTreeSet};

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use sn17_core::TaskId;
use sn17_domain::asset::orders::{self, ORDERS_MAX, Ordered, Search};
use sn17_domain::asset::request::GeneratorSettings;
use sn17_domain::asset::{Asset, wishes};
use sn17_domain::batch::plan::{Loan, RowPlan};
use sn17_domain::batch::submission;
use sn17_domain::transaction::{Decision, Transaction};

use crate::ports::PortResult;
use crate::transaction::transact;
use crate::{App, Caller};

/// The number of rows whose tasks are looked up concurrently.
const PARALLEL_LOOKUPS: usize = 64;

pub(super) async fn reuse_tasks(app: &App, caller: &Caller, plans: &mut [RowPlan<'_>]) -> PortResult<()> {
    keep_own_tasks(app, plans).await?;
    adopt_named_tasks(app, caller, plans).await?;
    borrow_from_other_batches(app, caller, plans).await
}

/// A list without a seed or generator column must not erase those settings of an asset of release 0.7.0.
pub(super) async fn upgrade_assets(app: &App, assets: &mut [Asset]) -> PortResult<()> {
    let mut lookups = Vec::new();
    for (place, asset) in assets.iter().enumerate() {
        let Some(id) = asset.task_with_unknown_settings() else { continue };
        lookups.push((place, move |tx: &mut Transaction<'_>| {
            Ok(tx.task(id)?.as_ref().map(GeneratorSettings::of_task))
        }));
    }
    for (place, used) in look_up(app, lookups).await? {
        used.into_iter().for_each(|used| assets[place].upgrade_from_task(&used));
    }
    Ok(())
}

async fn keep_own_tasks(app: &App, plans: &mut [RowPlan<'_>]) -> PortResult<()> {
    let mut lookups = Vec::new();
    for (place, id) in
        plans.iter().enumerate().filter_map(|(place, plan)| Some((place, plan.replaced_task()?)))
    {
        let asked = plans[place].request.settings();
        lookups.push((place, move |tx: &mut Transaction<'_>| {
            // Only the task knows whether a generator's address and its name are the same generator.
            let is_fulfilled = tx.task(id)?.is_some_and(|task| asked.are_fulfilled_by_task(&task));
            Ok(is_fulfilled || tx.task_item(id)?.is_none_or(wishes::has_begun))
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
        let (caller, row, flags) = (caller.clone(), plan.row.clone(), plan.request.settings());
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

/// Identical rows count separately, so a task goes only to the first row that can use it.
async fn borrow_from_other_batches(app: &App, caller: &Caller, plans: &mut [RowPlan<'_>]) -> PortResult<()> {
    let mut lookups = Vec::new();
    for (place, orders) in earlier_orders(app, caller, plans).await? {
        for order in orders {
            let (caller, asset, request) =
                (caller.clone(), plans[place].asset.id, plans[place].request.clone());
            lookups.push((place, move |tx: &mut Transaction<'_>| {
                Ok(orders::task_for(tx, &caller, asset, &request, order)?.map(|task| task.id))
            }));
        }
    }
    let mut taken: BTreeSet<TaskId> = BTreeSet::new();
    for (place, task) in look_up(app, lookups).await? {
        if let Some(task) = task.filter(|task| plans[place].needs_task() && taken.insert(*task)) {
            plans[place].borrow(Loan { task, is_certain: true, fulfils_flags: true });
        }
    }
    Ok(())
}

/// The orders that each row may borrow. The oldest asset comes first, so that identical rows keep their order.
async fn earlier_orders(
    app: &App,
    caller: &Caller,
    plans: &[RowPlan<'_>],
) -> PortResult<Vec<(usize, Vec<Ordered>)>> {
    // Each row tries every order that it finds, so only the first rows of a kind look for the orders that they would share.
    let mut occurrences: BTreeMap<_, usize> = BTreeMap::new();
    let mut is_among_first =
        |kind| *occurrences.entry(kind).and_modify(|count| *count += 1).or_insert(1) <= ORDERS_MAX;
    let mut lookups = Vec::new();
    for (place, plan) in plans.iter().enumerate().filter(|(_, plan)| plan.needs_task()) {
        let (title, request) = (&plan.row.title, &plan.request);
        if is_among_first((title, &request.content, Some(request.own.hash()))) {
            let includes_other_settings = is_among_first((title, &request.content, None));
            let search = Search::new(caller.task_owner, &plan.asset, title, request, includes_other_settings);
            lookups.push((place, move |tx: &mut Transaction<'_>| search.orders(tx)));
        }
    }
    let mut found = look_up(app, lookups).await?;
    for (_, orders) in &mut found {
        let ages: BTreeMap<_, _> = orders.iter().enumerate().map(|(age, (asset, _))| (*asset, age)).collect();
        orders.sort_by_key(|(asset, _)| std::cmp::Reverse(ages[asset]));
    }
    Ok(found)
}

/// Runs read-only decisions concurrently. Each reply keeps the place of its row.
async fn look_up<R: Send + 'static>(
    app: &App,
    lookups: Vec<(usize, impl Fn(&mut Transaction<'_>) -> Decision<R> + Send + Sync + 'static)>,
) -> PortResult<Vec<(usize, R)>> {
    let mut places = Vec::new();
    let mut decisions = Vec::new();
    for (place, decision) in lookups {
        places.push(place);
        decisions.push(transact(app, decision));
    }
    let replies: Vec<R> = stream::iter(decisions).buffered(PARALLEL_LOOKUPS).try_collect().await?;
    Ok(places.into_iter().zip(replies).collect())
}
