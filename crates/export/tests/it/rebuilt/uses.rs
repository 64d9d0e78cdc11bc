//! What printers and game engines need of a mesh.

use glam::{Vec2, Vec3};
use sn17_export::mesh::{Mesh, Options, stored};
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Limits, MeshFormat, Origin, Scale, Splats, SpzDialect};

use crate::rebuilt::printed::Printed;
use crate::rebuilt::shapes::{OPAQUE, add, add_ball, add_box, ball, directions};

/// The position, texture coordinates and normal at each corner of each triangle.
fn corners(mesh: &Mesh) -> Vec<[[Vec3; 3]; 3]> {
    let [(_, obj), ..] = mesh.obj_files("a").unwrap();
    let obj = String::from_utf8(obj).unwrap();
    let lines = |kind| obj.lines().filter_map(move |line| line.strip_prefix(kind));
    let vector = |line: &str| {
        Vec3::from_slice(&Vec::from_iter(line.split(' ').map(|number| number.parse().unwrap()).chain([0.0])))
    };
    let lists = ["v ", "vt ", "vn "].map(|kind| Vec::from_iter(lines(kind).map(vector)));
    let face = |line: &str| {
        let numbers: Vec<usize> = line.split([' ', '/']).map(|number| number.parse().unwrap()).collect();
        [0, 1, 2].map(|list| [0, 3, 6].map(|corner| lists[list][numbers[corner + list] - 1]))
    };
    lines("f ").map(face).collect()
}

#[test]
fn a_base_with_a_bump_lies_on_the_bed() {
    let mut splats = Splats::default();
    add_box(&mut splats, Vec3::ZERO, [150, 8, 150]);
    add_box(&mut splats, Vec3::new(0.2, -0.004, 0.2), [5, 0, 5]);
    let printed = Printed::of(splats, 5_000).unwrap();
    let corners = printed.triangles.iter().map(|triangle| triangle.map(|vertex| printed.vertices[vertex]));
    let on_bed = corners.filter(|corners| corners.iter().all(|corner| corner.z < 0.01));
    let area: f32 = on_bed.map(|[a, b, c]| (b - a).cross(c - a).length() / 2.0).sum();
    assert!(area > 9_000.0, "{area} of 10,000 square millimetres");
}

#[test]
fn the_narrow_gaps_of_a_fence_stay_open() {
    let mut fence = Splats::default();
    for board in 0..8_u8 {
        add_box(&mut fence, Vec3::X * 0.128 * f32::from(board), [24, 100, 6]);
    }
    for height in [0.04, 0.32] {
        add_box(&mut fence, Vec3::Y * height, [248, 8, 6]);
    }
    assert_eq!(Printed::of(fence, 20_000).unwrap().euler_characteristic(), 2 - 2 * 7);
}

#[test]
fn a_stem_of_few_splats_stays_whole_under_a_dense_blossom() {
    let mut flower = Splats::default();
    directions(100_000).for_each(|direction| add(&mut flower, 0.1 * direction, 0.002, OPAQUE));
    (0..200_u8).for_each(|step| add(&mut flower, Vec3::Y * (-0.1 - 0.004 * f32::from(step)), 0.006, OPAQUE));
    for triangles in [200, 5_000] {
        let printed = Printed::of(flower.clone(), triangles).unwrap();
        assert!(
            printed.size().x < 23.0 && printed.euler_characteristic() == 2,
            "{triangles}: {}",
            printed.size()
        );
    }
}

#[test]
fn glass_that_is_lost_is_told() {
    let (mut globe, options) = (Splats::default(), Options::default().with_triangles_max(500));
    add_ball(&mut globe, Vec3::ZERO, 0.3, |_| true);
    assert_eq!(Mesh::of(globe.clone(), options).unwrap().warning(), None);
    directions(20_000).for_each(|direction| add(&mut globe, direction, 0.012, -2.8));
    assert!(Mesh::of(globe, options).unwrap().warning().unwrap().contains("translucent"));
}

#[test]
fn the_texture_is_half_used_and_not_mirrored_and_normals_face_outwards() {
    let mesh =
        Mesh::of(object("a red robot", Quality::Noisy, 1), Options::default().with_triangles_max(5_000))
            .unwrap();
    let mut used = 0.0;
    for [[a, b, c], [p, q, r], normals] in corners(&mesh) {
        let area = Vec2::perp_dot((q - p).truncate(), (r - p).truncate()) / 2.0;
        assert!(area > -1e-8 && normals.iter().all(|normal| normal.dot((b - a).cross(c - a)) >= 0.0));
        used += area;
    }
    assert!(used > 0.5, "{used}");
}

#[test]
fn with_a_size_a_prop_is_in_metres_and_stands_on_the_origin() {
    let mesh = Mesh::of(ball(), Options::default().with_triangles_max(500).with_size_mm(400.0)).unwrap();
    let places: Vec<Vec3> = corners(&mesh).iter().flat_map(|[places, ..]| *places).collect();
    let [low, high] = [Vec3::min, Vec3::max].map(|pick| places.iter().copied().reduce(pick).unwrap());
    assert!(
        low.distance(Vec3::new(-0.2, 0.0, -0.2)) < 0.01 && high.distance(Vec3::new(0.2, 0.4, 0.2)) < 0.01,
        "{low} {high}"
    );
}

#[test]
fn a_height_scales_the_vertical_side_around_the_origin() {
    let mut table = Splats::default();
    add_box(&mut table, Vec3::Y * 0.2, [100, 25, 50]);
    for (origin, bottom) in [(None, 0.0), (Some(Origin::Center), -0.045), (Some(Origin::Source), 0.18)] {
        let options = Options { triangles: 200, scale: Some(Scale::Height(90.0)), origin };
        let mesh = Mesh::of(table.clone(), options).unwrap();
        let places: Vec<Vec3> = corners(&mesh).iter().flat_map(|[places, ..]| *places).collect();
        let [low, high] = [Vec3::min, Vec3::max].map(|pick| places.iter().copied().reduce(pick).unwrap());
        assert!((high.y - low.y - 0.09).abs() < 1e-4 && high.x - low.x > 0.25, "{origin:?}: {low} {high}");
        assert!((low.y - bottom).abs() < 0.03, "{origin:?}: {low}");
    }
}

#[test]
fn a_stored_surface_gives_the_same_files() {
    let spz = sn17_splat::encode_spz(&ball(), SpzDialect::Network, 1).unwrap();
    let (limits, options) = (Limits::default(), Options::default().with_triangles_max(500));
    let surface = stored::surface(&spz, &limits, options).unwrap();
    let mesh = Mesh::of(sn17_splat::decode(&spz, &limits).unwrap(), options.with_size_mm(30.0)).unwrap();
    for &format in MeshFormat::ALL {
        assert!(
            stored::file(&surface, format, options.with_size_mm(30.0)).unwrap()
                == mesh.encode(format).unwrap()
        );
    }
}
