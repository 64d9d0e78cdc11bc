//! The sweeper's look at the operator's own prompts and pictures in the bucket.

use std::sync::atomic::{AtomicUsize, Ordering};

use sn17_app::ports::PortResult;
use sn17_app::{App, PromptSet};
use sn17_aws::blobs::{ListedFile, S3Blobs};
use sn17_lists::prompt_set::{Import, OWN_FILES_MAX, OWN_FOLDER, OwnFile};
use sn17_outbound::Outbound;
use sn17_wire::prompt::RefusedWords;

/// Seconds after which an import begins no more pictures. It has ended before the next minute's begins.
const IMPORT_SECS: u64 = 20;
/// Number of files that one request lists (Amazon S3 API Reference, `ListObjectsV2`).
const LISTED_AT_ONCE: usize = 1_000;

/// What the sweeper needs to import them.
#[derive(Debug)]
pub struct OwnPrompts {
    words: RefusedWords,
    outbound: Outbound,
    /// Sweeps to sit out. A listing of several requests is made so much more seldom, since each is paid for.
    pause: AtomicUsize,
}

impl OwnPrompts {
    /// Leaves out prompts with `words`, and fetches pictures with `outbound`.
    pub const fn new(words: RefusedWords, outbound: Outbound) -> Self {
        Self { words, outbound, pause: AtomicUsize::new(0) }
    }

    /// Brings the library up to date. Faults of the operator's files are logged, and are no error.
    pub(crate) async fn import(&self, app: &App, bucket: &S3Blobs) -> PortResult<()> {
        if self.pause.try_update(Ordering::Relaxed, Ordering::Relaxed, |pause| pause.checked_sub(1)).is_ok() {
            return Ok(());
        }
        let end = app.now().plus_secs(IMPORT_SECS);
        let files = bucket.list_files(OWN_FOLDER, OWN_FILES_MAX).await?;
        let files: Vec<OwnFile> =
            files.into_iter().map(|ListedFile { name, tag, bytes }| OwnFile { name, tag, bytes }).collect();
        let import = Import {
            prompt_set: PromptSet(bucket),
            rules: &app.policy().tasks,
            words: &self.words,
            outbound: &self.outbound,
            read: async |file: &OwnFile| bucket.read_file(&file.name, file.bytes).await,
            is_late: || app.now() >= end,
        };
        import.run(&files).await?;
        if app.now() < end {
            self.pause.store(files.len() / LISTED_AT_ONCE, Ordering::Relaxed);
        }
        Ok(())
    }
}
