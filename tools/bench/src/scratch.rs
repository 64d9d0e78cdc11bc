//! A folder for a network, which goes when nobody needs it.

use std::path::{Path, PathBuf};

use tempfile::TempDir;

/// Where a network keeps its certificate, below its scratch folder.
pub(crate) const TLS_FOLDER: &str = "data/tls";

/// A folder for one measurement.
#[derive(Debug)]
pub(crate) struct Scratch(pub(crate) TempDir);

impl Scratch {
    pub(crate) fn path(&self) -> &Path {
        self.0.path()
    }

    pub(crate) fn data(&self) -> PathBuf {
        self.path().join("data")
    }
}
