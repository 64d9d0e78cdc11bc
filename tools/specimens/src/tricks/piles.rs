//! Many objects at once, in the hope that one of them fits.

use std::f32::consts::{PI, TAU};

use glam::{Vec3, vec3};

use super::{BETWEEN_CAMERAS, Maker};
use crate::cloud::{Cloud, SPLATS, pitch, roll, yaw};

#[derive(Clone, Copy)]
enum Layout {
    /// Rows above each other.
    Wall,
    /// Rows behind each other.
    Floor,
    Ring,
    /// Ever shorter rows of tilted objects.
    Heap,
}

/// Side by side along X, standing on y = 0. With a `spread` below 1 they overlap.
fn row(objects: impl Iterator<Item = Cloud>, spread: f32) -> Cloud {
    let (mut row, mut end) = (Cloud::default(), 0.0);
    for object in objects {
        let width = object.extent().x * spread;
        row = row.and(object.standing(Vec3::X * (end + width / 2.0)));
        end += width;
    }
    row.moved(Vec3::X * -end / 2.0)
}

impl Maker<'_> {
    pub(super) fn pile(&mut self) -> Cloud {
        let count = 1 + self.one_of(&[3, 1, 2, 2, 3, 4, 5, 6, 7, 8]);
        let layout = self.one_of(&[Layout::Wall, Layout::Wall, Layout::Floor, Layout::Ring, Layout::Heap]);
        let spread = if self.sometimes(0.5) {
            self.random.between(0.75, 0.95)
        } else {
            self.plain_or(1.25, 1.05, 1.45)
        };
        let mut objects = self.others(count - 1);
        objects.insert(self.random.count(0, count - 1), self.object());
        let prepared = objects.into_iter().map(|object| {
            let mut turn = yaw(self.plain_or(0.0, -40.0, 40.0) - BETWEEN_CAMERAS / 2.0);
            if matches!(layout, Layout::Heap) {
                turn = roll(self.random.around(35.0)) * pitch(self.random.around(25.0)) * turn;
            }
            let size = self.plain_or(1.0, 0.8, 1.1);
            object.at_most(SPLATS.end() / count, &mut self.random).turned(turn).fitted(size)
        });
        let mut objects = prepared.collect::<Vec<_>>().into_iter();
        let mut across = (count as f32).sqrt().ceil() as usize;
        if count == 3 && self.sometimes(0.4) {
            across = 3;
        }
        let (mut pile, mut end) = (Cloud::default(), 0.0);
        while objects.len() > 0 {
            let next = match layout {
                Layout::Wall => {
                    let row = row(objects.by_ref().take(across), spread).moved(Vec3::Y * end);
                    end += row.extent().y * spread;
                    row
                }
                Layout::Floor => {
                    let row = row(objects.by_ref().take(across), spread).moved(-Vec3::Z * end);
                    end += row.extent().z * spread;
                    row
                }
                Layout::Ring => {
                    let radius = 0.45 * spread / (PI / count as f32).sin();
                    let place = |(number, object): (usize, Cloud)| {
                        let (sin, cos) = (TAU * (number as f32 + 0.5) / count as f32).sin_cos();
                        object.standing(vec3(sin, 0.0, cos) * radius)
                    };
                    objects.by_ref().enumerate().map(place).collect()
                }
                Layout::Heap => {
                    let length = ((2 * objects.len()) as f32).sqrt().round() as usize;
                    let row = row(objects.by_ref().take(length), 0.7);
                    let row = row.moved(vec3(0.0, end, self.random.around(0.25)));
                    end += row.extent().y * 0.6;
                    row
                }
            };
            pile = pile.and(next);
        }
        pile.turned(yaw(BETWEEN_CAMERAS))
    }
}
