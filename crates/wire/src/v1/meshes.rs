//! The addresses of a result's mesh.

use serde::{Deserialize, Serialize};

/// The URLs of a result's closed mesh, which has at most 50,000 triangles. The first request for each takes a few seconds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Meshes {
    /// Binary glTF with a texture, for Blender and engines.
    pub glb: String,
    /// OBJ with colours at its vertices.
    pub obj: String,
    /// STL for printers, 100 mm long.
    pub stl: String,
    /// 3MF for printers, 100 mm long.
    #[serde(rename = "3mf")]
    pub three_mf: String,
    /// USDZ with a texture, for AR.
    pub usdz: String,
    /// A ZIP archive of an OBJ with its material and texture.
    #[serde(default)]
    pub zip: String,
}

/// The source mesh that a result's generator returned, with its materials.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Original {
    /// The URL of the GLB file.
    pub glb: String,
    /// The file's size in bytes.
    pub bytes: u64,
    /// False while the mesh is being uploaded and checked. The mesh may still be rejected then.
    pub ready: bool,
}

impl Original {
    /// That of the result with this number, of the task at this address.
    pub fn new(task_url: &str, number: usize, bytes: u64, ready: bool) -> Self {
        Self { glb: format!("{task_url}/results/{number}/original.glb"), bytes, ready }
    }

    /// The same for the refused result of the task's miner with this number.
    pub fn of_refused(task_url: &str, number: usize, bytes: u64, ready: bool) -> Self {
        Self { glb: format!("{task_url}/refused/{number}/original.glb"), bytes, ready }
    }
}

impl Meshes {
    pub(super) fn in_folder(folder: &str) -> Self {
        let [glb, obj, stl, three_mf, usdz, zip] =
            ["glb", "obj", "stl", "3mf", "usdz", "zip"].map(|ending| format!("{folder}/mesh.{ending}"));
        Self { glb, obj, stl, three_mf, usdz, zip }
    }
}
