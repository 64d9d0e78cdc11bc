//! Decides what a row needs next, from its asset and the folder's files.

use sn17_teams::model::asset::Status;
use sn17_teams::model::batch::patch::Change;
use sn17_teams::model::batch::responses::{AssetBody, RowAction, VersionBody};
use sn17_wire::v1::Warning;

use crate::list::batch_state::AssetLink;
use crate::list::folder::Folder;
use crate::list::item::{Item, State};
use crate::list::run::{MISSING, Settings};
use crate::list::unbatched::result_pending;

/// The code of the warning that a saved file is not what the asset's latest version promised.
const VERSION_UNAVAILABLE: &str = "version_unavailable";
/// The code of the warning that a row has a value which has since been replaced.
const ROW_OUTDATED: &str = "row_outdated";

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    Wait,
    /// Read the task with this id, and save its object.
    Save(String),
    End(State),
}

pub(super) fn next_step(item: &Item, link: &AssetLink, settings: &Settings, folder: &Folder) -> Step {
    let Some(asset) = &link.body else {
        return Step::Wait;
    };
    let is_open = asset.status == Status::Open;
    if is_open && !settings.skips_open {
        return Step::Wait;
    }
    let failed = failed_version(asset);
    if let Some(failed) = failed {
        if settings.takes_refused && link.examined_task.as_ref() != Some(&failed.task) {
            return Step::Save(failed.task.clone());
        }
        // The file is a rejected result that the user has accepted.
        if has_file_of(item, failed, folder) {
            return Step::End(State::Saved);
        }
    }
    let current = asset.current_version();
    if let Some(current) = current.filter(|current| !has_file_of(item, current, folder)) {
        return Step::Save(current.task.clone());
    }
    if is_open {
        return Step::Wait;
    }
    Step::End(match (failed, current) {
        (Some(failed), Some(current)) if is_failure_of_row(link, failed, current) => State::Failed(format!(
            "{} still has version {}: {}",
            item.file,
            current.number,
            failure_of(failed)
        )),
        (_, Some(_)) => State::Saved,
        (Some(failed), None) => State::Failed(failure_of(failed)),
        // An engine may still use the file of a deleted or rejected object.
        (None, None) if folder.has(&item.file) && item.has_written(&item.file) => State::Saved,
        (None, None) if asset.status == Status::Rejected => State::Failed(format!(
            "somebody has voted that no result is usable; for a new version, run: sn17 assets redo {}",
            asset.id
        )),
        (None, None)
            if let Some(trashed) = asset.versions.iter().rfind(|version| version.result.is_some()) =>
        {
            State::Failed(format!(
                "its object is in the trash; to get it back at no cost, run: sn17 objects restore {}",
                trashed.task
            ))
        }
        (None, None) if link.action.is_none() => {
            State::Failed("its task was deleted, or is in the trash".to_owned())
        }
        (None, None) => State::Failed(MISSING.to_owned()),
    })
}

/// The version whose failure or cancellation determines the asset's status.
pub(super) fn failed_version(asset: &AssetBody) -> Option<&VersionBody> {
    let has_failed = matches!(asset.status, Status::Failed | Status::Cancelled);
    asset.versions.iter().rfind(|version| has_failed && version.status == asset.status)
}

fn has_file_of(item: &Item, version: &VersionBody, folder: &Folder) -> bool {
    let file = item.file_of(&version.task, folder).filter(|_| !item.is_outdated);
    file.is_some_and(|file| {
        file.hotkey.is_none() || version.hotkey.is_none() || file.hotkey == version.hotkey
    })
}

/// False if the failed version is somebody's further attempt at a row that already has its object.
fn is_failure_of_row(link: &AssetLink, failed: &VersionBody, current: &VersionBody) -> bool {
    let was_requested = link.action.is_some_and(RowAction::generates);
    link.version == Some(failed.number) && (was_requested || failed.prompt != current.prompt)
}

fn failure_of(version: &VersionBody) -> String {
    if version.result_pending {
        return result_pending(&version.task);
    }
    version.failure.clone().unwrap_or_else(|| "its task was cancelled".to_owned())
}

impl AssetLink {
    /// What to say about a saved file if the asset's latest version has no usable object.
    pub(in crate::list) fn warning(&self, saved_task: &str) -> Option<Warning> {
        let asset = self.body.as_ref()?;
        let message = match asset.status {
            Status::Open | Status::Done => return None,
            Status::Deleted => "the object was deleted or is in the trash; the file stays".to_owned(),
            Status::Rejected => "somebody has voted that no result is usable; the file stays".to_owned(),
            Status::Failed | Status::Cancelled => {
                let failed = failed_version(asset).filter(|failed| failed.task != saved_task)?;
                format!(
                    "the file has an earlier version, because version {} has no object: {}",
                    failed.number,
                    failure_of(failed)
                )
            }
        };
        Some(Warning::new(VERSION_UNAVAILABLE, message))
    }

    /// Says that the row's file does not have all of the row's values.
    pub(in crate::list) fn conflicts(&self) -> Option<Warning> {
        let conflicts = self.changes.iter().filter(|change| change.conflict).map(Change::describe);
        let conflicts = conflicts.reduce(|all, conflict| format!("{all}; {conflict}"))?;
        Some(Warning::new(ROW_OUTDATED, format!("the asset has newer values than the row: {conflicts}")))
    }

    pub(in crate::list) fn is_done(&self) -> bool {
        self.body.as_ref().is_some_and(|asset| asset.status == Status::Done)
    }

    /// The task that is being generated, or else the task of the last version.
    pub(in crate::list) fn latest_task(&self) -> Option<&str> {
        let versions = &self.body.as_ref()?.versions;
        let open = versions.iter().rfind(|version| version.status == Status::Open);
        Some(&open.or(versions.last())?.task)
    }

    pub(in crate::list) fn version_with(&self, task: &str) -> Option<&VersionBody> {
        self.body.as_ref()?.versions.iter().rfind(|version| version.task == task)
    }
}
