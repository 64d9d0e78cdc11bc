//! Meshes as their files have them. `tests/clients/meshes.test.js` opens those with others' readers.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

mod odd_splats;
mod printed;
mod shapes;
mod things;
mod uses;
