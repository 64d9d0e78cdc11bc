//! Fruit and vegetables.

use super::{Thing, thing};
use crate::procedural::look::Look;
use crate::procedural::paint::*;
use crate::procedural::part::*;

pub(super) const THINGS: &[Thing] = &[
    thing("apple", "a red *, a green *, a yellow *, a golden *", apple),
    thing("pear", "a green *, a yellow *", pear),
    thing("orange, tangerine, mandarin", "an *, a juicy *", orange),
    thing("lemon", "a yellow *, a *", lemon),
    thing("strawberry", "a red *, a *", strawberry),
    thing("watermelon, melon", "a green *, a slice of *, a *", watermelon),
    thing("banana", "a yellow *, two bananas, a bunch of bananas", banana),
    thing("cherry", "a pair of red cherries, red cherries", cherries),
    thing("pineapple, ananas", "a *, a yellow *", pineapple),
    thing("pumpkin", "an orange *, a *, a white *", pumpkin),
    thing("carrot", "an orange *, a *", carrot),
    thing("tomato", "a red *, a *", tomato),
];

const STALK: Paint = wood([0.42, 0.28, 0.14]);
const LEAF: Paint = matt([0.22, 0.56, 0.16]).mottled(0.25, 20.0).gloss(0.2);

/// A pointed leaf that lies along the X axis.
fn leaf(length: f32, width: f32, center: [f32; 3], paint: Paint) -> Part {
    let outline = [[0.0, 0.0], [0.3, 0.9], [0.65, 0.75], [1.0, 0.0], [0.65, -0.75], [0.3, -0.9]];
    pad(&outline.map(|[x, y]| [x * length, y * width / 2.0]), 0.012, 0.02, center, paint).lean(-1.3)
}

fn apple(look: &Look) -> Vec<Part> {
    let skin = look.main(shiny([0.84, 0.1, 0.08]));
    let skin = if skin.is_metal { skin } else { skin.fade([0.93, 0.72, 0.25], 0.22, 0.42).gloss(0.7) };
    let outline = [
        [0.0, -0.32],
        [0.08, -0.36],
        [0.2, -0.34],
        [0.36, -0.16],
        [0.42, 0.08],
        [0.36, 0.28],
        [0.2, 0.35],
        [0.07, 0.29],
        [0.0, 0.2],
    ];
    vec![
        pot(&outline, [0.0; 3], skin),
        tube(&[[0.0, 0.18, 0.0, 0.016], [0.01, 0.34, 0.0, 0.016], [0.05, 0.47, 0.0, 0.022]], STALK),
        leaf(0.24, 0.13, [0.02, 0.37, 0.0], LEAF).tilt(0.35),
    ]
}

fn pear(look: &Look) -> Vec<Part> {
    let skin = look.main(shiny([0.7, 0.78, 0.22])).gloss(0.5);
    let skin = skin.dots(skin.shade(0.8).color, 34.0, 0.4);
    let outline = [
        [0.0, -0.4],
        [0.07, -0.42],
        [0.22, -0.38],
        [0.33, -0.2],
        [0.3, 0.02],
        [0.18, 0.2],
        [0.13, 0.34],
        [0.07, 0.42],
        [0.0, 0.41],
    ];
    vec![
        pot(&outline, [0.0; 3], skin),
        tube(&[[0.0, 0.38, 0.0, 0.016], [0.02, 0.48, 0.0, 0.016], [0.06, 0.57, 0.0, 0.02]], STALK),
        leaf(0.24, 0.12, [0.02, 0.46, 0.0], LEAF).tilt(0.3),
    ]
}

/// Half a citrus fruit, which shows its cut side.
fn citrus_half(radius: f32, center: [f32; 3], peel: Paint, flesh: Color) -> Vec<Part> {
    let flesh = shiny(flesh).mottled(0.25, 40.0).gloss(0.35);
    let wedge = [[0.0, 0.1], [0.27, 0.8], [0.0, 0.86], [-0.27, 0.8]].map(|[x, y]| [x * radius, y * radius]);
    let wedge = pad(&wedge, 0.012, 0.02, [0.0, 0.0, 0.004], flesh);
    let bowl = [[0.0, -0.98], [0.5, -0.86], [0.87, -0.5], [1.0, 0.0], [1.0, 0.0], [0.0, 0.0]];
    let mut parts = vec![
        pot(&bowl.map(|[x, y]| [x * radius, y * radius]), [0.0; 3], peel).lean(QUARTER),
        disc(radius * 0.93, 0.003, [0.0; 3], matt([0.99, 0.95, 0.8])),
    ];
    parts.extend((0_u8..9).map(|number| wedge.clone().swing_side(QUARTER / 2.25 * f32::from(number))));
    parts.into_iter().map(|part| part.swing(-0.3).orbit(1.1).by(center)).collect()
}

fn orange(look: &Look) -> Vec<Part> {
    let peel = look.main(matt([0.98, 0.54, 0.06])).mottled(0.2, 60.0).gloss(0.45);
    let mut parts = vec![
        ball([0.31, 0.3, 0.31], [-0.16, 0.02, -0.1], peel),
        column(0.024, 0.016, 0.02, [-0.16, 0.32, -0.1], matt(GREEN)),
        leaf(0.26, 0.15, [-0.14, 0.33, -0.1], LEAF).tilt(0.25),
    ];
    parts.extend(citrus_half(0.27, [0.22, -0.02, 0.2], peel, [1.0, 0.6, 0.1]));
    parts
}

fn lemon(look: &Look) -> Vec<Part> {
    let peel = look.main(matt([0.99, 0.86, 0.12])).mottled(0.16, 55.0).gloss(0.45);
    let outline = [
        [0.0, -0.42],
        [0.05, -0.4],
        [0.09, -0.34],
        [0.21, -0.22],
        [0.26, 0.0],
        [0.21, 0.2],
        [0.09, 0.32],
        [0.05, 0.37],
        [0.0, 0.38],
    ];
    let mut parts = vec![
        pot(&outline, [-0.1, 0.02, -0.12], peel).tilt(-1.25),
        leaf(0.26, 0.14, [-0.48, -0.06, -0.12], LEAF).tilt(0.9),
    ];
    parts.extend(citrus_half(0.22, [0.2, -0.03, 0.2], peel, [1.0, 0.9, 0.3]));
    parts
}

fn strawberry(look: &Look) -> Vec<Part> {
    let flesh = look.main(shiny([0.87, 0.08, 0.1])).gloss(0.6);
    let outline =
        [[0.0, -0.48], [0.08, -0.44], [0.24, -0.2], [0.36, 0.08], [0.33, 0.26], [0.18, 0.33], [0.0, 0.32]];
    let mut parts = vec![
        pot(&outline, [0.0; 3], flesh),
        tube(&[[0.0, 0.32, 0.0, 0.02], [0.02, 0.42, 0.0, 0.018], [0.07, 0.5, 0.0, 0.02]], matt(GREEN)),
    ];
    for (row, (height, radius, count)) in (0_u8..).zip([
        (0.2, 0.357, 12),
        (0.08, 0.364, 12),
        (-0.04, 0.327, 11),
        (-0.16, 0.268, 9),
        (-0.28, 0.19, 7),
        (-0.38, 0.12, 5),
    ]) {
        let seed = ball([0.011, 0.018, 0.008], [0.0, height, radius], matt([0.98, 0.83, 0.35]));
        parts.extend(seed.orbit(0.26 * f32::from(row % 2)).around(count));
    }
    parts.extend(leaf(0.3, 0.13, [0.02, 0.33, 0.0], LEAF).tilt(-0.25).around(8));
    parts
}

/// Half a slice, with its rind below.
fn watermelon(_: &Look) -> Vec<Part> {
    let half = |radius: f32| -> Vec<[f32; 2]> {
        (0_u8..=20)
            .map(|step| {
                let angle = std::f32::consts::PI * (1.0 + f32::from(step) / 20.0);
                [radius * libm::cosf(angle), radius * libm::sinf(angle)]
            })
            .collect()
    };
    let seed = ball([0.016, 0.026, 0.006], [0.0; 3], BLACK.gloss(0.4));
    let mut parts = vec![
        plate(&half(0.5), 0.1, 0.003, [0.0, 0.2, 0.0], matt([0.13, 0.45, 0.14]).mottled(0.6, 24.0)),
        plate(&half(0.47), 0.103, 0.003, [0.0, 0.203, 0.0], matt([0.8, 0.92, 0.62])),
        plate(&half(0.43), 0.106, 0.003, [0.0, 0.206, 0.0], matt([0.93, 0.22, 0.23]).mottled(0.22, 30.0)),
    ];
    for (radius, count) in [(0.33, 7_u8), (0.2, 4)] {
        parts.extend((0..count).flat_map(|number| {
            let angle = std::f32::consts::PI * (1.0 + (f32::from(number) + 0.5) / f32::from(count));
            let (x, y) = (radius * libm::cosf(angle), radius * libm::sinf(angle));
            seed.clone().tilt(angle + 1.57).by([x, 0.2 + y, 0.106]).front_and_back()
        }));
    }
    parts
}

fn banana(look: &Look) -> Vec<Part> {
    let peel = look.main(matt([0.99, 0.82, 0.16])).mottled(0.12, 9.0).gloss(0.3);
    let one = |turn: f32| {
        let points = [
            [-0.42, 0.3, 0.0, 0.025],
            [-0.36, 0.16, 0.0, 0.055],
            [-0.2, -0.06, 0.0, 0.1],
            [0.05, -0.17, 0.0, 0.108],
            [0.3, -0.1, 0.0, 0.09],
            [0.46, 0.06, 0.0, 0.035],
        ];
        [
            tube(&points, peel),
            tube(&[[-0.42, 0.28, 0.0, 0.026], [-0.43, 0.4, 0.0, 0.032]], matt([0.6, 0.55, 0.2])),
            ball([0.03; 3], [0.475, 0.08, 0.0], matt([0.25, 0.17, 0.08])),
        ]
        .map(|part| part.by([0.43, 0.0, 0.0]).orbit(turn).by([-0.43, 0.0, 0.0]))
    };
    [one(-0.28), one(0.04), one(0.36)].into_iter().flatten().collect()
}

fn cherries(look: &Look) -> Vec<Part> {
    let skin = look.main(shiny([0.78, 0.03, 0.1])).gloss(0.9);
    let outline = [[0.0, -0.2], [0.12, -0.17], [0.21, 0.0], [0.14, 0.16], [0.04, 0.165], [0.0, 0.14]];
    vec![
        pot(&outline, [-0.22, -0.26, 0.0], skin),
        pot(&outline, [0.23, -0.31, 0.06], skin),
        tube(
            &[[-0.22, -0.13, 0.0, 0.014], [-0.17, 0.15, 0.0, 0.012], [0.03, 0.44, 0.0, 0.016]],
            matt([0.4, 0.55, 0.18]),
        ),
        tube(
            &[[0.23, -0.18, 0.06, 0.014], [0.19, 0.15, 0.04, 0.012], [0.03, 0.44, 0.0, 0.016]],
            matt([0.4, 0.55, 0.18]),
        ),
        ball([0.035, 0.025, 0.03], [0.03, 0.45, 0.0], STALK),
        leaf(0.36, 0.2, [0.04, 0.44, 0.0], LEAF).tilt(-0.3),
    ]
}

fn pineapple(look: &Look) -> Vec<Part> {
    let skin = look.main(matt([0.9, 0.62, 0.15]));
    let mut parts = vec![pot(
        &[[0.0, -0.5], [0.16, -0.48], [0.25, -0.25], [0.24, 0.0], [0.13, 0.13], [0.0, 0.14]],
        [0.0; 3],
        skin.shade(0.6),
    )];
    let rows = [
        (-0.43, 0.185),
        (-0.35, 0.223),
        (-0.27, 0.243),
        (-0.19, 0.25),
        (-0.11, 0.25),
        (-0.03, 0.236),
        (0.05, 0.2),
    ];
    for (number, (height, radius)) in (0_u8..).zip(rows) {
        let eye = ball([0.056, 0.05, 0.03], [0.0, height, radius], skin.mottled(0.3, 40.0));
        let thorn =
            ball([0.013, 0.013, 0.012], [0.0, height + 0.005, radius + 0.03], matt([0.45, 0.28, 0.1]));
        let turn = 0.224 * f32::from(number % 2);
        parts.extend([eye, thorn].into_iter().flat_map(|part| part.orbit(turn).around(14)));
    }
    for (count, out, up, tall) in [(9, 0.2, 0.22, 0.1), (8, 0.16, 0.34, 0.2), (6, 0.08, 0.44, 0.3)] {
        let blade = tube(
            &[
                [0.0, 0.1, 0.03, 0.03],
                [0.0, 0.12 + tall * 0.6, out * 0.6, 0.032],
                [0.0, up + 0.05, out * 1.5, 0.005],
            ],
            LEAF,
        );
        parts.extend(blade.orbit(up * 5.0).around(count));
    }
    parts
}

fn pumpkin(look: &Look) -> Vec<Part> {
    let skin = look.main(matt([0.96, 0.48, 0.07])).mottled(0.14, 12.0).gloss(0.35);
    let rib = ball([0.17, 0.31, 0.23], [0.0, 0.0, 0.23], skin);
    let mut parts: Vec<Part> = rib.around(11).collect();
    parts.extend([
        tube(
            &[[0.0, 0.24, 0.0, 0.06], [0.01, 0.36, 0.0, 0.038], [0.08, 0.46, 0.0, 0.045]],
            matt([0.42, 0.5, 0.2]),
        ),
        leaf(0.3, 0.24, [0.04, 0.31, 0.0], LEAF).tilt(0.1).orbit(-0.5),
    ]);
    parts
}

fn carrot(look: &Look) -> Vec<Part> {
    let root = look.main(matt([0.97, 0.47, 0.09])).gloss(0.25);
    let outline =
        [[0.0, -0.6], [0.02, -0.58], [0.08, -0.3], [0.13, 0.0], [0.145, 0.14], [0.09, 0.2], [0.0, 0.2]];
    let mut parts = vec![pot(&outline, [0.0; 3], root)];
    parts.extend(
        [(0.1, 0.139), (0.0, 0.129), (-0.1, 0.115), (-0.21, 0.096), (-0.32, 0.074), (-0.43, 0.05)]
            .map(|(height, radius)| ring(radius, 0.005, [0.0, height, 0.0], root.shade(0.75))),
    );
    for (count, out, up) in [(6, 0.2, 0.5), (5, 0.09, 0.58)] {
        let stem =
            tube(&[[0.0, 0.18, 0.02, 0.016], [0.0, 0.36, out * 0.4, 0.014], [0.0, up, out, 0.01]], LEAF);
        let tuft = ball([0.045, 0.07, 0.045], [0.0, up, out], LEAF.mottled(0.6, 50.0));
        let low = ball([0.035, 0.05, 0.035], [0.0, up - 0.1, out * 0.75], LEAF.mottled(0.6, 50.0));
        parts.extend([stem, tuft, low].into_iter().flat_map(|part| part.orbit(up).around(count)));
    }
    parts.into_iter().map(|part| part.swing_side(-0.5)).collect()
}

fn tomato(look: &Look) -> Vec<Part> {
    let skin = look.main(shiny([0.88, 0.13, 0.07])).gloss(0.85);
    let outline =
        [[0.0, -0.33], [0.2, -0.31], [0.41, -0.08], [0.4, 0.14], [0.22, 0.3], [0.06, 0.27], [0.0, 0.22]];
    let mut parts = vec![
        pot(&outline, [0.0; 3], skin),
        tube(&[[0.0, 0.22, 0.0, 0.025], [0.02, 0.36, 0.0, 0.02], [0.06, 0.42, 0.0, 0.024]], matt(GREEN)),
    ];
    parts.extend(leaf(0.27, 0.08, [0.02, 0.325, 0.0], LEAF).tilt(-0.04).around(6));
    parts
}
