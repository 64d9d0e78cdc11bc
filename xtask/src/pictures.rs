//! `cargo xtask pictures`: makes the README's pictures again, by `tests/page/pictures.js`.

use std::path::{self, Path, PathBuf};
use std::process::Command;

use anyhow::Context;
use fs_err as fs;

use crate::test::page;
use crate::workspace::Workspace;

const FOLDER: &str = "docs/pictures";
const PICTURES: [&str; 3] = ["competition.jpg", "objects.jpg", "page.jpg"];
/// Every version of a picture stays in the repository's history.
const PICTURE_BYTES_MAX: u64 = 100_000;

pub(crate) fn run(workspace: &Workspace, program: Option<&Path>) -> anyhow::Result<()> {
    let program = match program {
        Some(program) => path::absolute(program)?,
        None => build(workspace)?,
    };
    anyhow::ensure!(
        program.is_file(),
        "{} is no file: --program takes the path of `sn17`",
        program.display()
    );
    let (scripts, folder) = (workspace.root.join(page::FOLDER), workspace.root.join(FOLDER));
    page::install(&scripts)?;
    let mut node = Command::new("node");
    node.arg("pictures.js").arg(&folder).current_dir(scripts);
    node.env("SN17", program).env("SN17_CHROMIUM", page::chromium(workspace)?);
    anyhow::ensure!(node.status().context("cannot run `node`")?.success(), "the pictures were not made");
    for name in PICTURES {
        let bytes = fs::metadata(folder.join(name))?.len();
        println!("{FOLDER}/{name}: {bytes} bytes");
        anyhow::ensure!(
            bytes <= PICTURE_BYTES_MAX,
            "{name} may have {PICTURE_BYTES_MAX} bytes: lower `QUALITY` in tests/page/pictures.js"
        );
    }
    Ok(())
}

fn build(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    let status = workspace.cargo(&["build"]).status().context("cannot run cargo")?;
    anyhow::ensure!(status.success(), "`sn17` cannot be built");
    Ok(workspace.program("sn17"))
}
