//! Amazon Bedrock as a provider of language, vision and text-to-image models, called with the host's IAM role.
//!
//! The crate signs its two requests with `aws-sigv4` instead of using `aws-sdk-bedrockruntime`. The chat client already produces JSON
//! and handles retries, and the SDK would lengthen the build of every deployment.

mod client;
mod converse;
mod errors;
mod stability;

pub use client::Bedrock;
