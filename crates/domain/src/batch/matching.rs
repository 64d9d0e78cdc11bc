//! Decides which of a team's batches a list continues.
//!
//! A file name cannot decide this: two different lists may both be called `props.csv`, and a browser saves a second copy of one
//! list as `props (1).csv`. A wrong decision costs no money, because a team pays for each row only once in any batch.

use std::collections::BTreeSet;

use sn17_core::state::KeyHash;

use crate::asset::id::{BatchId, Fingerprint, short_hash};
use crate::asset::model::Asset;
use crate::batch::row::ValidRow;
use crate::file_name::folded;

/// What connects a list to a batch, apart from the rows. Ordered from weak to strong.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Relation {
    None,
    SameName,
    /// The client has used the batch for this list before.
    Previous,
}

/// The number of rows that the list shares with a batch, or `None` if the list does not continue the batch.
pub fn shared_rows(rows: &[&ValidRow], assets: &[Asset], relation: Relation) -> Option<usize> {
    let names: BTreeSet<String> = assets.iter().map(|asset| folded(&asset.name)).collect();
    let versions = assets.iter().flat_map(|asset| &asset.versions);
    let fingerprints: BTreeSet<&Fingerprint> = versions.map(|version| &version.fingerprint).collect();
    let is_same = |row: &&&ValidRow| fingerprints.contains(&row.fingerprint);
    let same = rows.iter().filter(is_same).count();
    let related = rows.iter().filter(|row| is_same(row) || names.contains(&folded(&row.title))).count();
    let smaller = rows.len().min(assets.len());
    let continues = match relation {
        Relation::Previous => related * 2 >= smaller,
        Relation::SameName => same > 0 && related * 2 > smaller,
        Relation::None => same * 2 > rows.len().max(assets.len()),
    };
    continues.then_some(related)
}

/// Whether two lists have the same name, apart from what browsers and file managers add to a copy.
pub fn is_same_list_name(one: &str, other: &str) -> bool {
    without_copy_suffix(&folded(one)) == without_copy_suffix(&folded(other))
}

fn without_copy_suffix(name: &str) -> &str {
    let numbered = name.strip_suffix(')').and_then(|name| name.rsplit_once('('));
    let name = numbered.filter(|(_, number)| number.parse::<u16>().is_ok()).map_or(name, |(name, _)| name);
    name.trim_end().trim_end_matches(" copy").trim_end_matches(" -")
}

/// The id for a new batch. Two colleagues who start the same list at the same moment create the same batch.
pub fn id_for(owner: KeyHash, rows: &[&ValidRow]) -> BatchId {
    let identity = |row: &&ValidRow| {
        format!("{}/{}/{}", folded(&row.title), row.fingerprint.content, row.fingerprint.settings)
    };
    let identities: BTreeSet<String> = rows.iter().map(identity).collect();
    let parts: Vec<&[u8]> =
        [&owner.0[..]].into_iter().chain(identities.iter().map(String::as_bytes)).collect();
    BatchId::new(short_hash(&parts))
}
