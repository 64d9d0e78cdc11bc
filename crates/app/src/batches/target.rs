//! Finds the batch that a list continues, or starts a batch.

use std::collections::BTreeSet;

use futures_util::future::try_join_all;
use sn17_teams::decisions::asset::orders;
use sn17_teams::decisions::batch::matching::{self, Rank};
use sn17_teams::decisions::batch::pairing::{Comparison, List, is_same_list_name};
use sn17_teams::decisions::batch::submission;
use sn17_teams::model::asset::Asset;
use sn17_teams::model::batch::row::ValidRow;
use sn17_teams::model::batch::{Batch, OrderedRow};
use sn17_teams::model::id::BatchId;
use sn17_teams::model::keys;
use sn17_wire::v1::GeneratorList;

use super::error::BatchError;
use super::reading::{find_batch, load_batch};
use crate::assets::{PAGE_RECORDS, all_assets, page_of_listings};
use crate::ports::PortResult;
use crate::transaction::transact;
use crate::{App, Caller};

/// Maximum number of the latest batches with a list's name, and of further batches with its rows, that the list is compared with.
const CANDIDATES_MAX: usize = 4;
/// The number of rows whose earlier orders point to further batches.
const SAMPLED_ROWS: usize = 16;

/// The batch that a list uses.
pub(super) struct Target {
    pub(super) batch: Batch,
    pub(super) assets: Vec<Asset>,
    /// False in a dry run for a list that starts a batch.
    pub(super) is_stored: bool,
    /// The batch that the list may be meant to correct, although the list starts another batch.
    pub(super) may_correct: Option<Batch>,
}

/// A batch that a list concerns.
struct Candidate {
    rank: Rank,
    batch: Batch,
    assets: Vec<Asset>,
}

pub(super) async fn find_target(
    app: &App,
    caller: &Caller,
    list: &List<'_>,
    name: String,
    generators: &GeneratorList,
) -> Result<Target, BatchError> {
    let request = list.request;
    let is_decided = request.batch.is_some() || request.new_batch;
    let best = if is_decided { None } else { best_candidate(app, caller, list, generators).await? };
    let may_correct = best.as_ref().filter(|best| !best.rank.continues()).map(|best| best.batch.clone());
    let continued = match request.batch {
        Some(id) => Some((load_batch(app, caller, id).await?, assets_to_compare(app, id, generators).await?)),
        None => best.filter(|best| best.rank.continues()).map(|best| (best.batch, best.assets)),
    };
    let creates = !request.dry_run && list.rows.iter().any(|valid| valid.row.has_content());
    let id = match continued {
        Some((batch, assets)) => {
            let is_namesake = Comparison::new(list, &batch, &[]).is_namesake();
            let has_new_sheet = request.sheet.as_ref().is_some_and(|own| !batch.sheets.contains(own));
            let records_sheet = creates && is_namesake && has_new_sheet;
            if !records_sheet {
                return Ok(Target { batch, assets, is_stored: true, may_correct });
            }
            batch.id
        }
        None if request.new_batch => BatchId::new((app.random() >> 64) as u64),
        None => unused_id(app, caller, list, generators).await?,
    };
    let creator = caller.clone();
    let sheet = request.sheet.clone();
    let (batch, is_stored) = transact(app, move |tx| {
        if creates {
            return Ok((submission::open_batch(tx, &creator, id, &name, sheet.as_ref())?, true));
        }
        let batch = submission::existing_or_new(tx, &creator, id, &name)?;
        let is_stored = tx.get(&keys::batch(batch.id))?.is_some();
        Ok((batch, is_stored))
    })
    .await?;
    let assets = if is_stored { assets_to_compare(app, batch.id, generators).await? } else { Vec::new() };
    Ok(Target { batch, assets, is_stored, may_correct })
}

/// Skips a batch that the same list once started, but that has changed so much that the list does not continue it.
async fn unused_id(
    app: &App,
    caller: &Caller,
    list: &List<'_>,
    generators: &GeneratorList,
) -> PortResult<BatchId> {
    let mut id = matching::id_for(caller.task_owner, list);
    loop {
        let owner = caller.clone();
        let batch = transact(app, move |tx| submission::existing_or_new(tx, &owner, id, "")).await?;
        let assets = assets_to_compare(app, batch.id, generators).await?;
        if assets.is_empty()
            || matching::rank(&Comparison::new(list, &batch, &assets)).is_some_and(Rank::continues)
        {
            return Ok(batch.id);
        }
        id = batch.id.successor();
    }
}

async fn best_candidate(
    app: &App,
    caller: &Caller,
    list: &List<'_>,
    generators: &GeneratorList,
) -> PortResult<Option<Candidate>> {
    let mut best: Option<Candidate> = None;
    let mut ranks = Vec::new();
    for id in candidates(app, caller, list).await? {
        let Some(batch) = find_batch(app, caller, id).await? else { continue };
        let assets = assets_to_compare(app, id, generators).await?;
        let Some(rank) = matching::rank(&Comparison::new(list, &batch, &assets)) else { continue };
        ranks.push(rank);
        if best.as_ref().is_none_or(|best| rank > best.rank) {
            best = Some(Candidate { rank, batch, assets });
        }
    }
    // Only prompts could tell apart two batches with the same names.
    let is_tied = |best: &Candidate| ranks.iter().filter(|rank| rank.ties_with(best.rank)).count() > 1;
    Ok(best.filter(|best| !(list.has_only_settings() && is_tied(best))))
}

async fn candidates(app: &App, caller: &Caller, list: &List<'_>) -> PortResult<BTreeSet<BatchId>> {
    let request = list.request;
    let (listings, _) = page_of_listings(app, caller.task_owner, "", PAGE_RECORDS).await?;
    let namesakes = listings.iter().filter(|listing| is_same_list_name(&listing.name, &request.name));
    let namesakes: Vec<BatchId> = namesakes.map(|listing| listing.batch).collect();
    let mut candidates = BTreeSet::new();
    if namesakes.len() > CANDIDATES_MAX || !request.binding {
        for batch in batches_with_rows(app, caller, &list.rows).await? {
            let may_be_continued = namesakes.contains(&batch) || !request.binding;
            if candidates.len() < CANDIDATES_MAX && may_be_continued {
                candidates.insert(batch);
            }
        }
    }
    candidates.extend(namesakes.into_iter().take(CANDIDATES_MAX));
    candidates.extend(request.previous_batch.iter().chain(&request.folder_batches));
    Ok(candidates)
}

/// The batches that have ordered some of a sample of the rows.
async fn batches_with_rows(app: &App, caller: &Caller, rows: &[&ValidRow]) -> PortResult<Vec<BatchId>> {
    let sample = rows.iter().step_by(rows.len().div_ceil(SAMPLED_ROWS).max(1));
    let ids =
        Vec::from_iter(sample.map(|row| orders::key(caller.task_owner, &row.title, &row.values.content).id));
    let mut batches = Vec::new();
    for row in try_join_all(ids.iter().map(|id| app.record::<OrderedRow>(id))).await?.into_iter().flatten() {
        let earlier = row.earlier.into_iter().map(|(asset, _)| asset);
        batches.extend([row.asset].into_iter().chain(earlier).filter_map(|asset| asset.batch));
    }
    Ok(batches)
}

async fn assets_to_compare(app: &App, batch: BatchId, generators: &GeneratorList) -> PortResult<Vec<Asset>> {
    let mut assets = all_assets(app, batch).await?;
    for asset in &mut assets {
        asset.complete_makers(generators);
    }
    Ok(assets)
}
