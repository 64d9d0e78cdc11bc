//! Where prompts come from, and which are allowed.

pub(crate) mod collector;
mod feed;
mod following;
pub(crate) mod image_pool;
pub(crate) mod loaded_prompt;
pub(crate) mod prompt_check;
pub(crate) mod prompt_set;
pub(crate) mod synthetic;
