//! `sn17 mcp`: the same client as tools for an assistant, by the Model Context Protocol.

mod arguments;
mod batches;
mod folder;
mod look;
mod several;
mod single;

use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use rmcp::model::{
    CallToolRequestParams, CallToolResponse, CallToolResult, ContentBlock, Implementation, ListToolsResult,
    PaginatedRequestParams, ServerCapabilities, ServerConfig, Tool,
};
use rmcp::service::RequestContext;
use rmcp::{ErrorData, RoleServer, ServerHandler, ServiceExt as _};
use serde::Deserialize;
use serde_json::json;
use sn17_program::output::check_file;
use sn17_program::runtime;
use sn17_program::terminal::printable;
use sn17_splat::{Export, MeshFormat};
use sn17_wire::names::{Name, meant};

use super::api::{Api, warning};
use super::login::AccessArgs;
use super::picture;
use crate::api::new_task::{FullQueue, new_idempotency_key};
use crate::assets::{describe_asset, redo};
use crate::choices::decision::Decision;
use crate::choices::remarks::{about_best, receipt};
use crate::download::Download;
use crate::mesh::{Files, MeshArgs, by_ending};
use crate::names::{Target, find_asset, find_task, find_trashed_task};
use crate::objects::{self, Relabelling, Search};
use crate::saved::Saved;
use crate::{generators, warnings};
use batches::BatchDownload;
use folder::Folder;
use look::{HOW_TO_CHOOSE, look, look_at_new, ranked, text};
use several::Several;
use single::Single;

/// What an assistant is told of the tools.
const TOOLS: &str = include_str!("tools.json");
/// How long a call waits for a source mesh. This leaves time to rebuild a mesh from the splats.
const ORIGINAL_WITHIN: Duration = Duration::from_secs(40);

/// The filters of `find_objects`, and what assistants take for them. A search that ignored a filter would find too much.
const FILTERS: [Name; 7] = [
    ("words", &["q", "query", "search", "text", "name", "prompt"]),
    ("tags", &["label", "labels"]),
    ("generator", &["miner", "miners"]),
    ("status", &["state"]),
    ("trash", &["trashed", "deleted"]),
    ("since", &["from", "after", "date"]),
    ("until", &["to", "before"]),
];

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
    Make(Single),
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
    Again { task: String, same_seed: Option<bool>, prompt: Option<String> },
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
    #[serde(rename = "list_batches")]
    Batches { limit: Option<usize> },
    #[serde(rename = "show_batch")]
    Batch { batch: String },
    #[serde(rename = "cancel_batch")]
    CancelBatch { batch: String, running: Option<bool> },
    #[serde(rename = "retry_batch")]
    RetryBatch { batch: String, paid_calls: Option<u64> },
    #[serde(rename = "download_batch")]
    DownloadBatch(BatchDownload),
    #[serde(rename = "list_versions")]
    Versions { asset: String, batch: Option<String> },
    #[serde(rename = "redo_asset")]
    Redo { asset: String, batch: Option<String>, prompt: Option<String> },
    #[serde(rename = "select_version")]
    Select { asset: String, batch: Option<String>, version: u32 },
    #[serde(rename = "trash_object")]
    Trash { task: String },
    #[serde(rename = "restore_object")]
    Restore { task: String },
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
        let failed = |error: anyhow::Error| {
            CallToolResult::error(vec![text(&sn17_program::failure::describe(&error))])
        };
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
        let misnamed = given.ignored.iter().find_map(|name| Some((name, meant(name, &FILTERS)?)));
        if let (Call::Find { .. }, Some((unknown, filter))) = (&call, misnamed) {
            anyhow::bail!("there is no argument `{unknown}`: did you mean `{filter}`?");
        }
        let mut said = Box::pin(self.dispatch(call, context)).await?;
        if !given.ignored.is_empty() {
            said.push(text(&format!(
                "ignored, since the tool has no such arguments: {}",
                given.ignored.join(", ")
            )));
        }
        Ok(said)
    }

    async fn dispatch(
        &self,
        call: Call,
        context: &RequestContext<RoleServer>,
    ) -> anyhow::Result<Vec<ContentBlock>> {
        let api = self.access.api()?;
        Ok(match call {
            Call::Make(single) => {
                let (ordered, notes) = single.create(&api, &Folder::open(self.folder.as_deref())?).await?;
                look_at_new(&api, ordered, notes, context).await?
            }
            Call::Again { task, same_seed, prompt } => {
                Folder::open(self.folder.as_deref())?.check_writable()?;
                let notes = Vec::from_iter(warning(&api.account().await?));
                let target = Target::to_repeat(&api, &task).await?;
                let request = target.repetition(same_seed == Some(true), prompt.as_deref())?;
                look_at_new(
                    &api,
                    api.submit(&request, &new_idempotency_key(), FullQueue::Retry).await?,
                    notes,
                    context,
                )
                .await?
            }
            Call::MakeSeveral(several) => {
                let folder = Folder::open(self.folder.as_deref())?;
                vec![text(&Box::pin(several.make(&api, &folder, context.ct.cancelled())).await?)]
            }
            Call::Find { words, search } => {
                let found = search.run(&api, &words.unwrap_or_default()).await?;
                let more = if found.has_more { "There are more results: narrow the search.\n" } else { "" };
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
                let ranks = "These are the new ranks. Saved files are unchanged.";
                vec![text(&format!("{}{ranks}", receipt(&task, &task.results)))]
            }
            Call::Generators {} => vec![text(&generators::described(&generators::fetch(&api).await?))],
            Call::Look { task, rank } => {
                let task = find_task(&api, &task).await.context("`task`")?;
                look(&api, api.task(&task).await.context("`task`")?, rank, context).await?
            }
            Call::Save { task, file, rank, mesh, shape } => {
                vec![text(&self.save(&api, &task, &file, rank, mesh, shape).await?)]
            }
            Call::Share { task } => {
                vec![text(&serde_json::to_string(&api.share(&find_task(&api, &task).await?).await?)?)]
            }
            Call::Batches { limit } => vec![text(&batches::list(&api, limit).await?)],
            Call::Batch { batch } => vec![text(&batches::show(&api, &batch).await?)],
            Call::CancelBatch { batch, running } => {
                vec![text(&batches::cancel(&api, &batch, running == Some(true)).await?)]
            }
            Call::RetryBatch { batch, paid_calls } => {
                vec![text(&batches::retry(&api, &batch, paid_calls.unwrap_or(0)).await?)]
            }
            Call::DownloadBatch(download) => {
                let folder = Folder::open(self.folder.as_deref())?;
                vec![text(&Box::pin(download.run(&api, &folder, context.ct.cancelled())).await?)]
            }
            Call::Versions { asset, batch } => {
                vec![text(&describe_asset(&find_asset(&api, &asset, batch.as_deref()).await?))]
            }
            Call::Redo { asset, batch, prompt } => {
                let asset = find_asset(&api, &asset, batch.as_deref()).await?;
                let notes = Vec::from_iter(warning(&api.account().await?));
                look_at_new(&api, redo(&api, &asset, prompt.as_deref()).await?.into(), notes, context).await?
            }
            Call::Select { asset, batch, version } => {
                let asset = find_asset(&api, &asset, batch.as_deref()).await?;
                vec![text(&describe_asset(&api.select_version(asset.id, version).await?))]
            }
            Call::Trash { task } => {
                let task = api.trash(&find_task(&api, &task).await?).await?;
                let purge_at = printable(task.purge_at.as_deref().unwrap_or_default());
                vec![text(&format!(
                    "task {} is in the trash; restore_object brings it back until {purge_at}",
                    task.id
                ))]
            }
            Call::Restore { task } => {
                let task = find_trashed_task(&api, &task).await?;
                vec![text(&objects::described(&[api.restore(&task).await?]))]
            }
        })
    }

    async fn save(
        &self,
        api: &Api,
        task: &str,
        file: &Path,
        rank: Option<usize>,
        is_mesh: Option<bool>,
        shape: MeshArgs,
    ) -> anyhow::Result<String> {
        let folder = Folder::open(self.folder.as_deref())?;
        let file = picture::path_of(file).and_then(|file| folder.inside(&file)).context("`file`")?;
        let target = Target::to_save(api, task).await.context("`task`")?;
        let is_glb = by_ending(&file) == Some(MeshFormat::Glb);
        let format = if is_glb && is_mesh == Some(false) && shape == MeshArgs::default() {
            Saved::splats(Export::Glb)
        } else {
            Saved::of(Some(&file), None, is_mesh == Some(true), shape).context("`file`")?
        };
        let taken = || format!("cannot write {}; choose another name for `file`", file.display());
        anyhow::ensure!(!file.exists(), "{}: the file exists, and files are never replaced", taken());
        let task = api.task(&target.task).await.context("`task`")?;
        let result = ranked(&task, rank)?;
        let format = format.with_default_mesh(target.mesh_settings(api, &task).await?);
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
        lines.extend(target.note);
        lines.extend(note);
        if is_glb && !format.is_mesh() {
            lines
                .push("the GLB contains Gaussian splats, not a mesh; leave out `mesh` for a mesh".to_owned());
        }
        let network_warnings = warnings::latest(api, &task).await;
        lines.extend(warnings::lines(&task, network_warnings.iter().chain(&own_warnings)));
        lines.extend(about_best(&task, HOW_TO_CHOOSE));
        Ok(lines.join("\n"))
    }
}
