//! Trains the layers that decide whether an object shows its text, and whether it is broken.

mod ridge;
mod samples;

use std::path::PathBuf;

use clap::Args;
use sn17_core::state::ModelSet;
use sn17_models::Choice;
use sn17_score::{PromptRef, dot, mean};

use super::fit::{Row, fit};
use super::workers::on_all_cores;
use super::write;
use crate::generated::kept;
use crate::objects;
use samples::Sample;

/// Both penalties were chosen by cross-validation, with all objects of a source in one fold.
const COSINE_PENALTY: f32 = 0.3;
const BROKEN_PENALTY: f32 = 1.0;
/// Up to this grade, an object is visibly broken.
const BROKEN_GRADE: f32 = 2.0;
/// Broken objects are a tenth of the samples.
const BROKEN_WEIGHT: f32 = 4.0;

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    /// A folder with `spz/NAME.spz` for each object of the lists.
    folder: PathBuf,
    /// The folder with the lists.
    #[arg(long, default_value = "crates/models/src/open/inputs")]
    inputs: PathBuf,
    /// Where to write the layers.
    #[arg(long, default_value = "crates/models/src/open/trained")]
    out: PathBuf,
    /// A folder that keeps what the networks have seen, so that a stopped run goes on. Empty it when the models change.
    #[arg(long, value_name = "DIR")]
    keep: Option<PathBuf>,
}

pub(crate) fn run(Arguments { folder, inputs, out, keep }: &Arguments) -> anyhow::Result<()> {
    let models = objects::models(&Choice::Set(ModelSet::Open))?;
    let samples = samples::collect(folder, inputs, &models, keep.as_deref())?;
    let intact: Vec<&Sample> = samples.iter().filter(|sample| sample.is_intact()).collect();
    write(&out.join("mean-view.json"), &mean(intact.iter().flat_map(|sample| sample.views())))?;

    let cosines = on_all_cores("texts", &models, &intact, |scorer, sample, _| {
        let embeddings: Vec<Vec<f32>> =
            kept::or_make(keep.as_deref(), &format!("{} texts", sample.name), || {
                sample.texts.iter().map(|(text, _)| Ok(scorer.embedding(PromptRef::Text(text))?)).collect()
            })?;
        let best = |text: &[f32]| sample.views().map(|view| dot(view, text)).fold(-1.0, f32::max);
        let rows =
            embeddings.into_iter().zip(&sample.texts).map(|(text, (_, weight))| (best(&text), *weight, text));
        Ok(rows.collect::<Vec<_>>())
    })?;
    let rows = cosines.iter().flatten().map(|&(label, weight, ref features)| Row { features, label, weight });
    write(&out.join("right-cosine.json"), &ridge::fit(&rows.collect::<Vec<_>>(), COSINE_PENALTY))?;

    let rows = samples.iter().filter_map(|sample| {
        let (label, weight) = match sample.grade {
            Some(grade) if grade <= BROKEN_GRADE => (1.0, BROKEN_WEIGHT),
            Some(_) if !sample.is_intact() => return None,
            Some(_) => (0.0, 1.0),
            // A modelled object is easier to tell from a broken one than a generated object is.
            None => (0.0, 0.5),
        };
        Some(Row { features: &sample.seen.features, label, weight })
    });
    write(&out.join("broken.json"), &fit(rows, BROKEN_PENALTY))?;
    println!("a change of the layers needs a new version of the open set");
    Ok(())
}
