//! One splat, in the form that the edits work with.

use glam::{Quat, Vec3};

#[derive(Clone, Copy, Debug)]
pub(super) struct Splat {
    pub(super) position: Vec3,
    pub(super) log_scale: Vec3,
    pub(super) rotation: Quat,
    pub(super) opacity_logit: f32,
    /// From 0 to 1.
    pub(super) colour: Vec3,
}
