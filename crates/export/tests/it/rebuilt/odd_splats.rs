//! Splats that are no ordinary object give a closed mesh or a sentence.

use glam::Vec3;
use sn17_export::mesh::MeshError;
use sn17_splat::Splats;

use crate::rebuilt::printed::Printed;
use crate::rebuilt::shapes::{OPAQUE, add, add_box, ball, directions, dust};

#[test]
#[ignore = "makes many meshes; `cargo xtask ci long` runs it"]
fn one_splat_is_a_ball_of_any_size() {
    for size in [1e-9, 1.0, 1e9] {
        let mut splats = Splats::default();
        add(&mut splats, Vec3::ZERO, size, OPAQUE);
        assert!(Printed::of(splats, 1_000).unwrap().size().min_element() > 95.0);
    }
}

#[test]
#[ignore = "makes many meshes; `cargo xtask ci long` runs it"]
fn a_line_is_a_rod_and_a_plane_a_plate() {
    for (steps, long_sides) in [([250, 0, 0], 1), ([250, 0, 250], 2)] {
        let mut splats = Splats::default();
        add_box(&mut splats, Vec3::ZERO, steps);
        let sides = Printed::of(splats, 2_000).unwrap().size().to_array();
        assert!(sides.iter().all(|side| *side > 97.0 || *side < 3.0), "{sides:?}");
        assert_eq!(sides.iter().filter(|side| **side > 97.0).count(), long_sides);
    }
}

#[test]
#[ignore = "makes many meshes; `cargo xtask ci long` runs it"]
fn thin_fog_has_no_surface() {
    for opacity_logit in [-2.9, -8.0] {
        assert!(matches!(
            Printed::of(dust(5_000, 0.01, opacity_logit, 1), 50_000),
            Err(MeshError::NoSurface)
        ));
    }
    assert!(matches!(Printed::of(Splats::default(), 100), Err(MeshError::Splats(_))));
}

#[test]
#[ignore = "makes many meshes; `cargo xtask ci long` runs it"]
fn a_far_sky_is_left_out_even_if_it_has_most_of_the_splats() {
    for (distance, count) in [(8.0, 5_000), (100.0, 30_000)] {
        let mut scan = ball();
        directions(count).for_each(|direction| add(&mut scan, direction * distance, 0.03 * distance, OPAQUE));
        let mesh =
            sn17_export::mesh::Mesh::of(scan, sn17_export::mesh::Options::default().with_triangles_max(500))
                .unwrap();
        let obj = String::from_utf8(mesh.encode(sn17_splat::MeshFormat::Obj).unwrap()).unwrap();
        let across =
            obj.lines().filter_map(|line| line.strip_prefix("v ")?.split(' ').next()?.parse::<f32>().ok());
        assert!((across.fold(0.0, f32::max) - 1.0).abs() < 0.1, "a sky at {distance}");
    }
}

#[test]
#[ignore = "makes many meshes; `cargo xtask ci long` runs it"]
fn a_sponge_is_closed_however_far_it_is_simplified() {
    for (seed, triangles) in [(1, 100), (2, 1_000), (3, 20_000)] {
        Printed::of(dust(3_000, 0.04, OPAQUE, seed), triangles).unwrap();
    }
}

#[test]
#[ignore = "makes many meshes; `cargo xtask ci long` runs it"]
fn in_1_numbers_that_make_no_sense_are_passed_over() {
    let odd = [f32::NAN, f32::INFINITY, f32::NEG_INFINITY, f32::MAX, f32::MIN, 0.0, 80.0, -80.0, 1e-40];
    for seed in 0..60 {
        let mut random = fastrand::Rng::with_seed(seed);
        let mut splats = dust(random.usize(1..40), 0.2, OPAQUE, seed);
        let arrays = [
            splats.positions.as_flattened_mut(),
            splats.scales.as_flattened_mut(),
            splats.rotations.as_flattened_mut(),
            splats.colors.as_flattened_mut(),
            &mut splats.opacities,
        ];
        for number in arrays.into_iter().flatten() {
            if random.u64(..60) < seed / 4 {
                *number = odd[random.usize(..odd.len())];
            }
        }
        let made = Printed::of(splats, 200).map(drop);
        assert!(matches!(made, Ok(()) | Err(MeshError::NoSurface)), "{seed}: {made:?}");
    }
}
