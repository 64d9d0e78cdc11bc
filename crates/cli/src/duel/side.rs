//! One file of a replayed duel, scored as a competition scores a submission.

use std::path::Path;

use bytes::Bytes;
use sha2::{Digest as _, Sha256};
use sn17_app::{LoadedPrompt, Scored, Scorer};
use sn17_core::acceptance::{Assessment, UNCHECKED};
use sn17_core::diagnosis::{Cause, Diagnosis};
use sn17_core::flaw::Flaw;
use sn17_core::judging::Likeness;
use sn17_core::policy::Policy;
use sn17_core::settle::Finding;
use sn17_core::state::{Entry, Ranking, Verdict};
use sn17_miner::precheck;

use crate::judge::measured_pair::Findings;

/// An object that cannot be drawn has only a rejection.
#[derive(Default)]
pub(super) struct Side {
    pub(super) file: String,
    sha256: [u8; 32],
    /// `None` if the object is accepted.
    pub(super) rejection: Option<String>,
    /// Why it is rejected, or has lost.
    pub(super) diagnosis: Option<Diagnosis>,
    pub(super) verdict: Option<Verdict>,
    pub(super) ranking: Option<Ranking>,
    pub(super) likeness: Option<Likeness>,
    pub(super) flaw: Option<Flaw>,
    /// The PNG with the judge's four views.
    pub(super) views: Option<Bytes>,
}

impl Side {
    /// Fails only if the fault is not the object's.
    pub(super) async fn score(
        file: &Path,
        spz: Vec<u8>,
        prompt: &LoadedPrompt,
        scorer: &dyn Scorer,
        policy: &Policy,
    ) -> anyhow::Result<Self> {
        // The scorer reads PLY, but a miner submits only the network's SPZ.
        let spz = if spz.starts_with(b"ply") {
            sn17_import::encode_for_network(&sn17_splat::decode(&spz, &sn17_import::own_limits())?)?
        } else {
            spz
        };
        let spz = precheck::fitted(spz, &policy.submissions).await;
        let side =
            Self { file: file.display().to_string(), sha256: Sha256::digest(&spz).into(), ..Self::default() };
        if let Err(error) = precheck::check_size(&spz, &policy.submissions) {
            return Ok(side.invalid(error.to_string()));
        }
        let job = precheck::job(&spz, prompt.clone(), policy.metrics, true);
        let Scored { finding, remarks, for_judge, previews, .. } = scorer.score(job).await;
        anyhow::ensure!(!remarks.is_unchecked, "the duel is void: {UNCHECKED}");
        match finding {
            Finding::Measured { metrics, synthetic, models, likeness } => {
                let threshold = policy.submissions.threshold;
                let assessment = Assessment::new(&metrics, &remarks, &policy.metrics, threshold);
                let ranking = for_judge.map(|measurement| measurement.ranking);
                Ok(Self {
                    rejection: assessment.reason(),
                    diagnosis: assessment.diagnosis,
                    verdict: Some(Verdict { score: assessment.score, metrics, synthetic, models }),
                    flaw: ranking.as_ref().and_then(|ranking| ranking.flaw).or(remarks.flaw),
                    ranking,
                    likeness,
                    views: previews.map(|previews| previews.grid),
                    ..side
                })
            }
            Finding::Invalid { reason } => Ok(side.invalid(reason)),
            Finding::Failed { reason } => {
                anyhow::bail!(
                    "{} could not be scored: {reason}. After a timeout, raise --render-secs",
                    side.file
                )
            }
        }
    }

    fn invalid(self, reason: String) -> Self {
        Self { rejection: Some(reason), diagnosis: Some(Cause::InvalidFile.into()), ..self }
    }

    pub(super) fn remedy(&self) -> Option<&'static str> {
        self.diagnosis.map(Diagnosis::remedy).or_else(|| self.flaw.map(Flaw::remedy))
    }

    pub(super) fn entry(&self) -> Entry {
        match (&self.rejection, self.verdict) {
            (None, Some(Verdict { score, synthetic, models, .. })) => {
                Entry::Delivered { score, sha256: self.sha256, synthetic, models }
            }
            (reason, _) => Entry::Missing { reason: reason.clone().unwrap_or_default() },
        }
    }

    pub(super) fn findings(&self) -> Findings {
        Findings { likeness: self.likeness, ranked: self.verdict.zip(self.ranking.clone()) }
    }
}
