//! Vehicles. Their fronts are towards +X.

use super::{Thing, thing};
use crate::procedural::look::Look;
use crate::procedural::paint::*;
use crate::procedural::part::*;
use crate::procedural::plate::star;

pub(super) const THINGS: &[Thing] = &[
    thing("car, toy car, sports car", "a red *, a blue *, a green *, a yellow *, a white *", car),
    thing("taxi, cab", "a yellow *, a yellow * with a sign on the roof", taxi),
    thing("police car", "a *, a black and white *", police_car),
    thing("fire truck, fire engine", "a red *, a * with a ladder", fire_truck),
    thing("truck, lorry, pickup truck", "a blue *, a red *, a green *", truck),
    thing("bus, school bus, coach", "a yellow school *, a red *, a blue *", bus),
    thing(
        "steam locomotive, train, locomotive, steam train, steam engine",
        "a red *, a black *, a green *, a blue toy train",
        train,
    ),
    thing(
        "rocket, spaceship, space rocket, rocket ship",
        "a white *, a red and white *, a silver *, a blue *",
        rocket,
    ),
    thing(
        "airplane, plane, aeroplane, aircraft, jet",
        "a white *, a red *, a blue *, a yellow toy *",
        airplane,
    ),
    thing("hot air balloon, air balloon", "a red and yellow *, a blue and white *, a red *", hot_air_balloon),
    thing(
        "sailboat, sailing boat, boat, ship, sailing ship",
        "a wooden *, a red * with white sails, a blue *",
        sailboat,
    ),
    thing("ufo, flying saucer, saucer", "a silver *, a green *, a *", ufo),
    thing("tractor", "a red *, a green *, a blue *", tractor),
    thing("submarine", "a yellow *, a red *", submarine),
];

const TYRE: Paint = matt([0.13, 0.13, 0.14]);

/// Four wheels of this radius, at these distances from the middle.
fn wheels(radius: f32, half_width: f32, [x, y, z]: [f32; 3]) -> Vec<Part> {
    let wheel = [
        disc(radius, half_width, [x, y, z], TYRE),
        disc(radius * 0.6, half_width, [x, y, z + 0.012], SILVER),
        disc(radius * 0.2, half_width, [x, y, z + 0.02], IRON),
    ];
    wheel.into_iter().flat_map(Part::corners).collect()
}

fn sedan(paint: Paint) -> Vec<Part> {
    let body = [
        [-0.5, -0.1],
        [-0.5, 0.03],
        [-0.47, 0.065],
        [-0.3, 0.08],
        [0.2, 0.08],
        [0.42, 0.055],
        [0.5, 0.01],
        [0.5, -0.1],
    ];
    let cabin = [[-0.34, 0.06], [-0.23, 0.22], [-0.17, 0.245], [0.02, 0.245], [0.08, 0.22], [0.22, 0.06]];
    let glass = [[-0.3, 0.09], [-0.215, 0.205], [0.06, 0.205], [0.165, 0.09]];
    let mut parts = vec![
        plate(&body, 0.215, 0.035, [0.0; 3], paint),
        plate(&cabin, 0.18, 0.04, [0.0; 3], paint),
        plate(&glass, 0.184, 0.006, [0.0; 3], WINDOW.shade(0.7)),
        rounded([0.012, 0.085, 0.145], 0.006, [0.157, 0.147, 0.0], WINDOW).tilt(0.72),
        rounded([0.012, 0.08, 0.145], 0.006, [-0.289, 0.147, 0.0], WINDOW).tilt(-0.6),
        block([0.016, 0.07, 0.187], [-0.06, 0.15, 0.0], paint),
        rounded([0.51, 0.03, 0.2], 0.02, [0.0, -0.105, 0.0], BLACK),
        rounded([0.02, 0.022, 0.2], 0.012, [0.505, -0.07, 0.0], SILVER),
        rounded([0.02, 0.022, 0.2], 0.012, [-0.505, -0.07, 0.0], SILVER),
        rounded([0.01, 0.022, 0.09], 0.006, [0.5, -0.015, 0.0], BLACK),
    ];
    let sides = [
        ball([0.022, 0.034, 0.036], [0.488, -0.005, 0.145], GLOW.gloss(0.8)),
        rounded([0.01, 0.022, 0.035], 0.006, [-0.497, 0.01, 0.15], shiny(RED)),
        block([0.028, 0.007, 0.006], [0.02, 0.035, 0.216], SILVER),
        block([0.0025, 0.085, 0.003], [-0.06, -0.01, 0.2155], paint.shade(0.5)),
        rounded([0.02, 0.018, 0.03], 0.01, [0.17, 0.1, 0.21], paint),
        // Wheel arches.
        disc(0.118, 0.01, [0.3, -0.1, 0.208], BLACK),
        disc(0.118, 0.01, [-0.3, -0.1, 0.208], BLACK),
    ];
    parts.extend(sides.into_iter().flat_map(Part::front_and_back));
    parts.extend(wheels(0.1, 0.035, [0.3, -0.12, 0.19]));
    parts
}

fn car(look: &Look) -> Vec<Part> {
    sedan(look.main(shiny(RED)).gloss(0.7))
}

fn taxi(look: &Look) -> Vec<Part> {
    let mut parts = sedan(look.main(shiny([0.99, 0.76, 0.05])).gloss(0.6));
    parts.push(rounded([0.04, 0.03, 0.09], 0.012, [-0.07, 0.27, 0.0], matt(CREAM)));
    parts.push(block([0.041, 0.012, 0.07], [-0.07, 0.27, 0.0], BLACK));
    for number in 0_u8..16 {
        let x = -0.195 + 0.026 * f32::from(number);
        let y = if number % 2 == 0 { 0.043 } else { 0.017 };
        parts.extend(block([0.013, 0.013, 0.003], [x, y - 0.01, 0.2155], BLACK).front_and_back());
    }
    parts
}

fn police_car(_: &Look) -> Vec<Part> {
    let mut parts = sedan(shiny(WHITE).gloss(0.6));
    parts.extend([
        rounded([0.035, 0.012, 0.14], 0.006, [-0.07, 0.255, 0.0], BLACK),
        rounded([0.03, 0.026, 0.062], 0.014, [-0.07, 0.285, 0.072], shiny(RED)),
        rounded([0.03, 0.026, 0.062], 0.014, [-0.07, 0.285, -0.072], shiny(BLUE)),
        rounded([0.12, 0.02, 0.14], 0.015, [0.33, 0.052, 0.0], BLACK.gloss(0.4)).tilt(-0.1),
    ]);
    parts.extend(
        block([0.175, 0.062, 0.003], [-0.03, 0.0, 0.2155], shiny([0.1, 0.11, 0.16])).front_and_back(),
    );
    parts.extend(plate(&star(5, 0.045, 0.02), 0.004, 0.002, [-0.12, 0.0, 0.218], GOLD).front_and_back());
    parts
}

/// The front of a truck, with a driver's cabin.
fn cab(paint: Paint) -> Vec<Part> {
    let mut parts = vec![
        rounded([0.13, 0.18, 0.19], 0.03, [0.36, 0.02, 0.0], paint),
        rounded([0.01, 0.065, 0.155], 0.006, [0.487, 0.09, 0.0], WINDOW),
        rounded([0.016, 0.04, 0.1], 0.006, [0.486, -0.06, 0.0], SILVER.bands(DARK, 60.0)),
        rounded([0.025, 0.025, 0.2], 0.012, [0.49, -0.145, 0.0], SILVER),
        rounded([0.5, 0.026, 0.16], 0.012, [0.0, -0.155, 0.0], BLACK),
    ];
    let sides = [
        rounded([0.07, 0.055, 0.006], 0.004, [0.385, 0.09, 0.19], WINDOW),
        ball([0.018, 0.028, 0.028], [0.487, -0.07, 0.145], GLOW.gloss(0.8)),
        block([0.02, 0.007, 0.005], [0.3, 0.0, 0.192], SILVER),
    ];
    parts.extend(sides.into_iter().flat_map(Part::front_and_back));
    parts.extend(wheels(0.095, 0.04, [0.33, -0.2, 0.165]));
    parts
}

fn truck(look: &Look) -> Vec<Part> {
    let paint = look.main(shiny([0.14, 0.36, 0.75])).gloss(0.6);
    let mut parts = cab(paint);
    let boards = look.accent(WOOD);
    parts.extend([
        block([0.35, 0.02, 0.2], [-0.15, -0.1, 0.0], boards),
        block([0.012, 0.1, 0.2], [-0.49, 0.0, 0.0], boards),
        block([0.012, 0.1, 0.2], [0.19, 0.0, 0.0], boards),
    ]);
    parts.extend(
        [-0.045, 0.025, 0.095]
            .into_iter()
            .flat_map(|y| block([0.35, 0.028, 0.01], [-0.15, y - 0.01, 0.195], boards).front_and_back()),
    );
    parts.extend(
        [-0.47, -0.25, -0.04, 0.17]
            .into_iter()
            .flat_map(|x| block([0.014, 0.11, 0.01], [x, 0.01, 0.21], boards.shade(0.7)).front_and_back()),
    );
    parts.extend(
        [([-0.34, 0.01, 0.0], 0.1), ([-0.12, 0.0, 0.05], 0.09), ([0.06, -0.01, -0.06], 0.08)]
            .map(|(at, half)| block([half; 3], at, WOOD.shade(1.25))),
    );
    parts
}

fn fire_truck(look: &Look) -> Vec<Part> {
    let red = look.main(shiny(RED)).gloss(0.6);
    let mut parts = cab(red);
    parts.extend([
        rounded([0.34, 0.15, 0.2], 0.02, [-0.15, 0.02, 0.0], red),
        rounded([0.345, 0.022, 0.203], 0.004, [-0.15, -0.04, 0.0], matt(WHITE)),
        rounded([0.05, 0.02, 0.06], 0.01, [0.36, 0.215, 0.08], shiny(BLUE)),
        rounded([0.05, 0.02, 0.06], 0.01, [0.36, 0.215, -0.08], shiny(BLUE)),
        column(0.09, 0.08, 0.03, [-0.3, 0.19, 0.0], IRON),
    ]);
    let sides = [
        rounded([0.08, 0.05, 0.006], 0.004, [-0.35, 0.075, 0.2], SILVER.bands([0.5, 0.5, 0.52], 60.0)),
        rounded([0.08, 0.05, 0.006], 0.004, [-0.16, 0.075, 0.2], SILVER.bands([0.5, 0.5, 0.52], 60.0)),
        rounded([0.08, 0.05, 0.006], 0.004, [0.03, 0.075, 0.2], SILVER.bands([0.5, 0.5, 0.52], 60.0)),
        rod(0.014, [-0.45, 0.22, 0.06], [0.45, 0.33, 0.06], SILVER),
    ];
    parts.extend(sides.into_iter().flat_map(Part::front_and_back));
    parts.extend((0_u8..13).map(|rung| {
        let share = f32::from(rung) / 12.0;
        let (x, y) = (-0.43 + 0.86 * share, 0.2225 + 0.105 * share);
        rod(0.009, [x, y, -0.06], [x, y, 0.06], SILVER)
    }));
    parts
}

fn bus(look: &Look) -> Vec<Part> {
    let paint = look.main(shiny([0.99, 0.74, 0.08])).gloss(0.5);
    let mut parts = vec![
        rounded([0.5, 0.2, 0.19], 0.04, [0.0, 0.03, 0.0], paint),
        rounded([0.07, 0.1, 0.17], 0.04, [0.53, -0.07, 0.0], paint),
        rounded([0.01, 0.07, 0.16], 0.006, [0.498, 0.12, 0.0], WINDOW),
        rounded([0.01, 0.06, 0.13], 0.006, [-0.498, 0.12, 0.0], WINDOW),
        rounded([0.02, 0.02, 0.19], 0.01, [0.6, -0.15, 0.0], BLACK),
        rounded([0.02, 0.02, 0.19], 0.01, [-0.5, -0.15, 0.0], BLACK),
        rounded([0.505, 0.012, 0.193], 0.004, [0.0, -0.04, 0.0], BLACK),
        rounded([0.505, 0.012, 0.193], 0.004, [0.0, -0.1, 0.0], BLACK),
        rounded([0.45, 0.01, 0.15], 0.005, [0.0, 0.232, 0.0], matt(WHITE)),
    ];
    parts.extend((0_u8..7).flat_map(|number| {
        let x = -0.42 + 0.125 * f32::from(number);
        rounded([0.05, 0.052, 0.006], 0.004, [x, 0.11, 0.19], WINDOW.shade(0.85)).front_and_back()
    }));
    parts.extend(ball([0.015, 0.024, 0.024], [0.6, -0.06, 0.12], GLOW.gloss(0.8)).front_and_back());
    parts.extend(ball([0.02, 0.016, 0.02], [0.49, 0.225, 0.13], shiny(ORANGE)).front_and_back());
    parts.extend(wheels(0.09, 0.035, [0.33, -0.17, 0.17]));
    parts
}

fn train(look: &Look) -> Vec<Part> {
    let paint = look.main(shiny([0.78, 0.12, 0.1])).gloss(0.5);
    let trim = look.accent(GOLD);
    let mut parts = vec![
        column(0.14, 0.14, 0.3, [0.15, 0.02, 0.0], paint).tilt(-QUARTER),
        lathe(&[[0.15, -0.03], [0.15, 0.02], [0.1, 0.04], [0.04, 0.05]], [0.46, 0.02, 0.0], BLACK.gloss(0.5))
            .tilt(-QUARTER),
        rounded([0.15, 0.2, 0.18], 0.015, [-0.28, 0.06, 0.0], paint),
        rounded([0.19, 0.018, 0.215], 0.012, [-0.28, 0.275, 0.0], BLACK),
        rounded([0.5, 0.03, 0.16], 0.01, [0.02, -0.15, 0.0], BLACK),
        lathe(
            &[[0.045, -0.09], [0.045, 0.04], [0.085, 0.09], [0.085, 0.11]],
            [0.36, 0.22, 0.0],
            BLACK.gloss(0.4),
        ),
        ring(0.085, 0.012, [0.36, 0.33, 0.0], trim),
        pot(&[[0.055, -0.05], [0.055, 0.02], [0.03, 0.06], [0.0, 0.065]], [0.15, 0.19, 0.0], trim),
        pot(&[[0.04, -0.05], [0.04, 0.02], [0.02, 0.05], [0.0, 0.05]], [-0.01, 0.18, 0.0], trim),
        disc(0.045, 0.03, [0.5, 0.16, 0.0], trim).spin(QUARTER),
        disc(0.035, 0.032, [0.503, 0.16, 0.0], GLOW).spin(QUARTER),
        // The cowcatcher.
        plate(
            &[[-0.17, -0.08], [0.17, -0.08], [0.1, 0.06], [-0.1, 0.06]],
            0.05,
            0.03,
            [0.54, -0.2, 0.0],
            paint.shade(0.8),
        )
        .spin(QUARTER)
        .tilt(0.45),
    ];
    parts.extend([0.0, 0.2, 0.38].map(|x| ring(0.141, 0.008, [x, 0.02, 0.0], trim).tilt(QUARTER)));
    let sides = [
        rounded([0.08, 0.06, 0.006], 0.004, [-0.28, 0.15, 0.178], WINDOW),
        rounded([0.27, 0.016, 0.01], 0.006, [-0.05, -0.2, 0.2], SILVER),
    ];
    parts.extend(sides.into_iter().flat_map(Part::front_and_back));
    for (x, radius) in [(-0.32, 0.11), (-0.08, 0.11), (0.16, 0.11), (0.37, 0.075)] {
        let y = radius - 0.32;
        let wheel = [
            disc(radius, 0.02, [x, y, 0.165], paint.shade(0.75)),
            ring(radius, 0.012, [x, y, 0.18], IRON).lean(QUARTER),
            disc(radius * 0.25, 0.025, [x, y, 0.175], trim),
        ];
        parts.extend(wheel.into_iter().flat_map(Part::front_and_back));
    }
    parts
}

fn rocket(look: &Look) -> Vec<Part> {
    let hull = look.main(shiny([0.95, 0.95, 0.96])).gloss(0.4);
    let red = look.accent(shiny(hull.contrast(RED, WHITE))).gloss(0.6);
    let outline = [
        [0.0, -0.36],
        [0.11, -0.36],
        [0.11, -0.36],
        [0.17, -0.15],
        [0.18, 0.05],
        [0.15, 0.25],
        [0.115, 0.34],
    ];
    let fin = plate(
        &[[0.0, 0.2], [0.17, -0.02], [0.19, -0.24], [0.13, -0.17], [0.0, -0.12]],
        0.018,
        0.016,
        [0.13, -0.28, 0.0],
        red,
    );
    let mut parts = vec![
        pot(&outline, [0.0; 3], hull),
        pot(&[[0.118, 0.335], [0.07, 0.45], [0.02, 0.54], [0.0, 0.55]], [0.0; 3], red),
        ring(0.117, 0.011, [0.0, 0.335, 0.0], SILVER),
        ring(0.172, 0.01, [0.0, -0.14, 0.0], red),
        ring(0.15, 0.01, [0.0, -0.23, 0.0], red),
        lathe(&[[0.11, -0.04], [0.08, 0.04]], [0.0, -0.39, 0.0], IRON),
        pot(
            &[[0.0, -0.17], [0.03, -0.1], [0.08, 0.02], [0.0, 0.04]],
            [0.0, -0.45, 0.0],
            GLOW.fade([1.0, 0.42, 0.05], 0.0, -0.12),
        ),
    ];
    parts.extend(fin.orbit(QUARTER / 2.0).around(4));
    let window = [
        ring(0.062, 0.015, [0.0, 0.12, 0.175], SILVER).lean(QUARTER - 0.08),
        ball([0.058, 0.058, 0.02], [0.0, 0.12, 0.173], WINDOW),
        ring(0.04, 0.011, [0.0, -0.03, 0.184], SILVER).lean(QUARTER),
        ball([0.037, 0.037, 0.016], [0.0, -0.03, 0.18], WINDOW),
    ];
    parts.extend(window.into_iter().flat_map(|part| part.orbit(0.4).around(3)));
    parts
}

fn airplane(look: &Look) -> Vec<Part> {
    let hull = look.main(shiny([0.95, 0.95, 0.97])).gloss(0.5);
    let accent = look.accent(shiny(hull.contrast(BLUE, WHITE)));
    let wing = [[0.12, 0.0], [-0.02, 0.5], [-0.12, 0.5], [-0.1, 0.0]];
    let tail = [[0.08, 0.0], [-0.02, 0.2], [-0.1, 0.2], [-0.08, 0.0]];
    let mut parts = vec![
        tube(
            &[
                [-0.52, 0.07, 0.0, 0.02],
                [-0.3, 0.02, 0.0, 0.07],
                [0.0, 0.0, 0.0, 0.092],
                [0.32, 0.0, 0.0, 0.09],
                [0.46, -0.015, 0.0, 0.05],
            ],
            hull,
        ),
        plate(&[[-0.3, 0.06], [-0.43, 0.28], [-0.53, 0.28], [-0.5, 0.05]], 0.014, 0.012, [0.0; 3], accent),
        ball([0.07, 0.035, 0.065], [0.38, 0.055, 0.0], WINDOW.shade(0.6)),
    ];
    let sides = [
        // Outlines lie in the XY plane; the wings are turned down to the side.
        plate(&wing, 0.016, 0.014, [0.05, -0.04, 0.25], hull).by([0.0, 0.0, -0.25]).lean(1.5),
        plate(&tail, 0.012, 0.01, [-0.42, 0.06, 0.0], accent).lean(QUARTER),
        plate(
            &[[-0.02, 0.42], [-0.04, 0.505], [-0.125, 0.505], [-0.117, 0.42]],
            0.019,
            0.014,
            [0.05, -0.039, 0.0],
            accent,
        )
        .lean(1.5),
        lathe(&[[0.03, -0.08], [0.048, 0.04], [0.044, 0.07]], [0.09, -0.085, 0.22], accent).tilt(-QUARTER),
        column(0.036, 0.036, 0.002, [0.162, -0.085, 0.22], BLACK).tilt(-QUARTER),
    ];
    parts.extend(sides.into_iter().flat_map(Part::front_and_back));
    parts.extend((0_u8..10).flat_map(|number| {
        let x = -0.2 + 0.05 * f32::from(number);
        ball([0.012, 0.015, 0.008], [x, 0.03, 0.085], WINDOW.shade(0.5)).front_and_back()
    }));
    parts.into_iter().map(|part| part.swing(0.35).swing_side(0.12)).collect()
}

fn hot_air_balloon(look: &Look) -> Vec<Part> {
    let cloth = look.main(shiny(RED)).gloss(0.4);
    let second = look.accent(if look.is_given() { matt(WHITE) } else { matt(YELLOW) });
    let outline = [
        [0.0, -0.34],
        [0.09, -0.34],
        [0.09, -0.34],
        [0.2, -0.2],
        [0.35, 0.05],
        [0.34, 0.24],
        [0.2, 0.38],
        [0.0, 0.42],
    ];
    let mut parts = vec![
        pot(&outline, [0.0, 0.15, 0.0], cloth.stripes(second.color, 6.0)),
        ring(0.092, 0.012, [0.0, -0.19, 0.0], second),
        lathe(
            &[[0.07, -0.055], [0.085, 0.05], [0.07, 0.05]],
            [0.0, -0.44, 0.0],
            wood([0.62, 0.4, 0.2]).bands([0.45, 0.27, 0.13], 45.0),
        ),
        ring(0.085, 0.012, [0.0, -0.39, 0.0], wood(BROWN)),
    ];
    parts.extend(rod(0.005, [0.0, -0.39, 0.083], [0.0, -0.19, 0.09], matt(BROWN)).orbit(0.4).around(6));
    parts
}

fn sailboat(look: &Look) -> Vec<Part> {
    let hull = look.main(wood([0.6, 0.34, 0.17]));
    let sail = look.accent(matt([0.98, 0.96, 0.9]));
    let side = [[-0.4, 0.06], [0.48, 0.1], [0.3, -0.12], [-0.32, -0.12]];
    vec![
        plate(&side, 0.15, 0.13, [0.0, -0.36, 0.0], hull),
        plate(
            &[[-0.4, 0.0], [0.47, 0.035], [0.46, 0.0], [-0.4, -0.035]],
            0.153,
            0.13,
            [0.0, -0.3, 0.0],
            matt(WHITE),
        ),
        ball([0.3, 0.02, 0.1], [-0.02, -0.275, 0.0], WOOD.shade(1.2)),
        rod(0.014, [0.04, -0.3, 0.0], [0.04, 0.56, 0.0], WOOD),
        rod(0.011, [0.04, -0.2, 0.0], [-0.4, -0.2, 0.05], WOOD),
        plate(
            &[[0.02, -0.17], [-0.38, -0.17], [-0.2, 0.12], [0.02, 0.5]],
            0.012,
            0.02,
            [0.0, 0.0, 0.02],
            sail,
        )
        .spin(0.1),
        plate(
            &[[0.07, -0.15], [0.45, -0.22], [0.24, 0.1], [0.07, 0.42]],
            0.012,
            0.02,
            [0.0, 0.0, 0.01],
            sail,
        ),
        rod(0.004, [0.04, 0.5, 0.0], [0.47, -0.26, 0.0], matt(BROWN)),
        plate(&[[0.0, 0.0], [0.13, 0.035], [0.0, 0.07]], 0.006, 0.004, [0.05, 0.5, 0.0], matt(RED)),
        rounded([0.08, 0.035, 0.06], 0.015, [-0.12, -0.25, 0.0], matt(CREAM)),
    ]
}

fn ufo(look: &Look) -> Vec<Part> {
    let hull = look.main(SILVER);
    let mut parts = vec![
        pot(
            &[
                [0.0, -0.12],
                [0.16, -0.12],
                [0.3, -0.06],
                [0.49, 0.0],
                [0.49, 0.02],
                [0.32, 0.07],
                [0.2, 0.1],
                [0.0, 0.1],
            ],
            [0.0; 3],
            hull,
        ),
        ball([0.19, 0.17, 0.19], [0.0, 0.09, 0.0], shiny([0.45, 0.85, 0.8]).gloss(0.9)),
        ring(0.2, 0.018, [0.0, 0.1, 0.0], hull.shade(0.8)),
        lathe(&[[0.12, -0.02], [0.16, 0.02]], [0.0, -0.13, 0.0], GLOW),
    ];
    parts.extend(ball([0.033, 0.024, 0.024], [0.0, 0.035, 0.42], shiny(YELLOW)).around(12));
    parts.extend(ball([0.033, 0.024, 0.024], [0.0, 0.035, 0.42], shiny(RED)).orbit(QUARTER / 6.0).around(12));
    let leg = [
        rod(0.013, [0.0, -0.06, 0.26], [0.0, -0.24, 0.33], IRON),
        ball([0.036, 0.018, 0.036], [0.0, -0.25, 0.333], IRON),
    ];
    parts.extend(leg.into_iter().flat_map(|part| part.orbit(0.5).around(3)));
    parts
}

fn tractor(look: &Look) -> Vec<Part> {
    let paint = look.main(shiny([0.8, 0.14, 0.1])).gloss(0.6);
    let rim = look.accent(shiny(YELLOW));
    let mut parts = vec![
        rounded([0.24, 0.1, 0.11], 0.03, [0.2, 0.0, 0.0], paint),
        rounded([0.01, 0.07, 0.08], 0.005, [0.44, 0.0, 0.0], BLACK.bands([0.5, 0.5, 0.52], 50.0)),
        rounded([0.16, 0.07, 0.14], 0.02, [-0.2, -0.04, 0.0], paint),
        rounded([0.19, 0.018, 0.17], 0.015, [-0.19, 0.36, 0.0], paint),
        rounded([0.13, 0.12, 0.125], 0.01, [-0.19, 0.2, 0.0], WINDOW),
        rod(0.018, [0.28, 0.08, 0.05], [0.28, 0.3, 0.05], IRON),
        ball([0.02, 0.03, 0.03], [0.44, 0.05, 0.07], GLOW),
        ball([0.02, 0.03, 0.03], [0.44, 0.05, -0.07], GLOW),
    ];
    parts.extend(rod(0.014, [-0.05, 0.02, 0.13], [-0.06, 0.36, 0.13], paint).front_and_back());
    parts.extend(rod(0.014, [-0.33, 0.02, 0.13], [-0.33, 0.36, 0.13], paint).front_and_back());
    for (x, radius, half, z) in [(-0.24, 0.2, 0.055, 0.22), (0.28, 0.115, 0.04, 0.19)] {
        let y = radius - 0.33;
        let wheel = [
            disc(radius, half, [x, y, z], TYRE),
            disc(radius * 0.58, half, [x, y, z + 0.012], rim),
            disc(radius * 0.2, half, [x, y, z + 0.022], paint),
        ];
        parts.extend(wheel.into_iter().flat_map(Part::front_and_back));
        for tread in 0_u8..16 {
            let angle = QUARTER / 4.0 * f32::from(tread);
            let bar = block(
                [0.014, 0.02, half],
                [radius * libm::sinf(angle) + x, radius * libm::cosf(angle) + y, z],
                TYRE,
            );
            parts.extend(bar.tilt(-angle).front_and_back());
        }
    }
    parts
}

fn submarine(look: &Look) -> Vec<Part> {
    let hull = look.main(shiny(YELLOW)).gloss(0.6);
    let red = look.accent(shiny(hull.contrast(RED, YELLOW)));
    let mut parts = vec![
        pot(
            &[[0.0, -0.5], [0.09, -0.46], [0.18, -0.25], [0.2, 0.05], [0.18, 0.3], [0.1, 0.44], [0.0, 0.47]],
            [0.0, -0.05, 0.0],
            hull,
        )
        .tilt(-QUARTER),
        rounded([0.11, 0.1, 0.075], 0.06, [0.04, 0.19, 0.0], hull),
        tube(&[[0.06, 0.25, 0.0, 0.018], [0.06, 0.43, 0.0, 0.018], [0.14, 0.45, 0.0, 0.022]], red),
        ring(0.193, 0.012, [0.27, -0.05, 0.0], red).tilt(QUARTER),
        ring(0.188, 0.012, [-0.2, -0.05, 0.0], red).tilt(QUARTER),
        plate(
            &[[0.08, 0.0], [-0.06, 0.2], [-0.12, 0.2], [-0.08, -0.2], [-0.02, -0.2]],
            0.014,
            0.01,
            [-0.42, -0.05, 0.0],
            red,
        ),
        ball([0.035, 0.03, 0.03], [-0.53, -0.05, 0.0], GOLD),
    ];
    let blade = ball([0.02, 0.12, 0.035], [0.0, 0.1, 0.0], GOLD).spin(0.6);
    parts.extend((0_u8..3).map(|number| {
        let turn = QUARTER / 0.75 * f32::from(number);
        blade.clone().swing(turn).by([-0.54, -0.05, 0.0])
    }));
    let port =
        [ring(0.048, 0.013, [0.0; 3], GOLD).lean(QUARTER), ball([0.044, 0.044, 0.016], [0.0; 3], WINDOW)];
    for x in [-0.1, 0.05, 0.2] {
        parts.extend(port.iter().cloned().flat_map(|part| part.by([x, -0.04, 0.195]).front_and_back()));
    }
    parts
}
