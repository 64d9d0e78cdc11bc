//! The files of a task: its picture, and the pictures, splats and meshes of its results.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::header::{ACCEPT_ENCODING, CONTENT_ENCODING, VARY};
use axum::http::request::Parts;
use axum::http::{HeaderValue, StatusCode};
use axum::response::Response;
use sn17_app::ports::{BlobKey, BlobRead};
use sn17_app::{Caller, ExportKind, FileKind, Picture, peek};
use sn17_core::TaskId;
use sn17_core::state::{Task, TaskResult};
use sn17_splat::{Export, MeshFormat, Unpacker, is_unpacked_by_browsers};

use super::mesh_query::has_export_options;
use super::{read_id, unknown_task};
use crate::access::Known;
use crate::conversion::Content;
use crate::etag::entity_tag;
use crate::file::{About, unchanged};
use crate::refusal::Refusal;
use crate::routes::client::{SYNTHETIC, YES};
use crate::store_link::{StoredFile, accepts_link};
use crate::{Holder, Server};

const SPLAT: &str = "application/octet-stream";

/// Download a task's input image
///
/// The task's prompt image, as miners receive it.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::IMAGE, tag = "files", operation_id = "image",
    responses(
        (status = 200, description = "PNG, JPEG or WebP", content(("image/png"), ("image/jpeg"), ("image/webp"))),
        (status = 206, description = "The requested part", content(("image/png"), ("image/jpeg"), ("image/webp"))),
        (status = 304, description = "The client already has the file"),
    )
))]
pub(super) async fn image(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let task = server.app.task_of(&caller, read_id(&id)?).await?.ok_or_else(unknown_task)?;
    let tag = entity_tag(format!("{id} image {}", task.created.0).as_bytes());
    if let Some(answer) = unchanged(&parts, &tag) {
        return Ok(answer);
    }
    let Some(picture) = server.app.prompt_picture(&task).await? else {
        return Err(Refusal::not_found("no_image", "the task has a text prompt, so it has no input image"));
    };
    send_image(&server, &parts, &caller, picture, tag).await
}

pub(super) async fn send_image(
    server: &Arc<Server>,
    parts: &Parts,
    caller: &Caller,
    image: BlobRead,
    tag: String,
) -> Result<Response, Refusal> {
    let (image, start) = peek(image, 2).await?;
    let media_type = match &*start {
        [0x89, b'P', ..] => "image/png",
        [b'R', b'I', ..] => "image/webp",
        _ => "image/jpeg",
    };
    let about = About { media_type, tag, filename: None };
    server.send_file(parts, Content::Blob(image), about, Holder::Key(caller.hash))
}

/// Download an image, a splat or a mesh of a result
///
/// The URLs are in the task. Results are numbered in order of arrival. Splats and meshes are available once the task has ended,
/// or immediately in an on-demand network. The first request for a mesh takes a few seconds. `original.*` is exported from the
/// source mesh, and `mesh.*` is rebuilt from the splats. An export that had to be rebuilt, or is incomplete, has the header
/// `x-sn17-warning`. With `direct=1`, the server sends the file itself instead of redirecting to its file store.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::FILE, tag = "files", operation_id = "file",
    params(
        ("number" = u64, Path, description = "The result's number", example = 1),
        ("file" = String, Path, description = "`front.png`, `grid.png`, `turntable.webp`, `splat.v2.spz`, `splat.v4.spz`, `splat.glb`, `splat.sog`, `splat.spz`, `splat.ply`, `splat.splat`, `unpacked.spz`, `mesh.glb`, `mesh.obj`, `mesh.stl`, `mesh.3mf`, `mesh.usdz`, `mesh.zip`, `original.glb`, `original.obj`, `original.stl`, `original.3mf`, `original.usdz`, `original.zip` or `preview.glb`", example = "splat.spz"),
        ("triangles" = Option<u32>, Query, description = "The maximum number of triangles. For `mesh.*`, 50,000 by default, and a budget above 200,000 counts as 200,000", minimum = 100, maximum = 10_000_000),
        ("size" = Option<f32>, Query, description = "For `mesh.*` and `original.*`: the longest side in millimetres", minimum = 1, maximum = 1_000_000),
        ("height" = Option<f32>, Query, description = "For `mesh.*` and `original.*`, instead of `size`: the height in millimetres", minimum = 1, maximum = 1_000_000),
        ("origin" = Option<String>, Query, description = "For `mesh.*` and `original.*`: `base` puts the origin under the object, `center` puts it in the middle, and `source` keeps the generator's origin"),
        ("texture_size" = Option<u32>, Query, description = "For `original.*`: the maximum side of a texture in pixels", minimum = 16, maximum = 8192),
        ("texture_format" = Option<String>, Query, description = "For `original.*`: `auto` converts every texture that is neither PNG nor JPEG to PNG; with `keep`, a GLB file keeps its WebP textures", pattern = "^(auto|png|jpeg|keep)$"),
        ("rebuild" = Option<String>, Query, description = "For `original.*`: `1` rebuilds a closed mesh from the splats, at the source mesh's scale", pattern = "^[01]$"),
        ("direct" = Option<String>, Query, description = "`1` for no redirect"),
        ("link" = Option<String>, Query, description = "`1` to get a link to the file store instead of a large file, as `application/vnd.sn17.link+json` with `url`, `valid_secs`, `filename`, `bytes` and `crc32`. It takes precedence over `direct`"),
        ("range" = Option<String>, Header, description = "A part of the file", example = "bytes=0-99"),
    ),
    responses(
        (status = 200, description = "The file", content(("application/octet-stream"), ("model/gltf-binary"), ("model/obj"), ("model/stl"), ("model/3mf"), ("model/vnd.usdz+zip"), ("application/zip"), ("image/png"), ("image/webp"))),
        (status = 206, description = "The requested part", content(("application/octet-stream"), ("model/gltf-binary"), ("model/obj"), ("model/stl"), ("model/3mf"), ("model/vnd.usdz+zip"), ("application/zip"), ("image/png"), ("image/webp"))),
        (status = 302, description = "A redirect to the file store, valid for five minutes"),
        (status = 304, description = "The client already has the file"),
        (status = 307, description = "An edge does not have this mesh yet: send the same request, with the key, to this URL"),
    )
))]
pub(super) async fn file(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path((id, number, file)): Path<(String, String, String)>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let id = read_id(&id)?;
    let task = server.app.task_of(&caller, id).await?.ok_or_else(unknown_task)?;
    let index = number.parse::<usize>().ok().and_then(|number| number.checked_sub(1));
    let result = index.and_then(|index| task.results.get(index));
    let result = result.ok_or_else(|| no_result(task.results.len()))?;
    let name = format!("{}-{number}", id.to_string().split_off(24));
    let of = FileOf { id, task: &task, result, name: &name, holder: Holder::Key(caller.hash) };
    server.result_file(&parts, of, &file).await
}

fn no_result(results: usize) -> Refusal {
    let advice = match results {
        0 => "it has no results; poll `GET /v1/tasks/{id}` while `status` is `queued` or `running`, and then read `results` or `failure`".to_owned(),
        _ => format!("results are numbered from 1, and it has {results}; `GET /v1/tasks/{{id}}` lists their URLs"),
    };
    Refusal::not_found("no_result", format!("the task has no such result: {advice}"))
}

/// Download a file of a rejected result
///
/// On-demand networks only. The URLs are in the task's `refused`, and the response has the header `x-sn17-refused: true`.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::REFUSED, tag = "files", operation_id = "refused_file",
    params(
        ("number" = u64, Path, description = "The number of the result's miner in this task", example = 1),
        ("file" = String, Path, description = "As for an accepted result; only `splat.spz` and `original.glb` if it could not be rendered", example = "splat.spz"),
        ("direct" = Option<String>, Query, description = "`1` for no redirect"),
        ("link" = Option<String>, Query, description = "`1` to get a link to the file store instead of a large file, as `application/vnd.sn17.link+json` with `url`, `valid_secs`, `filename`, `bytes` and `crc32`. It takes precedence over `direct`"),
    ),
    responses(
        (status = 200, description = "The file", content(("application/octet-stream"), ("model/gltf-binary"), ("model/obj"), ("model/stl"), ("model/3mf"), ("model/vnd.usdz+zip"), ("application/zip"), ("image/png"), ("image/webp"))),
        (status = 302, description = "A redirect to the file store, valid for five minutes"),
        (status = 304, description = "The client already has the file"),
        (status = 307, description = "An edge does not have this mesh yet: send the same request, with the key, to this URL"),
    )
))]
pub(super) async fn refused(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path((id, number, file)): Path<(String, String, String)>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let id = read_id(&id)?;
    let task = server.app.task_of(&caller, id).await?.ok_or_else(unknown_task)?;
    let all = server.app.rejected_results(id, &task).await?;
    let refused = all.iter().find(|refused| number.parse() == Ok(refused.number));
    let refused =
        refused.ok_or_else(|| Refusal::not_found("no_result", "the task has no such rejected result"))?;
    // Only the scoring process opens a file that has not passed its checks.
    let is_sent_as_it_is = FileKind::named(&file)
        .is_ok_and(|kind| kind == FileKind::Splat(Export::Network) || is_stored_source_mesh(kind, &parts));
    if refused.verdict.is_none() && !is_sent_as_it_is {
        return Err(Refusal::not_found(
            "no_result",
            "this result could not be rendered: only splat.spz is available",
        ));
    }
    let name = format!("{}-refused-{}", id.to_string().split_off(24), refused.number);
    let of =
        FileOf { id, task: &task, result: &refused.result, name: &name, holder: Holder::Key(caller.hash) };
    let mut response = server.result_file(&parts, of, &file).await?;
    response.headers_mut().insert("x-sn17-refused", HeaderValue::from_static("true"));
    Ok(response)
}

fn is_stored_source_mesh(kind: FileKind, parts: &Parts) -> bool {
    kind == FileKind::SourceMesh(MeshFormat::Glb) && !has_export_options(parts)
}

/// The result that a file is asked for of.
#[derive(Clone, Copy)]
pub(in crate::routes) struct FileOf<'a> {
    pub(in crate::routes) id: TaskId,
    pub(in crate::routes) task: &'a Task,
    pub(in crate::routes) result: &'a TaskResult,
    /// What its files are saved as, without an ending.
    pub(in crate::routes) name: &'a str,
    pub(in crate::routes) holder: Holder,
}

impl FileOf<'_> {
    /// The entity tag of a file. A miner hands in one result for a task, which never changes.
    pub(in crate::routes) fn tag(&self, file: &str, variant: &str) -> String {
        entity_tag(format!("{} {} {file} {variant}", self.result.blob, self.result.submit_time).as_bytes())
    }
}

/// Part of the entity tag of SPZ versions 2 and 3. Change it whenever their bytes change, so that a resumed download starts again.
const GZIP_ENCODER: &str = "miniz_oxide 0.9";
/// Part of the entity tag of SPZ version 4. An edge cannot link the C library, so its bytes differ from the stack's.
const ZSTD_ENCODER: &str = if cfg!(target_arch = "wasm32") { "ruzstd" } else { "libzstd 1.6" };
/// Part of the entity tag of SOG, whose images are WebP files.
const WEBP_ENCODER: &str = "image-webp 0.2.5";

/// How a converted splat reaches a client that accepts a link.
enum Conversion {
    Linked(Response),
    Direct(Content),
}

impl Server {
    pub(in crate::routes) async fn result_file(
        &self,
        parts: &Parts,
        of: FileOf<'_>,
        file: &str,
    ) -> Result<Response, Refusal> {
        let kind = FileKind::named(file).map_err(|message| Refusal::not_found("unknown_path", message))?;
        // The encoded file is another one.
        let encoding = if kind == FileKind::Splat(Export::Unpacked) && self.sends_zstd(parts) {
            "zstd"
        } else if matches!(kind, FileKind::Splat(Export::SpzV2 | Export::SpzV3)) {
            GZIP_ENCODER
        } else if kind == FileKind::Splat(Export::SpzV4) {
            ZSTD_ENCODER
        } else if kind == FileKind::Splat(Export::Sog) {
            WEBP_ENCODER
        } else {
            ""
        };
        let tag = of.tag(file, encoding);
        // The tag of a mesh that is made on request depends on its options.
        let has_fixed_tag =
            matches!(kind, FileKind::Picture(_) | FileKind::Splat(_)) || is_stored_source_mesh(kind, parts);
        if let Some(answer) = unchanged(parts, &tag).filter(|_| has_fixed_tag) {
            return Ok(answer);
        }
        let mut response = match kind {
            FileKind::Picture(picture) => self.result_picture(parts, of, picture, tag).await?,
            FileKind::Splat(format) => self.result_splat(parts, of, format, tag).await?,
            FileKind::Mesh(format) => self.result_mesh(parts, of, format).await?,
            FileKind::SourceMesh(format) => self.result_source_mesh(parts, of, format).await?,
            FileKind::Preview => self.result_export(parts, of, ExportKind::Preview).await?,
        };
        if of.result.synthetic {
            response.headers_mut().insert(SYNTHETIC, YES);
        }
        Ok(response)
    }

    async fn result_picture(
        &self,
        parts: &Parts,
        FileOf { id, result, holder, .. }: FileOf<'_>,
        picture: Picture,
        tag: String,
    ) -> Result<Response, Refusal> {
        let read = self.app.result_picture(id, result, picture).await?;
        let read =
            read.ok_or_else(|| Refusal::not_found("no_picture", "this result has no preview image"))?;
        let media_type = if picture == Picture::Turntable { "image/webp" } else { "image/png" };
        self.send_file(parts, Content::Blob(read), About { media_type, tag, filename: None }, holder)
    }

    async fn result_splat(
        &self,
        parts: &Parts,
        of: FileOf<'_>,
        format: Export,
        tag: String,
    ) -> Result<Response, Refusal> {
        let holder = of.holder;
        let splat = self.open_splat(of).await?;
        let filename = format!("{}.{}", of.name, format.ending());
        if format == Export::Network {
            let about = About { media_type: SPLAT, tag, filename: Some(filename) };
            return self.send_or_link(parts, of, &BlobKey(of.result.blob.clone()), splat, about).await;
        }
        let is_unpacked = format == Export::Unpacked;
        let (splat, is_encoded) = if is_unpacked && self.sends_zstd(parts) {
            let (splat, start) = peek(splat, Unpacker::START_BYTES).await?;
            (splat, is_unpacked_by_browsers(&start))
        } else {
            (splat, false)
        };
        let content = if is_encoded {
            Content::Blob(splat)
        } else if accepts_link(parts) && self.store_url().await.is_some() {
            match Box::pin(self.link_to_conversion(parts, of, splat, format, &filename)).await? {
                Conversion::Linked(response) => return Ok(response),
                Conversion::Direct(content) => content,
            }
        } else {
            self.converted(splat, format, holder).await?
        };
        let media_type = if format == Export::Glb { "model/gltf-binary" } else { SPLAT };
        let about = About { media_type, tag, filename: (!is_unpacked).then_some(filename) };
        let mut response = self.send_file(parts, content, about, holder)?;
        if is_encoded {
            response.headers_mut().insert(CONTENT_ENCODING, HeaderValue::from_static("zstd"));
        }
        if is_unpacked {
            response.headers_mut().insert(VARY, HeaderValue::from_static("accept-encoding"));
        }
        Ok(response)
    }

    async fn open_splat(&self, of: FileOf<'_>) -> Result<BlobRead, Refusal> {
        self.app.result_splat(of.task, of.result).await?.ok_or_else(|| {
            let message =
                "splats can be downloaded only after the task has ended, so that no miner can submit a copy";
            Refusal::new(StatusCode::CONFLICT, "not_ended", message)
        })
    }

    async fn converted(&self, splat: BlobRead, format: Export, holder: Holder) -> Result<Content, Refusal> {
        if format == Export::Unpacked {
            return self.unpack(splat, holder).await;
        }
        self.convert(splat, format, holder).await.map(Content::Converted)
    }

    /// Links to the cached conversion, after storing it if necessary. A small conversion is sent directly.
    async fn link_to_conversion(
        &self,
        parts: &Parts,
        of: FileOf<'_>,
        splat: BlobRead,
        format: Export,
        filename: &str,
    ) -> Result<Conversion, Refusal> {
        let mut stored = self.app.converted_splat(of.id, of.result, format).await?;
        if stored.is_none() {
            let content = if format == Export::Unpacked {
                self.unpack(splat, of.holder).await?
            } else {
                Content::Converted(self.convert_for_store(splat, format, of.holder).await?)
            };
            let bytes = content.bytes();
            if !self.is_worth_a_link(bytes) {
                return Ok(Conversion::Direct(content));
            }
            match self.app.store_converted_splat(of.id, of.result, format, content.into_blob()).await {
                Ok(key) => stored = key.map(|key| (key, bytes)),
                Err(error) => {
                    tracing::warn!(%error, "a converted splat cannot be stored, so it is sent directly");
                }
            }
        }
        if let Some((key, bytes)) = stored
            && let Some(response) =
                self.link_response(parts, StoredFile { key: &key, bytes, filename }, of.holder).await?
        {
            return Ok(Conversion::Linked(response));
        }
        self.converted(self.open_splat(of).await?, format, of.holder).await.map(Conversion::Direct)
    }

    /// Whether the client undoes zstd by itself, and the host's platform lets it get there.
    pub(in crate::routes) fn sends_zstd(&self, parts: &Parts) -> bool {
        let accepted = parts.headers.get_all(ACCEPT_ENCODING).iter().filter_map(|value| value.to_str().ok());
        let mut codings = accepted.flat_map(|value| value.split(','));
        self.options.sends_zstd && codings.any(|coding| coding.trim().eq_ignore_ascii_case("zstd"))
    }
}
