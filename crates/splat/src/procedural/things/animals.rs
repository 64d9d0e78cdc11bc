//! Animals in simple shapes.

use super::{Thing, thing};
use crate::procedural::look::Look;
use crate::procedural::paint::*;
use crate::procedural::part::*;

pub(super) const THINGS: &[Thing] = &[
    thing("goldfish, fish, tropical fish", "an orange *, a blue *, a yellow *", fish),
    thing("penguin", "a *, a blue *, a * with a red scarf", penguin),
    thing("ladybug, ladybird, beetle", "a red *, a *, a yellow *", ladybug),
    thing("snail", "a brown *, a * with a red shell, a *", snail),
    thing("owl", "a brown *, a white *, an *", owl),
    thing("piggy bank, pig, piggy, piglet", "a pink *, a golden *, a blue *", pig),
    thing("whale, blue whale", "a blue *, a gray *", whale),
    thing("turtle, tortoise", "a green *, a *, a brown *", turtle),
    thing("bee, bumblebee, honeybee", "a yellow *, a *", bee),
];

/// An eye that looks along the Z axis, and its reflection.
fn eye(radius: f32, [x, y, z]: [f32; 3]) -> [Part; 2] {
    [
        ball([radius, radius, radius * 0.6], [x, y, z], shiny(DARK).gloss(0.9)),
        ball([radius * 0.3; 3], [x + radius * 0.3, y + radius * 0.4, z + radius * 0.5], matt(WHITE)),
    ]
}

fn fish(look: &Look) -> Vec<Part> {
    let scales = look.main(shiny([0.98, 0.5, 0.1])).gloss(0.5);
    let fin = look.accent(scales.shade(1.15));
    let body = [
        [-0.3, 0.0],
        [-0.12, 0.19],
        [0.12, 0.23],
        [0.32, 0.13],
        [0.4, 0.0],
        [0.32, -0.13],
        [0.12, -0.21],
        [-0.12, -0.17],
    ];
    let mut parts = vec![
        pad(&body, 0.13, 0.2, [0.0; 3], scales.fade([1.0, 0.82, 0.5], 0.0, -0.2)),
        pad(
            &[
                [-0.24, 0.0],
                [-0.42, 0.2],
                [-0.57, 0.26],
                [-0.5, 0.04],
                [-0.5, -0.04],
                [-0.57, -0.24],
                [-0.42, -0.18],
            ],
            0.02,
            0.04,
            [0.0; 3],
            fin,
        ),
        pad(&[[-0.15, 0.15], [-0.13, 0.33], [0.04, 0.37], [0.18, 0.2]], 0.018, 0.03, [0.0; 3], fin),
        pad(&[[-0.1, -0.14], [-0.16, -0.3], [-0.04, -0.28], [0.06, -0.18]], 0.018, 0.03, [0.0; 3], fin),
        ring(0.03, 0.013, [0.395, -0.03, 0.0], scales.shade(0.8)).tilt(QUARTER),
    ];
    let sides = [
        ball([0.058, 0.058, 0.03], [0.25, 0.05, 0.095], matt(WHITE)),
        ball([0.033, 0.033, 0.02], [0.26, 0.05, 0.118], shiny(DARK)),
        pad(&[[0.0, 0.0], [-0.1, 0.07], [-0.2, 0.03], [-0.14, -0.07]], 0.014, 0.03, [0.1, -0.04, 0.14], fin)
            .spin(-0.4),
        tube(
            &[[0.17, 0.14, 0.095, 0.007], [0.135, 0.0, 0.135, 0.007], [0.17, -0.13, 0.09, 0.007]],
            scales.shade(0.75),
        ),
    ];
    parts.extend(sides.into_iter().flat_map(Part::front_and_back));
    for (row, x) in (0_u8..).zip([0.06, -0.02, -0.1, -0.18]) {
        for y in [-0.09, -0.03, 0.03, 0.09] {
            let (x, y) = (x, y + 0.03 * f32::from(row % 2));
            let depth = 0.13 - 1.6 * x * x - 1.7 * y * y;
            let scale = ball([0.028, 0.024, 0.008], [x, y, depth.max(0.05) - 0.004], scales.shade(1.25));
            parts.extend(scale.front_and_back());
        }
    }
    parts
}

fn penguin(look: &Look) -> Vec<Part> {
    let coat = look.main(matt([0.13, 0.14, 0.18])).gloss(0.25);
    let white = matt(WHITE);
    let orange = matt(ORANGE).gloss(0.3);
    let outline = [
        [0.0, -0.44],
        [0.16, -0.43],
        [0.25, -0.28],
        [0.25, -0.08],
        [0.18, 0.12],
        [0.17, 0.26],
        [0.13, 0.39],
        [0.0, 0.45],
    ];
    let mut parts = vec![
        pot(&outline, [0.0; 3], coat),
        ball([0.19, 0.3, 0.12], [0.0, -0.15, 0.15], white),
        lathe(&[[0.05, 0.0], [0.005, 0.13]], [0.0, 0.23, 0.15], orange)
            .lean(QUARTER)
            .stretch([1.0, 1.0, 0.7]),
        tube(&[[0.0, -0.38, -0.17, 0.06], [0.0, -0.43, -0.3, 0.015]], coat),
        ring(0.175, 0.034, [0.0, 0.115, 0.0], look.accent(matt(RED)).mottled(0.2, 50.0)),
        rounded([0.035, 0.085, 0.014], 0.01, [0.09, 0.03, 0.205], look.accent(matt(RED)).mottled(0.2, 50.0))
            .tilt(0.15),
    ];
    let sides = [
        ball([0.075, 0.085, 0.05], [0.062, 0.27, 0.118], white),
        ball([0.11, 0.03, 0.14], [0.1, -0.46, 0.1], orange),
        ball([0.045, 0.2, 0.09], [0.265, -0.08, 0.0], coat).tilt(0.32),
    ];
    parts.extend(sides.into_iter().flat_map(Part::pair));
    parts.extend(eye(0.024, [0.06, 0.28, 0.166]).into_iter().chain(eye(0.024, [-0.06, 0.28, 0.166])));
    parts
}

fn ladybug(look: &Look) -> Vec<Part> {
    let shell = look.main(shiny([0.87, 0.1, 0.07])).gloss(0.8);
    let black = shiny([0.09, 0.09, 0.1]).gloss(0.5);
    let mut parts = vec![
        ball([0.38, 0.29, 0.32], [-0.05, 0.0, 0.0], shell),
        ball([0.39, 0.08, 0.33], [-0.05, -0.07, 0.0], black),
        ball([0.17, 0.16, 0.2], [0.31, -0.03, 0.0], black),
        ball([0.1, 0.1, 0.12], [0.45, -0.05, 0.0], black),
        tube(
            &[
                [0.27, 0.155, 0.0, 0.011],
                [0.0, 0.291, 0.0, 0.011],
                [-0.2, 0.27, 0.0, 0.011],
                [-0.42, 0.06, 0.0, 0.011],
            ],
            black,
        ),
    ];
    let spots =
        [[0.1, 0.6, 0.07], [-0.17, 0.5, 0.085], [-0.05, 1.1, 0.07], [-0.3, 1.05, 0.06], [0.17, 1.15, 0.05]];
    let sides = spots.map(|[x, turn, radius]| {
        // On the shell, at this angle from its top.
        let wide = (1.0 - (x + 0.05) * (x + 0.05) / 0.1444_f32).max(0.0).sqrt();
        let (sin, cos) = (libm::sinf(turn), libm::cosf(turn));
        ball([radius, 0.014, radius], [x, 0.29 * wide * cos, 0.32 * wide * sin], black)
            .tilt(-2.0 * (x + 0.05))
            .lean(turn)
    });
    parts.extend(sides.into_iter().flat_map(Part::front_and_back));
    let more = [
        ball([0.035, 0.045, 0.035], [0.51, 0.0, 0.07], matt(WHITE)),
        ball([0.018, 0.024, 0.02], [0.54, 0.0, 0.08], black),
        ball([0.05, 0.04, 0.04], [0.37, 0.07, 0.11], matt(WHITE)),
        tube(&[[0.49, 0.03, 0.04, 0.01], [0.57, 0.14, 0.08, 0.009], [0.61, 0.17, 0.1, 0.018]], black),
        tube(&[[0.2, -0.1, 0.25, 0.02], [0.28, -0.1, 0.4, 0.018], [0.33, -0.23, 0.44, 0.016]], black),
        tube(&[[-0.05, -0.1, 0.28, 0.02], [-0.04, -0.09, 0.43, 0.018], [-0.03, -0.23, 0.48, 0.016]], black),
        tube(&[[-0.28, -0.1, 0.22, 0.02], [-0.35, -0.1, 0.37, 0.018], [-0.4, -0.23, 0.41, 0.016]], black),
    ];
    parts.extend(more.into_iter().flat_map(Part::front_and_back));
    parts
}

fn snail(look: &Look) -> Vec<Part> {
    let shell = look.main(shiny([0.66, 0.4, 0.2])).gloss(0.5);
    let shell = if look.is_given() { shell } else { look.accent(shell) };
    let skin = matt([0.86, 0.74, 0.5]).mottled(0.14, 30.0).gloss(0.35);
    // The shell is a tube that winds up and becomes thinner.
    let spiral: Vec<[f32; 4]> = (0_u8..=34)
        .map(|step| {
            let share = f32::from(step) / 34.0;
            let (angle, radius) = (-1.9 - 13.0 * share, 0.23 * (1.0 - share) + 0.005);
            [
                -0.1 + radius * libm::cosf(angle),
                0.08 + radius * libm::sinf(angle),
                0.0,
                0.035 + 0.105 * (1.0 - share),
            ]
        })
        .collect();
    let line: Vec<[f32; 4]> = spiral.iter().map(|[x, y, _, r]| [*x, *y, r * 0.99, 0.012]).collect();
    let mut parts = vec![
        tube(&spiral, shell),
        tube(
            &[
                [-0.52, -0.28, 0.0, 0.02],
                [-0.25, -0.24, 0.0, 0.08],
                [0.12, -0.23, 0.0, 0.095],
                [0.34, -0.14, 0.0, 0.085],
                [0.43, 0.06, 0.0, 0.08],
            ],
            skin,
        ),
    ];
    parts.extend(tube(&line, shell.shade(0.55)).front_and_back());
    let horn = [
        tube(&[[0.45, 0.09, 0.04, 0.018], [0.52, 0.27, 0.08, 0.014]], skin),
        ball([0.034; 3], [0.525, 0.29, 0.085], matt(WHITE)),
        ball([0.018; 3], [0.547, 0.295, 0.1], shiny(DARK)),
        rod(0.01, [0.49, 0.04, 0.04], [0.56, 0.06, 0.06], skin),
    ];
    parts.extend(horn.into_iter().flat_map(Part::front_and_back));
    parts
}

fn owl(look: &Look) -> Vec<Part> {
    let feathers = look.main(matt([0.52, 0.34, 0.2])).mottled(0.4, 30.0);
    let pale = feathers.colored([0.93, 0.85, 0.7]);
    let mut parts = vec![
        pot(
            &[
                [0.0, -0.4],
                [0.17, -0.38],
                [0.26, -0.2],
                [0.26, 0.02],
                [0.23, 0.2],
                [0.2, 0.33],
                [0.1, 0.42],
                [0.0, 0.43],
            ],
            [0.0; 3],
            feathers,
        ),
        ball([0.18, 0.24, 0.12], [0.0, -0.14, 0.155], pale),
        lathe(&[[0.035, 0.0], [0.004, 0.09]], [0.0, 0.175, 0.225], matt(ORANGE).gloss(0.4)).lean(2.5),
        rod(0.03, [-0.32, -0.45, 0.06], [0.32, -0.45, 0.06], BARK),
    ];
    for row in 0_u8..4 {
        for column in 0..4 - row % 2 {
            let x = 0.075 * (f32::from(column) - 1.5 + 0.5 * f32::from(row % 2));
            let y = -0.05 - 0.07 * f32::from(row);
            parts.push(ball(
                [0.027, 0.03, 0.012],
                [x, y, 0.272 - 0.9 * x * x - 1.2 * (y + 0.14) * (y + 0.14)],
                feathers.shade(0.9),
            ));
        }
    }
    let sides = [
        disc(0.115, 0.02, [0.1, 0.235, 0.185], pale).spin(0.3),
        disc(0.075, 0.016, [0.102, 0.235, 0.202], shiny([1.0, 0.75, 0.1])).spin(0.3),
        ball([0.042, 0.042, 0.02], [0.103, 0.235, 0.216], shiny(DARK).gloss(0.9)),
        ball([0.012; 3], [0.117, 0.253, 0.235], matt(WHITE)),
        tube(&[[0.13, 0.34, 0.06, 0.055], [0.2, 0.48, 0.08, 0.008]], feathers.shade(0.85)),
        ball([0.06, 0.22, 0.14], [0.255, -0.1, -0.01], feathers.shade(0.75)).tilt(0.12),
        ball([0.022, 0.03, 0.04], [0.06, -0.42, 0.1], matt(ORANGE)),
        ball([0.022, 0.03, 0.04], [0.11, -0.42, 0.1], matt(ORANGE)),
    ];
    parts.extend(sides.into_iter().flat_map(Part::pair));
    parts
}

const BARK: Paint = wood([0.48, 0.32, 0.2]);

fn pig(look: &Look) -> Vec<Part> {
    let skin = look.main(shiny([0.98, 0.66, 0.72])).gloss(0.6);
    let dark = skin.shade(0.82);
    let mut parts = vec![
        ball([0.36, 0.29, 0.28], [-0.03, 0.0, 0.0], skin),
        ball([0.2, 0.2, 0.2], [0.27, 0.08, 0.0], skin),
        column(0.095, 0.085, 0.05, [0.47, 0.05, 0.0], dark).tilt(-QUARTER),
        tube(
            &[
                [-0.37, 0.06, 0.0, 0.016],
                [-0.45, 0.1, 0.03, 0.015],
                [-0.45, 0.17, -0.02, 0.014],
                [-0.4, 0.13, -0.02, 0.013],
                [-0.48, 0.08, 0.0, 0.01],
            ],
            dark,
        ),
        block([0.09, 0.006, 0.012], [-0.06, 0.289, 0.0], BLACK),
        disc(0.07, 0.01, [-0.04, 0.37, 0.0], GOLD),
    ];
    let sides = [
        ball([0.008, 0.026, 0.018], [0.522, 0.05, 0.034], dark.shade(0.5)),
        ball([0.02, 0.026, 0.022], [0.42, 0.15, 0.1], shiny(DARK).gloss(0.9)),
        plate(&[[-0.08, 0.0], [0.08, 0.0], [0.04, 0.15]], 0.02, 0.03, [0.24, 0.23, 0.12], dark)
            .lean(0.35)
            .spin(0.6),
        column(0.07, 0.08, 0.09, [0.19, -0.27, 0.13], skin),
        column(0.07, 0.08, 0.09, [-0.22, -0.27, 0.13], skin),
        column(0.072, 0.072, 0.02, [0.19, -0.355, 0.13], dark),
        column(0.072, 0.072, 0.02, [-0.22, -0.355, 0.13], dark),
    ];
    parts.extend(sides.into_iter().flat_map(Part::front_and_back));
    parts
}

fn whale(look: &Look) -> Vec<Part> {
    let skin = look.main(shiny([0.2, 0.42, 0.72])).gloss(0.5);
    let belly = matt([0.9, 0.94, 0.97]);
    let mut parts = vec![
        tube(
            &[
                [0.2, 0.0, 0.0, 0.25],
                [0.0, 0.0, 0.0, 0.25],
                [-0.24, 0.03, 0.0, 0.14],
                [-0.43, 0.14, 0.0, 0.055],
                [-0.5, 0.24, 0.0, 0.035],
            ],
            skin,
        ),
        ball([0.4, 0.2, 0.215], [0.1, -0.065, 0.0], belly),
        tube(
            &[
                [0.12, 0.24, 0.0, 0.014],
                [0.11, 0.38, 0.0, 0.018],
                [0.03, 0.46, 0.0, 0.024],
                [-0.03, 0.42, 0.0, 0.02],
            ],
            shiny([0.6, 0.85, 0.97]),
        ),
        tube(
            &[
                [0.12, 0.24, 0.0, 0.014],
                [0.13, 0.38, 0.0, 0.018],
                [0.21, 0.46, 0.0, 0.024],
                [0.27, 0.42, 0.0, 0.02],
            ],
            shiny([0.6, 0.85, 0.97]),
        ),
    ];
    let sides = [
        ball([0.022, 0.026, 0.016], [0.3, 0.04, 0.222], shiny(DARK).gloss(0.9)),
        pad(
            &[[0.0, 0.0], [0.09, 0.05], [0.02, 0.2], [-0.1, 0.26], [-0.07, 0.1]],
            0.022,
            0.04,
            [0.08, -0.1, 0.2],
            skin.shade(0.9),
        )
        .lean(1.9),
        pad(
            &[[0.05, 0.0], [0.06, 0.1], [-0.03, 0.25], [-0.1, 0.24], [-0.05, 0.05]],
            0.02,
            0.04,
            [-0.52, 0.25, 0.0],
            skin,
        )
        .lean(1.3),
    ];
    parts.extend(sides.into_iter().flat_map(Part::front_and_back));
    parts
}

fn turtle(look: &Look) -> Vec<Part> {
    let shell = look.main(matt([0.33, 0.47, 0.18])).gloss(0.35);
    let skin = matt([0.55, 0.72, 0.32]).mottled(0.2, 26.0);
    let mut parts = vec![
        pot(
            &[
                [0.0, -0.1],
                [0.33, -0.1],
                [0.37, -0.06],
                [0.35, 0.0],
                [0.26, 0.15],
                [0.12, 0.22],
                [0.0, 0.235],
            ],
            [-0.04, 0.0, 0.0],
            shell.shade(0.62),
        )
        .stretch([1.08, 1.0, 0.95]),
        ring(0.36, 0.035, [-0.04, -0.07, 0.0], shell.shade(1.3)).stretch([1.08, 1.0, 0.95]),
        ball([0.1, 0.02, 0.1], [-0.04, 0.23, 0.0], shell),
        tube(&[[0.28, -0.06, 0.0, 0.06], [0.42, 0.0, 0.0, 0.065], [0.5, 0.07, 0.0, 0.075]], skin),
        ball([0.11, 0.09, 0.09], [0.53, 0.09, 0.0], skin),
        tube(&[[-0.4, -0.09, 0.0, 0.04], [-0.53, -0.13, 0.0, 0.008]], skin),
    ];
    parts.extend(
        ball([0.085, 0.02, 0.075], [0.0, 0.185, 0.19], shell)
            .lean(0.62)
            .around(6)
            .map(|part| part.by([-0.04, 0.0, 0.0])),
    );
    parts.extend(
        ball([0.075, 0.018, 0.06], [0.0, 0.075, 0.315], shell)
            .lean(1.05)
            .orbit(0.26)
            .around(12)
            .map(|part| part.by([-0.04, 0.0, 0.0])),
    );
    let sides = [
        ball([0.018, 0.024, 0.016], [0.575, 0.125, 0.07], shiny(DARK).gloss(0.9)),
        tube(&[[0.2, -0.09, 0.2, 0.07], [0.29, -0.13, 0.32, 0.065], [0.3, -0.23, 0.34, 0.06]], skin),
        tube(&[[-0.26, -0.09, 0.2, 0.065], [-0.33, -0.13, 0.31, 0.06], [-0.34, -0.23, 0.33, 0.058]], skin),
    ];
    parts.extend(sides.into_iter().flat_map(Part::front_and_back));
    parts
}

fn bee(look: &Look) -> Vec<Part> {
    let coat = look.main(matt([0.99, 0.77, 0.1])).gloss(0.2);
    let black = matt([0.12, 0.1, 0.09]).gloss(0.3);
    let wing = glass([0.82, 0.92, 0.98]);
    let mut parts = vec![
        pot(
            &[[0.0, -0.34], [0.04, -0.32], [0.18, -0.17], [0.24, 0.02], [0.2, 0.2], [0.0, 0.3]],
            [-0.08, 0.0, 0.0],
            coat.bands(black.color, 7.0),
        )
        .tilt(-QUARTER),
        lathe(&[[0.025, 0.0], [0.002, 0.08]], [-0.41, 0.0, 0.0], black).tilt(QUARTER),
        ball([0.16, 0.17, 0.17], [0.27, 0.05, 0.0], coat.mottled(0.3, 50.0)),
    ];
    let sides = [
        ball([0.05, 0.07, 0.04], [0.36, 0.08, 0.12], shiny(DARK).gloss(0.9)),
        ball([0.014; 3], [0.385, 0.11, 0.155], matt(WHITE)),
        tube(&[[0.33, 0.19, 0.05, 0.011], [0.4, 0.31, 0.09, 0.01], [0.45, 0.32, 0.1, 0.022]], black),
        pad(
            &[[0.0, 0.0], [0.1, 0.14], [0.05, 0.33], [-0.1, 0.34], [-0.13, 0.16]],
            0.012,
            0.02,
            [0.05, 0.2, 0.05],
            wing,
        )
        .lean(0.75)
        .tilt(0.25),
        pad(
            &[[0.0, 0.0], [0.06, 0.1], [0.0, 0.23], [-0.1, 0.22], [-0.1, 0.1]],
            0.012,
            0.02,
            [-0.1, 0.2, 0.05],
            wing,
        )
        .lean(0.85)
        .tilt(0.5),
        rod(0.013, [0.12, -0.2, 0.1], [0.14, -0.3, 0.13], black),
        rod(0.013, [0.0, -0.21, 0.1], [0.0, -0.31, 0.13], black),
        rod(0.013, [-0.12, -0.19, 0.1], [-0.14, -0.29, 0.13], black),
    ];
    parts.extend(sides.into_iter().flat_map(Part::front_and_back));
    parts
}
