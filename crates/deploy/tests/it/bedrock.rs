//! Deployments whose models are on the emulator's Bedrock.

use serde_json::json;

use crate::operator::Operator;

const DEFAULT_MODELS: [&str; 5] = [
    "mistral.mistral-large-3-675b-instruct",
    "amazon.nova-lite-v1:0",
    "qwen.qwen3-32b-v1:0",
    "nvidia.nemotron-nano-3-30b",
    "stability.stable-image-core-v1:1",
];

/// The models of [`DEFAULT_MODELS`] that a role may invoke directly.
fn allowed_models(operator: &Operator, role: &str) -> Vec<&'static str> {
    let account = &operator.account;
    let name = json!({ "RoleName": operator.stack().physical_id(account, role).unwrap() });
    let role = account.sdk.call("iam", "get_role", name).unwrap()["Role"]["Arn"].take();
    let is_allowed = |model: &&str| {
        let resource = format!("arn:aws:bedrock:{}::foundation-model/{model}", account.region);
        let input = json!({ "PolicySourceArn": role, "ActionNames": ["bedrock:InvokeModel"], "ResourceArns": [resource] });
        account.sdk.call("iam", "simulate_principal_policy", input).unwrap()["EvaluationResults"][0]["EvalDecision"]
            == "allowed"
    };
    DEFAULT_MODELS.into_iter().filter(is_allowed).collect()
}

#[track_caller]
fn assert_contains(output: &str, parts: &[&str]) {
    for part in parts {
        assert!(output.contains(part), "expected `{part}` in:\n{output}");
    }
}

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn the_smoke_test_calls_each_model_and_names_those_that_fail() {
    let operator = Operator::of("bedrock", "eu-west-2");
    let planned =
        operator.succeeds("sn17-aws deploy --policy small Bedrock=true --dry-run", "with 256 miners");
    assert_contains(&planned, &["each submitting every 60 s", "of that, Bedrock's default models: $"]);

    let deployed = operator.succeeds("sn17-aws deploy Bedrock=true", "Success by uid");
    for model in DEFAULT_MODELS {
        assert_contains(&deployed, &[&format!("{model} works")]);
    }
    assert_eq!(allowed_models(&operator, "ScorerRole"), DEFAULT_MODELS[..1]);
    assert_eq!(allowed_models(&operator, "PromptsRole"), DEFAULT_MODELS[1..]);

    let models = "JudgeModel=eu.amazon.nova-2-lite-v1:0 PromptImageModel=stability.sd3-5-large-v1:0 \
                  PromptModels=amazon.nova-2-lite-v1:0,openai.gpt-oss-20b-1:0,no.such-model";
    let causes = [
        "Use the id of an inference profile",
        "Too many tokens per day",
        "Check the model's id",
        "An administrator must call",
    ];
    let failed = operator.fails(&format!("sn17-aws deploy {models}"), "eu.amazon.nova-2-lite-v1:0 works");
    assert_contains(&failed, &causes);
    assert!(
        allowed_models(&operator, "ScorerRole").is_empty()
            && allowed_models(&operator, "PromptsRole").is_empty()
    );
    let network = operator.deployed();
    let status = format!("sn17 status --url {} --admin-key {}", network.url, network.admin_key);
    assert_contains(&operator.succeeds(&status, "2 of 100 requests today"), &causes);
}
