//! Source meshes as generators write them.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod metadata;
mod read;
