//! The generated part of the book: the HTTP API, and the options of each program. These pages are not in the repository.

use std::fmt::Write as _;
use std::path::Path;

use anyhow::Context;
use fs_err as fs;

use super::{Options, api};
use crate::process;
use crate::test::build::{BUILD_LIMIT, Packages};
use crate::workspace::Workspace;

const OPENAPI: &str = "crates/http/src/routes/v1/openapi.json";
/// The generated pages' folder within the book.
const FOLDER: &str = "generated";

/// Writes the pages into the book's `sources`, and appends them to the table of contents.
pub(super) fn add(workspace: &Workspace, sources: &Path, options: Options) -> anyhow::Result<()> {
    let folder = sources.join(FOLDER);
    fs::create_dir_all(&folder)?;
    let mut summary = fs::read_to_string(sources.join("SUMMARY.md"))?;
    write!(summary, "\n# Generated reference\n\n- [HTTP API]({FOLDER}/api.md)\n")?;
    if options == Options::Generate {
        for program in write_options(workspace, &folder)? {
            writeln!(summary, "- [{program}]({FOLDER}/{program}.md)")?;
        }
    }
    let document =
        serde_json::from_str(&fs::read_to_string(workspace.root.join(OPENAPI))?).context(OPENAPI)?;
    fs::write(folder.join("api.md"), api::page(&document)?)?;
    Ok(fs::write(sources.join("SUMMARY.md"), summary)?)
}

/// Has each program write its page into the empty `folder`, and returns the programs' names. A program's clap definition is private,
/// so a unit test of the program writes the page.
fn write_options(workspace: &Workspace, folder: &Path) -> anyhow::Result<Vec<String>> {
    // The GPU workers define their options in a library.
    for (packages, targets) in [(Packages::Product, &["--bins"][..]), (Packages::Aws, &["--bins", "--lib"])] {
        println!("generating the options of {}", packages.name());
        let mut command = workspace.cargo(&["test"]);
        packages.select(workspace, &mut command);
        command.args(targets).args(["--quiet", "options_page"]).env("SN17_REFERENCE_DIR", folder);
        process::succeed(&mut command, BUILD_LIMIT)?;
    }
    let mut programs = Vec::new();
    for page in fs::read_dir(folder)? {
        programs.extend(page?.path().file_stem().map(|name| name.display().to_string()));
    }
    anyhow::ensure!(!programs.is_empty(), "no test named `options_page` wrote a page");
    // Most readers look for `sn17`, so the GPU workers come last.
    programs.sort_by_key(|program| (!program.starts_with("sn17"), program.clone()));
    Ok(programs)
}
