//! The formats of a splat's mesh. `sn17-export` writes them; hosts that do not compile it only name them.

/// A file format of meshes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum MeshFormat {
    /// Binary glTF with a texture, for engines and Blender.
    Glb,
    /// Wavefront OBJ with colours at its vertices.
    Obj,
    /// Binary STL, for printers.
    Stl,
    /// 3MF, for printers.
    ThreeMf,
    /// USDZ with a texture, for AR.
    Usdz,
    /// A ZIP archive of an OBJ with its material and texture.
    ObjZip,
}

impl MeshFormat {
    /// Every format.
    pub const ALL: &[Self] = &[Self::Glb, Self::Obj, Self::Stl, Self::ThreeMf, Self::Usdz, Self::ObjZip];

    /// The ending of its files, without the dot.
    pub const fn ending(self) -> &'static str {
        match self {
            Self::Glb => "glb",
            Self::Obj => "obj",
            Self::Stl => "stl",
            Self::ThreeMf => "3mf",
            Self::Usdz => "usdz",
            Self::ObjZip => "zip",
        }
    }

    /// The format of files with this ending, in either case.
    pub fn of_ending(ending: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|format| format.ending().eq_ignore_ascii_case(ending))
    }

    /// Its media type.
    pub const fn media_type(self) -> &'static str {
        match self {
            Self::Glb => "model/gltf-binary",
            Self::Obj => "model/obj",
            Self::Stl => "model/stl",
            Self::ThreeMf => "model/3mf",
            Self::Usdz => "model/vnd.usdz+zip",
            Self::ObjZip => "application/zip",
        }
    }

    /// Whether the object always has a real size in it, and stands on its base. In the others it is where the splats are by default.
    pub const fn has_size(self) -> bool {
        matches!(self, Self::Stl | Self::ThreeMf | Self::Usdz)
    }
}
