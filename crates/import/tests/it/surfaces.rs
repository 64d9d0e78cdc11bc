//! Which parts of a mesh become splats, and which way up.

use std::io::Cursor;

use glam::{Quat, Vec3};
use sn17_import::{Up, import_upright};
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Export, Limits, Splats};

use crate::read::{BLUE, RED, colour, read};

/// A box as OBJ. With five faces it has no lid.
fn cuboid(size: Vec3, turn: Quat, tint: Vec3, faces: usize) -> String {
    let vertices = (0..8).map(|corner| {
        let at = turn * (size * Vec3::from([1, 2, 4].map(|bit| if corner & bit == 0 { -0.5 } else { 0.5 })));
        format!("v {} {} {} {} {} {}\n", at.x, at.y, at.z, tint.x, tint.y, tint.z)
    });
    let all = ["-8 -7 -5 -6", "-4 -3 -1 -2", "-8 -6 -2 -4", "-7 -5 -1 -3", "-8 -7 -3 -4", "-6 -5 -1 -2"];
    vertices.chain(all[..faces].iter().map(|face| format!("f {face}\n"))).collect()
}

fn upright(file: impl AsRef<[u8]>, up: Option<Up>) -> Splats {
    import_upright(Cursor::new(file.as_ref()), None, &Limits::default(), up.into()).unwrap().0.splats
}

fn blue_ones(splats: &Splats) -> usize {
    (0..splats.len()).filter(|index| colour(splats, *index).z > 0.5).count()
}

#[test]
fn an_inner_shell_gets_no_splats_however_close_it_lies() {
    for turn in [Quat::IDENTITY, Quat::from_scaled_axis(Vec3::new(0.3, 0.7, 0.2))] {
        for inner in [0.5, 0.96, 0.996] {
            let splats =
                upright(cuboid(Vec3::ONE, turn, RED, 6) + &cuboid(Vec3::splat(inner), turn, BLUE, 6), None);
            let (all, blue) = (splats.len(), blue_ones(&splats));
            assert!(
                (140_000..160_000).contains(&all) && blue < all / 200,
                "{inner}, {turn}: {blue} of {all}"
            );
        }
    }
}

#[test]
fn the_inside_of_an_open_box_stays() {
    for turn in [Quat::IDENTITY, Quat::from_scaled_axis(Vec3::new(0.3, 0.7, 0.2))] {
        let splats =
            upright(cuboid(Vec3::ONE, turn, RED, 5) + &cuboid(Vec3::splat(0.996), turn, BLUE, 5), None);
        assert!(blue_ones(&splats) * 100 > splats.len() * 49, "{} of {}", blue_ones(&splats), splats.len());
    }
}

#[test]
fn a_wire_between_the_lines_of_the_lattice_has_no_gap() {
    let wire = cuboid(Vec3::new(1e-4, 4.0, 1e-4), Quat::IDENTITY, BLUE, 6);
    let splats = read(cuboid(Vec3::ONE, Quat::IDENTITY, RED, 6) + &wire);
    for height in (15..50_u8).map(|step| f32::from(step) / 100.0) {
        assert!(splats.positions.iter().any(|at| (at[1] - height).abs() < 0.007), "{height}");
    }
}

#[test]
fn a_mesh_without_colours_is_lit_from_above_after_it_is_turned_upright() {
    let splats = upright(cuboid(Vec3::new(1.0, 1.0, 4.0), Quat::IDENTITY, Vec3::ONE, 6), Some(Up::Z));
    let [top, bottom] = [0.5, -0.5].map(|height| {
        colour(
            &splats,
            splats.positions.iter().position(|at| Vec3::from(*at).distance(Vec3::Y * height) < 0.01).unwrap(),
        )
    });
    assert!(top.x < 0.9 && bottom.x < top.x / 2.0, "{top} {bottom}");
}

#[test]
fn an_up_axis_is_that_of_the_file_even_if_its_format_is_turned_anyway() {
    let lamp = object("a lamp", Quality::Intact, 1);
    let (ply, records) = (Export::Ply.encode(&lamp).unwrap(), Export::Records.encode(&lamp).unwrap());
    assert!(upright(&records, Some(Up::MinusY)) == upright(&records, None));
    let mut turned = upright(&ply, Some(Up::MinusY));
    turned.turn_upside_down();
    assert!(turned == upright(&ply, None));
}

/// A box with a slim post of another grey through it.
fn box_with_post(grey: f32, post: f32) -> Splats {
    let post = cuboid(Vec3::new(2.0, 0.3, 0.3), Quat::IDENTITY, Vec3::splat(post), 6);
    read(cuboid(Vec3::ONE, Quat::IDENTITY, Vec3::splat(grey), 6) + &post)
}

fn top_and_bottom(splats: &Splats) -> [f32; 2] {
    [0.25, -0.25].map(|height| {
        let index = splats.positions.iter().position(|at| Vec3::from(*at).distance(Vec3::Y * height) < 0.03);
        colour(splats, index.unwrap()).x
    })
}

#[test]
fn a_plain_or_pale_mesh_gets_light_and_keeps_its_tone() {
    for (grey, post) in [(0.83, 0.78), (0.4, 0.45), (0.85, 0.0)] {
        let [top, bottom] = top_and_bottom(&box_with_post(grey, post));
        assert!(bottom < 0.7 * top, "{grey}: {top} and {bottom}");
        assert!((top.midpoint(bottom) - grey).abs() < 0.08, "{grey}: {top} and {bottom}");
    }
}

#[test]
fn a_mesh_whose_colours_show_its_form_gets_no_light() {
    let found = top_and_bottom(&box_with_post(0.6, 0.1));
    assert!(found.iter().all(|grey| (grey - 0.6).abs() < 1e-4), "{found:?}");
}

#[test]
fn a_mesh_of_one_bright_colour_keeps_its_hue() {
    let gold = Vec3::new(1.0, 0.85, 0.54);
    let found = colour(&read(cuboid(Vec3::ONE, Quat::IDENTITY, gold, 6)), 0);
    assert!((found / found.x).abs_diff_eq(gold, 0.01), "{found}");
}
