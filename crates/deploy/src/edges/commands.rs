//! The commands `edge deploy` and `edge rotate`. Each step checks what exists, so a second run completes an interrupted one.

use std::thread;
use std::time::Duration;

use anyhow::Context;
use clap::{Args, Subcommand};
use serde_json::{Value, json};

use super::files::Files;
use super::keys::{AccessKey, User};
use super::kind::Edge;
use super::readiness;
use super::rotation::{Step, next_step};
use super::users::{deploy_users, stack_name};
use super::wrangler::{Wrangler, require_token};
use crate::account::Account;
use crate::parameters::Values;
use crate::plan::Plan;
use crate::progress::Progress;
use crate::source::Source;
use crate::stack::Stack;
use crate::table_format::{OWN_VERSION, runs_this_release};
use crate::target::Target;

const EDGE_URL: &str = "EdgeUrl";
/// The most shards that an edge accepts (`sn17_aws::settings`).
const SHARDS_MAX: u32 = 128;
/// How long an old key outlives the switch. An upload may take 300 s, and a presigned link is valid for as long.
const DRAIN: Duration = Duration::from_secs(330);

#[derive(Args, Debug)]
pub struct EdgeArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Deploy or update the stack's Cloudflare Worker, and set the stack's `EdgeUrl` parameter. Set the environment
    /// variable `CLOUDFLARE_API_TOKEN` first. Requires Node.js 26 and Cloudflare's paid Workers plan.
    Deploy(DeployArgs),
    /// Replace an edge's AWS access key without an outage. The old key is deleted once the edge uses the new key.
    Rotate(RotateArgs),
}

#[derive(Args, Debug)]
struct DeployArgs {
    #[command(flatten)]
    target: Target,
    /// The Worker's URL, on a domain in your Cloudflare account. The Worker replaces any DNS record of that name
    /// [default: the Worker's current domain, or a `workers.dev` URL].
    #[arg(long, value_parser = origin)]
    url: Option<String>,
    /// The S3 bucket that AWS SAM uploads the Lambda functions' code to [default: a bucket managed by SAM].
    #[arg(long, value_name = "NAME")]
    s3_bucket: Option<String>,
}

#[derive(Args, Debug)]
struct RotateArgs {
    /// The edge whose key is replaced.
    #[arg(default_value = "worker")]
    edge: Edge,
    #[command(flatten)]
    target: Target,
    /// The edge's URL [default: the stack's `EdgeUrl` parameter].
    #[arg(long, value_parser = origin)]
    url: Option<String>,
}

impl EdgeArgs {
    /// Whether the command uploads the Worker, which a clone has to build first.
    pub const fn uploads_worker(&self) -> bool {
        matches!(self.action, Action::Deploy(_))
    }
}

pub fn run(source: &dyn Source, arguments: &EdgeArgs) -> anyhow::Result<()> {
    let progress = Progress::shown();
    let (target, edge) = match &arguments.action {
        Action::Deploy(deploy) => (&deploy.target, Edge::Worker),
        Action::Rotate(rotate) => (&rotate.target, rotate.edge),
    };
    if edge == Edge::Worker {
        require_token()?;
    }
    let account =
        &progress.during("tools", "SAM CLI, which is installed at its first use", |_| target.open())?;
    let (network, folder) = (&Stack::get(account, &target.stack)?, &account.secrets_folder(&target.stack)?);
    let files = Files { root: source.root(), account, network, edge, folder };
    match &arguments.action {
        Action::Deploy(arguments) => deploy(source, files, arguments, progress),
        Action::Rotate(arguments) => rotate(files, arguments.url.as_deref(), progress),
    }
}

fn deploy(
    source: &dyn Source,
    files: Files<'_>,
    arguments: &DeployArgs,
    progress: Progress,
) -> anyhow::Result<()> {
    let Files { root, account, network, .. } = files;
    let bucket = arguments.s3_bucket.as_deref();
    let bundle = files.source().join("build/index.js");
    anyhow::ensure!(
        bundle.is_file(),
        "{} is missing: in a clone, use `cargo xtask aws edge deploy`",
        bundle.display()
    );
    check_stack(account, network, source.command())?;
    let wrangler = install_wrangler(files, progress)?;

    let present = Stack::settle(account, &stack_name(network), Some("Table"), progress)?;
    let table = network.output("TableName")?;
    let present = present.filter(|users| users.parameter("Table") == table);
    let is_update = present.is_some();
    let users = present.map_or_else(|| deploy_users(root, account, network, bucket, progress), Ok)?;
    let user = User::of(account, &users, Edge::Worker)?;
    let key = user.saved_or_new_key(files.saved_key(), &files.secrets())?;
    files.write(&key, arguments.url.as_deref())?;
    progress
        .during("key", "waiting until AWS accepts the access key", |_| key.wait_until_accepted(account))?;

    let reported = progress.during("worker", "uploading", |_| wrangler.deploy())?;
    let url = arguments.url.clone().unwrap_or(reported);
    // Cloudflare keeps secrets across deployments, and a Worker must not hold the admin key.
    wrangler.patch_secrets(&json!({ "SN17_ADMIN_KEY": null }))?;
    if is_update {
        // Only now, because the Worker that was running may have needed rights that this release takes away.
        deploy_users(root, account, network, bucket, progress)?;
    }
    progress.during("worker", &format!("waiting for {url}"), |_| readiness::wait_for(account, &url, &key))?;

    let edge_url = network.parameter(EDGE_URL);
    if edge_url != url && (edge_url.is_empty() || arguments.url.is_some()) {
        let parameters = Values::from([(EDGE_URL.to_owned(), url.clone())]);
        Plan::new(source, account, &network.name, parameters, progress)?
            .carry_out(&source.sn17(progress)?, bucket)?;
        if Stack::find(account, &crate::front::stack_name(&network.name))?.is_some() {
            println!("front    run `{} deploy --front` to redirect miners to the Worker", source.command());
        }
    } else if edge_url != url {
        println!("note     the stack's {EDGE_URL} remains {edge_url}; --url changes it");
    }
    if user.keys()?.len() > 1 {
        println!("note     the Worker's user has a second access key; `edge rotate` deletes it");
    }
    println!("address  {url}");
    Ok(())
}

/// Fails unless the stack runs this release, and publishes settings that an edge can use.
fn check_stack(account: &Account, network: &Stack, command: &str) -> anyhow::Result<()> {
    let shards = network.parameter("Shards");
    anyhow::ensure!(
        shards.parse().is_ok_and(|shards: u32| shards <= SHARDS_MAX),
        "the stack has Shards={shards}, and an edge supports at most {SHARDS_MAX}"
    );
    let table = &network.output("TableName")?;
    if !runs_this_release(account, table)? {
        network.invoke(account, "Sweeper")?;
    }
    anyhow::ensure!(
        runs_this_release(account, table)?,
        "the stack {} does not run sn17 {OWN_VERSION}, and an edge must run its stack's release: run `{command} deploy` first, or \
         use the stack's release",
        network.name
    );
    Ok(())
}

fn install_wrangler(files: Files<'_>, progress: Progress) -> anyhow::Result<Wrangler<'_>> {
    progress.during("tools", "wrangler, which is installed at its first use", |_| Wrangler::new(files))
}

fn rotate(files: Files<'_>, url: Option<&str>, progress: Progress) -> anyhow::Result<()> {
    let Files { account, network, edge, .. } = files;
    let users = Stack::find(account, &stack_name(network))?
        .with_context(|| format!("the stack {} has no edge: deploy one first", network.name))?;
    let url = url.unwrap_or(network.parameter(EDGE_URL));
    anyhow::ensure!(!url.is_empty(), "the stack has no {EDGE_URL}: give the edge's URL with --url");
    let wrangler = (edge == Edge::Worker).then(|| install_wrangler(files, progress)).transpose()?;
    let user = User::of(account, &users, edge)?;
    let in_use =
        readiness::key_in_use(url).inspect_err(|error| progress.say("warning", &format!("{error:#}"))).ok();
    let (keys, saved) = (user.keys()?, files.saved_key());

    let key = match next_step(&keys, saved.as_ref().map(|key| key.id.as_str()), in_use.as_deref())? {
        Step::Finish { old } => return retire(account, &user, url, old, progress),
        Step::Resume => saved.context("no access key is saved")?,
        Step::Create { unused } => create_key(files, &user, unused, progress)?,
    };
    progress.during("key", "waiting until AWS accepts the new key", |_| key.wait_until_accepted(account))?;
    let Some(wrangler) = wrangler else {
        println!("next     restart every Spin instance, then run this command again to delete the old key");
        println!("edge     {}", files.command());
        return Ok(());
    };
    progress.during("worker", "storing the new key", |_| {
        wrangler.patch_secrets(&Value::from_iter(key.variables()))
    })?;
    progress.during("worker", &format!("waiting for {url}"), |_| readiness::wait_for(account, url, &key))?;
    let old = user.keys()?.into_iter().find(|listed| listed.id != key.id);
    old.map_or(Ok(()), |old| retire(account, &user, url, &old.id, progress))
}

fn create_key(
    files: Files<'_>,
    user: &User<'_>,
    unused: Option<&str>,
    progress: Progress,
) -> anyhow::Result<AccessKey> {
    unused.map_or(Ok(()), |id| user.delete_key(id))?;
    let key = user.create_key()?;
    files.replace_key(&key)?;
    progress.say("key", &format!("created {} for {}", key.id, user.name));
    Ok(key)
}

fn retire(
    account: &Account,
    user: &User<'_>,
    url: &str,
    old: &str,
    progress: Progress,
) -> anyhow::Result<()> {
    if account.emulator.is_none() {
        let words = format!("waiting {} s for requests that still use {old}", DRAIN.as_secs());
        progress.during("key", &words, |_| thread::sleep(DRAIN));
    }
    anyhow::ensure!(
        !old.ends_with(&readiness::key_in_use(url)?),
        "the edge uses {old} again, so the key was not deleted: restart every instance, and run this command again"
    );
    user.delete_key(old)?;
    println!("deleted  the old access key {old}");
    Ok(())
}

/// A URL without a path, in the characters that the parameter `EdgeUrl` allows.
fn origin(text: &str) -> Result<String, &'static str> {
    let url = text.trim_end_matches('/');
    let host = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://")).unwrap_or_default();
    let is_host =
        !host.is_empty() && host.chars().all(|any| any.is_ascii_alphanumeric() || ".:-".contains(any));
    is_host.then(|| url.to_owned()).ok_or("expected a URL without a path, such as https://edge.example.org")
}
