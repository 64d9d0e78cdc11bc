//! Opens stores of the current format as a later program would, which knows newer formats.

use std::collections::BTreeMap;
use std::error::Error as _;
use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use sn17_app::ports::{Ledger as _, Nonce, PortResult, Queue as _};
use sn17_core::state::{Item, Key};
use tempfile::TempDir;

use super::steps::{STEPS, Step};
use super::upgrade::CACHE_BYTES;
use super::values::PAGE;
use crate::codec::{FORMAT, corrupt};
use crate::conformance::ManualClock;
use crate::conformance::samples::{create, hotkey, score_effect, session, task, task_id};
use crate::disk::free_bytes;
use crate::folder::{NAME_FILE, contents};
use crate::opening::open;
use crate::rows::durable::DurableRows;
use crate::rows::{Rows as _, try_scan};
use crate::{Embedded, OpenError, Options};

/// Environment variable of the child process that is killed during an upgrade: the folder of its store.
const KILL_FOLDER: &str = "SN17_KILL_UPGRADE_FOLDER";
/// The line that this process prints in the middle of the upgrade.
const IN_THE_MIDDLE: &str = "in the middle of the upgrade";

type Contents = BTreeMap<Vec<u8>, Vec<u8>>;

fn add_a(_: &[u8], value: &[u8]) -> PortResult<Vec<u8>> {
    Ok([value, b"a"].concat())
}

fn add_table(row: &[u8], value: &[u8]) -> PortResult<Vec<u8>> {
    Ok([value, &row[..1]].concat())
}

fn fail(_: &[u8], _: &[u8]) -> PortResult<Vec<u8>> {
    Err(corrupt("this step fails to see what happens"))
}

/// Waits to be killed at the first row of the second page.
fn wait_for_the_end(row: &[u8], value: &[u8]) -> PortResult<Vec<u8>> {
    static ROWS: std::sync::atomic::AtomicUsize = std::sync::atomic::AtomicUsize::new(0);
    if ROWS.fetch_add(1, std::sync::atomic::Ordering::Relaxed) == PAGE {
        writeln!(io::stdout(), "\n{IN_THE_MIDDLE}").unwrap();
        std::thread::park();
    }
    add_a(row, value)
}

/// The program's own steps, followed by `more`.
fn and(more: &[Step]) -> Vec<Step> {
    [STEPS, more].concat()
}

fn open_now(folder: &Path) -> Result<Embedded, OpenError> {
    Embedded::open(folder, ManualClock::default().clock(), Options::default())
}

/// A store in a folder of its own, with rows in most tables and more rows than fit in one page.
async fn store() -> (TempDir, PathBuf) {
    let root = tempfile::tempdir().unwrap();
    let folder = root.path().join("ledger");
    let store = open_now(&folder).unwrap();
    let now = ManualClock::default().now();
    create(&store, now, Key::Session(hotkey(1)), Item::Session(session(0))).await;
    create(&store, now, Key::Task(task_id(now, 1)), Item::Task(task(now, 1))).await;
    store.send(score_effect(1), None).await.unwrap();
    let nonces: Vec<_> =
        (0..PAGE as u64).map(|nonce| Nonce { hotkey: hotkey(1), uuid: String::new(), nonce }).collect();
    let claims = nonces.iter().map(|nonce| store.claim_nonce(nonce, now, now.plus_secs(60)));
    assert!(futures_util::future::join_all(claims).await.into_iter().all(Result::unwrap));
    (root, folder)
}

fn rows(rows: &DurableRows) -> Contents {
    let mut all = Contents::new();
    try_scan(&*rows.snapshot(), &[0], &[u8::MAX], |row, value| {
        all.insert(row.to_vec(), value.to_vec());
        Ok(true)
    })
    .unwrap();
    all
}

/// The rows of a store of the current format.
fn rows_in(folder: &Path) -> Contents {
    rows(&DurableRows::open(folder, CACHE_BYTES).unwrap())
}

/// `rows` two formats later, through [`add_a`] and [`add_table`].
fn two_formats_later(rows: &Contents) -> Contents {
    let later = |(row, value): (&Vec<u8>, &Vec<u8>)| {
        let value = match value.split_first() {
            Some((format, value)) => [&[format + 2], value, b"a", &row[..1]].concat(),
            None => Vec::new(),
        };
        (row.clone(), value)
    };
    rows.iter().map(later).collect()
}

/// Every file under a folder.
fn files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let files = contents(folder).unwrap().into_iter().filter(|(_, metadata)| metadata.is_file());
    files.map(|(path, _)| (path.strip_prefix(folder).unwrap().into(), fs::read(&path).unwrap())).collect()
}

fn names(root: &TempDir) -> Vec<String> {
    let names = fs::read_dir(root.path()).unwrap().map(|entry| entry.unwrap().file_name());
    let mut names: Vec<String> = names.map(|name| name.into_string().unwrap()).collect();
    names.sort();
    names
}

#[tokio::test]
async fn an_older_store_is_brought_forward_and_kept() {
    let (root, folder) = store().await;
    let old_rows = rows_in(&folder);
    assert!(old_rows.len() > 2 * PAGE);
    let old_files = files(&folder);
    let steps = and(&[add_a, add_table]);
    for _ in 0..2 {
        let opened = open(&folder, CACHE_BYTES, &steps).unwrap();
        assert_eq!(rows(&opened), two_formats_later(&old_rows));
        drop(opened);
        let backup = format!("ledger-format-{FORMAT}-backup");
        assert_eq!(names(&root), ["ledger", &backup]);
        assert_eq!(files(&root.path().join(backup)), old_files);
    }
    // This older program refuses the upgraded store and says what to do. It can open the backup, which holds the old
    // data.
    let refused = open_now(&folder).unwrap_err();
    assert!(matches!(refused, OpenError::Format { .. }), "{refused:?}");
    let old = open_now(&root.path().join(format!("ledger-format-{FORMAT}-backup"))).unwrap();
    old.verify().await.unwrap();
    assert_eq!(old.open_tasks().await.unwrap(), 1);
}

#[tokio::test]
async fn a_second_upgrade_keeps_the_backup_of_the_first() {
    let (root, folder) = store().await;
    let backup = root.path().join(format!("ledger-format-{FORMAT}-backup"));
    fs::create_dir(&backup).unwrap();
    let before = files(root.path());
    let refused = open(&folder, CACHE_BYTES, &and(&[add_a])).err().unwrap();
    let reason = refused.source().unwrap().to_string();
    assert!(
        reason.starts_with(backup.to_str().unwrap()) && reason.ends_with("move or delete it"),
        "{reason}"
    );
    assert_eq!(files(root.path()), before);
}

#[tokio::test]
async fn an_unknown_format_is_refused_and_no_file_changes() {
    let (root, folder) = store().await;
    let later = format!("{} (written by sn17 9.8.7)\n", FORMAT + 1);
    for name in [later.as_str(), "1", "", "two"] {
        fs::write(folder.join(NAME_FILE), name).unwrap();
        let before = files(root.path());
        let refused = open_now(&folder).unwrap_err();
        assert!(matches!(refused, OpenError::Format { .. }), "{refused:?}");
        let reason = refused.source().unwrap().to_string();
        let version = env!("CARGO_PKG_VERSION");
        let expected =
            format!("format {}, and this is sn17 {version}, which reads format {FORMAT}:", name.trim());
        assert!(reason.contains(&expected), "{reason}");
        assert_eq!(files(root.path()), before);
    }
}

#[tokio::test]
async fn a_program_of_the_previous_format_refuses_the_store_before_it_writes() {
    let (root, folder) = store().await;
    let before = files(root.path());
    let refused = open(&folder, CACHE_BYTES, &STEPS[..STEPS.len() - 1]).err().unwrap();
    let reason = refused.source().unwrap().to_string();
    assert!(reason.starts_with(&format!("it has format {FORMAT} ")), "{reason}");
    assert_eq!(files(root.path()), before);
}

#[tokio::test]
async fn a_step_that_fails_leaves_the_old_store() {
    let (root, folder) = store().await;
    let before = files(root.path());
    let refused = open(&folder, CACHE_BYTES, &and(&[add_a, fail])).err().unwrap();
    assert!(refused.source().unwrap().to_string().contains("this step fails"), "{refused:?}");
    assert_eq!(files(root.path()), before);
    open_now(&folder).unwrap().verify().await.unwrap();
}

#[tokio::test]
async fn an_upgrade_without_room_does_not_begin() {
    let (root, folder) = store().await;
    let free = free_bytes(&folder).unwrap();
    // The file is sparse, so it takes no disk space itself.
    File::create(folder.join("sparse")).unwrap().set_len(free / 4).unwrap();
    let refused = open(&folder, CACHE_BYTES, &and(&[add_a])).err().unwrap();
    assert!(refused.source().unwrap().to_string().contains(" MB of disk, and "), "{refused:?}");
    assert_eq!(names(&root), ["ledger"]);
}

#[tokio::test]
async fn a_store_in_use_is_not_brought_forward() {
    let (root, folder) = store().await;
    let store = open_now(&folder).unwrap();
    let refused = open(&folder, CACHE_BYTES, &and(&[add_a])).err().unwrap();
    assert!(matches!(refused, OpenError::Folder { cause: fjall::Error::Locked, .. }), "{refused:?}");
    assert_eq!(names(&root), ["ledger"]);
    store.verify().await.unwrap();
}

#[tokio::test]
async fn a_killed_upgrade_leaves_the_old_store_and_begins_again() {
    if let Some(folder) = std::env::var_os(KILL_FOLDER) {
        open(Path::new(&folder), CACHE_BYTES, &and(&[wait_for_the_end])).unwrap();
        return;
    }
    let (root, folder) = store().await;
    let before = files(&folder);
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", "migrate::tests::a_killed_upgrade_leaves_the_old_store_and_begins_again"]);
    command.arg("--nocapture").env(KILL_FOLDER, &folder).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = command.spawn().unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    assert!(lines.any(|line| line.unwrap() == IN_THE_MIDDLE));
    child.kill().unwrap();
    child.wait().unwrap();

    assert_eq!(names(&root), ["ledger", "ledger-upgrade-in-progress"]);
    assert_eq!(files(&folder), before);
    open_now(&folder).unwrap().verify().await.unwrap();
    let old_rows = rows_in(&folder);
    let opened = open(&folder, CACHE_BYTES, &and(&[add_a, add_table])).unwrap();
    assert_eq!(rows(&opened), two_formats_later(&old_rows));
}

#[tokio::test]
async fn an_upgrade_cut_off_between_its_last_steps_is_finished() {
    let (root, folder) = store().await;
    let old_rows = rows_in(&folder);
    let steps = and(&[add_a, add_table]);
    drop(open(&folder, CACHE_BYTES, &steps).unwrap());
    for is_folder_made in [false, true] {
        fs::rename(&folder, root.path().join("ledger-upgrade-in-progress")).unwrap();
        if is_folder_made {
            // As a host does that creates the folder itself, so that only its owner can access it.
            fs::create_dir(&folder).unwrap();
        }
        assert_eq!(rows(&open(&folder, CACHE_BYTES, &steps).unwrap()), two_formats_later(&old_rows));
        assert_eq!(names(&root), ["ledger", &format!("ledger-format-{FORMAT}-backup")]);
    }
}
