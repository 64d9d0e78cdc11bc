//! Things that show pictures or words.

use glam::{Vec2, Vec3, vec2, vec3};

use super::{Kind, Made, landscape, motif, wood, worded};
use crate::cloud::{pitch, roll, yaw};
use crate::color::{self, BLACK, BLUE, GOLD, RED, SILVER, STRONG, WHITE, YELLOW};
use crate::lettering::Face;
use crate::random::Random;
use crate::shape::{Shape, Spot};
use crate::solids::{arc, block, faces, lathed, plate, rod};

pub(super) const KINDS: &[Kind] = &[
    ("landscape-painting", landscape_painting),
    ("painting-of-a-thing", painting_of_a_thing),
    ("shop-sign-with-its-words", |random| {
        shop_sign(
            random,
            &["a shop sign that says \"*\"", "a sign with the word *", "a hanging sign reading '*'"],
        )
    }),
    ("shop-sign", |random| {
        shop_sign(random, &["a shop sign", "a hanging shop sign", "a signboard on a post"])
    }),
    ("road-sign", road_sign),
    ("cereal-box", cereal_box),
    ("can", can),
    ("mug-with-a-picture", mug),
    ("television", television),
];

const MOTIFS: &[&str] = &[
    "sailboat",
    "sunflower",
    "lighthouse",
    "owl",
    "apple",
    "rocket",
    "penguin",
    "house",
    "tulip",
    "goldfish",
];

fn framed(random: &mut Random, size: Vec2, canvas: impl Fn(Spot) -> Vec3 + 'static) -> Shape {
    let (grain, is_gilded) = (wood(random, Vec3::ZERO), random.chance(0.5));
    let (bar, depth) = (random.between(0.06, 0.11), random.between(0.04, 0.08));
    let paint = move |spot: Spot| {
        let moulding = 0.85 + 0.15 * (spot.at.y / bar * 14.0).cos();
        moulding * if is_gilded { GOLD * (0.95 + 0.08 * (spot.at.x * 90.0).sin()) } else { grain(spot) * 0.8 }
    };
    let side = |degrees: f32, along: f32, out: f32| {
        block(along + 2.0 * bar, bar, depth)
            .painted(paint)
            .moved(0.0, (out + bar) / 2.0, 0.0)
            .turned(roll(degrees))
    };
    let frame = [
        side(0.0, size.x, size.y),
        side(180.0, size.x, size.y),
        side(90.0, size.y, size.x),
        side(270.0, size.y, size.x),
    ];
    let back = plate(size.x, size.y)
        .colored(vec3(0.7, 0.58, 0.42))
        .fineness(0.8)
        .moved(0.0, 0.0, depth / 2.0)
        .turned(yaw(180.0));
    let canvas = plate(size.x, size.y).painted(canvas).fineness(1.4).moved(0.0, 0.0, depth / 5.0);
    frame.into_iter().chain([back, canvas]).collect::<Shape>().turned(pitch(random.between(0.0, 10.0)))
}

fn landscape_painting(random: &mut Random) -> Made {
    let (view, size) = (landscape(random), vec2(1.2, random.between(0.75, 1.0)));
    let shape = framed(random, size, move |spot| view(spot.uv));
    (
        worded(
            random,
            &["a framed painting", "a landscape painting in a frame", "a framed picture of mountains"],
            "",
        ),
        shape.matt(),
    )
}

fn painting_of_a_thing(random: &mut Random) -> Made {
    let ((thing, picture), size) = (motif(random, MOTIFS), vec2(random.between(0.8, 1.15), 1.0));
    let (print, ground, noise) =
        (picture.printed(Vec2::ZERO, size * 0.8), color::any(random).lerp(WHITE, 0.55), random.noise());
    let shape = framed(random, size, move |spot| {
        print.over(spot.xy(), ground * (0.75 + 0.3 * spot.uv.y)) * (1.0 + 0.1 * noise.layered(spot.at * 25.0))
    });
    (worded(random, &["a painting of a *", "a framed picture of a *"], thing), shape.matt())
}

fn shop_sign(random: &mut Random, wordings: &[&str]) -> Made {
    let word = random.pick(&["BAKERY", "OPEN", "CAFE", "BOOKS", "HOTEL", "Flowers", "Tavern", "PIZZA"]);
    let (size, ground) = (vec2(0.95, random.between(0.4, 0.55)), color::any(random) * 0.55);
    let ink = random.pick(&[WHITE, YELLOW, vec3(0.97, 0.92, 0.75)]);
    let words = random.pick(&Face::ALL).write(word, 20, ink).printed(Vec2::ZERO, size * vec2(0.8, 0.55));
    let board = faces(size.extend(0.05), |number, face| {
        let words = words.clone();
        let paint = move |spot: Spot| {
            let is_border = (0.02..0.035).contains(&(size / 2.0 - spot.xy().abs()).min_element());
            if is_border { ink } else { words.over(spot.xy(), ground) }
        };
        if number == 0 || number == 2 { face.painted(paint) } else { face.colored(ground) }
    });
    let (top, foot) = (size.y / 2.0 + 0.14, random.between(0.45, 0.9));
    let iron = [
        rod(vec3(-0.62, top, 0.0), vec3(0.52, top, 0.0), 0.02),
        rod(vec3(-0.6, -foot, 0.0), vec3(-0.6, top + 0.1, 0.0), 0.03),
        rod(vec3(-0.6, -foot, 0.0), vec3(-0.6, 0.04 - foot, 0.0), 0.13),
    ];
    let chains = [-0.33, 0.33].map(|x| rod(vec3(x, size.y / 2.0, 0.0), vec3(x, top, 0.0), 0.009));
    let shape = board.and(iron.into_iter().chain(chains).collect::<Shape>().colored(BLACK * 2.0));
    (worded(random, wordings, word), shape.glossy(0.08))
}

fn road_sign(random: &mut Random) -> Made {
    let kind = random.count(0, 3);
    let (name, text, ink, frame) = [
        ("stop sign", "STOP", WHITE, 0.56),
        ("speed limit sign", random.pick(&["30", "50", "80"]), BLACK, 0.38),
        ("yellow warning sign", "!", BLACK, 0.36),
        ("blue road sign with an arrow", "➜", WHITE, 0.45),
    ][kind];
    let print = Face::Narrow.write(text, 9, ink).printed(Vec2::ZERO, Vec2::splat(frame));
    // How far out a point is, 1 at the edge.
    let out = move |point: Vec2| match kind {
        0 => point.abs().max_element().max(point.abs().element_sum() * 0.707) / 0.36,
        2 => point.abs().element_sum() / 0.44,
        _ => point.length() / 0.36,
    };
    let (field, border, from) =
        [(RED, WHITE, 0.92), (WHITE, RED, 0.76), (YELLOW, BLACK, 0.92), (BLUE, WHITE, 0.93)][kind];
    let front = plate(0.9, 0.9).cut_out(move |spot| {
        let out = out(spot.xy());
        (out < 1.0).then(|| if out > from { border } else { print.over(spot.xy(), field) })
    });
    let back = plate(0.9, 0.9)
        .cut_out(move |spot| (out(spot.xy()) < 1.0).then_some(SILVER * 0.8))
        .turned(yaw(180.0));
    let post = rod(vec3(0.0, -random.between(0.8, 1.3), -0.03), vec3(0.0, 0.25, -0.03), 0.026)
        .colored(SILVER * 0.75);
    (
        worded(random, &["a *", "a * on a pole", "a road sign"], name),
        front.moved(0.0, 0.0, 0.016).and(back).and(post).glossy(0.08),
    )
}

fn cereal_box(random: &mut Random) -> Made {
    let (size, ground) =
        (vec3(random.between(0.62, 0.75), 1.0, random.between(0.18, 0.28)), random.pick(&STRONG).1);
    let ink = color::legible_on(ground, random);
    let name = Face::Slanted.write(random.pick(&["CORN FLAKES", "Honey Cereal", "OAT CEREAL"]), 6, ink);
    let name = name.printed(vec2(0.0, 0.3), vec2(size.x * 0.85, 0.3));
    let fruit =
        motif(random, &["strawberry", "banana", "bee"]).1.printed(vec2(0.17, -0.03), Vec2::splat(0.26));
    let noise = random.noise();
    let front = move |spot: Spot| {
        let (point, flakes) = (spot.xy() + vec2(0.0, 0.2), noise.at(spot.at * 45.0));
        let color = if point.y < 0.0 && (point * vec2(1.0, 1.2)).length() < 0.27 {
            WHITE * (0.95 + 0.5 * point.x.min(0.0))
        } else if point.y >= 0.0 && (point * vec2(1.0, 2.0)).length() < 0.25 + 0.03 * flakes {
            vec3(0.9, 0.62, 0.2) * (0.9 + 0.35 * flakes)
        } else {
            ground
        };
        name.over(spot.xy(), fruit.over(spot.xy(), color))
    };
    let side = move |Spot { uv, .. }| {
        let is_table = (uv - vec2(0.5, 0.45)).abs().cmplt(vec2(0.36, 0.3)).all();
        if !is_table {
            ground
        } else if (uv.y * 30.0).fract() < 0.3 {
            Vec3::splat(0.4)
        } else {
            WHITE
        }
    };
    let shape = faces(size, |number, face| match number {
        0 | 2 => face.painted(front.clone()),
        1 | 3 => face.painted(side),
        _ => face.colored(ground),
    });
    (
        worded(
            random,
            &["a cereal box", "a box of breakfast cereal", "a cereal box with a picture of a bowl"],
            "",
        ),
        shape.matt(),
    )
}

/// A place on a cylinder of this radius, counted from the middle of its front or of its back.
fn on_either_side(spot: Spot, radius: f32) -> Vec2 {
    vec2((spot.at.x / spot.at.z).atan() * radius, spot.at.y)
}

fn can(random: &mut Random) -> Made {
    let (thing, picture) = motif(random, &["tomato", "pineapple", "pear", "carrot", "lemon", "strawberry"]);
    let (radius, band) = (random.between(0.32, 0.42), random.pick(&STRONG).1 * 0.85);
    let picture = picture.printed(vec2(0.0, -0.1), Vec2::splat(0.48));
    let name = Face::Serif
        .write(&thing.to_uppercase(), 20, color::legible_on(band, random))
        .printed(vec2(0.0, 0.31), vec2(0.65, 0.13));
    let label = lathed(&[(radius, -0.46), (radius, 0.46)]).painted(move |spot| {
        let point = on_either_side(spot, radius);
        name.over(
            point,
            picture.over(point, if (-0.38..0.19).contains(&point.y) { vec3(0.96, 0.93, 0.8) } else { band }),
        )
    });
    let lid = lathed(&[
        (radius, 0.46),
        (radius + 0.015, 0.47),
        (radius + 0.015, 0.5),
        (radius - 0.015, 0.5),
        (radius - 0.02, 0.47),
        (0.0, 0.47),
    ]);
    let lid = lid.painted(|spot| SILVER * (0.92 + 0.1 * (spot.at.with_y(0.0).length() * 70.0).sin()));
    let shape = label.and(lid.clone().turned(roll(180.0))).and(lid);
    (
        worded(random, &["a tin can with a * on its label", "a can of * juice", "a food can"], thing),
        shape.glossy(0.2),
    )
}

fn mug(random: &mut Random) -> Made {
    let ((thing, picture), radius) = (motif(random, MOTIFS), random.between(0.38, 0.46));
    let (print, glaze) = (
        picture.printed(Vec2::ZERO, Vec2::splat(0.62)),
        color::any(random).lerp(WHITE, random.between(0.5, 1.0)),
    );
    let outside = lathed(&[(radius, -0.47), (radius, 0.48)])
        .painted(move |spot| print.over(on_either_side(spot, radius), glaze));
    let inner = radius - 0.045;
    let inside = lathed(&[(radius, 0.48), (radius - 0.02, 0.5), (inner, 0.48), (inner, -0.42), (0.0, -0.42)]);
    let inside = inside.painted(move |spot| glaze * (0.75 + 0.4 * spot.at.y)).fineness(0.8);
    let rest = lathed(&[(0.0, -0.5), (radius - 0.03, -0.5), (radius, -0.47)])
        .and(arc(0.27, 0.05, 98.0).moved(radius + 0.03, 0.0, 0.0));
    (
        worded(
            random,
            &["a mug with a picture of a *", "a coffee mug with a * printed on it", "a mug"],
            thing,
        ),
        outside.and(inside).and(rest.colored(glaze)).glossy(0.2),
    )
}

fn television(random: &mut Random) -> Made {
    let (view, is_old) = (landscape(random), random.chance(0.4));
    let size = if is_old { vec3(1.1, 0.8, 0.6) } else { vec3(1.4, random.between(0.78, 0.88), 0.06) };
    let (middle, half) = if is_old {
        (vec2(-0.1, 0.0), vec2(0.39, 0.32))
    } else {
        (Vec2::ZERO, size.truncate() / 2.0 - 0.035)
    };
    let grain = wood(random, Vec3::X);
    let case = move |spot: Spot| if is_old { grain(spot) } else { BLACK * 1.6 };
    let front = move |spot: Spot| {
        let (point, corner) = (spot.xy() - middle, if is_old { 0.1 } else { 0.005 });
        match (point.abs() - half + corner).max(Vec2::ZERO).length() - corner {
            ..0.0 => view(point / half / 2.0 + 0.5) * 1.15,
            ..0.03 => BLACK,
            _ => case(spot),
        }
    };
    let body = faces(
        size,
        |number, face| if number == 0 { face.painted(front).fineness(1.3) } else { face.painted(case) },
    );
    let bottom = -size.y / 2.0;
    let parts: Shape = if is_old {
        let pair = |side: f32| {
            let knob = rod(vec3(0.44, 0.1 + 0.1 * side, 0.3), vec3(0.44, 0.1 + 0.1 * side, 0.35), 0.055);
            let legs = [-0.2, 0.2]
                .map(|z| rod(vec3(0.42 * side, bottom, z), vec3(0.48 * side, bottom - 0.16, z), 0.025));
            legs.into_iter().chain([knob, rod(Vec3::Y * -bottom, vec3(0.3 * side, 0.8, 0.0), 0.01)])
        };
        [-1.0, 1.0].into_iter().flat_map(pair).collect()
    } else {
        block(0.14, 0.12, 0.04).moved(0.0, bottom - 0.06, 0.0).and(block(0.55, 0.025, 0.28).moved(
            0.0,
            bottom - 0.13,
            0.0,
        ))
    };
    let wordings = ["a television", "a * television", "a TV showing a landscape"];
    (
        worded(random, &wordings, if is_old { "retro" } else { "flat screen" }),
        body.and(parts.colored(BLACK * 2.5)).glossy(0.05),
    )
}
