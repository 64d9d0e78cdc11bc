//! Checks that the task encodings and the ledger's write methods are each used in one place, and that no caller patches a rule of
//! `sn17-core`. ADR 49 explains each exception.

use fs_err as fs;
use walkdir::WalkDir;

use crate::workspace::Workspace;

/// Code that only some files may contain.
struct Boundary {
    /// The rule applies to the `src` files below these folders.
    folders: &'static [&'static str],
    /// Compared with the [normalised](normalise) code.
    patterns: &'static [&'static str],
    /// Path prefixes.
    allowed: &'static [&'static str],
    advice: &'static str,
}

/// The crates that call the rules.
const CALLERS: &[&str] = &["crates/domain", "crates/teams", "crates/app", "crates/http"];
const CHANGE_THE_RULE: &str =
    "change the rule in `sn17-core`, and pass what it needs as an option in `sn17_core::internal`";

const BOUNDARIES: [Boundary; 6] = [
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
            // It counts what transactions have ended, and must give up after a few conflicts (ADR 71).
            "crates/app/src/process/tally.rs",
        ],
        advice: "write a decision, and run it with `transaction::transact`",
    },
    // Only a match on this variant reaches a step's writes.
    Boundary {
        folders: CALLERS,
        patterns: &["::Commit{", "Step::{", "Step::*"],
        allowed: &[
            "crates/domain/src/transaction",
            "crates/domain/src/model/stored",
            "crates/app/src/transaction",
        ],
        advice: CHANGE_THE_RULE,
    },
    // A write that bypasses a rule.
    Boundary {
        folders: CALLERS,
        patterns: &["Write::create(", "Write::replace(", "Write::delete(", "Change::Put("],
        allowed: &[
            "crates/domain/src/transaction",
            "crates/domain/src/model/stored",
            // These decisions are rules of their own, which `sn17-core` does not have.
            "crates/domain/src/decisions/creation.rs",
            "crates/domain/src/decisions/judge_wait.rs",
            "crates/teams/src/decisions/votes/overruling.rs",
        ],
        advice: CHANGE_THE_RULE,
    },
    // An altered policy, or altered rules of a policy.
    Boundary {
        folders: CALLERS,
        patterns: &[
            "mutpolicy:",
            "mutrules:",
            "tx.policy=",
            "letmut=*policy",
            "letmut=policy",
            "letmut=*rules",
            "letmut=rules;",
            "letmut=*tx.policy",
            "letmut=tx.policy",
            "letmut=app.policy",
            "letmut=self.policy",
            ",..rules",
            ",..*policy",
            ",..*tx.policy",
            ",..*rules",
            ",..policy",
            ",..tx.policy",
            ",..app.policy",
            ",..self.policy",
        ],
        allowed: &[
            "crates/domain/src/decisions/creation.rs",
            "crates/domain/src/model/ranking.rs",
            "crates/app/src/prompts/following.rs",
        ],
        advice: CHANGE_THE_RULE,
    },
    // A falsified view.
    Boundary {
        folders: &["crates/domain", "crates/teams", "crates/app"],
        patterns: &[
            "view.clone()",
            "view.insert(",
            "view.share(",
            ".insert(Key::",
            "View::default(",
            ".with_items(",
        ],
        allowed: &[
            "crates/app/src/transaction",
            // These combine several reads into one view.
            "crates/app/src/competition/duels.rs",
            "crates/app/src/miners/verdicts.rs",
        ],
        advice: CHANGE_THE_RULE,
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
    // Tests build views, policies and writes by hand.
    let product = source.split("#[cfg(test)]\nmod tests {").next().filter(|_| !path.ends_with("/tests.rs"));
    let code = normalise(product.unwrap_or_default());
    let mut faults = Vec::new();
    for boundary in
        BOUNDARIES.iter().filter(|rule| is_below(path, rule.folders) && !is_below(path, rule.allowed))
    {
        let found = boundary.patterns.iter().filter(|pattern| code.contains(**pattern));
        faults.extend(found.map(|pattern| format!("{path} contains `{pattern}`: {}", boundary.advice)));
    }
    faults
}

/// Removes whitespace, and the names and types of mutable variables: `let mut copy = *policy` becomes `letmut=*policy`.
fn normalise(source: &str) -> String {
    let mut code = String::new();
    let mut previous = ["", ""];
    let mut is_binding = false;
    for word in source.split_whitespace() {
        is_binding = (is_binding || previous == ["let", "mut"]) && word != "=" && !word.ends_with(';');
        if !is_binding {
            code.push_str(word);
        }
        previous = [previous[1], word];
    }
    code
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

    #[test]
    fn no_decision_patches_a_rule() {
        for patch in [
            "let Step::Commit { writes, .. } = &mut step else { return };",
            "use sn17_core::ledger::Step::*;",
            "tx.write(Write::replace(key, row, item));",
            "let mut stretched = *policy;",
            "let mut stretched = app.policy;",
            "let mut copy: Policy = *policy;",
            "let mut duels = tx.policy.duels;",
            "Pace::fixed(&DuelRules {\n    per_minute,\n    ..policy.duels\n})",
            "let mut falsified = view.clone();",
        ] {
            for path in ["crates/domain/src/model/slowdown.rs", "crates/teams/src/decisions/queue.rs"] {
                assert!(!violations(path, patch).is_empty(), "{path}: {patch}");
            }
            assert_eq!(violations("crates/core/src/pull.rs", patch).len(), 0, "{patch}");
            let in_test = format!("#[cfg(test)]\nmod tests {{ {patch} }}");
            assert_eq!(violations("crates/domain/src/model/slowdown.rs", &in_test).len(), 0, "{patch}");
        }
    }
}
