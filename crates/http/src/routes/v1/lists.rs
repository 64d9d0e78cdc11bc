//! `POST /v1/lists`: reads a list file with the same reader as the command line.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use sn17_app::Caller;
use sn17_core::policy::TaskRules;
use sn17_teams::model::batch::api::ListRow;
use sn17_teams::model::batch::list_file::{ParsedList, RowProblem};
use sn17_teams::model::batch::row::title_of;
use sn17_wire::client::check_prompt;

use crate::access::Known;
use crate::body::BodyError;
use crate::refusal::{Refusal, binary_size};
use crate::reply::{json, parameter};
use crate::routes::forwarding::is_form;
use crate::{Holder, Server, body};

/// Maximum size of a list file. In base64, the file must fit into one request to Lambda.
pub(super) const FILE_BYTES_MAX: u64 = 4 << 20;
/// How long a client waits before it retries when the memory for reading is in use, in seconds.
const RETRY_SECS: u64 = 1;

/// Read a list file
///
/// Returns the rows of a workbook (xlsx), a CSV or TSV file, or plain text. The request stores nothing and creates no task.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::LISTS, tag = "batches", operation_id = "read_list",
    params(
        ("file" = Option<String>, Query, description = "The file's name. Omit it for pasted text", example = "props.csv"),
        ("sheet" = Option<String>, Query, description = "The sheet of a workbook. By default, the first visible sheet with prompts"),
    ),
    request_body(content = String, content_type = "application/octet-stream", description = "The file, at most 4 MiB",
        example = "name,prompt\nChair,a green wooden chair\n"),
    responses((status = 200, description = "The usable rows, and a problem for each other row", body = ParsedList))
))]
pub(super) async fn read(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    request: Request,
) -> Result<Response, Refusal> {
    let reader = server.options.list_reader.clone();
    let reader =
        reader.ok_or_else(|| Refusal::not_found("no_list_reader", "this host cannot read list files"))?;
    let (parts, body) = request.into_parts();
    // The form's own lines would be read as prompts.
    if is_form(&parts) {
        let advice = "send the file itself as the body, not a form: `curl --data-binary @props.xlsx \
                      '…/v1/lists?file=props.xlsx'` instead of `curl -F`";
        return Err(Refusal::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, "media_type", advice));
    }
    let file = parameter(&parts, "file").unwrap_or_default().into_owned();
    let sheet = parameter(&parts, "sheet").filter(|sheet| !sheet.is_empty()).map(String::from);
    let holder = Holder::Key(caller.hash);
    let body = body::read(&parts, body, &server.prompts, holder).await.map_err(body_refusal)?;
    let memory = server.conversions.take(holder, reader.memory_bytes(&body.bytes)).map_err(|shortage| {
        Refusal::short_of(shortage, "conversion_memory", "too many files are being read", RETRY_SECS)
    })?;
    let host = Arc::clone(&server);
    let work = move || {
        // The work continues if the client disconnects, so the work holds the reservations.
        let (_memory, body) = (memory, body);
        let list = reader.read(&body.bytes, &file, sheet.as_deref());
        let list = list.map_err(|message| Refusal::new(StatusCode::UNPROCESSABLE_ENTITY, "list", message))?;
        respond(&host, list)
    };
    server.options.blocking.run(work).await?
}

fn body_refusal(error: BodyError) -> Refusal {
    match error {
        BodyError::TooLarge { .. } => Refusal::too_large(format!(
            "the file is larger than the limit of {}: remove its embedded images, or save it as CSV",
            binary_size(FILE_BYTES_MAX)
        )),
        BodyError::NoMemory(_) | BodyError::Broken => error.into(),
    }
}

fn respond(server: &Server, mut list: ParsedList) -> Result<Response, Refusal> {
    let rules = &server.app.policy().tasks;
    list.problems.extend(list.rows.iter().filter_map(|row| prompt_problem(row, rules)));
    list.problems.sort_by_key(|problem| problem.line);
    list.omitted.extend(list.rows.extract_if(.., |row| prompt_problem(row, rules).is_some()));
    let response = json(&list);
    let length = axum::body::HttpBody::size_hint(response.body()).lower();
    if server.options.answer_bytes_max.is_some_and(|bytes_max| length > bytes_max) {
        return Err(Refusal::too_large("the rows are too large for one response: split the list"));
    }
    Ok(response)
}

/// The limits of a prompt are part of the network's policy, which the reader does not know.
fn prompt_problem(row: &ListRow, rules: &TaskRules) -> Option<RowProblem> {
    let prompt = row.prompt.as_deref().filter(|_| row.image.is_none())?;
    let error = check_prompt(prompt, rules.prompt_chars_min, rules.prompt_chars_max).err()?;
    Some(RowProblem { line: row.line, name: title_of(row), message: error.detail() })
}
