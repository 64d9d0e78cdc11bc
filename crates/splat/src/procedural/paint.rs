//! Colours, textures and materials.

use std::f32::consts::TAU;

use super::vector::between;

pub(super) type Color = [f32; 3];

#[derive(Clone, Copy, Debug)]
pub(super) struct Paint {
    pub(super) color: Color,
    texture: Texture,
    /// Strength of the highlight, 0 to 1.
    pub(super) gloss: f32,
    /// Whether the surface mirrors its surroundings, as polished metal does.
    pub(super) is_metal: bool,
    pub(super) opacity: f32,
}

/// How a colour varies over a part, in the part's own coordinates.
#[derive(Clone, Copy, Debug)]
enum Texture {
    Plain,
    /// Irregular patches of this strength, this many per unit of length.
    Mottled(f32, f32),
    /// Wood, whose fibres run along this axis.
    Grain(usize),
    /// Horizontal bands of a second colour, this many per unit of length.
    Bands(Color, f32),
    /// Upright stripes of a second colour, this many around the Y axis.
    Stripes(Color, f32),
    /// Dots of a second colour, this many per unit of length, and the share of the places that have one.
    Dots(Color, f32, f32),
    /// Rows of bricks with joints of a second colour, this many rows per unit of length.
    Bricks(Color, f32),
    /// From the colour at one height to a second colour at another.
    Fade(Color, f32, f32),
    /// Veins of a second colour.
    Veins(Color),
}

/// Opacity of surfaces: high, but not so high that edges alias.
const OPAQUE: f32 = 0.99;

/// A colour, slightly uneven like any real surface.
pub(super) const fn matt(color: Color) -> Paint {
    Paint { color, texture: Texture::Mottled(0.05, 14.0), gloss: 0.06, is_metal: false, opacity: OPAQUE }
}

/// A colour with a highlight.
pub(super) const fn shiny(color: Color) -> Paint {
    Paint { color, texture: Texture::Plain, gloss: 0.55, is_metal: false, opacity: OPAQUE }
}

pub(super) const fn metal(color: Color) -> Paint {
    Paint { color, texture: Texture::Plain, gloss: 0.5, is_metal: true, opacity: OPAQUE }
}

pub(super) const fn wood(color: Color) -> Paint {
    Paint { color, texture: Texture::Grain(1), gloss: 0.08, is_metal: false, opacity: OPAQUE }
}

pub(super) const fn glass(color: Color) -> Paint {
    Paint { color, texture: Texture::Plain, gloss: 0.9, is_metal: false, opacity: 0.55 }
}

impl Paint {
    pub(super) const fn gloss(mut self, gloss: f32) -> Self {
        self.gloss = gloss;
        self
    }

    /// The same paint in another colour.
    pub(super) const fn colored(mut self, color: Color) -> Self {
        self.color = color;
        self
    }

    /// The same paint, darker (below 1) or lighter (above 1).
    pub(super) fn shade(mut self, factor: f32) -> Self {
        self.color = self.color.map(|channel| (channel * factor).min(1.0));
        self
    }

    /// The first of two colours, unless it hardly differs from this paint.
    pub(super) fn contrast(&self, first: Color, second: Color) -> Color {
        let apart: f32 = self.color.iter().zip(first).map(|(own, other)| (own - other).abs()).sum();
        if apart > 0.5 { first } else { second }
    }

    pub(super) const fn mottled(self, strength: f32, per_unit: f32) -> Self {
        self.textured(Texture::Mottled(strength, per_unit))
    }

    pub(super) const fn bands(self, second: Color, per_unit: f32) -> Self {
        self.textured(Texture::Bands(second, per_unit))
    }

    pub(super) const fn stripes(self, second: Color, count: f32) -> Self {
        self.textured(Texture::Stripes(second, count))
    }

    pub(super) const fn dots(self, second: Color, per_unit: f32, share: f32) -> Self {
        self.textured(Texture::Dots(second, per_unit, share))
    }

    pub(super) const fn bricks(self, joints: Color, per_unit: f32) -> Self {
        self.textured(Texture::Bricks(joints, per_unit))
    }

    pub(super) const fn fade(self, second: Color, from: f32, to: f32) -> Self {
        self.textured(Texture::Fade(second, from, to))
    }

    pub(super) const fn veins(self, second: Color) -> Self {
        self.textured(Texture::Veins(second))
    }

    const fn textured(mut self, texture: Texture) -> Self {
        self.texture = texture;
        self
    }

    /// Wood with its fibres along the longest edge of a box.
    pub(super) fn grain_along(mut self, [x, y, z]: [f32; 3]) -> Self {
        if matches!(self.texture, Texture::Grain(_)) {
            let axis = if x > y && x > z {
                0
            } else if z > y {
                2
            } else {
                1
            };
            self.texture = Texture::Grain(axis);
        }
        self
    }

    /// The own colour in the first half of each period, and a second one in the other half.
    fn or_second(&self, second: Color, phase: f32, per_unit: f32) -> Color {
        let shifted = phase + 0.25;
        let from_middle = (shifted - shifted.floor() - 0.5).abs();
        between(second, self.color, soft((0.25 - from_middle) / per_unit))
    }

    /// The colour at a point in the part's own coordinates.
    pub(super) fn at(&self, point: [f32; 3]) -> Color {
        let [x, y, z] = point;
        let lit = |factor: f32| self.color.map(|channel| channel * factor);
        match self.texture {
            Texture::Plain => self.color,
            Texture::Mottled(strength, per_unit) => {
                let noise = noise(point, per_unit) + 0.5 * noise(point, 2.3 * per_unit);
                lit(1.0 + strength * (noise - 0.75) * 1.8)
            }
            Texture::Grain(axis) => {
                let [along, side, depth] = [0, 1, 2].map(|other| point[(axis + other) % 3]);
                // Year rings around an axis beside the part, drawn out along the fibres.
                let (side, depth) = (side + 0.31, depth + 0.17);
                let wave = noise([3.0 * along, 9.0 * side, 9.0 * depth], 1.0);
                let rings = (side * side + depth * depth).sqrt() * 26.0 + 1.6 * wave;
                let ring = rings - rings.floor();
                let fibres = noise([5.0 * along, 90.0 * side, 90.0 * depth], 1.0);
                lit(1.12 - 0.34 * ring * ring - 0.16 * fibres)
            }
            Texture::Bands(second, per_unit) => self.or_second(second, y * per_unit, per_unit),
            Texture::Stripes(second, count) => {
                let around = TAU * (x * x + z * z).sqrt().max(1e-3);
                self.or_second(second, libm::atan2f(x, z) / TAU * count + 0.25, count / around)
            }
            Texture::Dots(second, per_unit, share) => {
                if is_dot(point.map(|value| value * per_unit), share) {
                    second
                } else {
                    self.color
                }
            }
            Texture::Bricks(joints, per_unit) => {
                let row = (y * per_unit).floor();
                let along = (x + z) * per_unit * 0.5 + 0.5 * (row - 2.0 * (row / 2.0).floor());
                let (up, side) = (y * per_unit - row, along - along.floor());
                let shade = 0.85 + 0.3 * random([along.floor(), row, 0.0]);
                if up < 0.14 || side < 0.07 { joints } else { lit(shade) }
            }
            Texture::Fade(second, from, to) => {
                let share = ((y - from) / (to - from)).clamp(0.0, 1.0);
                let uneven = 1.0 + 0.04 * (noise(point, 20.0) - 0.5);
                between(self.color, second, share).map(|channel| channel * uneven)
            }
            Texture::Veins(second) => {
                let bent = noise(point, 5.0) + 0.5 * noise(point, 11.0);
                let vein = (bent - 0.75).abs() * 9.0;
                between(second, self.color, vein.min(1.0))
            }
        }
    }
}

/// A number from 0 to 1 for a distance from an edge between colours, below and above 0. Splats have no sharp edges, so
/// colours change over the width of one.
fn soft(distance: f32) -> f32 {
    const WIDTH: f32 = 0.009;
    (distance / WIDTH + 0.5).clamp(0.0, 1.0)
}

/// Smooth noise from 0 to 1.
fn noise(point: [f32; 3], per_unit: f32) -> f32 {
    let point = point.map(|value| value * per_unit + 100.0);
    let corner = point.map(f32::floor);
    let share = [0, 1, 2].map(|axis| {
        let share = point[axis] - corner[axis];
        share * share * (3.0 - 2.0 * share)
    });
    let at = |x: f32, y: f32, z: f32| random([corner[0] + x, corner[1] + y, corner[2] + z]);
    let line = |y: f32, z: f32| at(0.0, y, z) + share[0] * (at(1.0, y, z) - at(0.0, y, z));
    let face = |z: f32| line(0.0, z) + share[1] * (line(1.0, z) - line(0.0, z));
    face(0.0) + share[2] * (face(1.0) - face(0.0))
}

/// Whether a point lies within a dot. There is one dot in the middle of a share of the cells of edge 1.
fn is_dot(point: [f32; 3], share: f32) -> bool {
    let cell = point.map(f32::floor);
    let apart = [0, 1, 2].map(|axis| {
        let shift = 0.3 * (random([cell[axis], cell[(axis + 1) % 3], cell[(axis + 2) % 3] + 7.0]) - 0.5);
        point[axis] - cell[axis] - 0.5 - shift
    });
    random(cell) < share && apart.iter().map(|part| part * part).sum::<f32>() < 0.1
}

/// A number from 0 to 1 that depends on three whole numbers.
fn random(cell: [f32; 3]) -> f32 {
    let mut mixed = 0x9e37_79b9_u32;
    for value in cell {
        #[expect(clippy::cast_possible_truncation, reason = "whole numbers of some thousand at most")]
        let value = value as i32;
        mixed = (mixed ^ value.cast_unsigned()).wrapping_mul(0x85eb_ca6b);
        mixed ^= mixed >> 13;
    }
    mixed = mixed.wrapping_mul(0xc2b2_ae35);
    f32::from(u16::try_from(mixed >> 16).unwrap_or(0)) / 65_535.0
}

/// What a word says about a surface.
#[derive(Clone, Copy, Debug)]
pub(super) enum Word {
    Color(Color),
    /// A material, which keeps its own colour if the prompt names none.
    Material(Paint),
}

/// What a word in lower case says about a surface, if anything.
pub(super) fn word(word: &str) -> Option<Word> {
    let is_named = |names: &str| names.split(' ').any(|name| name == word);
    let color = COLORS.iter().find(|(names, _)| is_named(names)).map(|(_, color)| Word::Color(*color));
    color.or_else(|| {
        MATERIALS.iter().find(|(names, _)| is_named(names)).map(|(_, paint)| Word::Material(*paint))
    })
}

const COLORS: &[(&str, Color)] = &[
    ("red scarlet", RED),
    ("crimson maroon", [0.6, 0.05, 0.13]),
    ("orange", ORANGE),
    ("yellow", YELLOW),
    ("green", GREEN),
    ("lime", [0.55, 0.85, 0.2]),
    ("olive", [0.45, 0.47, 0.16]),
    ("teal", [0.05, 0.5, 0.5]),
    ("cyan", [0.15, 0.75, 0.85]),
    ("turquoise mint", [0.25, 0.8, 0.74]),
    ("blue", BLUE),
    ("navy", [0.08, 0.13, 0.4]),
    ("purple violet", [0.5, 0.2, 0.72]),
    ("magenta", [0.85, 0.12, 0.6]),
    ("pink", PINK),
    ("brown", BROWN),
    ("beige tan", [0.87, 0.77, 0.6]),
    ("cream ivory", CREAM),
    ("white", WHITE),
    ("black", DARK),
    ("gray grey", [0.52, 0.53, 0.55]),
];

const MATERIALS: &[(&str, Paint)] = &[
    ("wooden wood timber oaken", WOOD),
    ("golden gold brass brazen", GOLD),
    ("silver chrome steel", SILVER),
    ("metal metallic iron", IRON),
    ("copper", metal([0.86, 0.5, 0.33])),
    ("bronze", metal([0.68, 0.47, 0.25])),
    ("glass crystal", glass([0.62, 0.83, 0.9])),
    ("stone granite concrete rock", STONE),
    ("marble", matt([0.94, 0.93, 0.91]).veins([0.6, 0.61, 0.65]).gloss(0.4)),
    ("brick", matt([0.7, 0.3, 0.22]).bricks([0.8, 0.76, 0.7], 18.0)),
    ("clay terracotta", matt([0.78, 0.42, 0.27]).mottled(0.15, 16.0)),
    ("ceramic porcelain", shiny([0.95, 0.95, 0.96])),
    ("plastic", shiny(YELLOW)),
    ("leather", matt([0.45, 0.25, 0.13]).mottled(0.2, 40.0).gloss(0.25)),
    ("rubber", matt([0.2, 0.2, 0.21])),
];

pub(super) const RED: Color = [0.86, 0.1, 0.09];
pub(super) const ORANGE: Color = [0.97, 0.5, 0.08];
pub(super) const YELLOW: Color = [0.99, 0.82, 0.12];
pub(super) const GREEN: Color = [0.16, 0.6, 0.2];
pub(super) const BLUE: Color = [0.12, 0.34, 0.85];
pub(super) const PINK: Color = [0.97, 0.52, 0.69];
pub(super) const BROWN: Color = [0.45, 0.26, 0.13];
pub(super) const CREAM: Color = [0.97, 0.92, 0.8];
pub(super) const WHITE: Color = [0.96, 0.96, 0.96];
pub(super) const DARK: Color = [0.1, 0.1, 0.12];

pub(super) const WOOD: Paint = wood([0.66, 0.43, 0.23]);
pub(super) const GOLD: Paint = metal([0.98, 0.75, 0.24]);
pub(super) const SILVER: Paint = metal([0.82, 0.84, 0.88]);
pub(super) const IRON: Paint = metal([0.5, 0.52, 0.56]);
pub(super) const STONE: Paint = matt([0.6, 0.59, 0.57]).mottled(0.35, 22.0);
pub(super) const WINDOW: Paint = shiny([0.42, 0.66, 0.84]);
pub(super) const GLOW: Paint = matt([1.0, 0.9, 0.55]);
pub(super) const BLACK: Paint = matt(DARK);
pub(super) const LEAVES: Paint = matt([0.2, 0.55, 0.16]).mottled(0.5, 26.0);
