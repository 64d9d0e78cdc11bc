//! The views and options that a preset declares, and the placeholders that a task's values give.

use std::collections::BTreeMap;

use anyhow::{Context as _, ensure};
use serde::Deserialize;
use serde_json::Value;
use sn17_teams::model::miner::capabilities::{CAPABILITIES_BYTES_MAX, Capabilities, allows, describe};
use sn17_wire::inputs::{OPTION_BYTES_MAX, OPTIONS_MAX, OptionValues, View};
use sn17_wire::synapse::ProtocolTask;
use sn17_wire::v1::GeneratorOption;

use crate::placeholders::Values;
use crate::prompt::seed_of;

/// The placeholder for the list of a task's views.
const ALL_VIEWS: &str = "views";
const BUILT_IN_NAMES: [&str; 7] = ["prompt", "seed", "image", "image_base64", "model", "version", ALL_VIEWS];

#[derive(Clone, Debug, Default)]
pub(crate) struct Parameters {
    /// In the order of the `{views}` placeholder.
    pub(crate) views: Vec<View>,
    pub(crate) options: BTreeMap<String, PresetOption>,
    /// The placeholders of other models' options, which the steps that all models share may have.
    pub(crate) unset: Vec<String>,
    pub(crate) seed_max: Option<u32>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct PresetOption {
    #[serde(rename = "type")]
    kind: String,
    #[serde(default)]
    description: String,
    minimum: Option<f64>,
    maximum: Option<f64>,
    #[serde(default)]
    choices: Vec<Value>,
    /// `null` leaves the choice to the service.
    #[serde(default)]
    default: Value,
    /// Further placeholders that have a value only if the option has one.
    #[serde(default)]
    implies: BTreeMap<String, Value>,
    /// In a ComfyUI workflow, the names of the node inputs that get the value. The option then has no placeholder.
    #[serde(default)]
    pub(crate) inputs: Vec<String>,
}

impl Parameters {
    pub(crate) fn validate(&self) -> anyhow::Result<()> {
        let count = |view: &View| self.views.iter().filter(|other| *other == view).count();
        ensure!(
            self.views.is_empty()
                || count(&View::Front) == 1 && self.views.iter().all(|view| count(view) == 1),
            "`views` must include `front`, and name each view once"
        );
        ensure!(self.options.len() <= OPTIONS_MAX, "`options` has more than {OPTIONS_MAX} options");
        for (name, option) in &self.options {
            option.validate(name).with_context(|| format!("the option `{name}`"))?;
        }
        let bytes = self.capabilities().to_header().map_or(0, |header| header.len());
        ensure!(
            bytes <= CAPABILITIES_BYTES_MAX,
            "`options` takes {bytes} bytes, and a network accepts {CAPABILITIES_BYTES_MAX}; shorten the descriptions"
        );
        Ok(())
    }

    pub(crate) fn capabilities(&self) -> Capabilities {
        let views = View::ALL.into_iter().filter(|view| self.views.contains(view));
        Capabilities {
            views: views.map(|view| view.name().to_owned()).collect(),
            options: self.options.iter().map(|(name, option)| (name.clone(), option.public())).collect(),
        }
    }

    pub(crate) fn option_placeholders(&self) -> impl Iterator<Item = &str> {
        let own = self.options.iter().flat_map(|(name, option)| option.placeholders(name));
        own.chain(&self.unset).map(String::as_str)
    }

    pub(crate) fn view_placeholders(&self) -> impl Iterator<Item = &'static str> {
        self.views.iter().map(|view| view.name()).chain((!self.views.is_empty()).then_some(ALL_VIEWS))
    }

    /// The placeholders for a task's text, seed and options. An option without a value is `null`.
    pub(crate) fn values(&self, task: &ProtocolTask, requested: &OptionValues) -> Values {
        let mut values = Values::of(task);
        for name in &self.unset {
            values.0.entry(name.clone()).or_default();
        }
        if let Some(seed_max) = self.seed_max {
            values.set("seed", u64::from(seed_of(task)) % (u64::from(seed_max) + 1));
        }
        for (name, option) in self.options.iter().filter(|(_, option)| option.inputs.is_empty()) {
            let value = option.value(name, requested);
            for (implied_name, implied) in &option.implies {
                let slot = values.0.entry(implied_name.clone()).or_default();
                if !value.is_null() {
                    slot.clone_from(implied);
                }
            }
            values.set(name, value.clone());
        }
        values
    }

    /// Sets `{image}` and the placeholders of the declared views. A view that `given` lacks is `null`.
    pub(crate) fn set_views(&self, values: &mut Values, given: &BTreeMap<View, Value>) {
        values.set("image", given.get(&View::Front).cloned());
        for view in &self.views {
            values.set(view.name(), given.get(view).cloned());
        }
        if !self.views.is_empty() {
            values.set(
                ALL_VIEWS,
                self.views.iter().filter_map(|view| given.get(view)).cloned().collect::<Value>(),
            );
        }
    }
}

impl PresetOption {
    pub(crate) fn placeholders<'a>(&'a self, name: &'a String) -> impl Iterator<Item = &'a String> {
        std::iter::once(name).chain(self.implies.keys())
    }

    pub(crate) fn value<'a>(&'a self, name: &str, requested: &'a OptionValues) -> &'a Value {
        requested.get(name).unwrap_or(&self.default)
    }

    fn public(&self) -> GeneratorOption {
        let mut option = GeneratorOption::default();
        option.kind.clone_from(&self.kind);
        option.description.clone_from(&self.description);
        option.minimum = self.minimum;
        option.maximum = self.maximum;
        option.choices.clone_from(&self.choices);
        option
    }

    fn validate(&self, name: &str) -> anyhow::Result<()> {
        for name in self.implies.keys().map(String::as_str).chain([name]) {
            let is_plain = name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_'));
            ensure!(
                is_plain && (1..=OPTION_BYTES_MAX).contains(&name.len()),
                "a name has 1 to {OPTION_BYTES_MAX} lower-case letters, digits and underscores"
            );
            ensure!(
                !BUILT_IN_NAMES.contains(&name) && View::named(name).is_none(),
                "{{{name}}} is a built-in placeholder; choose another name"
            );
        }
        ensure!(
            ["boolean", "integer", "number", "string"].contains(&self.kind.as_str()),
            "`type` must be boolean, integer, number or string"
        );
        // Free text would reach the generator without moderation.
        ensure!(self.kind != "string" || !self.choices.is_empty(), "a string option needs `choices`");
        let public = self.public();
        for value in self.choices.iter().chain([&self.default]).filter(|value| !value.is_null()) {
            ensure!(allows(&public, value), "{value} is not of its `type`, or is not {}", describe(&public));
        }
        Ok(())
    }
}
