//! Evenly spread directions.

use glam::Vec3;

/// A Fibonacci spiral from y to -y, so that its first half is the upper hemisphere.
pub(crate) fn directions(count: u16) -> impl Iterator<Item = Vec3> {
    const GOLDEN_ANGLE: f32 = 2.399_963_2;
    (0..count).map(f32::from).map(move |number| {
        let y = 1.0 - (2.0 * number + 1.0) / f32::from(count);
        let (radius, (sine, cosine)) = ((1.0 - y * y).sqrt(), (GOLDEN_ANGLE * number).sin_cos());
        Vec3::new(radius * cosine, y, radius * sine)
    })
}
