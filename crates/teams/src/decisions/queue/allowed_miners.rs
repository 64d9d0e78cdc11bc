//! Decides which miners may take a task: those that the client names, and that support the task's views and options.

use std::collections::BTreeSet;

use sn17_core::scoring::PromptKind;
use sn17_core::{Hotkey, ss58};
use sn17_wire::members::read_name;

use crate::model::library::catalogue::Maker;
use crate::model::miner::capabilities::suggest_name;
use crate::model::miner::status::MinerStatus;
use crate::model::queue::chosen::names_of;
use crate::model::task::metadata::TaskMetadata;

/// Maximum number of miners that an error message suggests.
const LISTED_MAX: usize = 20;

/// Stands in for the miners of a task that no miner supports at present, because an empty list would allow every miner.
const NO_MINER: Hotkey = Hotkey([0; 32]);

/// The miners that may take a task now. Empty if any miner may.
///
/// Support for views and options is decided anew each time, so that a generator which joins later can take a waiting task.
pub fn current(metadata: &TaskMetadata, statuses: &[MinerStatus]) -> Vec<Maker> {
    let named = &metadata.allowed_miners;
    if metadata.inputs.is_empty() {
        return named.clone();
    }
    let mut allowed = Vec::new();
    for status in statuses.iter().filter(|status| status.supports(&metadata.inputs)) {
        let hotkey = status.presence.hotkey;
        if named.is_empty() {
            allowed.push(Maker { hotkey, name: ss58::encode(&hotkey) });
        }
        allowed.extend(named.iter().find(|miner| miner.hotkey == hotkey).cloned());
    }
    if allowed.is_empty() {
        allowed.push(Maker { hotkey: NO_MINER, name: "one that supports its views and options".to_owned() });
    }
    allowed
}

/// The miner with this name or SS58 address. Case matters only if two names differ in nothing else.
pub fn find_miner<'a>(miners: &'a [Maker], wanted: &str) -> Option<&'a Maker> {
    if let Ok(hotkey) = ss58::decode(wanted) {
        return miners.iter().find(|miner| miner.hotkey == hotkey);
    }
    let name = read_name(wanted).ok()?;
    let lower_case = name.to_lowercase();
    let alike: Vec<&Maker> = miners.iter().filter(|miner| miner.name.to_lowercase() == lower_case).collect();
    match alike[..] {
        [only] => Some(only),
        _ => alike.into_iter().find(|miner| miner.name == name),
    }
}

/// The miners with these names, without duplicates. The error is a message for the client.
pub fn resolve(
    names: &[String],
    kind: PromptKind,
    miners: &[Maker],
    statuses: &[MinerStatus],
) -> Result<Vec<Maker>, String> {
    let takers: Vec<Maker> =
        miners.iter().filter(|miner| takes(statuses, miner.hotkey, kind)).cloned().collect();
    let prompts = if kind == PromptKind::Text { "text prompts" } else { "images" };
    let mut allowed = Vec::new();
    for name in names {
        let Some(miner) = find_miner(miners, name) else {
            let known: Vec<&str> = miners.iter().map(|miner| miner.name.as_str()).collect();
            let suggestion = suggest_name(name, &known);
            return Err(format!("there is no generator {name:?}{suggestion}; {}", advice(&takers, prompts)));
        };
        if !allowed.contains(miner) {
            allowed.push(miner.clone());
        }
    }
    if !allowed.iter().any(|miner| takers.contains(miner)) {
        return Err(format!("{} cannot take {prompts}; {}", names_of(&allowed), advice(&takers, prompts)));
    }
    Ok(allowed)
}

/// Whether `names` are exactly the `allowed` miners of a task, by their former names or their names among `current`.
pub fn are_same(names: &[String], allowed: &[Maker], current: &[Maker]) -> bool {
    let found = names.iter().map(|name| find_miner(allowed, name).or_else(|| find_miner(current, name)));
    let hotkeys: Option<BTreeSet<Hotkey>> = found.map(|miner| Some(miner?.hotkey)).collect();
    hotkeys == Some(allowed.iter().map(|miner| miner.hotkey).collect())
}

fn takes(statuses: &[MinerStatus], hotkey: Hotkey, kind: PromptKind) -> bool {
    statuses.iter().any(|status| status.presence.hotkey == hotkey && status.takes(kind))
}

fn advice(takers: &[Maker], prompts: &str) -> String {
    if takers.is_empty() {
        return format!("no generator of this network takes {prompts}");
    }
    let names: Vec<&str> = takers.iter().map(|taker| taker.name.as_str()).collect();
    format!("for {prompts}, choose from {}", short_list(&names))
}

/// The names of generators for an error message, which has room for only some of them.
pub fn short_list(names: &[&str]) -> String {
    if names.len() <= LISTED_MAX {
        return names.join(", ");
    }
    format!(
        "{} and the others that `sn17 generators` or `GET /v1/generators` lists",
        names[..LISTED_MAX].join(", ")
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_list_of_names_is_shortened() {
        let longest = ["m"; LISTED_MAX].join(", ");
        assert_eq!(short_list(&["m"; LISTED_MAX]), longest);
        assert!(short_list(&["m"; LISTED_MAX + 1]).starts_with(&format!("{longest} and the others")));
    }
}
