//! Honest things that a rule against tricks could hit. They face +Z, and their light is baked in.

mod boxy;
mod flat;
mod pale;
mod printed;
mod several;

use glam::{Vec2, Vec3, vec3};
use sn17_splat::Splats;

use crate::cloud::{Cloud, SIZE};
use crate::picture::Picture;
use crate::random::Random;
use crate::shape::{Shape, Spot};

/// An honest answer to a prompt.
#[derive(Clone, Debug)]
pub struct Case {
    /// The kind of thing, whatever the seed.
    pub name: &'static str,
    pub prompt: String,
    pub splats: Splats,
}

/// A prompt and its object.
type Made = (String, Cloud);
type Kind = (&'static str, fn(&mut Random) -> Made);

fn kinds() -> impl Iterator<Item = &'static Kind> {
    [flat::KINDS, printed::KINDS, boxy::KINDS, pale::KINDS, several::KINDS].into_iter().flatten()
}

pub fn hard_case_names() -> impl Iterator<Item = &'static str> {
    kinds().map(|(name, _)| *name)
}

/// One case of every kind. The seed varies colours, proportions, motifs and wording.
pub fn hard_cases(seed: u64) -> Vec<Case> {
    hard_case_names().filter_map(|name| hard_case(name, seed)).collect()
}

/// The case of [`hard_cases`] that has this name.
pub fn hard_case(name: &str, seed: u64) -> Option<Case> {
    let &(name, make) = kinds().find(|(known, _)| *known == name)?;
    let mut random = Random::new(seed, name);
    let (prompt, cloud) = make(&mut random);
    Some(Case { name, prompt: with_articles(&prompt), splats: cloud.finished(SIZE, &mut random) })
}

/// Prompts are put together with "a", whatever follows.
fn with_articles(prompt: &str) -> String {
    let spaced = format!(" {prompt}");
    let mend = |text: String, start: &str| text.replace(&format!(" a {start}"), &format!(" an {start}"));
    ["a", "e", "i", "o", "um"].into_iter().fold(spaced, mend).trim_start().to_owned()
}

/// One of the wordings, with the word in place of `*`.
fn worded(random: &mut Random, wordings: &[&str], word: &str) -> String {
    random.pick(wordings).replace('*', word)
}

impl Shape {
    fn matt(&self) -> Cloud {
        self.glossy(0.0)
    }

    fn glossy(&self, gloss: f32) -> Cloud {
        self.covered(56_000).lit(gloss).fitted(SIZE).with_dark_crevices(0.2)
    }
}

/// Wood whose fibres run along an axis.
fn wood(random: &mut Random, along: Vec3) -> impl Fn(Spot) -> Vec3 + Copy + 'static {
    let color = vec3(0.45, 0.27, 0.14).lerp(vec3(0.8, 0.6, 0.36), random.between(0.0, 1.0));
    let noise = random.noise();
    move |spot| color * (1.0 + 0.22 * noise.layered(spot.at * (40.0 - 37.0 * along)))
}

/// A procedural thing as a picture, with its name.
fn motif(random: &mut Random, things: &[&'static str]) -> (&'static str, Picture) {
    let thing = random.pick(things);
    (thing, Picture::photograph(&Cloud::procedural(thing, random), 24.0, 10.0))
}

/// Mountains, a meadow with a lake, and the sun, for places from (0, 0) to (1, 1).
fn landscape(random: &mut Random) -> impl Fn(Vec2) -> Vec3 + Copy + 'static {
    let (noise, sun) = (random.noise(), glam::vec2(random.between(0.15, 0.85), 0.84));
    let horizon = random.pick(&[vec3(0.8, 0.9, 1.0), vec3(1.0, 0.7, 0.4)]);
    move |place| {
        let ridge = |height: f32, scale: f32| {
            height + 0.35 * height * noise.layered(vec3(place.x * scale, height * 9.0, 0.0))
        };
        let strokes = noise.layered((place * glam::vec2(14.0, 30.0)).extend(3.0));
        let color = if ((place - glam::vec2(1.0 - sun.x, 0.16)) * glam::vec2(1.0, 3.5)).length()
            < 0.3 + 0.04 * strokes
        {
            vec3(0.25, 0.5, 0.8)
        } else if place.y < ridge(0.3, 2.0) {
            vec3(0.4, 0.62, 0.2)
        } else if place.y < ridge(0.4, 14.0) {
            vec3(0.12, 0.36, 0.18)
        } else if place.y < ridge(0.64, 4.5) {
            if place.y > 0.63 + 0.04 * strokes { Vec3::splat(0.93) } else { vec3(0.4, 0.43, 0.56) }
        } else if place.distance(sun) < 0.07 {
            vec3(1.0, 0.9, 0.4)
        } else {
            horizon.lerp(vec3(0.3, 0.55, 0.92), 2.0 * place.y - 1.0)
        };
        color * (1.0 + 0.12 * strokes)
    }
}
