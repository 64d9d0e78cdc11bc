//! Checks the parameters that choose language, vision and image models, and has the deployed functions call each model once.

use std::collections::BTreeMap;

use anyhow::Context;
use serde_json::json;

use crate::account::Account;
use crate::parameters::Parameters;
use crate::progress::Progress;
use crate::stack::Stack;

/// Rejects what the template would deploy, or reject with less help.
pub(crate) fn check_parameters(parameters: &Parameters) -> anyhow::Result<()> {
    anyhow::ensure!(
        !parameters.has_bedrock_judge() || parameters.has_scoring_function(),
        "only the scoring function can ask a judge on Bedrock: set Worker=Lambda or Worker=GPU, or choose Judge=built-in"
    );
    let is_bedrock_arn = |model: &str| model.starts_with("arn:") && !model.contains('@');
    for (name, is_for_bedrock) in [
        ("JudgeModel", parameters.has_bedrock_judge()),
        ("PromptModels", parameters.uses_bedrock()),
        ("PromptImageModel", parameters.uses_bedrock()),
    ] {
        anyhow::ensure!(
            !is_for_bedrock || !parameters.get(name).split(',').any(is_bedrock_arn),
            "{name} contains an ARN: write only the id of the model or of the inference profile"
        );
    }
    for name in ["PromptModels", "PromptImageModel"] {
        let models = parameters.get(name);
        let without_url =
            models.split(',').find(|model| !matches!(*model, "" | "none") && !model.contains('@'));
        if let Some(model) = without_url.filter(|_| !parameters.uses_bedrock()) {
            anyhow::bail!(
                "the model `{model}` in {name} has no URL: write {model}@https://HOST/v1, or set Bedrock=true"
            );
        }
    }
    Ok(())
}

/// The functions whose models the smoke test calls.
pub(crate) fn functions_to_check(parameters: &Parameters) -> Vec<&'static str> {
    let functions =
        [(parameters.has_bedrock_judge(), "Scorer"), (parameters.has_prompts_function(), "Prompts")];
    functions.into_iter().filter_map(|(is_wanted, function)| is_wanted.then_some(function)).collect()
}

/// Fails with the error of every model that does not work.
pub(crate) fn call_each_model(
    account: &Account,
    stack: &Stack,
    functions: &[&str],
    progress: Progress,
) -> anyhow::Result<()> {
    let mut failures = Vec::new();
    for function in functions {
        let invoke = |_: &_| stack.invoke_with(account, function, &json!({ "check": true }));
        let response = progress.during("smoke", &format!("one call of each model of {function}"), invoke)?;
        let errors: BTreeMap<String, Option<String>> = serde_json::from_value(response)
            .with_context(|| format!("{function} did not list its models"))?;
        if errors.is_empty() {
            progress.say(
                "smoke",
                &format!("{function} called no model: it needs none now, or its budget is used up"),
            );
        }
        for (model, error) in errors {
            match error {
                None => progress.say("smoke", &format!("{model} works")),
                // Many accounts cannot use the default image model, and a network works without images.
                Some(error) if is_default_image_model(stack, &model) => {
                    let advice = "the network has no image tasks until you fix this, or set PromptImageModel";
                    progress.say("warning", &format!("{}; {advice}", with_name(&model, &error)));
                }
                Some(error) => failures.push(with_name(&model, &error)),
            }
        }
    }
    anyhow::ensure!(
        failures.is_empty(),
        "these models do not work; replace them, or turn them off (docs/operators/bedrock.md):\n  {}",
        failures.join("\n  ")
    );
    Ok(())
}

fn is_default_image_model(stack: &Stack, model: &str) -> bool {
    stack.parameter("PromptImageModel").is_empty() && model.starts_with("stability.")
}

/// An image model's error already begins with the model's name.
fn with_name(model: &str, error: &str) -> String {
    if error.starts_with(model) { error.to_owned() } else { format!("{model}: {error}") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parameters::tests::parameters;

    fn check(named: &str) -> Result<(), String> {
        check_parameters(&parameters("", named).unwrap()).map_err(|error| error.to_string())
    }

    #[test]
    fn a_model_needs_a_url_or_bedrock() {
        for named in ["", "PromptModels=a@https://b/v1 PromptImageModel=none", "Bedrock=true PromptModels=a"]
        {
            assert_eq!(check(named), Ok(()), "{named}");
        }
        assert!(check("Bedrock=true JudgeModel=arn:aws:bedrock:x").unwrap_err().contains("only the id"));
        assert!(
            check("PromptModels=a@https://b/v1,c").unwrap_err().contains("`c` in PromptModels has no URL")
        );
    }

    #[test]
    fn a_judge_on_bedrock_needs_the_scoring_function() {
        assert_eq!(check("Bedrock=true Worker=GPU"), Ok(()));
        assert_eq!(check("Bedrock=true Worker=CPU Judge=built-in"), Ok(()));
        assert!(check("Bedrock=true Worker=CPU").unwrap_err().contains("set Worker=Lambda"));
    }
}
