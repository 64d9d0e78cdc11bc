//! Meshes as people and generators write them, and results that are too large.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod fit;
mod gltf;
mod read;
mod source_mesh;
mod surfaces;
mod texts;
