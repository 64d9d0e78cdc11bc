//! Checks that the task encodings and the ledger's write methods are each used in one place.

use fs_err as fs;
use walkdir::WalkDir;

use crate::workspace::Workspace;

/// Code that only some files may contain.
struct Boundary {
    /// The rule applies to the `src` files below these folders.
    folders: &'static [&'static str],
    /// Compared without whitespace.
    patterns: &'static [&'static str],
    /// Path prefixes.
    allowed: &'static [&'static str],
    advice: &'static str,
}

const BOUNDARIES: [Boundary; 2] = [
    Boundary {
        folders: &["crates", "functions", "edge", "gpu-workers"],
        patterns: &[
            "queue_times(",
            "calendar_horizon",
            ".is_in_library()",
            ".library_bytes()",
            ".is_surplus()",
            ".extras().kept",
            "NEW_IN_LIBRARY",
            "ADOPTED_BY_LIBRARY",
        ],
        allowed: &["crates/core/", "crates/domain/src/model/stored"],
        advice: "use `Schedule::of`, `Retention::of` or `TaskModel`",
    },
    Boundary {
        folders: &["crates/app", "crates/http"],
        patterns: &["ledger.transact(", ".write_record(", "records::update(", "records::write(", "count_up("],
        allowed: &[
            "crates/app/src/transaction",
            "crates/app/src/records.rs",
            // Two checkpoints and a counter, which ADR 49 explains.
            "crates/app/src/competition/gallery.rs",
            "crates/app/src/library/archive_round.rs",
            "crates/app/src/miners/submissions/waiting.rs",
        ],
        advice: "write a decision, and run it with `transaction::transact`",
    },
];

/// Returns one line for each violation.
pub(crate) fn check(workspace: &Workspace) -> anyhow::Result<Vec<String>> {
    let mut faults = Vec::new();
    for package in &workspace.packages {
        for file in WalkDir::new(package.manifest_path.with_file_name("src")).into_iter().flatten() {
            if file.path().extension().is_some_and(|extension| extension == "rs") {
                let path = workspace.relative(file.path());
                faults.extend(violations(&path.to_string_lossy(), &fs::read_to_string(file.path())?));
            }
        }
    }
    Ok(faults)
}

fn violations(path: &str, source: &str) -> Vec<String> {
    let code: String = source.split_whitespace().collect();
    let mut faults = Vec::new();
    for boundary in
        BOUNDARIES.iter().filter(|rule| is_below(path, rule.folders) && !is_below(path, rule.allowed))
    {
        let found = boundary.patterns.iter().filter(|pattern| code.contains(**pattern));
        faults.extend(found.map(|pattern| format!("{path} contains `{pattern}`: {}", boundary.advice)));
    }
    faults
}

fn is_below(path: &str, prefixes: &[&str]) -> bool {
    prefixes.iter().any(|prefix| path.starts_with(prefix))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_is_allowed_only_in_its_own_module() {
        let source = "task.queue_times();\napp.ports\n    .ledger\n    .transact(id)";
        assert_eq!(violations("crates/app/src/queue.rs", source).len(), 2);
        assert_eq!(violations("crates/app/src/transaction/attempt.rs", source).len(), 1);
        assert_eq!(violations("crates/domain/src/model/stored.rs", source).len(), 0);
    }
}
