//! Checks that the test builds can reuse the demo's libraries, and that nothing shipped contains the workspace hack.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;
use std::time::Duration;

use crate::aws::dev_build;
use crate::test::build::Packages;
use crate::workspace::Workspace;
use crate::{dist, process};

const HACK: &str = "sn17-workspace-hack";
/// The packages of the release archive, the zips, the images and the edges.
const SHIPPED: [&str; 9] = [
    "sn17-cli",
    "sn17-deploy",
    "sn17-edge-spin",
    "sn17-edge-worker",
    "sn17-functions",
    "sn17-generator-function",
    "sn17-gpu-workers",
    "sn17-listen",
    "sn17-weights",
];
/// The snapshot tests compile `wire`, `app` and `http` again, since `openapi` would lengthen every first build.
const SNAPSHOT_FEATURES: [&str; 1] = ["openapi"];
const REMEDY: &str = "so it is compiled twice: enable these features in crates/workspace-hack/Cargo.toml, or for our own \
                      crates in `as-tested` in crates/cli/Cargo.toml";
/// `cargo tree` may have to download crates.
const TREE_LIMIT: Duration = Duration::from_secs(1800);

type Features = BTreeSet<String>;
/// The features of each package, by name and version. A package that macros use too can have two sets.
type Tree = BTreeMap<String, BTreeSet<Features>>;

/// Returns one line for each problem.
pub(super) fn check(workspace: &Workspace) -> anyhow::Result<Vec<String>> {
    let demo = read_tree(&mut workspace.cargo(&["tree", "--edges", "no-dev", "--package", "sn17-cli"]))?;
    let mut aws_demo = workspace.cargo(&["tree", "--edges", "no-dev"]);
    dev_build::select(&mut aws_demo);
    let aws_demo = read_tree(&mut aws_demo)?;
    let mut problems = Vec::new();
    for difference in differences(&demo, &aws_demo, &[]) {
        problems.push(format!("{difference} between the demo and the AWS demo, {REMEDY}"));
    }

    // The demo has no AWS SDK, which is the largest part of the other builds.
    let mut shared = demo;
    shared.extend(aws_demo.into_iter().filter(|(package, _)| package.starts_with("aws-")));
    for packages in [
        Packages::Product,
        Packages::Aws,
        Packages::Faults,
        Packages::Lists,
        Packages::Snapshots,
        Packages::Tools,
    ] {
        let mut command = workspace.cargo(&["tree"]);
        packages.select(workspace, &mut command);
        let allowed: &[&str] = if matches!(packages, Packages::Snapshots) { &SNAPSHOT_FEATURES } else { &[] };
        for difference in differences(&shared, &read_tree(&mut command)?, allowed) {
            problems.push(format!(
                "{difference} between the demos and the tests of {}, {REMEDY}",
                packages.name()
            ));
        }
    }

    let mut shipped = workspace.cargo(&["tree", "--edges", "no-dev"]);
    shipped.args(dist::FEATURES);
    shipped.args(SHIPPED.into_iter().flat_map(|name| ["--package", name]));
    if read_tree(&mut shipped)?.keys().any(|package| package.starts_with(HACK)) {
        problems.push(format!(
            "a shipped program depends on {HACK}: `cargo tree --workspace -i {HACK}` shows which"
        ));
    }
    Ok(problems)
}

fn read_tree(command: &mut Command) -> anyhow::Result<Tree> {
    command.args(["--prefix", "none", "--format", "{p}|{f}|"]);
    Ok(parse(&process::succeed(command, TREE_LIMIT)?))
}

fn parse(output: &str) -> Tree {
    let mut tree = Tree::new();
    for line in output.lines() {
        let mut columns = line.split('|');
        let Some((package, features)) = columns.next().zip(columns.next()) else { continue };
        let features = features.split_terminator(',');
        tree.entry(package.to_owned()).or_default().insert(features.map(str::to_owned).collect());
    }
    tree
}

/// Describes the packages whose features in the demo are replaced by others in the tests.
/// A mere additional set belongs to a package that only the tests use both in macros and in programs.
fn differences(demo: &Tree, tests: &Tree, allowed: &[&str]) -> Vec<String> {
    let mut differences = Vec::new();
    for (package, in_demo) in demo {
        let Some(in_tests) = tests.get(package) else { continue };
        for (unused, added) in in_demo.difference(in_tests).zip(in_tests.difference(in_demo)) {
            let features: Vec<&str> = unused.symmetric_difference(added).map(String::as_str).collect();
            if features.iter().any(|feature| !allowed.contains(feature)) {
                differences.push(format!("{package} differs in `{}`", features.join(", ")));
            }
        }
    }
    differences
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_features_that_cause_a_second_compilation_are_reported() {
        let demo = parse("hex v1|alloc|\nlog v1||\nsyn v2|full|\nzip v1|aes,std|\n");
        let same = parse("hex v1|alloc| (*)\n\nsyn v2|full|\nsyn v2|visit|\ntar v1|std|\n");
        assert!(differences(&demo, &same, &[]).is_empty());
        let other = parse("hex v1|alloc|\nlog v1|std|\nzip v1|std|\n");
        assert_eq!(differences(&demo, &other, &[]), ["log v1 differs in `std`", "zip v1 differs in `aes`"]);
        assert_eq!(differences(&demo, &other, &["aes"]), ["log v1 differs in `std`"]);
    }
}
