//! What the network says of a result without a look at the prompt.

use anyhow::Context as _;
use sn17_core::policy::Policy;
use sn17_render::{
    BBOX_DEFAULT, CpuRenderer, RenderBudget, Renderer as _, ValidityRules, WHITE, scoring_views,
};
use sn17_splat::Limits;

/// Of the network's views only each fourth is rendered here: an object that is too costly is so from most sides.
const VIEWS_STEP: usize = 4;

/// Fails if the network would refuse this result whatever it was asked for. A refused result costs its miner a longer
/// cooldown than an empty one.
pub(crate) fn check(spz: &[u8]) -> anyhow::Result<()> {
    examine(spz).context("the network would refuse this splat")
}

fn examine(spz: &[u8]) -> anyhow::Result<()> {
    let rules = Policy::default().submissions;
    anyhow::ensure!(
        spz.len() as u64 <= rules.splat_bytes_max,
        "it has {} bytes when compressed, at most {} are accepted",
        spz.len(),
        rules.splat_bytes_max
    );
    let limits = Limits::default().with_splats_max(u32::try_from(rules.splats_max).unwrap_or(u32::MAX));
    let splats = sn17_splat::decode(spz, &limits)?;
    sn17_render::check(&splats, &ValidityRules::default())?;
    let scene = sn17_render::normalise(&splats, BBOX_DEFAULT)?;
    let views: Vec<_> = scoring_views().into_iter().step_by(VIEWS_STEP).collect();
    let budget = RenderBudget { splats_max: rules.splats_max, ..RenderBudget::default() };
    match CpuRenderer.views(&scene, &views, WHITE, &budget) {
        Err(error) if !error.is_ours() => Err(error.into()),
        Ok(_) | Err(_) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use sn17_splat::procedural::{Quality, object};
    use sn17_splat::{Splats, encode_ply};

    use super::*;
    use crate::generator::network_splat;

    fn said(splats: &Splats) -> String {
        let spz = network_splat(&encode_ply(splats).unwrap()).unwrap();
        check(&spz).err().map(|error| format!("{error:#}")).unwrap_or_default()
    }

    #[test]
    fn what_the_network_refuses_unseen_is_refused_here() {
        let good = object("a lamp", Quality::Intact, 1);
        assert_eq!(said(&good), "");

        let mut large = good.clone();
        large.scales.iter_mut().step_by(2).for_each(|scales| *scales = [2.0; 3]);
        assert!(said(&large).contains("can be rendered"), "{}", said(&large));

        let faint = Splats { opacities: vec![-12.0; good.len()], ..good.clone() };
        assert!(said(&faint).contains("are transparent"), "{}", said(&faint));

        let few = |count: usize| Splats {
            positions: good.positions[..count].to_vec(),
            scales: good.scales[..count].to_vec(),
            rotations: good.rotations[..count].to_vec(),
            opacities: good.opacities[..count].to_vec(),
            colors: good.colors[..count].to_vec(),
            sh: Vec::new(),
            sh_degree: 0,
            antialiased: false,
        };
        let least = ValidityRules::default().splats_min;
        let words =
            "the network would refuse this splat: the object has 6999 splats, at least 7000 are needed";
        assert_eq!(said(&few(least - 1)), words);
        assert_eq!(said(&few(least)), "");
        assert!(check(b"no splat").is_err());
    }
}
