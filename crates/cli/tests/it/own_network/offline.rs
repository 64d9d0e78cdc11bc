//! Without the real models, nothing is scored and nothing is paid, unless the user asks for synthetic models.

use serde_json::json;
use sn17_test_support::harness::until;
use sn17_test_support::services::{KEY, MockService, fal};

use crate::user::{new_user, write_mesh};

const REFUSAL: [&str; 3] =
    ["the scoring models are not on this machine", "cannot reach", "--models synthetic"];

#[test]
fn commands_fail_before_they_pay() {
    let mut user = new_user();
    user.set_variable("FAL_KEY", KEY);
    let fal = MockService::start(fal::API, write_mesh(&user));
    let generator = format!("--generator fal@{}", fal.url());
    user.is_told(&format!("make 'a red robot' {generator}"), 1, &REFUSAL);
    user.is_told(&format!("bench --count 1 --yes {generator}"), 1, &REFUSAL);
    user.is_told("devices --renderer cpu", 1, &REFUSAL);
    assert!(fal.paid_requests().is_empty());
}

#[test]
fn a_network_that_had_synthetic_scores_waits_for_the_real_models_and_says_why() {
    let user = new_user();
    let simulated = user.serve("--simulate --generator builtin:procedural");
    user.is_told("make 'a red robot'", 0, &["SYNTHETIC"]);
    drop(simulated);
    assert_eq!(user.read_text("data/scored-by"), "synthetic\n");

    let network = user.serve("--generator builtin:procedural");
    assert!(network.summary_value("scoring").contains("results wait"), "{}", network.summary);
    let client = network.client(&user.saved_key());
    let task = client.post("/v1/tasks", &json!({ "prompt": "a wooden chair" })).unwrap();
    until(|| {
        let status = user.json("status --json");
        status["scoring"] == 1 && status["warnings"].to_string().contains("cannot reach")
    });
    let task = client.get(&format!("/v1/tasks/{}", task["id"].as_str().unwrap())).unwrap();
    assert_eq!(task["results"], json!([]));
    assert!(network.process.stderr().contains("The default models score from now on"));
}

#[test]
fn a_trial_with_synthetic_models_does_not_replace_the_real_ones() {
    let user = new_user();
    drop(user.serve("--no-worker"));
    user.write("data/scored-by", "open-4\n");
    let network = user.serve("--models synthetic");
    assert!(network.summary_value("scoring").contains("SYNTHETIC"), "{}", network.summary);
    assert_eq!(user.read_text("data/scored-by"), "open-4\n");
}

#[test]
fn a_benchmark_labels_each_synthetic_score() {
    let bench = "bench --generator builtin:procedural --count 1 --models synthetic";
    new_user().is_told(bench, 0, &[" (synthetic)  ", "The models are SYNTHETIC"]);
}
