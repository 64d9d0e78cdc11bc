//! The image that a miner has generated from a task's text prompt, as the input of its 3D generator.

use sn17_core::state::{Prompt, Task};
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, TaskId};

use crate::model::queue::parking::is_unfinished_holder;
use crate::model::task::TaskWithMetadata;

/// The route to which a miner sends the image, before it submits the object.
pub const SUBMIT_IMAGE_PATH: &str = "/SubmitImage";

/// Whether a miner may store an image for this task now.
pub fn is_expected(task: &Task, hotkey: Hotkey) -> bool {
    matches!(task.prompt, Prompt::Text(_)) && is_unfinished_holder(task, hotkey)
}

/// Records a stored image. Returns false if the task no longer exists, so that nothing would delete the image.
pub fn record(tx: &mut Transaction<'_>, id: TaskId, hotkey: Hotkey) -> Decision<bool> {
    let Some(mut task) = TaskWithMetadata::load(tx, id)? else { return Ok(false) };
    if !task.metadata.generated_images.contains(&hotkey) {
        task.metadata.generated_images.push(hotkey);
        task.save_metadata(tx)?;
    }
    Ok(true)
}
