//! Copies the files of a stack's bucket to a folder and back. Files that are there already are skipped.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::path::Path;
use std::time::{Duration, SystemTime};

use anyhow::Context;
use aws_config::timeout::TimeoutConfig;
use aws_sdk_s3::Client;
use aws_sdk_s3::operation::get_object::GetObjectError;
use aws_sdk_s3::types::{ChecksumAlgorithm, ChecksumMode};
use fs_err as fs;
use futures_util::{StreamExt, stream};
use tempfile::NamedTempFile;

use crate::cloud::Cloud;

const DOWNLOADS_AT_ONCE: usize = 16;
/// Each is held in memory.
const UPLOADS_AT_ONCE: usize = 6;
/// Larger files, such as source meshes, are uploaded one at a time, which saves memory and gives each the whole bandwidth.
const SMALL_BYTES_MAX: u64 = 32 << 20;
/// For a source mesh of 256 MiB at 1 Mbit/s.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(2400);
/// Every deployment uploads these again.
const MODELS: &str = "models/";

pub(crate) struct Bucket<'a> {
    cloud: &'a Cloud,
    client: Client,
    name: String,
}

struct Object {
    /// Only of a deleted one.
    version: Option<String>,
    bytes: u64,
    modified: SystemTime,
}

impl<'a> Bucket<'a> {
    pub(crate) fn new(cloud: &'a Cloud, name: String) -> Self {
        let config = aws_sdk_s3::config::Builder::from(&cloud.config)
            .force_path_style(cloud.account.emulator.is_some());
        Self { cloud, client: Client::from_conf(config.build()), name }
    }

    /// Returns the names of the bucket's files. Unfinished downloads are in `scratch`.
    pub(crate) fn download(
        &self,
        folder: &Path,
        scratch: &Path,
        with_deleted: bool,
    ) -> anyhow::Result<BTreeSet<String>> {
        let mut objects = self.list(with_deleted)?;
        objects.retain(|name, _| {
            let is_file = name
                .split('/')
                .all(|part| !part.is_empty() && !part.starts_with('.') && !part.contains(char::is_control));
            if !is_file && !name.ends_with('/') {
                self.cloud.progress.say(
                    "warning",
                    &format!("{name:?} is skipped: rename it in the bucket to have it backed up"),
                );
            }
            is_file
        });
        let is_missing = |(name, object): &(&String, &Object)| {
            !fs::metadata(folder.join(name))
                .is_ok_and(|file| file.len() == object.bytes && file.modified().ok() == Some(object.modified))
        };
        let missing = objects.iter().filter(is_missing).collect();
        self.each(missing, objects.len(), DOWNLOADS_AT_ONCE, async |(name, object)| {
            self.get(name, object, &folder.join(name), scratch)
                .await
                .with_context(|| format!("cannot download {name}"))
        })?;
        Ok(objects.into_keys().collect())
    }

    pub(crate) fn upload(&self, folder: &Path, names: &[String]) -> anyhow::Result<()> {
        let there = self.list(false)?;
        let missing = names.iter().filter(|name| !there.contains_key(*name));
        let (large, small): (Vec<&String>, Vec<&String>) = missing
            .partition(|name| fs::metadata(folder.join(name)).is_ok_and(|file| file.len() > SMALL_BYTES_MAX));
        self.each(small, names.len() - large.len(), UPLOADS_AT_ONCE, async |name| {
            self.put(folder, name).await
        })?;
        if large.is_empty() {
            return Ok(());
        }
        self.each(large, names.len(), 1, async |name| self.put(folder, name).await)
    }

    async fn put(&self, folder: &Path, name: &str) -> anyhow::Result<()> {
        let timeouts = TimeoutConfig::builder().operation_attempt_timeout(UPLOAD_TIMEOUT).build();
        let put = self
            .client
            .put_object()
            .bucket(&self.name)
            .key(name)
            .checksum_algorithm(ChecksumAlgorithm::Crc32);
        let put = put.body(fs::read(folder.join(name))?.into()).customize();
        let sent =
            put.config_override(aws_sdk_s3::config::Builder::new().timeout_config(timeouts)).send().await;
        sent.map(drop).with_context(|| format!("cannot upload {name}"))
    }

    fn each<T>(
        &self,
        missing: Vec<T>,
        all: usize,
        at_once: usize,
        copy: impl AsyncFn(T) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let mut done = all - missing.len();
        self.cloud.progress.during("files", &format!("copying {} of {all}", missing.len()), |state| {
            let mut copies = stream::iter(missing).map(|file| Box::pin(copy(file))).buffer_unordered(at_once);
            while let Some(copied) = self.cloud.runtime.block_on(copies.next()) {
                copied?;
                done += 1;
                *state.lock() = format!("{done} of {all} are copied");
            }
            Ok(())
        })
    }

    async fn get(&self, name: &str, object: &Object, to: &Path, scratch: &Path) -> anyhow::Result<()> {
        let get =
            self.client.get_object().bucket(&self.name).key(name).set_version_id(object.version.clone());
        let mut body = match get.checksum_mode(ChecksumMode::Enabled).send().await {
            // It was deleted since the listing. The check tells whether it is missed.
            Err(error) if error.as_service_error().is_some_and(GetObjectError::is_no_such_key) => {
                return Ok(());
            }
            answer => answer?.body,
        };
        let mut file = NamedTempFile::new_in(scratch)?;
        while let Some(bytes) = body.try_next().await? {
            file.write_all(&bytes)?;
        }
        // `serve` deletes blobs by this time.
        file.as_file().set_modified(object.modified)?;
        file.as_file().sync_all()?;
        fs::create_dir_all(to.parent().unwrap_or(to))?;
        file.persist(to)?;
        Ok(())
    }

    fn list(&self, with_deleted: bool) -> anyhow::Result<BTreeMap<String, Object>> {
        let (mut objects, mut key, mut version) = (BTreeMap::new(), None, None);
        loop {
            let list = self
                .client
                .list_object_versions()
                .bucket(&self.name)
                .set_key_marker(key)
                .set_version_id_marker(version);
            let page = self
                .cloud
                .runtime
                .block_on(list.send())
                .with_context(|| format!("cannot list the bucket {}", self.name))?;
            for listed in page.versions.unwrap_or_default() {
                let (name, is_current) = (listed.key.unwrap_or_default(), listed.is_latest == Some(true));
                if (is_current || with_deleted) && !name.starts_with(MODELS) {
                    // An object's newest version comes first.
                    objects.entry(name).or_insert(Object {
                        version: listed.version_id.filter(|_| !is_current),
                        bytes: listed.size.unwrap_or_default().try_into()?,
                        modified: listed
                            .last_modified
                            .context("S3 lists an object without its time")?
                            .try_into()?,
                    });
                }
            }
            if page.is_truncated != Some(true) {
                return Ok(objects);
            }
            (key, version) = (page.next_key_marker, page.next_version_id_marker);
        }
    }
}
