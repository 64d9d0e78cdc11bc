//! Sends the effects in a batch of the table's stream to their queues.

use aws_lambda_events::event::dynamodb::{Event, EventRecord};
use aws_lambda_events::event::streams::{DynamoDbBatchItemFailure, DynamoDbEventResponse};
use lambda_runtime::Error;
use sn17_app::ports::{PortError, WorkClass};
use sn17_aws::dispatch::{classify, effects_in, send_all};
use sn17_aws::queue::priority::PriorityQueue;
use sn17_aws::schema;
use sn17_core::ledger::Effect;

/// Sends the effects in the records of one batch. The answer names the record from which the stream must deliver again,
/// if any.
///
/// A record that cannot be read is logged and skipped, since it would not be readable the next time either. The sweeper
/// repairs what its effects should have caused.
///
/// # Errors
/// If there are effects and none could be sent. The stream then delivers the whole batch again. A partial answer that
/// names the first record would have the same effect, but Lambda counts only errors.
pub async fn dispatch(queue: &PriorityQueue, event: Event) -> Result<DynamoDbEventResponse, Error> {
    let effects: Vec<_> = event.records.iter().map(effects_of).collect();
    let outcomes = send_all(queue, &effects).await;
    let with_effects = effects.iter().filter(|effects| !effects.is_empty()).count();
    let failed: Vec<(&EventRecord, PortError)> = event
        .records
        .iter()
        .zip(outcomes)
        .filter_map(|(record, outcome)| Some((record, outcome.err()?)))
        .collect();
    let (failed_count, mut failed) = (failed.len(), failed.into_iter());
    let mut answer = DynamoDbEventResponse::default();
    if let Some((record, error)) = failed.next() {
        if failed_count == with_effects {
            return Err(error.into());
        }
        tracing::warn!(%error, failed_count, "effects could not be sent, they will be delivered again");
        // The stream goes on from the first failure, so the later ones need not be named.
        let mut failure = DynamoDbBatchItemFailure::default();
        failure.item_identifier.clone_from(&record.change.sequence_number);
        answer.batch_item_failures.push(failure);
    }
    Ok(answer)
}

fn effects_of(record: &EventRecord) -> Vec<(Effect, WorkClass)> {
    let Some(fx) = text_attribute(record, schema::EFFECTS) else { return Vec::new() };
    let effects = effects_in(fx).unwrap_or_else(|error| {
        tracing::error!(%error, event.id = record.event_id, "a record of the stream cannot be read");
        Vec::new()
    });
    let item = schema::row::item(|name| text_attribute(record, name), None).transpose().unwrap_or_else(|error| {
        tracing::warn!(%error, event.id = record.event_id, "an item cannot be read, so its effects count as clients' work");
        None
    });
    classify(&effects, item.as_ref().map(|(item, _)| item))
}

fn text_attribute<'a>(record: &'a EventRecord, name: &str) -> Option<&'a str> {
    let image: &std::collections::HashMap<String, _> = record.change.new_image.as_ref();
    let serde_dynamo::AttributeValue::S(text) = image.get(name)? else { return None };
    Some(text.as_str())
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use sn17_core::{Hotkey, TaskId};

    use super::*;

    /// LD-1. After an upgrade, the stream still holds rows of the earlier format, whose item is in `v`.
    #[test]
    fn a_synthetic_result_is_background_work_in_either_format() {
        let effect = Effect::Score { task: TaskId(1), hotkey: Hotkey([1; 32]) };
        let submission = json!({ "Submission": {
            "kind": "Synthetic", "prompt": { "Text": "a chair" }, "blob": null, "bytes": 0, "sha256": "01".repeat(32),
            "prompt_sha256": "02".repeat(32), "submit_time": 0, "signature": "", "assigned_at": 1, "submitted_at": 2,
            "threshold": 0.6, "likeness": null, "state": { "Submitted": { "resends": 0, "resend_at": 3 } },
        } });
        for attribute in [schema::ITEM, "v"] {
            let image = json!({ "fx": { "S": json!([effect]).to_string() }, attribute: { "S": submission.to_string() } });
            let change = json!({ "ApproximateCreationDateTime": 1, "NewImage": image, "SizeBytes": 1 });
            let record = json!({ "eventID": "1", "eventName": "INSERT", "awsRegion": "us-east-1", "dynamodb": change });
            let effects = effects_of(&serde_json::from_value(record).unwrap());
            assert_eq!(effects, [(effect, WorkClass::Background)], "{attribute}");
        }
    }
}
