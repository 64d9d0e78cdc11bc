//! The lines of a task's trace whose durations are those of a worker.

use std::io;
use std::sync::Once;

use serde_json::{Value, json};
use sn17_app::{Examined, Scored, Scorer, ScoringJob};
use sn17_core::settle::Finding;

use super::*;

/// The log of all tests. A subscriber for one thread would miss the lines that another thread has reached first.
static LOG: Mutex<Vec<u8>> = Mutex::new(Vec::new());

struct Log;

impl io::Write for Log {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        LOG.lock().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

async fn logged_world() -> World {
    static LOGGING: Once = Once::new();
    LOGGING.call_once(|| tracing_subscriber::fmt().json().flatten_event(true).with_writer(|| Log).init());
    World::new(|_| {}).await
}

/// These fields of each line of a task's trace.
fn trace(task: TaskId, fields: &[&str]) -> Value {
    let log = String::from_utf8(LOG.lock().clone()).unwrap();
    let lines = log.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let own = lines.filter(|line| line["trace_id"] == task.to_string());
    own.map(|line| fields.iter().map(|field| line[field].clone()).collect::<Value>()).collect()
}

/// A scorer that takes two seconds.
pub(super) struct Slow<'a>(pub(super) &'a ManualClock);

#[async_trait]
impl Scorer for Slow<'_> {
    async fn score(&self, _: ScoringJob) -> Scored {
        self.0.advance(2);
        Finding::Invalid { reason: "no splat".to_owned() }.into()
    }
}

#[tokio::test]
async fn a_verdict_is_logged_once_with_its_wait_in_the_queue() {
    let (world, task) = (logged_world().await, TaskId(1701));
    let submission = samples::submission(world.clock.now(), world.clock.now().plus_secs(900));
    world.put(submission.blob.as_ref().unwrap(), "a splat").await;
    world.commit(vec![Write::create(Key::Submission(task, LEFT), Item::Submission(submission), None)]).await;
    world.clock.advance(7);
    let effect = Effect::Score { task, hotkey: LEFT };
    let delivery = Delivery::new(Receipt(String::new()), effect, 1);
    let Examined::Concluded(found) = world.app.examine(&delivery, &Slow(&world.clock)).await.unwrap() else {
        panic!("nothing was scored")
    };
    for _ in 0..2 {
        world.app.conclude(&found).await.unwrap();
    }
    work::score(&world.app, &delivery, &Slow(&world.clock)).await.unwrap();
    assert_eq!(trace(task, &["stage", "queue_ms", "duration_ms"]), json!([["scored", 7000, 2000]]));
}

#[tokio::test]
async fn a_duel_is_logged_once_under_the_id_of_its_task() {
    let (world, task) = (logged_world().await, TaskId(1702));
    let entries = [Entry::Missing { reason: "it passed".to_owned() }, delivered(0.7, 2)];
    world.awaiting_about(NONCE, task, "a red barn", entries).await;
    world.clock.advance(60);
    let effect = Effect::Judge(Contest::Duel(NONCE));
    let delivery = Delivery::new(Receipt(String::new()), effect, 1);
    let Weighed::Found(found) = world.app.weigh(&delivery, None).await.unwrap() else { panic!("no verdict") };
    world.clock.advance(3);
    for _ in 0..2 {
        world.app.pronounce(&found).await.unwrap();
    }
    let expected = json!([["judged", 3000, NONCE.0, "Right"], ["ended", 63_000, NONCE.0, "success"]]);
    assert_eq!(trace(task, &["stage", "duration_ms", "duel", "outcome"]), expected);
}
