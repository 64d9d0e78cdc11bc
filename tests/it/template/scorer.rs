//! What scores and who judges, by the parameters; and the function that does both in a new stack.

use serde_json::json;

use super::ROOT;
use super::parse::Template;

const IMAGE: (&str, &str) = ("WorkerImage", "123456789012.dkr.ecr.eu-central-1.amazonaws.com/sn17/scorer:1");
const URL: (&str, &str) = ("JudgeUrl", "https://judge.example.org/v1");

/// The parts that score and judge in a stack with these parameters, and its outputs `Scoring` and `Judge`.
fn check(parameters: &[(&str, &str)], parts: &[&str], scoring: &str, judge: &str) {
    let template = Template::load(ROOT);
    let is_there = |id: &&str| {
        let condition = &template.section("Resources")[*id]["Condition"];
        template.evaluate(&json!({ "Condition": condition }), parameters) == true
    };
    let found: Vec<&str> = ["Scorer", "WorkerStack", "JudgeStack"].into_iter().filter(is_there).collect();
    let output = |name: &str| template.evaluate(&template.section("Outputs")[name]["Value"], parameters);
    assert_eq!((&found[..], output("Scoring"), output("Judge")), (parts, json!(scoring), json!(judge)));
}

#[test]
fn a_new_stack_scores_and_judges_by_the_function() {
    check(&[], &["Scorer"], "Lambda", "built-in");
    check(&[("Judge", "none")], &["Scorer"], "Lambda", "none");
    check(&[URL], &["Scorer"], "Lambda", "model");
    check(&[("Worker", "Lambda"), IMAGE], &["Scorer"], "Lambda", "built-in");
}

#[test]
fn a_stack_that_names_a_worker_or_an_image_keeps_what_it_has() {
    check(&[IMAGE, ("Judge", "none")], &["WorkerStack"], "CPU", "none");
    check(
        &[IMAGE, ("Worker", "GPU-only"), URL, ("JudgeImage", IMAGE.1)],
        &["WorkerStack", "JudgeStack"],
        "GPU",
        "model",
    );
    check(&[("Worker", "none")], &[], "none", "none");
}

#[test]
fn gpu_workers_join_the_function_with_its_models() {
    check(&[IMAGE, ("Worker", "GPU")], &["Scorer", "WorkerStack"], "GPU", "built-in");
    check(&[IMAGE, ("Worker", "GPU"), URL], &["Scorer", "WorkerStack"], "GPU", "model");
    let template = Template::load(ROOT);
    let given = &template.properties("WorkerStack")["Parameters"]["OpenModelsOnly"];
    let uses_open_models = |worker| template.evaluate(given, &[IMAGE, ("Worker", worker)]);
    assert_eq!(["GPU", "GPU-only", "CPU"].map(uses_open_models), ["true", "false", "false"]);
}

#[test]
fn bedrock_judges_unless_another_judge_is_named() {
    const BEDROCK: (&str, &str) = ("Bedrock", "true");
    check(&[BEDROCK], &["Scorer"], "Lambda", "model");
    check(&[BEDROCK, ("Judge", "built-in")], &["Scorer"], "Lambda", "built-in");
    let template = Template::load(ROOT);
    let asks_bedrock = |parameters| template.evaluate(&json!({ "Condition": "HasBedrockJudge" }), parameters);
    assert_eq!(
        [asks_bedrock(&[BEDROCK]), asks_bedrock(&[BEDROCK, URL]), asks_bedrock(&[])],
        [true, false, false]
    );
}

#[test]
fn containers_get_the_built_in_judge() {
    check(&[IMAGE], &["WorkerStack"], "CPU", "built-in");
    check(&[IMAGE, ("Worker", "CPU")], &["WorkerStack"], "CPU", "built-in");
    check(&[IMAGE, ("Worker", "GPU-only")], &["WorkerStack"], "GPU", "built-in");
    check(&[IMAGE, ("Judge", "built-in")], &["WorkerStack"], "CPU", "built-in");
    check(&[IMAGE, URL, ("Judge", "built-in")], &["WorkerStack"], "CPU", "built-in");
}

#[test]
fn the_function_fits_a_new_account_and_finds_its_models() {
    let template = Template::load(ROOT);
    let scorer = template.properties("Scorer");
    assert_eq!(scorer["MemorySize"], 3008);
    assert!(scorer.get("VpcConfig").is_none() && scorer.get("ReservedConcurrentExecutions").is_none());
    let prefix = scorer["Environment"]["Variables"]["SN17_MODELS_PREFIX"].as_str().unwrap();
    let uri = json!({ "Fn::Sub": format!("s3://${{Bucket}}/{prefix}/") });
    assert_eq!(template.section("Outputs")["ModelsUri"]["Value"], uri);
    for source in scorer["Events"].as_object().unwrap().values() {
        assert_eq!(source["Properties"]["BatchSize"], 1);
        assert_eq!(source["Properties"]["FunctionResponseTypes"], json!(["ReportBatchItemFailures"]));
    }
}

/// Lambda would stop a function that sends to its own queue more than 16 times in a row.
#[test]
fn functions_that_send_to_their_own_queue_may_go_on() {
    let template = Template::load(ROOT);
    for function in ["Sweeper", "Scorer"] {
        assert_eq!(template.properties(function)["RecursiveLoop"], "Allow", "{function}");
    }
}

#[test]
fn waiting_miners_leave_executions_to_their_verdicts() {
    const NEW_ACCOUNT: u64 = 10;
    let template = Template::load(ROOT);
    let waiting = |parameters: &[(&str, &str)]| -> u64 {
        let variable = &template.properties("Miner")["Environment"]["Variables"]["SN17_WAITING_MINERS"];
        template.evaluate(variable, parameters).as_str().unwrap().parse().unwrap()
    };
    let unreserved = ("MinerConcurrency", "0");
    let scorers = 2 * template.parameter("ScorerConcurrency")["Default"].as_u64().unwrap();
    // One each for dispatch and the sweeper, and two for the gateway.
    assert!((1..=NEW_ACCOUNT - scorers - 4).contains(&waiting(&[unreserved])));
    assert_eq!([waiting(&[]), waiting(&[unreserved, IMAGE])], [0, 0]);
    assert_eq!(waiting(&[unreserved, ("WaitingMiners", "40")]), 40);
}
