//! The command `deploy`: from credentials to a network that has scored a task.
//!
//! It keeps no state of its own. Each step looks at what is there, so a run that was broken off is completed by the next.

use std::ffi::OsString;
use std::path::PathBuf;

use anyhow::Context;
use clap::Args;
use serde_json::json;

use crate::account::Account;
use crate::edges::Edge;
use crate::parameters::{Parameters, Values, Worker};
use crate::plan::{HOTKEY, Plan};
use crate::progress::Progress;
use crate::sn17::{Access, Sn17};
use crate::source::Source;
use crate::stack::Stack;
use crate::target::Target;
use crate::{edges, edition, emulator_proxy, hotkey, models, parameters};

/// Where the sweeper looks for the operator's list of prompts, in the bucket.
const PROMPTS: &str = "own/prompts.txt";

#[derive(Args, Debug)]
pub struct DeployArgs {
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
    /// The bucket that SAM uploads the code to, if not one of its own making.
    #[arg(long, value_name = "NAME")]
    s3_bucket: Option<String>,
    /// Leave out the smoke test, which fails while the registered miners do not work.
    #[arg(long)]
    no_smoke: bool,
}

/// `aws deploy`.
pub fn run(source: &dyn Source, arguments: &DeployArgs) -> anyhow::Result<()> {
    let target = &arguments.target;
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
    let account =
        progress.during("tools", "SAM CLI, which is installed at its first use", |_| target.open())?;
    let mut plan = Plan::new(source, &account, &target.stack, named, progress)?;
    plan.fit_quotas(arguments.fit_quota)?;
    plan.take_hotkey(hotkey)?;
    let sn17 = source.sn17(progress)?;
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
        let users = edges::deploy_users(source.root(), &account, &stack, bucket, progress)?;
        for edge in &arguments.edges {
            let command = edges::write_files(source.root(), &account, (&stack, &users), *edge, &folder)?;
            lines.push(format!("edge     {command}"));
        }
    } else if Stack::find(&account, &edges::stack_name(&stack))?.is_some() {
        lines.push("edge     not updated: add --edge worker or --edge spin".to_owned());
    }
    let url = stack.output("Url")?;
    // An emulator's distribution has a name that no DNS knows.
    let reached = account.emulator.map(|emulator| emulator_proxy::beside(emulator, &url)).transpose()?;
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
    let key = sn17.first_key(access).inspect(|key| println!("{}", welcome(&sn17, &url, key.as_deref())));
    println!(
        "operator eval \"$({} env --stack {} --region {})\"",
        source.command(),
        stack.name,
        account.region
    );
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
pub fn upload_models(source: &dyn Source, account: &Account, stack: &str) -> anyhow::Result<()> {
    let uri = Stack::get(account, stack)?.output("ModelsUri")?;
    let folder = source.sn17(Progress::shown())?.open_models(edition::of_uri(&uri))?;
    models::upload(account, &folder, &uri, Progress::shown()).map(drop)
}

/// `aws env`. The template allows none of these values a character that a shell reads.
pub fn print_variables(target: &Target) -> anyhow::Result<()> {
    let account = target.open()?;
    let stack = Stack::get(&account, &target.stack)?;
    let admin_key = stack.secret(&account, "AdminKeySecret")?;
    let hotkey = stack.parameters.get(HOTKEY).context("the stack is no network of sn17")?;
    println!("export SN17_URL={}", stack.output("Url")?);
    println!("export SN17_VALIDATOR_HOTKEY={hotkey}");
    println!("export SN17_ADMIN_KEY='{}'", admin_key.replace('\'', r"'\''"));
    Ok(())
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
