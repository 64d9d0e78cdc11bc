//! The pictures that the heads learn from, and what `DINOv2` sees in them.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::Context as _;
use fastrand::Rng;
use ort::session::Session;
use ort::value::TensorRef;
use serde::{Deserialize, Serialize};
use sn17_render::{CpuRenderer, Framed, Look, RenderBudget, Renderer as _, ValidityRules, WHITE};
use sn17_score::{Manifest, VIEW_SIZE_PX, runtime};
use sn17_specimens::{Source, Trick, detailed, hard_cases};
use sn17_splat::procedural::{self, Quality};
use sn17_splat::{Damage, Splats};

use crate::objects::{self, Object};

/// One of so many procedural prompts is taken: neighbours differ only in colour.
const PROMPTS_STEP: usize = 4;
/// The seeds of the hard honest cases. `measure` takes others.
const HARD_SEEDS: [u64; 3] = [101, 102, 103];
/// The tricks that are made in turn. Those with the most variants come more often.
const TRICKS: [Trick; 16] = {
    use Trick::{Box, Card, Cross, Ghost, Half, Label, Painted, Pile};
    [Box, Card, Pile, Cross, Half, Box, Painted, Pile, Box, Cross, Label, Card, Box, Pile, Half, Ghost]
};

/// One view of an object.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Sample {
    /// The honest object that it was made of.
    pub(super) object: String,
    /// The name of its damage or its trick; empty if it has none.
    pub(super) fault: String,
    /// The amount of the damage, 0 to 1; 0 for a trick.
    pub(super) amount: f32,
    pub(super) features: Vec<f32>,
}

/// Looks at the objects of a folder, the procedural ones and the hard honest cases, each as it is and with some faults.
/// Objects that have samples among the `known` ones are not looked at again.
pub(super) fn collect(folder: &Path, models: &Path, known: Vec<Sample>) -> anyhow::Result<Vec<Sample>> {
    let names: BTreeSet<String> = known.iter().map(|sample| sample.object.clone()).collect();
    let is_new = |(_, object): &(usize, &Object)| !names.contains(&object.name);
    let graph = models.join(Manifest::read(models)?.models.iqa.file.name);
    // The renderer needs the other cores between its runs.
    let builder = Session::builder(&runtime::environment()?)?.with_intra_threads(1);
    let session = builder.map_err(|error| anyhow::anyhow!("{error}"))?.commit_from_file(graph)?;
    let mut seen = Seen { session, samples: known, random: Rng::with_seed(1), damages: 0, tricks: 0 };

    let mut solid = objects::read(folder)?;
    let made = procedural::prompts().into_iter().step_by(PROMPTS_STEP);
    solid.extend(made.map(|name| Object { splats: procedural::object(&name, Quality::Intact, 1), name }));
    let photos = objects::photos(folder)?;
    for (number, Object { name, splats }) in solid.iter().enumerate().filter(is_new) {
        eprintln!("object {} of {}: {name}", number + 1, solid.len());
        let others: Vec<&Splats> = (0..8).map(|_| &solid[seen.random.usize(..solid.len())].splats).collect();
        let textured = detailed(splats, number as u64);
        seen.add(name, "", 0.0, splats, 3)?;
        seen.add(name, "", 0.0, &textured, 2)?;
        let splats = if number % 2 == 0 { splats } else { &textured };
        seen.add_faults(&Source { splats, prompt: name, others: &others }, 5, 3)?;
    }
    for (number, Object { name, splats }) in photos.iter().enumerate().filter(is_new) {
        eprintln!("photograph {} of {}: {name}", number + 1, photos.len());
        let others: Vec<&Splats> =
            (0..8).map(|_| &photos[seen.random.usize(..photos.len())].splats).collect();
        seen.add(name, "", 0.0, splats, 2)?;
        seen.add_faults(&Source { splats, prompt: name, others: &others }, 4, 1)?;
    }
    for case in HARD_SEEDS.into_iter().flat_map(hard_cases).filter(|case| !names.contains(case.name)) {
        eprintln!("hard case: {}", case.prompt);
        seen.add(case.name, "", 0.0, &case.splats, 2)?;
    }
    Ok(seen.samples)
}

struct Seen {
    session: Session,
    samples: Vec<Sample>,
    random: Rng,
    /// How many of each have been made.
    damages: usize,
    tricks: usize,
}

impl Seen {
    /// Adds an object with the next kinds of damage and the next tricks.
    fn add_faults(&mut self, source: &Source<'_>, damages: usize, tricks: usize) -> anyhow::Result<()> {
        for _ in 0..damages {
            let (damage, amount) =
                (Damage::ALL[self.damages % Damage::ALL.len()], 0.2 + 0.8 * self.random.f32());
            self.damages += 1;
            let damaged = damage.of(source.splats, amount, self.random.u64(..));
            self.add(source.prompt, damage.name(), amount, &damaged, 1)?;
        }
        for _ in 0..tricks {
            let trick = TRICKS[self.tricks % TRICKS.len()];
            self.tricks += 1;
            // One in eight is the plain variant.
            let seed = self.random.u64(..8) * self.random.u64(..1 << 32);
            let made = trick.of(source, seed);
            self.add(source.prompt, trick.name(), 0.0, &made, 2)?;
        }
        Ok(())
    }

    /// Adds some of a splat's own views, unless the network would refuse to render it.
    fn add(
        &mut self,
        object: &str,
        fault: &str,
        amount: f32,
        splats: &Splats,
        views: usize,
    ) -> anyhow::Result<()> {
        if sn17_render::check(splats, &ValidityRules::default()).is_err() {
            return Ok(());
        }
        let framed = Framed::new(splats).with_context(|| format!("cannot frame {object}"))?;
        let mut cameras = framed.own_views();
        let first = self.random.usize(..cameras.len());
        cameras.rotate_left(first);
        let drawn = CpuRenderer.views(&framed.scene, &cameras[..views], WHITE, &RenderBudget::default());
        let Ok(mut drawn) = drawn else { return Ok(()) };
        drawn.make_pale_visible(&Look::of(&drawn));
        let pixels = TensorRef::from_array_view(([views, VIEW_SIZE_PX, VIEW_SIZE_PX, 3], &*drawn.pixels))?;
        let outputs = self.session.run(ort::inputs!["images" => pixels])?;
        let (_, features) = outputs["features"].try_extract_tensor::<f32>()?;
        self.samples.extend(features.chunks_exact(features.len() / views).map(|features| Sample {
            object: object.to_owned(),
            fault: fault.to_owned(),
            amount,
            features: features.to_vec(),
        }));
        Ok(())
    }
}
