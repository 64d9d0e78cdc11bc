//! Simplifies meshes with sn17, gltfpack and glTF-Transform, and compares the render error, file size, CPU time and memory.
//!
//! This is a program of its own because `sn17-bench` would need a release build of the whole server for it.
#![expect(clippy::print_stdout, reason = "the report is this program's output")]
#![expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "coordinates become pixel indices, where saturating is meant"
)]

mod contender;
mod model;
mod render;
mod report;

use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use clap::Parser;
use sn17_export::{Outcome, Request};
use sn17_splat::MeshFormat;
use sn17_teams::model::mesh_export::ExportOptions;

use contender::{Contender, Job};
use model::Model;
use render::Views;
use report::Row;

#[derive(Parser)]
enum Command {
    /// Run the comparison. This needs GNU time and Node.
    Compare {
        /// A folder in which `npm install gltfpack @gltf-transform/cli` has been run.
        #[arg(long)]
        peers: PathBuf,
        /// The budgets, as percentages of each mesh's triangles.
        #[arg(long, value_delimiter = ',', default_values_t = [50, 25, 10])]
        percent: Vec<usize>,
        /// Run only these contenders [default: all].
        #[arg(long, value_delimiter = ',')]
        only: Vec<Contender>,
        /// GLB files with PNG or JPEG textures.
        #[arg(required = true)]
        meshes: Vec<PathBuf>,
    },
    /// Export one file with sn17's pipeline. `compare` measures this command as a process, like the other contenders.
    Export {
        input: PathBuf,
        /// The extension selects the format.
        output: PathBuf,
        #[arg(long)]
        triangles: Option<u32>,
        #[arg(long)]
        texture_size: Option<u32>,
    },
}

fn main() -> anyhow::Result<()> {
    match Command::parse() {
        Command::Compare { peers, percent, only, meshes } => {
            let contenders = if only.is_empty() { Contender::ALL.to_vec() } else { only };
            compare(&peers, &percent, &contenders, &meshes)
        }
        Command::Export { input, output, triangles, texture_size } => {
            export(&input, &output, ExportOptions { triangles, texture_size, ..ExportOptions::default() })
        }
    }
}

fn export(input: &Path, output: &Path, options: ExportOptions) -> anyhow::Result<()> {
    let source = std::fs::read(input)?;
    let format = output.extension().and_then(|extension| MeshFormat::of_ending(extension.to_str()?));
    let request = Request { format: format.context("unknown extension")?, options, obj_name: None };
    let file = match sn17_export::from_source(&source, request)? {
        Outcome::Unchanged => source,
        Outcome::Exported(export) => export.file,
        Outcome::NeedsRebuild(rebuild) => bail!("the mesh would be rebuilt from splats: {rebuild:?}"),
    };
    Ok(std::fs::write(output, file)?)
}

fn compare(
    peers: &Path,
    percents: &[usize],
    contenders: &[Contender],
    meshes: &[PathBuf],
) -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let output = folder.path().join("simplified.glb");
    let mut rows = Vec::new();
    println!("{}", report::HEADER);
    for input in meshes {
        let source = Model::read(input).with_context(|| format!("cannot read {}", input.display()))?;
        let frame = source.bounds();
        let source_views = Views::of(&source, frame);
        for &percent in percents {
            let budget = (source.triangles.len() * percent / 100).max(100);
            let job = Job { peers, input, output: &output, source_triangles: source.triangles.len(), budget };
            for &contender in contenders {
                let (usage, simplified) = contender.run(job)?;
                let row = Row {
                    mesh: input.file_stem().unwrap_or_default().to_string_lossy().into_owned(),
                    percent,
                    budget,
                    contender,
                    triangles: simplified.triangles.len(),
                    error: Views::of(&simplified, frame).difference(&source_views),
                    bytes: output.metadata()?.len(),
                    usage,
                };
                println!("{row}");
                rows.push(row);
            }
        }
    }
    println!("\n{}", report::summary(&rows));
    Ok(())
}
