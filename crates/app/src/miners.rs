//! Who the miners are, and what they pull and hand in.

pub(crate) mod bans;
mod feedback;
mod images;
pub(crate) mod members;
pub(crate) mod pull;
pub(crate) mod registration;
pub(crate) mod source_meshes;
mod stack_generators;
pub(crate) mod submissions;
pub(crate) mod upload_slots;
pub(crate) mod verdicts;
