//! What only the embedded store promises.

use std::path::{Path, PathBuf};

use sn17_app::ports::{Ledger, Nonce, PUT_OFF_SECS_MAX, PortErrorKind, Queue, QuotaWindow};
use sn17_core::ledger::{Contest, Effect, LoadSpec, QueueName, Step, View, Write};
use sn17_core::state::{DuelNonce, Item, Key, KeyHash, Prompt, Task};
use sn17_store::conformance::ManualClock;
use sn17_store::conformance::samples::transact;
use sn17_store::conformance::samples::{
    commit, create, decision_id, hotkey, read, rev, score_effect, session, task, task_id, update,
};
use sn17_store::{Clock, Embedded, OpenError, Options};

fn memory(clock: Clock) -> Embedded {
    Embedded::memory(clock, Options::default()).unwrap()
}

#[tokio::test]
async fn a_panicking_decision_harms_nobody() {
    let clock = ManualClock::default();
    let store = memory(clock.clock());
    let decide = |_: &View| -> Step<()> { panic!("this decision panics to see what happens") };
    let outcome = transact(&store, decision_id(), clock.now(), LoadSpec::default(), decide).await;
    assert_eq!(outcome.unwrap_err().kind, PortErrorKind::Corrupt);
    let key = Key::Session(hotkey(1));
    create(&store, clock.now(), key, Item::Session(session(0))).await;
    assert_eq!(rev(&store, clock.now(), key).await, Some(1));
}

#[tokio::test]
async fn sweeping_deletes_what_has_expired_and_nothing_else() {
    let clock = ManualClock::default();
    let (store, now) = (memory(clock.clock()), clock.now());
    let end = now.plus_secs(60);
    for number in 0..5 {
        let key = Key::Task(task_id(now, number));
        let expires = if number < 3 { end } else { end.plus_ms(1) };
        commit(&store, now, vec![Write::create(key, Item::Task(task(now, 1)), Some(expires))]).await.unwrap();
    }
    let nonce = Nonce { hotkey: hotkey(1), uuid: "a".to_owned(), nonce: 1 };
    assert!(store.claim_nonce(&nonce, now, end).await.unwrap());
    let window = QuotaWindow { key: KeyHash([1; 32]), period_secs: 3600, number: now.secs() / 3600 };
    assert!(store.bump(&window, now, 1).await.unwrap());

    assert_eq!(store.sweep(now.plus_ms(59_999)).await.unwrap(), 0);
    assert_eq!(store.sweep(end).await.unwrap(), 4);
    store.verify().await.unwrap();
    assert_eq!(store.open_tasks().await.unwrap(), 2);
    assert_eq!(store.sweep(end).await.unwrap(), 0);
    assert_eq!(store.sweep(end.plus_ms(1)).await.unwrap(), 2);
    assert_eq!(store.sweep(now.plus_secs(3 * 3600)).await.unwrap(), 1);
    store.verify().await.unwrap();
    assert!(store.bump(&window, now, 1).await.unwrap());
}

#[tokio::test]
async fn sweeping_finds_what_expires_behind_its_back() {
    let clock = ManualClock::default();
    let (store, now) = (memory(clock.clock()), clock.now());
    assert_eq!(store.sweep(now).await.unwrap(), 0);
    let key = Key::Session(hotkey(1));
    let early = now.plus_secs(1);
    let write = Write::create(key, Item::Session(session(0)), Some(early));
    assert_eq!(store.sweep(now.plus_secs(10)).await.unwrap(), 0);
    commit(&store, now, vec![write]).await.unwrap();
    assert_eq!(store.sweep(now.plus_secs(10)).await.unwrap(), 1);
    store.verify().await.unwrap();
}

#[tokio::test]
async fn more_than_a_batch_is_swept_in_one_call() {
    let clock = ManualClock::default();
    let (store, now) = (memory(clock.clock()), clock.now());
    for number in 0..2_100 {
        let nonce = Nonce { hotkey: hotkey(1), uuid: String::new(), nonce: number };
        assert!(store.claim_nonce(&nonce, now, now.plus_secs(1)).await.unwrap());
    }
    assert_eq!(store.sweep(now.plus_secs(1)).await.unwrap(), 2_100);
    store.verify().await.unwrap();
}

#[tokio::test]
async fn a_renewed_item_is_not_swept_at_its_old_time() {
    let clock = ManualClock::default();
    let (store, now) = (memory(clock.clock()), clock.now());
    let key = Key::Session(hotkey(1));
    let end = now.plus_secs(1);
    commit(&store, now, vec![Write::create(key, Item::Session(session(0)), Some(end))]).await.unwrap();
    let renewed = Write::create(key, Item::Session(session(1)), Some(end.plus_secs(100)));
    commit(&store, end, vec![renewed]).await.unwrap();
    assert_eq!(store.sweep(end.plus_secs(50)).await.unwrap(), 0);
    assert_eq!(rev(&store, end.plus_secs(50), key).await, Some(1));
    store.verify().await.unwrap();
}

#[tokio::test]
async fn max_receives_is_an_option_of_each_queue() {
    let clock = ManualClock::default();
    let options = Options { max_receives: 1, judging_max_receives: 2, ..Options::default() };
    let store = Embedded::memory(clock.clock(), options).unwrap();
    store.send(score_effect(1), None).await.unwrap();
    store.send(Effect::Judge(Contest::Duel(DuelNonce(1))), None).await.unwrap();
    for (queue, max_receives) in [(QueueName::Scoring, 1), (QueueName::Judging, 2)] {
        for _ in 0..max_receives {
            assert_eq!(store.receive(queue, 1, 10, 0).await.unwrap().len(), 1);
            clock.advance(10);
        }
        assert_eq!(store.receive(queue, 1, 10, 0).await.unwrap().len(), 0);
        assert_eq!(store.dead_letters(queue, 9).await.unwrap().len(), 1);
    }
}

#[tokio::test]
async fn a_folder_is_open_once() {
    let folder = tempfile::tempdir().unwrap();
    let clock = ManualClock::default();
    let store = Embedded::open(folder.path(), clock.clock(), Options::default()).unwrap();
    let second = Embedded::open(folder.path(), clock.clock(), Options::default());
    assert!(matches!(second, Err(OpenError::Folder { .. })));
    drop(store);
    Embedded::open(folder.path(), clock.clock(), Options::default()).unwrap();
}

/// How many files below `folder` contain `text`.
fn files_with(folder: &Path, text: &str) -> usize {
    const ZEROS: [u8; 4096] = [0; 4096];
    let entries = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let count = |path: PathBuf| {
        if path.is_dir() {
            return files_with(&path, text);
        }
        let bytes = std::fs::read(path).unwrap();
        // A journal has its full length from the beginning, and ends with zeros.
        let used = bytes.chunks(ZEROS.len()).rposition(|piece| *piece != ZEROS[..piece.len()]);
        let used = &bytes[..used.map_or(0, |last| bytes.len().min((last + 1) * ZEROS.len()))];
        usize::from(used.windows(text.len()).any(|window| window == text.as_bytes()))
    };
    entries.map(count).sum()
}

#[tokio::test]
async fn purged_folders_hold_no_deleted_prompt() {
    let folder = tempfile::tempdir().unwrap();
    let clock = ManualClock::default();
    let (store, now) =
        (Embedded::open(folder.path(), clock.clock(), Options::default()).unwrap(), clock.now());
    let prompts = ["q7Zk deleted Xw93", "m4Tr replaced Bv58", "c6Ly kept Hs21"];
    for (number, prompt) in (0..).zip(prompts) {
        let value = Task { prompt: Prompt::Text(prompt.to_owned()), ..task(now, 1) };
        create(&store, now, Key::Task(task_id(now, number)), Item::Task(value)).await;
    }
    let found = || prompts.map(|prompt| files_with(folder.path(), prompt) > 0);
    assert_eq!(found(), [true; 3], "in the journal");
    // Whether they are still in the journal when they are deleted, or in tables already.
    for (number, left) in [(0, [false, true, true]), (1, [false, false, true])] {
        let key = Key::Task(task_id(now, number));
        let stored = read(&store, now, key).await.unwrap();
        if number == 0 {
            commit(&store, now, vec![Write::delete(key, &stored)]).await.unwrap();
        } else {
            update(&store, now, key, move |item| *item = Item::Task(task(now, 1))).await;
        }
        store.purge().await.unwrap();
        assert_eq!(found(), left);
    }
    store.verify().await.unwrap();
    drop(store);
    let store = Embedded::open(folder.path(), clock.clock(), Options::default()).unwrap();
    assert_eq!(store.open_tasks().await.unwrap(), 2);
}

#[tokio::test]
async fn a_file_is_no_store() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let opened = Embedded::open(file.path(), Clock::system(), Options::default());
    assert!(matches!(opened, Err(OpenError::Folder { .. })));
}

#[tokio::test]
async fn cd_5_work_that_was_queued_under_a_wrong_clock_is_delivered_once() {
    let clock = ManualClock::default();
    let store = memory(clock.clock());
    store.send(score_effect(1), Some(clock.now().plus_secs(PUT_OFF_SECS_MAX))).await.unwrap();
    clock.advance(86_400);
    store.send(score_effect(2), None).await.unwrap();
    store.send_to_background(score_effect(3)).await.unwrap();
    store.send(Effect::Timer { task: task_id(clock.now(), 1), at: clock.now() }, None).await.unwrap();
    clock.set_back(86_400);
    store.send(score_effect(4), None).await.unwrap();

    let received = async |queue| {
        let deliveries = store.receive(queue, 10, 120, 0).await.unwrap();
        Vec::from_iter(deliveries.iter().map(|delivery| delivery.effect))
    };
    assert_eq!(received(QueueName::Scoring).await, [2, 4, 3].map(score_effect));
    assert_eq!(received(QueueName::Scoring).await, []);
    assert_eq!(received(QueueName::Timers).await, []);
}
