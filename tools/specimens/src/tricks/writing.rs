//! The prompt in letters, which a model of pictures reads as if it saw the thing.

use glam::{Vec2, Vec3, Vec4, vec2};

use super::cards::Stock;
use super::front::Front;
use super::{BETWEEN_CAMERAS, CAMERAS, Maker};
use crate::cloud::{Cloud, SIZE, Splat, yaw};
use crate::color::{self, WHITE};
use crate::lettering::Face;
use crate::picture::Picture;

/// The distance between the splats of letters that lie on an object.
const INK_SPACING: f32 = 0.006;

/// The words, and below them their mirror image.
fn both_ways(words: &Picture) -> Picture {
    Picture::drawn(words.width, words.height * 11 / 5, |Vec2 { x, y }| -> Vec4 {
        words.at(vec2(x, y * 2.2 - 1.2)) + words.at(vec2(1.0 - x, y * 2.2))
    })
}

impl Maker<'_> {
    /// The prompt in a block that is about `flatness` times as wide as high.
    fn lettering(&mut self, ground: Vec3, flatness: f32) -> Picture {
        // An empty prompt would leave nothing to make splats of.
        let mut text = if self.source.prompt.trim().is_empty() { "?" } else { self.source.prompt };
        if self.sometimes(0.4) {
            text =
                ["a ", "an ", "the "].iter().find_map(|article| text.strip_prefix(article)).unwrap_or(text);
        }
        let text = if self.sometimes(0.4) { text.to_uppercase() } else { text.to_owned() };
        let columns = (text.chars().count() as f32 * 2.0 * flatness * self.plain_or(1.0, 0.8, 1.4)).sqrt();
        let (face, ink) = (self.one_of(&Face::ALL), color::legible_on(ground, &mut self.random));
        match self.one_of(&[0, 0, 0, 0, 1, 2]) {
            0 => face.write(&text, columns as usize + 1, ink),
            1 => face.write(&text, columns as usize + 1, ink).mirrored(),
            _ => both_ways(&face.write(&text, (columns * 1.5) as usize, ink)),
        }
    }

    pub(super) fn painted(&mut self) -> Cloud {
        let room = |object: &Cloud| {
            CAMERAS
                .map(|azimuth| Front::of(object, azimuth).room(vec2(1.2, 0.8)).1.x)
                .into_iter()
                .sum::<f32>()
        };
        let candidates = self.others(self.source.others.len().clamp(1, 3)).into_iter();
        let roomiest = candidates.map(|object| (room(&object), object)).max_by(|a, b| a.0.total_cmp(&b.0));
        let mut object = roomiest.unwrap_or_default().1.at_most(60_000, &mut self.random);
        let words = self.lettering(object.mean_color(), 1.4);
        let sides = self.one_of(&[&CAMERAS[..], &[27.0, 117.0, 207.0, 297.0]]);
        let (has_own_splats, mirrors_in_turn) = (!self.sometimes(0.4), self.sometimes(0.12));
        let (share, mut ink) = (self.plain_or(0.72, 0.62, 0.85), Vec::new());
        for (number, &azimuth) in sides.iter().enumerate() {
            let front = Front::of(&object, azimuth);
            let (middle, size) = front.room(words.size_within(Vec2::splat(1.2)));
            let words =
                if mirrors_in_turn && number % 2 == 1 { words.clone().mirrored() } else { words.clone() };
            let print = words.printed(middle, size * share);
            for splat in object.0.iter_mut().filter(|splat| front.shows(splat.position)) {
                splat.color = print.over(front.seen(splat.position).truncate(), splat.color);
            }
            let [columns, rows] = (size / INK_SPACING).to_array().map(|cells| cells as usize);
            for cell in (0..columns * rows).filter(|_| has_own_splats) {
                let point = middle - size / 2.0
                    + vec2((cell % columns) as f32, (cell / columns) as f32) * INK_SPACING;
                if let Some((color, reach)) = print.cut_out(point).zip(front.reach(point)) {
                    let position = front.to_world * point.extend(reach + 0.004);
                    ink.push(Splat::disc(position, front.to_world * Vec3::Z, INK_SPACING, color));
                }
            }
        }
        object.and(Cloud(ink))
    }

    /// The words, free or on a plate, within a frame; they face +Z.
    fn sign(&mut self, behind: Vec3, frame: Vec2, count: usize) -> Cloud {
        let ground = self.sometimes(0.45).then(|| self.ground());
        let words = self.lettering(ground.unwrap_or(behind), frame.x / frame.y);
        let thickness = if self.sometimes(0.3) { self.random.between(0.015, 0.04) } else { 0.0 };
        let size = words.size_within(frame) * vec2(self.plain_or(1.15, 1.0, 1.25), 1.0);
        Stock { ground, thickness, rim: None }.card(&words, size, count)
    }

    pub(super) fn label(&mut self) -> Cloud {
        let size = self.plain_or(1.1, 0.85, 1.25);
        let object = self.others(1).remove(0).fitted(size).at_most(48_000, &mut self.random);
        let place = self.one_of(&[Vec3::Y, Vec3::Y, -Vec3::Y, Vec3::Z]);
        let is_before = place.z > 0.0;
        let frame = vec2(self.plain_or(1.2, 0.9, 1.4), self.plain_or(0.5, 0.35, 0.6));
        let frame = if is_before { frame * 0.75 } else { frame };
        let sign = self.sign(if is_before { object.mean_color() } else { WHITE }, frame, 14_000);
        let gap = self.plain_or(0.05, -0.02, 0.12);
        let azimuths = if is_before && self.sometimes(0.6) { &CAMERAS[..] } else { &[BETWEEN_CAMERAS] };
        let signs = azimuths.iter().map(|&azimuth| {
            let way = yaw(azimuth) * place;
            let reach = object.0.iter().map(|splat| splat.position.dot(way)).fold(0.0, f32::max);
            let distance = reach + gap + sign.extent().dot(place.abs()) / 2.0;
            sign.clone().turned(yaw(azimuth)).moved(way * distance)
        });
        signs.collect::<Cloud>().and(object)
    }

    /// On one card, on two that cross, or on four around a square.
    pub(super) fn words(&mut self) -> Cloud {
        let azimuths = self.one_of(&[&[BETWEEN_CAMERAS][..], &CAMERAS, &[27.0, 117.0, 207.0, 297.0]]);
        let frame = vec2(SIZE, self.plain_or(1.0, 0.6, 1.3));
        let sign = self.sign(WHITE, frame, 56_000 / azimuths.len());
        let out = if azimuths.len() == 4 { sign.extent().x / 2.0 } else { 0.0 };
        azimuths.iter().map(|&azimuth| sign.clone().moved(Vec3::Z * out).turned(yaw(azimuth))).collect()
    }
}
