//! The code as it is against what was released, for all that has no program to ask.

mod body;
mod fields;
mod floor;
mod frozen;
mod items;
mod names;
mod openapi;
mod rustdoc;
mod serde_types;
mod source;
mod templates;
mod variables;
mod version;
mod words;
