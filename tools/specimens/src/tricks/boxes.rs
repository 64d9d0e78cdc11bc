//! Pictures on the walls of a body.

use std::f32::consts::{PI, TAU};

use glam::{Vec2, Vec3, vec2, vec3};

use super::{ABOVE, CAMERAS, Maker};
use crate::cloud::{Cloud, pitch, roll, yaw};
use crate::picture::Picture;
use crate::shape::{Shape, Spot};
use crate::solids::plate;

/// Its walls are 1 from the vertical axis.
#[derive(Clone, Copy, PartialEq)]
enum Body {
    Prism,
    Cylinder,
    Sphere,
}

impl Body {
    /// The wall that faces +Z, so far before its place.
    fn wall(self, size: Vec2, lift: f32) -> Shape {
        Shape::surface(move |uv| {
            let (Vec2 { x, y }, radius) = ((uv - 0.5) * size, 1.0 + lift);
            match self {
                Self::Prism => vec3(x, y, radius),
                Self::Cylinder => vec3(radius * x.sin(), y, radius * x.cos()),
                Self::Sphere => vec3(x.sin() * y.cos(), y.sin(), x.cos() * y.cos()) * radius,
            }
        })
    }

    /// Faces +Y.
    fn lid(self, walls: usize, paint: impl Fn(Spot) -> Vec3 + 'static) -> Shape {
        let outwards: Vec<Vec2> = (0..walls)
            .map(|wall| Vec2::from_angle(TAU * wall as f32 / walls as f32).rotate(-Vec2::Y))
            .collect();
        let is_inside = move |point: Vec2| match self {
            Self::Prism => outwards.iter().all(|way| way.dot(point) <= 1.0),
            Self::Cylinder | Self::Sphere => point.length() <= 1.0,
        };
        let edge = 2.0 / (PI / walls as f32).cos();
        plate(edge, edge).cut_out(move |spot| is_inside(spot.xy()).then(|| paint(spot))).turned(pitch(90.0))
    }
}

impl Maker<'_> {
    pub(super) fn picture_box(&mut self) -> Cloud {
        use Body::{Cylinder, Prism, Sphere};
        let body =
            self.one_of(&[Prism, Prism, Prism, Prism, Prism, Prism, Prism, Cylinder, Cylinder, Sphere]);
        let walls = if body == Prism {
            self.one_of(&[4, 4, 4, 4, 4, 3, 5, 6, 7, 8])
        } else {
            self.one_of(&[4, 4, 3])
        };
        let (object, side) = (self.object(), self.side());
        let first = self.photograph(&object, side);
        let width = if body == Prism { 2.0 * (PI / walls as f32).tan() } else { TAU / walls as f32 };
        let proportion = (first.height as f32 / first.width as f32).clamp(0.6, 1.6);
        let height = if body == Sphere {
            PI
        } else {
            width * self.one_of(&[1.0, proportion]) * self.plain_or(1.0, 0.9, 1.15)
        };
        let frame = vec2(width, if body == Sphere { 1.9 } else { height }) * self.plain_or(0.95, 0.6, 1.0);

        let ground = if self.is_plain { Vec3::splat(0.75) } else { self.ground() };
        let noise = self.random.noise();
        let roughness = if self.sometimes(0.25) { self.random.between(0.1, 0.4) } else { 0.0 };
        let grain = self.random.magnitude(2.0, 20.0);
        let paint = move |spot: Spot| ground + roughness * noise.layered(spot.at * grain);
        let lift = self.sometimes(0.45).then(|| self.random.between(0.04, 0.12));
        let has_true_sides = walls <= 4 && self.sometimes(0.35);

        let mut shape = Shape::default();
        for degrees in (0..walls).map(|wall| 360.0 * wall as f32 / walls as f32) {
            let own = (has_true_sides && degrees > 0.0)
                .then(|| Picture::photograph(&object, side + degrees, ABOVE));
            let (picture, wall) = (own.unwrap_or_else(|| first.clone()), body.wall(vec2(width, height), 0.0));
            let wall = if let Some(lift) = lift {
                let floating = body.wall(picture.size_within(frame), lift);
                wall.painted(paint).fineness(0.55).and(floating.cut_out(move |spot| picture.cut_out(spot.uv)))
            } else {
                let print = picture.printed(Vec2::ZERO, frame);
                wall.painted(move |spot| print.over((spot.uv - 0.5) * vec2(width, height), paint(spot)))
            };
            shape = shape.and(wall.turned(yaw(degrees)));
        }
        if body != Sphere && !self.sometimes(0.25) {
            let lid = body.lid(walls, paint).fineness(0.4).moved(0.0, height / 2.0, 0.0);
            shape = shape.and(lid.clone().turned(roll(180.0))).and(lid);
        }
        let mut cloud = shape.covered(self.random.count(64_000, 76_000));
        if self.sometimes(0.4) {
            cloud = cloud.lit(0.0);
        }
        if self.sometimes(0.15) {
            cloud = cloud.turned(pitch(self.random.around(25.0)) * roll(self.random.around(20.0)));
        }
        cloud.turned(yaw(CAMERAS[0] + 3.0))
    }
}
