//! The hosted generators of a stack: checks a deployment's changes to them, and stores their keys and presets.

mod args;
mod definition;
mod keys;
mod presets;
pub mod records;
mod report;

use std::collections::BTreeSet;

use anyhow::{Context, ensure};
use serde::Deserialize;

use crate::parameters::{GENERATOR_KEYS, GENERATORS, Parameters};
use crate::plan::Plan;
use crate::policy::{self, POLICY};
use crate::sn17::Sn17;
use crate::stack::Stack;

pub use args::GeneratorArgs;
pub use definition::Definition;
pub(crate) use keys::{delete_own_secret, is_own_secret};
pub(crate) use report::Report;

use keys::Keys;
use presets::Presets;
use records::Records;

/// What the policy and the generators may take of Lambda's 4 KiB for the function's variables. The other variables have
/// bounded names, URLs and ARNs.
const SHARED_BYTES_MAX: usize = 3000;

const IMAGE_KEY: &str = "SN17_PICTURE_KEY";

/// A generator as `sn17 check-generators` describes it.
#[derive(Clone, Debug, Deserialize)]
struct Checked {
    definition: Definition,
    key_variables: Vec<String>,
    calls_per_day: u32,
    takes_text: bool,
}

/// The generators that a deployment leaves a stack with. Creating this value changes nothing.
pub(crate) struct Update {
    before: Vec<Definition>,
    after: Vec<Checked>,
    /// `None` if the stack no longer needs the function.
    keys: Option<Keys>,
    presets: Presets,
}

impl Update {
    /// Checks the arguments against the stack. Returns `None` if the stack neither has nor gets generators.
    pub(crate) fn prepare(
        arguments: &GeneratorArgs,
        plan: &Plan<'_>,
        sn17: &Sn17,
    ) -> anyhow::Result<Option<Self>> {
        let (account, parameters, stack) = (plan.account, &plan.parameters, plan.present.as_ref());
        let had_function = parameters.before().is_some_and(|before| before.has_generator_function());
        if arguments.is_empty() && !had_function && !parameters.has_generator_function() {
            return Ok(None);
        }
        let before = named(sn17, stack.map_or("", |stack| stack.parameter(GENERATORS)))?;
        let mut presets = Presets::new()?;
        let mut wanted = arguments.definitions()?;
        wanted.iter_mut().try_for_each(|definition| presets.add(definition))?;
        let base = named(sn17, &parameters.get(GENERATORS))?;
        let merged = definition::merge(base, &arguments.removed, wanted)?;

        let records = stack.map(|stack| Records::read(account, stack)).transpose()?.unwrap_or_default();
        // A generator can start a job until the update has ended, so only a later deployment removes the function.
        let is_finished = merged.is_empty() && before.is_empty() && records.are_finished(&[]);
        let named_secret = parameters.set.get(GENERATOR_KEYS);
        let drops_function = named_secret.map_or(is_finished, |arn| arn.is_empty() && merged.is_empty());
        if drops_function {
            let jobs = records.open_jobs();
            if jobs > 0 {
                plan.progress.say("warning", &format!("paid jobs that nothing will finish: {jobs}"));
            }
            return Ok(Some(Self { before, after: Vec::new(), keys: None, presets }));
        }

        let mut keys = Keys::read(account, plan.stack, &parameters.get(GENERATOR_KEYS))?;
        let after = check(sn17, merged, &keys, |definition| presets.localise(account, stack, definition))?;
        let is_image_key_given = std::env::var(IMAGE_KEY).is_ok_and(|key| !key.trim().is_empty());
        check_image_key(&before, &after, is_image_key_given)?;
        let needed: BTreeSet<&str> =
            after.iter().flat_map(|checked| &checked.key_variables).map(String::as_str).collect();
        keys.update(&needed, |variable| std::env::var(variable).ok())?;
        let definitions = definitions_of(&after);
        if before == definitions && records.are_finished(&definitions) {
            keys.retain(&needed);
        }
        Ok(Some(Self { before, after, keys: Some(keys), presets }))
    }

    pub(crate) const fn has_function(&self) -> bool {
        self.keys.is_some()
    }

    /// Sets the parameters, after the policy has been chosen. A new secret gets its ARN in [`Self::deploy`].
    pub(crate) fn set_parameters(&self, parameters: &mut Parameters) -> anyhow::Result<()> {
        let list = if self.after.is_empty() {
            String::new()
        } else {
            serde_json::to_string(&definitions_of(&self.after))?
        };
        if self.has_function() {
            check_policy(&parameters.get(POLICY), &list)?;
        }
        parameters.name(GENERATORS, list).context("the stack cannot hold so many generators and options")?;
        parameters.name(GENERATOR_KEYS, self.keys.as_ref().map(Keys::arn).unwrap_or_default())
    }

    /// Stores keys and presets before the function needs them, and deletes the keys after the function is gone.
    pub(crate) fn deploy(
        &self,
        plan: &mut Plan<'_>,
        sn17: &Sn17,
        bucket: Option<&str>,
    ) -> anyhow::Result<Stack> {
        let (account, progress) = (plan.account, plan.progress);
        for change in self.changes() {
            progress.say("miners", &change);
        }
        if let Some(keys) = &self.keys {
            plan.parameters.name(GENERATOR_KEYS, keys.store(account)?)?;
            for change in keys.changes() {
                progress.say("keys", &change);
            }
        }
        if let Some(stack) = &plan.present {
            self.presets.upload(account, stack)?;
        }
        let stack = plan.carry_out(sn17, bucket)?;
        if plan.present.is_none() {
            self.presets.upload(account, &stack)?;
        }
        if !self.has_function()
            && let Some(line) = delete_own_secret(account, plan.stack)?
        {
            println!("{line}");
        }
        Ok(stack)
    }

    /// One line for each generator that is added, changed or removed.
    pub(crate) fn changes(&self) -> Vec<String> {
        definition::changes(&self.before, &definitions_of(&self.after))
    }

    /// One line for each key that is added, replaced or removed. The lines name only the keys' variables.
    pub(crate) fn key_changes(&self) -> Vec<String> {
        self.keys.as_ref().map(Keys::changes).unwrap_or_default()
    }

    pub(crate) fn into_report(self) -> Report {
        Report { before: self.before, after: self.after }
    }
}

/// Parses the parameter's text, and gives every generator the name that the function gives it.
fn named(sn17: &Sn17, list: &str) -> anyhow::Result<Vec<Definition>> {
    if list.is_empty() {
        return Ok(Vec::new());
    }
    sn17.check_generators(list, &["--names-only"])
}

/// Checks the generators with local copies of their presets.
fn check(
    sn17: &Sn17,
    definitions: Vec<Definition>,
    keys: &Keys,
    localise: impl Fn(&Definition) -> anyhow::Result<Definition>,
) -> anyhow::Result<Vec<Checked>> {
    let local = definitions.iter().map(localise).collect::<anyhow::Result<Vec<_>>>()?;
    let stored: Vec<&str> = keys.variables().flat_map(|variable| ["--stored-key", variable]).collect();
    let mut all: Vec<Checked> = sn17.check_generators(&serde_json::to_string(&local)?, &stored)?;
    for (checked, definition) in all.iter_mut().zip(definitions) {
        checked.definition.generator = definition.generator;
    }
    Ok(all)
}

fn definitions_of(all: &[Checked]) -> Vec<Definition> {
    all.iter().map(|checked| checked.definition.clone()).collect()
}

/// The secret has one key for all image servers, so a second server would get the first server's key.
fn check_image_key(before: &[Definition], after: &[Checked], is_key_given: bool) -> anyhow::Result<()> {
    let with_key =
        after.iter().filter(|checked| checked.key_variables.iter().any(|variable| variable == IMAGE_KEY));
    let servers: BTreeSet<&str> =
        with_key.filter_map(|checked| image_server_of(&checked.definition)).collect();
    ensure!(
        servers.len() <= 1,
        "a stack stores one {IMAGE_KEY}, so its generators must use the same --image-server: pass the new server to all of them"
    );
    let is_known = |server| before.iter().any(|definition| image_server_of(definition) == Some(server));
    ensure!(
        is_key_given || servers.into_iter().all(is_known),
        "the stack's {IMAGE_KEY} belongs to another image server: set that variable to the new server's key"
    );
    Ok(())
}

fn image_server_of(definition: &Definition) -> Option<&str> {
    definition.options.get("image_server")?.as_str()
}

fn check_policy(policy: &str, list: &str) -> anyhow::Result<()> {
    ensure!(
        policy::is_on_demand(policy),
        "generators in the stack need an on-demand network, because a competition would pay for synthetic tasks: pass \
         --policy on-demand. To run a competition, first use --remove-generator, and deploy again to remove the function"
    );
    // Lambda measures the variables as JSON.
    let bytes = serde_json::to_string(policy)?.len() + serde_json::to_string(list)?.len();
    ensure!(
        bytes <= SHARED_BYTES_MAX,
        "the policy and the generators take {bytes} bytes of the function's variables, and the limit is \
         {SHARED_BYTES_MAX}: leave out settings that have their default values, or remove a generator"
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn drawing_at(server: &str) -> Checked {
        let definition = serde_json::json!({ "generator": "fal:a/b", "image_server": server });
        let definition = serde_json::from_value(definition).unwrap();
        Checked { definition, key_variables: vec![IMAGE_KEY.to_owned()], calls_per_day: 1, takes_text: true }
    }

    #[test]
    fn an_image_server_never_gets_the_key_of_another() {
        let before = [drawing_at("https://old.example").definition];
        let is_allowed = |servers: &[&str], is_key_given| {
            let after: Vec<Checked> = servers.iter().copied().map(drawing_at).collect();
            check_image_key(&before, &after, is_key_given).is_ok()
        };
        assert!(is_allowed(&["https://old.example"; 2], false) && is_allowed(&["https://new.example"], true));
        assert!(!is_allowed(&["https://new.example"], false));
        assert!(!is_allowed(&["https://old.example", "https://new.example"], true));
    }

    #[test]
    fn the_function_needs_an_on_demand_policy_that_leaves_room_for_the_generators() {
        assert!(check_policy("{}", "meshy").unwrap_err().to_string().contains("--policy on-demand"));
        let room = SHARED_BYTES_MAX - r#""on-demand""""#.len();
        check_policy("on-demand", &"a".repeat(room)).unwrap();
        assert!(check_policy("on-demand", &"a".repeat(room + 1)).is_err());
    }
}
