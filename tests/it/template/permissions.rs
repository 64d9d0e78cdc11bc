//! No permission reaches further than its purpose.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use sn17_app::ports::{Nonce, QuotaWindow};
use sn17_aws::schema::names::Place;
use sn17_core::state::{DuelNonce, Key, KeyHash, RequestName};
use sn17_core::{Hotkey, TaskId};

use super::parse::Template;
use super::{FUNCTIONS, JUDGE, ROOT, TEMPLATES, WORKERS};

/// Every kind of blob. A permission may end in one of these and a star, because a blob's name is made at run time.
pub(super) const BLOB_PREFIXES: [&str; 5] = ["duels/", "kept/", "previews/", "prompts/", "submissions/"];
/// The same for what never expires.
const LASTING_PREFIXES: [&str; 6] =
    ["generator-presets/", "generators/", "library/", "models/", "objects/", "own/"];
/// The one kind of preview that others than scorers write.
const MESHES_PREFIX: &str = "previews/meshes/";
/// The converted splats among them, which are all that an edge stores there.
const CONVERSIONS: [&str; 2] = ["previews/meshes/*.splat.*", "previews/meshes/*.unpacked.spz"];
/// The input images and further views of archived and kept tasks, without the results beside them.
const INPUT_IMAGES: [&str; 3] =
    ["${Bucket.Arn}/objects/*/prompt", "${Bucket.Arn}/objects/*/prompt.*", "${Bucket.Arn}/kept/*/prompt.*"];

/// Actions for which AWS knows no resource (Service Authorization Reference, ECR and ECS), or none that is known
/// before it exists, and what AWS's own policy for deployments allows of alarms.
const EXCEPTIONS: [(&str, &str); 12] = [
    ("autoscaling:DescribeAutoScalingGroups", "*"),
    ("autoscaling:SetInstanceProtection", GPU_GROUP),
    // Only through the chosen inference profiles, which a test of `sn17-aws` tries on the emulator.
    ("bedrock:InvokeModel", "arn:aws:bedrock:*::foundation-model/*"),
    ("cloudwatch:DescribeAlarms", "*"),
    ("ecr:GetAuthorizationToken", "*"),
    ("ecs:DiscoverPollEndpoint", "*"),
    ("ecs:GetTaskProtection", TASKS),
    ("ecs:Poll", CONTAINER_INSTANCES),
    ("ecs:StartTelemetrySession", CONTAINER_INSTANCES),
    ("ecs:TagResource", CONTAINER_INSTANCES),
    ("ecs:UpdateContainerInstancesState", CONTAINER_INSTANCES),
    ("ecs:UpdateTaskProtection", TASKS),
];
const GPU_GROUP: &str = "arn:${AWS::Partition}:autoscaling:${AWS::Region}:${AWS::AccountId}:autoScalingGroup:*:\
                         autoScalingGroupName/${GpuInstances}";
const TASKS: &str = "arn:${AWS::Partition}:ecs:${AWS::Region}:${AWS::AccountId}:task/${Cluster}/*";
const CONTAINER_INSTANCES: &str =
    "arn:${AWS::Partition}:ecs:${AWS::Region}:${AWS::AccountId}:container-instance/${Cluster}/*";

#[test]
fn no_permission_has_a_wildcard() {
    let mut used = BTreeSet::new();
    for file in TEMPLATES {
        let faults = wildcards(&Template::load(file), &mut used);
        assert!(faults.is_empty(), "{file}: {faults:#?}");
    }
    assert_eq!(used, EXCEPTIONS.into(), "every exception has its use");
}

/// IAM refuses such a policy, and the whole stack is rolled back.
#[test]
fn no_policy_has_two_statements_of_one_sid() {
    for file in TEMPLATES {
        let repeated = repeated_sids(Template::load(file).section("Resources"));
        assert!(repeated.is_empty(), "{file}: {repeated:?}");
    }
}

/// The `Sid`s that an earlier statement of the same policy has too, in all policies within `value`.
fn repeated_sids(value: &Value) -> Vec<String> {
    let mut seen = BTreeSet::new();
    let sids = list(&value["Statement"]).filter_map(|statement| {
        let statement = statement.get("Fn::If").map_or(statement, |branches| &branches[1]);
        statement["Sid"].as_str()
    });
    let mut repeated: Vec<String> = sids.filter(|sid| !seen.insert(*sid)).map(str::to_owned).collect();

    let members = value.as_object().into_iter().flat_map(serde_json::Map::values);
    let items = value.as_array().into_iter().flatten();
    repeated.extend(members.chain(items).flat_map(repeated_sids));
    repeated
}

#[test]
fn repeated_sids_are_found() {
    let policy = json!({ "Statement": [{ "Sid": "Items" }, { "Sid": "Records" }, { "Sid": "Records" }] });
    let other = json!({ "Statement": { "Sid": "Items" } });
    assert_eq!(repeated_sids(&json!({ "Policies": [policy, other] })), ["Records"]);
}

#[test]
fn wildcards_are_found() {
    let faults_of = |statement: &str| {
        let role = format!(
            "{{ Type: AWS::IAM::Role, Properties: {{ PolicyDocument: {{ Statement: [{statement}] }} }} }}"
        );
        wildcards(&Template::parse(&format!("Resources: {{ R: {role} }}")), &mut BTreeSet::new()).len()
    };
    let faults = |action: &str, resource: &str| {
        faults_of(&format!("{{ Effect: Allow, Action: {action}, Resource: {resource} }}"))
    };
    assert_eq!(faults("[s3:GetObject]", "!GetAtt Bucket.Arn"), 0);
    assert_eq!(faults("s3:GetObject", "!Sub \"${Bucket.Arn}/prompts/*\""), 0);
    assert_eq!(faults("s3:GetObject", "!Sub \"${Bucket.Arn}/*\""), 1);
    assert_eq!(faults("s3:GetObject", "!Sub \"${Bucket.Arn}/pro*\""), 1);
    assert_eq!(faults("\"s3:Get*\"", "!GetAtt Bucket.Arn"), 1);
    assert_eq!(faults("[sqs:SendMessage]", "\"*\""), 1);
    assert_eq!(faults("dynamodb:Query", "!Sub [\"${T}/index/*\", { T: a }]"), 1);
    assert_eq!(faults("ecr:GetAuthorizationToken", "\"*\""), 0);
    assert_eq!(faults_of("{ Effect: Allow, NotAction: s3:GetObject, Resource: !GetAtt Bucket.Arn }"), 1);
    let conditional = "Resources: { R: { Type: AWS::IAM::Role, Properties: { Policies: [!If [C, { PolicyDocument: \
                       { Statement: { Effect: Allow, Action: \"s3:*\", Resource: a } } }, !Ref AWS::NoValue]] } } }";
    assert_eq!(
        wildcards(&Template::parse(conditional), &mut BTreeSet::new()).len(),
        1,
        "under a condition as well"
    );
    // A denial takes away, so it may say everything.
    assert_eq!(faults_of("{ Effect: Deny, Action: \"s3:*\", Resource: \"*\" }"), 0);
}

#[test]
fn functions_have_no_permissions_but_those_of_their_role() {
    let template = Template::load(ROOT);
    for (function, _) in FUNCTIONS {
        let properties = template.properties(function);
        assert!(properties.get("Policies").is_none(), "{function} has policies beside its role");
        let role = template.properties(&format!("{function}Role"));
        assert!(role.get("ManagedPolicyArns").is_none(), "{function} has managed policies");
        assert_eq!(
            role["AssumeRolePolicyDocument"]["Statement"][0]["Principal"],
            json!({ "Service": "lambda.amazonaws.com" })
        );
    }
}

/// What asks the chain needs the table's rows, and of AWS nothing else: it cannot even see a blob or a queue.
#[test]
fn the_chains_function_may_change_miners_and_no_more() {
    let template = Template::load(ROOT);
    let table = json!({ "Fn::GetAtt": ["Table", "Arn"] });
    let logs = json!({ "Fn::GetAtt": ["ChainLogs", "Arn"] });
    let expected = [
        ("dynamodb:BatchGetItem", &table),
        ("dynamodb:DeleteItem", &table),
        ("dynamodb:GetItem", &table),
        ("dynamodb:PutItem", &table),
        ("logs:CreateLogStream", &logs),
        ("logs:PutLogEvents", &logs),
    ];
    assert_eq!(rights(template.properties("ChainRole")), rights_of(&expected));
    let schedule = [("lambda:InvokeFunction", &json!({ "Ref": "Chain.Alias" }))];
    assert_eq!(rights(template.properties("ChainScheduleRole")), rights_of(&schedule));
}

#[test]
fn the_weights_function_writes_only_the_requests_for_a_collector() {
    let template = Template::load(ROOT);
    let written: Vec<&Value> = statements(template.properties("WeightsRole"))
        .filter(|statement| list(&statement["Action"]).any(|action| action == "dynamodb:PutItem"))
        .map(|statement| &statement["Condition"]["ForAllValues:StringLike"]["dynamodb:LeadingKeys"])
        .collect();
    assert_eq!(written, [&json!(["Z#collector-requests"])]);
}

/// What compares results reads pictures, writes records and verdicts, and takes from the judging queues, into which it puts off what the judge has no time for.
#[test]
fn the_duelist_may_do_what_it_does_and_no_more() {
    let template = Template::load(JUDGE);
    let (table, queue) = (json!({ "Ref": "TableArn" }), json!({ "Ref": "JudgingQueueArn" }));
    let clients = json!({ "Fn::Sub": "${JudgingQueueArn}-clients" });
    let bucket = |keys: &str| json!({ "Fn::Sub": format!("arn:${{AWS::Partition}}:s3:::${{Bucket}}{keys}") });
    let expected = [
        ("dynamodb:BatchGetItem", &table),
        ("dynamodb:GetItem", &table),
        ("dynamodb:PutItem", &table),
        ("dynamodb:Query", &table),
        ("s3:AbortMultipartUpload", &bucket("/duels/*")),
        ("s3:GetObject", &bucket("/library/*")),
        ("s3:GetObject", &bucket("/previews/*")),
        ("s3:GetObject", &bucket("/prompts/*")),
        ("s3:ListBucket", &bucket("")),
        ("s3:PutObject", &bucket("/duels/*")),
        ("sqs:ChangeMessageVisibility", &queue),
        ("sqs:DeleteMessage", &queue),
        ("sqs:GetQueueAttributes", &queue),
        ("sqs:ReceiveMessage", &queue),
        ("sqs:SendMessage", &queue),
        ("sqs:ChangeMessageVisibility", &clients),
        ("sqs:DeleteMessage", &clients),
        ("sqs:GetQueueAttributes", &clients),
        ("sqs:ReceiveMessage", &clients),
        ("sqs:SendMessage", &clients),
    ];
    assert_eq!(rights(template.properties("TaskRole")), rights_of(&expected));
}

/// What opens the files of strangers changes the items of scoring, and no API key, roster or quota. The roster it may read.
#[test]
fn the_scorer_may_touch_no_other_items_than_those_of_its_work() {
    let workers = Template::load(WORKERS);
    check_scorer(workers.properties("TaskRole"));
    assert!(workers.properties("TaskRole").to_string().contains(&Place::of_stack_settings().partition));
    check_scorer(Template::load(ROOT).properties("ScorerRole"));
}

fn check_scorer(role: &Value) {
    // A worker postpones a message by sending it again.
    for statement in
        statements(role).filter(|statement| statement["Action"].to_string().contains("sqs:ReceiveMessage"))
    {
        assert!(statement["Action"].to_string().contains("sqs:SendMessage"), "{statement}");
    }
    assert!(role.to_string().contains(sn17_aws::queue::consumers::PARTITION));
    let of_roster = statements(role).find(|statement| statement["Sid"] == "Roster").unwrap();
    assert_eq!(of_roster["Action"], "dynamodb:GetItem");
    assert_eq!(
        of_roster["Condition"]["ForAllValues:StringLike"]["dynamodb:LeadingKeys"],
        json!([Place::of(&Key::Roster).partition])
    );
    let of_table = |statement: &&Value| statement["Action"].to_string().contains("dynamodb:");
    for statement in statements(role).filter(of_table) {
        let keys = statement["Condition"]["ForAllValues:StringLike"]["dynamodb:LeadingKeys"].to_string();
        assert!(keys.starts_with('[') && !keys.contains("Z#*") && !keys.contains("Z#member"), "{statement}");
    }
    let of_items = statements(role).find(|statement| statement["Sid"] == "Items").unwrap();
    let patterns =
        of_items["Condition"]["ForAllValues:StringLike"]["dynamodb:LeadingKeys"].as_array().unwrap();
    let may_touch = |place: Place| {
        patterns
            .iter()
            .any(|pattern| place.partition.starts_with(pattern.as_str().unwrap().trim_end_matches('*')))
    };
    let (task, hotkey, hash) = (TaskId(1), Hotkey([1; 32]), KeyHash([1; 32]));
    for key in [
        Key::Task(task),
        Key::Submission(task, hotkey),
        Key::Session(hotkey),
        Key::Record(hotkey),
        Key::History(hotkey),
        Key::Verdicts(hotkey, None),
        Key::Thumbnail(hotkey, 0),
        Key::Duel(DuelNonce(1)),
    ] {
        assert!(may_touch(Place::of(&key)), "{key:?}");
    }
    for key in [
        Key::ApiKey(hash),
        Key::Roster,
        Key::Matchmaker,
        Key::Leaderboard,
        Key::Prompts,
        Key::Borrowed,
        Key::Cluster,
        Key::Request(RequestName(task)),
    ] {
        assert!(!may_touch(Place::of(&key)), "{key:?}");
    }
    let window = QuotaWindow { key: hash, period_secs: 3600, number: 1 };
    let nonce = Nonce { hotkey, uuid: String::new(), nonce: 1 };
    assert!(
        ![Place::of_window(&window, 0), Place::of_nonce(&nonce), Place::of_hints()]
            .into_iter()
            .any(may_touch)
    );
}

/// The key is read by what starts the container, and only where there is one.
#[test]
fn the_judges_key_is_in_a_secret_alone() {
    let template = Template::load(JUDGE);
    let start = template.properties("ExecutionRole");
    let key = json!({ "Ref": "JudgeKeySecretArn" });
    assert!(rights(start).contains(&("secretsmanager:GetSecretValue".to_owned(), key.to_string())));
    let policy = &start["Policies"].as_array().unwrap()[1]["Fn::If"];
    assert_eq!((&policy[0], &policy[2]), (&json!("HasKey"), &json!({ "Ref": "AWS::NoValue" })));
    let secrets = &template.properties("TaskDefinition")["ContainerDefinitions"][0]["Secrets"]["Fn::If"];
    assert_eq!(secrets[1], json!([{ "Name": "SN17_JUDGE_API_KEY", "ValueFrom": key }]));
    let root = Template::load(ROOT);
    let pattern = root.parameter("JudgeKeySecretArn")["AllowedPattern"].as_str().unwrap();
    assert!(pattern.starts_with("^(arn:aws[a-z-]*:secretsmanager:"), "a key itself does not pass: {pattern}");
}

/// Who may touch what, by the part of the system that only some need.
#[test]
fn secrets_and_calendars_are_for_those_who_need_them() {
    let template = Template::load(ROOT);
    let holders = |action: &str, resource: Value| -> Vec<&str> {
        let names = FUNCTIONS.iter().map(|(function, _)| *function);
        names
            .filter(|function| {
                statements(template.properties(&format!("{function}Role"))).any(|statement| {
                    list(&statement["Action"]).any(|held| held == action)
                        && list(&statement["Resource"]).any(|held| *held == resource)
                })
            })
            .collect()
    };
    let sub = |text: &str| json!({ "Fn::Sub": text });
    let arn = |id: &str| json!({ "Fn::GetAtt": [id, "Arn"] });
    let secret = |id: &str| json!({ "Fn::GetAtt": [id, "Id"] });
    assert_eq!(holders("secretsmanager:GetSecretValue", secret("ApiKeySecret")), ["Gateway"]);
    assert_eq!(holders("secretsmanager:GetSecretValue", secret("AdminKeySecret")), ["Gateway"]);
    assert_eq!(
        holders("secretsmanager:GetSecretValue", json!({ "Ref": "ModerationKeySecretArn" })),
        ["Gateway", "Prompts"]
    );
    assert_eq!(
        holders("secretsmanager:GetSecretValue", json!({ "Ref": "WeightsHotkeySecretArn" })),
        ["Weights"]
    );
    assert_eq!(
        holders("secretsmanager:GetSecretValue", json!({ "Ref": "GeneratorKeysSecretArn" })),
        ["Generator"]
    );
    assert_eq!(
        holders("secretsmanager:GetSecretValue", json!({ "Ref": "PromptKeysSecretArn" })),
        ["Prompts"]
    );
    assert_eq!(holders("sqs:SendMessage", arn("GeneratorsQueue")), ["Dispatch", "Sweeper", "Generator"]);
    assert_eq!(holders("s3:GetObject", sub("${Bucket.Arn}/generators/*")), ["Generator"]);
    assert!(holders("s3:PutObject", sub("${Bucket.Arn}/generator-presets/*")).is_empty());
    assert_eq!(holders("dynamodb:Query", sub("${Table.Arn}/index/due")), ["Sweeper"]);
    assert_eq!(
        holders("dynamodb:PutItem", arn("Table")),
        ["Gateway", "Miner", "Sweeper", "Scorer", "Chain", "Weights", "Generator", "Prompts"]
    );
    // Only operators remove keys, only they and the chain remove miners, and only clients' tasks have quotas.
    // The sweeper deletes only the partitions of tasks in the trash.
    assert_eq!(holders("dynamodb:DeleteItem", arn("Table")), ["Gateway", "Sweeper", "Chain"]);
    assert_eq!(holders("dynamodb:UpdateItem", arn("Table")), ["Gateway"]);
    // The sweeper renews the files of tasks that wait.
    assert_eq!(
        holders("s3:PutObject", sub("${Bucket.Arn}/submissions/*")),
        ["Gateway", "Miner", "Sweeper", "Generator"]
    );
    assert_eq!(holders("s3:PutObject", sub("${Bucket.Arn}/prompts/*")), ["Gateway", "Sweeper", "Prompts"]);
    for images in INPUT_IMAGES {
        assert_eq!(holders("s3:GetObject", sub(images)), ["Miner"]);
    }
    assert_eq!(holders("s3:GetObject", sub("${Bucket.Arn}/kept/*/prompt")), ["Miner", "Scorer"]);
    assert_eq!(holders("s3:GetObject", sub("${Bucket.Arn}/own/*")), ["Sweeper"]);
    assert_eq!(holders("s3:PutObject", sub("${Bucket.Arn}/library/*")), ["Sweeper"]);
    assert_eq!(
        holders("s3:GetObject", sub("${Bucket.Arn}/library/*")),
        ["Miner", "Sweeper", "Scorer", "Prompts"]
    );
    assert_eq!(holders("sqs:ReceiveMessage", arn("TimersQueue")), ["Sweeper"]);
    assert_eq!(holders("sqs:ReceiveMessage", arn("ScoringQueue")), ["Scorer"]);
    assert_eq!(holders("sqs:SendMessage", arn("JudgingQueue")), ["Dispatch", "Sweeper", "Scorer"]);
    assert_eq!(holders("sqs:ReceiveMessage", arn("ClientsScoringQueue")), ["Sweeper", "Scorer"]);
    assert_eq!(holders("sqs:GetQueueAttributes", arn("JudgingQueue")), ["Gateway", "Sweeper", "Scorer"]);
    assert_eq!(holders("sqs:ReceiveMessage", arn("JudgingQueue")), ["Scorer"]);
}

/// What a template allows too widely; exceptions that were met go to `used`.
fn wildcards(template: &Template, used: &mut BTreeSet<(&'static str, &'static str)>) -> Vec<String> {
    let mut faults = Vec::new();
    for (id, resource) in template.resources() {
        let kind = resource["Type"].as_str().unwrap();
        if !kind.starts_with("AWS::IAM::") && !kind.ends_with("Policy") {
            continue;
        }
        // The template's own managed policies are checked here like any other.
        let is_own =
            |policy: &Value| template.of_type("AWS::IAM::ManagedPolicy").any(|(own, _)| policy["Ref"] == own);
        if !list(&resource["Properties"]["ManagedPolicyArns"]).all(is_own) {
            faults.push(format!("{id} has managed policies, which AWS may widen"));
        }
        for statement in
            statements(&resource["Properties"]).filter(|statement| statement["Effect"] == "Allow")
        {
            for forbidden in ["NotAction", "NotResource", "NotPrincipal"] {
                if statement.get(forbidden).is_some() {
                    faults.push(format!("{id} allows by exclusion: {forbidden}"));
                }
            }
            for action in list(&statement["Action"]) {
                let Some(action) = action.as_str().filter(|action| !action.contains(['*', '?'])) else {
                    faults.push(format!("{id} allows the action {action}"));
                    continue;
                };
                for resource in list(&statement["Resource"]) {
                    let text = text_of(resource);
                    if !text.contains(['*', '?']) || is_key_prefix(text) || INPUT_IMAGES.contains(&text) {
                        continue;
                    }
                    match EXCEPTIONS.iter().find(|exception| **exception == (action, text)) {
                        Some(exception) => {
                            used.insert(*exception);
                        }
                        None => faults.push(format!("{id} allows {action} on {text}")),
                    }
                }
            }
        }
    }
    faults
}

fn is_key_prefix(resource: &str) -> bool {
    // The images of tasks are a part of a prefix.
    let resource = resource.strip_suffix("/prompt").unwrap_or(resource);
    let buckets = ["${Bucket.Arn}/", "arn:${AWS::Partition}:s3:::${Bucket}/"];
    let Some(key) = buckets.iter().find_map(|bucket| resource.strip_prefix(bucket)) else { return false };
    CONVERSIONS.contains(&key)
        || key.strip_suffix('*').is_some_and(|prefix| {
            LASTING_PREFIXES.contains(&prefix) || BLOB_PREFIXES.contains(&prefix) || prefix == MESHES_PREFIX
        })
}

/// What a role allows, as pairs of an action and the text of what it may be done to.
fn rights(role: &Value) -> BTreeSet<(String, String)> {
    let pairs = statements(role).flat_map(|statement| {
        assert_eq!(statement["Effect"], "Allow");
        list(&statement["Action"]).flat_map(|action| {
            let action = action.as_str().unwrap().to_owned();
            list(&statement["Resource"]).map(move |resource| (action.clone(), resource.to_string()))
        })
    });
    pairs.collect()
}

fn rights_of(expected: &[(&str, &Value)]) -> BTreeSet<(String, String)> {
    expected.iter().map(|(action, resource)| ((*action).to_owned(), resource.to_string())).collect()
}

/// The statements of a role's policies or of a policy of its own, also where a condition may leave the policy out; those
/// about who may take a role are not meant.
pub(super) fn statements(properties: &Value) -> impl Iterator<Item = &Value> {
    let inline = properties["Policies"].as_array().into_iter().flatten().map(|policy| {
        let policy = policy.get("Fn::If").map_or(policy, |branches| &branches[1]);
        assert!(policy.get("PolicyDocument").is_some(), "a policy of unknown form: {policy}");
        &policy["PolicyDocument"]
    });
    inline.chain([&properties["PolicyDocument"]]).flat_map(|document| list(&document["Statement"]))
}

/// IAM writes a list of one without brackets.
pub(super) fn list(value: &Value) -> impl Iterator<Item = &Value> {
    let values = value.as_array().map_or_else(|| std::slice::from_ref(value), Vec::as_slice);
    values.iter().filter(|value| !value.is_null())
}

/// The text of a resource before anything is put into it; references have none of their own.
pub(super) fn text_of(resource: &Value) -> &str {
    let text = match resource.get("Fn::Sub") {
        Some(Value::Array(arguments)) => arguments.first(),
        Some(text) => Some(text),
        None => Some(resource),
    };
    match text {
        Some(Value::String(text)) => text,
        // `Fn::Split` makes the ARNs of the chosen models, whose ids cannot contain a wildcard.
        Some(Value::Object(reference))
            if ["Ref", "Fn::GetAtt", "Fn::Split"]
                .iter()
                .any(|function| reference.contains_key(*function)) =>
        {
            ""
        }
        other => panic!("a resource of unknown form: {other:?}"),
    }
}
