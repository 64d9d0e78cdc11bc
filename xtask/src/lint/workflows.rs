//! GitHub's workflows, checked by actionlint.

use std::path::PathBuf;
use std::process::Command;

use fs_err as fs;

use super::CHECK_LIMIT;
use crate::process;
use crate::report::Skipped;
use crate::tools::{self, cache, conda};
use crate::workspace::Workspace;

const PACKAGE: &str = "actionlint-1.7.12-h8bc977c_0";
const SHA256: &str = "1fff5ee0d83045ef90104ca83f52b4c44feb4ab2036fc7903fe9733f50721209";

pub(super) fn check(workspace: &Workspace) -> anyhow::Result<()> {
    let mut command = Command::new(actionlint()?);
    // Named, since it finds them by itself only in a clone.
    for entry in fs::read_dir(workspace.root.join(".github/workflows"))? {
        command.arg(entry?.path());
    }
    process::succeed(command.current_dir(&workspace.root), CHECK_LIMIT).map(drop)
}

fn actionlint() -> anyhow::Result<PathBuf> {
    if !conda::runs_here() {
        let missing =
            || Skipped("actionlint installs itself only on Linux for x86-64; put it in PATH".into());
        return Ok(tools::installed("actionlint").ok_or_else(missing)?);
    }
    Ok(cache::kept("actionlint", PACKAGE, |folder| conda::unpack(PACKAGE, SHA256, folder))?
        .join("bin/actionlint"))
}
