//! The error for a name that several objects have.

use serde_json::json;

use super::object::{Need, Object};
use crate::api::Api;
use crate::wording::{minute_of, shortened, table};

/// Maximum number of objects in the message. Each may take a request for its batch's name.
const LISTED_MAX: usize = 20;

pub(super) async fn message(api: &Api, name: &str, objects: &[Object], need: Need) -> String {
    let mut rows = Vec::new();
    for object in objects.iter().take(LISTED_MAX) {
        rows.push(row(object, batch_name(api, object).await, need));
    }
    let which = if objects.len() > LISTED_MAX {
        format!("these are the first {LISTED_MAX}, and `sn17 objects list WORDS` finds the others")
    } else {
        "use one of these IDs instead".to_owned()
    };
    let listed = table(["id", "batch", "file", "status", "created", "by", "prompt"], &rows);
    format!("{} objects are named `{}`; {which}:\n{}", objects.len(), name.trim(), listed.trim_end())
}

/// Empty outside a batch, and if the batch cannot be read.
async fn batch_name(api: &Api, object: &Object) -> String {
    let id = match object {
        Object::Asset { asset, .. } => asset.batch,
        Object::Task(task) => task.batch.as_deref().and_then(|id| id.parse().ok()),
    };
    let Some(id) = id else { return String::new() };
    api.batch(id).await.map(|batch| shortened(&batch.name)).unwrap_or_default()
}

fn row(object: &Object, batch: String, need: Need) -> [String; 7] {
    let (status, created_at, requester, prompt) = match object {
        Object::Asset { version, .. } => {
            (json!(version.status), &version.created_at, Some(&version.created_by), &version.prompt)
        }
        Object::Task(task) => (json!(task.status), &task.created_at, task.asked_by.as_ref(), &task.prompt),
    };
    // A task's ID would lose the asset's settings, and does not tell assets apart that share the task.
    let asset = object.asset().filter(|_| need != Need::Task);
    [
        asset.map_or_else(|| object.task().to_owned(), |asset| asset.id.to_string()),
        batch,
        shortened(&object.file()),
        status.as_str().unwrap_or_default().to_owned(),
        minute_of(created_at),
        requester.cloned().unwrap_or_default(),
        shortened(prompt.as_deref().unwrap_or("(an image)")),
    ]
}
