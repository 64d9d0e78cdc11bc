//! The operator's own rules for prompts: words that none may have, and a service that is asked.

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Context as _;
use clap::Args;
use sn17_app::PromptCheck;
use sn17_environment::file::WRITTEN_BYTES_MAX;
use sn17_lists::{Kind, ListFile};
use sn17_llm::ModerationArgs;
use sn17_wire::prompt::RefusedWords;

/// By default there are no such rules.
#[derive(Args, Clone, Debug, Default)]
pub struct PromptCheckArgs {
    /// A text file of blocked words and phrases, one per line. Prompts that contain any of them are rejected.
    #[arg(long, env = "SN17_REFUSED_WORDS", value_name = "FILE")]
    pub refused_words: Option<PathBuf>,
    #[command(flatten)]
    pub moderation: ModerationArgs,
}

impl PromptCheckArgs {
    /// The words of the file; none without one.
    pub(super) fn words(&self) -> anyhow::Result<RefusedWords> {
        let Some(file) = &self.refused_words else { return Ok(RefusedWords::default()) };
        let entries = ListFile::read(file, WRITTEN_BYTES_MAX)?.entries(Kind::Words)?;
        let words = RefusedWords::of_lines(entries.iter().map(|(line, text)| (*line, text.as_str())));
        words.with_context(|| format!("{} is not a valid list of blocked words", file.display()))
    }

    /// Who refuses prompts, as `serve` prints it at its start; none if nobody does.
    pub(super) fn line(&self) -> Option<String> {
        let words = self.refused_words.as_ref().map(|file| format!("the words in {}", file.display()));
        let service = self.moderation.moderation_url.clone();
        let rules: Vec<String> = words.into_iter().chain(service).collect();
        (!rules.is_empty()).then(|| format!("checked by {}", rules.join(" and by ")))
    }

    /// The check of each prompt.
    pub(super) fn check(&self, words: RefusedWords) -> anyhow::Result<PromptCheck> {
        let check = PromptCheck::new(words);
        let Some(moderation) =
            self.moderation.moderation().context("--moderation-url (SN17_MODERATION_URL)")?
        else {
            return Ok(check);
        };
        let moderation = Arc::new(moderation);
        Ok(check.asking(move |prompt| {
            let moderation = Arc::clone(&moderation);
            async move { moderation.check(prompt).await }
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(text: &[u8]) -> anyhow::Result<RefusedWords> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), text).unwrap();
        PromptCheckArgs { refused_words: Some(file.path().to_owned()), ..PromptCheckArgs::default() }.words()
    }

    #[test]
    fn a_list_is_read_in_any_encoding_and_its_wrong_line_is_named() {
        let utf16: Vec<u8> = "\u{feff}gun\r\nknife".encode_utf16().flat_map(u16::to_le_bytes).collect();
        assert_eq!(words(&utf16).unwrap().find("a knife"), Some("knife"));
        let table = words(b"word,reason\ngun,weapons\n\nknife,weapons\n").unwrap();
        assert_eq!((table.find("a knife"), table.find("weapons for a reason")), (Some("knife"), None));
        let error = format!("{:#}", words(b"word,reason\ngun,\n***,\n").unwrap_err());
        assert!(error.ends_with("line 3: `***` has no letter or digit"), "{error}");
        let error = format!("{:#}", words(b"gun\n\n***\n").unwrap_err());
        assert!(
            error.ends_with(" is not a valid list of blocked words: line 3: `***` has no letter or digit"),
            "{error}"
        );
        assert!(PromptCheckArgs::default().words().unwrap().is_empty());
    }
}
