//! Objects to try the scoring on.
//!
//! * [`Trick`]: what a miner without a generator could hand in.
//! * [`hard_cases`]: honest things that a rule against tricks could hit.
//! * [`inflated`] and [`detailed`]: objects with the texture and the irregular splats of generated ones.
//!
//! Everything follows from a seed, has +Y up and [`SPLATS`] splats, and is [`SIZE`] units large unless its size is the trick.
//! `cargo run -p sn17-specimens --example write -- --help` writes them to files.

#![expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "coordinates become numbers of pixels and cells everywhere, rounded down and at least 0"
)]

mod cases;
mod cloud;
mod color;
mod detail;
mod inflate;
mod lettering;
mod light;
mod picture;
mod random;
mod shape;
mod solids;
mod tricks;

pub use cases::{Case, hard_case, hard_case_names, hard_cases};
pub use cloud::{SIZE, SPLATS, turned};
pub use color::color_words;
pub use detail::detailed;
pub use inflate::inflated;
pub use picture::Picture;
pub use tricks::{Source, Trick};
