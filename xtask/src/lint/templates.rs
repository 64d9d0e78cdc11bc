//! The templates of CloudFormation, checked by cfn-lint with the settings of `.cfnlintrc.yaml`.

use std::path::{Path, PathBuf};
use std::time::Duration;

use fs_err as fs;
use sn17_deploy::installer::environment::{self, Environment};
use sn17_deploy::installer::process;
use walkdir::{DirEntry, WalkDir};

/// It comes with AWS's schemas, so it needs no network or account, and its findings change only with this version.
const CFN_LINT: Environment =
    Environment { name: "cfn-lint", recipe: &[&["install", "cfn-lint==1.64.0"]], module: "cfnlint" };

const LIMIT: Duration = Duration::from_secs(600);

/// Fails for any finding in any template, also for a warning or a hint.
pub(super) fn check(root: &Path) -> anyhow::Result<()> {
    let templates = find(root)?;
    anyhow::ensure!(!templates.is_empty(), "{} has no template", root.display());

    let mut command = environment::command(&CFN_LINT.programs()?.join("cfn-lint"));
    command.current_dir(root).args(templates);
    process::succeed(&mut command, LIMIT)?;
    Ok(())
}

/// The templates below `root`, relative to it. They are known by their content, so a new one needs no entry in a list.
fn find(root: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let mut templates = Vec::new();
    for entry in WalkDir::new(root).min_depth(1).sort_by_file_name().into_iter().filter_entry(is_source) {
        let entry = entry?;
        if is_template(entry.path())? {
            templates.push(entry.path().strip_prefix(root)?.to_owned());
        }
    }
    Ok(templates)
}

/// Builds and installed packages have copies of our templates, and others' templates.
fn is_source(entry: &DirEntry) -> bool {
    let name = entry.file_name().to_string_lossy();
    let is_hidden = name.starts_with('.');
    // Cargo marks its target folder so, whatever the folder is called.
    let is_cache = entry.path().join("CACHEDIR.TAG").exists();
    !is_hidden && !is_cache && name != "target" && name != "node_modules"
}

fn is_template(file: &Path) -> anyhow::Result<bool> {
    let is_yaml = file.extension().is_some_and(|extension| extension == "yaml" || extension == "yml");
    if !is_yaml {
        return Ok(false);
    }
    // The one section that no template can do without.
    Ok(fs::read_to_string(file)?.lines().any(|line| line.starts_with("Resources:")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_template_is_found_under_any_name_but_not_in_a_build() {
        const TEMPLATE: &str = "Resources:\n  Queue:\n    Type: AWS::SQS::Queue\n";
        let root = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| {
            let file = root.path().join(name);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, text).unwrap();
        };
        write("template.yaml", TEMPLATE);
        write("infra/new/queue.yml", TEMPLATE);
        write("infra/new/settings.yaml", "retries: 3\n");
        write(".aws-sam/build/template.yaml", TEMPLATE);
        write("built/CACHEDIR.TAG", "");
        write("built/release/template.yaml", TEMPLATE);

        assert_eq!(find(root.path()).unwrap(), ["infra/new/queue.yml", "template.yaml"].map(PathBuf::from));
    }
}
