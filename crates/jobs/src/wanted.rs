//! What a job asks for besides the metrics.

use serde::{Deserialize, Serialize};
use sn17_app::ScoringJob;

/// By default nothing.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Wanted {
    pub(crate) pictures: bool,
    /// Present if the likeness is wanted with the pictures. Only sketches with the same salt can be compared.
    pub(crate) sketch_salt: Option<u64>,
    /// The rules against tricks, and what the network needs for its own: a profile and a meaning.
    pub(crate) trick_rules: bool,
    /// The measurement that a competition's built-in judge compares.
    #[serde(default)]
    pub(crate) for_judge: bool,
    /// The neutral picture among the pictures.
    #[serde(default)]
    pub(crate) neutral: bool,
}

impl Wanted {
    pub(crate) fn by(job: &ScoringJob) -> Self {
        // The random half of the task's id is the same for all results of one task, and differs for other tasks.
        #[expect(clippy::cast_possible_truncation, reason = "the upper half is the time")]
        let salt = job.task.0 as u64;
        Self {
            pictures: job.wants_pictures,
            sketch_salt: (job.wants_pictures && job.wants_likeness).then_some(salt),
            trick_rules: job.looks_for_tricks,
            for_judge: job.wants_pictures && job.looks_for_tricks,
            neutral: job.wants_neutral,
        }
    }
}
