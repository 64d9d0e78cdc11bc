//! Buildings, and what stands in streets.

use super::{Thing, thing};
use crate::procedural::look::Look;
use crate::procedural::paint::*;
use crate::procedural::part::*;

pub(super) const THINGS: &[Thing] = &[
    thing(
        "house, cottage, hut, home",
        "a small * with a red roof, a white *, a yellow *, a brick *, a wooden *",
        house,
    ),
    thing("castle, fortress", "a stone *, a gray *, a * with red roofs, a * with blue roofs", castle),
    thing("lighthouse", "a red and white *, a blue and white *, a white *", lighthouse),
    thing("windmill", "a white *, a wooden *, a red *", windmill),
    thing("bridge, stone bridge", "a stone *, an old stone *, a wooden *", bridge),
    thing("igloo", "an *, a white *, a snow *", igloo),
    thing("tent, camping tent", "an orange *, a green *, a red *, a blue *", tent),
    thing("fire hydrant, hydrant", "a red *, a yellow *, a blue *", hydrant),
    thing("mailbox, letterbox, postbox", "a red *, a blue *, a green *", mailbox),
    thing("traffic light, stoplight, traffic signal", "a *, a black *, a yellow *", traffic_light),
    thing("street lamp, streetlight, street light, lamp post", "a black *, an old *, a green *", street_lamp),
    thing("water well, well, wishing well", "a stone *, a * with a wooden roof", well),
];

const ROOF: Paint = matt([0.74, 0.25, 0.15]).bricks([0.5, 0.15, 0.1], 20.0);

fn house(look: &Look) -> Vec<Part> {
    let wall = look.main(matt([0.95, 0.89, 0.75]).mottled(0.12, 20.0));
    let roof = look.accent(ROOF);
    let front = [[-0.33, -0.4], [0.33, -0.4], [0.33, 0.03], [0.0, 0.33], [-0.33, 0.03]];
    let frame = matt(WHITE);
    let mut parts = vec![
        plate(&front, 0.27, 0.003, [0.0; 3], wall),
        rounded([0.37, 0.03, 0.31], 0.008, [0.0, -0.42, 0.0], STONE),
        rounded([0.09, 0.015, 0.06], 0.006, [0.0, -0.385, 0.33], STONE),
        rounded([0.08, 0.135, 0.012], 0.004, [0.0, -0.255, 0.272], frame),
        rounded([0.066, 0.125, 0.012], 0.004, [0.0, -0.26, 0.279], wood([0.5, 0.27, 0.13])),
        ball([0.012; 3], [0.042, -0.265, 0.294], GOLD),
        disc(0.062, 0.01, [0.0, 0.12, 0.273], frame),
        disc(0.048, 0.01, [0.0, 0.12, 0.277], WINDOW),
        rounded(
            [0.052, 0.14, 0.052],
            0.004,
            [0.2, 0.31, -0.1],
            matt([0.7, 0.32, 0.24]).bricks([0.85, 0.8, 0.74], 26.0),
        ),
        rounded([0.065, 0.016, 0.065], 0.006, [0.2, 0.45, -0.1], STONE),
    ];
    let slope = rounded([0.265, 0.02, 0.325], 0.008, [0.192, 0.178, 0.0], roof).tilt(-0.738);
    parts.extend(slope.pair());
    parts.push(rod(0.022, [0.0, 0.355, -0.32], [0.0, 0.355, 0.32], roof.shade(0.85)));
    let window = |center: [f32; 3]| {
        [
            rounded([0.068, 0.076, 0.01], 0.004, center, frame),
            rounded([0.056, 0.064, 0.01], 0.004, [center[0], center[1], center[2] + 0.006], WINDOW),
            block([0.005, 0.064, 0.008], [center[0], center[1], center[2] + 0.011], frame),
            block([0.056, 0.005, 0.008], [center[0], center[1], center[2] + 0.011], frame),
            rounded(
                [0.078, 0.02, 0.024],
                0.006,
                [center[0], center[1] - 0.09, center[2] + 0.02],
                wood([0.5, 0.27, 0.13]),
            ),
            ball([0.065, 0.02, 0.02], [center[0], center[1] - 0.066, center[2] + 0.022], LEAVES),
        ]
    };
    parts.extend(window([0.205, -0.19, 0.27]).into_iter().flat_map(Part::pair));
    for turn in [QUARTER, -QUARTER] {
        parts.extend(window([0.13, -0.18, 0.33]).map(|part| part.orbit(turn)));
        parts.extend(window([-0.13, -0.18, 0.33]).map(|part| part.orbit(turn)));
    }
    parts.extend(ball([0.065, 0.055, 0.05], [0.3, -0.37, 0.31], LEAVES).pair());
    parts.extend(ball([0.05, 0.045, 0.045], [0.2, -0.38, 0.32], LEAVES.shade(1.15)).pair());
    parts
}

/// Battlements on a wall from one point to another.
fn battlements(from: [f32; 3], to: [f32; 3], count: u8, paint: Paint) -> impl Iterator<Item = Part> {
    (0..count).map(move |number| {
        let share = (f32::from(number) + 0.5) / f32::from(count);
        let at = [0, 1, 2].map(|axis| from[axis] + (to[axis] - from[axis]) * share);
        block([0.02, 0.026, 0.02], at, paint)
    })
}

fn castle(look: &Look) -> Vec<Part> {
    let wall = look.main(matt([0.68, 0.66, 0.62]).bricks([0.5, 0.49, 0.47], 22.0));
    let roof = look.accent(matt([0.75, 0.2, 0.15])).bands([0.62, 0.14, 0.11], 24.0);
    let mut parts = vec![
        block([0.3, 0.17, 0.3], [0.0, -0.28, 0.0], wall),
        block([0.13, 0.2, 0.12], [0.0, 0.05, -0.06], wall),
        lathe(&[[0.16, 0.0], [0.003, 0.25]], [0.0, 0.25, -0.06], roof),
        rod(0.006, [0.0, 0.48, -0.06], [0.0, 0.6, -0.06], IRON),
        plate(&[[0.0, 0.0], [0.11, 0.03], [0.0, 0.06]], 0.005, 0.003, [0.003, 0.535, -0.06], matt(YELLOW)),
        rounded([0.085, 0.11, 0.02], 0.006, [0.0, -0.34, 0.297], wood([0.42, 0.24, 0.12])),
        disc(0.085, 0.02, [0.0, -0.23, 0.297], wood([0.42, 0.24, 0.12])),
        rounded([0.06, 0.012, 0.09], 0.005, [0.0, -0.445, 0.38], wood([0.42, 0.24, 0.12])),
    ];
    parts
        .extend([-0.05, -0.017, 0.017, 0.05].map(|x| rod(0.005, [x, -0.44, 0.319], [x, -0.16, 0.319], IRON)));
    for turn in [0.0, QUARTER, 2.0 * QUARTER, 3.0 * QUARTER] {
        parts.extend(
            battlements([-0.24, -0.09, 0.28], [0.24, -0.09, 0.28], 7, wall).map(|part| part.orbit(turn)),
        );
    }
    let tower = [
        column(0.1, 0.095, 0.29, [0.3, -0.16, 0.3], wall),
        lathe(&[[0.095, 0.0], [0.118, 0.03], [0.118, 0.07]], [0.3, 0.11, 0.3], wall.shade(1.08)),
        lathe(&[[0.135, 0.0], [0.003, 0.23]], [0.3, 0.18, 0.3], roof),
        rounded([0.016, 0.035, 0.01], 0.005, [0.3, -0.02, 0.397], BLACK),
        rounded([0.01, 0.035, 0.016], 0.005, [0.397, -0.02, 0.3], BLACK),
        ball([0.016; 3], [0.3, 0.415, 0.3], GOLD),
    ];
    parts.extend(tower.into_iter().flat_map(Part::corners));
    parts.extend([-0.05, 0.05].map(|x| rounded([0.018, 0.036, 0.01], 0.006, [x, 0.1, 0.062], BLACK)));
    parts.extend([-0.12, 0.0].map(|z| rounded([0.01, 0.036, 0.018], 0.006, [0.13, 0.1, z], BLACK)));
    parts
}

fn lighthouse(look: &Look) -> Vec<Part> {
    let red = look.main(shiny(RED)).gloss(0.25);
    let second = look.accent(matt(WHITE));
    let mut parts = vec![
        ball([0.29, 0.1, 0.27], [0.0, -0.52, 0.0], STONE.mottled(0.6, 14.0)),
        lathe(&[[0.16, -0.47], [0.1, 0.22]], [0.0; 3], red.bands(second.color, 4.35)),
        lathe(&[[0.1, -0.02], [0.15, 0.0], [0.15, 0.02]], [0.0, 0.23, 0.0], IRON),
        column(0.075, 0.075, 0.07, [0.0, 0.31, 0.0], GLOW),
        pot(&[[0.1, 0.0], [0.1, 0.0], [0.095, 0.02], [0.06, 0.075], [0.0, 0.1]], [0.0, 0.38, 0.0], red),
        ball([0.016; 3], [0.0, 0.49, 0.0], GOLD),
        rounded([0.038, 0.07, 0.02], 0.006, [0.0, -0.39, 0.145], wood(BROWN)),
        ring(0.14, 0.006, [0.0, 0.305, 0.0], IRON),
    ];
    parts.extend(rod(0.005, [0.0, 0.24, 0.14], [0.0, 0.305, 0.14], IRON).around(12));
    parts.extend(rod(0.007, [0.0, 0.24, 0.075], [0.0, 0.38, 0.075], IRON).around(6));
    for (number, height) in (0_u8..).zip([-0.2, 0.0, 0.12]) {
        let out = 0.119 - 0.087 * height;
        parts.push(
            rounded([0.02, 0.03, 0.014], 0.006, [0.0, height, out], WINDOW.shade(0.6))
                .orbit(0.9 * f32::from(number)),
        );
    }
    parts.extend(
        [[0.2, -0.47, 0.13], [-0.22, -0.48, 0.08], [-0.08, -0.48, 0.2]]
            .map(|at| ball([0.07, 0.05, 0.06], at, STONE)),
    );
    parts
}

fn windmill(look: &Look) -> Vec<Part> {
    let wall = look.main(matt([0.95, 0.92, 0.86]).bricks([0.86, 0.82, 0.75], 16.0));
    let cloth = look.accent(matt([0.97, 0.94, 0.86]));
    let beam = wood([0.45, 0.27, 0.14]);
    let mut parts = vec![
        lathe(&[[0.22, -0.5], [0.14, 0.12]], [0.0; 3], wall),
        pot(&[[0.165, 0.0], [0.165, 0.0], [0.15, 0.08], [0.08, 0.17], [0.0, 0.2]], [0.0, 0.11, 0.0], ROOF),
        rounded([0.055, 0.1, 0.014], 0.005, [0.0, -0.4, 0.2], beam),
        rod(0.024, [0.0, 0.17, 0.1], [0.0, 0.17, 0.25], beam),
        ball([0.038; 3], [0.0, 0.17, 0.25], beam),
        lathe(&[[0.25, -0.012], [0.25, 0.012]], [0.0, -0.21, 0.0], beam),
    ];
    parts.extend(rod(0.006, [0.0, -0.2, 0.24], [0.0, -0.13, 0.24], beam).around(14));
    parts.push(ring(0.24, 0.007, [0.0, -0.13, 0.0], beam));
    parts.extend(rounded([0.03, 0.038, 0.012], 0.005, [0.0, 0.0, 0.155], WINDOW).orbit(0.7).around(3));
    let mut sail = vec![
        rod(0.012, [0.0, 0.0, 0.0], [0.0, 0.46, 0.0], beam),
        block([0.052, 0.16, 0.004], [0.065, 0.28, 0.0], cloth),
    ];
    sail.extend((0_u8..6).map(|bar| {
        rod(
            0.006,
            [0.0, 0.12 + 0.064 * f32::from(bar), 0.006],
            [0.12, 0.12 + 0.064 * f32::from(bar), 0.006],
            beam,
        )
    }));
    sail.push(rod(0.006, [0.12, 0.12, 0.006], [0.12, 0.44, 0.006], beam));
    for turn in 0_u8..4 {
        let turn = QUARTER * f32::from(turn) + 0.4;
        parts.extend(sail.iter().cloned().map(|part| part.swing_side(turn).by([0.0, 0.17, 0.245])));
    }
    parts
}

fn bridge(look: &Look) -> Vec<Part> {
    let stone = look.main(matt([0.66, 0.63, 0.58]).bricks([0.45, 0.43, 0.4], 17.0));
    let arch = |radius: f32| {
        (0_u8..=14).map(move |step| {
            let angle = QUARTER / 7.0 * f32::from(step);
            [-radius * libm::cosf(angle), radius * libm::sinf(angle) - 0.25]
        })
    };
    let wall = |top: f32| -> Vec<[f32; 2]> {
        let above = [[0.5, 0.0], [0.3, 0.09], [0.0, 0.13], [-0.3, 0.09], [-0.5, 0.0]];
        arch(0.29)
            .chain([[0.5, -0.25]])
            .chain(above.map(|[x, y]| [x, y + top]))
            .chain([[-0.5, -0.25]])
            .collect()
    };
    let rim: Vec<[f32; 2]> = arch(0.28).chain(arch(0.345).collect::<Vec<_>>().into_iter().rev()).collect();
    let mut parts = vec![
        plate(&wall(0.0), 0.17, 0.003, [0.0; 3], stone),
        ball([0.44, 0.03, 0.36], [0.0, -0.26, 0.0], shiny([0.2, 0.5, 0.72]).mottled(0.25, 16.0)),
    ];
    let sides = [
        plate(&wall(0.085), 0.025, 0.003, [0.0, 0.0, 0.165], stone),
        plate(&rim, 0.02, 0.004, [0.0, 0.0, 0.182], stone.shade(1.15)),
        ball([0.1, 0.05, 0.09], [0.47, -0.25, 0.24], LEAVES),
        ball([0.1, 0.06, 0.09], [-0.47, -0.25, 0.24], LEAVES),
    ];
    parts.extend(sides.into_iter().flat_map(Part::front_and_back));
    parts
}

fn igloo(look: &Look) -> Vec<Part> {
    let snow = look.main(matt([0.9, 0.95, 1.0]).bricks([0.66, 0.77, 0.88], 11.0));
    let ground = matt(WHITE);
    vec![
        pot(
            &[[0.0, -0.2], [0.42, -0.2], [0.42, -0.2], [0.4, 0.0], [0.27, 0.2], [0.0, 0.28]],
            [-0.04, 0.0, -0.05],
            snow,
        ),
        disc(0.185, 0.14, [0.0, -0.09, 0.4], snow),
        disc(0.135, 0.012, [0.0, -0.1, 0.54], matt([0.17, 0.24, 0.36])),
        rounded([0.185, 0.06, 0.14], 0.006, [0.0, -0.15, 0.4], snow),
        rounded([0.135, 0.05, 0.012], 0.005, [0.0, -0.15, 0.54], matt([0.17, 0.24, 0.36])),
        ring(0.16, 0.028, [0.0, -0.09, 0.54], ground).lean(QUARTER),
        ball([0.56, 0.05, 0.58], [0.0, -0.22, 0.06], ground),
    ]
}

fn tent(look: &Look) -> Vec<Part> {
    let cloth = look.main(matt([0.96, 0.5, 0.12])).gloss(0.1);
    let mut parts = vec![
        plate(&[[-0.42, -0.3], [0.42, -0.3], [0.0, 0.32]], 0.4, 0.003, [0.0; 3], cloth.mottled(0.08, 8.0)),
        plate(
            &[[-0.18, -0.29], [0.18, -0.29], [0.0, 0.19]],
            0.012,
            0.003,
            [0.0, 0.0, 0.395],
            matt([0.16, 0.13, 0.13]),
        ),
        plate(
            &[[0.02, -0.29], [0.27, -0.29], [0.18, -0.1], [0.0, 0.2]],
            0.01,
            0.01,
            [0.05, 0.0, 0.41],
            cloth.shade(0.85),
        )
        .spin(-0.25),
        plate(
            &[[-0.02, -0.29], [-0.27, -0.29], [-0.18, -0.1], [0.0, 0.2]],
            0.01,
            0.01,
            [-0.05, 0.0, 0.41],
            cloth.shade(0.85),
        )
        .spin(0.25),
        rod(0.016, [0.0, 0.33, -0.45], [0.0, 0.33, 0.45], WOOD),
        ball([0.55, 0.035, 0.55], [0.0, -0.32, 0.0], matt([0.4, 0.6, 0.25]).mottled(0.5, 30.0)),
    ];
    parts.extend(rod(0.014, [0.44, -0.32, 0.41], [-0.03, 0.38, 0.41], WOOD).corners());
    let rope = [
        rod(0.005, [0.2, 0.03, 0.2], [0.53, -0.3, 0.26], matt(CREAM)),
        rod(0.012, [0.53, -0.32, 0.26], [0.55, -0.25, 0.27], WOOD),
    ];
    parts.extend(rope.into_iter().flat_map(Part::corners));
    parts
}

fn hydrant(look: &Look) -> Vec<Part> {
    let iron = look.main(shiny([0.85, 0.12, 0.09])).gloss(0.5);
    let cap = look.accent(iron.shade(0.9));
    let mut parts = vec![
        lathe(&[[0.24, -0.03], [0.24, 0.03]], [0.0, -0.47, 0.0], iron),
        lathe(&[[0.165, -0.28], [0.155, 0.26]], [0.0, -0.16, 0.0], iron),
        lathe(&[[0.2, -0.028], [0.2, 0.028]], [0.0, 0.12, 0.0], iron),
        lathe(&[[0.185, -0.02], [0.185, 0.02]], [0.0, -0.38, 0.0], iron),
        pot(&[[0.185, 0.0], [0.17, 0.08], [0.1, 0.17], [0.0, 0.2]], [0.0, 0.14, 0.0], cap),
        column(0.045, 0.04, 0.04, [0.0, 0.36, 0.0], cap),
        column(0.095, 0.095, 0.06, [0.0, -0.06, 0.18], iron).lean(QUARTER),
        column(0.11, 0.11, 0.025, [0.0, -0.06, 0.245], cap).lean(QUARTER),
        column(0.035, 0.035, 0.03, [0.0, -0.06, 0.285], cap).lean(QUARTER),
    ];
    let side = [
        wheel(0.07, 0.06, [0.19, 0.02, 0.0], iron),
        wheel(0.085, 0.024, [0.25, 0.02, 0.0], cap),
        wheel(0.03, 0.025, [0.29, 0.02, 0.0], cap),
        tube(&[[0.25, -0.07, 0.0, 0.008], [0.22, -0.17, 0.03, 0.008], [0.14, -0.15, 0.08, 0.008]], SILVER),
    ];
    parts.extend(side.into_iter().flat_map(Part::pair));
    parts.extend(ball([0.02; 3], [0.0, 0.15, 0.185], SILVER).around(10));
    parts.extend(ball([0.022; 3], [0.0, -0.435, 0.205], SILVER).around(8));
    parts
}

fn mailbox(look: &Look) -> Vec<Part> {
    let tin = look.main(shiny([0.84, 0.13, 0.1])).gloss(0.4);
    let shape: Vec<[f32; 2]> = [[0.13, -0.1], [-0.13, -0.1]]
        .into_iter()
        .chain((0_u8..=12).map(|step| {
            let angle = std::f32::consts::PI * (1.0 - f32::from(step) / 12.0);
            [0.13 * libm::cosf(angle), 0.04 + 0.13 * libm::sinf(angle)]
        }))
        .collect();
    let grown: Vec<[f32; 2]> = shape.iter().map(|[x, y]| [x * 1.08, y * 1.06]).collect();
    vec![
        plate(&shape, 0.26, 0.003, [0.0, 0.2, 0.0], tin).spin(QUARTER),
        plate(&grown, 0.014, 0.008, [0.255, 0.2, 0.0], tin.shade(0.85)).spin(QUARTER),
        plate(&grown, 0.014, 0.008, [-0.255, 0.2, 0.0], tin.shade(0.85)).spin(QUARTER),
        rounded([0.012, 0.012, 0.035], 0.006, [0.278, 0.28, 0.0], SILVER),
        rounded([0.045, 0.42, 0.045], 0.006, [0.0, -0.3, 0.0], WOOD),
        rounded([0.2, 0.02, 0.09], 0.006, [0.0, 0.085, 0.0], WOOD),
        rod(0.008, [0.1, 0.2, 0.145], [0.1, 0.42, 0.145], SILVER),
        rounded(
            [0.05, 0.034, 0.006],
            0.004,
            [0.055, 0.4, 0.145],
            look.accent(shiny(tin.contrast(RED, YELLOW))),
        ),
        rounded([0.08, 0.045, 0.004], 0.003, [-0.08, 0.2, 0.133], matt(WHITE)),
        ball([0.19, 0.04, 0.17], [0.0, -0.72, 0.0], LEAVES),
    ]
}

fn traffic_light(look: &Look) -> Vec<Part> {
    let case = look.main(matt([0.14, 0.15, 0.16])).gloss(0.3);
    let mut parts = vec![
        rounded([0.13, 0.33, 0.1], 0.03, [0.0, 0.2, 0.0], case),
        column(0.03, 0.03, 0.24, [0.0, -0.35, 0.0], IRON),
        lathe(&[[0.13, -0.02], [0.11, 0.02]], [0.0, -0.59, 0.0], IRON),
        lathe(&[[0.12, 0.0], [0.03, 0.05]], [0.0, 0.53, 0.0], case),
    ];
    for (height, color) in [(0.4, [1.0, 0.13, 0.1]), (0.2, [1.0, 0.78, 0.1]), (0.0, [0.15, 0.85, 0.3])] {
        let lens = ball([0.075, 0.075, 0.03], [0.0, height, 0.1], shiny(color).gloss(0.9));
        // A visor over the upper half of each lens.
        let visor = (0_u8..=12).map(|step| {
            let angle = -0.4 + 3.94 * f32::from(step) / 12.0;
            let (x, y) = (0.086 * libm::cosf(angle), height + 0.086 * libm::sinf(angle));
            rod(0.011, [x, y, 0.09], [x, y, 0.12 + 0.07 * libm::sinf(angle).max(0.0)], case.shade(1.3))
        });
        let face: Vec<Part> = visor.chain([lens]).collect();
        parts.extend(face.iter().cloned());
        parts.extend(face.into_iter().map(|part| part.by([0.0, 0.0, 0.03]).orbit(QUARTER)));
    }
    parts
}

fn street_lamp(look: &Look) -> Vec<Part> {
    let iron = look.main(metal([0.27, 0.28, 0.3]));
    let mut parts = vec![
        lathe(
            &[[0.13, -0.6], [0.13, -0.56], [0.09, -0.54], [0.08, -0.4], [0.04, -0.36], [0.028, 0.2]],
            [0.0; 3],
            iron,
        ),
        ring(0.04, 0.016, [0.0, -0.3, 0.0], iron),
        ring(0.034, 0.014, [0.0, 0.12, 0.0], iron),
        lathe(&[[0.05, -0.02], [0.09, 0.02]], [0.0, 0.22, 0.0], iron),
        lathe(&[[0.08, 0.0], [0.13, 0.2]], [0.0, 0.24, 0.0], GLOW),
        lathe(&[[0.17, 0.0], [0.16, 0.02], [0.05, 0.11], [0.03, 0.14]], [0.0, 0.44, 0.0], iron),
        ball([0.024, 0.034, 0.024], [0.0, 0.6, 0.0], iron),
        rod(0.012, [-0.15, 0.14, 0.0], [0.15, 0.14, 0.0], iron),
    ];
    parts.extend(rod(0.01, [0.0, 0.24, 0.083], [0.0, 0.45, 0.135], iron).around(6));
    parts.extend(ball([0.02; 3], [0.15, 0.14, 0.0], iron).pair());
    parts
}

fn well(look: &Look) -> Vec<Part> {
    let stone = look.main(matt([0.64, 0.62, 0.58]).bricks([0.4, 0.39, 0.37], 13.0));
    let beam = look.accent(WOOD);
    let mut parts = vec![
        lathe(&[[0.3, -0.17], [0.3, 0.15], [0.21, 0.15], [0.21, 0.0]], [0.0, -0.34, 0.0], stone),
        lathe(&[[0.31, -0.02], [0.32, 0.02], [0.2, 0.02], [0.2, -0.02]], [0.0, -0.18, 0.0], STONE),
        column(0.21, 0.21, 0.01, [0.0, -0.27, 0.0], shiny([0.15, 0.35, 0.5])),
        rod(0.024, [-0.3, 0.12, 0.0], [0.34, 0.12, 0.0], beam),
        rod(
            0.036,
            [-0.07, 0.12, 0.0],
            [0.07, 0.12, 0.0],
            matt([0.82, 0.7, 0.5]).bands([0.6, 0.48, 0.3], 60.0),
        ),
        rod(0.007, [0.0, 0.12, 0.03], [0.0, -0.04, 0.03], matt([0.82, 0.7, 0.5])),
        lathe(&[[0.055, -0.06], [0.07, 0.06]], [0.0, -0.1, 0.03], beam.shade(0.8)),
        tube(
            &[
                [0.34, 0.12, 0.0, 0.014],
                [0.38, 0.12, 0.0, 0.014],
                [0.38, 0.02, 0.0, 0.014],
                [0.44, 0.02, 0.0, 0.016],
            ],
            IRON,
        ),
        rod(0.02, [0.0, 0.49, -0.25], [0.0, 0.49, 0.25], beam),
    ];
    parts.extend(rounded([0.028, 0.28, 0.028], 0.006, [0.25, 0.08, 0.0], beam).pair());
    parts.extend(rounded([0.22, 0.015, 0.25], 0.006, [0.17, 0.38, 0.0], ROOF).tilt(-0.6).pair());
    parts
}
