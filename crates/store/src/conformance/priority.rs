//! Clients' work is delivered first, by a queue that shares its store with the ledger.

use sn17_core::TaskId;
use sn17_core::ledger::{Contest, Effect, QueueName, Write};
use sn17_core::state::{DuelNonce, Item, Key, Submission, TaskKind};

use super::Harness;
use super::samples::{commit, hotkey, judge_effect, score_effect, submission};

async fn submit(harness: &impl Harness, miner: u8, kind: TaskKind) {
    let now = harness.now();
    let item = Item::Submission(Submission { kind, ..submission(now, now.plus_secs(900)) });
    let write = Write::create(Key::Submission(TaskId(1), hotkey(miner)), item, None);
    commit(&*harness.ledger(), now, vec![write.causing(score_effect(miner))]).await.expect("it is new");
}

/// Leases all visible messages for ten seconds.
async fn receive_all(harness: &impl Harness, queue: QueueName) -> Vec<Effect> {
    let received = harness.queue().receive(queue, 10, 10, 0).await.expect("an answer");
    received.iter().map(|delivery| delivery.effect).collect()
}

pub async fn clients_results_come_first_after_a_reopen_a_retry_and_a_redrive(harness: &mut impl Harness) {
    submit(harness, 1, TaskKind::Synthetic).await;
    submit(harness, 2, TaskKind::Organic).await;
    submit(harness, 3, TaskKind::Duel(DuelNonce(1))).await;
    submit(harness, 4, TaskKind::Organic).await;
    harness.reopen().await;
    let queue = harness.queue();
    assert_eq!(queue.backlog(QueueName::Scoring).await.expect("a count"), 4);
    assert_eq!(queue.clients_backlog(QueueName::Scoring).await.expect("a count"), 2);
    for _ in 0..harness.max_receives() {
        assert_eq!(receive_all(harness, QueueName::Scoring).await, [2, 4, 1, 3].map(score_effect));
        harness.advance(11).await;
    }
    assert_eq!(receive_all(harness, QueueName::Scoring).await, []);

    submit(harness, 5, TaskKind::Synthetic).await;
    queue.redrive(QueueName::Scoring).await.expect("an answer");
    assert_eq!(receive_all(harness, QueueName::Scoring).await, [2, 4, 5, 1, 3].map(score_effect));
}

pub async fn a_clients_comparison_overtakes_duels_unless_it_is_delayed(harness: &mut impl Harness) {
    let queue = harness.queue();
    let [ready, delayed] = [1, 2].map(|task| Effect::Judge(Contest::Task(TaskId(task))));
    queue.send(delayed, Some(harness.now().plus_secs(60))).await.expect("the queue takes it");
    queue.send(judge_effect(1), None).await.expect("the queue takes it");
    assert_eq!(receive_all(harness, QueueName::Judging).await, [judge_effect(1)]);
    harness.advance(11).await;
    queue.send(ready, None).await.expect("the queue takes it");
    assert_eq!(receive_all(harness, QueueName::Judging).await, [ready, judge_effect(1)]);
}

pub async fn a_demoted_result_is_background_work(harness: &mut impl Harness) {
    let submitted = harness.now();
    submit(harness, 1, TaskKind::Organic).await;
    submit(harness, 2, TaskKind::Synthetic).await;
    harness.advance(5).await;
    let queue = harness.queue();
    let first = queue.receive(QueueName::Scoring, 1, 10, 0).await.expect("an answer").remove(0);
    assert_eq!((first.effect, first.queued_at, first.has_priority), (score_effect(1), submitted, true));
    queue.send_to_background(first.effect).await.expect("the queue takes it");
    queue.ack(&first.receipt).await.expect("it is leased");
    let rest = queue.receive(QueueName::Scoring, 10, 10, 0).await.expect("an answer");
    let rest = Vec::from_iter(rest.iter().map(|delivery| (delivery.effect, delivery.has_priority)));
    assert_eq!(rest, [(score_effect(2), false), (score_effect(1), false)]);
}
