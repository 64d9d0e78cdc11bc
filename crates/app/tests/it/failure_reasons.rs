//! A failed task names its true cause, before and after its ending is stored.

use std::sync::Arc;

use sn17_app::{App, BorrowedResult, Caller, TaskStatus};
use sn17_core::TaskId;
use sn17_core::ledger::Effect;
use sn17_core::load::slowdown_controller::OverloadResponse;
use sn17_core::policy::Policy;
use sn17_core::settle::Finding;
use sn17_core::state::{Item, Key, Loan};
use sn17_store::conformance::{ManualClock, samples};
use sn17_store::{Embedded, Options};

const TASK: TaskId = TaskId(102);

struct World {
    clock: ManualClock,
    app: App,
    caller: Caller,
}

impl World {
    /// These miners and validators hold a task that nobody else can take any more. The deadline is 200 s away.
    async fn new(miners: &[u8], validators: &[u8]) -> Self {
        let clock = ManualClock::default();
        let store = Embedded::memory(clock.clock(), Options::default()).unwrap();
        let now = clock.now();
        let mut task = samples::task(now, 4);
        task.holders.extend(miners.iter().map(|number| samples::holder(*number, false, now)));
        task.loans.extend(validators.iter().map(|number| Loan {
            validator: samples::hotkey(*number),
            lent_at: now,
            miner: Some(samples::hotkey(99)),
            finished: false,
        }));
        let key = Arc::new(samples::api_key("client"));
        let caller =
            Caller { hash: task.owner, key, task_owner: task.owner, account: task.owner, team: None };
        samples::add_task(&store, now, TASK, task).await;
        clock.advance(400);
        Self { app: samples::process(&store, &clock, Policy::default()).with_slowdown(), clock, caller }
    }

    async fn submit(&self, number: u8) {
        let now = self.clock.now();
        let key = Key::Submission(TASK, samples::hotkey(number));
        let item = Item::Submission(samples::submission(now, now.plus_secs(900)));
        samples::create(&*self.app.ports().ledger, now, key, item).await;
    }

    async fn settle(&self, number: u8, finding: Finding) {
        assert!(self.app.settle(TASK, samples::hotkey(number), finding).await.unwrap());
    }

    async fn deliver(&self, number: u8, finding: Finding) {
        self.submit(number).await;
        self.settle(number, finding).await;
    }

    async fn assert_reported(&self, reason: &str) {
        let status = self.app.status(&self.caller, TASK).await.unwrap();
        assert_eq!(status, TaskStatus::Failure { reason: reason.to_owned() });
        let details = self.app.task_details(&self.caller, TASK).await.unwrap().unwrap();
        assert_eq!(details.task.state.failure(), Some(reason));
        let returned = self.app.borrowed_result(TASK, self.clock.now()).await.unwrap();
        assert_eq!(returned, Some(BorrowedResult::Failure { reason: reason.to_owned() }));
    }

    async fn assert_stored(&self, reason: &str) {
        let task = self.app.task_of(&self.caller, TASK).await.unwrap().unwrap();
        assert_eq!(task.state.failure(), Some(reason));
    }
}

fn invalid() -> Finding {
    Finding::Invalid { reason: "not a splat".to_owned() }
}

fn crash() -> Finding {
    Finding::Failed { reason: "a crash".to_owned() }
}

#[tokio::test]
async fn every_cause_is_counted_as_of_the_deadline() {
    let reason = "scoring did not finish in time for 2 results; scoring failed for 1 result; \
                  1 miners submitted results but no one is good; 1 miner took the task but did not submit in time";
    let world = World::new(&[1, 2, 3, 4], &[5, 6]).await;
    world.deliver(1, invalid()).await;
    world.deliver(2, crash()).await;
    world.submit(3).await;
    world.submit(5).await;
    world.clock.advance(200);
    world.assert_reported(reason).await;

    world.settle(3, invalid()).await;
    world.submit(4).await;
    world.assert_reported(reason).await;
    world.app.timer(Effect::Timer { task: TASK, at: world.clock.now() }).await.unwrap();
    world.assert_stored(reason).await;
}

#[tokio::test]
async fn the_released_reasons_stay_where_they_are_true() {
    let world = World::new(&[1, 2], &[]).await;
    world.deliver(1, invalid()).await;
    world.deliver(2, invalid()).await;
    world.assert_stored("2 miners submitted results but no one is good").await;

    let world = World::new(&[], &[1]).await;
    world.deliver(1, invalid()).await;
    world.assert_stored("no validator returned a good result").await;
}

#[tokio::test]
async fn a_slowdown_is_named_before_the_timer_fires() {
    let reason = "no miner took the task in time; miners are slowed down because scoring is behind";
    let world = World::new(&[], &[]).await;
    world.clock.advance(200);
    let (now, backlog) = (world.clock.now(), 100);
    for number in 0..backlog {
        let effect = Effect::Score { task: TASK, hotkey: samples::hotkey(number) };
        world.app.ports().queue.send(effect, None).await.unwrap();
    }
    world.app.publish_backlog(backlog.into(), OverloadResponse::SlowDown).await.unwrap();

    world.assert_reported(reason).await;
    world.app.timer(Effect::Timer { task: TASK, at: now }).await.unwrap();
    world.assert_stored(reason).await;
}

/// Settling a validator's result uses all the loads of one ledger call.
#[tokio::test]
async fn the_verdict_that_ends_a_task_counts() {
    let world = World::new(&[1], &[2]).await;
    world.deliver(1, crash()).await;
    world.deliver(2, crash()).await;
    world.assert_stored("scoring failed for 2 results").await;
}
