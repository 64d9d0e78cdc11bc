//! Requests that a client repeats.

use sn17_core::TaskId;
use sn17_core::state::{Key, KeyHash, Prompt, RequestName};
use sn17_core::task::NewTask;
use sn17_core::task::creation::{self, AcceptedRequest};
use sn17_core::transaction::Transaction;

use crate::world::World;

const NAME: RequestName = RequestName(TaskId(17 << 64));

/// The task of a request, with a new id for each try.
fn new_task(world: &mut World) -> NewTask {
    world.ids += 1;
    NewTask::new(TaskId::new(world.now, world.ids), Prompt::Text("a red barn".to_owned()), KeyHash([1; 32]))
}

/// Sends the request; the answer is its task, and whether this call has made it.
fn ask(world: &mut World) -> (TaskId, bool) {
    let request = new_request(world);
    let id = world.transact(|tx| creation::create(tx, &request).map(|created| created.id));
    assert_eq!(world.transact(|tx| creation::find(tx, NAME)), Some(id));
    (id, id == request.task.id)
}

fn new_request(world: &mut World) -> AcceptedRequest {
    AcceptedRequest { idempotency_key: Some(NAME), ..AcceptedRequest::new(new_task(world)) }
}

#[test]
fn a_request_is_repeated_until_its_task_is_gone() {
    let mut world = World::new();
    assert_eq!(world.transact(|tx| creation::find(tx, NAME)), None);
    let (first, is_new) = ask(&mut world);
    assert!(is_new);
    // A miner that keeps the task until its deadline makes it last as long as a task can.
    let (alice, rules) = (world.weak_miner(), world.policy.tasks);
    assert_eq!(world.take(&alice), first);
    world.advance(rules.deadline_secs);
    world.sweep();
    world.advance(rules.lifetime_secs - 1);
    assert_eq!(ask(&mut world), (first, false), "the last second");
    world.advance(1);
    assert!(!world.has(&Key::Task(first)));
    let (second, is_new) = ask(&mut world);
    assert!(is_new && second != first);
    world.rows.remove(&Key::Task(second));
    let (third, is_new) = ask(&mut world);
    assert!(is_new && third != second);
}

#[test]
fn equal_requests_at_the_same_time_make_one_task() {
    let mut world = World::new();
    let requests = [(); 10].map(|()| new_request(&mut world));
    let made = world.race(&requests.map(|request| {
        move |tx: &mut Transaction<'_>| creation::create(tx, &request).map(|created| created.id)
    }));
    assert!(made.iter().all(|id| *id == made[0]), "{made:?}");
    assert_eq!(world.live().filter(|(key, _)| matches!(key, Key::Task(_))).count(), 1);
}

#[test]
fn a_task_of_release_0_1_is_found_by_its_derived_id() {
    let mut world = World::new();
    let old = NewTask { id: NAME.task_of_release_0_1(), ..new_task(&mut world) };
    world.add_task_at(&old, world.now);
    assert_eq!(ask(&mut world), (old.id, false));
    world.rows.remove(&Key::Task(old.id));
    let (new, is_new) = ask(&mut world);
    assert!(is_new && new != old.id, "its id is not used again");
}
