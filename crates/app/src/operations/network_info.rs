//! What the operator tells visitors about a network.

/// The name of a network whose operator has given it none.
const UNNAMED: &str = "sn17";

/// The network's name, and whom to ask for an API key. Both are plain text of one line.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NetworkInfo {
    pub name: Option<String>,
    pub contact: Option<String>,
}

impl NetworkInfo {
    /// Maximum length of the name in characters.
    pub const NAME_CHARS_MAX: usize = 60;
    /// Maximum length of the contact in characters.
    pub const CONTACT_CHARS_MAX: usize = 200;

    /// Reads a name as an operator has written it.
    pub fn read_name(text: &str) -> Result<String, String> {
        line(text, Self::NAME_CHARS_MAX)
    }

    /// Reads a contact as an operator has written it.
    pub fn read_contact(text: &str) -> Result<String, String> {
        line(text, Self::CONTACT_CHARS_MAX)
    }

    /// The name that pages show.
    pub fn shown_name(&self) -> &str {
        self.name.as_deref().filter(|name| !name.is_empty()).unwrap_or(UNNAMED)
    }
}

/// The words of a text, with one space between them.
fn line(text: &str, chars_max: usize) -> Result<String, String> {
    let words = text.split(|letter: char| letter.is_whitespace() || letter.is_control());
    let line = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
    match line.chars().count() {
        chars if chars > chars_max => Err(format!("has {chars} characters: shorten it to {chars_max}")),
        _ => Ok(line),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_become_one_line_of_limited_length() {
        assert_eq!(NetworkInfo::read_name(" Clay\r\n\u{7}Works ").as_deref(), Ok("Clay Works"));
        assert!(NetworkInfo::read_name(&"é".repeat(60)).is_ok());
        assert_eq!(
            NetworkInfo::read_name(&"é".repeat(61)).unwrap_err(),
            "has 61 characters: shorten it to 60"
        );
        assert_eq!(
            [200, 201].map(|chars| NetworkInfo::read_contact(&"a".repeat(chars)).is_ok()),
            [true, false]
        );
    }
}
