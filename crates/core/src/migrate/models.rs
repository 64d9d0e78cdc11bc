//! The scores of release 0.1, which say only whether they are synthetic.

use crate::state::{Duel, Entry, Item, ModelSet, Submission, SubmissionState, Task};

/// Names the models of synthetic scores. For the other scores, the default of [`ModelSet`] is correct.
pub(super) fn with_models_named(mut item: Item) -> Item {
    let name = |synthetic: bool, models: &mut ModelSet| {
        if synthetic {
            *models = ModelSet::Synthetic;
        }
    };
    if let Item::Task(Task { results, .. }) = &mut item {
        for result in results {
            name(result.synthetic, &mut result.models);
        }
    }
    if let Item::Submission(Submission { state, .. }) = &mut item
        && let SubmissionState::Accepted(verdict) | SubmissionState::Rejected { verdict: Some(verdict), .. } =
            state
    {
        name(verdict.synthetic, &mut verdict.models);
    }
    if let Item::Duel(Duel { left, right, .. }) = &mut item {
        for side in [left, right] {
            if let Entry::Delivered { synthetic, models, .. } = &mut side.entry {
                name(*synthetic, models);
            }
        }
    }
    item
}
