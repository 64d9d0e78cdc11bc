//! Describes the members of a new task and of a miner's history whose schemas `sn17-wire` does not derive.

#![expect(dead_code, reason = "these types are only described")]

use std::collections::BTreeMap;

use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema as _, ToSchema};

#[derive(ToSchema)]
struct OfRequest {
    /// The object's name in the library. On-demand networks only.
    #[schema(max_length = 200)]
    name: String,
    /// Tags of up to 64 characters. On-demand networks only.
    #[schema(max_items = 32)]
    tags: Vec<String>,
    /// The miners that may take the task, by their names in `GET /v1/generators`. On-demand networks only.
    #[schema(max_items = 32)]
    miners: Vec<String>,
    /// Another name for `miners`. Send only one of the two.
    #[schema(max_items = 32)]
    generators: Vec<String>,
}

#[derive(ToSchema)]
struct OfBody {
    /// Images of the object by view: `front`, `left`, `back` or `right`. Each is like `image`, which may stand for the front.
    /// Only an on-demand network takes more than the front.
    views: BTreeMap<String, String>,
    /// Generator options, as `GET /v1/generators` lists them. Only an on-demand network takes them.
    #[schema(value_type = Object)]
    options: (),
}

#[derive(ToSchema)]
struct OfForm {
    /// The front view, instead of `image`.
    #[schema(format = Binary)]
    front: String,
    /// The left view. Only an on-demand network takes it.
    #[schema(format = Binary)]
    left: String,
    /// The back view. Only an on-demand network takes it.
    #[schema(format = Binary)]
    back: String,
    /// The right view. Only an on-demand network takes it.
    #[schema(format = Binary)]
    right: String,
    /// Generator options, as a JSON object. Only an on-demand network takes them.
    options: String,
}

#[derive(ToSchema)]
struct OfMiner {
    #[schema(inline)]
    status: MinerStatus,
}

/// What the miner is doing. Only in a competition, and only on the first page. Times are in Unix seconds.
#[derive(ToSchema)]
struct MinerStatus {
    /// `unregistered`, `never_pulled`, `working`, `cooldown`, `suspended` (for violations) or `offline`.
    state: String,
    /// When a pull last brought the miner a new task.
    last_pull: Option<u64>,
    /// Null unless a cooldown is running.
    cooldown_until: Option<u64>,
    /// The pulls during cooldowns. Each submission removes one violation.
    violations: u32,
    /// Each violation beyond this number extends the cooldown.
    violations_allowed: u32,
    /// The moving average of the time from a pull to the submission, over the miner's judged duels.
    generation_secs: Option<f64>,
}

/// Adds them to the schemas of their bodies, where none of them is required.
pub(super) fn add_to(schemas: &mut BTreeMap<String, RefOr<Schema>>) {
    let additions = [
        ("CreateTaskBody", OfRequest::schema()),
        ("CreateTaskForm", OfRequest::schema()),
        ("CreateTaskBody", OfBody::schema()),
        ("CreateTaskForm", OfForm::schema()),
        ("MinerReply", OfMiner::schema()),
    ];
    for (name, addition) in additions {
        if let Some(RefOr::T(Schema::Object(body))) = schemas.get_mut(name)
            && let RefOr::T(Schema::Object(addition)) = addition
        {
            body.properties.extend(addition.properties);
        }
    }
}
