//! An asset: one named object with its versions. Each version is an ordinary task.

pub mod changes;
pub mod editing;
pub mod field;
pub mod id;
pub mod links;
pub(crate) mod model;
pub mod orders;
pub mod request;
pub mod store;
pub mod versions;
pub mod wishes;

pub use field::Field;
pub use id::{AssetId, BatchId, Fingerprint};
pub use model::{Asset, MeshSettings, Order, Status, Version};
