//! The parameter `Revision`, which no operator should have to set.
//!
//! SAM's transform publishes a function's version for new code, but does not see the values of parameters. With a
//! `Revision` it publishes exactly when that changes, so it has to stand for everything that a version holds.

use std::path::Path;

use anyhow::Context;
use fs_err as fs;
use serde_json::json;
use sha2::{Digest, Sha256};
use walkdir::WalkDir;

use crate::account::{Account, PLACEHOLDER_SUFFIX};
use crate::models::sha256;
use crate::parameters::Parameters;
use crate::sdk::rows;
use crate::stack::Stack;

pub const REVISION: &str = "Revision";
/// The transform takes so many characters into the name of a version.
const CHARACTERS: usize = 10;

/// A hash of the template, the code beside it, the parameters and the versions of secrets. A `Revision` that an operator
/// names goes into it.
pub fn of(template: &Path, parameters: &Parameters, secrets: &[String]) -> anyhow::Result<String> {
    let mut values = parameters.all();
    values.insert(REVISION.to_owned(), parameters.set.get(REVISION).cloned().unwrap_or_default());
    let mut hasher = Sha256::new_with_prefix(serde_json::to_vec(&(values, secrets))?);
    let text = fs::read_to_string(template)?;
    hasher.update(&text);
    let root = template.parent().context("a template lies in a folder")?;
    for code in text.lines().filter_map(|line| line.trim().strip_prefix("CodeUri: ")) {
        for entry in WalkDir::new(root.join(code)).sort_by_file_name() {
            let entry = entry?;
            if entry.path().is_file() {
                hasher.update(sha256(entry.path())?);
            }
        }
    }
    Ok(hex::encode(hasher.finalize()).chars().take(CHARACTERS).collect())
}

/// The versions of the secrets that have been changed since they were made: functions read theirs only when they start.
///
/// A first version is left out, since the stack's own secrets are not there before its first deployment.
pub fn changed_secrets(
    account: &Account,
    stack: &str,
    parameters: &Parameters,
) -> anyhow::Result<Vec<String>> {
    let mut ids =
        ["GeneratorKeysSecretArn", "JudgeKeySecretArn", "ModerationKeySecretArn", "PromptKeysSecretArn"]
            .map(|name| parameters.get(name))
            .to_vec();
    if parameters.before().is_some() {
        let stack = Stack::get(account, stack)?;
        ids.extend([stack.output("AdminKeySecretArn")?, stack.physical_id(account, "ApiKeySecret")?]);
    }
    let mut current = Vec::new();
    for id in ids.iter().filter(|id| !id.is_empty() && !id.ends_with(PLACEHOLDER_SUFFIX)) {
        let secret = account.sdk.call("secretsmanager", "describe_secret", json!({ "SecretId": id }));
        let secret =
            secret.with_context(|| format!("cannot find the secret {id}: check its ARN and its region"))?;
        let with_stage = |stage: &str| {
            let mut versions = secret["VersionIdsToStages"].as_object()?.iter();
            versions
                .find(|(_, stages)| rows(stages).any(|has| has == stage))
                .map(|(version, _)| version.clone())
        };
        current.extend(with_stage("AWSPREVIOUS").and_then(|_| with_stage("AWSCURRENT")));
    }
    Ok(current)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parameters::tests::parameters;

    #[test]
    fn it_changes_with_code_template_and_values_and_with_nothing_else() {
        let root = tempfile::tempdir().unwrap();
        let (template, folder) = (root.path().join("template.yaml"), root.path().join("code"));
        fs::create_dir_all(&folder).unwrap();
        let revision = |text: &str, code: &str, present: &str, named: &str| {
            fs::write(&template, format!("{text}\n  CodeUri: code/")).unwrap();
            fs::write(folder.join("bootstrap"), code).unwrap();
            of(&template, &parameters(present, named).unwrap(), &[]).unwrap()
        };
        let first = revision("text", "code", "", "WaitingMiners=2");
        assert_eq!(
            revision("text", "code", &format!("Worker=auto WaitingMiners=2 Revision={first}"), ""),
            first
        );
        assert_ne!(revision("text", "code", "WaitingMiners=2", "WaitingMiners=3"), first);
        assert_ne!(revision("text", "new code", "WaitingMiners=2", ""), first);
        assert_ne!(revision("new text", "code", "WaitingMiners=2", ""), first);
        assert_ne!(revision("text", "code", "WaitingMiners=2", "Revision=again"), first);
    }
}
