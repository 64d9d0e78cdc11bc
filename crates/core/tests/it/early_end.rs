//! Whom a task with a result waits for.

use sn17_core::policy::OrganicRoute;
use sn17_core::state::TaskState;
use sn17_core::task::ending;
use sn17_core::{Hotkey, TaskId};

use crate::world::World;

impl World {
    fn task_with_a_result(&mut self) -> TaskId {
        let (miner, id) = (self.strong_miner(), self.add_task("a red barn"));
        assert_eq!(self.take(&miner), id);
        self.deliver(&miner, id, 0.8);
        assert!(!self.could_get(&miner, id), "it has had it");
        id
    }

    fn could_get(&self, miner: &Hotkey, id: TaskId) -> bool {
        self.task(id).could_go_to(miner, &self.session(miner), self.now, &self.policy)
    }

    fn ends_early(&mut self, id: TaskId) -> bool {
        self.transact(|tx| ending::end_early(tx, id));
        self.task(id).state != TaskState::Open
    }
}

#[test]
fn a_miner_counts_if_it_is_active_and_free_before_the_end() {
    for (has_delivered, secs_ago, counts) in
        [(true, 270, false), (true, 271, true), (true, 1200, true), (true, 1201, false), (false, 400, false)]
    {
        let mut world = World::new();
        let other = world.strong_miner();
        let own = world.take(&other);
        if has_delivered {
            world.deliver(&other, own, 0.8);
        }
        world.advance(secs_ago);
        let id = world.task_with_a_result();
        assert_eq!(world.could_get(&other, id), counts, "{has_delivered}, {secs_ago} s ago");
    }
}

#[test]
fn a_task_ends_early_only_with_a_result_and_nobody_at_work() {
    let mut world = World::new();
    let (id, other) = (world.task_with_a_result(), world.strong_miner());
    assert_eq!(world.take(&other), id);
    assert!(!world.ends_early(id));
    world.skip(&other, id);
    assert!(world.ends_early(id));
    let empty = world.add_task("a blue barn");
    assert!(!world.ends_early(empty));
}

#[test]
fn a_task_waits_for_validators_and_where_the_policy_says_so() {
    for mut world in [
        World::with(|policy| policy.tasks.organic_route = OrganicRoute::Both),
        World::with(|policy| policy.tasks.ends_early = false),
    ] {
        let id = world.task_with_a_result();
        assert!(!world.ends_early(id));
    }
}
