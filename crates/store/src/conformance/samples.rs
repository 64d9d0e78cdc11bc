//! Sample items and helper functions for tests.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::{SystemTime, UNIX_EPOCH};

use sn17_app::ports::{Blobs, Ledger, PortResult};
use sn17_app::{App, Host, KeySecret, Ports, PromptBook};
use sn17_core::glicko::{Outcome, Rating};
use sn17_core::leaderboard::{Leaderboard, Standings};
use sn17_core::ledger::{Contest, DecisionId, Effect, LoadSpec, Step, Stored, View, Write};
use sn17_core::policy::{Policy, TaskRules};
use sn17_core::prompts::shelf::{PromptBatch, PromptShelf};
use sn17_core::state::{
    ApiKey, Duel, DuelNonce, DuelState, Entry, History, Holder, Item, Key, KeyHash, Matchmaker, ModelSet,
    Neuron, PastVerdict, Priority, Prompt, RatingChange, RatingPoint, Schedule, Session, Side, Submission,
    SubmissionState, Task, TaskKind, Thumbnail, VerdictPage,
};
use sn17_core::task::NewTask;
use sn17_core::{Hotkey, TaskId, UnixMs};

use super::ManualClock;
use crate::{Embedded, MemoryBlobs};

/// A decision id that no other call gets, in this process or in one that started at another time.
pub fn decision_id() -> DecisionId {
    static NEXT: AtomicU64 = AtomicU64::new(1);
    static BEGUN_NANOS: LazyLock<u128> =
        LazyLock::new(|| SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos());
    let number = NEXT.fetch_add(1, Ordering::Relaxed);
    DecisionId(*BEGUN_NANOS << 64 | u128::from(number))
}

/// The validator of a [`process`].
pub const VALIDATOR: Hotkey = Hotkey([200; 32]);

/// The use cases of one process on a store, with its own blobs and no prompts. Its random numbers count up from 1.
pub fn process(store: &Embedded, clock: &ManualClock, policy: Policy) -> App {
    process_with(store, Arc::new(MemoryBlobs::default()), clock, policy)
}

/// Like [`process`], with blobs that other processes may share.
pub fn process_with(store: &Embedded, blobs: Arc<dyn Blobs>, clock: &ManualClock, policy: Policy) -> App {
    let ports = Ports { ledger: Arc::new(store.clone()), blobs, queue: Arc::new(store.clone()) };
    process_on(ports, clock, policy)
}

/// Like [`process`], on any ports.
pub fn process_on(ports: Ports, clock: &ManualClock, policy: Policy) -> App {
    let (now, numbers) = (clock.clone(), AtomicU64::new(1));
    let host = Host {
        now: Arc::new(move || now.now()),
        random: Arc::new(move || numbers.fetch_add(1, Ordering::Relaxed).into()),
    };
    App::new(ports, host, policy, VALIDATOR, KeySecret::new([7; 32]), PromptBook::default())
}

/// The `number`th miner.
pub fn hotkey(number: u8) -> Hotkey {
    Hotkey([number; 32])
}

/// The id of a task created at `created`. `number` distinguishes and orders the tasks of the same instant.
pub fn task_id(created: UnixMs, number: u64) -> TaskId {
    TaskId::new(created, number.into())
}

/// An open task for `copies` miners that is due in ten minutes.
pub fn task(created: UnixMs, copies: u8) -> Task {
    let prompt = Prompt::Text("a small wooden chair with three legs".to_owned());
    let new = NewTask::new(task_id(created, 0), prompt, KeyHash([3; 32]));
    let schedule =
        Schedule::Clock(sn17_core::state::Clock::new(created.plus_secs(300), created.plus_secs(600)));
    Task { schedule, copies, ..Task::new(&new, Priority::Normal, created, &TaskRules::default()) }
}

/// The times of a sample task, which a test may change.
pub const fn clock_of(task: &mut Task) -> &mut sn17_core::state::Clock {
    task.clock_mut().expect("a sample task ends by the clock")
}

/// A miner that has been given a copy of a task.
pub fn holder(number: u8, strong: bool, assigned_at: UnixMs) -> Holder {
    Holder { hotkey: hotkey(number), strong, assigned_at, finished: false }
}

/// The session of a miner without a task. Tests use its cooldown to tell versions of the item apart.
pub fn session(cooldown_until: u64) -> Session {
    let neuron = Neuron { uid: 7, hotkey: hotkey(7), coldkey: None, stake: 1.5, incentive: 0.0 };
    Session { cooldown_until, ..Session::fresh(&neuron, false) }
}

/// A submission that waits for its verdict until `resend_at`.
pub fn submission(submitted_at: UnixMs, resend_at: UnixMs) -> Submission {
    Submission {
        kind: TaskKind::Organic,
        prompt: Prompt::Text("a small wooden chair with three legs".to_owned()),
        blob: Some("submissions/one".to_owned()),
        bytes: 1_500_000,
        sha256: [1; 32],
        prompt_sha256: [2; 32],
        submit_time: 1_750_000_000_000_000_000,
        signature: "c2lnbmF0dXJl".repeat(7),
        assigned_at: submitted_at,
        submitted_at,
        threshold: 0.6,
        likeness: None,
        measurement: None,
        state: SubmissionState::Submitted { resends: 0, resend_at },
    }
}

/// An API key of `owner`.
pub fn api_key(owner: &str) -> ApiKey {
    ApiKey {
        owner: owner.to_owned(),
        prefix: "sn17_ab".to_owned(),
        created: UnixMs(1),
        hourly: Some(10),
        daily: None,
    }
}

/// An open duel of the first two miners, which closes an hour after `created`.
pub fn duel(created: UnixMs) -> Duel {
    let side = |number: u8| Side {
        hotkey: hotkey(number),
        coldkey: Some(hotkey(number + 100)),
        uid: number.into(),
        pulled: None,
        entry: Entry::Awaited,
    };
    Duel {
        task: task_id(created, 77),
        prompt: Prompt::Text("a small wooden chair with three legs".to_owned()),
        slots: 256,
        created,
        pull_until: created.plus_secs(1800),
        closes: created.plus_secs(3600),
        left: side(1),
        right: side(2),
        state: DuelState::Open,
    }
}

/// The state of a duel that ended at `ended` and that the left side won.
pub fn judged(ended: UnixMs) -> DuelState {
    let rating = |rating| Rating { rating, deviation: 120.5, volatility: 0.06 };
    let change = |after| RatingChange { before: rating(1500.0), after: rating(after) };
    DuelState::Judged {
        ended,
        outcome: Outcome::Left,
        explanation: "the right one has no legs".to_owned(),
        loss: None,
        left: change(1562.25),
        right: change(1437.75),
    }
}

/// One item of each kind that the competition between miners adds, with its key.
pub fn competition(now: UnixMs) -> [(Key, Item); 8] {
    let point = RatingPoint {
        nonce: DuelNonce(now.secs()),
        at: now,
        opponent: hotkey(2),
        owner: None,
        score: 0.5,
        rating: 1562.25,
        deviation: 120.5,
        moved: 62.25,
    };
    let row = Standings {
        hotkey: hotkey(1),
        uid: 1,
        rating: 1562.25,
        deviation: 120.5,
        accepted: 3,
        reward: 4686.75,
        weight: 1.0,
        duels: 2,
        wins: 1,
        draws: 1,
    };
    let matchmaker = Matchmaker { since: now, last_nonce: DuelNonce(now.secs()), next_at: now.plus_secs(10) };
    let batch = PromptBatch { folder: "prompts/batches/one".to_owned(), made: now, prompts: 1_000, pages: 1 };
    let submitted = vec!["prompts/submitted/one".to_owned()];
    let shelf = PromptShelf { submitted, current: Some(batch), previous: None };
    let side =
        Entry::Delivered { score: 0.75, sha256: [7; 32], synthetic: true, models: ModelSet::Synthetic };
    let duel = Duel { left: Side { entry: side, ..duel(now).left }, state: judged(now), ..duel(now) };
    let past = PastVerdict {
        at: now,
        kind: TaskKind::Synthetic,
        prompt: Some("a red robot".to_owned()),
        state: SubmissionState::Rejected {
            reason: "too few splats".to_owned(),
            verdict: None,
            diagnosis: None,
        },
        cooldown_secs: 870,
        rules: u64::MAX,
        thumbnail: Some(0),
    };
    let page =
        |first| Item::Verdicts(VerdictPage { first, verdicts: vec![past.clone()], thumbnails: [0, 1] });
    [
        (Key::Verdicts(hotkey(1), None), page(8)),
        (Key::Verdicts(hotkey(1), Some(0)), page(0)),
        (
            Key::Thumbnail(hotkey(1), 1),
            Item::Thumbnail(Thumbnail { verdict: 0, webp: "UklGRg==".to_owned() }),
        ),
        (Key::Duel(DuelNonce(now.secs())), Item::Duel(duel)),
        (Key::History(hotkey(1)), Item::History(History { points: vec![point] })),
        (Key::Matchmaker, Item::Matchmaker(matchmaker)),
        (Key::Leaderboard, Item::Leaderboard(Leaderboard { taken: now, synthetic: false, rows: vec![row] })),
        (Key::Prompts, Item::Prompts(shelf)),
    ]
}

/// Commits `writes` without loading anything.
pub async fn commit(ledger: &dyn Ledger, now: UnixMs, writes: Vec<Write>) -> PortResult<()> {
    commit_as(ledger, decision_id(), now, writes).await
}

/// Commits `writes` under a given id, without loading anything.
pub async fn commit_as(
    ledger: &dyn Ledger,
    id: DecisionId,
    now: UnixMs,
    writes: Vec<Write>,
) -> PortResult<()> {
    let decide = move |_: &_| Step::Commit { writes: writes.clone(), reply: () };
    transact(ledger, id, now, LoadSpec::default(), decide).await
}

/// Creates one item.
///
/// # Panics
/// When the ledger refuses.
pub async fn create(ledger: &dyn Ledger, now: UnixMs, key: Key, item: Item) {
    commit(ledger, now, vec![Write::create(key, item, None)]).await.expect("the item is new");
}

/// Replaces one item by what `change` makes of it.
///
/// # Panics
/// When there is no such item or the ledger refuses.
pub async fn update(ledger: &dyn Ledger, now: UnixMs, key: Key, change: impl Fn(&mut Item) + Send + 'static) {
    let decide = move |view: &View| {
        let old = view.get(&key).expect("the item is there");
        let mut item = old.item.clone();
        change(&mut item);
        Step::Commit { writes: vec![Write::replace(key, old, item)], reply: () }
    };
    transact(ledger, decision_id(), now, LoadSpec::keys([key]), decide).await.expect("nobody interferes");
}

/// Creates a task that was accepted at `created`.
///
/// # Panics
/// When the ledger refuses.
pub async fn add_task(ledger: &dyn Ledger, now: UnixMs, id: TaskId, value: Task) {
    create(ledger, now, Key::Task(id), Item::Task(value)).await;
}

/// One item as [`Ledger::read`] shows it.
///
/// # Panics
/// When the ledger cannot be read.
pub async fn read(ledger: &dyn Ledger, now: UnixMs, key: Key) -> Option<Stored> {
    let view = ledger.read(now, LoadSpec::keys([key])).await.expect("the ledger can be read");
    view.get(&key).cloned()
}

/// The revision of an item, none if it is absent.
///
/// # Panics
/// When the ledger cannot be read.
pub async fn rev(ledger: &dyn Ledger, now: UnixMs, key: Key) -> Option<u64> {
    read(ledger, now, key).await.map(|stored| stored.rev)
}

/// The effect that asks for the score of the `number`th miner's submission.
pub fn score_effect(number: u8) -> Effect {
    Effect::Score { task: TaskId(1), hotkey: hotkey(number) }
}

/// The effect that has a task looked at when `at` has come.
pub fn timer_effect(at: UnixMs) -> Effect {
    Effect::Timer { task: TaskId(1), at }
}

/// The effect that asks for a verdict on a duel.
pub const fn judge_effect(nonce: u64) -> Effect {
    Effect::Judge(Contest::Duel(DuelNonce(nonce)))
}

/// Runs a decision on a ledger alone, and returns its reply.
pub async fn transact<R: Send + 'static>(
    ledger: &dyn Ledger,
    id: DecisionId,
    now: UnixMs,
    load: LoadSpec,
    mut decide: impl FnMut(&View) -> Step<R> + Send + 'static,
) -> PortResult<R> {
    let (sender, replies) = std::sync::mpsc::channel();
    let decide = move |view: &View| {
        decide(view).map(|reply| {
            drop(sender.send(reply));
            Vec::new()
        })
    };
    ledger.transact(id, now, load, Box::new(decide)).await?;
    Ok(replies.try_iter().last().expect("a ledger runs the decision before it succeeds"))
}
