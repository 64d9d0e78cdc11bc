//! What an on-demand network adds to the competition: the queue, assets, batches, the library, votes and billing. API keys and
//! named miners are here too, because they belong to teams.
//!
//! Like `sn17-core`, this crate is pure. Its [`decisions`] use its [`model`], but not the reverse.

pub mod decisions;
pub mod model;
