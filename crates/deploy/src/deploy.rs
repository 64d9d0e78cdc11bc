//! The command `deploy`: from credentials to a network that has scored a task.
//!
//! It keeps no state on this machine. Each step looks at what is there, so a run that was broken off is completed by the next.

mod dry_run;

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::Args;
use serde_json::json;

use crate::account::Account;
use crate::edges::Edge;
use crate::generators::{GeneratorArgs, Report, Update};
use crate::parameters::{GENERATOR_KEYS, GENERATORS, HOTKEY_SECRET, Parameters, Values};
use crate::plan::{HOTKEY, Plan};
use crate::policy::{self, POLICY, Wishes};
use crate::progress::Progress;
use crate::quotas::FitOptions;
use crate::sn17::{Access, Sn17};
use crate::source::Source;
use crate::stack::{self, Stack};
use crate::target::Target;
use crate::{budget, edges, emulator_proxy, front, hotkey, model_checks, models, parameters, quotas};

/// Where the sweeper looks for the operator's list of prompts, in the bucket.
const PROMPTS: &str = "own/prompts.txt";

#[derive(Args, Debug)]
pub struct DeployCommand {
    #[command(flatten)]
    arguments: DeployArgs,
    /// Show the changes and the estimated monthly cost, and change nothing.
    #[arg(long)]
    dry_run: bool,
}

/// The options that `deploy` shares with `restore`.
#[derive(Args, Debug)]
pub struct DeployArgs {
    #[command(flatten)]
    pub target: Target,
    /// Values for the stack's CloudFormation parameters, which sn17's infra/README.md lists. Omitted parameters keep
    /// their current values.
    #[arg(value_name = "NAME=VALUE", value_parser = parameters::pair)]
    parameters: Vec<(String, String)>,
    /// The validator hotkey for a new stack, as an SS58 address or a hotkey file [default: generate a hotkey].
    #[arg(long, value_name = "ADDRESS|FILE")]
    hotkey: Option<String>,
    /// The network's rules and limits: `on-demand`, `default`, `small` or a JSON file. `on-demand` is for your own
    /// generators. `default` runs a competition, and `small` a competition for two to ten miners. A JSON file overrides
    /// individual settings. Passing a file or omitting this option does not turn an existing on-demand network into a
    /// competition.
    #[arg(long, value_name = "NAME|FILE")]
    policy: Option<OsString>,
    /// Run an open competition, even if the network was previously an on-demand network. The network then creates
    /// synthetic tasks for idle miners, which costs money with hosted (paid) generators.
    #[arg(long)]
    #[arg(hide_short_help = true, help_heading = "Network")]
    competition: bool,
    /// A file of prompts for synthetic tasks and duels, in the same format as for `sn17 serve --prompts`.
    #[arg(long, value_name = "FILE")]
    #[arg(hide_short_help = true, help_heading = "Network")]
    prompts: Option<PathBuf>,
    /// Also create the AWS access key and configuration files needed to serve the network from an edge platform. Use
    /// `worker` for Cloudflare Workers, or `spin` for Spin. May be repeated.
    #[arg(long = "edge", value_name = "EDGE")]
    edges: Vec<Edge>,
    /// Also deploy a server with a static IP address that redirects miners to the network. Unmodified 404-GEN miners
    /// need this server, because they can only connect to an IP address.
    #[arg(long)]
    #[arg(hide_short_help = true, help_heading = "Bittensor")]
    front: bool,
    /// The IDs of two public VPC subnets for the server that --front creates [default: subnets of the default VPC].
    #[arg(long, value_name = "A,B", value_delimiter = ',', requires = "front")]
    #[arg(hide_short_help = true, help_heading = "Bittensor")]
    subnets: Vec<String>,
    /// Publish the miners' weights (reward shares) on the Bittensor chain every hour. This option uploads the
    /// validator's hotkey to AWS Secrets Manager.
    #[arg(long)]
    #[arg(hide_short_help = true, help_heading = "Bittensor")]
    weights: bool,
    /// Recalculate the concurrency limits of the stack's Lambda functions to fit your AWS account's quota. Use this
    /// option after a quota increase.
    #[arg(long)]
    #[arg(hide_short_help = true, help_heading = "Deployment")]
    fit_quota: bool,
    /// The S3 bucket that AWS SAM uploads the Lambda functions' code to [default: a bucket managed by SAM].
    #[arg(long, value_name = "NAME")]
    #[arg(hide_short_help = true, help_heading = "Deployment")]
    s3_bucket: Option<String>,
    /// Skip the smoke test, which runs one task on the network after deploying, and calls each of its models once.
    #[arg(long)]
    #[arg(hide_short_help = true, help_heading = "Deployment")]
    pub no_smoke: bool,
    #[command(flatten)]
    generators: GeneratorArgs,
    /// Checks the generators, but leaves them out of the stack. Their miners would keep a restore from using the stack.
    #[arg(skip)]
    pub defers_generators: bool,
}

/// Stacks that are deployed, and not tested yet.
#[derive(Debug)]
pub struct Deployed {
    pub stack: Stack,
    sn17: Sn17,
    /// Why there is no smoke test.
    untested: Option<&'static str>,
    /// The functions whose models the smoke test calls.
    model_functions: Vec<&'static str>,
    generators: Option<Report>,
    /// What the operator is told in the end.
    lines: Vec<String>,
}

/// `aws deploy`.
pub fn run(source: &dyn Source, command: &DeployCommand) -> anyhow::Result<()> {
    let arguments = &command.arguments;
    let progress = Progress::shown();
    let account = progress
        .during("tools", "SAM CLI, which is installed at its first use", |_| arguments.target.open())?;
    if command.dry_run {
        return dry_run::run(source, &account, arguments, progress);
    }
    arguments.apply(source, &account, Values::new(), progress)?.conclude(&account, progress)
}

impl DeployArgs {
    /// Deploys all stacks. `preset` has parameters that count unless the operator names them.
    pub fn apply(
        &self,
        source: &dyn Source,
        account: &Account,
        mut preset: Values,
        progress: Progress,
    ) -> anyhow::Result<Deployed> {
        let preset_policy = preset.remove(POLICY);
        let (name, bucket) = (&self.target.stack, self.s3_bucket.as_deref());
        let mut plan = Plan::new(source, account, name, self.named(preset)?, progress)?;
        self.check(&mut plan)?;
        let front = self.front.then(|| front::place(account, name, &self.subnets, progress)).transpose()?;
        let (sn17, own_hotkey) = (source.sn17(progress)?, account.secrets_folder(name)?.join("hotkey"));
        if let Some(file) = &self.prompts {
            sn17.check_prompts(file)?;
        }
        let mut generators = self.choose_rules(&mut plan, preset_policy.as_deref(), &sn17)?;
        if self.defers_generators {
            generators = None;
            plan.parameters.set.retain(|name, _| ![GENERATORS, GENERATOR_KEYS].contains(&name.as_str()));
        }
        plan.make_hotkey(&sn17, &own_hotkey)?;
        let hotkey_file =
            self.hotkey.as_deref().map(Path::new).filter(|file| file.is_file()).unwrap_or(&own_hotkey);
        let policy_line = policy::line(&plan.parameters.get(POLICY));
        progress.say("policy", policy_line);
        if self.weights {
            let secret = hotkey::upload(account, name, hotkey_file, &plan.parameters.get(HOTKEY))?;
            plan.parameters.name(HOTKEY_SECRET, secret)?;
        }
        let stack = match &generators {
            Some(generators) => generators.deploy(&mut plan, &sn17, bucket)?,
            None => plan.carry_out(&sn17, bucket)?,
        };
        if let Some(file) = &self.prompts {
            upload_prompts(account, &stack, file, progress)?;
        }
        let mut lines = vec![format!(
            "operator eval \"$({} env --stack {name} --region {})\"",
            source.command(),
            account.region
        )];
        lines.push(format!("policy   {policy_line}"));
        lines.extend(self.deploy_edges(source, account, &stack, progress)?);
        if let Some(place) = front {
            let address = front::deploy(source, account, &stack, place, bucket, progress)?;
            let file = if hotkey_file.is_file() { hotkey_file } else { Path::new("FILE") };
            lines.push(format!(
                "front    {address}:4443; publish it once: sn17-weights --endpoint NODE --netuid {} --hotkey '{}' --send serve-axon --ip {address} --port 4443",
                stack.parameter("Netuid"),
                file.display()
            ));
        }
        lines.push(format!(
            "costs    the caps allow ${:.0} a month for the functions' time, without requests, traffic and containers; `{} pause --hard` stops it",
            budget::ceiling(&plan.template, &plan.parameters, quotas::unreserved(account)?),
            source.command()
        ));
        lines.extend(plan.edge_warning().map(|warning| format!("warning  {warning}")));
        lines.extend(reminders(account, &stack)?);
        let unscored = (!plan.parameters.has_scorers()).then_some("nothing scores");
        let emulated = (account.emulator.is_some() && !plan.parameters.has_scoring_function())
            .then_some("the emulator runs no containers");
        let generators = generators.map(Update::into_report);
        let paid = generators
            .as_ref()
            .is_some_and(Report::has_generators)
            .then_some("a generator would charge for its task");
        let untested = self.no_smoke.then_some("not wanted").or(unscored).or(emulated).or(paid);
        let model_functions =
            if self.no_smoke { Vec::new() } else { model_checks::functions_to_check(&plan.parameters) };
        Ok(Deployed { stack, sn17, untested, model_functions, generators, lines })
    }

    /// Makes the checks that need no program to be built.
    fn check(&self, plan: &mut Plan<'_>) -> anyhow::Result<()> {
        anyhow::ensure!(
            !self.weights || plan.parameters.has_chain(),
            "--weights needs a node of the chain: add Subtensor=URL"
        );
        plan.fit_quotas_with(FitOptions {
            anew: self.fit_quota,
            names_generators: !self.generators.is_empty(),
        })?;
        plan.take_hotkey(self.hotkey.as_deref().map(hotkey::address).transpose()?)
    }

    /// Checks the policy and the generators, and sets their parameters.
    fn choose_rules(
        &self,
        plan: &mut Plan<'_>,
        backup_policy: Option<&str>,
        sn17: &Sn17,
    ) -> anyhow::Result<Option<Update>> {
        let generators = Update::prepare(&self.generators, plan, sn17)?;
        let has_generators = generators.as_ref().is_some_and(Update::has_function);
        self.choose_policy(&mut plan.parameters, backup_policy, has_generators, sn17)?;
        if let Some(generators) = &generators {
            generators.set_parameters(&mut plan.parameters)?;
            // `carry_out` checks the policy too, but only after the keys have been stored.
            plan.check_policy(sn17)?;
        }
        Ok(generators)
    }

    /// Whether the operator has said anything about the policy.
    pub fn names_policy(&self) -> bool {
        self.policy.is_some() || self.competition || self.policy_parameter().is_some()
    }

    /// The value of the last `Policy=…`.
    fn policy_parameter(&self) -> Option<&str> {
        self.parameters.iter().rfind(|(name, _)| name == POLICY).map(|(_, value)| value.as_str())
    }

    fn choose_policy(
        &self,
        parameters: &mut Parameters,
        backup: Option<&str>,
        has_generators: bool,
        sn17: &Sn17,
    ) -> anyhow::Result<()> {
        let present = parameters.before().map(|before| before.get(POLICY));
        let wishes = Wishes {
            option: self.policy.as_deref(),
            parameter: self.policy_parameter(),
            competition: self.competition,
            has_generators,
            backup,
            stack: present.as_deref(),
        };
        let chosen = policy::choose(wishes, |policy, defaults| sn17.policy(policy, defaults))?;
        chosen.map_or(Ok(()), |policy| parameters.name(POLICY, policy))
    }

    fn named(&self, mut preset: Values) -> anyhow::Result<Values> {
        if let Some(file) = &self.prompts {
            anyhow::ensure!(file.is_file(), "--prompts {} is not a file", file.display());
        }
        anyhow::ensure!(
            self.policy.is_none() || self.policy_parameter().is_none(),
            "give --policy or Policy=…, not both"
        );
        preset.retain(|name, _| name != HOTKEY || self.hotkey.is_none());
        preset.extend(self.parameters.iter().cloned());
        Ok(preset)
    }

    fn deploy_edges(
        &self,
        source: &dyn Source,
        account: &Account,
        stack: &Stack,
        progress: Progress,
    ) -> anyhow::Result<Vec<String>> {
        let has_edges = !self.edges.is_empty() || Stack::find(account, &edges::stack_name(stack))?.is_some();
        // The sweeper publishes the settings for the edges, which are not to wait for its next minute.
        if (has_edges || !stack.parameter("ModerationUrl").is_empty())
            && let Err(error) = stack.invoke(account, "Sweeper")
        {
            progress.say("warning", &format!("edges may not have the new settings yet: {error:#}"));
        }
        if self.edges.is_empty() {
            return Ok(Vec::new());
        }
        let users = edges::deploy_users(source.root(), account, stack, self.s3_bucket.as_deref(), progress)?;
        let folder = account.secrets_folder(&stack.name)?;
        let line = |edge: &Edge| {
            Ok(format!(
                "edge     {}",
                edges::write_files(source.root(), account, (stack, &users), *edge, &folder)?
            ))
        };
        self.edges.iter().map(line).collect()
    }
}

impl Deployed {
    /// Runs the smoke test, makes a first API key, and prints what the operator needs.
    pub fn conclude(self, account: &Account, progress: Progress) -> anyhow::Result<()> {
        let Self { stack, sn17, untested, model_functions, generators, lines } = self;
        let url = stack.output("Url")?;
        // An emulator's distribution has a name that no DNS knows.
        let reached = account.emulator.map(|emulator| emulator_proxy::beside(emulator, &url)).transpose()?;
        let access = Access {
            url: reached.as_ref().unwrap_or(&url),
            admin_key: &stack.secret(account, "AdminKeySecret")?,
        };
        let gateway = json!({ "FunctionName": stack.physical_id(account, "Gateway")? });
        let is_stopped = account.sdk.call("lambda", "get_function_concurrency", gateway)?["ReservedConcurrentExecutions"]
            == 0;
        let untested =
            is_stopped.then_some("the network is paused").or(untested).or_else(|| sn17.obstacle(access));
        untested.inspect(|reason| progress.say("smoke", &format!("skipped: {reason}")));
        let tested = untested.is_none().then(|| sn17.smoke(access, progress)).transpose();
        let tested = if is_stopped {
            tested
        } else {
            let called = model_checks::call_each_model(account, &stack, &model_functions, progress);
            tested.and(called.map(Some))
        };
        // Also after a failed test: miners from the chain cannot come before the edge is deployed.
        let key = if is_stopped { Ok(None) } else { sn17.first_key(access) };
        let key = key.inspect(|key| println!("{}", welcome(&sn17, &url, key.as_deref())));
        println!("{}", lines.join("\n"));
        if let Some(generators) = generators.filter(|_| !is_stopped) {
            let started = generators.start((account, &stack), &sn17, access, progress);
            for line in started.context("the stack is deployed, but its generators' states are unknown")? {
                println!("{line}");
            }
        }
        tested.with_context(|| {
            format!(
                "{url} is deployed, but its smoke test has failed (docs/runbooks/aws.md; --no-smoke skips it)"
            )
        })?;
        key.map(drop)
    }
}

pub fn upload_prompts(
    account: &Account,
    stack: &Stack,
    file: &Path,
    progress: Progress,
) -> anyhow::Result<()> {
    let list = json!({ "Filename": file, "Bucket": stack.output("BucketName")?, "Key": PROMPTS });
    account.sdk.call("s3", "upload_file", list)?;
    progress.say("prompts", "uploaded; the sweeper checks them within a minute, and logs what it finds");
    Ok(())
}

/// What is left for the operator to do.
fn reminders(account: &Account, stack: &Stack) -> anyhow::Result<Vec<String>> {
    let (domains, url, resources) =
        (stack.parameter("Domains"), stack.output("Url")?, stack::resources(account, &stack.name)?);
    let topic = json!({ "TopicArn": stack.output("AlarmTopicArn")? });
    let subscriptions = account.sdk.call("sns", "list_subscriptions_by_topic", topic).unwrap_or_default();
    let is_confirmed =
        |row: &serde_json::Value| row["SubscriptionArn"].as_str().is_some_and(|arn| arn.starts_with("arn:"));
    let (is_heard, email) =
        (crate::sdk::rows(&subscriptions["Subscriptions"]).any(is_confirmed), stack.parameter("AlarmEmail"));
    let all = [
        (
            !domains.is_empty(),
            &*format!(
                "dns      point {domains} to {}, by CNAME or alias records",
                url.trim_start_matches("https://")
            ),
        ),
        (
            !is_heard && email.is_empty(),
            "warning  nobody gets alarms, and there is no budget: deploy with AlarmEmail=ADDRESS",
        ),
        (
            !is_heard && !email.is_empty(),
            &format!("warning  nobody gets alarms until {email} confirms AWS's email"),
        ),
        (
            resources.contains_key("Chain") && !resources.contains_key("Weights"),
            "warning  this stack sets no weights: add --weights, unless another machine does",
        ),
        (
            account.emulator.is_some(),
            "note     this is an emulator's URL; only `cargo xtask aws up` gives one that can be reached",
        ),
    ]
    .map(|(applies, line)| applies.then(|| line.to_owned()));
    Ok(all.into_iter().flatten().collect())
}

/// `aws models`.
pub fn upload_models(source: &dyn Source, account: &Account, stack: &str) -> anyhow::Result<()> {
    let uri = models::uri(&Stack::get(account, stack)?)?;
    let folder = source.sn17(Progress::shown())?.open_models()?;
    models::upload(account, &folder, &uri, Progress::shown()).map(drop)
}

/// `aws env`. The template allows none of these values a character that a shell reads.
pub fn print_variables(target: &Target) -> anyhow::Result<()> {
    let account = target.open()?;
    let stack = Stack::get(&account, &target.stack)?;
    let admin_key = stack.secret(&account, "AdminKeySecret")?;
    let hotkey = stack.parameters.get(HOTKEY).context("the stack is not an sn17 network")?;
    print!("{}", variables(Access { url: &stack.output("Url")?, admin_key: &admin_key }, hotkey));
    Ok(())
}

/// The lines that tell a shell how an operator reaches a network.
pub fn variables(Access { url, admin_key }: Access<'_>, hotkey: &str) -> String {
    let admin_key = admin_key.replace('\'', r"'\''");
    format!(
        "export SN17_URL={url}\nexport SN17_VALIDATOR_HOTKEY={hotkey}\nexport SN17_ADMIN_KEY='{admin_key}'\n"
    )
}

/// The lines with which a client begins.
pub fn welcome(sn17: &Sn17, url: &str, key: Option<&str>) -> String {
    let here = std::env::current_dir().unwrap_or_default();
    let relative = sn17.program.strip_prefix(here).ok().filter(|path| path.components().count() > 1);
    let sn17 = relative.unwrap_or(&sn17.program).display();
    match key {
        Some(key) => format!(
            "address  {url}\nkey      {key} (shown once)\nclient   {sn17} login --url {url} --key {key}"
        ),
        None => format!(
            "address  {url}\nkey      made before; an operator makes another with `{sn17} keys add --url {url} --owner \
             NAME`\nclient   {sn17} login --url {url}"
        ),
    }
}
