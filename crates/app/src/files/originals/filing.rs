//! The originals' part in bringing a task into the library, and in deleting it there.

use sn17_core::UnixMs;
use sn17_core::library::filing::{LooseObject, Plan};
use sn17_domain::task::source_mesh::{MeshStage, SourceMesh};

use super::record::{checked_key, kept_original_key};
use crate::App;
use crate::files::originals::record::originals_as_of;
use crate::ports::PortResult;

/// The checked originals that are not in the library yet, and where they lie.
pub(crate) async fn loose_originals(app: &App, plan: &Plan, as_of: UnixMs) -> PortResult<Vec<LooseObject>> {
    let mut loose = Vec::new();
    for SourceMesh { hotkey, stage, .. } in originals_as_of(app, plan.id, as_of).await? {
        let moved_splat = plan.objects.iter().find(|object| object.hotkey == hotkey);
        let blob = match stage {
            MeshStage::Checked => Some(checked_key(plan.id, hotkey)),
            // It lies beside its splat, and moves with that.
            MeshStage::Kept => moved_splat.and_then(|splat| kept_original_key(&splat.blob)),
            MeshStage::Announced | MeshStage::Uploaded | MeshStage::Refused(_) => None,
        };
        loose.extend(blob.map(|blob| LooseObject { hotkey, blob: blob.0 }));
    }
    Ok(loose)
}
