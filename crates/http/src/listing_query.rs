//! Checks the query of a route that lists things. An ignored filter would list too much, and a script may delete what it lists.

use axum::http::request::Parts;
use sn17_wire::names::{Name, meant};
use sn17_wire::v1::WrongField;

use crate::refusal::Refusal;

/// Maximum length of an unknown name in an error.
const SHOWN_CHARS_MAX: usize = 64;
/// The filters whose values add up.
const REPEATABLE: [&str; 2] = ["q", "tag"];

pub(crate) const LIMIT: Name = ("limit", &["count", "perpage", "pagesize"]);
pub(crate) const CURSOR: Name = ("cursor", &["page", "offset", "next"]);
pub(crate) const BEFORE: Name = ("before", &["cursor", "page", "offset", "next"]);

/// Fails for a parameter that is not one of `known`, has no value, or is repeated although it takes one value.
pub(crate) fn check(parts: &Parts, known: &[Name]) -> Result<(), Refusal> {
    let mut seen = Vec::new();
    // `_` only defeats caches.
    for (name, value) in pairs(parts).filter(|(name, _)| name != "_") {
        let Some((name, _)) = known.iter().find(|(known, _)| *known == name) else {
            return Err(unknown(&name, known));
        };
        // A loop over the pages may begin with an empty cursor.
        if value.trim().is_empty() && *name != CURSOR.0 {
            return Err(wrong(name, format!("`{name}` is empty: give a value, or leave the parameter out")));
        }
        if !seen.contains(name) {
            seen.push(*name);
        } else if !REPEATABLE.contains(name) {
            return Err(wrong(name, format!("`{name}` takes one value: send one request for each value")));
        }
    }
    Ok(())
}

pub(crate) fn pairs(parts: &Parts) -> form_urlencoded::Parse<'_> {
    form_urlencoded::parse(parts.uri.query().unwrap_or_default().as_bytes())
}

pub(crate) fn wrong(parameter: &str, detail: impl Into<String>) -> Refusal {
    Refusal::field(WrongField { pointer: format!("?{parameter}"), detail: detail.into() })
}

fn unknown(name: &str, known: &[Name]) -> Refusal {
    let advice = match meant(name, known) {
        Some(right) if name == "prompt" => format!(
            "search with `{right}`, or create a task with `POST /v1/tasks` and the prompt in its JSON body"
        ),
        Some(right) => format!("did you mean `{right}`?"),
        None if known.is_empty() => "this route has no parameters".to_owned(),
        None => {
            let names: Vec<String> = known.iter().map(|(name, _)| format!("`{name}`")).collect();
            format!("the parameters are {}", names.join(", "))
        }
    };
    let shown: String = name.chars().take(SHOWN_CHARS_MAX).collect();
    wrong(&shown, format!("unknown parameter; {advice}"))
}
