//! The generators' API keys in Secrets Manager. No type here implements `Debug`, and no message contains a key.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, ensure};
use serde_json::{Value, json};

use crate::account::Account;
use crate::sdk;

/// The shortest time for which Secrets Manager lets a deleted secret be recovered.
const RECOVERY_DAYS: u8 = 7;

/// Keys by their environment variables.
type KeysByVariable = BTreeMap<String, String>;

pub(super) struct Keys {
    /// A name or an ARN.
    secret_id: String,
    state: SecretState,
    /// Whether `deploy` has created the secret. Other software may use an operator's secret too.
    is_own: bool,
    stored: KeysByVariable,
    wanted: KeysByVariable,
}

enum SecretState {
    Missing {
        placeholder_arn: String,
    },
    /// Its name cannot be used for a new secret until the recovery period has ended.
    Deleted {
        arn: String,
    },
    Exists {
        arn: String,
    },
}

fn own_secret_name(stack: &str) -> String {
    format!("sn17/{stack}/generator-keys")
}

/// Whether `arn` is of the secret that `deploy` creates for this stack.
pub(crate) fn is_own_secret(stack: &str, arn: &str) -> bool {
    arn.rsplit_once('-')
        .is_some_and(|(start, _)| start.ends_with(&format!(":secret:{}", own_secret_name(stack))))
}

impl Keys {
    /// Reads the secret `arn`. Without an ARN, reads the stack's own secret, which an interrupted deployment may have left.
    pub(super) fn read(account: &Account, stack: &str, arn: &str) -> anyhow::Result<Self> {
        let own_name = own_secret_name(stack);
        let mut secret = describe(account, if arn.is_empty() { &own_name } else { arn })?;
        let is_own = arn.is_empty() || is_own_secret(stack, arn);
        if is_own && secret.is_null() {
            // The secret may have been created again, with another ARN.
            secret = describe(account, &own_name)?;
        }
        let state = match secret["ARN"].as_str().map(str::to_owned) {
            None => SecretState::Missing { placeholder_arn: account.placeholder_secret_arn(&own_name) },
            Some(arn) if !secret["DeletedDate"].is_null() => SecretState::Deleted { arn },
            Some(arn) => SecretState::Exists { arn },
        };
        let stored = if let SecretState::Exists { arn } = &state {
            // The parser's error could quote a key.
            serde_json::from_str(&account.secret(arn)?).ok().with_context(|| {
                format!(r#"the secret {arn} must contain a JSON object such as {{"MESHY_API_KEY": "…"}}"#)
            })?
        } else {
            ensure!(
                is_own,
                "the secret {arn} does not exist: check the ARN and its region, or pass GeneratorKeysSecretArn="
            );
            KeysByVariable::new()
        };
        let secret_id = if is_own { own_name } else { arn.to_owned() };
        Ok(Self { secret_id, state, is_own, wanted: stored.clone(), stored })
    }

    pub(super) fn variables(&self) -> impl Iterator<Item = &str> {
        self.stored.keys().map(String::as_str)
    }

    /// Takes every needed or stored key from `environment` if its variable is set.
    pub(super) fn update(
        &mut self,
        needed: &BTreeSet<&str>,
        environment: impl Fn(&str) -> Option<String>,
    ) -> anyhow::Result<()> {
        for variable in needed.iter().copied().chain(self.stored.keys().map(String::as_str)) {
            if let Some(key) = environment(variable).filter(|key| !key.trim().is_empty()) {
                self.wanted.insert(variable.to_owned(), key.trim().to_owned());
            }
            ensure!(
                self.wanted.contains_key(variable),
                "set the environment variable {variable} to your API key"
            );
        }
        Ok(())
    }

    /// Forgets the keys that no generator needs.
    pub(super) fn retain(&mut self, needed: &BTreeSet<&str>) {
        if self.is_own {
            self.wanted.retain(|variable, _| needed.contains(variable.as_str()));
        }
    }

    pub(super) fn arn(&self) -> String {
        match &self.state {
            SecretState::Missing { placeholder_arn: arn }
            | SecretState::Deleted { arn }
            | SecretState::Exists { arn } => arn.clone(),
        }
    }

    pub(super) fn changes(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (variable, key) in &self.wanted {
            match self.stored.get(variable) {
                None => lines.push(format!("add {variable}")),
                Some(old) if old != key => lines.push(format!("replace {variable}")),
                Some(_) => {}
            }
        }
        let removed = self.stored.keys().filter(|variable| !self.wanted.contains_key(*variable));
        lines.extend(removed.map(|variable| format!("remove {variable}")));
        lines
    }

    /// Returns the secret's ARN.
    pub(super) fn store(&self, account: &Account) -> anyhow::Result<String> {
        let text = serde_json::to_string(&self.wanted)?;
        match &self.state {
            SecretState::Missing { .. } => {
                let secret = json!({
                    "Name": self.secret_id,
                    "Description": "The API keys of the stack's hosted generators.",
                    "SecretString": text,
                });
                return sdk::text(&account.sdk.call("secretsmanager", "create_secret", secret)?, "/ARN");
            }
            SecretState::Deleted { arn } => {
                account.sdk.call("secretsmanager", "restore_secret", json!({ "SecretId": arn }))?;
                account.set_secret(arn, &text)?;
            }
            SecretState::Exists { arn } if self.wanted != self.stored => account.set_secret(arn, &text)?,
            SecretState::Exists { .. } => {}
        }
        Ok(self.arn())
    }
}

/// Schedules the deletion of the secret that `deploy` has created. Returns a line for the operator if there is such a secret.
pub(crate) fn delete_own_secret(account: &Account, stack: &str) -> anyhow::Result<Option<String>> {
    let name = own_secret_name(stack);
    let secret = describe(account, &name)?;
    if secret.is_null() {
        return Ok(None);
    }
    if secret["DeletedDate"].is_null() {
        let input = json!({ "SecretId": secret["ARN"], "RecoveryWindowInDays": RECOVERY_DAYS });
        account.sdk.call("secretsmanager", "delete_secret", input)?;
    }
    Ok(Some(format!(
        "remains  for {RECOVERY_DAYS} days, the deleted secret {name}; its API keys stay valid until you revoke them at \
         their services"
    )))
}

/// Returns null if the secret does not exist.
fn describe(account: &Account, id: &str) -> anyhow::Result<Value> {
    let input = json!({ "SecretId": id });
    account.sdk.call_unless("ResourceNotFoundException", "secretsmanager", "describe_secret", input)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keys(is_own: bool) -> Keys {
        let stored: KeysByVariable =
            ["KEPT", "OLD", "ROTATED"].map(|variable| (variable.to_owned(), "old-key".to_owned())).into();
        let state = SecretState::Exists { arn: String::new() };
        Keys { secret_id: String::new(), state, is_own, wanted: stored.clone(), stored }
    }

    fn environment(variable: &str) -> Option<String> {
        match variable {
            "KEPT" => Some(" ".to_owned()),
            "NEW" | "ROTATED" | "UNRELATED" => Some("new-key\n".to_owned()),
            _ => None,
        }
    }

    #[test]
    fn a_set_variable_replaces_its_key_and_an_unset_variable_keeps_it() {
        let needed = ["KEPT", "NEW", "ROTATED"].into();
        for (is_own, removed) in [(true, &["remove OLD"][..]), (false, &[])] {
            let mut keys = keys(is_own);
            keys.update(&needed, environment).unwrap();
            keys.retain(&needed);
            assert_eq!(keys.changes(), [&["add NEW", "replace ROTATED"], removed].concat());
            assert_eq!((&*keys.wanted["KEPT"], &*keys.wanted["ROTATED"]), ("old-key", "new-key"));
        }
    }

    #[test]
    fn a_missing_key_is_an_error() {
        let error = keys(true).update(&["OTHER"].into(), environment).unwrap_err();
        assert_eq!(error.to_string(), "set the environment variable OTHER to your API key");
    }
}
