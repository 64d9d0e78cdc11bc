//! The arguments of a call as assistants and workflow programs send them, brought into the form of the tool's schema.

use anyhow::Context as _;
use rmcp::model::{JsonObject, Tool};
use serde_json::Value;

use crate::numbers;

/// The arguments of a call, sorted.
#[derive(Debug, Default)]
pub(super) struct Arguments {
    /// Those that the tool has, each of its type.
    pub(super) taken: JsonObject,
    /// Names of the others. Workflow programs add their own to every call.
    pub(super) ignored: Vec<String>,
}

pub(super) fn read(tool: &Tool, mut given: JsonObject) -> anyhow::Result<Arguments> {
    let schema = &tool.input_schema;
    let known = schema.get("properties").and_then(Value::as_object).context("the tool has no schema")?;
    // Some assistants fill in every argument, whether they need it or not.
    let is_blank = |text: &str| sn17_environment::trimmed(text).is_empty();
    given.retain(|_, value| !value.is_null() && !value.as_str().is_some_and(is_blank));
    let mut read = Arguments::default();
    for (name, value) in &given {
        if let Some(property) = known.get(name) {
            let value = typed(name, property, value).map_err(|rule| anyhow::anyhow!("`{name}` {rule}"))?;
            read.taken.insert(name.clone(), value);
        } else if let Some(meant) =
            known.keys().find(|meant| !given.contains_key(*meant) && is_like(name, meant))
        {
            anyhow::bail!("there is no argument `{name}`: did you mean `{meant}`?");
        } else {
            read.ignored.push(name.clone());
        }
    }
    let required = schema.get("required").and_then(Value::as_array).into_iter().flatten();
    if let Some(missing) = required.filter_map(Value::as_str).find(|name| !read.taken.contains_key(*name)) {
        anyhow::bail!(
            "`{missing}` is missing. {}",
            known[missing]["description"].as_str().unwrap_or_default()
        );
    }
    Ok(read)
}

fn typed(name: &str, property: &Value, value: &Value) -> Result<Value, String> {
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    if property["type"] == "string" {
        return if value.is_string() || value.is_number() {
            Ok(text.into())
        } else {
            Err("must be a text".into())
        };
    }
    if property["type"] == "boolean" {
        let truth = text.trim().to_ascii_lowercase().parse::<bool>();
        return truth.map(Value::from).map_err(|_| "must be true or false".into());
    }
    if name == "seed" {
        return numbers::seed(&text).map(Value::from);
    }
    let bound = |name: &str| i128::from(property[name].as_i64().unwrap_or_default());
    if property["type"] == "number" {
        return crate::mesh::millimetres(&text).map(Value::from).map_err(|rule| format!("is wrong: {rule}"));
    }
    let number = numbers::whole(&text, bound("minimum")..=bound("maximum"))?;
    serde_json::to_value(number).map_err(|error| error.to_string())
}

/// Whether a name is another one mistyped, or with a word that callers put beside it: `promt`, `Seed`, `image_url`.
fn is_like(name: &str, known: &str) -> bool {
    let name = name.to_ascii_lowercase().replace(['_', '-', ' '], "");
    let beside = name.strip_prefix(known).or_else(|| name.strip_suffix(known));
    beside
        .is_some_and(|word| ["url", "path", "file", "name", "text", "num", "count", "random"].contains(&word))
        || strsim::damerau_levenshtein(&name, known) <= if known.len() > 5 { 2 } else { 1 }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn taken(tool: &str, given: Value) -> Result<Value, String> {
        let tools = super::super::tools().unwrap();
        let tool = tools.iter().find(|known| known.name == tool).unwrap();
        let read = read(tool, serde_json::from_value(given).unwrap());
        read.map(|read| read.taken.into()).map_err(|error| error.to_string())
    }

    #[test]
    fn arguments_are_taken_as_they_were_meant() {
        for (given, meant) in [
            (json!({ "seed": 7.0, "results": "2" }), json!({ "seed": 7, "results": 2 })),
            (
                json!({ "seed": u64::MAX - 1, "results": " 2.0" }),
                json!({ "seed": u32::MAX - 1, "results": 2 }),
            ),
            (
                json!({ "prompt": 2001, "image": " ", "seed": "", "results": null }),
                json!({ "prompt": "2001" }),
            ),
            (
                json!({ "toolCallId": "1", "sessionId": 2, "action": {}, "chatInput": "a", "tool": "b" }),
                json!({}),
            ),
            (json!({ "seed": 1, "speed": "fast" }), json!({ "seed": 1 })),
        ] {
            assert_eq!(taken("make_object", given), Ok(meant));
        }
    }

    #[test]
    fn an_error_names_the_argument() {
        for (tool, given, words) in [
            ("make_object", json!({ "results": 256 }), "`results` must be a whole number from 1 to 255"),
            ("make_object", json!({ "seed": 7.5 }), "`seed` must be a whole number"),
            ("make_object", json!({ "prompt": ["a"] }), "`prompt` must be a text"),
            ("make_object", json!({ "promt": "a" }), "`promt`: did you mean `prompt`?"),
            ("make_object", json!({ "Sede": 1 }), "did you mean `seed`?"),
            ("make_object", json!({ "image_url": "a" }), "did you mean `image`?"),
            ("look_at_object", json!({ "task": "a", "rank": 0 }), "`rank` must be a whole number from 1"),
            ("look_at_object", json!({ "task": "a", "rnak": 2 }), "did you mean `rank`?"),
            ("save_object", json!({ "task": "a", "file": "" }), "`file` is missing"),
        ] {
            let error = taken(tool, given).unwrap_err();
            assert!(error.contains(words), "{error}");
        }
    }
}
