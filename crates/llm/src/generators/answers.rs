//! Parses the models' answers to the generators.

use serde::Deserialize;

use crate::answer;

/// Maximum number of prompts read from a list.
const LINES_MAX: usize = 1_000;
/// A prompt with one of these characters has markup or several lines. The filters would remove them, and keep the tag's name.
const MARKUP: [char; 8] = ['<', '>', '[', ']', '{', '}', '|', '\n'];
/// Maximum length of the name of a category or an object that a model chooses, in characters.
const NAME_CHARS_MAX: usize = 60;

/// The answer to a request for a sentence.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub(super) struct Written {
    /// The category, in lower case.
    pub(super) category: String,
    /// The object, in lower case.
    pub(super) object: String,
    pub(super) prompt: String,
}

#[derive(Deserialize)]
struct List {
    prompts: Vec<String>,
}

/// Parses the answer to a request for a list; `None` if it has another format or markup.
pub(super) fn list(text: &str) -> Option<Vec<String>> {
    let List { prompts } = answer::object(text)?;
    prompts.iter().take(LINES_MAX).map(|prompt| plain(prompt)).collect()
}

/// Parses the answer to a request for a sentence; `None` if it has another format, markup or an invalid name.
pub(super) fn written(text: &str) -> Option<Written> {
    let Written { category, object, prompt } = answer::object(text)?;
    Some(Written { category: name(&category)?, object: name(&object)?, prompt: plain(&prompt)? })
}

fn plain(prompt: &str) -> Option<String> {
    // The filters keep hyphens, and so would keep a bullet.
    let prompt = prompt.trim().trim_start_matches("- ");
    (!prompt.contains(MARKUP)).then(|| prompt.to_owned())
}

fn name(text: &str) -> Option<String> {
    let name = text.trim().to_lowercase();
    let is_name = !name.is_empty()
        && name.chars().count() <= NAME_CHARS_MAX
        && name.chars().all(|character| character.is_alphabetic() || " -,'&".contains(character));
    is_name.then_some(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_is_the_array_of_the_schema() {
        let text = r#"<think>1. no, not this one</think>{"prompts": ["stone owl", " - bronze lion\n"]}"#;
        assert_eq!(list(text).unwrap(), ["stone owl", "bronze lion"]);
    }

    #[test]
    fn prose_markup_and_an_unfinished_list_are_no_list() {
        for text in [
            "1. rusty robot with long arms",
            r#"{"prompts": ["rusty robot with long arms", "old fox with re"#,
            r#"{"prompts": "rusty robot with long arms"}"#,
            r#"{"prompts": ["<|begin_of_box|>copper teapot with curved handle"]}"#,
            r#"{"prompts": ["count the words[/THINK]", "copper teapot with curved handle"]}"#,
            r#"{"prompts": ["now count words\ncopper teapot with curved handle"]}"#,
        ] {
            assert_eq!(list(text), None, "{text}");
        }
    }

    #[test]
    fn an_endless_answer_is_read_up_to_a_bound() {
        let text = serde_json::json!({ "prompts": vec!["a"; LINES_MAX + 1] }).to_string();
        assert_eq!(list(&text).unwrap().len(), LINES_MAX);
    }

    #[test]
    fn a_written_sentence_is_read_with_its_names() {
        let json = r#"{"category":" Toys ","object":"Kite","prompt":"A kite."}"#;
        let expected =
            Written { category: "toys".to_owned(), object: "kite".to_owned(), prompt: "A kite.".to_owned() };
        for text in [json.to_owned(), format!("```json\n{json}\n```"), format!("<think>?</think>\n{json}")] {
            assert_eq!(written(&text).as_ref(), Some(&expected), "{text}");
        }
    }

    #[test]
    fn what_is_not_of_the_form_is_no_sentence() {
        let long = format!(r#"{{"category":"{}","object":"kite","prompt":"A kite."}}"#, "c".repeat(61));
        for text in [
            "",
            "A kite.",
            "[]",
            "null",
            r#"{"category":"toys","object":"kite"}"#,
            r#"{"category":"","object":"kite","prompt":"A kite."}"#,
            r#"{"category":"toys\n","object":"<b>","prompt":"A kite."}"#,
            r#"{"category":1,"object":"kite","prompt":"A kite."}"#,
            r#"{"category":"toys","object":"kite","prompt":"<b>A kite.</b>"}"#,
            &long,
        ] {
            assert_eq!(written(text), None, "{text}");
        }
    }
}
