//! Which splats are refused before they are rendered.

use sn17_render::{InvalidSplat, ValidityRules};
use sn17_splat::Splats;

/// Of a trusted miner's splats so many may be transparent: some generators do not prune them.
const TRUSTED_TRANSPARENT_SHARE_MAX: f64 = 0.99;

/// A competition refuses splats that are cheap to make without a generator: few, unrotated, or padded with transparent ones.
/// Where no tricks are looked for, only a broken file is refused, and the models judge the rest.
pub fn check_validity(splats: &Splats, looks_for_tricks: bool) -> Result<(), InvalidSplat> {
    let strict = ValidityRules::default();
    if looks_for_tricks {
        return sn17_render::check(splats, &strict);
    }
    let lenient =
        ValidityRules { splats_min: 1, transparent_share_max: TRUSTED_TRANSPARENT_SHARE_MAX, ..strict };
    match sn17_render::check(splats, &lenient) {
        // It is checked last, so it hides no other fault.
        Err(InvalidSplat::IdentityRotations) => Ok(()),
        checked => checked,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row_of(count: u16) -> Splats {
        Splats {
            positions: (0..count).map(|at| [f32::from(at) / f32::from(count); 3]).collect(),
            scales: vec![[-5.0; 3]; count.into()],
            rotations: vec![[0.5; 4]; count.into()],
            opacities: vec![2.0; count.into()],
            colors: vec![[0.0; 3]; count.into()],
            ..Splats::default()
        }
    }

    fn transparent_of_10_000(count: usize) -> Splats {
        let mut splats = row_of(10_000);
        splats.opacities[..count].fill(-12.0);
        splats
    }

    #[test]
    fn only_a_competition_refuses_few_unrotated_or_unpruned_splats() {
        let unrotated = Splats { rotations: vec![[1.0, 0.0, 0.0, 0.0]; 10_000], ..row_of(10_000) };
        for splats in [row_of(5_000), unrotated, transparent_of_10_000(9_900)] {
            assert!(check_validity(&splats, true).is_err());
            assert_eq!(check_validity(&splats, false), Ok(()));
        }
    }

    #[test]
    fn a_broken_file_is_refused_everywhere() {
        let blur = Splats { scales: vec![[0.01; 3]; 10_000], ..row_of(10_000) };
        for splats in [row_of(0), blur, transparent_of_10_000(9_901)] {
            assert!(check_validity(&splats, true).is_err());
            assert!(check_validity(&splats, false).is_err());
        }
    }
}
