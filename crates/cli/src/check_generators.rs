//! `sn17 check-generators`, with which `sn17-aws deploy` checks a stack's hosted generators. xtask deploys with the same code,
//! and must not wait for the generators' crates to compile.

use anyhow::Context as _;
use clap::Args;
use serde::Serialize;
use sn17_generator::{GeneratorArgs, StateFolder, hosted};
use sn17_program::terminal::print_json;
use sn17_teams::model::stack_generator::Definition;
use sn17_wire::synapse::PromptKind;

/// Stands for a key that only Secrets Manager has. No request is sent with it.
const PLACEHOLDER_KEY: &str = "placeholder";

#[derive(Args, Debug)]
pub(crate) struct CheckGeneratorsArgs {
    /// The generators, in the format of the template parameter `Generators`.
    list: String,
    /// Only print the definitions with their names.
    #[arg(long)]
    names_only: bool,
    /// A variable whose key the stack has stored. May be repeated.
    #[arg(long, value_name = "VARIABLE")]
    stored_key: Vec<String>,
}

#[derive(Serialize)]
struct Checked {
    definition: Definition,
    key_variables: Vec<String>,
    calls_per_day: u32,
    takes_text: bool,
}

pub(crate) fn run(args: &CheckGeneratorsArgs) -> anyhow::Result<()> {
    let mut definitions = Definition::parse_list(&args.list).map_err(anyhow::Error::msg)?;
    let names = hosted::names(&definitions)?;
    for (definition, name) in definitions.iter_mut().zip(names) {
        definition.name = Some(name);
    }
    if args.names_only {
        return print_json(&definitions);
    }
    let mut all = Vec::new();
    for definition in definitions {
        let name = definition.name.clone().unwrap_or_default();
        all.push(check(definition, &args.stored_key).with_context(|| format!("the generator {name}"))?);
    }
    print_json(&all)
}

fn check(definition: Definition, stored_keys: &[String]) -> anyhow::Result<Checked> {
    let environment = |variable: &str| {
        let stored = stored_keys.iter().any(|stored| stored == variable).then(|| PLACEHOLDER_KEY.to_owned());
        std::env::var(variable).ok().filter(|key| !key.trim().is_empty()).or(stored)
    };
    let folder = tempfile::tempdir().context("cannot create a temporary folder")?;
    let generator = hosted::generator(&definition, StateFolder::on_disk(folder.path()), &environment)?;
    Ok(Checked {
        key_variables: hosted::key_variables(&definition, &environment)?,
        calls_per_day: definition.calls_per_day.unwrap_or(GeneratorArgs::default().calls_per_day),
        takes_text: generator.wants(PromptKind::Text),
        definition,
    })
}
