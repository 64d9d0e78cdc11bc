//! What the tests of several packages share: stand-ins for others' servers, and test data.

pub mod chain_node;
pub mod fixtures;
pub mod hosted_generators;
pub mod judge_server;
pub mod local_generators;
pub mod mock_server;
pub mod steady_clock;
pub mod strict;
