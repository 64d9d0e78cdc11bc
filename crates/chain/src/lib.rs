//! A client for subtensor, the subnet's chain, limited to what the network needs: reading who is registered, and
//! sending weights and axons.
//!
//! Nothing from a node is trusted unchecked. Every answer is decoded to its last byte, and one with missing, surplus or
//! unexpected data is an error, so that the caller keeps the last good answer. The layouts are those of the runtime's
//! own structs, which the runtime freezes by hash within a spec version.

mod call_error;
mod chain_name;
mod endpoint;
pub mod epochs;
pub mod extrinsic;
mod header;
mod hex_text;
pub mod metagraph;
pub mod neurons;
mod node;
mod questions;
mod reader;
mod reveals;
pub mod sending;
mod settings;
pub mod storage;
pub mod subnet;
pub mod wallet;
pub mod weights;

pub use call_error::{CallError, CallReason};
pub use chain_name::{ChainName, ChainNameError};
pub use endpoint::{Endpoint, EndpointError};
pub use hex_text::BlockHash;
pub use metagraph::{Metagraph, Snapshot, Unavailable};
pub use neurons::{Axon, Neuron};
pub use reader::DecodeError;
pub use settings::{Settings, SpecVersions, SpecVersionsError};
