//! The gallery of winners, and their files. They need no key.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::HeaderValue;
use axum::http::header::{CACHE_CONTROL, CONTENT_ENCODING, VARY};
use axum::http::request::Parts;
use axum::response::Response;
use serde::Serialize;
use sn17_app::ports::BlobRead;
use sn17_app::{Picture, Winner, peek};
use sn17_core::ss58;
use sn17_splat::{Unpacker, is_unpacked_by_browsers};
use sn17_wire::v1::timestamp;

use super::Route;
use super::methods::get;
use super::public::{FINAL, FRESH, answer, read_nonce};
use crate::conversion::Content;
use crate::etag::entity_tag;
use crate::file::About;
use crate::refusal::Refusal;
use crate::{Server, holder};

const FRONT: &str = "front.png";
const TURNTABLE: &str = "turntable.webp";
const SPLATS: &str = "unpacked.spz";

#[derive(Serialize)]
struct GalleryReply {
    winners: Vec<WinnerRow>,
}

#[derive(Serialize)]
struct WinnerRow {
    /// The nonce of the duel.
    duel: u64,
    prompt: String,
    hotkey: String,
    uid: u16,
    score: f64,
    synthetic: bool,
    models: &'static str,
    won_at: String,
    /// The paths of its files.
    front: String,
    turntable: String,
    unpacked: String,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::public("/duels/gallery", get(gallery)),
        Route::public("/duels/gallery/{nonce}/{file}", get(file)),
    ]
}

/// `GET /duels/gallery`: the winners that the page shows, the latest first.
async fn gallery(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let winners = server.app.gallery().await?.into_iter().map(row).collect();
    Ok(answer(&parts, &GalleryReply { winners }, FRESH))
}

fn row(winner: Winner) -> WinnerRow {
    let [front, turntable, unpacked] =
        [FRONT, TURNTABLE, SPLATS].map(|file| format!("/duels/gallery/{}/{file}", winner.nonce));
    WinnerRow {
        duel: winner.nonce.0,
        hotkey: ss58::encode(&winner.hotkey),
        uid: winner.uid,
        score: winner.score,
        synthetic: winner.synthetic,
        models: winner.models.name(),
        won_at: timestamp(winner.won),
        prompt: winner.prompt,
        front,
        turntable,
        unpacked,
    }
}

/// `GET /duels/gallery/{nonce}/{file}`: a picture or the splats of a winner in the gallery.
async fn file(
    State(server): State<Arc<Server>>,
    Path((nonce, file)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let nonce = read_nonce(&nonce)?;
    let picture = match file.as_str() {
        FRONT => Some((Picture::Front, "image/png")),
        TURNTABLE => Some((Picture::Turntable, "image/webp")),
        SPLATS => None,
        _ => return Err(Refusal::not_found("unknown_path", "Not found")),
    };
    let winner = server.app.gallery_winner(nonce).await?.ok_or_else(not_shown)?;
    let name = format!("{nonce} {file}");
    let mut response = if let Some((picture, media_type)) = picture {
        let read = server.app.winner_picture(&winner, picture).await?;
        let read =
            read.ok_or_else(|| Refusal::not_found("no_picture", "this result has no preview image"))?;
        let about = About { media_type, tag: entity_tag(name.as_bytes()), filename: None };
        server.send_file(&parts, Content::Blob(read), about, holder(&parts.extensions))?
    } else {
        let splat = server.app.winner_splat(&winner).await?.ok_or_else(not_shown)?;
        unpacked(&server, &parts, splat, &name).await?
    };
    response.headers_mut().insert(CACHE_CONTROL, FINAL);
    Ok(response)
}

/// The splats as the viewer reads them. A browser that undoes zstd by itself gets the stored file, which is far smaller.
async fn unpacked(server: &Server, parts: &Parts, splat: BlobRead, name: &str) -> Result<Response, Refusal> {
    let (splat, start) = peek(splat, Unpacker::START_BYTES).await?;
    let is_encoded = server.sends_zstd(parts) && is_unpacked_by_browsers(&start);
    let holder = holder(&parts.extensions);
    let content = if is_encoded { Content::Blob(splat) } else { server.unpack(splat, holder).await? };
    let tag = entity_tag(format!("{name} {is_encoded}").as_bytes());
    let about = About { media_type: "application/octet-stream", tag, filename: None };
    let mut response = server.send_file(parts, content, about, holder)?;
    if is_encoded {
        response.headers_mut().insert(CONTENT_ENCODING, HeaderValue::from_static("zstd"));
    }
    response.headers_mut().insert(VARY, HeaderValue::from_static("accept-encoding"));
    Ok(response)
}

fn not_shown() -> Refusal {
    Refusal::not_found(
        "unknown_duel",
        "the winner of this duel is not in the gallery: /duels/gallery lists the available winners",
    )
}
