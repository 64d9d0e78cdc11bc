//! The changes that a client can make to an asset without generating anything.

use sn17_core::TaskId;
use sn17_core::library::labels::{TAGS_MAX, is_same_tag};

use crate::access::Caller;
use crate::asset::id::AssetId;
use crate::asset::model::{Asset, MeshSettings};
use crate::asset::store;
use crate::transaction::{Decision, Transaction};

/// A change of an asset. Fields that are left out stay unchanged.
#[derive(Clone, Debug, Default, serde::Serialize, serde::Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct AssetChange {
    /// The number of the version that becomes current.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub current: Option<u32>,
    /// Replaces all mesh settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mesh: Option<MeshSettings>,
    /// Takes the asset out of its batch, or puts the asset back. The asset's tasks stay in the library.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub removed: Option<bool>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeRejection {
    UnknownAsset,
    /// The version with this number does not exist, or has no object.
    NoObject(u32),
}

/// The labels that an asset's tasks get when the asset's row changes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RowLabels {
    pub name: Option<String>,
    pub added_tags: Vec<String>,
    pub removed_tags: Vec<String>,
}

pub fn apply(
    tx: &mut Transaction<'_>,
    caller: &Caller,
    id: AssetId,
    change: &AssetChange,
) -> Decision<Result<Asset, ChangeRejection>> {
    let Some(mut asset) = store::load_visible(tx, caller, id)? else {
        return Ok(Err(ChangeRejection::UnknownAsset));
    };
    if let Some(number) = change.current
        && !asset.select(number)
    {
        return Ok(Err(ChangeRejection::NoObject(number)));
    }
    asset.mesh = change.mesh.unwrap_or(asset.mesh);
    asset.is_removed = change.removed.unwrap_or(asset.is_removed);
    store::save(tx, asset).map(Ok)
}

/// Applies a row's new name and tags to one of its tasks. Tags that colleagues have added to the task stay.
pub fn relabel_task(tx: &mut Transaction<'_>, id: TaskId, labels: &RowLabels) -> Decision<()> {
    let Some(mut task) = tx.task(id)? else { return Ok(()) };
    let before = task.metadata.labels.clone();
    let tags = &mut task.metadata.labels.tags;
    tags.retain(|tag| !has_tag(&labels.removed_tags, tag));
    add_tags(tags, &labels.added_tags);
    task.metadata.labels.name = labels.name.clone().or_else(|| before.name.clone());
    if task.metadata.labels == before {
        return Ok(());
    }
    task.metadata.index(&task.prompt);
    tx.put_task(task)
}

pub fn has_tag(tags: &[String], tag: &str) -> bool {
    tags.iter().any(|known| is_same_tag(known, tag))
}

/// Adds the tags that are missing, as far as the limit allows.
pub fn add_tags(tags: &mut Vec<String>, more: &[String]) {
    for tag in more {
        if !has_tag(tags, tag) && tags.len() < TAGS_MAX {
            tags.push(tag.clone());
        }
    }
}
