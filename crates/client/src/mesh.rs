//! Meshes on the command line: their options and formats.

use std::path::Path;

use anyhow::Context as _;
use sn17_mesh::{Mesh, Options, SIZE_DEFAULT_MM, TRIANGLES_DEFAULT, TRIANGLES_MIN};
use sn17_splat::{MeshFormat, Splats};

/// From a grain of rice to a house.
const SIZES_MM: std::ops::RangeInclusive<f32> = 1.0..=100_000.0;

/// What a mesh is to be like.
#[derive(Clone, Copy, Debug, Default, PartialEq, clap::Args)]
pub(crate) struct MeshArgs {
    /// The most triangles that a mesh may have, from 100 [default: 50000].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(i64::from(TRIANGLES_MIN)..))]
    pub(crate) triangles: Option<u32>,
    /// The longest side of an STL, 3MF or USDZ, in millimetres [default: 100].
    #[arg(long, value_name = "MM", value_parser = millimetres)]
    pub(crate) size: Option<f32>,
}

impl MeshArgs {
    pub(crate) fn options(self, format: MeshFormat) -> anyhow::Result<Options> {
        anyhow::ensure!(
            self.size.is_none() || format.has_size(),
            "a .{} has the size of its splats: leave out --size, or write .stl, .3mf or .usdz",
            format.ending()
        );
        let options = Options::default().with_triangles_max(self.triangles.unwrap_or(TRIANGLES_DEFAULT));
        Ok(options.with_size_mm(self.size.unwrap_or(SIZE_DEFAULT_MM)))
    }
}

fn millimetres(text: &str) -> Result<f32, String> {
    let size =
        text.trim().trim_end_matches("mm").trim_end().parse().ok().filter(|size| SIZES_MM.contains(size));
    size.ok_or_else(|| format!("give millimetres from {} to {}", SIZES_MM.start(), SIZES_MM.end()))
}

/// The format of a mesh by its file's ending. Standard output gets GLB.
pub(crate) fn mesh_format_of(file: Option<&Path>) -> anyhow::Result<MeshFormat> {
    let Some(file) = file else { return Ok(MeshFormat::Glb) };
    by_ending(file).with_context(|| {
        format!(
            "the name {} says no format of meshes: end it in .glb, .obj, .stl, .3mf or .usdz",
            file.display()
        )
    })
}

pub(crate) fn by_ending(file: &Path) -> Option<MeshFormat> {
    MeshFormat::of_ending(file.extension()?.to_str()?)
}

/// The mesh of some splats as a file, and its triangles.
pub(crate) fn encode(
    splats: Splats,
    format: MeshFormat,
    options: Options,
) -> anyhow::Result<(Vec<u8>, usize)> {
    let mesh = Mesh::of(splats, options).context("cannot make a mesh")?;
    Ok((mesh.encode(format)?, mesh.triangle_count()))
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
            ["1", "80 mm", "100000", "0.9", "100001", "nan", "8cm"].map(|text| millimetres(text).ok());
        assert_eq!(sizes, [Some(1.0), Some(80.0), Some(100_000.0), None, None, None, None]);
    }
}
