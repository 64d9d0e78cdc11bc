//! Runs the scoring models on the rendered views of a splat. The results are raw metrics per view and per pair of
//! views.
//!
//! A [`Scorer`] owns five ONNX Runtime sessions, loaded once from a folder with a [`manifest`]: two towers that compare
//! views with a text, a tower that compares them with a picture, image quality, and perceptual distance. Structural
//! similarity ([`ssim`]) is computed in this crate, without a model. The graphs take raw 8-bit frames, so that resizing
//! and normalisation run inside the session, with all views in one batch. The outlier filter, the means and the score
//! formula are in `sn17_core::scoring`.
//!
//! A set with rules against [`tricks`] is run by [`Scorer::examine`].
//!
//! The crate `models` makes such folders.

pub mod advice;
mod cache;
pub mod damage;
pub mod details;
mod error;
mod flaw;
mod graphs;
mod layer;
pub mod manifest;
mod provider;
pub mod quantise;
pub mod runtime;
mod scorer;
mod session;
pub mod ssim;
pub mod subject;
pub mod tokenizer;
pub mod tricks;
mod verify;
mod views;

pub use error::ScoreError;
pub use flaw::Flaw;
pub use graphs::GraphChoice;
pub use layer::{Layer, dot, mean};
pub use manifest::{Manifest, ManifestError};
pub use provider::{Frames, Provider, ProviderChoice};
pub use runtime::RuntimeError;
pub use scorer::{PromptRef, RawMetrics, Scorer, ScorerOptions};
pub use session::LoadedModel;
pub use tokenizer::{ClipTokenizer, GemmaTokenizer, Tokenizer, TokenizerError};
pub use verify::{Checked, verify};
pub use views::{PROMPT_SIZE_PX_MAX, VIEW_COUNT, VIEW_SIZE_PX, VIEWS_BYTES};
