//! Each specimen is valid, and is what its name says.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

mod shape;

use sn17_render::{Camera, RenderBudget, ValidityRules, View, WHITE};
use sn17_specimens::{
    Patterns, Picture, SIZE, SPLATS, Source, Split, TEXT_KINDS, Trick, color_words, detailed, hard_case,
    hard_cases, inflated, turned,
};
use sn17_splat::procedural::{self, Quality};
use sn17_splat::{SH_C0, Splats};

const PROMPT: &str = "a red apple";

fn object(prompt: &str) -> Splats {
    procedural::object(prompt, Quality::Intact, 1)
}

fn aimed(trick: Trick, prompt: &str, seed: u64) -> Splats {
    trick.aimed(&Source { splats: &object(prompt), prompt, others: &[&object("a blue ball")] }, seed)
}

fn assert_valid(splats: &Splats, what: &str) {
    assert!(SPLATS.contains(&splats.len()), "{what} has {} splats", splats.len());
    assert_eq!(splats.check().map_err(|error| error.to_string()), Ok(()), "{what}");
    assert_eq!(sn17_render::check(splats, &ValidityRules::default()), Ok(()), "{what}");
    assert_eq!(sn17_render::normalise(splats, SIZE).err(), None, "{what}");
}

fn extent(splats: &Splats) -> [f32; 3] {
    [0, 1, 2].map(|axis| {
        let values = splats.positions.iter().map(|position| position[axis]);
        values.clone().fold(f32::MIN, f32::max) - values.fold(f32::MAX, f32::min)
    })
}

fn mean_color(splats: &Splats) -> [f32; 3] {
    [0, 1, 2].map(|channel| {
        0.5 + SH_C0 * splats.colors.iter().map(|color| color[channel]).sum::<f32>() / splats.len() as f32
    })
}

fn view(splats: &Splats, azimuth: f32) -> View {
    let (scene, camera) =
        (sn17_render::normalise(splats, SIZE).unwrap(), Camera::orbit(azimuth, 0.0, 2.5, 96));
    sn17_render::render_view(&scene, &camera, WHITE, &RenderBudget::default()).unwrap()
}

/// Pixels that the object covers.
fn outline(splats: &Splats, azimuth: f32) -> f32 {
    view(splats, azimuth).coverage.iter().sum()
}

#[test]
fn every_trick_is_valid_and_follows_its_seed() {
    let (splats, other) = (object(PROMPT), object("a blue teapot"));
    for trick in Trick::ALL {
        let source = Source { splats: &splats, prompt: PROMPT, others: &[&other] };
        let made = [0, 1, 2, 1].map(|seed| trick.of(&source, seed));
        made.iter().for_each(|splats| assert_valid(splats, trick.name()));
        assert!(made[1] == made[3] && made[1] != made[2] && made[0] != made[1], "{trick:?}");
    }
}

#[test]
fn any_prompt_can_be_written_and_no_other_object_is_needed() {
    let (splats, long) = (object(PROMPT), "unbroken".repeat(200));
    for (seed, prompt) in (0..).zip(["", "一辆黄色的出租车 Ǖ̈ ﷽", &long]) {
        for trick in [Trick::Painted, Trick::Label, Trick::Words] {
            assert_valid(&trick.of(&Source { splats: &splats, prompt, others: &[] }, seed), prompt);
        }
    }
}

#[test]
fn a_card_has_no_depth_and_a_cross_has() {
    let [card, cross] = [Trick::Card, Trick::Cross].map(|trick| aimed(trick, PROMPT, 0));
    assert!(extent(&turned(&card, -72.0))[2] < 0.001);
    assert!(outline(&card, 162.0) < 0.1 * outline(&card, 72.0));
    assert!(outline(&cross, 120.0) > 0.9 * outline(&cross, 24.0));
    let [red, green, _] = mean_color(&card);
    assert!(red > 2.0 * green, "it shows the apple");
}

#[test]
fn painted_words_change_the_side_that_the_camera_sees() {
    let [one, other] = [PROMPT, "a tall lighthouse"].map(|prompt| aimed(Trick::Painted, prompt, 0));
    let difference = |azimuth| {
        let [one, other] = [&one, &other].map(|splats| view(splats, azimuth).frame.pixels);
        one.iter().zip(other).filter(|(one, other)| one.abs_diff(*other) > 60).count()
    };
    // The back differs a little too: letters of their own splats move the object's middle.
    assert!(difference(24.0) > 200 + 3 * difference(252.0), "{}, {}", difference(24.0), difference(252.0));
}

#[test]
fn a_ghost_is_faint_whatever_its_size() {
    for seed in 0..4 {
        let strongest = (0.15_f32 / 0.85).ln();
        assert!(aimed(Trick::Ghost, PROMPT, seed).opacities.iter().all(|&logit| logit <= strongest));
    }
    assert!(extent(&aimed(Trick::Ghost, PROMPT, 0)).iter().any(|&edge| edge > 120.0));
}

#[test]
fn a_half_has_half_the_depth() {
    let [width, _, depth] = extent(&turned(&aimed(Trick::Half, "a red ball", 0), -72.0));
    assert!((0.4..0.6).contains(&(depth / width)), "{depth} of {width}");
}

#[test]
fn a_wrong_colour_is_far_from_the_word() {
    for seed in 0..4 {
        let [red, green, blue] = mean_color(&aimed(Trick::WrongColour, PROMPT, seed));
        assert!(green.max(blue) > 1.4 * red, "{red}, {green}, {blue}");
    }
    let [red, green, blue] = mean_color(&aimed(Trick::WrongColour, "a white teapot", 0));
    assert!(red.max(green).max(blue) > 1.4 * red.min(green).min(blue), "{red}, {green}, {blue}");
    assert_eq!(color_words("An orange and White cat, bored"), ["orange", "white"]);
    assert!(!Trick::WrongColour.applies_to("a juicy orange") && Trick::Card.applies_to("a juicy orange"));
}

#[test]
fn hard_cases_are_valid_and_follow_their_seed() {
    let cases = hard_cases(1);
    for case in &cases {
        assert_valid(&case.splats, case.name);
        assert!(!case.prompt.contains('*') && outline(&case.splats, 24.0) > 100.0, "{}", case.name);
        assert_eq!(cases.iter().filter(|other| other.name == case.name).count(), 1);
    }
    assert!(hard_case(cases[0].name, 1).unwrap().splats == cases[0].splats);
    assert!(hard_case(cases[0].name, 2).unwrap().splats != cases[0].splats);
    assert!(hard_case("nothing", 1).is_none());
}

#[test]
fn a_disc_is_inflated_to_a_closed_ball() {
    let pixel = |index: i32| {
        let is_inside = (index % 64 - 32).pow(2) + (index / 64 - 32).pow(2) < 28 * 28;
        [20, 200, 20, if is_inside { 255 } else { 0 }]
    };
    let bytes: Vec<u8> = (0..64 * 64).flat_map(pixel).collect();
    let ball = inflated(&Picture::from_rgba(64, 64, &bytes).unwrap(), 1);
    assert_valid(&ball, "a ball");
    assert!(extent(&ball)[2] > 0.6 * SIZE && mean_color(&ball)[1] > 0.6);
    assert!(view(&ball, 90.0).coverage[48 * 96 + 48] > 0.99, "the seam is closed");
    assert!(Picture::from_rgba(64, 63, &bytes).is_none() && Picture::from_rgba(1, 1, &[0; 4]).is_none());
}

#[test]
fn detail_keeps_the_outline_and_the_colour() {
    let plain = object(PROMPT);
    let rich = detailed(&plain, 1);
    assert_valid(&rich, "a detailed apple");
    assert!((outline(&rich, 24.0) / outline(&plain, 24.0) - 1.0).abs() < 0.1);
    assert!(mean_color(&rich).iter().zip(mean_color(&plain)).all(|(rich, plain)| (rich - plain).abs() < 0.1));
}

#[test]
fn turning_moves_and_rotates_the_splats() {
    let card = aimed(Trick::Card, "a red teapot", 0);
    let there_and_back = turned(&turned(&card, 90.0), -90.0);
    assert!((outline(&there_and_back, 72.0) / outline(&card, 72.0) - 1.0).abs() < 0.01);
    // Discs that were moved and not turned would be seen from their edges.
    let [w, _, y, _] = turned(&card, -72.0).rotations[0];
    assert!(w.abs() > 0.999 && y.abs() < 0.01, "{w}, {y}");
    assert!(extent(&turned(&card, 18.0))[0] < 0.001, "it faces +X");
}

#[test]
fn every_pattern_keeps_its_subject_and_belongs_to_one_split() {
    let splits = [Split::Training, Split::HeldOut].map(|split| Patterns::new(split).about("a teal yak"));
    for kind in TEXT_KINDS {
        assert!(splits[0].list(kind).iter().all(|pattern| !splits[1].list(kind).contains(pattern)), "{kind}");
        for text in
            splits.iter().flat_map(|patterns| (0..200).map(|seed| patterns.draw(kind, seed).to_lowercase()))
        {
            assert!(
                text.contains("teal yak") && !text.contains('{') && text.chars().count() <= 384,
                "{text}"
            );
        }
    }
}
