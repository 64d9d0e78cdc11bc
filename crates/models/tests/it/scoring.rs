//! `sn17-score` with the models of this crate.

mod contracts;
mod packages;
mod perceptual;
mod reference;
mod scenes;
mod scorer;
mod sensitivity;
mod tokenizer;

use std::path::Path;

use sn17_core::scoring::{MetricRules, Metrics, PromptKind, score};
use sn17_models::synthetic;
use sn17_score::{PromptRef, RawMetrics, Scorer, ScorerOptions};

use crate::require_runtime;

/// A scorer over freshly written synthetic models.
fn synthetic_scorer() -> Scorer {
    let folder = tempfile::tempdir().unwrap();
    synthetic::write(folder.path()).unwrap();
    let mut scorer = Scorer::load(folder.path(), &ScorerOptions::default()).unwrap();
    scorer.prepare(PromptKind::Text).unwrap();
    scorer.prepare(PromptKind::Image).unwrap();
    scorer
}

/// The raw figures, the four metrics and the score of some views.
fn judge(scorer: &mut Scorer, views: &[Vec<u8>], prompt: PromptRef<'_>) -> (RawMetrics, Metrics, f64) {
    let raw = scorer.metrics(&views.concat(), prompt).unwrap();
    let kind = match prompt {
        PromptRef::Text(_) => PromptKind::Text,
        PromptRef::Image { .. } => PromptKind::Image,
    };
    let rules = MetricRules::default();
    let metrics = Metrics::from_views(&raw.to_views(), kind, &rules);
    let score = score(&metrics, &rules);
    (raw, metrics, score)
}

/// One of others' files. Ends the test when `SN17_FIXTURES` is not set.
fn fixture(name: &str) -> std::path::PathBuf {
    let Some(folder) = std::env::var_os("SN17_FIXTURES") else {
        panic!("cannot run here: SN17_FIXTURES is not set");
    };
    Path::new(&folder).join(name)
}
