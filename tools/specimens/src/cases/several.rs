//! Prompts that ask for several things, or for two colours.

use std::f32::consts::TAU;

use glam::{Vec3, vec3};

use super::{Kind, Made, wood, worded};
use crate::cloud::{Cloud, roll, yaw};
use crate::color::{self, BLUE, GOLD, RED, STRONG};
use crate::random::Random;
use crate::shape::Shape;
use crate::solids::{faces, rounded};

pub(super) const KINDS: &[Kind] = &[
    ("three-of-a-kind", three_of_a_kind),
    ("table-and-chairs", table_and_chairs),
    ("bowl-of-fruit", bowl_of_fruit),
    ("stack-of-books", stack_of_books),
    ("sword-and-shield", sword_and_shield),
    ("two-things", two_things),
    ("two-coloured-mushroom", mushroom),
    ("house-with-a-coloured-roof", house),
    ("two-coloured-thing", two_colored_thing),
];

/// A procedural thing of this size, with its share of the splats of a scene of `things`.
fn thing(random: &mut Random, prompt: &str, size: f32, things: usize) -> Cloud {
    Cloud::procedural(prompt, random).fitted(size).at_most(78_000 / things, random)
}

fn in_a_ring(number: usize, count: usize, radius: f32) -> Vec3 {
    let (sin, cos) = (TAU * number as f32 / count as f32).sin_cos();
    vec3(sin, 0.0, cos) * radius
}

fn three_of_a_kind(random: &mut Random) -> Made {
    let one = random.pick(&["apple", "red apple", "green apple", "pear", "pumpkin", "barrel"]);
    let (radius, is_row) = (random.between(0.52, 0.7), random.chance(0.3));
    let place = |number: usize| {
        if is_row { Vec3::X * number as f32 * 1.7 * radius } else { in_a_ring(number, 3, radius) }
    };
    let three = (0..3).map(|number| {
        let size = random.between(0.88, 1.0);
        thing(random, one, size, 3).turned(yaw(random.around(180.0))).standing(place(number))
    });
    let cloud = three.collect();
    (worded(random, &["three *s", "three *s", "a group of *s"], one), cloud)
}

fn table_and_chairs(random: &mut Random) -> Made {
    let (look, distance) = (random.pick(&["wooden", "wooden", "red", "blue"]), random.between(0.65, 0.85));
    let chair = thing(random, &format!("a {look} chair"), 0.9, 3);
    let chairs = [-1.0, 1.0].map(|side| {
        chair.clone().turned(yaw(-90.0 * side + random.around(20.0))).standing(Vec3::X * side * distance)
    });
    let cloud = chairs
        .into_iter()
        .collect::<Cloud>()
        .and(thing(random, "a wooden table", 1.05, 3).standing(Vec3::ZERO));
    (worded(random, &["a table and two chairs", "a table with two * chairs", "a dining set"], look), cloud)
}

fn bowl_of_fruit(random: &mut Random) -> Made {
    let (grain, glaze, is_wooden) = (wood(random, Vec3::X), color::any(random), random.chance(0.5));
    let bowl = rounded(&[
        (0.0, 0.0),
        (0.3, 0.0),
        (0.62, 0.15),
        (0.75, 0.42),
        (0.7, 0.42),
        (0.56, 0.18),
        (0.0, 0.08),
    ]);
    let mut cloud =
        bowl.painted(move |spot| if is_wooden { grain(spot) } else { glaze }).covered(22_000).lit(0.15);
    let mut fruit = ["a red apple", "a green apple", "an orange", "a lemon", "a pear", "an orange"];
    random.shuffle(&mut fruit);
    for (number, prompt) in fruit[..5].iter().enumerate() {
        let place = if number == 4 { Vec3::Y * 0.5 } else { in_a_ring(number, 4, 0.35) + Vec3::Y * 0.24 };
        cloud = cloud.and(thing(random, prompt, 0.46, 8).turned(roll(random.around(25.0))).standing(place));
    }
    cloud = cloud.and(thing(random, "a banana", 0.7, 10).standing(vec3(0.05, 0.52, 0.35)));
    (
        worded(random, &["a bowl of fruit", "a fruit bowl", "a bowl with apples, oranges and a banana"], ""),
        cloud,
    )
}

fn stack_of_books(random: &mut Random) -> Made {
    let (mut shape, mut top) = (Shape::default(), 0.0);
    for _ in 0..random.count(3, 6) {
        let size = vec3(random.between(0.9, 1.15), random.between(0.13, 0.22), random.between(0.65, 0.8));
        let cover = color::any(random) * 0.8;
        let book = faces(size, |number, face| match number {
            0 => face.painted(move |spot| {
                let is_title =
                    spot.at.x.abs() < 0.18 && spot.at.y.abs() < 0.02 && (spot.at.x * 110.0).sin() > -0.5;
                if is_title || (0.34..0.37).contains(&(spot.uv.x - 0.5).abs()) {
                    GOLD
                } else {
                    cover * (1.0 - 3.0 * spot.at.y.abs())
                }
            }),
            1..=3 => face.painted(move |spot| {
                let pages = vec3(0.96, 0.92, 0.8) * (0.93 + 0.07 * (spot.at.y * 260.0).sin());
                if spot.at.y.abs() > size.y / 2.0 - 0.022 { cover } else { pages }
            }),
            _ => face.colored(cover).fineness(0.7),
        });
        let degrees = random.around(18.0) + random.pick(&[0.0, 0.0, 180.0]);
        shape = shape.and(book.turned(yaw(degrees)).moved(random.around(0.05), top + size.y / 2.0, 0.0));
        top += size.y;
    }
    (
        worded(random, &["a stack of books", "a pile of books", "several books on top of each other"], ""),
        shape.matt(),
    )
}

fn sword_and_shield(random: &mut Random) -> Made {
    let look = random.pick(&["a wooden shield", "a blue shield", "a red shield"]);
    let shield = thing(random, look, 0.95, 2).standing(Vec3::ZERO);
    let sword = thing(random, "a sword", 1.4, 3).turned(roll(random.around(18.0)));
    let cloud = shield.and(sword.standing(vec3(random.pick(&[-0.7, 0.7]), 0.0, 0.1)));
    (worded(random, &["a sword and a shield", "a sword next to *", "sword and shield"], look), cloud)
}

fn two_things(random: &mut Random) -> Made {
    let pairs = [
        ("teapot", "mug", 0.5),
        ("house", "tree", 1.0),
        ("pumpkin", "candle", 0.9),
        ("wine bottle", "goblet", 0.6),
        ("armchair", "table lamp", 0.7),
    ];
    let (first, second, size) = random.pick(&pairs);
    let (one, other) = (thing(random, first, 1.0, 2), thing(random, second, size, 2));
    let place = vec3(
        (one.extent().x + other.extent().x) / 2.0 + random.between(0.02, 0.15),
        0.0,
        random.around(0.25),
    );
    (
        format!("a {first} {} a {second}", random.pick(&["and", "next to", "beside"])),
        one.standing(Vec3::ZERO).and(other.standing(place)),
    )
}

fn mushroom(random: &mut Random) -> Made {
    let word = random.pick(&["red", "red", "blue", "purple"]);
    let cloud = Cloud::procedural(&format!("a {word} mushroom with white dots"), random);
    (
        worded(
            random,
            &["a * and white mushroom", "a white and * mushroom", "a * mushroom with white spots"],
            word,
        ),
        cloud,
    )
}

fn house(random: &mut Random) -> Made {
    let (walls, roof) = random.pick(&[
        ("blue", "red"),
        ("yellow", "blue"),
        ("white", "red"),
        ("red", "green"),
        ("green", "orange"),
    ]);
    let prompt = format!("a {walls} house with a {roof} roof");
    let cloud = Cloud::procedural(&prompt, random);
    (prompt, cloud)
}

fn two_colored_thing(random: &mut Random) -> Made {
    let (first, color) = random.pick(&STRONG);
    let second =
        random.pick(if color == RED || color == BLUE { &["white", "yellow"] } else { &["white", "black"] });
    let prompt = format!(
        "a {first} and {second} {}",
        random.pick(&["umbrella", "hot air balloon", "lighthouse", "beach ball", "rocket"])
    );
    let cloud = Cloud::procedural(&prompt, random);
    (prompt, cloud)
}
