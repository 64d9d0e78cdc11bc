//! What a stack may cost: the ceiling that its caps set, and its budget in regions whose CloudFormation cannot make one.

use serde_json::{Value, json};

use crate::account::Account;
use crate::parameters::Parameters;

/// The parameter that says whether the template makes the budget.
pub(crate) const IN_STACK: &str = "BudgetInStack";
const MONTH_SECS: f64 = 730.0 * 3600.0;
/// Dollars for a GB-second of Lambda, as in docs/reference/cost-model.md.
const ARM_PRICE: f64 = 13.3334e-6;
const X86_PRICE: f64 = 16.6667e-6;

/// Dollars for a month in which the functions are always as busy as they may be. Those without a cap share `unreserved` executions.
pub(crate) fn ceiling(template: &Value, parameters: &Parameters, unreserved: u64) -> f64 {
    let price = if parameters.get("Architecture") == "arm64" { ARM_PRICE } else { X86_PRICE };
    let month = |function: &str, price: f64, executions: u64| {
        let memory_mb =
            template["Resources"][function]["Properties"]["MemorySize"].as_f64().unwrap_or_default();
        memory_mb / 1024.0 * price * MONTH_SECS * executions as f64
    };
    let scorers = if parameters.has_scoring_function() {
        parameters.scorer_queues() * parameters.number("ScorerConcurrency")
    } else {
        0
    };
    let generators =
        if parameters.has_generator_function() { parameters.number("GeneratorConcurrency") } else { 0 };
    let mut shared = unreserved.saturating_sub(scorers + generators);
    let requests =
        ["Gateway", "Miner"].map(|function| match parameters.number(&format!("{function}Concurrency")) {
            0 => month(function, price, std::mem::take(&mut shared)),
            cap => month(function, price, cap),
        });
    requests.iter().sum::<f64>() + month("Scorer", X86_PRICE, scorers) + month("Generator", price, generators)
}

/// Makes, replaces or deletes the budget that the template leaves out.
pub(crate) fn apply(account: &Account, stack: &str, parameters: &Parameters) -> anyhow::Result<()> {
    let wanted = |parameters: &Parameters| {
        let (email, dollars) = (parameters.get("AlarmEmail"), parameters.get("MonthlyBudget"));
        (parameters.get(IN_STACK) == "false" && !email.is_empty() && dollars != "0")
            .then_some((email, dollars))
    };
    let (before, now) = (parameters.before().as_ref().and_then(wanted), wanted(parameters));
    if before.is_some() || now.is_some() {
        delete(account, stack)?;
    }
    let Some((email, dollars)) = now else { return Ok(()) };
    let notifications = [("ACTUAL", 80), ("FORECASTED", 100)].map(|(kind, percent)| {
        json!({
            "Notification": { "NotificationType": kind, "ComparisonOperator": "GREATER_THAN", "Threshold": percent },
            "Subscribers": [{ "SubscriptionType": "EMAIL", "Address": email }],
        })
    });
    let budget = json!({
        "BudgetName": name(account, stack),
        "BudgetType": "COST",
        "TimeUnit": "MONTHLY",
        "BudgetLimit": { "Amount": dollars, "Unit": "USD" },
    });
    let input =
        json!({ "AccountId": account.id, "Budget": budget, "NotificationsWithSubscribers": notifications });
    account.sdk.call("budgets", "create_budget", input).map(drop)
}

pub(crate) fn delete(account: &Account, stack: &str) -> anyhow::Result<()> {
    let input = json!({ "AccountId": account.id, "BudgetName": name(account, stack) });
    account.sdk.call_unless("NotFoundException", "budgets", "delete_budget", input).map(drop)
}

fn name(account: &Account, stack: &str) -> String {
    format!("{stack}-{}", account.region)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parameters::tests::parameters;

    #[test]
    fn the_ceiling_follows_the_caps_or_else_the_account() {
        let sized = |megabytes| json!({ "Properties": { "MemorySize": megabytes } });
        let template =
            json!({ "Resources": { "Gateway": sized(1769), "Miner": sized(256), "Scorer": sized(3008) } });
        let dollars = |named, unreserved| {
            format!(
                "{:.0}",
                ceiling(&template, &parameters("Architecture=arm64", named).unwrap(), unreserved)
            )
        };
        assert_eq!(dollars("ScorerConcurrency=16", 600), "14857");
        assert_eq!(dollars("GatewayConcurrency=0 MinerConcurrency=0 Worker=none", 1000), "60533");
    }
}
