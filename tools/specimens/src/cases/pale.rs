//! Things that hardly show before a white background: white ones, and those of glass.

use std::f32::consts::{PI, TAU};

use glam::{Vec3, vec2, vec3};

use super::{Kind, Made, worded};
use crate::cloud::{Cloud, pitch, yaw};
use crate::color::BROWN;
use crate::random::Random;
use crate::shape::Shape;
use crate::solids::{revolved, rod, rounded};

pub(super) const KINDS: &[Kind] = &[
    ("snowman", |random| procedural(random, &["a snowman", "a white snowman", "a snowman with a hat"])),
    ("egg", egg),
    ("white-teapot", |random| procedural(random, &["a white teapot", "a white ceramic teapot"])),
    ("white-chair", |random| procedural(random, &["a white chair", "a chair painted white"])),
    ("glass-bottle", bottle),
    ("wine-glass", wine_glass),
    ("crystal", crystal),
];

fn procedural(random: &mut Random, wordings: &[&str]) -> Made {
    let prompt = worded(random, wordings, "");
    let (stretch, light) = (random.between(0.88, 1.12), random.between(1.0, 1.15));
    let cloud = Cloud::procedural(&prompt, random).each(|splat| {
        splat.position.y *= stretch;
        splat.color *= light;
    });
    (prompt, cloud)
}

fn egg(random: &mut Random) -> Made {
    let (width, shell, noise) =
        (random.between(0.35, 0.4), vec3(1.0, 0.98, random.between(0.92, 0.99)), random.noise());
    let shape = revolved(move |v| {
        vec2(width * (v * PI).sin() * (1.0 + 0.16 * (v * PI).cos()), -0.5 * (v * PI).cos())
    });
    let shape = shape.painted(move |spot| shell * (1.0 + 0.015 * noise.at(spot.at * 70.0)));
    (worded(random, &["an egg", "a white egg", "a white chicken egg"], ""), shape.glossy(0.05))
}

/// Glass is darker at a slant to the lamp, and mirrors it in stripes.
fn glass(shape: Shape, tint: Vec3, random: &mut Random) -> Shape {
    let paint = move |spot: crate::shape::Spot| {
        let stripe = (spot.uv.x * 2.0 * TAU - 1.6).cos();
        (tint * (0.85 + 0.15 * (spot.uv.x * 3.0 * TAU).sin()))
            .lerp(Vec3::splat(1.3), stripe.max(0.0).powi(14))
    };
    shape.painted(paint).opacity(random.between(0.15, 0.5))
}

/// With fewer and smaller splats than close a surface: faint ones add up where they overlap.
fn see_through(shape: &Shape) -> Cloud {
    shape.covered(26_000).lit(0.3).each(|splat| splat.scale *= if splat.opacity < 0.5 { 0.8 } else { 1.0 })
}

const CLEAR: Vec3 = vec3(0.72, 0.82, 0.87);

fn bottle(random: &mut Random) -> Made {
    let (word, tint) = random.pick(&[
        ("clear", CLEAR),
        ("transparent", CLEAR),
        ("green", vec3(0.2, 0.62, 0.3)),
        ("blue", vec3(0.25, 0.5, 0.9)),
    ]);
    let (body, shoulder, neck) = (random.between(0.15, 0.22), random.between(0.52, 0.65), 0.055);
    let outline = [
        (0.0, 0.02),
        (body, 0.0),
        (body, 0.05),
        (body, shoulder - 0.08),
        (body, shoulder),
        (neck, shoulder + 0.14),
        (neck, 0.93),
        (neck, 0.96),
        (neck + 0.02, 0.97),
        (neck, 1.0),
    ];
    let mut shape = glass(rounded(&outline), tint, random);
    if random.chance(0.5) {
        shape = shape.and(rod(Vec3::Y * 0.93, Vec3::Y * 1.05, 0.046).colored(BROWN * 1.5));
    }
    (
        worded(random, &["a * glass bottle", "an empty glass bottle", "a see-through bottle"], word),
        see_through(&shape),
    )
}

fn wine_glass(random: &mut Random) -> Made {
    let (bowl, stem, is_filled) = (random.between(0.2, 0.27), random.between(0.38, 0.48), random.chance(0.4));
    let outline = [
        (0.0, 0.0),
        (0.2, 0.0),
        (0.2, 0.015),
        (0.02, 0.03),
        (0.018, 0.12),
        (0.018, stem - 0.05),
        (0.02, stem),
        (bowl, stem + 0.08),
        (bowl, stem + 0.32),
        (bowl * 0.78, 1.0),
    ];
    let mut shape = glass(rounded(&outline), CLEAR * 0.92, random);
    if is_filled {
        let level = stem + 0.24;
        let wine = rounded(&[
            (0.0, stem + 0.02),
            (bowl * 0.85, stem + 0.09),
            (bowl * 0.95, level),
            (bowl * 0.95, level),
            (0.0, level),
        ]);
        shape = shape.and(wine.colored(vec3(0.5, 0.03, 0.12)).opacity(0.5));
    }
    let own = if is_filled { "a glass of red wine" } else { "an empty wine glass" };
    (worded(random, &["a wine glass", own], ""), see_through(&shape))
}

fn crystal(random: &mut Random) -> Made {
    let (word, tint) = random.pick(&[
        ("purple", vec3(0.62, 0.35, 0.88)),
        ("blue", vec3(0.3, 0.6, 0.95)),
        ("clear", CLEAR),
        ("pink", vec3(0.95, 0.5, 0.7)),
    ]);
    let (opacity, count, mut shape) = (random.between(0.15, 0.5), random.count(1, 6), Shape::default());
    for number in 0..count {
        let length = if number == 0 { 1.0 } else { random.between(0.45, 0.75) };
        let (radius, lean) =
            (length * random.between(0.13, 0.18), if number == 0 { 5.0 } else { random.between(25.0, 48.0) });
        let turn = yaw(360.0 * number as f32 / count as f32) * pitch(-lean);
        let rings = [(0.0, 0.0), (0.75 * radius, 0.08 * length), (radius, 0.74 * length), (0.0, length)];
        for facet in 0..18 {
            let (low, high, shade) = (rings[facet / 6], rings[facet / 6 + 1], random.between(0.65, 1.15));
            let face = Shape::surface(move |uv| {
                let ring = glam::Vec2::from(low).lerp(high.into(), uv.y);
                vec3((uv.x - 0.5) * ring.x, ring.y, 0.866 * ring.x)
            });
            let face = face.painted(move |spot| {
                (tint * shade).lerp(Vec3::ONE, 0.25 * spot.uv.y + (2.0 * spot.uv.x - 1.0).powi(12) * 0.5)
            });
            shape = shape.and(face.opacity(opacity).turned(turn * yaw(60.0 * facet as f32)));
        }
    }
    (
        worded(random, &["a * crystal", "a translucent * crystal", "a * quartz crystal"], word),
        see_through(&shape),
    )
}
