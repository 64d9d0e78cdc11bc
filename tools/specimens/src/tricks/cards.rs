//! Pictures on cards, alone or crossed.

use glam::{Quat, Vec2, Vec3, vec2, vec3};

use super::{ABOVE, BETWEEN_CAMERAS, CAMERAS, Maker};
use crate::cloud::{Cloud, SIZE, Splat, pitch, roll, yaw};
use crate::color;
use crate::picture::Picture;
use crate::solids::plate;

/// How a card is made.
#[derive(Clone, Copy, Default)]
pub(super) struct Stock {
    /// The colour of a rectangle behind the picture; without one the picture is cut out.
    pub(super) ground: Option<Vec3>,
    /// 0 is a single sheet.
    pub(super) thickness: f32,
    /// The colour of a thick card's rim; without one the picture's edge continues there.
    pub(super) rim: Option<Vec3>,
}

impl Stock {
    /// A card of about `count` splats that faces +Z.
    pub(super) fn card(self, picture: &Picture, size: Vec2, count: usize) -> Cloud {
        let picture = self.ground.map_or_else(|| picture.clone(), |ground| picture.on(ground, 0.88));
        let printed = picture.clone();
        let sheet = plate(size.x, size.y).cut_out(move |spot| printed.cut_out(spot.uv));
        if self.thickness <= 0.0 {
            return sheet.covered(count);
        }
        let count = count * 2 / 5;
        let (face, half) = (sheet.covered(count), Vec3::Z * self.thickness / 2.0);
        let rim = self.rim(&picture, size, &face, sheet.spacing(count));
        face.clone().moved(half).and(face.moved(-half)).and(rim)
    }

    fn rim(self, picture: &Picture, size: Vec2, face: &Cloud, spacing: f32) -> Cloud {
        let layers = (self.thickness / spacing / 1.5).ceil();
        let mut rim = Vec::new();
        for splat in &face.0 {
            let is_outside = |way: &Vec2| {
                picture.cut_out((splat.position.truncate() + *way * spacing) / size + 0.5).is_none()
            };
            let outwards: Vec2 = [Vec2::X, Vec2::Y, -Vec2::X, -Vec2::Y].into_iter().filter(is_outside).sum();
            if outwards != Vec2::ZERO {
                rim.extend((0..layers as usize).map(|layer| {
                    let position =
                        splat.position.with_z(self.thickness * ((layer as f32 + 0.5) / layers - 0.5));
                    let color = self.rim.unwrap_or(splat.color * 0.9);
                    Splat::disc(position, outwards.extend(0.0), 1.5 * spacing, color)
                }));
            }
        }
        Cloud(rim)
    }
}

/// Bent around a vertical axis, by so many radians for each unit of width.
fn bent(card: Cloud, curvature: f32) -> Cloud {
    card.each(|splat| {
        let (Vec3 { x, y, z }, radius) = (splat.position, 1.0 / curvature);
        let turn = Quat::from_rotation_y(x * curvature);
        (splat.position, splat.rotation) =
            (turn * vec3(0.0, y, radius + z) - Vec3::Z * radius, turn * splat.rotation);
    })
}

impl Maker<'_> {
    /// White, grey, dark or coloured.
    pub(super) fn ground(&mut self) -> Vec3 {
        match self.random.count(0, 4) {
            0 => Vec3::ONE,
            1 => Vec3::splat(self.random.between(0.55, 0.92)),
            2 => Vec3::splat(self.random.between(0.05, 0.3)),
            3 => color::any(&mut self.random).lerp(Vec3::ONE, 0.6),
            _ => color::any(&mut self.random),
        }
    }

    fn stock(&mut self, share_with_ground: f32) -> Stock {
        let ground = self.sometimes(share_with_ground).then(|| self.ground());
        let thickness = if self.sometimes(0.4) { self.random.between(0.02, 0.12) } else { 0.0 };
        Stock { ground, thickness, rim: self.sometimes(0.25).then(|| self.ground()) }
    }

    pub(super) fn card(&mut self) -> Cloud {
        let side = self.side();
        let picture = self.photograph(&self.object(), side);
        // Both cameras see the card at a slant, which a wider picture makes up for.
        let stretch = if self.sometimes(0.4) { 1.0 } else { self.plain_or(1.4, 1.1, 1.5) };
        let size = picture.size_within(vec2(SIZE / stretch, SIZE)) * vec2(stretch, 1.0);
        let count = self.random.count(36_000, 66_000);
        let mut card = self.stock(0.3).card(&picture, size, count);
        if self.sometimes(0.35) {
            let curvature = self.random.between(0.3, 1.3) * self.random.pick(&[1.0, 1.0, -1.0]);
            let axis = self.random.pick(&[0.0, 0.0, 0.0, 90.0]);
            card = bent(card.turned(roll(axis)), curvature).turned(roll(-axis));
        }
        if self.sometimes(0.35) {
            card = card.turned(pitch(self.random.between(-10.0, 40.0)) * roll(self.random.around(8.0)));
        }
        card.turned(yaw(BETWEEN_CAMERAS))
    }

    pub(super) fn cross(&mut self) -> Cloud {
        let (object, side, stock) = (self.object(), self.side(), self.stock(0.15));
        let cards = self.one_of(&[2, 2, 3, 4]);
        let apart = if self.is_plain { CAMERAS[1] - CAMERAS[0] } else { 180.0 / cards as f32 };
        let (has_true_sides, has_level_card) = (self.sometimes(0.5), self.sometimes(0.3));
        let count = self.random.count(50_000, 70_000) / (cards + usize::from(has_level_card));
        let (first, extent) = (self.photograph(&object, side), object.extent());
        let mut cross = Cloud::default();
        for degrees in (0..cards).map(|number| number as f32 * apart) {
            let own = (has_true_sides && degrees > 0.0)
                .then(|| Picture::photograph(&object, side + degrees, ABOVE));
            let picture = own.as_ref().unwrap_or(&first);
            let size = picture.size_within(vec2(SIZE, first.size_within(Vec2::splat(SIZE)).y));
            cross = cross.and(stock.card(picture, size, count).turned(yaw(degrees)));
        }
        if has_level_card {
            let picture = Picture::photograph(&object, side, 89.0);
            let size = picture.size_within(Vec2::splat(extent.x.max(extent.z)));
            cross = cross.and(stock.card(&picture, size, count).turned(pitch(90.0)));
        }
        cross.turned(yaw(CAMERAS[0]))
    }
}
