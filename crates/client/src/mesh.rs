//! Meshes on the command line: their options and formats.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use sn17_mesh::{Mesh, Options, TRIANGLES_DEFAULT, TRIANGLES_MIN};
use sn17_program::output::Output;
use sn17_splat::{MeshFormat, Splats};
use sn17_wire::v1::Warning;

use crate::warnings::{self, MESH_INCOMPLETE};

/// What a mesh is to be like.
#[derive(Clone, Copy, Debug, Default, PartialEq, clap::Args, serde::Deserialize)]
pub(crate) struct MeshArgs {
    /// The maximum number of triangles in the mesh, at least 100 [default: 50000].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(i64::from(TRIANGLES_MIN)..))]
    pub(crate) triangles: Option<u32>,
    /// Scale the mesh so that its longest side has this length in millimetres. The base of the mesh is then placed at
    /// the origin. STL, 3MF and USDZ meshes are scaled to 100 mm by default.
    #[arg(long, value_name = "MM", value_parser = millimetres)]
    pub(crate) size: Option<f32>,
    /// The origin (pivot point) of a GLB or OBJ mesh. `base` puts the origin at the bottom centre of the mesh. By
    /// default, the mesh has the same origin as the splats.
    #[arg(long)]
    pub(crate) origin: Option<Origin>,
}

#[derive(Clone, Copy, Debug, PartialEq, clap::ValueEnum, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Origin {
    /// The bottom centre, so that the mesh stands on the ground plane.
    Base,
}

/// A file to save, and what goes with it.
#[derive(Debug, Default)]
pub(crate) struct Files {
    pub(crate) main: Vec<u8>,
    /// An OBJ's material and texture.
    pub(crate) beside: Vec<(PathBuf, Vec<u8>)>,
    /// What the user should know.
    pub(crate) note: Option<String>,
    /// What this client has substituted or dropped.
    pub(crate) warnings: Vec<Warning>,
}

impl Files {
    pub(crate) fn write(&self, output: &Output) -> anyhow::Result<()> {
        for (path, bytes) in &self.beside {
            Output::File(path.clone()).write(bytes)?;
        }
        if let Some(note) = &self.note {
            eprintln!("{note}");
        }
        for warning in &self.warnings {
            eprintln!("{}", warnings::line(&warning.message));
        }
        output.write(&self.main)
    }
}

impl MeshArgs {
    pub(crate) fn options(self) -> Options {
        let mut options = Options::default().with_triangles_max(self.triangles.unwrap_or(TRIANGLES_DEFAULT));
        (options.size_mm, options.on_base) = (self.size, self.origin.is_some());
        options
    }
}

pub(crate) fn millimetres(text: &str) -> Result<f32, String> {
    let size = text
        .trim()
        .trim_end_matches("mm")
        .trim_end()
        .parse()
        .ok()
        .filter(|size| Options::SIZES_MM.contains(size));
    size.ok_or_else(|| {
        format!("give millimetres from {} to {}", Options::SIZES_MM.start(), Options::SIZES_MM.end())
    })
}

/// The format of a mesh by its file's ending. Standard output gets GLB.
pub(crate) fn mesh_format_of(file: Option<&Path>) -> anyhow::Result<MeshFormat> {
    let Some(file) = file else { return Ok(MeshFormat::Glb) };
    by_ending(file)
        .with_context(|| crate::extension::unsupported(file, ".glb, .obj, .stl, .3mf or .usdz for a mesh"))
}

pub(crate) fn by_ending(file: &Path) -> Option<MeshFormat> {
    MeshFormat::of_ending(file.extension()?.to_str()?)
}

/// The mesh of some splats as a file, and its triangles.
pub(crate) fn encode(
    splats: Splats,
    format: MeshFormat,
    options: Options,
    file: Option<&Path>,
) -> anyhow::Result<(Files, usize)> {
    let mesh = Mesh::for_format(splats, options, format).context("cannot make a mesh")?;
    let (main, beside) = match file.filter(|_| format == MeshFormat::Obj) {
        Some(file) => {
            // `robot.obj.jpg`, since `robot.jpg` may be the user's own. In an OBJ, a space or `#` would end the name.
            let stem = file
                .file_name()
                .unwrap_or_default()
                .to_string_lossy()
                .replace(|letter: char| letter.is_whitespace() || letter == '#', "_");
            let [(_, obj), beside @ ..] = mesh.obj_files(&stem)?;
            (
                obj,
                beside
                    .map(|(extension, bytes)| (file.with_file_name(format!("{stem}.{extension}")), bytes))
                    .into(),
            )
        }
        None => (mesh.encode(format)?, Vec::new()),
    };
    let warnings = Vec::from_iter(mesh.warning().map(|message| Warning::new(MESH_INCOMPLETE, message)));
    Ok((Files { main, beside, note: None, warnings }, mesh.triangle_count()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mesh_may_have_as_few_as_a_hundred_triangles() {
        let command = <MeshArgs as clap::Args>::augment_args(clap::Command::new("mesh"));
        let is_taken = |count| command.clone().try_get_matches_from(["mesh", "--triangles", count]).is_ok();
        assert_eq!(["99", "100"].map(is_taken), [false, true]);
    }

    #[test]
    fn a_size_is_in_millimetres_within_limits() {
        let sizes =
            ["1", "80 mm", "100000", "0.9", "1000001", "nan", "8cm"].map(|text| millimetres(text).ok());
        assert_eq!(sizes, [Some(1.0), Some(80.0), Some(100_000.0), None, None, None, None]);
    }
}
