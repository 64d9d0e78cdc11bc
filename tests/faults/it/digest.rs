//! A hash of everything that a run loads and writes. `SN17_DIGESTS=FILE` appends each run's digest to a file, so that two
//! commits can be compared: a refactoring must not change any digest.

use std::ffi::OsString;
use std::fmt::Debug;
use std::fs::OpenOptions;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::io::Write as _;

#[derive(Default)]
pub(crate) struct Digest(DefaultHasher);

impl Digest {
    /// The debug format covers every field, and every bit of a float.
    pub(crate) fn add(&mut self, value: &impl Debug) {
        format!("{value:?}").hash(&mut self.0);
    }

    pub(crate) fn value(&self) -> u64 {
        self.0.finish()
    }
}

pub(crate) fn report_file() -> Option<OsString> {
    std::env::var_os("SN17_DIGESTS")
}

pub(crate) fn report(run: &str, digest: u64) {
    let Some(path) = report_file() else { return };
    let mut file = OpenOptions::new().create(true).append(true).open(path).unwrap();
    // A single write keeps the lines of parallel tests apart.
    file.write_all(format!("{run}: {digest:016x}\n").as_bytes()).unwrap();
}
