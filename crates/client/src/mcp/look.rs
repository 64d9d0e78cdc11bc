//! Presents a task to the assistant, within its limits on time and size.

use std::time::{Duration, Instant};

use anyhow::Context as _;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use rmcp::RoleServer;
use rmcp::model::{ContentBlock, ProgressNotificationParam};
use rmcp::service::RequestContext;
use sn17_picture::{Frame, Picture};
use sn17_program::terminal::printable;
use sn17_teams::model::cost;
use sn17_wire::v1::{TaskReply, TaskResult};

use crate::api::{Api, Ordered, blocked, describe, is_open, progress};
use crate::choices::remarks::about_best;
use crate::picture::DECODED_BYTES_MAX;
use crate::warnings;

/// How long a call waits for a task. Many assistants give up after a minute.
const WAIT: Duration = Duration::from_secs(45);
/// Some assistants refuse a result above 1 MB, and lose the task's id with it. Base64 makes a picture a third longer.
const PICTURE: Frame = Frame { side_max: 2048, bytes_max: 600_000 };
/// The rest is for a text, whose characters take up to six bytes in JSON. An error may repeat a long argument.
const TEXT_CHARS_MAX: usize = 10_000;
pub(super) const HOW_TO_CHOOSE: &str =
    "show the user each rank with look_at_object, and record their vote with prefer_object";

/// The same as [`look`], but an error still tells the task's id.
pub(super) async fn look_at_new(
    api: &Api,
    Ordered { task, warnings: own_warnings }: Ordered,
    notes: Vec<String>,
    context: &RequestContext<RoleServer>,
) -> anyhow::Result<Vec<ContentBlock>> {
    let id = task.id.clone();
    let warning_lines = warnings::lines(&task, &own_warnings);
    let mut said = look(api, task, None, context).await.with_context(|| format!("task {id}"))?;
    said.extend(notes.iter().chain(&warning_lines).map(|line| text(line)));
    Ok(said)
}

/// Waits a while for the task, and shows a result from four sides.
pub(super) async fn look(
    api: &Api,
    mut task: TaskReply,
    rank: Option<usize>,
    context: &RequestContext<RoleServer>,
) -> anyhow::Result<Vec<ContentBlock>> {
    let begun = Instant::now();
    while is_open(&task) && begun.elapsed() < WAIT && !context.ct.is_cancelled() {
        if let Some(token) = context.meta.get_progress_token() {
            let note = ProgressNotificationParam::new(token, begun.elapsed().as_secs_f64());
            context.peer.notify_progress(note.with_message(printable(&progress(&task)))).await?;
        }
        task = api.task(&task.id).await?;
    }
    let mut lines = vec![summary(&task)];
    lines.extend(warnings::lines(&task, &task.warnings));
    // What is there is shown if nothing more comes for now.
    let has_something_to_show = blocked(&task).is_some() && !task.results.is_empty();
    if is_open(&task) && !has_something_to_show {
        return Ok(vec![text(&lines.join("\n"))]);
    }
    lines.extend(
        (1..).zip(&task.results).map(|(rank, result)| format!("rank {rank}: {}", describe(&task, result))),
    );
    lines.extend(about_best(&task, HOW_TO_CHOOSE));
    lines.extend(
        task.asset
            .as_ref()
            .zip(task.version)
            .map(|(asset, number)| format!("version {number} of asset {asset}")),
    );
    lines.extend(task.cost.map(|cost| format!("cost: {}", cost::describe(cost))));
    let picture = api.file(&ranked(&task, rank)?.pictures.grid).await.and_then(|png| picture(&png));
    Ok(vec![text(&lines.join("\n")), picture.unwrap_or_else(|error| text(&error.to_string()))])
}

/// How far a task is, and what the assistant should do next.
fn summary(task: &TaskReply) -> String {
    let state = format!("task {}: {}", task.id, printable(&progress(task)));
    match blocked(task) {
        // An assistant that is told to wait would call again for a week.
        Some(waiting) => {
            let end = waiting.fails_at.as_ref().map(|time| format!(" until {}", printable(time)));
            format!(
                "{state}. No miner can work on it now, which may last for hours: tell the user why, and do not ask for the \
                 object again. The task stays open{}; call look_at_object when the user wants to know more.",
                end.unwrap_or_default()
            )
        }
        None if is_open(task) => format!("{state}. Call look_at_object to wait for it."),
        None => state,
    }
}

pub(super) fn text(words: &str) -> ContentBlock {
    let end = words.char_indices().nth(TEXT_CHARS_MAX).map(|(end, _)| end);
    ContentBlock::text(end.map_or_else(|| words.to_owned(), |end| format!("{}…", &words[..end])))
}

/// The picture as it is if it is small enough, else as JPEG and if need be smaller.
fn picture(png: &[u8]) -> anyhow::Result<ContentBlock> {
    let fitted = Picture::new(png)?.fitted(PICTURE, DECODED_BYTES_MAX)?;
    Ok(ContentBlock::image(BASE64_STANDARD.encode(&fitted), image::guess_format(&fitted)?.to_mime_type()))
}

pub(super) fn ranked(task: &TaskReply, rank: Option<usize>) -> anyhow::Result<&TaskResult> {
    let rank = rank.unwrap_or(1);
    task.results.get(rank.wrapping_sub(1)).with_context(|| {
        let mut lines = vec![format!("there is no result of `rank` {rank}; {}", printable(&progress(task)))];
        lines.extend(warnings::lines(task, &task.warnings));
        lines.join("\n")
    })
}

#[cfg(test)]
mod tests {
    use rmcp::model::CallToolResult;
    use serde_json::json;

    use super::*;

    #[test]
    fn an_assistant_is_told_to_wait_only_while_a_miner_can_work() {
        use crate::examples::{paused, task};

        assert!(summary(&task(json!({}))).ends_with("Call look_at_object to wait for it."));
        let said = summary(&task(paused("20 of 20 paid calls used", "00:00:00")));
        for words in ["20 of 20 paid calls used", "tell the user why", "open until 2026-01-08T08:00:00Z"] {
            assert!(said.contains(words), "{said}");
        }
    }

    #[test]
    fn a_result_stays_under_a_megabyte_whatever_it_shows() {
        // Noise, which no format can compress, in the size of the four views.
        let mut state = 17_u32;
        let mut noise = || {
            state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            state.to_be_bytes()[0]
        };
        let pixels = (0..1041 * 1041 * 3).map(|_| noise()).collect();
        let png = sn17_render::Frame { width: 1041, height: 1041, pixels }.to_png().unwrap();
        let long = || text(&"\u{1}".repeat(1 << 20));
        let result =
            serde_json::to_value(CallToolResult::success(vec![long(), picture(&png).unwrap(), long()]))
                .unwrap();
        assert!(result.to_string().len() < 1_000_000);
        let shown = BASE64_STANDARD.decode(result["content"][1]["data"].as_str().unwrap()).unwrap();
        assert_eq!(result["content"][1]["mimeType"], "image/jpeg");
        assert!(
            image::load_from_memory_with_format(&shown, image::ImageFormat::Jpeg).unwrap().width() >= 400
        );
    }

    #[test]
    fn the_error_for_a_failed_task_has_its_warnings() {
        let warning = json!({ "code": "unusable_file", "message": "the file is kept" });
        let task = crate::examples::task(json!({ "status": "failed", "warnings": [warning] }));
        assert!(ranked(&task, None).unwrap_err().to_string().ends_with("\nwarning: the file is kept"));
    }
}
