//! Rule 1: which batch a list continues, and which asset each row means.

use std::cmp::Reverse;

use crate::files::Folder;
use crate::list::{BatchId, Field, List, Row, Run, Target, fulfils, request, title, value};
use crate::patch;
use crate::state::{AssetId, Team};

/// The continued batch, which is `None` for a new batch, and the batch that a new batch may be meant to correct.
pub(crate) fn find_batch(team: &Team, folder: &Folder, run: &Run) -> (Option<BatchId>, Option<BatchId>) {
    match run.target {
        Target::Batch(batch) => (Some(batch), None),
        Target::NewBatch => (None, None),
        Target::Find => {
            let ranks = (0..team.batches.len()).filter_map(|batch| rank(team, folder, run, batch));
            match ranks.max() {
                None => (None, None),
                Some(Rank { kinship: Kinship::Doubtful, oldest: Reverse(batch), .. }) => (None, Some(batch)),
                Some(Rank { oldest: Reverse(batch), .. }) => (Some(batch), None),
            }
        }
    }
}

/// The fields are in order of importance.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    kinship: Kinship,
    is_in_folder: bool,
    has_equal_flags: bool,
    related_rows: usize,
    same_rows: usize,
    newest_if_doubtful: Option<BatchId>,
    oldest: Reverse<BatchId>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kinship {
    /// The list would change the objects of what may be another list with its name or in its folder.
    Doubtful,
    Own,
    Previous,
}

/// How a list's rows relate to a batch.
#[derive(Default)]
struct Overlap {
    same_rows: usize,
    related_rows: usize,
    /// Whether a row edits more than tags, or has a prompt that is not used because the asset keeps its image.
    changes_objects: bool,
    has_other_flags: bool,
}

fn rank(team: &Team, folder: &Folder, run: &Run, batch: BatchId) -> Option<Rank> {
    let list = &run.list;
    let assets = Vec::from_iter(team.assets_of(batch));
    let Overlap { same_rows, related_rows, changes_objects, has_other_flags } =
        overlap(team, folder, run, batch);
    let smaller = list.rows.len().min(assets.len());
    let is_previous = folder.last_run(&list.name).is_some_and(|last| last.batch == batch);
    let is_in_folder = assets.iter().any(|asset| folder.files.contains_key(asset))
        || (folder.has_last_run_of(batch) && !is_previous);
    let has_equal_flags = assets.iter().any(|asset| team.assets[*asset].flags == run.flags);

    let as_namesake = team.batches[batch].is_namesake(list)
        && same_rows > 0
        && related_rows * 2 > smaller
        && (is_in_folder || !has_other_flags);
    let is_neighbour = is_in_folder && !team.batches[batch].is_other_sheet(list);
    let is_mostly_identical = same_rows * 2 > list.rows.len().max(assets.len());
    let looks_the_same = as_namesake || (is_neighbour && is_mostly_identical);
    let kinship = if related_rows * 2 < smaller {
        return None;
    } else if is_previous {
        Kinship::Previous
    } else if (as_namesake && is_in_folder) || (looks_the_same && !changes_objects) {
        Kinship::Own
    } else if (as_namesake || is_neighbour) && changes_objects {
        // Two lists can share a name or a folder, so only the user knows whether this list corrects the other one.
        Kinship::Doubtful
    } else {
        return None;
    };
    let (newest_if_doubtful, oldest) = ((kinship == Kinship::Doubtful).then_some(batch), Reverse(batch));
    Some(Rank { kinship, is_in_folder, has_equal_flags, related_rows, same_rows, newest_if_doubtful, oldest })
}

fn overlap(team: &Team, folder: &Folder, run: &Run, batch: BatchId) -> Overlap {
    let list = &run.list;
    let mut overlap = Overlap::default();
    for (row, id) in list.rows.iter().zip(pair(team, folder, list, batch)) {
        let cells = patch::cells(list, row, id.map(|id| &team.assets[id]));
        let keeps_image = !cells.contains_key(&Field::Content);
        let is_same = keeps_image
            || team.assets_of(batch).any(|asset| team.has_content(asset, value(row, Field::Content)));
        let has_name = team.assets_of(batch).any(|asset| team.assets[asset].name() == title(row));
        overlap.same_rows += usize::from(is_same);
        overlap.related_rows += usize::from(is_same || has_name);
        overlap.changes_objects |= keeps_image;
        let Some(id) = id else { continue };
        let changes = patch::changes(&team.assets[id], &cells, folder.last_row(&list.name, id), false);
        overlap.changes_objects |=
            changes.iter().any(|change| !change.is_conflict && change.field != Field::Tags);
        // The other rows either take this run's flags or keep a colleague's request.
        let is_repeated = !changes.iter().any(|change| change.field.is_part_of_request());
        overlap.has_other_flags |= is_repeated && !was_ordered_with(team, id, run);
    }
    overlap
}

/// A list that asks for other flags starts a batch, so that its objects replace no other folder's files.
fn was_ordered_with(team: &Team, id: AssetId, run: &Run) -> bool {
    let asset = &team.assets[id];
    let asked = request(&asset.values, &run.flags);
    let kept = team.usable_version(asset).map(|task| &team.tasks[task]);
    kept.is_some_and(|kept| kept.has_object() && kept.fulfils(&asked))
        || fulfils(&request(&asset.values, &asset.flags), &asked)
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
