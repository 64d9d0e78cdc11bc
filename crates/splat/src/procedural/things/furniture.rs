//! Furniture.

use super::{Thing, thing};
use crate::procedural::look::Look;
use crate::procedural::paint::*;
use crate::procedural::part::*;

pub(super) const THINGS: &[Thing] = &[
    thing("chair", "a wooden *, a red * with a white cushion, a blue wooden *, a white *", chair),
    thing("armchair, throne", "a red *, a green *, a blue *, a brown leather *", armchair),
    thing("sofa, couch, settee", "a red *, a blue *, a gray *, a brown leather *", sofa),
    thing("stool, bar stool", "a wooden *, a red *, a metal *", stool),
    thing("table, desk, dining table", "a wooden *, a white *", table),
    thing("bed", "a wooden * with a blue blanket, a * with a red blanket, a white *", bed),
    thing("bookshelf, bookcase, shelf", "a wooden * with books, a brown *", bookshelf),
    thing("table lamp, lamp, desk lamp, light", "a blue *, a red *, a green *, a golden *", lamp),
    thing("treasure chest, chest, treasure", "a wooden *, a * with gold coins, a golden *", chest),
    thing("barrel, cask", "a wooden *, a brown *, a red *", barrel),
    thing("wooden crate, crate, box, cube, wooden box", "a *, a large *, a small *", wooden_crate),
];

fn chair(look: &Look) -> Vec<Part> {
    let frame = look.main(WOOD);
    let cushion = look.accent(matt([0.8, 0.2, 0.16])).mottled(0.2, 50.0);
    let mut parts = vec![
        rounded([0.25, 0.026, 0.24], 0.02, [0.0, -0.05, 0.0], frame),
        rounded([0.215, 0.035, 0.205], 0.034, [0.0, -0.01, 0.005], cushion),
        rounded([0.235, 0.06, 0.02], 0.018, [0.0, 0.42, -0.24], frame).lean(-0.1),
        rounded([0.21, 0.022, 0.014], 0.012, [0.0, 0.1, -0.218], frame),
        block([0.012, 0.014, 0.2], [0.21, -0.32, 0.0], frame),
        block([0.012, 0.014, 0.2], [-0.21, -0.32, 0.0], frame),
        block([0.2, 0.014, 0.012], [0.0, -0.25, 0.205], frame),
    ];
    parts.extend(rod(0.024, [0.21, -0.08, 0.2], [0.22, -0.5, 0.21], frame).pair());
    parts.extend(rod(0.024, [0.21, -0.08, -0.2], [0.22, -0.5, -0.23], frame).pair());
    parts.extend(rod(0.024, [0.215, -0.05, -0.205], [0.22, 0.48, -0.247], frame).pair());
    parts.extend(
        [-0.14, -0.07, 0.0, 0.07, 0.14].map(|x| rod(0.013, [x, 0.1, -0.218], [x, 0.4, -0.238], frame)),
    );
    parts
}

fn armchair(look: &Look) -> Vec<Part> {
    seat(0.3, 1, look)
}

fn sofa(look: &Look) -> Vec<Part> {
    seat(0.62, 3, look)
}

/// An upholstered seat of this half width, for this many people.
fn seat(half: f32, people: u8, look: &Look) -> Vec<Part> {
    let cloth = look.main(matt([0.75, 0.2, 0.2]));
    let cloth = if look.is_given() && cloth.gloss > 0.2 { cloth } else { cloth.mottled(0.14, 60.0) };
    let pillow = look.accent(matt(CREAM)).mottled(0.14, 60.0);
    let mut parts = vec![
        rounded([half, 0.1, 0.27], 0.03, [0.0, -0.16, 0.0], cloth.shade(0.92)),
        rounded([half, 0.26, 0.08], 0.07, [0.0, 0.07, -0.22], cloth).lean(-0.12),
    ];
    let width = 2.0 * half / f32::from(people);
    for number in 0..people {
        let x = width * (f32::from(number) + 0.5) - half;
        let reach = width / 2.0 - 0.005;
        parts.push(rounded([reach, 0.055, 0.23], 0.05, [x, -0.03, 0.05], cloth));
        parts.push(rounded([reach, 0.15, 0.055], 0.05, [x, 0.15, -0.13], cloth).lean(-0.16));
    }
    let sides = [
        rounded([0.075, 0.17, 0.29], 0.07, [half + 0.05, -0.06, 0.01], cloth),
        column(0.022, 0.032, 0.045, [half, -0.3, 0.2], wood(BROWN)),
        column(0.022, 0.032, 0.045, [half, -0.3, -0.2], wood(BROWN)),
    ];
    parts.extend(sides.into_iter().flat_map(Part::pair));
    let cushion =
        rounded([0.12, 0.12, 0.045], 0.044, [half - 0.14, 0.13, -0.02], pillow).tilt(0.3).lean(-0.3);
    if people > 1 {
        parts.extend(cushion.pair());
    } else {
        parts.push(cushion.by([0.14 - half, 0.0, 0.0]));
    }
    parts
}

fn stool(look: &Look) -> Vec<Part> {
    let frame = look.main(WOOD);
    let mut parts = vec![
        lathe(&[[0.24, -0.03], [0.26, 0.03]], [0.0, 0.36, 0.0], frame),
        ring(0.225, 0.014, [0.0, -0.12, 0.0], frame),
    ];
    parts.extend(rod(0.027, [0.13, 0.34, 0.13], [0.21, -0.48, 0.21], frame).corners());
    parts
}

fn table(look: &Look) -> Vec<Part> {
    let frame = look.main(WOOD);
    let bowl = look.accent(shiny([0.25, 0.5, 0.8]));
    let mut parts = vec![
        rounded([0.52, 0.025, 0.32], 0.014, [0.0, 0.2, 0.0], frame),
        block([0.45, 0.04, 0.26], [0.0, 0.14, 0.0], frame.shade(0.85)),
        pot(
            &[[0.0, -0.05], [0.06, -0.05], [0.06, -0.05], [0.13, 0.05], [0.12, 0.05], [0.0, -0.02]],
            [0.0, 0.275, 0.0],
            bowl,
        ),
        ball([0.05; 3], [-0.045, 0.31, 0.02], shiny(RED)),
        ball([0.05; 3], [0.045, 0.31, 0.03], shiny(GREEN)),
        ball([0.05; 3], [0.0, 0.31, -0.05], shiny(ORANGE)),
    ];
    let leg = lathe(
        &[
            [0.022, -0.3],
            [0.03, -0.2],
            [0.022, -0.17],
            [0.034, 0.1],
            [0.024, 0.13],
            [0.036, 0.15],
            [0.036, 0.28],
        ],
        [0.43, -0.1, 0.24],
        frame,
    );
    parts.extend(leg.corners());
    parts
}

fn bed(look: &Look) -> Vec<Part> {
    let frame = if look.is_given() { look.main(WOOD) } else { WOOD };
    let blanket = look.accent(matt([0.25, 0.45, 0.78])).mottled(0.16, 30.0);
    let sheet = matt(WHITE);
    let mut parts = vec![
        rounded([0.55, 0.055, 0.34], 0.02, [0.0, -0.14, 0.0], frame),
        rounded([0.52, 0.07, 0.32], 0.05, [0.0, -0.04, 0.0], sheet),
        rounded([0.36, 0.075, 0.345], 0.05, [0.18, -0.03, 0.0], blanket),
        rounded([0.05, 0.08, 0.348], 0.045, [-0.17, -0.026, 0.0], sheet),
        rounded([0.03, 0.28, 0.36], 0.028, [-0.57, 0.05, 0.0], frame),
        rounded([0.03, 0.15, 0.36], 0.028, [0.57, -0.08, 0.0], frame),
    ];
    parts.extend(rounded([0.1, 0.045, 0.14], 0.044, [-0.4, 0.06, 0.16], sheet).tilt(0.25).front_and_back());
    parts.extend(column(0.03, 0.036, 0.07, [0.54, -0.25, 0.3], frame).corners());
    parts
}

fn bookshelf(look: &Look) -> Vec<Part> {
    let frame = look.main(WOOD);
    let mut parts = vec![
        block([0.34, 0.52, 0.012], [0.0, 0.0, -0.13], frame.shade(0.75)),
        block([0.37, 0.02, 0.155], [0.0, 0.52, 0.0], frame),
        block([0.34, 0.035, 0.14], [0.0, -0.49, 0.0], frame),
    ];
    parts.extend(block([0.018, 0.52, 0.145], [0.34, 0.0, 0.0], frame).pair());
    parts.extend([-0.2, 0.04, 0.28].map(|y| block([0.33, 0.013, 0.135], [0.0, y, 0.0], frame)));
    let colors =
        [RED, [0.14, 0.3, 0.55], [0.85, 0.68, 0.25], [0.2, 0.45, 0.28], CREAM, [0.5, 0.2, 0.4], ORANGE];
    for (row, floor) in (0_u8..).zip([-0.455, -0.187, 0.053, 0.293]) {
        let mut x = -0.31;
        for number in 0_u8..11 {
            let choice = usize::from((number * 5 + row * 3 + number / 3) % 7);
            let (width, height) =
                (0.019 + 0.004 * f32::from(number % 4), 0.07 + 0.009 * f32::from((number * 3 + row) % 5));
            let book =
                rounded([width, height, 0.1], 0.006, [x + width, floor + height, 0.02], matt(colors[choice]));
            let label = block([width * 0.7, 0.008, 0.002], [x + width, floor + height * 1.5, 0.121], GOLD);
            x += 1.98 * width;
            if x < 0.32 && !(row % 2 == 1 && number > 7) {
                parts.extend([book, label]);
            }
        }
    }
    parts.push(pot(
        &[[0.0, -0.06], [0.04, -0.06], [0.06, 0.0], [0.03, 0.05], [0.0, 0.05]],
        [0.23, -0.13, 0.03],
        shiny([0.3, 0.6, 0.7]),
    ));
    parts.push(ball([0.055; 3], [0.24, 0.35, 0.03], shiny([0.3, 0.6, 0.75]).mottled(0.7, 14.0)));
    parts
}

fn lamp(look: &Look) -> Vec<Part> {
    let cloth = look.main(matt([0.94, 0.82, 0.58]));
    // Lit from inside: brighter in the middle.
    let cloth = if cloth.is_metal { cloth } else { cloth.mottled(0.1, 50.0) };
    let foot = look.accent(GOLD);
    vec![
        lathe(&[[0.2, -0.02], [0.2, 0.01], [0.1, 0.035]], [0.0, -0.48, 0.0], foot),
        pot(
            &[
                [0.0, -0.25],
                [0.07, -0.24],
                [0.13, -0.12],
                [0.11, 0.02],
                [0.04, 0.14],
                [0.045, 0.2],
                [0.03, 0.24],
                [0.0, 0.25],
            ],
            [0.0, -0.22, 0.0],
            look.main(shiny([0.2, 0.5, 0.6])).gloss(0.7),
        ),
        column(0.018, 0.018, 0.08, [0.0, 0.08, 0.0], foot),
        ball([0.07, 0.09, 0.07], [0.0, 0.2, 0.0], GLOW),
        lathe(
            &[[0.315, -0.18], [0.32, -0.18], [0.19, 0.18], [0.185, 0.18], [0.305, -0.17], [0.31, -0.18]],
            [0.0, 0.28, 0.0],
            cloth,
        ),
        ring(0.317, 0.01, [0.0, 0.1, 0.0], foot),
        ring(0.188, 0.009, [0.0, 0.46, 0.0], foot),
        column(0.186, 0.186, 0.004, [0.0, 0.43, 0.0], cloth.shade(1.2)),
        ball([0.02, 0.026, 0.02], [0.0, 0.475, 0.0], foot),
    ]
}

fn chest(look: &Look) -> Vec<Part> {
    let boards = look.main(wood([0.5, 0.3, 0.15]));
    let fitting = if boards.is_metal { IRON } else { GOLD };
    let half_round = |radius: f32| -> Vec<[f32; 2]> {
        (0_u8..=14)
            .map(|step| {
                let angle = std::f32::consts::PI * f32::from(step) / 14.0;
                [radius * libm::cosf(angle), radius * libm::sinf(angle)]
            })
            .collect()
    };
    let lid = |radius: f32, half: f32, x: f32, paint: Paint| {
        let part = plate(&half_round(radius), half, 0.003, [0.0; 3], paint).spin(QUARTER);
        part.by([x, 0.0, 0.0]).swing(-0.62).by([0.0, 0.17, -0.1])
    };
    let mut parts = vec![
        block([0.44, 0.19, 0.27], [0.0, -0.14, 0.0], boards),
        lid(0.27, 0.44, 0.0, boards),
        rounded([0.05, 0.06, 0.02], 0.01, [0.0, 0.0, 0.275], fitting),
        rounded([0.012, 0.02, 0.006], 0.004, [0.0, -0.005, 0.297], BLACK),
        block([0.445, 0.018, 0.276], [0.0, 0.045, 0.0], fitting),
        block([0.445, 0.018, 0.276], [0.0, -0.32, 0.0], fitting),
        ball([0.4, 0.09, 0.23], [0.0, 0.06, 0.0], GOLD),
    ];
    for x in [-0.42, -0.22, 0.22, 0.42] {
        parts.push(block([0.03, 0.193, 0.276], [x, -0.14, 0.0], fitting));
        parts.push(lid(0.278, 0.03, x, fitting));
    }
    for (count, radius, height) in [(12_u8, 0.19, 0.1), (8, 0.11, 0.135), (3, 0.04, 0.155)] {
        let coin = column(0.045, 0.045, 0.008, [0.0, height, radius], GOLD).lean(0.5);
        parts.extend(coin.around(count));
    }
    parts.extend(
        [([-0.15, 0.18, 0.1], RED), ([0.18, 0.17, 0.08], BLUE), ([0.03, 0.19, 0.05], GREEN)]
            .map(|(at, color)| ball([0.035; 3], at, shiny(color))),
    );
    parts
}

fn barrel(look: &Look) -> Vec<Part> {
    let staves = look.main(WOOD);
    let outline = [
        [0.0, -0.45],
        [0.27, -0.45],
        [0.27, -0.45],
        [0.35, -0.15],
        [0.35, 0.15],
        [0.27, 0.45],
        [0.27, 0.45],
        [0.25, 0.45],
        [0.25, 0.41],
        [0.25, 0.41],
        [0.0, 0.41],
    ];
    let mut parts = vec![pot(&outline, [0.0; 3], staves)];
    parts.extend([(-0.35, 0.303), (-0.15, 0.347), (0.15, 0.347), (0.35, 0.303)].map(|(height, radius)| {
        lathe(
            &[[radius, -0.024], [radius + 0.014, -0.024], [radius + 0.014, 0.024], [radius, 0.024]],
            [0.0, height, 0.0],
            IRON,
        )
    }));
    let gap = tube(
        &[
            [0.0, -0.44, 0.274, 0.004],
            [0.0, -0.15, 0.351, 0.004],
            [0.0, 0.15, 0.351, 0.004],
            [0.0, 0.44, 0.274, 0.004],
        ],
        staves.shade(0.45),
    );
    parts.extend(gap.around(18));
    parts
}

fn wooden_crate(look: &Look) -> Vec<Part> {
    let boards = look.main(WOOD);
    let frame = look.accent(boards.shade(1.12));
    let mut parts = Vec::new();
    for row in [-0.26, -0.13, 0.0, 0.13, 0.26] {
        parts.push(block([0.365, 0.062, 0.365], [0.0, row, 0.0], boards.shade(0.9 + 0.5 * row.abs())));
    }
    let bar = |half: [f32; 3], center: [f32; 3]| rounded(half, 0.008, center, frame);
    for u in [-0.355, 0.355] {
        for v in [-0.355, 0.355] {
            parts.extend([
                bar([0.4, 0.045, 0.045], [0.0, u, v]),
                bar([0.045, 0.4, 0.045], [u, 0.0, v]),
                bar([0.045, 0.045, 0.4], [u, v, 0.0]),
            ]);
        }
    }
    let brace = rounded([0.42, 0.04, 0.014], 0.006, [0.0, 0.0, 0.372], frame).tilt(QUARTER / 2.0);
    parts.extend(brace.around(4));
    parts.extend([-0.24, -0.08, 0.08, 0.24].map(|x| block([0.073, 0.012, 0.33], [x, 0.365, 0.0], boards)));
    parts.extend(ball([0.014, 0.014, 0.006], [0.355, 0.355, 0.401], IRON).corners());
    parts.extend(ball([0.014, 0.014, 0.006], [0.355, -0.355, 0.401], IRON).corners());
    parts
}
