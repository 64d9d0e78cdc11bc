//! Synthetic prompts. Generators submit them, and they become batches for validators and for our own tasks.
//!
//! There are always prompts: without a usable batch, the built-in grammar writes them.

use std::collections::BTreeSet;
use std::ops::Range;

use bytes::Bytes;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use serde::Serialize;
use serde::de::DeserializeOwned;
use sn17_core::ledger::LoadSpec;
use sn17_core::prompts::collector::{Collector, CollectorRules, Receipt};
use sn17_core::prompts::shelf::{self, PromptBatch, PromptShelf, Refreshed};
use sn17_core::prompts::{PromptRules, Seen, clean_sentence, grammar};
use sn17_core::random::SplitMix;
use sn17_core::state::Key;
use sn17_core::{TaskId, UnixMs};
use sn17_wire::prompts::{PromptReader, PromptsReply};

use crate::files::blobs::{fetch, put};
use crate::ports::{BlobKey, BlobRead, Nonce, PortError, PortErrorKind, PortResult};
use crate::prompts::feed::Feed;
use crate::prompts::image_pool::follow_generated_images;
use crate::prompts::prompt_set::{PAGE_PROMPTS, PAGE_SECS, follow_prompt_set};
use crate::prompts::synthetic::Window;
use crate::transaction::transact_at;
use crate::{Admission, App};

/// Stands for the session id in the nonces of requests for prompts. No dendrite can have this id.
const NONCE_SESSION: &str = "prompts.get";

/// Maximum size of a page in bytes: prompts of 240 characters, each character escaped in six bytes.
const PAGE_BYTES_MAX: u64 = 2 << 20;
/// Maximum size of a stored submission in bytes, calculated likewise.
const SUBMISSION_BYTES_MAX: u64 = 16 << 20;
/// Maximum size of the collector's state in bytes: a million prompts of usual length.
const STATE_BYTES_MAX: u64 = 128 << 20;
/// Number of blobs written or removed concurrently.
const PARALLEL: usize = 8;

/// Why submitted prompts are not accepted.
#[derive(Clone, Debug, thiserror::Error)]
pub enum SubmitPromptsError {
    /// The maximum number of submissions waits to be merged.
    #[error("the collector cannot accept more submissions")]
    Full {
        /// Seconds after which to try again.
        retry_after_secs: u64,
    },
    #[error(transparent)]
    Port(#[from] PortError),
}

#[derive(Debug)]
pub enum PromptsForValidator {
    Batch {
        /// The JSON of a [`PromptsReply`].
        json: BlobRead,
        blob: BlobKey,
    },
    /// There is no batch. These prompts were written for this request, as many as a validator requires.
    Written(Vec<String>),
}

impl App {
    /// Accepts the prompts of a generator. They are durable when this returns, and part of the next batch.
    pub async fn submit_prompts(&self, prompts: &[String]) -> Result<Receipt, SubmitPromptsError> {
        let (now, rules) = (self.now(), self.policy.collector);
        let (kept, receipt) = sift(prompts, &rules, &self.policy.prompts);
        if kept.is_empty() {
            return Ok(receipt);
        }
        let blob = BlobKey(format!("prompts/submitted/{}.json", TaskId::new(now, self.random())));
        put(&*self.ports.blobs, &blob, json(&kept)).await?;
        let name = blob.0.clone();
        if transact_at(self, now, move |tx| shelf::submit(tx, &name)).await? {
            return Ok(receipt);
        }
        remove_blobs(self, vec![blob]).await;
        Err(SubmitPromptsError::Full { retry_after_secs: rules.retry_secs })
    }

    /// Makes a new batch from the submitted prompts if one is due: hourly by the default policy. Call it once a
    /// minute, on a host with some 250 MB of memory. Concurrent calls waste work, but do no harm.
    ///
    /// # Errors
    /// Those of the ports; the previous batch stays in use.
    pub async fn refresh_prompts(&self) -> PortResult<Option<PromptBatch>> {
        let (now, rules) = (self.now(), self.policy.collector);
        let shelf = prompt_shelf(self).await?;
        if !shelf.is_due(now, &rules) {
            return Ok(None);
        }
        publish_batch(self, shelf, &[]).await
    }

    /// Checks that the sender of a request for prompts is registered with the policy's minimum stake and is not banned, or is
    /// this network's own validator, and records the request's nonce as used (AU-1, AU-2).
    pub async fn admit_validator(&self, reader: &PromptReader) -> PortResult<Admission> {
        let hotkey = reader.hotkey;
        if hotkey != self.validator {
            if let Some(ban) = self.ban_of(hotkey).await? {
                return Ok(Admission::Banned(ban.reason));
            }
            let load = LoadSpec::keys([Key::Session(hotkey)]);
            let view = self.ports.ledger.read(self.now(), load).await?;
            let stake_min = self.policy.collector.stake_min;
            if !view.session(&hotkey).is_some_and(|(_, session)| session.stake >= stake_min) {
                return Ok(Admission::Stranger);
            }
        }
        let nonce = Nonce { hotkey, uuid: NONCE_SESSION.to_owned(), nonce: reader.nonce };
        let is_fresh = self.ports.ledger.claim_nonce(&nonce, self.now(), reader.expires).await?;
        Ok(if is_fresh { Admission::Fresh } else { Admission::Replayed })
    }

    /// Prompts for a validator: the current batch if there is one.
    pub async fn prompts_for_validator(&self) -> PortResult<PromptsForValidator> {
        if let Some(batch) = prompt_shelf(self).await?.current {
            let blob = whole(&batch);
            match self.ports.blobs.get(&blob).await {
                Ok(json) => return Ok(PromptsForValidator::Batch { json, blob }),
                Err(error) if error.kind == PortErrorKind::NotFound => {
                    tracing::warn!(blob = blob.0, "the current batch of prompts is gone");
                }
                Err(error) => return Err(error),
            }
        }
        let least = self.policy.collector.batch_prompts_min;
        Ok(PromptsForValidator::Written(written(self.random()).take(least).collect()))
    }
}

/// Merges the shelf's submissions and the `fetched` prompts into a new batch. Returns `None` if another process was faster.
pub(super) async fn publish_batch(
    app: &App,
    shelf: PromptShelf,
    fetched: &[String],
) -> PortResult<Option<PromptBatch>> {
    let (now, rules) = (app.now(), app.policy.collector);
    let mut collector = load_collector(app, &shelf).await?;
    for blob in &shelf.submitted {
        let submitted: Option<Vec<String>> = read_json(app, blob, SUBMISSION_BYTES_MAX).await?;
        collector.submit(&submitted.unwrap_or_default(), &rules, &app.policy.prompts);
    }
    for part in fetched.chunks(rules.submission_prompts_max) {
        collector.submit(part, &rules, &app.policy.prompts);
    }
    let fed_at = match &shelf.current {
        Some(batch) if shelf.submitted.is_empty() && fetched.is_empty() => {
            load_feed(app, batch).await?.fed_at
        }
        Some(_) | None => Some(now),
    };
    let folder = format!("prompts/batches/{}", TaskId::new(now, app.random()));
    let batch = write_batch(app, folder, &collector, fed_at).await?;
    let (basis, made) = (shelf.clone(), batch.clone());
    match transact_at(app, now, move |tx| shelf::refresh(tx, &basis, &made)).await? {
        Refreshed::Now { retired } => {
            let submitted = shelf.submitted.into_iter().map(BlobKey);
            let retired = retired.iter().flat_map(blobs_of);
            remove_blobs(app, submitted.chain(retired).collect()).await;
            tracing::info!(prompts = batch.prompts, pages = batch.pages, "a new batch of prompts");
            Ok(Some(batch))
        }
        Refreshed::Before => {
            remove_blobs(app, blobs_of(&batch).collect()).await;
            Ok(None)
        }
    }
}

/// Loads other pages of the library and of the current batch if it is time to.
/// Only one of many concurrent requests does so and waits for it. If it fails, the current prompts stay in use.
pub(crate) async fn turn_page(app: &App) {
    follow_prompt_set(app).await;
    follow_generated_images(app).await;
    let now = app.now();
    let rules = app.policy.collector;
    if !app.prompts.turns_now(now, now.plus_secs(PAGE_SECS)) {
        return;
    }
    let page = random_window(app).await.inspect_err(|error| {
        tracing::warn!(%error, "cannot read a page of prompts, using the cached ones");
    });
    match page {
        Ok(Some(window)) => app.prompts.turn_to(window),
        Ok(None) | Err(_) => app.prompts.turn_next_at(now.plus_secs(rules.retry_secs)),
    }
}

/// Reads one page's worth of consecutive prompts from a random position, wrapping around at the end of the batch.
/// Picking a stored page instead would overuse the prompts of the last page, which can be very short.
async fn random_window(app: &App) -> PortResult<Option<Window>> {
    let Some(batch) = prompt_shelf(app).await?.current else { return Ok(None) };
    let mut window = Vec::new();
    for (number, range) in window_parts(batch.prompts as usize, app.random()) {
        let blob = page(&batch.folder, number as u128);
        let texts: Option<Vec<String>> = read_json(app, &blob.0, PAGE_BYTES_MAX).await?;
        let Some(part) = texts.as_deref().and_then(|texts| texts.get(range)) else { return Ok(None) };
        window.extend_from_slice(part);
    }
    if window.is_empty() {
        return Ok(None);
    }
    let is_part = batch.prompts as usize > window.len();
    let feed = load_feed(app, &batch).await?;
    let filling: BTreeSet<&String> = feed.filling.iter().collect();
    window.sort_by_cached_key(|text| filling.contains(text));
    let collected = window.partition_point(|text| !filling.contains(text));
    let weight = feed.weight(batch.prompts as usize, app.now());
    Ok(Some(Window { texts: window, collected, weight, is_part }))
}

/// A batch without a readable feed counts as not fed.
async fn load_feed(app: &App, batch: &PromptBatch) -> PortResult<Feed> {
    match fetch(&*app.ports.blobs, &feed_blob(batch), SUBMISSION_BYTES_MAX).await {
        Ok(bytes) => Ok(serde_json::from_slice(&bytes).unwrap_or_default()),
        Err(error) if matches!(error.kind, PortErrorKind::NotFound | PortErrorKind::Corrupt) => {
            Ok(Feed::default())
        }
        Err(error) => Err(error),
    }
}

/// Returns the number of each page that a window covers, with the covered range of that page.
fn window_parts(batch_prompts: usize, random: u128) -> Vec<(usize, Range<usize>)> {
    if batch_prompts <= PAGE_PROMPTS {
        return vec![(0, 0..batch_prompts)];
    }
    let mut position = usize::try_from(random % batch_prompts as u128).unwrap_or_default();
    let (mut parts, mut missing) = (Vec::new(), PAGE_PROMPTS);
    while missing > 0 {
        let offset = position % PAGE_PROMPTS;
        let length = missing.min(PAGE_PROMPTS - offset).min(batch_prompts - position);
        parts.push((position / PAGE_PROMPTS, offset..offset + length));
        position = (position + length) % batch_prompts;
        missing -= length;
    }
    parts
}

pub(crate) async fn prompt_shelf(app: &App) -> PortResult<PromptShelf> {
    let view = app.ports.ledger.read(app.now(), shelf::load()).await?;
    Ok(view.prompt_shelf().map(|(_, shelf)| shelf.clone()).unwrap_or_default())
}

/// The collector's state as of the current batch. Empty if it is lost, as its prompts can be made again.
async fn load_collector(app: &App, shelf: &PromptShelf) -> PortResult<Collector> {
    let read = match &shelf.current {
        Some(batch) => read_json(app, &state(&batch.folder).0, STATE_BYTES_MAX).await?,
        None => None,
    };
    Ok(read.unwrap_or_else(|| Collector::new(&app.policy.collector)))
}

/// Writes a batch and the collector's state that it was made from. A batch too small for validators is filled up
/// with prompts of the grammar.
async fn write_batch(
    app: &App,
    folder: String,
    collector: &Collector,
    fed_at: Option<UnixMs>,
) -> PortResult<PromptBatch> {
    let rules = &app.policy.collector;
    let blobs = &*app.ports.blobs;
    let mut prompts = collector.batch(app.random(), rules);
    let missing = rules.batch_prompts_min.saturating_sub(prompts.len());
    let known: BTreeSet<&str> = if missing > 0 { prompts.iter().copied().collect() } else { BTreeSet::new() };
    let spare = written(app.random()).filter(|text| !known.contains(text.as_str()));
    let feed = Feed { fed_at, filling: spare.take(missing).collect() };
    prompts.extend(feed.filling.iter().map(String::as_str));
    let batch = PromptBatch {
        made: app.now(),
        prompts: u32::try_from(prompts.len()).unwrap_or(u32::MAX),
        pages: u32::try_from(prompts.chunks(PAGE_PROMPTS).len()).unwrap_or(u32::MAX),
        folder,
    };
    put(blobs, &state(&batch.folder), json(collector)).await?;
    put(blobs, &feed_blob(&batch), json(&feed)).await?;
    put(blobs, &whole(&batch), json(&PromptsReply { prompts: &prompts })).await?;
    // Miners can fetch the whole batch. In its order, a prompt's page would show when and where the prompt was drawn (DU-3).
    let mut random = SplitMix(u64::try_from(app.random() >> 64).unwrap_or_default());
    prompts.sort_by_cached_key(|_| random.bits());
    let pages = prompts.chunks(PAGE_PROMPTS).zip(0..);
    let pages: Vec<(BlobKey, Bytes)> =
        pages.map(|(texts, number)| (page(&batch.folder, number), json(texts))).collect();
    let write = |(key, page)| async move { put(blobs, &key, page).await };
    stream::iter(pages).map(Ok).try_for_each_concurrent(PARALLEL, write).await?;
    Ok(batch)
}

/// Reads a JSON blob. None if it is missing or malformed.
async fn read_json<T: DeserializeOwned>(app: &App, blob: &str, bytes_max: u64) -> PortResult<Option<T>> {
    let bytes = match fetch(&*app.ports.blobs, &BlobKey(blob.to_owned()), bytes_max).await {
        Ok(bytes) => bytes,
        Err(error) if matches!(error.kind, PortErrorKind::NotFound | PortErrorKind::Corrupt) => {
            tracing::error!(blob, %error, "prompts are lost");
            return Ok(None);
        }
        Err(error) => return Err(error),
    };
    let read = serde_json::from_slice(&bytes).inspect_err(|error| {
        tracing::error!(blob, %error, "prompts are lost");
    });
    Ok(read.ok())
}

/// Removes blobs that nothing refers to any more.
async fn remove_blobs(app: &App, blobs: Vec<BlobKey>) {
    let store = &*app.ports.blobs;
    let remove = |blob: BlobKey| async move {
        if let Err(error) = store.delete(&blob).await {
            // The sweep of old blobs removes what is left behind.
            tracing::warn!(blob = blob.0, %error, "cannot remove prompts that are merged");
        }
    };
    stream::iter(blobs).for_each_concurrent(PARALLEL, remove).await;
}

/// Filters the prompts of a submission and drops repeated ones. Returns those accepted, and a receipt that also
/// counts the others. Prompts that earlier submissions contained are found when all are merged.
pub(super) fn sift(
    prompts: &[String],
    rules: &CollectorRules,
    filters: &PromptRules,
) -> (Vec<String>, Receipt) {
    let looked_at = prompts.len().min(rules.submission_prompts_max);
    let mut receipt = Receipt { ignored: prompts.len() - looked_at, ..Receipt::default() };
    let (mut kept, mut seen) = (Vec::new(), Seen::new(looked_at));
    for line in &prompts[..looked_at] {
        match clean_sentence(line, filters) {
            Ok(prompt) if seen.insert(&prompt) => kept.push(prompt),
            Ok(_) => receipt.repeated += 1,
            Err(_) => receipt.refused += 1,
        }
    }
    receipt.taken = kept.len();
    (kept, receipt)
}

/// Every prompt of the grammar, beginning with a random one.
fn written(random: u128) -> impl Iterator<Item = String> {
    let first = usize::try_from(random % grammar::COUNT as u128).unwrap_or_default();
    (first..first + grammar::COUNT).map(grammar::nth)
}

fn json<T: Serialize + ?Sized>(value: &T) -> Bytes {
    Bytes::from(serde_json::to_vec(value).expect("texts and whole numbers always serialise"))
}

fn whole(batch: &PromptBatch) -> BlobKey {
    BlobKey(format!("{}/whole.json", batch.folder))
}

fn feed_blob(batch: &PromptBatch) -> BlobKey {
    BlobKey(format!("{}/feed.json", batch.folder))
}

fn state(folder: &str) -> BlobKey {
    BlobKey(format!("{folder}/collector.json"))
}

fn page(folder: &str, number: u128) -> BlobKey {
    BlobKey(format!("{folder}/{number}.json"))
}

fn blobs_of(batch: &PromptBatch) -> impl Iterator<Item = BlobKey> {
    let pages = (0..batch.pages).map(|number| page(&batch.folder, number.into()));
    [whole(batch), feed_blob(batch), state(&batch.folder)].into_iter().chain(pages)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_window_is_full_and_every_prompt_is_in_equally_many_windows() {
        for prompts in [1, 1_000, 1_001, 1_004, 2_000, 2_500] {
            let size = PAGE_PROMPTS.min(prompts);
            let mut uses = vec![0_usize; prompts];
            for random in 0..prompts {
                let parts = window_parts(prompts, random as u128);
                assert_eq!(parts.iter().map(|(_, range)| range.len()).sum::<usize>(), size);
                for (number, range) in parts {
                    let stored_page = uses.chunks_mut(PAGE_PROMPTS).nth(number).unwrap();
                    for count in &mut stored_page[range] {
                        *count += 1;
                    }
                }
            }
            assert_eq!(uses, vec![size; prompts]);
        }
    }
}
