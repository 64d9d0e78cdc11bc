//! What a miner knows of a validator's rules.

use serde::de::DeserializeOwned;
use serde_json::Value;
use sn17_core::alerts::Alert;
use sn17_core::policy::SubmissionRules;
use sn17_core::scoring::MetricRules;

/// The defaults, until a validator says otherwise. Each tells its threshold with a task; `sn17 serve` has `GET /v1/rules`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Rules {
    pub(crate) submissions: SubmissionRules,
    pub(crate) metrics: MetricRules,
    version: Option<String>,
    /// As the last task has told it.
    threshold: Option<f64>,
}

impl Rules {
    /// Notes the answer of `GET /v1/rules`. That of a newer validator may have members that are unknown here.
    pub(super) fn note_published(&mut self, published: &Value) -> Option<Alert> {
        let version = published["version"].as_str()?;
        let before = self.submissions;
        self.submissions = known_members(&published["submissions"]);
        self.metrics = known_members(&published["metrics"]);
        // The next task must not announce the same change again.
        self.threshold = None;
        let earlier = self.version.replace(version.to_owned()).filter(|earlier| earlier != version)?;
        let threshold =
            changed(before.threshold, self.submissions.threshold).map(|words| format!(", and {words}"));
        let change = format!("version {version} follows {earlier}{}", threshold.unwrap_or_default());
        Some(Alert::NewRules { change })
    }

    /// Notes the threshold that came with a task.
    pub(super) fn note_threshold(&mut self, threshold: f64) -> Option<Alert> {
        self.submissions.threshold = threshold;
        Some(Alert::NewRules { change: changed(self.threshold.replace(threshold)?, threshold)? })
    }
}

fn changed(before: f64, now: f64) -> Option<String> {
    before.total_cmp(&now).is_ne().then(|| format!("the threshold is {now} instead of {before}"))
}

fn known_members<T: Default + DeserializeOwned + serde::Serialize>(published: &Value) -> T {
    let mut known = serde_json::to_value(T::default()).unwrap_or_default();
    for (name, value) in known.as_object_mut().into_iter().flatten() {
        if let Some(published) = published.get(name) {
            value.clone_from(published);
        }
    }
    serde_json::from_value(known).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn change(alert: Option<Alert>) -> String {
        alert.map(|alert| alert.words()).unwrap_or_default()
    }

    #[test]
    fn each_change_is_told_once() {
        let mut rules = Rules::default();
        assert_eq!([rules.note_threshold(0.5), rules.note_threshold(0.5)], [None, None]);
        assert!(change(rules.note_threshold(0.6)).contains("the threshold is 0.6 instead of 0.5"));

        let first =
            json!({ "version": "a1", "submissions": { "splats_max": 9000, "of_a_later_version": 1 } });
        assert_eq!([rules.note_published(&first), rules.note_published(&first)], [None, None]);
        assert_eq!((rules.submissions.splats_max, rules.note_threshold(0.6)), (9000, None));
        let second = json!({ "version": "b2", "submissions": { "threshold": 0.7 } });
        assert!(change(rules.note_published(&second)).contains("b2 follows a1, and the threshold is 0.7"));
        assert_eq!([rules.note_threshold(0.7), rules.note_published(&json!("a web page"))], [None, None]);
    }
}
