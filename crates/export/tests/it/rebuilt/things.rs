//! Objects keep their shape and their colours.

use glam::Vec3;
use sn17_export::mesh::{Mesh, Options};
use sn17_splat::procedural::{Quality, object, prompts};
use sn17_splat::{MeshFormat, Splats};

use crate::rebuilt::printed::Printed;
use crate::rebuilt::shapes::{OPAQUE, add, add_ball, add_box, ball};

/// Of a ball of 100 mm, in mm³.
const BALL_VOLUME: f32 = 523_599.0;

#[test]
fn a_hollow_ball_with_a_small_hole_and_a_crumb_beside_it_becomes_one_solid() {
    let mut splats = Splats::default();
    add_ball(&mut splats, Vec3::ZERO, 1.0, |direction| direction.distance(Vec3::X) > 0.05);
    add(&mut splats, Vec3::splat(0.9), 0.02, OPAQUE);
    let printed = Printed::of(splats, 5_000).unwrap();
    assert_eq!(printed.euler_characteristic(), 2);
    assert!((printed.volume() / BALL_VOLUME - 1.0).abs() < 0.03, "{}", printed.volume());
}

#[test]
fn a_bowl_stays_empty_and_a_dome_is_closed_flat() {
    let filled = |up: f32| {
        let mut splats = Splats::default();
        add_ball(&mut splats, Vec3::ZERO, 1.0, |direction| direction.y * up > 0.0);
        Printed::of(splats, 5_000).unwrap().volume() / (BALL_VOLUME / 2.0)
    };
    let (bowl, dome) = (filled(-1.0), filled(1.0));
    assert!(bowl < 0.2 && dome > 0.85, "{bowl}, {dome}");
}

#[test]
fn two_things_side_by_side_both_stay() {
    let mut splats = ball();
    add_ball(&mut splats, Vec3::X * 4.0, 0.5, |direction| direction.y < 2.0);
    assert_eq!(Printed::of(splats, 5_000).unwrap().euler_characteristic(), 4);
}

#[test]
fn a_sheet_on_thin_legs_keeps_them_with_few_triangles() {
    let mut table = Splats::default();
    add_box(&mut table, Vec3::Y * 0.6, [250, 0, 125]);
    for foot in [Vec3::ZERO, Vec3::X, Vec3::Z / 2.0, Vec3::X + Vec3::Z / 2.0] {
        add_box(&mut table, foot, [1, 150, 1]);
    }
    for triangles in [500, 2_000, 50_000] {
        let printed = Printed::of(table.clone(), triangles).unwrap();
        let size = printed.size();
        assert!(size.distance(Vec3::new(100.0, 50.0, 60.0)) < 4.0, "{triangles}: {size}");
        for foot in [Vec3::ZERO, Vec3::X, Vec3::Y, Vec3::X + Vec3::Y] {
            assert!(
                printed.vertices.iter().any(|vertex| vertex.distance(foot * size) < 6.0),
                "{triangles}: {foot}"
            );
        }
        assert!(printed.euler_characteristic() == 2 && printed.volume() < 20_000.0, "{triangles}");
    }
}

#[test]
#[ignore = "makes many meshes; `cargo xtask ci long` runs it"]
fn made_objects_are_closed_with_any_number_of_triangles() {
    for (prompt, triangles) in prompts().iter().step_by(37).zip([100, 700, 5_000].into_iter().cycle()) {
        let printed = Printed::of(object(prompt, Quality::Noisy, 1), triangles).unwrap();
        assert!(printed.triangles.len() > triangles as usize / 2, "{prompt}: {}", printed.triangles.len());
    }
}

#[test]
fn a_mesh_has_the_places_and_the_colours_of_its_splats() {
    let mesh = Mesh::of(ball(), Options::default().with_triangles_max(5_000)).unwrap();
    let obj = String::from_utf8(mesh.encode(MeshFormat::Obj).unwrap()).unwrap();
    let vertices: Vec<&str> = obj.lines().filter_map(|line| line.strip_prefix("v ")).collect();
    assert!(vertices.len() > 2_000);
    for vertex in vertices {
        let numbers: Vec<f32> = vertex.split(' ').map(|number| number.parse().unwrap()).collect();
        let (place, colour) = (Vec3::from_slice(&numbers), Vec3::from_slice(&numbers[3..]));
        assert!(
            (place.length() - 1.0).abs() < 0.03 && colour.distance((place + 1.0) / 2.0) < 0.04,
            "{vertex}"
        );
    }
}

#[test]
fn the_files_are_the_same_with_any_number_of_threads() {
    let files = [1, 3].map(|threads| {
        rayon::ThreadPoolBuilder::new().num_threads(threads).build().unwrap().install(|| {
            let robot = object("a red robot", Quality::Intact, 1);
            let mesh = Mesh::of(robot, Options::default().with_triangles_max(2_000)).unwrap();
            MeshFormat::ALL.iter().map(|format| mesh.encode(*format).unwrap()).collect::<Vec<_>>()
        })
    });
    assert!(files[0] == files[1]);
}
