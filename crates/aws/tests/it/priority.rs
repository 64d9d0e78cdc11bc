//! Clients' priority on the emulator's queues.

use sn17_app::ports::{Delivery, Queue};
use sn17_aws::dispatch::{classify, send_all};
use sn17_aws::queue::consumers::{Consumer, Consumers};
use sn17_aws::queue::priority::PriorityQueue;
use sn17_aws::queue::{QueueUrls, SqsQueue};
use sn17_core::ledger::{Contest, Effect, QueueName};
use sn17_core::state::{Item, Submission, TaskKind};
use sn17_core::{TaskId, UnixMs};
use sn17_store::conformance::samples::{score_effect, submission};

use crate::{dynamo, engines};

const COMPARISON: Effect = Effect::Judge(Contest::Task(TaskId(1)));

struct Stack {
    urls: QueueUrls,
    table: String,
}

impl Stack {
    async fn new() -> Self {
        let (clients, table) = (engines::engine(), dynamo::table_name());
        Box::pin(dynamo::create_table(&clients.dynamodb(), &table)).await;
        let urls = Box::pin(engines::queues(&clients)).await;
        for url in [&urls.scoring, urls.judging.as_ref().unwrap()] {
            let name = format!("{}-clients", url.rsplit('/').next().unwrap());
            Box::pin(clients.sqs().create_queue().queue_name(name).send()).await.unwrap();
        }
        Self { urls, table }
    }

    fn consumers_at(&self, secs: u64) -> Consumers {
        Consumers::new(
            engines::engine().dynamodb(),
            &self.table,
            dynamo::host(move || UnixMs::from_secs(secs)),
        )
    }

    fn queue_at(&self, secs: u64) -> PriorityQueue {
        let host = dynamo::host(move || UnixMs::from_secs(secs));
        PriorityQueue::new(engines::engine().sqs(), self.urls.clone(), self.consumers_at(secs), host)
    }

    fn regular_queues(&self) -> SqsQueue {
        SqsQueue::new(engines::engine().sqs(), self.urls.clone(), dynamo::host(|| UnixMs(0)))
    }
}

async fn dispatch(queue: &PriorityQueue, effect: Effect, kind: TaskKind) {
    let item = Item::Submission(Submission { kind, ..submission(UnixMs(0), UnixMs(1)) });
    let record = classify(&[effect], Some(&item));
    send_all(queue, &[record]).await.remove(0).unwrap();
}

async fn take(queue: &dyn Queue, expected: Effect) -> Delivery {
    let delivery = queue.receive(expected.queue(), 1, 300, 0).await.unwrap().remove(0);
    assert_eq!(delivery.effect, expected);
    queue.ack(&delivery.receipt).await.unwrap();
    delivery
}

#[tokio::test]
#[ignore = "needs the emulator; `cargo xtask ci aws` runs it"]
async fn a_clients_result_overtakes_a_backlog() {
    let stack = Stack::new().await;
    let queue = stack.queue_at(0);
    assert_eq!(queue.receive(QueueName::Scoring, 1, 300, 0).await.unwrap(), []);
    for _ in 0..3 {
        dispatch(&queue, score_effect(1), TaskKind::Synthetic).await;
    }
    dispatch(&queue, score_effect(2), TaskKind::Organic).await;
    assert_eq!(queue.backlog(QueueName::Scoring).await.unwrap(), 4);
    assert_eq!(queue.clients_backlog(QueueName::Scoring).await.unwrap(), 1);
    assert_eq!(queue.waiting(QueueName::Scoring).await.unwrap(), 4);

    let delivery = take(&queue, score_effect(2)).await;
    queue.send_again(&delivery, UnixMs(0)).await.unwrap();
    assert_eq!(queue.backlog_beside(&delivery).await.unwrap(), 1);
    let again = take(&queue, score_effect(2)).await;
    assert!(again.has_priority && again.queued_at >= delivery.queued_at && delivery.queued_at > UnixMs(0));
    queue.send_to_background(again.effect).await.unwrap();
    assert!(!take(&queue, score_effect(1)).await.has_priority);
    assert_eq!(queue.backlog(QueueName::Scoring).await.unwrap(), 3);
    assert_eq!(queue.clients_backlog(QueueName::Scoring).await.unwrap(), 0);
}

#[tokio::test]
#[ignore = "needs the emulator; `cargo xtask ci aws` runs it"]
async fn clients_work_is_in_the_regular_queues_while_no_worker_is_announced() {
    let stack = Stack::new().await;
    let (queue, regular) = (stack.queue_at(0), stack.regular_queues());
    dispatch(&queue, score_effect(2), TaskKind::Organic).await;
    take(&regular, score_effect(2)).await;

    stack.consumers_at(0).announce(Consumer::Function).await;
    dispatch(&queue, score_effect(3), TaskKind::Organic).await;
    dispatch(&queue, COMPARISON, TaskKind::Organic).await;
    stack.queue_at(119).return_stranded().await.unwrap();
    assert_eq!(regular.backlog(QueueName::Scoring).await.unwrap(), 0);
    stack.queue_at(120).return_stranded().await.unwrap();
    take(&regular, score_effect(3)).await;
    take(&regular, COMPARISON).await;
    assert_eq!(queue.backlog(QueueName::Scoring).await.unwrap(), 0, "no copy remains");
}
