//! The API `/v1`: the same tasks as those of the original routes, with every result, and with the conventions of today.

mod again;
mod assets;
mod batch;
mod batches;
mod choices;
mod create;
#[cfg(feature = "openapi")]
mod describe;
mod ended;
mod events;
mod follow;
#[cfg(feature = "openapi")]
mod for_generators;
mod generators;
mod images;
mod labels;
#[cfg(feature = "openapi")]
mod later_members;
mod list;
mod lists;
mod login;
mod manage;
mod mesh_query;
mod meshes;
mod miners;
mod openapi;
mod paths;
pub(super) mod results;
mod rules;
mod signed_urls;
mod task_response;
mod trash;

use axum::body::Body;
use axum::extract::Path;
use axum::http::header::CONTENT_TYPE;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::response::Response;
use sn17_core::TaskId;
use sn17_core::policy::Policy;
use sn17_teams::model::batch::api::LIST_BYTES_MAX;
use sn17_wire::names::{Name, meant};
use sn17_wire::v1::{ProblemKind, TaskReply, WrongField};

use super::Route;
use super::client::prompt;
use super::methods::{get, post};
use crate::refusal::{Refusal, TEXT};
use crate::reply::json;

#[cfg(feature = "openapi")]
pub(crate) use describe::describe;

/// Maximum size of a body with a number in it.
const SMALL_BODY_BYTES: u64 = 1 << 10;

/// The routes of `/v1`, its description, and the explanations of its problems.
pub(super) fn routes(policy: &Policy) -> Vec<Route> {
    let body_bytes_max = prompt::body_bytes_max(&policy.tasks);
    vec![
        Route::client_with_task(paths::TASKS, post(create::create).and_get(list::list))
            .with_body(body_bytes_max),
        Route::client_with_task(paths::BATCH, post(batch::batch)).with_body(body_bytes_max),
        Route::client(paths::TASK, get(follow::task).patch(labels::label).and_delete(manage::delete))
            .with_body(labels::BODY_BYTES_MAX),
        Route::client_with_task(paths::AGAIN, post(again::again)).with_body(again::BODY_BYTES_MAX),
        Route::client(paths::CANCEL, post(manage::cancel)),
        Route::client(paths::TRASH, post(trash::trash)),
        Route::client(paths::RESTORE, post(trash::restore)),
        Route::client(paths::PURGE, post(trash::purge)),
        Route::client(paths::EVENTS, get(events::events)),
        Route::file(paths::IMAGE, get(results::image)),
        Route::file(paths::VIEW, get(images::view)),
        Route::file(paths::GENERATED_IMAGE, get(images::generated_image)),
        Route::file(paths::FILE, get(results::file)),
        Route::file(paths::REFUSED, get(results::refused)),
        Route::client(paths::SIGNED_URLS, post(signed_urls::create)).with_body(SMALL_BODY_BYTES),
        Route::client(paths::CHOICE, post(choices::choose).and_delete(choices::withdraw))
            .with_body(SMALL_BODY_BYTES),
        Route::client(paths::SHARE, post(ended::share).and_delete(ended::unshare))
            .with_body(SMALL_BODY_BYTES),
        Route::client(paths::KEEP, post(ended::keep)),
        Route::client(paths::WEBHOOK, post(ended::resend)),
        Route::client(paths::LISTS, post(lists::read)).with_body(lists::FILE_BYTES_MAX),
        Route::client(paths::BATCHES, post(batches::plan).and_get(batches::list)).with_body(LIST_BYTES_MAX),
        Route::client(paths::ONE_BATCH, get(batches::progress).and_delete(batches::delete)),
        Route::client_with_task(paths::BATCH_ROWS, post(batches::submit)).with_body(body_bytes_max),
        Route::client(paths::BATCH_ASSETS, get(batches::assets)),
        Route::client(paths::BATCH_CANCEL, post(batches::cancel)).with_body(SMALL_BODY_BYTES),
        Route::client_with_task(paths::BATCH_RETRY, post(batches::retry)).with_body(SMALL_BODY_BYTES),
        Route::client(paths::ASSET, get(assets::asset).patch(assets::change)).with_body(SMALL_BODY_BYTES),
        Route::client(paths::GENERATORS, get(generators::generators)),
        Route::client(paths::USAGE, get(manage::usage)),
        Route::public(paths::LOGIN, post(login::login)).with_body(SMALL_BODY_BYTES),
        Route::public(paths::MINER, get(miners::miner)),
        Route::public(paths::VERDICTS, get(miners::table)),
        Route::public(paths::THUMBNAIL, get(miners::picture)),
        Route::public(paths::FEED, get(miners::alerts)),
        Route::public(paths::RULES, get(rules::rules)),
        Route::anyone("/openapi.json", get(openapi::openapi)),
        Route::anyone("/problems/{name}", get(problem)),
    ]
}

/// The parts of paths, what callers take for them, and the path that is meant.
const PARTS: [(Name, &str); 14] = [
    (("generators", &["models", "engines"]), paths::GENERATORS),
    (("choice", &["choices", "choose", "prefer", "vote"]), paths::CHOICE),
    (("again", &["retry", "repeat", "rerun"]), paths::AGAIN),
    (("share", &["publish", "unshare"]), paths::SHARE),
    (("keep", &["pin", "save"]), paths::KEEP),
    (("webhook", &["resend", "redeliver"]), paths::WEBHOOK),
    (("batch", &["batches", "bulk"]), paths::BATCH),
    (("cancel", &["abort", "stop"]), paths::CANCEL),
    (("events", &["event", "stream", "sse"]), paths::EVENTS),
    (("image", &["picture", "photo"]), paths::IMAGE),
    (("results", &["result", "getresult", "download"]), paths::FILE),
    (("usage", &["limits", "quota", "quotas", "account", "key"]), paths::USAGE),
    (("miners", &["miner"]), paths::MINER),
    (
        (
            "tasks",
            &[
                "task",
                "addtask",
                "newtask",
                "createtask",
                "getstatus",
                "status",
                "jobs",
                "generate",
                "generations",
                "predictions",
                "textto3d",
                "imageto3d",
                "library",
                "search",
            ],
        ),
        paths::TASKS,
    ),
];
/// Maximum number of a path's segments that are looked at.
const SEGMENTS_MAX: usize = 8;

/// Whether an unknown path is meant for this API, perhaps with a wrong prefix.
pub(super) fn is_meant(path: &str) -> bool {
    matches!(segments(path)[..], ["v1" | "v2" | "v3" | "tasks", ..] | ["api", "v1" | "v2", ..])
}

fn segments(path: &str) -> Vec<&str> {
    path.split('/').filter(|segment| !segment.is_empty()).take(SEGMENTS_MAX).collect()
}

/// What a client is told in addition if its path does not exist.
pub(super) fn right_path(path: &str) -> String {
    let right = match segments(path)[..] {
        [.., "tasks", _, "delete"] => return "To delete a task, use `DELETE /v1/tasks/{id}`".to_owned(),
        [.., "tasks", _, "download"] => {
            return "To download the best result, use a path such as `/v1/tasks/{id}/results/1/mesh.glb`"
                .to_owned();
        }
        [.., "tasks", _, "status"] => Some(paths::TASK),
        [.., "tasks", _, file] if file.contains('.') => Some(paths::FILE),
        _ => similar_path(path),
    };
    match right {
        Some(right) => format!("Did you mean `{right}`?"),
        None => "`POST /v1/tasks` creates a task, and `/openapi.json` lists all paths".to_owned(),
    }
}

fn similar_path(path: &str) -> Option<&'static str> {
    let names = PARTS.map(|(name, _)| name);
    // The last part says most.
    let mut parts = path.rsplit('/').take(SEGMENTS_MAX);
    let right = parts.find_map(|part| meant(part, &names))?;
    PARTS.iter().find(|((name, _), _)| *name == right).map(|(_, path)| *path)
}

/// What a client is told if a path of this API does not take its method.
pub(super) fn right_method(method: &Method, path: &str) -> Option<&'static str> {
    Some(match segments(path)[..] {
        ["v1", "tasks"] => {
            "Method not allowed: POST creates a task and GET lists tasks; to delete a task, use `DELETE /v1/tasks/{id}`"
        }
        ["v1", "batches", _, "rows"] => {
            "Method not allowed: POST submits rows; to read a batch, use `GET /v1/batches/{batch}/assets`"
        }
        // Only curl's default is a forgotten method. A DELETE may be meant to undo what POST does.
        [
            "v1",
            ..,
            "batch" | "again" | "cancel" | "trash" | "restore" | "purge" | "keep" | "webhook" | "lists"
            | "retry" | "login" | "signed-urls",
        ] if method == Method::GET => "Method not allowed: this path takes POST; with curl, add `-X POST`",
        ["v1", "tasks", _] => {
            "Method not allowed: GET reads a task, PATCH changes its name and tags, and DELETE deletes it; to cancel it, use `POST /v1/tasks/{id}/cancel`"
        }
        ["v1", ..] => {
            "Method not allowed: use a method from the response's `Allow` header, which `curl -i` shows"
        }
        _ => return None,
    })
}

/// `GET /problems/{name}`: what a problem means.
async fn problem(Path(name): Path<String>) -> Result<Response, Refusal> {
    let kind =
        ProblemKind::named(&name).ok_or_else(|| Refusal::not_found("unknown_path", "no such problem"))?;
    let (_, title, advice) = kind.words();
    let mut response = Response::new(Body::from(format!("{title}\n\n{advice}\n")));
    response.headers_mut().insert(CONTENT_TYPE, TEXT);
    Ok(response)
}

/// The task's id in a path.
fn read_id(text: &str) -> Result<TaskId, Refusal> {
    let message = "there is no such task: the path does not contain a valid task id; use the `id` that `POST /v1/tasks` returned, without its quotes, and check that this request succeeded";
    text.parse().map_err(|_| Refusal::not_found("unknown_task", message))
}

fn unknown_task() -> Refusal {
    Refusal::unknown_task()
}

fn answer(status: StatusCode, body: &TaskReply) -> Response {
    let mut response = json(body);
    *response.status_mut() = status;
    response
}

/// A parameter that must be a whole number within bounds.
fn number(name: &str, text: &str, most: u64) -> Result<u64, Refusal> {
    let number = text.parse().ok().filter(|number| (1..=most).contains(number));
    number.ok_or_else(|| {
        let detail = format!("must be a whole number from 1 to {most}");
        Refusal::field(WrongField { pointer: format!("?{name}"), detail })
    })
}

/// The seconds of `Prefer: wait=N` (RFC 7240).
fn preferred_wait(headers: &HeaderMap) -> Option<u64> {
    let preferences = headers.get_all("prefer").iter().filter_map(|value| value.to_str().ok());
    let mut preferences = preferences.flat_map(|value| value.split([',', ';'])).map(str::trim);
    preferences.find_map(|preference| {
        let (name, value) = preference.split_once('=')?;
        name.trim().eq_ignore_ascii_case("wait").then(|| value.trim().trim_matches('"').parse().ok())?
    })
}

/// Says that a preferred wait was heeded.
fn applied(response: &mut Response, secs: Option<u64>) {
    if let Some(value) = secs.and_then(|secs| HeaderValue::try_from(format!("wait={secs}")).ok()) {
        response.headers_mut().insert("preference-applied", value);
    }
}
