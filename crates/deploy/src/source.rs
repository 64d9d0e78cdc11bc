//! Where the templates and programs of a deployment come from.

use std::path::{Path, PathBuf};

use crate::account::Account;
use crate::architecture::Architecture;
use crate::progress::Progress;
use crate::sn17::Sn17;

/// The functions that a stack needs.
#[derive(Clone, Copy, Debug)]
pub struct Code {
    pub architecture: Architecture,
    pub has_scorer: bool,
    /// Whether the program of the functions `generator` and `prompts` is needed.
    pub has_generator: bool,
    /// Whether the program of the functions `chain` and `weights` is needed.
    pub has_chain: bool,
}

impl Code {
    /// All functions, as a release has them.
    pub const fn complete(architecture: Architecture) -> Self {
        Self { architecture, has_scorer: true, has_generator: true, has_chain: true }
    }
}

/// A release archive, or a clone of the repository. A clone builds, so it is asked for programs only after all checks.
pub trait Source: std::fmt::Debug {
    /// What the operator types before `deploy`.
    fn command(&self) -> &'static str;

    /// The folder of `template.yaml`, `infra` and `edge`.
    fn root(&self) -> &Path;

    /// The functions' processor, if there is no choice. An error if this account cannot run them.
    fn architecture(&self, account: &Account) -> anyhow::Result<Option<Architecture>>;

    fn sn17(&self, progress: Progress) -> anyhow::Result<Sn17>;

    /// The front's program, linked statically for arm64.
    fn redirector(&self, progress: Progress) -> anyhow::Result<PathBuf>;

    /// A `template.yaml` whose functions are where it names them. It may be written to `temporary`.
    fn template(&self, code: Code, temporary: &Path, progress: Progress) -> anyhow::Result<PathBuf>;
}
