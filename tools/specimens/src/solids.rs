//! Simple shapes around the origin.

use std::f32::consts::{PI, TAU};

use glam::{Quat, Vec2, Vec3, vec2, vec3};

use crate::cloud::{pitch, yaw};
use crate::shape::Shape;

/// A rectangle that faces +Z.
pub(crate) fn plate(width: f32, height: f32) -> Shape {
    Shape::surface(move |uv| ((uv - 0.5) * vec2(width, height)).extend(0.0))
}

/// A box. `paint` gets its faces as plates, with their numbers: front, right, back, left, top, bottom.
pub(crate) fn faces(size: Vec3, mut paint: impl FnMut(usize, Shape) -> Shape) -> Shape {
    let Vec3 { x, y, z } = size;
    let sides = [
        (x, y, z, yaw(0.0)),
        (z, y, x, yaw(90.0)),
        (x, y, z, yaw(180.0)),
        (z, y, x, yaw(270.0)),
        (x, z, y, pitch(90.0)),
        (x, z, y, pitch(-90.0)),
    ];
    let face = |(number, (width, height, depth, turn)): (usize, (f32, f32, f32, Quat))| {
        paint(number, plate(width, height)).moved(0.0, 0.0, depth / 2.0).turned(turn)
    };
    sides.into_iter().enumerate().map(face).collect()
}

pub(crate) fn block(width: f32, height: f32, depth: f32) -> Shape {
    faces(vec3(width, height, depth), |_, face| face)
}

/// An outline of (radius, height) from v = 0 to 1, turned about the vertical axis. u = 0.5 faces +Z.
pub(crate) fn revolved(outline: impl Fn(f32) -> Vec2 + 'static) -> Shape {
    Shape::surface(move |uv| {
        let (point, (sin, cos)) = (outline(uv.y), ((uv.x - 0.5) * TAU).sin_cos());
        vec3(point.x * sin, point.y, point.x * cos)
    })
}

/// As [`revolved`], with straight lines between the points.
pub(crate) fn lathed(points: &[(f32, f32)]) -> Shape {
    along(points.iter().copied().map(Vec2::from).collect())
}

/// As [`lathed`], with the corners rounded off.
pub(crate) fn rounded(points: &[(f32, f32)]) -> Shape {
    let mut points: Vec<Vec2> = points.iter().copied().map(Vec2::from).collect();
    for _ in 0..3 {
        let cut = points.windows(2).flat_map(|pair| [0.25, 0.75].map(|share| pair[0].lerp(pair[1], share)));
        points = points.first().copied().into_iter().chain(cut).chain(points.last().copied()).collect();
    }
    along(points)
}

fn along(points: Vec<Vec2>) -> Shape {
    revolved(move |v| {
        let way = v * (points.len() - 1) as f32;
        let index = (way as usize).min(points.len() - 2);
        points[index].lerp(points[index + 1], way - index as f32)
    })
}

pub(crate) fn ball(radius: f32) -> Shape {
    revolved(move |v| vec2((v * PI).sin(), -(v * PI).cos()) * radius)
}

pub(crate) fn rod(from: Vec3, to: Vec3, radius: f32) -> Shape {
    let length = from.distance(to);
    lathed(&[(0.0, 0.0), (radius, 0.0), (radius, length), (0.0, length)])
        .turned(Quat::from_rotation_arc(Vec3::Y, (to - from) / length))
        .moved(from.x, from.y, from.z)
}

/// A part of a ring in the XY plane, which reaches so many degrees to both sides of +X.
pub(crate) fn arc(radius: f32, thickness: f32, degrees: f32) -> Shape {
    Shape::surface(move |uv| {
        let (sin, cos) = (uv.x * TAU).sin_cos();
        let outwards = Vec2::from_angle((2.0 * uv.y - 1.0) * degrees.to_radians());
        (outwards * (radius + thickness * sin)).extend(thickness * cos)
    })
}
