//! The messages of SQS as Lambda hands them over.

use anyhow::Context as _;
use aws_lambda_events::event::sqs::SqsMessage;
use sn17_app::ports::Delivery;
use sn17_aws::queue::lane::{CLIENTS_SUFFIX, Lane};
use sn17_aws::queue::{effect_in, receipt};
use sn17_core::UnixMs;
use sn17_core::ledger::QueueName;

/// The template's `maxReceiveCount` of the clients' scoring queue, and of the judging queue.
const CLIENTS_RECEIVES_MAX: u32 = 3;
const JUDGING_RECEIVES_MAX: u32 = 5;

/// Reads a message of any of the function's queues.
pub(super) fn delivery(message: &SqsMessage) -> anyhow::Result<Delivery> {
    let id = message.message_id.as_deref().unwrap_or_default();
    let body = message.body.as_deref().unwrap_or_default();
    let effect = effect_in(QueueName::Scoring, body).or_else(|_| effect_in(QueueName::Judging, body));
    let effect =
        effect.with_context(|| format!("the message {id} asks neither for a score nor for a verdict"))?;
    let handle = message.receipt_handle.as_deref();
    let handle = handle.with_context(|| format!("the message {id} has no receipt handle"))?;
    let count = message.attributes.get("ApproximateReceiveCount").and_then(|count| count.parse().ok());
    let mut receive_count: u32 = count.unwrap_or(1);
    let lane = lane_of(message.event_source_arn.as_deref().unwrap_or_default());
    if lane == Lane::Function && effect.queue() == QueueName::Judging && receive_count >= CLIENTS_RECEIVES_MAX
    {
        // This queue will not deliver the comparison again, so the attempt must count as the last.
        receive_count = JUDGING_RECEIVES_MAX;
    }
    let sent_ms = message.attributes.get("SentTimestamp").and_then(|ms| ms.parse().ok());
    Ok(Delivery {
        receipt: lane.mark(&receipt(effect.queue(), handle)),
        effect,
        receive_count,
        queued_at: UnixMs(sent_ms.unwrap_or(0)),
        // Without its time, the message would always look as if it had waited long.
        has_priority: lane != Lane::Regular && sent_ms.is_some(),
    })
}

fn lane_of(queue_arn: &str) -> Lane {
    match queue_arn.strip_suffix(CLIENTS_SUFFIX) {
        Some(regular) if regular.ends_with("-judging") => Lane::Clients,
        Some(_) => Lane::Function,
        None => Lane::Regular,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use sn17_core::ledger::{Contest, Effect};
    use sn17_core::{Hotkey, TaskId};

    use super::*;

    fn read(queue: &str, effect: Effect) -> anyhow::Result<Delivery> {
        let message = json!({
            "messageId": "m1",
            "eventSourceARN": format!("arn:aws:sqs:us-east-1:123456789012:sn17-{queue}"),
            "receiptHandle": "AQEB+a==",
            "body": serde_json::to_string(&effect).unwrap(),
            "attributes": { "ApproximateReceiveCount": "3", "SentTimestamp": "1545082649183" },
        });
        delivery(&serde_json::from_value(message).unwrap())
    }

    #[test]
    fn the_third_delivery_of_a_clients_comparison_is_its_last_attempt() {
        let delivery = read("scoring-clients", Effect::Judge(Contest::Task(TaskId(1)))).unwrap();
        assert_eq!(delivery.receive_count, sn17_core::policy::Policy::default().judge.attempts_max);
        assert_eq!(delivery.receipt, Lane::Function.mark(&receipt(QueueName::Judging, "AQEB+a==")));
    }

    #[test]
    fn a_comparison_from_the_clients_judging_queue_keeps_its_attempts() {
        let delivery = read("judging-clients", Effect::Judge(Contest::Task(TaskId(1)))).unwrap();
        assert_eq!(delivery.receive_count, 3);
        assert_eq!(delivery.receipt, Lane::Clients.mark(&receipt(QueueName::Judging, "AQEB+a==")));
    }

    #[test]
    fn only_a_result_from_the_clients_queue_has_priority() {
        let effect = Effect::Score { task: TaskId(1), hotkey: Hotkey([1; 32]) };
        let deliveries = ["scoring-clients", "scoring"].map(|queue| read(queue, effect).unwrap());
        assert_eq!(deliveries.map(|delivery| delivery.has_priority), [true, false]);
    }

    #[test]
    fn a_message_keeps_its_queue_and_its_attempts() {
        let task = TaskId(1);
        for effect in [Effect::Score { task, hotkey: Hotkey([1; 32]) }, Effect::Judge(Contest::Task(task))] {
            let expected = Delivery {
                queued_at: UnixMs(1_545_082_649_183),
                ..Delivery::new(receipt(effect.queue(), "AQEB+a=="), effect, 3)
            };
            assert_eq!(read("scoring", effect).unwrap(), expected);
        }
        let error = read("scoring", Effect::Timer { task, at: UnixMs(1) }).unwrap_err();
        assert!(error.to_string().contains("m1"), "{error}");
    }
}
