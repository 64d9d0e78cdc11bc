//! Describes the members that libraries, teams, prices and choices have added to frozen bodies.

#![expect(dead_code, reason = "these types are only described")]

use std::collections::BTreeMap;

use sn17_wire::v1::{ChoiceBody, Cost, LibraryState, Warning};
use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema as _, ToSchema};

#[derive(ToSchema)]
struct OfRequest {
    /// What the object is called in the library. Only a network on demand takes it.
    #[schema(max_length = 200)]
    name: String,
    /// Tags of up to 64 characters. Only a network on demand takes them.
    #[schema(max_items = 32)]
    tags: Vec<String>,
    /// The miners that may answer it, as `GET /v1/generators` names them. Only a network on demand takes them.
    #[schema(max_items = 32)]
    miners: Vec<String>,
}

#[derive(ToSchema)]
struct OfTask {
    /// The name that a client has given it.
    name: String,
    /// Its tags.
    tags: Vec<String>,
    /// The owner of the key that has asked for it. Only from a network on demand.
    asked_by: String,
    /// The miners that may answer it, if its request has named some.
    miners: Vec<String>,
    /// The seeds that its miners have got, by hotkey. Only in the library.
    seeds: BTreeMap<String, u64>,
    /// What it has cost so far, if it has had a paid call.
    cost: Cost,
    /// What people think of its results, the oldest first.
    choices: Vec<ChoiceBody>,
    /// The hotkey of the result that was preferred last. That is its best one.
    preferred: String,
    /// The hotkey of the result that was the best before anybody chose. Only with choices.
    judges_best: String,
    /// True if the judge cannot tell its best result from another.
    too_close: bool,
    /// What was substituted, thinned or dropped. Only from a network on demand.
    warnings: Vec<Warning>,
}

#[derive(ToSchema)]
struct OfPage {
    /// The query parameters that were ignored.
    warnings: Vec<Warning>,
}

#[derive(ToSchema)]
struct OfUsage {
    /// The key's team, if it is in one.
    team: String,
    /// Only from a network on demand.
    library: LibraryState,
    /// What the key's tasks have cost so far, if one has had a paid call.
    cost: Cost,
}

/// Adds them to the schemas of their bodies, where none of them is required.
pub(super) fn add_to(schemas: &mut BTreeMap<String, RefOr<Schema>>) {
    let additions = [
        ("CreateTaskBody", OfRequest::schema()),
        ("CreateTaskForm", OfRequest::schema()),
        ("TaskBody", OfTask::schema()),
        ("TaskPage", OfPage::schema()),
        ("Usage", OfUsage::schema()),
    ];
    for (name, addition) in additions {
        if let Some(RefOr::T(Schema::Object(body))) = schemas.get_mut(name)
            && let RefOr::T(Schema::Object(addition)) = addition
        {
            body.properties.extend(addition.properties);
        }
    }
}
