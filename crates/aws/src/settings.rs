//! The settings that a function or worker reads from its environment, checked before it takes its first request.
//!
//! | variable | read by | meaning |
//! | --- | --- | --- |
//! | `SN17_TABLE` | all | name of the table |
//! | `SN17_BUCKET` | all but dispatch | name of the bucket |
//! | `SN17_SCORING_QUEUE_URL` | all but edge, duelist and chain | the queue of submissions to score |
//! | `SN17_SCORING_DEAD_LETTERS_URL` | gateway, sweeper | its dead letters |
//! | `SN17_TIMERS_QUEUE_URL` | dispatch, sweeper | the queue of tasks to look at later |
//! | `SN17_JUDGING_QUEUE_URL` | gateway, dispatch, sweeper, duelist, scorer | the queue of results to compare; a gateway only counts them, and a scorer needs it only if it judges |
//! | `SN17_SHARDS` | all but dispatch | number of shards of the indexes, 1 to 1024 (edge: 1 to 128), 4 unless set |
//! | `SN17_POLICY` | all but dispatch | the policy as JSON or by its name, `{}` unless set |
//! | `SN17_REFUSED_WORDS` | gateway, miner, sweeper, edge | optional: words and phrases that no prompt may have, separated by commas or line ends |
//! | `SN17_JUDGE_URL` | all but dispatch and edge | optional: URL of the judge; sets the policy's `judge.enabled` |
//! | `SN17_JUDGE` | all but dispatch and duelist | optional: `built-in`, `model` or `none`; the first two set `judge.enabled`; `model` unless set if there is a URL |
//! | `SN17_WAITING_MINERS` | miner | optional: how many miners may wait for their verdicts at once; 0 for any number |
//! | `SN17_VALIDATOR_HOTKEY` | all but dispatch | ss58 address that miners address and sign for |
//! | `SN17_API_KEY_SECRET_ID`, `SN17_ADMIN_KEY_SECRET_ID` | gateway | where Secrets Manager keeps the two secrets |
//! | `SN17_EDGE_URL` | gateway, miner, edge | optional: the edge that takes bodies above Lambda's 6 MiB; for an edge itself, the address that validators are told, unless requests name it |
//! | `SN17_PUBLIC_URL` | gateway, sweeper, edge | optional: what links begin with; unless set, an edge's `SN17_EDGE_URL`, or else the address that each client has used |
//! | `SN17_STACK_URL` | edge | the stack's URL, to which an edge forwards what it cannot serve |
//! | `SN17_NETWORK_NAME`, `SN17_CONTACT` | gateway, sweeper, edge | optional: the name that pages show, and whom visitors ask for an API key |
//! | `SN17_FRONT_SECRET` | gateway, miner | optional: secret of the distribution; requests without it are refused |
//! | `SN17_STAGE` | gateway, miner, chain, edge | name of this deployment in metrics, `local` unless set |
//! | `SN17_API_KEY_SECRET` | edge | the secret that API keys are hashed with, at least 32 characters |
//! | `AWS_REGION` | edge | where the table and the bucket are |
//! | `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` | edge | its credentials |
//! | `AWS_SESSION_TOKEN` | edge | optional: comes with short-lived credentials |
//! | `AWS_ENDPOINT_URL` | edge | optional: a local engine instead of AWS |
//!
//! An edge takes the hotkey, shards, policy, refused words and judge from the table: see [`crate::stack_settings`].
//!
//! A blank variable counts as unset, since a template cannot leave one out. Blanks and quotes around a value are left out,
//! see [`cleaned`]. For the other roles the SDK reads its own variables, such as `AWS_REGION` and `AWS_ENDPOINT_URL`.

mod access;
mod parse;
mod variables;

use std::fmt;
use std::num::NonZero;

use secrecy::SecretString;
use sn17_app::{App, Host, KeySecret, NetworkInfo, Ports, PromptBook, PromptCheck, PublicUrl};
use sn17_core::Hotkey;
use sn17_core::policy::Policy;
use sn17_wire::prompt::RefusedWords;

use crate::queue_urls::QueueUrls;
use parse::{
    bucket_name, count, edge_shards, judge, policy, queue_url, refused_words, secret_id, shards, stage,
    table_name, url, validator,
};

use access::secret;
pub use access::{Access, key_secret, key_secret_text};
pub use parse::cleaned;
pub use variables::{Role, Variable};

/// Default number of shards of the open queues and of the due calendar.
const SHARDS_DEFAULT: u16 = 4;
/// Default name of a deployment in metrics.
const STAGE_DEFAULT: &str = "local";
/// Minimum length of a secret in characters.
pub(crate) const SECRET_CHARS_MIN: usize = 32;

#[derive(Clone, Debug)]
pub struct Settings {
    /// The role that it is for.
    pub role: Role,
    pub table: String,
    /// The queues that the role may use.
    pub queues: QueueUrls,
    /// What the use cases need; none for dispatch.
    pub network: Option<Deployment>,
    /// Where the secrets are stored; only for the gateway.
    pub secrets: Option<SecretIds>,
    /// The host that takes larger bodies than Lambda does.
    pub edge_url: Option<String>,
    /// What links begin with, if not with the address that each client has used.
    pub public_url: Option<PublicUrl>,
    /// Where an edge forwards the requests that it cannot serve.
    pub stack_url: Option<PublicUrl>,
    /// What pages say about the network.
    pub info: NetworkInfo,
    /// The secret that the distribution adds to each request.
    pub front_secret: Option<SecretString>,
    /// How AWS is reached, and the secrets themselves; only for an edge.
    pub access: Option<Access>,
    /// The name of this deployment in metrics.
    pub stage: String,
}

/// What every role that runs use cases knows about the network.
#[derive(Clone, Debug, PartialEq)]
pub struct Deployment {
    pub bucket: String,
    /// Shards of the open queues and of the due calendar, 1 to 1024.
    pub shards: u16,
    /// The validated policy. The judge is enabled if the policy says so, or if there is one.
    pub policy: Policy,
    pub judge: JudgeChoice,
    /// How many miners may wait for their verdicts at once, in all instances together; any number if none.
    pub waiting_miners: Option<NonZero<u32>>,
    /// What no prompt may have; nothing for roles that neither take prompts nor make them up.
    pub refused_words: RefusedWords,
    /// The hotkey that miners address and sign for.
    pub validator: Hotkey,
}

/// Who compares results.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JudgeChoice {
    /// The networks that score.
    BuiltIn,
    /// A vision model.
    Model,
    None,
}

impl Deployment {
    /// The use cases of this network, on any host of a deployment.
    pub fn app(&self, ports: Ports, host: Host, key_secret: KeySecret) -> App {
        App::new(ports, host, self.policy, self.validator, key_secret, PromptBook::default())
            .with_prompt_set()
            .with_generated_images()
            .with_worker_notes()
            .with_vision_judge(self.judge == JudgeChoice::Model)
            .with_built_in_judge(self.judge == JudgeChoice::BuiltIn)
            .with_switches()
            .with_slowdown()
            .with_counting(sn17_app::Counting::Immediate)
            .with_staggering()
            .with_prompt_check(PromptCheck::new(self.refused_words.clone()))
            .with_gateways_in_ledger()
            .with_waiting_miners(self.waiting_miners)
    }
}

/// Where Secrets Manager keeps the secrets: names or ARNs, not the secrets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SecretIds {
    /// The secret that API keys are hashed with.
    pub api_key: String,
    pub admin_key: String,
}

/// Everything that is wrong with an environment.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct SettingsError(
    /// One fault a line, each naming its variable.
    pub Vec<String>,
);

impl fmt::Display for SettingsError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "cannot use the environment: {}", self.0.join("; "))
    }
}

impl Settings {
    /// Reads the environment of this process.
    ///
    /// # Errors
    /// Lists every fault at once.
    #[cfg(not(target_family = "wasm"))]
    pub fn from_env(role: Role) -> Result<Self, SettingsError> {
        Self::from_lookup(role, |name| std::env::var(name).ok())
    }

    /// Reads the variables of `role` with `lookup`, and no others.
    ///
    /// # Errors
    /// Lists every fault at once.
    pub fn from_lookup(role: Role, lookup: impl Fn(&str) -> Option<String>) -> Result<Self, SettingsError> {
        let mut reader = Reader { role, lookup, faults: Vec::new() };
        let table = reader.required(Variable::Table, table_name);
        let judge = reader.judge();
        let queues = QueueUrls {
            scoring: reader.if_read(Variable::ScoringQueueUrl, queue_url).unwrap_or_default(),
            scoring_dead_letters: reader.if_read(Variable::ScoringDeadLettersUrl, queue_url),
            timers: reader.if_read(Variable::TimersQueueUrl, queue_url),
            timers_dead_letters: None,
            judging: if role == Role::Gateway || (role == Role::Scorer && judge != JudgeChoice::BuiltIn) {
                reader.optional(Variable::JudgingQueueUrl, queue_url)
            } else {
                reader.if_read(Variable::JudgingQueueUrl, queue_url)
            },
            judging_dead_letters: None,
        };
        let shards = if role == Role::Edge { edge_shards } else { shards };
        let network = role.variables().contains(&Variable::Bucket).then(|| {
            let bucket = reader.required(Variable::Bucket, bucket_name);
            let shards = reader.optional(Variable::Shards, shards).unwrap_or(SHARDS_DEFAULT);
            let policy = reader.policy(judge);
            Deployment {
                bucket,
                shards,
                policy,
                judge,
                waiting_miners: reader.optional(Variable::WaitingMiners, count).and_then(NonZero::new),
                refused_words: reader.optional(Variable::RefusedWords, refused_words).unwrap_or_default(),
                validator: reader.required_or(Variable::ValidatorHotkey, validator, Hotkey([0; 32])),
            }
        });
        let secrets = role.variables().contains(&Variable::ApiKeySecretId).then(|| SecretIds {
            api_key: reader.required(Variable::ApiKeySecretId, secret_id),
            admin_key: reader.required(Variable::AdminKeySecretId, secret_id),
        });
        let edge_url = reader.optional(Variable::EdgeUrl, url);
        // Only for an edge is that its own address.
        let own_url = edge_url.as_deref().filter(|_| role == Role::Edge).and_then(PublicUrl::of_url);
        let public_url = reader.optional(Variable::PublicUrl, str::parse).or(own_url);
        let stack_url = reader.optional(Variable::StackUrl, str::parse);
        let info = NetworkInfo {
            name: reader.optional(Variable::NetworkName, NetworkInfo::read_name),
            contact: reader.optional(Variable::Contact, NetworkInfo::read_contact),
        };
        let front_secret = reader.optional(Variable::FrontSecret, secret);
        let access = role.variables().contains(&Variable::Region).then(|| reader.access());
        let stage = reader.optional(Variable::Stage, stage).unwrap_or_else(|| STAGE_DEFAULT.to_owned());
        if !reader.faults.is_empty() {
            return Err(SettingsError(reader.faults));
        }
        Ok(Self {
            role,
            table,
            queues,
            network,
            secrets,
            edge_url,
            public_url,
            stack_url,
            info,
            front_secret,
            access,
            stage,
        })
    }

    /// What the use cases need.
    ///
    /// # Errors
    /// For dispatch, which runs none.
    pub fn deployment(&self) -> Result<&Deployment, SettingsError> {
        let missing = || SettingsError(vec![format!("{:?} runs no use cases", self.role)]);
        self.network.as_ref().ok_or_else(missing)
    }

    /// How AWS is reached, and the secrets themselves.
    ///
    /// # Errors
    /// For every role but an edge.
    pub fn access(&self) -> Result<&Access, SettingsError> {
        let missing = || SettingsError(vec![format!("{:?} has the SDK's own configuration", self.role)]);
        self.access.as_ref().ok_or_else(missing)
    }

    /// Where the secrets are stored.
    ///
    /// # Errors
    /// For every role but the gateway.
    pub fn secrets(&self) -> Result<&SecretIds, SettingsError> {
        let missing = || SettingsError(vec![format!("{:?} has no secrets", self.role)]);
        self.secrets.as_ref().ok_or_else(missing)
    }
}

/// Reads the table's name and the credentials, with which an edge fetches its other settings.
///
/// # Errors
/// Lists every invalid or missing variable that the stack cannot supply.
pub fn edge_access(lookup: impl Fn(&str) -> Option<String>) -> Result<(String, Access), SettingsError> {
    let mut reader = Reader { role: Role::Edge, lookup, faults: Vec::new() };
    let table = reader.required(Variable::Table, table_name);
    reader.required(Variable::Bucket, bucket_name);
    let access = reader.access();
    reader.required(Variable::StackUrl, url);
    if reader.faults.is_empty() { Ok((table, access)) } else { Err(SettingsError(reader.faults)) }
}

/// Reads variables one by one and collects all faults.
struct Reader<F> {
    role: Role,
    lookup: F,
    faults: Vec<String>,
}

/// Parses the text of a variable.
type Parse<T> = fn(&str) -> Result<T, String>;

impl<F: Fn(&str) -> Option<String>> Reader<F> {
    /// Reads a variable that must be set. For a missing or invalid one it returns a placeholder, which is never used,
    /// since any fault ends in an error.
    fn required(&mut self, variable: Variable, parse: Parse<String>) -> String {
        self.required_or(variable, parse, String::new())
    }

    fn required_or<T>(&mut self, variable: Variable, parse: Parse<T>, stand_in: T) -> T {
        let faults_before = self.faults.len();
        let value = self.optional(variable, parse);
        if value.is_none() && self.faults.len() == faults_before {
            self.faults.push(format!("{} is not set", variable.name()));
        }
        value.unwrap_or(stand_in)
    }

    /// The judge that is named, or else the model whose URL is set.
    fn judge(&mut self) -> JudgeChoice {
        let has_url = self.optional(Variable::JudgeUrl, url).is_some();
        let named = self.optional(Variable::Judge, judge);
        named.unwrap_or(if has_url { JudgeChoice::Model } else { JudgeChoice::None })
    }

    /// The policy. Naming a judge also enables it, so that nobody has to configure it twice.
    fn policy(&mut self, judge: JudgeChoice) -> Policy {
        let mut rules = self.optional(Variable::Policy, policy).unwrap_or_default();
        rules.judge.enabled |= judge != JudgeChoice::None;
        rules
    }

    /// A variable that must be set for the roles that read it.
    fn if_read(&mut self, variable: Variable, parse: Parse<String>) -> Option<String> {
        self.role.variables().contains(&variable).then(|| self.required(variable, parse))
    }

    fn optional<T>(&mut self, variable: Variable, parse: Parse<T>) -> Option<T> {
        if !self.role.variables().contains(&variable) {
            return None;
        }
        let text = (self.lookup)(variable.name()).and_then(cleaned)?;
        match parse(&text) {
            Ok(value) => Some(value),
            Err(fault) => {
                self.faults.push(format!("{} {fault}", variable.name()));
                None
            }
        }
    }
}

#[cfg(test)]
mod tests;
