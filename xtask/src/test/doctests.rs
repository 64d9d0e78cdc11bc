//! The examples in the documentation.

use std::path::Path;

use fs_err as fs;
use walkdir::WalkDir;

use crate::process;
use crate::report::{NATIVE, Report};
use crate::test::build::BUILD_LIMIT;
use crate::test::libtest;
use crate::workspace::Workspace;

/// Runs the examples in the documentation of the packages that have any: rustdoc compiles a package anew for them.
pub(crate) fn run(workspace: &Workspace, report: &Report) {
    report.suite("doctests", || {
        let mut arguments = Vec::new();
        for package in &workspace.packages {
            let sources = package.manifest_path.with_file_name("src");
            if sources.is_dir() && has_example(&sources)? {
                arguments.extend(["--package", &package.name]);
            }
        }
        if arguments.is_empty() {
            return Ok(Vec::new());
        }
        let mut command = workspace.cargo(&["test", "--doc", "--no-fail-fast"]);
        Ok(libtest::read("doctests", NATIVE, &process::run(command.args(arguments), BUILD_LIMIT)?))
    });
}

/// Whether a file of this folder has a block of Rust in its documentation.
fn has_example(folder: &Path) -> anyhow::Result<bool> {
    for entry in WalkDir::new(folder) {
        let path = entry?.into_path();
        if !path.is_dir() && opens_example(&fs::read_to_string(&path)?) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether documentation in this source opens a block that rustdoc takes for Rust.
fn opens_example(source: &str) -> bool {
    let documentation = source.lines().map(str::trim_start);
    let documentation =
        documentation.filter_map(|line| line.strip_prefix("///").or(line.strip_prefix("//!")));
    let fences = documentation.filter_map(|line| line.trim_start().strip_prefix("```"));
    // Every second fence closes a block.
    fences.step_by(2).any(|language| {
        ["", "rust", "no_run", "should_panic", "compile_fail"].iter().any(|rust| language.trim() == *rust)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn examples_are_blocks_of_rust_in_documentation() {
        assert!(opens_example("/// ```text\n/// x\n/// ```\n\n    /// ```no_run\n    /// ```\n"));
        assert!(!opens_example("//! ```text\n//! x\n//! ```\nconst FENCE: &str = \"\n```\n\";\n"));
    }
}
