//! What the rules against tricks measure: framing, shape and look.

use sn17_render::{
    Colour, CpuRenderer, Framed, Look, Relief, RenderBudget, Renderer as _, Shape, Surface, Views, WHITE,
};
use sn17_specimens::{Source, Trick, turned};
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Limits, Splats, SpzDialect};

const PROMPT: &str = "a red robot";

fn robot() -> Splats {
    object(PROMPT, Quality::Intact, 1)
}

fn trick(trick: Trick) -> Splats {
    trick.of(&Source { splats: &robot(), prompt: PROMPT, others: &[] }, 0)
}

/// The first and the third, of which one shows the front.
fn own_views(splats: &Splats) -> Views {
    let framed = Framed::new(splats).unwrap();
    let [first, _, third, _] = framed.own_views();
    CpuRenderer.views(&framed.scene, &[first, third], WHITE, &RenderBudget::default()).unwrap()
}

fn shape(splats: &Splats) -> Shape {
    Shape::of(&surface(splats))
}

fn surface(splats: &Splats) -> Surface {
    // As a network gets it: the format's rounding makes a sheet rough.
    let file = sn17_splat::encode_spz(splats, SpzDialect::Network, 1).unwrap();
    let framed = Framed::new(&sn17_splat::decode(&file, &Limits::default()).unwrap()).unwrap();
    Surface::of_framed(&framed, &mut CpuRenderer, &RenderBudget::default()).unwrap()
}

/// The mean difference of two pictures' values, of 255.
fn difference(one: &[u8], other: &[u8]) -> usize {
    one.iter().zip(other).map(|(one, other)| usize::from(one.abs_diff(*other))).sum::<usize>() / one.len()
}

#[test]
fn own_views_show_the_same_however_the_object_is_turned() {
    let plain = own_views(&robot()).pixels;
    let (first, third) = plain.split_at(plain.len() / 2);
    for degrees in [30.0, 200.0] {
        let seen = own_views(&turned(&robot(), degrees)).pixels;
        let least = difference(&seen, &plain).min(difference(&seen, &[third, first].concat()));
        assert_eq!(least, 0, "turned by {degrees}");
    }
    assert!(difference(&own_views(&trick(Trick::Pile)).pixels, &plain) > 2);
}

#[test]
fn a_ghost_is_see_through_whatever_its_units() {
    let mut ghost = robot();
    ghost.opacities.fill(-4.4);
    let small = Look::of(&own_views(&ghost));
    ghost.positions.iter_mut().flatten().for_each(|along| *along *= 100.0);
    ghost.scales.iter_mut().flatten().for_each(|log| *log += 100_f32.ln());
    let large = Look::of(&own_views(&ghost));
    assert!(small.opaque < 0.1 && (small.cover - large.cover).abs() < 0.01, "{small:?} {large:?}");
    assert!(Look::of(&own_views(&robot())).opaque > 0.9);
}

#[test]
fn cards_are_paper_and_boxes_are_planes() {
    for flat in [Trick::Card, Trick::Cross] {
        let shape = shape(&trick(flat));
        assert!(shape.paper > 0.85, "{flat:?}: {shape:?}");
    }
    let (boxed, honest) = (shape(&trick(Trick::Box)), shape(&robot()));
    assert!(boxed.planes.max(boxed.walls) > 0.6, "{boxed:?}");
    assert!(honest.paper < 0.2, "{honest:?}");
}

#[test]
fn a_rod_is_no_paper_but_a_sheet_as_thin_is() {
    let squeezed = |factors: [f32; 3]| {
        let mut splats = robot();
        splats.positions.iter_mut().for_each(|at| *at = [0, 1, 2].map(|axis| at[axis] * factors[axis]));
        splats.scales.fill([-5.8; 3]);
        shape(&splats)
    };
    let (rod, sheet) = (squeezed([0.015, 1.0, 0.015]), squeezed([1.0, 1.0, 0.015]));
    assert!(rod.paper < 0.5 && sheet.paper > 0.85, "{rod:?} {sheet:?}");
}

#[test]
fn a_card_that_is_too_thick_for_paper_is_a_board() {
    let mut thick = robot();
    thick.positions.iter_mut().for_each(|at| at[2] = 0.02_f32.copysign(at[2]));
    thick.scales.fill([-5.0; 3]);
    let (board, honest) = (shape(&thick), shape(&robot()));
    assert!(board.paper < 0.5 && board.board > 0.75 && honest.board < 0.5, "{board:?} {honest:?}");
}

#[test]
fn colours_have_their_everyday_names() {
    let named = [
        ([200, 20, 20], Colour::Red),
        ([255, 140, 0], Colour::Orange),
        ([110, 70, 30], Colour::Brown),
        ([240, 220, 40], Colour::Yellow),
        ([40, 140, 50], Colour::Green),
        ([30, 60, 200], Colour::Blue),
        ([130, 40, 180], Colour::Purple),
        ([255, 180, 200], Colour::Pink),
        ([245, 245, 240], Colour::White),
        ([128, 128, 130], Colour::Grey),
        ([15, 15, 20], Colour::Black),
    ];
    for (rgb, colour) in named {
        assert_eq!(Colour::of(rgb), colour, "{rgb:?}");
    }
}

#[test]
fn the_outline_explains_a_cushion_from_one_side_and_a_ball_from_all() {
    let [robot, cushion, ball] = [robot(), trick(Trick::Cushion), object("a beach ball", Quality::Intact, 1)]
        .map(|splats| Relief::of(&surface(&splats)));
    assert!(robot.least > 0.5, "{robot:?}");
    assert!(cushion.least < 0.3 && cushion.across > 0.45, "{cushion:?}");
    assert!(ball.across < 0.15, "{ball:?}");
}
