//! The operator's own prompts for synthetic tasks: a plain list, a table, or JSON as a collector and data sets have it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use serde_json::Value;
use sn17_core::policy::TaskRules;
use sn17_environment::file::{LIST_BYTES_MAX, TextFile};
use sn17_wire::client::{ClientError, read_prompt};
use sn17_wire::prompt::RefusedWords;

use crate::delimited;

/// Names of columns, and of members of JSON objects, that hold prompts. `prompts` is a collector's, the others are those of
/// data sets.
const NAMES: [&str; 4] = ["prompts", "prompt", "text", "caption"];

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
        Self::read(&TextFile::read_list(file, LIST_BYTES_MAX, "a list of prompts")?, rules, words)
    }

    pub(crate) fn read(text: &TextFile, rules: &TaskRules, words: &RefusedWords) -> anyhow::Result<Self> {
        let file = text.file();
        let entries =
            entries(text).with_context(|| format!("{} is not a valid list of prompts", file.display()))?;
        let mut list = Self { file: file.to_owned(), prompts: Vec::new(), refused: BTreeMap::new() };
        let mut seen = BTreeSet::new();
        for entry in &entries {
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

/// The prompts of a file, unfiltered.
fn entries(text: &TextFile) -> anyhow::Result<Vec<String>> {
    if !is_json(text.as_str()) {
        let entries = delimited::entries(text.as_str(), &NAMES)?;
        return Ok(entries.into_iter().map(|(_, prompt)| prompt).collect());
    }
    let mut entries = Vec::new();
    // One value, or one a line.
    for value in serde_json::Deserializer::from_str(text.as_str()).into_iter() {
        collect(value.map_err(|error| text.malformed(&error))?, &mut entries)?;
    }
    Ok(entries)
}

/// Whether a text begins as JSON with prompts does. No prompt may have such a bracket, but a line such as `[draft] a fox`
/// is one of a plain list.
fn is_json(text: &str) -> bool {
    // JSON has no comments; where somebody writes one, the error says so.
    let lines = text.lines().filter(|line| !line.trim_start().starts_with("//"));
    let mut characters = lines.flat_map(str::chars).filter(|character| !character.is_whitespace());
    matches!(characters.next(), Some('[' | '{'))
        && matches!(characters.next(), None | Some('"' | '\'' | '“' | '[' | ']' | '{' | '}'))
}

/// Adds the prompts of a JSON value: a text, a list, or an object with one of [`NAMES`].
fn collect(value: Value, entries: &mut Vec<String>) -> anyhow::Result<()> {
    match value {
        Value::Null => {}
        Value::String(text) if text.trim().is_empty() => {}
        Value::String(text) => entries.push(text),
        Value::Array(values) => {
            for value in values {
                collect(value, entries)?;
            }
        }
        Value::Object(mut members) => {
            let name =
                NAMES.iter().find_map(|name| members.keys().find(|key| key.eq_ignore_ascii_case(name)));
            let prompts = name.cloned().and_then(|name| members.remove(&name));
            let prompts = prompts.with_context(|| {
                let names: Vec<&str> = members.keys().map(String::as_str).take(5).collect();
                format!("an object has `{}` instead of `prompts`", names.join("`, `"))
            })?;
            collect(prompts, entries)?;
        }
        Value::Bool(_) | Value::Number(_) => {
            anyhow::bail!("prompt {} is {value}, which is not text", entries.len() + 1)
        }
    }
    Ok(())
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
        ] {
            let list = load(text).unwrap();
            assert_eq!(list.prompts, [ROBOT, TEAPOT], "{text}");
            assert!(
                list.to_string().starts_with("2 of 2 in /") && !list.to_string().contains("left out"),
                "{list}"
            );
        }
        assert_eq!(load("1. a red wooden robot").unwrap().prompts, ["1. a red wooden robot"]);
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
            (
                "[\"a red wooden robot\"\n \"a fox\"]",
                "line 2, column 2, in `\"a fox\"]`: expected `,` or `]`",
            ),
            (r#"{"prompts": 7}"#, "prompt 1 is 7, which is not text"),
            (r#"{"words": ["a red wooden robot"]}"#, "an object has `words` instead of `prompts`"),
            ("// mine\n[\"a red wooden robot\"]", "line 1, column 1, in `// mine`: expected value"),
            ("['a red wooden robot']", "line 1, column 2, in `['a red wooden robot']`: expected value"),
        ] {
            let error = format!("{:#}", load(text).unwrap_err());
            assert!(error.contains("is not a valid list of prompts: ") && error.contains(words), "{error}");
        }
    }
}
