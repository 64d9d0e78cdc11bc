//! Which sections a policy has in a file.

use serde::ser::SerializeMap as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::Policy;

/// An on-demand network's policy is written without `incentives`, which have no effect there.
impl Serialize for Policy {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut file = serializer.serialize_map(None)?;
        macro_rules! write_sections {
            ($($section:ident),+) => {
                // The pattern is exhaustive, so that a new section cannot be forgotten.
                let Self { $($section,)+ on_demand, incentives } = self;
                $(file.serialize_entry(stringify!($section), $section)?;)+
                match on_demand {
                    Some(rules) => file.serialize_entry("on_demand", rules)?,
                    None => file.serialize_entry("incentives", incentives)?,
                }
            };
        }
        write_sections! {
            miners, tasks, lending, gateways, submissions, metrics, rewards, duels, judge, glicko, fair_play, weights,
            prompts, collector, nonces, history
        }
        file.end()
    }
}

/// Reads an optional section, and rejects `null`. A deployment recognises an on-demand policy by the section's name alone.
pub(super) fn present<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    section: D,
) -> Result<Option<T>, D::Error> {
    T::deserialize(section).map(Some)
}
