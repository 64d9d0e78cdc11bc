//! Generates the prompts of a network's synthetic tasks and duels: texts with language models, and images with a text-to-image model.
//!
//! A host calls [`TextWriter::run`] and [`ImageWriter::run`] once a minute. The budgets are counted in the ledger before each
//! request, so runs may overlap, and a restart spends nothing twice.

mod args;
mod images;
mod texts;

pub use args::{Model, WriterArgs};
pub use images::{ImageModel, ImageWriter};
pub use texts::{Provider, TextWriter};
