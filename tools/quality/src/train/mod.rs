//! Trains the open set's layers: for the quality of views, and for the subjects of texts and pictures.

pub(crate) mod acceptance;
mod fit;
mod pictures;
mod samples;
mod texts;
pub(crate) mod tricks;
mod views;
mod workers;

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::{Args, ValueEnum};
use sn17_core::state::ModelSet;
use sn17_models::Choice;
use sn17_specimens::Split;

use crate::inputs::Inputs;
use crate::objects;

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    /// A folder of splats, of cut-out photographs as PNG, and with photographs of places in `backgrounds`. The more different and
    /// the more real they are, the better.
    splats: PathBuf,
    /// A JSON file that lists the objects that are `detailed`, `soft` or `held_out`. Without it, all count as detailed.
    #[arg(long)]
    prompts: Option<PathBuf>,
    /// Where to write the layers for views. The others go beside them.
    #[arg(long, default_value = "crates/models/src/open/trained/views.json")]
    out: PathBuf,
    /// A file that keeps what the network has seen, so that the next run looks only at new objects.
    #[arg(long)]
    seen: Option<PathBuf>,
    /// The layers to train.
    #[arg(long, value_delimiter = ',', default_value = "views")]
    layers: Vec<Layers>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Layers {
    Views,
    Texts,
    Pictures,
}

pub(crate) fn run(Arguments { splats, prompts, out, seen, layers }: &Arguments) -> anyhow::Result<()> {
    let inputs = prompts.as_deref().map(Inputs::read).transpose()?.unwrap_or_default();
    let models = objects::models(&Choice::Set(ModelSet::Open))?;
    let (mut solid, photos) = (objects::read(splats)?, objects::photos(splats)?);
    solid.retain(|object| inputs.is_in(Split::Training, &object.name));
    for layers in layers {
        match layers {
            Layers::Views => {
                let known = match seen.as_ref().filter(|file| file.exists()) {
                    Some(file) => serde_json::from_slice(&fs::read(file)?).with_context(|| {
                        format!("cannot read {}; delete it if an earlier release wrote it", file.display())
                    })?,
                    None => Vec::new(),
                };
                let samples = samples::collect(&solid, &photos, &inputs, &models, known)?;
                seen.as_ref().map(|file| write(file, &samples)).transpose()?;
                write(out, &views::train(&samples))?;
            }
            Layers::Texts => write(&out.with_file_name("texts.json"), &texts::train(&models)?)?,
            Layers::Pictures => {
                let backgrounds = objects::backgrounds(splats, Split::Training)?;
                write(
                    &out.with_file_name("pictures.json"),
                    &pictures::train(&solid, &photos, &backgrounds, &models)?,
                )?;
            }
        }
    }
    println!("a change of the layers needs a new version of the open set");
    Ok(())
}

pub(crate) fn write(file: &Path, content: &impl serde::Serialize) -> anyhow::Result<()> {
    fs::write(file, serde_json::to_string(content)? + "\n")
        .with_context(|| format!("cannot write {}", file.display()))?;
    println!("wrote {}", file.display());
    Ok(())
}
