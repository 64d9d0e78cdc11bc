//! What the items of a store expect of the files beside it.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use sn17_app::is_really_scored;
use sn17_core::keeping::FOLDER as KEPT;
use sn17_core::ledger::Stored;
use sn17_core::library::FOLDER as FILED;
use sn17_core::state::{
    Duel, DuelNonce, DuelState, Entry, Item, Key, Prompt, Retention, SubmissionState, Task, TaskKind,
};
use sn17_core::{Hotkey, TaskId, UnixMs, ss58};
use sn17_program::host::SystemClock;

use super::{BLOBS, Finding};

/// It takes the items in the order of the store, which has duels first, then submissions, then tasks.
#[derive(Debug)]
pub struct Inventory {
    now: UnixMs,
    pub(crate) items: u64,
    /// Whether any miner has earned something by real models.
    pub has_real_scores: bool,
    /// Splats and prompts, by their names as blobs.
    files: BTreeMap<String, Content>,
    /// The splats of accepted submissions, and whether pictures were made of them.
    accepted: BTreeMap<(TaskId, Hotkey), ([u8; 32], bool)>,
    pictures: Vec<Pictures>,
    /// The folders of kept tasks, with the bytes of all their files.
    kept: Vec<(String, u64)>,
}

/// What is known of a file's content.
#[derive(Debug)]
struct Content {
    bytes: Option<u64>,
    sha256: Option<[u8; 32]>,
}

/// The pictures of a result. Scripted verdicts have none.
#[derive(Debug)]
struct Pictures {
    of: (TaskId, Hotkey),
    /// Where a duel's are copied to, to outlast the result's.
    published: Option<String>,
    are_certain: bool,
}

impl Default for Inventory {
    fn default() -> Self {
        Self {
            now: SystemClock::default().now(),
            items: 0,
            has_real_scores: false,
            files: BTreeMap::new(),
            accepted: BTreeMap::new(),
            pictures: Vec::new(),
            kept: Vec::new(),
        }
    }
}

impl Inventory {
    pub fn add(&mut self, key: Key, stored: &Stored) {
        self.items += 1;
        if stored.is_expired(self.now) {
            return;
        }
        match (key, &stored.item) {
            (Key::Record(_), Item::Record(record)) => self.has_real_scores |= is_really_scored(record),
            (Key::Duel(nonce), Item::Duel(duel)) => self.add_duel(nonce, duel),
            (Key::Task(id), Item::Task(task)) => self.add_task(id, task),
            (Key::Submission(task, hotkey), Item::Submission(submission)) => {
                if let (SubmissionState::Submitted { .. }, Some(blob)) = (&submission.state, &submission.blob)
                {
                    let content = Content { bytes: Some(submission.bytes), sha256: Some(submission.sha256) };
                    self.files.insert(blob.clone(), content);
                } else if submission.kind != TaskKind::Synthetic {
                    self.accepted.insert((task, hotkey), (submission.sha256, submission.likeness.is_some()));
                }
            }
            _ => {}
        }
    }

    fn add_duel(&mut self, nonce: DuelNonce, duel: &Duel) {
        for (place, side) in [("left", &duel.left), ("right", &duel.right)] {
            if let (DuelState::Judged { .. }, Entry::Delivered { synthetic, .. }) = (&duel.state, &side.entry)
            {
                let published = Some(format!("duels/{nonce}/{place}.png"));
                self.pictures.push(Pictures {
                    of: (duel.task, side.hotkey),
                    published,
                    are_certain: !synthetic,
                });
            }
        }
    }

    fn add_task(&mut self, id: TaskId, task: &Task) {
        if let Prompt::Image { blob, sha256 } = &task.prompt {
            self.files.insert(blob.clone(), Content { bytes: None, sha256: Some(*sha256) });
        }
        let retention = task.retention;
        self.kept.extend(match retention {
            Retention::Expires => None,
            Retention::Kept(kept) => Some((format!("{KEPT}{id}"), kept.bytes)),
            Retention::Library { bytes, .. } => Some((format!("{FILED}{id}"), bytes)),
        });
        for result in &task.results {
            let of = (id, result.hotkey);
            let sha256 = self.accepted.get(&of).map(|(sha256, _)| *sha256);
            self.files.insert(result.blob.clone(), Content { bytes: Some(result.bytes), sha256 });
            self.pictures.extend((retention == Retention::Expires).then_some(Pictures {
                of,
                published: None,
                are_certain: false,
            }));
        }
    }

    /// The blobs that a data folder or a backup lacks, or has with another length or checksum. `checksum` gives a file's SHA-256
    /// in hexadecimal, if that is known. The findings speak of the folder `shown`.
    pub fn compare<'a>(
        &self,
        root: &Path,
        shown: &Path,
        checksum: impl Fn(&Path) -> Option<&'a String>,
    ) -> Vec<Finding> {
        let file = |name: &str| Path::new(BLOBS).join(name);
        let bytes_of =
            |file: &Path| Some(fs::metadata(root.join(file)).ok().filter(fs::Metadata::is_file)?.len());
        let mut findings = Vec::new();
        for (name, content) in &self.files {
            let file = file(name);
            let is_other =
                content.sha256.zip(checksum(&file)).is_some_and(|(sum, found)| hex::encode(sum) != *found);
            match bytes_of(&file) {
                None => findings.push(Finding::of(shown, file, "is missing, and the store names it", true)),
                Some(bytes)
                    if is_other || bytes == 0 || content.bytes.is_some_and(|named| named != bytes) =>
                {
                    findings.push(Finding::damaged(shown, file));
                }
                Some(_) => {}
            }
        }
        let told: Vec<PathBuf> =
            findings.iter().filter_map(|found| Some(found.file.parent()?.to_owned())).collect();
        for (folder, bytes) in self.kept.iter().map(|(name, bytes)| (file(name), *bytes)) {
            let files = fs::read_dir(root.join(&folder)).into_iter().flatten().flatten();
            let there: u64 = files.filter_map(|found| bytes_of(&folder.join(found.file_name()))).sum();
            if there < bytes && told.binary_search(&folder).is_err() {
                let what = format!("lacks an image or a part of one, {} bytes", bytes - there);
                findings.push(Finding::of(shown, folder, &what, false));
            }
        }
        for Pictures { of: of @ (task, hotkey), published, are_certain } in &self.pictures {
            let preview = |ending| format!("previews/{task}/{}.{ending}", ss58::encode(hotkey));
            // A store may also have a preview as `grid.png`.
            let names = published.iter().cloned().chain(["pictures", "grid.png"].map(preview));
            let places: Vec<PathBuf> = names.map(|name| file(&name)).collect();
            let were_made = *are_certain || self.accepted.get(of).is_some_and(|(_, were_made)| *were_made);
            if were_made && places.iter().all(|place| bytes_of(place).is_none()) {
                findings.extend(places.first().map(|place| Finding::of(shown, place, "is missing", false)));
            }
        }
        findings
    }
}
