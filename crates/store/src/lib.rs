//! The embedded adapters for the ledger, queue and blob ports, and the conformance suites for all adapters.
//!
//! [`Embedded`] implements the ledger and the queue, in one durable folder or in memory. [`FolderBlobs`] and
//! [`MemoryBlobs`] store blobs. `conformance` holds the tests that every adapter must pass, including the adapters
//! in other crates.

mod blobs;
mod clock;
mod codec;
#[cfg(any(test, feature = "conformance"))]
pub mod conformance;
mod counters;
mod disk;
mod dump;
mod embedded;
mod folder;
mod index_entries;
mod indexes;
mod messages;
mod migrate;
mod open_error;
mod opening;
mod options;
mod purge;
mod queue;
mod recent;
mod records;
mod recovery;
mod rows;
#[cfg(feature = "conformance")]
pub mod stepped;
mod sweep;
mod transact;
pub mod transfer;
mod verify;
mod waiting;
mod watchdog;
mod windows;
mod writer;

pub use blobs::folder::{FolderBlobs, FolderOptions};
pub use blobs::memory::MemoryBlobs;
pub use blobs::reading::{carry_checksum, is_intact};
pub use clock::Clock;
pub use codec::FORMAT;
pub use dump::{load_dump, read_dump};
pub use embedded::Embedded;
#[cfg(unix)]
pub use folder::copy_to_read;
pub use folder::{is_in_use, keep_closed};
pub use open_error::OpenError;
pub use options::Options;
pub use rows::damage::{Damage, Found, found_in};
