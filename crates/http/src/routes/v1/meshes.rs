//! The meshes of a result: its generator's own, and ours, which is made first if need be or left to the host that makes it.

use axum::body::Body;
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::response::Response;
use sn17_app::{MeshRequest, NoMesh};
use sn17_core::TaskId;
use sn17_core::state::{Task, TaskResult};
use sn17_splat::{MeshFormat, MeshOptions};
use sn17_wire::v1::WrongField;

use super::results::FileOf;
use crate::conversion::Content;
use crate::file::About;
use crate::refusal::Refusal;
use crate::reply::{parameter, parameter_names};
use crate::routes::client::{SYNTHETIC, YES};
use crate::store_link::{NOT_KEPT, header, redirect};
use crate::{Holder, Server};

/// About the time that a usual mesh takes, twice.
const RETRY_SECS: u64 = 4;
const CHOICES: [&str; 3] = ["triangles", "size", "origin"];
/// What other services call them.
const SYNONYMS: [[&str; 2]; 8] = [
    ["faces", "triangles"],
    ["face_count", "triangles"],
    ["polycount", "triangles"],
    ["polygons", "triangles"],
    ["triangle", "triangles"],
    ["tris", "triangles"],
    ["scale", "size"],
    ["size_mm", "size"],
];

fn chosen_options(parts: &Parts) -> Result<MeshOptions, Refusal> {
    let wrong = |name: &str, rule: String| Refusal::field(WrongField::new(name, rule));
    for name in parameter_names(parts) {
        if let Some([_, meant]) = SYNONYMS.iter().find(|[synonym, _]| *synonym == name) {
            return Err(wrong(&name, format!("there is no such parameter: did you mean `{meant}`?")));
        }
    }
    let [triangles, size, origin] =
        CHOICES.map(|name| parameter(parts, name).filter(|text| !text.is_empty()));
    let (mut options, counts, sizes) = (MeshOptions::DEFAULT, MeshOptions::TRIANGLES, MeshOptions::SIZES_MM);
    if let Some(text) = triangles {
        let rule = || {
            wrong(
                "triangles",
                format!("triangles must be a whole number from {} to {}", counts.start(), counts.end()),
            )
        };
        options.triangles = text.parse().ok().filter(|count| counts.contains(count)).ok_or_else(rule)?;
    }
    if let Some(text) = size {
        let rule = || {
            wrong(
                "size",
                format!("size is the longest side in millimetres, from {} to {}", sizes.start(), sizes.end()),
            )
        };
        options.size_mm = Some(
            text.trim_end_matches("mm").parse().ok().filter(|size| sizes.contains(size)).ok_or_else(rule)?,
        );
    }
    options.on_base = match origin.as_deref() {
        None => false,
        Some("base") => true,
        Some(_) => return Err(wrong("origin", "origin must be `base`, or left out".to_owned())),
    };
    Ok(options)
}

impl Server {
    /// For the task's client: the generator's own mesh, or else ours.
    pub(in crate::routes) async fn best_glb(
        &self,
        parts: &Parts,
        id: TaskId,
        task: &Task,
        result: &TaskResult,
    ) -> Result<Response, Refusal> {
        let of = FileOf { id, task, result, name: "result", holder: Holder::Key(task.owner) };
        let mut response = match self.result_source_mesh(parts, of).await? {
            Some(original) => original,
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
        let request = MeshRequest {
            format,
            options: chosen_options(parts)?,
            is_public: !matches!(of.holder, Holder::Key(_)),
        };
        let reason = match self.app.result_mesh(of.id, of.task, of.result, request).await? {
            Ok(mesh) => {
                // A later version may make it again, and differently.
                let tag =
                    of.tag(&request.file_key(of.id, of.result.hotkey).0, &format!("mesh {}", mesh.bytes));
                let MeshOptions { triangles, size_mm, .. } = request.options;
                let count = (triangles != MeshOptions::DEFAULT.triangles).then(|| format!("-{triangles}"));
                let choices: String =
                    count.into_iter().chain(size_mm.map(|size| format!("-{size}mm"))).collect();
                // `splat.glb` is saved under the plain name.
                let filename = Some(format!("{}-mesh{choices}.{}", of.name, format.ending()));
                let about = About { media_type: format.media_type(), tag, filename };
                return self.send_file(parts, Content::Blob(mesh), about, of.holder);
            }
            Err(reason) => reason,
        };
        let words = reason.words();
        Err(match reason {
            NoMesh::NotMadeHere => return self.to_mesh_host(parts),
            NoMesh::NotEnded => Refusal::new(StatusCode::CONFLICT, "not_ended", words),
            NoMesh::Busy => Refusal::busy("meshes", words, RETRY_SECS).upholding("IN-1"),
            NoMesh::TooManyVariants => Refusal::new(StatusCode::TOO_MANY_REQUESTS, "mesh_choices", words),
            NoMesh::Deleted => Refusal::not_found("unknown_task", words),
            NoMesh::NoSurface => Refusal::not_found("no_surface", words),
        })
    }

    /// None if the result has none, or if the query has choices, which only our mesh can meet.
    pub(in crate::routes) async fn result_source_mesh(
        &self,
        parts: &Parts,
        of: FileOf<'_>,
    ) -> Result<Option<Response>, Refusal> {
        if chosen_options(parts)? != MeshOptions::DEFAULT {
            return Ok(None);
        }
        let Some((key, blob)) = self.app.result_source_mesh(of.id, of.task, of.result).await? else {
            return Ok(None);
        };
        let filename = format!("{}-original.glb", of.name);
        let may_link = matches!(of.holder, Holder::Key(_))
            && parts.method == Method::GET
            && parameter(parts, "direct").is_none_or(|direct| direct != "1");
        if may_link && let Some(link) = self.link(&key, blob.bytes, &filename).await? {
            return Ok(Some(redirect(StatusCode::FOUND, link, NOT_KEPT)));
        }
        let about = About {
            media_type: MeshFormat::Glb.media_type(),
            tag: of.tag("original.glb", ""),
            filename: Some(filename),
        };
        self.send_file(parts, Content::Blob(blob), about, of.holder).map(Some)
    }

    pub(in crate::routes) fn to_mesh_host(&self, parts: &Parts) -> Result<Response, Refusal> {
        let host = self
            .options
            .meshes_at
            .as_ref()
            .ok_or_else(|| Refusal::bad_request("no_meshes", NoMesh::NotMadeHere.words()))?;
        let link = format!("{host}{}", parts.uri.path_and_query().map_or("/", |path| path.as_str()));
        // For clients that do not follow it, or that leave their key behind.
        let body = Body::from(format!("This mesh is made at {link}. Send the same request there.\n"));
        Ok(redirect(StatusCode::TEMPORARY_REDIRECT, header(link)?, NOT_KEPT).map(|_| body))
    }
}
