//! Tools, weapons, instruments and what people wear.

use super::{Thing, thing};
use crate::procedural::look::Look;
use crate::procedural::paint::*;
use crate::procedural::part::*;

pub(super) const THINGS: &[Thing] = &[
    thing(
        "sword, blade, longsword, dagger",
        "a silver * with a golden hilt, a golden *, a * with a red hilt, a steel *",
        sword,
    ),
    thing("hammer, mallet", "a * with a wooden handle, a *, a * with a red handle", hammer),
    thing("axe, ax, hatchet, battle axe", "an * with a wooden handle, an *, a golden *", axe),
    thing("shield, round shield", "a wooden *, a golden *", shield),
    thing("key", "a golden *, a silver *, an old iron *", key),
    thing("umbrella, parasol", "a red *, a blue *, a yellow *, a red and white *", umbrella),
    thing("pencil", "a yellow *, a red *, a green *, a blue *", pencil),
    thing(
        "paintbrush, brush, paint brush",
        "a wooden *, a * with red paint, a * with blue paint",
        paintbrush,
    ),
    thing("shovel, spade", "a * with a wooden handle, a *, a metal *", shovel),
    thing("drum, snare drum", "a red *, a blue *, a golden *, a wooden *", drum),
    thing("guitar, acoustic guitar", "a wooden *, an acoustic *, a red *", guitar),
    thing("top hat, hat", "a black * with a red ribbon, a black *, a purple *", top_hat),
    thing("magnifying glass, magnifier", "a *, a golden *, a * with a wooden handle", magnifier),
];

fn sword(look: &Look) -> Vec<Part> {
    let steel = look.main(SILVER);
    let hilt = look.accent(GOLD);
    let blade = [[-0.05, -0.24], [0.05, -0.24], [0.042, 0.44], [0.0, 0.56], [-0.042, 0.44]];
    let guard = tube(&[[0.0, -0.25, 0.0, 0.03], [0.1, -0.25, 0.0, 0.024], [0.18, -0.22, 0.0, 0.026]], hilt);
    let mut parts = vec![
        plate(&blade, 0.018, 0.044, [0.0; 3], steel),
        block([0.009, 0.27, 0.0195], [0.0, 0.06, 0.0], steel.shade(0.7)),
        rounded([0.07, 0.032, 0.034], 0.014, [0.0, -0.25, 0.0], hilt),
        column(0.026, 0.03, 0.085, [0.0, -0.36, 0.0], matt([0.42, 0.16, 0.1])),
        ball([0.045; 3], [0.0, -0.475, 0.0], hilt),
        ball([0.024, 0.024, 0.016], [0.0, -0.25, 0.036], shiny(RED)),
        ball([0.024, 0.024, 0.016], [0.0, -0.25, -0.036], shiny(RED)),
    ];
    parts.extend(guard.pair());
    parts.extend(ball([0.034; 3], [0.19, -0.215, 0.0], hilt).pair());
    parts.extend(
        (0_u8..6)
            .map(|turn| ring(0.029, 0.006, [0.0, -0.43 + 0.028 * f32::from(turn), 0.0], hilt).tilt(0.25)),
    );
    parts
}

fn hammer(look: &Look) -> Vec<Part> {
    let head = look.main(metal([0.6, 0.62, 0.66]));
    let handle = look.accent(WOOD);
    let claw = [[0.0, 0.05], [-0.12, 0.045], [-0.25, -0.06], [-0.14, -0.035], [0.0, -0.05]];
    let mut parts = vec![
        pot(
            &[
                [0.0, -0.45],
                [0.035, -0.45],
                [0.042, -0.3],
                [0.034, -0.12],
                [0.028, 0.12],
                [0.026, 0.34],
                [0.0, 0.34],
            ],
            [0.0, -0.08, 0.0],
            handle,
        )
        .stretch([1.25, 1.0, 0.9]),
        rounded([0.07, 0.062, 0.05], 0.012, [0.0, 0.28, 0.0], head),
        column(0.04, 0.04, 0.05, [0.1, 0.28, 0.0], head).tilt(QUARTER),
        lathe(&[[0.055, -0.03], [0.068, -0.02], [0.068, 0.03]], [0.17, 0.28, 0.0], head).tilt(-QUARTER),
        column(0.046, 0.046, 0.14, [0.0, -0.38, 0.0], look.accent(matt([0.75, 0.14, 0.1]))),
    ];
    parts.extend(plate(&claw, 0.016, 0.006, [-0.05, 0.29, 0.027], head).front_and_back());
    parts
}

fn axe(look: &Look) -> Vec<Part> {
    let head = look.main(metal([0.62, 0.64, 0.68]));
    let outline = [
        [-0.07, 0.07],
        [0.06, 0.07],
        [0.17, 0.12],
        [0.3, 0.22],
        [0.345, 0.06],
        [0.34, -0.1],
        [0.28, -0.23],
        [0.16, -0.1],
        [0.06, -0.06],
        [-0.07, -0.06],
    ];
    let edge = [
        [0.27, 0.195],
        [0.3, 0.22],
        [0.345, 0.06],
        [0.34, -0.1],
        [0.28, -0.23],
        [0.255, -0.19],
        [0.29, -0.08],
        [0.295, 0.05],
    ];
    vec![
        tube(
            &[
                [0.02, -0.56, 0.0, 0.034],
                [0.0, -0.4, 0.0, 0.028],
                [0.01, -0.1, 0.0, 0.026],
                [0.0, 0.4, 0.0, 0.03],
            ],
            look.accent(WOOD),
        )
        .stretch([1.0, 1.0, 0.85]),
        plate(&outline, 0.036, 0.06, [0.0, 0.28, 0.0], head),
        plate(&edge, 0.019, 0.02, [0.008, 0.28, 0.0], head.shade(1.3)),
        rounded([0.05, 0.075, 0.042], 0.01, [0.0, 0.285, 0.0], head.shade(0.8)),
        ring(0.034, 0.012, [0.01, -0.46, 0.0], matt([0.4, 0.2, 0.1])),
        ring(0.034, 0.012, [0.01, -0.43, 0.0], matt([0.4, 0.2, 0.1])),
    ]
}

fn shield(look: &Look) -> Vec<Part> {
    let face = look.main(wood([0.2, 0.38, 0.68]));
    let rim = look.accent(if face.is_metal { face } else { GOLD });
    let mut parts = vec![
        pot(&[[0.0, -0.02], [0.46, -0.02], [0.46, 0.02], [0.3, 0.08], [0.0, 0.12]], [0.0; 3], face),
        ring(0.455, 0.035, [0.0; 3], rim),
        pot(&[[0.14, 0.0], [0.13, 0.02], [0.1, 0.09], [0.0, 0.12]], [0.0, 0.09, 0.0], rim),
        ring(0.14, 0.014, [0.0, 0.105, 0.0], rim),
    ];
    let bar = tube(&[[0.0, 0.112, 0.13, 0.022], [0.0, 0.085, 0.28, 0.022], [0.0, 0.02, 0.45, 0.022]], rim);
    parts.extend(bar.orbit(QUARTER / 2.0).around(4));
    parts.extend(ball([0.022; 3], [0.0, 0.035, 0.455], IRON.shade(1.2)).around(16));
    parts.extend(ball([0.035, 0.02, 0.035], [0.0, 0.09, 0.28], rim).around(4));
    parts.into_iter().map(|part| part.swing(1.5)).collect()
}

fn key(look: &Look) -> Vec<Part> {
    let body = look.main(GOLD);
    let mut parts = vec![
        rod(0.03, [0.0, 0.15, 0.0], [0.0, -0.48, 0.0], body),
        ring(0.045, 0.016, [0.0, 0.12, 0.0], body),
        ring(0.042, 0.014, [0.0, 0.06, 0.0], body),
        ring(0.038, 0.012, [0.0, -0.24, 0.0], body),
        block([0.075, 0.028, 0.02], [0.09, -0.44, 0.0], body),
        block([0.06, 0.026, 0.02], [0.08, -0.34, 0.0], body),
        block([0.018, 0.07, 0.02], [0.145, -0.4, 0.0], body),
        ball([0.035, 0.035, 0.03], [0.0, 0.5, 0.0], body),
    ];
    for [x, y] in [[-0.11, 0.27], [0.11, 0.27], [0.0, 0.39]] {
        parts.push(ring(0.085, 0.027, [x, y, 0.0], body).lean(QUARTER));
    }
    parts
}

fn umbrella(look: &Look) -> Vec<Part> {
    let cloth = look.main(matt(RED)).gloss(0.3);
    let second = look.accent(cloth.shade(0.78));
    let outline = [
        [0.0, 0.3],
        [0.2, 0.26],
        [0.38, 0.12],
        [0.49, -0.07],
        [0.49, -0.07],
        [0.5, -0.07],
        [0.5, -0.07],
        [0.4, 0.13],
        [0.21, 0.28],
        [0.0, 0.32],
    ];
    let mut parts = vec![
        pot(&outline, [0.0, 0.18, 0.0], cloth.stripes(second.color, 4.0)),
        rod(0.013, [0.0, 0.6, 0.0], [0.0, -0.4, 0.0], SILVER),
        tube(
            &[
                [0.0, -0.32, 0.0, 0.024],
                [0.0, -0.46, 0.0, 0.024],
                [0.05, -0.54, 0.0, 0.024],
                [0.12, -0.52, 0.0, 0.024],
                [0.13, -0.45, 0.0, 0.024],
            ],
            WOOD,
        ),
    ];
    let rib = tube(
        &[
            [0.0, 0.495, 0.02, 0.006],
            [0.0, 0.45, 0.2, 0.006],
            [0.0, 0.305, 0.39, 0.006],
            [0.0, 0.11, 0.5, 0.008],
        ],
        second.shade(0.8),
    );
    parts.extend(rib.around(8));
    parts.extend(rod(0.005, [0.0, 0.1, 0.02], [0.0, 0.31, 0.3], SILVER).around(8));
    parts.into_iter().map(|part| part.swing_side(-0.22)).collect()
}

fn pencil(look: &Look) -> Vec<Part> {
    let paint = look.main(shiny(YELLOW)).gloss(0.35);
    let hexagon = [0_u8, 1, 2, 3, 4, 5].map(|corner| {
        let angle = QUARTER / 1.5 * f32::from(corner);
        [0.075 * libm::cosf(angle), 0.075 * libm::sinf(angle)]
    });
    let parts = [
        plate(&hexagon, 0.36, 0.003, [0.0, 0.06, 0.0], paint).lean(QUARTER),
        lathe(&[[0.02, -0.1], [0.07, 0.08]], [0.0, -0.37, 0.0], wood([0.9, 0.72, 0.48])),
        lathe(
            &[[0.0, -0.045], [0.023, 0.025]],
            [0.0, -0.485, 0.0],
            matt(if look.is_given() { paint.color } else { DARK }),
        ),
        column(0.075, 0.075, 0.05, [0.0, 0.46, 0.0], SILVER.bands([0.55, 0.57, 0.6], 40.0)),
        pot(&[[0.07, -0.04], [0.072, 0.03], [0.05, 0.06], [0.0, 0.065]], [0.0, 0.54, 0.0], matt(PINK)),
    ];
    parts.into_iter().map(|part| part.swing_side(-0.6)).collect()
}

fn paintbrush(look: &Look) -> Vec<Part> {
    let handle = look.main(WOOD);
    let color = look.accent(shiny(BLUE));
    let bristles = [[0.0, -0.17], [0.09, -0.17], [0.11, -0.02], [0.09, 0.1], [0.03, 0.2], [0.0, 0.22]];
    let parts = [
        pot(
            &[
                [0.0, -0.56],
                [0.03, -0.54],
                [0.045, -0.4],
                [0.028, -0.2],
                [0.04, -0.02],
                [0.07, 0.07],
                [0.0, 0.07],
            ],
            [0.0; 3],
            handle,
        ),
        lathe(&[[0.07, -0.06], [0.088, 0.06]], [0.0, 0.12, 0.0], SILVER),
        ring(0.078, 0.007, [0.0, 0.11, 0.0], SILVER),
        pot(&bristles, [0.0, 0.34, 0.0], matt([0.75, 0.58, 0.36]).mottled(0.4, 50.0)),
        pot(&[[0.117, -0.02], [0.1, 0.1], [0.038, 0.21], [0.0, 0.235]], [0.0, 0.34, 0.0], color),
    ];
    parts.into_iter().map(|part| part.swing_side(-0.5)).collect()
}

fn shovel(look: &Look) -> Vec<Part> {
    let blade = look.main(metal([0.58, 0.6, 0.64]));
    let outline = [
        [-0.13, 0.14],
        [0.13, 0.14],
        [0.14, -0.06],
        [0.09, -0.2],
        [0.0, -0.28],
        [-0.09, -0.2],
        [-0.14, -0.06],
    ];
    vec![
        plate(&outline, 0.016, 0.02, [0.0, -0.33, 0.0], blade).lean(0.08),
        tube(&[[0.0, -0.12, 0.01, 0.034], [0.0, -0.36, 0.016, 0.014]], blade),
        rod(0.024, [0.0, -0.14, 0.01], [0.0, 0.43, 0.0], look.accent(WOOD)),
        tube(&[[0.0, 0.4, 0.0, 0.022], [0.07, 0.47, 0.0, 0.02], [0.085, 0.55, 0.0, 0.02]], look.accent(WOOD)),
        tube(
            &[[0.0, 0.4, 0.0, 0.022], [-0.07, 0.47, 0.0, 0.02], [-0.085, 0.55, 0.0, 0.02]],
            look.accent(WOOD),
        ),
        rod(0.026, [-0.1, 0.555, 0.0], [0.1, 0.555, 0.0], look.accent(matt(RED))),
    ]
}

fn drum(look: &Look) -> Vec<Part> {
    let body = look.main(shiny(RED)).gloss(0.6);
    let rim = look.accent(if body.is_metal { SILVER } else { GOLD });
    let mut parts = vec![
        column(0.38, 0.38, 0.21, [0.0, -0.12, 0.0], body),
        column(0.385, 0.385, 0.012, [0.0, 0.11, 0.0], matt([0.97, 0.95, 0.9])),
        ring(0.39, 0.03, [0.0, 0.1, 0.0], rim),
        ring(0.39, 0.03, [0.0, -0.32, 0.0], rim),
    ];
    for turn in [1.0, -1.0] {
        parts.extend(
            rod(0.01, [-0.075 * turn, 0.08, 0.389], [0.075 * turn, -0.3, 0.389], matt(WHITE)).around(8),
        );
    }
    let stick = [
        rod(0.016, [-0.34, 0.15, -0.1], [0.3, 0.26, 0.14], WOOD),
        ball([0.034, 0.028, 0.028], [0.31, 0.262, 0.144], WOOD),
        rod(0.016, [0.3, 0.15, -0.16], [-0.26, 0.28, 0.2], WOOD),
        ball([0.034, 0.028, 0.028], [-0.27, 0.283, 0.207], WOOD),
    ];
    parts.extend(stick);
    parts
}

fn guitar(look: &Look) -> Vec<Part> {
    let top = look.main(wood([0.85, 0.55, 0.25])).gloss(0.35);
    let dark = wood([0.28, 0.15, 0.08]);
    let half = [
        [0.0, -0.52],
        [0.12, -0.51],
        [0.22, -0.42],
        [0.23, -0.28],
        [0.16, -0.15],
        [0.15, -0.08],
        [0.175, 0.02],
        [0.14, 0.11],
        [0.05, 0.14],
    ];
    let outline: Vec<[f32; 2]> =
        half.iter().copied().chain(half[1..].iter().rev().map(|[x, y]| [-x, *y])).collect();
    let mut parts = vec![
        pad(&outline, 0.07, 0.006, [0.0; 3], top.shade(0.55)),
        pad(&outline, 0.006, 0.006, [0.0, 0.0, 0.072], top),
        disc(0.078, 0.003, [0.0, -0.1, 0.078], dark),
        disc(0.065, 0.003, [0.0, -0.1, 0.08], BLACK),
        rounded([0.085, 0.016, 0.012], 0.006, [0.0, -0.34, 0.085], dark),
        rounded([0.027, 0.26, 0.018], 0.008, [0.0, 0.24, 0.082], dark),
        rounded([0.03, 0.24, 0.02], 0.012, [0.0, 0.28, 0.06], top.shade(0.6)),
        plate(
            &[[-0.034, 0.0], [0.034, 0.0], [0.05, 0.16], [-0.05, 0.16]],
            0.014,
            0.004,
            [0.0, 0.49, 0.07],
            dark,
        ),
    ];
    parts.extend(
        (0_u8..10)
            .map(|fret| block([0.026, 0.0022, 0.004], [0.0, 0.0 + 0.048 * f32::from(fret), 0.1], SILVER)),
    );
    parts.extend(
        [-0.018, -0.011, -0.004, 0.004, 0.011, 0.018]
            .map(|x| rod(0.0016, [x, -0.34, 0.103], [x, 0.5, 0.106], SILVER)),
    );
    parts.extend(
        [0.53, 0.575, 0.62]
            .into_iter()
            .flat_map(|y| ball([0.022, 0.012, 0.012], [0.062, y, 0.07], SILVER).pair()),
    );
    parts
}

fn top_hat(look: &Look) -> Vec<Part> {
    let felt = look.main(BLACK).gloss(0.2);
    let ribbon = look.accent(matt(RED)).gloss(0.3);
    vec![
        pot(
            &[
                [0.0, -0.3],
                [0.27, -0.3],
                [0.42, -0.29],
                [0.49, -0.24],
                [0.48, -0.225],
                [0.4, -0.265],
                [0.29, -0.27],
                [0.27, -0.25],
                [0.27, -0.25],
                [0.26, 0.0],
                [0.29, 0.33],
                [0.29, 0.33],
                [0.0, 0.34],
            ],
            [0.0; 3],
            felt,
        ),
        lathe(&[[0.274, -0.05], [0.267, 0.05]], [0.0, -0.2, 0.0], ribbon),
        ball([0.05, 0.036, 0.016], [0.24, -0.2, 0.14], ribbon).spin(1.05),
        ring(0.288, 0.008, [0.0, 0.33, 0.0], felt),
    ]
}

fn magnifier(look: &Look) -> Vec<Part> {
    let frame = look.main(SILVER);
    let parts = [
        ring(0.27, 0.035, [0.0, 0.2, 0.0], frame).lean(QUARTER),
        ball([0.26, 0.26, 0.04], [0.0, 0.2, 0.0], glass([0.72, 0.88, 0.96])),
        column(0.032, 0.032, 0.06, [0.0, -0.14, 0.0], frame),
        pot(
            &[[0.0, -0.2], [0.045, -0.19], [0.052, -0.05], [0.036, 0.15], [0.04, 0.18], [0.0, 0.18]],
            [0.0, -0.36, 0.0],
            look.accent(wood([0.35, 0.19, 0.1])),
        ),
    ];
    parts.into_iter().map(|part| part.swing_side(0.6)).collect()
}
