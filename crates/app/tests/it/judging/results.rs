//! A client's results, compared two at a time.

use super::*;

/// A client's task with two results that wait to be compared.
async fn with_two_results() -> World {
    with_changed_task(|_| {}).await
}

pub(super) async fn with_changed_task(change: impl FnOnce(&mut Task)) -> World {
    let world = World::new(|_| {}).await;
    world.submission(LEFT, "barn", Some("grey"), 1).await;
    world.submission(RIGHT, "good barn", Some("good grey"), 2).await;
    add_task(&world, change).await;
    world
}

/// The left miner's result is the earlier one.
pub(super) async fn add_task(world: &World, change: impl FnOnce(&mut Task)) {
    let now = world.clock.now();
    let result = |hotkey, score| sn17_core::state::TaskResult {
        uid: Some(1),
        rating: 1500.0,
        synthetic: true,
        models: ModelSet::Synthetic,
        ..sn17_core::state::TaskResult::new(hotkey, score, "x".to_owned(), 1)
    };
    let mut task = Task {
        prompt: Prompt::Text("a red barn".to_owned()),
        results: vec![result(LEFT, 0.9), result(RIGHT, 0.7)],
        judging: true,
        state: TaskState::Open,
        ..samples::task(now, 4)
    };
    samples::clock_of(&mut task).first_result_due = Some(now.plus_secs(30));
    change(&mut task);
    world.commit(vec![Write::create(Key::Task(TASK), Item::Task(task), None)]).await;
}

#[tokio::test]
async fn a_clients_results_are_compared_two_at_a_time() {
    let world = with_two_results().await;
    assert_eq!(world.deliver_about(Contest::Task(TASK), 1, &Reader::new(by_good)).await, Disposition::Done);
    let stored = samples::read(&*world.app.ports().ledger, world.clock.now(), Key::Task(TASK)).await.unwrap();
    let Item::Task(task) = stored.item else { panic!("something else") };
    let standings = task.results.iter().map(|result| (result.standing, result.contends));
    assert_eq!(standings.collect::<Vec<_>>(), [(TaskRank::Lost, false), (TaskRank::Won, true)]);
    assert!(!task.judging);
}

#[tokio::test]
async fn nobody_is_asked_about_a_task_that_has_ended() {
    let world = with_two_results().await;
    world.clock.advance(30);
    let judge = Reader::new(by_good);
    assert_eq!(world.deliver_about(Contest::Task(TASK), 1, &judge).await, Disposition::Done);
    assert!(judge.asked().is_empty());
}

#[tokio::test]
async fn a_client_waits_neither_for_a_judge_that_is_away_nor_for_miners_that_are_not_there() {
    let world = with_two_results().await;
    let away = Broken(JudgeError::Away("connection refused".to_owned()));
    assert_eq!(world.deliver_about(Contest::Task(TASK), 1, &away).await, Disposition::Done);
    let stored = samples::read(&*world.app.ports().ledger, world.clock.now(), Key::Task(TASK)).await.unwrap();
    let Item::Task(task) = stored.item else { panic!("something else") };
    assert_eq!(task.state, TaskState::Success { ended: world.clock.now(), best: LEFT });
}
