//! Public results: their pages and files, which need no key.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::header::{CACHE_CONTROL, CONTENT_LOCATION, CONTENT_SECURITY_POLICY, REFERRER_POLICY};
use axum::http::request::Parts;
use axum::http::{HeaderValue, StatusCode};
use axum::response::{Html, IntoResponse as _, Response};
use futures_util::TryStreamExt as _;
use sn17_app::{Picture, PublicUrl, SharedResult};
use sn17_core::ss58;
use sn17_core::state::{Prompt, ShareName};
use sn17_splat::Export;
use sn17_wire::v1::timestamp;

use super::methods::get;
use super::v1::results::FileOf;
use super::{Route, page};
use crate::address::VARIES;
use crate::conversion::Content;
use crate::file::About;
use crate::page::file_name;
use crate::page::shared::{self, Object, SourceMesh};
use crate::refusal::Refusal;
use crate::reply::parameter;
use crate::store_link::NOT_KEPT;
use crate::{Server, gzip, holder};

/// What is taken back is gone from caches within a minute.
const BRIEFLY: HeaderValue = HeaderValue::from_static("public, max-age=50, must-revalidate");

/// Width and height of `front.png`: `sn17_render::SCORING_SIZE_PX`.
pub(super) const FRONT_PX: u32 = 518;
/// Memory for scaling that picture.
const CARD_MEMORY_BYTES: usize = 8 << 20;

pub(super) fn routes() -> Vec<Route> {
    vec![Route::public("/s/{name}", get(own_page)), Route::public("/s/{name}/{file}", get(file))]
}

async fn own_page(
    server: State<Arc<Server>>,
    Path(name): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    file(server, Path((name, String::new())), request).await
}

async fn file(
    State(server): State<Arc<Server>>,
    Path((name, file)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let network = server.options.network.shown_name();
    let Some((_, found)) = find(&server, &name).await? else {
        let is_for_a_person = page::is_wanted(&parts.headers);
        return if is_for_a_person {
            let mut page = public((StatusCode::NOT_FOUND, Html(shared::gone(network))).into_response());
            // `Accept` is not in CloudFront's cache key, so a program would get this page from the cache.
            page.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
            Ok(page)
        } else {
            Err(gone())
        };
    };
    let prompt = prompt_of(&found);
    let maker = maker_of(&server, &found).await?;
    let expires = found.expires.map(timestamp);
    let (url, path) = (server.public_url(&parts), format!("/s/{name}"));
    let origin = url.as_ref().map_or("", PublicUrl::as_str);
    let object = Object { prompt, maker: &maker, network, expires: expires.as_deref(), origin, path: &path };
    let of = FileOf {
        id: found.id,
        task: &found.task,
        result: &found.result,
        name: &file_name::of_prompt(prompt.unwrap_or_default()),
        holder: holder(&parts.extensions),
    };
    let is_page = matches!(file.as_str(), "" | "embed");
    let store_url = if is_page { server.store_url().await } else { None };
    let mut response = public(match file.as_str() {
        "" => {
            let page = object.page(source_mesh_of(&server, &found).await?, store_url.is_some());
            let mut response = gzip::text_response(&parts.headers, gzip::HTML, &page);
            gzip::add_vary(response.headers_mut(), VARIES.to_str().unwrap_or_default());
            // The task's page shows this address for passing on.
            ([(CONTENT_LOCATION, [origin, &path].concat())], response).into_response()
        }
        "embed" => {
            let page = object.embedded(source_mesh_of(&server, &found).await?);
            gzip::text_response(&parts.headers, gzip::HTML, &page)
        }
        "card.jpg" => server.card(&parts, of, 2 * FRONT_PX, FRONT_PX).await?,
        "thumbnail.jpg" => {
            let side = parameter(&parts, "width")
                .and_then(|width| width.parse().ok())
                .filter(|side| (1..=FRONT_PX).contains(side));
            let side = side.ok_or_else(|| {
                Refusal::bad_request("query", format!("width must be 1 to {FRONT_PX} pixels"))
            })?;
            server.card(&parts, of, side, side).await?
        }
        "object.html" => server.one_file(&parts, of, &object).await?,
        file => server.result_file(&parts, of, file).await?,
    });
    page::set_policy(&mut response, shared::CONTENT_SECURITY_POLICY, store_url.as_deref());
    Ok(response)
}

/// The public result that a name in an address stands for.
pub(super) async fn find(server: &Server, name: &str) -> Result<Option<(ShareName, SharedResult)>, Refusal> {
    let Some(name) = ShareName::parse(name.as_bytes()) else { return Ok(None) };
    Ok(server.app.shared(name).await?.map(|found| (name, found)))
}

async fn source_mesh_of(server: &Server, found: &SharedResult) -> Result<SourceMesh, Refusal> {
    let offer = server.app.source_meshes(found.id, &found.task).await?.remove(&found.result.hotkey);
    Ok(match offer {
        Some(offer) if offer.is_ready => SourceMesh::Ready { bytes: offer.bytes },
        Some(_) => SourceMesh::Pending,
        None => SourceMesh::Absent,
    })
}

/// None for a picture: the one that a client has sent stays private.
pub(super) fn prompt_of(found: &SharedResult) -> Option<&str> {
    if let Prompt::Text(text) = &found.task.prompt { Some(text) } else { None }
}

/// Such as `generator meshy`, or in a competition `miner 7 (5F3s…)`.
pub(super) async fn maker_of(server: &Server, found: &SharedResult) -> Result<String, Refusal> {
    let hotkey = found.task.maker(&found.result);
    if server.app.on_demand().is_some() {
        let name = server.app.miner_names().await?.remove(&hotkey);
        return Ok(name.map_or_else(|| "a generator".to_owned(), |name| format!("generator {name}")));
    }
    let address = ss58::encode(&hotkey);
    Ok(match found.result.registration() {
        Some((uid, _)) => format!("miner {uid} ({address})"),
        None => format!("miner {address}"),
    })
}

pub(super) fn gone() -> Refusal {
    Refusal::not_found("unknown_share", shared::GONE)
}

pub(super) fn public(mut response: Response) -> Response {
    let headers = response.headers_mut();
    // A cached link to the blob store would expire in the cache, or outlive a page that is taken down.
    if headers.get(CACHE_CONTROL) != Some(&NOT_KEPT) {
        headers.insert(CACHE_CONTROL, BRIEFLY);
    }
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(shared::CONTENT_SECURITY_POLICY));
    // The address is the permission, so neither other sites nor search engines learn it from here.
    headers.insert(REFERRER_POLICY, HeaderValue::from_static("no-referrer"));
    headers.insert("x-robots-tag", HeaderValue::from_static("noindex"));
    page::safe(response)
}

impl Server {
    /// The front view in the size that a chat or a blog shows.
    async fn card(
        &self,
        parts: &Parts,
        of: FileOf<'_>,
        width: u32,
        height: u32,
    ) -> Result<Response, Refusal> {
        let none = || Refusal::not_found("no_picture", "this result has no preview image");
        let memory = self.conversions.take(of.holder, CARD_MEMORY_BYTES);
        let memory = memory.map_err(|shortage| {
            Refusal::short_of(shortage, "conversion_memory", "too many images are being made", 1)
        })?;
        let front = self.app.result_picture(of.id, of.result, Picture::Front).await?.ok_or_else(none)?;
        let front = front.stream.try_collect::<Vec<_>>().await?.concat();
        let make =
            move || Some((sn17_picture::Picture::new(&front).ok()?.on_white(width, height).ok()?, memory));
        let (card, memory) = self.options.blocking.run(make).await?.ok_or_else(none)?;
        let about =
            About { media_type: "image/jpeg", tag: of.tag("card.jpg", &width.to_string()), filename: None };
        self.send_file(parts, Content::Memory(card.into(), memory), about, of.holder)
    }

    /// The page with the splats in it. In base64 they are still smaller than what their conversion has reserved.
    async fn one_file(
        &self,
        parts: &Parts,
        of: FileOf<'_>,
        object: &Object<'_>,
    ) -> Result<Response, Refusal> {
        let splat = self.app.result_splat(of.task, of.result).await?.ok_or_else(gone)?;
        let (spz, memory) = self.convert(splat, Export::SpzV2, of.holder).await?.into_whole()?;
        let (tag, filename) = (of.tag("object.html", crate::page::hash()), Some(format!("{}.html", of.name)));
        let about = About { media_type: "text/html; charset=utf-8", tag, filename };
        self.send_file(parts, Content::Memory(object.one_file(&spz).into(), memory), about, of.holder)
    }
}
