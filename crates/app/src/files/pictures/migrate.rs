//! Before a submission's pictures were bundled, each picture had a blob of its own.

use sn17_core::{Hotkey, TaskId, ss58};

use super::Picture;
use crate::ports::BlobKey;

pub(super) fn single_key(task: TaskId, hotkey: Hotkey, picture: Picture) -> BlobKey {
    BlobKey(format!("previews/{task}/{}.{}", ss58::encode(&hotkey), picture.name()))
}
