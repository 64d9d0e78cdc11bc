//! The rows of items up to store format 7. A table keeps such a row until its item is next written.

use sn17_core::UnixMs;
use sn17_core::state::Item;

/// The attribute with the item's JSON.
const OLD_ITEM: &str = "v";

/// Converts the item and the expiry of an old row. `None` if the row has no such item.
pub(super) fn item<'a>(
    field: impl Fn(&'static str) -> Option<&'a str>,
    expires: Option<UnixMs>,
) -> Option<serde_json::Result<(Item, Option<UnixMs>)>> {
    field(OLD_ITEM).map(|json| sn17_core::migrate::item(json, expires))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use sn17_core::policy::Policy;
    use sn17_core::state::{ModelSet, Record};
    use sn17_store::conformance::samples;

    use super::*;

    fn read(old: &Value) -> Item {
        let json = old.to_string();
        item(|name| (name == "v").then_some(json.as_str()), None).unwrap().unwrap().0
    }

    #[test]
    fn items_written_before_there_were_duels_are_read() {
        let session = json!({ "Session": {
            "uid": 7, "strong": false, "stake": 1.5, "assignment": null, "cooldown_until": 5, "violations": 0,
            "violation_at": 0, "last_pull": 0, "cursor": null,
        } });
        assert_eq!(read(&session), Item::Session(samples::session(5)));

        let record = json!({ "Record": {
            "rating": { "rating": 1500.0, "deviation": 350.0, "volatility": 0.03 },
            "average_score": 1.0, "accepted": [], "duels": 0, "wins": 0,
        } });
        assert_eq!(
            read(&record),
            Item::Record(Record { last_synthetic: None, ..Record::fresh(&Policy::default()) })
        );

        let task = json!({ "Task": {
            "prompt": { "Text": "a small wooden chair with three legs" }, "owner": "03".repeat(32), "origin": "Api",
            "created": 5, "assignable_until": 300_005, "deadline": 600_005, "copies": 4, "holders": [], "results": [],
            "first_result_due": null, "state": "Open",
        } });
        assert_eq!(read(&task), Item::Task(samples::task(UnixMs(5), 4)));
    }

    #[test]
    fn a_synthetic_score_of_release_0_1_names_its_models() {
        let metrics = json!({ "alignment": 0.0, "iqa": 0.0, "lpips": 0.0, "ssim": 0.0 });
        let mut old = json!(Item::Submission(samples::submission(UnixMs(5), UnixMs(5))));
        old["Submission"]["state"] =
            json!({ "Accepted": { "score": 0.8, "metrics": metrics, "synthetic": true } });
        let Item::Submission(submission) = read(&old) else { panic!("{old}") };
        assert_eq!(submission.state.verdict().unwrap().models, ModelSet::Synthetic);
    }
}
