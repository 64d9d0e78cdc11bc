//! Two transactions on the same state, in each order of their reads and commits.

use std::pin::pin;
use std::sync::Arc;

use futures_util::FutureExt as _;
use futures_util::future::{join, maybe_done};
use sn17_app::records::Record as _;
use sn17_app::{
    AddTask, App, Caller, Host, KeyLimits, KeyMove, KeySecret, LabelChange, LoadedPrompt, PromptBook,
    TaskMove,
};
use sn17_core::TaskId;
use sn17_core::policy::{OnDemandRules, Policy};
use sn17_core::state::Origin;
use sn17_store::Options;
use sn17_store::conformance::{ManualClock, samples};
use sn17_store::stepped::{Disk, Writer};
use sn17_teams::decisions::library::trash::TrashRejection;
use sn17_teams::model::task::metadata::TaskMetadata;

/// More steps of the store's writer than any of these use cases needs alone.
const HEAD_START_MAX: usize = 8;

#[test]
fn a_task_that_moves_to_a_team_keeps_its_first_name() {
    for order in orders() {
        let Network { app, mut writer, key, caller, task } = Network::with_old_task();
        let request = TaskMove { key, cursor: None };
        let (moved, named) =
            race(&mut writer, order, app.move_tasks(&request), app.relabel(&caller, task, &naming()));
        assert_eq!(moved.unwrap().tasks, 1, "{order:?}");
        named.unwrap().unwrap();
        let details = finish(&mut writer, app.task_details(&caller, task)).unwrap().unwrap();
        assert_eq!(details.metadata.labels.name, naming().name, "{order:?}");
        assert_eq!(metadata_records(&app, &mut writer), 1, "{order:?}");
    }
}

#[test]
fn a_deleted_task_leaves_no_name_behind() {
    for order in orders() {
        let Network { app, mut writer, caller, task, .. } = Network::with_old_task();
        let (deleted, named) =
            race(&mut writer, order, app.delete_task(&caller, task), app.relabel(&caller, task, &naming()));
        assert!(deleted.unwrap(), "{order:?}");
        named.unwrap().unwrap();
        assert_eq!(metadata_records(&app, &mut writer), 0, "{order:?}");
    }
}

#[test]
fn concurrent_changes_of_one_record_are_both_kept() {
    let tagging = LabelChange { tags: Some(vec!["tavern".to_owned()]), ..LabelChange::default() };
    for order in orders() {
        let Network { app, mut writer, caller, task, .. } = Network::with_old_task();
        let (tagged, named) = race(
            &mut writer,
            order,
            app.relabel(&caller, task, &tagging),
            app.relabel(&caller, task, &naming()),
        );
        tagged.unwrap().and(named.unwrap()).unwrap();
        let labels = finish(&mut writer, app.task_details(&caller, task)).unwrap().unwrap().metadata.labels;
        assert_eq!((labels.name, Some(labels.tags)), (naming().name, tagging.tags.clone()), "{order:?}");
    }
}

#[test]
fn tags_that_colleagues_add_at_once_are_both_kept() {
    let adding = |tag: &str| LabelChange { added_tags: vec![tag.to_owned()], ..LabelChange::default() };
    for order in orders() {
        let Network { app, mut writer, caller, task, .. } = Network::with_old_task();
        let (approved, level) = race(
            &mut writer,
            order,
            app.relabel(&caller, task, &adding("approved")),
            app.relabel(&caller, task, &adding("level2")),
        );
        approved.unwrap().and(level.unwrap()).unwrap();
        let labels = finish(&mut writer, app.task_details(&caller, task)).unwrap().unwrap().metadata.labels;
        assert_eq!(labels.tags.len(), 2, "{order:?}");
    }
}

#[test]
fn lb_4_a_task_is_either_restored_or_purged() {
    let mut outcomes = Vec::new();
    for order in orders() {
        let Network { app, mut writer, caller, task, .. } = Network::with_old_task();
        let mut cursor = finish(&mut writer, app.adopt_tasks(None)).unwrap().next;
        while cursor.is_some() {
            cursor = finish(&mut writer, app.adopt_tasks(cursor)).unwrap().next;
        }
        finish(&mut writer, app.trash_task(&caller, task)).unwrap().unwrap();
        let (restored, purged) =
            race(&mut writer, order, app.restore_task(&caller, task), app.purge_task(&caller, task));
        let restored = restored.unwrap();
        let exists = finish(&mut writer, app.task_of(&caller, task)).unwrap().is_some();
        assert_eq!((restored.is_ok(), purged.unwrap().is_err()), (exists, exists), "{order:?}");
        outcomes.push(restored);
    }
    assert!(
        outcomes.contains(&Ok(())) && outcomes.contains(&Err(TrashRejection::DeletionBegun)),
        "{outcomes:?}"
    );
}

#[test]
fn a_miner_is_registered_exactly_if_it_has_a_name() {
    let hotkey = samples::hotkey(1);
    for order in orders() {
        let Network { app, mut writer, .. } = Network::with_old_task();
        finish(&mut writer, app.add_member("ann", hotkey)).unwrap();
        let (added, removed) =
            race(&mut writer, order, app.add_member("ann", hotkey), app.remove_member("ann"));
        added.and(removed).unwrap();
        let (names, roster) = finish(&mut writer, join(app.miner_names(), app.roster()));
        assert_eq!(names.unwrap().len(), roster.unwrap().len(), "{order:?}");
    }
}

#[test]
fn a_hotkey_gets_only_one_of_two_names() {
    let hotkey = samples::hotkey(1);
    for order in orders() {
        let Network { app, mut writer, .. } = Network::with_old_task();
        let (ann, bob) =
            race(&mut writer, order, app.add_member("ann", hotkey), app.add_member("bob", hotkey));
        assert_ne!(ann.is_ok(), bob.is_ok(), "{order:?}");
    }
}

#[test]
fn two_simultaneous_removals_both_succeed() {
    let Network { app, mut writer, .. } = Network::with_old_task();
    finish(&mut writer, app.add_member("ann", samples::hotkey(1))).unwrap();
    let (first, second) = finish(&mut writer, join(app.remove_member("ann"), app.remove_member("ann")));
    first.and(second).unwrap();
    assert!(finish(&mut writer, app.remove_member("ann")).is_err());
}

struct Network {
    app: App,
    writer: Writer,
    key: String,
    caller: Caller,
    task: TaskId,
}

impl Network {
    /// An on-demand network with a private task of a key that has just joined a team. The task has no metadata record, so
    /// only the task's item can reveal a conflict.
    fn with_old_task() -> Self {
        let clock = ManualClock::default();
        let (store, mut writer) = Disk::new(None).open(clock.clock(), Options::default()).unwrap();
        let app = samples::process(&store, &clock, Policy::default());
        let key = finish(&mut writer, app.add_key("ben", KeyLimits::default())).unwrap().text;
        let alone = finish(&mut writer, app.authenticate(&key)).unwrap().unwrap();
        let request = AddTask::new(LoadedPrompt::Text("a chair".to_owned()), Origin::Api);
        let task = finish(&mut writer, app.add_task(&alone, request)).unwrap();
        let joining = KeyMove { key: key.clone(), team: Some("props".to_owned()), new_team: true };
        finish(&mut writer, app.move_key(&joining)).unwrap();
        let (ports, validator) = (app.ports().clone(), app.validator());
        // The random sequence continues. The store would take a repeated decision id for a commit that it already has.
        let host = Host { now: Arc::new(move || clock.now()), random: Arc::new(move || app.random()) };
        let policy = Policy { on_demand: Some(OnDemandRules::default()), ..Policy::default() };
        let app = App::new(ports, host, policy, validator, KeySecret::new([7; 32]), PromptBook::default());
        let caller = finish(&mut writer, app.authenticate(&key)).unwrap().unwrap();
        Self { app, writer, key, caller, task }
    }
}

#[derive(Clone, Copy, Debug)]
struct Order {
    is_swapped: bool,
    /// The writer's steps before the other use case starts.
    head_start: usize,
}

fn orders() -> impl Iterator<Item = Order> {
    (0..HEAD_START_MAX)
        .flat_map(|head_start| [false, true].map(|is_swapped| Order { is_swapped, head_start }))
}

fn race<A, B>(
    writer: &mut Writer,
    order: Order,
    first: impl Future<Output = A>,
    second: impl Future<Output = B>,
) -> (A, B) {
    let mut first = pin!(maybe_done(first));
    let mut second = pin!(maybe_done(second));
    for _ in 0..order.head_start {
        if order.is_swapped {
            second.as_mut().now_or_never();
        } else {
            first.as_mut().now_or_never();
        }
        writer.step(1, None).unwrap();
    }
    if order.is_swapped {
        finish(writer, join(second.as_mut(), first.as_mut()));
    } else {
        finish(writer, join(first.as_mut(), second.as_mut()));
    }
    (first.take_output().unwrap(), second.take_output().unwrap())
}

/// Polls `work`, and lets the writer run one job after each poll.
fn finish<T>(writer: &mut Writer, work: impl Future<Output = T>) -> T {
    let mut work = pin!(work);
    for _ in 0..1000 {
        if let Some(output) = work.as_mut().now_or_never() {
            return output;
        }
        writer.step(1, None).unwrap();
    }
    panic!("the use case does not finish");
}

fn naming() -> LabelChange {
    LabelChange { name: Some("chair".to_owned()), ..LabelChange::default() }
}

fn metadata_records(app: &App, writer: &mut Writer) -> usize {
    finish(writer, app.ports().ledger.list_records(app.now(), TaskMetadata::KIND)).unwrap().len()
}
