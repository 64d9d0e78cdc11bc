//! Downloads published files, such as the weights of a network, into a folder.
//!
//! A file that is not complete yet is called `NAME.part`. It gets its name when its checksum is right, so a reader never
//! finds half a file. What has come stays when a download breaks off, and the next one continues there.

mod answer;
mod disk;
mod error;
mod fetch;
mod hub;
mod meter;
mod partial;
mod request;
#[cfg(test)]
mod tests;
mod turn;

use std::borrow::Cow;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use reqwest::ClientBuilder;
use sn17_outbound::client_builder;

pub use error::DownloadError;
pub use meter::{Progress, logged};

use fetch::Fetcher;
use hub::Hub;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Remote {
    /// Where it is published. The variable `HF_ENDPOINT` replaces `https://huggingface.co` at its start. If it names a
    /// commit that the server does not give, the branch `main` is asked.
    pub url: Cow<'static, str>,
    /// Its name in the folder.
    pub name: Cow<'static, str>,
    pub bytes: u64,
    /// The length of the published file, if only its first `bytes` are wanted. Then `sha256` is that of those bytes.
    pub whole_bytes: Option<u64>,
    /// Its SHA-256 in lowercase hexadecimal digits.
    pub sha256: Cow<'static, str>,
}

impl Remote {
    /// The length of the file on the server.
    fn published_bytes(&self) -> u64 {
        self.whole_bytes.unwrap_or(self.bytes)
    }

    /// The header `Range` that asks for what is wanted from byte `from` on; none if that is the whole file.
    fn range_from(&self, from: u64) -> Option<String> {
        match self.whole_bytes {
            Some(_) => Some(format!("bytes={from}-{}", self.bytes.saturating_sub(1))),
            None => (from > 0).then(|| format!("bytes={from}-")),
        }
    }
}

/// How much of some files a folder has, by their lengths.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stored {
    /// All of them.
    Complete,
    /// This many bytes, of complete files and partial ones.
    Partial(u64),
}

/// How a download reaches its server, and how long it waits.
struct Setup {
    client: ClientBuilder,
    hub: Hub,
    limits: Limits,
}

/// Times and sizes that the tests make smaller.
#[derive(Clone, Copy)]
struct Limits {
    /// The longest time until a connection is made, with the look-up of the host's name.
    connected_within: Duration,
    /// The longest time without a byte from the server.
    silent_for: Duration,
    /// The pauses after failures in a row; the next failure ends the download.
    pauses: &'static [Duration],
    /// The longest pause that a server may ask for.
    asked_pause_max: Duration,
    /// After this many new bytes, failures are counted from zero again.
    worthwhile_bytes: u64,
    /// The time between two reports of the progress, and between two looks at the download of another program.
    seen_every: Duration,
}

const LIMITS: Limits = Limits {
    connected_within: Duration::from_secs(10),
    silent_for: Duration::from_secs(30),
    pauses: &[
        Duration::from_secs(1),
        Duration::from_secs(2),
        Duration::from_secs(5),
        Duration::from_secs(10),
    ],
    // Hugging Face counts requests over five minutes.
    asked_pause_max: Duration::from_secs(310),
    worthwhile_bytes: 1 << 20,
    seen_every: Duration::from_millis(250),
};

/// Downloads the files that a folder lacks, and returns once all are there and their checksums are right. The folder is
/// created if necessary. If another program is downloading to it, this one waits and reports that one's progress.
///
/// To cancel it, drop the future; the next call continues with what has come.
///
/// # Errors
/// [`DownloadError`]. If no server answers at all, it is [`DownloadError::Unreachable`], after 10 seconds at the latest.
pub async fn download(
    files: &[Remote],
    folder: &Path,
    progress: &(dyn Fn(Progress) + Send + Sync),
) -> Result<(), DownloadError> {
    let hub = Hub::of_environment();
    let client = if hub.is_loopback() { client_builder().no_proxy() } else { client_builder() };
    let setup = Setup { client, hub, limits: LIMITS };
    download_with(setup, files, folder, progress).await
}

async fn download_with(
    setup: Setup,
    files: &[Remote],
    folder: &Path,
    progress: &(dyn Fn(Progress) + Send + Sync),
) -> Result<(), DownloadError> {
    // A complete folder may be one that cannot be written, so nothing is created in it.
    let lacking_before = lacking(files.iter().collect(), folder).await?;
    let Some(first) = lacking_before.first() else { return Ok(()) };
    if setup.hub.is_offline {
        return Err(DownloadError::Offline(first.name.to_string()));
    }
    fs::create_dir_all(folder).map_err(DownloadError::file(folder))?;
    let turn = turn::wait(files, folder, progress, setup.limits.seen_every).await?;
    // Another program may have completed files in the meantime.
    let lacking = lacking(lacking_before, folder).await?;
    for file in &lacking {
        discard(file, folder)?;
    }
    disk::check_space(&lacking, folder)?;
    let mut fetcher = Fetcher::new(setup, files, folder, progress, turn)?;
    for file in lacking {
        fetcher.fetch(file).await?;
    }
    Ok(())
}

/// Deletes a damaged file. By its length it could pass for a complete one, and its space may be needed.
fn discard(file: &Remote, folder: &Path) -> Result<(), DownloadError> {
    let path = folder.join(&*file.name);
    if path.is_file() {
        tracing::warn!("`{}` is damaged, and is downloaded again", path.display());
        fs::remove_file(&path).map_err(DownloadError::file(&path))?;
    }
    Ok(())
}

/// The files that are not there with the right checksum.
async fn lacking<'a>(files: Vec<&'a Remote>, folder: &Path) -> Result<Vec<&'a Remote>, DownloadError> {
    let mut lacking = Vec::new();
    for file in files {
        if !partial::is_right(file, folder).await? {
            lacking.push(file);
        }
    }
    Ok(lacking)
}

/// How much of these files a folder has. It looks at their lengths only, which is quick; [`download`] also checks what is
/// in them.
pub fn stored(files: &[Remote], folder: &Path) -> Stored {
    if files.iter().all(|file| is_complete(file, folder)) {
        return Stored::Complete;
    }
    Stored::Partial(files.iter().map(|file| bytes_stored(file, folder)).sum())
}

fn is_complete(file: &Remote, folder: &Path) -> bool {
    fs::metadata(folder.join(&*file.name)).is_ok_and(|found| found.len() == file.bytes)
}

/// The bytes of a file that a folder has, in the complete file or the partial one.
fn bytes_stored(file: &Remote, folder: &Path) -> u64 {
    if is_complete(file, folder) {
        return file.bytes;
    }
    fs::metadata(partial_path(file, folder)).map_or(0, |found| found.len().min(file.bytes))
}

fn partial_path(file: &Remote, folder: &Path) -> PathBuf {
    folder.join(format!("{}.part", file.name))
}
