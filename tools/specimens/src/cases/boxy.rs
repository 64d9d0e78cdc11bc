//! Things that are boxes by nature.

use glam::{Vec2, Vec3, vec2, vec3};

use super::{Kind, Made, wood, worded};
use crate::cloud::Cloud;
use crate::color::{BLACK, STRONG, WHITE};
use crate::lettering::Face;
use crate::random::Random;
use crate::shape::{Shape, Spot};
use crate::solids::{block, faces, plate};

pub(super) const KINDS: &[Kind] =
    &[("crate", wooden_crate), ("dice", dice), ("cardboard-box", cardboard_box), ("gift-box", gift_box)];

fn wooden_crate(random: &mut Random) -> Made {
    let size = vec3(random.between(1.0, 1.3), random.between(0.8, 1.0), 1.0);
    let (grain, planks, braces) = (wood(random, Vec3::X), random.count(4, 6) as f32, random.count(0, 2));
    let walls = faces(size, |_, face| {
        face.painted(move |spot| {
            let Vec2 { x, y } = spot.uv - 0.5;
            let from_brace = [1.0, (x - y).abs(), (x - y).abs().min((x + y).abs())][braces];
            let is_gap = (spot.uv.y * planks).fract() < 0.07;
            grain(spot)
                * match from_brace {
                    ..0.08 => 1.1,
                    ..0.1 => 0.5,
                    _ if is_gap => 0.35,
                    _ => 0.88,
                }
        })
    });
    let beam = |number: usize| {
        let (along, mut extent, mut place) = (number / 4, Vec3::splat(0.12), size / 2.0 - 0.035);
        (extent[along], place[along]) = (size[along] + 0.05, 0.0);
        place[(along + 1) % 3] *= [1.0, -1.0][number % 2];
        place[(along + 2) % 3] *= [1.0, -1.0][number / 2 % 2];
        block(extent.x, extent.y, extent.z)
            .painted(move |spot| grain(spot) * 1.1)
            .moved(place.x, place.y, place.z)
    };
    (
        worded(random, &["a wooden crate", "a crate", "a shipping crate made of planks"], ""),
        walls.and((0..12).map(beam).collect()).matt(),
    )
}

fn dice(random: &mut Random) -> Made {
    let (word, color) = random.pick(&[
        ("white", WHITE),
        ("white", WHITE),
        ("black", BLACK * 1.5),
        STRONG[0],
        STRONG[3],
        STRONG[4],
    ]);
    let (ink, corner) = (if word == "white" { BLACK } else { WHITE }, random.between(0.04, 0.14));
    let mut numbers = [5, 3, 2, 4, 6, 1];
    numbers[..4].rotate_left(random.count(0, 3));
    let shape = faces(Vec3::ONE, |face, _| {
        let number = numbers[face];
        let rounded = Shape::surface(move |uv| {
            let point = (uv - 0.5).extend(0.5);
            let core = point.clamp(Vec3::splat(corner - 0.5), Vec3::splat(0.5 - corner));
            core + (point - core).normalize() * corner - Vec3::Z * 0.5
        });
        rounded.painted(move |spot| {
            let pips = [
                (number % 2 == 1, 0.0, 0.0),
                (number > 1, 0.25, 0.25),
                (number > 3, 0.25, -0.25),
                (number == 6, 0.25, 0.0),
            ];
            let is_near = |pip: Vec2| spot.xy().distance(pip).min(spot.xy().distance(-pip)) < 0.09;
            if pips.into_iter().any(|(is_there, x, y)| is_there && is_near(vec2(x, y))) { ink } else { color }
        })
    });
    (worded(random, &["a * dice", "a dice", "a * six-sided die"], word), shape.glossy(0.15))
}

fn cardboard_box(random: &mut Random) -> Made {
    let (size, is_open) =
        (vec3(random.between(1.0, 1.4), random.between(0.65, 1.0), 0.95), random.chance(0.4));
    let (color, noise) = (vec3(0.78, 0.6, 0.38) * random.between(0.88, 1.05), random.noise());
    let card = move |spot: Spot| color * (1.0 + 0.05 * noise.layered(spot.at * vec3(50.0, 5.0, 5.0)));
    let mark = Face::Sans
        .write(random.pick(&["↑↑", "FRAGILE", "☂ ↑↑"]), 9, BLACK * 2.0)
        .printed(vec2(0.22, -0.18), vec2(0.38, 0.17));
    let tape = color * vec3(0.8, 0.72, 0.6);
    let mut shape = faces(size, |number, face| {
        let mark = mark.clone();
        match number {
            4 if is_open => Shape::default(),
            4 => face.painted(move |spot| match spot.at.y.abs() {
                ..0.006 => tape * 0.6,
                ..0.08 => tape,
                _ => card(spot),
            }),
            1 | 3 => face.painted(
                move |spot| if spot.at.x.abs() < 0.08 && spot.uv.y > 0.7 { tape } else { card(spot) },
            ),
            _ => face.painted(move |spot| mark.over(spot.xy(), card(spot))),
        }
    });
    for side in (0..4).filter(|_| is_open) {
        let (width, out) = if side % 2 == 0 { (size.x, size.z) } else { (size.z, size.x) };
        let flap = plate(width, 0.36)
            .painted(card)
            .moved(0.0, -0.18, 0.0)
            .turned(crate::cloud::pitch(random.between(65.0, 135.0)));
        shape =
            shape.and(flap.moved(0.0, size.y / 2.0, out / 2.0).turned(crate::cloud::yaw(90.0 * side as f32)));
    }
    (
        worded(
            random,
            &["a cardboard box", "a * cardboard box", "a brown carton"],
            if is_open { "open" } else { "taped" },
        ),
        shape.matt(),
    )
}

fn gift_box(random: &mut Random) -> Made {
    let prompt = format!("a {} gift box", random.pick(&STRONG).0);
    let cloud = Cloud::procedural(&prompt, random);
    (prompt, cloud)
}
