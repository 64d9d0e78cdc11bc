//! Reads what earlier releases have stored.

mod models;
mod requests;

use crate::UnixMs;
use crate::state::Item;

/// Converts an item's JSON of a store format up to 7. Returns the item, and its expiry in today's format.
///
/// The item's index entries must stay the same, because the stores do not rebuild their indexes.
pub fn item(json: &str, expires: Option<UnixMs>) -> Result<(Item, Option<UnixMs>), serde_json::Error> {
    Ok((models::with_models_named(serde_json::from_str(json)?), expires))
}
