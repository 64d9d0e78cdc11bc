//! A network on demand stays so until a competition is named: that would give synthetic tasks to generators that cost money.

use std::fs;

use serde_json::{Value, json};
use sn17_test_support::fixtures::unpack_released;
use sn17_test_support::harness::{Network, User};

use crate::binary;
use crate::server::{Server, client};

/// A policy file that only raises a limit.
const LIMIT: &str = r#"{"submissions": {"splats_max": 2000001}}"#;
const GENERATOR: &str = "--generator builtin:procedural";

#[tokio::test]
async fn od_1_an_idle_miner_gets_no_task_until_a_competition_is_named() {
    let mut server = Server::spawned(1, json!({})).await;
    let policy = server.data().with_file_name("policy.json");
    fs::write(&policy, r#"{"on_demand": {}}"#).unwrap();
    server.restart().await;

    fs::write(&policy, LIMIT).unwrap();
    server.restart().await;
    let answer = server.miner(1).pull(&server).await;
    assert_eq!(answer.status, 200);
    assert_eq!(answer.task(), None);

    server.restart_with(&["--competition".to_owned()]).await;
    assert!(server.miner(1).pull(&server).await.task().is_some());
}

#[tokio::test]
async fn with_a_generator_a_file_changes_the_settings_of_on_demand() {
    let operator = Operator::new();
    let network = operator.serve(&format!("{GENERATOR} --policy limit.json"));
    assert_eq!(network.summary_value("policy"), "on-demand with limit.json: miners work only for clients");
    let rules = rules_of(&network).await;
    assert_eq!(rules["submissions"]["splats_max"], 2_000_001);
    assert_eq!(rules["miners"]["cooldown_secs"], 0);
}

#[test]
fn a_restart_and_a_restore_keep_a_network_on_demand() {
    let operator = Operator::new();
    // Without a miner, its store does not show what it is.
    assert!(operator.is_on_demand("--policy on-demand"));
    assert!(operator.is_on_demand(""));
    assert!(operator.is_on_demand("--policy limit.json"));

    operator.succeeds("backup saved");
    let said = operator.succeeds("restore saved --data back");
    assert!(said.ends_with("next: sn17 serve --data back\n"), "{said}");
    assert!(operator.is_on_demand("--data back"));
}

#[tokio::test]
async fn a_competition_that_is_named_stays_one() {
    let operator = Operator::new();
    for naming in ["--competition", "--policy default", "--policy small"] {
        assert!(operator.is_on_demand(GENERATOR));
        assert!(!operator.is_on_demand(naming), "{naming}");
        assert!(!operator.is_on_demand(""), "after {naming}");
    }
    let network = operator.serve(&format!("{GENERATOR} --competition --policy limit.json"));
    assert!(
        network.summary_value("policy").starts_with("default with limit.json: a competition"),
        "{network:?}"
    );
    let rules = rules_of(&network).await;
    assert_eq!(rules["submissions"]["splats_max"], 2_000_001);
    assert_eq!(rules["miners"]["cooldown_secs"], 300);
}

#[test]
fn a_folder_and_a_backup_without_a_note_are_recognised() {
    let operator = Operator::with_released("d47f061b");
    assert!(operator.is_on_demand(""));
    operator.succeeds("restore backup --data back");
    assert!(operator.is_on_demand("--data back --policy limit.json"));

    // What the store shows must not outweigh the operator's word.
    operator.succeeds("restore backup --data changed");
    assert!(!operator.is_on_demand("--data changed --competition"));
    assert!(!operator.is_on_demand("--data changed"));
}

#[test]
fn a_competition_stays_one() {
    for operator in [Operator::new(), Operator::with_released("803c31f")] {
        assert!(!operator.is_on_demand("--policy limit.json"));
        assert!(!operator.is_on_demand(""));
        assert_eq!(operator.user.read_text("data/saved-policy").trim(), LIMIT);
    }
}

#[test]
fn the_saved_kind_of_an_earlier_release_becomes_the_saved_policy() {
    // Each store shows the other kind, and a stack's file that a later start has overruled.
    for (release, kind, policy) in
        [("201e722", "on-demand", "on-demand"), ("d47f061b", "competition", "default")]
    {
        let operator = Operator::with_released(release);
        operator.user.write("data/policy-kind", kind);
        operator.user.write("data/policy.json", LIMIT);
        assert_eq!(operator.is_on_demand(""), kind == "on-demand");
        assert_eq!(operator.user.read_text("data/saved-policy").trim(), policy);
        assert!(!operator.user.path("data/policy-kind").exists());
    }
}

#[test]
fn the_backup_of_a_stack_has_the_stack_s_kind_of_policy() {
    // Each store shows the other kind, as after a deployment that has changed the policy.
    for (release, policy, is_on_demand) in
        [("201e722", r#"{"on_demand":{}}"#, true), ("201e722", "on-demand", true), ("d47f061b", LIMIT, false)]
    {
        let operator = Operator::with_released(release);
        operator.add_to_backup("policy.json", policy);
        let next = operator.succeeds("restore backup --data back");
        assert_eq!(operator.is_on_demand("--data back"), is_on_demand, "{policy}");
        let printed = next.rsplit_once("next: sn17 serve ").unwrap().1;
        assert_eq!(operator.is_on_demand(printed), is_on_demand, "{printed}");
        assert_eq!(operator.user.read_text("back/saved-policy").trim(), policy);
    }
}

#[test]
fn what_is_unclear_is_refused() {
    let operator = Operator::new();
    assert!(
        operator.refusal("--competition --policy on-demand").contains("contradicts the on-demand policy")
    );
    assert!(operator.is_on_demand("--policy on-demand"));

    fs::write(operator.user.path("hasty.json"), r#"{"tasks": {"deadline_secs": 700}}"#).unwrap();
    assert!(operator.refusal("--policy hasty.json").contains("this network is on demand"));

    fs::write(operator.user.path("data/saved-policy"), "on-dem").unwrap();
    let said = operator.refusal("");
    assert!(said.contains("data/saved-policy is damaged") && said.contains("--policy on-demand"), "{said}");
    assert!(operator.is_on_demand("--policy on-demand"));
    assert!(operator.is_on_demand(""));
}

/// A deployment reads a file for a stack on demand in this way.
#[test]
fn a_file_can_be_printed_as_a_network_on_demand_takes_it() {
    let operator = Operator::new();
    let changes = |policy: &str| operator.user.json(&format!("policy --changes --on-demand {policy}"));
    assert_eq!(changes("limit.json"), json!({ "on_demand": {}, "submissions": { "splats_max": 2_000_001 } }));
    assert_eq!(changes("default"), json!({}));
}

/// Somebody who types commands in a home folder that has the file `limit.json`.
struct Operator {
    user: User,
}

impl Operator {
    fn new() -> Self {
        let mut user = User::new(binary::path());
        user.set_variable("RUST_LOG", "error");
        user.write("limit.json", LIMIT);
        Self { user }
    }

    fn with_released(commit: &str) -> Self {
        let operator = Self::new();
        unpack_released(commit, &operator.user.path(""));
        operator
    }

    /// Returns its standard error.
    fn succeeds(&self, line: &str) -> String {
        let output = self.user.run(line);
        let said = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.success(), "sn17 {line}: {said}");
        said
    }

    fn add_to_backup(&self, name: &str, text: &str) {
        fs::write(self.user.path("backup").join(name), text).unwrap();
        let list = self.user.path("backup/SHA256SUMS");
        let sums = fs::read_to_string(&list).unwrap();
        let sum = hex::encode(sn17_app::sha256(text.as_bytes()));
        fs::write(list, format!("{sums}{sum}  {name}\n")).unwrap();
    }

    fn serve(&self, options: &str) -> Network {
        self.user.serve(&format!("--no-worker {options}"))
    }

    fn refusal(&self, options: &str) -> String {
        let process = self.user.start(&format!("serve --listen 127.0.0.1:0 --no-worker {options}"));
        Network::of(process).unwrap_err().to_string()
    }

    /// Starts the network, and kills it again.
    fn is_on_demand(&self, options: &str) -> bool {
        let network = self.serve(options);
        let is_on_demand = network.summary_value("policy").starts_with("on-demand");
        assert_ne!(is_on_demand, network.summary_value("policy").contains("a competition"), "{network:?}");
        is_on_demand
    }
}

async fn rules_of(network: &Network) -> Value {
    client().get(format!("{}/v1/rules", network.url)).send().await.unwrap().json().await.unwrap()
}
