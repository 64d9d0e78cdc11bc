//! Objects to try the scoring on.
//!
//! * [`Trick`]: what a miner without a generator could hand in.
//! * [`hard_cases`]: honest things that a rule against tricks could hit.
//! * [`detailed`]: objects with the texture and the irregular splats of generated ones.
//! * [`Rough`]: honest fur, foliage and bark.
//! * [`WorseCopy`]: what should lose to its original, and has as many splats as its flaw leaves.
//! * [`Patterns`] and [`Staging`]: texts and pictures as people send them.
//!
//! Everything follows from a seed, has +Y up and [`SPLATS`] splats, and is [`SIZE`] units large unless its size is the trick.

#![expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "coordinates become numbers of pixels and cells everywhere, rounded down and at least 0"
)]

mod cases;
mod cloud;
mod color;
mod copies;
mod detail;
mod inflate;
mod lettering;
mod light;
mod picture;
mod prompts;
mod random;
mod rough;
mod shape;
mod solids;
mod staging;
mod tricks;

pub use cases::{Case, hard_case, hard_case_names, hard_cases};
pub use cloud::{SIZE, SPLATS, tilted, turned};
pub use color::color_words;
pub use copies::WorseCopy;
pub use detail::detailed;
pub use inflate::inflated;
pub use picture::Picture;
pub use prompts::{Patterns, Split, TEXT_KINDS};
pub use rough::Rough;
pub use staging::{Staged, Staging, snapshot};
pub use tricks::{Source, Trick};
