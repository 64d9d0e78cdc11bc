//! `sn17 spz`: describes splat files, converts them between formats, and makes meshes of them.

mod to_mesh;

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::ValueHint;
use sn17_import::Up;
use sn17_program::output::Output;
use sn17_program::terminal::print;
use sn17_splat::{Container, Export, Format, Imported, Info, Normals, Splats, inspect, write_ply};

use crate::export::MeshFile;
use crate::mesh::{self, MeshArgs};

/// Bytes of a file that are enough for its header, whatever its format.
const HEADER_BYTES: u64 = 256 << 10;

/// Arguments of `sn17 spz`.
#[derive(Debug, clap::Args)]
pub struct SpzArgs {
    #[command(subcommand)]
    command: SpzCommand,
}

#[derive(Debug, clap::Subcommand)]
enum SpzCommand {
    /// Print a splat file's format and size.
    Info {
        /// The splat file to inspect.
        file: PathBuf,
        /// Print the report as JSON.
        #[arg(long)]
        json: bool,
    },
    /// Convert a splat file to another splat format.
    Convert {
        /// A splat file (PLY, SPZ, .splat, .ksplat, .sog, glTF) or mesh (GLB, glTF, OBJ, PLY).
        input: PathBuf,
        /// The file to write, or `-` for standard output.
        #[arg(value_parser = Output::parser(), value_hint = ValueHint::FilePath)]
        output: Output,
        /// The output format. `network` is the SPZ variant that miners submit. `v2`, `v3` and `v4` are versions of
        /// Niantic's standard SPZ format. By default, the file extension selects the format, and .spz selects `v2`. A .glb
        /// file requires `--to glb`, because that extension otherwise means a mesh.
        #[arg(long)]
        to: Option<Target>,
        /// Rotate the object 180° around the x axis. Most PLY scans need this rotation: their y axis points down, while
        /// Niantic's SPZ format has y pointing up.
        #[arg(long)]
        upside_down: bool,
        /// The up axis of the input file: y, -y, z, -z, x or -x [default: the file format's convention].
        #[arg(long, value_name = "AXIS", allow_hyphen_values = true, conflicts_with = "upside_down")]
        up: Option<Up>,
    },
    /// Export a mesh, or convert splats to a watertight, coloured mesh, for Blender, games, 3D printing or AR.
    Mesh {
        /// A splat file (PLY, SPZ, .splat, .ksplat, .sog, glTF) or mesh (GLB, glTF, OBJ, PLY).
        input: PathBuf,
        /// The mesh file to write: .glb, .obj, .stl, .3mf or .usdz. Use `-` to write a GLB to standard output.
        #[arg(value_parser = Output::parser(), value_hint = ValueHint::FilePath)]
        output: Output,
        #[command(flatten)]
        shape: MeshArgs,
        /// Rotate the object 180° around the x axis. Most PLY scans need this rotation, because their y axis points
        /// down.
        #[arg(long)]
        upside_down: bool,
        /// The up axis of the input file: y, -y, z, -z, x or -x [default: the file format's convention].
        #[arg(long, value_name = "AXIS", allow_hyphen_values = true, conflicts_with = "upside_down")]
        up: Option<Up>,
    },
}

/// The formats by their names on the command line.
#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub(crate) enum Target {
    /// SPZ version 2 with zstd compression, the format that miners submit.
    Network,
    /// Niantic's SPZ version 2 with gzip compression, which most engines read.
    V2,
    /// Niantic's SPZ version 3 with gzip compression.
    V3,
    /// Niantic's SPZ version 4.
    V4,
    /// Binary glTF with the Khronos extension for Gaussian splats.
    Glb,
    /// SOG, bundled as a single archive.
    Sog,
    /// The .splat format for simple web viewers, with 32 bytes per splat.
    Splat,
    /// Binary PLY.
    Ply,
}

/// The format that is named, or else the one of the file's ending.
pub(crate) fn format_of(named: Option<Target>, file: &Path) -> anyhow::Result<Export> {
    Ok(match named {
        Some(Target::Network) => Export::Network,
        Some(Target::V2) => Export::SpzV2,
        Some(Target::V3) => Export::SpzV3,
        Some(Target::V4) => Export::SpzV4,
        Some(Target::Glb) => Export::Glb,
        Some(Target::Sog) => Export::Sog,
        Some(Target::Splat) => Export::Records,
        Some(Target::Ply) => Export::Ply,
        None => {
            let format = file.extension().and_then(|ending| Export::of_ending(ending.to_str()?));
            anyhow::ensure!(
                format != Some(Export::Glb),
                "{}: .glb means a mesh, so add `--to glb` for a GLB file of splats",
                file.display()
            );
            format.with_context(|| {
                crate::extension::unsupported(file, ".spz, .sog, .splat or .ply for splats")
            })?
        }
    })
}

/// Runs `sn17 spz`.
///
/// # Errors
///
/// A file cannot be read, is no splat, or cannot be written; the message says what to do next.
pub fn run(args: &SpzArgs) -> anyhow::Result<()> {
    if let SpzCommand::Convert { input, output, .. } | SpzCommand::Mesh { input, output, .. } = &args.command
    {
        output.check(Some(input))?;
    }
    match &args.command {
        SpzCommand::Info { file, json } => info(file, *json),
        SpzCommand::Convert { input, output, to, upside_down, up } => {
            anyhow::ensure!(
                to.is_some() || output.file().is_some(),
                "name the format for standard output with --to"
            );
            let format = format_of(*to, output.file().unwrap_or(Path::new("")))
                .map_err(|error| anyhow::anyhow!("{error}; `sn17 spz mesh` writes meshes"))?;
            write_as(&read_turned(input, *upside_down, *up)?, format, output)
        }
        SpzCommand::Mesh { input, output, shape, upside_down, up } => {
            let format = mesh::mesh_format_of(output.file())?;
            let mesh = MeshFile { format, shape: *shape, path: output.file() };
            let files = to_mesh::export(input, mesh, *upside_down, *up)?;
            files.write(output)?;
            output.say(&format!("{output}: {} triangles, {} bytes", files.triangles, files.main.len()))
        }
    }
}

fn read_turned(input: &Path, is_upside_down: bool, up: Option<Up>) -> anyhow::Result<Splats> {
    let mut splats = sn17_import::read_upright_and_tell(input, up)?.splats;
    if is_upside_down {
        splats.turn_upside_down();
    }
    Ok(splats)
}

fn info(path: &Path, json: bool) -> anyhow::Result<()> {
    if path.is_dir() {
        return dialect(path, json);
    }
    let mut start = Vec::new();
    let file = open(path)?;
    let file_bytes = file.metadata().with_context(|| format!("cannot stat {}", path.display()))?.len();
    file.take(HEADER_BYTES)
        .read_to_end(&mut start)
        .with_context(|| format!("cannot read {}", path.display()))?;
    let Ok(info) = inspect(&start) else { return dialect(path, json) };
    let text = if json { info_json(&info, file_bytes) } else { info_text(&info, file_bytes) };
    print(&(text + "\n"))
}

fn info_json(info: &Info, file_bytes: u64) -> String {
    serde_json::json!({
        "format": name(info.format),
        "version": info.version,
        "splats": info.splats,
        "sh_degree": info.sh_degree,
        "fractional_bits": info.fractional_bits,
        "flags": info.flags,
        "antialiased": info.antialiased,
        "file_bytes": file_bytes,
        "packed_bytes": info.packed_bytes,
        "decoded_bytes": info.decoded_bytes,
    })
    .to_string()
}

fn info_text(info: &Info, file_bytes: u64) -> String {
    let mut lines = vec![format!("format      {}", describe(info.format))];
    if info.format != Format::Ply {
        lines.push(format!("version     {}, {} fractional bits", info.version, info.fractional_bits));
    }
    lines.push(format!("splats      {}", info.splats));
    lines.push(format!("harmonics   degree {}", info.sh_degree));
    lines.push(format!("antialiased {}", if info.antialiased { "yes" } else { "no" }));
    lines.push(format!(
        "bytes       {file_bytes} in the file, {} packed, {} decoded",
        info.packed_bytes, info.decoded_bytes
    ));
    lines.join("\n")
}

/// The format's name in JSON. `ply` and `network` are also values of `convert --to`.
fn name(format: Format) -> &'static str {
    match format {
        Format::Ply => "ply",
        Format::Spz(Container::Network) => "network",
        Format::Spz(Container::Gzip) => "gzip",
        Format::Spz(Container::Streams) => "ngsp",
    }
}

fn describe(format: Format) -> &'static str {
    match format {
        Format::Ply => "binary PLY",
        Format::Spz(Container::Network) => "SPZ as the network submits it (zstd, compression 2)",
        Format::Spz(Container::Gzip) => "SPZ by Niantic (gzip)",
        Format::Spz(Container::Streams) => "SPZ version 4 by Niantic (one zstd frame per array)",
    }
}

/// Describes a file whose header says too little, or is one of another tool: it is read whole.
fn dialect(path: &Path, json: bool) -> anyhow::Result<()> {
    let Imported { splats, dialect, left_out, .. } = sn17_import::read_and_tell(path)?;
    let text = if json {
        serde_json::json!({
            "format": dialect.to_string(),
            "splats": splats.len(),
            "sh_degree": splats.sh_degree,
            "left_out": left_out.count(),
            "decoded_bytes": splats.decoded_bytes(),
        })
        .to_string()
    } else {
        format!(
            "format      {dialect}\nsplats      {}\nharmonics   degree {}",
            splats.len(),
            splats.sh_degree
        )
    };
    print(&(text + "\n"))
}

fn open(path: &Path) -> anyhow::Result<File> {
    File::open(path).with_context(|| format!("cannot open {}; check the path", path.display()))
}

fn write_as(splats: &Splats, format: Export, output: &Output) -> anyhow::Result<()> {
    if format.drops_harmonics(splats.sh_degree) {
        eprintln!("{output}: view-dependent colours are left out; `--to v3` and `--to ply` keep them");
    }
    if format != Export::Ply {
        let bytes = format
            .encode(splats)
            .context("cannot encode in this format; `--to v3` or `--to ply` may still hold this splat")?;
        output.write(&bytes)?;
        return report(splats, output, bytes.len() as u64);
    }
    // The largest format is not held in memory.
    let file = output.create()?;
    write_ply(splats, Normals::Omit, &file).map_err(|error| output.failure(error.into()))?;
    report(splats, output, file.metadata().map(|metadata| metadata.len()).unwrap_or_default())
}

fn report(splats: &Splats, output: &Output, bytes: u64) -> anyhow::Result<()> {
    let Some(file) = output.file() else { return Ok(()) };
    print(&format!("{}: {} splats, {bytes} bytes\n", file.display(), splats.len()))
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum as _;
    use sn17_splat::procedural::{Quality, object};

    use super::*;

    #[test]
    fn every_format_is_read_back_as_it_was_written() {
        let folder = tempfile::tempdir().unwrap();
        let mut made = object("a red robot", Quality::Noisy, 1);
        // `.splat` holds no colour beyond black and white.
        made.colors.as_flattened_mut().iter_mut().for_each(|color| *color = color.clamp(-1.7, 1.7));
        made.sh_degree = 2;
        made.sh = (0..23_u8).cycle().take(24 * made.len()).map(|step| f32::from(step) / 16.0 - 0.7).collect();
        for target in Target::value_variants() {
            let format = format_of(Some(*target), Path::new("")).unwrap();
            let file = folder.path().join("robot").with_extension(format.ending());
            std::fs::write(&file, format.encode(&made).unwrap()).unwrap();
            let read = sn17_import::read_and_tell(&file).unwrap().splats;
            let close = |read: &[f32], made: &[f32], within: f32| {
                // A `.splat` file has an order of its own.
                let [read, made] = [read, made].map(|values| {
                    let mut values = values.to_vec();
                    if format.ending() == "splat" {
                        values.sort_by(f32::total_cmp);
                    }
                    values
                });
                let off = read.iter().zip(&made).map(|(read, made)| (read - made).abs()).fold(0.0, f32::max);
                assert!(read.len() == made.len() && off <= within, "{target:?}: {off} is above {within}");
            };
            close(read.positions.as_flattened(), made.positions.as_flattened(), 0.000_2);
            close(read.scales.as_flattened(), made.scales.as_flattened(), 0.04);
            close(read.colors.as_flattened(), made.colors.as_flattened(), 0.02);
            close(&read.sh, if format.drops_harmonics(2) { &[] } else { &made.sh }, 0.07);
        }
    }

    #[test]
    fn the_ending_names_the_standard_format() {
        let format = |name| format_of(None, Path::new(name)).ok();
        assert_eq!(["a.spz", "a.GLB", "a.obj", "a"].map(format), [Some(Export::SpzV2), None, None, None]);
    }
}
