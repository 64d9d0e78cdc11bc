//! Records: conditions, expiry, lists, limits, and writes that join a commit.

use futures_util::future::try_join_all;
use sn17_app::ports::{Decide, PortErrorKind};
use sn17_app::records::{ID_BYTES_MAX, JOINED_MAX, RecordRange, RecordWrite, VALUE_BYTES_MAX, count_up};
use sn17_core::ledger::{DecisionId, LoadSpec, Step, Write};
use sn17_core::state::{Item, Key, Roster};

use super::Harness;
use super::samples::decision_id;

const KIND: &str = "thing";
const ANSWERS: &str = "the ledger answers";

fn put(id: &str, expect: Option<u64>, json: &str) -> RecordWrite {
    RecordWrite { kind: KIND, id: id.to_owned(), expect, json: Some(json.to_owned()), expires: None }
}

async fn write(harness: &impl Harness, write: RecordWrite) -> bool {
    harness.ledger().write_record(harness.now(), write).await.expect(ANSWERS)
}

async fn read(harness: &impl Harness, id: &str) -> Option<(u64, String)> {
    let found = harness.ledger().read_record(harness.now(), KIND, id).await.expect(ANSWERS);
    found.map(|found| (found.rev, found.value))
}

async fn ids(harness: &impl Harness) -> Vec<String> {
    harness.ledger().list_records(harness.now(), KIND).await.expect(ANSWERS).into_keys().collect()
}

pub async fn a_record_changes_only_at_its_revision(harness: &mut impl Harness) {
    let delete = |expect| RecordWrite { json: None, ..put("a", expect, "") };
    assert!(!write(harness, put("a", Some(1), "0")).await);
    assert!(write(harness, put("a", None, "10")).await);
    assert!(write(harness, put("a", Some(1), "20")).await);
    for stale in [put("a", None, "0"), put("a", Some(1), "0"), delete(None), delete(Some(1))] {
        assert!(!write(harness, stale).await);
    }
    assert_eq!(read(harness, "a").await, Some((2, "20".to_owned())));
    assert!(write(harness, delete(Some(2))).await);
    assert_eq!(read(harness, "a").await, None);
}

pub async fn an_expired_record_is_absent(harness: &mut impl Harness) {
    let (ledger, expires) = (harness.ledger(), harness.now().plus_secs(3600));
    assert!(write(harness, RecordWrite { expires: Some(expires.plus_ms(1)), ..put("a", None, "1") }).await);
    for (now, count) in [(expires, 1), (expires.plus_ms(1), 0)] {
        assert_eq!(ledger.read_record(now, KIND, "a").await.expect(ANSWERS).iter().len(), count);
        assert_eq!(ledger.list_records(now, KIND).await.expect(ANSWERS).len(), count);
    }
    assert!(!ledger.write_record(expires.plus_ms(1), put("a", Some(1), "2")).await.expect(ANSWERS));
    assert!(ledger.write_record(expires.plus_ms(1), put("a", None, "3")).await.expect(ANSWERS));
    assert_eq!(read(harness, "a").await, Some((1, "3".to_owned())));
}

pub async fn records_are_listed_by_kind_after_a_restart(harness: &mut impl Harness) {
    for (kind, id) in [(KIND, "椅/#"), (KIND, "a"), ("thin", "g/b"), ("things", "c")] {
        assert!(write(harness, RecordWrite { kind, ..put(id, None, "1") }).await);
    }
    harness.reopen().await;
    assert_eq!(ids(harness).await, ["a", "椅/#"]);
}

pub async fn a_range_of_records_is_filtered_and_read_in_pages(harness: &mut impl Harness) {
    for (id, json) in [("a", "red"), ("b", "red 椅子"), ("c", "blue 椅子"), ("d", "red"), ("e", "red 椅子")]
    {
        assert!(write(harness, put(id, None, json)).await);
    }
    let later = harness.now().plus_secs(3600);
    assert!(write(harness, RecordWrite { expires: Some(later), ..put("bb", None, "red 椅子") }).await);
    assert!(write(harness, RecordWrite { kind: "things", ..put("c", None, "red") }).await);
    let cases: [(&[&[&str]], &str); 4] =
        [(&[], "bcd"), (&[&["red"]], "bd"), (&[&["red", "blue"], &["椅"]], "bc"), (&[&["green"]], "")];
    for (groups, expected) in cases {
        for examined_max in [1, 3, 100] {
            let containing =
                groups.iter().map(|group| group.iter().map(|text| (*text).to_owned()).collect()).collect();
            let mut range = RecordRange {
                kind: KIND,
                after: "a".to_owned(),
                last: "d".to_owned(),
                containing,
                examined_max,
            };
            let mut found = String::new();
            loop {
                let page = harness.ledger().page_of_records(later, &range).await.expect(ANSWERS);
                assert!(page.found.len() <= examined_max);
                found.extend(page.found.into_keys());
                let Some(resume) = page.resume else { break };
                assert!(resume > range.after);
                range.after = resume;
            }
            assert_eq!(found, expected, "{groups:?} in pages of {examined_max}");
        }
    }
}

/// Five of the largest records are more than one page of `DynamoDB`.
pub async fn records_have_limits(harness: &mut impl Harness) {
    let (longest, largest) = ("e".repeat(ID_BYTES_MAX), "1".repeat(VALUE_BYTES_MAX));
    let all = ["a", "b", "c", "d", &longest];
    for id in all {
        assert!(write(harness, put(id, None, &largest)).await);
    }
    for beyond in
        [put("", None, "1"), put(&format!("{longest}e"), None, "1"), put("f", None, &format!("{largest}1"))]
    {
        let refused = harness.ledger().write_record(harness.now(), beyond).await;
        assert_eq!(refused.map_err(|error| error.kind), Err(PortErrorKind::Corrupt));
    }
    assert_eq!(ids(harness).await, all);
}

pub async fn concurrent_updates_of_a_record_lose_nothing(harness: &mut impl Harness) {
    let (ledger, now) = (harness.ledger(), harness.now());
    let counted = try_join_all((0..8).map(|_| count_up(&*ledger, now, "a", 5, now.plus_secs(3600)))).await;
    assert_eq!(counted.expect(ANSWERS).into_iter().filter(|is_counted| *is_counted).count(), 5);
}

/// Commits these records with the creation of an item, which can succeed only once.
async fn commit(
    harness: &impl Harness,
    decision: DecisionId,
    records: Vec<RecordWrite>,
) -> Result<(), PortErrorKind> {
    let decide: Decide = Box::new(move |_| {
        let item = Write::create(Key::Roster, Item::Roster(Roster::default()), None);
        Step::Commit { writes: vec![item], reply: records.clone() }
    });
    let ledger = harness.ledger();
    let committed = ledger.transact(decision, harness.now(), LoadSpec::default(), decide).await;
    committed.map_err(|error| error.kind)
}

async fn has_item(harness: &impl Harness) -> bool {
    let view = harness.ledger().read(harness.now(), LoadSpec::keys([Key::Roster])).await.expect(ANSWERS);
    view.get(&Key::Roster).is_some()
}

pub async fn records_are_committed_with_their_items(harness: &mut impl Harness) {
    for id in ["changed", "deleted"] {
        assert!(write(harness, put(id, None, "1")).await);
    }
    let expires = harness.now().plus_secs(3600);
    let records = vec![
        RecordWrite { expires: Some(expires), ..put("new", None, "2") },
        put("changed", Some(1), "3"),
        RecordWrite { json: None, ..put("deleted", Some(1), "") },
    ];
    assert_eq!(commit(harness, decision_id(), records).await, Ok(()));

    harness.reopen().await;
    assert!(has_item(harness).await);
    assert_eq!(ids(harness).await, ["changed", "new"]);
    assert_eq!(read(harness, "changed").await, Some((2, "3".to_owned())));
    assert_eq!(harness.ledger().read_record(expires, KIND, "new").await.expect(ANSWERS), None);
}

pub async fn a_stale_record_or_item_fails_the_whole_commit(harness: &mut impl Harness) {
    assert!(write(harness, put("a", None, "1")).await);
    for stale in [put("a", None, "2"), put("a", Some(2), "2"), put("missing", Some(1), "2")] {
        assert_eq!(
            commit(harness, decision_id(), vec![put("b", None, "2"), stale]).await,
            Err(PortErrorKind::Conflict)
        );
        assert!(!has_item(harness).await);
    }

    assert_eq!(commit(harness, decision_id(), Vec::new()).await, Ok(()));
    let beside_a_stale_item = vec![put("b", None, "2")];
    assert_eq!(commit(harness, decision_id(), beside_a_stale_item).await, Err(PortErrorKind::Conflict));
    assert_eq!(ids(harness).await, ["a"]);
    assert_eq!(read(harness, "a").await, Some((1, "1".to_owned())));
}

pub async fn a_repeated_decision_writes_its_records_once(harness: &mut impl Harness) {
    let decision = decision_id();
    for _try in 0..2 {
        assert_eq!(commit(harness, decision, vec![put("a", None, "1")]).await, Ok(()));
    }
    assert_eq!(read(harness, "a").await, Some((1, "1".to_owned())));
}

pub async fn records_in_a_commit_have_limits(harness: &mut impl Harness) {
    let records = |count: usize| (0..count).map(|id| put(&id.to_string(), None, "1")).collect();
    let twice = vec![put("a", None, "1"), put("a", None, "2")];
    let too_large = vec![put("a", None, &"1".repeat(VALUE_BYTES_MAX + 1))];
    for beyond in [records(JOINED_MAX + 1), twice, too_large] {
        assert_eq!(commit(harness, decision_id(), beyond).await, Err(PortErrorKind::Corrupt));
    }
    assert_eq!(commit(harness, decision_id(), records(JOINED_MAX)).await, Ok(()));
    assert_eq!(ids(harness).await.len(), JOINED_MAX);
}
