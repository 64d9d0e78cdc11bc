//! The port through which the network renders and measures submissions.

use async_trait::async_trait;
use bytes::Bytes;
use sn17_core::scoring::MetricRules;
use sn17_core::settle::{Finding, Remarks};
use sn17_core::state::{Measurement, Ranking};
use sn17_core::{Hotkey, TaskId};

use crate::LoadedPrompt;
use crate::files::pictures::Previews;

/// The input of a scorer.
#[derive(Clone, Debug, PartialEq)]
pub struct ScoringJob {
    /// The task, for logs.
    pub task: TaskId,
    /// The miner, for logs.
    pub hotkey: Hotkey,
    /// The SPZ file as it was submitted.
    pub splat: Bytes,
    /// What the splat should show.
    pub prompt: LoadedPrompt,
    /// How metrics are computed from what the models say of each view.
    pub rules: MetricRules,
    /// Whether a judge will compare the result, which takes its pictures.
    pub wants_pictures: bool,
    /// Whether its depth, and the fingerprints by which a copy is known, come with the pictures.
    pub wants_likeness: bool,
    /// Whether the pictures include the neutral one, which only a vision judge looks at.
    pub wants_neutral: bool,
    /// As [`sn17_core::policy::Policy::looks_for_tricks`] says.
    pub looks_for_tricks: bool,
}

/// The output of a scorer.
#[derive(Clone, Debug, PartialEq)]
pub struct Scored {
    pub finding: Finding,
    pub remarks: Remarks,
    /// `None` unless the splat was measured by a model set that reports rankings.
    pub ranking: Option<Ranking>,
    /// Only in a competition, for a result that may be compared, and from a set that looks at an object's own views.
    pub for_judge: Option<Measurement>,
    /// Pictures of the splat, if it was measured and the job asks for them.
    pub previews: Option<Previews>,
    /// A small WebP picture for the miner's history, if the splat was measured.
    pub thumbnail: Option<Bytes>,
}

impl From<Finding> for Scored {
    /// A finding without pictures.
    fn from(finding: Finding) -> Self {
        Self {
            finding,
            remarks: Remarks::default(),
            ranking: None,
            for_judge: None,
            previews: None,
            thumbnail: None,
        }
    }
}

/// Renders and measures one splat.
#[async_trait]
pub trait Scorer: Send + Sync {
    /// Measures a splat. Whatever the job contains, the scorer MUST return. It MUST tell a bad splat
    /// ([`Finding::Invalid`]) from a failure that the miner did not cause ([`Finding::Failed`]).
    async fn score(&self, job: ScoringJob) -> Scored;

    /// Whether a miner's file is a self-contained GLB that looks like its splat. The error is for the miner.
    async fn check_source_mesh(&self, _glb: &[u8], _splat: &[u8]) -> Result<(), String> {
        Err("this network's scorer checks no meshes".to_owned())
    }

    /// Gets ready for a job. If it cannot, such as for lack of models, it returns the seconds after which to ask again. The
    /// submission then keeps all its attempts.
    async fn get_ready(&self) -> Result<(), u64> {
        Ok(())
    }

    /// The seconds to wait if the scorer's last restart has failed. A job that has just failed then keeps its attempts too.
    fn outage_secs(&self) -> Option<u64> {
        None
    }
}
