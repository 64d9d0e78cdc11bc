//! The originals' part in bringing a task into the library, and in deleting it there.

use sn17_core::library::filing::{LooseObject, Plan};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_domain::task::metadata::TaskMetadata;

use super::record::{FOR_EVER, Original, Stage, checked_key, kept_original_key, update_gaps};
use crate::App;
use crate::ports::PortResult;
use crate::records::{RecordWrite, Slot};

/// What a filing makes of a task's originals.
pub(crate) struct FiledOriginals {
    /// None if nothing has changed.
    pub(crate) write: Option<RecordWrite>,
    /// Whether another one is on its way.
    pub(crate) has_pending: bool,
}

impl App {
    /// The checked originals that are not in the library yet, and where they lie.
    pub(crate) async fn loose_originals(&self, plan: &Plan, as_of: UnixMs) -> PortResult<Vec<LooseObject>> {
        let mut loose = Vec::new();
        for Original { hotkey, stage, .. } in
            self.originals_slot(plan.id, as_of).await?.value.unwrap_or_default()
        {
            let moved_splat = plan.objects.iter().find(|object| object.hotkey == hotkey);
            let blob = match stage {
                Stage::Checked => Some(checked_key(plan.id, hotkey)),
                // It lies beside its splat, and moves with that.
                Stage::Kept => moved_splat.and_then(|splat| kept_original_key(&splat.blob)),
                Stage::Announced | Stage::Uploaded | Stage::Refused(_) => None,
            };
            loose.extend(blob.map(|blob| LooseObject { hotkey, blob: blob.0 }));
        }
        Ok(loose)
    }

    /// Records which source meshes were `copied`, and asks again for those that were `lost` before they could be copied. From
    /// now on no ticket of the task expires.
    pub(crate) async fn filing_originals(
        &self,
        id: TaskId,
        copied: &[Hotkey],
        lost: &[Hotkey],
        entry: &mut TaskMetadata,
        as_of: UnixMs,
    ) -> PortResult<FiledOriginals> {
        let slot = self.originals_slot(id, as_of).await?;
        let mut all = slot.value.clone().unwrap_or_default();
        for original in &mut all {
            original.until = FOR_EVER;
            if copied.contains(&original.hotkey) {
                original.stage = Stage::Kept;
            } else if lost.contains(&original.hotkey) && original.stage == Stage::Checked {
                original.stage = Stage::Announced;
            }
        }
        update_gaps(entry, &all);
        let has_pending =
            all.iter().any(|original| !matches!(original.stage, Stage::Kept | Stage::Refused(_)));
        let has_changed = slot.value.as_ref().is_some_and(|stored| *stored != all);
        Ok(FiledOriginals { write: has_changed.then(|| slot.put(&all)), has_pending })
    }

    /// The write that lets a deleted task's originals expire. Until then a miner's ticket still tells it that the task is gone.
    pub(crate) async fn releasing_originals(&self, id: TaskId) -> PortResult<Option<RecordWrite>> {
        let slot = self.originals_slot(id, self.now()).await?;
        let Some(mut all) = slot.value.clone() else { return Ok(None) };
        for original in &mut all {
            original.is_task_deleted = true;
            original.until = original.until.min(self.now().plus_secs(self.policy.submissions.lifetime_secs));
        }
        Ok(Some(slot.put(&all)))
    }

    pub(super) async fn originals_slot(&self, id: TaskId, as_of: UnixMs) -> PortResult<Slot<Vec<Original>>> {
        Slot::read(&*self.ports.ledger, as_of, id.to_string()).await
    }
}
