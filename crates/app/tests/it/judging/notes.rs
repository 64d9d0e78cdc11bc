//! What workers leave for the status of another process.

use sn17_app::StatusScope;
use sn17_core::ledger::QueueName;
use sn17_wire::status::Status;

use super::trace::Slow;
use super::*;

/// Another process of the same network.
fn process(world: &World) -> App {
    samples::process_on(world.app.ports().clone(), &world.clock, *world.app.policy()).with_worker_notes()
}

async fn status(world: &World) -> Status {
    process(world).network_status(StatusScope::Network).await.unwrap()
}

#[tokio::test]
async fn the_status_has_the_pace_of_a_worker_which_writes_it_seldom() {
    let world = World::new(|_| {}).await;
    let submission = samples::submission(world.clock.now(), world.clock.now().plus_secs(900));
    world.put(submission.blob.as_ref().unwrap(), "a splat").await;
    world.commit(vec![Write::create(Key::Submission(TASK, LEFT), Item::Submission(submission), None)]).await;
    let effect = Effect::Score { task: TASK, hotkey: LEFT };
    let worker = process(&world);
    worker.leave_note(QueueName::Scoring).await;
    assert_eq!(status(&world).await.scoring_ms, None);
    world.put("previews/scoring-ms.json", "700").await;
    assert_eq!(status(&world).await.scoring_ms, Some(700), "as release 0.4 has left it");
    let delivery = Delivery::new(Receipt(String::new()), effect, 1);
    worker.examine(&delivery, &Slow(&world.clock)).await.unwrap();
    for (secs, writes) in [(0, 1), (299, 1), (1, 2)] {
        world.clock.advance(secs);
        worker.leave_note(QueueName::Scoring).await;
        assert_eq!(status(&world).await.scoring_ms, Some(2000));
        let note = worker.ports().ledger.read_record(worker.now(), "worker-note", "scoring-ms").await;
        assert_eq!(note.unwrap().unwrap().rev, writes, "{secs} s later");
    }
}

#[tokio::test]
async fn the_status_has_trouble_with_the_judge_as_long_as_it_lasts() {
    let world = World::new(|_| {}).await;
    world.duel([0.8, 0.8], ["good", "poor"], [None, None]).await;
    let effect = Effect::Judge(Contest::Duel(NONCE));
    let delivery = Delivery::new(Receipt(String::new()), effect, 1);
    let worker = process(&world);
    let broken = Broken(JudgeError::Unavailable("no answer".to_owned()));
    for (judge, expected) in [(&broken as &dyn Judge, Some("silent")), (&Reader::new(by_good), None)] {
        worker.weigh(&delivery, Some(judge)).await.unwrap();
        worker.leave_note(QueueName::Judging).await;
        assert_eq!(status(&world).await.judge_trouble.map(|trouble| trouble.kind).as_deref(), expected);
    }
}
