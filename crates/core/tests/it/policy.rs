//! The rules themselves.

use sn17_core::policy::{OnDemandRules, Policy};

#[track_caller]
fn check_broken(change: impl FnOnce(&mut Policy), expected: &str) {
    let mut policy = Policy::default();
    change(&mut policy);
    let error = policy.validate().expect_err("the policy is broken");
    assert!(error.to_string().contains(expected), "{error}");
}

#[test]
fn the_defaults_hold() {
    assert_eq!(Policy::default().validate(), Ok(()));
}

#[test]
fn each_rule_is_checked() {
    check_broken(|policy| policy.miners.throttle_secs = 301, "throttle_secs");
    check_broken(|policy| policy.miners.text_share = 1.1, "text_share");
    check_broken(|policy| policy.miners.text_share = f64::NAN, "text_share");
    check_broken(|policy| policy.tasks.copies = 0, "copies");
    check_broken(|policy| policy.tasks.copies = 17, "copies");
    check_broken(|policy| policy.tasks.assignable_secs = 601, "assignable_secs");
    check_broken(|policy| policy.tasks.prompt_chars_min = 385, "prompt_chars_min");
    check_broken(|policy| policy.submissions.threshold = -0.1, "threshold");
    check_broken(|policy| policy.submissions.threshold = f64::NAN, "threshold");
    check_broken(|policy| policy.submissions.attempts_max = 0, "attempts_max");
    check_broken(|policy| policy.submissions.visibility_secs = 0, "visibility_secs");
    check_broken(|policy| policy.submissions.lifetime_secs = 86_999, "below 87000");
    check_broken(|policy| policy.tasks.lifetime_secs = u64::MAX, "longer than a year");
    check_broken(|policy| policy.history.lifetime_secs = 0, "history.lifetime_secs");
    check_broken(|policy| policy.history.lifetime_secs = 31_536_001, "longer than a year");
    check_broken(|policy| policy.history.verdicts_max = 7, "verdicts_max");
    check_broken(|policy| policy.history.verdicts_max = 65_537, "verdicts_max");
    check_broken(|policy| policy.history.thumbnails_max = 10_001, "thumbnails_max");
    check_broken(|policy| policy.rewards.results_max = 0, "results_max");
    check_broken(|policy| policy.rewards.average_alpha = 1.1, "average_alpha");
    check_broken(|policy| policy.submissions.wait_margin_secs = u64::MAX, "longer than a year");
    check_broken(|policy| policy.nonces.age_secs = 31_536_001, "longer than a year");
    check_broken(|policy| policy.miners.violation_interval_ms = 31_536_000_001, "longer than a year");
}

#[test]
fn each_rule_of_the_competition_is_checked() {
    check_broken(|policy| policy.duels.per_minute = 0, "per_minute");
    check_broken(|policy| policy.duels.per_minute = 9, "open_max");
    check_broken(|policy| policy.duels.slots = 65_537, "slots");
    check_broken(|policy| policy.duels.pending_max = 65, "pending_max");
    check_broken(|policy| policy.duels.history_max = 257, "history_max");
    check_broken(|policy| policy.duels.pull_secs = 3601, "pull_secs");
    check_broken(|policy| policy.duels.lifetime_secs = 31_536_001, "longer than a year");
    check_broken(|policy| policy.judge.attempts_max = 0, "attempts_max");
    check_broken(|policy| policy.judge.visibility_secs = 0, "visibility_secs");
    check_broken(|policy| policy.judge.score_lead_min = f64::NAN, "score_lead_min");
    check_broken(|policy| policy.judge.sides_ratio_min = 1.1, "sides_ratio_min");
    check_broken(|policy| policy.judge.agreement_lead_min = -0.1, "agreement_lead_min");
    check_broken(|policy| policy.judge.quality_lead_min = f64::NAN, "quality_lead_min");
    check_broken(|policy| policy.judge.canary_share = 1.1, "canary_share");
    check_broken(|policy| policy.judge.canary_accuracy_min = -0.1, "canary_accuracy_min");
    check_broken(|policy| policy.judge.canary_alpha = 1.1, "canary_alpha");
    check_broken(|policy| policy.fair_play.pair_points_max = -1.0, "pair_points_max");
    check_broken(|policy| policy.fair_play.owner_points_max = f64::NAN, "owner_points_max");
    check_broken(|policy| policy.fair_play.pass_secs = 0, "pass_secs");
    check_broken(|policy| policy.weights.curve_base = 0.0, "curve");
}

#[test]
fn a_message_names_the_settings_with_their_values() {
    let year = "nonces.age_secs is 31536001, longer than a year: 31536000";
    for (change, expected) in [
        (
            r#"{"miners":{"throttle_secs":301}}"#,
            "miners.throttle_secs is 301, above miners.cooldown_secs 300",
        ),
        (r#"{"miners":{"text_share":80}}"#, "miners.text_share is 80, not within 0 and 1"),
        (r#"{"tasks":{"copies":17}}"#, "tasks.copies is 17, not within 1 and 16"),
        (r#"{"tasks":{"turn_secs":3600}}"#, "tasks.turn_secs is 3600, not within 1 and 3599"),
        (
            r#"{"tasks":{"lifetime_secs":172800}}"#,
            "submissions.lifetime_secs is 172800, below 173400, which tasks.lifetime_secs 172800 and \
             tasks.deadline_secs 600 need",
        ),
        (
            r#"{"duels":{"per_minute":9}}"#,
            "duels.open_max is 512, below 540, which duels.per_minute 9 and duels.open_secs 3600 need",
        ),
        (r#"{"judge":{"score_lead_min":-0.5}}"#, "judge.score_lead_min is -0.5, below 0"),
        (
            r#"{"incentives":{"excused_share":0.91}}"#,
            "incentives.excused_share is 0.91, not within 0 and 0.9",
        ),
        (r#"{"weights":{"curve_base":0}}"#, "weights.curve_base is 0, not above 0"),
        (r#"{"lending":{"copies":0}}"#, "lending.copies is 0, not within 1 and 16"),
        (r#"{"gateways":{"retry_secs":0}}"#, "gateways.retry_secs is 0, below 1"),
        (r#"{"on_demand":{"hold_secs":26}}"#, "on_demand.hold_secs is 26, above 25"),
        (r#"{"incentives":{"duel_share":2}}"#, "incentives.duel_share is 2, not within 0 and 1"),
        (r#"{"nonces":{"age_secs":31536001}}"#, year),
    ] {
        let error = serde_json::from_str::<Policy>(change).unwrap().validate().unwrap_err();
        assert_eq!(error.to_string(), format!("policy: {expected}"));
    }
}

#[test]
fn each_rule_holds_at_its_edge() {
    let mut policy = Policy::default();
    policy.miners.throttle_secs = policy.miners.cooldown_secs;
    policy.miners.text_share = 1.0;
    policy.tasks.copies = 16;
    policy.tasks.assignable_secs = policy.tasks.deadline_secs;
    policy.submissions.threshold = 1.0;
    policy.submissions.attempts_max = 1;
    policy.submissions.visibility_secs = 1;
    policy.submissions.lifetime_secs = policy.tasks.lifetime_secs + policy.tasks.deadline_secs;
    policy.rewards.results_max = 1;
    policy.rewards.average_alpha = 0.0;
    policy.nonces.age_secs = 31_536_000;
    policy.miners.violation_interval_ms = 31_536_000_000;
    assert_eq!(policy.validate(), Ok(()));
}

#[test]
fn each_rule_of_the_competition_holds_at_its_edge() {
    let mut policy = Policy::default();
    policy.duels.per_minute = 8;
    policy.duels.slots = 65_536;
    policy.duels.pending_max = 64;
    policy.duels.history_max = 256;
    policy.duels.pull_secs = policy.duels.open_secs;
    policy.duels.lifetime_secs = 31_536_000;
    policy.judge.attempts_max = 1;
    policy.judge.visibility_secs = 1;
    policy.judge.score_lead_min = 0.0;
    (policy.judge.agreement_lead_min, policy.judge.quality_lead_min) = (0.0, 0.0);
    (policy.judge.sides_ratio_min, policy.judge.canary_share) = (1.0, 1.0);
    (policy.judge.canary_accuracy_min, policy.judge.canary_alpha) = (1.0, 1.0);
    (policy.fair_play.pair_points_max, policy.fair_play.owner_points_max) = (0.0, 0.0);
    policy.fair_play.pass_secs = 1;
    assert_eq!(policy.validate(), Ok(()));
}

#[test]
fn each_rule_of_prompts_is_checked() {
    check_broken(
        |policy| policy.tasks.prompt_chars_min = 4,
        "prompts.chars_left_min is 3, below tasks.prompt_chars_min 4",
    );
    check_broken(
        |policy| policy.tasks.prompt_chars_max = 200,
        "prompts.sentence_chars_max is 240, above tasks.prompt_chars_max 200",
    );
    check_broken(|policy| policy.prompts.chars_left_min = 2, "below tasks.prompt_chars_min 3");
    check_broken(|policy| policy.prompts.chars_max = 385, "above tasks.prompt_chars_max 384");
    check_broken(|policy| policy.prompts.sentence_chars_max = 385, "above tasks.prompt_chars_max 384");
    check_broken(
        |policy| policy.prompts.chars_min = 101,
        "prompts.chars_min is 101, above prompts.chars_max 100",
    );
    let short = |policy: &mut Policy| {
        policy.tasks.prompt_chars_max = 73;
        (policy.prompts.chars_max, policy.prompts.sentence_chars_max) = (73, 73);
    };
    check_broken(short, "tasks.prompt_chars_max is 73, below the length of the grammar's longest prompt, 74");
    let long = |policy: &mut Policy| {
        policy.tasks.prompt_chars_max = 2_001;
        policy.prompts.sentence_chars_max = 2_001;
    };
    check_broken(long, "prompts.sentence_chars_max is 2001, above 2000");
    check_broken(|policy| policy.collector.batch_prompts_max = 0, "batch_prompts_max is 0, below 1");
    check_broken(|policy| policy.collector.batch_prompts_max = 999, "above collector.batch_prompts_max 999");
    check_broken(|policy| policy.collector.batch_prompts_min = 33_601, "33600");
    check_broken(|policy| policy.collector.submission_prompts_max = 0, "submission_prompts_max");
}

#[test]
fn each_rule_of_prompts_holds_at_its_edge() {
    let mut policy = Policy::default();
    (policy.tasks.prompt_chars_min, policy.prompts.chars_left_min) = (25, 25);
    policy.tasks.prompt_chars_max = 74;
    (policy.prompts.chars_min, policy.prompts.chars_max, policy.prompts.sentence_chars_max) = (74, 74, 74);
    policy.collector.batch_prompts_min = 33_600;
    policy.collector.batch_prompts_max = 33_600;
    policy.collector.submission_prompts_max = 1;
    assert_eq!(policy.validate(), Ok(()));
    (policy.tasks.prompt_chars_max, policy.prompts.sentence_chars_max) = (2_000, 2_000);
    assert_eq!(policy.validate(), Ok(()));
}

#[test]
fn a_policy_survives_json() {
    let mut policy = Policy::default();
    policy.miners.cooldown_secs = 120;
    policy.submissions.threshold = 0.65;
    policy.metrics.lpips_weight = 0.123;
    policy.incentives.duel_share = 0.2;
    for policy in [policy, Policy::small(), Policy::upstream(), Policy::on_demand()] {
        let text = serde_json::to_string(&policy).unwrap();
        assert_eq!(serde_json::from_str::<Policy>(&text).unwrap(), policy);
    }
}

#[test]
fn a_policy_is_written_with_the_sections_that_apply() {
    let written = |policy: Policy| {
        ["on_demand", "incentives"].map(|section| serde_json::json!(policy).get(section).is_some())
    };
    assert_eq!([written(Policy::default()), written(Policy::on_demand())], [[false, true], [true, false]]);
}

#[test]
fn a_small_network_has_a_policy() {
    assert_eq!(Policy::small().validate(), Ok(()));
}

#[test]
fn the_original_is_a_policy() {
    let policy = Policy::upstream();
    assert_eq!(policy.validate(), Ok(()));
    assert!(policy.submissions.upstream_feedback && !policy.judge.both_orders);
}

#[test]
fn a_policy_names_only_what_it_changes() {
    let policy: Policy = serde_json::from_str(r#"{"miners":{"cooldown_secs":120}}"#).unwrap();
    let mut expected = Policy::default();
    expected.miners.cooldown_secs = 120;
    assert_eq!(policy, expected);
    let misspelt = r#"{"miners":{"cooldown_sec":120}}"#;
    assert!(serde_json::from_str::<Policy>(misspelt).is_err());
}

/// The page of the policy has a table for each part, whose rows name rules and their defaults.
#[test]
fn the_documentation_lists_every_rule_with_its_default() {
    let page = include_str!("../../../../docs/reference/policy.md");
    let mut policy = serde_json::json!(Policy::default());
    policy["on_demand"] = serde_json::json!(OnDemandRules::default());
    for (part, rules) in policy.as_object().unwrap() {
        let table = page.split_once(&format!("| `{part}` | default |")).expect(part).1;
        let rows = table.lines().skip(2).take_while(|line| line.starts_with("| `"));
        let mut listed = Vec::new();
        for row in rows {
            let mut cells = row.split(" | ");
            let names = cells.next().unwrap().trim_start_matches("| ").split(", ");
            let names: Vec<&str> = names.map(|name| name.trim_matches('`')).collect();
            let defaults: Vec<&str> = cells.next().unwrap().split(", ").collect();
            // Where a value has parts of its own, the page says them in words.
            let is_plain = names.len() == defaults.len() && names.iter().all(|name| !rules[name].is_object());
            for (name, default) in names.iter().zip(&defaults).filter(|_| is_plain) {
                let default: serde_json::Value =
                    serde_json::from_str(default.trim_matches('`')).expect(default);
                let same = default
                    .as_f64()
                    .map_or(default == rules[name], |number| rules[name].as_f64() == Some(number));
                assert!(same, "{part}.{name} is {}, not {default}", rules[name]);
            }
            listed.extend(names);
        }
        let known: Vec<&String> = rules.as_object().unwrap().keys().collect();
        listed.sort_unstable();
        assert_eq!(listed, known, "{part}");
    }
}

#[test]
fn the_settings_on_demand_hold_up_to_their_limits() {
    let check = |name: &str, [last, beyond]: [u32; 2], set: fn(&mut OnDemandRules, u32)| {
        let validate = |value| {
            let mut rules = OnDemandRules { absent_secs: 20_000, ..OnDemandRules::default() };
            set(&mut rules, value);
            Policy { on_demand: Some(rules), ..Policy::default() }.validate()
        };
        assert_eq!(validate(last), Ok(()));
        assert!(validate(beyond).unwrap_err().to_string().contains(name), "{name}");
    };
    check("idle_secs", [1, 0], |rules, value| rules.idle_secs = value.into());
    check("idle_secs", [3600, 3601], |rules, value| rules.idle_secs = value.into());
    check("hold_secs", [25, 26], |rules, value| rules.hold_secs = value.into());
    check("absent_secs", [24, 23], |rules, value| rules.absent_secs = value.into());
    check("late_factor", [1, 0], |rules, value| rules.late_factor = value.into());
    check("late_factor", [1000, 1001], |rules, value| rules.late_factor = value.into());
    check("random_share", [100, 101], |rules, value| rules.random_share = f64::from(value) / 100.0);
    check("lead_points", [1, 0], |rules, value| rules.lead_points = value);
    check("patience_tasks", [1000, 1001], |rules, value| rules.patience_tasks = value);
    check("replacements_max", [16, 17], |rules, value| rules.replacements_max = value.try_into().unwrap());
    check("silent_secs", [31_536_000, 31_536_001], |rules, value| rules.silent_secs = value.into());
}
