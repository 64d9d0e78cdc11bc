//! The addresses of a result's mesh.

use serde::{Deserialize, Serialize};

/// The addresses of a result's closed mesh, of at most 50,000 triangles. The first request for each takes a few seconds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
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
}

impl Meshes {
    pub(super) fn in_folder(folder: &str) -> Self {
        let [glb, obj, stl, three_mf, usdz] =
            ["glb", "obj", "stl", "3mf", "usdz"].map(|ending| format!("{folder}/mesh.{ending}"));
        Self { glb, obj, stl, three_mf, usdz }
    }
}
