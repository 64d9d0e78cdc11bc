//! The book's page on the HTTP API: the routes and schemas of `openapi.json`, as Markdown.

use std::collections::BTreeMap;
use std::fmt::{self, Write as _};

use serde_json::Value;

/// The keywords of a schema that are printed after its type.
const CONSTRAINTS: [&str; 8] =
    ["default", "minimum", "maximum", "minLength", "maxLength", "minItems", "maxItems", "pattern"];
/// An error that this many operations share is described once, at the top of the page.
const SHARED_MIN: usize = 5;

/// A response's status and description.
type Response<'a> = (&'a str, &'a str);

pub(super) fn page(document: &Value) -> Result<String, fmt::Error> {
    let mut page = "# HTTP API\n\nEvery network serves this description as `/openapi.json`.\n".to_owned();
    let shared = shared_errors(document);
    page +=
        "\n## Shared errors\n\nThe body of an error is a `Problem`.\n\n| status | meaning |\n| --- | --- |\n";
    for (status, description) in &shared {
        writeln!(page, "| {status} | {} |", description.replace('\n', " "))?;
    }
    page += "\n## Routes\n";
    for (path, operations) in entries(&document["paths"]) {
        for (method, operation) in entries(operations) {
            writeln!(page, "\n### `{} {path}`", method.to_uppercase())?;
            write_operation(&mut page, operation, &shared)?;
        }
    }
    page += "\n## Schemas\n";
    for (name, schema) in entries(&document["components"]["schemas"]) {
        writeln!(page, "\n### {name}\n\n{}", text(&schema["description"]))?;
        write_schema(&mut page, schema)?;
    }
    Ok(page)
}

fn shared_errors(document: &Value) -> Vec<Response<'_>> {
    let mut counts: BTreeMap<Response<'_>, usize> = BTreeMap::new();
    let operations = entries(&document["paths"]).flat_map(|(_, operations)| entries(operations));
    for (status, response) in operations.flat_map(|(_, operation)| entries(&operation["responses"])) {
        if status.starts_with(['4', '5']) {
            *counts.entry((status, text(&response["description"]))).or_default() += 1;
        }
    }
    counts.into_iter().filter(|(_, count)| *count >= SHARED_MIN).map(|(error, _)| error).collect()
}

fn write_operation(page: &mut String, operation: &Value, shared: &[Response<'_>]) -> fmt::Result {
    writeln!(page, "\n**{}**\n\n{}", text(&operation["summary"]), text(&operation["description"]))?;
    if let Some(parameters) = operation["parameters"].as_array() {
        *page += "\n| parameter | in | type | meaning |\n| --- | --- | --- | --- |\n";
        for parameter in parameters {
            let kind = constrained_type(&parameter["schema"]);
            let meaning = cell(&parameter["description"]);
            writeln!(
                page,
                "| `{}` | {} | {kind} | {meaning} |",
                text(&parameter["name"]),
                text(&parameter["in"])
            )?;
        }
    }
    if let Some(body) = operation.get("requestBody") {
        writeln!(page, "\nRequest body: {}", contents(body))?;
    }
    *page += "\nResponses:\n\n| status | body | meaning |\n| --- | --- | --- |\n";
    let mut shared_statuses = Vec::new();
    for (status, response) in entries(&operation["responses"]) {
        if shared.contains(&(status, text(&response["description"]))) {
            shared_statuses.push(status.as_str());
        } else {
            writeln!(page, "| {status} | {} | {} |", contents(response), cell(&response["description"]))?;
        }
    }
    if !shared_statuses.is_empty() {
        writeln!(page, "\n[Shared errors](#shared-errors): {}.", shared_statuses.join(", "))?;
    }
    Ok(())
}

fn write_schema(page: &mut String, schema: &Value) -> fmt::Result {
    let Some(fields) = schema.get("properties") else {
        return writeln!(page, "\nType: {}", constrained_type(schema));
    };
    *page += "\n| field | type | meaning |\n| --- | --- | --- |\n";
    for (name, field) in entries(fields) {
        let is_required = items(&schema["required"]).any(|required| required == name.as_str());
        let mark = if is_required { " (required)" } else { "" };
        // An optional reference has its description on the alternative that is not null.
        let mut descriptions = [field].into_iter().chain(items(&field["oneOf"]));
        let meaning = descriptions.find_map(|schema| schema.get("description")).map(cell).unwrap_or_default();
        writeln!(page, "| `{name}`{mark} | {} | {meaning} |", constrained_type(field))?;
    }
    Ok(())
}

/// The media types of a request or response, each with its schema if that has a name.
fn contents(body: &Value) -> String {
    let mut contents = Vec::new();
    for (media_type, content) in entries(&body["content"]) {
        contents.push(match link(&content["schema"]) {
            Some(schema) => format!("{schema} as `{media_type}`"),
            None => format!("`{media_type}`"),
        });
    }
    contents.join(", ")
}

fn constrained_type(schema: &Value) -> String {
    let mut parts = vec![type_of(schema)];
    for keyword in CONSTRAINTS {
        parts.extend(
            schema.get(keyword).filter(|value| !value.is_null()).map(|value| format!("{keyword} `{value}`")),
        );
    }
    parts.join(", ").replace('|', "\\|")
}

fn type_of(schema: &Value) -> String {
    if let Some(link) = link(schema) {
        return link;
    }
    if let Some(item) = schema.get("items") {
        return format!("array of {}", type_of(item));
    }
    let mut alternatives: Vec<String> = items(&schema["oneOf"]).map(type_of).collect();
    alternatives.extend(items(&schema["enum"]).map(|value| format!("`{value}`")));
    if alternatives.is_empty() {
        let names = items(&schema["type"]).chain([&schema["type"]]).filter_map(Value::as_str);
        alternatives.extend(names.map(str::to_owned));
    }
    alternatives.join(" or ")
}

fn link(schema: &Value) -> Option<String> {
    let name = schema["$ref"].as_str()?.rsplit('/').next()?;
    Some(format!("[{name}](#{})", name.to_lowercase()))
}

fn entries(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

fn items(array: &Value) -> impl Iterator<Item = &Value> {
    array.as_array().into_iter().flatten()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn cell(value: &Value) -> String {
    text(value).replace('\n', " ").replace('|', "\\|")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn routes_link_to_their_schemas() {
        let task = json!({"$ref": "#/components/schemas/NewTask"});
        let operation = json!({
            "summary": "Create a task",
            "parameters": [{"name": "wait", "in": "query", "description": "a\n| b", "schema": {"type": "integer", "maximum": 9}}],
            "requestBody": {"content": {"application/json": {"schema": task}}},
            "responses": {"200": {"description": "A file", "content": {"image/png": {}}}},
        });
        let page = page(&json!({"paths": {"/v1/tasks": {"post": operation}}})).unwrap();
        for line in [
            "### `POST /v1/tasks`",
            "| `wait` | query | integer, maximum `9` | a \\| b |",
            "Request body: [NewTask](#newtask) as `application/json`",
            "| 200 | `image/png` | A file |",
        ] {
            assert!(page.lines().any(|found| found == line), "{line}\n{page}");
        }
    }

    #[test]
    fn an_error_that_enough_routes_share_is_described_once() {
        let route = json!({"get": {"responses": {"401": {"description": "No key"}}}});
        for (routes, descriptions) in [(SHARED_MIN - 1, SHARED_MIN - 1), (SHARED_MIN, 1)] {
            let paths: BTreeMap<_, _> = (0..routes).map(|number| (format!("/{number}"), &route)).collect();
            let page = page(&json!({"paths": paths})).unwrap();
            assert_eq!(page.matches("No key").count(), descriptions, "{page}");
        }
    }

    #[test]
    fn fields_have_their_types_and_descriptions() {
        let optional = json!({"oneOf": [{"type": "null"}, {"$ref": "#/components/schemas/Status", "description": "Why"}]});
        let fields = json!({
            "tags": {"type": "array", "items": {"type": "string"}, "description": "Labels"},
            "name": {"type": ["string", "null"]},
            "status": optional,
        });
        let schemas = json!({
            "Task": {"properties": fields, "required": ["tags"]},
            "Status": {"type": "string", "enum": ["queued", "failed"]},
        });
        let page = page(&json!({"components": {"schemas": schemas}})).unwrap();
        for line in [
            "| `tags` (required) | array of string | Labels |",
            "| `name` | string or null |  |",
            "| `status` | null or [Status](#status) | Why |",
            "Type: `\"queued\"` or `\"failed\"`",
        ] {
            assert!(page.lines().any(|found| found == line), "{line}\n{page}");
        }
    }
}
