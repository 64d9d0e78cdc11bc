//! Rule 1: which of a team's batches a list continues. Similar rows alone never join two lists.
//!
//! A file name alone cannot decide either: two different lists may both be called `props.csv`. A list that may be either a
//! correction or another list starts a batch. A wrong correction would replace a colleague's objects, whereas a needless batch
//! reuses the objects of all equal rows.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use sn17_core::UnixMs;
use sn17_core::state::KeyHash;

use crate::decisions::batch::pairing::{Comparison, List, is_other_sheet, plain_list_name};
use crate::model::asset::field::Field;
use crate::model::asset::request::GeneratorSettings;
use crate::model::asset::{Asset, Status};
use crate::model::batch::patch;
use crate::model::batch::row::{KeptContent, ValidRow};
use crate::model::file_name::folded;
use crate::model::id::{BatchId, short_hash};

/// The list concerns the batch with the highest rank. The fields are in order of importance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rank {
    kinship: Kinship,
    is_in_folder: bool,
    has_equal_flags: bool,
    related_rows: usize,
    same_rows: usize,
    /// A list more likely corrects its latest export than an earlier one.
    newest_if_doubtful: Option<UnixMs>,
    /// All colleagues agree on the oldest batch.
    oldest: Reverse<UnixMs>,
}

/// Why a list concerns a batch, from the weakest reason to the strongest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Kinship {
    /// The list would change the batch's objects, but may be another list with the same name or in the same folder.
    Doubtful,
    /// The list has only settings, and runs in the batch's folder.
    InFolder,
    /// The list has the batch's name and folder, or has one of them and changes no object.
    Own,
    Previous,
}

/// What a list would do to a batch's assets.
#[derive(Default)]
struct Effects {
    /// Whether a row edits more than tags, or has a prompt that is not used because the asset keeps its image.
    changes_objects: bool,
    /// Whether a repeated row was ordered with flags that do not fulfil the list's flags.
    has_other_flags: bool,
}

impl Rank {
    /// Whether the list continues the batch. If not, the list may still be a correction, which only the user can tell.
    pub fn continues(self) -> bool {
        self.kinship > Kinship::Doubtful
    }

    /// Whether only their ages tell two batches apart.
    pub fn ties_with(self, other: Self) -> bool {
        Self { oldest: other.oldest, ..self } == other
    }
}

/// `None` if the list does not concern the batch.
pub fn rank(comparison: &Comparison<'_>) -> Option<Rank> {
    let Comparison { list, batch, assets, .. } = *comparison;
    if list.has_only_settings() {
        return rank_for_settings(comparison);
    }
    let request = list.request;
    let (same_rows, related_rows) = count_shared_rows(comparison);
    let smaller = (list.rows.len() + comparison.omitted.len()).min(assets.len());
    if related_rows * 2 < smaller {
        return None;
    }

    let Effects { changes_objects, has_other_flags } = effects(comparison);
    let is_in_folder = request.folder_batches.contains(&batch.id);
    let is_of_other_sheet = is_other_sheet(batch, request);
    let may_be_of_other_sheet = !request.other_sheets.is_empty() && same_rows == 0;
    // Without receipts, the client has only guessed the batch from its files, which another sheet or a download may have saved.
    let is_ambiguous = request.receipts.is_empty() && (is_of_other_sheet || may_be_of_other_sheet);
    let is_previous = request.previous_batch == Some(batch.id) && !is_ambiguous;
    let as_namesake = comparison.is_namesake()
        && same_rows > 0
        && related_rows * 2 > smaller
        && (is_in_folder || !has_other_flags);
    // A client without binding plans may name no folder, and would save a renamed list's files a second time.
    let may_be_in_folder = !request.binding && !has_other_flags;
    let is_mostly_identical = same_rows * 2 > list.rows.len().max(assets.len());
    let as_neighbour = (is_in_folder || may_be_in_folder) && !is_of_other_sheet && is_mostly_identical;
    let kinship = if is_previous {
        Kinship::Previous
    } else if (as_namesake && is_in_folder) || ((as_namesake || as_neighbour) && !changes_objects) {
        Kinship::Own
    } else if changes_objects && (as_namesake || (is_in_folder && !is_of_other_sheet)) {
        Kinship::Doubtful
    } else {
        return None;
    };
    Some(Rank {
        kinship,
        is_in_folder,
        has_equal_flags: assets.iter().any(|asset| has_flags(asset, &list.flags)),
        related_rows,
        same_rows,
        newest_if_doubtful: (kinship == Kinship::Doubtful).then_some(batch.created),
        oldest: Reverse(batch.created),
    })
}

/// A list of names and settings cannot be a new list, so the names are enough.
fn rank_for_settings(comparison: &Comparison<'_>) -> Option<Rank> {
    let Comparison { list, batch, .. } = *comparison;
    let is_in_folder = list.request.folder_batches.contains(&batch.id);
    let kinship = if list.request.previous_batch == Some(batch.id) {
        Kinship::Previous
    } else if comparison.is_namesake() {
        Kinship::Own
    } else if is_in_folder {
        Kinship::InFolder
    } else {
        return None;
    };
    let related_rows = comparison.paired.iter().flatten().count();
    (related_rows > 0 && related_rows * 2 >= list.rows.len()).then_some(Rank {
        kinship,
        is_in_folder,
        has_equal_flags: true,
        related_rows,
        same_rows: related_rows,
        newest_if_doubtful: None,
        oldest: Reverse(batch.created),
    })
}

/// The number of rows whose prompt or image the batch has had, and the number of rows with such content or with an asset's name.
fn count_shared_rows(comparison: &Comparison<'_>) -> (usize, usize) {
    let names: BTreeSet<String> = comparison.assets.iter().map(|asset| folded(&asset.name)).collect();
    let versions = comparison.assets.iter().flat_map(|asset| &asset.versions);
    let contents: BTreeSet<&String> = versions.map(|version| &version.fingerprint.content).collect();
    let is_same = |row: &ValidRow| contents.contains(&row.values.content);
    let rows = comparison.rows.iter();
    let same_rows = rows.clone().filter(|row| is_same(row)).count();
    let related_rows = rows.filter(|row| is_same(row) || names.contains(&folded(&row.title))).count();
    // A filter that shows only a new row must not start a batch.
    (same_rows, related_rows + comparison.omitted.len())
}

fn effects(comparison: &Comparison<'_>) -> Effects {
    let mut effects = Effects::default();
    for (row, asset) in comparison.rows.iter().zip(&comparison.paired) {
        let Some(mut asset) = asset.cloned() else { continue };
        let reverts = comparison.reverts(&asset);
        let changes = patch::apply(&mut asset, row, reverts);
        let of_request = patch::of_request(&changes);
        // An unused prompt may be the caption of the asset's image, or ask for another object.
        effects.changes_objects |= row.kept == Some(KeptContent::ImageOverPrompt)
            || changes.iter().any(|change| !change.conflict && change.field != Field::Tags);
        // The other rows either take this run's flags or keep a colleague's request.
        effects.has_other_flags |= of_request.is_none() && !was_ordered_with(&asset, &comparison.list.flags);
    }
    effects
}

/// A list that asks for other flags starts a batch, so that its objects replace no other folder's files.
fn was_ordered_with(asset: &Asset, flags: &GeneratorSettings) -> bool {
    let request = asset.request(flags);
    let kept = asset.usable_version(&request.without_flags());
    match &asset.flags {
        _ if kept.is_some_and(|kept| kept.status == Status::Done && kept.fulfils(&request)) => true,
        Some(ordered) => request.settings().are_fulfilled_by(&request.own.or(ordered)),
        None => asset.versions.iter().any(|version| version.fulfils(&request)),
    }
}

fn has_flags(asset: &Asset, flags: &GeneratorSettings) -> bool {
    asset.flags.as_ref().is_none_or(|own| own.hash() == flags.hash())
}

/// The id for a new batch. Two colleagues who start the same list at the same moment create the same batch.
pub fn id_for(owner: KeyHash, list: &List<'_>) -> BatchId {
    let identity = |row: &&ValidRow| {
        format!("{}/{}/{}", folded(&row.title), row.fingerprint.content, row.fingerprint.settings)
    };
    let identities: BTreeSet<String> = list.rows.iter().map(identity).collect();
    let request = list.request;
    let heading =
        [plain_list_name(&request.name), request.sheet.clone().unwrap_or_default(), list.flags.hash()];
    let texts = heading.iter().chain(&identities).map(String::as_bytes);
    BatchId::new(short_hash(&Vec::from_iter([&owner.0[..]].into_iter().chain(texts))))
}
