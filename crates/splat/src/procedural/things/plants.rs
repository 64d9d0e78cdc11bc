//! Trees, flowers and other plants.

use super::{Thing, thing};
use crate::procedural::look::Look;
use crate::procedural::paint::*;
use crate::procedural::part::*;

pub(super) const THINGS: &[Thing] = &[
    thing("tree, oak, oak tree, bonsai", "a green *, a *, an orange autumn *, a red *", tree),
    thing("christmas tree, xmas tree", "a green *, a decorated *, a * with red balls", christmas_tree),
    thing("pine tree, pine, fir, fir tree, spruce", "a green *, a *", pine_tree),
    thing("palm tree, palm, coconut tree", "a green *, a *, a * on a small island", palm_tree),
    thing("mushroom, toadstool", "a red * with white dots, a brown *, a blue *, a purple *", mushroom),
    thing("cactus, saguaro", "a green * in a pot, a * in a red pot, a green *", cactus),
    thing("sunflower", "a yellow *, a * in a pot, a *", sunflower),
    thing("tulip, flower", "a red *, a yellow *, a pink *, a purple *", tulip),
    thing("potted plant, houseplant, plant, pot plant", "a green *, a * in a white pot, a *", potted_plant),
];

const BARK: Paint = wood([0.48, 0.32, 0.2]);
const CLAY: Paint = matt([0.8, 0.42, 0.26]).mottled(0.12, 20.0);

/// Leaves with many small tufts, of this radius.
fn crown(radius: f32, center: [f32; 3], leaves: Paint) -> Vec<Part> {
    let mut parts = vec![ball([radius, radius * 0.88, radius], center, leaves.shade(0.8))];
    for (row, (height, out, count)) in
        (0_u8..).zip([(0.82, 0.42, 5), (0.45, 0.8, 9), (0.0, 0.95, 10), (-0.42, 0.8, 8)])
    {
        for number in 0_u8..count {
            let turn = 4.0 * QUARTER * (f32::from(number) + 0.5 * f32::from(row % 2)) / f32::from(count);
            let size = radius * (0.26 + 0.05 * f32::from((number * 7 + row * 3) % 4));
            let place = [out * libm::sinf(turn), 0.88 * height, out * libm::cosf(turn)];
            let at = [0, 1, 2].map(|axis| center[axis] + radius * 0.92 * place[axis]);
            let light = 0.94 + 0.05 * f32::from((number * 5 + row) % 4);
            parts.push(ball([size, size * 0.85, size], at, leaves.shade(light)));
        }
    }
    parts
}

fn tree(look: &Look) -> Vec<Part> {
    let leaves = look.main(LEAVES);
    let mut parts = vec![
        pot(
            &[[0.0, -0.5], [0.15, -0.5], [0.09, -0.42], [0.065, -0.25], [0.06, 0.05], [0.0, 0.06]],
            [0.0; 3],
            BARK,
        ),
        rod(0.03, [0.02, -0.16, 0.0], [0.2, 0.06, 0.04], BARK),
        rod(0.03, [-0.02, -0.14, 0.0], [-0.2, 0.06, -0.04], BARK),
    ];
    parts.extend(tube(&[[0.0, -0.4, 0.06, 0.035], [0.0, -0.48, 0.17, 0.02]], BARK).around(5));
    parts.extend(crown(0.23, [0.0, 0.27, 0.0], leaves));
    parts.extend(crown(0.17, [0.21, 0.12, 0.05], leaves));
    parts.extend(crown(0.18, [-0.21, 0.13, -0.03], leaves));
    parts.extend(crown(0.15, [0.03, 0.1, 0.2], leaves));
    parts.extend(crown(0.15, [-0.03, 0.12, -0.2], leaves));
    parts
}

/// Layers of branches, and where they end: (height, radius).
const LAYERS: [(f32, f32); 6] =
    [(-0.28, 0.36), (-0.13, 0.31), (0.02, 0.26), (0.16, 0.205), (0.29, 0.15), (0.41, 0.095)];

fn fir(needles: Paint) -> Vec<Part> {
    let mut parts = vec![column(0.06, 0.05, 0.1, [0.0, -0.42, 0.0], BARK)];
    for (row, (height, radius)) in (0_u8..).zip(LAYERS) {
        parts.push(lathe(&[[radius * 0.82, 0.0], [0.02, 0.21]], [0.0, height, 0.0], needles.shade(0.85)));
        let branch = tube(
            &[
                [0.0, height + 0.12, radius * 0.3, 0.045],
                [0.0, height + 0.03, radius * 0.75, 0.036],
                [0.0, height - 0.01, radius, 0.01],
            ],
            needles,
        );
        parts.extend(branch.orbit(0.25 * f32::from(row % 2)).around(13 - row));
    }
    parts
}

fn pine_tree(look: &Look) -> Vec<Part> {
    fir(look.main(matt([0.14, 0.42, 0.2]).mottled(0.5, 34.0)))
}

fn christmas_tree(look: &Look) -> Vec<Part> {
    let mut parts = fir(look.main(matt([0.1, 0.42, 0.17]).mottled(0.5, 34.0)));
    parts.push(plate(&crate::procedural::plate::star(5, 0.085, 0.038), 0.022, 0.03, [0.0, 0.67, 0.0], GOLD));
    let colors = [RED, [0.95, 0.72, 0.15], BLUE, RED, [0.95, 0.72, 0.15], RED];
    for (row, ((height, radius), color)) in (0_u8..).zip(LAYERS.into_iter().zip(colors)) {
        let ornament = ball([0.028; 3], [0.0, height - 0.015, radius], shiny(color).gloss(0.9));
        parts.extend(ornament.orbit(0.25 * f32::from(row % 2) + 0.2).around(7 - row));
        let lights = ball([0.013; 3], [0.0, height + 0.07, radius * 0.8], GLOW);
        parts.extend(lights.orbit(0.3 * f32::from(row)).around(9 - row));
    }
    parts.push(rounded([0.09, 0.06, 0.09], 0.01, [0.2, -0.45, 0.16], shiny(RED)));
    parts.push(rounded([0.092, 0.062, 0.018], 0.006, [0.2, -0.45, 0.16], GOLD));
    parts.push(rounded([0.07, 0.05, 0.07], 0.01, [-0.18, -0.46, 0.18], shiny(BLUE)));
    parts.push(rounded([0.072, 0.052, 0.016], 0.006, [-0.18, -0.46, 0.18], matt(WHITE)));
    parts
}

fn palm_tree(look: &Look) -> Vec<Part> {
    let leaves = look.main(matt([0.25, 0.6, 0.18]).mottled(0.25, 20.0));
    let top = [0.08, 0.28, 0.0];
    let mut parts = vec![
        ball([0.3, 0.07, 0.26], [-0.02, -0.5, 0.0], matt([0.93, 0.82, 0.58]).mottled(0.15, 50.0)),
        tube(
            &[
                [-0.04, -0.5, 0.0, 0.06],
                [-0.05, -0.25, 0.0, 0.045],
                [0.0, 0.05, 0.0, 0.038],
                [0.08, 0.28, 0.0, 0.038],
            ],
            BARK.shade(1.25),
        ),
    ];
    for number in 0_u8..11 {
        let share = f32::from(number) / 11.0;
        let x = -0.045 + 0.12 * share * share;
        parts.push(
            ring(0.05 - 0.013 * share, 0.008, [x, -0.44 + 0.7 * share, 0.0], BARK.shade(0.8))
                .tilt(-0.25 * share),
        );
    }
    for number in 0_u8..9 {
        let turn = 0.698 * f32::from(number);
        let lift = if number % 2 == 0 { 0.13 } else { 0.06 };
        // The outline of a leaf, whose middle is bent by two halves.
        let near = pad(
            &[[0.0, 0.0], [0.1, 0.05], [0.26, 0.05], [0.27, -0.04], [0.1, -0.05]],
            0.01,
            0.02,
            [0.0; 3],
            leaves,
        );
        let far = pad(
            &[[0.0, 0.0], [0.02, 0.048], [0.14, 0.036], [0.27, 0.0], [0.14, -0.036], [0.02, -0.048]],
            0.01,
            0.02,
            [0.0; 3],
            leaves,
        );
        let leaf = [
            near.lean(QUARTER).tilt(0.25),
            far.lean(QUARTER).tilt(-0.75).by([0.25, lift * 0.5, 0.0]),
            tube(
                &[[0.0, 0.0, 0.0, 0.011], [0.25, 0.07, 0.0, 0.01], [0.44, -0.12, 0.0, 0.005]],
                leaves.shade(0.75),
            ),
        ];
        parts.extend(leaf.into_iter().map(|part| part.orbit(turn).by(top)));
    }
    parts.extend(
        [[0.13, 0.23, 0.05], [0.04, 0.22, 0.06], [0.09, 0.22, -0.06]]
            .map(|at| ball([0.042; 3], at, matt([0.4, 0.25, 0.13]))),
    );
    parts
}

fn mushroom(look: &Look) -> Vec<Part> {
    let cap = look.main(shiny([0.84, 0.1, 0.08])).gloss(0.6);
    let dots = look.accent(matt(CREAM));
    let outline =
        [[0.14, -0.02], [0.38, -0.05], [0.44, -0.04], [0.44, 0.02], [0.36, 0.17], [0.2, 0.27], [0.0, 0.3]];
    let mut parts = vec![
        pot(
            &[[0.0, -0.5], [0.13, -0.5], [0.17, -0.42], [0.11, -0.2], [0.09, 0.06], [0.0, 0.06]],
            [0.0; 3],
            matt(CREAM).mottled(0.16, 25.0),
        ),
        pot(&outline, [0.0, 0.08, 0.0], cap),
        pot(&[[0.1, -0.05], [0.17, -0.08], [0.19, -0.07], [0.11, 0.0]], [0.0, -0.06, 0.0], matt(CREAM)),
    ];
    parts.extend(block([0.003, 0.008, 0.13], [0.0, 0.036, 0.25], matt([0.85, 0.78, 0.66])).around(36));
    let spots = [
        (0.0, 0.378, 0.0, 1, 0.07),
        (0.2, 0.345, 0.45, 5, 0.055),
        (0.335, 0.262, 0.85, 8, 0.046),
        (0.42, 0.13, 1.25, 11, 0.03),
    ];
    for (row, (radius, height, slope, count, size)) in (0_u8..).zip(spots) {
        let spot = ball([size, 0.016, size * 0.9], [0.0, height, radius], dots).lean(slope);
        parts.extend(spot.orbit(0.35 * f32::from(row)).around(count));
    }
    let grass =
        tube(&[[0.0, -0.5, 0.14, 0.014], [0.0, -0.42, 0.17, 0.01], [0.0, -0.35, 0.22, 0.003]], LEAVES);
    parts.extend(grass.around(14));
    parts
}

fn flower_pot(paint: Paint) -> [Part; 3] {
    [
        lathe(&[[0.14, -0.12], [0.19, 0.1]], [0.0, -0.4, 0.0], paint),
        lathe(&[[0.205, -0.03], [0.215, 0.03], [0.185, 0.03], [0.18, 0.0]], [0.0, -0.29, 0.0], paint),
        column(0.185, 0.185, 0.008, [0.0, -0.28, 0.0], matt([0.3, 0.2, 0.13]).mottled(0.5, 60.0)),
    ]
}

fn cactus(look: &Look) -> Vec<Part> {
    let skin = look.main(matt([0.24, 0.56, 0.26])).gloss(0.15);
    let mut parts = flower_pot(look.accent(CLAY)).to_vec();
    parts.push(tube(&[[0.0, -0.3, 0.0, 0.11], [0.0, 0.0, 0.0, 0.125], [0.0, 0.36, 0.0, 0.105]], skin));
    parts.push(tube(&[[0.08, -0.06, 0.0, 0.055], [0.27, -0.04, 0.0, 0.06], [0.29, 0.18, 0.0, 0.058]], skin));
    parts.push(tube(&[[-0.08, 0.06, 0.0, 0.05], [-0.24, 0.08, 0.0, 0.055], [-0.26, 0.28, 0.0, 0.052]], skin));
    let rib = tube(
        &[[0.0, -0.3, 0.105, 0.02], [0.0, 0.0, 0.12, 0.02], [0.0, 0.34, 0.1, 0.02], [0.0, 0.45, 0.03, 0.015]],
        skin.shade(1.12),
    );
    parts.extend(rib.around(12));
    let needle = ball([0.007, 0.007, 0.02], [0.0, 0.0, 0.145], matt(CREAM));
    for row in 0_u8..8 {
        let height = -0.23 + 0.085 * f32::from(row);
        parts.extend(needle.clone().by([0.0, height, -0.02 * (height - 0.05).abs()]).around(12));
    }
    for (x, low, high) in [(0.29, 0.0, 0.2), (-0.26, 0.12, 0.3)] {
        for row in 0_u8..4 {
            let height = low + (high - low) * f32::from(row) / 3.0;
            parts.extend(
                ball([0.006, 0.006, 0.014], [0.0, height, 0.062], matt(CREAM))
                    .around(8)
                    .map(|part| part.by([x, 0.0, 0.0])),
            );
        }
    }
    let petal = ball([0.022, 0.042, 0.01], [0.0, 0.49, 0.035], matt([0.95, 0.35, 0.6])).lean(0.7);
    parts.extend(petal.around(7));
    parts.push(ball([0.02; 3], [0.0, 0.48, 0.0], matt(YELLOW)));
    parts
}

fn sunflower(look: &Look) -> Vec<Part> {
    let petals = look.main(matt([0.99, 0.76, 0.07])).gloss(0.15);
    let mut head = vec![
        disc(0.15, 0.03, [0.0; 3], matt([0.32, 0.18, 0.08])),
        ball(
            [0.145, 0.145, 0.05],
            [0.0, 0.0, 0.02],
            matt([0.36, 0.2, 0.09]).dots([0.75, 0.5, 0.15], 45.0, 0.8),
        ),
        ball([0.06, 0.06, 0.03], [0.0, 0.0, 0.047], matt([0.25, 0.2, 0.08]).mottled(0.5, 70.0)),
        ball([0.16, 0.16, 0.04], [0.0, 0.0, -0.03], matt(GREEN)),
    ];
    let petal = pad(
        &[[0.0, 0.0], [0.05, 0.06], [0.035, 0.14], [0.0, 0.19], [-0.035, 0.14], [-0.05, 0.06]],
        0.01,
        0.02,
        [0.0, 0.12, 0.0],
        petals,
    );
    head.extend((0_u8..15).map(|number| petal.clone().lean(0.12).swing_side(0.4189 * f32::from(number))));
    head.extend(
        (0_u8..15).map(|number| {
            petal.clone().by([0.0, 0.01, -0.018]).swing_side(0.4189 * f32::from(number) + 0.21)
        }),
    );
    let mut parts: Vec<Part> = head.into_iter().map(|part| part.swing(-0.2).by([0.0, 0.3, 0.06])).collect();
    let leaf = pad(
        &[[0.0, 0.0], [0.1, 0.08], [0.22, 0.05], [0.29, 0.0], [0.22, -0.05], [0.1, -0.08]],
        0.01,
        0.02,
        [0.0; 3],
        LEAVES,
    );
    parts.push(tube(
        &[[0.0, 0.28, 0.03, 0.02], [0.0, 0.1, 0.0, 0.02], [0.01, -0.3, 0.0, 0.022]],
        matt([0.3, 0.56, 0.2]),
    ));
    parts.push(leaf.clone().lean(-1.1).tilt(0.4).by([0.01, -0.12, 0.0]));
    parts.push(leaf.lean(-1.1).tilt(0.4).pair()[1].clone().by([0.0, -0.03, 0.0]));
    parts.extend(flower_pot(look.accent(CLAY)));
    parts
}

fn tulip(look: &Look) -> Vec<Part> {
    let petals = look.main(matt([0.88, 0.12, 0.15])).gloss(0.3);
    let outline = [
        [0.0, -0.18],
        [0.09, -0.13],
        [0.125, 0.0],
        [0.09, 0.13],
        [0.0, 0.22],
        [-0.09, 0.13],
        [-0.125, 0.0],
        [-0.09, -0.13],
    ];
    let petal = pad(&outline, 0.03, 0.08, [0.0, 0.32, 0.1], petals);
    let mut parts = vec![
        tube(
            &[[0.0, 0.17, 0.0, 0.018], [0.01, -0.15, 0.0, 0.018], [0.0, -0.52, 0.0, 0.02]],
            matt([0.35, 0.62, 0.25]),
        ),
        ball([0.1, 0.12, 0.1], [0.0, 0.27, 0.0], petals.shade(0.85)),
    ];
    parts.extend(petal.clone().lean(0.06).around(3));
    parts.extend(petal.by([0.0, 0.0, -0.02]).lean(-0.08).orbit(1.047).around(3));
    let leaf = [[0.0, -0.3], [0.055, -0.1], [0.05, 0.1], [0.0, 0.34], [-0.05, 0.1], [-0.055, -0.1]];
    let leaf = pad(&leaf, 0.012, 0.03, [0.0, -0.22, 0.08], LEAVES.mottled(0.15, 14.0)).lean(0.3);
    parts.extend([
        leaf.clone().orbit(1.3),
        leaf.clone().by([0.0, -0.05, 0.0]).orbit(-1.5),
        leaf.by([0.0, -0.08, 0.0]).orbit(0.1),
    ]);
    parts
}

fn potted_plant(look: &Look) -> Vec<Part> {
    let leaves = look.main(matt([0.2, 0.55, 0.22])).mottled(0.2, 20.0).gloss(0.25);
    let mut parts = flower_pot(look.accent(matt(WHITE))).to_vec();
    let outline = [[0.0, 0.0], [0.075, 0.09], [0.06, 0.2], [0.0, 0.31], [-0.06, 0.2], [-0.075, 0.09]];
    for (count, out, up, lean) in [(7_u8, 0.2, 0.0, 1.0), (6, 0.13, 0.17, 0.6), (4, 0.06, 0.28, 0.25)] {
        let stem = tube(
            &[[0.0, -0.29, 0.02, 0.012], [0.0, (up - 0.29) / 2.0, out * 0.7, 0.011], [0.0, up, out, 0.01]],
            leaves.shade(0.8),
        );
        let leaf = pad(&outline, 0.01, 0.02, [0.0, up, out], leaves.shade(0.9 + up)).lean(lean);
        let vein = rod(
            0.006,
            [0.0, up, out],
            [0.0, up + 0.27 * libm::cosf(lean), out + 0.27 * libm::sinf(lean)],
            leaves.shade(1.3),
        );
        parts.extend([stem, leaf, vein].into_iter().flat_map(|part| part.orbit(up * 4.0).around(count)));
    }
    parts
}
