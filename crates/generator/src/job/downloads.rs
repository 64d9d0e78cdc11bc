//! The downloads that continue after their attempts, so that one job's file does not delay the other jobs.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinHandle;

use super::Job;
use super::journal::Entry;
use super::progress::FailedDownload;
use crate::download;
use crate::service::Service;

/// The most files that are being downloaded or wait for their conversion. Each of them is in memory.
const FILES_MAX: usize = 10;
/// An attempt waits this long, because resuming its task costs two commits.
const QUICK_DOWNLOAD: Duration = Duration::from_millis(100);

/// By the ID of their task.
#[derive(Debug)]
pub(super) struct Downloads {
    started: Mutex<BTreeMap<String, Download>>,
    room: Arc<Semaphore>,
}

/// Dropping a download ends it.
#[derive(Debug)]
struct Download(JoinHandle<anyhow::Result<(Vec<u8>, OwnedSemaphorePermit)>>);

pub(super) enum Downloaded {
    NotYet,
    Ended(anyhow::Result<Vec<u8>>),
}

impl Default for Downloads {
    fn default() -> Self {
        Self { started: Mutex::default(), room: Arc::new(Semaphore::new(FILES_MAX)) }
    }
}

impl Downloads {
    pub(super) async fn start(&self, task_id: &str, service: &Service, address: &str) -> Downloaded {
        let (room, service, address) = (Arc::clone(&self.room), service.clone(), address.to_owned());
        let mut download = Download(tokio::spawn(async move {
            let permit = room.acquire_owned().await?;
            Ok((download::download(&service, &address, &[]).await?, permit))
        }));
        if let Ok(ended) = tokio::time::timeout(QUICK_DOWNLOAD, download.end()).await {
            return Downloaded::Ended(ended);
        }
        self.started.lock().insert(task_id.to_owned(), download);
        Downloaded::NotYet
    }

    /// `None` if the task has no download.
    pub(super) async fn take(&self, task_id: &str) -> Option<Downloaded> {
        let has_ended = self.started.lock().get(task_id)?.0.is_finished();
        if !has_ended {
            return Some(Downloaded::NotYet);
        }
        Some(Downloaded::Ended(self.remove(task_id)?.end().await))
    }

    pub(super) fn abort(&self, task_id: &str) {
        self.remove(task_id);
    }

    fn remove(&self, task_id: &str) -> Option<Download> {
        self.started.lock().remove(task_id)
    }

    /// Waits until any download has ended, because a file that waits can keep other downloads from starting.
    async fn next_ended(&self) -> Option<(String, anyhow::Result<Vec<u8>>)> {
        let mut started = std::mem::take(&mut *self.started.lock());
        let ends = started.iter_mut().map(async |(task, download)| (task.clone(), download.end().await));
        let (task, ended) = ends.collect::<FuturesUnordered<_>>().next().await?;
        started.remove(&task);
        self.started.lock().append(&mut started);
        Some((task, ended))
    }
}

impl Download {
    async fn end(&mut self) -> anyhow::Result<Vec<u8>> {
        Ok((&mut self.0).await.context("the download has crashed")??.0)
    }
}

impl Drop for Download {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl Job {
    /// The IDs of the tasks whose downloads have not ended.
    pub(crate) fn downloading_tasks(&self) -> Vec<String> {
        let started = self.downloads.started.lock();
        started
            .iter()
            .filter(|(_, download)| !download.0.is_finished())
            .map(|(task, _)| task.clone())
            .collect()
    }

    /// Waits for all downloads, and writes each file or error to the journal.
    pub(crate) async fn store_downloads(&self) {
        let Some(journal) = &self.journal else { return };
        while let Some((task, ended)) = self.downloads.next_ended().await {
            let is_meant = |entry: &Entry| entry.job.task == task && entry.job.is_open();
            let Some(Entry { mut job, .. }) = journal.entries().into_iter().find(is_meant) else { continue };
            match ended {
                Ok(file) => journal.keep_result(&job, &file),
                Err(error) => {
                    job.failed_download = Some(FailedDownload::of(&error));
                    journal.keep(&job);
                }
            }
        }
    }
}
