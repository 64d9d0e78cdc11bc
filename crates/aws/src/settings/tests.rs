use std::cell::RefCell;

use secrecy::ExposeSecret as _;
use sn17_app::sha256;
use sn17_core::ss58;

use super::*;

/// The well-known development key of Substrate, `//Alice`.
const ALICE: &str = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY";

const API_KEY_SECRET: &str = "what API keys are hashed with, in the tests";
const AWS_KEY: &str = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY";
const AWS_TOKEN: &str = "AQoDYXdzEPT//////////wEXAMPLE";

fn good(name: &str) -> Option<String> {
    let value = match name {
        "SN17_TABLE" => "sn17-test",
        "SN17_BUCKET" => "sn17-blobs",
        "SN17_SCORING_QUEUE_URL" => "https://sqs.eu-central-1.amazonaws.com/123456789012/scoring",
        "SN17_SCORING_DEAD_LETTERS_URL" => "http://127.0.0.1:4570/000000000000/scoring-dead",
        "SN17_TIMERS_QUEUE_URL" => "https://sqs.eu-central-1.amazonaws.com/123456789012/timers",
        "SN17_JUDGING_QUEUE_URL" => "https://sqs.eu-central-1.amazonaws.com/123456789012/judging",
        "SN17_VALIDATOR_HOTKEY" => ALICE,
        "SN17_API_KEY_SECRET_ID" => "arn:aws:secretsmanager:eu-central-1:123456789012:secret:api-AbCdEf",
        "SN17_ADMIN_KEY_SECRET_ID" => "sn17/admin",
        "SN17_EDGE_URL" => "https://edge.example.org:4443",
        "SN17_FRONT_SECRET" => "what the distribution of the tests adds",
        "SN17_POLICY" => r#"{"tasks":{"copies":2}}"#,
        "SN17_REFUSED_WORDS" => "gun, machine gun\n枪",
        "SN17_JUDGE_URL" => "https://judge.example.org/v1",
        "SN17_NETWORK_NAME" => "Clay Works",
        "SN17_CONTACT" => "keys@example.org",
        "SN17_SHARDS" => "128",
        "SN17_API_KEY_SECRET" => API_KEY_SECRET,
        "AWS_REGION" => "eu-central-1",
        "AWS_ACCESS_KEY_ID" => "AKIDEXAMPLE",
        "AWS_SECRET_ACCESS_KEY" => AWS_KEY,
        "AWS_SESSION_TOKEN" => AWS_TOKEN,
        "AWS_ENDPOINT_URL" => "http://127.0.0.1:4570",
        _ => return None,
    };
    Some(value.to_owned())
}

/// Checks the error of a gateway's environment in which one variable has another value.
fn check(name: &str, value: &str, fault: &str) {
    check_of(Role::Gateway, name, value, fault);
}

/// The same for an edge's environment. The error must not repeat the value, as most of its variables are secret.
fn check_edge(name: &str, value: &str, fault: &str) {
    let message = check_of(Role::Edge, name, value, fault);
    assert!(!message.contains(value), "{message}");
}

fn check_of(role: Role, name: &str, value: &str, fault: &str) -> String {
    let lookup = |asked: &str| if asked == name { Some(value.to_owned()) } else { good(asked) };
    let SettingsError(mut faults) = Settings::from_lookup(role, lookup).unwrap_err();
    assert_eq!(faults.len(), 1, "{faults:?}");
    let message = faults.remove(0);
    assert!(message.starts_with(name) && message.contains(fault), "{message}");
    message
}

#[test]
fn each_role_asks_for_its_variables_and_no_other() {
    for role in Role::ALL {
        let asked = RefCell::new(Vec::new());
        let settings = Settings::from_lookup(role, |name| {
            asked.borrow_mut().push(name.to_owned());
            good(name)
        });
        let settings = settings.unwrap();
        let mut asked = asked.into_inner();
        let mut expected: Vec<&str> = role.variables().iter().map(|variable| variable.name()).collect();
        asked.sort_unstable();
        expected.sort_unstable();
        assert_eq!(asked, expected, "{role:?}");
        assert_eq!(settings.network.is_none(), role == Role::Dispatch);
        assert_eq!(settings.secrets.is_some(), role == Role::Gateway);
        assert_eq!(settings.access.is_some(), role == Role::Edge);
        assert_eq!(settings.queues.timers.is_some(), matches!(role, Role::Dispatch | Role::Sweeper));
        let judges =
            matches!(role, Role::Gateway | Role::Dispatch | Role::Sweeper | Role::Scorer | Role::Duelist);
        assert_eq!(settings.queues.judging.is_some(), judges);
        let scores = !matches!(role, Role::Chain | Role::Duelist | Role::Edge);
        assert_eq!(!settings.queues.scoring.is_empty(), scores);
    }
}

#[test]
fn what_is_set_is_read_and_what_is_not_has_its_default() {
    let settings = Settings::from_lookup(Role::Gateway, good).unwrap();
    let network = settings.deployment().unwrap();
    assert_eq!((network.shards, network.policy.tasks.copies), (128, 2));
    assert_eq!(network.refused_words.find("一把枪"), Some("枪"));
    let most = |name: &str| if name == "SN17_SHARDS" { Some("1024".to_owned()) } else { good(name) };
    assert_eq!(Settings::from_lookup(Role::Miner, most).unwrap().deployment().unwrap().shards, 1024);
    assert_eq!(ss58::encode(&network.validator), ALICE);
    assert_eq!(settings.secrets().unwrap().admin_key, "sn17/admin");
    assert_eq!(settings.edge_url.as_deref(), Some("https://edge.example.org:4443"));

    let optional = ["SN17_SHARDS", "SN17_POLICY", "SN17_JUDGE_URL", "SN17_EDGE_URL", "SN17_FRONT_SECRET"];
    let without = |name: &str| good(name).filter(|_| !optional.contains(&name));
    let settings = Settings::from_lookup(Role::Miner, without).unwrap();
    let network = settings.deployment().unwrap();
    assert_eq!((network.shards, network.policy), (4, Policy::default()));
    assert!(settings.edge_url.is_none() && settings.front_secret.is_none());
}

#[test]
fn links_begin_with_the_public_url_or_with_an_edges_own() {
    let url = |role, named: &str| {
        let lookup = |name: &str| if name == "SN17_PUBLIC_URL" { Some(named.to_owned()) } else { good(name) };
        Settings::from_lookup(role, lookup).unwrap().public_url.map(|url| url.to_string())
    };
    for role in [Role::Gateway, Role::Edge] {
        assert_eq!(url(role, "https://network.example/").as_deref(), Some("https://network.example"));
    }
    assert_eq!(url(Role::Gateway, ""), None, "a function's clients are not sent to the edge");
    assert_eq!(url(Role::Edge, "").as_deref(), Some("https://edge.example.org:4443"));
    check("SN17_PUBLIC_URL", "network.example", "such as https://network.example");
    check("SN17_PUBLIC_URL", "https://network.example/sn17", "has a path");
}

#[test]
fn hosts_with_a_page_read_the_name_and_the_contact() {
    for role in [Role::Gateway, Role::Edge] {
        let info = Settings::from_lookup(role, good).unwrap().info;
        assert_eq!((info.shown_name(), info.contact.as_deref()), ("Clay Works", Some("keys@example.org")));
    }
    check("SN17_NETWORK_NAME", &"a".repeat(61), "shorten it to 60");
}

#[test]
fn the_judge_that_is_named_counts_more_than_a_url() {
    for (named, judge) in
        [("built-in", JudgeChoice::BuiltIn), ("model", JudgeChoice::Model), ("none", JudgeChoice::None)]
    {
        for role in [Role::Gateway, Role::Miner, Role::Sweeper, Role::Chain, Role::Scorer, Role::Edge] {
            let lookup = |name: &str| if name == "SN17_JUDGE" { Some(named.to_owned()) } else { good(name) };
            let network = Settings::from_lookup(role, lookup).unwrap().network.unwrap();
            assert_eq!((network.judge, network.policy.judge.enabled), (judge, named != "none"), "{role:?}");
        }
    }
    check("SN17_JUDGE", "builtin", "`built-in`, `model` or `none`");
}

#[test]
fn a_scorer_needs_the_judging_queue_only_for_the_built_in_judge() {
    let with = |judge: &'static str| {
        Settings::from_lookup(Role::Scorer, move |name| match name {
            "SN17_JUDGE" => Some(judge.to_owned()),
            "SN17_JUDGING_QUEUE_URL" => None,
            _ => good(name),
        })
    };
    assert_eq!(with("model").unwrap().queues.judging, None);
    assert_eq!(with("built-in").unwrap_err().0, ["SN17_JUDGING_QUEUE_URL is not set"]);
}

#[test]
fn no_limit_on_waiting_miners_is_written_as_zero() {
    let limit = |text: &'static str| {
        let lookup =
            |name: &str| if name == "SN17_WAITING_MINERS" { Some(text.to_owned()) } else { good(name) };
        Settings::from_lookup(Role::Miner, lookup).unwrap().network.unwrap().waiting_miners
    };
    assert_eq!([limit(""), limit("0"), limit("4")], [None, None, NonZero::new(4)]);
    check_of(Role::Miner, "SN17_WAITING_MINERS", "-1", "whole number");
}

#[test]
fn a_judge_that_is_named_is_one_for_every_program() {
    for role in Role::ALL {
        let enabled = |lookup: &dyn Fn(&str) -> Option<String>| {
            let settings = Settings::from_lookup(role, lookup).unwrap();
            settings.network.map(|network| network.policy.judge.enabled)
        };
        let reads_it = role.variables().contains(&Variable::JudgeUrl);
        assert_eq!(reads_it, !matches!(role, Role::Dispatch | Role::Edge), "{role:?}");
        let runs_use_cases = role != Role::Dispatch;
        assert_eq!(enabled(&good), runs_use_cases.then_some(reads_it), "{role:?}");
        let without = |name: &str| good(name).filter(|_| name != "SN17_JUDGE_URL");
        assert_eq!(enabled(&without), runs_use_cases.then_some(false), "{role:?}");
        let by_policy = |name: &str| match name {
            "SN17_POLICY" => Some(r#"{"judge":{"enabled":true}}"#.to_owned()),
            _ => without(name),
        };
        assert_eq!(enabled(&by_policy), runs_use_cases.then_some(true), "{role:?}");
    }
}

/// Settings have no `PartialEq`, and their `Debug` output omits the secrets.
fn with_secrets(settings: &Settings) -> String {
    let front = settings.front_secret.as_ref().map(|secret| secret.expose_secret().to_owned());
    let access = settings.access.as_ref().map(|access| {
        let aws = (access.credentials.secret_access_key(), access.credentials.session_token());
        (key_secret_text(&access.key_secret), aws)
    });
    format!("{settings:?} {front:?} {access:?}")
}

#[test]
fn quotes_and_blanks_around_a_value_are_left_out() {
    for role in Role::ALL {
        let expected = with_secrets(&Settings::from_lookup(role, good).unwrap());
        for (before, after) in [("\"", "\""), ("'", "'"), (" ", "\r"), ("", "\n"), (" \" ", " \"\r\n")] {
            let quoted = |name: &str| {
                let value = good(name)?;
                // JSON has double quotes of its own.
                let is_clear = !(value.contains('"') && before.contains('"'));
                Some(if is_clear { format!("{before}{value}{after}") } else { format!("'{value}'") })
            };
            assert_eq!(
                with_secrets(&Settings::from_lookup(role, quoted).unwrap()),
                expected,
                "{role:?} {before}…{after}"
            );
        }
    }
    for (text, value) in [
        ("'{\"a\": 1}'", "{\"a\": 1}"),
        ("\"a\",\"b\"", "\"a\",\"b\""),
        ("\"a", "\"a"),
        ("it's", "it's"),
        ("\"", "\""),
    ] {
        assert_eq!(cleaned(text.to_owned()).as_deref(), Some(value), "{text}");
    }
}

#[test]
fn every_fault_is_said_at_once() {
    let SettingsError(faults) = Settings::from_lookup(Role::Gateway, |_| None).unwrap_err();
    let required = [
        "SN17_TABLE",
        "SN17_SCORING_QUEUE_URL",
        "SN17_SCORING_DEAD_LETTERS_URL",
        "SN17_BUCKET",
        "SN17_VALIDATOR_HOTKEY",
        "SN17_API_KEY_SECRET_ID",
        "SN17_ADMIN_KEY_SECRET_ID",
    ];
    assert_eq!(faults, required.map(|name| format!("{name} is not set")));
    for blank in ["", "  ", "\r\n", "\"\"", "' '"] {
        let error = Settings::from_lookup(Role::Gateway, |_| Some(blank.to_owned())).unwrap_err();
        assert_eq!(error, SettingsError(faults.clone()), "{blank:?}");
    }

    let SettingsError(faults) = Settings::from_lookup(Role::Edge, |_| None).unwrap_err();
    let required = [
        "SN17_TABLE",
        "SN17_BUCKET",
        "SN17_VALIDATOR_HOTKEY",
        "SN17_API_KEY_SECRET",
        "AWS_REGION",
        "AWS_ACCESS_KEY_ID",
        "AWS_SECRET_ACCESS_KEY",
    ];
    assert_eq!(faults, required.map(|name| format!("{name} is not set")));
}

#[test]
fn faulty_values_are_refused() {
    check("SN17_TABLE", "a/b", "valid table name");
    check("SN17_BUCKET", "Upper", "valid bucket name");
    check("SN17_BUCKET", "-ab", "valid bucket name");
    check("SN17_SCORING_QUEUE_URL", "sqs.amazonaws.com/1/q", "not a valid URL");
    check("SN17_SCORING_QUEUE_URL", "https://sqs.amazonaws.com/", "lacks the queue's name");
    check("SN17_SCORING_DEAD_LETTERS_URL", "https://user@host/1/q", "not a valid URL");
    check("SN17_EDGE_URL", "https://", "not a valid URL");
    check("SN17_EDGE_URL", "https://a b", "not a valid URL");
    check("SN17_FRONT_SECRET", "too short", "a secret of at least 32");
    check("SN17_JUDGE_URL", "judge.example.org", "not a valid URL");
    check("SN17_SHARDS", "0", "1 to 1024");
    check("SN17_SHARDS", "1025", "1 to 1024");
    check("SN17_SHARDS", "four", "1 to 1024");
    check("SN17_POLICY", "{", "not a valid policy");
    check("SN17_POLICY", r#"{"unknown":1}"#, "not a valid policy");
    check("SN17_POLICY", r#"{"tasks":{"copies":0}}"#, "tasks.copies");
    check("SN17_REFUSED_WORDS", "gun, !!", "line 1: `!!` has no letter or digit");
    check("SN17_VALIDATOR_HOTKEY", &ALICE[1..], "not a valid hotkey");
    check("SN17_API_KEY_SECRET_ID", "a b", "valid secret name");
}

#[test]
fn an_edge_has_its_secrets_and_shows_them_to_nobody() {
    let settings = Settings::from_lookup(Role::Edge, good).unwrap();
    let access = settings.access().unwrap();
    assert_eq!(*access.key_secret.expose_secret(), sha256(API_KEY_SECRET.as_bytes()), "as on the functions");
    assert_eq!(access.credentials.secret_access_key(), AWS_KEY);
    assert_eq!(access.credentials.session_token(), Some(AWS_TOKEN));
    assert_eq!((access.region.as_str(), settings.queues.clone()), ("eu-central-1", QueueUrls::default()));
    let shown = format!("{settings:?}");
    for secret in [API_KEY_SECRET, AWS_KEY, AWS_TOKEN] {
        assert!(!shown.contains(secret), "{shown}");
    }

    let optional = ["AWS_SESSION_TOKEN", "AWS_ENDPOINT_URL"];
    let without = |name: &str| good(name).filter(|_| !optional.contains(&name));
    let settings = Settings::from_lookup(Role::Edge, without).unwrap();
    let access = settings.access().unwrap();
    assert_eq!((access.credentials.session_token(), access.endpoint.as_deref()), (None, None));
    assert!(Settings::from_lookup(Role::Gateway, good).unwrap().access().is_err());
}

#[test]
fn faulty_values_of_an_edge_are_refused() {
    check_edge("SN17_API_KEY_SECRET", &"k".repeat(31), "at least 32 characters");
    check_edge("SN17_SHARDS", "129", "is more than 128");
    check_edge("SN17_SHARDS", "1025", "1 to 1024");
    check_edge("AWS_REGION", "eu central", "valid region name");
    check_edge("AWS_REGION", &"a".repeat(33), "valid region name");
    check_edge("AWS_ACCESS_KEY_ID", "AK\nID", "valid AWS credential");
    check_edge("AWS_SECRET_ACCESS_KEY", "with a space", "valid AWS credential");
    check_edge("AWS_SESSION_TOKEN", &"t".repeat(8193), "valid AWS credential");
    check_edge("AWS_ENDPOINT_URL", "127.0.0.1:4570", "not a valid URL");
}
