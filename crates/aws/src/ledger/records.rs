//! Records in the table. Each kind has a partition, so that a list is consistent and a permission can name the kind.

use std::collections::BTreeMap;

use async_trait::async_trait;
use aws_sdk_dynamodb::operation::delete_item::DeleteItemError;
use aws_sdk_dynamodb::operation::put_item::PutItemError;
use aws_sdk_dynamodb::types::ReturnValuesOnConditionCheckFailure;
use sn17_app::ports::{PortError, PortErrorKind, PortResult};
use sn17_app::records::{RecordPage, RecordRange, RecordWrite, Records, Versioned, check_limits};
use sn17_core::UnixMs;
use sn17_core::ledger::DecisionId;

use super::DynamoLedger;
use super::attributes::{Attributes, field, is_expired, is_written_by, key_of, number, values};
use super::open::text;
use crate::error::port_error;
use crate::schema::names::Place;
use crate::schema::row::{Attribute, decision_text, expiry};
use crate::schema::units::Consistency;
use crate::schema::{DECISION, EXPIRES, PARTITION_KEY, REVISION, SORT_KEY, VALUE};

#[async_trait]
impl Records for DynamoLedger {
    async fn pause_before_retry(&self, conflicts: u32) {
        self.pause_before(conflicts).await;
    }

    async fn read_record(&self, now: UnixMs, kind: &str, id: &str) -> PortResult<Option<Versioned<String>>> {
        let found = self.attributes(&Place::of_record(kind, id), Consistency::Strong).await?;
        found.filter(|found| !is_expired(found, now)).map(|found| versioned(kind, &found)).transpose()
    }

    async fn list_records(&self, now: UnixMs, kind: &str) -> PortResult<BTreeMap<String, String>> {
        let (mut all, mut resume) = (BTreeMap::new(), None);
        loop {
            let answer = self
                .client
                .query()
                .table_name(&self.options.table)
                .key_condition_expression(format!("{PARTITION_KEY} = :pk"))
                .expression_attribute_values(":pk", text(Place::of_record(kind, "").partition))
                .consistent_read(true)
                .set_exclusive_start_key(resume)
                .send()
                .await
                .map_err(|error| port_error(&format!("list the records `{kind}`"), &error))?;
            for found in answer.items().iter().filter(|found| !is_expired(found, now)) {
                all.insert(
                    field(found, SORT_KEY).unwrap_or_default().to_owned(),
                    versioned(kind, found)?.value,
                );
            }
            resume = answer.last_evaluated_key;
            if resume.is_none() {
                return Ok(all);
            }
        }
    }

    async fn page_of_records(&self, now: UnixMs, range: &RecordRange) -> PortResult<RecordPage> {
        let mut page = RecordPage::default();
        if range.after >= range.last {
            return Ok(page);
        }
        let start = Place::of_record(range.kind, &range.after);
        let mut query = self
            .client
            .query()
            .table_name(&self.options.table)
            .key_condition_expression(format!("{PARTITION_KEY} = :pk AND {SORT_KEY} <= :last"))
            .set_exclusive_start_key(Some(key_of(&start)))
            .expression_attribute_values(":pk", text(start.partition))
            .expression_attribute_values(":last", text(range.last.clone()))
            .limit(i32::try_from(range.examined_max).unwrap_or(i32::MAX))
            .consistent_read(true);
        let mut conditions = Vec::new();
        for (group, texts) in range.containing.iter().enumerate() {
            let mut choices = Vec::new();
            for (place, wanted) in texts.iter().enumerate() {
                let name = format!(":text{group}_{place}");
                choices.push(format!("contains({VALUE}, {name})"));
                query = query.expression_attribute_values(name, text(wanted.clone()));
            }
            conditions.push(format!("({})", choices.join(" OR ")));
        }
        if !conditions.is_empty() {
            query = query.filter_expression(conditions.join(" AND "));
        }
        let action = format!("read a page of the records `{}`", range.kind);
        let answer = query.send().await.map_err(|error| port_error(&action, &error))?;

        let id_of = |row: &Attributes| field(row, SORT_KEY).unwrap_or_default().to_owned();
        for row in answer.items().iter().filter(|row| !is_expired(row, now)) {
            page.found.insert(id_of(row), versioned(range.kind, row)?.value);
        }
        page.resume = answer.last_evaluated_key().map(id_of);
        Ok(page)
    }

    async fn write_record(&self, now: UnixMs, write: RecordWrite) -> PortResult<bool> {
        check_limits(&write)?;
        let id = self.own_id();
        let RowWrite { place, put, condition, values } = row_write(id, now, &write);
        let action = format!("write the record {}/{}", write.kind, write.id);
        let Some(item) = put else {
            let delete =
                self.client.delete_item().table_name(&self.options.table).set_key(Some(key_of(&place)));
            let delete = delete.condition_expression(condition).set_expression_attribute_values(Some(values));
            let Err(error) = delete.send().await else { return Ok(true) };
            return match error.as_service_error() {
                Some(
                    DeleteItemError::ConditionalCheckFailedException(_)
                    | DeleteItemError::TransactionConflictException(_),
                ) => Ok(false),
                _ => Err(port_error(&action, &error)),
            };
        };
        let put = self.client.put_item().table_name(&self.options.table).set_item(Some(item));
        let put = put.condition_expression(condition).set_expression_attribute_values(Some(values));
        let put = put.return_values_on_condition_check_failure(ReturnValuesOnConditionCheckFailure::AllOld);
        let Err(error) = put.send().await else { return Ok(true) };
        match error.as_service_error() {
            // The SDK's retry after a lost answer finds its own write.
            Some(PutItemError::ConditionalCheckFailedException(failed)) => {
                Ok(failed.item().is_some_and(|old| is_written_by(old, id)))
            }
            // A commit that this record has joined is under way.
            Some(PutItemError::TransactionConflictException(_)) => Ok(false),
            _ => Err(port_error(&action, &error)),
        }
    }
}

/// A conditional write of an item or a record, in the form that DynamoDB takes.
pub(super) struct RowWrite {
    pub(super) place: Place,
    /// The new row, or `None` to delete it.
    pub(super) put: Option<Attributes>,
    pub(super) condition: String,
    pub(super) values: Attributes,
}

pub(super) fn row_write(id: DecisionId, now: UnixMs, write: &RecordWrite) -> RowWrite {
    let place = Place::of_record(write.kind, &write.id);
    let put = write.json.clone().map(|json| {
        let mut row = key_of(&place);
        row.extend(values([
            (VALUE, Attribute::Text(json)),
            (REVISION, Attribute::Number(write.next_rev())),
            (DECISION, Attribute::Text(decision_text(id))),
        ]));
        row.extend(values(write.expires.into_iter().flat_map(expiry)));
        row
    });
    let (condition, values) = condition(now, write.expect);
    RowWrite { place, put, condition, values }
}

fn condition(now: UnixMs, expect: Option<u64>) -> (String, Attributes) {
    let now = (":now", Attribute::Number(now.0));
    match expect {
        None => (format!("attribute_not_exists({PARTITION_KEY}) OR {EXPIRES} <= :now"), values([now])),
        Some(rev) => (
            format!("{REVISION} = :rev AND (attribute_not_exists({EXPIRES}) OR {EXPIRES} > :now)"),
            values([now, (":rev", Attribute::Number(rev))]),
        ),
    }
}

fn versioned(kind: &str, attributes: &Attributes) -> PortResult<Versioned<String>> {
    let found = number(attributes, REVISION).zip(field(attributes, VALUE));
    found.map(|(rev, json)| Versioned { rev, value: json.to_owned() }).ok_or_else(|| {
        let id = field(attributes, SORT_KEY).unwrap_or_default();
        PortError::new(
            PortErrorKind::Corrupt,
            format!("the record {kind}/{id} lacks its revision or its value"),
        )
    })
}
