//! An asset: one named object with its versions. Each version is an ordinary task.

pub mod changes;
pub mod id;
pub(crate) mod model;
pub mod orders;
pub mod store;
pub mod versions;

pub use id::{AssetId, BatchId, Fingerprint};
pub use model::{Asset, MeshSettings, Order, Status, Version};
