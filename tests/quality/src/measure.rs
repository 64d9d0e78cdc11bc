//! What share of results a network would accept.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::Context as _;
use serde::Deserialize;
use sn17_core::scoring::{MetricRules, Metrics, PromptKind, RawViews, score};
use sn17_models::Choice;
use sn17_score::manifest::{Manifest, Role};
use sn17_score::{
    Frames, LoadedModel, Provider, ScorerOptions, Tokenizer, VIEW_COUNT, VIEW_SIZE_PX, VIEWS_BYTES, ssim,
};
use sn17_splat::{Damage, Splats};

use crate::objects::{self, Object};
use crate::statistics::count;

/// The threshold of the default policy.
const THRESHOLD: f64 = 0.6;
const AMOUNTS: [f32; 3] = [0.2, 0.5, 0.8];
/// Unless all are asked for, each seventh object is damaged: it takes two seconds to look at one.
const DAMAGED: usize = 7;

/// Prompts for the objects, by the names of their files.
#[derive(Deserialize)]
struct Prompts {
    prompts: BTreeMap<String, String>,
    #[serde(default)]
    near_misses: BTreeMap<String, Vec<String>>,
    /// The prompt in other languages, by the language.
    #[serde(default)]
    translations: BTreeMap<String, BTreeMap<String, String>>,
}

/// The share of accepted results.
#[derive(Clone, Copy, Default)]
struct Share {
    accepted: usize,
    all: usize,
}

impl Share {
    fn add(&mut self, score: f64) {
        self.all += 1;
        self.accepted += usize::from(score >= THRESHOLD);
    }

    fn line(self, what: &str) {
        if self.all > 0 {
            let percent = 100.0 * count(self.accepted) / count(self.all);
            println!("| {what} | {percent:.0} % | {} |", self.all);
        }
    }
}

pub(crate) fn run(splats: &Path, prompts: &Path, choice: &Choice, full: bool) -> anyhow::Result<()> {
    let objects = objects::read(splats)?;
    let text = fs::read(prompts).with_context(|| format!("cannot read {}", prompts.display()))?;
    let Prompts { prompts, near_misses, translations } = serde_json::from_slice(&text)?;
    let mut models = Models::load(&objects::models(choice)?)?;
    let objects: Vec<(&Object, &String)> =
        objects.iter().filter_map(|object| Some((object, prompts.get(&object.name)?))).collect();

    let (mut right, mut wrong, mut near) = (Share::default(), Share::default(), Share::default());
    let mut languages: BTreeMap<&str, Share> = BTreeMap::new();
    for (number, (object, own)) in objects.iter().enumerate() {
        eprintln!("{} of {}: {}", number + 1, objects.len(), object.name);
        let Some(seen) = models.look_at(&object.splats)? else { continue };
        right.add(models.score(&seen, own)?);
        for (_, other) in objects.iter().filter(|(_, other)| other != own) {
            wrong.add(models.score(&seen, other)?);
        }
        for prompt in near_misses.get(&object.name).into_iter().flatten() {
            near.add(models.score(&seen, prompt)?);
        }
        for (language, texts) in &translations {
            if let Some(text) = texts.get(&object.name) {
                languages.entry(language).or_default().add(models.score(&seen, text)?);
            }
        }
    }
    println!(
        "Models {}, threshold {THRESHOLD}\n\n| results | accepted | of |\n| --- | --- | --- |",
        models.manifest.version
    );
    right.line("for their own prompt");
    wrong.line("for the prompt of another object");
    near.line("for a near miss");
    languages
        .into_iter()
        .for_each(|(language, share)| share.line(&format!("for their prompt in {language}")));

    println!(
        "\n| damage | {} |\n| --- | --- | --- | --- |",
        AMOUNTS.map(|amount| format!("accepted at {amount}")).join(" | ")
    );
    for damage in Damage::ALL {
        eprintln!("{}", damage.name());
        let mut shares = AMOUNTS.map(|_| Share::default());
        for (object, own) in objects.iter().step_by(if full { 1 } else { DAMAGED }) {
            for (amount, share) in AMOUNTS.into_iter().zip(&mut shares) {
                let damaged = damage.of(&object.splats, amount, 1);
                // What cannot be rendered is refused.
                let seen = models.look_at(&damaged)?;
                share.add(seen.map_or(Ok(0.0), |seen| models.score(&seen, own))?);
            }
        }
        let percent =
            shares.map(|share| format!("{:.0} %", 100.0 * count(share.accepted) / count(share.all)));
        println!("| {} | {} |", damage.name(), percent.join(" | "));
    }
    Ok(())
}

/// The models, used one by one, so that an object is looked at once for all prompts.
struct Models {
    manifest: Manifest,
    tokenizer: Tokenizer,
    image: LoadedModel,
    text: LoadedModel,
    quality: LoadedModel,
    distance: LoadedModel,
    texts: BTreeMap<String, Vec<f32>>,
}

/// What the models see of an object, whatever its prompt.
struct Seen {
    embeddings: Vec<f32>,
    views: RawViews,
}

impl Models {
    fn load(folder: &Path) -> anyhow::Result<Self> {
        let manifest = Manifest::read(folder)?;
        let threads = ScorerOptions::default().intra_threads.get();
        let model = |role| LoadedModel::load(folder, &manifest, role, Provider::Cpu, threads);
        Ok(Self {
            tokenizer: manifest.tokenizer(folder)?,
            image: model(Role::ClipImage)?,
            text: model(Role::ClipText)?,
            quality: model(Role::Iqa)?,
            distance: model(Role::Lpips)?,
            texts: BTreeMap::new(),
            manifest,
        })
    }

    /// None if the splats cannot be rendered.
    fn look_at(&mut self, splats: &Splats) -> anyhow::Result<Option<Seen>> {
        let all: Vec<usize> = (0..VIEW_COUNT).collect();
        let Some(pixels) = objects::views(splats, &all) else { return Ok(None) };
        let mut run = |role: Role| -> anyhow::Result<Vec<f32>> {
            let model = match role {
                Role::Iqa => &mut self.quality,
                Role::Lpips => &mut self.distance,
                Role::ClipImage | Role::ClipText | Role::ImageImage => &mut self.image,
            };
            let views = &self.manifest.models.get(role).views;
            let views = if views.is_empty() { &all } else { views };
            let chosen: Vec<u8> = views
                .iter()
                .flat_map(|view| {
                    &pixels[view * VIEWS_BYTES / VIEW_COUNT..(view + 1) * VIEWS_BYTES / VIEW_COUNT]
                })
                .copied()
                .collect();
            let frames = Frames::new(&chosen, views.len(), [VIEW_SIZE_PX; 2], Provider::Cpu)?;
            Ok(model.of_frames(&[role], &frames)?.concat())
        };
        let floats = |list: Vec<f32>| list.into_iter().map(f64::from).collect();
        let embeddings = run(Role::ClipImage)?;
        let (iqa, lpips) = (floats(run(Role::Iqa)?), floats(run(Role::Lpips)?));
        let ssim = floats(ssim::cyclic_pairs(&pixels, VIEW_SIZE_PX, VIEW_SIZE_PX));
        Ok(Some(Seen { embeddings, views: RawViews { cosines: Vec::new(), iqa, lpips, ssim } }))
    }

    fn score(&mut self, seen: &Seen, prompt: &str) -> anyhow::Result<f64> {
        if !self.texts.contains_key(prompt) {
            let context = self.manifest.models.clip_text.context();
            let embedding = self.text.of_tokens(&self.tokenizer.encode(prompt, context))?;
            self.texts.insert(prompt.to_owned(), embedding);
        }
        let text = &self.texts[prompt];
        let cosine = |view: &[f32]| view.iter().zip(text).map(|(view, text)| f64::from(view * text)).sum();
        let cosines = seen.embeddings.chunks_exact(text.len()).map(cosine).collect();
        let (views, rules) = (RawViews { cosines, ..seen.views.clone() }, MetricRules::default());
        let metrics = match self.manifest.calibration.text {
            Some(calibration) => Metrics::calibrated(&views, PromptKind::Text, calibration, &rules),
            None => Metrics::from_views(&views, PromptKind::Text, &rules),
        };
        Ok(score(&metrics, &rules))
    }
}
