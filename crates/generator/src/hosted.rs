//! Builds the hosted generators of an AWS stack from their definitions.

use anyhow::{Context as _, anyhow, ensure};
use sn17_import::Turn;
use sn17_teams::model::concurrency::CONCURRENCY_MAX;
use sn17_teams::model::spending::MicroUsd;
use sn17_teams::model::stack_generator::Definition;
use sn17_wire::members::read_name;

use crate::args::GeneratorArgs;
use crate::catalogue::Spec;
use crate::key::Environment;
use crate::naming::PublicName;
use crate::preset::{Preset, TIMEOUT_SECS_MAX};
use crate::service::parse_url;
use crate::storage::StateFolder;
use crate::{Generator, pictures};

/// The miner name of each definition. A default name is the preset's name, with the model if the preset is used twice.
pub fn names(definitions: &[Definition]) -> anyhow::Result<Vec<String>> {
    let mut names: Vec<String> = Vec::new();
    for definition in definitions {
        let name = definition.name.clone().unwrap_or_else(|| default_name(definition, definitions));
        let name =
            read_name(&name).map_err(|rule| anyhow!("the generator name `{name}` is invalid: {rule}"))?;
        ensure!(!names.contains(&name), "two generators are called {name}: give each a name of its own");
        names.push(name);
    }
    Ok(names)
}

fn default_name(definition: &Definition, all: &[Definition]) -> String {
    let PublicName { kind, detail } = PublicName::of(&definition.generator);
    let of_same_kind = all.iter().filter(|other| PublicName::of(&other.generator).kind == kind).count();
    match detail.filter(|_| of_same_kind > 1) {
        Some(detail) => format!("{kind}-{detail}"),
        None => kind,
    }
}

/// Validates a definition, and returns the environment variables that hold its keys. `environment` only tells whether the
/// image server has a key.
pub fn key_variables(definition: &Definition, environment: Environment<'_>) -> anyhow::Result<Vec<String>> {
    let args = options(definition)?;
    let mut variables = Vec::from_iter(hosted_preset(definition)?.key.map(|key| key.variable));
    if let Some(url) = &definition.image_server {
        check_has_no_secret(url)?;
        variables.extend(pictures::key_variable(&parse_url(url)?, &args, environment)?.map(str::to_owned));
    }
    Ok(variables)
}

/// The generator of a definition, with its journal in `folder`.
pub fn generator(
    definition: &Definition,
    folder: StateFolder,
    environment: Environment<'_>,
) -> anyhow::Result<Generator> {
    key_variables(definition, environment)?;
    let args = GeneratorArgs { state_folder: Some(folder), ..options(definition)? };
    Generator::named_in(&definition.generator, &args, environment)
}

/// A function cannot wait while a server works, so only a service that runs jobs by itself qualifies.
fn hosted_preset(definition: &Definition) -> anyhow::Result<Preset> {
    let not_hosted = || {
        let kind = PublicName::of(&definition.generator).kind;
        format!(
            "the stack runs only hosted generators, such as meshy, tripo, fal:MODEL and replicate:MODEL, and not `{kind}`; \
             run that generator with `sn17 miner --join`"
        )
    };
    let preset = Spec::parse(&definition.generator).with_context(not_hosted)?.preset()?;
    let steps = preset.job.as_ref().with_context(not_hosted)?;
    let is_paid = |steps: &[crate::preset::Step]| steps.is_empty() || steps.iter().any(|step| step.paid);
    ensure!(steps.lists().into_iter().all(is_paid), not_hosted());
    preset.url.as_deref().map(check_has_no_secret).transpose()?;
    Ok(preset)
}

/// Anybody who may describe the stack can read its parameters.
fn check_has_no_secret(url: &str) -> anyhow::Result<()> {
    let parsed = parse_url(url)?;
    ensure!(
        parsed.username().is_empty() && parsed.password().is_none() && parsed.query().is_none(),
        "the URL {} has a user, a password or a query, which a stack's parameters would reveal; send the key in a header, \
         with a preset's `key`",
        sn17_outbound::address::shown(url)
    );
    Ok(())
}

fn options(definition: &Definition) -> anyhow::Result<GeneratorArgs> {
    let Definition { price, calls_per_day, timeout, up, turn, image_server, image_model, image_size, .. } =
        definition.clone();
    price.map(MicroUsd::price).transpose()?;
    ensure!(
        timeout.is_none_or(|secs| (1..=TIMEOUT_SECS_MAX).contains(&secs)),
        "the timeout must be from 1 to {TIMEOUT_SECS_MAX} seconds"
    );
    ensure!(
        definition.concurrency.is_none_or(|jobs| (1..=CONCURRENCY_MAX).contains(&jobs)),
        "the concurrency must be from 1 to {CONCURRENCY_MAX}"
    );
    let up = up.map(|axis| axis.parse()).transpose().map_err(|error| anyhow!("{error}"))?;
    let turn =
        turn.map(|degrees| degrees.to_string().parse::<Turn>()).transpose().map_err(anyhow::Error::msg)?;
    let defaults = GeneratorArgs::default();
    Ok(GeneratorArgs {
        up: Vec::from_iter(up),
        turn: Vec::from_iter(turn),
        timeout,
        picture_server: image_server,
        picture_model: image_model,
        picture_size: image_size.unwrap_or(defaults.picture_size),
        calls_per_day: calls_per_day.unwrap_or(defaults.calls_per_day),
        concurrency: Vec::from_iter(definition.concurrency),
        ..defaults
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn variables(json: &str) -> Result<Vec<String>, String> {
        let definitions = Definition::parse_list(json).unwrap();
        key_variables(&definitions[0], &|_| None).map_err(|error| format!("{error:#}"))
    }

    #[test]
    fn default_names_tell_generators_apart() {
        let of = |list| names(&Definition::parse_list(list).unwrap()).map_err(|error| error.to_string());
        assert_eq!(of("meshy,fal:a/b").unwrap(), ["meshy", "fal"]);
        assert_eq!(of("fal:a/b,fal:a/c").unwrap(), ["fal-b", "fal-c"]);
        assert!(of("meshy,meshy").unwrap_err().contains("two generators are called meshy"));
    }

    #[test]
    fn each_service_names_its_key() {
        let with_images =
            r#"[{"generator": "fal:a/b", "image_server": "https://api.openai.com", "image_model": "m"}]"#;
        assert_eq!(variables(with_images).unwrap(), ["FAL_KEY", "OPENAI_API_KEY"]);
    }

    #[test]
    fn what_a_function_cannot_run_is_refused_without_its_secret() {
        for (definition, advice) in [
            ("python make.py --key made-up-secret {prompt}", "sn17 miner --join"),
            ("triposplat:http://gpu:7860", "sn17 miner --join"),
            ("cog:http://gpu:5000", "sn17 miner --join"),
            ("builtin:procedural", "sn17 miner --join"),
            ("meshy@https://me:made-up-secret@proxy.example", "would reveal"),
            (
                r#"[{"generator": "meshy", "image_server": "https://a.example/?key=made-up-secret"}]"#,
                "would reveal",
            ),
            (r#"[{"generator": "meshy", "up": "down"}]"#, "unknown up axis"),
            (r#"[{"generator": "meshy", "timeout": 0}]"#, "from 1 to"),
        ] {
            let error = variables(definition).unwrap_err();
            assert!(error.contains(advice) && !error.contains("made-up-secret"), "{error}");
        }
    }
}
