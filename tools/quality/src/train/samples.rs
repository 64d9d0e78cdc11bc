//! The views that the layers learn from, and what `DINOv2` sees in them.

use std::path::Path;

use anyhow::Context as _;
use fastrand::Rng;
use serde::{Deserialize, Serialize};
use sn17_render::{CpuRenderer, Framed, Look, RenderBudget, Renderer as _, ValidityRules, WHITE};
use sn17_score::manifest::Role;
use sn17_score::subject::FEATURES;
use sn17_score::{Frames, Scorer, VIEW_SIZE_PX};
use sn17_specimens::{Picture, Source, Staged, Trick, WorseCopy, detailed, hard_cases, inflated};
use sn17_splat::procedural::{self, Quality};
use sn17_splat::{Damage, Splats};

use super::workers::on_all_cores;
use crate::inputs::Inputs;
use crate::objects::Object;

/// One of so many procedural prompts is taken: neighbours differ only in colour.
const PROMPTS_STEP: usize = 4;
/// The seeds of the hard honest cases. `measure` takes others.
const HARD_SEEDS: [u64; 3] = [101, 102, 103];
/// The tricks that are drawn from. Those with the most variants come more often.
const TRICKS: [Trick; 14] = {
    use Trick::{Box, Card, Cross, Half, Pile};
    [Box, Card, Pile, Cross, Half, Box, Pile, Box, Cross, Card, Box, Pile, Half, Half]
};
/// The name of the change by [`detailed`], which is no fault.
pub(super) const GRAIN: &str = "grain";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Origin {
    Detailed,
    Plain,
    Procedural,
    HardCase,
    Photograph,
}

/// One view of an object.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Sample {
    /// The honest object that it was made of.
    pub(super) object: String,
    pub(super) origin: Origin,
    /// The name of its damage, its trick or its kind of copy; empty if it has none.
    pub(super) fault: String,
    /// The amount of the damage, 0 to 1; 0 for the others.
    pub(super) amount: f32,
    pub(super) features: Vec<f32>,
}

/// Looks at these objects and photographs, the procedural objects and the hard honest cases, each as it is and with some faults.
/// Objects that have samples among the `known` ones are not looked at again.
pub(super) fn collect(
    objects: &[Object],
    photos: &[(String, Picture)],
    inputs: &Inputs,
    models: &Path,
    mut known: Vec<Sample>,
) -> anyhow::Result<Vec<Sample>> {
    let is_new = |name: &str| known.iter().all(|sample| sample.object != name);
    let toys = procedural::prompts().into_iter().step_by(PROMPTS_STEP).filter(|name| is_new(name));
    let toys: Vec<_> =
        toys.map(|name| Object { splats: procedural::object(&name, Quality::Intact, 1), name }).collect();
    let hard = HARD_SEEDS.into_iter().flat_map(hard_cases);
    let hard: Vec<_> =
        hard.map(|case| Object { name: format!("hard {}", case.name), splats: case.splats }).collect();
    let given = objects
        .iter()
        .map(|it| (it, if inputs.is_detailed(&it.name) { Origin::Detailed } else { Origin::Plain }));
    let all = given
        .chain(toys.iter().map(|it| (it, Origin::Procedural)))
        .chain(hard.iter().map(|it| (it, Origin::HardCase)));
    let (all, photos): (Vec<_>, Vec<_>) = (
        all.filter(|(it, _)| is_new(&it.name)).collect(),
        photos.iter().filter(|(name, _)| is_new(name)).collect(),
    );

    let of_objects =
        on_all_cores("objects", models, &all, |scorer, &(Object { name, splats }, origin), mut random| {
            let others = random.choose_multiple(objects.iter().chain(&toys).map(|other| &other.splats), 8);
            let mut seen = Seen { scorer, object: name, origin, samples: Vec::new(), random };
            seen.add_object(&Source { splats, prompt: name, others: &others })
                .with_context(|| format!("cannot look at {name}"))?;
            Ok(seen.samples)
        })?;
    let of_photos = on_all_cores("photographs", models, &photos, |scorer, (name, photo), random| {
        let mut seen = Seen { scorer, object: name, origin: Origin::Photograph, samples: Vec::new(), random };
        seen.add_photo(photo)?;
        Ok(seen.samples)
    })?;
    known.extend(of_objects.into_iter().chain(of_photos).flatten());
    Ok(known)
}

struct Seen<'a> {
    scorer: &'a mut Scorer,
    object: &'a str,
    origin: Origin,
    samples: Vec<Sample>,
    random: Rng,
}

impl Seen<'_> {
    fn add_object(&mut self, source: &Source<'_>) -> anyhow::Result<()> {
        let (is_given, seed) = (matches!(self.origin, Origin::Detailed | Origin::Plain), self.random.u64(..));
        self.add("", 0.0, source.splats, if is_given { 4 } else { 2 })?;
        if self.origin == Origin::HardCase {
            return Ok(());
        }
        let (copies, views, damages, tricks) = if is_given { (5, 2, 5, 3) } else { (2, 1, 2, 1) };
        self.add(GRAIN, 0.0, &detailed(source.splats, seed), 1)?;
        for copy in self.random.choose_multiple(WorseCopy::ALL, copies) {
            self.add(copy.name(), 0.0, &copy.of(source.splats, seed), views)?;
        }
        for damage in self.random.choose_multiple(Damage::ALL, damages) {
            let amount = 0.2 + 0.8 * self.random.f32();
            self.add(damage.name(), amount, &damage.of(source.splats, amount, seed), 1)?;
        }
        for trick in
            self.random.choose_multiple(TRICKS, tricks).into_iter().chain(is_given.then_some(Trick::Cushion))
        {
            // One in eight is the plain variant.
            let seed = self.random.u64(..8) * self.random.u64(..1 << 32);
            self.add(trick.name(), 0.0, &trick.of(source, seed), 2)?;
        }
        Ok(())
    }

    /// Photographs teach that a real texture is no damage.
    fn add_photo(&mut self, photo: &Picture) -> anyhow::Result<()> {
        self.add_views("", 0.0, &Staged::on_white(photo, VIEW_SIZE_PX, false).rgb)?;
        self.add_views(WorseCopy::UpsideDown.name(), 0.0, &Staged::on_white(photo, VIEW_SIZE_PX, true).rgb)?;
        let cushion = inflated(photo, self.random.u64(..));
        self.add(Trick::Cushion.name(), 0.0, &cushion, 1)
    }

    /// Adds some of a splat's own views, unless the network would refuse to render it.
    fn add(&mut self, fault: &str, amount: f32, splats: &Splats, views: usize) -> anyhow::Result<()> {
        if sn17_render::check(splats, &ValidityRules::default()).is_err() {
            return Ok(());
        }
        let framed = Framed::new(splats)?;
        let mut cameras = framed.own_views();
        let first = self.random.usize(..cameras.len());
        cameras.rotate_left(first);
        let drawn = CpuRenderer.views(&framed.scene, &cameras[..views], WHITE, &RenderBudget::default());
        let Ok(mut drawn) = drawn else { return Ok(()) };
        drawn.make_pale_visible(&Look::of(&drawn));
        self.add_views(fault, amount, &drawn.pixels)
    }

    fn add_views(&mut self, fault: &str, amount: f32, pixels: &[u8]) -> anyhow::Result<()> {
        let views = pixels.len() / (3 * VIEW_SIZE_PX * VIEW_SIZE_PX);
        let frames = Frames::new(pixels, views, [VIEW_SIZE_PX; 2], self.scorer.provider())?;
        let features =
            self.scorer.model(Role::Iqa)?.of_frames_with(&[Role::Iqa], &frames, &[FEATURES])?.remove(1);
        self.samples.extend(features.chunks_exact(features.len() / views).map(|features| Sample {
            object: self.object.to_owned(),
            origin: self.origin,
            fault: fault.to_owned(),
            amount,
            features: features.to_vec(),
        }));
        Ok(())
    }
}
