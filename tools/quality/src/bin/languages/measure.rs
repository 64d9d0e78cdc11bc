//! Counts the texts that a set reads, and the objects that pass for them.

use std::collections::BTreeMap;
use std::path::Path;

use sn17_core::scoring::MetricRules;
use sn17_render::{BBOX_DEFAULT, CpuRenderer, RenderBudget, Renderer as _, WHITE, scoring_views};
use sn17_score::manifest::Role;
use sn17_score::{Frames, LoadedModel, Manifest, PromptRef, Provider, Scorer, ScorerOptions, VIEW_SIZE_PX};
use sn17_splat::Limits;

use crate::{Result, dot, rows};

/// One from the front and one from the side.
const VIEWS: [usize; 2] = [1, 5];

/// How many of some cases hold.
#[derive(Clone, Copy, Default)]
struct Share(u32, u32);

impl Share {
    fn add(&mut self, holds: bool) {
        *self = Self(self.0 + u32::from(holds), self.1 + 1);
    }

    fn percent(self) -> String {
        if self.1 == 0 {
            String::new()
        } else {
            format!("{:.0} %", 100.0 * f64::from(self.0) / f64::from(self.1))
        }
    }
}

pub(crate) fn run(models: &Path, table: &str, objects: Option<&Path>) -> Result<()> {
    let mut scorer = Scorer::load(models, &ScorerOptions::default())?;
    let manifest = scorer.manifest().clone();
    let of_set = manifest.calibration.text.ok_or("the set has no calibration for texts")?;
    let seen =
        objects.map(|objects| vectors_of(objects, table, models, &manifest)).transpose()?.unwrap_or_default();
    let (mut names, mut languages) = (Vec::new(), BTreeMap::<&str, [Share; 4]>::new());
    for (language, texts) in rows(table) {
        if language == "file" {
            names = texts;
            continue;
        }
        let [read, own_as_english, own, others] = languages.entry(language).or_default();
        for (place, text) in texts.into_iter().enumerate() {
            let reading = scorer.reading(text)?;
            read.add(reading.is_read());
            for (name, object) in &seen {
                let cosine = dot(object, &scorer.embedding(PromptRef::Text(text))?);
                let [as_english, passes] = [of_set, reading.calibration(of_set)]
                    .map(|by| (cosine - by.offset) / by.scale >= MetricRules::default().alignment_min);
                if names.get(place) == Some(name) {
                    own_as_english.add(as_english);
                    own.add(passes || !reading.is_read());
                } else if reading.is_read() {
                    others.add(passes);
                }
            }
        }
    }
    println!(
        "language | texts | read | own object, if scored as English | own object | other objects, if read"
    );
    for (language, shares) in languages {
        println!("{language} | {} | {}", shares[0].1, shares.map(Share::percent).join(" | "));
    }
    Ok(())
}

/// For each object that the table names, the mean of its views' vectors.
fn vectors_of<'a>(
    objects: &Path,
    table: &'a str,
    models: &Path,
    manifest: &Manifest,
) -> Result<BTreeMap<&'a str, Vec<f32>>> {
    let threads = ScorerOptions::default().intra_threads.get();
    let mut tower = LoadedModel::load(models, manifest, Role::ClipImage, Provider::Cpu, threads)?;
    let cameras = VIEWS.map(|view| scoring_views()[view].clone());
    let mut vectors = BTreeMap::new();
    for name in rows(table).filter(|(first, _)| *first == "file").flat_map(|(_, names)| names) {
        let path = objects.join(format!("{name}.spz"));
        let file =
            std::fs::read(&path).map_err(|error| format!("cannot read `{}`: {error}", path.display()))?;
        let scene = sn17_render::normalise(&sn17_splat::decode(&file, &Limits::default())?, BBOX_DEFAULT)?;
        let views = CpuRenderer.views(&scene, &cameras, WHITE, &RenderBudget::default())?;
        let frames = Frames::new(&views.pixels, VIEWS.len(), [VIEW_SIZE_PX; 2], Provider::Cpu)?;
        let both = tower.of_frames(&[Role::ClipImage], &frames)?.concat();
        let (front, side) = both.split_at(both.len() / 2);
        vectors.insert(name, front.iter().zip(side).map(|(front, side)| (front + side) / 2.0).collect());
    }
    Ok(vectors)
}
