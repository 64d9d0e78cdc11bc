//! Copies a set of models from the bucket to the function's disk.

use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use futures_util::TryStreamExt as _;
use futures_util::future::try_join_all;
use ring::digest::{self, SHA256};
use sn17_app::ports::{BlobKey, Blobs, PortErrorKind};
use sn17_score::manifest::{FILE_NAME, File, Manifest};
use tokio::fs;
use tokio::io::AsyncWriteExt as _;

/// Copies the set at `prefix` into `folder`. Files that an earlier call has copied are kept.
///
/// # Errors
/// Names the file that is missing or is not what the manifest says.
pub(super) async fn fetch(blobs: &dyn Blobs, prefix: &str, folder: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(folder).await.with_context(|| format!("cannot create {}", folder.display()))?;
    copy(blobs, prefix, FILE_NAME, &folder.join(FILE_NAME)).await?;
    let manifest = Manifest::read(folder).with_context(|| format!("{prefix}/{FILE_NAME} is damaged"))?;
    // Ratings are money, so whatever was uploaded by mistake, synthetic models above all, rates nobody.
    let wanted = prefix.rsplit('/').next().unwrap_or_default();
    ensure!(manifest.version == wanted, "{prefix}/ has the models `{}`, not `{wanted}`", manifest.version);
    try_join_all(manifest.files().into_iter().map(|file| fetch_file(blobs, prefix, file, folder))).await?;
    Ok(())
}

/// A file gets its name only when it is whole.
async fn fetch_file(blobs: &dyn Blobs, prefix: &str, file: &File, folder: &Path) -> anyhow::Result<()> {
    let File { name, sha256 } = file;
    let is_plain = BlobKey(name.clone()).parts().is_ok_and(|parts| parts.len() == 1);
    ensure!(is_plain, "{prefix}/{FILE_NAME} names `{name}`, which is not a plain file name");
    let (whole, partial) = (folder.join(name), folder.join(format!("{name}.part")));
    if whole.is_file() {
        return Ok(());
    }
    let found = copy(blobs, prefix, name, &partial).await?;
    ensure!(found == *sha256, "{prefix}/{name} is damaged: its SHA-256 is not the manifest's");
    fs::rename(&partial, &whole).await.with_context(|| format!("cannot write {}", whole.display()))
}

/// Returns the SHA-256 of what it has written.
async fn copy(blobs: &dyn Blobs, prefix: &str, name: &str, to: &Path) -> anyhow::Result<String> {
    let mut blob = match blobs.get(&BlobKey(format!("{prefix}/{name}"))).await {
        Err(error) if error.kind == PortErrorKind::NotFound => bail!("the bucket has no {prefix}/{name}"),
        blob => blob?,
    };
    let cannot_write = || format!("cannot write {}", to.display());
    let mut file = fs::File::create(to).await.with_context(cannot_write)?;
    let mut hash = digest::Context::new(&SHA256);
    while let Some(chunk) = blob.stream.try_next().await? {
        hash.update(&chunk);
        file.write_all(&chunk).await.with_context(cannot_write)?;
    }
    file.flush().await.with_context(cannot_write)?;
    Ok(hex::encode(hash.finish()))
}
