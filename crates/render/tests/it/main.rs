//! Tests of the renderer against its public interface.
#![expect(
    clippy::unwrap_used,
    clippy::print_stderr,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "test helpers may panic and print, and are closer to the formulas with casts"
)]

mod adversarial;
mod cameras;
mod determinism;
mod fixtures;
mod golden;
mod likeness;
mod limits;
mod neutral;
mod normalisation;
mod profile;
mod reference;
mod sheets;
mod sides;
mod text;
mod validity;
mod wgpu;
