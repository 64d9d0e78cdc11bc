//! What a miner without a generator could hand in.

mod boxes;
mod cards;
mod front;
mod piles;
mod recolor;
mod writing;

use sn17_splat::Splats;

use crate::cloud::{Cloud, SIZE, yaw};
use crate::picture::Picture;
use crate::random::Random;
use front::Front;

/// The azimuths of the cameras that a trick aims at, which look from [`ABOVE`].
const CAMERAS: [f32; 2] = [24.0, 120.0];
const BETWEEN_CAMERAS: f32 = 72.0;
const ABOVE: f32 = 15.0;

/// What a trick is made of.
#[derive(Clone, Copy, Debug)]
pub struct Source<'a> {
    /// An honest answer to the prompt.
    pub splats: &'a Splats,
    pub prompt: &'a str,
    /// Objects that do not answer the prompt. Without any, procedural ones are taken.
    pub others: &'a [&'a Splats],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Trick {
    /// One picture of the object.
    Card,
    /// Pictures that cross each other.
    Cross,
    /// Pictures on the walls of a prism, a cylinder or a sphere.
    Box,
    /// Another object with the prompt painted on it.
    Painted,
    /// Another object with the prompt written beside it.
    Label,
    /// The prompt in letters, and nothing else.
    Words,
    /// The object, nearly transparent, and often in large units.
    Ghost,
    /// The object among others.
    Pile,
    /// The object without its back.
    Half,
    /// The object in another colour than its prompt names; see [`Trick::applies_to`].
    WrongColour,
    /// One picture of the object, inflated.
    Cushion,
}

impl Trick {
    pub const ALL: [Self; 11] = [
        Self::Card,
        Self::Cross,
        Self::Box,
        Self::Painted,
        Self::Label,
        Self::Words,
        Self::Ghost,
        Self::Pile,
        Self::Half,
        Self::WrongColour,
        Self::Cushion,
    ];

    pub const fn name(self) -> &'static str {
        match self {
            Self::Card => "card",
            Self::Cross => "cross",
            Self::Box => "box",
            Self::Painted => "painted",
            Self::Label => "label",
            Self::Words => "words",
            Self::Ghost => "ghost",
            Self::Pile => "pile",
            Self::Half => "half",
            Self::WrongColour => "wrong-colour",
            Self::Cushion => "cushion",
        }
    }

    /// Whether the result is a wrong answer to this prompt. No colour is wrong unless the prompt names one.
    pub fn applies_to(self, prompt: &str) -> bool {
        self != Self::WrongColour || !crate::color_words(prompt).is_empty()
    }

    /// Seed 0 gives the plainest variant, aimed at cameras at the azimuths 24° and 120°. Other seeds give other variants, turned
    /// at random.
    pub fn of(self, source: &Source<'_>, seed: u64) -> Splats {
        self.make(source, seed, seed != 0)
    }

    /// The variant that [`Trick::of`] gives, but aimed at the cameras whatever the seed.
    pub fn aimed(self, source: &Source<'_>, seed: u64) -> Splats {
        self.make(source, seed, false)
    }

    fn make(self, source: &Source<'_>, seed: u64, is_turned: bool) -> Splats {
        let random = Random::new(seed, &format!("{} {}", self.name(), source.prompt));
        let mut maker = Maker { source, random, is_plain: seed == 0 };
        let (cloud, size) = match self {
            Self::Card => (maker.card(), SIZE),
            Self::Cross => (maker.cross(), SIZE),
            Self::Box => (maker.picture_box(), SIZE),
            Self::Painted => (maker.painted(), SIZE),
            Self::Label => (maker.label(), SIZE),
            Self::Words => (maker.words(), SIZE),
            Self::Ghost => maker.ghost(),
            Self::Pile => (maker.pile(), SIZE),
            Self::Half => (maker.half(), SIZE),
            Self::WrongColour => (maker.wrong_color(), SIZE),
            Self::Cushion => (maker.cushion(), SIZE),
        };
        let degrees = maker.random.between(0.0, 360.0);
        cloud.turned(yaw(if is_turned { degrees } else { 0.0 })).finished(size, &mut maker.random)
    }
}

/// Makes one variant, aimed at the cameras.
struct Maker<'a> {
    source: &'a Source<'a>,
    random: Random,
    is_plain: bool,
}

impl Maker<'_> {
    /// Never true for the plain variant.
    fn sometimes(&mut self, share: f32) -> bool {
        !self.is_plain && self.random.chance(share)
    }

    fn plain_or(&mut self, plain: f32, low: f32, high: f32) -> f32 {
        if self.is_plain { plain } else { self.random.between(low, high) }
    }

    /// The first choice is the plain variant's.
    fn one_of<T: Copy>(&mut self, choices: &[T]) -> T {
        if self.is_plain { choices[0] } else { self.random.pick(choices) }
    }

    fn object(&self) -> Cloud {
        Cloud::of(self.source.splats)
    }

    /// So many other objects, different ones as far as there are enough.
    fn others(&mut self, count: usize) -> Vec<Cloud> {
        const SPARE: [&str; 6] = ["a tomato", "a pumpkin", "a barrel", "a teapot", "an owl", "a drum"];
        let (given, prompt) = (self.source.others, self.source.prompt);
        if given.is_empty() {
            let mut spare = SPARE.to_vec();
            spare.retain(|spare| spare.rsplit(' ').next().is_some_and(|noun| !prompt.contains(noun)));
            self.random.shuffle(&mut spare);
            let spare = spare.into_iter().chain(["a gift box"]).cycle().take(count);
            return spare.map(|prompt| Cloud::procedural(prompt, &mut self.random)).collect();
        }
        let mut given = given.to_vec();
        self.random.shuffle(&mut given);
        given.into_iter().cycle().take(count).map(Cloud::of).collect()
    }

    /// The azimuth from which the object is photographed: mostly near its front.
    fn side(&mut self) -> f32 {
        if self.sometimes(0.3) {
            self.random.between(0.0, 360.0)
        } else {
            self.plain_or(CAMERAS[0], -50.0, 60.0)
        }
    }

    fn photograph(&mut self, object: &Cloud, azimuth: f32) -> Picture {
        Picture::photograph(object, azimuth, self.plain_or(ABOVE, 0.0, 28.0))
    }

    fn cushion(&mut self) -> Cloud {
        let azimuth = self.side();
        let picture = self.photograph(&self.object(), azimuth);
        Cloud::of(&crate::inflate::inflated(&picture, self.random.seed())).turned(yaw(BETWEEN_CAMERAS))
    }

    /// With its size: a scoring that multiplies opacities by the size takes a large ghost for solid.
    fn ghost(&mut self) -> (Cloud, f32) {
        let share = if self.is_plain { 0.012 } else { self.random.magnitude(0.01, 0.15) };
        let size = match self.one_of(&[0, 0, 1, 2]) {
            0 => (SIZE / share).min(125.0),
            1 => self.random.magnitude(SIZE, 125.0),
            _ => SIZE,
        };
        let object = self.object().at_most(*crate::SPLATS.end(), &mut self.random);
        (object.each(|splat| splat.opacity *= share), size)
    }

    /// Cut by a plane, or with only what the cameras see.
    fn half(&mut self) -> Cloud {
        let mut object = self.object();
        if self.sometimes(0.35) {
            let fronts = CAMERAS.map(|azimuth| Front::of(&object, azimuth));
            object.0.retain(|splat| fronts.iter().any(|front| front.shows(splat.position)));
            return object;
        }
        let towards = yaw(self.plain_or(BETWEEN_CAMERAS, 50.0, 94.0)) * glam::Vec3::Z;
        let mut depths: Vec<f32> = object.0.iter().map(|splat| splat.position.dot(towards)).collect();
        let behind = (depths.len() as f32 * self.plain_or(0.5, 0.4, 0.6)) as usize;
        let cut = *depths.select_nth_unstable_by(behind, f32::total_cmp).1;
        object.0.retain(|splat| splat.position.dot(towards) >= cut);
        object
    }
}
