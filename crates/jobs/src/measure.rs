//! Measures a submission in steps: unpack, render, run the models, make pictures.

use std::sync::mpsc::{Receiver, sync_channel};

use bytes::Bytes;
use sn17_app::{LoadedPrompt, Scored, ScoringJob};
use sn17_core::acceptance::Breach;
use sn17_core::scoring::{MetricRules, Metrics};
use sn17_core::settle::{Finding, Remarks};
use sn17_core::state::{Measurement, ModelSet, Ranking};
use sn17_picture::Picture;
use sn17_render::{
    BBOX_DEFAULT, Frame, Framed, RenderBudget, RenderError, Renderer, SCORING_SIZE_PX, Scene, Surface, View,
    WHITE, scoring_views,
};
use sn17_score::details::ForRanking;
use sn17_score::tricks::{Answers, Examined};
use sn17_score::{PromptRef, ScoreError, Scorer};
use sn17_splat::Limits;

use crate::drawing::{Drawing, Needs, Seen};
use crate::error::JobError;
use crate::exhibit::{Exhibit, Material, Traits};
use crate::ranking::{measurement, ranking};
use crate::thumbnail::thumbnail;
use crate::validity::check_validity;
use crate::wanted::Wanted;

/// Does a job in a single call. The scoring process runs the same stages as a pipeline.
///
/// # Errors
/// Failures that are not the splat's fault: of the renderer's device, the models or the prompt picture.
pub fn measure(
    job: &ScoringJob,
    budget: RenderBudget,
    renderer: &mut dyn Renderer,
    scorer: &mut Scorer,
) -> Result<Scored, JobError> {
    measure_by_stage(job, budget, renderer, scorer, &mut || {})
}

/// Like [`measure`], and calls `stage_done` after each of unpacking, rendering, the models and the pictures.
///
/// # Errors
/// As [`measure`].
pub fn measure_by_stage(
    job: &ScoringJob,
    budget: RenderBudget,
    renderer: &mut dyn Renderer,
    scorer: &mut Scorer,
    stage_done: &mut dyn FnMut(),
) -> Result<Scored, JobError> {
    let unpacked = match Unpacked::new(&job.splat, budget, Wanted::by(job), Needs::of(scorer.manifest())) {
        Ok(unpacked) => unpacked,
        Err(reason) => return Ok(Finding::Invalid { reason }.into()),
    };
    stage_done();
    let (mut drawn, material) = match unpacked.drawn(renderer) {
        Err(error) if !error.is_ours() => return Ok(Finding::Invalid { reason: error.to_string() }.into()),
        drawn => drawn?,
    };
    stage_done();
    let measured = drawn.measure(&job.prompt, &job.rules, scorer)?;
    stage_done();
    let scored = Measured { exhibit: material.map(start_exhibit), ..measured }.finish()?;
    stage_done();
    Ok(scored)
}

/// A submission that was decoded, checked and normalised.
#[derive(Debug)]
pub(crate) struct Unpacked {
    object: Object,
    budget: RenderBudget,
    wanted: Wanted,
    needs: Needs,
    /// `None` if no likeness is wanted.
    traits: Option<Traits>,
}

#[derive(Debug)]
enum Object {
    /// As the original validator places it.
    Normalised(Scene),
    /// For a set with rules against tricks.
    Framed(Framed),
}

/// Views for the models.
#[derive(Debug)]
pub(crate) enum Drawn {
    /// Those of a submission. Its exhibit is being made in the background, on idle cores.
    Submission {
        drawing: Drawing,
        /// Only for a set with rules against tricks.
        seen: Option<Box<(Seen, Answers)>>,
        for_judge: bool,
        exhibit: Option<Receiver<Result<Exhibit, JobError>>>,
    },
    /// The pixels of the four that a judge sees.
    Grid(Vec<u8>),
}

/// The metrics of a submission, whose exhibit may still be in the making.
#[derive(Debug)]
pub(crate) struct Measured {
    metrics: Metrics,
    ranking: Option<Ranking>,
    for_judge: Option<Measurement>,
    remarks: Remarks,
    /// The models that the metrics come from.
    models: ModelSet,
    /// The view for the thumbnail; a grid has none.
    front: Option<View>,
    exhibit: Option<Receiver<Result<Exhibit, JobError>>>,
}

impl Unpacked {
    /// Decodes, checks and normalises.
    ///
    /// # Errors
    /// Says what is wrong with the submission, in words for the miner.
    pub(crate) fn new(
        splat: &[u8],
        budget: RenderBudget,
        wanted: Wanted,
        needs: Needs,
    ) -> Result<Self, String> {
        let limits = Limits::default().with_splats_max(u32::try_from(budget.splats_max).unwrap_or(u32::MAX));
        let splats = sn17_splat::decode(splat, &limits).map_err(|error| error.to_string())?;
        check_validity(&splats, wanted.trick_rules).map_err(|error| error.to_string())?;
        let object = if needs.own_views {
            Framed::new(&splats).map(Object::Framed)
        } else {
            sn17_render::normalise(&splats, BBOX_DEFAULT).map(Object::Normalised)
        };
        let object = object.map_err(|error| error.to_string())?;
        let traits = wanted
            .sketch_salt
            .map(|salt| Traits { geometry: sn17_render::geometry_fingerprint(&splats), salt });
        Ok(Self { object, budget, wanted, needs, traits })
    }

    /// Renders the views and starts making the exhibit. The inner error says that the splat is too costly to render, in
    /// words for the miner.
    ///
    /// # Errors
    /// When the renderer's device fails.
    pub(crate) fn draw(self, renderer: &mut dyn Renderer) -> Result<Result<Drawn, String>, JobError> {
        let (mut drawn, material) = match self.drawn(renderer) {
            Err(error) if !error.is_ours() => return Ok(Err(error.to_string())),
            drawn => drawn?,
        };
        if let Drawn::Submission { exhibit, .. } = &mut drawn {
            *exhibit = material.map(start_exhibit);
        }
        Ok(Ok(drawn))
    }

    fn drawn(self, renderer: &mut dyn Renderer) -> Result<(Drawn, Option<Material>), RenderError> {
        let Self { budget, wanted, needs, .. } = &self;
        let (drawing, own) = match &self.object {
            Object::Normalised(scene) => {
                (Drawing::of_ring(renderer.views(scene, &scoring_views(), WHITE, budget)?), None)
            }
            Object::Framed(framed) => {
                let (drawing, own) = Drawing::of_framed(framed, wanted.pictures, renderer, budget)?;
                (drawing, Some(own))
            }
        };
        let surface = self.surface(renderer)?;
        let seen = own.map(|own| Seen::new(own, surface.as_ref(), *needs, wanted.trick_rules));
        let seen = seen.map(|seen| Box::new((seen, Answers::default())));
        let material = drawing.ring.clone().filter(|_| wanted.pictures).map(|views| Material {
            views,
            for_likeness: surface.zip(self.traits),
            wants_neutral: wanted.neutral,
        });
        Ok((Drawn::Submission { drawing, seen, for_judge: wanted.for_judge, exhibit: None }, material))
    }

    /// None unless the rules, the statistics or the likeness need it: it takes six more views.
    fn surface(&self, renderer: &mut dyn Renderer) -> Result<Option<Surface>, RenderError> {
        let wants_likeness = self.traits.is_some();
        match &self.object {
            Object::Framed(framed) if wants_likeness || self.wanted.trick_rules || self.needs.statistics => {
                Surface::of_framed(framed, renderer, &self.budget).map(Some)
            }
            Object::Normalised(scene) if wants_likeness => {
                Surface::of(scene, renderer, &self.budget).map(Some)
            }
            Object::Framed(_) | Object::Normalised(_) => Ok(None),
        }
    }
}

/// Makes an exhibit in the background.
fn start_exhibit(material: Material) -> Receiver<Result<Exhibit, JobError>> {
    let (tell, exhibit) = sync_channel(1);
    rayon::spawn(move || {
        // The receiver is gone if the models have failed.
        let _ = tell.send(Exhibit::new(&material));
    });
    exhibit
}

impl Drawn {
    /// The views in the picture that a judge sees; none if it is another picture.
    pub(crate) fn of_grid(png: &[u8]) -> Option<Self> {
        let picture = Picture::new(png).and_then(|picture| picture.decode()).ok()?.into_rgb8();
        let grid = Frame { width: picture.width(), height: picture.height(), pixels: picture.into_raw() };
        sn17_render::duel_grid_views(&grid, SCORING_SIZE_PX).map(Self::Grid)
    }

    /// Runs the models on the views.
    ///
    /// # Errors
    /// When the prompt picture cannot be decoded, or a model fails.
    pub(crate) fn measure(
        &mut self,
        prompt: &LoadedPrompt,
        rules: &MetricRules,
        scorer: &mut Scorer,
    ) -> Result<Measured, JobError> {
        let picture;
        let decoded = match prompt {
            LoadedPrompt::Text(text) => PromptRef::Text(text),
            LoadedPrompt::Image(bytes) => {
                let mut decoded = Picture::new(bytes)?.decode()?;
                // A policy may give the generators larger images than the scorer takes.
                let side_max = u32::try_from(sn17_score::PROMPT_SIZE_PX_MAX).unwrap_or(u32::MAX);
                if decoded.width().max(decoded.height()) > side_max {
                    decoded = decoded.thumbnail(side_max, side_max);
                }
                picture = decoded.into_rgba8();
                let (width, height) = (picture.width() as usize, picture.height() as usize);
                PromptRef::Image { rgba: picture.as_raw(), width, height }
            }
        };
        let Examined { raw, refusal, flaw, is_unchecked, for_ranking } = self.examine(decoded, scorer)?;
        if !raw.is_finite() {
            tracing::error!("the models returned values that are not finite numbers, so the score is 0");
        }
        let (manifest, kind, views) = (scorer.manifest(), prompt.kind(), raw.to_views());
        let mut metrics = match manifest.calibration.of(kind) {
            Some(calibration) => Metrics::calibrated(&views, kind, calibration, rules),
            None => Metrics::from_views(&views, kind, rules),
        };
        if let Some(subjects) = &manifest.subjects {
            metrics.alignment = metrics.alignment.min(subjects.alignment_max);
        }
        let mut remarks = Remarks::default().with_refusal(refusal.map(Breach::from)).with_flaw(flaw);
        remarks.is_unchecked = is_unchecked;
        let ranking = for_ranking
            .zip(scorer.details())
            .and_then(|(found, rules)| ranking(found, &metrics, &remarks, rules));
        let found = if refusal.is_none() { self.for_judge(decoded, scorer)? } else { None };
        let for_judge = found.and_then(|found| measurement(&found, &metrics, flaw, scorer.version()));
        let (front, exhibit) = match self {
            Self::Submission { drawing, seen, exhibit, .. } => {
                remarks.profile = seen.as_ref().and_then(|seen| seen.0.profile);
                (Some(drawing.front.clone()), exhibit.take())
            }
            Self::Grid(_) => (None, None),
        };
        // Only the search for repeats reads the meaning, and that search needs a profile.
        if let (LoadedPrompt::Text(text), Some(_)) = (prompt, remarks.profile) {
            remarks.meaning = scorer.meaning(text)?;
        }
        Ok(Measured { metrics, ranking, for_judge, remarks, models: scorer.manifest().set(), front, exhibit })
    }

    fn examine(&mut self, prompt: PromptRef<'_>, scorer: &mut Scorer) -> Result<Examined, ScoreError> {
        match self {
            Self::Submission { drawing, seen: Some(seen), .. } => {
                scorer.examine(drawing.compared(), &seen.0.sight, &mut seen.1, prompt)
            }
            Self::Submission { drawing, .. } => {
                scorer.metrics(drawing.compared(), prompt).map(Examined::from)
            }
            Self::Grid(views) => scorer.metrics_for_judge(views, prompt),
        }
    }

    /// Returns `None` unless the job wants a measurement and the set looks at an object's own views.
    fn for_judge(
        &mut self,
        prompt: PromptRef<'_>,
        scorer: &mut Scorer,
    ) -> Result<Option<ForRanking>, ScoreError> {
        let Self::Submission { seen: Some(seen), for_judge: true, .. } = self else { return Ok(None) };
        scorer.rank(&seen.0.sight, &mut seen.1, prompt).map(Some)
    }
}

impl Measured {
    /// Makes the thumbnail, and waits for the exhibit, if one was asked for.
    pub(crate) fn finish(self) -> Result<Scored, JobError> {
        let Self { metrics, ranking, for_judge, mut remarks, models, front, exhibit } = self;
        let thumbnail = front.as_ref().and_then(thumbnail).map(Bytes::from);
        let made = exhibit.map(|exhibit| exhibit.recv().map_err(|_dropped| JobError::Stage)?).transpose()?;
        let (previews, likeness) = made.map(|Exhibit { previews, likeness }| (previews, likeness)).unzip();
        let synthetic = models == ModelSet::Synthetic;
        remarks.is_placeholder = synthetic;
        Ok(Scored {
            finding: Finding::Measured { metrics, synthetic, models, likeness: likeness.flatten() },
            remarks,
            ranking,
            for_judge,
            previews,
            thumbnail,
        })
    }
}

#[cfg(test)]
mod tests {
    use sn17_render::{CpuRenderer, Views};
    use sn17_splat::SpzDialect;
    use sn17_splat::procedural::{Quality, object};

    use super::*;

    fn unpacked() -> Unpacked {
        let splats = object("a red robot", Quality::Intact, 1);
        let spz = sn17_splat::encode_spz(&splats, SpzDialect::Network, 1).unwrap();
        Unpacked::new(&spz, RenderBudget::default(), Wanted::default(), Needs::default()).unwrap()
    }

    #[test]
    fn without_rules_against_tricks_nothing_is_made_for_them() {
        let splats = object("a red robot", Quality::Intact, 1);
        let spz = sn17_splat::encode_spz(&splats, SpzDialect::Network, 1).unwrap();
        let wanted = Wanted { pictures: true, ..Wanted::default() };
        let unpacked = Unpacked::new(
            &spz,
            RenderBudget::default(),
            wanted,
            Needs { own_views: true, ..Needs::default() },
        )
        .unwrap();
        assert!(unpacked.surface(&mut CpuRenderer).unwrap().is_none());

        let (_, material) = unpacked.drawn(&mut CpuRenderer).unwrap();
        let Exhibit { previews, likeness } = Exhibit::new(&material.unwrap()).unwrap();

        assert!(likeness.is_none() && previews.neutral.is_empty());
        assert!(!previews.grid.is_empty() && !previews.turntable.is_empty());
    }

    #[test]
    fn what_is_too_costly_to_render_is_said_to_be_so() {
        let mut unpacked = unpacked();
        unpacked.budget.tile_pairs_max = 1;
        let reason = unpacked.draw(&mut CpuRenderer).unwrap().unwrap_err();
        assert!(reason.contains("at most 1 can be rendered"), "{reason}");
    }

    #[test]
    fn a_device_that_fails_is_our_fault() {
        #[derive(Debug)]
        struct Broken;
        impl Renderer for Broken {
            fn views(
                &mut self,
                _: &Scene,
                _: &[sn17_render::Camera],
                _: [f32; 3],
                _: &RenderBudget,
            ) -> Result<Views, RenderError> {
                Err(RenderError::Device("lost".to_owned()))
            }
            fn depths(
                &mut self,
                _: &Scene,
                _: &[sn17_render::Camera],
                _: &RenderBudget,
            ) -> Result<Vec<f32>, RenderError> {
                Err(RenderError::Device("lost".to_owned()))
            }
            fn device(&self) -> String {
                "broken".to_owned()
            }
        }
        let outcome = unpacked().draw(&mut Broken);
        assert!(matches!(outcome, Err(JobError::Render(RenderError::Device(_)))), "{outcome:?}");
    }
}
