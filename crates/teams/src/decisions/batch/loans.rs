//! Rule 3 across batches: which row of a plan borrows which task of another batch (BT-1).

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use sn17_core::TaskId;
use sn17_core::state::KeyHash;
use sn17_core::transaction::{Decision, Transaction};

use crate::decisions::asset::orders::{self, ORDERS_MAX, Ordered, Search};
use crate::decisions::batch::plan::{Loan, RowPlan};
use crate::model::access::Caller;
use crate::model::asset::request::Request;
use crate::model::id::AssetId;

/// The search for each row that needs a task, with the row's place among the plans.
pub fn searches(owner: KeyHash, plans: &[RowPlan<'_>]) -> Vec<(usize, Search)> {
    // A record has at most `ORDERS_MAX` orders, so only the first rows of a kind can borrow from that record.
    let mut occurrences: BTreeMap<_, usize> = BTreeMap::new();
    let mut is_among_first =
        |kind| *occurrences.entry(kind).and_modify(|count| *count += 1).or_insert(1) <= ORDERS_MAX;
    let mut searches = Vec::new();
    for (place, plan) in plans.iter().enumerate().filter(|(_, plan)| plan.needs_task()) {
        let title = &plan.row.title;
        let request = &plan.request;
        if is_among_first((title, &request.content, Some(request.own.hash()))) {
            let includes_other_settings = is_among_first((title, &request.content, None));
            searches.push((place, Search::new(owner, &plan.asset, title, request, includes_other_settings)));
        }
    }
    searches
}

/// Asks which task an earlier order can lend for a request.
#[derive(Clone, Debug)]
pub struct Inquiry {
    /// Any asset of the borrowing batch.
    asset: AssetId,
    request: Request,
    pub(super) order: Ordered,
}

impl Inquiry {
    pub fn task(&self, tx: &Transaction<'_>, caller: &Caller) -> Decision<Option<TaskId>> {
        Ok(orders::task_for(tx, caller, self.asset, &self.request, self.order)?.map(|task| task.id))
    }
}

/// The orders that the rows of a plan may borrow from.
#[derive(Debug, Default)]
pub struct Offers {
    /// Rows with equal requests share their inquiries, because each inquiry reads a task and its assets.
    pub inquiries: Vec<Inquiry>,
    /// The place of a row and the index of an inquiry, in the order in which the rows choose.
    candidates: Vec<(usize, usize)>,
}

impl Offers {
    /// `found` has the orders that each of the [`searches`] has returned.
    pub fn new(plans: &[RowPlan<'_>], found: impl IntoIterator<Item = (usize, Vec<Ordered>)>) -> Self {
        let mut offers = Self::default();
        let mut indexes: BTreeMap<_, BTreeMap<Ordered, usize>> = BTreeMap::new();
        for (place, orders) in found {
            let RowPlan { asset, request, .. } = &plans[place];
            let known = indexes.entry((request.fingerprint(), request.settings().hash())).or_default();
            for order in oldest_asset_first(orders) {
                let index = *known.entry(order).or_insert(offers.inquiries.len());
                if index == offers.inquiries.len() {
                    offers.inquiries.push(Inquiry { asset: asset.id, request: request.clone(), order });
                }
                offers.candidates.push((place, index));
            }
        }
        offers
    }

    /// `tasks` has the result of each inquiry. Identical rows count separately, so a task goes only to the first row that can use it.
    pub fn grant(&self, plans: &mut [RowPlan<'_>], tasks: &[Option<TaskId>]) {
        let mut taken = BTreeSet::new();
        for &(place, index) in &self.candidates {
            let Some(task) = tasks[index].filter(|task| !taken.contains(task)) else { continue };
            if plans[place].needs_task() {
                taken.insert(task);
                plans[place].borrow(Loan { task, is_certain: true, fulfils_flags: true });
            }
        }
    }
}

/// Keeps identical rows in their order. The orders of one asset stay latest first.
fn oldest_asset_first(mut latest_first: Vec<Ordered>) -> Vec<Ordered> {
    let ages: BTreeMap<_, _> =
        latest_first.iter().enumerate().map(|(age, (asset, _))| (*asset, age)).collect();
    latest_first.sort_by_key(|(asset, _)| Reverse(ages[asset]));
    latest_first
}
