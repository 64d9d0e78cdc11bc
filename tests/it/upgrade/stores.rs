//! The stores of all releases, opened without a server: their indexes, and upgrades that were interrupted.

use std::fs::{self, File};
use std::io::BufReader;
use std::path::{Path, PathBuf};

use sn17_core::ledger::Stored;
use sn17_core::state::Key;
use sn17_store::{Clock, Embedded, FORMAT, Options, load_dump, read_dump};
use sn17_test_support::fixtures::unpack_released;

use super::files;

const WITH_BACKUP: [&str; 9] = [
    "201e722",
    "d47f061b",
    "608384e0",
    "89c9da34",
    "cc9e435f/team",
    "cc9e435f/subnet",
    "cc9e435f/ranked",
    "72308dad/competition",
    "72308dad/team",
];
const WITHOUT_BACKUP: [&str; 3] = ["b20ec55", "cd46578", "803c31f"];

/// Opens a store, and returns its items. The upgrade keeps the release's index entries, so `verify` compares them with the
/// entries that are derived from the converted items.
pub(super) async fn verified_items(ledger: &Path) -> Vec<(Key, Stored)> {
    let store = Embedded::open(ledger, Clock::system(), Options::default()).unwrap();
    store.verify().await.unwrap_or_else(|error| panic!("{}: {error}", ledger.display()));
    let mut items = Vec::new();
    let collect = |key, stored| {
        items.push((key, stored));
        true
    };
    store.read_items(collect).unwrap();
    assert!(!items.is_empty(), "{}", ledger.display());
    items
}

/// Unpacks a release's files into a folder that is named after the release.
fn unpack(release: &str, root: &Path) -> PathBuf {
    let folder = root.join(release);
    fs::create_dir_all(&folder).unwrap();
    unpack_released(release, &folder);
    folder
}

#[tokio::test]
async fn the_items_of_every_folder_keep_their_index_entries() {
    for release in WITH_BACKUP.into_iter().chain(WITHOUT_BACKUP) {
        let root = tempfile::tempdir().unwrap();
        let ledger = unpack(release, root.path()).join("data/ledger");
        verified_items(&ledger).await;
        // Every release refuses a folder whose file names a later format than its own.
        let format = fs::read_to_string(ledger.join("format")).unwrap();
        assert!(format.starts_with(&format!("{FORMAT} ")), "{release}: {format}");
    }
}

#[tokio::test]
async fn the_items_of_every_backup_keep_their_index_entries() {
    for release in WITH_BACKUP {
        let root = tempfile::tempdir().unwrap();
        let folder = unpack(release, root.path());
        let dump = || BufReader::new(File::open(folder.join("backup/ledger.dump")).unwrap());
        let restored = folder.join("restored");
        fs::create_dir(&restored).unwrap();
        load_dump(dump(), &restored.join("ledger")).unwrap();

        let mut saved = Vec::new();
        read_dump(dump(), |key, stored| saved.push((key, stored))).unwrap();
        assert_eq!(verified_items(&restored.join("ledger")).await, saved, "{release}");
        assert_eq!(fs::read_dir(&restored).unwrap().count(), 1, "{release}: an old store is left");
    }
}

/// The moments at which an upgrade can be killed, in their order.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
enum Kill {
    AtTheStart,
    DuringTheCopy,
    BeforeTheConversion,
    AfterTheConversion,
    WhileNamingTheFormat,
    BeforeTheRenames,
    BetweenTheRenames,
}

#[tokio::test]
async fn tk_1_an_upgrade_that_was_killed_at_any_step_is_repeated() {
    const RELEASE: &str = "72308dad/team";
    let root = tempfile::tempdir().unwrap();
    let upgraded = unpack(RELEASE, root.path()).join("data/ledger");
    let (old, items) = (files(&upgraded), verified_items(&upgraded).await);

    for kill in [
        Kill::AtTheStart,
        Kill::DuringTheCopy,
        Kill::BeforeTheConversion,
        Kill::AfterTheConversion,
        Kill::WhileNamingTheFormat,
        Kill::BeforeTheRenames,
        Kill::BetweenTheRenames,
    ] {
        let root = tempfile::tempdir().unwrap();
        let data = unpack(RELEASE, root.path()).join("data");
        leave_traces(kill, &data, &upgraded);

        assert_eq!(verified_items(&data.join("ledger")).await, items, "{kill:?}");
        assert!(files(&data.join("ledger-format-7-backup")) == old, "{kill:?}: the kept store has changed");
        assert!(!data.join("ledger-upgrade-in-progress").exists(), "{kill:?}");
    }
}

/// Makes `data` look as the kill would leave it. `upgraded` is the store after a whole upgrade.
fn leave_traces(kill: Kill, data: &Path, upgraded: &Path) {
    let (ledger, draft) = (data.join("ledger"), data.join("ledger-upgrade-in-progress"));
    if kill == Kill::AtTheStart {
        return fs::create_dir(&draft).unwrap();
    }
    copy_folder(if kill < Kill::AfterTheConversion { &ledger } else { upgraded }, &draft);
    if kill < Kill::WhileNamingTheFormat {
        fs::remove_file(draft.join("format")).unwrap();
    }
    match kill {
        Kill::DuringTheCopy => {
            fs::remove_dir_all(draft.join("keyspaces")).unwrap();
            File::options().write(true).open(draft.join("0.jnl")).unwrap().set_len(1000).unwrap();
        }
        Kill::WhileNamingTheFormat => fs::write(draft.join("format"), "").unwrap(),
        Kill::BetweenTheRenames => fs::rename(ledger, data.join("ledger-format-7-backup")).unwrap(),
        Kill::AtTheStart | Kill::BeforeTheConversion | Kill::AfterTheConversion | Kill::BeforeTheRenames => {}
    }
}

pub(super) fn copy_folder(from: &Path, to: &Path) {
    for entry in walkdir::WalkDir::new(from).into_iter().map(Result::unwrap) {
        let copy = to.join(entry.path().strip_prefix(from).unwrap());
        if entry.file_type().is_dir() {
            fs::create_dir(copy).unwrap();
        } else {
            fs::copy(entry.path(), copy).unwrap();
        }
    }
}
