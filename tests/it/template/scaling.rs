//! How the sweeper's wanted number of workers becomes the size of the fleet. The rule itself is `sn17_core::load::fleet`.

use serde_json::{Value, json};

use super::parse::Template;
use super::{ROOT, WORKERS};

/// Application Auto Scaling's quota.
const STEPS_MAX: usize = 20;

/// The adjustment of the one step that covers a metric's value. Above an alarm's threshold, a step includes its lower bound.
fn adjustment(template: &Template, wanted: u64) -> Value {
    let policy = &template.properties("WantedScaling")["StepScalingPolicyConfiguration"];
    assert_eq!(policy["AdjustmentType"], "ExactCapacity");
    let steps = policy["StepAdjustments"].as_array().unwrap();
    assert!(steps.len() <= STEPS_MAX);
    let covers = |step: &&Value| {
        let end = step["MetricIntervalUpperBound"].as_u64().unwrap_or(u64::MAX);
        (step["MetricIntervalLowerBound"].as_u64().unwrap()..end).contains(&wanted)
    };
    let [step] = steps.iter().filter(covers).collect::<Vec<_>>()[..] else {
        panic!("not one step for {wanted}")
    };
    step["ScalingAdjustment"].clone()
}

#[test]
fn the_fleet_gets_the_wanted_size_or_at_most_a_quarter_more() {
    let template = Template::load(WORKERS);
    for wanted in 0..=48_u64 {
        let most = if wanted <= 10 { wanted } else { wanted + wanted.div_ceil(4) };
        let size = adjustment(&template, wanted).as_u64().unwrap();
        assert!((wanted..=most).contains(&size), "{size} workers for {wanted}");
    }
    assert_eq!(adjustment(&template, 49), json!({ "Ref": "WorkerMax" }));
}

#[test]
fn every_number_reaches_the_policy_and_a_late_number_changes_nothing() {
    let template = Template::load(WORKERS);
    let alarm = template.properties("WantedWorkers");
    assert_eq!(alarm["AlarmActions"], json!([{ "Ref": "WantedScaling" }]));
    assert_eq!(
        (&alarm["Threshold"], &alarm["ComparisonOperator"]),
        (&json!(0), &json!("GreaterThanOrEqualToThreshold"))
    );
    assert_eq!((&alarm["Statistic"], &alarm["TreatMissingData"]), (&json!("Maximum"), &json!("missing")));
    assert!(alarm.get("InsufficientDataActions").is_none());
}

#[test]
fn the_alarm_watches_the_sweepers_metric() {
    let root = Template::load(ROOT);
    let workers = Template::load(WORKERS);
    let filter = root.properties("WantedWorkersLines");
    let alarm = workers.properties("WantedWorkers");
    let metric = &filter["MetricTransformations"][0];
    assert_eq!(filter["LogGroupName"], json!({ "Ref": "SweeperLogs" }));
    assert_eq!(metric["MetricName"], alarm["MetricName"]);
    assert_eq!(alarm["Namespace"], json!({ "Ref": "StackMetrics" }));
    assert_eq!(metric["MetricNamespace"], root.properties("WorkerStack")["Parameters"]["StackMetrics"]);
    // A default value would be published for every other log line, and stop the workers.
    assert!(metric.get("DefaultValue").is_none());
}
