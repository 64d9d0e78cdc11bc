//! The generator that needs nothing: objects composed from simple shapes, whole or damaged.

use anyhow::Context as _;
use sn17_splat::procedural::{self, Quality};
use sn17_splat::{Damage, Splats};
use sn17_wire::synapse::{PromptKind, ProtocolTask};

use super::nearest;

/// How the names of these generators begin.
pub(crate) const BUILT_IN: &str = "builtin:";
/// The name of the one without damage.
const WHOLE: &str = "procedural";
/// The name of the one that passes on things that it does not know.
const KNOWN_ONLY: &str = "known-only";
/// The amount of a damage that is named without one.
const AMOUNT: f32 = 0.5;

/// The share of its depth that a squashed object loses. The more it loses, the more a teapot looks like an inflated picture.
const SQUASH: f32 = 0.2;

/// Composes objects from simple shapes.
#[derive(Clone, Copy, Debug)]
pub struct Composer {
    pub(super) quality: Quality,
    /// Two miners must not hand in the same bytes for one prompt.
    pub(super) seed: u64,
    /// What every picture shows: a composer cannot interpret pictures.
    pub(super) picture_of: Option<&'static str>,
    /// Its kind, and its amount from 0 to 1.
    pub(super) damage: Option<(Damage, f32)>,
    /// Whether it is flattened a little first. Blur keeps the shape, which could be taken for a copy of another miner's.
    pub(super) is_squashed: bool,
    /// Whether it passes on what it does not know, instead of making the nearest thing.
    pub(super) is_known_only: bool,
}

impl Composer {
    /// Reads what follows [`BUILT_IN`]: `procedural`, `known-only`, or a damage such as `noise` or `noise=0.3`.
    pub(super) fn named(name: &str) -> anyhow::Result<Self> {
        let damage = (name != WHOLE && name != KNOWN_ONLY).then(|| damage(name)).transpose()?;
        Ok(Self {
            quality: Quality::Intact,
            seed: 0,
            picture_of: None,
            damage,
            is_squashed: false,
            is_known_only: name == KNOWN_ONLY,
        })
    }

    /// None if it passes on the task.
    pub(super) fn make(&self, task: &ProtocolTask) -> Option<Splats> {
        let words = match task.kind {
            PromptKind::Text => &task.prompt,
            PromptKind::Image => self.picture_of?,
        };
        let seed = self.seed ^ task.seed.map_or(0, u64::from);
        let whole = if self.is_known_only {
            procedural::known_object(words, self.quality, seed)?
        } else {
            nearest::object(words, self.quality, seed)
        };
        let whole = if self.is_squashed { Damage::Flat.of(&whole, SQUASH, seed) } else { whole };
        Some(match self.damage {
            Some((damage, amount)) => damage.of(&whole, amount, seed),
            None => whole,
        })
    }
}

fn damage(text: &str) -> anyhow::Result<(Damage, f32)> {
    let (name, amount) = match text.split_once('=') {
        Some((name, amount)) => (name, amount.parse().ok().filter(|amount| (0.0..=1.0).contains(amount))),
        None => (text, Some(AMOUNT)),
    };
    let names = Damage::ALL.map(|damage| format!("{damage:?}").to_lowercase());
    let known = names.iter().position(|known| known == name).with_context(|| {
        format!(
            "there is no generator {BUILT_IN}{name}; use {BUILT_IN}{WHOLE} or {BUILT_IN}{KNOWN_ONLY}, or {BUILT_IN}DEFECT to test scoring with one of these defects: {}",
            names.join(", ")
        )
    })?;
    Ok((Damage::ALL[known], amount.context("the amount of a damage is from 0 to 1, as in noise=0.3")?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_damage_is_named_with_or_without_its_amount() {
        let damage =
            |name| Composer::named(name).map(|composer| composer.damage).map_err(|error| error.to_string());
        assert_eq!(damage("procedural"), Ok(None));
        assert_eq!(damage("noise"), Ok(Some((Damage::Noise, AMOUNT))));
        assert_eq!(damage("missing=1"), Ok(Some((Damage::Missing, 1.0))));
        assert!(damage("noise=1.1").unwrap_err().contains("from 0 to 1"));
        assert!(damage("nois").unwrap_err().contains("noise, missing, floaters"));
        assert!(damage("procedral").unwrap_err().contains("; use builtin:procedural or "));
    }
}
