//! Fills placeholders such as `{prompt}` into parsed JSON and into addresses.
//!
//! A value is never searched for placeholders or parsed itself, so quotes and braces in a prompt stay text.

use std::collections::BTreeMap;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sn17_wire::synapse::{PromptKind, ProtocolTask};

use crate::prompt::seed_of;

const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');

/// For each new placeholder, where its value is: the first of these JSON pointers that leads to one, or a text to fill.
pub(crate) type Saves = BTreeMap<String, Vec<String>>;

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(crate) struct Values(pub(crate) BTreeMap<String, Value>);

impl Values {
    pub(crate) fn of(task: &ProtocolTask) -> Self {
        let mut values = Self::default();
        values.set("prompt", if task.kind == PromptKind::Text { task.prompt.as_str() } else { "" });
        values.set("seed", seed_of(task));
        values
    }

    pub(crate) fn set(&mut self, name: &str, value: impl Into<Value>) {
        self.0.insert(name.to_owned(), value.into());
    }

    /// A string that is one placeholder becomes its value, with that value's type. An object loses a member whose placeholder is `null`.
    pub(crate) fn fill(&self, template: &Value) -> Value {
        match template {
            Value::String(text) => {
                self.whole(text).cloned().unwrap_or_else(|| self.fill_text(text, |_, value| value).into())
            }
            Value::Array(items) => items.iter().map(|item| self.fill(item)).collect(),
            Value::Object(members) => {
                let set = members.iter().filter(|(_, value)| !self.is_unset(value));
                set.map(|(name, value)| (name.clone(), self.fill(value))).collect()
            }
            Value::Null | Value::Bool(_) | Value::Number(_) => template.clone(),
        }
    }

    /// Values are percent-encoded, except for a whole address, and for a model's name, which is a path.
    pub(crate) fn fill_address(&self, template: &str) -> String {
        let is_whole = self.whole(template).is_some();
        self.fill_text(template, |name, value| {
            if is_whole || name == "model" {
                value
            } else {
                utf8_percent_encode(&value, RESERVED).to_string()
            }
        })
    }

    /// The values that `saves` finds in an answer. The error is a pointer that leads to nothing.
    pub(crate) fn found_in<'a>(&self, answer: &Value, saves: &'a Saves) -> Result<Self, &'a str> {
        let find = |place: &String| {
            if is_pointer(place) {
                answer.pointer(place).filter(|value| !value.is_null()).cloned()
            } else {
                Some(self.fill(&place.as_str().into()))
            }
        };
        let found = saves.iter().map(|(name, places)| {
            Ok((name.clone(), places.iter().find_map(find).ok_or(places.first().unwrap_or(name).as_str())?))
        });
        found.collect::<Result<_, _>>().map(Self)
    }

    /// Whether a template is the placeholder of a view or an option that the task lacks.
    pub(crate) fn is_unset(&self, template: &Value) -> bool {
        template.as_str().and_then(|text| self.whole(text)).is_some_and(Value::is_null)
    }

    fn whole(&self, text: &str) -> Option<&Value> {
        self.0.get(text.strip_prefix('{')?.strip_suffix('}')?)
    }

    fn fill_text(&self, template: &str, encode: impl Fn(&str, String) -> String) -> String {
        let mut pieces = template.split('{');
        let mut filled = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            match piece.split_once('}').and_then(|(name, rest)| Some((name, self.0.get(name)?, rest))) {
                Some((name, value, rest)) => filled.extend([&encode(name, plain(value)), rest]),
                None => filled.extend(["{", piece]),
            }
        }
        filled
    }
}

pub(crate) fn is_pointer(text: &str) -> bool {
    text.is_empty() || text.starts_with('/')
}

/// A string without its quotes, and anything else as JSON.
pub(crate) fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// A value and all values within it.
pub(crate) fn descendants(value: &Value) -> Vec<&Value> {
    let members = value.as_object().into_iter().flat_map(|members| members.values());
    let within = value.as_array().into_iter().flatten().chain(members).flat_map(descendants);
    std::iter::once(value).chain(within).collect()
}

/// The names of the placeholders in a template.
pub(crate) fn names_in(template: &Value) -> impl Iterator<Item = &str> {
    let pieces =
        descendants(template).into_iter().filter_map(Value::as_str).flat_map(|text| text.split('{').skip(1));
    let is_name =
        |name: &&str| !name.is_empty() && name.chars().all(|one| one.is_ascii_alphanumeric() || one == '_');
    pieces.filter_map(|piece| Some(piece.split_once('}')?.0)).filter(is_name)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_prompt_stays_text_wherever_it_goes() {
        let prompt = r#"a "lamp", "x": {seed} \ }/?&"#;
        let task = ProtocolTask {
            seed: Some(u32::MAX),
            kind: PromptKind::Text,
            id: String::new(),
            prompt: prompt.into(),
        };
        let values = Values::of(&task);
        assert_eq!(
            values.fill(&json!({ "a": ["{prompt}", "{seed}"], "b": "{{prompt}} {red|blue} {other} {" })),
            json!({ "a": [prompt, i32::MAX], "b": format!("{{{prompt}}} {{red|blue}} {{other}} {{") })
        );
        assert!(
            values.fill_address("/make?text={prompt}&n=1").ends_with("%7Bseed%7D%20%5C%20%7D%2F%3F%26&n=1")
        );
    }
}
