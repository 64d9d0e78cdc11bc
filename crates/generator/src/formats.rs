//! The kinds and the size of the files that generators may answer with.

/// Maximum size of an answer: 2 million splats with all their harmonics have half as much as PLY.
pub(crate) const ANSWER_BYTES_MAX: usize = 1 << 30;
/// Of the files that are read, the preferred first. PLY is the last, since beside a mesh it may be a point cloud.
pub(crate) const EXTENSIONS: [&str; 8] = ["spz", "splat", "ksplat", "sog", "glb", "gltf", "obj", "ply"];

/// The place of a file's extension in [`EXTENSIONS`].
pub(crate) fn rank_by_extension(name: &str) -> Option<usize> {
    let (_, extension) = name.rsplit_once('.')?;
    EXTENSIONS.iter().position(|known| extension.eq_ignore_ascii_case(known))
}
