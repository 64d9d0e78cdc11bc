//! The training objects, with their right texts and with what the networks see in them.

use std::fs;
use std::path::Path;

use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use sn17_render::{CpuRenderer, Framed, RenderBudget, Renderer as _, WHITE};
use sn17_score::manifest::Role;
use sn17_score::subject::FEATURES;
use sn17_score::tricks::Sight;
use sn17_score::{Frames, Scorer, VIEW_SIZE_PX, mean};
use sn17_specimens::Split;
use sn17_splat::procedural::{self, Quality};
use sn17_splat::{Limits, Splats};

use crate::generated::corpus::{ACCEPTABLE, entries_of};
use crate::generated::{kept, translations};
use crate::inputs::Inputs;
use crate::train::workers::on_all_cores;

/// One of so many procedural prompts is taken: neighbours differ only in colour.
const PROMPTS_STEP: usize = 3;
/// How much each kind of text counts. An object has one prompt, and may have 22 translations.
const PROMPT_WEIGHT: f32 = 3.0;
const GENERAL_WEIGHT: f32 = 2.0;
const TRANSLATION_WEIGHT: f32 = 1.0;

#[derive(Clone)]
pub(super) struct Sample {
    pub(super) name: String,
    /// Only generated objects have one.
    pub(super) grade: Option<f32>,
    /// Texts that the object answers, with their weights.
    pub(super) texts: Vec<(String, f32)>,
    /// The seed of a procedural object, whose name is its prompt.
    seed: Option<u64>,
    pub(super) seen: Seen,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Seen {
    /// The embeddings of the two broad sides.
    views: [Vec<f32>; 2],
    /// The mean of the own views' features.
    pub(super) features: Vec<f32>,
}

impl Sample {
    fn new(name: &str, prompt: &str) -> Self {
        let texts = vec![(prompt.to_owned(), PROMPT_WEIGHT)];
        Self { name: name.to_owned(), grade: None, texts, seed: None, seen: Seen::default() }
    }

    pub(super) fn is_intact(&self) -> bool {
        self.grade.is_none_or(|grade| grade >= ACCEPTABLE)
    }

    pub(super) fn views(&self) -> impl Iterator<Item = &[f32]> {
        self.seen.views.iter().map(Vec::as_slice)
    }

    fn splats(&self, folder: &Path) -> anyhow::Result<Splats> {
        if let Some(seed) = self.seed {
            return Ok(procedural::object(&self.name, Quality::Intact, seed));
        }
        let file = folder.join("spz").join(format!("{}.spz", self.name));
        let read = || anyhow::Ok(sn17_splat::decode(&fs::read(&file)?, &Limits::default())?);
        read().with_context(|| format!("cannot read {}", file.display()))
    }
}

pub(super) fn collect(
    folder: &Path,
    inputs: &Path,
    models: &Path,
    keep: Option<&Path>,
) -> anyhow::Result<Vec<Sample>> {
    on_all_cores("objects", models, &listed(inputs)?, |scorer, sample, _| {
        let seen = kept::or_make(keep, &sample.name, || look_at(&sample.splats(folder)?, scorer))?;
        Ok(Sample { seen, ..sample.clone() })
    })
}

fn listed(inputs: &Path) -> anyhow::Result<Vec<Sample>> {
    let mut samples = Vec::new();
    for list in ["generated.json", "native.json", "weak.json"] {
        for entry in entries_of(&inputs.join(list), Split::Training)? {
            let mut sample = Sample { grade: Some(entry.grade), ..Sample::new(&entry.name, &entry.prompt) };
            sample.texts.extend(entry.general_prompt.map(|text| (text, GENERAL_WEIGHT)));
            samples.push(sample);
        }
    }
    let references = Inputs::read(&inputs.join("references.json"))?;
    samples.extend(references.prompts.iter().map(|(name, prompt)| Sample::new(name, prompt)));
    for (seed, prompt) in (0..).zip(procedural::prompts()).step_by(PROMPTS_STEP) {
        samples.push(Sample { seed: Some(seed), ..Sample::new(&prompt, &prompt) });
    }
    for translation in translations::read(&inputs.join("translations.tsv"))? {
        let sample = samples.iter_mut().find(|sample| sample.name == translation.object);
        if let Some(sample) = sample.filter(|_| !translation.is_rare()) {
            sample.texts.push((translation.text, TRANSLATION_WEIGHT));
        }
    }
    Ok(samples)
}

fn look_at(splats: &Splats, scorer: &mut Scorer) -> anyhow::Result<Seen> {
    let framed = Framed::new(splats)?;
    let views = CpuRenderer.views(&framed.scene, &framed.own_views(), WHITE, &RenderBudget::default())?;
    let views = Sight::without_rules(views).views;
    let frames = Frames::new(&views.pixels, views.len(), [VIEW_SIZE_PX; 2], scorer.provider())?;
    let features = scorer.model(Role::Iqa)?.of_frames_with(&[], &frames, &[FEATURES])?.concat();
    Ok(Seen {
        views: [scorer.embed_views(&views.frame(0).pixels)?, scorer.embed_views(&views.frame(2).pixels)?],
        features: mean(features.chunks(features.len() / views.len())),
    })
}
