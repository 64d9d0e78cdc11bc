//! Keeps the profiles of each miner's recent results, and finds those that a new result repeats.

use sn17_core::acceptance::Assessment;
use sn17_core::repeats::{Entry, Recent};
use sn17_core::settle::Finding;
use sn17_core::state::{Prompt, Submission};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_wire::ss58;

use crate::blobs::{fetch, put};
use crate::ports::{BlobKey, PortErrorKind};
use crate::{App, Scored};

/// What the search for repeats needs of a submission.
#[derive(Clone, Debug)]
pub(crate) struct Received {
    prompt: Prompt,
    at: UnixMs,
    threshold: f64,
}

impl Received {
    /// None for a validator's result, which pays nobody here.
    pub(crate) fn of(submission: &Submission) -> Option<Self> {
        let Submission { prompt, submitted_at, threshold, signature, .. } = submission;
        (!signature.is_empty()).then(|| Self {
            prompt: prompt.clone(),
            at: *submitted_at,
            threshold: *threshold,
        })
    }
}

/// It lies with the previews, which every scorer may read and write, and expires with them.
fn recent_key(hotkey: Hotkey) -> BlobKey {
    BlobKey(format!("previews/{}/recent.profiles", ss58::encode(&hotkey)))
}

impl App {
    /// Remembers a result that has a profile and is good enough to count. Returns when the miner's results were received that
    /// it repeats, in Unix seconds. Safe to repeat (SB-1).
    ///
    /// A blob store that fails holds up no verdict: the result then counts, or is not remembered.
    pub(crate) async fn note_profile(
        &self,
        task: TaskId,
        hotkey: Hotkey,
        received: &Received,
        scored: &Scored,
    ) -> Vec<u64> {
        let (Finding::Measured { metrics, .. }, Some(profile)) = (&scored.finding, scored.remarks.profile)
        else {
            return Vec::new();
        };
        let refusal = scored.remarks.refusal.as_deref();
        if Assessment::new(metrics, refusal, &self.policy.metrics, received.threshold).fault.is_some() {
            return Vec::new();
        }
        let (blobs, key) = (&*self.ports.blobs, recent_key(hotkey));
        let mut recent = match fetch(blobs, &key, Recent::BYTES_MAX as u64).await {
            Ok(bytes) => Recent::from_bytes(&bytes).unwrap_or_default(),
            Err(error) if matches!(error.kind, PortErrorKind::NotFound | PortErrorKind::Corrupt) => {
                Recent::default()
            }
            Err(error) => {
                tracing::warn!(task.id = %task, %error, "a result is not compared with its miner's recent ones");
                return Vec::new();
            }
        };
        let repeated =
            recent.add(Entry::new(task, received.at, &received.prompt, profile), &self.policy.rewards);
        if let Err(error) = put(blobs, &key, recent.to_bytes().into()).await {
            tracing::warn!(task.id = %task, %error, "the profile of a result is lost");
        }
        repeated
    }
}
