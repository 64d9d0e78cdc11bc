//! Small letters, digits and a few signs, as lines and arcs. Y points up from the baseline, and a small `x` is 8 units high.

pub(super) const DIGIT_HEIGHT: f32 = 12.0;
/// An arc is drawn as so many lines.
const ARC_LINES: u8 = 24;

#[derive(Clone, Copy)]
pub(super) struct Point {
    pub(super) x: f32,
    pub(super) y: f32,
}

/// Points that the pen passes without being lifted.
type Stroke = Vec<Point>;

pub(super) struct Glyph {
    pub(super) width: f32,
    pub(super) strokes: Vec<Stroke>,
}

/// Any other character is a space.
#[rustfmt::skip]
pub(super) fn glyph(letter: char) -> Glyph {
    let bowl = || arc([3.5, 4.0], [3.5, 4.0], 0.0, 360.0);
    let stem = |x, bottom, top| line(&[[x, bottom], [x, top]]);
    let dot = |x, y| arc([x, y], [0.25, 0.25], 0.0, 360.0);
    let arch = |x, radius| arc([x, 5.0], [radius, 3.0], 0.0, 180.0);
    let strokes = match letter {
        'a' => vec![bowl(), stem(7.0, 0.0, 8.0)],
        'b' => vec![bowl(), stem(0.0, 0.0, 12.0)],
        'c' => vec![arc([3.7, 4.0], [3.7, 4.0], 48.0, 312.0)],
        'd' => vec![bowl(), stem(7.0, 0.0, 12.0)],
        'e' => vec![arc([3.5, 4.0], [3.5, 4.0], 2.0, 320.0), line(&[[0.0, 4.1], [7.0, 4.1]])],
        'f' => vec![stem(1.3, 0.0, 9.8), arc([3.5, 9.8], [2.2, 2.2], 75.0, 180.0), line(&[[0.0, 8.0], [3.8, 8.0]])],
        'g' => vec![bowl(), stem(7.0, -0.8, 8.0), arc([3.5, -0.8], [3.5, 3.2], 215.0, 360.0)],
        'h' => vec![stem(0.0, 0.0, 12.0), arch(3.1, 3.1), stem(6.2, 0.0, 5.0)],
        'i' => vec![stem(0.0, 0.0, 8.0), dot(0.0, 11.3)],
        'j' => vec![stem(1.2, -2.0, 8.0), arc([-0.8, -2.0], [2.0, 2.0], 270.0, 360.0), dot(1.2, 11.3)],
        'k' => vec![stem(0.0, 0.0, 12.0), line(&[[5.2, 8.0], [0.0, 3.0]]), line(&[[1.8, 4.6], [5.6, 0.0]])],
        'l' => vec![stem(0.0, 0.0, 12.0)],
        'm' => vec![stem(0.0, 0.0, 8.0), arch(2.7, 2.7), stem(5.4, 0.0, 5.0), arch(8.1, 2.7), stem(10.8, 0.0, 5.0)],
        'n' => vec![stem(0.0, 0.0, 8.0), arch(3.1, 3.1), stem(6.2, 0.0, 5.0)],
        'o' => vec![arc([3.7, 4.0], [3.7, 4.0], 0.0, 360.0)],
        'p' => vec![bowl(), stem(0.0, -4.0, 8.0)],
        'q' => vec![bowl(), stem(7.0, -4.0, 8.0)],
        'r' => vec![stem(0.0, 0.0, 8.0), arc([3.2, 4.6], [3.2, 3.4], 80.0, 180.0)],
        's' => vec![arc([2.7, 6.05], [2.5, 1.95], 30.0, 270.0), arc([2.7, 2.05], [2.7, 2.05], -155.0, 90.0)],
        't' => vec![stem(1.3, 2.0, 10.6), arc([3.3, 2.0], [2.0, 2.0], 180.0, 290.0), line(&[[0.0, 8.0], [3.9, 8.0]])],
        'u' => vec![stem(0.0, 3.0, 8.0), arc([3.1, 3.0], [3.1, 3.0], 180.0, 360.0), stem(6.2, 0.0, 8.0)],
        'v' => vec![line(&[[0.0, 8.0], [3.2, 0.0], [6.4, 8.0]])],
        'w' => vec![line(&[[0.0, 8.0], [2.5, 0.0], [5.1, 7.6], [7.7, 0.0], [10.2, 8.0]])],
        'x' => vec![line(&[[0.0, 8.0], [6.0, 0.0]]), line(&[[0.0, 0.0], [6.0, 8.0]])],
        'y' => vec![line(&[[0.0, 8.0], [3.2, 0.0]]), line(&[[6.4, 8.0], [1.6, -4.0]])],
        'z' => vec![line(&[[0.0, 8.0], [5.6, 8.0], [0.0, 0.0], [5.6, 0.0]])],
        '0' => vec![arc([3.7, 6.0], [3.7, 6.0], 0.0, 360.0)],
        '1' => vec![line(&[[0.0, 9.8], [3.2, 12.0], [3.2, 0.0]])],
        '2' => vec![arc([3.4, 8.7], [3.3, 3.3], -38.0, 160.0), line(&[[6.0, 6.7], [0.0, 0.0], [7.0, 0.0]])],
        '3' => vec![arc([3.3, 9.2], [3.1, 2.8], -90.0, 150.0), arc([3.3, 3.2], [3.6, 3.2], -155.0, 90.0)],
        '4' => vec![line(&[[5.8, 0.0], [5.8, 12.0], [0.0, 3.2], [7.8, 3.2]])],
        '5' => vec![line(&[[6.3, 12.0], [1.3, 12.0], [0.8, 6.7]]), arc([3.2, 3.8], [3.8, 3.8], -145.0, 129.0)],
        '6' => vec![arc([3.7, 3.7], [3.7, 3.7], 0.0, 360.0), line(&[[0.6, 5.7], [4.8, 12.0]])],
        '7' => vec![line(&[[0.0, 12.0], [7.0, 12.0], [2.2, 0.0]])],
        '8' => vec![arc([3.6, 9.2], [3.0, 2.8], 0.0, 360.0), arc([3.6, 3.2], [3.6, 3.2], 0.0, 360.0)],
        '9' => vec![arc([3.7, 8.3], [3.7, 3.7], 0.0, 360.0), line(&[[6.8, 6.3], [2.6, 0.0]])],
        '.' => vec![dot(0.0, 0.25)],
        ',' => vec![line(&[[0.6, 0.6], [-0.2, -1.8]])],
        ':' => vec![dot(0.0, 0.25), dot(0.0, 7.0)],
        '±' => vec![stem(3.2, 3.6, 10.0), line(&[[0.0, 6.8], [6.4, 6.8]]), line(&[[0.0, 0.4], [6.4, 0.4]])],
        '→' => vec![line(&[[0.0, 5.6], [14.0, 5.6]]), line(&[[10.6, 9.0], [14.0, 5.6], [10.6, 2.2]])],
        _ => return Glyph { width: 2.5, strokes: Vec::new() },
    };
    let width = strokes.iter().flatten().map(|point| point.x).fold(0.0, f32::max);
    Glyph { width, strokes }
}

fn line(points: &[[f32; 2]]) -> Stroke {
    points.iter().map(|&[x, y]| Point { x, y }).collect()
}

/// A part of an ellipse, counterclockwise from 0° on the right.
fn arc(centre: [f32; 2], radii: [f32; 2], from_deg: f32, to_deg: f32) -> Stroke {
    let point = |step: u8| {
        let angle = (from_deg + (to_deg - from_deg) * f32::from(step) / f32::from(ARC_LINES)).to_radians();
        Point { x: centre[0] + radii[0] * angle.cos(), y: centre[1] + radii[1] * angle.sin() }
    };
    (0..=ARC_LINES).map(point).collect()
}
