//! Objects that are rough by nature, which a detector of damage must not take for broken.

use glam::{Quat, Vec3, vec3};
use sn17_splat::Splats;

use crate::cloud::{Cloud, SIZE, Splat};
use crate::light::LAMP;
use crate::random::Random;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rough {
    /// Hairs that grow from the surface in tufts.
    Fur,
    /// Separate leaves in place of every green surface.
    Foliage,
    /// Deep vertical furrows in every surface that is not green.
    Bark,
}

impl Rough {
    /// Covers an object whose splats are discs that face outwards, such as a procedural object.
    pub fn of(self, splats: &Splats, seed: u64) -> Splats {
        let (cloud, random) = (Cloud::of(splats), &mut Random::new(seed, "rough"));
        let covered = match self {
            Self::Fur => fur(cloud, random),
            Self::Foliage => foliage(cloud, random),
            Self::Bark => bark(cloud, random),
        };
        covered.fitted(SIZE).splats()
    }
}

fn normal(splat: &Splat) -> Vec3 {
    splat.rotation * Vec3::AXES[splat.scale.min_position()]
}

fn is_green(splat: &Splat) -> bool {
    splat.color.y > splat.color.x.max(splat.color.z)
}

fn fur(skin: Cloud, random: &mut Random) -> Cloud {
    let (tufts, length, width) =
        (random.noise(), random.between(0.008, 0.018), random.between(0.0015, 0.003));
    let (tuft_scale, droop) = (random.magnitude(8.0, 24.0), random.between(0.3, 1.2));
    let mut hairs = Vec::new();
    for root in &skin.0 {
        let lean = Vec3::from([0.0, 40.0, 80.0].map(|apart| tufts.at(root.position * tuft_scale + apart)));
        let direction =
            (normal(root) + 0.8 * lean + random.offset(0.2) - droop * Vec3::Y).normalize_or(Vec3::Y);
        hairs.push(Splat {
            position: root.position + length * direction,
            scale: vec3(width, width, length * random.between(0.6, 1.2)),
            rotation: Quat::from_rotation_arc(Vec3::Z, direction),
            opacity: 0.9,
            color: root.color * (1.05 + 0.25 * lean.dot(LAMP) + random.around(0.15)),
        });
    }
    skin.each(|splat| splat.color *= 0.8).and(Cloud(hairs))
}

fn foliage(plant: Cloud, random: &mut Random) -> Cloud {
    const SPLATS_OF_LEAF: [f32; 5] = [-0.8, -0.4, 0.0, 0.4, 0.8];
    let (clumps, length) = (random.noise(), random.between(0.018, 0.04));
    let mut leaves = Vec::new();
    for twig in plant.0.iter().filter(|splat| is_green(splat)) {
        if !random.chance(0.005 / length) {
            continue;
        }
        let height = 0.03 + 0.06 * clumps.at(twig.position * 7.0) + random.around(0.02);
        let facing = (normal(twig) + 0.5 * Vec3::Y + random.offset(0.7)).normalize_or(Vec3::Y);
        let rotation = Quat::from_rotation_arc(Vec3::Z, facing) * Quat::from_rotation_z(random.around(3.1));
        let color = twig.color * (0.85 + 0.35 * facing.dot(LAMP) + 3.0 * height + random.around(0.1));
        leaves.extend(SPLATS_OF_LEAF.map(|along| Splat {
            position: twig.position + height * normal(twig) + rotation * Vec3::X * along * length,
            scale: length * vec3(0.2, 0.3 * (1.0 - along * along), 0.02),
            rotation,
            opacity: 0.99,
            color,
        }));
    }
    plant.each(|splat| splat.color *= if is_green(splat) { 0.55 } else { 1.0 }).and(Cloud(leaves))
}

fn bark(wood: Cloud, random: &mut Random) -> Cloud {
    let (furrows, depth) = (random.noise(), random.between(0.008, 0.02));
    let scale = random.magnitude(18.0, 36.0) * vec3(1.0, 0.2, 1.0);
    wood.at_least(120_000, random).each(|splat| {
        if !is_green(splat) {
            let ridge = (4.0 * furrows.layered(splat.position * scale).abs()).min(1.0);
            splat.position += depth * (ridge - 1.0) * normal(splat);
            splat.color *= 0.4 + 0.7 * ridge + random.around(0.06);
        }
    })
}
