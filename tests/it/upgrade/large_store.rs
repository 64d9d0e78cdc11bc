//! `sn17 serve` is killed while it upgrades a store that is large enough to report its progress.

use std::path::Path;

use fjall::{Database, KeyspaceCreateOptions, PersistMode};
use sn17_core::TaskId;
use sn17_core::ledger::Stored;
use sn17_core::state::Key;
use sn17_test_support::harness::Process;

use super::stores::{copy_folder, verified_items};
use super::{files, user_with};

/// The upgrade reports after every 50,000 values.
const TASKS: u128 = 70_000;

#[tokio::test]
#[ignore = "converts 70,000 tasks three times; `cargo xtask ci long` runs it"]
async fn tk_1_a_large_upgrade_survives_a_kill_at_every_step() {
    let user = user_with("72308dad/team");
    let [ledger, draft, kept] = ["ledger", "ledger-upgrade-in-progress", "ledger-format-7-backup"]
        .map(|name| user.path("data").join(name));
    multiply_a_task(&ledger);
    copy_folder(&ledger, &user.path("undisturbed"));
    let (old, items) = (files(&ledger), verified_items(&user.path("undisturbed")).await);
    let kill_when = |is_time: &dyn Fn(&Process) -> bool| {
        let mut server = user.start("serve --listen 127.0.0.1:0 --no-worker");
        server.wait_until(|server| is_time(server).then_some(())).unwrap();
        server.kill();
    };

    kill_when(&|_| draft.exists());
    assert!(files(&ledger) == old, "a kill during the copy has changed the store");
    kill_when(&|server| server.stderr().contains("upgrading the store: 50000 of "));
    assert!(files(&ledger) == old, "a kill during the conversion has changed the store");
    kill_when(&|_| draft.join("format").exists() || kept.exists());

    // The last kill may come so late that the server has begun to work on the fixture's own items.
    let upgraded = copies_among(verified_items(&ledger).await);
    assert_eq!(upgraded.len() as u128, TASKS);
    assert!(upgraded == copies_among(items), "the copied tasks differ");
    assert!(files(&kept) == old, "the kept store has changed");
}

fn copies_among(mut items: Vec<(Key, Stored)>) -> Vec<(Key, Stored)> {
    items.retain(|(key, _)| matches!(key, Key::Task(TaskId(..TASKS))));
    items
}

/// Copies the row of an ended task in the library, which has neither index entries nor an expiry, to the ids below [`TASKS`].
fn multiply_a_task(ledger: &Path) {
    let database = Database::builder(ledger).open().unwrap();
    let rows = database.keyspace("rows", KeyspaceCreateOptions::default).unwrap();
    let (_, oldest_task) = rows.prefix("it").next().unwrap().into_inner().unwrap();
    for id in 0..TASKS {
        rows.insert([&b"it"[..], &id.to_be_bytes()].concat(), oldest_task.clone()).unwrap();
    }
    database.persist(PersistMode::SyncAll).unwrap();
}
