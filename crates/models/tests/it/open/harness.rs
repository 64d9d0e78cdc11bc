//! The set that the tests share, and objects as a network shows them to it.

use std::path::PathBuf;
use std::sync::{LazyLock, Mutex, PoisonError};

use sn17_core::acceptance::Assessment;
use sn17_core::scoring::{MetricRules, Metrics, PromptKind};
use sn17_core::settle::Remarks;
use sn17_models::open;
use sn17_models::sets::{SetError, open_set};
use sn17_render::{CpuRenderer, Framed, RenderBudget, Renderer as _, Surface, WHITE};
use sn17_score::tricks::{Answers, Examined, Sight};
use sn17_score::{Manifest, PromptRef, Scorer, ScorerOptions};
use sn17_specimens::Staged;
use sn17_splat::Splats;
use sn17_splat::procedural::{Quality, object};
use tempfile::TempDir;

use crate::require_runtime;

/// The minimum score of the default policy.
pub(super) const THRESHOLD: f64 = 0.6;

/// The folder of the user's cache with the published files. Ends the test where they cannot be had.
fn published() -> PathBuf {
    // Getting them computes their checksums.
    static FOLDER: LazyLock<Result<PathBuf, SetError>> = LazyLock::new(|| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(open_set::get_published(&|_| {}))
    });
    match &*FOLDER {
        Ok(folder) => folder.clone(),
        Err(error) => crate::cannot_run(&format!("no scores by real weights: {error}")),
    }
}

/// A new folder with the set.
pub(super) fn written() -> (TempDir, Manifest) {
    require_runtime();
    let folder = tempfile::tempdir().unwrap();
    let manifest = open::write(&published(), folder.path()).unwrap();
    (folder, manifest)
}

/// The tests share the models, which take seconds to convert.
pub(super) fn with_scorer(test: impl FnOnce(&mut Scorer)) {
    static SCORER: Mutex<Option<Scorer>> = Mutex::new(None);
    let mut scorer = SCORER.lock().unwrap_or_else(PoisonError::into_inner);
    test(scorer.get_or_insert_with(|| {
        let (folder, _) = written();
        let mut scorer = Scorer::load(folder.path(), &ScorerOptions::default()).unwrap();
        scorer.prepare(PromptKind::Text).unwrap();
        scorer
    }));
}

pub(super) fn toy(prompt: &str) -> Splats {
    object(prompt, Quality::Intact, 7)
}

/// The pixels of the two views that the similarities compare, and what the models see. A competition `has_rules`.
pub(super) fn seen(splats: &Splats, has_rules: bool) -> (Vec<u8>, Sight) {
    let (framed, budget) = (Framed::new(splats).unwrap(), RenderBudget::default());
    let own = CpuRenderer.views(&framed.scene, &framed.own_views(), WHITE, &budget).unwrap();
    let neighbour = CpuRenderer.views(&framed.scene, &[framed.neighbouring_view()], WHITE, &budget).unwrap();
    let pair = [own.frame(0).pixels, neighbour.pixels].concat();
    let surface = Surface::of_framed(&framed, &mut CpuRenderer, &budget).unwrap();
    let statistics = sn17_render::surface_statistics(&own, &surface);
    let mut sight = if has_rules { Sight::new(own, &surface) } else { Sight::without_rules(own) };
    sight.statistics = statistics;
    (pair, sight)
}

/// An object that is rendered once, and handed in for many prompts.
pub(super) struct HandedIn<'a> {
    scorer: &'a mut Scorer,
    pair: Vec<u8>,
    pub(super) sight: Sight,
    answers: Answers,
}

impl<'a> HandedIn<'a> {
    pub(super) fn new(scorer: &'a mut Scorer, splats: &Splats) -> Self {
        let (pair, sight) = seen(splats, true);
        Self { scorer, pair, sight, answers: Answers::default() }
    }

    pub(super) fn for_text(&mut self, text: &str) -> Assessment {
        self.assess(PromptRef::Text(text), PromptKind::Text)
    }

    pub(super) fn for_picture(&mut self, Staged { width, height, rgb, .. }: &Staged) -> Assessment {
        let rgba: Vec<u8> = rgb.chunks(3).flat_map(|pixel| [pixel[0], pixel[1], pixel[2], 255]).collect();
        self.assess(PromptRef::Image { rgba: &rgba, width: *width, height: *height }, PromptKind::Image)
    }

    pub(super) fn examine_text(&mut self, text: &str) -> Examined {
        self.scorer.examine(&self.pair, &self.sight, &mut self.answers, PromptRef::Text(text)).unwrap()
    }

    fn assess(&mut self, prompt: PromptRef<'_>, kind: PromptKind) -> Assessment {
        let Examined { raw, refusal, .. } =
            self.scorer.examine(&self.pair, &self.sight, &mut self.answers, prompt).unwrap();
        let (rules, calibration) =
            (MetricRules::default(), self.scorer.manifest().calibration.of(kind).unwrap());
        let metrics = Metrics::calibrated(&raw.to_views(), kind, calibration, &rules);
        Assessment::new(
            &metrics,
            &Remarks::default().with_refusal(refusal.map(Into::into)),
            &rules,
            THRESHOLD,
        )
    }
}

/// The name of the rule, or nothing for an accepted result.
pub(super) fn rule(assessment: Assessment) -> String {
    assessment.fault.unwrap_or_default().split(':').next().unwrap().to_owned()
}
