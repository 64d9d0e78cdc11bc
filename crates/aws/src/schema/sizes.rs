//! Tests of the item sizes that the schema's documentation states.

use sn17_core::cluster::GATEWAYS_MAX;
use sn17_core::diagnosis::{Cause, Diagnosis, Loss};
use sn17_core::flaw::Flaw;
use sn17_core::gateways::Gateway;
use sn17_core::glicko::{Outcome, Rating};
use sn17_core::index::OpenPosition;
use sn17_core::judging::{Appearance, Likeness, Sketch};
use sn17_core::leaderboard::{Leaderboard, Standings};
use sn17_core::ledger::{Contest, DecisionId, Effect, Stored};
use sn17_core::miner::excuses::{EXCUSES_MAX, RESPITES_MAX};
use sn17_core::policy::Policy;
use sn17_core::prompts::shelf::{PromptBatch, PromptShelf, SUBMISSIONS_MAX};
use sn17_core::scoring::Metrics;
use sn17_core::state::{
    Assignment, Block, BorrowedTask, Clock, Delivery, Doubt, Duel, DuelNonce, DuelState, Entry, Excuse,
    History, Holder, Item, Key, KeyHash, LibraryAdmission, Loan, Measurement, ModelSet, Neuron, Origin,
    PastVerdict, PendingDuel, Priority, Prompt, Queued, Ranking, RatingChange, RatingPoint, Record, Respite,
    Retention, Roster, Schedule, Session, ShareName, Shared, Side, Submission, SubmissionState, Task,
    TaskKind, TaskRank, TaskResult, TaskState, Thumbnail, Try, Verdict, VerdictPage, Webhook,
};
use sn17_core::task::NewTask;
use sn17_core::verdicts::{TEXT_BYTES_MAX, THUMBNAIL_BYTES_MAX};
use sn17_core::window::ResultWindow;
use sn17_core::{Hotkey, TaskId, UnixMs};

use super::index::{due, open};
use super::row::Row;
use super::units::{ITEM_BYTES_MAX, item_bytes};

/// An instant in the year 2286.
const LATE: UnixMs = UnixMs(10_000_000_000_000);
/// A number with as many digits as any.
const LONG: f64 = -0.123_456_789_012_345_68e-101;
const HOTKEY: Hotkey = Hotkey([0xff; 32]);
/// Maximum number of miners on a task: the 16 copies that the policy allows, and the extra strong miner.
const HOLDERS: usize = 17;
/// Maximum length of a reason that a miner or a client is told, in characters. Decisions write shorter ones.
const REASON_CHARS: usize = 1000;
/// Longest URL of a webhook, see `sn17_http`.
const WEBHOOK_BYTES_MAX: usize = 2000;
const NONCE: DuelNonce = DuelNonce(u64::MAX);
const RATING: Rating = Rating { rating: LONG, deviation: LONG, volatility: LONG };
const DIAGNOSIS: Diagnosis = Diagnosis { cause: Cause::UnsteadyViews, flaw: Some(Flaw::UpsideDown) };
/// Number of miners in a subnet.
const MINERS: usize = 256;

fn prompt() -> Prompt {
    Prompt::Text("\u{1f409}".repeat(Policy::default().tasks.prompt_chars_max))
}

fn reason() -> String {
    "é".repeat(REASON_CHARS / 2)
}

fn blob() -> String {
    format!("submissions/{}.spz", "f".repeat(32))
}

fn task() -> Item {
    let holder = Holder { hotkey: HOTKEY, strong: false, assigned_at: LATE, finished: false };
    let result = TaskResult {
        hotkey: HOTKEY,
        uid: Some(u16::MAX),
        rating: LONG,
        score: LONG,
        ranking: Some(ranking()),
        standing: TaskRank::NotJudged,
        depth: 16,
        contends: true,
        is_accepted_by_vote: false,
        submit_time: i64::MIN,
        blob: blob(),
        bytes: u64::MAX,
        synthetic: true,
        models: ModelSet::Synthetic,
    };
    let loan = Loan { validator: HOTKEY, lent_at: LATE, miner: Some(HOTKEY), finished: false };
    Item::Task(Task {
        prompt: prompt(),
        owner: KeyHash([0xff; 32]),
        origin: Origin::Discord,
        created: LATE,
        schedule: Schedule::Clock(Clock {
            first_result_due: Some(LATE),
            due_without_judge: Some(LATE),
            ..Clock::new(LATE, LATE)
        }),
        priority: Priority::Batch,
        retention: Retention::Library { admission: LibraryAdmission::AtCreation, bytes: u64::MAX },
        seed: Some(u32::MAX),
        copies: 16,
        holders: vec![holder; HOLDERS],
        results: vec![result; HOLDERS],
        judging: true,
        state: TaskState::Failure { ended: LATE, reason: reason() },
        loans: vec![loan; 16],
        webhook_tries: vec![tried(); 20],
        deliveries: vec![delivery(); 11],
        resends: u8::MAX,
        shared: Some(Shared { name: ShareName::new(u128::MAX), result: 16 }),
        webhook: Some(Webhook { url: "x".repeat(WEBHOOK_BYTES_MAX), secret: "x".repeat(50) }),
    })
}

fn tried() -> Try {
    Try { at: LATE, answer: Err("x".repeat(200)) }
}

/// Every file of a result goes to the longest address.
fn delivery() -> Delivery {
    Delivery {
        file: "turntable.webp".to_owned(),
        url: "x".repeat(6000),
        tried: Some(tried()),
        is_over: false,
    }
}

fn ranking() -> Ranking {
    let doubts = vec![Doubt::MissingColour("turquoise".to_owned()), Doubt::WeakMatch];
    Ranking {
        alignment: LONG,
        agreement: LONG,
        quality: LONG,
        damage: Some(LONG),
        flaw: Some(Flaw::UpsideDown),
        doubts,
    }
}

fn submission() -> Item {
    let metrics = Metrics { alignment: LONG, iqa: LONG, lpips: LONG, ssim: LONG };
    let verdict = Verdict { score: LONG, metrics, synthetic: false, models: ModelSet::Synthetic };
    let sketch = Sketch([u16::MAX; 64]);
    let appearance = Some(Appearance([[u8::MAX; 4]; 4]));
    let likeness = Likeness { geometry: [0xff; 32], sketch, picture: u64::MAX, sides: LONG, appearance };
    Item::Submission(Submission {
        kind: TaskKind::Duel(NONCE),
        prompt: prompt(),
        blob: Some(blob()),
        bytes: u64::MAX,
        sha256: [0xff; 32],
        prompt_sha256: [0xff; 32],
        submit_time: i64::MIN,
        signature: "/".repeat(128),
        assigned_at: LATE,
        submitted_at: LATE,
        threshold: LONG,
        likeness: Some(likeness),
        measurement: Some(Box::new(Measurement { model_version: "open-7".to_owned(), ranking: ranking() })),
        state: SubmissionState::Rejected {
            reason: reason(),
            verdict: Some(verdict),
            diagnosis: Some(DIAGNOSIS),
        },
    })
}

fn session() -> Item {
    let task = TaskId(u128::MAX);
    let pending = PendingDuel { nonce: NONCE, pull_until: LATE };
    Item::Session(Session {
        uid: u16::MAX,
        strong: false,
        stake: LONG,
        assignment: Some(Assignment {
            task,
            assigned_at: LATE,
            kind: TaskKind::Duel(NONCE),
            prompt: prompt(),
        }),
        cooldown_until: u64::MAX,
        violations: u32::MAX,
        violation_at: LATE,
        last_pull: LATE,
        duels: vec![pending; Policy::default().duels.pending_max],
        passes: u32::MAX,
        passes_at: LATE,
        cursor: Some(OpenPosition { created: LATE, task }),
        is_key_replaced: true,
        respites: vec![Respite { client: Some(KeyHash([0xff; 32])), until: u64::MAX }; RESPITES_MAX],
    })
}

fn record() -> Item {
    let rules = Policy::default().rewards;
    let mut accepted = ResultWindow::default();
    for _ in 0..rules.results_max {
        accepted.accept(LATE, LATE, &rules);
    }
    assert_eq!(accepted.accepted_secs().len(), rules.results_max);
    let (duels, wins, draws) = (u32::MAX, u32::MAX, u32::MAX);
    let last_synthetic = Some(LATE.secs());
    let excuses = vec![Excuse { from: LATE.secs(), until: LATE.secs() }; EXCUSES_MAX];
    Item::Record(Record {
        rating: RATING,
        average_score: LONG,
        accepted,
        duels,
        wins,
        draws,
        last_synthetic,
        excuses,
    })
}

fn roster() -> Item {
    let neuron = Neuron { uid: 255, hotkey: HOTKEY, coldkey: Some(HOTKEY), stake: LONG, incentive: LONG };
    let block = Block { made_at: LATE, number: u64::MAX };
    Item::Roster(Roster { neurons: vec![neuron; MINERS], block: Some(block) })
}

fn duel() -> Item {
    let entry =
        Entry::Delivered { score: LONG, sha256: [0xff; 32], synthetic: false, models: ModelSet::Synthetic };
    let side = Side { hotkey: HOTKEY, coldkey: Some(HOTKEY), uid: u16::MAX, pulled: Some(LATE), entry };
    let change = RatingChange { before: RATING, after: RATING };
    Item::Duel(Duel {
        task: TaskId(u128::MAX),
        prompt: prompt(),
        slots: 1 << 16,
        created: LATE,
        pull_until: LATE,
        closes: LATE,
        left: side.clone(),
        right: side,
        state: DuelState::Judged {
            ended: LATE,
            outcome: Outcome::Right,
            explanation: "\u{1f409}".repeat(REASON_CHARS),
            loss: Some(Loss { diagnosis: DIAGNOSIS, reason: "x".repeat(TEXT_BYTES_MAX) }),
            left: change,
            right: change,
        },
    })
}

fn history() -> Item {
    let point = RatingPoint {
        nonce: NONCE,
        at: LATE,
        opponent: HOTKEY,
        owner: Some(HOTKEY),
        score: 0.5,
        rating: LONG,
        deviation: LONG,
        moved: LONG,
    };
    Item::History(History { points: vec![point; Policy::default().duels.history_max] })
}

/// Quotes take two bytes each in JSON.
fn verdicts() -> Item {
    let text = || "\"".repeat(TEXT_BYTES_MAX);
    let metrics = Metrics { alignment: LONG, iqa: LONG, lpips: LONG, ssim: LONG };
    let verdict = Some(Verdict { score: LONG, metrics, synthetic: false, models: ModelSet::Synthetic });
    let past = PastVerdict {
        at: LATE,
        kind: TaskKind::Duel(NONCE),
        prompt: Some(text()),
        state: SubmissionState::Rejected { reason: text(), verdict, diagnosis: Some(DIAGNOSIS) },
        cooldown_secs: u64::MAX,
        rules: u64::MAX,
        thumbnail: Some(u64::MAX),
    };
    Item::Verdicts(VerdictPage { first: u64::MAX, verdicts: vec![past; 8], thumbnails: [u64::MAX; 2] })
}

fn thumbnail() -> Item {
    Item::Thumbnail(Thumbnail { verdict: u64::MAX, webp: "A".repeat(THUMBNAIL_BYTES_MAX / 3 * 4) })
}

fn leaderboard() -> Item {
    let row = Standings {
        hotkey: HOTKEY,
        uid: u16::MAX,
        rating: LONG,
        deviation: LONG,
        accepted: u32::MAX,
        reward: LONG,
        weight: LONG,
        duels: u32::MAX,
        wins: u32::MAX,
        draws: u32::MAX,
    };
    Item::Leaderboard(Leaderboard { taken: LATE, synthetic: false, rows: vec![row; MINERS] })
}

fn shelf() -> Item {
    let folder = format!("prompts/batches/{}", TaskId(u128::MAX));
    let batch = Some(PromptBatch { folder, made: LATE, prompts: u32::MAX, pages: u32::MAX });
    let submitted = vec![format!("prompts/submitted/{}.json", TaskId(u128::MAX)); SUBMISSIONS_MAX];
    Item::Prompts(PromptShelf { submitted, current: batch.clone(), previous: batch })
}

fn borrowed() -> Item {
    let gateway = format!("https://{}:65535", "g".repeat(253));
    let task = BorrowedTask { task: TaskId(u128::MAX), gateway, id: TaskId(u128::MAX), until: LATE };
    Item::Borrowed(vec![task; Policy::default().gateways.tasks_max])
}

fn cluster() -> Item {
    let domain = "g".repeat(253);
    let gateway = Gateway {
        node_id: u32::MAX.into(),
        ip: domain.clone(),
        name: domain.clone(),
        domain,
        http_port: u16::MAX,
        available_tasks: u64::MAX,
        last_task_acquisition: LATE.secs(),
        last_update: LATE.secs(),
    };
    Item::Cluster(vec![gateway; GATEWAYS_MAX])
}

/// The size of an item in bytes, with every optional attribute.
fn bytes(key: &Key, item: Item) -> usize {
    let stored = Stored { rev: u64::MAX, decision: DecisionId(u128::MAX), expires: Some(LATE), item };
    let effects = [
        Effect::Score { task: TaskId(u128::MAX), hotkey: HOTKEY },
        Effect::Timer { task: TaskId(u128::MAX), at: LATE },
        Effect::Judge(Contest::Task(TaskId(u128::MAX))),
    ];
    let mut row = Row::new(key, &stored, &effects, u16::MAX).unwrap();
    // An ended task has no index entries. It is still the largest, since an open task has no reason of its end.
    (row.open, row.due) = (open(key, &stored, 1).or(row.open), due(key, &stored, 1).or(row.due));
    item_bytes(&row.attributes())
}

#[test]
fn the_largest_items_are_as_documented() {
    let task_id = TaskId(u128::MAX);
    let largest = [
        (bytes(&Key::Task(task_id), task()), 97),
        (bytes(&Key::Submission(task_id, HOTKEY), submission()), 5),
        (bytes(&Key::Session(HOTKEY), session()), 4),
        (bytes(&Key::Record(HOTKEY), record()), 16),
        (bytes(&Key::Roster, roster()), 60),
        (bytes(&Key::Duel(NONCE), duel()), 8),
        (bytes(&Key::History(HOTKEY), history()), 16),
        (bytes(&Key::Verdicts(HOTKEY, Some(u64::MAX)), verdicts()), 14),
        (bytes(&Key::Thumbnail(HOTKEY, u64::MAX), thumbnail()), 4),
        (bytes(&Key::Leaderboard, leaderboard()), 80),
        (bytes(&Key::Prompts, shelf()), 17),
        (bytes(&Key::Borrowed, borrowed()), 24),
        (bytes(&Key::Cluster, cluster()), 32),
    ];
    for (bytes, documented_kib) in largest {
        let documented = documented_kib * 1024;
        assert!(bytes <= documented, "{largest:?}");
        // The documented size must also be less than twice the real one.
        assert!(bytes * 2 > documented, "{largest:?}");
        assert!(documented * 4 < ITEM_BYTES_MAX, "far below what DynamoDB takes");
    }
}

/// DynamoDB charges a write by the started kilobyte, and an on-demand task is written several times.
#[test]
fn a_usual_task_stays_within_its_write_units() {
    const NOW: UnixMs = UnixMs(1_800_000_000_000);
    const MEASURED: f64 = 0.804_949_143_628_468_7;
    let id = TaskId(u128::MAX);
    let bytes = |task: &Task| {
        let stored =
            Stored { rev: 5, decision: DecisionId(u128::MAX), expires: None, item: Item::Task(task.clone()) };
        item_bytes(&Row::new(&Key::Task(id), &stored, &[], 4).unwrap().attributes())
    };
    let new =
        NewTask::new(id, Prompt::Text("a small wooden chair with three legs".to_owned()), KeyHash([3; 32]));
    let holder = Holder { hotkey: HOTKEY, strong: false, assigned_at: NOW, finished: false };
    let mut task = Task {
        schedule: Schedule::Queued(Queued { last_progress: Some(NOW), ..Queued::until(NOW) }),
        retention: Retention::Library { admission: LibraryAdmission::AtCreation, bytes: 0 },
        holders: vec![holder.clone()],
        ..Task::new(&new, Priority::Batch, NOW, &Policy::default().tasks)
    };
    assert!(bytes(&task) <= 1024, "with one miner: {}", bytes(&task));

    let ranking = Ranking {
        alignment: MEASURED,
        agreement: MEASURED,
        quality: MEASURED,
        damage: Some(0.0),
        flaw: Some(Flaw::UpsideDown),
        doubts: Vec::new(),
    };
    let result = TaskResult {
        uid: Some(1),
        rating: 1_662.236_729_916_490_7,
        ranking: Some(ranking),
        submit_time: 1_800_000_000_000_000_000,
        models: ModelSet::Open,
        ..TaskResult::new(HOTKEY, MEASURED, blob(), 1_500_000)
    };
    (task.holders, task.results, task.judging) = (vec![holder; 2], vec![result; 2], true);
    assert!(bytes(&task) <= 2048, "with two results: {}", bytes(&task));
}
