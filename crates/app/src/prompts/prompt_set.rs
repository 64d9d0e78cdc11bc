//! The operator's own prompts and pictures in the blob store, for hosts whose processes are many and short-lived.
//!
//! One process checks what the operator has provided, and writes it in pages. Each of the others holds one page of texts and
//! one of pictures, so that neither its start nor its memory grows with the operator's lists.

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;

use crate::files::blobs::{fetch, put};
use crate::ports::{BlobKey, Blobs, PortErrorKind, PortResult};
use crate::prompts::collector::{PAGE_PROMPTS, PAGE_SECS};
use crate::{App, PromptImage};

/// The file that says which pages there are.
const INDEX: &str = "index";
/// Maximum size of a file in bytes. The pages of usual prompts have 50 KB.
const FILE_BYTES_MAX: u64 = 32 << 20;
/// Number of pages written concurrently.
const PARALLEL: usize = 16;

/// The folder `library/` of a blob store, in which nothing expires.
#[derive(Clone, Copy)]
pub struct PromptSet<'a>(pub &'a dyn Blobs);

/// What the library has.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PromptSetIndex {
    pub texts: Pages,
    pub pictures: Pages,
}

/// The pages of one kind.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pages {
    /// Changes with the operator's files; empty if there are none.
    pub version: String,
    pub count: usize,
}

impl std::fmt::Debug for PromptSet<'_> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("PromptSet").finish_non_exhaustive()
    }
}

impl PromptSet<'_> {
    /// The index; an empty one if there is none.
    pub async fn index(self) -> PortResult<PromptSetIndex> {
        Ok(self.read(INDEX).await?.unwrap_or_default())
    }

    /// Has every process draw from these pages, which must have been written.
    pub async fn publish(self, index: &PromptSetIndex) -> PortResult<()> {
        self.write(INDEX, index).await
    }

    /// Writes the pages of texts over those that there are; returns their number.
    pub async fn write_texts(self, texts: &[String]) -> PortResult<usize> {
        self.write_pages("texts", texts).await
    }

    /// The same for pictures that are stored.
    pub async fn write_pictures(self, pictures: &[PromptImage]) -> PortResult<usize> {
        self.write_pages("pictures", pictures).await
    }

    /// Entries are dealt out in turn, so that no page is much shorter than another.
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

    /// Reads a file of JSON. None if it is missing or malformed, since all can be made again.
    pub async fn read<T: DeserializeOwned>(self, name: &str) -> PortResult<Option<T>> {
        match fetch(self.0, &key(name), FILE_BYTES_MAX).await {
            Ok(bytes) => Ok(serde_json::from_slice(&bytes).ok()),
            Err(error) if error.kind == PortErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Writes a file of JSON.
    pub async fn write<T: Serialize + Sync>(self, name: &str, value: &T) -> PortResult<()> {
        let json = serde_json::to_vec(value).expect("texts and whole numbers always serialise");
        put(self.0, &key(name), json.into()).await
    }
}

fn key(name: &str) -> BlobKey {
    BlobKey(format!("library/{name}.json"))
}

/// What a process has taken from the library.
#[derive(Debug, Default)]
pub(crate) struct Reader(Mutex<Taken>);

#[derive(Debug, Default)]
struct Taken {
    index: PromptSetIndex,
    /// When to read the index again.
    look_at: UnixMs,
    /// When to take other pages, even if the index is the same.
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

/// Looks at the library if it is time to. Only one of many concurrent requests does so and waits for it. If it fails,
/// the current prompts stay in use.
pub(crate) async fn follow_prompt_set(app: &App) {
    let Some(Reader(taken)) = &app.prompt_set else { return };
    let now = app.now();
    {
        let mut taken = taken.lock();
        if now < taken.look_at {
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
    let is_current = |taken: &Taken| taken.index == index && now < taken.turn_at;
    if is_current(&taken.lock()) {
        return Ok(());
    }
    let texts = prompt_set.any_page("texts", &index.texts, app.random()).await?;
    let pictures = prompt_set.any_page("pictures", &index.pictures, app.random()).await?;
    app.prompts.replace_own(texts, pictures);
    let mut taken = taken.lock();
    (taken.index, taken.turn_at) = (index, now.plus_secs(PAGE_SECS));
    Ok(())
}
