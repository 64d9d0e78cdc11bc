//! Clients' tasks in the hands of validators, and tasks of other gateways in ours.

use sn17_core::index::{OpenPosition, OpenQueue};
use sn17_core::ledger::OpenPage;
use sn17_core::lending::{self, Lent, Request, ReturnReply, Returned};
use sn17_core::policy::OrganicRoute;
use sn17_core::state::{BorrowedTask, Key, KeyHash, Prompt, TaskState};
use sn17_core::transaction::{Snapshot, Transaction};
use sn17_core::{Hotkey, TaskId, UnixMs, borrowing};

use crate::world::{World, hotkey, invalid, payload, scored};

const VALIDATOR: Hotkey = Hotkey([200; 32]);
const OTHER: Hotkey = Hotkey([201; 32]);

fn world(route: OrganicRoute) -> World {
    World::with(|policy| policy.tasks.organic_route = route)
}

impl World {
    fn lend(&mut self, tasks: &[TaskId], validator: Hotkey) -> Vec<TaskId> {
        self.transact(|tx| lending::lend(tx, tasks, validator))
    }

    fn take_back(&mut self, task: TaskId, validator: Hotkey, miner: Hotkey, content: u8) -> ReturnReply {
        let returned = Returned { task, validator, miner, payload: payload(content) };
        self.transact(|tx| lending::take_back(tx, &returned))
    }

    fn give_up(&mut self, task: TaskId, validator: Hotkey) -> ReturnReply {
        self.transact(|tx| lending::give_up(tx, task, validator))
    }
}

#[test]
fn a_validators_result_ends_the_task_and_is_its_miners() {
    let mut world = world(OrganicRoute::Validators);
    let miner = world.weak_miner();
    let (reward, cooldown) = (world.figures(&miner).reward, world.cooldown_left(&miner));
    let task = world.add_task("a red barn");
    assert_ne!(world.take(&miner), task, "our miners have synthetic tasks only");
    assert_eq!(world.lend(&[task], VALIDATOR), [task]);
    assert_eq!(world.lend(&[task], VALIDATOR), [], "each validator gets it once");
    world.advance(40);
    assert_eq!(world.take_back(task, VALIDATOR, miner, 1), ReturnReply::Accepted);
    assert_eq!(world.take_back(task, VALIDATOR, miner, 1), ReturnReply::Again);
    assert_eq!(world.take_back(task, VALIDATOR, miner, 2), ReturnReply::Repeated);
    assert_eq!(world.scoring, [(task, VALIDATOR)]);
    world.score(&VALIDATOR, task, 0.9);
    let ended = world.task(task);
    assert_eq!(ended.state, TaskState::Success { ended: world.now, best: VALIDATOR });
    assert_eq!(ended.loan(&VALIDATOR).and_then(|loan| loan.miner), Some(miner));
    let best = ended.best().expect("a result");
    assert_eq!(best.registration(), Some((world.session(&miner).uid, 1500.0)));
    assert_eq!(
        (world.figures(&miner).reward, world.cooldown_left(&miner)),
        (reward, cooldown),
        "nobody is paid here"
    );
}

#[test]
fn validators_and_miners_compete_for_one_task() {
    let mut world = world(OrganicRoute::Both);
    let task = world.add_task("a red barn");
    let miner = world.weak_miner();
    assert_eq!(world.take(&miner), task);
    assert_eq!(world.lend(&[task], VALIDATOR), [task]);
    assert_eq!(world.lend(&[task], miner), [], "nobody has it twice");
    world.submit(&miner, task);
    world.score(&miner, task, 0.8);
    assert_eq!(world.task(task).state, TaskState::Open, "the validator is still at work");
    world.take_back(task, VALIDATOR, hotkey(99), 1);
    world.score(&VALIDATOR, task, 0.9);
    assert_eq!(world.task(task).state, TaskState::Success { ended: world.now, best: VALIDATOR });
}

#[test]
fn a_validator_without_a_good_result_leaves_the_task_to_others() {
    let mut world = world(OrganicRoute::Both);
    let task = world.add_task("a red barn");
    world.policy.lending.copies = 2;
    world.lend(&[task], VALIDATOR);
    assert_eq!(world.lend(&[task], OTHER), [task]);
    assert_eq!(world.lend(&[task], Hotkey([202; 32])), [], "two are enough");
    assert_eq!(world.give_up(task, VALIDATOR), ReturnReply::Accepted);
    assert_eq!(world.give_up(task, VALIDATOR), ReturnReply::Repeated);
    assert_eq!(world.take_back(task, VALIDATOR, VALIDATOR, 1), ReturnReply::Repeated);
    assert_eq!(world.give_up(task, Hotkey([202; 32])), ReturnReply::Unknown);
    world.take_back(task, OTHER, OTHER, 1);
    world.settle(&OTHER, task, &invalid());
    assert_eq!(world.task(task).state, TaskState::Open);
    world.advance(600);
    let TaskState::Failure { reason, .. } = world.task(task).state else { panic!("it has no result") };
    assert_eq!(reason, "no validator returned a good result");
    assert_eq!(world.give_up(task, OTHER), ReturnReply::Repeated);
    let late = world.add_task("a blue barn");
    world.lend(&[late], VALIDATOR);
    world.advance(600);
    assert_eq!(world.take_back(late, VALIDATOR, VALIDATOR, 1), ReturnReply::Ended);
}

#[test]
fn tk_1_a_task_for_validators_alone_ends_when_as_many_as_may_have_it_have_failed() {
    let mut world = world(OrganicRoute::Validators);
    world.policy.lending.copies = 2;
    let task = world.add_task("a red barn");
    for validator in [VALIDATOR, OTHER] {
        assert_eq!(world.task(task).state, TaskState::Open);
        assert_eq!(world.lend(&[task], validator), [task]);
        assert_eq!(world.give_up(task, validator), ReturnReply::Accepted);
    }
    let reason = "no validator returned a good result".to_owned();
    assert_eq!(world.task(task).state, TaskState::Failure { ended: world.now, reason });
}

#[test]
fn tasks_are_lent_only_where_the_policy_says_so_and_while_they_are_fresh() {
    let mut own = world(OrganicRoute::Own);
    let task = own.add_task("a red barn");
    assert_eq!(own.lend(&[task], VALIDATOR), []);
    let mut both = world(OrganicRoute::Both);
    let tasks: Vec<TaskId> = (0..17).map(|_| both.add_task("a red barn")).collect();
    assert_eq!(both.lend(&tasks, VALIDATOR), tasks[..16], "as many as a commit may write");
    both.advance(301);
    assert_eq!(both.lend(&tasks, OTHER), []);
}

/// Lends what is on the page of all these tasks, on their current state.
fn lend_page(world: &World, tasks: &[TaskId], validator: Hotkey, bytes_max: usize) -> (Lent, usize) {
    let mut snapshot = Snapshot::default();
    let position = |task: &TaskId| OpenPosition { created: world.task(*task).created, task: *task };
    for task in tasks {
        snapshot.items.insert(Key::Task(*task), world.row(&Key::Task(*task)).cloned());
    }
    let page = OpenPage { queue: OpenQueue::Anyone, after: None, limit: tasks.len() };
    snapshot.items.insert_page(page, tasks.iter().map(position).collect());
    let request = Request { validator, count: 50, bytes_max, is_first: true };
    let mut tx = Transaction::new(&snapshot, world.now, &world.policy);
    let lent = lending::lend_page(&mut tx, page, &request).expect("everything is loaded");
    (lent, tx.into_changes().items.len())
}

#[test]
fn a_page_is_lent_and_the_next_search_begins_behind_it_once_its_tasks_are_ten_seconds_old() {
    let mut world = world(OrganicRoute::Both);
    let tasks = [world.add_task("a red barn"), world.add_task("a blue barn"), world.add_task("a barn")];
    let end =
        |world: &World, at: usize| OpenPosition { created: world.task(tasks[at]).created, task: tasks[at] };
    world.lend(&tasks[..1], VALIDATOR);
    let (lent, writes) = lend_page(&world, &tasks, VALIDATOR, 1000);
    let texts = [(tasks[1], "a blue barn".to_owned()), (tasks[2], "a barn".to_owned())];
    assert_eq!((&lent.texts[..], lent.behind, writes), (&texts[..], None, 2));
    assert_eq!(lent.last, Some(end(&world, 2)), "the page is full");
    world.advance_ms(9_999);
    assert_eq!(lend_page(&world, &tasks, VALIDATOR, 1000).0.behind, None, "an older one may still come");
    world.advance_ms(1);
    let both = "a blue barn".len() + "a barn".len();
    let (lent, _) = lend_page(&world, &tasks, VALIDATOR, both);
    assert_eq!((lent.texts.len(), lent.is_full, lent.behind), (2, false, Some(end(&world, 2))));
    let (lent, _) = lend_page(&world, &tasks, VALIDATOR, both - 1);
    assert_eq!((lent.texts.len(), lent.is_full), (1, true));
    assert_eq!(lent.behind, Some(end(&world, 1)), "the last one comes with the next answer");
    let (lent, _) = lend_page(&world, &tasks, OTHER, 0);
    assert_eq!((lent.texts.len(), lent.is_full), (1, true), "one always fits");
    world.policy.lending.copies = 1;
    let (lent, _) = lend_page(&world, &tasks, OTHER, 1000);
    assert_eq!((lent.texts.len(), lent.behind), (2, Some(end(&world, 2))), "others have the first");
}

#[test]
fn a_picture_is_lent_when_it_was_read() {
    let mut world = world(OrganicRoute::Both);
    let picture = Prompt::Image { blob: "prompts/1".to_owned(), sha256: [1; 32] };
    let tasks = [world.add_picture(picture.clone()), world.add_task("a red barn")];
    world.advance(10);
    let (lent, writes) = lend_page(&world, &tasks, VALIDATOR, 1000);
    assert_eq!((lent.pictures, lent.texts.len(), writes), (vec![(tasks[0], picture)], 1, 1));
    assert_eq!(lent.behind, None, "the picture is still to be had");
}

#[test]
fn a_task_of_another_gateway_is_worked_on_and_remembered_until_it_is_returned() {
    let mut world = world(OrganicRoute::Both);
    let (now, policy) = (world.now, world.policy);
    let prompt = Prompt::Text("a red barn".to_owned());
    let borrow = |world: &mut World, number: u128| {
        let task = TaskId::new(now, number);
        let gateway = "https://gateway.example:4443".to_owned();
        let new = BorrowedTask { task, gateway, id: TaskId(number), until: UnixMs(now.0 + 1) };
        for _ in 0..2 {
            world.transact(|tx| borrowing::borrow(tx, &new, &prompt));
        }
        new
    };
    let [first, second] = [borrow(&mut world, 1), borrow(&mut world, 2)];
    let listed =
        |world: &mut World| world.transact(|tx| Ok(tx.load_keys([Key::Borrowed])?.borrowed().to_vec()));
    assert_eq!(listed(&mut world), [first.clone(), second.clone()]);
    assert_eq!(world.task(first.task).owner, KeyHash::GATEWAY);
    assert_eq!(world.lend(&[first.task], VALIDATOR), [], "it goes no further");
    let miner = world.weak_miner();
    assert_eq!(world.take(&miner), first.task);
    world.deliver(&miner, first.task, 0.9);
    world.advance(30);
    assert_eq!(world.task(first.task).state, TaskState::Success { ended: world.now, best: miner });
    for _ in 0..2 {
        world.transact(|tx| borrowing::forget(tx, first.task));
    }
    assert_eq!(listed(&mut world), std::slice::from_ref(&second));
    world.advance(policy.gateways.deadline_secs - 30);
    assert!(matches!(world.task(second.task).state, TaskState::Failure { .. }), "in time for its gateway");
}

#[test]
fn a_good_score_counts_like_a_miners() {
    let mut world = world(OrganicRoute::Validators);
    let task = world.add_task("a red barn");
    world.lend(&[task], VALIDATOR);
    world.take_back(task, VALIDATOR, hotkey(99), 1);
    world.settle(&VALIDATOR, task, &scored(0.59));
    assert_eq!(world.task(task).results, [], "it is below the threshold");
}
