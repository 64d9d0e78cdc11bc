//! A bit turns in a file of the store: all is still there, or the error names that file.

use std::fs;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use futures_util::TryStreamExt as _;
use sn17_app::ports::{BlobKey, Blobs as _, Ledger as _, PortErrorKind};
use sn17_core::random::SplitMix;
use sn17_core::state::{Item, Key};
use sn17_core::{Hotkey, UnixMs};
use sn17_store::conformance::samples::{create, session};
use sn17_store::{Clock, Embedded, FolderBlobs, FolderOptions, Options};
use tempfile::TempDir;

const NOW: UnixMs = UnixMs(1);

fn open(folder: &Path) -> Result<Embedded, String> {
    Embedded::open(folder, Clock::new(|| NOW), Options::default()).map_err(|error| {
        let causes = std::iter::successors(Some(&error as &dyn std::error::Error), |error| error.source());
        causes.map(ToString::to_string).collect::<Vec<_>>().join(": ")
    })
}

/// Every row of the store in a folder.
async fn rows(folder: &Path) -> Result<Vec<Bytes>, String> {
    let store = open(folder)?;
    store.dump().unwrap().try_collect().await.map_err(|error| error.to_string())
}

async fn add_sessions(folder: &Path, numbers: std::ops::Range<u8>) {
    let store = open(folder).unwrap();
    for number in numbers {
        create(&store, NOW, Key::Session(Hotkey([number; 32])), Item::Session(session(0))).await;
    }
}

/// The files of a store with forty commits in a table and ten in its journal, by their paths in it.
async fn files() -> Vec<(PathBuf, Vec<u8>)> {
    let folder = tempfile::tempdir().unwrap();
    add_sessions(folder.path(), 0..40).await;
    open(folder.path()).unwrap().purge().await.unwrap();
    add_sessions(folder.path(), 40..50).await;
    files_of(folder.path())
}

fn files_of(folder: &Path) -> Vec<(PathBuf, Vec<u8>)> {
    let files = walkdir::WalkDir::new(folder).sort_by_file_name().into_iter().map(Result::unwrap);
    let files = files.filter(|file| file.file_type().is_file());
    files
        .map(|file| (file.path().strip_prefix(folder).unwrap().to_owned(), fs::read(file.path()).unwrap()))
        .collect()
}

fn store_of(files: &[(PathBuf, Vec<u8>)]) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (name, content) in files {
        let file = folder.path().join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, content).unwrap();
    }
    folder
}

fn turn_bit(file: &Path, bit: u64) {
    let (file, mut byte) = (fs::File::options().read(true).write(true).open(file).unwrap(), [0]);
    file.read_exact_at(&mut byte, bit / 8).unwrap();
    file.write_all_at(&[byte[0] ^ 1 << (bit % 8)], bit / 8).unwrap();
}

#[tokio::test]
async fn tk_1_a_bit_that_has_turned_loses_nothing_unnoticed() {
    let bits_of_each = if std::env::var_os("SN17_FULL").is_some() { 1000 } else { 24 };
    let (files, mut random) = (files().await, SplitMix(17));
    let whole = rows(store_of(&files).path()).await.unwrap();
    for (name, content) in files.iter().filter(|(_, content)| !content.is_empty()) {
        let mut named = 0;
        for _ in 0..bits_of_each {
            let (folder, bit) = (store_of(&files), random.bits() % (8 * content.len() as u64));
            let file = folder.path().join(name);
            turn_bit(&file, bit);
            match rows(folder.path()).await {
                Ok(rows) => assert!(rows == whole, "bit {bit} of {name:?} has changed the store"),
                Err(said) => {
                    let is_named = said.contains(&format!("{} is damaged", file.display()))
                        || name == Path::new("format") && said.contains("format");
                    assert!(is_named, "bit {bit} of {name:?}: {said}");
                    named += 1;
                }
            }
        }
        eprintln!("{}: named after {named} of {bits_of_each} bits", name.display());
    }
}

#[tokio::test]
async fn a_last_commit_that_is_unfinished_is_no_damage_and_a_damaged_journal_can_be_cut() {
    let folder = tempfile::tempdir().unwrap();
    let journal = folder.path().join("0.jnl");
    add_sessions(folder.path(), 0..4).await;
    // Opening cuts the zeros off the journal's end.
    let (before, whole_bytes) = (rows(folder.path()).await, fs::read(&journal).unwrap().len());
    // A commit is noted only when it is finished.
    let (note, noted) = (folder.path().join("commits"), fs::read(folder.path().join("commits")).unwrap());
    add_sessions(folder.path(), 4..5).await;
    fs::write(note, noted).unwrap();
    let content = fs::read(&journal).unwrap();
    let mut unfinished: Vec<_> =
        (whole_bytes..content.len()).step_by(9).map(|end| [&content[..end], &[0; 99]].concat()).collect();
    // After a power cut: the commit's first sector was not written, but its second one was.
    let next_sector = whole_bytes.next_multiple_of(512);
    unfinished.push(
        [&content[..whole_bytes], &vec![0; next_sector - whole_bytes], &content[content.len() - 30..]]
            .concat(),
    );
    for content in unfinished {
        fs::write(&journal, content).unwrap();
        assert_eq!(rows(folder.path()).await, before);
    }

    fs::write(&journal, &content).unwrap();
    turn_bit(&journal, 8 * content.len() as u64 - 1);
    let said = rows(folder.path()).await.unwrap_err();
    assert!(said.contains(&format!("0.jnl is damaged after its first {whole_bytes} bytes")), "{said}");
    assert_eq!(fs::read(&journal).unwrap().len(), content.len(), "nothing is changed");
    fs::write(&journal, &content[..whole_bytes]).unwrap();
    assert_eq!(rows(folder.path()).await, before);
}

#[tokio::test]
async fn tk_1_a_journal_that_has_lost_its_last_commits_is_damage_until_that_is_accepted() {
    let folder = tempfile::tempdir().unwrap();
    let journal = folder.path().join("0.jnl");
    add_sessions(folder.path(), 0..4).await;
    let (before, whole_bytes) = (rows(folder.path()).await, fs::read(&journal).unwrap().len());
    add_sessions(folder.path(), 4..6).await;
    let (whole, content) = (rows(folder.path()).await, fs::read(&journal).unwrap());
    let zeros = vec![0; content.len()];
    for (left, lost) in
        [(&zeros[..], 6), (&[][..], 6), (&content[..content.len() - 1], 1), (&content[..whole_bytes], 2)]
    {
        fs::write(&journal, &content).unwrap();
        assert_eq!(rows(folder.path()).await, whole, "a good copy mends it");
        fs::write(&journal, left).unwrap();
        let said = rows(folder.path()).await.unwrap_err();
        assert!(
            said.contains("0.jnl is damaged") && said.contains(&format!("last {lost} commits")),
            "{said}"
        );
    }
    fs::write(folder.path().join("commits"), "0\n").unwrap();
    assert_eq!(rows(folder.path()).await, before);
}

/// Each state is one that a kill leaves while fjall begins a new journal, or that an operator makes of it.
#[tokio::test]
async fn tk_1_of_two_journals_neither_can_be_missed_and_a_new_one_may_be_empty() {
    for is_cut in [false, true] {
        let folder = tempfile::tempdir().unwrap();
        let [earlier, later] = ["0.jnl", "1.jnl"].map(|name| folder.path().join(name));
        add_sessions(folder.path(), 0..2).await;
        rows(folder.path()).await.unwrap();
        let kept_bytes = fs::read(&earlier).unwrap().len();
        add_sessions(folder.path(), 2..4).await;
        let before = rows(folder.path()).await.unwrap();
        let content = fs::read(&earlier).unwrap();
        fs::write(&later, "").unwrap();
        let files = files_of(folder.path());
        assert_eq!(rows(store_of(&files).path()).await.unwrap(), before);

        // The commits of a store that goes on in the later journal, before the earlier one is in a table.
        fs::remove_file(&later).unwrap();
        add_sessions(folder.path(), 4..6).await;
        let whole = rows(folder.path()).await.unwrap();
        fs::write(&later, &fs::read(&earlier).unwrap()[content.len()..]).unwrap();
        fs::write(&earlier, &content).unwrap();
        let files = files_of(folder.path());
        assert_eq!(rows(store_of(&files).path()).await.unwrap(), whole);

        let copy = store_of(&files);
        fs::remove_file(copy.path().join("1.jnl")).unwrap();
        assert!(rows(copy.path()).await.unwrap_err().contains("a later journal is missing"));
        let copy = store_of(&files);
        if is_cut {
            fs::write(copy.path().join("0.jnl"), &content[..kept_bytes]).unwrap();
        } else {
            fs::remove_file(copy.path().join("0.jnl")).unwrap();
        }
        assert!(rows(copy.path()).await.unwrap_err().contains("an earlier journal is missing"));
    }
}

#[tokio::test]
async fn tk_1_a_store_that_does_not_count_its_commits_misses_a_journal_too() {
    for left_bytes in [None, Some(0), Some(100)] {
        let folder = tempfile::tempdir().unwrap();
        add_sessions(folder.path(), 0..4).await;
        fs::remove_file(folder.path().join("commits")).unwrap();
        let journal = folder.path().join("0.jnl");
        match left_bytes {
            None => fs::remove_file(journal).unwrap(),
            Some(bytes) => fs::File::options().write(true).open(journal).unwrap().set_len(bytes).unwrap(),
        }
        let before = files_of(folder.path());
        let said = rows(folder.path()).await.unwrap_err();
        assert!(said.contains(".jnl is ") && files_of(folder.path()) == before, "{said}");
    }
}

#[tokio::test]
async fn a_creation_that_was_interrupted_is_no_damage() {
    let made = tempfile::tempdir().unwrap();
    drop(open(made.path()).unwrap());
    fs::write(made.path().join("0.jnl"), [0; 512]).unwrap();
    let files = files_of(made.path());
    let order = [
        "format",
        "commits",
        "lock",
        "0.jnl",
        "version",
        "keyspaces/0/v0",
        "keyspaces/1/v0",
        "keyspaces/1/current",
    ];
    let file = |name: &&str| files.iter().find(|(path, _)| path == Path::new(name)).unwrap().clone();
    for (written, is_last_empty) in (1..=order.len()).flat_map(|written| [(written, true), (written, false)])
    {
        let mut left: Vec<_> = order[..written].iter().map(file).collect();
        // `current` is written by a rename.
        if is_last_empty && written < order.len() {
            left[written - 1].1.clear();
        }
        let folder = store_of(&left);
        fs::create_dir(folder.path().join("keyspaces")).ok();
        // The second time the journal is empty.
        for _ in 0..3 {
            assert_eq!(rows(folder.path()).await.err(), None, "after {}", order[written - 1]);
        }
        add_sessions(folder.path(), 0..1).await;
        assert_eq!(open(folder.path()).unwrap().count_items().unwrap(), 1);
    }
}

/// No checksum covers its sequence number, and no later commit shows that the number is too high.
#[tokio::test]
async fn a_last_commit_whose_number_leaves_none_for_the_next_is_damage() {
    const NUMBER_MAX: u64 = (7 << 60) - 1;
    let folder = tempfile::tempdir().unwrap();
    let journal = folder.path().join("0.jnl");
    add_sessions(folder.path(), 0..4).await;
    // Opening cuts the zeros off the journal's end.
    rows(folder.path()).await.unwrap();
    let whole_bytes = fs::read(&journal).unwrap().len();
    add_sessions(folder.path(), 4..5).await;
    let (whole, mut content) = (rows(folder.path()).await, fs::read(&journal).unwrap());
    let mut write_number = |number: u64| {
        // It follows a tag and the count of rows.
        content[whole_bytes + 5..][..8].copy_from_slice(&number.to_le_bytes());
        fs::write(&journal, &content).unwrap();
    };

    for number in [1 << 63, u64::MAX, NUMBER_MAX + 1] {
        write_number(number);
        let said = rows(folder.path()).await.unwrap_err();
        assert!(said.contains(&format!("0.jnl is damaged after its first {whole_bytes} bytes")), "{said}");
    }
    write_number(NUMBER_MAX);
    assert_eq!(rows(folder.path()).await, whole);
}

#[tokio::test]
#[ignore = "needs extended attributes; `cargo xtask ci long` runs it"]
async fn bl_1_a_damaged_blob_is_never_read_to_its_end() {
    let folder = tempfile::tempdir().unwrap();
    let blobs = FolderBlobs::open(folder.path(), FolderOptions::default()).unwrap();
    for bytes in [1, 700_000] {
        let (key, file) = (BlobKey("a/b".to_owned()), folder.path().join("a/b"));
        let upload = blobs.begin(&key).await.unwrap();
        blobs.part(&upload, vec![7; bytes].into()).await.unwrap();
        blobs.finish(&upload).await.unwrap();
        if rustix::fs::listxattr(&file, &mut [0_u8; 256]).unwrap_or(0) == 0 {
            panic!("cannot run here: the temporary folder has no extended attributes");
        }
        turn_bit(&file, 0);
        let error = async { blobs.get(&key).await?.stream.try_collect::<Vec<_>>().await }.await.unwrap_err();
        assert_eq!(error.kind, PortErrorKind::Corrupt);
        assert!(error.message.contains(&format!("{} is damaged", file.display())), "{error}");
    }
}
