//! Measures the offset with which the merged graph of `DINOv2` gives the features of the full graph, in the mean.

use std::fs;
use std::iter::zip;
use std::num::NonZero;
use std::path::PathBuf;

use anyhow::Context as _;
use clap::Args;
use sn17_models::Choice;
use sn17_models::open::Edition;
use sn17_render::{CpuRenderer, Framed, Look, RenderBudget, Renderer as _, Views, WHITE};
use sn17_score::manifest::Role;
use sn17_score::subject::FEATURES;
use sn17_score::{Frames, Scorer, ScorerOptions, VIEW_SIZE_PX, mean};
use sn17_specimens::Split;

use crate::damage::subjects::Subjects;
use crate::{objects, train};

/// A mean needs few objects, so only one of so many is used.
const STEP: usize = 2;

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    subjects: Subjects,
    /// The offset with which `open-6` was made. The remaining difference is added to this file.
    #[arg(long, default_value = "crates/models/src/open/trained/offset.json")]
    out: PathBuf,
}

pub(crate) fn run(Arguments { subjects, out }: &Arguments) -> anyhow::Result<()> {
    let read = || anyhow::Ok(serde_json::from_slice(&fs::read(out)?)?);
    let known: Vec<f32> = read().with_context(|| format!("cannot read {}", out.display()))?;
    let (mut full, mut merged) = (scorer(Edition::Five)?, scorer(Edition::Six)?);
    let mut differences = Vec::new();
    for subject in subjects.of_split(Split::Training)?.iter().step_by(STEP) {
        eprintln!("{}", subject.name);
        let framed = Framed::new(&subject.splats)?;
        let mut views =
            CpuRenderer.views(&framed.scene, &framed.own_views(), WHITE, &RenderBudget::default())?;
        views.make_pale_visible(&Look::of(&views));
        let (wanted, found) = (features(&mut full, &views)?, features(&mut merged, &views)?);
        differences.extend(zip(wanted, found).map(|(wanted, found)| wanted - found));
    }
    let offset: Vec<f32> =
        zip(&known, mean(differences.chunks(known.len()))).map(|(known, rest)| known + rest).collect();
    train::write(out, &offset)
}

fn scorer(edition: Edition) -> anyhow::Result<Scorer> {
    let options = ScorerOptions { intra_threads: NonZero::<usize>::MIN, ..ScorerOptions::default() };
    Ok(Scorer::load(&objects::models(&Choice::Open(edition))?, &options)?)
}

/// The features of all views in one list.
fn features(scorer: &mut Scorer, views: &Views) -> anyhow::Result<Vec<f32>> {
    let frames = Frames::new(&views.pixels, views.len(), [VIEW_SIZE_PX; 2], scorer.provider())?;
    Ok(scorer.model(Role::Iqa)?.of_frames_with(&[Role::Iqa], &frames, &[FEATURES])?.remove(1))
}
