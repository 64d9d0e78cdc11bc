//! Takes the operator's files from a bucket into the [`PromptSet`], from which the processes of a deployment draw.
//!
//! Nobody waits for an import, so a fault of a file is an error in the log, once. A faulty list leaves the earlier entries
//! in use, and a faulty picture is left out.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

use futures_util::{StreamExt as _, future, stream};
use serde::{Deserialize, Serialize};
use sn17_app::ports::PortResult;
use sn17_app::{Pages, PromptImage, PromptSet, sha256};
use sn17_core::policy::TaskRules;
use sn17_environment::file::WRITTEN_BYTES_MAX;
use sn17_outbound::Outbound;
use sn17_wire::prompt::RefusedWords;

use crate::ListFile;
use crate::prompt_set::PromptList;
use crate::prompt_set::pictures::{
    FETCHED_AT_ONCE, URLS_MAX, checked, has_picture_name, is_shown, keep, urls_in,
};

/// Where the operator's files are.
pub const OWN_FOLDER: &str = "own/";
/// Maximum number of files there.
pub const OWN_FILES_MAX: usize = 10_000;
/// How the names of lists of prompts begin. So a list may be `own/prompts.txt`, or in the folder `own/prompts/`.
const PROMPTS: &str = "own/prompts";
/// The same for lists of URLs.
const PICTURE_URLS: &str = "own/picture-urls";
const PICTURES: &str = "own/pictures/";
/// The library's file with the [`Progress`].
const PROGRESS: &str = "progress";
/// Time for a picture to arrive, and so for an import to end once it is late.
const FETCHED_WITHIN: Duration = Duration::from_secs(10);

/// A file that the operator has put into the bucket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OwnFile {
    /// Begins with [`OWN_FOLDER`].
    pub name: String,
    /// Changes with its content.
    pub tag: String,
    pub bytes: u64,
}

/// One look at the operator's files.
#[derive(Debug)]
pub struct Import<'a, R, L> {
    pub prompt_set: PromptSet<'a>,
    pub rules: &'a TaskRules,
    pub words: &'a RefusedWords,
    pub outbound: &'a Outbound,
    /// Reads a file, which must not be larger than it was listed.
    pub read: R,
    /// Whether to leave the remaining pictures to the next import.
    pub is_late: L,
}

/// What has become of each picture, so that none is read twice.
#[derive(Debug, Default, Serialize, Deserialize)]
struct Progress {
    /// The limits that the pictures were checked against.
    limits: (usize, u32),
    /// The version of the files. With the next one, what could not be used is tried again.
    version: String,
    /// By [`Source::id`]; none for what cannot be used.
    pictures: BTreeMap<String, Option<PromptImage>>,
}

/// Where a picture comes from.
enum Source<'a> {
    File(&'a OwnFile),
    Url { list: &'a str, line: usize, url: String },
}

impl<R: AsyncFn(&OwnFile) -> PortResult<Vec<u8>>, L: Fn() -> bool> Import<'_, R, L> {
    /// Brings the library up to date with these files, which are all that there are. If nothing has changed, it reads
    /// only the index.
    ///
    /// # Errors
    /// Those of the bucket. The next import does what is left.
    pub async fn run(&self, files: &[OwnFile]) -> PortResult<()> {
        if files.len() > OWN_FILES_MAX {
            tracing::error!(
                "the bucket has more than {OWN_FILES_MAX} files in {OWN_FOLDER}, so no change counts: delete some"
            );
            return Ok(());
        }
        // The console of S3 makes an empty object for a folder.
        let files = files.iter().filter(|file| !file.name.ends_with('/') && is_shown(Path::new(&file.name)));
        let (pictures, lists): (Vec<_>, Vec<_>) =
            files.partition(|file| file.name.starts_with(PICTURES) || file.name.starts_with(PICTURE_URLS));
        let mut index = self.prompt_set.index().await?;

        let texts = version(&lists, (self.rules.prompt_chars_min, self.rules.prompt_chars_max, self.words));
        if index.texts.version != texts {
            let count = self.texts(&lists).await?.unwrap_or(index.texts.count);
            index.texts = Pages { version: texts, count };
            self.prompt_set.publish(&index).await?;
        }

        let version = version(&pictures, self.limits());
        if index.pictures.version != version {
            let count = match self.sources(&pictures).await? {
                Ok(sources) => self.pictures(sources, &version).await?,
                Err(fault) => {
                    log_fault(&fault, "images");
                    Some(index.pictures.count)
                }
            };
            let Some(count) = count else { return Ok(()) };
            index.pictures = Pages { version, count };
            self.prompt_set.publish(&index).await?;
        }
        Ok(())
    }

    /// Writes the prompts of all lists, and returns the number of pages. None if a list is faulty.
    async fn texts(&self, files: &[&OwnFile]) -> PortResult<Option<usize>> {
        let (lists, strays): (Vec<&OwnFile>, Vec<&OwnFile>) =
            files.iter().copied().partition(|file| file.name.starts_with(PROMPTS));
        if let Some(OwnFile { name, .. }) = strays.first() {
            tracing::error!(
                files = strays.len(),
                "{name} is not used: a name must begin with {PROMPTS}, {PICTURES} or {PICTURE_URLS}"
            );
        }
        let prompts = self.read_lists(&lists).await?.and_then(|texts| {
            let mut prompts = BTreeSet::new();
            for text in texts {
                prompts.extend(PromptList::read(&text, self.rules, self.words)?.prompts);
            }
            Ok(Vec::from_iter(prompts))
        });
        let Ok(prompts) = prompts.inspect_err(|fault| log_fault(fault, "prompts")) else { return Ok(None) };
        let count = self.prompt_set.write_texts(&prompts).await?;
        tracing::info!(prompts = prompts.len(), lists = lists.len(), "the operator's prompts have changed");
        Ok(Some(count))
    }

    /// Reads lists, of which all are in memory together. The inner error is a fault of the files.
    async fn read_lists(&self, lists: &[&OwnFile]) -> PortResult<anyhow::Result<Vec<ListFile>>> {
        let mut bytes = 0;
        if let Some(OwnFile { name, .. }) = lists.iter().find(|list| {
            bytes += list.bytes;
            bytes > WRITTEN_BYTES_MAX
        }) {
            return Ok(Err(anyhow::anyhow!(
                "with {name}, the lists have more than {WRITTEN_BYTES_MAX} bytes"
            )));
        }
        let read = async |list: &&OwnFile| {
            Ok(ListFile { path: list.name.clone().into(), bytes: (self.read)(list).await? })
        };
        let texts: Vec<PortResult<_>> =
            stream::iter(lists).map(read).buffered(FETCHED_AT_ONCE).collect().await;
        texts.into_iter().collect::<PortResult<_>>().map(Ok)
    }

    /// Every picture that these files are or name. The inner error is a fault of a list.
    async fn sources<'f>(&self, files: &[&'f OwnFile]) -> PortResult<anyhow::Result<Vec<Source<'f>>>> {
        let (pictures, lists): (Vec<_>, Vec<_>) =
            files.iter().partition(|file| file.name.starts_with(PICTURES));
        Ok(self.read_lists(&lists).await?.and_then(|texts| {
            let mut sources = Vec::new();
            for (list, text) in lists.iter().zip(texts) {
                let urls = urls_in(&text)?.into_iter();
                sources.extend(urls.map(|(line, url)| Source::Url { list: &list.name, line, url }));
                anyhow::ensure!(
                    sources.len() <= URLS_MAX,
                    "with {}, the lists name more than {URLS_MAX} URLs",
                    list.name
                );
            }
            sources.extend(pictures.into_iter().map(Source::File));
            Ok(sources)
        }))
    }

    /// Stores the pictures that are new, then writes the pages and returns their number. None if some are left.
    async fn pictures(&self, sources: Vec<Source<'_>>, version: &str) -> PortResult<Option<usize>> {
        let mut sources: BTreeMap<String, Source<'_>> =
            sources.into_iter().map(|source| (source.id(), source)).collect();
        let before: Progress = self.prompt_set.read(PROGRESS).await?.unwrap_or_default();
        let mut pictures = before.pictures;
        pictures.retain(|id, picture| {
            before.limits == self.limits()
                && (picture.is_some() || before.version == version)
                && sources.remove(id).is_some()
        });
        let all = pictures.len() + sources.len();
        let mut taken = stream::iter(sources)
            .take_while(|_| future::ready(!(self.is_late)()))
            .map(async |(id, source)| (id, self.picture(&source).await))
            .buffer_unordered(FETCHED_AT_ONCE);
        let mut outcome = Ok(());
        while let Some((id, picture)) = taken.next().await {
            match picture {
                Ok(picture) => drop(pictures.insert(id, picture)),
                Err(error) => outcome = Err(error),
            }
        }
        let progress = Progress { limits: self.limits(), version: version.to_owned(), pictures };
        self.prompt_set.write(PROGRESS, &progress).await?;
        outcome?;
        if progress.pictures.len() < all {
            tracing::info!(
                left = all - progress.pictures.len(),
                "more of the operator's images remain to be read"
            );
            return Ok(None);
        }
        let mut pictures: Vec<PromptImage> = progress.pictures.into_values().flatten().collect();
        let left_out = all - pictures.len();
        pictures.sort_by_key(|picture| picture.sha256);
        pictures.dedup();
        let count = self.prompt_set.write_pictures(&pictures).await?;
        tracing::info!(pictures = pictures.len(), left_out, "the operator's images have changed");
        Ok(Some(count))
    }

    /// Checks and stores a picture. None if it cannot be used.
    async fn picture(&self, source: &Source<'_>) -> PortResult<Option<PromptImage>> {
        let bytes_max = self.rules.image_bytes_max;
        let bytes = match source {
            Source::File(file) if file.bytes > bytes_max as u64 => {
                Err(anyhow::anyhow!("it has more than {bytes_max} bytes"))
            }
            Source::File(file) => Ok((self.read)(file).await?),
            Source::Url { url, .. } => {
                self.outbound.get_within(url, bytes_max, FETCHED_WITHIN).await.map_err(anyhow::Error::from)
            }
        };
        match bytes.and_then(|bytes| checked(&bytes, self.rules)) {
            Ok(upright) => Ok(Some(keep(upright, self.prompt_set.0).await?)),
            // Captions and the like are no fault.
            Err(fault) if matches!(source, Source::File(file) if !has_picture_name(Path::new(&file.name))) => {
                tracing::warn!("{} is left out: {fault:#}", source.place());
                Ok(None)
            }
            Err(fault) => {
                tracing::error!(
                    "{} cannot be used as a prompt: {fault:#}. It is left out: replace or delete it",
                    source.place()
                );
                Ok(None)
            }
        }
    }

    const fn limits(&self) -> (usize, u32) {
        (self.rules.image_bytes_max, self.rules.image_pixels_max)
    }
}

impl Source<'_> {
    /// Stays the same as long as the picture does. It is a hash, since a URL may hold a secret.
    fn id(&self) -> String {
        match self {
            Self::File(file) => hash(&format!("{file:?}")),
            Self::Url { url, .. } => hash(url),
        }
    }

    fn place(&self) -> String {
        match self {
            Self::File(file) => file.name.clone(),
            Self::Url { list, line, .. } => format!("line {line} of {list}"),
        }
    }
}

/// A name for these files under these rules; empty for no files.
fn version(files: &[&OwnFile], rules: impl std::fmt::Debug) -> String {
    if files.is_empty() { String::new() } else { hash(&format!("{files:?} {rules:?}")) }
}

fn hash(text: &str) -> String {
    hex::encode(&sha256(text.as_bytes())[..16])
}

fn log_fault(fault: &anyhow::Error, kind: &str) {
    tracing::error!(
        "{fault:#}. The earlier {kind} stay in use: correct the file and upload it again, or delete it"
    );
}

#[cfg(test)]
mod tests;
