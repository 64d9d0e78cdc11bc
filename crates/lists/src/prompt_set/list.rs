//! The operator's own prompts for synthetic tasks: a plain list, a table, or JSON as a collector and data sets have it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::{Path, PathBuf};

use sn17_core::policy::TaskRules;
use sn17_environment::file::LIST_BYTES_MAX;
use sn17_wire::client::{ClientError, read_prompt};
use sn17_wire::prompt::RefusedWords;

use crate::{Kind, ListFile};

/// The usable prompts of a file, and why the others are not.
#[derive(Debug)]
pub struct PromptList {
    file: PathBuf,
    pub prompts: Vec<String>,
    refused: BTreeMap<&'static str, Refusals>,
}

/// The prompts that are left out for one reason.
#[derive(Debug)]
struct Refusals {
    count: usize,
    first: String,
}

impl PromptList {
    /// Reads a file. A person has written it, so its prompts obey the rules for clients' prompts and no others. Fails if it
    /// has prompts, and none can be used.
    pub fn load(file: &Path, rules: &TaskRules, words: &RefusedWords) -> anyhow::Result<Self> {
        Self::read(&ListFile::read(file, LIST_BYTES_MAX)?, rules, words)
    }

    pub(crate) fn read(source: &ListFile, rules: &TaskRules, words: &RefusedWords) -> anyhow::Result<Self> {
        let (file, entries) = (&source.path, source.entries(Kind::Prompts)?);
        let mut list = Self { file: file.clone(), prompts: Vec::new(), refused: BTreeMap::new() };
        let mut seen = BTreeSet::new();
        for (_, entry) in &entries {
            let reason = match read_prompt(entry, rules.prompt_chars_min, rules.prompt_chars_max) {
                Err(error) => reason(&error),
                Ok(prompt) if words.find(&prompt).is_some() => "with a blocked word",
                Ok(prompt) if seen.contains(&prompt) => "repeated",
                Ok(prompt) => {
                    seen.insert(prompt.clone());
                    list.prompts.push(prompt);
                    continue;
                }
            };
            let refusals =
                list.refused.entry(reason).or_insert_with(|| Refusals { count: 0, first: entry.clone() });
            refusals.count += 1;
        }
        anyhow::ensure!(entries.is_empty() || !list.prompts.is_empty(), "no prompt can be used: {list}");
        for (reason, Refusals { count, first }) in &list.refused {
            tracing::warn!(count, first, "prompts of {} are left out: {reason}", file.display());
        }
        Ok(list)
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "only these three are about a text alone")]
const fn reason(error: &ClientError) -> &'static str {
    match error {
        ClientError::PromptTooShort { .. } => "too short",
        ClientError::PromptTooLong { .. } => "too long",
        _ => "with a forbidden character",
    }
}

/// `2 of 4 in prompts.txt; left out: 1 repeated, 1 too short`
impl fmt::Display for PromptList {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { file, prompts, refused } = self;
        let all = prompts.len() + refused.values().map(|refusals| refusals.count).sum::<usize>();
        write!(formatter, "{} of {all} in {}", prompts.len(), file.display())?;
        if all == 0 {
            return formatter.write_str(", so the built-in ones");
        }
        let reasons: Vec<String> =
            refused.iter().map(|(reason, refusals)| format!("{} {reason}", refusals.count)).collect();
        if reasons.is_empty() { Ok(()) } else { write!(formatter, "; left out: {}", reasons.join(", ")) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn load(text: &str) -> anyhow::Result<PromptList> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), text).unwrap();
        PromptList::load(file.path(), &TaskRules::default(), &RefusedWords::read("dragon").unwrap())
    }

    const ROBOT: &str = "a red wooden robot";
    const TEAPOT: &str = "a blue ceramic teapot";

    #[test]
    fn a_file_is_read_as_what_it_is() {
        for text in [
            "a red wooden robot\na blue ceramic teapot",
            "\u{feff}a red wooden robot\r\n\r\n  # pots\r\na blue ceramic teapot\r\n",
            "[\n  \"a red wooden robot\",\n  \"a blue ceramic teapot\"\n]\n",
            r#"{"prompts": ["a red wooden robot", "a blue ceramic teapot"]}"#,
            r#"[{"prompt": "a red wooden robot"}, {"id": 7, "text": "a blue ceramic teapot"}, {"text": null}]"#,
            "{\"prompt\": \"a red wooden robot\"}\n{\"prompt\": \"a blue ceramic teapot\"}\n",
            "\u{feff}a red wooden robot\n\u{feff}a blue ceramic teapot",
            "\"a red wooden robot\",\n\"a blue ceramic teapot\",\n",
            "id,prompt\n1,a red wooden robot\n2,a blue ceramic teapot\n",
            "1. a red wooden robot\n2. a blue ceramic teapot\n",
        ] {
            let list = load(text).unwrap();
            assert_eq!(list.prompts, [ROBOT, TEAPOT], "{text}");
            assert!(
                list.to_string().starts_with("2 of 2 in /") && !list.to_string().contains("left out"),
                "{list}"
            );
        }
    }

    #[test]
    fn a_list_obeys_the_rules_for_clients_prompts() {
        let written = ["plain blue teapot", "Дракон из дерева", "[draft] a “red” fox", "fox", "緑のロボット"];
        let list = load(&written.join("\n")).unwrap();
        assert_eq!(list.prompts, written.map(|prompt| prompt.replace(['“', '”'], "\"")));
        let list = load("a fox\nan\u{1b} owl\na large green dragon\na fox\n?\nox\n").unwrap();
        assert_eq!(list.prompts, ["a fox"]);
        let said = list.to_string();
        let reasons =
            "; left out: 1 repeated, 2 too short, 1 with a blocked word, 1 with a forbidden character";
        assert!(said.starts_with("1 of 6 in ") && said.ends_with(reasons), "{said}");
        let none = load("ox\n?").unwrap_err().to_string();
        assert!(
            none.starts_with("no prompt can be used: 0 of 2 in ") && none.ends_with("2 too short"),
            "{none}"
        );
    }

    #[test]
    fn a_file_without_prompts_leaves_the_built_in_ones() {
        for text in ["", "# none yet\n", "[]", r#"{"prompts": []}"#] {
            let list = load(text).unwrap();
            assert!(list.prompts.is_empty() && list.to_string().ends_with("so the built-in ones"), "{list}");
        }
    }

    #[test]
    fn broken_json_is_named() {
        for (text, words) in [
            ("[\"a red wooden robot\"\n \"a fox\"]", "line 2, column 2: expected `,` or `]`"),
            (r#"{"prompts": 7}"#, "prompt 1 is not a string"),
            (r#"{"words": ["a red wooden robot"]}"#, "an object has `words` instead of `prompts`"),
            ("// mine\n[\"a red wooden robot\"]", "line 1, column 1: expected value"),
            ("['a red wooden robot']", "line 1, column 2: expected value"),
        ] {
            let error = format!("{:#}", load(text).unwrap_err());
            assert!(error.contains("is not a valid list of prompts: ") && error.contains(words), "{error}");
        }
    }
}
