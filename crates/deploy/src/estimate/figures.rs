//! The figures that the cost model in `tools/scaling` has written.

use std::collections::BTreeMap;

use anyhow::Context;

/// US dollars by component, and the few quantities that relate the components.
pub(super) struct Figures(BTreeMap<&'static str, f64>);

impl Figures {
    pub(super) fn load() -> anyhow::Result<Self> {
        Ok(Self(serde_json::from_str(include_str!("../estimate.json"))?))
    }

    pub(super) fn get(&self, name: &str) -> anyhow::Result<f64> {
        self.0.get(name).copied().with_context(|| format!("no cost of {name}"))
    }
}
