//! Keeps the profiles of each miner's recent results, and finds those that a new result repeats.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::{Deserialize, Serialize};
use sn17_core::acceptance::Assessment;
use sn17_core::record::RecordKey;
use sn17_core::repeats::{Entry, Recent};
use sn17_core::settle::Finding;
use sn17_core::state::{Prompt, Submission};
use sn17_core::{Hotkey, TaskId, UnixMs, ss58};

use crate::files::migrate::former_blob;
use crate::ports::PortResult;
use crate::records::{Record, VALUE_BYTES_MAX};
use crate::transaction::transact;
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

/// A miner's [`Recent`] results, by its address.
#[derive(Serialize, Deserialize)]
struct Profiles {
    base64: String,
    until: UnixMs,
}

const _: () = assert!(Recent::BYTES_MAX / 3 * 4 + 100 < VALUE_BYTES_MAX);

impl Record for Profiles {
    const KIND: &'static str = "profiles";

    fn expires(&self) -> Option<UnixMs> {
        Some(self.until)
    }
}

/// Remembers a result that has a profile and is good enough to count. Returns when the miner's results were received that
/// it repeats, in Unix seconds. Safe to repeat (SB-1).
///
/// A failure holds up no verdict: the result then counts, and is not remembered.
pub(crate) async fn note_profile(
    app: &App,
    task: TaskId,
    hotkey: Hotkey,
    received: &Received,
    scored: &Scored,
) -> Vec<u64> {
    let (Finding::Measured { metrics, .. }, Some(profile)) = (&scored.finding, scored.remarks.profile) else {
        return Vec::new();
    };
    let assessment = Assessment::new(metrics, &scored.remarks, &app.policy.metrics, received.threshold);
    if scored.remarks.is_unchecked || assessment.fault.is_some() {
        return Vec::new();
    }
    let entry = Entry::new(task, received.at, &received.prompt, profile).with_meaning(scored.remarks.meaning);
    add_profile(app, &ss58::encode(&hotkey), &entry).await.unwrap_or_else(|error| {
        tracing::warn!(task.id = %task, %error, "a result is not compared with its miner's recent ones");
        Vec::new()
    })
}

async fn add_profile(app: &App, address: &str, entry: &Entry) -> PortResult<Vec<u64>> {
    if let Some(repeated) = store_profile(app, address, entry.clone(), None).await? {
        return Ok(repeated);
    }
    let former = former_blob(&*app.ports.blobs, &format!("previews/{address}/recent.profiles")).await?;
    Ok(store_profile(app, address, entry.clone(), Some(former.unwrap_or_default().into()))
        .await?
        .unwrap_or_default())
}

/// Returns `None` if the miner has no record yet and no `initial` profiles are given.
async fn store_profile(
    app: &App,
    address: &str,
    entry: Entry,
    initial: Option<Vec<u8>>,
) -> PortResult<Option<Vec<u64>>> {
    let key = RecordKey::<Profiles>::new(address);
    transact(app, move |tx| {
        let stored =
            tx.get(&key)?.map(|profiles| BASE64_STANDARD.decode(profiles.base64).unwrap_or_default());
        let Some(bytes) = stored.as_ref().or(initial.as_ref()) else { return Ok(None) };
        let mut recent = Recent::from_bytes(bytes).unwrap_or_default();
        let repeated = recent.add(entry.clone(), &tx.policy.rewards);
        // A result may be scored long after its receipt.
        let until = tx.now.plus_secs(tx.policy.rewards.window_secs + tx.policy.submissions.lifetime_secs);
        tx.put(&key, &Profiles { base64: BASE64_STANDARD.encode(recent.to_bytes()), until })?;
        Ok(Some(repeated))
    })
    .await
}
