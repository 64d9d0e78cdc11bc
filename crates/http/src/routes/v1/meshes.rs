//! The mesh of a result: sent from the store, made first if need be, or left to the host that makes it.

use axum::body::Body;
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::Response;
use sn17_app::NoMesh;
use sn17_splat::MeshFormat;

use super::results::FileOf;
use crate::Server;
use crate::conversion::Content;
use crate::file::About;
use crate::refusal::Refusal;
use crate::store_link::{NOT_KEPT, header, redirect};

/// About the time that a usual mesh takes, twice.
const RETRY_SECS: u64 = 4;

impl Server {
    pub(super) async fn result_mesh(
        &self,
        parts: &Parts,
        of: FileOf<'_>,
        format: MeshFormat,
    ) -> Result<Response, Refusal> {
        let reason = match self.app.result_mesh(of.id, of.task, of.result, format).await? {
            Ok(mesh) => {
                // A later version may make it again, and differently.
                let tag = of.tag(format.ending(), &format!("mesh {}", mesh.bytes));
                // `splat.glb` is saved under the plain name.
                let filename = Some(format!("{}-mesh.{}", of.name, format.ending()));
                let about = About { media_type: format.media_type(), tag, filename };
                return self.send_file(parts, Content::Blob(mesh), about, of.holder);
            }
            Err(reason) => reason,
        };
        let words = reason.words();
        Err(match (reason, &self.options.meshes_at) {
            (NoMesh::NotMadeHere, Some(host)) => {
                let link = format!("{host}{}", parts.uri.path());
                // For clients that do not follow it, or that leave their key behind.
                let body = Body::from(format!("This mesh is made at {link}. Send the same request there.\n"));
                return Ok(redirect(StatusCode::TEMPORARY_REDIRECT, header(link)?, NOT_KEPT).map(|_| body));
            }
            (NoMesh::NotMadeHere, None) => Refusal::bad_request("no_meshes", words),
            (NoMesh::NotEnded, _) => Refusal::new(StatusCode::CONFLICT, "not_ended", words),
            (NoMesh::Busy, _) => Refusal::busy("meshes", words, RETRY_SECS).upholding("IN-1"),
            (NoMesh::Deleted, _) => Refusal::not_found("unknown_task", words),
            (NoMesh::NoSurface, _) => Refusal::not_found("no_surface", words),
        })
    }
}
