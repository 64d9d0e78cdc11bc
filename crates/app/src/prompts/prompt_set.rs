//! Stores the operator's text and image prompts in the blob store, for hosts with many short-lived processes.
//!
//! One process validates the operator's prompts and writes them in pages. Every other process holds one page of text
//! prompts and one page of images, so that its startup time and memory do not grow with the prompt set.

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;

use crate::files::blobs::{fetch, put};
use crate::ports::{BlobKey, Blobs, PortErrorKind, PortResult};
use crate::process::freshness::is_fresh;
use crate::{App, PromptImage};

/// Prompts on a page. Only one page is held in memory to draw from, however large the batch is.
pub(crate) const PAGE_PROMPTS: usize = 1_000;

/// Seconds until another page of the batch replaces the current one.
pub(crate) const PAGE_SECS: u64 = 600;

/// The name of the file that lists the pages.
const INDEX: &str = "index";
/// Maximum size of a file. A page of typical prompts has 50 KB.
const FILE_BYTES_MAX: u64 = 32 << 20;
/// Number of pages written concurrently.
const PARALLEL: usize = 16;

/// The operator's prompts in a blob store. They are stored in the folder `library/`, where nothing expires.
#[derive(Clone, Copy)]
pub struct PromptSet<'a>(pub &'a dyn Blobs);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PromptSetIndex {
    pub texts: Pages,
    pub pictures: Pages,
}

/// The pages of one kind of prompt.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pages {
    /// Changes when the operator's files change. Empty if there are no files.
    pub version: String,
    pub count: usize,
}

impl std::fmt::Debug for PromptSet<'_> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("PromptSet").finish_non_exhaustive()
    }
}

impl PromptSet<'_> {
    /// Returns an empty index if no index is stored.
    pub async fn index(self) -> PortResult<PromptSetIndex> {
        Ok(self.read(INDEX).await?.unwrap_or_default())
    }

    /// Makes every process use the pages in `index`. The pages must be written first.
    pub async fn publish(self, index: &PromptSetIndex) -> PortResult<()> {
        self.write(INDEX, index).await
    }

    /// Overwrites the pages of text prompts. Returns the number of pages.
    pub async fn write_texts(self, texts: &[String]) -> PortResult<usize> {
        self.write_pages("texts", texts).await
    }

    /// Overwrites the pages of image prompts, whose images must already be stored. Returns the number of pages.
    pub async fn write_pictures(self, pictures: &[PromptImage]) -> PortResult<usize> {
        self.write_pages("pictures", pictures).await
    }

    /// Distributes the entries round-robin, so that all pages have a similar length.
    async fn write_pages<T: Serialize + Sync>(self, kind: &str, entries: &[T]) -> PortResult<usize> {
        let count = entries.len().div_ceil(PAGE_PROMPTS);
        let write = |number: usize| async move {
            let page: Vec<&T> = entries[number..].iter().step_by(count).collect();
            self.write(&format!("{kind}/{number}"), &page).await
        };
        stream::iter(0..count).map(Ok).try_for_each_concurrent(PARALLEL, write).await?;
        Ok(count)
    }

    async fn any_page<T: DeserializeOwned>(
        self,
        kind: &str,
        pages: &Pages,
        random: u128,
    ) -> PortResult<Vec<T>> {
        let Some(number) = random.checked_rem(pages.count as u128) else { return Ok(Vec::new()) };
        let page = self.read(&format!("{kind}/{number}")).await?;
        if page.is_none() {
            tracing::error!(
                "a page of the operator's {kind} is lost: delete library/{INDEX}.json to have all written again"
            );
        }
        Ok(page.unwrap_or_default())
    }

    /// Reads a JSON file. A missing or malformed file gives `None`, because every file can be regenerated.
    pub async fn read<T: DeserializeOwned>(self, name: &str) -> PortResult<Option<T>> {
        match fetch(self.0, &key(name), FILE_BYTES_MAX).await {
            Ok(bytes) => Ok(serde_json::from_slice(&bytes).ok()),
            Err(error) if error.kind == PortErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Writes a JSON file.
    pub async fn write<T: Serialize + Sync>(self, name: &str, value: &T) -> PortResult<()> {
        let json = serde_json::to_vec(value).expect("texts and whole numbers always serialise");
        put(self.0, &key(name), json.into()).await
    }
}

fn key(name: &str) -> BlobKey {
    BlobKey(format!("library/{name}.json"))
}

/// Tracks which version of the prompt set a process has loaded.
#[derive(Debug, Default)]
pub(crate) struct Reader(Mutex<Taken>);

#[derive(Debug, Default)]
struct Taken {
    index: PromptSetIndex,
    /// When to read the index again.
    look_at: UnixMs,
    /// When to load other pages, even if the index is unchanged.
    turn_at: UnixMs,
}

impl App {
    /// Draws the operator's own prompts from the [`PromptSet`], and follows its changes.
    #[must_use]
    pub fn with_prompt_set(mut self) -> Self {
        self.prompt_set = Some(Reader::default());
        self
    }
}

/// Reloads the prompt set if a check is due. Only one of several concurrent requests does the work and waits for it.
/// After a failure, the current prompts stay in use.
pub(crate) async fn follow_prompt_set(app: &App) {
    let Some(Reader(taken)) = &app.prompt_set else { return };
    let now = app.now();
    {
        let mut taken = taken.lock();
        if is_fresh(taken.look_at, app.policy.collector.retry_secs.saturating_mul(1000), now) {
            return;
        }
        taken.look_at = now.plus_secs(app.policy.collector.retry_secs);
    }
    if let Err(error) = take_pages(app, taken, now).await {
        tracing::warn!(%error, "cannot read the operator's prompts, using the cached ones");
    }
}

async fn take_pages(app: &App, taken: &Mutex<Taken>, now: UnixMs) -> PortResult<()> {
    let prompt_set = PromptSet(&*app.ports.blobs);
    let index = prompt_set.index().await?;
    let is_current = |taken: &Taken| taken.index == index && is_fresh(taken.turn_at, PAGE_SECS * 1000, now);
    if is_current(&taken.lock()) {
        return Ok(());
    }
    let texts = prompt_set.any_page("texts", &index.texts, app.random()).await?;
    let pictures = prompt_set.any_page("pictures", &index.pictures, app.random()).await?;
    app.prompts.replace_own(texts, pictures, index.texts.count);
    let mut taken = taken.lock();
    (taken.index, taken.turn_at) = (index, now.plus_secs(PAGE_SECS));
    Ok(())
}
