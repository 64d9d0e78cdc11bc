//! Exports of source meshes. Each file is made on its first request, and cached beside the rebuilt meshes.
//!
//! An export is stored as two blobs: the file, and a small report that is written last. The report holds the warnings, and also
//! records the outcomes that have no file of their own.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use sn17_core::state::{Task, TaskResult};
use sn17_core::{Hotkey, TaskId};
use sn17_splat::{Limits, MeshFormat};
use sn17_teams::model::keys;
use sn17_teams::model::mesh_export::{ExportOptions, Scale};
use sn17_wire::originals::BYTES_MAX;
use sn17_wire::v1::Warning;

use crate::App;
use crate::files::blobs::{blob_if_any, peek, put, whole};
use crate::files::meshes::variants::mesh_key;
use crate::files::meshes::{NoMesh, delete_if_task_is_gone};
use crate::ports::{BlobKey, BlobRead, PortResult};
use crate::transaction::transact;

const REPORT_BYTES_MAX: u64 = 64 << 10;
/// A GLB file with longer JSON is left to the pipeline.
const JSON_SEARCH_BYTES: usize = 256 << 10;
/// Parts of the names of the extensions and media types that an export converts.
const CONVERTED_FORMATS: [&str; 5] = ["basisu", "draco", "ktx2", "meshopt", "webp"];
/// An error may quote the file.
const REASON_CHARS_MAX: usize = 300;

/// A file with its warnings, or `None` if the source mesh already meets the request. The error is for the client.
pub type ExportResult = Result<Option<(Vec<u8>, Vec<Warning>)>, String>;

/// The export pipeline. Edges do not link it.
#[derive(Clone, Copy, Debug)]
pub struct Exporter {
    /// Takes the source mesh, and the result's SPZ file for the case that the mesh must be rebuilt.
    pub export: fn(&[u8], &[u8], &Limits, MeshFormat, ExportOptions) -> ExportResult,
    pub preview: fn(&[u8]) -> ExportResult,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ExportKind {
    File(MeshFormat, ExportOptions),
    /// A light GLB for the web UI.
    Preview,
}

#[derive(Clone, Copy, Debug)]
pub struct ExportRequest {
    pub kind: ExportKind,
    /// Whether the request comes through a public link.
    pub is_public: bool,
}

#[derive(Debug)]
pub struct ExportedMesh {
    pub key: BlobKey,
    pub blob: BlobRead,
    pub warnings: Vec<Warning>,
}

#[derive(Debug, PartialEq, Eq)]
pub enum NoExport {
    /// The result has no source mesh, or the mesh has not arrived.
    NoSource,
    /// The source mesh cannot be exported, for this reason.
    Failed(String),
    Unavailable(NoMesh),
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Report {
    Stored { warnings: Vec<Warning> },
    SameAsSource,
    Failed { reason: String },
}

/// One export of one result.
#[derive(Clone, Copy)]
pub(crate) struct MeshExport<'a> {
    pub(crate) id: TaskId,
    pub(crate) task: &'a Task,
    pub(crate) result: &'a TaskResult,
    pub(crate) request: ExportRequest,
}

impl App {
    /// Enables exports of source meshes. They take turns with the rebuilds of [`App::with_meshes`], which is required too.
    #[must_use]
    pub const fn with_exporter(mut self, exporter: Exporter) -> Self {
        self.exporter = Some(exporter);
        self
    }

    /// Opens an export of a result's source mesh. The first request waits while the file is made.
    pub async fn result_export(
        &self,
        id: TaskId,
        task: &Task,
        result: &TaskResult,
        request: ExportRequest,
    ) -> PortResult<Result<ExportedMesh, NoExport>> {
        if request.kind == ExportKind::File(MeshFormat::Glb, ExportOptions::default()) {
            // Most source meshes need no conversion, and their download must depend neither on the queue nor on free space.
            let Some((key, blob)) = self.result_source_mesh(id, task, result).await? else {
                return Ok(Err(NoExport::NoSource));
            };
            let (blob, start) = peek(blob, JSON_SEARCH_BYTES).await?;
            if is_portable(&start) {
                return Ok(Ok(ExportedMesh { key, blob, warnings: Vec::new() }));
            }
        }
        let export = MeshExport { id, task, result, request };
        if let Some(cached) = export.cached(self).await? {
            return Ok(cached);
        }
        if let Err(reason) = export.make(self).await? {
            return Ok(Err(reason));
        }
        Ok(export.cached(self).await?.unwrap_or(Err(NoExport::Unavailable(NoMesh::Deleted))))
    }
}

impl ExportKind {
    pub const fn format(self) -> MeshFormat {
        match self {
            Self::File(format, _) => format,
            Self::Preview => MeshFormat::Glb,
        }
    }

    /// Only files with custom options count towards a task's limit, because a result has few other files.
    fn is_custom(self) -> bool {
        matches!(self, Self::File(_, options) if options != ExportOptions::default())
    }

    fn file_key(self, task: TaskId, hotkey: Hotkey) -> BlobKey {
        let Self::File(format, options) = self else { return mesh_key(task, hotkey, "preview.glb") };
        let ExportOptions { triangles, scale, origin, texture_size, texture_format, rebuild } = options;
        let name = [
            triangles.map(|count| format!("{count}t")),
            scale.map(|scale| match scale {
                Scale::LongestSide(millimetres) => format!("{millimetres}mm"),
                Scale::Height(millimetres) => format!("{millimetres}high"),
            }),
            origin.map(|origin| origin.name().to_owned()),
            texture_size.map(|pixels| format!("{pixels}px")),
            Some(texture_format.name().to_owned()),
            rebuild.then(|| "rebuilt".to_owned()),
        ];
        let name: Vec<String> = name.into_iter().flatten().collect();
        mesh_key(task, hotkey, &format!("original-{}.{}", name.join("-"), format.ending()))
    }
}

impl MeshExport<'_> {
    /// Returns `None` if the export has not been made, or its file has expired.
    pub(crate) async fn cached(self, app: &App) -> PortResult<Option<Result<ExportedMesh, NoExport>>> {
        let [key, report_key] = self.keys();
        let Some(report) = blob_if_any(app, &report_key).await? else { return Ok(None) };
        let report = whole(report, &report_key.0, REPORT_BYTES_MAX, |_| true).await?;
        Ok(match serde_json::from_slice(&report) {
            Ok(Report::Stored { warnings }) => {
                blob_if_any(app, &key).await?.map(|blob| Ok(ExportedMesh { key, blob, warnings }))
            }
            Ok(Report::SameAsSource) => {
                let source = app.result_source_mesh(self.id, self.task, self.result).await?;
                let mesh = source.map(|(key, blob)| ExportedMesh { key, blob, warnings: Vec::new() });
                Some(mesh.ok_or(NoExport::NoSource))
            }
            Ok(Report::Failed { reason }) => Some(Err(NoExport::Failed(reason))),
            Err(_) => None,
        })
    }

    /// Stores the export, unless an earlier request has just done so.
    pub(crate) async fn make(self, app: &App) -> PortResult<Result<(), NoExport>> {
        let unavailable = |reason| Ok(Err(NoExport::Unavailable(reason)));
        let Some((maker, exporter)) = app.meshes.as_ref().zip(app.exporter) else {
            return unavailable(NoMesh::NotMadeHere);
        };
        // The blob is opened again after the wait for a turn, because a store may close an idle connection.
        let source = app.result_source_mesh(self.id, self.task, self.result).await?;
        let Some(source_key) = source.map(|(key, _)| key) else { return Ok(Err(NoExport::NoSource)) };
        let blob_keys = self.keys();
        let Some(_waiting) = maker.enter(&blob_keys[0], self.task.owner) else {
            return unavailable(NoMesh::Busy);
        };
        let turn = maker.take_turn().await;
        if self.cached(app).await?.is_some() {
            return Ok(Ok(()));
        }
        app.ports.blobs.check_room().await?;
        if !self.register(app).await? {
            return unavailable(NoMesh::TooManyVariants);
        }
        let splat_key = BlobKey(self.result.blob.clone());
        let splat = read_if_any(app, &splat_key, app.policy.submissions.splat_bytes_max).await?;
        let Some((splat, source)) = splat.zip(read_if_any(app, &source_key, BYTES_MAX).await?) else {
            return unavailable(NoMesh::Deleted);
        };
        let id = self.id;
        let kind = self.request.kind;
        let ports = app.ports.clone();
        let limits = app.splat_limits();
        let now = app.now();
        let keys = blob_keys.clone();
        let work = async move {
            let exported = match kind {
                ExportKind::File(format, options) => {
                    (exporter.export)(&source, &splat, &limits, format, options)
                }
                ExportKind::Preview => (exporter.preview)(&source),
            };
            drop(source);
            let report = match exported {
                Ok(Some((file, warnings))) => {
                    put(&*ports.blobs, &keys[0], file.into()).await?;
                    Report::Stored { warnings }
                }
                Ok(None) => Report::SameAsSource,
                Err(reason) => Report::Failed { reason: reason.chars().take(REASON_CHARS_MAX).collect() },
            };
            let report = serde_json::to_vec(&report).expect("strings always serialise");
            put(&*ports.blobs, &keys[1], report.into()).await?;
            delete_if_task_is_gone(&ports, id, now, &keys).await
        };
        Ok(maker.run(turn, work).await?.map_err(NoExport::Unavailable))
    }

    /// The file and the report.
    fn keys(self) -> [BlobKey; 2] {
        let file = self.request.kind.file_key(self.id, self.result.hotkey);
        let report = BlobKey(format!("{}.json", file.0));
        [file, report]
    }

    /// Records the blobs, so that they are deleted with the task. Returns false if the task has too many custom files.
    async fn register(self, app: &App) -> PortResult<bool> {
        let id = self.id;
        let ExportRequest { kind, is_public } = self.request;
        let blob_keys = self.keys();
        transact(app, move |tx| {
            let [file, report] = blob_keys.clone().map(|key| key.0);
            let stored = tx.get(&keys::mesh_variants(id))?.unwrap_or_default();
            let variants = if kind.is_custom() {
                stored.with(file, report, is_public, tx.now)
            } else {
                Some(stored.with_uncounted([file, report], tx.now))
            };
            let Some(variants) = variants else { return Ok(false) };
            tx.put(&keys::mesh_variants(id), &variants)?;
            Ok(true)
        })
        .await
    }
}

/// Whether the start of a GLB file shows that its geometry is uncompressed, and that its textures are PNG or JPEG.
fn is_portable(start: &[u8]) -> bool {
    const LENGTH_AT: usize = 12;
    const JSON_AT: usize = 20;
    let length = start.get(LENGTH_AT..).and_then(<[u8]>::first_chunk).copied().map(u32::from_le_bytes);
    let json = length.and_then(|length| start.get(JSON_AT..)?.get(..length as usize));
    let json = json.and_then(|json| str::from_utf8(json).ok());
    json.is_some_and(|json| !CONVERTED_FORMATS.iter().any(|name| json.contains(name)))
}

async fn read_if_any(app: &App, key: &BlobKey, bytes_max: u64) -> PortResult<Option<Bytes>> {
    let Some(blob) = blob_if_any(app, key).await? else { return Ok(None) };
    whole(blob, &key.0, bytes_max, |_| true).await.map(Some)
}
