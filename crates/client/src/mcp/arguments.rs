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

pub(super) fn read(tool: &Tool, given: JsonObject) -> anyhow::Result<Arguments> {
    read_by(&tool.input_schema, given)
}

fn read_by(schema: &JsonObject, mut given: JsonObject) -> anyhow::Result<Arguments> {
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
    if property["type"] == "array" {
        return typed_list(name, property, value);
    }
    if property["type"] == "object" && property.get("properties").is_none() {
        return typed_map(value);
    }
    if let Some(schema) = property.as_object().filter(|_| property["type"] == "object") {
        return typed_object(schema, value);
    }
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    if let Some(allowed) = property["enum"].as_array() {
        let value = Value::from(text.trim().to_ascii_lowercase());
        let names: Vec<&str> = allowed.iter().filter_map(Value::as_str).collect();
        return if allowed.contains(&value) {
            Ok(value)
        } else {
            Err(format!("must be one of {}", names.join(", ")))
        };
    }
    if property["type"] == "string" {
        return if value.is_string() || value.is_number() {
            Ok(text.into())
        } else {
            Err("must be a string".into())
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
        return crate::mesh::millimetres(&text)
            .map(Value::from)
            .map_err(|rule| format!("is invalid: {rule}"));
    }
    let number = numbers::whole(&text, bound("minimum")..=bound("maximum"))?;
    serde_json::to_value(number).map_err(|error| error.to_string())
}

/// Some assistants send a list as a text with its JSON, or one item without a list.
fn typed_list(name: &str, property: &Value, value: &Value) -> Result<Value, String> {
    let items = value.as_array().cloned().or_else(|| serde_json::from_str(value.as_str()?).ok());
    let items = items.unwrap_or_else(|| vec![value.clone()]);
    if let Some(most) = property["maxItems"].as_u64().filter(|most| items.len() as u64 > *most) {
        return Err(format!("must have at most {most} items"));
    }
    let typed_item = |(number, item): (usize, &Value)| {
        typed(name, &property["items"], item).map_err(|rule| format!("item {number} {rule}"))
    };
    (1..).zip(&items).filter(|(_, item)| item.as_str() != Some("")).map(typed_item).collect()
}

/// An object with any keys, which some assistants send as a JSON string. The network checks the values.
fn typed_map(value: &Value) -> Result<Value, String> {
    let map = value.as_object().cloned().or_else(|| serde_json::from_str(value.as_str()?).ok());
    let mut map: JsonObject = map.ok_or(r#"must be an object, such as {"pbr": true}"#)?;
    map.retain(|_, value| !value.is_null());
    Ok(map.into())
}

/// One of several objects to make. A text stands for its prompt.
fn typed_object(schema: &JsonObject, value: &Value) -> Result<Value, String> {
    let as_prompt = || JsonObject::from_iter([("prompt".to_owned(), value.clone())]);
    let given = value.as_object().cloned().unwrap_or_else(as_prompt);
    let read = read_by(schema, given).map_err(|error| format!("is invalid: {error}"))?;
    match read.ignored.first() {
        Some(unknown) => Err(format!("cannot have `{unknown}`")),
        None => Ok(read.taken.into()),
    }
}

/// Whether a name is another one mistyped, or with a word that callers put beside it: `promt`, `Seed`, `image_url`.
fn is_like(name: &str, known: &str) -> bool {
    let name = name.to_ascii_lowercase().replace(['_', '-', ' '], "");
    let known = &known.replace('_', "");
    // Workflow programs add `fileName` or `game` to their calls, and mean no name or tags by that.
    if ["name", "tags"].contains(&known.as_str()) {
        return name.trim_end_matches('s') == known.trim_end_matches('s');
    }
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
            (json!({ "options": r#"{"pbr": true, "quad": null}"# }), json!({ "options": { "pbr": true } })),
            (json!({ "seed": 1, "speed": "fast" }), json!({ "seed": 1 })),
        ] {
            assert_eq!(taken("make_object", given), Ok(meant));
        }
    }

    #[test]
    fn lists_are_taken_in_any_form_up_to_their_limit() {
        let objects = |given: Value| taken("make_objects", json!({ "folder": "a", "objects": given }));
        let read = objects(json!(r#"["a pot", {"prompt": "a cup", "tags": "red", "seed": "7"}]"#)).unwrap();
        assert_eq!(
            read["objects"],
            json!([{ "prompt": "a pot" }, { "prompt": "a cup", "tags": ["red"], "seed": 7 }])
        );
        assert!(
            objects(json!(["a", { "promt": "b" }])).unwrap_err().starts_with("`objects` item 2 is invalid")
        );
        assert_eq!([100, 101].map(|count| objects(json!(vec!["a pot"; count])).is_ok()), [true, false]);
    }

    #[test]
    fn an_error_names_the_argument() {
        for (tool, given, words) in [
            ("make_object", json!({ "results": 256 }), "`results` must be a whole number from 1 to 255"),
            ("make_object", json!({ "seed": 7.5 }), "`seed` must be a whole number"),
            ("make_object", json!({ "prompt": ["a"] }), "`prompt` must be a string"),
            ("make_object", json!({ "options": "pbr" }), "`options` must be an object"),
            ("make_object", json!({ "promt": "a" }), "`promt`: did you mean `prompt`?"),
            ("make_object", json!({ "Sede": 1 }), "did you mean `seed`?"),
            ("make_object", json!({ "image_url": "a" }), "did you mean `image`?"),
            ("look_at_object", json!({ "task": "a", "rank": 0 }), "`rank` must be a whole number from 1"),
            ("look_at_object", json!({ "task": "a", "rnak": 2 }), "did you mean `rank`?"),
            ("save_object", json!({ "task": "a", "file": "" }), "`file` is missing"),
            ("save_object", json!({ "origin": "top" }), "`origin` must be one of base, center, source"),
            (
                "make_objects",
                json!({ "texture_size": 15 }),
                "`texture_size` must be a whole number from 16 to 8192",
            ),
        ] {
            let error = taken(tool, given).unwrap_err();
            assert!(error.contains(words), "{error}");
        }
    }
}
