//! `sn17 mcp`: the same client as tools for an assistant, by the Model Context Protocol.

mod arguments;
mod folder;
mod several;

use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use clap::Args;
use rmcp::model::{
    CallToolRequestParams, CallToolResponse, CallToolResult, ContentBlock, Implementation, ListToolsResult,
    PaginatedRequestParams, ProgressNotificationParam, ServerCapabilities, ServerConfig, Tool,
};
use rmcp::service::RequestContext;
use rmcp::{ErrorData, RoleServer, ServerHandler, ServiceExt as _};
use serde::Deserialize;
use serde_json::json;
use sn17_core::library::Labels;
use sn17_picture::{Frame, Picture};
use sn17_program::output::check_file;
use sn17_program::runtime;
use sn17_program::terminal::printable;
use sn17_splat::Export;
use sn17_wire::v1::{TaskReply, TaskResult};

use super::api::{Api, Order, Ordered, blocked, describe, is_open, progress, remark, warning};
use super::login::AccessArgs;
use super::picture::{self, DECODED_BYTES_MAX, Source};
use crate::choices::decision::Decision;
use crate::choices::remarks::{about_best, receipt};
use crate::download::Download;
use crate::list::naming::{is_sentence, looks_like_file};
use crate::mesh::{Files, MeshArgs};
use crate::objects::{self, Relabelling, Search};
use crate::saved::Saved;
use crate::{generators, warnings, wording};
use folder::Folder;
use several::Several;

/// What an assistant is told of the tools.
const TOOLS: &str = include_str!("tools.json");
/// How long a call waits for a task. Many assistants give up after a minute.
const WAIT: Duration = Duration::from_secs(45);
/// The same for a generator's own mesh, which leaves time to make one of the splats.
const ORIGINAL_WITHIN: Duration = Duration::from_secs(40);
/// Some assistants refuse a result above 1 MB, and lose the task's id with it. Base64 makes a picture a third longer.
const PICTURE: Frame = Frame { side_max: 2048, bytes_max: 600_000 };
/// The rest is for a text, whose characters take up to six bytes in JSON. An error may repeat a long argument.
const TEXT_CHARS_MAX: usize = 10_000;
const HOW_TO_CHOOSE: &str =
    "show the user each rank with look_at_object, and record their choice with prefer_object";

#[derive(Args, Debug)]
pub struct McpArgs {
    /// The only folder in which the assistant may read images and save objects. The folder is created if needed.
    /// Defaults to the current folder. If the current folder is `/` or your home folder, the default is
    /// `~/sn17-objects`.
    #[arg(long, value_name = "DIR")]
    folder: Option<PathBuf>,
    #[command(flatten)]
    access: AccessArgs,
}

/// The tools of [`TOOLS`], with their arguments.
#[derive(Debug, Deserialize)]
#[serde(tag = "name", content = "arguments")]
enum Call {
    #[serde(rename = "make_object")]
    Make {
        prompt: Option<String>,
        image: Option<PathBuf>,
        results: Option<u8>,
        seed: Option<i64>,
        name: Option<String>,
        #[serde(default)]
        tags: Vec<String>,
        #[serde(default)]
        generators: Vec<String>,
    },
    #[serde(rename = "look_at_object")]
    Look { task: String, rank: Option<usize> },
    #[serde(rename = "save_object")]
    Save {
        task: String,
        file: PathBuf,
        rank: Option<usize>,
        mesh: Option<bool>,
        #[serde(flatten)]
        shape: MeshArgs,
    },
    #[serde(rename = "share_object")]
    Share { task: String },
    #[serde(rename = "make_objects")]
    MakeSeveral(Several),
    #[serde(rename = "make_again")]
    Again { task: String, same_seed: Option<bool> },
    #[serde(rename = "find_objects")]
    Find {
        words: Option<String>,
        #[serde(flatten)]
        search: Search,
    },
    #[serde(rename = "label_object")]
    Label {
        task: String,
        name: Option<String>,
        #[serde(default)]
        tags: Vec<String>,
        #[serde(default)]
        remove_tags: Vec<String>,
    },
    #[serde(rename = "prefer_object")]
    Prefer { task: String, generator: Option<String>, verdict: Option<String> },
    #[serde(rename = "list_generators")]
    Generators {},
}

/// Key and folder are looked at in each call. Of a server that ends at its start, assistants show only that it has gone.
struct Tools {
    access: AccessArgs,
    folder: Option<PathBuf>,
}

pub fn run(args: McpArgs) -> anyhow::Result<()> {
    let home = std::env::home_dir().map(|home| home.canonicalize().unwrap_or(home));
    let folder =
        folder::choose(args.folder.as_deref(), std::env::current_dir().ok().as_deref(), home.as_deref());
    if args.folder.is_some()
        && let Err(error) = Folder::open(folder.as_deref())
    {
        tracing::warn!("{error:#}");
    }
    runtime()?.block_on(async {
        Tools { access: args.access, folder }.serve(rmcp::transport::stdio()).await?.waiting().await?;
        Ok(())
    })
}

/// Whether an unknown argument is meant as the words of a search, which would find everything without them.
fn is_search(name: &str) -> bool {
    ["q", "query", "search", "text", "name", "prompt"].contains(&name)
}

fn tools() -> serde_json::Result<Vec<Tool>> {
    serde_json::from_str(TOOLS)
}

impl ServerHandler for Tools {
    fn get_info(&self) -> ServerConfig {
        let files = self.folder.as_ref().map_or_else(
            || "It needs --folder DIR in its settings.".to_owned(),
            |folder| format!("Files are in {}.", folder.components().collect::<PathBuf>().display()),
        );
        ServerConfig::new(ServerCapabilities::builder().enable_tools().build())
            .with_server_info(Implementation::new("sn17", env!("CARGO_PKG_VERSION")))
            .with_instructions(format!(
                "Generates 3D objects from text or images, and saves them as Gaussian splats or meshes. {files}"
            ))
    }

    async fn list_tools(
        &self,
        _: Option<PaginatedRequestParams>,
        _: RequestContext<RoleServer>,
    ) -> Result<ListToolsResult, ErrorData> {
        let tools = tools().map_err(|error| ErrorData::internal_error(error.to_string(), None))?;
        Ok(ListToolsResult::with_all_items(tools))
    }

    async fn call_tool(
        &self,
        request: CallToolRequestParams,
        context: RequestContext<RoleServer>,
    ) -> Result<CallToolResponse, ErrorData> {
        // An error is a result too, so that the assistant reads it and can do better.
        let failed = |error| CallToolResult::error(vec![text(&format!("{error:#}"))]);
        Ok(self.call(request, &context).await.map_or_else(failed, CallToolResult::success).into())
    }
}

impl Tools {
    async fn call(
        &self,
        request: CallToolRequestParams,
        context: &RequestContext<RoleServer>,
    ) -> anyhow::Result<Vec<ContentBlock>> {
        let tools = tools()?;
        let tool = tools.iter().find(|tool| tool.name == request.name).with_context(|| {
            let names: Vec<&str> = tools.iter().map(|tool| &*tool.name).collect();
            format!("there is no tool `{}`; there are {}", request.name, names.join(", "))
        })?;
        let given = arguments::read(tool, request.arguments.unwrap_or_default())?;
        let call = serde_json::from_value(json!({ "name": request.name, "arguments": given.taken }))?;
        if let (Call::Find { .. }, Some(unknown)) = (&call, given.ignored.iter().find(|name| is_search(name)))
        {
            anyhow::bail!("there is no argument `{unknown}`: did you mean `words`?");
        }
        let api = self.access.api()?;
        let mut said = match call {
            Call::Make { prompt, image, results, seed, name, tags, generators } => {
                let (prompt, image) = self.wish(prompt.as_deref(), image.as_deref())?;
                let labels = Labels { name, tags };
                let order = Order {
                    prompt,
                    image: image.as_ref(),
                    results,
                    seed,
                    labels: Some(&labels),
                    generators: &generators,
                    ..Order::default()
                };
                let account = api.account().await?;
                let ordered = api.create(order, &account).await?;
                look_at_new(&api, ordered, remark(&account, &labels), context).await?
            }
            Call::Again { task, same_seed } => {
                Folder::open(self.folder.as_deref())?.check_writable()?;
                let account = api.account().await?;
                let task = api.again(&task, same_seed == Some(true)).await?;
                look_at_new(&api, task.into(), warning(&account), context).await?
            }
            Call::MakeSeveral(several) => {
                let folder = Folder::open(self.folder.as_deref())?;
                vec![text(&Box::pin(several.make(&api, &folder, context.ct.cancelled())).await?)]
            }
            Call::Find { words, search } => {
                let found = search.run(&api, &words.unwrap_or_default()).await?;
                let more =
                    if found.has_more { "There are more than these: narrow the search.\n" } else { "" };
                let warnings = objects::warning_lines(&found.tasks).join("\n");
                vec![text(&format!("{more}{}{warnings}", objects::described(&found.tasks)))]
            }
            Call::Label { task, name, tags, remove_tags } => {
                let change = Relabelling { name: name.as_deref(), added: &tags, removed: &remove_tags };
                vec![text(&objects::described(&[change.apply_to(&api, &task).await?]))]
            }
            Call::Prefer { task, generator, verdict } => {
                let decision = Decision::of_tool(verdict.as_deref(), generator.as_deref())?;
                let task = decision.record(&api, &task).await?;
                let ranks = "These are the ranks from now on. Files that are saved stay as they are.";
                vec![text(&format!("{}{ranks}", receipt(&task, &task.results)))]
            }
            Call::Generators {} => vec![text(&generators::described(&generators::fetch(&api).await?))],
            Call::Look { task, rank } => {
                look(&api, api.task(&task).await.context("`task`")?, rank, context).await?
            }
            Call::Save { task, file, rank, mesh, shape } => {
                vec![text(&self.save(&api, &task, &file, rank, mesh == Some(true), shape).await?)]
            }
            Call::Share { task } => vec![text(&serde_json::to_string(&api.share(&task).await?)?)],
        };
        if !given.ignored.is_empty() {
            said.push(text(&format!(
                "ignored, since the tool has no such arguments: {}",
                given.ignored.join(", ")
            )));
        }
        Ok(said)
    }

    /// The words or the picture to ask with. Fails if the object could not be saved, before a task is paid for.
    fn wish<'a>(
        &self,
        prompt: Option<&'a str>,
        image: Option<&Path>,
    ) -> anyhow::Result<(Option<&'a str>, Option<Source>)> {
        let folder = Folder::open(self.folder.as_deref())?;
        folder.check_writable()?;
        let (argument, named) = match (prompt, image) {
            (None, None) => anyhow::bail!("give `prompt` or `image`"),
            (Some(_), Some(_)) => anyhow::bail!("give `prompt` or `image`, not both"),
            (None, Some(image)) => ("`image`", image),
            (Some(words), None) if looks_like_file(words) && !is_sentence(words) => {
                anyhow::bail!("`prompt` names a file: describe one object, or give a list to make_objects")
            }
            (Some(words), None) => match picture::named_by(words) {
                Some(named) => ("`prompt` names a picture", Path::new(named)),
                None => return Ok((prompt, None)),
            },
        };
        let source = Source::of(named).context(argument)?;
        let file = source.file().map(|file| folder.existing(file)).transpose().context(argument)?;
        Ok((None, Some(file.map_or(source, Source::File))))
    }

    async fn save(
        &self,
        api: &Api,
        task: &str,
        file: &Path,
        rank: Option<usize>,
        is_mesh: bool,
        shape: MeshArgs,
    ) -> anyhow::Result<String> {
        let folder = Folder::open(self.folder.as_deref())?;
        let file = picture::path_of(file).and_then(|file| folder.inside(&file)).context("`file`")?;
        let format = Saved::of(Some(&file), None, is_mesh, shape).context("`file`")?;
        let taken = || format!("cannot write {}; choose another name for `file`", file.display());
        anyhow::ensure!(!file.exists(), "{}: it exists, and no file is replaced", taken());
        let task = api.task(task).await.context("`task`")?;
        let result = ranked(&task, rank)?;
        file.parent().map(std::fs::create_dir_all).transpose().with_context(taken)?;
        check_file(&file).context("`file`")?;
        let download = Download { api, task: &task, format, original_within: Some(ORIGINAL_WITHIN) };
        let Files { main, beside, note, warnings: own_warnings, .. } =
            download.result(result, Some(&file)).await?;
        anyhow::ensure!(
            beside.iter().all(|(path, _)| !path.exists()),
            "{}: one of its material or texture files exists",
            taken()
        );
        let mut lines = Vec::new();
        for (file, bytes) in [(file.clone(), main)].into_iter().chain(beside) {
            if let Err(error) = File::create_new(&file).with_context(taken)?.write_all(&bytes) {
                // A part of a file would keep the next call from this name.
                let _ = std::fs::remove_file(&file);
                return Err(error).with_context(|| format!("cannot write {}", file.display()));
            }
            lines.push(format!("saved {}, {} bytes", file.display(), bytes.len()));
        }
        lines.extend(note);
        if format == Saved::Splats(Export::Glb) {
            lines.push(
                "the GLB contains Gaussian splats, not a mesh; set `mesh` to true for a mesh".to_owned(),
            );
        }
        let network_warnings = warnings::latest(api, &task).await;
        lines.extend(warnings::lines(&task, network_warnings.iter().chain(&own_warnings)));
        lines.extend(about_best(&task, HOW_TO_CHOOSE));
        Ok(lines.join("\n"))
    }
}

/// The same as [`look`], but an error still tells the task's id.
async fn look_at_new(
    api: &Api,
    Ordered { task, warnings: own_warnings }: Ordered,
    remark: Option<String>,
    context: &RequestContext<RoleServer>,
) -> anyhow::Result<Vec<ContentBlock>> {
    let id = task.id.clone();
    let warning_lines = warnings::lines(&task, &own_warnings);
    let mut said = look(api, task, None, context).await.with_context(|| format!("task {id}"))?;
    said.extend(remark.iter().chain(&warning_lines).map(|line| text(line)));
    Ok(said)
}

/// Waits a while for the task, and shows a result from four sides.
async fn look(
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
    lines.extend(task.cost.map(|cost| format!("cost: {}", wording::cost(cost))));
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

fn text(words: &str) -> ContentBlock {
    let end = words.char_indices().nth(TEXT_CHARS_MAX).map(|(end, _)| end);
    ContentBlock::text(end.map_or_else(|| words.to_owned(), |end| format!("{}…", &words[..end])))
}

/// The picture as it is if it is small enough, else as JPEG and if need be smaller.
fn picture(png: &[u8]) -> anyhow::Result<ContentBlock> {
    let fitted = Picture::new(png)?.fitted(PICTURE, DECODED_BYTES_MAX)?;
    Ok(ContentBlock::image(BASE64_STANDARD.encode(&fitted), image::guess_format(&fitted)?.to_mime_type()))
}

fn ranked(task: &TaskReply, rank: Option<usize>) -> anyhow::Result<&TaskResult> {
    let rank = rank.unwrap_or(1);
    task.results.get(rank.wrapping_sub(1)).with_context(|| {
        let mut lines = vec![format!("there is no result of `rank` {rank}; {}", printable(&progress(task)))];
        lines.extend(warnings::lines(task, &task.warnings));
        lines.join("\n")
    })
}

#[cfg(test)]
mod tests {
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
