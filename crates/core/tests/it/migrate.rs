//! The JSON of store formats up to 7 is converted without a loss, and keeps its index entries.

use serde_json::{Value, json};
use sn17_core::index::{self, OpenQueue};
use sn17_core::state::{
    Clock, Item, Kept, LibraryAdmission, ModelSet, Priority, Queued, Retention, Schedule, Task, TaskState,
};
use sn17_core::{Hotkey, TaskId, UnixMs, migrate};

const CREATED: u64 = 1_750_000_000_000;
const DEADLINE: u64 = 1_750_000_600_000;
const TIMEOUT: u64 = 1_750_604_800_000;
/// The timeout plus two years.
const FAR: u64 = 1_813_676_800_000;
const TWO_YEARS: u64 = FAR - TIMEOUT;

/// A task as release 0.1 wrote it, with these further or other members.
fn converted(members: &Value) -> Task {
    let mut old = json!({
        "prompt": { "Text": "a robot" }, "owner": "03".repeat(32), "origin": "Api", "created": CREATED,
        "assignable_until": CREATED + 300_000, "deadline": DEADLINE, "copies": 4, "holders": [], "results": [],
        "first_result_due": null, "state": "Open",
    });
    old.as_object_mut().expect("an object").extend(members.as_object().expect("an object").clone());
    let (item, expires) =
        migrate::item(&json!({ "Task": old }).to_string(), Some(UnixMs(5))).expect("an old task");
    assert_eq!(expires, Some(UnixMs(5)));
    assert_eq!(
        serde_json::from_str::<Item>(&serde_json::to_string(&item).expect("JSON")).expect("a task"),
        item
    );
    let Item::Task(task) = item else { panic!("not a task") };
    task
}

/// Also checks the index entries against the rules of format 7.
fn with_times(assignable_until: u64, deadline: u64, due: Option<u64>) -> (Schedule, Priority) {
    let task = converted(
        &json!({ "assignable_until": assignable_until, "deadline": deadline, "first_result_due": due }),
    );
    let item = Item::Task(task.clone());
    assert_eq!(index::due_entry(&item), Some(UnixMs(due.map_or(deadline, |due| due.min(deadline)))));
    let queue = if assignable_until >= deadline { OpenQueue::Surplus } else { OpenQueue::Anyone };
    assert_eq!(index::open_entry(TaskId(1), &item).expect("an open task").0, queue);
    (task.schedule, task.priority)
}

fn with_kept(until: u64) -> Task {
    let kept = json!({ "until": until, "bytes": 7 });
    converted(
        &json!({ "extras": { "seed": null, "deliveries": [], "webhook_tries": [], "resends": 0, "shared": null, "kept": kept } }),
    )
}

fn result(uid: u16, rating: f64) -> Value {
    json!({
        "hotkey": "01".repeat(32), "uid": uid, "rating": rating, "score": 0.8, "standing": "NotJudged", "submit_time": 1,
        "blob": "submissions/1", "bytes": 9, "synthetic": true,
    })
}

#[test]
fn a_task_with_a_clock_keeps_its_times_and_its_priority() {
    let clock = |until, due: Option<u64>| {
        Schedule::Clock(Clock {
            first_result_due: due.map(UnixMs),
            ..Clock::new(UnixMs(until), UnixMs(DEADLINE))
        })
    };
    for due in [None, Some(CREATED + 5), Some(DEADLINE), Some(DEADLINE + 5)] {
        assert_eq!(with_times(DEADLINE - 1, DEADLINE, due), (clock(DEADLINE - 1, due), Priority::Normal));
        assert_eq!(with_times(DEADLINE, DEADLINE, due), (clock(DEADLINE, due), Priority::Low));
        assert_eq!(with_times(DEADLINE + 1, DEADLINE, due), (clock(DEADLINE, due), Priority::Batch));
    }
}

#[test]
fn a_queued_task_gets_its_real_times() {
    for (until, priority) in [(FAR - 1, Priority::Normal), (FAR, Priority::Low), (FAR + 1, Priority::Batch)] {
        for progress in [None, Some(CREATED + 5), Some(TIMEOUT - 1), Some(TIMEOUT + 5)] {
            let queued = Queued { last_progress: progress.map(UnixMs), ..Queued::until(UnixMs(TIMEOUT)) };
            let due = progress.map_or(FAR, |progress| progress + TWO_YEARS);
            assert_eq!(with_times(until, FAR, Some(due)), (Schedule::Queued(queued), priority));
        }
    }
}

#[test]
fn a_task_is_queued_from_a_deadline_of_two_years_on() {
    let is_queued = |deadline: u64| with_times(deadline - 1, deadline, Some(deadline)).0.is_queued();
    assert_eq!([CREATED + TWO_YEARS - 1, CREATED + TWO_YEARS].map(is_queued), [false, true]);
}

#[test]
fn od_6_only_a_task_that_was_created_in_the_library_derives_its_seeds() {
    let [kept, adopted, created] = [DEADLINE, 253_402_128_000_000, 253_402_128_001_000].map(with_kept);
    assert_eq!(converted(&json!({})).retention, Retention::Expires);
    assert_eq!(kept.retention, Retention::Kept(Kept { until: UnixMs(DEADLINE), bytes: 7 }));
    assert_eq!(adopted.retention, Retention::Library { admission: LibraryAdmission::Adopted, bytes: 7 });
    assert_eq!(created.retention, Retention::Library { admission: LibraryAdmission::AtCreation, bytes: 7 });
    let has_seed = |task: Task| task.seed_for(TaskId(1), &Hotkey([1; 32])).is_some();
    assert_eq!([kept, adopted, created].map(has_seed), [false, false, true]);
}

#[test]
fn a_task_keeps_what_its_client_has_asked_for() {
    let tried = json!({ "at": 5, "answer": { "Ok": 500 } });
    let mut members = json!({
        "judging": true,
        "loans": [{ "validator": "04".repeat(32), "lent_at": 2, "miner": null, "finished": false }],
        "webhook": { "url": "https://example.com/hook", "secret": "s" },
        "extras": {
            "seed": 7, "deliveries": [{ "file": "splat.glb", "url": "https://example.com/a", "tried": tried, "is_over": false }],
            "webhook_tries": [tried], "resends": 2, "shared": { "name": vec![48; 16], "result": 1 },
        },
    });
    let new = serde_json::to_value(converted(&members)).unwrap();
    let extras = members.as_object_mut().unwrap().remove("extras").unwrap();
    for (name, value) in members.as_object().unwrap().iter().chain(extras.as_object().unwrap()) {
        assert_eq!(new[name], *value, "{name}");
    }
}

#[test]
fn only_one_reason_of_a_failure_means_a_cancellation() {
    let state =
        |reason: &str| converted(&json!({ "state": { "Failure": { "ended": 9, "reason": reason } } })).state;
    assert_eq!(state("cancelled by its client"), TaskState::Cancelled { ended: UnixMs(9) });
    assert_eq!(state("late"), TaskState::Failure { ended: UnixMs(9), reason: "late".to_owned() });
}

#[test]
fn a_result_says_whether_its_miner_was_registered_and_whether_a_vote_has_accepted_it() {
    let task =
        converted(&json!({ "results": [result(3, 1500.0), result(65_535, 1500.0), result(65_535, -1.0)] }));
    let found =
        Vec::from_iter(task.results.iter().map(|result| (result.registration(), result.is_accepted_by_vote)));
    assert_eq!(found, [(Some((3, 1500.0)), false), (None, false), (None, true)]);
    assert!(task.results.iter().all(|result| result.models == ModelSet::Synthetic && !result.contends));
}

#[test]
fn au_3_a_session_that_expired_in_the_year_9999_has_a_replaced_key_and_no_expiry() {
    let old = r#"{"Session":{"uid":7,"strong":false,"stake":0.0,"assignment":null,"cooldown_until":0,"violations":0,
        "violation_at":0,"last_pull":0,"cursor":null}}"#;
    for (mark, is_replaced) in [(None, false), (Some(UnixMs(253_370_764_800_000)), true)] {
        let (Item::Session(session), None) = migrate::item(old, mark).unwrap() else { panic!("it expires") };
        assert_eq!(session.is_key_replaced, is_replaced);
    }
}

#[test]
fn an_unknown_time_of_the_last_synthetic_result_differs_from_none_at_all() {
    for (member, time) in
        [("", None), (r#","last_synthetic":null"#, None), (r#","last_synthetic":0"#, Some(0))]
    {
        let rating = r#"{"rating":1500.0,"deviation":350.0,"volatility":0.06}"#;
        let old = format!(
            r#"{{"Record":{{"rating":{rating},"average_score":0.5,"accepted":[],"duels":0,"wins":0{member}}}}}"#
        );
        let written = serde_json::to_string(&migrate::item(&old, None).unwrap().0).unwrap();
        assert!(
            matches!(serde_json::from_str(&written).unwrap(), Item::Record(record) if record.last_synthetic == time)
        );
    }
}

#[test]
fn a_keys_storage_is_no_retention() {
    let (item, _) = migrate::item(r#"{"Storage":[{"until":5,"bytes":7}]}"#, None).unwrap();
    assert_eq!(item, Item::Storage(vec![Kept { until: UnixMs(5), bytes: 7 }]));
}
