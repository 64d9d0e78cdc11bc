//! The names of the blobs of a task in the library. No store deletes these blobs by age.

use crate::{Hotkey, TaskId};

/// What the names of filed blobs begin with.
pub const FOLDER: &str = "objects/";

/// The blob of a miner's filed splat. Its pictures and its original have names that begin with it.
pub fn splat_blob(id: TaskId, hotkey: &Hotkey) -> String {
    let [a, b, c, d, e, f, g, h, ..] = hotkey.0;
    format!("{FOLDER}{id}/{:016x}", u64::from_be_bytes([a, b, c, d, e, f, g, h]))
}

/// The blob of a task's filed picture.
pub fn prompt_blob(id: TaskId) -> String {
    format!("{FOLDER}{id}/prompt")
}
