//! Colours as red, green and blue from 0 to 1, and the words for them.

use glam::{Vec3, vec3};

use crate::random::Random;

pub(crate) const RED: Vec3 = vec3(0.85, 0.1, 0.1);
pub(crate) const ORANGE: Vec3 = vec3(0.96, 0.5, 0.08);
pub(crate) const YELLOW: Vec3 = vec3(0.98, 0.84, 0.12);
pub(crate) const GREEN: Vec3 = vec3(0.15, 0.6, 0.2);
pub(crate) const BLUE: Vec3 = vec3(0.12, 0.32, 0.85);
pub(crate) const PURPLE: Vec3 = vec3(0.52, 0.18, 0.72);
pub(crate) const PINK: Vec3 = vec3(0.97, 0.5, 0.7);
pub(crate) const BROWN: Vec3 = vec3(0.48, 0.29, 0.14);
pub(crate) const GOLD: Vec3 = vec3(0.92, 0.72, 0.22);
pub(crate) const SILVER: Vec3 = vec3(0.76, 0.77, 0.8);
pub(crate) const WHITE: Vec3 = Vec3::splat(0.97);
pub(crate) const BLACK: Vec3 = Vec3::splat(0.08);

/// The colours that nobody takes for each other.
pub(crate) const STRONG: [(&str, Vec3); 6] = [
    ("red", RED),
    ("orange", ORANGE),
    ("yellow", YELLOW),
    ("green", GREEN),
    ("blue", BLUE),
    ("purple", PURPLE),
];
const OTHERS: [(&str, Vec3); 11] = [
    ("pink", PINK),
    ("violet", PURPLE),
    ("turquoise", vec3(0.15, 0.78, 0.75)),
    ("brown", BROWN),
    ("golden", GOLD),
    ("gold", GOLD),
    ("silver", SILVER),
    ("gray", Vec3::splat(0.5)),
    ("grey", Vec3::splat(0.5)),
    ("white", WHITE),
    ("black", BLACK),
];

/// The English words for colours in a prompt, in its order. The fruit in "an orange" is none.
pub fn color_words(prompt: &str) -> Vec<&'static str> {
    named(prompt).into_iter().map(|(word, _)| word).collect()
}

pub(crate) fn named(prompt: &str) -> Vec<(&'static str, Vec3)> {
    let prompt = prompt.to_lowercase();
    let mut words: Vec<&str> =
        prompt.split(|letter: char| !letter.is_alphabetic()).filter(|word| !word.is_empty()).collect();
    words.pop_if(|last| *last == "orange");
    let known = |word: &str| STRONG.into_iter().chain(OTHERS).find(|(name, _)| *name == word);
    words.into_iter().filter_map(known).collect()
}

pub(crate) fn brightness(color: Vec3) -> f32 {
    color.dot(vec3(0.3, 0.59, 0.11))
}

pub(crate) fn any(random: &mut Random) -> Vec3 {
    let hue = random.between(0.0, 360.0);
    Hsv { hue, saturation: random.between(0.4, 0.95), value: random.between(0.45, 0.95) }.rgb()
}

/// A colour for letters that can be read on this ground: white, black or a strong one.
pub(crate) fn legible_on(ground: Vec3, random: &mut Random) -> Vec3 {
    let contrast = |ink: &Vec3| (brightness(*ink) - brightness(ground)).abs();
    let strong = random.pick(&STRONG).1;
    if random.chance(0.5) && contrast(&strong) > 0.35 {
        strong
    } else if brightness(ground) > 0.5 {
        BLACK
    } else {
        Vec3::ONE
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Hsv {
    /// In degrees.
    pub(crate) hue: f32,
    pub(crate) saturation: f32,
    pub(crate) value: f32,
}

impl Hsv {
    pub(crate) fn of(color: Vec3) -> Self {
        let color = color.clamp(Vec3::ZERO, Vec3::ONE);
        let (value, first) = (color.max_element(), color.max_position());
        let chroma = (value - color.min_element()).max(1e-6);
        let hue = 120.0 * first as f32 + 60.0 * (color[(first + 1) % 3] - color[(first + 2) % 3]) / chroma;
        Self { hue, saturation: chroma / value.max(1e-3), value }
    }

    pub(crate) fn rgb(self) -> Vec3 {
        let channel = |hue: f32| {
            let lack = (self.degrees_from(hue) / 60.0 - 1.0).clamp(0.0, 1.0);
            self.value * (1.0 - self.saturation * lack)
        };
        vec3(channel(0.0), channel(120.0), channel(240.0))
    }

    pub(crate) fn degrees_from(self, hue: f32) -> f32 {
        ((self.hue - hue + 180.0).rem_euclid(360.0) - 180.0).abs()
    }

    pub(crate) fn is_gray(self) -> bool {
        self.saturation < 0.25 || self.value < 0.13
    }
}
