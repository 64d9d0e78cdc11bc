//! The policy that `--policy` names: a built-in one, or a file.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use serde_json::{Value, json};
use sn17_core::policy::Policy;
use sn17_wire::json::JsonError;
use sn17_wire::policy::{from_json, migrate};

use crate::file::{TextFile, WRITTEN_BYTES_MAX};

/// Follows the remedy for any file that cannot be read.
const IF_MISSING: &str = "or name a built-in policy: `on-demand`, `default` or `small` \
    (`sn17 policy > FILE` writes a policy file to edit)";
const IF_MALFORMED: &str =
    "correct the file, which must be JSON (`sn17 policy` prints a valid policy to copy and edit)";

/// What `--policy` asks for. A file without the part `on_demand` only changes settings, so its meaning depends on the network.
#[derive(Clone, Debug)]
pub struct Request {
    pub policy: Policy,
    /// The policy that counts instead for a network that is on demand. None if the request says which kind it wants.
    pub if_on_demand: Option<Policy>,
    /// None for a built-in policy.
    pub file: Option<PathBuf>,
    /// What the operator wrote, without the defaults: a built-in policy's name, or JSON. The JSON has the part `on_demand`
    /// whenever the policy has it.
    pub text: String,
}

impl Request {
    /// Reads a file or, if there is none of that name, a built-in policy. Whether its values fit together is not checked.
    pub fn read(name: &Path) -> anyhow::Result<Self> {
        match name.to_str().and_then(Self::named) {
            _ if name.exists() => read_file(name),
            Some(request) => Ok(request),
            None => read_file(name).map_err(|error| anyhow::anyhow!("{error:#}, {IF_MISSING}")),
        }
    }

    /// Reads a file that holds the [`Self::text`] of a request, or the parameter `Policy` of a stack.
    pub fn read_saved(file: &Path) -> anyhow::Result<Self> {
        let text = TextFile::read_as(file, WRITTEN_BYTES_MAX, "a policy")?;
        Self::named(text.as_str().trim())
            .map_or_else(|| request_of(file, &text, &migrate::upgraded(text.as_str())), Ok)
    }

    /// The built-in policy `on-demand`, or else `default`.
    pub fn built_in(is_on_demand: bool) -> Self {
        if is_on_demand {
            Self::with_name("on-demand", Policy::on_demand())
        } else {
            Self::with_name("default", Policy::default())
        }
    }

    fn named(name: &str) -> Option<Self> {
        Policy::named(name).map(|policy| Self::with_name(name, policy))
    }

    fn with_name(name: &str, policy: Policy) -> Self {
        let text = name.to_owned();
        Self { policy, if_on_demand: None, file: None, text }
    }

    pub const fn is_on_demand(&self) -> bool {
        self.policy.on_demand.is_some()
    }

    /// The request as a network on demand takes it. `default` and `small` still name a competition.
    #[must_use]
    pub fn on_demand(self) -> Self {
        match (self.if_on_demand, with_on_demand(&self.text)) {
            (Some(policy), Ok(text)) => Self { policy, if_on_demand: None, text, ..self },
            _ => self,
        }
    }

    /// The request together with `--competition`.
    pub fn competition(self) -> anyhow::Result<Self> {
        anyhow::ensure!(
            self.policy.on_demand.is_none(),
            "--competition (SN17_COMPETITION) contradicts the on-demand policy: leave out one of them"
        );
        Ok(Self { if_on_demand: None, ..self })
    }
}

/// Reads a policy as a new network takes it.
pub fn read(name: &Path) -> anyhow::Result<Policy> {
    Ok(Request::read(name)?.policy)
}

/// Reads an operator's file. A removed setting is an error there, because the operator expects it to have an effect.
fn read_file(file: &Path) -> anyhow::Result<Request> {
    let text = TextFile::read_as(file, WRITTEN_BYTES_MAX, "a policy")?;
    let removed = migrate::removed_settings(text.as_str());
    anyhow::ensure!(
        removed.is_empty(),
        "{} has settings that no longer exist, because duels are always hidden and paired at random: remove `{}`",
        file.display(),
        removed.join("`, `")
    );
    request_of(file, &text, text.as_str())
}

/// `json` is the file's text, or its upgraded form.
fn request_of(file: &Path, text: &TextFile, json: &str) -> anyhow::Result<Request> {
    let policy = from_json(json).map_err(|JsonError { path, cause }| {
        let setting = if path.is_empty() { path } else { format!("in `{path}`, ") };
        anyhow::anyhow!("{setting}{}; {IF_MALFORMED}", text.malformed(&cause))
    });
    let no_policy = || format!("{} is not a policy", file.display());
    let policy = policy.with_context(no_policy)?;
    let names_its_kind = policy.on_demand.is_some();
    let if_on_demand =
        if names_its_kind { None } else { Some(over_on_demand(json).with_context(no_policy)?) };
    Ok(Request { policy, if_on_demand, file: Some(file.to_owned()), text: json.trim().to_owned() })
}

/// The policy `on-demand` with the settings of a file that lacks that part.
fn over_on_demand(text: &str) -> Result<Policy, JsonError> {
    from_json(&with_on_demand(text)?)
}

fn with_on_demand(text: &str) -> serde_json::Result<String> {
    let mut parts: serde_json::Map<String, Value> = serde_json::from_str(text)?;
    parts.insert("on_demand".to_owned(), json!({}));
    serde_json::to_string_pretty(&parts)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_text(text: &str) -> anyhow::Result<Policy> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), text).unwrap();
        read(file.path())
    }

    #[test]
    fn a_policy_is_read_with_any_mark_and_line_ends() {
        let policy = read_text("\u{feff}{\r\n\"miners\": {\"cooldown_secs\": 120}}\r\n").unwrap();
        assert_eq!(policy.miners.cooldown_secs, 120);
    }

    #[test]
    fn a_wrong_setting_is_named_with_its_section() {
        for (text, place, words) in [
            (
                r#"{"miners": {"cooldown": 1}}"#,
                "in `miners`, ",
                "`cooldown`, expected one of `cooldown_secs`",
            ),
            (r#"{"miner": {}}"#, "", "unknown field `miner`, expected one of "),
            (r#"{"glicko": {"initial": {"raiting": 1}}}"#, "in `glicko.initial`, ", "`rating`"),
            (r#"{"on_demand": {"idle": 1}}"#, "in `on_demand`, ", "`idle_secs`"),
            (r#"{"tasks": {"copies": "2"}}"#, "in `tasks.copies`, ", "expected a whole number"),
        ] {
            let error = format!("{:#}", read_text(text).unwrap_err());
            assert!(error.contains(&format!(" is not a policy: {place}line 1, column ")), "{error}");
            assert!(error.contains(words), "{error}");
        }
    }

    #[test]
    fn a_built_in_policy_has_a_name_unless_a_file_has_it() {
        assert_eq!(read(Path::new("small")).unwrap(), Policy::small());
        assert_eq!(read(Path::new("default")).unwrap(), Policy::default());
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("small");
        std::fs::write(&file, "{}").unwrap();
        assert_eq!(read(&file).unwrap(), Policy::default());
        let error = format!("{:#}", read(Path::new("smal")).unwrap_err());
        assert!(
            error.contains("correct the path, or name a built-in policy")
                && error.contains("cannot read smal"),
            "{error}"
        );
    }

    #[test]
    fn a_file_changes_the_settings_of_either_kind() {
        let file = tempfile::NamedTempFile::new().unwrap();
        // The deadline is a competition's default, and must not be lost for that.
        std::fs::write(file.path(), r#"{"tasks": {"kept_days": 9, "deadline_secs": 600}}"#).unwrap();
        let request = Request::read(file.path()).unwrap();
        let with_settings = |mut policy: Policy| {
            policy.tasks.kept_days = 9;
            policy.tasks.deadline_secs = 600;
            policy
        };
        assert_eq!(request.clone().on_demand().policy, with_settings(Policy::on_demand()));
        let mut competition = with_settings(Policy::default());
        competition.tasks.fit_few_miners = false;
        assert_eq!(request.competition().unwrap().on_demand().policy, competition);
    }

    #[test]
    fn a_built_in_policy_names_its_kind() {
        let named = |name| Request::read(Path::new(name)).unwrap();
        assert_eq!(named("default").on_demand().policy, Policy::default());
        assert!(named("on-demand").competition().is_err());
    }

    #[test]
    fn removed_settings_are_an_error_in_an_operators_file_and_are_dropped_from_a_saved_policy() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let text =
            r#"{"duels": {"choice": "closest", "per_minute": 2}, "incentives": {"hidden_duels": true}}"#;
        std::fs::write(file.path(), text).unwrap();
        let error = Request::read(file.path()).unwrap_err().to_string();
        assert!(error.ends_with("remove `duels.choice`, `incentives.hidden_duels`"), "{error}");

        let saved = Request::read_saved(file.path()).unwrap();
        assert_eq!(saved.policy.duels.per_minute, 2);
        assert_eq!(read_text(&saved.text).unwrap(), saved.policy);
        assert_eq!(saved.on_demand().policy.duels.per_minute, 2);
    }

    #[test]
    fn a_broken_policy_is_quoted() {
        let error = format!("{:#}", read_text("{\n  \"tasks\": {\"copies\": 2,}\n}").unwrap_err());
        assert!(error.contains("line 2") && error.contains(": trailing comma;"), "{error}");
        for text in ["{,}", "", "tasks: 1", r#"{"tasks": {"copies": "2"}}"#] {
            let error = format!("{:#}", read_text(text).unwrap_err());
            assert!(error.ends_with(IF_MALFORMED), "{error}");
        }
    }
}
