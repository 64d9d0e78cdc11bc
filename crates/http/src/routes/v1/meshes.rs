//! The meshes of a result: the source mesh, its exports, and the mesh that is rebuilt from splats.

use axum::http::request::Parts;
use axum::http::{HeaderName, StatusCode};
use axum::response::Response;
use sn17_app::ports::{BlobKey, BlobRead};
use sn17_app::{ExportKind, ExportRequest, ExportedMesh, MeshRequest, NoExport, NoMesh};
use sn17_core::TaskId;
use sn17_core::state::{Task, TaskResult};
use sn17_splat::{MeshFormat, MeshOptions};
use sn17_teams::model::mesh_export::{MESH_REBUILT, Scale};
use sn17_wire::v1::Warning;

use super::mesh_query::{export_options, has_export_options};
use super::results::FileOf;
use crate::conversion::Content;
use crate::file::About;
use crate::refusal::Refusal;
use crate::routes::client::{SYNTHETIC, YES};
use crate::store_link::{StoredFile, header};
use crate::{Holder, Server};

/// About the time that a usual mesh takes, twice.
const RETRY_SECS: u64 = 4;
const WARNING: HeaderName = HeaderName::from_static("x-sn17-warning");

impl Server {
    /// The GLB for an engine's plug-in: the source mesh with textures that engines open, or else the rebuilt mesh.
    pub(in crate::routes) async fn best_glb(
        &self,
        parts: &Parts,
        id: TaskId,
        task: &Task,
        result: &TaskResult,
    ) -> Result<Response, Refusal> {
        let of = FileOf { id, task, result, name: "result", holder: Holder::Key(task.owner) };
        let kind = ExportKind::File(MeshFormat::Glb, export_options(parts)?);
        let from_source = match self.app.result_export(id, task, result, request_of(of, kind)).await {
            Ok(Ok(mesh)) => Some(self.send_export(parts, of, kind, mesh).await?),
            Ok(Err(NoExport::NoSource)) => None,
            Ok(Err(NoExport::Unavailable(NoMesh::NotMadeHere))) if self.options.upstream.is_some() => {
                return Err(missing_mesh(NoMesh::NotMadeHere));
            }
            // Plug-ins neither retry nor follow a redirect with their key, so an unconverted file is better than an error.
            Ok(Err(_)) | Err(_) if !has_export_options(parts) => self.stored_source_mesh(parts, of).await?,
            Ok(Err(reason)) => return Err(missing_export(reason)),
            Err(error) => return Err(error.into()),
        };
        let mut response = match from_source {
            Some(response) => response,
            None => self.result_mesh(parts, of, MeshFormat::Glb).await?,
        };
        response.headers_mut().extend(result.synthetic.then_some((SYNTHETIC, YES)));
        Ok(response)
    }

    pub(in crate::routes) async fn result_mesh(
        &self,
        parts: &Parts,
        of: FileOf<'_>,
        format: MeshFormat,
    ) -> Result<Response, Refusal> {
        let options = export_options(parts)?.of_rebuilt_mesh();
        let request = MeshRequest { format, options, is_public: is_public(of) };
        let mesh = match self.app.result_mesh(of.id, of.task, of.result, request).await? {
            Ok(mesh) => mesh,
            Err(reason) => return Err(missing_mesh(reason)),
        };
        // A later version may make it again, and differently.
        let key = request.file_key(of.id, of.result.hotkey);
        let tag = of.tag(&key.0, &format!("mesh {}", mesh.bytes));
        let MeshOptions { triangles, scale, .. } = options;
        let count = (triangles != MeshOptions::DEFAULT.triangles).then_some(triangles);
        // `splat.glb` is saved under the plain name.
        let suffix = name_suffix(count, scale);
        let filename = format!("{}-mesh{suffix}.{}", of.name, format.ending());
        let file = StoredFile { key: &key, bytes: mesh.bytes, filename: &filename };
        if let Some(response) = self.link_response(parts, file, of.holder).await? {
            return Ok(response);
        }
        let about = About { media_type: format.media_type(), tag, filename: Some(filename) };
        self.send_file(parts, Content::Blob(mesh), about, of.holder)
    }

    /// `original.*`.
    pub(super) async fn result_source_mesh(
        &self,
        parts: &Parts,
        of: FileOf<'_>,
        format: MeshFormat,
    ) -> Result<Response, Refusal> {
        let options = export_options(parts)?;
        if format == MeshFormat::Glb && !has_export_options(parts) {
            return self.stored_source_mesh(parts, of).await?.ok_or_else(no_source_mesh);
        }
        self.result_export(parts, of, ExportKind::File(format, options)).await
    }

    pub(super) async fn result_export(
        &self,
        parts: &Parts,
        of: FileOf<'_>,
        kind: ExportKind,
    ) -> Result<Response, Refusal> {
        match self.app.result_export(of.id, of.task, of.result, request_of(of, kind)).await? {
            Ok(mesh) => self.send_export(parts, of, kind, mesh).await,
            Err(reason) => Err(missing_export(reason)),
        }
    }

    async fn stored_source_mesh(&self, parts: &Parts, of: FileOf<'_>) -> Result<Option<Response>, Refusal> {
        let Some((key, blob)) = self.app.result_source_mesh(of.id, of.task, of.result).await? else {
            return Ok(None);
        };
        let about = About {
            media_type: MeshFormat::Glb.media_type(),
            tag: of.tag("original.glb", ""),
            filename: Some(format!("{}-original.glb", of.name)),
        };
        self.send_or_link(parts, of, &key, blob, about).await.map(Some)
    }

    async fn send_export(
        &self,
        parts: &Parts,
        of: FileOf<'_>,
        kind: ExportKind,
        ExportedMesh { key, blob, warnings }: ExportedMesh,
    ) -> Result<Response, Refusal> {
        let is_rebuilt = warnings.iter().any(|warning| warning.code == MESH_REBUILT);
        let label = match kind {
            ExportKind::Preview => "preview".to_owned(),
            ExportKind::File(_, options) => {
                let origin = if is_rebuilt { "rebuilt" } else { "original" };
                format!("{origin}{}", name_suffix(options.triangles, options.scale))
            }
        };
        let about = About {
            media_type: kind.format().media_type(),
            tag: of.tag(&key.0, &format!("export {}", blob.bytes)),
            filename: Some(format!("{}-{label}.{}", of.name, kind.format().ending())),
        };
        let mut response = self.send_or_link(parts, of, &key, blob, about).await?;
        for Warning { code, message, .. } in warnings {
            response.headers_mut().append(WARNING, header(format!("{code}: {message}"))?);
        }
        Ok(response)
    }

    pub(super) async fn send_or_link(
        &self,
        parts: &Parts,
        of: FileOf<'_>,
        key: &BlobKey,
        blob: BlobRead,
        about: About,
    ) -> Result<Response, Refusal> {
        let file =
            StoredFile { key, bytes: blob.bytes, filename: about.filename.as_deref().unwrap_or_default() };
        if let Some(response) = self.link_or_redirect(parts, file, of.holder).await? {
            return Ok(response);
        }
        self.send_file(parts, Content::Blob(blob), about, of.holder)
    }
}

fn missing_export(reason: NoExport) -> Refusal {
    match reason {
        NoExport::NoSource => no_source_mesh(),
        NoExport::Unavailable(reason) => missing_mesh(reason),
        NoExport::Failed(cause) => {
            let message = format!(
                "the source mesh cannot be exported: {cause}. original.glb without options is the stored file, and mesh.glb is rebuilt from splats"
            );
            Refusal::new(StatusCode::UNPROCESSABLE_ENTITY, "export_failed", message)
        }
    }
}

fn missing_mesh(reason: NoMesh) -> Refusal {
    let words = reason.words();
    match reason {
        NoMesh::NotMadeHere => Refusal::bad_request("no_meshes", words),
        NoMesh::NotEnded => Refusal::new(StatusCode::CONFLICT, "not_ended", words),
        NoMesh::Busy => Refusal::busy("meshes", words, RETRY_SECS).upholding("IN-1"),
        NoMesh::TooManyVariants => Refusal::new(StatusCode::TOO_MANY_REQUESTS, "mesh_choices", words),
        NoMesh::Deleted => Refusal::not_found("unknown_task", words),
        NoMesh::NoSurface => Refusal::not_found("no_surface", words),
    }
}

const fn is_public(of: FileOf<'_>) -> bool {
    !matches!(of.holder, Holder::Key(_))
}

const fn request_of(of: FileOf<'_>, kind: ExportKind) -> ExportRequest {
    ExportRequest { kind, is_public: is_public(of) }
}

fn no_source_mesh() -> Refusal {
    let message = "this result has no source mesh, or the mesh has not arrived yet; mesh.glb is rebuilt from its splats";
    Refusal::not_found("no_original", message)
}

/// Such as `-2000-60mm`.
fn name_suffix(triangles: Option<u32>, scale: Option<Scale>) -> String {
    let scale = scale.map(|scale| match scale {
        Scale::LongestSide(millimetres) => format!("-{millimetres}mm"),
        Scale::Height(millimetres) => format!("-{millimetres}mm-high"),
    });
    triangles.map(|count| format!("-{count}")).into_iter().chain(scale).collect()
}
