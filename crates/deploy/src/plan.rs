//! The deployment of the network's own stack.

use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::ValueEnum;
use fs_err as fs;
use serde_json::Value;

use crate::account::Account;
use crate::architecture::Architecture;
use crate::parameters::{Parameters, ROLL_BACK, SUBTENSOR, Values};
use crate::policy::Defaults;
use crate::progress::Progress;
use crate::quotas::FitOptions;
use crate::revision::REVISION;
use crate::sam::Change;
use crate::sn17::Sn17;
use crate::source::{Code, Source};
use crate::stack::{self, Stack};
use crate::upgrade::Upgrade;
use crate::worker_image::{WORKER_IMAGE, WorkerImage};
use crate::{budget, hotkey, model_checks, models, quotas, revision, sam, table_format, target, workers};

/// The parameter that every network's stack has.
pub const HOTKEY: &str = "ValidatorHotkey";
/// The parameter that keeps the table of `prod` unprotected while the stack is created.
const TABLE_PROTECTION: &str = "TableProtection";

/// A deployment that has been checked, and of which nothing is built or changed yet.
#[derive(Debug)]
pub struct Plan<'a> {
    source: &'a dyn Source,
    pub(crate) account: &'a Account,
    pub(crate) stack: &'a str,
    pub(crate) progress: Progress,
    /// The stack as it is, if it has resources.
    pub(crate) present: Option<Stack>,
    /// Whether the stack was last deployed by an earlier release.
    is_new_release: bool,
    /// Set if the stack's table has an earlier store format.
    pub(crate) upgrade: Option<Upgrade<'a>>,
    /// The containers' image, if this deployment provides it.
    pub(crate) image: Option<WorkerImage>,
    pub template: Value,
    pub parameters: Parameters,
}

impl<'a> Plan<'a> {
    /// Looks at the stack and the parameters.
    pub fn new(
        source: &'a dyn Source,
        account: &'a Account,
        stack: &'a str,
        named: Values,
        progress: Progress,
    ) -> anyhow::Result<Self> {
        Self::of(source, account, stack, named, progress, || {
            Stack::settle(account, stack, Some(HOTKEY), progress)
        })
    }

    /// The same for a dry run, which does not delete a stack whose first deployment has failed.
    pub(crate) fn preview(
        source: &'a dyn Source,
        account: &'a Account,
        stack: &'a str,
        named: Values,
        progress: Progress,
    ) -> anyhow::Result<Self> {
        Self::of(source, account, stack, named, progress, || Stack::inspect(account, stack, Some(HOTKEY)))
    }

    fn of(
        source: &'a dyn Source,
        account: &'a Account,
        stack: &'a str,
        mut named: Values,
        progress: Progress,
        find_stack: impl FnOnce() -> anyhow::Result<Option<Stack>>,
    ) -> anyhow::Result<Self> {
        let emulator =
            account.emulator.map(|address| format!(", in the emulator at {address}")).unwrap_or_default();
        progress.say("account", &format!("{} in {}{emulator}", account.id, account.region));
        if let Some(built_for) = source.architecture(account)?.map(|built_for| built_for.to_string()) {
            anyhow::ensure!(
                *named.entry("Architecture".to_owned()).or_insert_with(|| built_for.clone()) == built_for,
                "these functions are built for {built_for}: omit Architecture"
            );
        }
        let template = account.sdk.template(&source.root().join("template.yaml"))?;
        anyhow::ensure!(
            !account.lacks("AWS::Lambda::Url"),
            "CloudFormation cannot make function URLs in {}: choose another region that your account may use",
            account.region
        );
        if account.lacks("AWS::Budgets::Budget") {
            named.insert(budget::IN_STACK.to_owned(), "false".to_owned());
        }
        let present = find_stack()?;
        let is_new_release = if let Some(present) = &present {
            table_format::check(account, present, progress)?
        } else {
            target::check_new_stack_name(stack, &account.region)?;
            false
        };
        progress.say(
            "stack",
            &format!("{stack} will be {}", if present.is_some() { "updated" } else { "created" }),
        );
        // Lambda may refuse to publish the version of a failed update once more.
        if let Some(failed) = present.as_ref().filter(|stack| stack.status == "UPDATE_ROLLBACK_COMPLETE") {
            named.entry(REVISION.to_owned()).or_insert_with(|| failed.updated.clone());
        }
        // A first deployment may have been interrupted before it protected the table.
        named.entry(TABLE_PROTECTION.to_owned()).or_insert_with(|| "true".to_owned());
        let values =
            present.as_ref().map(|stack| present_values(account, stack)).transpose()?.unwrap_or_default();
        let mut parameters = Parameters::new(&template, values, named)?;
        let upgrade =
            present.as_ref().map(|stack| Upgrade::find(account, stack, progress)).transpose()?.flatten();
        if let Some(upgrade) = &upgrade {
            upgrade.keep_roll_back(&mut parameters)?;
        }
        let image = WorkerImage::plan(account, stack, &mut parameters)?;
        if is_new_release {
            workers::check_upgrade(&parameters, image.is_some())?;
        }
        for note in workers::prepare(account, &mut parameters)? {
            progress.say("workers", &note);
        }
        model_checks::check_parameters(&parameters)?;
        let plan = Self {
            source,
            account,
            stack,
            progress,
            present,
            is_new_release,
            upgrade,
            image,
            template,
            parameters,
        };
        if let Some(warning) = plan.edge_warning() {
            progress.say("warning", &warning);
        }
        Ok(plan)
    }

    /// What an upgrade does to the stack's edges.
    pub(crate) fn edge_warning(&self) -> Option<String> {
        (self.is_new_release && !self.parameters.get("EdgeUrl").is_empty()).then(|| {
            format!(
                "once the stack is upgraded, its edges respond with 503 until they run sn17 {} too: run `{} edge deploy` for a \
                 Worker, or start Spin from this release",
                table_format::OWN_VERSION,
                self.source.command()
            )
        })
    }

    pub fn fit_quotas(&mut self, anew: bool) -> anyhow::Result<()> {
        self.fit_quotas_with(FitOptions { anew, ..FitOptions::default() })
    }

    pub(crate) fn fit_quotas_with(&mut self, options: FitOptions) -> anyhow::Result<()> {
        for note in quotas::fit(self.account, &mut self.parameters, options)? {
            self.progress.say("quotas", &note);
        }
        Ok(())
    }

    /// Takes the address of `--hotkey`. Miners know a validator by its hotkey, so that option replaces none.
    pub(crate) fn take_hotkey(&mut self, given: Option<String>) -> anyhow::Result<()> {
        let Some(given) = given else { return Ok(()) };
        self.parameters.propose(HOTKEY, &given);
        let own = self.parameters.get(HOTKEY);
        anyhow::ensure!(
            own == given,
            "the stack has the hotkey {own}: omit --hotkey, or replace it with {HOTKEY}={given}"
        );
        Ok(())
    }

    /// Gives a stack without a hotkey the one in `file`, which is made if need be.
    pub(crate) fn make_hotkey(&mut self, sn17: &Sn17, file: &Path) -> anyhow::Result<()> {
        let mut origin = String::new();
        if self.parameters.is_open(HOTKEY) {
            let (address, is_new) = hotkey::own(sn17, file)?;
            self.parameters.propose(HOTKEY, address);
            origin = format!(", {} {}: keep a copy", if is_new { "made in" } else { "from" }, file.display());
        }
        self.progress.say("hotkey", &format!("{}{origin}", self.parameters.get(HOTKEY)));
        Ok(())
    }

    /// Builds, deploys, and uploads the models.
    pub fn carry_out(&self, sn17: &Sn17, bucket: Option<&str>) -> anyhow::Result<Stack> {
        let Self { account, stack, progress, .. } = *self;
        let temporary = tempfile::tempdir().context("cannot create a temporary folder")?;
        self.check_policy(sn17)?;
        let secrets = revision::changed_secrets(account, stack, &self.parameters)?;
        if self.image.is_some() {
            WorkerImage::check_engine(&self.parameters)?;
        }
        let models = self.parameters.has_scoring_function().then(|| sn17.open_models()).transpose()?;
        let (template, mut parameters) = self.build(temporary.path(), &secrets)?;
        let template = &template;
        if let Some(image) = &self.image {
            parameters.insert(WORKER_IMAGE.to_owned(), image.provide(account, template, progress)?);
        }
        if self.parameters.has_containers() {
            account.provide_role_of_ecs(progress);
        }
        if let (Some(folder), Some(Ok(uri))) = (&models, self.present.as_ref().map(models::uri)) {
            // A function that changes its models needs them as soon as it is updated.
            models::upload(account, folder, &uri, progress)?;
        }
        let change = Change { stack, template, parameters: &parameters, bucket };
        let Some(upgrade) = &self.upgrade else { return self.deploy(change, models) };
        upgrade.begin(&self.parameters)?;
        let upgraded = self.deploy(change, models).and_then(|stack| upgrade.finish(&stack).map(|()| stack));
        upgraded.with_context(|| upgrade.unfinished())
    }

    /// Creates or updates the stack, and uploads the `models` in this folder.
    fn deploy(&self, change: Change<'_>, models: Option<PathBuf>) -> anyhow::Result<Stack> {
        let Self { account, stack, progress, .. } = *self;
        if let Some((name, value)) = interim_parameter(&self.parameters, self.upgrade.is_some()) {
            let mut parameters = change.parameters.clone();
            parameters.insert(name.to_owned(), value.to_owned());
            sam::deploy(account, Change { parameters: &parameters, ..change }, progress)?;
        }
        sam::deploy(account, change, progress)?;
        let stack = Stack::get(account, stack)?;
        table_format::write(account, &stack, table_format::FORMAT)?;
        table_format::note_writer(account, &stack.output("TableName")?, table_format::OWN_VERSION)?;
        if is_prod(&self.parameters) || self.parameters.before().as_ref().is_some_and(is_prod) {
            stack.protect(account, is_prod(&self.parameters))?;
        }
        budget::apply(account, &stack.name, &self.parameters)?;
        if let Some(folder) = models {
            models::upload(account, &folder, &stack.output("ModelsUri")?, progress)?;
        }
        Ok(stack)
    }

    /// With rules that they cannot read, the functions would not start.
    pub(crate) fn check_policy(&self, sn17: &Sn17) -> anyhow::Result<()> {
        let Some(policy) = self.parameters.set.get("Policy") else { return Ok(()) };
        let temporary = tempfile::tempdir().context("cannot create a temporary folder")?;
        let file = temporary.path().join("Policy");
        fs::write(&file, policy)?;
        sn17.policy(file.as_os_str(), Defaults::Competition)
            .context("the parameter Policy is not valid")
            .map(drop)
    }

    /// Builds the functions. Returns their template, and the parameters to deploy it with.
    pub(crate) fn build(&self, temporary: &Path, secrets: &[String]) -> anyhow::Result<(PathBuf, Values)> {
        let code = Code {
            architecture: self.architecture()?,
            has_scorer: self.parameters.has_scoring_function() || self.image.is_some(),
            has_generator: self.parameters.has_generator_function() || self.parameters.has_prompts_function(),
            has_chain: self.parameters.has_chain(),
        };
        let template = self.source.template(code, temporary, self.progress)?;
        let mut parameters = self.parameters.set.clone();
        parameters.insert(REVISION.to_owned(), revision::of(&template, &self.parameters, secrets)?);
        Ok((template, parameters))
    }

    fn architecture(&self) -> anyhow::Result<Architecture> {
        Architecture::from_str(&self.parameters.get("Architecture"), false).map_err(anyhow::Error::msg)
    }
}

fn is_prod(parameters: &Parameters) -> bool {
    parameters.get("Stage") == "prod"
}

/// A parameter that needs another value while the functions are deployed. A second update then sets the wanted value.
fn interim_parameter(parameters: &Parameters, changes_format: bool) -> Option<(&'static str, &'static str)> {
    if !is_prod(parameters) {
        None
    } else if parameters.before().is_none() {
        // A protected table would block the rollback of a first deployment.
        Some((TABLE_PROTECTION, "false"))
    } else {
        // The pause's own responses raise the alarms, and the old functions cannot read what the new functions have written.
        (changes_format && parameters.get(ROLL_BACK) != "never").then_some((ROLL_BACK, "never"))
    }
}

/// The stack's parameters. CloudFormation masks `Subtensor` even if it is empty, so only the resources show a chain.
fn present_values(account: &Account, stack: &Stack) -> anyhow::Result<Values> {
    let mut values = stack.parameters.clone();
    if let Some(nodes) = values.get_mut(SUBTENSOR)
        && !stack::resources(account, &stack.name)?.contains_key("Chain")
    {
        nodes.clear();
    }
    Ok(values)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parameters::tests::parameters;

    #[test]
    fn no_alarm_rolls_back_a_new_format() {
        let interim = |present, named, changes_format| {
            interim_parameter(&parameters(present, named).unwrap(), changes_format)
        };
        assert_eq!(interim("Stage=prod", "", true), Some((ROLL_BACK, "never")));
        assert_eq!(
            interim("Stage=prod RollBack=never", "RollBack=on-alarms", true),
            Some((ROLL_BACK, "never"))
        );
        assert_eq!(interim("Stage=prod RollBack=never", "", true), None);
        assert_eq!([interim("Stage=prod", "", false), interim("Stage=dev", "", true)], [None, None]);
        assert_eq!(interim("", "Stage=prod", false), Some((TABLE_PROTECTION, "false")));
    }
}
