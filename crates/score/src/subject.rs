//! Finds what a prompt asks for: the subject of a text among its tags and talk, and that of a picture before its background.
//!
//! A set does so if its manifest has a section `subjects`. Alignment, colours, excuses and repeats all go by what is found here,
//! once for each prompt.

pub(crate) mod found;
mod grid;
pub(crate) mod level;
pub(crate) mod patches;
mod phrases;
mod picture;
mod requested;
pub(crate) mod rules;
mod search;
mod states;
mod text;

pub use found::{Crop, PictureSubject, Subject, TextSubject};
pub use level::Levels;
pub use patches::{FEATURES, PATCHES, Patches};
pub use phrases::{Grammar, words};
pub use rules::{PictureLayers, PictureRules, Subjects, TextLayers, TextRules};
pub use states::STATES;
