//! Reads what earlier releases have stored.

mod models;
pub mod order;
mod requests;
mod task;

use serde::Deserialize;

use crate::UnixMs;
use crate::state::Item;

/// The expiry of a source mesh that never expires, in the records of store formats up to 7.
pub const NEVER: UnixMs = UnixMs(u64::MAX);
/// A session with this expiry in the year 9999 belonged to a miner whose key was replaced. No other session had an expiry.
const KEY_REPLACED: UnixMs = UnixMs::from_secs(253_370_764_800);

/// Only a task has had another shape. Today's types read every other item.
#[derive(Deserialize)]
struct OldItem {
    #[serde(rename = "Task")]
    task: Option<task::OldTask>,
}

/// Converts an item's JSON of a store format up to 7. Returns the item, and its expiry in today's format.
///
/// The item's index entries must stay the same, because the stores do not rebuild their indexes.
pub fn item(json: &str, expires: Option<UnixMs>) -> Result<(Item, Option<UnixMs>), serde_json::Error> {
    let mut item = match serde_json::from_str::<OldItem>(json)?.task {
        Some(task) => Item::Task(task.into()),
        None => serde_json::from_str(json)?,
    };
    if let Item::Session(session) = &mut item
        && expires == Some(KEY_REPLACED)
    {
        session.is_key_replaced = true;
        return Ok((item, None));
    }
    Ok((models::with_models_named(item), expires))
}
