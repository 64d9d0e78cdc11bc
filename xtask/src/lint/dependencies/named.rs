//! The crates that the system must be built on, each a direct dependency of the packages whose business it is.

use crate::workspace::{Dependency, Workspace};

struct Named {
    dependency: &'static str,
    /// Packages that declare it; cargo-shear sees to it that they use it.
    packages: &'static [&'static str],
}

const NAMED: &[Named] = &[
    Named { dependency: "worker", packages: &["sn17-edge-worker"] },
    Named { dependency: "wasm-bindgen", packages: &["sn17-edge-worker"] },
    Named { dependency: "spin-sdk", packages: &["sn17-edge-spin"] },
    Named { dependency: "lambda_http", packages: &["sn17-functions"] },
    Named { dependency: "lambda_runtime", packages: &["sn17-functions"] },
    Named { dependency: "aws-sdk-dynamodb", packages: &["sn17-aws"] },
    Named { dependency: "aws-sdk-s3", packages: &["sn17-aws"] },
    Named { dependency: "ort", packages: &["sn17-score"] },
    Named { dependency: "wgpu", packages: &["sn17-render"] },
    Named {
        dependency: "serde",
        packages: &["sn17-aws", "sn17-cli", "sn17-http", "sn17-llm", "sn17-score", "sn17-jobs"],
    },
    Named {
        dependency: "tracing",
        packages: &[
            "sn17-app",
            "sn17-aws",
            "sn17-cli",
            "sn17-edge-spin",
            "sn17-edge-worker",
            "sn17-functions",
            "sn17-gpu-workers",
            "sn17-http",
            "sn17-llm",
            "sn17-score",
            "sn17-jobs",
        ],
    },
];

/// Names whoever lacks a crate that it must use.
pub(super) fn check(workspace: &Workspace, faults: &mut Vec<String>) {
    for Named { dependency, packages } in NAMED {
        for name in *packages {
            let Some(package) = workspace.packages.iter().find(|package| package.name == *name) else {
                faults.push(format!("{name}: must depend on {dependency}, and is not there"));
                continue;
            };
            let is_declared = |declared: &Dependency| declared.name == *dependency && declared.kind.is_none();
            if !package.dependencies.iter().any(is_declared) {
                faults.push(format!("{name}: must depend on {dependency} directly"));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_crate_is_listed_once() {
        let mut names: Vec<_> = NAMED.iter().map(|named| named.dependency).collect();
        names.sort_unstable();
        let listed = names.len();
        names.dedup();
        assert_eq!(names.len(), listed);
    }
}
