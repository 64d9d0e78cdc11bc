//! Exports source meshes.
