//! Prompts for synthetic tasks: how generated lines are filtered, how prompts are made without a language model, and
//! how they are collected and served.
//!
//! * [`Batch`] filters the lines that language models write and collects the resulting prompts.
//! * [`grammar`] generates prompts without a model.
//! * [`collector`] keeps the prompts that generators submit and serves them in large batches.
//! * [`shelf`] records which blobs hold the collector's prompts.

mod batch;
mod clean;
pub mod collector;
pub mod generated_images;
pub mod grammar;
mod rules;
mod seen;
pub mod shelf;
mod statistics;
mod unfit;
pub mod words;

pub use batch::{Batch, Style};
pub use clean::{Refused, clean, clean_sentence, is_plain};
pub use rules::PromptRules;
pub use seen::{Seen, key};
pub use statistics::{Origin, Outcome, Statistics, Tally};
pub use unfit::{Similar, Unfit};
