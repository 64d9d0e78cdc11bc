//! What a scorer keeps between jobs, and where it runs.

use sn17_models::synthetic;
use sn17_score::manifest::Role;
use sn17_score::{PromptRef, Provider, ProviderChoice, Scorer, ScorerOptions};

use super::{require_runtime, synthetic_scorer};

#[test]
fn a_provider_that_is_not_there_is_used_by_nobody() {
    require_runtime();
    assert_eq!(Provider::choose(ProviderChoice::Cpu).unwrap(), Provider::Cpu);
    match Provider::choose(ProviderChoice::Cuda) {
        Ok(provider) => assert_eq!(Provider::choose(ProviderChoice::Auto).unwrap(), provider),
        Err(error) => {
            let error = error.to_string();
            assert!(error.starts_with("the models cannot run on CUDA: "), "{error}");
            assert_eq!(Provider::choose(ProviderChoice::Auto).unwrap(), Provider::Cpu);
        }
    }
}

#[test]
fn the_last_prompts_are_remembered_and_no_more() {
    require_runtime();
    let mut scorer = synthetic_scorer();
    let first = scorer.embedding(PromptRef::Text("prompt 0")).unwrap();
    for number in 1..=256 {
        scorer.embedding(PromptRef::Text(&format!("prompt {number}"))).unwrap();
    }
    assert!(!scorer.remembers(PromptRef::Text("prompt 0")), "it is the oldest");
    assert!(scorer.remembers(PromptRef::Text("prompt 1")));
    assert_eq!(scorer.embedding(PromptRef::Text("prompt 0")).unwrap(), first);
}

#[test]
fn a_model_that_answers_otherwise_than_at_first_is_found() {
    require_runtime();
    let mut scorer = synthetic_scorer();
    scorer.check().unwrap();
    scorer.model(Role::ClipText).unwrap().first_answer[0] += 0.1;
    let error = scorer.check().unwrap_err().to_string();
    assert_eq!(error, "model `clip_text` failed: its output has changed since the first run");
}

#[test]
fn a_model_that_disagrees_with_the_cpu_is_found() {
    require_runtime();
    // The comparison loads each model again, so the folder must stay.
    let folder = tempfile::tempdir().unwrap();
    synthetic::write(folder.path()).unwrap();
    let mut scorer = Scorer::load(folder.path(), &ScorerOptions::default()).unwrap();
    scorer.compare_with_cpu().unwrap();
    for offset in [0.05, f32::NAN] {
        scorer.model(Role::Iqa).unwrap().first_answer[0] += offset;
        let error = scorer.compare_with_cpu().unwrap_err().to_string();
        assert!(error.contains("differs from the CPU's output"), "{error}");
    }
}
