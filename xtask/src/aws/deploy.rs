//! `cargo xtask aws deploy`: from credentials to a network that has scored a task.
//!
//! It keeps no state of its own. Each step looks at what is there, so a run that was broken off is completed by the next.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::{Args, ValueEnum};
use fs_err as fs;
use serde_json::{Value, json};

use super::account::{Account, Variables};
use super::architecture::Architecture;
use super::build::Part;
use super::parameters::{Parameters, Values, Worker};
use super::progress::Progress;
use super::revision::REVISION;
use super::sam::Change;
use super::sdk::Refusal;
use super::sn17::{Access, Sn17};
use super::stack::Stack;
use super::{build, dev_build, edges, edition, front, hotkey, models, parameters, quotas, revision, sam};
use crate::edge::kind::Edge;
use crate::workspace::Workspace;

pub(super) const STACK: &str = "sn17";
/// Where the sweeper looks for the operator's list of prompts, in the bucket.
const PROMPTS: &str = "own/prompts.txt";
const HOTKEY: &str = "ValidatorHotkey";

/// Which stack is meant. Credentials are found as by AWS's own tools: in the variables, or in the profile `AWS_PROFILE`.
#[derive(Args, Debug)]
pub(crate) struct Target {
    /// The name of the stack.
    #[arg(long, default_value = STACK, value_name = "NAME", value_parser = stack_name)]
    stack: String,
    /// Its region, if not that of `AWS_REGION` or of the profile.
    #[arg(long)]
    region: Option<String>,
}

#[derive(Args, Debug)]
pub(crate) struct DeployArgs {
    #[command(flatten)]
    target: Target,
    /// Parameters of template.yaml. Those that are not named keep the stack's values.
    #[arg(value_name = "NAME=VALUE", value_parser = parameters::pair)]
    parameters: Vec<(String, String)>,
    /// The validator's hotkey for a new stack; without it, one is made.
    #[arg(long, value_name = "ADDRESS|FILE")]
    hotkey: Option<String>,
    /// The network's rules: `default`, `small` (for two to ten miners), `on-demand` or a JSON file.
    #[arg(long, value_name = "NAME|FILE")]
    policy: Option<OsString>,
    /// Your own list of prompts for synthetic tasks and duels, as `sn17 serve --prompts` takes it.
    #[arg(long, value_name = "FILE")]
    prompts: Option<PathBuf>,
    /// Also make the access key of this edge, and the files of its variables; may be given twice.
    #[arg(long = "edge", value_name = "EDGE")]
    edges: Vec<Edge>,
    /// Choose the parameters of concurrency anew, as for a new stack: after the account's quota has been raised.
    #[arg(long)]
    fit_quota: bool,
    /// Which programs are deployed.
    #[arg(long, default_value = "shipped")]
    build: Build,
    /// The bucket that SAM uploads the code to, if not one of its own making.
    #[arg(long, value_name = "NAME")]
    s3_bucket: Option<String>,
    /// Leave out the smoke test, which fails while the registered miners do not work.
    #[arg(long)]
    no_smoke: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Build {
    /// Build them for Lambda.
    Shipped,
    /// Take what `cargo xtask aws build` has made.
    Done,
    /// Take those that `cargo xtask aws up` has built, for an emulator.
    Dev,
}

/// A deployment that has been checked, and of which nothing is built or changed yet.
#[derive(Debug)]
pub(super) struct Plan<'a> {
    workspace: &'a Workspace,
    account: &'a Account,
    stack: &'a str,
    build: Build,
    progress: Progress,
    pub(super) template: Value,
    pub(super) parameters: Parameters,
}

/// `aws deploy`.
pub(super) fn run(workspace: &Workspace, arguments: &DeployArgs) -> anyhow::Result<()> {
    let DeployArgs { target, build, .. } = arguments;
    let (progress, bucket) = (Progress::shown(), arguments.s3_bucket.as_deref());
    let hotkey = arguments.hotkey.as_deref().map(hotkey::address).transpose()?;
    if let Some(file) = &arguments.prompts {
        anyhow::ensure!(file.is_file(), "--prompts {} is no file", file.display());
    }
    let named: Values = arguments.parameters.iter().cloned().collect();
    anyhow::ensure!(
        arguments.policy.is_none() || !named.contains_key("Policy"),
        "give --policy or Policy=…, not both"
    );
    let account = progress
        .during("tools", "SAM CLI, which is installed at its first use", |_| target.open(workspace))?;
    let mut plan = Plan::new(workspace, &account, &target.stack, named, *build, progress)?;
    plan.fit_quotas(arguments.fit_quota)?;
    plan.take_hotkey(hotkey)?;
    if *build == Build::Shipped {
        progress.during("tools", "cargo-lambda and Zig, likewise", |_| plan.install_build_tools())?;
    }
    progress.say("build", "sn17");
    let sn17 = build.sn17(workspace)?;
    let folder = account.secrets_folder(&target.stack)?;
    plan.make_hotkey(&sn17, &folder.join("hotkey"))?;
    if let Some(policy) = &arguments.policy {
        plan.parameters.name("Policy", sn17.policy(policy)?)?;
    }
    let stack = plan.carry_out(&sn17, bucket)?;
    if let Some(file) = &arguments.prompts {
        let list = json!({ "Filename": file, "Bucket": stack.output("BucketName")?, "Key": PROMPTS });
        account.sdk.call("s3", "upload_file", list)?;
        progress.say("prompts", "uploaded; the sweeper checks them within a minute, and logs what it finds");
    }

    let mut lines = Vec::new();
    if !arguments.edges.is_empty() {
        let users = edges::deploy_users(workspace, &account, &stack, bucket, progress)?;
        for edge in &arguments.edges {
            let command = edges::write_files(workspace, &account, (&stack, &users), *edge, &folder)?;
            lines.push(format!("edge     {command}"));
        }
    } else if Stack::find(&account, &edges::stack_name(&stack))?.is_some() {
        lines.push("edge     not updated: add --edge worker or --edge spin".to_owned());
    }
    let url = stack.output("Url")?;
    // An emulator's distribution has a name that no DNS knows.
    let reached = account.emulator.map(|emulator| front::beside(emulator, &url)).transpose()?;
    if reached.is_some() {
        lines.push(
            "note     this address is an emulator's; only `cargo xtask aws up` gives one that can be reached"
                .to_owned(),
        );
    }
    let access = Access {
        url: reached.as_ref().unwrap_or(&url),
        admin_key: &stack.secret(&account, "AdminKeySecret")?,
    };
    let is_tested = !arguments.no_smoke && plan.parameters.worker() != Worker::None;
    let tested = is_tested.then(|| sn17.smoke(access, progress)).transpose();
    if !is_tested {
        progress.say("smoke", if arguments.no_smoke { "left out" } else { "left out, since nothing scores" });
    }
    // Also after a failed test: miners from the chain cannot come before the edge is deployed.
    let key =
        sn17.first_key(access).inspect(|key| println!("{}", welcome(workspace, &sn17, &url, key.as_deref())));
    println!("operator eval \"$(cargo xtask aws env --stack {} --region {})\"", stack.name, account.region);
    for line in lines.into_iter().chain(reminders(&plan.parameters, &url)) {
        println!("{line}");
    }
    tested.with_context(|| {
        format!("{url} is deployed, but its smoke test has failed (docs/runbooks/aws.md; --no-smoke leaves it out)")
    })?;
    key.map(drop)
}

/// What is left for the operator to do.
fn reminders(parameters: &Parameters, url: &str) -> impl Iterator<Item = String> {
    let (domains, target) = (parameters.get("Domains"), url.trim_start_matches("https://"));
    let dns = (!domains.is_empty())
        .then(|| format!("dns      point {domains} to {target}, by CNAME or alias records"));
    let unheard = "warning  no address gets alarms, and there is no budget: deploy with AlarmEmail=ADDRESS";
    dns.into_iter().chain(parameters.get("AlarmEmail").is_empty().then(|| unheard.to_owned()))
}

/// `aws models`.
pub(super) fn upload_models(workspace: &Workspace, target: &Target) -> anyhow::Result<()> {
    let account = target.open(workspace)?;
    let uri = Stack::get(&account, &target.stack)?.output("ModelsUri")?;
    let build = if account.emulator.is_some() { Build::Dev } else { Build::Done };
    let folder = build.sn17(workspace)?.open_models(edition::of_uri(&uri))?;
    models::upload(&account, &folder, &uri, Progress::shown()).map(drop)
}

/// `aws env`. The template allows none of these values a character that a shell reads.
pub(super) fn print_variables(workspace: &Workspace, target: &Target) -> anyhow::Result<()> {
    let account = target.open(workspace)?;
    let stack = Stack::get(&account, &target.stack)?;
    let admin_key = stack.secret(&account, "AdminKeySecret")?;
    let hotkey = stack.parameters.get(HOTKEY).context("the stack is no network of sn17")?;
    println!("export SN17_URL={}", stack.output("Url")?);
    println!("export SN17_VALIDATOR_HOTKEY={hotkey}");
    println!("export SN17_ADMIN_KEY='{}'", admin_key.replace('\'', r"'\''"));
    Ok(())
}

/// The lines with which a client begins.
pub(super) fn welcome(workspace: &Workspace, sn17: &Sn17, url: &str, key: Option<&str>) -> String {
    let sn17 = workspace.relative(&sn17.program).display();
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

impl<'a> Plan<'a> {
    /// Looks at the stack and the parameters.
    pub(super) fn new(
        workspace: &'a Workspace,
        account: &'a Account,
        stack: &'a str,
        mut named: Values,
        build: Build,
        progress: Progress,
    ) -> anyhow::Result<Self> {
        let emulator =
            account.emulator.map(|address| format!(", in the emulator at {address}")).unwrap_or_default();
        progress.say("account", &format!("{} in {}{emulator}", account.id, account.region));
        if build == Build::Dev {
            anyhow::ensure!(
                account.emulator.is_some(),
                "Lambda may not start what `cargo build` makes: leave --build out"
            );
            named.insert("Architecture".to_owned(), Architecture::OF_THIS_MACHINE.to_string());
        }
        let template = account.sdk.template(&workspace.root.join("template.yaml"))?;
        let present = Stack::settle(account, stack, Some(HOTKEY), progress)?;
        progress.say(
            "stack",
            &format!("{stack} will be {}", if present.is_some() { "updated" } else { "created" }),
        );
        let mut parameters =
            Parameters::new(&template, present.map(|stack| stack.parameters).unwrap_or_default(), named)?;
        edition::choose(&mut parameters, || edition::noted(account, stack))?;
        if let Some(warning) = edition::warning(&parameters) {
            progress.say("models", &warning);
        }
        Ok(Self { workspace, account, stack, build, progress, template, parameters })
    }

    pub(super) fn fit_quotas(&mut self, anew: bool) -> anyhow::Result<()> {
        for note in quotas::fit(self.account, &mut self.parameters, anew)? {
            self.progress.say("quotas", &note);
        }
        Ok(())
    }

    /// Takes the address of `--hotkey`. Miners know a validator by its hotkey, so that option replaces none.
    fn take_hotkey(&mut self, given: Option<String>) -> anyhow::Result<()> {
        let Some(given) = given else { return Ok(()) };
        self.parameters.propose(HOTKEY, &given);
        let own = self.parameters.get(HOTKEY);
        anyhow::ensure!(
            own == given,
            "the stack has the hotkey {own}: leave --hotkey out, or replace it with {HOTKEY}={given}"
        );
        Ok(())
    }

    /// Gives a stack without a hotkey the one in `file`, which is made if need be.
    fn make_hotkey(&mut self, sn17: &Sn17, file: &Path) -> anyhow::Result<()> {
        let mut origin = String::new();
        if self.parameters.is_open(HOTKEY) {
            let (address, is_new) = hotkey::own(sn17, file)?;
            self.parameters.propose(HOTKEY, address);
            origin = format!(", {} {}: keep a copy", if is_new { "made in" } else { "from" }, file.display());
        }
        self.progress.say("hotkey", &format!("{}{origin}", self.parameters.get(HOTKEY)));
        Ok(())
    }

    fn install_build_tools(&self) -> anyhow::Result<()> {
        let architecture = self.architecture()?;
        self.parts()
            .iter()
            .try_for_each(|part| build::tools(self.workspace, part.architecture(architecture)).map(drop))
    }

    /// Builds, deploys, and uploads the models.
    pub(super) fn carry_out(&self, sn17: &Sn17, bucket: Option<&str>) -> anyhow::Result<Stack> {
        let Self { account, stack, progress, .. } = *self;
        let temporary = tempfile::tempdir().context("cannot make a temporary folder")?;
        if let Some(policy) = self.parameters.set.get("Policy") {
            // With rules that they cannot read, the functions would not start.
            let file = temporary.path().join("Policy");
            fs::write(&file, policy)?;
            sn17.policy(file.as_os_str()).context("the parameter Policy is not valid")?;
        }
        let secrets = revision::changed_secrets(account, stack, &self.parameters)?;
        let worker = self.parameters.worker();
        let version = edition::needed(&self.parameters);
        let models = (worker == Worker::Lambda).then(|| sn17.open_models(&version)).transpose()?;
        let template = &self.provide_code(temporary.path())?;
        if matches!(worker, Worker::Cpu | Worker::Gpu) {
            self.provide_role_of_ecs();
        }
        let mut parameters = self.parameters.set.clone();
        parameters
            .insert(REVISION.to_owned(), revision::of(template, self.parts(), &self.parameters, &secrets)?);
        sam::deploy(account, Change { stack, template, parameters: &parameters, bucket }, progress)?;
        let stack = Stack::get(account, stack)?;
        if let Some(folder) = models {
            models::upload(account, &folder, &stack.output("ModelsUri")?, progress)?;
        }
        Ok(stack)
    }

    /// The template, with the code where it looks for it.
    fn provide_code(&self, temporary: &Path) -> anyhow::Result<PathBuf> {
        if self.build == Build::Dev {
            return dev_build::lay_out(self.workspace, temporary, self.parts().contains(&Part::Scorer));
        }
        for part in self.parts() {
            if self.build == Build::Shipped {
                self.progress.say(
                    "build",
                    if *part == Part::Scorer { "the scoring function" } else { "the functions" },
                );
                part.build(self.workspace, self.architecture()?)?;
            }
            part.checked(self.workspace, self.architecture()?)?;
        }
        Ok(self.workspace.root.join("template.yaml"))
    }

    /// ECS makes this role with an account's first cluster, and may then fail because the role is not ready yet.
    fn provide_role_of_ecs(&self) {
        let input = json!({ "AWSServiceName": "ecs.amazonaws.com" });
        if let Err(error) = self.account.sdk.call("iam", "create_service_linked_role", input)
            && !Refusal::of(&error).is_some_and(|refusal| refusal.message.contains("has been taken"))
        {
            self.progress.say("account", &format!("ECS is left to make its own role: {error:#}"));
        }
    }

    fn parts(&self) -> &'static [Part] {
        if self.parameters.worker() == Worker::Lambda {
            &[Part::Functions, Part::Scorer]
        } else {
            &[Part::Functions]
        }
    }

    fn architecture(&self) -> anyhow::Result<Architecture> {
        Architecture::from_str(&self.parameters.get("Architecture"), false).map_err(anyhow::Error::msg)
    }
}

impl Build {
    /// The program `sn17`, which is built if need be.
    pub(super) fn sn17(self, workspace: &Workspace) -> anyhow::Result<Sn17> {
        if self == Self::Dev {
            let sn17 = Sn17::of_dev_build(workspace);
            anyhow::ensure!(sn17.program.is_file(), "nothing is built yet: run `cargo xtask aws up` first");
            return Ok(sn17);
        }
        // The README's own build, which an operator is likely to have.
        build::compile(&mut workspace.cargo(&["build", "--profile", "quick", "--package", "sn17-cli"]))?;
        Ok(Sn17 { program: workspace.target.join("quick/sn17") })
    }
}

impl Target {
    fn open(&self, workspace: &Workspace) -> anyhow::Result<Account> {
        let region: Variables =
            self.region.iter().map(|region| ("AWS_REGION".to_owned(), Some(region.clone()))).collect();
        Account::open(workspace, region)
    }
}

/// A name that CloudFormation takes, and that therefore is that of a folder, too.
fn stack_name(text: &str) -> Result<String, &'static str> {
    let is_valid = text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text.chars().all(|any| any.is_ascii_alphanumeric() || any == '-');
    is_valid
        .then(|| text.to_owned())
        .ok_or("a stack's name is a letter, and then letters, digits and hyphens")
}
