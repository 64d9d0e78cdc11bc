//! The rules for saving a rejected result that the user has not accepted. Single objects and lists share them.

use std::path::{Path, PathBuf};
use std::time::Duration;

use sn17_teams::model::file_name::numbered;
use sn17_wire::v1::RefusedResult;

/// A failed command waits only this long for a rejected result that it was not asked to save.
pub(crate) const SOURCE_MESH_WITHIN: Duration = Duration::from_secs(120);

/// False for a file that the network could neither render nor take as a mesh.
pub(crate) const fn is_valid_object(rejected: &RefusedResult) -> bool {
    rejected.score.is_some() || rejected.original.is_some()
}

/// `robot.rejected.glb`, `robot.rejected-2.glb` and so on, because scripts take `robot.glb` for an accepted result.
/// `ending` is for a requested name without an extension.
pub(crate) fn file_names<'a>(requested: &'a Path, ending: &'a str) -> impl Iterator<Item = PathBuf> {
    let extension = requested.extension().unwrap_or(ending.as_ref());
    numbered("rejected").map(move |mark| requested.with_extension(mark).with_added_extension(extension))
}

/// What a failure's message says about the saved file.
pub(crate) fn saved_remark(file: impl std::fmt::Display) -> String {
    format!("the best rejected result is saved as {file}; check it before you use it")
}

pub(crate) fn unsaved_remark(error: &anyhow::Error) -> String {
    format!("the rejected result cannot be saved ({error:#})")
}
