//! Rule 1: which batch a list continues, and which asset each row means.

use std::cmp::Reverse;

use crate::files::Folder;
use crate::list::{BatchId, Field, List, Row, Run, Target, fulfils, request, title, value};
use crate::patch::{self, Change};
use crate::state::{AssetId, Team};

/// `None` starts a batch.
pub(crate) fn continued_batch(team: &Team, folder: &Folder, run: &Run) -> Option<BatchId> {
    match run.target {
        Target::Batch(batch) => Some(batch),
        Target::NewBatch => None,
        Target::Find => {
            let ranks = (0..team.batches.len()).filter_map(|batch| rank(team, folder, run, batch));
            ranks.max().map(|rank| rank.oldest.0)
        }
    }
}

/// The fields are in order of importance.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    is_previous: bool,
    is_in_folder: bool,
    has_equal_flags: bool,
    related_rows: usize,
    same_rows: usize,
    oldest: Reverse<BatchId>,
}

fn rank(team: &Team, folder: &Folder, run: &Run, batch: BatchId) -> Option<Rank> {
    let list = &run.list;
    let assets = Vec::from_iter(team.assets_of(batch));
    let (mut same_rows, mut edited_rows) = (0, 0);
    for row in &list.rows {
        let is_same = assets.iter().any(|asset| team.has_content(*asset, value(row, Field::Content)));
        let has_name = assets.iter().any(|asset| team.assets[*asset].name() == title(row));
        same_rows += usize::from(is_same);
        edited_rows += usize::from(has_name && !is_same);
    }
    let (related_rows, smaller) = (same_rows + edited_rows, list.rows.len().min(assets.len()));
    let is_previous = folder.last_run(&list.name).is_some_and(|last| last.batch == batch);
    let is_in_folder = assets.iter().any(|asset| folder.files.contains_key(asset));
    let has_equal_flags = assets.iter().any(|asset| team.assets[*asset].flags == run.flags);

    let changes = changes_by_asset(team, folder, list, batch);
    // The other rows either take this run's flags or keep a colleague's request.
    let mut repeated =
        changes.iter().filter(|(_, changes)| !changes.iter().any(|it| it.field.is_part_of_request()));
    let mut edits = changes.iter().flat_map(|(_, changes)| changes).filter(|change| !change.is_conflict);

    let as_previous = is_previous && related_rows * 2 >= smaller;
    let as_namesake = team.batches[batch].is_namesake(list)
        && same_rows > 0
        && related_rows * 2 > smaller
        && (is_in_folder || repeated.all(|(asset, _)| was_ordered_with(team, *asset, run)));
    // Two lists can share a folder, so the folder alone is no reason to change an asset.
    let as_neighbour = is_in_folder
        && !team.batches[batch].is_other_sheet(list)
        && same_rows * 2 > list.rows.len().max(assets.len())
        && !edits.any(|edit| edit.field == Field::Name || edit.field.is_part_of_request());
    let rank =
        Rank { is_previous, is_in_folder, has_equal_flags, related_rows, same_rows, oldest: Reverse(batch) };
    (as_previous || as_namesake || as_neighbour).then_some(rank)
}

/// A list that asks for other flags starts a batch, so that its objects replace no other folder's files.
fn was_ordered_with(team: &Team, id: AssetId, run: &Run) -> bool {
    let asset = &team.assets[id];
    let asked = request(&asset.values, &run.flags);
    let kept = team.usable_version(asset).map(|task| &team.tasks[task]);
    kept.is_some_and(|kept| kept.has_object() && kept.fulfils(&asked))
        || fulfils(&request(&asset.values, &asset.flags), &asked)
}

fn changes_by_asset(
    team: &Team,
    folder: &Folder,
    list: &List,
    batch: BatchId,
) -> Vec<(AssetId, Vec<Change>)> {
    let pairs =
        list.rows.iter().zip(pair(team, folder, list, batch)).filter_map(|(row, id)| Some((row, id?)));
    pairs
        .map(|(row, id)| (id, patch::changes(&team.assets[id], row, folder.last_row(&list.name, id), false)))
        .collect()
}

/// The ways in which a row finds its asset, from the most to the least certain.
#[derive(Clone, Copy)]
enum Pass {
    /// Pairs rows of one name with their assets, even after one of those assets was corrected elsewhere.
    AsLastSubmitted,
    NameAndContent,
    FormerNameAndContent,
    Name,
    /// Only a row that this list had can have been renamed. Any other absent row changes nothing.
    Renamed,
    FormerName,
}

const PASSES: [Pass; 6] = [
    Pass::AsLastSubmitted,
    Pass::NameAndContent,
    Pass::FormerNameAndContent,
    Pass::Name,
    Pass::Renamed,
    Pass::FormerName,
];

/// Each row's asset. `None` for a row that gets a new asset. Rows that nothing else tells apart keep their order.
pub(crate) fn pair(team: &Team, folder: &Folder, list: &List, batch: BatchId) -> Vec<Option<AssetId>> {
    let mut unclaimed = Vec::from_iter(team.assets_of(batch));
    unclaimed
        .sort_by_key(|id| (team.assets[*id].is_removed, team.assets[*id].position, &team.assets[*id].file));
    let mut paired = vec![None; list.rows.len()];
    if let Some(last) = folder.last_run(&list.name) {
        unclaimed
            .sort_by_key(|asset| last.assets.iter().position(|listed| listed == asset).unwrap_or(usize::MAX));
    }
    for pass in PASSES {
        for (row, paired) in list.rows.iter().zip(&mut paired).filter(|(_, paired)| paired.is_none()) {
            let place = unclaimed.iter().position(|asset| fits(team, folder, list, *asset, row, pass));
            *paired = place.map(|place| unclaimed.remove(place));
        }
    }
    paired
}

fn fits(team: &Team, folder: &Folder, list: &List, id: AssetId, row: &Row, pass: Pass) -> bool {
    let (asset, name) = (&team.assets[id], title(row));
    let has_content = team.has_content(id, value(row, Field::Content));
    match pass {
        Pass::AsLastSubmitted => folder
            .last_row(&list.name, id)
            .is_some_and(|last| title(last) == name && asks_for_the_same(row, last)),
        Pass::NameAndContent => asset.name() == name && has_content,
        Pass::FormerNameAndContent => asset.had(Field::Name, name) && has_content,
        Pass::Name => asset.name() == name,
        Pass::Renamed => {
            has_content && (was_listed(team, folder, list, id) || !row.contains_key(&Field::Name))
        }
        Pass::FormerName => asset.had(Field::Name, name),
    }
}

/// A namesake counts without the client's record, so that a rename is also free in a fresh checkout.
pub(crate) fn was_listed(team: &Team, folder: &Folder, list: &List, id: AssetId) -> bool {
    let asset = &team.assets[id];
    folder.last_run(&list.name).is_some_and(|last| last.assets.contains(&id))
        || (team.batches[asset.batch].is_namesake(list) && !asset.is_addition)
}

fn asks_for_the_same(row: &Row, other: &Row) -> bool {
    let mut cells = row.iter().filter(|(field, _)| **field == Field::Name || field.is_part_of_request());
    cells.all(|(field, cell)| value(other, *field) == cell)
}
