//! What a check says of a file in a data folder or a backup.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::RUNBOOK;

/// A disk that is away makes thousands of findings. So many are told one by one.
const TOLD_MAX: usize = 20;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// Its path within the folder.
    pub file: PathBuf,
    /// A sentence that names it.
    pub text: String,
    /// Whether a check fails for it. It does not for pictures, nor for a damaged blob, which nothing but an older backup mends.
    pub is_loss: bool,
}

impl Finding {
    pub fn of(root: &Path, file: impl Into<PathBuf>, what: &str, is_loss: bool) -> Self {
        let file = file.into();
        Self { text: format!("{} {what}", root.join(&file).display()), file, is_loss }
    }

    pub fn damaged(root: &Path, blob: impl Into<PathBuf>) -> Self {
        Self::of(root, blob, "is damaged", false)
    }

    /// One finding for each file, losses first.
    pub fn distinct(mut findings: Vec<Self>) -> Vec<Self> {
        findings.sort_by_key(|finding| !finding.is_loss);
        let mut seen = BTreeSet::new();
        findings.retain(|finding| seen.insert(finding.file.clone()));
        findings
    }

    /// The lines that tell an operator of them.
    pub fn lines(findings: &[Self]) -> Vec<String> {
        let told = findings.iter().take(TOLD_MAX).map(|finding| finding.text.clone());
        let more = findings.len().saturating_sub(TOLD_MAX);
        let more = (more > 0).then(|| format!("and {more} more files"));
        told.chain(more).chain((!findings.is_empty()).then(|| format!("see {RUNBOOK}"))).collect()
    }
}
