//! Things that are flat by nature.

use std::f32::consts::PI;

use glam::{Vec2, Vec3, vec2, vec3};

use super::{Kind, Made, wood, worded};
use crate::cloud::{pitch, roll, yaw};
use crate::color::{BLACK, BLUE, GOLD, GREEN, RED, SILVER, STRONG, WHITE, YELLOW};
use crate::lettering::Face;
use crate::random::Random;
use crate::shape::{Shape, Spot};
use crate::solids::{ball, block, faces, lathed, plate, rod};

pub(super) const KINDS: &[Kind] = &[
    ("flag", flag),
    ("leaf", leaf),
    ("standing-coin", |random| coin(random, 0.0)),
    ("lying-coin", |random| coin(random, 90.0)),
    ("playing-card", playing_card),
    ("rug", rug),
    ("door", door),
    ("fence", fence),
];

fn flag(random: &mut Random) -> Made {
    let (word, color) = random.pick(&STRONG);
    let (size, pattern) = (vec2(random.between(0.95, 1.2), random.between(0.6, 0.75)), random.count(0, 3));
    let star = Face::Sans.write("★", 1, WHITE).printed(Vec2::ZERO, Vec2::splat(0.4));
    let (waves, swing) = (random.between(7.0, 12.0), random.between(0.03, 0.09));
    let phase = move |uv: Vec2| waves * uv.x + 2.0 * uv.y;
    let cloth = Shape::surface(move |uv| {
        let sag = 0.1 * uv.x * uv.x + 0.025 * uv.x.sqrt() * phase(uv).sin();
        vec3(uv.x * size.x, (uv.y - 1.0) * size.y - sag, swing * uv.x.sqrt() * phase(uv).sin())
    });
    let cloth = cloth.painted(move |Spot { uv, .. }| {
        let color = match pattern {
            0 => star.over((uv - 0.5) * size, color),
            1 if ((uv - vec2(0.36, 0.5)) * size).abs().min_element() < 0.06 => WHITE,
            2 if (uv.y - 0.5).abs() < 0.16 => WHITE,
            _ => color,
        };
        color * (0.95 + 0.12 * phase(uv).cos())
    });
    let height = random.between(1.2, 1.7);
    let pole = rod(Vec3::Y * -height, Vec3::Y * 0.04, 0.02).and(rod(
        Vec3::Y * -height,
        Vec3::Y * (0.04 - height),
        0.15,
    ));
    let shape = cloth.and(pole.colored(SILVER * 0.7)).and(ball(0.04).colored(GOLD).moved(0.0, 0.07, 0.0));
    let with =
        ["a * flag with a white star", "a * flag with a white cross", "a * and white flag", "a * flag"]
            [pattern];
    (worded(random, &[with, "a flag on a pole", "a waving * flag on a pole"], word), shape.glossy(0.05))
}

fn leaf(random: &mut Random) -> Made {
    let (word, color) =
        random.pick(&[("green", GREEN), ("green", vec3(0.3, 0.58, 0.14)), ("orange", vec3(0.9, 0.45, 0.1))]);
    let (width, fold, curl) =
        (random.between(0.24, 0.36), random.between(0.0, 0.3), random.between(0.0, 0.35));
    let (noise, teeth) = (random.noise(), random.pick(&[0.0, 0.07]));
    let blade = Shape::surface(move |uv| {
        let half =
            width * (PI * uv.y.min(1.0).powf(0.72)).sin().max(0.0) * (1.0 - teeth * (uv.y * 16.0).fract());
        let x = (2.0 * uv.x - 1.0) * half;
        vec3(x, uv.y, fold * x.abs() - curl * uv.y * uv.y)
    });
    let blade = blade.painted(move |Spot { at, .. }| {
        let from_side_vein = (((at.y - 0.9 * at.x.abs()) * 8.0).rem_euclid(1.0) - 0.5).abs() / 8.0;
        let vein = (1.3 - (at.x.abs() * 0.55).min(from_side_vein) / 0.006).clamp(0.0, 1.0);
        (color * (1.0 - 2.0 * from_side_vein + 0.15 * noise.layered(at * 14.0)))
            .lerp(vec3(0.72, 0.8, 0.4), 0.8 * vein)
    });
    let shape = blade.and(rod(vec3(0.02, -0.2, 0.0), Vec3::Y * 0.02, 0.01).colored(color * 0.7));
    let shape = shape.turned(pitch(random.between(0.0, 25.0)) * roll(random.around(40.0)));
    (worded(random, &["a * leaf", "a leaf", "a single * leaf with veins"], word), shape.glossy(0.1))
}

fn coin(random: &mut Random, degrees: f32) -> Made {
    let (word, metal) = random.pick(&[
        ("gold", GOLD),
        ("golden", GOLD),
        ("silver", SILVER),
        ("copper", vec3(0.8, 0.47, 0.28)),
    ]);
    let stamp = Face::Sans.write(random.pick(&["$", "1", "★", "€", "5", "♛"]), 1, Vec3::ONE);
    let (stamp, half) = (stamp.printed(Vec2::ZERO, Vec2::splat(0.52)), random.between(0.025, 0.055));
    let face = plate(0.9, 0.9).cut_out(move |spot| {
        let (point, raised) = (spot.xy(), |point| stamp.over(point, Vec3::ZERO).x);
        let is_bead = (point.length() - 0.39).abs() < 0.012 && (point.to_angle() * 40.0).sin() > 0.0;
        let relief = 0.3 * raised(point) - 0.45 * (raised(point + 0.014) - raised(point)).max(0.0);
        let light = 0.85 + 0.25 * (point.x + point.y) + relief + if is_bead { 0.3 } else { 0.0 };
        (point.length() < 0.445).then_some(metal * light)
    });
    let (face, rim) = (face.moved(0.0, 0.0, half - 0.012), half - 0.012);
    let edge = lathed(&[(0.44, -rim), (0.45, -half), (0.5, -half), (0.5, half), (0.45, half), (0.44, rim)]);
    let edge = edge.painted(move |spot| {
        metal * if spot.at.y.abs() < rim { 0.85 + 0.15 * (spot.uv.x * 160.0 * PI).sin() } else { 1.1 }
    });
    let shape =
        face.clone().turned(yaw(180.0)).and(face).and(edge.turned(pitch(90.0))).turned(pitch(degrees));
    (worded(random, &["a * coin", "a shiny * coin", "a coin"], word), shape.glossy(0.25))
}

fn playing_card(random: &mut Random) -> Made {
    let (suit, sign, ink) = random.pick(&[
        ("hearts", "♥", RED),
        ("spades", "♠", BLACK),
        ("diamonds", "♦", RED),
        ("clubs", "♣", BLACK),
    ]);
    let pip = Face::Sans.write(sign, 1, ink).printed(Vec2::ZERO, Vec2::splat(0.34));
    let index = Face::Serif.write(&format!("A {sign}"), 1, ink).printed(vec2(-0.26, 0.36), Vec2::splat(0.19));
    let back = random.pick(&[RED, BLUE]);
    let outside = |point: Vec2| (point.abs() - vec2(0.3, 0.45)).max(Vec2::ZERO).length();
    let side = |paint: Box<dyn Fn(Vec2) -> Vec3>| {
        let paint = move |spot: Spot| match outside(spot.xy()) {
            0.05.. => None,
            0.043.. => Some(Vec3::splat(0.55)),
            _ => Some(paint(spot.xy())),
        };
        plate(0.7, 1.0).cut_out(paint).moved(0.0, 0.0, 0.004)
    };
    let front = side(Box::new(move |point| index.over(-point, index.over(point, pip.over(point, WHITE)))));
    let back = side(Box::new(move |point| {
        let is_line = ((point.x + point.y) * 50.0).sin().max(((point.x - point.y) * 50.0).sin()) > 0.92;
        if is_line || outside(point) > 0.0 { WHITE } else { back }
    }));
    let shape = front
        .and(back.turned(yaw(180.0)).moved(0.0, 0.0, -0.008))
        .turned(pitch(random.between(0.0, 20.0)) * roll(random.around(12.0)));
    (worded(random, &["a playing card", "the ace of *", "a playing card, the ace of *"], suit), shape.matt())
}

fn rug(random: &mut Random) -> Made {
    let (word, field) = random.pick(&[
        ("red", vec3(0.65, 0.1, 0.12)),
        ("blue", vec3(0.13, 0.22, 0.55)),
        ("green", vec3(0.12, 0.42, 0.25)),
    ]);
    let (half, noise) = (vec2(0.7, random.between(0.42, 0.55)), random.noise());
    let (cream, border, rings) = (
        vec3(0.92, 0.84, 0.66),
        random.pick(&[vec3(0.1, 0.12, 0.3), YELLOW * 0.75]),
        random.between(5.0, 8.0),
    );
    let cloth = Shape::surface(move |uv| {
        let point = (2.0 * uv - 1.0) * (half + vec2(0.06, 0.0));
        point.extend(0.008 * noise.at(point.extend(0.0) * 4.0))
    });
    let cloth = cloth.cut_out(move |spot| {
        let point = spot.xy();
        let (inset, diamond) = ((half - point.abs()).min_element(), (point / half).abs().element_sum());
        let is_flower = (point.x * 45.0).cos() + (point.y * 45.0).cos() > 1.1;
        let color = match inset {
            ..0.0 => return ((point.y * 220.0).sin() > -0.2).then_some(cream),
            ..0.025 => field,
            ..0.04 | 0.12..0.135 => cream,
            ..0.12 => {
                if is_flower {
                    cream
                } else {
                    border
                }
            }
            _ if diamond < 0.6 => [cream, field, border][(diamond * rings * 2.0) as usize % 3],
            _ => {
                if is_flower {
                    field.lerp(cream, 0.6)
                } else {
                    field
                }
            }
        };
        Some(color * (1.0 + 0.1 * noise.at(spot.at * 90.0)))
    });
    (
        worded(random, &["a * rug", "a persian carpet", "a patterned rug with fringes"], word),
        cloth.turned(pitch(90.0)).matt(),
    )
}

fn door(random: &mut Random) -> Made {
    let (grain, (word, color)) = (wood(random, Vec3::Y), random.pick(&[STRONG[0], STRONG[3], STRONG[4]]));
    let (is_wooden, width, rows) =
        (random.chance(0.55), random.between(0.42, 0.5), random.count(2, 3) as f32);
    let paint = move |spot: Spot| if is_wooden { grain(spot) } else { color * 0.9 };
    let panelled = move |spot: Spot| {
        let cell = ((spot.uv - 0.5) * 1.1 + 0.5) * vec2(2.0, rows);
        let within = (cell.fract() - 0.5) * vec2(width / 2.0, 1.0 / rows);
        let inset = (vec2(width / 4.0, 0.5 / rows) - within.abs()).min_element();
        let is_groove = cell.min_element() > 0.0 && (0.03..0.048).contains(&inset);
        paint(spot)
            * if !is_groove {
                1.0
            } else if within.x + within.y > 0.0 {
                0.5
            } else {
                0.7
            }
    };
    let mut shape = faces(vec3(width, 1.0, 0.035), |number, face| {
        if number == 0 || number == 2 { face.painted(panelled) } else { face.painted(paint) }
    });
    let frame = move |spot: Spot| if is_wooden { grain(spot) * 0.7 } else { Vec3::splat(0.88) };
    for side in [-1.0, 1.0] {
        shape =
            shape.and(block(0.05, 1.0, 0.07).painted(frame).moved(side * (width / 2.0 + 0.028), 0.0, 0.0));
        shape = shape.and(ball(0.026).colored(GOLD).moved(width / 2.0 - 0.04, -0.03, side * 0.05));
    }
    shape = shape.and(block(width + 0.13, 0.055, 0.08).painted(frame).moved(0.0, 0.53, 0.0));
    (
        worded(
            random,
            &["a * door", "a * door with a brass knob", "a door in its frame"],
            if is_wooden { "wooden" } else { word },
        ),
        shape.glossy(0.05),
    )
}

fn fence(random: &mut Random) -> Made {
    let (grain, is_white, pickets) = (wood(random, Vec3::Y), random.chance(0.35), random.count(5, 9));
    let paint = move |spot: Spot| if is_white { Vec3::splat(0.93) } else { grain(spot) };
    let (step, height) = (1.4 / pickets as f32, random.between(0.65, 0.95));
    let width = step * random.between(0.55, 0.75);
    let side = plate(width, height)
        .cut_out(move |spot| (spot.at.y + 1.2 * spot.at.x.abs() < height / 2.0).then(|| paint(spot)));
    let side = side.moved(0.0, 0.0, 0.014);
    let edge = plate(0.028, height - 0.6 * width).painted(paint).moved(0.0, -0.3 * width, width / 2.0);
    let picket = [0.0, 180.0]
        .into_iter()
        .map(|degrees| side.clone().and(edge.clone().turned(yaw(90.0))).turned(yaw(degrees)));
    let picket: Shape = picket.collect();
    let mut shape: Shape = (0..pickets)
        .map(|number| picket.clone().moved((number as f32 + 0.5) * step - 0.7, 0.0, 0.0))
        .collect();
    for y in [-0.28, 0.2] {
        shape = shape.and(block(1.45, 0.07, 0.035).painted(move |spot| paint(spot) * 0.85).moved(
            0.0,
            y * height,
            -0.035,
        ));
    }
    (
        worded(
            random,
            &["a * fence", "a * picket fence", "a section of a garden fence"],
            if is_white { "white" } else { "wooden" },
        ),
        shape.matt(),
    )
}
