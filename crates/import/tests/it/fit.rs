//! A result that is thinned to fit keeps its look.

use sn17_import::{encode_for_network, fit};
use sn17_render::{BBOX_DEFAULT, RenderBudget, WHITE, normalise, scoring_views};
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Limits, Splats, decode, inspect};

fn picture(spz: &[u8]) -> Vec<u8> {
    let scene = normalise(&decode(spz, &Limits::default()).unwrap(), BBOX_DEFAULT).unwrap();
    sn17_render::render(&scene, &scoring_views()[1], WHITE, &RenderBudget::default()).unwrap().pixels
}

fn squared_error(one: &[u8], other: &[u8]) -> u64 {
    picture(one).iter().zip(picture(other)).map(|(a, b)| u64::from(a.abs_diff(b)).pow(2)).sum()
}

#[test]
fn merging_looks_better_than_leaving_out() {
    fn third<T: Copy>(all: &[T]) -> Vec<T> {
        all.iter().copied().step_by(3).collect()
    }
    let robot = object("a red robot", Quality::Intact, 1);
    let (positions, scales, rotations) =
        (third(&robot.positions), third(&robot.scales), third(&robot.rotations));
    let sparse = Splats {
        positions,
        scales,
        rotations,
        opacities: third(&robot.opacities),
        colors: third(&robot.colors),
        ..Splats::default()
    };
    let [whole, sparse] = [&robot, &sparse].map(|splats| encode_for_network(splats).unwrap());
    let merged = fit(&whole, sparse.len() as u64, usize::MAX, 1).unwrap().unwrap();
    assert!((sparse.len() * 8 / 10..=sparse.len()).contains(&merged.len()));
    let errors = [&merged, &sparse].map(|thinned| squared_error(&whole, thinned));
    assert!(2 * errors[0] < errors[1], "{errors:?}");
}

#[test]
fn only_what_exceeds_a_limit_is_changed_and_harmonics_go_first() {
    let lamp = object("a lamp", Quality::Intact, 1);
    let count = lamp.len();
    let sh = (0..9 * count).map(|at| (at as f32).sin()).collect();
    let spz = encode_for_network(&Splats { sh, sh_degree: 1, ..lamp }).unwrap();
    let bytes = spz.len() as u64;
    let fitted =
        |bytes, splats| fit(&spz, bytes, splats, 7000).unwrap().map(|file| inspect(&file).unwrap().splats);
    assert_eq!(fitted(bytes, count), None);
    assert_eq!(fitted(bytes - 1, count), Some(count as u64));
    assert_eq!(fitted(bytes, count - 1), Some(count as u64 - 1));
    assert!(fit(&spz, 1000, count, 7000).unwrap_err().to_string().starts_with("even as 7000 splats"));
}
