//! Who the programs outside Lambda are to AWS. Each is a user who may do what the program's template lets it do, and
//! nothing else, so that a permission that is missing there is missed in the tests.

use std::path::Path;

use anyhow::Context;
use fs_err as fs;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::deployment;
use super::engine::{Engine, REGION};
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
    engine: &Engine,
    folder: &Path,
    named: Named<'_>,
) -> anyhow::Result<Identities> {
    // Those of the nested stacks have just been packaged with the network's.
    let scorer = deployment::packaged_before(folder, "infra/gpu/template.yaml")?;
    let duelist = deployment::packaged_before(folder, "infra/judge/template.yaml")?;
    let edge = deployment::package(workspace, engine, folder, "infra/edge/template.yaml")?;
    let users = [
        ("scorer", policies(&scorer, "TaskRole")?),
        ("duelist", policies(&duelist, "TaskRole")?),
        ("edge", policies(&edge, "Edges")?),
    ];
    let parameters = named.parameters();
    let file = folder.join("identities.json");
    fs::write(&file, template(&parameters, &users).to_string())?;
    let values: Vec<String> = parameters.iter().map(|(name, value)| format!("{name}={value}")).collect();
    engine.deploy(&workspace.root, STACK, &file, &values)?;
    let access_key = |user: &str| -> anyhow::Result<AccessKey> {
        let made = engine.aws_json(&workspace.root, &["iam", "create-access-key", "--user-name", user])?;
        let part = |name: &str| made["AccessKey"][name].as_str().map(str::to_owned);
        let whole = part("AccessKeyId").zip(part("SecretAccessKey"));
        let (id, secret) = whole.with_context(|| format!("the engine makes no access key for {user}"))?;
        Ok(AccessKey { id, secret })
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

/// The policies of a role or a group, as its template has them.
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
