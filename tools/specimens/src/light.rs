//! Light that is baked into the colours.

use glam::{Vec3, vec3};

use crate::cloud::{Cloud, SIZE};

/// The direction to the lamp, as for the procedural objects.
pub(crate) const LAMP: Vec3 = vec3(0.48, 0.768, 0.424);
const CELLS: usize = 44;

impl Cloud {
    /// Lit by a lamp and the sky. The third axis of each splat must point outwards.
    pub(crate) fn lit(self, gloss: f32) -> Self {
        let halfway = (LAMP + vec3(0.3, 0.2, 0.93)).normalize();
        self.each(|splat| {
            let normal = splat.rotation * Vec3::Z;
            let light = 0.76 + 0.22 * normal.dot(LAMP) + 0.05 * normal.z;
            splat.color = splat.color * light + gloss * normal.dot(halfway).max(0.0).powi(40);
        })
    }

    /// Darker where more surface is near than usual, by up to `depth`. The cloud must be fitted to [`SIZE`].
    pub(crate) fn with_dark_crevices(self, depth: f32) -> Self {
        let place =
            |position: Vec3| (position / SIZE * (CELLS - 8) as f32 + CELLS as f32 / 2.0).max(Vec3::ZERO);
        let index = |cell: Vec3| cell.to_array().iter().fold(0, |index, at| index * CELLS + *at as usize);
        let mut near = vec![0.0_f32; CELLS.pow(3)];
        for splat in &self.0 {
            near[index(place(splat.position) + 0.5)] += splat.scale.length_squared() * splat.opacity;
        }
        for step in [1, CELLS, CELLS * CELLS].repeat(3) {
            let before = near.clone();
            for at in step..near.len() - step {
                near[at] = (before[at - step] + before[at] + before[at + step]) / 3.0;
            }
        }
        let near = |position: Vec3| {
            let (low, share) = (index(place(position)), place(position).fract());
            let line = |at: usize| near[at] + share.z * (near[at + 1] - near[at]);
            let face = |at: usize| line(at) + share.y * (line(at + CELLS) - line(at));
            face(low) + share.x * (face(low + CELLS * CELLS) - face(low))
        };
        let usual = self.0.iter().map(|splat| near(splat.position)).sum::<f32>() / self.0.len() as f32;
        self.each(|splat| splat.color *= 1.0 - depth * (near(splat.position) / usual - 1.0).clamp(0.0, 1.0))
    }
}
