//! The stack's settings that the edges follow. The sweeper copies them from its variables to one row of the table.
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
use crate::settings::{Variable, cleaned};

/// An edge that disagreed with the stack about one of these would break the network's rules.
const RULES: [Variable; 5] =
    [Variable::ValidatorHotkey, Variable::Shards, Variable::Policy, Variable::RefusedWords, Variable::Judge];
/// An edge may have its own value for one of these.
const DEFAULTS: [Variable; 3] = [Variable::PublicUrl, Variable::NetworkName, Variable::Contact];

/// The texts of the stack's variables, by name. An edge ignores names that it does not know.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StackSettings(BTreeMap<String, String>);

impl StackSettings {
    /// Reads the variables that the edges follow with `lookup`.
    pub fn from_lookup(lookup: impl Fn(&str) -> Option<String>) -> Self {
        let read =
            |variable: &Variable| Some((variable.name().to_owned(), cleaned(lookup(variable.name())?)?));
        Self(RULES.iter().chain(&DEFAULTS).filter_map(read).collect())
    }

    /// The value of an edge's variable, given the edge's `own` value.
    pub(crate) fn resolve(&self, name: &str, own: Option<String>) -> Option<String> {
        let is_in = |variables: &[Variable]| variables.iter().any(|variable| variable.name() == name);
        let of_stack = self.0.get(name).cloned();
        match (is_in(&RULES), is_in(&DEFAULTS)) {
            (true, _) => of_stack,
            (_, true) => own.or(of_stack),
            (false, false) => own,
        }
    }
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

    /// `None` if the stack has published none, as releases up to 0.6.0 do not.
    pub(crate) async fn read(&self) -> PortResult<Option<StackSettings>> {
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
