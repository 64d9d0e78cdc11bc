//! The deployment on AWS as its templates describe it, held against the program's own constants.
//!
//! Nothing is deployed here: the templates are read as text, so these tests need no tool and no network.

mod chain;
mod distribution;
mod edge;
mod generator;
mod judge;
mod parse;
mod permissions;
mod resources;
mod scaling;
mod scorer;
mod trace;
mod workers;

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::{Value, json};
use sn17_aws::queue::lane::CLIENTS_SUFFIX;
use sn17_aws::schema;
use sn17_aws::settings::Role;
use sn17_core::policy::Policy;

use parse::Template;

const ROOT: &str = "template.yaml";
const WORKERS: &str = "infra/gpu/template.yaml";
const JUDGE: &str = "infra/judge/template.yaml";
const OBSERVABILITY: &str = "infra/observability/template.yaml";
const FRONT: &str = "infra/front/template.yaml";
const EDGE: &str = "infra/edge/template.yaml";
const TEMPLATES: [&str; 8] = [
    ROOT,
    WORKERS,
    JUDGE,
    OBSERVABILITY,
    FRONT,
    EDGE,
    "infra/bedrock/template.yaml",
    "infra/budget/template.yaml",
];

/// Each function and whose environment it reads.
const FUNCTIONS: [(&str, Role); 9] = [
    ("Gateway", Role::Gateway),
    ("Miner", Role::Miner),
    ("Dispatch", Role::Dispatch),
    ("Sweeper", Role::Sweeper),
    ("Scorer", Role::Scorer),
    ("Chain", Role::Chain),
    ("Weights", Role::Chain),
    ("Generator", Role::Miner),
    ("Prompts", Role::Miner),
];
/// What the functions that ask a moderation service read besides.
const MODERATION_VARIABLES: [&str; 7] = [
    "SN17_MODERATION_URL",
    "SN17_MODERATION_KEY_SECRET_ID",
    "SN17_MODERATION_MODEL",
    "SN17_MODERATION_EXTRA_BODY",
    "SN17_MODERATION_TIMEOUT_SECS",
    "SN17_MODERATION_TEXT_ONLY",
    "SN17_MODERATION_OPTIONAL",
];
/// What the function that generates prompts reads besides.
const PROMPTS_VARIABLES: [&str; 8] = [
    "SN17_BEDROCK",
    "SN17_FUNCTION",
    "SN17_PROMPT_IMAGES_PER_DAY",
    "SN17_PROMPT_IMAGE_MODEL",
    "SN17_PROMPT_KEYS_SECRET_ID",
    "SN17_PROMPT_MODELS",
    "SN17_PROMPT_TIMEOUT_SECS",
    "SN17_PROMPT_TOKENS_PER_DAY",
];
/// What the function of the chain reads besides.
const CHAIN_VARIABLES: [&str; 3] = ["SN17_NETUID", "SN17_SPEC_VERSIONS", "SN17_SUBTENSOR"];
/// What the function of the hosted generators reads besides.
const GENERATOR_VARIABLES: [&str; 3] = ["SN17_GENERATORS", "SN17_GENERATOR_KEYS_SECRET_ID", GENERATORS_QUEUE];
const GENERATORS_QUEUE: &str = "SN17_GENERATORS_QUEUE_URL";
/// What the function that scores reads besides.
const SCORER_VARIABLES: [&str; 11] = [
    "SN17_JUDGE_BEDROCK",
    "SN17_JUDGE_CALLS_PER_MINUTE",
    "SN17_JUDGE_EXTRA_BODY",
    "SN17_JUDGE_KEY_SECRET_ID",
    "SN17_JUDGE_MODEL",
    "SN17_JUDGE_TOKENS_PER_DAY",
    "SN17_MODELS_PREFIX",
    "SN17_PROVIDER",
    "SN17_READS_CLIENTS_PAIRS",
    "SN17_RENDERER",
    "SN17_RENDER_SECS",
];

#[test]
fn table_is_the_one_of_the_schema() {
    let template = Template::load(ROOT);
    let table = template.properties("Table");
    let index = |name: &str, hash: &str, range: &str| {
        json!({
            "IndexName": name,
            "KeySchema": keys(hash, range),
            "Projection": { "ProjectionType": "INCLUDE", "NonKeyAttributes": schema::INDEX_CARRIES },
        })
    };
    assert_eq!(table["KeySchema"], keys(schema::PARTITION_KEY, schema::SORT_KEY));
    assert_eq!(
        table["GlobalSecondaryIndexes"],
        json!([
            index(schema::OPEN_INDEX, schema::OPEN_PARTITION, schema::OPEN_SORT),
            index(schema::DUE_INDEX, schema::DUE_PARTITION, schema::DUE_SORT),
            index(schema::OWNED_INDEX, schema::OWNED_PARTITION, schema::OWNED_SORT),
        ])
    );
    let attributes = [
        schema::PARTITION_KEY,
        schema::SORT_KEY,
        schema::OPEN_PARTITION,
        schema::OPEN_SORT,
        schema::DUE_PARTITION,
        schema::DUE_SORT,
        schema::OWNED_PARTITION,
        schema::OWNED_SORT,
    ]
    .map(|name| json!({ "AttributeName": name, "AttributeType": "S" }));
    assert_eq!(table["AttributeDefinitions"], json!(attributes));
    assert_eq!(table["TimeToLiveSpecification"], json!({ "AttributeName": schema::TTL, "Enabled": true }));
    assert_eq!(table["BillingMode"], "PAY_PER_REQUEST");
    assert_eq!(table["SSESpecification"]["SSEEnabled"], true);
    assert_eq!(table["PointInTimeRecoverySpecification"]["PointInTimeRecoveryEnabled"], true);
    assert_eq!(table["DeletionProtectionEnabled"], json!({ "Fn::If": ["ProtectsTable", true, false] }));
}

#[test]
fn dispatch_sees_every_write_that_has_effects() {
    let template = Template::load(ROOT);
    assert_eq!(template.properties("Table")["StreamSpecification"], json!({ "StreamViewType": "NEW_IMAGE" }));
    let source = &template.properties("Dispatch")["Events"]["Effects"]["Properties"];
    let filters = source["FilterCriteria"]["Filters"].as_array().unwrap();
    let [filter, _of_new_tasks] = filters.as_slice() else { panic!("two filters, not {filters:?}") };
    let pattern: Value = serde_json::from_str(filter["Pattern"].as_str().unwrap()).unwrap();
    assert_eq!(
        pattern,
        json!({ "dynamodb": { "NewImage": { schema::EFFECTS: { "S": [{ "exists": true }] } } } })
    );
    assert_eq!(source["StartingPosition"], "TRIM_HORIZON");
    assert_eq!(source["BisectBatchOnFunctionError"], true);
    // An outage of SQS is outlived, not counted.
    assert_eq!(source["MaximumRetryAttempts"], -1);
    assert_eq!(source["MaximumRecordAgeInSeconds"], 3600);
    assert_eq!(source["FunctionResponseTypes"], json!(["ReportBatchItemFailures"]));
    assert_eq!(
        source["DestinationConfig"]["OnFailure"]["Destination"],
        json!({ "Fn::GetAtt": ["DispatchFailures", "Arn"] })
    );
}

#[test]
fn environments_are_what_the_settings_read() {
    let expected = |role: Role, more: &[&str]| -> BTreeSet<String> {
        let names = role.variables().iter().map(|variable| variable.name());
        names.chain(more.iter().copied()).map(str::to_owned).collect()
    };
    let template = Template::load(ROOT);
    for (function, role) in FUNCTIONS {
        let global = &template.globals()["Environment"]["Variables"];
        let own = &template.properties(function)["Environment"]["Variables"];
        let given: BTreeSet<String> =
            [global, own].into_iter().flat_map(|names| names.as_object().unwrap().keys().cloned()).collect();
        let own: &[&str] = match function {
            "Chain" => &CHAIN_VARIABLES,
            "Dispatch" => &[GENERATORS_QUEUE],
            "Gateway" => &[&MODERATION_VARIABLES[..], &["SN17_MODELS_VERSION"]].concat(),
            "Prompts" => &[&MODERATION_VARIABLES[..], &PROMPTS_VARIABLES].concat(),
            "Generator" => &GENERATOR_VARIABLES,
            "Scorer" => &SCORER_VARIABLES,
            "Sweeper" => &[
                "SN17_FOLLOW_COLLECTOR",
                "SN17_MODERATED",
                "SN17_NO_SLOWDOWN",
                "SN17_WORKER",
                "SN17_WORKERS_MAX",
                "SN17_WORKERS_MIN",
                GENERATORS_QUEUE,
            ],
            "Weights" => &[
                &CHAIN_VARIABLES[..],
                &["SN17_FOLLOW_COLLECTOR", "SN17_HOTKEY_SECRET_ID", "SN17_VERSION_KEY"],
            ]
            .concat(),
            _ => &[],
        };
        let mut read = expected(role, &[own, &["RUST_LOG", "SN17_STAGE"]].concat());
        let unused: &[&str] = match function {
            // It decides nothing, and so needs no rules.
            "Weights" => &["SN17_JUDGE", "SN17_JUDGE_URL", "SN17_POLICY", "SN17_SHARDS"],
            "Prompts" => &["SN17_EDGE_URL", "SN17_FRONT_SECRET", "SN17_WAITING_MINERS"],
            // It serves no requests, and makes no synthetic prompts.
            "Generator" => {
                &["SN17_EDGE_URL", "SN17_FRONT_SECRET", "SN17_REFUSED_WORDS", "SN17_WAITING_MINERS"]
            }
            _ => &[],
        };
        read.retain(|name| !unused.contains(&name.as_str()));
        assert_eq!(given, read, "{function}");
    }
    let own = [
        "AWS_REGION",
        "RUST_LOG",
        "SN17_DRAIN_SECS",
        "SN17_HEARTBEAT",
        "SN17_MODELS",
        "SN17_PROVIDER",
        "SN17_REQUIRE_GPU",
        "SN17_STAGE",
    ];
    assert_eq!(variables_of(&container(WORKERS)), expected(Role::Scorer, &own), "scorer");
    let own = [
        "AWS_REGION",
        "RUST_LOG",
        "SN17_DRAIN_SECS",
        "SN17_HEARTBEAT",
        "SN17_JUDGE_CALLS_PER_MINUTE",
        "SN17_JUDGE_EXTRA_BODY",
        "SN17_JUDGE_MODEL",
        "SN17_JUDGE_TOKENS_PER_DAY",
    ];
    assert_eq!(variables_of(&container(JUDGE)), expected(Role::Duelist, &own), "duelist");
}

#[test]
fn functions_are_isolated_watched_and_deployed_gradually() {
    let template = Template::load(ROOT);
    let globals = template.globals();
    assert_eq!(globals["Runtime"], "provided.al2023");
    assert!(globals["Architectures"].is_null(), "some versions of the transform add it to a function's own");
    assert_eq!(template.parameter("Architecture")["Default"], "arm64");
    assert_eq!(globals["AutoPublishAlias"], "live");
    assert_eq!(
        template.section("Mappings")["Stages"],
        json!({ "dev": { "Canary": "false" }, "prod": { "Canary": "true" } })
    );
    let declared: BTreeSet<&str> = template.of_type("AWS::Serverless::Function").map(|(id, _)| id).collect();
    assert_eq!(declared, FUNCTIONS.map(|(id, _)| id).into());
    for (function, _) in FUNCTIONS {
        let properties = template.properties(function);
        let name = if function == "Prompts" { "generator".to_owned() } else { function.to_lowercase() };
        let code = if function == "Scorer" {
            "gpu-workers/function/".to_owned()
        } else {
            format!("target/lambda/{name}/")
        };
        assert_eq!(properties["CodeUri"], code, "{function}");
        let processor = if function == "Scorer" { json!("x86_64") } else { json!({ "Ref": "Architecture" }) };
        assert_eq!(properties["Architectures"], json!([processor]), "{function}");
        // Without it a change of parameters would not reach the alias.
        assert_eq!(properties["AutoPublishCodeSha256"], json!({ "Ref": "Revision" }), "{function}");
        assert_eq!(properties["Role"], json!({ "Fn::GetAtt": [format!("{function}Role"), "Arn"] }));
        assert_eq!(template.kind(&format!("{function}Role")), "AWS::IAM::Role");
        let logs = format!("{function}Logs");
        assert_eq!(properties["LoggingConfig"]["LogGroup"], json!({ "Ref": logs }));
        assert_eq!(template.properties(&logs)["RetentionInDays"], json!({ "Ref": "LogRetentionDays" }));

        let deployment = &properties["DeploymentPreference"];
        if ["Chain", "Generator", "Prompts", "Scorer", "Weights"].contains(&function) {
            assert!(deployment.is_null(), "the template says why {function} has no canary");
            continue;
        }
        assert_eq!(
            deployment["Enabled"],
            json!({ "Fn::FindInMap": ["Stages", { "Ref": "Stage" }, "Canary"] })
        );
        assert_eq!(deployment["Type"], "Canary10Percent5Minutes");
        // A function that fails would roll back its own repair.
        let alarms = &deployment["Alarms"]["Fn::If"];
        assert_eq!((&alarms[0], &alarms[2]), (&json!("RollsBack"), &json!([])));
        let alarms = alarms[1].as_array().unwrap();
        assert!(alarms.contains(&json!({ "Ref": format!("{function}Errors") })), "{function}: {alarms:?}");
        for alarm in alarms {
            let dimensions = &template.properties(alarm["Ref"].as_str().unwrap())["Dimensions"];
            assert_eq!(dimensions[0], json!({ "Name": "FunctionName", "Value": { "Ref": function } }));
        }
    }
}

#[test]
fn queues_follow_the_policy() {
    let Policy { submissions, judge, .. } = Policy::default();
    let template = Template::load(ROOT);
    let scoring = template.properties("ScoringQueue");
    // Lambda retries a throttled invocation in the time beyond the function's timeout. Whoever takes a message sets the
    // policy's time.
    let scorer_secs = template.properties("Scorer")["Timeout"].as_u64().unwrap();
    assert_eq!(scoring["VisibilityTimeout"], 2 * scorer_secs);
    assert_eq!(scoring["RedrivePolicy"]["maxReceiveCount"], submissions.attempts_max);
    assert!(scoring["MessageRetentionPeriod"].as_u64().unwrap() >= submissions.lifetime_secs);

    // A timer that has failed waits this long for its next try, so there is only a minute for throttled invocations.
    let timeout = template.properties("Sweeper")["Timeout"].as_u64().unwrap();
    let timers = template.properties("TimersQueue");
    assert_eq!(timers["VisibilityTimeout"], timeout + 60);
    let source = &template.properties("Sweeper")["Events"]["Timers"]["Properties"];
    assert_eq!(source["FunctionResponseTypes"], json!(["ReportBatchItemFailures"]));
    assert!(source["BatchSize"].as_u64().unwrap() <= 5);

    let judging = template.properties("JudgingQueue");
    assert_eq!(judging["VisibilityTimeout"], 2 * scorer_secs);
    assert_eq!(judging["RedrivePolicy"]["maxReceiveCount"], judge.attempts_max);
    let resends = u64::from(judge.resends_max) + 1;
    assert!(judging["MessageRetentionPeriod"].as_u64().unwrap() >= judge.resend_secs * resends);
    let age = Template::load(OBSERVABILITY);
    assert_eq!(age.properties("JudgingAge")["Threshold"], judge.resend_secs);

    for (queue, dead_letters) in [
        ("ScoringQueue", "ScoringDeadLetters"),
        ("TimersQueue", "TimersDeadLetters"),
        ("JudgingQueue", "JudgingDeadLetters"),
    ] {
        let name = &template.properties(queue)["QueueName"]["Fn::Sub"];
        let source = format!(
            "arn:${{AWS::Partition}}:sqs:${{AWS::Region}}:${{AWS::AccountId}}:{}",
            name.as_str().unwrap()
        );
        assert_eq!(
            template.properties(queue)["RedrivePolicy"]["deadLetterTargetArn"],
            json!({ "Fn::GetAtt": [dead_letters, "Arn"] })
        );
        let mut sources = vec![json!({ "Fn::Sub": source })];
        if queue != "TimersQueue" {
            sources.push(json!({ "Fn::Sub": format!("{source}{CLIENTS_SUFFIX}") }));
            let id = format!("Clients{queue}");
            let clients = template.properties(&id);
            assert_eq!(
                clients["QueueName"]["Fn::Sub"],
                format!("{}{CLIENTS_SUFFIX}", name.as_str().unwrap())
            );
            for property in ["RedrivePolicy", "VisibilityTimeout", "MessageRetentionPeriod"] {
                assert_eq!(clients[property], template.properties(queue)[property], "{id}");
            }
        }
        assert_eq!(
            template.properties(dead_letters)["RedriveAllowPolicy"],
            json!({ "redrivePermission": "byQueue", "sourceQueueArns": sources })
        );
    }
    for (queue, resource) in template.of_type("AWS::SQS::Queue") {
        assert_eq!(resource["Properties"]["SqsManagedSseEnabled"], true, "{queue}");
    }
}

/// BL-1: what an item names is there as long as the item is.
#[test]
fn blobs_outlive_the_items_that_name_them() {
    const DAY_SECS: u64 = 24 * 3600;
    let policy = Policy::default();
    let result_secs =
        policy.submissions.lifetime_secs.max(policy.tasks.lifetime_secs + policy.tasks.deadline_secs);
    let needed_secs = |prefix: &str| match prefix {
        "duels/" => policy.duels.lifetime_secs,
        "kept/" => u64::from(policy.tasks.kept_days + 1) * DAY_SECS,
        _ => result_secs,
    };
    let template = Template::load(ROOT);
    let bucket = template.properties("Bucket");
    let rules = bucket["LifecycleConfiguration"]["Rules"].as_array().unwrap();
    let mut expiring = BTreeSet::new();
    for rule in rules {
        assert_eq!(rule["Status"], "Enabled");
        if let Some(days) = rule["ExpirationInDays"].as_u64() {
            let prefix = rule["Prefix"].as_str().unwrap();
            // An hour more than the item lives, for what is on its way when the item ends.
            assert!(days * DAY_SECS > needed_secs(prefix) + 3600, "{prefix} goes after {days} days");
            expiring.insert(prefix);
        }
    }
    assert_eq!(expiring, permissions::BLOB_PREFIXES.into());
    let aborted: Vec<&Value> =
        rules.iter().filter_map(|rule| rule.get("AbortIncompleteMultipartUpload")).collect();
    assert_eq!(aborted, [&json!({ "DaysAfterInitiation": 1 })]);
    let closed = bucket["PublicAccessBlockConfiguration"].as_object().unwrap();
    assert_eq!(closed.values().filter(|is_on| **is_on == json!(true)).count(), 4);
    // What a page may read of an answer is the same as the gateway lets it.
    let rules = &bucket["CorsConfiguration"]["CorsRules"];
    assert_eq!(rules[0]["AllowedHeaders"], json!(["*"]));
    let exposed = rules[0]["ExposedHeaders"].as_array().unwrap();
    for name in ["content-disposition", "content-range", "etag"] {
        assert!(exposed.contains(&json!(name)), "{name}");
    }
}

/// The next event comes within a minute: one that failed is not tried again beside it, by whoever could.
#[test]
fn a_sweep_that_fails_leaves_its_work_to_the_next_one() {
    let template = Template::load(ROOT);
    let sweeper = template.properties("Sweeper");
    let once = json!({ "MaximumRetryAttempts": 0, "MaximumEventAgeInSeconds": 60 });
    assert_eq!(sweeper["Events"]["EveryMinute"]["Properties"]["RetryPolicy"], once);
    assert_eq!(sweeper["EventInvokeConfig"], once);
}

/// `deploy` refuses a stack name by the CloudFront function's name, so no other derived name may be longer.
#[test]
fn the_longest_stack_name_fits_into_every_derived_name() {
    const REGION: &str = "us-east-1";
    /// The lowest limit of the named resources: that of schedules and CloudFront functions.
    const NAME_CHARS_MAX: usize = 64;
    // The longest name that `sn17_deploy::target::check_new_stack_name` accepts in this region.
    let stack = "a".repeat(43);
    let template = Template::load(ROOT);
    let mut longest = 0;
    for (_, resource) in template.resources() {
        let properties = &resource["Properties"];
        let events = properties["Events"].as_object().into_iter().flat_map(serde_json::Map::values);
        let schedules = events.map(|event| &event["Properties"]["Name"]);
        for name in schedules.chain([&properties["Name"], &properties["QueueName"]]) {
            let name = name["Fn::Sub"].as_str().unwrap_or_default();
            longest = longest
                .max(name.replace("${AWS::StackName}", &stack).replace("${AWS::Region}", REGION).len());
        }
    }
    assert_eq!(longest, NAME_CHARS_MAX);
}

#[test]
fn every_alarm_tells_people_what_to_do() {
    let mut seen = 0;
    for file in TEMPLATES {
        for (alarm, resource) in Template::load(file).of_type("AWS::CloudWatch::Alarm") {
            let properties = &resource["Properties"];
            let description = properties["AlarmDescription"].as_str().unwrap();
            let (runbook, section) = description.rsplit_once(' ').unwrap().1.split_once('#').unwrap();
            assert!(runbook.starts_with("docs/runbooks/"), "{alarm}: {runbook}");
            assert!(sections(runbook).contains(section), "{alarm}: {runbook} has no section {section}");
            assert!(
                properties["AlarmActions"].as_array().is_some_and(|actions| actions.len() == 1),
                "{alarm}"
            );
            assert!(properties["TreatMissingData"].is_string(), "{alarm}");
            seen += 1;
        }
    }
    assert!(seen > 20, "{seen} alarms");
}

/// The one container of a template's service.
fn container(file: &str) -> Value {
    let template = Template::load(file);
    let containers = &template.properties("TaskDefinition")["ContainerDefinitions"];
    assert_eq!(containers.as_array().map(Vec::len), Some(1), "{file}");
    containers[0].clone()
}

/// The names of a container's variables, also of those that a condition may leave out.
fn variables_of(container: &Value) -> BTreeSet<String> {
    let entries = container["Environment"].as_array().unwrap().iter();
    let given = entries.map(|entry| entry.get("Fn::If").map_or(entry, |branches| &branches[1]));
    given.map(|variable| variable["Name"].as_str().unwrap().to_owned()).collect()
}

/// The sections of a Markdown file, as links name them.
fn sections(file: &str) -> BTreeSet<String> {
    let text = std::fs::read_to_string(Path::new(parse::REPOSITORY).join(file)).unwrap();
    text.lines()
        .filter_map(|line| line.strip_prefix("## "))
        .map(|heading| heading.to_lowercase().replace(' ', "-"))
        .collect()
}

fn keys(hash: &str, range: &str) -> Value {
    json!([
        { "AttributeName": hash, "KeyType": "HASH" },
        { "AttributeName": range, "KeyType": "RANGE" },
    ])
}
