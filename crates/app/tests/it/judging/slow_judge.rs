//! A client's task waits for a slow vision model, and pays only for requests that can count.

use sn17_core::scoring::Metrics;
use sn17_core::settle::Finding;
use sn17_core::state::TaskResult;

use super::results::with_changed_task;
use super::*;

/// Takes `secs` for all requests that it receives together, and rejects those for which it has no slot.
struct SlowJudge<'a> {
    clock: &'a ManualClock,
    secs: u64,
    slots: usize,
    error: Option<JudgeError>,
    /// The start of each accepted request, in Unix seconds.
    starts: Mutex<Vec<u64>>,
}

impl<'a> SlowJudge<'a> {
    fn new(world: &'a World, secs: u64) -> Self {
        Self { clock: &world.clock, secs, slots: 4, error: None, starts: Mutex::default() }
    }

    /// In seconds after the first request.
    fn request_times(&self) -> Vec<u64> {
        let starts = self.starts.lock();
        starts.iter().map(|start| start - starts[0]).collect()
    }
}

#[async_trait]
impl Judge for SlowJudge<'_> {
    async fn ask(&self, question: &Question) -> Result<Answer, JudgeError> {
        let start = self.clock.now().secs();
        if self.starts.lock().iter().filter(|other| **other == start).count() == self.slots {
            return Err(JudgeError::Throttled { retry_after_secs: 1, reason: "no slot".to_owned() });
        }
        self.starts.lock().push(start);
        tokio::task::yield_now().await;
        self.clock.advance(start + self.secs - self.clock.now().secs());
        match self.error.clone() {
            Some(error) => Err(error),
            None => Reader::new(by_good).ask(question).await,
        }
    }
}

/// Another miner is still working, so only the clock ends the task. `LEFT` has the higher score, and the judge prefers `RIGHT`.
async fn waiting_task(change: fn(&mut Task)) -> World {
    with_changed_task(|task| {
        task.holders.push(samples::holder(9, false, task.created));
        change(task);
    })
    .await
}

async fn compare(world: &World, judge: &SlowJudge<'_>) -> Disposition {
    world.deliver_about(Contest::Task(TASK), 1, judge).await
}

/// The task's age at its end, in seconds, and its best result, if nothing else happens.
async fn ending(world: &World) -> (u64, Hotkey) {
    let stored = samples::read(&*world.app.ports().ledger, world.clock.now(), Key::Task(TASK)).await.unwrap();
    let Item::Task(task) = stored.item else { panic!("not a task") };
    let TaskState::Success { ended, best } = task.state_at(task.schedule.fails_at()) else {
        panic!("no success")
    };
    (ended.ms_since(task.created) / 1000, best)
}

#[tokio::test]
async fn the_task_ends_with_the_verdict_but_not_before_its_usual_time() {
    for (response_secs, end_secs) in [(5, 30), (20, 40), (100, 200)] {
        let world = waiting_task(|_| {}).await;
        let judge = SlowJudge::new(&world, response_secs);
        compare(&world, &judge).await;
        assert_eq!(judge.request_times(), [0, 0, response_secs, response_secs]);
        assert_eq!(ending(&world).await, (end_secs, RIGHT));
    }
}

#[tokio::test]
async fn a_server_with_one_slot_gets_one_request_at_a_time() {
    let world = waiting_task(|_| {}).await;
    let judge = SlowJudge { slots: 1, ..SlowJudge::new(&world, 40) };
    compare(&world, &judge).await;
    assert_eq!(judge.request_times(), [0, 40, 80, 120]);
    assert_eq!(ending(&world).await, (160, RIGHT));
}

const THIRD: Hotkey = Hotkey([3; 32]);

fn add_third_result(task: &mut Task) {
    task.results.push(TaskResult { hotkey: THIRD, score: 0.6, ..task.results[0].clone() });
}

#[tokio::test]
async fn the_task_waits_for_every_comparison() {
    let world = waiting_task(add_third_result).await;
    world.submission(THIRD, "good good barn", Some("good good grey"), 3).await;
    let judge = SlowJudge::new(&world, 20);
    compare(&world, &judge).await;
    compare(&world, &judge).await;
    assert_eq!(ending(&world).await, (80, THIRD));
}

#[tokio::test]
async fn a_hanging_judge_does_not_keep_the_task_open_until_its_deadline() {
    let world = waiting_task(|_| {}).await;
    let judge = SlowJudge::new(&world, 500);
    assert_eq!(compare(&world, &judge).await, Disposition::Done);
    assert_eq!(judge.request_times(), [0, 0]);
    assert_eq!(ending(&world).await, (120, LEFT));
}

#[tokio::test]
async fn the_task_waits_for_one_retry() {
    let error = JudgeError::Invalid("poetry".to_owned());
    for (second_error, expected) in [(None, (120, RIGHT)), (Some(error.clone()), (80, LEFT))] {
        let world = waiting_task(|_| {}).await;
        let judge = SlowJudge { error: Some(error.clone()), ..SlowJudge::new(&world, 40) };
        assert_eq!(compare(&world, &judge).await, Disposition::Retry);
        world.deliver_about(Contest::Task(TASK), 2, &SlowJudge { error: second_error, ..judge }).await;
        assert_eq!(ending(&world).await, expected);
    }
}

#[tokio::test]
async fn a_lasting_rate_limit_does_not_keep_the_task_open_until_its_deadline() {
    for (retry_after_secs, end_secs) in [(50, 100), (120, 30)] {
        let world = waiting_task(|_| {}).await;
        let judge = Broken(JudgeError::Throttled { retry_after_secs, reason: "busy".to_owned() });
        while world.deliver_about(Contest::Task(TASK), 1, &judge).await != Disposition::Done {
            world.clock.advance(retry_after_secs);
        }
        assert_eq!(ending(&world).await, (end_secs, LEFT));
    }
}

#[tokio::test]
async fn tk_1_a_round_that_cannot_finish_before_the_deadline_is_not_requested() {
    let world = waiting_task(|task| {
        samples::clock_of(task).assignable_until = task.created;
        samples::clock_of(task).deadline = task.created.plus_secs(70);
    })
    .await;
    let judge = SlowJudge::new(&world, 40);
    assert_eq!(compare(&world, &judge).await, Disposition::Done);
    assert_eq!(judge.request_times(), [0, 0]);
    assert_eq!(ending(&world).await, (40, LEFT));
}

#[tokio::test]
async fn a_comparison_is_not_begun_if_only_its_first_round_fits() {
    let world = waiting_task(|task| {
        add_third_result(task);
        samples::clock_of(task).deadline = task.created.plus_secs(350);
    })
    .await;
    world.submission(THIRD, "good good barn", Some("good good grey"), 3).await;
    let judge = SlowJudge::new(&world, 100);
    compare(&world, &judge).await;
    compare(&world, &judge).await;
    assert_eq!(judge.request_times(), [0, 0, 100, 100]);
    assert_eq!(ending(&world).await, (200, RIGHT));
}

#[tokio::test]
async fn a_task_that_is_about_to_end_is_not_extended() {
    let world = waiting_task(|_| {}).await;
    world.clock.advance(29);
    compare(&world, &SlowJudge::new(&world, 20)).await;
    assert_eq!(ending(&world).await, (30, LEFT));
}

/// `RIGHT`'s result has just been accepted, and the first comparison is in the queue.
async fn queued_comparison(has_vision_judge: bool) -> World {
    let mut world = waiting_task(|task| {
        task.results.truncate(1);
        task.results[0].rating = 3000.0;
        task.judging = false;
        task.holders.push(samples::holder(2, false, task.created));
    })
    .await;
    world.app = world.app.with_vision_judge(has_vision_judge);
    let metrics = Metrics { iqa: 1.0, alignment: 1.0, ssim: 1.0, lpips: 1.0 };
    let finding = Finding::Measured { metrics, synthetic: true, models: ModelSet::Synthetic, likeness: None };
    world.app.settle(TASK, RIGHT, finding).await.unwrap();
    world
}

#[tokio::test]
async fn the_first_comparison_waits_for_a_busy_worker() {
    let world = queued_comparison(true).await;
    world.clock.advance(100);
    compare(&world, &SlowJudge::new(&world, 20)).await;
    assert_eq!(ending(&world).await, (140, RIGHT));
}

#[tokio::test]
async fn an_absent_worker_is_awaited_briefly_and_only_with_a_vision_judge() {
    assert_eq!(ending(&queued_comparison(true).await).await, (120, LEFT));
    assert_eq!(ending(&queued_comparison(false).await).await, (30, LEFT));
}
