//! How the containers that score are stopped and replaced.

use serde_json::json;
use sn17_aws::stack_settings::RELEASE;

use super::parse::Template;
use super::{JUDGE, ROOT, WORKERS, container};

#[test]
fn containers_are_told_this_release() {
    for file in [WORKERS, JUDGE] {
        assert_eq!(container(file)["Command"], json!(["--stack-release", RELEASE]), "{file}");
    }
}

#[test]
fn workers_finish_what_they_have_begun() {
    let workers = Template::load(WORKERS);
    let container = &container(WORKERS);
    assert_eq!(container["StopTimeout"], 120);
    let variable = |name: &str| {
        let variables = container["Environment"].as_array().unwrap();
        &variables.iter().find(|variable| variable["Name"] == name).unwrap()["Value"]
    };
    // From a Spot notice to the end EC2 leaves 120 s, and ECS needs some of them to stop the task.
    assert_eq!(variable("SN17_DRAIN_SECS"), &json!({ "Fn::If": ["IsGpu", "80", "110"] }));
    assert_eq!(variable("SN17_PROVIDER"), &json!({ "Fn::If": ["IsGpu", "cuda", "cpu"] }));
    let words = container["HealthCheck"]["Command"].as_array().unwrap();
    assert_eq!(words.last(), Some(variable("SN17_HEARTBEAT")));
    // At 100 a draining instance would keep its only task until it is gone, and the task would never be told. And a new
    // account's quota of Fargate holds no second task beside the one that it replaces.
    let rollout = &workers.properties("Service")["DeploymentConfiguration"];
    assert_eq!(rollout["MinimumHealthyPercent"], 0);
    let data = &workers.properties("GpuInstance")["LaunchTemplateData"]["UserData"]["Fn::Base64"]["Fn::Sub"];
    for line in ["ECS_ENABLE_SPOT_INSTANCE_DRAINING=true", "ECS_ENABLE_AWSLOGS_EXECUTIONROLE_OVERRIDE=true"] {
        assert!(data.as_str().unwrap().lines().any(|set| set == line), "{line}");
    }
    let capacity = &workers.properties("GpuCapacity")["AutoScalingGroupProvider"];
    assert_eq!(capacity["ManagedDraining"], "ENABLED");
    assert_eq!(capacity["ManagedScaling"]["Status"], "ENABLED");
    assert_eq!(rollout["DeploymentCircuitBreaker"], json!({ "Enable": true, "Rollback": true }));
    let scaling = workers.properties("Scaling");
    assert_eq!(scaling["MinCapacity"], json!({ "Ref": "WorkerMin" }));
    let root = Template::load(ROOT);
    assert_eq!(root.parameter("WorkerMin")["Default"], 1);
    assert_eq!(workers.properties("Logs")["RetentionInDays"], json!({ "Ref": "LogRetentionDays" }));
}

/// ECS leaves instances protected that it protected once, and a group with such instances cannot be deleted.
#[test]
fn workers_do_not_keep_their_stack_from_being_deleted() {
    let workers = Template::load(WORKERS);
    let capacity = &workers.properties("GpuCapacity")["AutoScalingGroupProvider"];
    assert_eq!(capacity["ManagedTerminationProtection"], "ENABLED");
    assert_eq!(workers.properties("GpuInstances")["NewInstancesProtectedFromScaleIn"], true);
    // CloudFormation deletes these three in this order.
    assert_eq!(workers.section("Resources")["GpuCapacity"]["DependsOn"], "InstanceProtection");
    assert_eq!(workers.properties("InstanceProtection")["Group"], json!({ "Ref": "GpuInstances" }));
}

/// An AWS project forbids Spot instances.
#[test]
fn workers_can_do_without_spot() {
    let template = Template::load(WORKERS);
    let (_, group) = template.of_type("AWS::AutoScaling::AutoScalingGroup").next().unwrap();
    let shares = &group["Properties"]["MixedInstancesPolicy"]["InstancesDistribution"];
    assert_eq!(
        shares["OnDemandPercentageAboveBaseCapacity"],
        json!({ "Fn::If": ["UsesSpot", { "Ref": "OnDemandPercent" }, 100] })
    );
    let root = Template::load(ROOT);
    assert_eq!(root.properties("WorkerStack")["Parameters"]["Spot"], json!({ "Ref": "Spot" }));
}
