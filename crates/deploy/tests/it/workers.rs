//! Stacks that score in containers. The emulator checks and stores their resources, and runs no container.

mod backlog;

use std::collections::BTreeMap;

use serde_json::{Value, json};
use sn17_deploy::sdk::rows;
use sn17_deploy::stack::{self, Stack};
use sn17_test_support::harness::until;

use crate::operator::Operator;

const IMAGE: &str = "000000000000.dkr.ecr.us-west-1.amazonaws.com/sn17/scorer:1";
const CONSUMER_ACTIONS: [&str; 3] =
    ["sqs:ChangeMessageVisibility", "sqs:DeleteMessage", "sqs:ReceiveMessage"];

/// A nested stack as it is deployed.
struct Nested<'a> {
    operator: &'a Operator,
    resources: BTreeMap<String, Value>,
}

impl<'a> Nested<'a> {
    fn of(operator: &'a Operator, logical_id: &str) -> Self {
        let id = operator.stack().physical_id(&operator.account, logical_id).unwrap();
        Self { operator, resources: stack::resources(&operator.account, &id).unwrap() }
    }

    fn id(&self, logical_id: &str) -> &Value {
        &self.resources[logical_id]["PhysicalResourceId"]
    }

    fn properties(&self, logical_id: &str) -> Value {
        let input = json!({ "TypeName": self.resources[logical_id]["ResourceType"], "Identifier": self.id(logical_id) });
        let found = self.operator.account.sdk.call("cloudcontrol", "get_resource", input).unwrap();
        serde_json::from_str(found["ResourceDescription"]["Properties"].as_str().unwrap()).unwrap()
    }

    fn container(&self) -> Value {
        self.properties("TaskDefinition")["ContainerDefinitions"][0].take()
    }

    fn variable(&self, name: &str) -> String {
        let container = self.container();
        let variable = rows(&container["Environment"]).find(|variable| variable["Name"] == name).unwrap();
        variable["Value"].as_str().unwrap().to_owned()
    }

    /// Whether IAM allows this to the containers.
    fn allows(&self, action: &str, resource: &str) -> bool {
        let role = self.properties("TaskDefinition")["TaskRoleArn"].take();
        let input = json!({ "PolicySourceArn": role, "ActionNames": [action], "ResourceArns": [resource] });
        let simulated = self.operator.account.sdk.call("iam", "simulate_principal_policy", input).unwrap();
        simulated["EvaluationResults"][0]["EvalDecision"] == "allowed"
    }

    fn instance_types(&self) -> Vec<String> {
        let group = self.properties("GpuInstances");
        let overrides = rows(&group["MixedInstancesPolicy"]["LaunchTemplate"]["Overrides"]);
        overrides.map(|one| one["InstanceType"].as_str().unwrap().to_owned()).collect()
    }
}

fn groups(operator: &Operator) -> Value {
    let listed = operator.account.sdk.call("autoscaling", "describe_auto_scaling_groups", json!({}));
    listed.unwrap()["AutoScalingGroups"].take()
}

fn queue_name(operator: &Operator, output: &str) -> String {
    operator.stack().output(output).unwrap().rsplit('/').next().unwrap().to_owned()
}

fn arn(operator: &Operator, service: &str, resource: &str) -> String {
    format!("arn:aws:{service}:{}:{}:{resource}", operator.account.region, operator.account.id)
}

fn check_outputs(operator: &Operator, scoring: &str, judge: &str) {
    let stack = operator.stack();
    assert_eq!(["Scoring", "Judge"].map(|name| stack.output(name).unwrap()), [scoring, judge]);
}

/// The containers get both queues, may consume them, and can be scaled to `most`.
fn check_scores_and_judges(workers: &Nested<'_>, most: &str) {
    let (operator, stack) = (workers.operator, workers.operator.stack());
    assert_eq!(workers.container()["Image"], IMAGE);
    assert_eq!(workers.variable("SN17_JUDGE"), "built-in");
    for (variable, output) in
        [("SN17_SCORING_QUEUE_URL", "ScoringQueueUrl"), ("SN17_JUDGING_QUEUE_URL", "JudgingQueueUrl")]
    {
        assert_eq!(workers.variable(variable), stack.output(output).unwrap());
        let name = queue_name(operator, output);
        for action in CONSUMER_ACTIONS {
            assert!(workers.allows(action, &arn(operator, "sqs", &name)), "{action} on {name}");
        }
    }
    assert!(
        workers.allows("sqs:SendMessage", &arn(operator, "sqs", &queue_name(operator, "JudgingQueueUrl")))
    );
    assert!(
        !workers.allows("sqs:ReceiveMessage", &arn(operator, "sqs", &queue_name(operator, "TimersQueueUrl")))
    );
    check_protects_own_tasks(workers, workers.id("Cluster"));
    let steps =
        workers.properties("WantedScaling")["StepScalingPolicyConfiguration"]["StepAdjustments"].take();
    assert_eq!(rows(&steps).last().unwrap()["ScalingAdjustment"], most);
    assert_eq!(workers.properties("Scaling")["MaxCapacity"], most);
}

/// The line that the metric filter turns into the fleet's size.
fn check_sweeper_wants_no_worker(operator: &Operator) {
    let account = &operator.account;
    let stack = operator.stack();
    stack.invoke(account, "Sweeper").unwrap();
    let group = json!({ "logGroupName": stack.physical_id(account, "SweeperLogs").unwrap() });
    until(|| {
        let logged = account.sdk.call("logs", "filter_log_events", group.clone()).unwrap();
        let lines = rows(&logged["events"]).flat_map(|event| event["message"].as_str().unwrap().lines());
        let mut records = lines.filter_map(|line| serde_json::from_str::<Value>(line).ok());
        records.any(|record| record["message"] == "wanted workers" && record["workers"] == 0)
    });
}

fn check_protects_own_tasks(nested: &Nested<'_>, cluster: &Value) {
    let task = |cluster: &str| arn(nested.operator, "ecs", &format!("task/{cluster}/0a1b"));
    assert!(nested.allows("ecs:UpdateTaskProtection", &task(cluster.as_str().unwrap())));
    assert!(!nested.allows("ecs:UpdateTaskProtection", &task("another")));
}

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn a_stack_moves_from_lambda_to_gpus_and_back() {
    // This region has neither g5 nor g6.
    let operator = Operator::of("gpu", "us-west-1");
    let gpu = format!("sn17-aws deploy Worker=GPU WorkerImage={IMAGE}");
    operator.fails(&format!("{gpu} WorkerMax=0"), "WorkerMax must be at least 1, not 0");
    operator.fails(&format!("{gpu} WorkerInstanceTypes=m5.xlarge"), "cannot contain `m5.xlarge`");
    operator.fails(&format!("{gpu} WorkerInstanceTypes=g6.xlarge"), "us-west-1 does not offer g6.xlarge");
    assert!(Stack::find(&operator.account, "gpu").unwrap().is_none());
    operator.succeeds("sn17-aws deploy --no-smoke", "/models/open-7/");

    // The emulator runs no containers, so the function scores the smoke test's task.
    operator.succeeds(&format!("{gpu} WorkerMin=0 WorkerMax=3"), "Success by uid");
    check_outputs(&operator, "GPU", "built-in");
    check_sweeper_wants_no_worker(&operator);
    let workers = Nested::of(&operator, "WorkerStack");
    check_scores_and_judges(&workers, "3");
    assert_eq!(workers.properties("Scaling")["MinCapacity"], "0");
    assert_eq!(workers.container()["ResourceRequirements"], json!([{ "Type": "GPU", "Value": "1" }]));
    assert_eq!([workers.variable("SN17_PROVIDER"), workers.variable("SN17_REQUIRE_GPU")], ["cuda", "true"]);
    assert_eq!(workers.variable("SN17_MODELS"), "open");
    backlog::check_container_takes_it(&operator, &workers.container());
    assert_eq!(workers.instance_types(), ["g4dn.xlarge", "g4dn.2xlarge"]);
    assert!(
        workers.properties("GpuInstance")["LaunchTemplateData"]["ImageId"]
            .as_str()
            .unwrap()
            .starts_with("ami-")
    );
    let group = groups(&operator)[0].take();
    assert_eq!(
        (&group["MaxSize"], &group["Instances"][0]["ProtectedFromScaleIn"]),
        (&json!(3), &json!(true))
    );

    // The emulator, like AWS, cannot delete a group whose instances are still protected.
    operator.succeeds("sn17-aws deploy Worker=Lambda --no-smoke", "/models/open-7/");
    check_outputs(&operator, "Lambda", "built-in");
    assert_eq!(groups(&operator), json!([]));
}

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn a_stack_on_fargate_gets_duelists_and_gpus_and_is_deleted() {
    let operator = Operator::of("fargate", "us-west-2");
    operator.succeeds(&format!("sn17-aws deploy Worker=CPU WorkerImage={IMAGE}"), "fargate: deployed");
    check_outputs(&operator, "CPU", "built-in");
    let workers = Nested::of(&operator, "WorkerStack");
    check_scores_and_judges(&workers, "10");
    assert_eq!(workers.properties("TaskDefinition")["RequiresCompatibilities"], json!(["FARGATE"]));
    assert_eq!([workers.variable("SN17_PROVIDER"), workers.variable("SN17_REQUIRE_GPU")], ["cpu", "false"]);
    assert_eq!(groups(&operator), json!([]));

    let types = ["g6e.xlarge", "g4dn.xlarge", "g5.xlarge", "g6.xlarge", "g6.2xlarge", "g6.16xlarge"];
    let update = format!(
        "sn17-aws deploy Worker=GPU-only WorkerInstanceTypes={} JudgeUrl=https://judge.invalid/v1 JudgeImage={IMAGE}",
        types.join(",")
    );
    operator.fails(&update, "deploy with Worker=Lambda first");
    operator.succeeds("sn17-aws deploy Worker=Lambda --no-smoke", "/models/open-7/");
    operator.succeeds(&update, "will be updated");
    check_outputs(&operator, "GPU", "model");
    let workers = Nested::of(&operator, "WorkerStack");
    assert_eq!(workers.instance_types(), types);
    assert_eq!(workers.variable("SN17_JUDGE"), "model");
    check_protects_own_tasks(&Nested::of(&operator, "JudgeStack"), workers.id("Cluster"));

    operator.succeeds("sn17-aws delete --no-backup --yes", "fargate: deleted");
    assert_eq!(groups(&operator), json!([]));
}

/// Records its arguments, and checks the inputs that a real engine would need. No container engine runs on the test's machine.
const DOCKER: &str = r#"#!/bin/sh
echo "$@" >> "$XDG_CONFIG_HOME/docker.log"
for last in "$@"; do :; done
case "$1" in
    build) "$last/scorer" --version && test -f "$last/duelist" && grep -q 'AS programs-given' "$last/Containerfile" ;;
    login) test -n "$(cat)" ;;
esac
"#;

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn deploy_builds_and_pushes_the_image_unless_one_is_given() {
    let mut operator = Operator::of("built", "us-east-2");
    operator.install_program("docker", DOCKER);
    operator.succeeds("sn17-aws deploy Worker=CPU --dry-run", "build and push the workers' image");
    assert!(!operator.path("docker.log").exists());

    operator.succeeds("sn17-aws deploy Worker=CPU", "built: deployed");
    let image = operator.stack().parameter("WorkerImage").to_owned();
    assert!(image.contains(".dkr.ecr.us-east-2.amazonaws.com/sn17-built/built:cpu-"), "{image}");
    assert_eq!(Nested::of(&operator, "WorkerStack").container()["Image"], image);
    let calls = operator.read("docker.log");
    assert!(
        calls.contains(&format!("--tag {image} ")) && calls.ends_with(&format!("push {image}\n")),
        "{calls}"
    );

    operator.succeeds(&format!("sn17-aws deploy WorkerImage={IMAGE}"), "built: deployed");
    assert_eq!(operator.read("docker.log"), calls);
}
