//! Pictures as people send them, in which the subject's place is known.

use glam::{Vec2, Vec3, Vec4, vec2, vec3};
use sn17_splat::Splats;

use crate::cloud::Cloud;
use crate::color::{self, BLACK, BLUE, BROWN, GREEN, RED};
use crate::picture::Picture;
use crate::random::Random;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Staging {
    /// Before one colour.
    Wall,
    /// Before a photograph, or else on a lawn.
    Scene,
    /// A sixth to a third of the picture's height.
    Small,
    WarmLight,
    Table,
    /// Lines in pencil or ink.
    Sketch,
}

#[derive(Clone, Debug)]
pub struct Staged {
    pub width: usize,
    pub height: usize,
    pub rgb: Vec<u8>,
    /// For each pixel, how much of it is the subject, 0 to 255.
    pub mask: Vec<u8>,
}

/// A colour for each place, as [`Picture::at`] takes them.
type Paint<'a> = Box<dyn Fn(Vec2) -> Vec3 + 'a>;

/// A cut-out picture of an object, from somewhere near its front.
pub fn snapshot(splats: &Splats, seed: u64) -> Picture {
    let mut random = Random::new(seed, "snapshot");
    Picture::photograph(&Cloud::of(splats), random.around(55.0), random.between(3.0, 28.0))
}

impl Staging {
    pub const ALL: [Self; 6] =
        [Self::Wall, Self::Scene, Self::Small, Self::WarmLight, Self::Table, Self::Sketch];

    pub const fn name(self) -> &'static str {
        ["coloured wall", "scene", "small subject", "warm light", "table", "sketch"][self as usize]
    }

    pub fn of(self, subject: &Picture, backgrounds: &[Picture], seed: u64) -> Staged {
        let random = &mut Random::new(seed, self.name());
        let frame =
            random.pick(&[vec2(512.0, 384.0), vec2(448.0, 448.0), vec2(384.0, 512.0), vec2(640.0, 360.0)]);
        let share = match self {
            Self::Small => random.between(0.16, 0.33),
            Self::Sketch | Self::Wall => random.between(0.55, 0.98),
            Self::Scene | Self::WarmLight | Self::Table => random.between(0.4, 0.9),
        };
        let size = subject.size_within(Vec2::splat(frame.min_element() * share)) / frame;
        let corner = (1.0 - size) * (0.5 + random.offset(0.3).truncate());
        let setting = match self {
            Self::Small | Self::WarmLight => random.pick(&[Self::Wall, Self::Scene, Self::Table]),
            Self::Wall | Self::Scene | Self::Table | Self::Sketch => self,
        };
        let behind = match setting {
            Self::Scene => scene(backgrounds, random),
            Self::Table => table(corner.y + size.y * random.between(0.25, 1.1), backgrounds, random),
            Self::Wall | Self::Small | Self::WarmLight | Self::Sketch => wall(random),
        };
        let warmth = if self == Self::WarmLight { random.between(0.6, 1.0) } else { random.around(0.1) };
        let light = (1.0 + warmth * vec3(0.08, -0.17, -0.48)) * random.between(0.85, 1.05);
        let (shadow, grain) = (random.between(0.0, 0.5), random.noise());
        let lines = (self == Self::Sketch).then(|| sketch(subject, size * frame, random));
        let picture = Picture::drawn(frame.x as usize, frame.y as usize, |place| {
            let within = (place - corner) / size;
            let around = [Vec2::X, Vec2::Y, Vec2::NEG_X, Vec2::NEG_Y];
            let pixel =
                around.map(|way| subject.at(within + 0.35 * way / (size * frame))).iter().sum::<Vec4>() / 4.0;
            if let Some(lines) = &lines {
                return lines(within).extend(pixel.w);
            }
            let shade = 1.0
                - shadow * (1.0 - ((within - vec2(0.55, 0.04)) / vec2(0.7, 0.14)).length()).clamp(0.0, 1.0);
            let color = (pixel.truncate() + behind(place) * shade * (1.0 - pixel.w)) * light;
            (color + 0.02 * grain.at((place * frame).extend(0.0))).extend(pixel.w)
        });
        Staged::of(&picture)
    }
}

impl Staged {
    /// A square picture like a rendered view: the subject on white, upright or turned by half a circle.
    pub fn on_white(subject: &Picture, side: usize, is_upside_down: bool) -> Self {
        let size = subject.size_within(Vec2::splat(0.72)) * if is_upside_down { -1.0 } else { 1.0 };
        Self::of(&Picture::drawn(side, side, |place| {
            let within = (place - 0.5) / size + 0.5;
            subject.over(within, Vec3::ONE).extend(subject.at(within).w)
        }))
    }

    fn of(Picture { width, height, pixels }: &Picture) -> Self {
        let byte = |value: f32| (255.0 * value + 0.5) as u8;
        let rgb = pixels.iter().flat_map(|pixel| pixel.truncate().to_array().map(byte)).collect();
        Self { width: *width, height: *height, rgb, mask: pixels.iter().map(|pixel| byte(pixel.w)).collect() }
    }
}

fn wall<'a>(random: &mut Random) -> Paint<'a> {
    let color = if random.chance(0.25) { Vec3::splat(random.between(0.1, 1.0)) } else { color::any(random) };
    let slope = random.offset(0.25).truncate();
    Box::new(move |place| color * (1.0 + slope.dot(place - 0.5)))
}

fn scene<'a>(backgrounds: &'a [Picture], random: &mut Random) -> Paint<'a> {
    if backgrounds.is_empty() {
        let blades = random.noise();
        return Box::new(move |place| {
            GREEN * (0.9 + 0.6 * blades.layered((place * vec2(130.0, 40.0)).extend(0.0)))
        });
    }
    let (photo, zoom) = (&backgrounds[random.count(0, backgrounds.len() - 1)], random.between(0.5, 1.0));
    let corner = (1.0 - zoom) * (0.5 + random.offset(0.5).truncate());
    Box::new(move |place| photo.over(corner + zoom * place, Vec3::ONE))
}

/// Of wood or with a chequered cloth, up to the height `edge`.
fn table<'a>(edge: f32, backgrounds: &'a [Picture], random: &mut Random) -> Paint<'a> {
    let behind = if random.chance(0.5) { wall(random) } else { scene(backgrounds, random) };
    let (wood, veins) = (BROWN * random.between(0.6, 1.7), random.noise());
    let cloth = random.chance(0.25).then(|| color::any(random));
    Box::new(move |place| {
        let on_top = vec2(place.x - 0.5, 1.0) / (edge + 0.6 - place.y);
        match cloth {
            _ if place.y > edge => behind(place),
            Some(color) => Vec3::ONE.lerp(color, (on_top * 7.0).fract_gl().round().element_sum() / 2.0),
            None => wood * (1.0 + 0.35 * veins.layered((on_top * vec2(3.0, 45.0)).extend(0.0))),
        }
    })
}

/// Shaky lines along the edges of a subject that is `size` pixels large, and sometimes hatching where it is dark.
fn sketch<'a>(subject: &'a Picture, size: Vec2, random: &mut Random) -> Paint<'a> {
    let ink = random.pick(&[BLACK, BLACK, Vec3::splat(0.3), Vec3::splat(0.3), 0.8 * BLUE, 0.8 * BLUE, RED]);
    let paper = random.pick(&[Vec3::ONE, Vec3::ONE, vec3(0.96, 0.93, 0.84), Vec3::splat(0.88)]);
    let (pen, faintest) = (random.between(0.7, 1.5) / size, random.between(0.03, 0.07));
    let (hand, shake, hatching) =
        (random.noise(), random.between(0.0, 3.0) / size, random.pick(&[0.0, 0.0, 0.4]));
    Box::new(move |place| {
        let place = place + shake * Vec2::from([0.0, 9.0].map(|layer| hand.at((place * 9.0).extend(layer))));
        let tone = |place| subject.at(place).max(Vec4::ZERO).map(f32::sqrt);
        let edge = Vec2::from(
            Vec2::AXES.map(|way| (tone(place + way * pen) - tone(place - way * pen)).length() / 2.0),
        );
        let dark = 1.0 - color::brightness(subject.over(place, Vec3::ONE));
        let hatch = hatching * dark * (place * size).element_sum().sin().max(0.0);
        paper.lerp(ink, (edge.length() / faintest - 0.6).clamp(hatch.clamp(0.0, 1.0), 1.0))
    })
}
