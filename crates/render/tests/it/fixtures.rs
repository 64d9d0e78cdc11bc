//! Sample files that are not part of the repository.

use std::path::PathBuf;

use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Limits, Splats, decode};

/// Path of a sample file. Ends the test where the samples are not at hand.
pub(crate) fn path(name: &str) -> PathBuf {
    let Some(folder) = std::env::var_os("SN17_FIXTURES") else {
        panic!("cannot run here: SN17_FIXTURES is not set");
    };
    PathBuf::from(folder).join(name)
}

pub(crate) fn splats(name: &str) -> Splats {
    let bytes = std::fs::read(path(name)).unwrap();
    decode(&bytes, &Limits::default()).unwrap()
}

/// The generated objects by their names; none without the sample files.
pub(crate) fn generated() -> impl Iterator<Item = (&'static str, Splats)> {
    let names = ["hamburger.ply", "robocop with hammer in one hand.spz"].into_iter();
    names.filter(|_| std::env::var_os("SN17_FIXTURES").is_some()).map(|name| (name, splats(name)))
}

/// An object of our own, then the generated ones.
pub(crate) fn objects() -> impl Iterator<Item = (&'static str, Splats)> {
    std::iter::once(("our hamburger", object("a hamburger", Quality::Intact, 1))).chain(generated())
}
