//! Rule 3: which of its own versions a patched asset uses, or whether the asset needs a task.

use crate::decisions::asset::wishes;
use crate::model::asset::request::Request;
use crate::model::asset::{Asset, Status, Version};
use crate::model::batch::Batch;
use crate::model::batch::api::ListRow;
use crate::model::batch::patch::{self, Change};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Need {
    Nothing,
    /// The row's task is deleted or in the trash. Restoring a task is free, so the row is not bought again.
    Deleted,
    /// The asset chooses its version with this number.
    Version(u32),
    /// A new task, unless the team has a task that fulfils the request.
    Task,
}

/// A row, and its asset after the patch.
#[derive(Clone, Copy, Debug)]
pub(super) struct PatchedRow<'a> {
    pub(super) batch: &'a Batch,
    pub(super) asset: &'a Asset,
    pub(super) row: &'a ListRow,
    pub(super) changes: &'a [Change],
    pub(super) request: &'a Request,
}

impl<'a> PatchedRow<'a> {
    /// `replaces_waiting` says that the task of [`Self::version_with_other_flags`] is the client's own, and has not begun.
    pub(super) fn need(&self, replaces_waiting: bool) -> Need {
        let usable = match patch::of_request(self.changes) {
            Some(change) if change.conflict => return Need::Nothing,
            Some(_) => None,
            None => self.kept_version().filter(|_| !replaces_waiting),
        };
        let Some(usable) = usable else { return self.version_or_task(replaces_waiting) };
        let is_chosen = match usable.status {
            Status::Open => self.row.keep_failure || self.wants(usable),
            Status::Done => self.asset.current() == Some(usable),
            Status::Failed | Status::Cancelled | Status::Rejected | Status::Deleted => true,
        };
        if is_chosen { Need::Nothing } else { Need::Version(usable.number) }
    }

    /// The version that an unchanged row keeps. Flags alone generate nothing again.
    pub(super) fn kept_version(&self) -> Option<&'a Version> {
        self.asset.usable_version(&self.request.without_flags())
    }

    pub(super) fn version_with_other_flags(&self) -> Option<&'a Version> {
        self.kept_version()
            .filter(|kept| patch::of_request(self.changes).is_none() && !kept.fulfils(self.request))
    }

    pub(super) fn wants(&self, version: &Version) -> bool {
        wishes::wants(Some(self.batch), self.asset, version)
    }

    fn version_or_task(&self, replaces_waiting: bool) -> Need {
        let versions = self.asset.versions.iter().rev();
        let fitting: Vec<&Version> = versions.filter(|version| version.fulfils(self.request)).collect();
        // An open task must match exactly, because a user may have cleared a generator that does not respond.
        let exact = fitting.iter().find(|version| version.is_usable() && version.is_exactly(self.request));
        if let Some(version) = exact.or_else(|| fitting.iter().find(|version| version.status == Status::Done))
        {
            return Need::Version(version.number);
        }
        let is_retry =
            self.changes.iter().all(|change| !change.field.is_part_of_request()) && !replaces_waiting;
        // Flags alone generate nothing again, not even an object that is in the trash.
        let asked = if is_retry { self.request.without_flags() } else { self.request.clone() };
        let mut earlier = self.asset.versions.iter().filter(|version| version.fulfils(&asked));
        let is_deleted = |version: &Version| version.status == Status::Deleted;
        let can_be_restored = earlier.clone().any(|version| is_deleted(version) && version.result.is_some());
        if can_be_restored || earlier.next_back().is_some_and(is_deleted) {
            return if self.row.remake_deleted { Need::Task } else { Need::Deleted };
        }
        if is_retry && self.row.keep_failure { Need::Nothing } else { Need::Task }
    }
}
