//! What must survive a restart so that nobody pays twice: a generator's open jobs, and its paid calls of the day.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicU32;
use std::time::{Duration, SystemTime};

use anyhow::Context as _;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use sn17_core::policy::OnDemandRules;
use sn17_teams::model::category::Category;
use sn17_teams::model::paid_job::JobState;
use sn17_teams::model::pause::Pause;

use super::calls::Calls;
use super::progress::Progress;
use crate::failure::{Diagnosis, earlier_lost_response, not_started};
use crate::kept;
use crate::prompt::short_hash;
use crate::storage::StateFolder;

/// No task waits for an older job.
const ABANDONED_AFTER: Duration = Duration::from_secs(OnDemandRules::QUEUE_SECS_MAX);
const JOB: &str = "job";
const RESULT: &str = "result";
const CALLS: &str = "calls.json";
const FAILURES: &str = "failures.json";

/// A folder, which all processes with the same generator share.
#[derive(Debug)]
pub(crate) struct Journal {
    pub(super) folder: StateFolder,
    /// Where the day's calls are counted. Two journals of one account share this folder, and so the limit.
    pub(super) calls_folder: PathBuf,
    pub(super) calls_per_day: u32,
    /// The paid calls that this process has sent, and the service has not refused.
    pub(super) calls_made: AtomicU32,
    /// The jobs that could not be written, by their files. A full disk must not lose what is paid for.
    unsaved: Mutex<BTreeMap<PathBuf, Progress>>,
}

/// A job in the folder.
pub(super) struct Entry {
    pub(super) job: Progress,
    pub(super) is_abandoned: bool,
}

impl Journal {
    /// Creates no file.
    pub(super) fn unchecked(folder: StateFolder, calls_per_day: u32) -> Self {
        Self {
            calls_folder: folder.path.clone(),
            folder,
            calls_per_day,
            calls_made: AtomicU32::new(0),
            unsaved: Mutex::default(),
        }
    }

    pub(super) fn open(folder: StateFolder, calls_per_day: u32) -> anyhow::Result<Self> {
        let journal = Self::unchecked(folder, calls_per_day);
        journal.lock().with_context(|| {
            format!(
                "cannot keep track of paid jobs in {}; name another folder with --paid-jobs",
                journal.folder.path.display()
            )
        })?;
        Ok(journal)
    }

    pub(super) fn calls_left(&self) -> anyhow::Result<u32> {
        Ok(self.calls_per_day.saturating_sub(self.committed_calls()?.count))
    }

    /// Why no job of so many calls can begin now, if none can.
    pub(super) fn shortage(&self, needed: u32) -> Option<Pause> {
        match self.committed_calls() {
            Ok(calls) => calls.shortage(needed, self.calls_per_day),
            Err(error) => Some(Pause {
                cause: format!("{error:#}"),
                category: Category::LocalStorage.code().to_owned(),
                ..Pause::default()
            }),
        }
    }

    pub(super) fn check_calls_left(&self, needed: u32) -> anyhow::Result<()> {
        let (left, limit) = (self.calls_left().map_err(unusable)?, self.calls_per_day);
        if left >= needed {
            return Ok(());
        }
        let detail = format!(
            "{left} of {limit} paid calls are left until midnight UTC, and an object takes {needed}; raise the limit with \
             --calls-per-day"
        );
        Err(not_started(Category::DailyLimit, format!("the daily limit is reached: {detail}")))
    }

    /// Counts all calls of a new job together, so that the limit never stops one half way.
    pub(super) fn reserve(&self, job: &mut Progress, needed: u32) -> anyhow::Result<()> {
        let _lock = self.lock().map_err(unusable)?;
        if let Some(stored) = self.load(job)? {
            *job = stored;
            if !job.needs_reservation() {
                return Ok(());
            }
        }
        self.check_calls_left(needed)?;
        let before = self.calls().map_err(unusable)?;
        // The count first: a kill in between then wastes calls of the day, and never exceeds them.
        self.write_calls(Calls { count: before.count + needed, ..before }).map_err(unusable)?;
        job.reserved = Calls { day: before.day, count: needed };
        self.save(job).map_err(unusable).inspect_err(|_| drop(self.write_calls(before)))
    }

    /// Notes a paid request before it is sent.
    pub(super) fn start(&self, job: &mut Progress) -> anyhow::Result<()> {
        let _lock = self.lock().map_err(unusable)?;
        let is_overtaken = |stored: Progress| stored.state == JobState::Starting || stored.step > job.step;
        if self.load(job)?.is_some_and(is_overtaken) {
            return Err(earlier_lost_response());
        }
        // What was reserved yesterday is sent today, and counts today. A stored job may have reserved nothing.
        let today = self.calls().map_err(unusable)?;
        if job.reserved.day != today.day || job.reserved.count == 0 {
            let count = job.reserved.count.max(1);
            if job.reserved.count > 0 && !job.reserved.is_carried_over_to(today) {
                self.check_calls_left(count)?;
            }
            self.write_calls(Calls { count: today.count + count, ..today }).map_err(unusable)?;
            job.reserved = Calls { day: today.day, count };
        }
        let reserved = Calls { count: job.reserved.count - 1, ..job.reserved };
        let started = Progress {
            state: JobState::Starting,
            reserved,
            sent: job.sent + 1,
            paid_at: Some(SystemTime::now()),
            ..job.clone()
        };
        self.save(&started).map_err(unusable)?;
        *job = started;
        Ok(())
    }

    /// Finds the job of the same task and seed.
    pub(super) fn load(&self, job: &Progress) -> anyhow::Result<Option<Progress>> {
        self.load_file(&self.file(job, JOB)).map_err(unreadable)
    }

    /// Writes a job, or else remembers it for as long as the process runs.
    pub(super) fn keep(&self, job: &Progress) {
        if let Err(error) = self.save(job) {
            tracing::warn!("a job could not be resumed after a restart: {error:#}");
            self.unsaved.lock().insert(self.file(job, JOB), job.clone());
        }
    }

    pub(super) fn result(&self, job: &Progress) -> anyhow::Result<Vec<u8>> {
        let file = self.file(job, RESULT);
        let content = self.folder.storage.read(&file);
        content.with_context(|| format!("cannot read {}", file.display())).map_err(unreadable)
    }

    pub(super) fn lacks_result(&self, job: &Progress) -> bool {
        self.folder
            .storage
            .read(&self.file(job, RESULT))
            .is_err_and(|error| error.kind() == ErrorKind::NotFound)
    }

    /// Writes a job that comes from another journal, with its file if the file was fetched.
    pub(super) fn import(&self, job: &Progress, result: Option<&[u8]>) -> anyhow::Result<()> {
        if let Some(result) = result {
            self.folder.storage.write(&self.file(job, RESULT), result)?;
        }
        self.save(job)
    }

    /// A job whose file cannot be written stays as it is, so that the file is fetched again if need be.
    pub(super) fn keep_result(&self, job: &Progress, result: &[u8]) {
        match self.folder.storage.write(&self.file(job, RESULT), result) {
            Ok(()) => self.keep(&Progress { state: JobState::Fetched, cancel: None, ..job.clone() }),
            Err(error) => tracing::warn!("an object would not survive a restart: {error:#}"),
        }
    }

    pub(super) fn entries(&self) -> Vec<Entry> {
        let storage = &self.folder.storage;
        let mut files = self.folder.files();
        files.retain(|file| file.extension().is_some_and(|ending| ending == JOB));
        files.extend(self.unsaved.lock().keys().filter(|file| !storage.exists(file)).cloned());
        let entry = |file: PathBuf| {
            let age = storage.written_at(&file).and_then(|time| time.elapsed().ok());
            Some(Entry { job: self.load_file(&file).ok()??, is_abandoned: age > Some(ABANDONED_AFTER) })
        };
        files.into_iter().filter_map(entry).collect()
    }

    /// Records that the job's pipeline worked when the job was paid for. A late download says nothing about newer jobs.
    pub(super) fn note_delivery(&self, job: &Progress) {
        // Without this record, a task whose jobs have failed only waits longer.
        if let Some(paid_at) = job.paid_at.max(self.last_delivery(job))
            && let Ok(json) = serde_json::to_vec(&paid_at)
        {
            let _ = self.folder.storage.write(&self.delivery_file(job), &json);
        }
    }

    pub(super) fn last_delivery(&self, job: &Progress) -> Option<SystemTime> {
        self.read(&self.delivery_file(job)).ok()?
    }

    pub(super) fn failures_in_a_row(&self) -> u32 {
        self.read(&self.folder.path.join(FAILURES)).ok().flatten().unwrap_or(0)
    }

    pub(super) fn set_failures_in_a_row(&self, count: u32) {
        let file = self.folder.path.join(FAILURES);
        if count == 0 {
            self.folder.storage.remove(&file);
        } else if let Err(error) = self.folder.storage.write(&file, count.to_string().as_bytes()) {
            tracing::warn!("a failed job does not lower the concurrency: {error:#}");
        }
    }

    fn delivery_file(&self, job: &Progress) -> PathBuf {
        self.folder.path.join(format!("last-{}.json", job.pipeline))
    }

    /// Copies a file to where the operator finds it.
    pub(super) fn keep_for_operator(&self, job: &Progress, file: &[u8]) -> anyhow::Result<PathBuf> {
        let state_folder = StateFolder { path: self.folder.path.with_file_name(""), ..self.folder.clone() };
        kept::store(Some(&state_folder), &job.task, file)
    }

    /// Keeps the file of a job that no task wants. Returns `None` if the job has no file.
    pub(super) fn rescue_result(&self, job: &Progress) -> Option<anyhow::Result<PathBuf>> {
        if self.lacks_result(job) {
            return None;
        }
        let stored = self.result(job).and_then(|file| self.keep_for_operator(job, &file));
        tracing::warn!("no task has claimed a paid file; {}", kept::location(&stored));
        Some(stored)
    }

    /// Makes the next attempt download the job's file again.
    pub(super) fn discard_result(&self, job: &Progress) {
        // In this order, a kill in between leaves a job that counts as fetched and has its file.
        self.keep(&Progress { state: JobState::Running, ..job.clone() });
        self.folder.storage.remove(&self.file(job, RESULT));
    }

    pub(super) fn cancel(&self, job: &mut Progress) {
        job.state = JobState::Cancelling;
        self.unreserve(job);
    }

    /// Gives a job's unsent calls back to the day's limit. It is written without them first, so that they come back once.
    pub(super) fn unreserve(&self, job: &mut Progress) {
        let reserved = std::mem::take(&mut job.reserved);
        self.keep(job);
        if reserved.count > 0
            && let Err(error) = self.give_back(reserved)
        {
            tracing::warn!("calls that were not sent stay counted for today: {error:#}");
        }
    }

    pub(super) fn forget(&self, job: &Progress) {
        self.unsaved.lock().remove(&self.file(job, JOB));
        for extension in [JOB, RESULT] {
            // A job that stays is cancelled again.
            self.folder.storage.remove(&self.file(job, extension));
        }
    }

    fn give_back(&self, reserved: Calls) -> anyhow::Result<()> {
        let _lock = self.lock()?;
        let today = self.calls()?;
        if today.day != reserved.day {
            return Ok(());
        }
        self.write_calls(Calls { count: today.count.saturating_sub(reserved.count), ..today })
    }

    fn lock(&self) -> std::io::Result<Option<File>> {
        self.folder.storage.lock(&self.calls_folder)
    }

    fn calls(&self) -> anyhow::Result<Calls> {
        Ok(self.read::<Calls>(&self.calls_folder.join(CALLS))?.unwrap_or_default().of_today())
    }

    /// Today's calls, including those that open jobs reserved before midnight and have yet to send.
    fn committed_calls(&self) -> anyhow::Result<Calls> {
        let today = self.calls()?;
        let reservations = self.entries().into_iter().map(|entry| entry.job.reserved);
        let carried_over: u32 =
            reservations.filter(|calls| calls.is_carried_over_to(today)).map(|calls| calls.count).sum();
        Ok(Calls { count: today.count + carried_over, ..today })
    }

    fn write_calls(&self, calls: Calls) -> anyhow::Result<()> {
        self.folder.storage.write(&self.calls_folder.join(CALLS), &serde_json::to_vec(&calls)?)
    }

    fn save(&self, job: &Progress) -> anyhow::Result<()> {
        let file = self.file(job, JOB);
        self.folder.storage.write(&file, &serde_json::to_vec(job)?)?;
        self.unsaved.lock().remove(&file);
        Ok(())
    }

    fn load_file(&self, file: &Path) -> anyhow::Result<Option<Progress>> {
        if let Some(unsaved) = self.unsaved.lock().get(file) {
            return Ok(Some(unsaved.clone()));
        }
        let Some(stored) = self.read::<Progress>(file)? else { return Ok(None) };
        let has_result =
            stored.state != JobState::Cancelling && self.folder.storage.exists(&file.with_extension(RESULT));
        Ok(Some(stored.upgraded(has_result)))
    }

    /// A damaged file is an error: taking it for a missing one could pay again.
    pub(super) fn read<T: DeserializeOwned>(&self, file: &Path) -> anyhow::Result<Option<T>> {
        match self.folder.storage.read(file) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            bytes => bytes.and_then(|bytes| Ok(Some(serde_json::from_slice(&bytes)?))).with_context(|| {
                format!(
                    "cannot read {}, which keeps track of paid calls; delete it to start again",
                    file.display()
                )
            }),
        }
    }

    fn file(&self, job: &Progress, extension: &str) -> PathBuf {
        let name = short_hash(serde_json::json!([job.task, job.seed]).to_string());
        self.folder.path.join(name).with_extension(extension)
    }
}

/// Nothing is paid that cannot be noted first.
fn unusable(error: impl std::fmt::Display) -> anyhow::Error {
    not_started(Category::LocalStorage, format!("paid calls cannot be recorded: {error:#}"))
}

/// One damaged job must not stop the other tasks, so the miner treats it like a failure on that task.
fn unreadable(error: anyhow::Error) -> anyhow::Error {
    Diagnosis::of(&error).in_category(Category::LocalStorage).permanent().into()
}

#[cfg(test)]
mod tests;
