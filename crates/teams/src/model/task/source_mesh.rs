//! The mesh that a generator made, which a miner uploads after the splat. The API calls this file `original.glb`.

use serde::{Deserialize, Serialize};
use sn17_core::{Hotkey, UnixMs, migrate};

use crate::model::task::metadata::{MeshGap, TaskMetadata};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SourceMesh {
    pub hotkey: Hotkey,
    pub bytes: u64,
    /// The hash of the secret that authorises the upload.
    pub ticket_sha256: [u8; 32],
    pub stage: MeshStage,
    #[serde(rename = "until")]
    pub expiry: Expiry,
    /// When the check is requested again.
    #[serde(default)]
    pub check_due: Option<UnixMs>,
    /// When the mesh was announced. `None` if that is unknown.
    #[serde(default)]
    pub announced: Option<UnixMs>,
    /// Distinguishes a deleted task from an expired task, whose mesh the miner must keep.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_task_deleted: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MeshStage {
    Announced,
    Uploaded,
    Checked,
    /// Copied beside the kept or archived splat.
    Kept,
    Refused(String),
}

/// The source meshes of a task, which are stored as one record.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct SourceMeshes(pub Vec<SourceMesh>);

/// A later expiry is greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "Option<UnixMs>", into = "Option<UnixMs>")]
pub enum Expiry {
    At(UnixMs),
    Never,
}

impl Expiry {
    pub const fn time(self) -> Option<UnixMs> {
        match self {
            Self::At(time) => Some(time),
            Self::Never => None,
        }
    }
}

impl From<Option<UnixMs>> for Expiry {
    fn from(time: Option<UnixMs>) -> Self {
        time.filter(|time| *time != migrate::NEVER).map_or(Self::Never, Self::At)
    }
}

impl From<Expiry> for Option<UnixMs> {
    fn from(expiry: Expiry) -> Self {
        expiry.time()
    }
}

impl SourceMesh {
    pub fn is_expired(&self, now: UnixMs) -> bool {
        self.expiry <= Expiry::At(now)
    }

    pub const fn is_unchecked(&self) -> bool {
        matches!(self.stage, MeshStage::Announced | MeshStage::Uploaded)
    }

    /// Never shortens the lifetime.
    pub fn extend_to(&mut self, until: UnixMs) {
        self.expiry = self.expiry.max(Expiry::At(until));
    }

    /// `None` if the mesh is available.
    pub fn gap(&self) -> Option<MeshGap> {
        match &self.stage {
            MeshStage::Announced | MeshStage::Uploaded => {
                Some(MeshGap::Pending(self.announced.max(self.check_due).unwrap_or_default()))
            }
            MeshStage::Refused(reason) => Some(MeshGap::Refused(reason.clone())),
            MeshStage::Checked | MeshStage::Kept => None,
        }
    }
}

impl TaskMetadata {
    /// Copies the state of these source meshes. The gaps of other miners stay, because their records may have expired.
    pub fn update_mesh_gaps(&mut self, meshes: &[SourceMesh]) {
        for mesh in meshes {
            self.mesh_gaps.retain(|(hotkey, _)| *hotkey != mesh.hotkey);
            self.mesh_gaps.extend(mesh.gap().map(|gap| (mesh.hotkey, gap)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mesh_that_never_expires_is_read_in_either_format() {
        assert_eq!(serde_json::to_string(&[Expiry::At(UnixMs(5)), Expiry::Never]).unwrap(), "[5,null]");
        let read: [Expiry; 3] = serde_json::from_str("[5,null,18446744073709551615]").unwrap();
        assert_eq!(read, [Expiry::At(UnixMs(5)), Expiry::Never, Expiry::Never]);
    }
}
