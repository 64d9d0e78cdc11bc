//! What is made for prompts that name no known thing.

use super::look::Look;
use super::paint::{BLUE, CREAM, GREEN, ORANGE, PINK, Paint, RED, YELLOW, matt, metal, shiny};
use super::part::{Part, ball, column, ring};
use super::random::Random;

const COLORS: [[f32; 3]; 8] = [RED, ORANGE, YELLOW, GREEN, BLUE, PINK, [0.08, 0.55, 0.55], [0.5, 0.2, 0.7]];

/// An ornament as from a lathe, whose outline depends on a number.
pub(super) fn ornament(look: &Look, number: u64) -> Vec<Part> {
    let mut random = Random::new(number);
    let choice = usize::try_from(random.below(COLORS.len() as u64)).unwrap_or(0);
    let main = look.main(shiny(COLORS[choice]));
    let accent = look.accent(metal([0.95, 0.8, 0.45]));
    let mut parts = vec![column(0.26, 0.2, 0.035, [0.0, -0.46, 0.0], main.shade(0.6))];
    let mut height = -0.42;
    while height < 0.36 {
        let (radius, half) = (0.1 + 0.2 * random.unit(), 0.05 + 0.08 * random.unit());
        let paint: Paint = if random.unit() < 0.6 { main } else { matt(CREAM) };
        let center = [0.0, height + half, 0.0];
        parts.push(match random.below(3) {
            0 => ball([radius, half * 1.15, radius], center, paint),
            1 => column(radius, radius * 0.6, half, center, paint),
            _ => column(radius * 0.7, radius * 0.7, half, center, paint.bands(paint.shade(0.6).color, 30.0)),
        });
        parts.push(ring(radius * 0.75, 0.022, [0.0, height + 2.0 * half, 0.0], accent));
        height += 2.0 * half;
    }
    parts.push(ball([0.09; 3], [0.0, height + 0.07, 0.0], main));
    parts
}
