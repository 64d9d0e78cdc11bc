//! The decisions that create an asset's versions and change the asset.

pub mod changes;
pub mod links;
pub mod orders;
pub mod repeats;
pub mod store;
pub mod versions;
pub mod wishes;
