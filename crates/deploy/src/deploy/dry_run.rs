//! `deploy --dry-run`: makes the checks of a deployment, and prints its changes and its estimated cost.

use anyhow::Context;
use serde_json::Value;

use super::DeployArgs;
use crate::account::Account;
use crate::change_set::{self, NESTED_STACK, ResourceChange};
use crate::edges::{self, Edge};
use crate::estimate::{Estimate, Rates};
use crate::generators::Update;
use crate::parameters::{GENERATORS, HOTKEY_SECRET, Parameters, Values};
use crate::plan::{HOTKEY, Plan};
use crate::policy::{self, POLICY};
use crate::progress::Progress;
use crate::revision::{self, REVISION};
use crate::sam::Change;
use crate::sn17::Sn17;
use crate::source::Source;
use crate::stack::Stack;
use crate::upgrade::Upgrade;
use crate::{estimate, front, hotkey};

const VERSION: &str = "AWS::Lambda::Version";

pub(super) fn run(
    source: &dyn Source,
    account: &Account,
    arguments: &DeployArgs,
    progress: Progress,
) -> anyhow::Result<()> {
    let name = &arguments.target.stack;
    let mut plan = Plan::preview(source, account, name, arguments.named(Values::new())?, progress)?;
    arguments.check(&mut plan)?;
    let sn17 = source.sn17(progress)?;
    if let Some(file) = &arguments.prompts {
        sn17.check_prompts(file)?;
    }
    let generators = arguments.choose_rules(&mut plan, None, &sn17)?;
    if arguments.weights {
        let secret = hotkey::secret_arn(account, name, &plan.parameters.get(HOTKEY))?;
        plan.parameters.name(HOTKEY_SECRET, secret)?;
    }
    let key_changes = generators.as_ref().map(Update::key_changes).unwrap_or_default();
    let resources = resource_changes(&plan, arguments, &sn17, !key_changes.is_empty())?;
    let has_front = arguments.front || Stack::find(account, &front::stack_name(name))?.is_some();
    let costs = cost_lines(&plan.parameters, &sn17, has_front, edge(account, &plan, arguments)?)?;
    let mut other_steps = Vec::from_iter(plan.upgrade.is_some().then(Upgrade::preview));
    other_steps.extend(nested_stack_lines(&resources));
    other_steps.extend(other_lines(arguments, &plan.parameters));
    other_steps.extend(
        plan.image.is_some().then(|| "build and push the workers' image, unless it is up to date".to_owned()),
    );

    let sections = [
        ("parameter", parameter_lines(&plan.template, &plan.parameters)),
        ("generator", generators.as_ref().map(Update::changes).unwrap_or_default()),
        ("key", key_changes),
        ("resource", resource_lines(resources)),
        ("also", other_steps),
    ];
    if sections.iter().all(|(_, lines)| lines.is_empty()) {
        println!("stack      {name} is up to date");
    }
    for (label, lines) in sections {
        for line in lines {
            println!("{label:<10} {line}");
        }
    }
    for line in costs {
        println!("costs      {line}");
    }
    println!("dry run    nothing was changed");
    Ok(())
}

/// The edge that the traffic would go through. A stack does not record which of its edges is in use, so the Worker is assumed.
fn edge(account: &Account, plan: &Plan<'_>, arguments: &DeployArgs) -> anyhow::Result<Option<Edge>> {
    if let Some(edge) = arguments.edges.first() {
        return Ok(Some(*edge));
    }
    let Some(stack) = &plan.present else { return Ok(None) };
    Ok(Stack::find(account, &edges::stack_name(stack))?.map(|_| Edge::Worker))
}

fn cost_lines(
    parameters: &Parameters,
    sn17: &Sn17,
    has_front: bool,
    edge: Option<Edge>,
) -> anyhow::Result<Vec<String>> {
    let Estimate { idle, thousand_objects } = estimate::of(parameters, has_front, edge)?;
    let policy = parameters.get(POLICY);
    if policy::is_on_demand(&policy) {
        return Ok(vec![format!(
            "about ${idle:.2} a month while idle, and ${thousand_objects:.2} for 1,000 objects on demand, without the generators' \
             prices (docs/operators/costs.md)"
        )]);
    }
    let mut lines = vec![format!("about ${idle:.2} a month while idle (docs/operators/costs.md)")];
    lines.extend(estimate::competition_lines(
        parameters,
        Rates::of(&sn17.complete_policy(&policy)?)?,
        edge,
        idle,
    )?);
    Ok(lines)
}

fn resource_changes(
    plan: &Plan<'_>,
    arguments: &DeployArgs,
    sn17: &Sn17,
    has_new_keys: bool,
) -> anyhow::Result<Vec<ResourceChange>> {
    plan.check_policy(sn17)?;
    let mut secrets = revision::changed_secrets(plan.account, plan.stack, &plan.parameters)?;
    // A change set for a new stack would create an empty stack.
    let Some(stack) = &plan.present else { return Ok(new_resources(&plan.template, &plan.parameters)) };
    secrets.extend(has_new_keys.then(|| "a version that does not exist yet".to_owned()));
    let temporary = tempfile::tempdir().context("cannot create a temporary folder")?;
    let (template, parameters) = plan.build(temporary.path(), &secrets)?;
    let bucket = arguments.s3_bucket.as_deref();
    let change = Change { stack: plan.stack, template: &template, parameters: &parameters, bucket };
    let declared = plan.parameters.all().into_keys().collect();
    change_set::preview(plan.account, (stack, &declared), change, plan.progress)
}

/// The template's resources whose conditions hold.
fn new_resources(template: &Value, parameters: &Parameters) -> Vec<ResourceChange> {
    let mut changes = Vec::new();
    for (id, resource) in template["Resources"].as_object().into_iter().flatten() {
        let condition = resource["Condition"].as_str().map(|name| &template["Conditions"][name]);
        if condition.is_none_or(|condition| holds(condition, template, parameters)) {
            let kind = resource["Type"].as_str().unwrap_or_default().to_owned();
            changes.push(ResourceChange { action: "add", logical_id: id.clone(), kind });
        }
    }
    changes
}

fn holds(condition: &Value, template: &Value, parameters: &Parameters) -> bool {
    let Some((function, arguments)) = condition.as_object().and_then(|call| call.iter().next()) else {
        return false;
    };
    let mut operands = crate::sdk::rows(arguments).map(|operand| holds(operand, template, parameters));
    match function.as_str() {
        "Condition" => {
            holds(&template["Conditions"][arguments.as_str().unwrap_or_default()], template, parameters)
        }
        "Fn::Equals" => text_of(&arguments[0], parameters) == text_of(&arguments[1], parameters),
        "Fn::Not" => !operands.all(|is_true| is_true),
        "Fn::And" => operands.all(|is_true| is_true),
        _ => operands.any(|is_true| is_true),
    }
}

fn text_of(operand: &Value, parameters: &Parameters) -> String {
    match operand["Ref"].as_str() {
        Some(name) => parameters.get(name),
        None => operand.as_str().unwrap_or_default().to_owned(),
    }
}

/// The parameters that get another value. For a new stack, those that differ from their defaults.
fn parameter_lines(template: &Value, parameters: &Parameters) -> Vec<String> {
    let mut before = parameters.clone();
    before.set.clear();
    let mut lines = Vec::new();
    for (name, new) in &parameters.set {
        let old = before.get(name);
        if old == *new || [GENERATORS, REVISION].contains(&name.as_str()) {
            continue;
        }
        lines.push(if template["Parameters"][name]["NoEcho"] == true {
            format!("set {name} (hidden)")
        } else {
            format!("set {name}={new} (was {})", if old.is_empty() { "empty" } else { &old })
        });
    }
    lines
}

/// Replaces the functions' added and removed versions, whose names are hashes, with one line.
fn resource_lines(mut changes: Vec<ResourceChange>) -> Vec<String> {
    changes.sort();
    let (versions, others): (Vec<_>, Vec<_>) = changes.into_iter().partition(|change| change.kind == VERSION);
    let mut lines: Vec<String> = others
        .iter()
        .map(|ResourceChange { action, logical_id, kind }| format!("{action} {logical_id} ({kind})"))
        .collect();
    let published = versions.iter().filter(|change| change.action == "add").count();
    lines.extend((published > 0).then(|| format!("publish a new version of {published} functions")));
    lines
}

/// A change set does not show what changes inside a nested stack.
fn nested_stack_lines(changes: &[ResourceChange]) -> Vec<String> {
    changes
        .iter()
        .filter(|change| change.kind == NESTED_STACK && !matches!(change.action, "add" | "remove"))
        .map(|change| {
            format!(
                "update the nested stack {}; its changes and replacements are not listed",
                change.logical_id
            )
        })
        .collect()
}

/// The steps outside the network's own stack.
fn other_lines(arguments: &DeployArgs, parameters: &Parameters) -> Vec<String> {
    let steps = [
        (parameters.is_open(HOTKEY), "use or create the validator's hotkey on this machine"),
        (arguments.prompts.is_some(), "upload the prompts"),
        (arguments.weights, "store the validator's hotkey in Secrets Manager"),
        (!arguments.edges.is_empty(), "deploy the edges; their changes are not listed"),
        (arguments.front, "deploy the front's stack; its changes are not listed"),
    ];
    steps.into_iter().filter(|(applies, _)| *applies).map(|(_, step)| step.to_owned()).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::parameters::tests::parameters;

    #[test]
    fn a_secret_parameter_is_not_shown() {
        let template = json!({ "Parameters": { "JudgeUrl": { "NoEcho": true } } });
        let changed = parameters("Worker=none WaitingMiners=1", "Worker=none WaitingMiners=2 JudgeUrl=key");
        let lines = parameter_lines(&template, &changed.unwrap());
        assert_eq!(lines, ["set JudgeUrl (hidden)", "set WaitingMiners=2 (was 1)"]);
    }

    #[test]
    fn a_changed_nested_stack_is_said_to_hide_its_changes() {
        let change = |action, id: &str, kind: &str| ResourceChange {
            action,
            logical_id: id.to_owned(),
            kind: kind.to_owned(),
        };
        let changes = [
            change("add", "BudgetStack", NESTED_STACK),
            change("change", "Gateway", "AWS::Lambda::Function"),
            change("change", "WorkerStack", NESTED_STACK),
        ];
        assert_eq!(
            nested_stack_lines(&changes),
            ["update the nested stack WorkerStack; its changes and replacements are not listed"]
        );
    }

    #[test]
    fn a_new_stack_gets_the_resources_whose_conditions_hold() {
        let template = json!({
            "Conditions": {
                "IsOff": { "Fn::Equals": [{ "Ref": "Worker" }, "none"] },
                "IsOn": { "Fn::Not": [{ "Condition": "IsOff" }] },
                "Both": { "Fn::And": [{ "Condition": "IsOn" }, { "Condition": "IsOff" }] },
                "Either": { "Fn::Or": [{ "Condition": "IsOn" }, { "Condition": "IsOff" }] },
            },
            "Resources": {
                "A": {}, "B": { "Condition": "Both" }, "C": { "Condition": "Either" },
                "D": { "Condition": "IsOff" }, "E": { "Condition": "IsOn" },
            },
        });
        let added = new_resources(&template, &parameters("", "Worker=none").unwrap());
        assert_eq!(added.iter().map(|change| &*change.logical_id).collect::<String>(), "ACD");
    }
}
