//! Seeded choices, and noise that is coherent in space.

use glam::Vec3;

pub(crate) struct Random(fastrand::Rng);

impl Random {
    /// The purpose keeps the choices of different makers apart when they get the same seed.
    pub(crate) fn new(seed: u64, purpose: &str) -> Self {
        let mixed = purpose
            .bytes()
            .fold(seed, |mixed, byte| fastrand::Rng::with_seed(mixed).u64(..) ^ u64::from(byte));
        Self(fastrand::Rng::with_seed(mixed))
    }

    pub(crate) fn seed(&mut self) -> u64 {
        self.0.u64(..)
    }

    pub(crate) fn between(&mut self, low: f32, high: f32) -> f32 {
        low + (high - low) * self.0.f32()
    }

    pub(crate) fn around(&mut self, reach: f32) -> f32 {
        self.between(-reach, reach)
    }

    /// Each doubling is as likely as any other.
    pub(crate) fn magnitude(&mut self, low: f32, high: f32) -> f32 {
        self.between(low.ln(), high.ln()).exp()
    }

    pub(crate) fn count(&mut self, least: usize, most: usize) -> usize {
        self.0.usize(least..=most)
    }

    pub(crate) fn chance(&mut self, share: f32) -> bool {
        self.0.f32() < share
    }

    pub(crate) fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.0.usize(..choices.len())]
    }

    pub(crate) fn shuffle<T>(&mut self, items: &mut [T]) {
        self.0.shuffle(items);
    }

    pub(crate) fn offset(&mut self, reach: f32) -> Vec3 {
        Vec3::new(self.around(reach), self.around(reach), self.around(reach))
    }

    pub(crate) fn noise(&mut self) -> Noise {
        Noise(self.0.u32(..))
    }
}

/// Value noise from -1 to 1, whose features are one unit large.
#[derive(Clone, Copy)]
pub(crate) struct Noise(u32);

impl Noise {
    pub(crate) fn at(self, point: Vec3) -> f32 {
        // Askew, so that the lattice does not show on upright faces.
        let point = Vec3::new(
            point.dot(Vec3::new(0.8, 0.36, -0.48)),
            point.dot(Vec3::new(0.0, 0.8, 0.6)),
            point.dot(Vec3::new(0.6, -0.48, 0.64)),
        ) + 4096.0;
        let cell = point.to_array().map(|at| at as u32);
        let within = point - Vec3::from(cell.map(|at| at as f32));
        let share = within * within * (3.0 - 2.0 * within);
        let corner = |x: u32, y: u32, z: u32| {
            let mixed = (cell[0] + x).wrapping_mul(0x9e37_79b1)
                ^ (cell[1] + y).wrapping_mul(0x85eb_ca77)
                ^ (cell[2] + z).wrapping_mul(0xc2b2_ae3d)
                ^ self.0;
            ((mixed ^ (mixed >> 15)).wrapping_mul(0x2c1b_3c6d) >> 8) as f32 / 8_388_608.0 - 1.0
        };
        let mix = |from: f32, to: f32, share: f32| from + (to - from) * share;
        let line = |y, z| mix(corner(0, y, z), corner(1, y, z), share.x);
        let face = |z| mix(line(0, z), line(1, z), share.y);
        mix(face(0), face(1), share.z)
    }

    /// With finer and fainter features on top.
    pub(crate) fn layered(self, point: Vec3) -> f32 {
        0.55 * self.at(point) + 0.35 * self.at(point * 2.3 + 17.0) + 0.25 * self.at(point * 5.1 - 31.0)
    }
}
