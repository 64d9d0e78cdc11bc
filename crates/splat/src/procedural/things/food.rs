//! Prepared food.

use std::f32::consts::TAU;

use super::{Thing, thing};
use crate::procedural::look::Look;
use crate::procedural::paint::*;
use crate::procedural::part::*;

pub(super) const THINGS: &[Thing] = &[
    thing("hamburger, burger, cheeseburger", "a *, a * with cheese and lettuce, a tasty *", hamburger),
    thing("hot dog, hotdog", "a *, a * with mustard, a * in a bun", hot_dog),
    thing("pizza", "a *, a * with salami, a round *", pizza),
    thing("donut, doughnut", "a * with pink icing, a pink *, a brown chocolate *, a blue *", donut),
    thing("ice cream cone, ice cream, icecream", "a pink *, an *, a green *, a white *", ice_cream),
    thing("cupcake, muffin", "a pink *, a * with a cherry, a blue *", cupcake),
    thing("birthday cake, cake", "a pink *, a white *, a * with candles, a brown chocolate *", cake),
    thing("cheese, swiss cheese", "a piece of yellow *, a wedge of *, a piece of *", cheese),
    thing("lollipop, lolly", "a red *, a red and white *, a blue and yellow *", lollipop),
];

const BREAD: Paint = matt([0.86, 0.56, 0.24]);
const SPRINKLES: [Color; 5] = [RED, YELLOW, BLUE, WHITE, GREEN];

fn hamburger(_: &Look) -> Vec<Part> {
    let bun = BREAD.colored([0.83, 0.47, 0.16]).fade([0.95, 0.75, 0.42], 0.12, -0.02).gloss(0.5);
    let leaf = matt([0.42, 0.73, 0.2]).mottled(0.3, 30.0);
    let mut parts = vec![
        pot(
            &[[0.0, -0.09], [0.36, -0.09], [0.43, -0.04], [0.44, 0.03], [0.42, 0.07], [0.0, 0.07]],
            [0.0, -0.28, 0.0],
            bun,
        ),
        pot(
            &[[0.0, -0.06], [0.42, -0.06], [0.46, -0.02], [0.46, 0.02], [0.42, 0.06], [0.0, 0.06]],
            [0.0, -0.14, 0.0],
            matt([0.37, 0.19, 0.1]).mottled(0.6, 40.0),
        ),
        block([0.4, 0.012, 0.4], [0.0, -0.07, 0.0], shiny([1.0, 0.76, 0.16]).gloss(0.2)).spin(0.5),
        column(0.42, 0.42, 0.026, [0.0, -0.035, 0.0], shiny([0.85, 0.16, 0.1]).gloss(0.3)),
        pot(
            &[
                [0.0, -0.12],
                [0.44, -0.1],
                [0.465, -0.06],
                [0.45, 0.0],
                [0.36, 0.15],
                [0.18, 0.235],
                [0.0, 0.25],
            ],
            [0.0, 0.14, 0.0],
            bun.fade([0.93, 0.76, 0.48], 0.02, -0.1),
        ),
    ];
    // Lettuce hangs out in waves.
    parts.extend(ball([0.075, 0.022, 0.06], [0.0, 0.01, 0.43], leaf).tilt(0.35).around(19));
    parts.extend(
        ball([0.07, 0.02, 0.055], [0.0, 0.0, 0.44], leaf.shade(1.15)).tilt(-0.4).orbit(0.16).around(19),
    );
    let seeds = [(0.08, 3, 0.247), (0.18, 7, 0.236), (0.28, 11, 0.202), (0.37, 14, 0.143)];
    for (radius, count, height) in seeds {
        let seed = ball([0.016, 0.012, 0.027], [0.0, 0.145 + height, radius], matt([1.0, 0.95, 0.78]));
        parts.extend(seed.lean(radius * 1.6).orbit(radius * 9.0).around(count));
    }
    parts
}

fn hot_dog(_: &Look) -> Vec<Part> {
    let bun = BREAD.mottled(0.12, 12.0).gloss(0.2);
    let mut mustard = Vec::new();
    for step in 0_u8..13 {
        let x = -0.36 + 0.06 * f32::from(step);
        mustard.push([x, 0.142, if step % 2 == 0 { 0.045 } else { -0.045 }, 0.018]);
    }
    let half = tube(&[[-0.4, -0.02, 0.13, 0.1], [0.0, -0.03, 0.15, 0.13], [0.4, -0.02, 0.13, 0.1]], bun);
    let mut parts = vec![
        tube(
            &[
                [-0.5, 0.08, 0.0, 0.075],
                [-0.25, 0.045, 0.0, 0.09],
                [0.25, 0.045, 0.0, 0.09],
                [0.5, 0.08, 0.0, 0.075],
            ],
            shiny([0.72, 0.24, 0.12]),
        ),
        tube(&[[-0.38, -0.1, 0.0, 0.08], [0.38, -0.1, 0.0, 0.08]], bun),
        tube(&mustard, shiny(YELLOW)),
    ];
    parts.extend(half.front_and_back());
    parts
}

fn pizza(_: &Look) -> Vec<Part> {
    let mut parts = vec![
        column(0.46, 0.46, 0.02, [0.0; 3], BREAD),
        column(
            0.43,
            0.42,
            0.012,
            [0.0, 0.026, 0.0],
            matt([0.98, 0.78, 0.32]).veins([0.87, 0.3, 0.12]).gloss(0.2),
        ),
        ring(0.455, 0.045, [0.0, 0.02, 0.0], BREAD.mottled(0.4, 16.0)),
    ];
    let salami =
        column(0.072, 0.068, 0.01, [0.0, 0.045, 0.0], shiny([0.75, 0.16, 0.1]).mottled(0.4, 50.0).gloss(0.2));
    let olive = ring(0.022, 0.011, [0.0, 0.046, 0.0], BLACK.gloss(0.4));
    let leaf = ball([0.05, 0.01, 0.024], [0.0, 0.048, 0.0], matt(GREEN).shade(0.8));
    parts.push(salami.clone().by([0.03, 0.0, 0.02]));
    parts.extend(salami.by([0.0, 0.0, 0.28]).around(7));
    parts.extend(olive.by([0.0, 0.0, 0.17]).orbit(0.4).around(6));
    parts.extend(leaf.by([0.0, 0.0, 0.35]).spin(0.7).orbit(0.45).around(7));
    // Tilted towards the viewer, as in a shop window.
    parts.into_iter().map(|part| part.swing(0.75)).collect()
}

fn donut(look: &Look) -> Vec<Part> {
    let icing = look.main(shiny([0.98, 0.5, 0.7])).gloss(0.6);
    let mut parts = vec![
        ring(0.3, 0.165, [0.0; 3], BREAD.mottled(0.15, 12.0)),
        ring(0.3, 0.16, [0.0, 0.022, 0.0], icing),
    ];
    for (number, color) in (0_u8..).zip(SPRINKLES) {
        for (radius, height) in [(0.21, 0.155), (0.3, 0.183), (0.39, 0.155)] {
            let turn = f32::from(number) * 0.21 + radius * 20.0;
            let sprinkle = rod(0.011, [-0.02, height, radius], [0.02, height, radius], matt(color));
            parts.extend(sprinkle.spin(turn * 7.0).orbit(turn).around(6));
        }
    }
    parts.into_iter().map(|part| part.swing(0.7)).collect()
}

fn ice_cream(look: &Look) -> Vec<Part> {
    let scoop = look.main(matt([0.98, 0.62, 0.72])).mottled(0.14, 18.0);
    let second = look.accent(matt([0.5, 0.3, 0.18])).mottled(0.25, 24.0);
    let waffle = matt([0.87, 0.6, 0.3]);
    let mut parts = vec![
        lathe(&[[0.015, -0.55], [0.17, 0.02], [0.17, 0.05]], [0.0; 3], waffle),
        ring(0.165, 0.018, [0.0, 0.04, 0.0], waffle.shade(0.9)),
        ball([0.2, 0.18, 0.2], [0.0, 0.15, 0.0], scoop),
        ball([0.165, 0.16, 0.165], [0.0, 0.36, 0.0], second),
        ball([0.05; 3], [0.02, 0.54, 0.0], shiny(RED)),
        tube(&[[0.02, 0.57, 0.0, 0.007], [0.05, 0.66, 0.0, 0.006]], matt(GREEN)),
    ];
    parts.extend(ball([0.06, 0.045, 0.05], [0.0, 0.065, 0.165], scoop).around(9));
    parts.extend(ball([0.045, 0.035, 0.04], [0.0, 0.28, 0.13], second).around(8));
    for turn in [-1.0, 1.0] {
        // The ridges of the waffle wind up around the cone.
        let ridge: Vec<[f32; 4]> = (0_u8..=6)
            .map(|step| {
                let share = f32::from(step) / 6.0;
                let (angle, radius) = (turn * share * 1.9, 0.02 + 0.152 * share);
                [radius * libm::sinf(angle), -0.53 + 0.55 * share, radius * libm::cosf(angle), 0.008]
            })
            .collect();
        parts.extend((0_u8..8).map(|number| {
            let by = TAU * f32::from(number) / 8.0;
            let points: Vec<[f32; 4]> = ridge
                .iter()
                .map(|[x, y, z, r]| {
                    let (sin, cos) = (libm::sinf(by), libm::cosf(by));
                    [cos * x + sin * z, *y, cos * z - sin * x, *r]
                })
                .collect();
            tube(&points, waffle.shade(0.78))
        }));
    }
    parts
}

/// A spiral of cream that becomes narrower towards its top.
fn cream(radius: f32, height: f32, center: [f32; 3], paint: Paint) -> Part {
    let points: Vec<[f32; 4]> = (0_u8..=26)
        .map(|step| {
            let share = f32::from(step) / 26.0;
            let (angle, out) = (share * 20.0, radius * (1.0 - share) * 0.72);
            let thick = radius * (0.38 - 0.3 * share);
            [
                center[0] + out * libm::sinf(angle),
                center[1] + height * share,
                center[2] + out * libm::cosf(angle),
                thick,
            ]
        })
        .collect();
    tube(&points, paint)
}

fn cupcake(look: &Look) -> Vec<Part> {
    let icing = look.main(matt([0.98, 0.6, 0.76])).gloss(0.25);
    let cup = look.accent(matt([0.5, 0.78, 0.85]));
    let mut parts = vec![
        lathe(&[[0.2, -0.18], [0.29, 0.12]], [0.0, -0.26, 0.0], cup.stripes(cup.shade(0.72).color, 22.0)),
        ball([0.3, 0.08, 0.3], [0.0, -0.13, 0.0], matt([0.72, 0.45, 0.22])),
        cream(0.33, 0.4, [0.0, -0.07, 0.0], icing),
        ball([0.065; 3], [0.0, 0.37, 0.0], shiny(RED)),
        tube(&[[0.0, 0.42, 0.0, 0.007], [0.04, 0.5, 0.0, 0.006]], matt(GREEN)),
    ];
    for (number, color) in (0_u8..).zip(SPRINKLES) {
        let turn = f32::from(number) * 1.256;
        parts.push(rod(0.011, [-0.02, 0.05, 0.305], [0.02, 0.07, 0.3], matt(color)).orbit(turn));
        parts.push(rod(0.011, [-0.02, 0.17, 0.235], [0.02, 0.15, 0.235], matt(color)).orbit(turn + 0.6));
    }
    parts
}

fn cake(look: &Look) -> Vec<Part> {
    let icing = look.main(matt([0.98, 0.66, 0.78])).gloss(0.2);
    let trim = look.accent(matt(CREAM)).gloss(0.2);
    let mut parts = vec![
        lathe(&[[0.5, -0.015], [0.5, 0.015]], [0.0, -0.4, 0.0], shiny(WHITE)),
        column(0.42, 0.42, 0.13, [0.0, -0.26, 0.0], icing),
        column(0.28, 0.28, 0.11, [0.0, -0.03, 0.0], icing.shade(1.04)),
    ];
    parts.extend(ball([0.045; 3], [0.0, -0.37, 0.42], trim).around(28));
    parts.extend(ball([0.04; 3], [0.0, -0.13, 0.39], trim).around(24));
    parts.extend(ball([0.032; 3], [0.0, 0.08, 0.255], trim).around(20));
    parts.extend(ball([0.035; 3], [0.0, -0.1, 0.34], shiny(RED)).around(8));
    let candle = [
        column(0.016, 0.016, 0.075, [0.0, 0.155, 0.15], matt(BLUE).bands(WHITE, 30.0)),
        pot(&[[0.0, -0.035], [0.016, -0.01], [0.0, 0.04]], [0.0, 0.27, 0.15], matt([1.0, 0.72, 0.15])),
    ];
    parts.extend(candle.into_iter().flat_map(|part| part.around(6)));
    parts
}

fn cheese(look: &Look) -> Vec<Part> {
    let body = look.main(matt([0.99, 0.78, 0.22])).gloss(0.2);
    let hole = body.shade(0.72);
    let wedge = [[-0.45, -0.3], [0.5, 0.0], [-0.45, 0.3]];
    // The outline lies in the XY plane, so the wedge is laid down.
    let mut parts = vec![plate(&wedge, 0.2, 0.003, [0.0; 3], body).lean(-QUARTER)];
    let tops = [
        [-0.3, 0.1, 0.075],
        [-0.12, -0.07, 0.06],
        [0.1, 0.03, 0.05],
        [-0.33, -0.14, 0.05],
        [0.27, 0.01, 0.03],
    ];
    parts.extend(tops.map(|[x, z, radius]| ball([radius, 0.006, radius], [x, 0.2, z], hole)));
    for [along, y, radius] in [
        [0.15, 0.06, 0.07],
        [0.4, -0.07, 0.06],
        [0.62, 0.08, 0.05],
        [0.8, -0.05, 0.035],
        [0.25, -0.12, 0.035],
    ] {
        let side =
            ball([radius, radius, 0.006], [-0.45 + 0.95 * along, y, 0.3 - 0.3 * along], hole).spin(0.306);
        parts.extend(side.front_and_back());
    }
    parts.extend(
        [[0.05, 0.12, 0.06], [-0.07, -0.13, 0.05], [0.08, -0.08, 0.03]]
            .map(|[y, z, radius]| ball([0.006, radius, radius], [-0.45, y, z], hole)),
    );
    parts
}

fn lollipop(look: &Look) -> Vec<Part> {
    let candy = look.main(shiny(RED)).gloss(0.6);
    let second = look.accent(shiny(WHITE)).gloss(0.6);
    // Two spirals lie between each other.
    let spiral = |turn: f32, paint: Paint| {
        let points: Vec<[f32; 4]> = (0_u8..=36)
            .map(|step| {
                let angle = f32::from(step) * 0.36;
                let radius = 0.01 + 0.0205 * angle;
                [radius * libm::sinf(angle + turn), 0.2 + radius * libm::cosf(angle + turn), 0.0, 0.036]
            })
            .collect();
        tube(&points, paint).stretch([1.0, 1.0, 1.4])
    };
    vec![
        spiral(0.0, candy),
        spiral(TAU / 2.0, second),
        rod(0.02, [0.0, -0.05, 0.0], [0.0, -0.6, 0.0], matt(WHITE)),
    ]
}
