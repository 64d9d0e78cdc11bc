//! The changes that a client can make to an asset without generating anything.

use std::collections::BTreeSet;

use sn17_core::transaction::{Decision, Transaction};

use crate::decisions::asset::{links, orders, store};
use crate::model::access::Caller;
use crate::model::asset::editing::Values;
use crate::model::asset::field::Field;
use crate::model::asset::request::GeneratorSettings;
use crate::model::asset::{Asset, MeshSettings, Status};
use crate::model::file_name::{folded, numbered, stem_of_name};
use crate::model::id::AssetId;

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
    /// Takes the asset out of its batch, or puts the asset back. The asset's tasks stay in the library, and its
    /// waiting tasks are cancelled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub removed: Option<bool>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeRejection {
    UnknownAsset,
    /// The version with this number does not exist, or has no object.
    NoObject(u32),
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
    asset.upgrade(&GeneratorSettings::default());
    if let Some(number) = change.current {
        if asset.version(number).is_none_or(|version| version.status != Status::Done) {
            return Ok(Err(ChangeRejection::NoObject(number)));
        }
        asset.follow(number);
        asset.choose(number, store::run_of(tx, id)?);
    }
    let values = Values { mesh: change.mesh.unwrap_or(asset.mesh), ..Values::default() };
    for field in Field::MESH {
        asset.edit(field, &values);
    }
    asset.is_removed = change.removed.unwrap_or(asset.is_removed);
    if asset.is_removed && id.batch.is_some() {
        asset.withdraw_wishes();
    }
    links::save(tx, asset, &[]).map(Ok)
}

/// The file name for an asset that gets `name`. `batch` has the assets whose file names are taken.
pub fn file_for(id: AssetId, name: &str, batch: &[Asset]) -> String {
    let others = batch.iter().filter(|other| other.id != id);
    let taken: BTreeSet<String> = others.map(|other| folded(&other.file)).collect();
    numbered(&stem_of_name(name)).find(|file| !taken.contains(&folded(file))).unwrap_or_default()
}

pub(crate) fn rename(
    tx: &mut Transaction<'_>,
    caller: &Caller,
    id: AssetId,
    name: &str,
    file: &str,
) -> Decision<()> {
    let Some(mut asset) = store::load_visible(tx, caller, id)? else { return Ok(()) };
    if asset.name != name {
        file.clone_into(&mut asset.file);
    }
    asset.upgrade(&GeneratorSettings::default());
    asset.edit(Field::Name, &Values { name: Some(name.to_owned()), ..Values::default() });
    orders::remember(tx, caller.task_owner, &asset)?;
    links::save(tx, asset, &[]).map(drop)
}
