//! Toys, games and presents.

use super::{Thing, thing};
use crate::procedural::look::Look;
use crate::procedural::paint::*;
use crate::procedural::part::*;
use crate::procedural::plate::star;

pub(super) const THINGS: &[Thing] = &[
    thing(
        "robot, android, robocop, mech",
        "a red wooden *, a blue *, a golden *, a green toy *, a silver *",
        robot,
    ),
    thing(
        "snowman",
        "a * with a hat, a * with a red scarf, a * with a blue scarf, a * with a carrot nose",
        snowman,
    ),
    thing("teddy bear, teddy, bear, plush bear", "a brown *, a pink *, a white *, a * with a red bow", teddy),
    thing("rubber duck, duck, duckling", "a yellow *, a pink *, a blue *", duck),
    thing("beach ball, ball, sphere, orb", "a blue and yellow *, a green and yellow *", beach_ball),
    thing("dice, die", "a red *, a white *, a blue *, a black *", dice),
    thing(
        "gift box, gift, present",
        "a red * with a golden ribbon, a blue *, a green * with a red ribbon",
        gift,
    ),
    thing("chess pawn, pawn, chess piece", "a black *, a white *, a wooden *, a golden *", pawn),
    thing("balloon", "a red *, a blue *, a yellow *", balloon),
    thing("star", "a golden *, a yellow *, a red *", five_pointed),
    thing("heart", "a red *, a golden *", heart),
];

fn robot(look: &Look) -> Vec<Part> {
    let body = look.main(metal([0.45, 0.62, 0.78])).gloss(0.35);
    let accent = look.accent(matt([0.95, 0.72, 0.2]));
    let mut parts = vec![
        rounded([0.17, 0.17, 0.12], 0.03, [0.0, 0.05, 0.0], body),
        rounded([0.11, 0.075, 0.012], 0.01, [0.0, 0.08, 0.118], matt([0.9, 0.88, 0.8])),
        ball([0.02, 0.02, 0.014], [-0.06, 0.11, 0.13], shiny(RED)),
        ball([0.02, 0.02, 0.014], [0.0, 0.11, 0.13], shiny(YELLOW)),
        ball([0.02, 0.02, 0.014], [0.06, 0.11, 0.13], shiny(GREEN)),
        block([0.08, 0.012, 0.006], [0.0, 0.05, 0.132], BLACK),
        column(0.055, 0.055, 0.03, [0.0, 0.235, 0.0], IRON.bands(DARK, 40.0)),
        rounded([0.145, 0.11, 0.11], 0.03, [0.0, 0.36, 0.0], body),
        rounded([0.115, 0.045, 0.012], 0.01, [0.0, 0.385, 0.107], BLACK),
        rounded([0.06, 0.014, 0.008], 0.006, [0.0, 0.3, 0.11], IRON),
        rod(0.009, [0.0, 0.46, 0.0], [0.0, 0.55, 0.0], IRON),
        ball([0.028; 3], [0.0, 0.57, 0.0], shiny(RED)),
        column(0.13, 0.11, 0.025, [0.0, -0.14, 0.0], IRON),
    ];
    let sides = [
        ball([0.033, 0.033, 0.016], [0.052, 0.386, 0.117], GLOW),
        ball([0.014, 0.014, 0.01], [0.052, 0.386, 0.131], BLACK),
        wheel(0.04, 0.02, [0.16, 0.36, 0.0], IRON),
        ball([0.07; 3], [0.215, 0.16, 0.0], accent.gloss(0.4)),
        rod(0.036, [0.235, 0.14, 0.0], [0.275, -0.04, 0.02], IRON.bands(DARK, 30.0)),
        ball([0.045; 3], [0.275, -0.06, 0.02], accent.gloss(0.4)),
        column(0.055, 0.045, 0.065, [0.28, -0.14, 0.035], body),
        rod(0.018, [0.255, -0.21, 0.05], [0.25, -0.265, 0.06], IRON),
        rod(0.018, [0.305, -0.21, 0.05], [0.31, -0.265, 0.06], IRON),
        rod(0.04, [0.085, -0.16, 0.0], [0.088, -0.28, 0.0], IRON.bands(DARK, 30.0)),
        column(0.065, 0.052, 0.07, [0.088, -0.34, 0.0], body),
        rounded([0.075, 0.042, 0.105], 0.025, [0.09, -0.44, 0.025], accent),
    ];
    parts.extend(sides.into_iter().flat_map(Part::pair));
    parts
}

fn snowman(look: &Look) -> Vec<Part> {
    let snow = look.main(matt(WHITE).mottled(0.07, 20.0));
    let scarf = look.accent(matt(RED)).mottled(0.25, 40.0);
    let mut parts = vec![
        ball([0.27, 0.25, 0.27], [0.0, -0.28, 0.0], snow),
        ball([0.2, 0.19, 0.2], [0.0, 0.06, 0.0], snow),
        ball([0.145; 3], [0.0, 0.315, 0.0], snow),
        lathe(&[[0.19, -0.012], [0.19, 0.012]], [0.0, 0.415, 0.0], BLACK.gloss(0.2)),
        lathe(&[[0.115, -0.09], [0.125, 0.09]], [0.0, 0.51, 0.0], BLACK.gloss(0.2)),
        lathe(&[[0.121, -0.02], [0.122, 0.02]], [0.0, 0.445, 0.0], scarf),
        tube(&[[0.0, 0.31, 0.13, 0.026], [0.0, 0.3, 0.27, 0.004]], matt(ORANGE)),
        ring(0.125, 0.04, [0.0, 0.2, 0.0], scarf),
        rounded([0.04, 0.1, 0.016], 0.012, [0.08, 0.11, 0.19], scarf).tilt(0.2).lean(-0.25),
    ];
    parts.extend(
        [0.12, 0.04, -0.04].map(|y| ball([0.019; 3], [0.0, y, 0.2 - 0.3 * (y - 0.06) * (y - 0.06)], BLACK)),
    );
    parts.extend(ball([0.02; 3], [0.05, 0.35, 0.132], BLACK).pair());
    parts.extend(
        [-0.05, -0.025, 0.0, 0.025, 0.05].map(|x| ball([0.009; 3], [x, 0.252 + 6.0 * x * x, 0.128], BLACK)),
    );
    let arm = [
        rod(0.013, [0.17, 0.1, 0.0], [0.42, 0.24, 0.03], wood(BROWN)),
        rod(0.009, [0.34, 0.195, 0.02], [0.39, 0.29, 0.03], wood(BROWN)),
        rod(0.009, [0.36, 0.205, 0.02], [0.45, 0.2, 0.03], wood(BROWN)),
    ];
    parts.extend(arm.into_iter().flat_map(Part::pair));
    parts
}

fn teddy(look: &Look) -> Vec<Part> {
    let fur = look.main(matt([0.62, 0.4, 0.22])).mottled(0.35, 45.0);
    let pale = fur.colored([0.9, 0.77, 0.6]);
    let bow = look.accent(matt(RED));
    let mut parts = vec![
        ball([0.21, 0.23, 0.18], [0.0, -0.12, 0.0], fur),
        ball([0.14, 0.16, 0.06], [0.0, -0.13, 0.135], pale),
        ball([0.19, 0.17, 0.165], [0.0, 0.24, 0.02], fur),
        ball([0.085, 0.065, 0.06], [0.0, 0.19, 0.16], pale),
        ball([0.03, 0.022, 0.02], [0.0, 0.222, 0.212], shiny(DARK)),
        rod(0.006, [0.0, 0.2, 0.22], [0.0, 0.165, 0.218], BLACK),
        ball([0.025; 3], [0.0, 0.085, 0.16], bow),
    ];
    let sides = [
        ball([0.07, 0.07, 0.035], [0.15, 0.375, 0.01], fur),
        ball([0.043, 0.043, 0.02], [0.15, 0.372, 0.035], pale),
        ball([0.02, 0.023, 0.014], [0.07, 0.268, 0.165], shiny(DARK)),
        tube(&[[0.17, 0.04, 0.02, 0.065], [0.26, -0.06, 0.08, 0.065], [0.25, -0.13, 0.15, 0.06]], fur),
        tube(&[[0.12, -0.29, 0.05, 0.085], [0.17, -0.31, 0.24, 0.08]], fur),
        ball([0.06, 0.065, 0.02], [0.178, -0.305, 0.315], pale),
        pad(&[[0.01, 0.0], [0.09, 0.05], [0.1, 0.0], [0.09, -0.05]], 0.022, 0.03, [0.0, 0.085, 0.16], bow),
    ];
    parts.extend(sides.into_iter().flat_map(Part::pair));
    parts
}

fn duck(look: &Look) -> Vec<Part> {
    let body = look.main(shiny(YELLOW));
    let beak = shiny(ORANGE);
    let mut parts = vec![
        pot(&[[0.0, -0.2], [0.2, -0.18], [0.3, -0.03], [0.26, 0.09], [0.0, 0.14]], [-0.04, -0.14, 0.0], body)
            .stretch([1.25, 1.0, 0.95]),
        tube(&[[-0.28, -0.08, 0.0, 0.12], [-0.42, 0.08, 0.0, 0.025]], body),
        ball([0.185, 0.18, 0.18], [0.16, 0.2, 0.0], body),
        ball([0.11, 0.028, 0.095], [0.34, 0.165, 0.0], beak).tilt(0.12),
        ball([0.09, 0.022, 0.075], [0.33, 0.135, 0.0], beak).tilt(-0.1),
        tube(&[[0.14, 0.36, 0.0, 0.04], [0.06, 0.42, 0.0, 0.01]], body),
    ];
    let sides = [
        ball([0.03, 0.04, 0.02], [0.255, 0.25, 0.138], shiny(WHITE)),
        ball([0.018, 0.026, 0.012], [0.268, 0.252, 0.152], shiny(DARK)),
        tube(
            &[[0.08, -0.09, 0.26, 0.06], [-0.1, -0.07, 0.29, 0.085], [-0.27, 0.02, 0.25, 0.02]],
            body.shade(0.95),
        ),
    ];
    parts.extend(sides.into_iter().flat_map(Part::front_and_back));
    parts
}

fn beach_ball(look: &Look) -> Vec<Part> {
    let first = look.main(shiny(RED)).gloss(0.7);
    let second = look.accent(shiny(YELLOW)).gloss(0.7);
    let seam: Vec<[f32; 4]> = (0_u8..=8)
        .map(|step| {
            let angle = QUARTER / 4.0 * f32::from(step);
            [0.0, 0.448 * libm::cosf(angle), 0.448 * libm::sinf(angle), 0.007]
        })
        .collect();
    let cap = lathe(&[[0.08, -0.455], [0.08, 0.455]], [0.0; 3], matt(WHITE));
    let mut parts = vec![ball([0.45; 3], [0.0; 3], first.stripes(second.color, 4.0)), cap];
    parts.extend(tube(&seam, matt(WHITE)).orbit(QUARTER / 4.0).around(8));
    parts.into_iter().map(|part| part.swing_side(0.3).swing(0.45)).collect()
}

fn dice(look: &Look) -> Vec<Part> {
    let body = look.main(shiny(RED));
    let is_light = body.color.iter().sum::<f32>() > 2.2;
    let dot = matt(if is_light { DARK } else { WHITE });
    let mut parts = vec![rounded([0.36; 3], 0.08, [0.0; 3], body)];
    let (near, far) = (0.17, 0.362);
    let front = [[0.0, 0.0], [near, near], [-near, -near], [near, -near], [-near, near]];
    parts.extend(front.map(|[x, y]| ball([0.06, 0.06, 0.014], [x, y, far], dot)));
    parts.extend(
        [[0.0, 0.0], [near, near], [-near, -near]].map(|[y, z]| ball([0.014, 0.06, 0.06], [far, y, z], dot)),
    );
    parts.extend([ball([0.075, 0.014, 0.075], [0.0, far, 0.0], dot)]);
    let six = [-0.19, 0.0, 0.19].map(|y| ball([0.06, 0.06, 0.014], [near, y, -far], dot));
    parts.extend(six.into_iter().flat_map(Part::pair));
    parts.extend(
        [[near, near], [-near, -near], [near, -near], [-near, near]]
            .map(|[y, z]| ball([0.014, 0.06, 0.06], [-far, y, z], dot)),
    );
    parts.into_iter().map(|part| part.orbit(CORNERWISE)).collect()
}

/// Boxes are turned by this, so that two sides are seen well.
const CORNERWISE: f32 = -0.37;

fn gift(look: &Look) -> Vec<Part> {
    let paper = look.main(shiny(RED)).gloss(0.25);
    let ribbon = look.accent(if look.is_given() { shiny(WHITE) } else { shiny([0.98, 0.8, 0.3]) });
    let mut parts = vec![
        block([0.32, 0.25, 0.32], [0.0, -0.12, 0.0], paper),
        block([0.345, 0.06, 0.345], [0.0, 0.16, 0.0], paper.shade(0.93)),
        block([0.05, 0.256, 0.326], [0.0, -0.12, 0.0], ribbon),
        block([0.326, 0.256, 0.05], [0.0, -0.12, 0.0], ribbon),
        block([0.05, 0.066, 0.351], [0.0, 0.16, 0.0], ribbon),
        block([0.351, 0.066, 0.05], [0.0, 0.16, 0.0], ribbon),
        ball([0.05, 0.045, 0.05], [0.0, 0.26, 0.0], ribbon),
    ];
    let loop_of = |paint| {
        let outline = [
            [0.0, 0.23, 0.0, 0.03],
            [0.1, 0.35, 0.0, 0.034],
            [0.23, 0.36, 0.0, 0.036],
            [0.22, 0.26, 0.0, 0.034],
            [0.0, 0.235, 0.0, 0.028],
        ];
        tube(&outline, paint)
    };
    parts.extend(loop_of(ribbon).pair());
    parts.extend(loop_of(ribbon).orbit(QUARTER).front_and_back());
    parts.into_iter().map(|part| part.orbit(CORNERWISE)).collect()
}

fn pawn(look: &Look) -> Vec<Part> {
    let body = look.main(matt([0.93, 0.87, 0.74]).gloss(0.4));
    let outline = [
        [0.0, -0.5],
        [0.25, -0.5],
        [0.25, -0.5],
        [0.26, -0.44],
        [0.24, -0.4],
        [0.24, -0.4],
        [0.2, -0.38],
        [0.17, -0.3],
        [0.17, -0.3],
        [0.1, -0.15],
        [0.075, 0.08],
        [0.075, 0.08],
        [0.15, 0.11],
        [0.15, 0.14],
        [0.15, 0.14],
        [0.06, 0.17],
        [0.0, 0.18],
    ];
    vec![pot(&outline, [0.0; 3], body), ball([0.15; 3], [0.0, 0.29, 0.0], body)]
}

fn balloon(look: &Look) -> Vec<Part> {
    let skin = look.main(shiny(RED)).gloss(0.9);
    let outline =
        [[0.0, -0.36], [0.05, -0.34], [0.2, -0.16], [0.3, 0.08], [0.24, 0.32], [0.1, 0.41], [0.0, 0.42]];
    vec![
        pot(&outline, [0.0, 0.1, 0.0], skin),
        lathe(&[[0.045, -0.03], [0.012, 0.03]], [0.0, -0.27, 0.0], skin.shade(0.85)),
        tube(
            &[
                [0.0, -0.28, 0.0, 0.007],
                [0.03, -0.36, 0.0, 0.007],
                [-0.02, -0.44, 0.01, 0.007],
                [0.02, -0.54, 0.0, 0.007],
                [0.0, -0.62, 0.0, 0.007],
            ],
            matt(WHITE).shade(0.8),
        ),
    ]
}

fn five_pointed(look: &Look) -> Vec<Part> {
    vec![plate(&star(5, 0.5, 0.24), 0.12, 0.16, [0.0; 3], look.main(GOLD))]
}

fn heart(look: &Look) -> Vec<Part> {
    let outline: Vec<[f32; 2]> = (0_u8..48)
        .map(|step| {
            let turn = QUARTER / 12.0 * f32::from(step);
            let (sin, wave) = (libm::sinf(turn), |times: f32| libm::cosf(times * turn));
            [
                0.47 * sin * sin * sin,
                (13.0 * wave(1.0) - 5.0 * wave(2.0) - 2.0 * wave(3.0) - wave(4.0)) / 34.0,
            ]
        })
        .collect();
    vec![plate(&outline, 0.17, 0.25, [0.0; 3], look.main(shiny(RED)).gloss(0.8))]
}
