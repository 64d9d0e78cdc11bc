//! Meshes on the command line: their options and formats.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::ValueEnum as _;
use clap::builder::{EnumValueParser, PossibleValue, PossibleValuesParser, TypedValueParser};
use sn17_export::mesh::Options;
use sn17_lists::measures;
use sn17_program::output::Output;
use sn17_splat::MeshFormat;
use sn17_teams::model::mesh_export::{self, ExportOptions, Scale, TEXTURE_SIZES, TRIANGLES, TextureFormat};
use sn17_wire::v1::Warning;

use crate::warnings;

/// What a mesh is to be like.
#[derive(Clone, Copy, Debug, Default, PartialEq, clap::Args, serde::Deserialize)]
pub(crate) struct MeshArgs {
    /// The maximum number of triangles in the mesh, such as `5000` or `5k`, and at least 100. By default, a source mesh
    /// keeps all its triangles, and a mesh that is rebuilt from splats has 50000.
    #[arg(long, value_name = "N", value_parser = triangles)]
    pub(crate) triangles: Option<u32>,
    /// Scale the mesh so that its longest side has this length, in millimetres or with a unit such as `40cm`. STL, 3MF
    /// and USDZ meshes are scaled to 100 mm by default.
    #[arg(long, value_name = "MM", value_parser = length_with_warning)]
    pub(crate) size: Option<f32>,
    /// Scale the mesh to this height, in millimetres or with a unit such as `1.8m`.
    #[arg(long, value_name = "MM", value_parser = length_with_warning, conflicts_with = "size")]
    pub(crate) height: Option<f32>,
    /// The origin (pivot point) of the mesh. The default is `base` for a scaled mesh, and `source` otherwise.
    #[arg(long, alias = "pivot", value_parser = OriginParser)]
    pub(crate) origin: Option<Origin>,
    /// Scale textures down so that no side is longer than this many pixels, from 16 to 8192.
    #[arg(long, value_name = "PX", value_parser = texture_sizes())]
    pub(crate) texture_size: Option<u32>,
    /// The image format of the textures. `auto` keeps PNG and JPEG textures, and converts other textures to PNG. With
    /// `jpeg`, a texture whose transparency is used stays PNG. `keep` is like `auto`, but a GLB file also keeps its
    /// WebP textures [default: auto].
    #[arg(long, value_name = "FORMAT", value_parser = texture_formats())]
    pub(crate) texture_format: Option<TextureFormat>,
    /// Rebuild a watertight mesh from splats, even if there is a source mesh. The rebuilt mesh has no separate parts,
    /// rig or PBR maps.
    #[arg(long)]
    #[serde(default)]
    pub(crate) rebuild: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, clap::ValueEnum, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Origin {
    /// The bottom centre, so that the mesh stands on the ground plane.
    Base,
    /// The centre of the bounding box.
    #[value(alias = "centre")]
    #[serde(alias = "centre")]
    Center,
    /// The origin that the generator or the input file has set.
    Source,
}

impl From<mesh_export::Origin> for Origin {
    fn from(origin: mesh_export::Origin) -> Self {
        match origin {
            mesh_export::Origin::Base => Self::Base,
            mesh_export::Origin::Center => Self::Center,
            mesh_export::Origin::Source => Self::Source,
        }
    }
}

/// Accepts every word that a list's cell accepts, but offers only the usual names in the help and in errors.
#[derive(Clone, Copy, Debug)]
struct OriginParser;

impl TypedValueParser for OriginParser {
    type Value = Origin;

    fn parse_ref(
        &self,
        command: &clap::Command,
        argument: Option<&clap::Arg>,
        value: &OsStr,
    ) -> Result<Origin, clap::Error> {
        match value.to_str().map(str::trim).and_then(measures::read_origin) {
            Some(origin) => Ok(origin.into()),
            None => EnumValueParser::<Origin>::new().parse_ref(command, argument, value),
        }
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new(Origin::value_variants().iter().filter_map(Origin::to_possible_value)))
    }
}

/// A file to save, and what goes with it.
#[derive(Debug, Default)]
pub(crate) struct Files {
    pub(crate) main: Vec<u8>,
    /// Whether `main` is the source mesh, byte for byte.
    pub(crate) is_source: bool,
    /// Zero for splats and for an unchanged source mesh.
    pub(crate) triangles: usize,
    /// An OBJ's materials and textures.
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
    pub(crate) fn options(self) -> ExportOptions {
        ExportOptions {
            // A larger budget is accepted, and means the largest.
            triangles: self.triangles.map(|budget| budget.min(*TRIANGLES.end())),
            scale: self.size.map(Scale::LongestSide).or(self.height.map(Scale::Height)),
            origin: self.origin.map(|origin| match origin {
                Origin::Base => mesh_export::Origin::Base,
                Origin::Center => mesh_export::Origin::Center,
                Origin::Source => mesh_export::Origin::Source,
            }),
            texture_size: self.texture_size,
            texture_format: self.texture_format.unwrap_or_default(),
            rebuild: self.rebuild,
        }
    }

    /// Identifies the options in a list's journal. The text must stay stable, or saved files would count as outdated.
    pub(crate) fn description(self) -> String {
        let Self { triangles, size, height, origin, texture_size, texture_format, rebuild } = self;
        let other_origin = self.options().origin.filter(|origin| *origin != mesh_export::Origin::Base);
        let texture_format = texture_format.filter(|format| *format != TextureFormat::Auto);
        let mut parts = vec![serde_json::json!([triangles, size, origin == Some(Origin::Base)]).to_string()];
        parts.extend(height.map(|height| format!("height={height}")));
        parts.extend(other_origin.map(|origin| format!("origin={}", origin.name())));
        parts.extend(texture_size.map(|side| format!("texture_size={side}")));
        parts.extend(texture_format.map(|format| format!("texture_format={}", format.name())));
        parts.extend(rebuild.then(|| "rebuild".to_owned()));
        parts.join(" ")
    }
}

fn texture_sizes() -> impl TypedValueParser<Value = u32> {
    clap::value_parser!(u32).range(i64::from(*TEXTURE_SIZES.start())..=i64::from(*TEXTURE_SIZES.end()))
}

fn texture_formats() -> impl TypedValueParser<Value = TextureFormat> {
    let jpeg = PossibleValue::new("jpeg").alias("jpg");
    PossibleValuesParser::new(["auto".into(), "png".into(), jpeg, "keep".into()])
        .try_map(|name| name.parse::<TextureFormat>())
}

/// A plain number may exceed the largest budget of a cell.
fn triangles(text: &str) -> Result<u32, String> {
    let plain = text.parse().ok().filter(|budget| budget >= TRIANGLES.start());
    plain.or_else(|| measures::read_triangles(text.trim())).ok_or_else(|| {
        format!("give a number from {} to {}, such as `5000` or `5k`", TRIANGLES.start(), TRIANGLES.end())
    })
}

fn length_with_warning(text: &str) -> Result<f32, String> {
    let length = millimetres(text)?;
    if measures::lacks_unit(text.trim(), length) {
        eprintln!("warning: {length} is read as millimetres; for metres, write {length}m");
    }
    Ok(length)
}

/// A plain number is read as millimetres, although a cell rejects `1.250` and `1e3`.
pub(crate) fn millimetres(text: &str) -> Result<f32, String> {
    let plain = text
        .trim()
        .trim_end_matches("mm")
        .trim_end()
        .parse()
        .ok()
        .filter(|size| Options::SIZES_MM.contains(size));
    plain.or_else(|| measures::read_millimetres(text.trim())).ok_or_else(|| {
        format!(
            "give a length from {} to {} mm, such as `400`, `40cm` or `0.4m`",
            Options::SIZES_MM.start(),
            Options::SIZES_MM.end()
        )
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

#[cfg(test)]
mod tests {
    use clap::{Args as _, FromArgMatches as _};

    use super::*;

    fn parsed(line: &str) -> Option<MeshArgs> {
        let command = MeshArgs::augment_args(clap::Command::new("mesh").no_binary_name(true));
        MeshArgs::from_arg_matches(&command.try_get_matches_from(line.split_whitespace()).ok()?).ok()
    }

    #[test]
    fn options_are_checked_at_their_limits() {
        for (accepted, rejected) in [
            ("--triangles 100", "--triangles 99"),
            ("--texture-size 16", "--texture-size 15"),
            ("--texture-size 8192", "--texture-size 8193"),
            ("--texture-format jpg", "--texture-format webp"),
            ("--texture-format keep", "--texture-format source"),
            ("--height 5", "--height 5 --size 5"),
        ] {
            assert!(parsed(accepted).is_some() && parsed(rejected).is_none(), "{accepted}, {rejected}");
        }
        assert_eq!(parsed("--triangles 4000000000").unwrap().options().triangles, Some(10_000_000));
    }

    #[test]
    fn released_options_keep_their_description_and_new_options_have_their_own() {
        for (line, description) in [
            ("", "[null,null,false]"),
            ("--triangles 20000000 --size 80 --origin base", "[20000000,80.0,true]"),
            ("--texture-format auto", "[null,null,false]"),
            ("--height 80 --origin center", "[null,null,false] height=80 origin=center"),
            (
                "--texture-size 512 --texture-format png --rebuild",
                "[null,null,false] texture_size=512 texture_format=png rebuild",
            ),
        ] {
            assert_eq!(parsed(line).unwrap().description(), description);
        }
    }

    #[test]
    fn flags_accept_what_cells_accept() {
        for (line, plain) in [
            ("--triangles 5k --size 40cm --origin Bottom", "--triangles 5000 --size 400 --origin base"),
            (
                "--triangles 5,000 --height 1,8m --origin middle",
                "--triangles 5000 --height 1800 --origin centre",
            ),
            ("--triangles +5000 --size 1.250", "--triangles 5000 --size 1.25"),
            ("--pivot base", "--origin base"),
            ("--size 1e3 --origin original", "--size 1,000 --origin source"),
        ] {
            assert_eq!(parsed(line).unwrap(), parsed(plain).unwrap(), "{line}");
        }
        assert_eq!(millimetres(" 40 cm"), Ok(400.0));
        for line in ["--triangles 0.05k", "--triangles 2-5k", "--height 1001m", "--origin top"] {
            assert_eq!(parsed(line), None, "{line}");
        }
    }

    #[test]
    fn the_help_offers_the_usual_origins() {
        let names: Vec<_> =
            OriginParser.possible_values().unwrap().map(|value| value.get_name().to_owned()).collect();
        assert_eq!(names, ["base", "center", "source"]);
    }

    #[test]
    fn a_size_is_in_millimetres_within_limits() {
        let sizes =
            ["1", "80 mm", "100000", "0.9", "1000001", "nan", "8kg"].map(|text| millimetres(text).ok());
        assert_eq!(sizes, [Some(1.0), Some(80.0), Some(100_000.0), None, None, None, None]);
    }
}
