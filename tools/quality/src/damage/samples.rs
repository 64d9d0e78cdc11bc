//! The statistics of intact and damaged copies, on which the detector is trained.

use serde::{Deserialize, Serialize};
use sn17_render::{CpuRenderer, Framed, RenderBudget, Renderer as _, Surface, WHITE, surface_statistics};
use sn17_specimens::tilted;
use sn17_splat::{Damage, Limits, Splats, SpzDialect};

use super::edits::grainy;
use super::subjects::{Origin, Subject};
use crate::generated::corpus::seed_of;

/// Each kind of damage is applied once with a mild amount and once with a stronger one.
const AMOUNTS: [[f32; 2]; 2] = [[0.1, 0.3], [0.3, 0.8]];
/// Tilted copies show an intact object from other sides.
const TILTED_COPIES: u64 = 2;
/// The standard deviation of the brightness in a grainy copy with an amount of 1.
const GRAIN_MAX: f32 = 0.5;

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Sample {
    pub(super) origin: Origin,
    /// The kind of damage; empty for an intact object.
    pub(super) kind: String,
    pub(super) amount: f32,
    pub(super) statistics: Vec<f32>,
}

/// The object itself comes first. A copy that is too costly to render has no sample, because a network rejects it.
pub(super) fn of(subject: &Subject) -> anyhow::Result<Vec<Sample>> {
    let mut random = fastrand::Rng::with_seed(seed_of(&subject.name));
    let mut samples = Vec::new();
    let mut add = |kind: &str, amount, splats: &Splats| -> anyhow::Result<()> {
        let sample =
            |statistics| Sample { origin: subject.origin, kind: kind.to_owned(), amount, statistics };
        samples.extend(statistics(splats)?.map(sample));
        Ok(())
    };
    add("", 0.0, &subject.splats)?;
    for _ in 0..TILTED_COPIES {
        add("", 0.0, &tilted(&subject.splats, random.u64(..)))?;
    }
    for [low, high] in AMOUNTS {
        for damage in Damage::ALL.map(Some).into_iter().chain([None]) {
            let (amount, seed) = (low + (high - low) * random.f32(), random.u64(..));
            let (kind, copy) = match damage {
                Some(damage) => (damage.name(), damage.of(&subject.splats, amount, seed)),
                None => ("grain", grainy(&subject.splats, GRAIN_MAX * amount, seed)),
            };
            // Otherwise an upright object would be more suspicious than a tilted one.
            add(kind, amount, &if random.u8(..3) == 0 { tilted(&copy, seed) } else { copy })?;
        }
    }
    Ok(samples)
}

fn statistics(splats: &Splats) -> anyhow::Result<Option<Vec<f32>>> {
    let submitted = sn17_splat::encode_spz(splats, SpzDialect::Network, 1)?;
    let framed = Framed::new(&sn17_splat::decode(&submitted, &Limits::default())?)?;
    let budget = RenderBudget::default();
    let views = CpuRenderer.views(&framed.scene, &framed.own_views(), WHITE, &budget);
    let surface = Surface::of_framed(&framed, &mut CpuRenderer, &budget);
    Ok(views.ok().zip(surface.ok()).map(|(views, surface)| surface_statistics(&views, &surface)))
}
