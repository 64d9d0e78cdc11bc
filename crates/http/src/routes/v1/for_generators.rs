//! Puts the description into the few forms of `OpenAPI` that generators of clients understand.

use std::collections::BTreeMap;

use utoipa::PartialSchema as _;
use utoipa::openapi::path::Operation;
use utoipa::openapi::schema::{KnownFormat, ObjectBuilder, SchemaFormat, Type};
use utoipa::openapi::{Content, RefOr, Response, Schema};

/// The only media type whose answers some generators hand on as bytes.
const BYTES: &str = "application/octet-stream";
const EVENTS: &str = "text/event-stream";

/// Describes an operation's body as a plain object, and its answers that are not JSON as bytes or text.
pub(super) fn operation(operation: &mut Operation) {
    let bodies = operation.request_body.iter_mut().filter_map(inline);
    for body in bodies.flat_map(|body| body.content.values_mut()).filter_map(inline) {
        // A choice of `null` and an object: the body is not required, which says the same.
        if let Some(RefOr::T(Schema::OneOf(choice))) = &body.schema
            && let [object, RefOr::T(Schema::Object(last))] = &choice.items[..]
            && last.schema_type == Type::Null.into()
        {
            body.schema = Some(object.clone());
        }
    }
    for response in operation.responses.responses.values_mut().filter_map(inline) {
        file(response);
        stream(response);
    }
}

const fn inline<T>(item: &mut RefOr<T>) -> Option<&mut T> {
    match item {
        RefOr::T(item) => Some(item),
        RefOr::Ref(_) => None,
    }
}

/// An answer whose media types have no schema is a file.
fn file(response: &mut Response) {
    if response.content.values_mut().filter_map(inline).any(|content| content.schema.is_none()) {
        response.content.entry(BYTES.to_owned()).or_insert(RefOr::T(Content::default()));
        let format = SchemaFormat::KnownFormat(KnownFormat::Binary);
        let bytes = ObjectBuilder::new().schema_type(Type::String).format(Some(format)).build();
        response
            .content
            .values_mut()
            .for_each(|content| *content = RefOr::T(Content::new(Some(bytes.clone()))));
    }
}

/// Generated clients read a stream whole, and would take its text for one event. The schema of each event stands beside
/// that of the text, as `itemSchema` does in `OpenAPI` 3.2.
fn stream(response: &mut Response) {
    if let Some(content) = response.content.get_mut(EVENTS).and_then(inline) {
        let event = serde_json::json!(content.schema.replace(String::schema()));
        content.extensions = Some([("x-itemSchema", event)].into_iter().collect());
    }
}

/// Replaces a choice of objects by one object with the fields of all. It requires what each of them does.
pub(super) fn join(schemas: &mut BTreeMap<String, RefOr<Schema>>, name: &str, description: &str) {
    let Some(RefOr::T(Schema::OneOf(choice))) = schemas.get(name).cloned() else { return };
    let objects = choice.items.iter().filter_map(|item| {
        let RefOr::Ref(reference) = item else { return None };
        let own_name = reference.ref_location.rsplit('/').next()?;
        let RefOr::T(Schema::Object(object)) = schemas.remove(own_name)? else { return None };
        Some(object)
    });
    let joined = objects.reduce(|mut joined, other| {
        joined.required.retain(|field| other.required.contains(field));
        for (field, schema) in other.properties {
            joined.properties.entry(field).or_insert(schema);
        }
        joined
    });
    if let Some(mut joined) = joined {
        joined.description = Some(description.to_owned());
        schemas.insert(name.to_owned(), joined.into());
    }
}
