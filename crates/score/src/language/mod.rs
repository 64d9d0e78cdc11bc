//! Which text prompts a set of models reads.

use serde::{Deserialize, Serialize};
use sn17_core::language::{is_english, is_in_common_script};

/// The languages that a text tower reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Languages {
    /// English alone. For other prompts the quality alone decides.
    #[default]
    English,
    /// Those of Europe, Arabic, Chinese, Japanese and Korean.
    Many,
}

impl Languages {
    /// Whether the text tower reads this text.
    pub fn has(self, text: &str) -> bool {
        match self {
            Self::English => is_english(text),
            Self::Many => is_in_common_script(text),
        }
    }
}
