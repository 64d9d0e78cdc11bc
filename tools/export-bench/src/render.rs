//! A small software rasteriser: base colour, diffuse light from the vertex normals, and a white background.

use glam::{Quat, Vec2, Vec3, Vec3Swizzles as _};
use image::RgbImage;

use crate::model::{Model, Triangle};

const SIDE_PX: usize = 384;
const AZIMUTHS: usize = 8;
/// The views alternate between these elevations.
const ELEVATIONS_DEGREES: [f32; 2] = [30.0, -20.0];
const LIGHT: Vec3 = Vec3::new(-0.36, 0.48, 0.8);
const AMBIENT: f32 = 0.4;

/// The pixels of all views, one view after the other. `None` is the background.
pub(crate) struct Views(Vec<Option<Vec3>>);

struct Canvas<'a> {
    pixels: &'a mut [Option<Vec3>],
    depths: Vec<f32>,
    rotation: Quat,
    center: Vec3,
    pixels_per_unit: f32,
}

impl Views {
    /// Renders orthographic views of the box `frame`.
    pub(crate) fn of(model: &Model, frame: (Vec3, Vec3)) -> Self {
        let mut all = vec![None; AZIMUTHS * SIDE_PX * SIDE_PX];
        for (view, pixels) in all.as_chunks_mut::<{ SIDE_PX * SIDE_PX }>().0.iter_mut().enumerate() {
            let azimuth = std::f32::consts::TAU * view as f32 / AZIMUTHS as f32;
            let mut canvas = Canvas {
                pixels,
                depths: vec![f32::MIN; SIDE_PX * SIDE_PX],
                rotation: Quat::from_rotation_x(ELEVATIONS_DEGREES[view % 2].to_radians())
                    * Quat::from_rotation_y(azimuth),
                center: frame.0.midpoint(frame.1),
                pixels_per_unit: SIDE_PX as f32 / frame.0.distance(frame.1),
            };
            for triangle in &model.triangles {
                canvas.draw(triangle, triangle.texture.and_then(|index| model.textures[index].as_ref()));
            }
        }
        Self(all)
    }

    /// The mean difference per colour channel, from 0 to 255, over the pixels that either object covers.
    pub(crate) fn difference(&self, other: &Self) -> f64 {
        let mut sum = 0.0;
        let mut count = 0.0;
        for (one, other) in
            self.0.iter().zip(&other.0).filter(|(one, other)| one.is_some() || other.is_some())
        {
            let difference = one.unwrap_or(Vec3::ONE) - other.unwrap_or(Vec3::ONE);
            sum += f64::from(difference.abs().element_sum());
            count += 3.0;
        }
        255.0 * sum / count
    }
}

impl Canvas<'_> {
    fn draw(&mut self, triangle: &Triangle, texture: Option<&RgbImage>) {
        let middle = Vec3::splat(SIDE_PX as f32 / 2.0);
        let corners = triangle
            .positions
            .map(|point| self.rotation * (point - self.center) * self.pixels_per_unit + middle);
        let [a, b, c] = corners.map(Vec3::xy);
        let double_area = (b - a).perp_dot(c - a);
        let min = (a.min(b).min(c) - 0.5).ceil();
        let end = (a.max(b).max(c) + 0.5).floor().min(Vec2::splat(SIDE_PX as f32));
        for y in min.y as usize..end.y as usize {
            for x in min.x as usize..end.x as usize {
                let point = Vec2::new(x as f32, y as f32) + 0.5;
                let weights =
                    Vec3::from([(b, c), (c, a), (a, b)].map(|(from, to)| (to - from).perp_dot(point - from)))
                        / double_area;
                let depth = mix(corners, weights).z;
                let pixel = y * SIDE_PX + x;
                if weights.cmpge(Vec3::ZERO).all() && depth > self.depths[pixel] {
                    self.depths[pixel] = depth;
                    self.pixels[pixel] = Some(self.shade(triangle, texture, weights, double_area.signum()));
                }
            }
        }
    }

    /// `facing` is -1 for a back face, which is lit like a double-sided material.
    fn shade(&self, triangle: &Triangle, texture: Option<&RgbImage>, weights: Vec3, facing: f32) -> Vec3 {
        let normal = facing * (self.rotation * mix(triangle.normals, weights).normalize_or_zero());
        let light = AMBIENT + (1.0 - AMBIENT) * normal.dot(LIGHT).max(0.0);
        let uv = mix(triangle.uvs.map(|uv| uv.extend(0.0)), weights).xy();
        light * mix(triangle.colors, weights) * texture.map_or(Vec3::ONE, |texture| sample(texture, uv))
    }
}

fn mix([a, b, c]: [Vec3; 3], weights: Vec3) -> Vec3 {
    a * weights.x + b * weights.y + c * weights.z
}

/// Bilinear, and repeating.
fn sample(texture: &RgbImage, uv: Vec2) -> Vec3 {
    let size = Vec2::new(texture.width() as f32, texture.height() as f32);
    let point = uv * size - 0.5;
    let texel = |offset: Vec2| {
        let at = (point.floor() + offset).rem_euclid(size).min(size - 1.0);
        Vec3::from(texture.get_pixel(at.x as u32, at.y as u32).0.map(f32::from)) / 255.0
    };
    let share = point - point.floor();
    let upper = texel(Vec2::ZERO).lerp(texel(Vec2::X), share.x);
    upper.lerp(texel(Vec2::Y).lerp(texel(Vec2::ONE), share.x), share.y)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn triangle(color: Vec3) -> Model {
        let positions = [Vec3::ZERO, Vec3::X, Vec3::Y];
        let triangle = Triangle {
            positions,
            normals: [Vec3::Z; 3],
            uvs: [Vec2::ZERO; 3],
            colors: [color; 3],
            texture: None,
        };
        Model { triangles: vec![triangle], textures: Vec::new() }
    }

    #[test]
    fn the_error_is_zero_for_a_copy_and_largest_for_a_missing_object() {
        let black = triangle(Vec3::ZERO);
        let error_of =
            |model: &Model| Views::of(model, black.bounds()).difference(&Views::of(&black, black.bounds()));
        assert!(error_of(&black) < 1e-9);
        assert!((1.0..85.0).contains(&error_of(&triangle(Vec3::X))));
        assert!(error_of(&Model::default()) > 254.9);
    }
}
