//! Counts what the templates deploy, so that the bill follows them.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use sn17_scaling::costs::{Function, Machine, Service, Stack, Stacks};
use sn17_scaling::prices::HOURS;

use crate::parse::Template;

/// What the types of resources begin with that cost nothing by themselves. Any other type needs a place in the bill.
const FREE: [&str; 26] = [
    "AWS::ApplicationAutoScaling::ScalableTarget",
    "AWS::AutoScaling::",
    "AWS::Budgets::",
    "AWS::CloudFront::",
    "AWS::DynamoDB::Table",
    "AWS::EC2::InternetGateway",
    "AWS::EC2::LaunchTemplate",
    "AWS::EC2::Route",
    "AWS::EC2::SecurityGroup",
    "AWS::EC2::Subnet",
    "AWS::EC2::VPC",
    "AWS::ECS::CapacityProvider",
    "AWS::ECS::ClusterCapacityProviderAssociations",
    "AWS::ECS::TaskDefinition",
    "AWS::ElasticLoadBalancingV2::Listener",
    "AWS::ElasticLoadBalancingV2::TargetGroup",
    "AWS::IAM::",
    // The function of a custom resource runs only during deployments.
    "AWS::Lambda::Function",
    "AWS::Lambda::Permission",
    "AWS::Logs::MetricFilter",
    "AWS::Logs::QueryDefinition",
    "AWS::S3::BucketPolicy",
    "AWS::SNS::",
    "AWS::SQS::",
    "AWS::SSM::Parameter",
    "Custom::",
];

pub(crate) fn stacks() -> Stacks {
    let stack = |file: &str, parameters: Value| {
        let mut stack = Stack::default();
        Deployed { template: Template::load(file), parameters }.count(&mut stack);
        stack
    };
    let root = |parameters| stack("../template.yaml", parameters);
    let containers = |worker| json!({ "Worker": worker, "WorkerImage": "an image", "Judge": "built-in" });
    let stopped = |worker| json!({ "Worker": worker, "WorkerImage": "an image", "WorkerMin": "0" });
    Stacks {
        lambda: root(json!({})),
        fargate: root(containers("CPU")),
        gpu: root(containers("GPU-only")),
        gpu_and_function: root(containers("GPU")),
        with_prompts: root(json!({ "Bedrock": "true", "Judge": "built-in" })),
        with_chain: root(json!({ "Subtensor": "a node" })),
        with_weights: root(json!({ "Subtensor": "a node", "WeightsHotkeySecretArn": "a secret" })),
        with_generators: root(json!({ "Generators": "meshy", "GeneratorKeysSecretArn": "a secret" })),
        fargate_stopped: root(stopped("CPU")),
        gpu_stopped: root(stopped("GPU-only")),
        unscored: root(json!({ "Worker": "none" })),
        with_model: root(
            json!({ "WorkerImage": "an image", "JudgeUrl": "a model", "JudgeImage": "an image" }),
        ),
        front: stack("../infra/front/template.yaml", json!({})),
    }
}

/// A template with the parameters that differ from its defaults.
struct Deployed {
    template: Template,
    parameters: Value,
}

impl Deployed {
    fn count(&self, stack: &mut Stack) {
        for (id, resource) in self.template.resources() {
            if resource["Condition"].as_str().is_some_and(|condition| !self.holds(condition)) {
                continue;
            }
            let properties = &resource["Properties"];
            match self.template.kind(id) {
                "AWS::CloudFormation::Stack" => {
                    let template = Template::load(&format!("../{}", self.text(&properties["TemplateURL"])));
                    let given: BTreeMap<&String, String> = entries(&properties["Parameters"])
                        .map(|(name, value)| (name, self.text(value)))
                        .collect();
                    Self { template, parameters: json!(given) }.count(stack);
                }
                "AWS::CloudWatch::Alarm" => stack.alarms += metrics(&properties["Metrics"]),
                "AWS::ApplicationAutoScaling::ScalingPolicy" => {
                    // Tracking a target makes two alarms.
                    if let Some(tracking) = properties.get("TargetTrackingScalingPolicyConfiguration") {
                        stack.alarms += 2.0 * metrics(&tracking["CustomizedMetricSpecification"]["Metrics"]);
                    }
                }
                "AWS::CloudWatch::Dashboard" => stack.dashboards += 1.0,
                "AWS::SecretsManager::Secret" => stack.secrets += 1.0,
                "AWS::EC2::EIP" => stack.addresses += 1.0,
                "AWS::ElasticLoadBalancingV2::LoadBalancer" => stack.load_balancers += 1.0,
                "AWS::Logs::LogGroup" => stack.log_days = self.number(&properties["RetentionInDays"]),
                "AWS::S3::Bucket" => {
                    let rules = list(&properties["LifecycleConfiguration"]["Rules"]);
                    let version_days =
                        |rule: &Value| rule["NoncurrentVersionExpiration"]["NoncurrentDays"].as_f64();
                    let usual = rules.iter().filter(|rule| rule["Prefix"].is_null()).find_map(version_days);
                    for rule in rules {
                        if let Some(days) = rule["ExpirationInDays"].as_f64() {
                            // An expired blob stays as a version, until the midnight after that one's last day.
                            let version = version_days(rule).or(usual).map_or(0.0, |days| days + 1.0);
                            stack.blob_days.insert(self.text(&rule["Prefix"]), days + version);
                        }
                    }
                }
                "AWS::ECS::Cluster" => {
                    let is_watched = |setting: &&Value| self.text(&setting["Value"]) == "enabled";
                    stack.watched_clusters +=
                        count(list(&properties["ClusterSettings"]).iter().filter(is_watched));
                }
                "AWS::Lambda::EventSourceMapping" => stack.polled_queues += 1.0,
                "AWS::ECS::Service" => self.service(properties, stack),
                "AWS::Serverless::Function" => self.function(id, properties, stack),
                kind => {
                    assert!(FREE.iter().any(|free| kind.starts_with(free)), "{id}: what does {kind} cost?");
                }
            }
        }
    }

    fn function(&self, id: &str, properties: &Value, stack: &mut Stack) {
        let architectures =
            properties.get("Architectures").unwrap_or(&self.template.globals()["Architectures"]);
        let is_arm = self.text(&architectures[0]) == "arm64";
        let mut function =
            Function { memory_mb: self.number(&properties["MemorySize"]), is_arm, scheduled: 0.0 };
        for (_, event) in entries(&properties["Events"]) {
            if event["Type"] == "SQS" {
                stack.polled_queues += 1.0;
            } else if let Some(schedule) = event["Properties"]["ScheduleExpression"].as_str() {
                let minutes = schedule.strip_prefix("rate(").and_then(|rate| rate.split_once(" minute"));
                let minutes: f64 =
                    minutes.and_then(|(minutes, _)| minutes.parse().ok()).expect("a rate in minutes");
                function.scheduled += HOURS * 60.0 / minutes;
            }
        }
        stack.functions.insert(id.to_owned(), function);
    }

    fn service(&self, properties: &Value, stack: &mut Stack) {
        let task = self.template.properties("TaskDefinition");
        let machine = if self.text(&task["RequiresCompatibilities"][0]) == "FARGATE" {
            let [vcpus, memory_gb] = ["Cpu", "Memory"].map(|name| self.number(&task[name]) / 1024.0);
            Machine::Fargate {
                vcpus,
                memory_gb,
                is_arm: task["RuntimePlatform"]["CpuArchitecture"] == "ARM64",
            }
        } else {
            let disks = &self.template.properties("GpuInstance")["LaunchTemplateData"]["BlockDeviceMappings"];
            Machine::Gpu { disk_gb: self.number(&disks[0]["Ebs"]["VolumeSize"]) }
        };
        let least = || &self.template.properties("Scaling")["MinCapacity"];
        let containers = self.number(properties.get("DesiredCount").unwrap_or_else(least));
        let service = Service {
            containers,
            machine,
            spot_share: self.spot_share(&properties["CapacityProviderStrategy"]),
        };
        stack.services.insert(self.text(&task["ContainerDefinitions"][0]["Name"]), service);
    }

    fn spot_share(&self, strategy: &Value) -> f64 {
        let providers = list(self.chosen(strategy)).iter().map(|provider| self.chosen(provider));
        let weight = |provider: &Value| provider["Weight"].as_f64().unwrap_or(0.0);
        let spot = providers.clone().filter(|provider| provider["CapacityProvider"] == "FARGATE_SPOT");
        spot.map(weight).sum::<f64>() / providers.map(weight).sum::<f64>().max(1.0)
    }

    /// The branch of an `Fn::If` that holds, or any other value itself.
    fn chosen<'a>(&self, value: &'a Value) -> &'a Value {
        let Some(branches) = value.get("Fn::If") else { return value };
        self.chosen(&branches[if self.holds(&self.text(&branches[0])) { 1 } else { 2 }])
    }

    fn holds(&self, condition: &str) -> bool {
        self.is_true(&self.template.section("Conditions")[condition])
    }

    fn is_true(&self, condition: &Value) -> bool {
        let (function, arguments) = entries(condition).next().expect("a condition is a function");
        match function.as_str() {
            "Condition" => self.holds(&self.text(arguments)),
            "Fn::Equals" => self.text(&arguments[0]) == self.text(&arguments[1]),
            "Fn::Not" => !self.is_true(&arguments[0]),
            "Fn::And" => list(arguments).iter().all(|one| self.is_true(one)),
            "Fn::Or" => list(arguments).iter().any(|one| self.is_true(one)),
            _ => panic!("no condition: {condition}"),
        }
    }

    /// A value as text. What only a deployment knows, such as the name of a resource, stands for itself.
    fn text(&self, value: &Value) -> String {
        let value = self.chosen(value);
        let parameter = value["Ref"]
            .as_str()
            .and_then(|name| self.parameters.get(name).or(self.template.parameter(name).get("Default")));
        let value = parameter.unwrap_or(value);
        value.as_str().map_or_else(|| value.to_string(), str::to_owned)
    }

    fn number(&self, value: &Value) -> f64 {
        self.text(value).parse().unwrap_or_else(|_| panic!("no number: {value}"))
    }
}

/// How many metrics an alarm watches: one, or those in its expression.
fn metrics(listed: &Value) -> f64 {
    count(list(listed).iter().filter(|metric| metric.get("MetricStat").is_some())).max(1.0)
}

fn count<T>(items: impl Iterator<Item = T>) -> f64 {
    items.fold(0.0, |count, _| count + 1.0)
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn entries(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}
