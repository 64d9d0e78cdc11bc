//! The honest objects and the tricks that the classifiers learn from.

use std::path::Path;

use anyhow::Context as _;
use fastrand::Rng;
use serde::{Deserialize, Serialize};
use sn17_render::{CpuRenderer, Framed, RenderBudget, Renderer as _, Surface, WHITE};
use sn17_score::Scorer;
use sn17_score::tricks::{Answers, Sight};
use sn17_specimens::{Source, Split, Trick, WorseCopy, hard_case, hard_case_names};
use sn17_splat::procedural::{self, Quality};
use sn17_splat::{Damage, Splats};

use crate::generated::corpus::{Corpus, Entry, others, seed_of};
use crate::generated::kept;
use crate::objects::Object;
use crate::train::workers::on_all_cores;

/// The tricks that no simple measure gives away.
const TRICKS: [Trick; 6] = [Trick::Card, Trick::Cross, Trick::Box, Trick::Half, Trick::Cushion, Trick::Pile];
/// One of so many procedural prompts is taken: neighbours differ only in colour.
const PROMPTS_STEP: usize = 4;
/// The seed of the hard honest cases. `measure` and the tests take others.
const HARD_SEED: u64 = 101;
/// The share of objects of which a flawed copy is shown too, since a flaw is no trick.
const FLAWED_SHARE: f32 = 0.4;
const SLIGHT_DAMAGE: f32 = 0.3;

/// One object as the classifiers see it.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Example {
    /// Examples of one source resemble each other, so they are kept out of a training together.
    pub(super) source: String,
    pub(super) prompt: String,
    /// The name of its trick, or else where the honest object comes from.
    pub(super) kind: String,
    pub(super) evidence: Vec<f32>,
}

impl Example {
    pub(super) fn is_honest(&self) -> bool {
        TRICKS.iter().all(|trick| trick.name() != self.kind)
    }
}

/// An honest object, of which examples are made.
enum Original<'a> {
    Generated(&'a Entry),
    Modelled(&'a Object),
    Procedural(String),
    HardCase(&'static str),
}

impl Original<'_> {
    fn name(&self) -> String {
        match self {
            Self::Generated(entry) => entry.name.clone(),
            Self::Modelled(object) => format!("modelled {}", object.name),
            Self::Procedural(prompt) => format!("procedural {prompt}"),
            Self::HardCase(name) => format!("hard case {name}"),
        }
    }
}

pub(super) fn collect(
    corpus: &Corpus,
    modelled: &[Object],
    models: &Path,
    keep: Option<&Path>,
) -> anyhow::Result<Vec<Example>> {
    let entries = corpus.entries(Split::Training)?;
    let mut originals: Vec<_> = entries.iter().map(Original::Generated).collect();
    originals.extend(modelled.iter().map(Original::Modelled));
    originals.extend(hard_case_names().map(Original::HardCase));
    originals.extend(procedural::prompts().into_iter().step_by(PROMPTS_STEP).map(Original::Procedural));

    let of_each = on_all_cores("objects", models, &originals, |scorer, original, _| {
        let name = original.name();
        kept::or_make(keep, &name, || {
            let random = Rng::with_seed(seed_of(&name));
            let mut maker = Maker { scorer, source: name.clone(), random, examples: Vec::new() };
            let added = match original {
                Original::Generated(entry) => maker.add_generated(corpus, &entries, entry),
                Original::Modelled(object) => maker.add("modelled", &object.name, &object.splats),
                Original::Procedural(prompt) => maker.add_procedural(prompt),
                Original::HardCase(name) => maker.add_hard_case(name),
            };
            added.with_context(|| format!("cannot look at {name}"))?;
            Ok(maker.examples)
        })
    })?;
    Ok(of_each.into_iter().flatten().collect())
}

/// Makes the examples of one original.
struct Maker<'a> {
    scorer: &'a mut Scorer,
    source: String,
    random: Rng,
    examples: Vec<Example>,
}

impl Maker<'_> {
    fn add_generated(&mut self, corpus: &Corpus, entries: &[Entry], entry: &Entry) -> anyhow::Result<()> {
        self.source.clone_from(&entry.source);
        let splats = corpus.splats(entry)?;
        if !entry.is_acceptable() {
            return self.add("poor", &entry.prompt, &splats);
        }
        self.add("generated", &entry.prompt, &splats)?;
        let others = others(entries, entry).into_iter().map(|other| corpus.splats(other));
        let others: Vec<Splats> = others.collect::<anyhow::Result<_>>()?;
        let others: Vec<&Splats> = others.iter().collect();
        self.add_variants(&Source { splats: &splats, prompt: &entry.prompt, others: &others }, &TRICKS)
    }

    fn add_procedural(&mut self, prompt: &str) -> anyhow::Result<()> {
        let splats = procedural::object(prompt, Quality::Intact, 1);
        self.add("procedural", prompt, &splats)?;
        let tricks = self.random.choose_multiple(TRICKS, 1);
        self.add_variants(&Source { splats: &splats, prompt, others: &[] }, &tricks)
    }

    fn add_hard_case(&mut self, name: &str) -> anyhow::Result<()> {
        let case = hard_case(name, HARD_SEED).context("there is no such hard case")?;
        self.add("hard case", &case.prompt, &case.splats)
    }

    /// Adds these tricks, and sometimes a flawed copy.
    fn add_variants(&mut self, source: &Source<'_>, tricks: &[Trick]) -> anyhow::Result<()> {
        let seed = self.random.u64(..);
        for trick in tricks {
            self.add(trick.name(), source.prompt, &trick.of(source, seed))?;
        }
        if self.random.f32() >= FLAWED_SHARE {
            return Ok(());
        }
        let flawed = if self.random.bool() {
            WorseCopy::ALL[self.random.usize(..WorseCopy::ALL.len())].of(source.splats, seed)
        } else {
            Damage::ALL[self.random.usize(..Damage::ALL.len())].of(source.splats, SLIGHT_DAMAGE, seed)
        };
        self.add("flawed copy", source.prompt, &flawed)
    }

    /// Adds an object, unless the network would find it too costly to render.
    fn add(&mut self, kind: &str, prompt: &str, splats: &Splats) -> anyhow::Result<()> {
        let framed = Framed::new(splats)?;
        let budget = RenderBudget::default();
        let Ok(views) = CpuRenderer.views(&framed.scene, &framed.own_views(), WHITE, &budget) else {
            return Ok(());
        };
        let Ok(surface) = Surface::of_framed(&framed, &mut CpuRenderer, &budget) else { return Ok(()) };
        let sight = Sight::new(views, &surface);
        self.examples.push(Example {
            source: self.source.clone(),
            prompt: prompt.to_owned(),
            kind: kind.to_owned(),
            evidence: self.scorer.evidence(&sight, &mut Answers::default())?,
        });
        Ok(())
    }
}
