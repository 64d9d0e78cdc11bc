//! Tableware, vessels and other things of a household.

use super::{Thing, thing};
use crate::procedural::look::Look;
use crate::procedural::paint::*;
use crate::procedural::part::*;

pub(super) const THINGS: &[Thing] = &[
    thing("teapot", "a blue *, a red *, a white *, a green *, a golden *", teapot),
    thing("mug, cup, coffee mug, coffee cup", "a red * of coffee, a blue *, a green *, a yellow *", mug),
    thing("potion bottle, potion, flask", "a purple *, a green *, a red *, a blue *", potion),
    thing("wine bottle, bottle", "a green *, a dark green *, a red *", wine_bottle),
    thing("goblet, chalice, wine glass", "a golden *, a silver *, a golden * with red gems", goblet),
    thing("vase", "a blue *, a blue and white *, a green ceramic *, a red *, a * with flowers", vase),
    thing("kettle, tea kettle, coffee pot", "a copper *, a red *, a metal *, a blue *", kettle),
    thing("candle", "a white *, a red *, a burning *, a * in a golden holder", candle),
    thing("lantern", "a black *, a golden *, a red *", lantern),
    thing("trophy, trophy cup", "a golden *, a silver *, a bronze *", trophy),
    thing("crown", "a golden *, a golden * with red gems, a silver *", crown),
    thing("clock, alarm clock", "a red *, a blue *, a golden *, a yellow *", clock),
    thing("book", "a red *, a blue *, a green *, a brown leather *", book),
    thing("light bulb, lightbulb, bulb", "a glowing *, a yellow *, a *", bulb),
    thing("bucket, pail", "a metal *, a blue *, a red *, a wooden *", bucket),
    thing("cooking pot, pot, saucepan", "a metal *, a red *, a copper *", cooking_pot),
    thing("bell", "a golden *, a bronze *, a silver *", bell),
];

/// Colours that go well with gold have gold as their second colour.
fn trim(look: &Look, body: Paint) -> Paint {
    look.accent(if body.is_metal { body } else { GOLD })
}

fn teapot(look: &Look) -> Vec<Part> {
    let body = look.main(shiny([0.25, 0.5, 0.8])).gloss(0.8);
    let trim = trim(look, body);
    let outline = [
        [0.0, -0.28],
        [0.16, -0.28],
        [0.16, -0.28],
        [0.27, -0.2],
        [0.34, -0.03],
        [0.29, 0.13],
        [0.16, 0.22],
        [0.0, 0.22],
    ];
    let lid = [[0.17, 0.0], [0.16, 0.035], [0.09, 0.075], [0.03, 0.09], [0.0, 0.09]];
    let mut parts = vec![
        pot(&outline, [0.0; 3], body),
        pot(&lid, [0.0, 0.205, 0.0], body),
        ring(0.168, 0.012, [0.0, 0.212, 0.0], trim),
        ball([0.04, 0.036, 0.04], [0.0, 0.325, 0.0], trim),
        lathe(&[[0.17, -0.02], [0.16, 0.02]], [0.0, -0.29, 0.0], trim),
        ring(0.332, 0.008, [0.0, 0.0, 0.0], trim),
        tube(
            &[
                [0.25, -0.12, 0.0, 0.085],
                [0.39, -0.04, 0.0, 0.06],
                [0.45, 0.1, 0.0, 0.042],
                [0.54, 0.21, 0.0, 0.036],
            ],
            body,
        ),
        lathe(&[[0.042, -0.01], [0.042, 0.01]], [0.548, 0.218, 0.0], trim).tilt(-0.7),
        tube(
            &[
                [-0.27, 0.12, 0.0, 0.03],
                [-0.43, 0.15, 0.0, 0.03],
                [-0.49, 0.02, 0.0, 0.03],
                [-0.41, -0.12, 0.0, 0.028],
                [-0.29, -0.14, 0.0, 0.026],
            ],
            body,
        ),
    ];
    if !body.is_metal {
        // A flower on both sides.
        let petal = ball([0.026, 0.036, 0.012], [0.0, 0.045, 0.0], matt(WHITE));
        for turn in 0_u8..5 {
            let petal = petal.clone().swing_side(1.2566 * f32::from(turn)).by([0.0, -0.08, 0.326]);
            parts.extend(petal.front_and_back());
        }
        parts.extend(ball([0.022, 0.022, 0.016], [0.0, -0.08, 0.33], shiny(YELLOW)).front_and_back());
    }
    parts
}

fn kettle(look: &Look) -> Vec<Part> {
    let body = look.main(metal([0.86, 0.5, 0.33]));
    let dark = BLACK.gloss(0.5);
    vec![
        lathe(&[[0.35, -0.3], [0.37, -0.28], [0.37, -0.22]], [0.0; 3], body.shade(0.8)),
        pot(
            &[[0.36, -0.22], [0.36, -0.22], [0.35, -0.1], [0.28, 0.06], [0.16, 0.15], [0.0, 0.17]],
            [0.0; 3],
            body,
        ),
        ring(0.162, 0.012, [0.0, 0.15, 0.0], body),
        ball([0.045, 0.04, 0.045], [0.0, 0.2, 0.0], dark),
        tube(&[[0.26, -0.12, 0.0, 0.07], [0.4, 0.0, 0.0, 0.048], [0.48, 0.13, 0.0, 0.038]], body),
        tube(
            &[
                [-0.27, 0.05, 0.0, 0.016],
                [-0.29, 0.28, 0.0, 0.016],
                [-0.17, 0.42, 0.0, 0.016],
                [0.17, 0.42, 0.0, 0.016],
                [0.29, 0.28, 0.0, 0.016],
                [0.27, 0.05, 0.0, 0.016],
            ],
            body.shade(0.85),
        ),
        rod(0.032, [-0.14, 0.425, 0.0], [0.14, 0.425, 0.0], dark),
    ]
}

fn mug(look: &Look) -> Vec<Part> {
    let body = look.main(shiny([0.85, 0.2, 0.16])).gloss(0.7);
    vec![
        lathe(&[[0.25, -0.33], [0.28, -0.29], [0.28, 0.33], [0.25, 0.33], [0.25, 0.2]], [0.0; 3], body),
        column(0.252, 0.252, 0.01, [0.0, 0.22, 0.0], shiny([0.3, 0.16, 0.08]).gloss(0.3)),
        ring(0.1, 0.008, [0.03, 0.23, 0.02], matt([0.75, 0.55, 0.36])),
        tube(
            &[
                [0.26, 0.19, 0.0, 0.036],
                [0.42, 0.19, 0.0, 0.036],
                [0.48, 0.02, 0.0, 0.036],
                [0.41, -0.15, 0.0, 0.036],
                [0.26, -0.17, 0.0, 0.036],
            ],
            body,
        ),
        lathe(&[[0.283, -0.03], [0.283, 0.03]], [0.0, -0.22, 0.0], look.accent(shiny(WHITE))),
    ]
}

fn potion(look: &Look) -> Vec<Part> {
    let liquid = look.main(shiny([0.55, 0.2, 0.8])).gloss(0.9);
    let glass = shiny([0.8, 0.88, 0.92]).gloss(0.9);
    let mut parts = vec![
        pot(&[[0.0, -0.3], [0.14, -0.29], [0.29, -0.13], [0.3, 0.03]], [0.0, -0.17, 0.0], liquid),
        pot(&[[0.3, 0.0], [0.26, 0.12], [0.1, 0.22], [0.09, 0.24]], [0.0, -0.14, 0.0], liquid.shade(1.25)),
        column(0.085, 0.085, 0.1, [0.0, 0.17, 0.0], glass),
        ring(0.09, 0.024, [0.0, 0.27, 0.0], glass),
        lathe(&[[0.066, -0.07], [0.08, 0.06]], [0.0, 0.34, 0.0], wood([0.7, 0.48, 0.28])),
        ring(0.095, 0.013, [0.0, 0.11, 0.0], GOLD),
        ring(0.1, 0.01, [0.0, 0.085, 0.0], wood(BROWN)),
        ball([0.04, 0.05, 0.014], [0.0, 0.03, 0.19], GOLD).lean(-0.6),
    ];
    let bubbles = [
        [0.1, -0.2, 0.05],
        [-0.08, -0.08, 0.035],
        [0.05, -0.02, 0.025],
        [-0.14, -0.26, 0.03],
        [0.17, -0.08, 0.022],
    ];
    parts.extend(bubbles.into_iter().flat_map(|[x, y, radius]| {
        let z = (0.3_f32 * 0.3 - x * x - (y + 0.16) * (y + 0.16) * 0.95).max(0.0).sqrt();
        ball([radius, radius, 0.012], [x, y, z - 0.002], liquid.shade(1.6)).front_and_back()
    }));
    parts
}

fn wine_bottle(look: &Look) -> Vec<Part> {
    let glass = look.main(shiny([0.1, 0.33, 0.16])).gloss(0.9);
    let outline = [
        [0.0, -0.5],
        [0.14, -0.5],
        [0.14, -0.5],
        [0.15, -0.46],
        [0.15, 0.08],
        [0.15, 0.08],
        [0.13, 0.16],
        [0.06, 0.25],
        [0.05, 0.32],
        [0.048, 0.46],
        [0.048, 0.46],
        [0.0, 0.46],
    ];
    vec![
        pot(&outline, [0.0; 3], glass),
        column(0.152, 0.152, 0.13, [0.0, -0.16, 0.0], matt(CREAM)),
        column(0.1535, 0.1535, 0.012, [0.0, -0.06, 0.0], GOLD),
        column(0.1535, 0.1535, 0.012, [0.0, -0.26, 0.0], GOLD),
        ball([0.05, 0.05, 0.01], [0.0, -0.16, 0.148], matt([0.55, 0.1, 0.2])),
        column(0.054, 0.052, 0.08, [0.0, 0.4, 0.0], shiny([0.55, 0.08, 0.16])),
        ring(0.05, 0.01, [0.0, 0.46, 0.0], shiny([0.55, 0.08, 0.16])),
    ]
}

fn goblet(look: &Look) -> Vec<Part> {
    let body = look.main(GOLD);
    let outline = [
        [0.0, -0.5],
        [0.22, -0.5],
        [0.22, -0.5],
        [0.22, -0.47],
        [0.08, -0.42],
        [0.035, -0.32],
        [0.035, -0.2],
        [0.07, -0.16],
        [0.035, -0.12],
        [0.05, -0.06],
        [0.2, 0.04],
        [0.26, 0.22],
        [0.24, 0.48],
        [0.24, 0.48],
        [0.22, 0.48],
        [0.235, 0.22],
        [0.0, 0.14],
    ];
    let mut parts = vec![
        pot(&outline, [0.0; 3], body),
        column(0.226, 0.226, 0.008, [0.0, 0.38, 0.0], shiny([0.5, 0.04, 0.12])),
    ];
    let gems = look.accent(shiny(RED)).gloss(0.9);
    parts.extend(ball([0.03, 0.038, 0.02], [0.0, 0.2, 0.262], gems).around(8));
    parts.extend([ring(0.247, 0.01, [0.0, 0.42, 0.0], body), ring(0.257, 0.009, [0.0, 0.12, 0.0], body)]);
    parts
}

fn vase(look: &Look) -> Vec<Part> {
    let body = look.main(shiny([0.2, 0.42, 0.78])).gloss(0.75);
    let trim = look.accent(shiny(WHITE));
    let outline = [
        [0.0, -0.42],
        [0.13, -0.42],
        [0.13, -0.42],
        [0.19, -0.32],
        [0.27, -0.1],
        [0.25, 0.1],
        [0.13, 0.25],
        [0.1, 0.33],
        [0.16, 0.42],
        [0.16, 0.42],
        [0.13, 0.42],
        [0.08, 0.33],
        [0.0, 0.3],
    ];
    let mut parts = vec![
        pot(&outline, [0.0; 3], body),
        ring(0.262, 0.009, [0.0, 0.05, 0.0], trim),
        ring(0.252, 0.009, [0.0, -0.19, 0.0], trim),
        ring(0.108, 0.01, [0.0, 0.28, 0.0], trim),
    ];
    parts.extend(ball([0.03, 0.06, 0.012], [0.0, -0.07, 0.27], trim).around(14));
    let colors = [RED, YELLOW, PINK, WHITE, ORANGE];
    for (number, color) in (0_u8..).zip(colors) {
        let turn = 1.2566 * f32::from(number);
        let (out, up) = if number == 0 { (0.03, 0.78) } else { (0.2, 0.66 + 0.03 * f32::from(number % 3)) };
        let stem =
            tube(&[[0.0, 0.3, 0.0, 0.01], [0.0, 0.5, out * 0.4, 0.01], [0.0, up, out, 0.01]], matt(GREEN));
        let petal = ball([0.03, 0.014, 0.05], [0.0, up + 0.01, out + 0.05], matt(color)).lean(-0.3);
        let center = [0.0, up, out];
        let petals = (0_u8..7).map(|at| {
            let place = petal.clone().by([0.0, 0.0, -out]).orbit(0.8976 * f32::from(at));
            place.by([0.0, 0.0, out])
        });
        let leaf = ball([0.024, 0.008, 0.07], [0.0, 0.48, out * 0.4 + 0.05], matt(GREEN)).lean(-0.5);
        parts.extend(
            [stem, leaf, ball([0.03, 0.02, 0.03], center, matt([0.85, 0.6, 0.1]))]
                .map(|part| part.orbit(turn)),
        );
        parts.extend(petals.map(|part| part.orbit(turn)));
    }
    parts
}

fn candle(look: &Look) -> Vec<Part> {
    let wax = look.main(matt(CREAM)).gloss(0.25);
    let holder = look.accent(GOLD);
    let mut parts = vec![
        lathe(&[[0.27, -0.02], [0.3, 0.02], [0.28, 0.025], [0.25, 0.0]], [0.0, -0.42, 0.0], holder),
        lathe(&[[0.12, -0.04], [0.14, 0.04]], [0.0, -0.37, 0.0], holder),
        tube(
            &[
                [0.26, -0.42, 0.0, 0.018],
                [0.38, -0.36, 0.0, 0.018],
                [0.37, -0.25, 0.0, 0.018],
                [0.24, -0.35, 0.0, 0.016],
            ],
            holder,
        ),
        column(0.11, 0.105, 0.27, [0.0, -0.12, 0.0], wax),
        ring(0.09, 0.022, [0.0, 0.145, 0.0], wax),
        rod(0.009, [0.0, 0.14, 0.0], [0.005, 0.21, 0.0], BLACK),
        pot(
            &[[0.0, -0.1], [0.045, -0.07], [0.058, -0.02], [0.03, 0.07], [0.0, 0.15]],
            [0.0, 0.29, 0.0],
            GLOW.fade([1.0, 0.5, 0.08], -0.04, 0.13),
        ),
    ];
    for (number, length) in (0_u8..).zip([0.14, 0.07, 0.2, 0.1, 0.16]) {
        let drop = tube(&[[0.0, 0.14, 0.106, 0.018], [0.0, 0.14 - length, 0.111, 0.022]], wax);
        parts.push(drop.orbit(1.25 * f32::from(number) - 0.3));
    }
    parts
}

fn lantern(look: &Look) -> Vec<Part> {
    let frame = look.main(metal([0.3, 0.3, 0.33]));
    let mut parts = vec![
        lathe(&[[0.24, -0.03], [0.22, 0.03]], [0.0, -0.38, 0.0], frame),
        column(0.155, 0.155, 0.24, [0.0, -0.1, 0.0], GLOW.fade([1.0, 0.68, 0.2], 0.0, 0.24)),
        lathe(
            &[[0.23, -0.02], [0.23, 0.0], [0.1, 0.13], [0.07, 0.13], [0.07, 0.18]],
            [0.0, 0.16, 0.0],
            frame,
        ),
        ball([0.04; 3], [0.0, 0.35, 0.0], frame),
        tube(
            &[
                [-0.2, 0.14, 0.0, 0.013],
                [-0.2, 0.36, 0.0, 0.013],
                [0.0, 0.52, 0.0, 0.013],
                [0.2, 0.36, 0.0, 0.013],
                [0.2, 0.14, 0.0, 0.013],
            ],
            frame,
        ),
    ];
    parts.extend(rod(0.016, [0.0, -0.36, 0.185], [0.0, 0.15, 0.185], frame).around(6));
    parts.extend([-0.22, 0.0].map(|height| ring(0.185, 0.011, [0.0, height, 0.0], frame)));
    parts
}

fn trophy(look: &Look) -> Vec<Part> {
    let body = look.main(GOLD);
    let outline = [
        [0.0, -0.26],
        [0.14, -0.26],
        [0.14, -0.26],
        [0.13, -0.23],
        [0.04, -0.17],
        [0.035, -0.1],
        [0.06, -0.07],
        [0.04, -0.03],
        [0.1, 0.03],
        [0.22, 0.17],
        [0.26, 0.42],
        [0.26, 0.42],
        [0.24, 0.42],
        [0.2, 0.17],
        [0.0, 0.08],
    ];
    let mut parts = vec![
        rounded([0.2, 0.045, 0.2], 0.01, [0.0, -0.45, 0.0], wood([0.3, 0.16, 0.09])),
        rounded([0.16, 0.05, 0.16], 0.01, [0.0, -0.36, 0.0], wood([0.34, 0.18, 0.1])),
        block([0.08, 0.024, 0.005], [0.0, -0.36, 0.162], body),
        lathe(&[[0.14, -0.02], [0.14, 0.02]], [0.0, -0.29, 0.0], body),
        pot(&outline, [0.0; 3], body),
        ring(0.26, 0.014, [0.0, 0.42, 0.0], body),
        plate(
            &crate::procedural::plate::star(5, 0.085, 0.038),
            0.02,
            0.02,
            [0.0, 0.24, 0.235],
            look.accent(body.shade(1.2)),
        )
        .lean(0.18),
    ];
    let handle = tube(
        &[
            [0.25, 0.36, 0.0, 0.02],
            [0.38, 0.38, 0.0, 0.022],
            [0.42, 0.25, 0.0, 0.022],
            [0.32, 0.12, 0.0, 0.02],
            [0.18, 0.09, 0.0, 0.018],
        ],
        body,
    );
    parts.extend(handle.pair());
    parts
}

fn crown(look: &Look) -> Vec<Part> {
    let body = look.main(GOLD);
    let gem = look.accent(shiny(RED)).gloss(0.9);
    let mut parts = vec![
        lathe(
            &[[0.37, -0.2], [0.38, -0.2], [0.39, 0.0], [0.38, 0.0], [0.36, -0.2], [0.37, -0.2]],
            [0.0; 3],
            body,
        ),
        ring(0.378, 0.03, [0.0, -0.2, 0.0], body),
        ring(0.385, 0.018, [0.0, -0.03, 0.0], body),
        pot(
            &[[0.0, -0.18], [0.34, -0.18], [0.34, -0.05], [0.28, 0.08], [0.0, 0.12]],
            [0.0; 3],
            matt([0.6, 0.07, 0.2]).mottled(0.2, 30.0),
        ),
    ];
    let point =
        plate(&[[-0.145, 0.0], [0.145, 0.0], [0.0, 0.31]], 0.016, 0.004, [0.0, -0.02, 0.385], body).lean(0.1);
    let tip = ball([0.036; 3], [0.0, 0.3, 0.42], body);
    parts.extend([point, tip].into_iter().flat_map(|part| part.around(8)));
    parts.extend(ball([0.034, 0.045, 0.02], [0.0, -0.11, 0.39], gem).around(8));
    parts.extend(ball([0.022, 0.022, 0.015], [0.0, -0.11, 0.39], shiny(BLUE)).orbit(QUARTER / 4.0).around(8));
    parts
}

fn clock(look: &Look) -> Vec<Part> {
    let body = look.main(shiny(RED)).gloss(0.7);
    let metal = look.accent(if body.is_metal { body } else { GOLD });
    let mut parts = vec![
        disc(0.36, 0.12, [0.0; 3], body),
        ring(0.345, 0.03, [0.0, 0.0, 0.12], metal).lean(QUARTER),
        disc(0.33, 0.004, [0.0, 0.0, 0.122], matt(WHITE)),
        rod(0.013, [0.0, 0.0, 0.14], [-0.1, 0.09, 0.14], BLACK),
        rod(0.01, [0.0, 0.0, 0.145], [0.12, 0.2, 0.145], BLACK),
        ball([0.024, 0.024, 0.014], [0.0, 0.0, 0.148], shiny(RED)),
        tube(&[[-0.09, 0.4, 0.0, 0.013], [0.0, 0.53, 0.0, 0.013], [0.09, 0.4, 0.0, 0.013]], metal),
        rod(0.012, [0.0, 0.35, 0.0], [0.0, 0.43, 0.0], metal),
        ball([0.03, 0.025, 0.03], [0.0, 0.44, 0.0], metal),
    ];
    for hour in 0_u8..12 {
        let long = if hour % 3 == 0 { 0.035 } else { 0.018 };
        let mark = block([0.009, long, 0.004], [0.0, 0.29 - long, 0.128], BLACK);
        parts.push(mark.swing_side(QUARTER / 3.0 * f32::from(hour)));
    }
    let dome = pot(&[[0.13, -0.02], [0.12, 0.05], [0.06, 0.1], [0.0, 0.11]], [0.0, 0.4, 0.0], metal);
    parts.extend(dome.swing_side(0.55).pair());
    parts.extend(rod(0.028, [0.2, -0.28, 0.0], [0.27, -0.42, 0.0], metal).pair());
    parts
}

fn book(look: &Look) -> Vec<Part> {
    let cover = look.main(matt([0.62, 0.12, 0.12])).gloss(0.2);
    let gold = look.accent(GOLD);
    let mut parts = vec![
        rounded([0.32, 0.44, 0.07], 0.01, [0.012, 0.0, 0.0], matt(CREAM).bands([0.83, 0.77, 0.64], 0.001)),
        rounded([0.35, 0.47, 0.014], 0.008, [0.0, 0.0, 0.082], cover),
        rounded([0.35, 0.47, 0.014], 0.008, [0.0, 0.0, -0.082], cover),
        rounded([0.022, 0.47, 0.092], 0.02, [-0.34, 0.0, 0.0], cover),
        plate(&crate::procedural::plate::star(8, 0.13, 0.07), 0.008, 0.01, [0.02, 0.04, 0.1], gold),
        ball([0.04, 0.04, 0.012], [0.02, 0.04, 0.106], shiny(BLUE)),
        block([0.16, 0.012, 0.003], [0.02, 0.3, 0.098], gold),
        block([0.11, 0.01, 0.003], [0.02, 0.25, 0.098], gold),
        block([0.03, 0.06, 0.004], [0.1, -0.5, 0.0], matt(RED)),
    ];
    parts.extend(
        [-0.3, -0.12, 0.12, 0.3].map(|y| rounded([0.026, 0.014, 0.097], 0.01, [-0.342, y, 0.0], gold)),
    );
    for [x, y] in [[0.3, 0.42], [0.3, -0.42], [-0.26, 0.42], [-0.26, -0.42]] {
        parts.push(rounded([0.05, 0.05, 0.018], 0.006, [x, y, 0.082], gold));
    }
    // Pages are thin lines on the three open sides.
    parts.extend((0_u8..7).map(|page| {
        let z = -0.054 + 0.018 * f32::from(page);
        block([0.322, 0.442, 0.002], [0.012, 0.0, z], matt([0.78, 0.71, 0.58]))
    }));
    parts.into_iter().map(|part| part.orbit(-0.25)).collect()
}

fn bulb(look: &Look) -> Vec<Part> {
    let glass = look.main(shiny([1.0, 0.87, 0.4])).gloss(0.9);
    let outline =
        [[0.1, -0.2], [0.12, -0.13], [0.27, 0.1], [0.3, 0.25], [0.23, 0.43], [0.1, 0.51], [0.0, 0.52]];
    let mut parts = vec![
        pot(&outline, [0.0, 0.0, 0.0], glass),
        column(0.115, 0.115, 0.11, [0.0, -0.29, 0.0], SILVER),
        lathe(&[[0.045, -0.03], [0.11, 0.03]], [0.0, -0.425, 0.0], BLACK),
        ball([0.04, 0.02, 0.04], [0.0, -0.46, 0.0], SILVER),
    ];
    parts.extend(
        [-0.37, -0.32, -0.27, -0.22].map(|height| ring(0.115, 0.016, [0.0, height, 0.0], SILVER).tilt(0.06)),
    );
    parts
}

fn bucket(look: &Look) -> Vec<Part> {
    let body = look.main(SILVER);
    vec![
        lathe(&[[0.24, -0.32], [0.34, 0.3], [0.32, 0.3], [0.27, 0.02], [0.0, 0.02]], [0.0; 3], body),
        column(0.3, 0.3, 0.005, [0.0, 0.15, 0.0], shiny([0.3, 0.62, 0.85])),
        ring(0.335, 0.018, [0.0, 0.3, 0.0], body),
        ring(0.25, 0.014, [0.0, -0.3, 0.0], body),
        ring(0.292, 0.009, [0.0, -0.03, 0.0], body),
        tube(
            &[
                [-0.34, 0.26, 0.0, 0.012],
                [-0.3, 0.5, 0.06, 0.012],
                [0.0, 0.66, 0.1, 0.012],
                [0.3, 0.5, 0.06, 0.012],
                [0.34, 0.26, 0.0, 0.012],
            ],
            IRON,
        ),
        rod(0.026, [-0.07, 0.655, 0.1], [0.07, 0.655, 0.1], WOOD),
        ball([0.03; 3], [0.345, 0.25, 0.0], IRON),
        ball([0.03; 3], [-0.345, 0.25, 0.0], IRON),
    ]
}

fn cooking_pot(look: &Look) -> Vec<Part> {
    let body = look.main(SILVER);
    let mut parts = vec![
        lathe(&[[0.33, -0.26], [0.36, -0.22], [0.36, 0.14]], [0.0; 3], body),
        ring(0.362, 0.016, [0.0, 0.14, 0.0], SILVER),
        pot(&[[0.36, 0.0], [0.3, 0.06], [0.12, 0.1], [0.0, 0.105]], [0.0, 0.15, 0.0], body),
        column(0.02, 0.02, 0.02, [0.0, 0.27, 0.0], SILVER),
        ball([0.06, 0.032, 0.06], [0.0, 0.305, 0.0], BLACK.gloss(0.5)),
    ];
    let handle = tube(
        &[
            [0.35, 0.06, 0.08, 0.02],
            [0.46, 0.07, 0.07, 0.022],
            [0.46, 0.07, -0.07, 0.022],
            [0.35, 0.06, -0.08, 0.02],
        ],
        BLACK.gloss(0.5),
    );
    parts.extend(handle.pair());
    parts
}

fn bell(look: &Look) -> Vec<Part> {
    let body = look.main(GOLD);
    let outline = [
        [0.3, -0.36],
        [0.37, -0.36],
        [0.37, -0.36],
        [0.36, -0.3],
        [0.27, -0.16],
        [0.23, 0.08],
        [0.19, 0.22],
        [0.1, 0.3],
        [0.0, 0.31],
    ];
    vec![
        pot(&outline, [0.0; 3], body),
        ring(0.345, 0.018, [0.0, -0.29, 0.0], body),
        ring(0.235, 0.012, [0.0, 0.05, 0.0], body),
        ring(0.242, 0.01, [0.0, 0.0, 0.0], body),
        ball([0.075; 3], [0.0, -0.4, 0.0], metal([0.55, 0.4, 0.2])),
        tube(
            &[
                [-0.05, 0.3, 0.0, 0.024],
                [-0.07, 0.4, 0.0, 0.024],
                [0.0, 0.46, 0.0, 0.024],
                [0.07, 0.4, 0.0, 0.024],
                [0.05, 0.3, 0.0, 0.024],
            ],
            body,
        ),
    ]
}
