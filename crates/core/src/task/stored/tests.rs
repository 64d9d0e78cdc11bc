//! The conversion loses nothing, and agrees with `Task`'s methods on what the stored values mean.

use proptest::prelude::*;
use serde_json::json;

use super::*;
use crate::Hotkey;
use crate::policy::TaskRules;
use crate::record::Record as _;
use crate::state::{
    Delivery, Holder, KeyHash, Loan, ModelSet, Origin, Prompt, ShareName, Shared, TaskRank, TaskResult,
    TaskState, Try, Webhook,
};
use crate::task::NewTask;
use crate::task::source_mesh::SourceMesh;

const ID: TaskId = TaskId(17);
const CREATED: UnixMs = UnixMs(1_800_000_000_000);
const MINER: Hotkey = Hotkey([1; 32]);
const YEAR_MS: u64 = 365 * 24 * 3600 * 1000;

fn time() -> impl Strategy<Value = UnixMs> {
    // Small offsets make times collide.
    prop_oneof![1..5_u64, 1..YEAR_MS].prop_map(|ms| CREATED.plus_ms(ms))
}

fn priority() -> impl Strategy<Value = Priority> {
    prop_oneof![Just(Priority::Normal), Just(Priority::Low), Just(Priority::Batch)]
}

prop_compose! {
    fn schedule()(is_queued: bool, priority in priority(), end in time(), closes in time(), progress in prop::option::of(time())) -> (Schedule, Priority) {
        let assignable_until = match priority {
            Priority::Normal => closes.min(UnixMs(end.0 - 1)),
            Priority::Low => end,
            Priority::Batch => end.plus_ms(1),
        };
        let schedule = if is_queued {
            Schedule::Queued { timeout: end, last_progress: progress.filter(|progress| *progress != end) }
        } else {
            Schedule::Deadline { assignable_until, deadline: end, first_result_due: progress }
        };
        (schedule, priority)
    }
}

fn retention() -> impl Strategy<Value = Retention> {
    let admission = prop_oneof![Just(LibraryAdmission::AtCreation), Just(LibraryAdmission::Adopted)];
    prop_oneof![
        Just(Retention::Expires),
        (time(), any::<u64>()).prop_map(|(until, bytes)| Retention::Kept { until, bytes }),
        (admission, any::<u64>()).prop_map(|(admission, bytes)| Retention::Library { admission, bytes }),
    ]
}

fn state() -> impl Strategy<Value = TaskState> {
    prop_oneof![
        Just(TaskState::Open),
        time().prop_map(|ended| TaskState::Success { ended, best: MINER }),
        time().prop_map(|ended| TaskState::Failure { ended, reason: "no miner".to_owned() }),
        time().prop_map(|ended| TaskState::Cancelled { ended }),
    ]
}

fn work(count: u8, is_judging: bool) -> Work {
    let result = TaskResult {
        hotkey: MINER,
        uid: 1,
        rating: 1500.0,
        score: 0.75,
        standing: TaskRank::Won,
        contends: true,
        submit_time: 1,
        blob: "splat".to_owned(),
        bytes: 9,
        synthetic: false,
        models: ModelSet::default(),
    };
    Work {
        copies: count + 1,
        holders: vec![
            Holder { hotkey: MINER, strong: false, assigned_at: CREATED, finished: true };
            count.into()
        ],
        loans: vec![Loan { validator: MINER, lent_at: CREATED, miner: None, finished: false }; count.into()],
        results: vec![result; count.into()],
        is_judging,
    }
}

fn notifications(count: u8) -> Notifications {
    Notifications {
        webhook: (count > 0)
            .then(|| Webhook { url: "https://example.com".to_owned(), secret: "secret".to_owned() }),
        webhook_attempts: vec![Try { at: CREATED, answer: Ok(500) }; count.into()],
        deliveries: vec![
            Delivery::new("mesh.glb".to_owned(), "https://example.com".to_owned());
            count.into()
        ],
        resends: count,
    }
}

prop_compose! {
    fn model()(
        (schedule, priority) in schedule(),
        retention in retention(),
        state in state(),
        seed: Option<u32>,
        share: Option<u128>,
        miners in 0..3_u8,
        is_judging: bool,
        attempts in 0..3_u8,
    ) -> TaskModel {
        TaskModel {
            id: ID,
            prompt: Prompt::Text("a chair".to_owned()),
            owner: KeyHash([2; 32]),
            origin: Origin::Blender,
            created: CREATED,
            state,
            schedule,
            priority,
            retention,
            seed,
            work: work(miners, is_judging),
            notifications: notifications(attempts),
            shared: share.map(|name| Shared { name: ShareName::new(name), result: 1 }),
            metadata: TaskMetadata::default(),
        }
    }
}

proptest! {
    #[test]
    fn a_model_round_trips_through_its_stored_json(model in model()) {
        let json = serde_json::to_string(&encode(model.clone())).unwrap();
        prop_assert_eq!(decode(ID, serde_json::from_str(&json).unwrap(), model.metadata.clone()), model);
    }

    #[test]
    fn only_a_task_that_was_created_in_the_library_derives_seeds(model in model()) {
        let derives_seeds = matches!(model.retention, Retention::Library { admission: LibraryAdmission::AtCreation, .. });
        let item = encode(TaskModel { seed: None, ..model });
        prop_assert_eq!(item.seed_for(ID, &MINER).is_some(), derives_seeds);
    }

    #[test]
    fn an_item_of_the_released_rules_round_trips(is_low: bool, queue_secs in prop::option::of(1..YEAR_MS / 1000)) {
        let item = released_item(is_low, queue_secs);
        let model = decode(ID, item.clone(), TaskMetadata::default());
        let wait_secs = queue_secs.unwrap_or(TaskRules::default().deadline_secs);
        prop_assert_eq!(model.schedule.fails_at(), CREATED.plus_secs(wait_secs));
        prop_assert_eq!(model.schedule.is_queued(), queue_secs.is_some());
        prop_assert_eq!(model.priority == Priority::Low, is_low);
        prop_assert_eq!(encode(model), item);
    }
}

/// A new task as release 0.6.0 stored it.
fn released_item(is_low: bool, queue_secs: Option<u64>) -> Task {
    let new = NewTask {
        id: ID,
        prompt: Prompt::Text("a chair".to_owned()),
        owner: KeyHash([2; 32]),
        origin: Origin::Api,
        webhook: None,
    };
    let mut item = Task::new(&new, is_low, CREATED, &TaskRules::default());
    if let Some(secs) = queue_secs {
        item.set_queue_times(QueueTimes { waits_until: CREATED.plus_secs(secs), progress: None });
    }
    item
}

#[test]
fn progress_at_the_timeout_is_stored_a_millisecond_earlier() {
    let mut model = decode(ID, released_item(false, Some(60)), TaskMetadata::default());
    let timeout = model.schedule.fails_at();
    model.schedule = Schedule::Queued { timeout, last_progress: Some(timeout) };
    assert_eq!(
        Schedule::of(&encode(model)),
        Schedule::Queued { timeout, last_progress: Some(UnixMs(timeout.0 - 1)) }
    );
}

#[test]
fn metadata_keeps_every_field_of_a_released_entry() {
    let miner = json!([{ "hotkey": MINER, "name": "ann" }]);
    let fields = json!({
        "labels": { "name": "chair", "tags": ["tavern"] },
        "asker": { "owner": "ben", "account": KeyHash([2; 32]) },
        "chosen_miners": miner,
        "makers": miner,
        "charges": [{ "hotkey": MINER, "spending": { "calls": 2, "micro_usd": 5 } }],
        "choices": { "judges_best": MINER, "made": [] },
        "words": "a chair",
        "ending": "Succeeded",
        "shelving": "Filed",
    });
    let metadata: TaskMetadata = serde_json::from_value(fields.clone()).unwrap();
    assert_eq!(serde_json::to_value(&metadata).unwrap(), fields);
}

#[test]
fn an_archived_source_mesh_never_expires() {
    let stored = json!([{ "hotkey": MINER, "bytes": 1, "ticket_sha256": vec![0; 32], "stage": "Kept", "until": u64::MAX }]);
    let meshes: Vec<SourceMesh> = serde_json::from_value(stored).unwrap();
    assert_eq!((meshes[0].expiry, meshes.expires()), (Expiry::Never, None));
    assert_eq!(json!(meshes)[0]["until"], u64::MAX);
}
