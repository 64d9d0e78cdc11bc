//! From the shipped template to a network that runs, and what came of each of its parts.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::Path;
use std::process::Command;

use anyhow::Context;
use fs_err as fs;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sn17_aws_emulator::engine::{self, Engine, KEY, REGION};
use sn17_deploy::account::Account;
use sn17_deploy::parameters::Values;
use sn17_deploy::plan::Plan;
use sn17_deploy::progress::Progress;
use sn17_deploy::sdk;
use sn17_deploy::sn17::Access;
use sn17_deploy::source::Source;
use sn17_deploy::stack::{Stack, resources};
use sn17_deploy::target::STACK;

use super::checkout::{Build, Checkout};
use super::identities::{self, Identities, Named};
use crate::workspace::Workspace;

/// The bucket that code and nested templates are uploaded to. SAM would take seconds to make its own.
pub(crate) const ARTIFACTS: &str = "sn17-artifacts";
/// A well-known development account of Substrate (`//Alice`), whose key everybody has.
const VALIDATOR: &str = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY";
/// What the refusal of large bodies names. Nothing listens there.
const EDGE_URL: &str = "https://edge.sn17.example";
/// Cooldowns that a test can wait for, and deadlines that no test reaches on a slow machine.
/// Every miner is strong, so that who gets a task does not depend on rank.
/// Parallel tests start their miners together, and check exact cooldowns.
/// What a queue's properties repeat (visibility, attempts) keeps its default.
const POLICY: &str = r#"{"miners":{"cooldown_secs":40,"throttle_secs":10,"penalty_secs":40,"strong_miners":256},"tasks":{"organic_route":"both","copies":2,"assignable_secs":1200,"first_result_secs":1,"deadline_secs":1800},"submissions":{"resend_secs":30},"incentives":{"staggered_returns":false}}"#;

/// What is deployed to the engine.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Setup<'a> {
    /// Parameters of template.yaml, such as `Policy`. Without any, the function scores and the built-in judge judges.
    pub(crate) parameters: &'a [(&'a str, &'a str)],
    /// Variables of the engine, which functions inherit.
    pub(crate) engine: &'a [(&'a str, &'a str)],
    pub(crate) progress: Progress,
    pub(crate) build: Build,
    /// Whether links name the address on this machine, and not the distribution.
    pub(crate) has_local_links: bool,
}

impl Setup<'_> {
    /// What the black-box tests need: they take the submissions from the queue themselves.
    pub(crate) const FOR_TESTS: Self = Self {
        parameters: &[("Worker", "none"), ("Policy", POLICY)],
        engine: &[],
        progress: Progress::hidden(),
        build: Build::Dev,
        has_local_links: false,
    };
}

/// What was deployed and where it is: target/aws/outputs.json.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Outputs {
    /// What serves at `url`: the functions, or an edge over the same table and bucket.
    host: String,
    /// Address of the network for clients, miners and operators.
    pub(crate) url: String,
    /// The distribution's host name.
    distribution: String,
    /// Where the engine listens.
    pub(crate) endpoint: String,
    region: String,
    /// Both parts of the account's own key, which may do everything.
    key: String,
    identities: Identities,
    /// The function URLs, by way of the engine's address.
    gateway_url: String,
    miner_url: String,
    /// What the distribution adds to each request for them.
    front_secret: String,
    pub(crate) table: String,
    pub(crate) bucket: String,
    pub(crate) scoring_queue_url: String,
    scoring_dead_letters_url: String,
    timers_queue_url: String,
    judging_queue_url: String,
    /// What API keys are hashed with.
    api_key_secret: String,
    admin_key: String,
    pub(super) validator: String,
    edge_url: String,
    policy: Value,
    /// Who judges duels: `built-in`, `model` or `none`.
    judge: String,
    /// What scores: `Lambda` or `none`.
    pub(super) scoring: String,
    /// Every part of every template.
    parts: Vec<Part>,
}

/// One logical id of a template.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Part {
    /// The logical id, behind that of its stack if it is in a nested one.
    pub(crate) logical_id: String,
    kind: String,
    pub(crate) state: State,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) reason: Option<String>,
}

/// What became of a part.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum State {
    Created,
    /// A condition of the template leaves it out.
    LeftOut,
    Failed,
}

/// Deploys the template as `aws deploy` does, with the programs that were built last.
pub(super) fn deploy(
    workspace: &Workspace,
    endpoint: &str,
    running: Option<&Outputs>,
    setup: Setup<'_>,
) -> anyhow::Result<Outputs> {
    let account = Account::open(engine::variables(endpoint))?;
    account.sdk.call("s3", "create_bucket", json!({ "Bucket": ARTIFACTS }))?;
    // Each execution of the scorer takes more than a gigabyte of this machine, whatever the engine's quota is.
    let named = [("ValidatorHotkey", VALIDATOR), ("EdgeUrl", EDGE_URL), ("ScorerConcurrency", "2")];
    // Held during the deployment, so that no other program takes the address.
    let reserved = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).context("cannot listen on this machine")?;
    let url = running.map_or(format!("http://{}", reserved.local_addr()?), |running| running.url.clone());
    let links = setup.has_local_links.then_some(("PublicUrl", url.as_str()));
    let named = named.iter().chain(&links).filter(|_| running.is_none()).chain(setup.parameters);
    let named: Values = named.map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    let source = Checkout { workspace, build: setup.build };
    let mut plan = Plan::new(&source, &account, STACK, named, setup.progress)?;
    plan.fit_quotas(false)?;
    let stack = plan.carry_out(&Checkout::dev(workspace).sn17(setup.progress)?, Some(ARTIFACTS))?;
    let (parts, identities) =
        (parts(workspace, &account, &plan.template)?, running.map(|running| running.identities.clone()));
    outputs(workspace, (endpoint, url), &account, &stack, parts, identities)
}

/// What became of every logical id of the template and of those nested in it.
fn parts(workspace: &Workspace, account: &Account, template: &Value) -> anyhow::Result<Vec<Part>> {
    let created = resources(account, STACK)?;
    let mut parts = listed("", template, &created);
    for (stack, nested) in nested_templates(template) {
        let template = account.sdk.template(&workspace.root.join(nested))?;
        let prefix = format!("{stack}/");
        let physical = created.get(stack).and_then(|row| row["PhysicalResourceId"].as_str());
        match physical {
            Some(physical) => parts.extend(listed(&prefix, &template, &resources(account, physical)?)),
            None => {
                let of_stack = parts.iter().find(|part| part.logical_id == stack);
                let reason = of_stack.and_then(|part| part.reason.clone());
                let reason = Some(format!("{stack}: {}", reason.unwrap_or_default()));
                let nowhere = listed(&prefix, &template, &BTreeMap::new()).into_iter();
                parts.extend(nowhere.map(|part| Part {
                    state: State::LeftOut,
                    reason: reason.clone(),
                    ..part
                }));
            }
        }
    }
    Ok(parts)
}

/// The nested stacks of a template: logical id and file.
fn nested_templates(template: &Value) -> impl Iterator<Item = (&str, &str)> {
    logical_ids(template)
        .filter_map(|(id, stack)| Some((id.as_str(), stack["Properties"]["TemplateURL"].as_str()?)))
}

fn logical_ids(template: &Value) -> impl Iterator<Item = (&String, &Value)> {
    template["Resources"].as_object().into_iter().flatten()
}

/// The logical ids of one template, with what the stack says of them.
fn listed(prefix: &str, template: &Value, created: &BTreeMap<String, Value>) -> Vec<Part> {
    let part = |(id, resource): (&String, &Value)| {
        let (state, reason) = match created.get(id) {
            Some(row) if is_complete(row) => (State::Created, None),
            Some(row) => (State::Failed, Some(words(row))),
            None => match resource["Condition"].as_str() {
                Some(condition) => (State::LeftOut, Some(format!("the condition {condition} is false"))),
                None => (State::Failed, Some("the stack does not have it".to_owned())),
            },
        };
        let kind = resource["Type"].as_str().unwrap_or_default().to_owned();
        Part { logical_id: format!("{prefix}{id}"), kind, state, reason }
    };
    let mut parts: Vec<Part> = logical_ids(template).map(part).collect();
    // What the transform makes of a function: its URL, versions, permissions, event sources and schedules.
    let is_derived = |id: &String| template["Resources"].get(id).is_none();
    for (id, row) in created.iter().filter(|(id, _)| is_derived(id)) {
        let is_created = is_complete(row);
        parts.push(Part {
            logical_id: format!("{prefix}{id}"),
            kind: row["ResourceType"].as_str().unwrap_or_default().to_owned(),
            state: if is_created { State::Created } else { State::Failed },
            reason: (!is_created).then(|| words(row)),
        });
    }
    parts
}

fn is_complete(row: &Value) -> bool {
    matches!(row["ResourceStatus"].as_str(), Some("CREATE_COMPLETE" | "UPDATE_COMPLETE"))
}

/// What the engine says of a part that it did not create.
fn words(row: &Value) -> String {
    let text = |name: &str| row[name].as_str().unwrap_or_default();
    format!("{} {}", text("ResourceStatus"), text("ResourceStatusReason")).trim_end().to_owned()
}

/// What the stack says of itself.
fn outputs(
    workspace: &Workspace,
    (endpoint, url): (&str, String),
    account: &Account,
    stack: &Stack,
    parts: Vec<Part>,
    identities: Option<Identities>,
) -> anyhow::Result<Outputs> {
    let output = |name: &str| stack.output(name);
    let parameter = |name: &str| stack.parameters.get(name).cloned().unwrap_or_default();
    let function_url = |name: &str| -> anyhow::Result<String> {
        let url = output(name)?;
        let id = url.trim_start_matches("https://").split('.').next().unwrap_or_default();
        Ok(format!("{endpoint}/_aws/lambda-url/{id}"))
    };
    let secret = |logical_id: &str| stack.secret(account, logical_id);
    let front_secret =
        sdk::text(&stack.live(account, "Gateway")?, "/Environment/Variables/SN17_FRONT_SECRET")?;
    let (table, bucket) = (output("TableName")?, output("BucketName")?);
    let (scoring_queue_url, judging_queue_url) = (output("ScoringQueueUrl")?, output("JudgingQueueUrl")?);
    let named = Named {
        table: &table,
        bucket: &bucket,
        scoring_queue_url: &scoring_queue_url,
        judging_queue_url: &judging_queue_url,
    };
    let identities = identities.map_or_else(|| identities::create(workspace, account, named), Ok)?;
    Ok(Outputs {
        host: "lambda".to_owned(),
        url,
        distribution: output("Url")?.trim_start_matches("https://").to_owned(),
        endpoint: endpoint.to_owned(),
        region: REGION.to_owned(),
        key: KEY.to_owned(),
        identities,
        gateway_url: function_url("GatewayFunctionUrl")?,
        miner_url: function_url("MinerFunctionUrl")?,
        front_secret,
        table,
        bucket,
        scoring_queue_url,
        scoring_dead_letters_url: output("ScoringDeadLettersUrl")?,
        timers_queue_url: output("TimersQueueUrl")?,
        judging_queue_url,
        api_key_secret: secret("ApiKeySecret")?,
        admin_key: secret("AdminKeySecret")?,
        validator: parameter("ValidatorHotkey"),
        edge_url: parameter("EdgeUrl"),
        policy: serde_json::from_str(&parameter("Policy")).context("the policy is no JSON")?,
        judge: output("Judge")?,
        scoring: output("Scoring")?,
        parts,
    })
}

impl Outputs {
    /// The same deployment with an edge in front of it.
    pub(crate) fn served_by(&self, host: &str, url: String) -> Self {
        Self { host: host.to_owned(), url, ..self.clone() }
    }

    pub(crate) fn read(file: &Path) -> anyhow::Result<Self> {
        let text = fs::read(file)?;
        // The file has keys, and serde's message may quote a value.
        serde_json::from_slice(&text)
            .map_err(|error| anyhow::anyhow!("cannot understand line {} of {}", error.line(), file.display()))
    }

    pub(crate) fn write(&self, file: &Path) -> anyhow::Result<()> {
        let text = serde_json::to_string_pretty(self)?;
        Ok(fs::write(file, text)?)
    }

    /// An edge's variables. It reads the rest from the table.
    pub(crate) fn edge_variables(&self) -> [(&'static str, String); 8] {
        [
            ("SN17_TABLE", self.table.clone()),
            ("SN17_BUCKET", self.bucket.clone()),
            ("SN17_STACK_URL", self.url.clone()),
            ("SN17_API_KEY_SECRET", self.api_key_secret.clone()),
            ("AWS_REGION", self.region.clone()),
            ("AWS_ENDPOINT_URL", self.endpoint.clone()),
            ("AWS_ACCESS_KEY_ID", self.identities.edge.id.clone()),
            ("AWS_SECRET_ACCESS_KEY", self.identities.edge.secret.clone()),
        ]
    }

    /// Runs the sweeper, which publishes the settings for the edges, without waiting for its schedule.
    pub(crate) fn publish_settings(&self) -> anyhow::Result<()> {
        let account = Account::open(engine::variables(&self.endpoint))?;
        Stack::get(&account, STACK)?.invoke(&account, "Sweeper").map(drop)
    }

    /// The address that the deployment was told of as its edge's.
    pub(crate) fn edge_url(&self) -> String {
        self.edge_url.clone()
    }

    /// Whether the tests can take the submissions from the queue.
    pub(crate) fn is_for_tests(&self) -> bool {
        self.scoring == "none"
    }

    pub(crate) fn access(&self) -> Access<'_> {
        Access { url: &self.url, admin_key: &self.admin_key }
    }

    pub(crate) fn address(&self) -> anyhow::Result<SocketAddr> {
        let address = self.url.trim_start_matches("http://");
        address.parse().with_context(|| format!("{address} is no address"))
    }

    /// The program that passes requests on to the distribution.
    pub(super) fn front(&self, engine: &Engine) -> anyhow::Result<Command> {
        let mut command = Command::new(std::env::current_exe().context("cannot find this program")?);
        command.args(["aws", "front", "--listen", &self.address()?.to_string()]);
        command.args(["--engine", &engine.address.to_string(), "--host", &self.distribution]);
        Ok(command)
    }

    pub(crate) fn not_created(&self) -> impl Iterator<Item = &Part> {
        self.parts.iter().filter(|part| part.state != State::Created)
    }

    /// What went wrong, one part a line.
    pub(super) fn failed(&self) -> Vec<String> {
        self.parts.iter().filter_map(Part::fault).collect()
    }

    /// A line for each part, those that were not created last.
    pub(super) fn table(&self) -> String {
        let mut parts: Vec<&Part> = self.parts.iter().collect();
        parts.sort_by_key(|part| (part.state != State::Created, &part.kind, &part.logical_id));
        let width = parts.iter().map(|part| part.logical_id.len()).max().unwrap_or_default();
        let line = |part: &&Part| {
            let state = match part.state {
                State::Created => "created",
                State::LeftOut => "left out",
                State::Failed => "FAILED",
            };
            let reason = part.reason.as_deref().map(|reason| format!(": {reason}")).unwrap_or_default();
            format!("{:<width$}  {state:<8}  {}{reason}\n", part.logical_id, part.kind)
        };
        let created = self.parts.len() - self.not_created().count();
        let lines: String = parts.iter().map(line).collect();
        format!("{lines}{created} of {} logical ids created", parts.len())
    }
}

impl Part {
    /// What went wrong with it, if anything did.
    fn fault(&self) -> Option<String> {
        let reason = self.reason.as_deref().unwrap_or_default();
        (self.state == State::Failed).then(|| format!("{} ({}): {reason}", self.logical_id, self.kind))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nested_stacks_are_found_with_their_files() {
        let template = json!({ "Resources": {
            "Topic": { "Type": "AWS::SNS::Topic" },
            "Inner": { "Properties": { "TemplateURL": "infra/inner/template.yaml" } },
        } });
        assert_eq!(nested_templates(&template).collect::<Vec<_>>(), [("Inner", "infra/inner/template.yaml")]);
    }

    #[test]
    fn every_logical_id_is_accounted_for() {
        let template = json!({ "Resources": {
            "Table": { "Type": "AWS::DynamoDB::Table" },
            "Worker": { "Type": "AWS::CloudFormation::Stack", "Condition": "HasWorker" },
            "Queue": { "Type": "AWS::SQS::Queue" },
            "Lost": { "Type": "AWS::SNS::Topic" },
        } });
        let created = BTreeMap::from([
            ("Table".to_owned(), json!({ "ResourceStatus": "CREATE_COMPLETE" })),
            (
                "Queue".to_owned(),
                json!({ "ResourceStatus": "CREATE_FAILED", "ResourceStatusReason": "no such thing" }),
            ),
        ]);
        let parts = listed("Inner/", &template, &created);
        let rows: Vec<_> =
            parts.iter().map(|part| (part.logical_id.as_str(), part.state, part.reason.as_deref())).collect();
        assert_eq!(
            rows,
            [
                ("Inner/Lost", State::Failed, Some("the stack does not have it")),
                ("Inner/Queue", State::Failed, Some("CREATE_FAILED no such thing")),
                ("Inner/Table", State::Created, None),
                ("Inner/Worker", State::LeftOut, Some("the condition HasWorker is false")),
            ]
        );
    }

    #[test]
    fn the_policy_is_json() {
        assert!(serde_json::from_str::<Value>(POLICY).unwrap().is_object());
    }
}
