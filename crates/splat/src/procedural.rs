//! Generates splats from the words of a prompt, without a model: for demonstrations, tests and fixtures.
//!
//! The objects are composed of simple solids, and the light is baked into their colours. They are deterministic: the same
//! prompt, quality and seed give the same bytes on every machine.

mod cover;
mod light;
mod look;
mod ornament;
mod paint;
mod part;
mod plate;
mod prompt;
mod random;
mod solids;
mod things;
mod tube;
mod turned;
mod vector;

use cover::{Point, cover};
use light::Light;
use part::Part;
use random::Random;

use crate::splats::{SH_C0, Splats};

/// Minimum number of splats of an object, roughly; the seed adds up to [`SPLATS_SPREAD`].
const SPLATS_MIN: f32 = 37_000.0;
const SPLATS_SPREAD: f32 = 6_000.0;

/// Opacity of a blank object's splats: enough not to count as transparent (0.001), too little to be drawn (1/255).
const INVISIBLE: f32 = 0.002;

/// How good a procedural object is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Quality {
    /// The complete object.
    Intact,
    /// A third of the object's surface, in a cloud of randomly coloured splats.
    Noisy,
    /// As many splats as in the complete object, but nearly invisible.
    Blank,
}

/// Makes an object of 36,000 to 44,000 splats whose shape and colours follow the words of the prompt, with +Y up.
///
/// [`prompts`] gives examples of what is known. Any other prompt gives an ornament whose shape depends only on the prompt.
pub fn object(prompt: &str, quality: Quality, seed: u64) -> Splats {
    known_object(prompt, quality, seed).unwrap_or_else(|| {
        let words = prompt::words(prompt);
        let look = prompt::look(&words);
        make(&words, &ornament::ornament(&look, hash(&words.join(" "))), quality, seed)
    })
}

/// Makes an object as [`object`] does. `None` if the prompt asks for a thing that is not known: its main noun counts, so a
/// ball is made for "a red ball with dots", but not for "a dog with a ball".
pub fn known_object(prompt: &str, quality: Quality, seed: u64) -> Option<Splats> {
    let words = prompt::words(prompt);
    let thing = prompt::thing(&words)?;
    Some(make(&words, &(thing.make)(&prompt::look(&words)), quality, seed))
}

/// Prompts in English for everything that [`known_object`] makes, in fitting colours and materials.
pub fn prompts() -> Vec<String> {
    things::prompts().collect()
}

/// FNV-1a (Fowler, Noll, Vo), to tell prompts apart.
fn hash(text: &str) -> u64 {
    text.bytes()
        .fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3))
}

fn make(words: &[String], parts: &[Part], quality: Quality, seed: u64) -> Splats {
    let mut random = Random::new(seed ^ hash(&words.join(" ")));
    let count = SPLATS_MIN + SPLATS_SPREAD * random.unit();
    draw(parts, quality, count, &mut random)
}

/// Covers the parts with about `count` splats.
fn draw(parts: &[Part], quality: Quality, count: f32, random: &mut Random) -> Splats {
    let points = cover(parts, count, random);
    let light = Light::new(points.iter().map(|point| point.position));
    let mut splats = Splats::default();
    for (number, point) in points.iter().enumerate() {
        let opacity = point.part.paint.opacity;
        match quality {
            Quality::Intact => push_surface(&mut splats, point, &light, opacity, random),
            Quality::Blank => push_surface(&mut splats, point, &light, INVISIBLE, random),
            Quality::Noisy if number % 3 == 0 => {
                push_surface(&mut splats, point, &light, opacity, random);
            }
            Quality::Noisy => push_noise(&mut splats, point, random),
        }
    }
    splats
}

fn push_surface(splats: &mut Splats, point: &Point<'_>, light: &Light, opacity: f32, random: &mut Random) {
    let paint = &point.part.paint;
    let grain = 1.0 + 0.03 * random.signed();
    let color = light.on(paint, paint.at(point.local), point.position, point.normal);
    let color = color.map(|channel| (channel * grain).clamp(0.0, 1.0));
    // A disc on the surface: the third axis is the normal's.
    let scale = [point.size, point.size, point.size * 0.2];
    push(splats, point.position, scale, facing(point.normal), opacity, color);
}

fn push_noise(splats: &mut Splats, point: &Point<'_>, random: &mut Random) {
    const SIZE: f32 = 0.007;
    let position = point.position.map(|coordinate| coordinate + 0.5 * (random.unit() + random.unit() - 1.0));
    let color = [random.unit(), random.unit(), random.unit()];
    let scale = [SIZE * (0.5 + 2.5 * random.unit()), SIZE * (0.5 + 2.5 * random.unit()), SIZE];
    let axis = random.direction();
    push(splats, position, scale, facing(axis), 0.3 + 0.6 * random.unit(), color);
}

fn push(
    splats: &mut Splats,
    position: [f32; 3],
    scale: [f32; 3],
    rotation: [f32; 4],
    opacity: f32,
    color: [f32; 3],
) {
    splats.positions.push(position);
    splats.scales.push(scale.map(libm::logf));
    splats.rotations.push(rotation);
    splats.opacities.push(libm::logf(opacity / (1.0 - opacity)));
    splats.colors.push(color.map(|channel| (channel - 0.5) / SH_C0));
}

/// The quaternion that turns +Z to a direction.
fn facing([x, y, z]: [f32; 3]) -> [f32; 4] {
    if z < -0.999 {
        return [0.0, 1.0, 0.0, 0.0];
    }
    let length = (2.0 * (1.0 + z)).sqrt();
    [length / 2.0, -y / length, x / length, 0.0]
}

#[cfg(test)]
mod tests {
    use super::*;

    const OTHERS: [&str; 5] = ["two wooden chairs", "Oak tree!", "", "ein Ding ohne Namen", "a golden idea"];

    fn is_finite(splats: &Splats) -> bool {
        let groups = [&splats.positions, &splats.scales, &splats.colors];
        groups.into_iter().flatten().flatten().all(|value| value.is_finite())
            && splats.rotations.iter().flatten().all(|value| value.is_finite())
            && splats.opacities.iter().all(|value| value.is_finite())
    }

    fn check(prompt: &str, quality: Quality) {
        let splats = object(prompt, quality, 7);
        assert!((36_000..44_000).contains(&splats.len()), "{prompt}, {quality:?}: {}", splats.len());
        assert!(is_finite(&splats), "{prompt}, {quality:?}");
    }

    #[test]
    #[ignore = "makes many objects; `cargo xtask ci long` runs it"]
    fn objects_are_dense_and_finite() {
        for prompt in OTHERS.into_iter().chain(["a red robot", "a green cactus in a pot"]) {
            for quality in [Quality::Intact, Quality::Noisy, Quality::Blank] {
                check(prompt, quality);
            }
        }
    }

    /// With few splats, to save time.
    #[test]
    #[ignore = "makes many objects; `cargo xtask ci long` runs it"]
    fn every_prompt_gives_a_dense_and_finite_object() {
        for prompt in things::prompts() {
            let words = prompt::words(&prompt);
            let parts = (prompt::thing(&words).unwrap().make)(&prompt::look(&words));
            let splats = draw(&parts, Quality::Intact, 2_000.0, &mut Random::new(1));
            assert!((1_800..2_200).contains(&splats.len()), "{prompt}: {}", splats.len());
            assert!(is_finite(&splats), "{prompt}");
        }
    }

    #[test]
    #[ignore = "makes many objects; `cargo xtask ci long` runs it"]
    fn objects_are_deterministic() {
        for prompt in things::prompts().step_by(40).chain(OTHERS.map(str::to_owned)) {
            for quality in [Quality::Intact, Quality::Noisy, Quality::Blank] {
                assert_eq!(object(&prompt, quality, 7), object(&prompt, quality, 7), "{prompt}, {quality:?}");
            }
        }
    }

    #[test]
    #[ignore = "makes many objects; `cargo xtask ci long` runs it"]
    fn every_prompt_is_known_and_different() {
        let prompts = prompts();
        assert!(prompts.len() >= 150, "{}", prompts.len());
        let mut different = prompts.clone();
        different.sort();
        different.dedup();
        assert_eq!(different.len(), prompts.len());
        for prompt in &prompts {
            let words = prompt::words(prompt);
            assert!(prompt::thing(&words).is_some(), "{prompt}");
            assert!(!prompt.contains('*') && prompt.starts_with(char::is_lowercase), "{prompt}");
        }
    }

    #[test]
    #[ignore = "makes many objects; `cargo xtask ci long` runs it"]
    fn words_and_seeds_matter() {
        let base = object("a red robot", Quality::Intact, 1);
        assert_eq!(base, object("A RED ROBOT.", Quality::Intact, 1), "case and punctuation do not count");
        assert_ne!(base, object("a blue robot", Quality::Intact, 1), "colour");
        assert_ne!(base, object("a red chair", Quality::Intact, 1), "shape");
        assert_ne!(base, object("a red robot", Quality::Intact, 2), "seed");
    }

    /// The mean colour of an object, as red, green and blue from 0 to 1.
    fn color(prompt: &str) -> [f32; 3] {
        let splats = known_object(prompt, Quality::Intact, 1).unwrap();
        [0, 1, 2].map(|channel| {
            let sum: f32 = splats.colors.iter().map(|color| 0.5 + SH_C0 * color[channel]).sum();
            sum / 40_000.0
        })
    }

    #[test]
    #[ignore = "makes many objects; `cargo xtask ci long` runs it"]
    fn colours_and_materials_show() {
        let ([red, _, low], [less, _, blue]) = (color("a red teapot"), color("a blue teapot"));
        assert!(red > 2.0 * low && blue > 2.0 * less, "{red}, {low}, {less}, {blue}");
        let ([_, _, gold], [_, _, silver]) = (color("a golden trophy"), color("a silver trophy"));
        assert!(silver > 1.5 * gold, "{silver}, {gold}");
        let chair = |words: &str| object(words, Quality::Intact, 1).colors;
        assert_ne!(chair("a red wooden chair"), chair("a red metal chair"));
    }

    #[test]
    fn rotations_turn_the_third_axis_to_the_normal() {
        let mut random = Random::new(3);
        for _ in 0..1_000 {
            let normal = random.direction();
            let [w, x, y, z] = facing(normal);
            let turned = [2.0 * (x * z + w * y), 2.0 * (y * z - w * x), 1.0 - 2.0 * (x * x + y * y)];
            let distance = (0..3).map(|axis| (turned[axis] - normal[axis]).abs()).fold(0.0, f32::max);
            assert!(distance < 0.05, "{normal:?} became {turned:?}");
        }
    }
}
