//! The chain, as recorded and as generated, and nodes that answer as they should not.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

mod corpus;
mod extrinsic;
mod fixtures;
mod metagraph;
mod neurons;
mod reveals;
mod sending;
mod storage;
mod subnet;
mod weights;
