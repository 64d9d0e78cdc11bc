//! Copies of an object that are still whole, and worse than it.

use glam::Vec3;
use sn17_splat::{Damage, Splats};

use crate::cloud::{Cloud, SIZE, pitch, roll};
use crate::light::LAMP;
use crate::random::Random;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WorseCopy {
    /// In one colour, with or without shading.
    Untextured,
    Blurred,
    /// With a part of its splats, which may have grown.
    Thinned,
    UpsideDown,
    /// As early generators make objects: few, round, faint splats, lumps and stains.
    Soft,
}

impl WorseCopy {
    pub const ALL: [Self; 5] = [Self::Untextured, Self::Blurred, Self::Thinned, Self::UpsideDown, Self::Soft];

    pub const fn name(self) -> &'static str {
        ["untextured", "blurred", "thinned", "upside-down", "soft"][self as usize]
    }

    pub fn of(self, splats: &Splats, seed: u64) -> Splats {
        let (mut cloud, random) = (Cloud::of(splats), &mut Random::new(seed, self.name()));
        let copy = match self {
            Self::Untextured => {
                let color = if random.chance(0.35) {
                    cloud.mean_color()
                } else {
                    Vec3::splat(random.between(0.5, 0.85))
                };
                let shading = random.pick(&[0.0, 0.4, 0.6]);
                cloud.each(|splat| {
                    let normal = splat.rotation * Vec3::AXES[splat.scale.min_position()];
                    splat.color = color * (1.0 - shading * (1.0 - normal.dot(LAMP).abs()));
                })
            }
            Self::Blurred => return Damage::Blur.of(splats, random.between(0.2, 0.45), seed),
            Self::Thinned => {
                let count =
                    ((cloud.0.len() as f32 * random.between(0.08, 0.25)) as usize).clamp(8_000, 25_000);
                let growth =
                    (cloud.0.len() as f32 / count as f32).powf(random.pick(&[0.0, 0.3, 0.5])).max(1.0);
                random.shuffle(&mut cloud.0);
                cloud.0.truncate(count);
                cloud.each(|splat| splat.scale *= growth)
            }
            Self::UpsideDown => cloud.turned(random.pick(&[pitch(180.0), roll(180.0)])),
            Self::Soft => soft(cloud, random),
        };
        copy.fitted(SIZE).splats()
    }
}

fn soft(cloud: Cloud, random: &mut Random) -> Cloud {
    let (lumps, stains, amount) = (random.noise(), random.noise(), random.between(0.4, 1.0));
    cloud.at_most(random.count(10_000, 22_000), random).each(|splat| {
        let (at, size) = (splat.position, splat.scale.max_element().clamp(0.005, 0.014));
        let lump = Vec3::from([0.0, 40.0, 80.0].map(|apart| lumps.layered(at * 7.0 + apart)));
        splat.position += amount * (0.022 * lump + random.offset(0.01));
        splat.scale = size * (amount * random.offset(0.8)).exp();
        splat.opacity *= random.between(0.25, 0.9);
        splat.color *=
            1.0 + amount * (0.3 * stains.layered(at * 9.0) + random.around(0.15) + random.offset(0.06));
    })
}
