//! The stack's release, and its settings that the edges follow. The sweeper copies them to one row of the table.
//!
//! The row is not a record, so that backups leave it out: it describes a deployment, not a network's data.

use std::collections::BTreeMap;

use aws_sdk_dynamodb::Client;
use serde::{Deserialize, Serialize};
use sn17_app::ports::{PortError, PortErrorKind, PortResult};

use crate::error::port_error;
use crate::ledger::attributes::{key_of, values};
use crate::schema::VALUE;
use crate::schema::names::Place;
use crate::schema::row::Attribute;
use crate::settings::{Role, Variable, cleaned};

/// This program's release.
pub const RELEASE: &str = env!("CARGO_PKG_VERSION");
const RELEASE_KEY: &str = "release";

/// An edge that disagreed with the stack about one of these would break the network's rules.
const RULES: [Variable; 5] =
    [Variable::ValidatorHotkey, Variable::Shards, Variable::Policy, Variable::RefusedWords, Variable::Judge];
/// An edge may have its own value for one of these.
const DEFAULTS: [Variable; 3] = [Variable::PublicUrl, Variable::NetworkName, Variable::Contact];

/// The variables that an edge reads from its own host.
pub fn own_edge_variables() -> impl Iterator<Item = Variable> {
    Role::Edge.variables().iter().copied().filter(|variable| !RULES.contains(variable))
}

/// A component of another release would apply other rules than its stack, and drop the fields that it does not know.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "this {component} runs sn17 {RELEASE}, but its stack runs {}; deploy both from the same release \
     (docs/operators/upgrading.md)",
    .of_stack.as_ref().map_or_else(|| "an earlier release".to_owned(), |release| format!("sn17 {release}"))
)]
pub struct OtherRelease {
    component: &'static str,
    of_stack: Option<String>,
}

/// Fails unless the stack runs this program's release. `component` says what this program is, such as `edge`.
pub fn check_release(component: &'static str, of_stack: Option<&str>) -> Result<(), OtherRelease> {
    if of_stack == Some(RELEASE) {
        return Ok(());
    }
    Err(OtherRelease { component, of_stack: of_stack.map(str::to_owned) })
}

/// The stack's release and the texts of its variables. Every value is a string, so that any release can read the row and
/// report a mismatch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StackSettings(BTreeMap<String, String>);

impl StackSettings {
    /// Reads the variables that the edges follow with `lookup`.
    pub fn from_lookup(lookup: impl Fn(&str) -> Option<String>) -> Self {
        let read = |variable: &Variable| Some((key(variable.name()), cleaned(lookup(variable.name())?)?));
        let release = (RELEASE_KEY.to_owned(), RELEASE.to_owned());
        Self(RULES.iter().chain(&DEFAULTS).filter_map(read).chain([release]).collect())
    }

    pub fn release(&self) -> Option<&str> {
        self.0.get(RELEASE_KEY).map(String::as_str)
    }

    /// The stack's value of a variable.
    pub(crate) fn get(&self, name: &str) -> Option<String> {
        self.0.get(&key(name)).cloned()
    }
}

/// A variable's key in the row. An edge that does not compare releases looks for the variable's own name. It finds no
/// hotkey, and therefore stops too.
fn key(name: &str) -> String {
    name.trim_start_matches("SN17_").to_ascii_lowercase()
}

/// The row of the [`StackSettings`] in a table.
#[derive(Clone, Debug)]
pub struct SettingsRow {
    client: Client,
    table: String,
}

impl SettingsRow {
    pub fn new(client: Client, table: impl Into<String>) -> Self {
        Self { client, table: table.into() }
    }

    /// Writes the settings unless the row has them already, since a read costs a tenth of a write or less.
    pub async fn publish(&self, settings: &StackSettings) -> PortResult<()> {
        if self.read().await.is_ok_and(|stored| stored.as_ref() == Some(settings)) {
            return Ok(());
        }
        let mut item = key_of(&Place::of_stack_settings());
        item.extend(values([(VALUE, Attribute::Text(serde_json::json!(settings).to_string()))]));
        let put = self.client.put_item().table_name(&self.table).set_item(Some(item));
        put.send().await.map_err(|error| port_error("publish the stack's settings", &error))?;
        Ok(())
    }

    /// `None` until the stack's sweeper has run.
    pub async fn read(&self) -> PortResult<Option<StackSettings>> {
        let get = self.client.get_item().table_name(&self.table).consistent_read(true);
        let get = get.set_key(Some(key_of(&Place::of_stack_settings())));
        let found = get.send().await.map_err(|error| port_error("read the stack's settings", &error))?;
        let Some(item) = found.item else { return Ok(None) };
        let json = item.get(VALUE).and_then(|value| value.as_s().ok()).map_or("", String::as_str);
        serde_json::from_str(json).map(Some).map_err(|error| {
            PortError::new(PortErrorKind::Corrupt, format!("the stack's settings are not valid: {error}"))
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_row_names_the_release_and_no_variable() {
        let settings = StackSettings::from_lookup(|name| name.ends_with("KEY").then(|| "address".to_owned()));
        assert_eq!(json!(settings), json!({ "release": RELEASE, "validator_hotkey": "address" }));
    }

    #[test]
    fn a_mismatch_names_both_releases() {
        check_release("edge", Some(RELEASE)).unwrap();
        for (of_stack, named) in [(Some("99.0.0"), "sn17 99.0.0"), (None, "an earlier release")] {
            let error = check_release("edge", of_stack).unwrap_err().to_string();
            let expected = format!("this edge runs sn17 {RELEASE}, but its stack runs {named}; deploy both");
            assert!(error.starts_with(&expected), "{error}");
        }
    }
}
