//! `aws up` and `aws env --local`: an emulated network to work against.

use std::ffi::OsString;
use std::path::PathBuf;

use anyhow::Context;
use clap::Args;
use sn17_aws_emulator::engine;
use sn17_deploy::account::Account;
use sn17_deploy::plan::HOTKEY;
use sn17_deploy::policy::{self, POLICY, Wishes};
use sn17_deploy::progress::Progress;
use sn17_deploy::sn17::{Access, Sn17};
use sn17_deploy::source::Source;
use sn17_deploy::stack::Stack;
use sn17_deploy::target::{STACK, Target};
use sn17_deploy::{deploy, parameters};

use super::checkout::Checkout;
use super::deployment::{Outputs, Setup};
use super::dev_build;
use super::local::Local;
use crate::workspace::Workspace;

#[derive(Args, Debug)]
pub(crate) struct UpArgs {
    /// Deploy what the black-box tests need: nothing that scores, and rules with short cooldowns.
    #[arg(long)]
    for_tests: bool,
    /// The policy: `default`, `small` (for two to ten miners), `on-demand` or a JSON file.
    #[arg(long, value_name = "NAME|FILE")]
    policy: Option<OsString>,
    /// Your own list of prompts for synthetic tasks and duels.
    #[arg(long, value_name = "FILE")]
    prompts: Option<PathBuf>,
    /// Parameters of template.yaml.
    #[arg(value_name = "NAME=VALUE", value_parser = parameters::pair)]
    parameters: Vec<(String, String)>,
}

pub(crate) fn run(workspace: &Workspace, local: &Local, arguments: &UpArgs) -> anyhow::Result<bool> {
    dev_build::compile(workspace)?;
    let progress = Progress::shown();
    let sn17 = Checkout::dev(workspace).sn17(progress)?;
    if let Some(file) = &arguments.prompts {
        sn17.check_prompts(file)?;
    }
    let running = local.running()?;
    let policy = choose_policy(arguments, running.as_ref(), &sn17)?;
    let mut parameters = if arguments.for_tests { Setup::FOR_TESTS.parameters.to_vec() } else { Vec::new() };
    parameters.extend(arguments.parameters.iter().map(|(name, value)| (name.as_str(), value.as_str())));
    parameters.extend(policy.as_deref().map(|policy| (POLICY, policy)));
    let setup = Setup {
        parameters: &parameters,
        progress,
        has_local_links: !arguments.for_tests,
        ..Setup::FOR_TESTS
    };
    let outputs = match &running {
        Some(running) => {
            progress.say("emulator", "it runs already, and keeps its data; `cargo xtask aws down` erases it");
            local.update(workspace, running, setup)?
        }
        None => local.deploy(workspace, setup)?,
    };
    println!("{}", outputs.table());
    if let Some(file) = &arguments.prompts {
        let account = Account::open(engine::variables(&outputs.endpoint))?;
        deploy::upload_prompts(&account, &Stack::get(&account, STACK)?, file, progress)?;
    }
    if outputs.scoring == "Lambda" {
        if running.is_none() {
            sn17.smoke(outputs.access(), progress).with_context(|| {
                format!(
                    "the smoke test has failed; the network still runs, with its logs in {}",
                    local.folder.display()
                )
            })?;
        }
        let key = sn17.first_key(outputs.access())?;
        println!("{}", deploy::welcome(&sn17, &outputs.url, key.as_deref()));
    }
    println!("{}", local.advice(&outputs));
    Ok(outputs.failed().is_empty())
}

/// As `aws deploy` chooses it, so that a network on demand stays so. None if the arguments name no policy.
fn choose_policy(
    arguments: &UpArgs,
    running: Option<&Outputs>,
    sn17: &Sn17,
) -> anyhow::Result<Option<String>> {
    let present = match running {
        Some(running) => {
            let account = Account::open(engine::variables(&running.endpoint))?;
            Some(Stack::get(&account, STACK)?.parameter(POLICY).to_owned())
        }
        None => None,
    };
    let parameter = arguments.parameters.iter().rfind(|(name, _)| name == POLICY);
    let wishes = Wishes {
        option: arguments.policy.as_deref().filter(|_| parameter.is_none()),
        parameter: parameter.map(|(_, value)| value.as_str()),
        stack: present.as_deref(),
        ..Wishes::default()
    };
    policy::choose(wishes, |policy, defaults| sn17.policy(policy, defaults))
}

pub(crate) fn print_variables(local: &Local, target: &Target, is_local: bool) -> anyhow::Result<()> {
    let endpoint = std::env::var("AWS_ENDPOINT_URL").unwrap_or_default();
    let running = local
        .running()?
        .filter(|running| is_local || (running.endpoint == endpoint && target.stack == STACK));
    let Some(running) = running else {
        anyhow::ensure!(!is_local, "no emulator runs: `cargo xtask aws up` starts one");
        return deploy::print_variables(target);
    };
    // A restore replaces both, so they are not taken from what `aws up` has noted.
    let account = Account::open(engine::variables(&running.endpoint))?;
    let stack = Stack::get(&account, STACK)?;
    let admin_key = stack.secret(&account, "AdminKeySecret")?;
    print!(
        "{}",
        deploy::variables(Access { url: &running.url, admin_key: &admin_key }, stack.parameter(HOTKEY))
    );
    Ok(())
}
