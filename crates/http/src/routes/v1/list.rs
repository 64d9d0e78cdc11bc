//! `GET /v1/tasks`: lists and searches.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::HeaderValue;
use axum::http::request::Parts;
use axum::response::Response;
use sn17_app::Caller;
use sn17_core::UnixMs;
use sn17_core::index::OpenPosition;
use sn17_teams::decisions::library::search::{TaskFilter, VoteFilter};
use sn17_teams::model::library::catalogue::Progress;
use sn17_teams::model::library::folding::fold;
use sn17_wire::labels;
use sn17_wire::names::Name;
use sn17_wire::v1::{Status, TaskPage, read_day, read_status};

use super::task_response::body_of;
use super::{number, paths};
use crate::Server;
use crate::access::Known;
use crate::listing_query::{self, CURSOR, LIMIT, pairs, wrong};
use crate::refusal::Refusal;
use crate::reply::{json, parameter};

/// Number of tasks on a page if the request does not say how many, and the largest.
const PAGE_TASKS: u64 = 20;
const PAGE_TASKS_MAX: u64 = 100;
/// Maximum number of different words in a search. A pasted prompt fits, and the filter of `DynamoDB` stays within its 4 KB.
const WORDS_MAX: usize = 80;
const DAY_SECS: u64 = 24 * 3600;

/// The parameters, and what callers take for them.
const PARAMETERS: [Name; 10] = [
    ("q", &["query", "search", "text", "words", "name", "prompt"]),
    ("tag", &["tags", "label"]),
    ("miner", &["miners", "generator", "model"]),
    ("status", &["state"]),
    ("choice", &["choices", "decided", "undecided"]),
    ("trash", &["trashed", "deleted", "bin"]),
    ("since", &["from", "after", "date"]),
    ("until", &["to", "before"]),
    LIMIT,
    CURSOR,
];

/// List and search tasks
///
/// Lists the tasks of the key or its team, latest first. With a filter, a page may have fewer than `limit` tasks, or none:
/// continue with `next_cursor`.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = paths::TASKS, tag = "tasks", operation_id = "list",
    params(
        ("limit" = Option<u64>, Query, description = "The number of tasks on a page", minimum = 1, maximum = 100, example = 20),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("status" = Option<Status>, Query, description = "Only tasks of this status", example = "succeeded"),
        ("q" = Option<String>, Query, description = "Words or parts of words that must all occur in the task's prompt, name, tags or requester"),
        ("tag" = Option<String>, Query, description = "Comma-separated tags that the task must all have"),
        ("miner" = Option<String>, Query, description = "The name or hotkey of a miner that was assigned the task"),
        ("choice" = Option<String>, Query, description = "`decided` for tasks with a vote, `undecided` for tasks with several results and no vote, \
         `undecided-by-me` for tasks without a vote by this key, `rejected` for tasks whose latest vote is \
         `neither`"),
        ("trash" = Option<String>, Query, pattern = "^only$", description = "`only` lists the tasks in the trash, which are otherwise left out"),
        ("since" = Option<String>, Query, format = Date, description = "The earliest day of creation, in UTC"),
        ("until" = Option<String>, Query, format = Date, description = "The latest day of creation, in UTC"),
    ),
    responses(
        (status = 200, description = "A page of tasks", body = TaskPage,
            headers(("link" = String, description = "The next page, with `rel=\"next\"`"))),
    )
))]
pub(super) async fn list(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    listing_query::check(&parts, &PARAMETERS)?;
    let limit = match parameter(&parts, "limit") {
        Some(text) => number("limit", &text, PAGE_TASKS_MAX)?,
        None => PAGE_TASKS,
    };
    let before = parameter(&parts, "cursor")
        .filter(|text| !text.is_empty())
        .map(|text| read_cursor(&text))
        .transpose()?;
    let mut filter = read_filter(&parts, &caller)?;
    if let Some(name) = parameter(&parts, "miner") {
        filter.miner = Some(server.app.miner_filter(name.trim()).await?);
    }

    let tasks_max = usize::try_from(limit).unwrap_or(usize::MAX);
    let found = Box::pin(server.app.find_tasks(&caller, &filter, before, tasks_max)).await?;
    let next_cursor = found.next.map(|position| format!("{}.{}", position.created.0, position.task));
    let link = next_cursor.as_deref().and_then(|cursor| next_link(&parts, limit, cursor));
    let mut response = json(&TaskPage { tasks: found.tasks.iter().map(body_of).collect(), next_cursor });
    if let Some(link) = link {
        response.headers_mut().insert("link", link);
    }
    Ok(response)
}

fn read_filter(parts: &Parts, caller: &Caller) -> Result<TaskFilter, Refusal> {
    let values = |wanted: &str| -> Vec<String> {
        pairs(parts).filter(|(name, _)| name == wanted).map(|(_, value)| value.into_owned()).collect()
    };
    if values("q").iter().any(|text| fold(text).trim().is_empty()) {
        return Err(wrong("q", "has no letter or digit to search for"));
    }
    let is_blank_tag = |tag| labels::read_tags([tag]).is_ok_and(|tags| tags.is_empty());
    let tag_lists = values("tag");
    if tag_lists.iter().flat_map(|list| list.split(',')).any(is_blank_tag) {
        return Err(wrong("tag", "has an empty tag: give the tag, or remove its comma"));
    }
    let mut words: Vec<String> = fold(&values("q").join(" ")).split_whitespace().map(str::to_owned).collect();
    // The longest first, since it rules out the most.
    words.sort_by(|one, other| other.len().cmp(&one.len()).then(one.cmp(other)));
    words.dedup();
    if words.len() > WORDS_MAX {
        return Err(wrong(
            "q",
            format!("has {} different words: search for at most {WORDS_MAX}", words.len()),
        ));
    }
    let tags = labels::read_tags(tag_lists.iter().map(String::as_str));
    let day = |name: &str| {
        let read = |text: &str| read_day(text).ok_or_else(|| wrong(name, "must be a day such as 2027-01-31"));
        parameter(parts, name).map(|text| read(&text)).transpose()
    };
    Ok(TaskFilter {
        words,
        tags: tags.map_err(|error| wrong("tag", error.to_string()))?,
        miner: None,
        progress: parameter(parts, "status").map(|text| read_progress(&text)).transpose()?,
        since: day("since")?,
        before: day("until")?.map(|start| start.plus_secs(DAY_SECS)),
        votes: parameter(parts, "choice").map(|text| read_vote_filter(&text, caller)).transpose()?,
        is_trash: read_is_trash(parts)?,
    })
}

fn read_vote_filter(text: &str, caller: &Caller) -> Result<VoteFilter, Refusal> {
    match text {
        "decided" => Ok(VoteFilter::Decided),
        "undecided" => Ok(VoteFilter::Undecided),
        "undecided-by-me" => Ok(VoteFilter::UndecidedBy(caller.account)),
        "rejected" => Ok(VoteFilter::Rejected),
        _ => Err(wrong("choice", "must be `decided`, `undecided`, `undecided-by-me` or `rejected`")),
    }
}

fn read_is_trash(parts: &Parts) -> Result<bool, Refusal> {
    match parameter(parts, "trash").as_deref() {
        None => Ok(false),
        Some("only") => Ok(true),
        Some(_) => Err(wrong("trash", "must be `only`; omit it to list the tasks that are not in the trash")),
    }
}

fn read_progress(text: &str) -> Result<Progress, Refusal> {
    let names = "must be `queued`, `running`, `succeeded`, `failed` or `cancelled`";
    Ok(match read_status(text).ok_or_else(|| wrong("status", names))? {
        Status::Queued => Progress::Queued,
        Status::Running => Progress::Running,
        Status::Succeeded => Progress::Succeeded,
        Status::Failed => Progress::Failed,
        Status::Cancelled => Progress::Cancelled,
    })
}

fn next_link(parts: &Parts, limit: u64, cursor: &str) -> Option<HeaderValue> {
    let mut query = form_urlencoded::Serializer::new(String::new());
    query.append_pair("limit", &limit.to_string()).append_pair("cursor", cursor);
    query.extend_pairs(pairs(parts).filter(|(name, _)| name != "limit" && name != "cursor"));
    HeaderValue::try_from(format!("<{}?{}>; rel=\"next\"", paths::TASKS, query.finish())).ok()
}

fn read_cursor(text: &str) -> Result<OpenPosition, Refusal> {
    let read = || {
        let (created, task) = text.split_once('.')?;
        Some(OpenPosition { created: UnixMs(created.parse().ok()?), task: task.parse().ok()? })
    };
    read().ok_or_else(|| wrong("cursor", "is not a cursor from an earlier response"))
}
