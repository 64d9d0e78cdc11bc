//! What the models say of one object, whatever the prompt. Each is asked when it is first needed.

use std::collections::BTreeMap;

use sn17_core::flaw::Flaw;

use super::{FLAWS, HEADS, SEEN_FLAWS, Sight};
use crate::error::ScoreError;
use crate::layer::mean;
use crate::manifest::Role;
use crate::provider::Frames;
use crate::scorer::Scorer;
use crate::ssim;
use crate::subject::patches::{FEATURES, PATCHES, Patches};
use crate::views::{VIEW_SIZE_PX, view_of};

/// A less likely flaw is not named. Most good objects have some flaw with a likelihood of 0.2.
const NAMED_FLAW_MIN: f32 = 0.3;

/// It serves one object and the sets of models that have the same graphs, for any number of prompts.
#[derive(Debug, Default)]
pub struct Answers {
    rated: Option<Rated>,
    embedded: BTreeMap<Vec<usize>, Vec<f32>>,
    mirrored: BTreeMap<usize, Vec<f32>>,
    /// Perceptual distances and structural similarities.
    neighbours: Option<[Vec<f32>; 2]>,
}

/// What the quality's graph says of the own views.
#[derive(Clone, Debug)]
pub(super) struct Rated {
    pub(super) iqa: Vec<f32>,
    logits: Vec<f32>,
    flaws: Vec<f32>,
    pub(super) patches: Vec<Patches>,
    /// Those of all views in one list.
    pub(super) features: Vec<f32>,
}

impl Rated {
    /// The likeliest flaw, if one is worth naming.
    pub(super) fn flaw(&self) -> Option<Flaw> {
        let likelihoods = SEEN_FLAWS.into_iter().zip(mean(self.flaws.chunks(SEEN_FLAWS.len())));
        let named = likelihoods.filter(|(_, likelihood)| *likelihood >= NAMED_FLAW_MIN);
        // A blurred or broken object looks plain and artificial too, which is not the cause.
        let weight = |&(flaw, likelihood): &(Flaw, f32)| match flaw {
            Flaw::Plain | Flaw::Artificial => likelihood / 2.0,
            Flaw::Garbled
            | Flaw::Incomplete
            | Flaw::Untextured
            | Flaw::Blurred
            | Flaw::UpsideDown
            | Flaw::Holes
            | Flaw::Noise => likelihood,
        };
        named.max_by(|one, other| weight(one).total_cmp(&weight(other))).map(|(flaw, _)| flaw)
    }

    pub(super) fn mean_features(&self) -> Vec<f32> {
        mean(self.features.chunks(self.features.len() / self.iqa.len()))
    }

    /// The number of the [`HEADS`].
    pub(super) fn heads(&self) -> usize {
        (self.logits.len() / self.iqa.len()).max(1)
    }

    /// What one of them says of all views together.
    pub(super) fn logit(&self, head: usize) -> f64 {
        let of_views = self.logits.iter().skip(head).step_by(self.heads()).map(|&logit| f64::from(logit));
        let (sum, count) = of_views.fold((0.0, 0.0), |(sum, count), logit| (sum + logit, count + 1.0));
        sum / count
    }

    pub(super) fn likelihood(&self, head: usize) -> f64 {
        1.0 / (1.0 + f64::exp(-self.logit(head)))
    }
}

impl Answers {
    pub(super) fn rated(
        &mut self,
        scorer: &mut Scorer,
        Sight { views, .. }: &Sight,
    ) -> Result<Rated, ScoreError> {
        if let Some(known) = &self.rated {
            return Ok(known.clone());
        }
        let frames = Frames::new(&views.pixels, views.len(), [VIEW_SIZE_PX; 2], scorer.provider())?;
        let mut answers = scorer
            .model(Role::Iqa)?
            .of_frames_with(&[Role::ImageImage, Role::Iqa], &frames, &[HEADS, PATCHES, FEATURES, FLAWS])?
            .into_iter();
        let [embeddings, iqa, logits, patches, features, flaws] =
            [(); 6].map(|()| answers.next().unwrap_or_default());
        let patches = Patches::of_each(views.len(), &embeddings, &patches);
        Ok(self.rated.insert(Rated { iqa, logits, flaws, patches, features }).clone())
    }

    /// The vectors by which some own views are compared with texts, in one list.
    pub(super) fn embedded<const N: usize>(
        &mut self,
        scorer: &mut Scorer,
        sight: &Sight,
        views: [usize; N],
    ) -> Result<Vec<f32>, ScoreError> {
        if let Some(known) = self.embedded.get(views.as_slice()) {
            return Ok(known.clone());
        }
        let vectors = scorer.embed_views(&views.map(|view| view_of(&sight.views.pixels, view)).concat())?;
        Ok(self.embedded.entry(views.to_vec()).or_insert(vectors).clone())
    }

    /// The same for one view with left and right exchanged.
    pub(super) fn mirrored(
        &mut self,
        scorer: &mut Scorer,
        sight: &Sight,
        view: usize,
    ) -> Result<Vec<f32>, ScoreError> {
        if let Some(known) = self.mirrored.get(&view) {
            return Ok(known.clone());
        }
        let rows = view_of(&sight.views.pixels, view).as_chunks::<3>().0.chunks(VIEW_SIZE_PX);
        let mirror: Vec<u8> = rows.flat_map(|row| row.iter().rev().flatten()).copied().collect();
        Ok(self.mirrored.entry(view).or_insert(scorer.embed_views(&mirror)?).clone())
    }

    pub(super) fn neighbours(
        &mut self,
        scorer: &mut Scorer,
        views: &[u8],
    ) -> Result<[Vec<f32>; 2], ScoreError> {
        if let Some(known) = &self.neighbours {
            return Ok(known.clone());
        }
        let [lpips] = scorer.of_views(views, [Role::Lpips])?;
        Ok(self.neighbours.insert([lpips, ssim::of_pair(views)]).clone())
    }
}
