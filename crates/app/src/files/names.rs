//! The files of a result, by their names in the API.

use sn17_splat::{Export, MeshFormat};

use crate::files::pictures::Picture;

/// One of the files of a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileKind {
    Picture(Picture),
    /// Its splats in a format.
    Splat(Export),
    Mesh(MeshFormat),
    /// Its source mesh, as stored or exported.
    SourceMesh(MeshFormat),
    /// A light copy of its source mesh.
    Preview,
}

impl FileKind {
    const ALL: [(&str, Self); 24] = [
        ("splat.v2.spz", Self::Splat(Export::SpzV2)),
        ("splat.v4.spz", Self::Splat(Export::SpzV4)),
        ("splat.glb", Self::Splat(Export::Glb)),
        ("splat.sog", Self::Splat(Export::Sog)),
        ("splat.ply", Self::Splat(Export::Ply)),
        ("splat.splat", Self::Splat(Export::Records)),
        ("splat.spz", Self::Splat(Export::Network)),
        ("unpacked.spz", Self::Splat(Export::Unpacked)),
        ("mesh.glb", Self::Mesh(MeshFormat::Glb)),
        ("mesh.obj", Self::Mesh(MeshFormat::Obj)),
        ("mesh.stl", Self::Mesh(MeshFormat::Stl)),
        ("mesh.3mf", Self::Mesh(MeshFormat::ThreeMf)),
        ("mesh.usdz", Self::Mesh(MeshFormat::Usdz)),
        ("mesh.zip", Self::Mesh(MeshFormat::ObjZip)),
        ("original.glb", Self::SourceMesh(MeshFormat::Glb)),
        ("original.obj", Self::SourceMesh(MeshFormat::Obj)),
        ("original.stl", Self::SourceMesh(MeshFormat::Stl)),
        ("original.3mf", Self::SourceMesh(MeshFormat::ThreeMf)),
        ("original.usdz", Self::SourceMesh(MeshFormat::Usdz)),
        ("original.zip", Self::SourceMesh(MeshFormat::ObjZip)),
        ("preview.glb", Self::Preview),
        ("front.png", Self::Picture(Picture::Front)),
        ("grid.png", Self::Picture(Picture::Grid)),
        ("turntable.webp", Self::Picture(Picture::Turntable)),
    ];

    /// The names and formats of the splat files that are converted on request.
    pub(crate) fn converted_splats() -> impl Iterator<Item = (&'static str, Export)> {
        Self::ALL.into_iter().filter_map(|(name, kind)| {
            let Self::Splat(format) = kind else { return None };
            (format != Export::Network).then_some((name, format))
        })
    }

    /// The file of this name.
    ///
    /// # Errors
    /// Says which files there are.
    pub fn named(name: &str) -> Result<Self, String> {
        let found = Self::ALL.into_iter().find_map(|(known, kind)| (known == name).then_some(kind));
        found.ok_or_else(|| {
            format!("a result has no such file; the files are {}", Self::ALL.map(|(name, _)| name).join(", "))
        })
    }
}
