//! Tells blogs and chats how to embed a shared page, by oEmbed (<https://oembed.com>).

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::header::{CONTENT_TYPE, VARY};
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};
use serde_json::{Value, json};
use sn17_app::PublicUrl;

use super::Route;
use super::methods::get;
use super::shared::{FRONT_PX, find, gone, maker_of, prompt_of, public};
use crate::Server;
use crate::address::VARIES;
use crate::page::escaped;
use crate::page::shared::{self, FRAME_PX};
use crate::refusal::Refusal;
use crate::reply::{json, parameter};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::public("/oembed", get(oembed))]
}

/// `GET /oembed?url=&format=&maxwidth=&maxheight=`.
async fn oembed(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let asked = parameter(&parts, "url")
        .ok_or_else(|| Refusal::bad_request("query", "`url` must be the URL of a shared page"))?;
    let is_xml = match parameter(&parts, "format").as_deref() {
        None | Some("json") => false,
        Some("xml") => true,
        Some(_) => return Err(Refusal::bad_request("query", "format must be json or xml")),
    };
    let (width_max, height_max) = (pixels(&parts, "maxwidth")?, pixels(&parts, "maxheight")?);
    let name = share_name(&asked).ok_or_else(gone)?;
    let (name, found) = find(&server, name).await?.ok_or_else(gone)?;

    // A network may have several host names, so the asked one is not compared, and never repeated.
    let origin = server.public_url(&parts);
    let origin = origin.as_ref().map_or("", PublicUrl::as_str);
    let (url, prompt) = (format!("{origin}/s/{name}"), prompt_of(&found));
    let [side, thumbnail_side] = [FRAME_PX, FRONT_PX].map(|side| side.min(width_max).min(height_max));
    let thumbnail = if thumbnail_side == FRONT_PX {
        "front.png"
    } else {
        &format!("thumbnail.jpg?width={thumbnail_side}")
    };
    let mut author = maker_of(&server, &found).await?;
    author[..1].make_ascii_uppercase();
    let reply = json!({
        "version": "1.0",
        "type": "rich",
        "title": shared::title(prompt),
        "author_name": author,
        "provider_name": server.options.network.shown_name(),
        "provider_url": format!("{origin}/"),
        "html": shared::frame(&url, prompt, side, side),
        "width": side,
        "height": side,
        "thumbnail_url": format!("{url}/{thumbnail}"),
        "thumbnail_width": thumbnail_side,
        "thumbnail_height": thumbnail_side,
    });
    let response = if is_xml { xml(&reply) } else { json(&reply) };
    Ok(public(([(VARY, VARIES)], response).into_response()))
}

/// The name in the address of a shared page or of its frame.
fn share_name(url: &str) -> Option<&str> {
    let path = url.split(['?', '#']).next()?.trim_end_matches('/');
    Some(path.strip_suffix("/embed").unwrap_or(path).rsplit_once("/s/")?.1)
}

/// A limit on the size. Consumers that have none leave it out, leave it empty, or send 0.
fn pixels(parts: &Parts, name: &str) -> Result<u32, Refusal> {
    match parameter(parts, name).as_deref() {
        None | Some("" | "0") => Ok(u32::MAX),
        Some(text) => text
            .parse()
            .map_err(|_| Refusal::bad_request("query", format!("{name} must be a whole number of pixels"))),
    }
}

fn xml(reply: &Value) -> Response {
    let element = |(name, value): (&String, &Value)| {
        let text = value.as_str().map_or_else(|| value.to_string(), escaped);
        format!("<{name}>{text}</{name}>")
    };
    let elements: Vec<String> = reply.as_object().into_iter().flatten().map(element).collect();
    let head = r#"<?xml version="1.0" encoding="utf-8" standalone="yes"?>"#;
    let document = format!("{head}\n<oembed>{}</oembed>\n", elements.concat());
    ([(CONTENT_TYPE, "text/xml; charset=utf-8")], document).into_response()
}
