//! Who the programs outside Lambda are to AWS. Each is a user who may do what the program's template lets it do, and
//! nothing else, so that a permission that is missing there is missed in the tests.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use sn17_aws_emulator::engine::REGION;
use sn17_deploy::account::Account;
use sn17_deploy::progress::Progress;
use sn17_deploy::sdk;
use sn17_deploy::stack::Stack;

use crate::workspace::Workspace;

const STACK: &str = "sn17-identities";
/// The engine's account where the key names none.
const ACCOUNT: &str = "000000000000";

/// The access keys of the programs outside Lambda.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Identities {
    pub(super) scorer: AccessKey,
    pub(super) duelist: AccessKey,
    pub(super) edge: AccessKey,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct AccessKey {
    pub(super) id: String,
    pub(super) secret: String,
}

/// What the policies name.
#[derive(Clone, Copy, Debug)]
pub(super) struct Named<'a> {
    pub(super) table: &'a str,
    pub(super) bucket: &'a str,
    pub(super) scoring_queue_url: &'a str,
    pub(super) judging_queue_url: &'a str,
}

/// Makes the users and their keys.
pub(super) fn create(
    workspace: &Workspace,
    account: &Account,
    named: Named<'_>,
) -> anyhow::Result<Identities> {
    let read =
        |name: &str| account.sdk.template(&workspace.root.join("infra").join(name).join("template.yaml"));
    let (scorer, duelist, edge) = (read("gpu")?, read("judge")?, read("edge")?);
    let edge_policy = &edge["Resources"]["EdgePolicy"]["Properties"]["PolicyDocument"];
    let users = [
        ("scorer", policies(&scorer, "TaskRole")?),
        ("duelist", policies(&duelist, "TaskRole")?),
        ("edge", json!([{ "PolicyName": "edge", "PolicyDocument": edge_policy }])),
    ];
    let parameters = named.parameters();
    let values =
        parameters.iter().map(|(name, value)| json!({ "ParameterKey": name, "ParameterValue": value }));
    let stack = json!({
        "StackName": STACK,
        "TemplateBody": template(&parameters, &users).to_string(),
        "Parameters": Value::from_iter(values),
        "Capabilities": ["CAPABILITY_NAMED_IAM"],
    });
    account.sdk.call("cloudformation", "create_stack", stack)?;
    let made = Stack::settle(account, STACK, None, Progress::hidden())?;
    anyhow::ensure!(made.is_some(), "the emulator cannot make the users of {STACK}");
    let access_key = |user: &str| -> anyhow::Result<AccessKey> {
        let made = account.sdk.call("iam", "create_access_key", json!({ "UserName": user }))?;
        Ok(AccessKey {
            id: sdk::text(&made, "/AccessKey/AccessKeyId")?,
            secret: sdk::text(&made, "/AccessKey/SecretAccessKey")?,
        })
    };
    Ok(Identities {
        scorer: access_key("scorer")?,
        duelist: access_key("duelist")?,
        edge: access_key("edge")?,
    })
}

impl Named<'_> {
    /// The values of the parameters that the templates' policies refer to.
    fn parameters(self) -> [(&'static str, String); 5] {
        let queue = |url: &str| {
            let name = url.rsplit('/').next().unwrap_or_default();
            format!("arn:aws:sqs:{REGION}:{ACCOUNT}:{name}")
        };
        [
            ("Table", self.table.to_owned()),
            ("TableArn", format!("arn:aws:dynamodb:{REGION}:{ACCOUNT}:table/{}", self.table)),
            ("Bucket", self.bucket.to_owned()),
            ("ScoringQueueArn", queue(self.scoring_queue_url)),
            ("JudgingQueueArn", queue(self.judging_queue_url)),
        ]
    }
}

/// The policies of a role, as its template has them.
fn policies(template: &Value, holder: &str) -> anyhow::Result<Value> {
    let policies = &template["Resources"][holder]["Properties"]["Policies"];
    anyhow::ensure!(policies.is_array(), "the template gives {holder} no policies");
    Ok(policies.clone())
}

/// A template of users with these policies.
fn template(parameters: &[(&str, String)], users: &[(&str, Value)]) -> Value {
    let parameters = parameters.iter().map(|(name, _)| ((*name).to_owned(), json!({ "Type": "String" })));
    let users = users.iter().map(|(name, policies)| {
        let properties = json!({ "UserName": name, "Policies": policies });
        // Logical ids are letters and digits; names are in lower case here.
        (format!("User{name}"), json!({ "Type": "AWS::IAM::User", "Properties": properties }))
    });
    json!({
        "AWSTemplateFormatVersion": "2010-09-09",
        "Parameters": Map::from_iter(parameters),
        "Resources": Map::from_iter(users),
    })
}
