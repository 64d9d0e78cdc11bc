//! Rule 1: which of a team's batches a list continues. Similar rows alone never join two lists.
//!
//! A file name alone cannot decide either: two different lists may both be called `props.csv`. Starting a needless batch costs no
//! money, because a team pays for each row only once in any batch.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use sn17_core::UnixMs;
use sn17_core::state::KeyHash;
use sn17_domain::model::id::{BatchId, short_hash};

use crate::decisions::batch::pairing::{Comparison, List, is_other_sheet, plain_list_name};
use crate::model::asset::field::Field;
use crate::model::asset::request::GeneratorSettings;
use crate::model::asset::{Asset, Status};
use crate::model::batch::patch;
use crate::model::batch::row::ValidRow;
use crate::model::file_name::folded;

/// The list continues the batch with the highest rank. The fields are in order of importance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rank {
    is_previous: bool,
    is_in_folder: bool,
    has_equal_flags: bool,
    related_rows: usize,
    same_rows: usize,
    /// All colleagues agree on the oldest batch.
    oldest: Reverse<UnixMs>,
}

/// What a list would do to a batch's assets.
#[derive(Default)]
struct Effects {
    edits_name_or_request: bool,
    /// Whether a repeated row was ordered with flags that do not fulfil the list's flags.
    has_other_flags: bool,
}

/// `None` if the list does not continue the batch.
pub fn rank(comparison: &Comparison<'_>) -> Option<Rank> {
    let Comparison { list, batch, assets, .. } = *comparison;
    let request = list.request;
    let names: BTreeSet<String> = assets.iter().map(|asset| folded(&asset.name)).collect();
    let versions = assets.iter().flat_map(|asset| &asset.versions);
    let contents: BTreeSet<&String> = versions.map(|version| &version.fingerprint.content).collect();
    let is_same = |row: &&&ValidRow| contents.contains(&row.values.content);
    let same_rows = list.rows.iter().filter(is_same).count();
    let is_related = |row: &&&ValidRow| is_same(row) || names.contains(&folded(&row.title));
    // A filter that shows only a new row must not start a batch.
    let omitted_rows = comparison.omitted.len();
    let related_rows = list.rows.iter().filter(is_related).count() + omitted_rows;
    let smaller = (list.rows.len() + omitted_rows).min(assets.len());
    if related_rows * 2 < smaller {
        return None;
    }

    let Effects { edits_name_or_request, has_other_flags } = effects(comparison);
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
    // Clients of release 0.7.0 name no folder, and would save a renamed list's files a second time.
    let may_be_in_folder = !request.binding && !has_other_flags;
    // Two lists can share a folder, so the folder alone is no reason to change an asset.
    let as_neighbour = (is_in_folder || may_be_in_folder)
        && !is_of_other_sheet
        && same_rows * 2 > list.rows.len().max(assets.len())
        && !edits_name_or_request;
    (is_previous || as_namesake || as_neighbour).then(|| Rank {
        is_previous,
        is_in_folder,
        has_equal_flags: assets.iter().any(|asset| has_flags(asset, &list.flags)),
        related_rows,
        same_rows,
        oldest: Reverse(batch.created),
    })
}

fn effects(comparison: &Comparison<'_>) -> Effects {
    let mut effects = Effects::default();
    for (row, asset) in comparison.list.rows.iter().zip(&comparison.paired) {
        let Some(mut asset) = asset.cloned() else { continue };
        let reverts = comparison.reverts(&asset);
        let changes = patch::apply(&mut asset, row, reverts);
        let of_request = patch::of_request(&changes);
        effects.edits_name_or_request |=
            patch::edits(&changes, Field::Name) || of_request.is_some_and(|change| !change.conflict);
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
