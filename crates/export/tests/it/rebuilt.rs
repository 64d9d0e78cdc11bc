//! Meshes as their files have them. `tests/clients/meshes.test.js` opens those with others' readers.

mod odd_splats;
mod printed;
mod shapes;
mod things;
mod uses;
