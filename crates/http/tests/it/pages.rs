//! What pages say about their network, and oEmbed.

use std::io;

use axum::body::Body;
use axum::http::{Method, Request};
use flate2::read::GzDecoder;
use serde_json::{Value, json};
use sn17_app::NetworkInfo;
use sn17_core::policy::Policy;
use sn17_core::ss58;
use sn17_http::HttpOptions;

use crate::results::succeeded_in;
use crate::world::{Answer, World, miner, options, world, world_with};

const NAME: &str = "Clay & <Co>";
const ESCAPED: &str = "Clay &#38; &#60;Co&#62;";

async fn named() -> World {
    let network = NetworkInfo { name: Some(NAME.to_owned()), contact: Some("Ask \"Ann\"".to_owned()) };
    world_with(Policy::default(), HttpOptions { network, ..options() }).await
}

/// A named network, its task, and the answer to sharing that.
async fn shared() -> (World, String, Value) {
    let (world, id) = succeeded_in(named().await).await;
    let share = world.act(Method::POST, &id, "/share", "").await.json();
    (world, id, share)
}

async fn visit(world: &World, address: &str) -> Answer {
    let request = Request::get(address).header("host", "net.example").header("accept", "text/html");
    world.send(request.body(Body::empty()).unwrap()).await
}

async fn visit_with(world: &World, address: &str, encodings: &str, known_tag: &str) -> Answer {
    let request = Request::get(address).header("host", "net.example").header("accept", "text/html");
    let request = request.header("accept-encoding", encodings).header("if-none-match", known_tag);
    world.send(request.body(Body::empty()).unwrap()).await
}

#[tokio::test]
async fn pages_scripts_and_styles_are_compressed_for_clients_that_accept_gzip() {
    let (world, _, share) = shared().await;
    let url = share["url"].as_str().unwrap();
    let [script, style] =
        ["app.js", "style.css"].map(|name| format!("/assets/{}/{name}", sn17_http::page::hash()));
    for address in ["/", &script, &style, url, &format!("{url}/embed")] {
        let plain = visit(&world, address).await;
        assert!(plain.header("vary").contains("accept-encoding"), "{address}");
        for encodings in ["gzip", "br, GZIP ; q=0.5, zstd"] {
            let packed = visit_with(&world, address, encodings, "").await;
            assert_eq!(packed.header("content-encoding"), "gzip", "{address}");
            assert_eq!(packed.header("vary"), plain.header("vary"));
            assert_eq!(packed.header("content-type"), plain.header("content-type"));
            assert_eq!(io::read_to_string(GzDecoder::new(&packed.body[..])).unwrap(), plain.text());
        }
        for encodings in ["", "br, zstd", "gzip;q=0", "gzip; q=0.000, identity"] {
            let refused = visit_with(&world, address, encodings, "").await;
            assert_eq!((refused.header("content-encoding"), refused.text()), ("", plain.text()));
        }
    }
}

#[tokio::test]
async fn each_encoding_of_the_page_has_its_own_tag() {
    let world = world().await;
    let packed = visit_with(&world, "/", "gzip", "").await;
    let again = visit_with(&world, "/", "gzip", packed.header("etag")).await;
    assert_eq!((again.status, again.header("vary"), again.text()), (304, "accept, accept-encoding", ""));
    assert_eq!(visit_with(&world, "/", "identity", packed.header("etag")).await.status, 200);
}

#[tokio::test]
async fn the_page_has_the_name_and_the_contact_as_text() {
    let (plain, named) = (visit(&world().await, "/").await, visit(&named().await, "/").await);
    assert!(plain.text().contains("<title>sn17</title>"));
    assert!(named.text().contains(&format!("<title>{ESCAPED}</title>")));
    assert!(named.text().contains(r#"<meta name="contact" content="Ask &#34;Ann&#34;">"#));
    assert_ne!(plain.header("etag"), named.header("etag"), "browsers get a new name");
}

#[tokio::test]
async fn a_shared_page_names_its_network_and_its_end() {
    let (world, id, share) = shared().await;
    let url = share["url"].as_str().unwrap();
    let says = async |words: &str| visit(&world, url).await.text().contains(words);
    let time = |of: &Value| format!("<time datetime={}>", of["expires_at"]);
    assert!(says(ESCAPED).await && says("Make your own").await && says(&time(&share)).await);
    let kept = world.act(Method::POST, &id, "/keep", "").await.json();
    assert!(says(&time(&kept)).await && !says(&time(&share)).await);
    world.act(Method::DELETE, &id, "/share", "").await;
    assert!(says("Nothing here").await && says(ESCAPED).await && says("Make your own").await);
}

#[tokio::test]
async fn oembed_is_discovered_and_ends_with_its_page() {
    let (world, id, share) = shared().await;
    let url = share["url"].as_str().unwrap();
    let page = visit(&world, url).await;
    let discovered = |media_type: &str| {
        let link = page.text().split(&format!(r#"type="{media_type}+oembed" href=""#)).nth(1).unwrap();
        link.split('"').next().unwrap().replace("&amp;", "&")
    };
    let endpoint = discovered("application/json");
    assert!(endpoint.starts_with("https://net.example/oembed?url=https%3A%2F%2Fnet.example%2Fs%2F"));
    let expected = json!({
        "version": "1.0", "type": "rich", "title": "a robot", "html": share["embed"], "width": 480, "height": 480,
        "author_name": format!("Miner 2 ({})", ss58::encode(&miner(2).hotkey())),
        "provider_name": NAME, "provider_url": "https://net.example/",
        "thumbnail_url": share["picture"], "thumbnail_width": 518, "thumbnail_height": 518,
    });
    assert_eq!(visit(&world, &endpoint).await.json(), expected);
    let xml = visit(&world, &discovered("text/xml")).await;
    assert_eq!(xml.header("content-type"), "text/xml; charset=utf-8");
    for part in ["<oembed>", "<width>480</width>", "<html>&#60;iframe ", ESCAPED] {
        assert!(xml.text().contains(part), "{}", xml.text());
    }
    world.act(Method::DELETE, &id, "/share", "").await;
    assert_eq!(visit(&world, &endpoint).await.status, 404);
}

#[tokio::test]
async fn oembed_keeps_to_the_size_and_refuses_what_it_cannot_answer() {
    let (world, _, share) = shared().await;
    let url = share["url"].as_str().unwrap();
    let ask = async |rest: &str| visit(&world, &format!("/oembed?url={url}{rest}")).await;
    let small = ask("&maxwidth=300&maxheight=200").await.json();
    assert_eq!((&small["width"], &small["height"]), (&json!(200), &json!(200)));
    assert!(small["html"].as_str().unwrap().contains(r#"width="200" height="200""#));
    assert_eq!(small["thumbnail_url"], format!("{url}/thumbnail.jpg?width=200"));
    for (rest, side) in [("&maxheight=517", 517), ("&maxheight=518", 518), ("/embed&maxwidth=", 518)] {
        let answer = ask(rest).await.json();
        assert_eq!((&answer["height"], &answer["thumbnail_width"]), (&json!(480), &json!(side)));
    }
    for (rest, status) in [("&format=yaml", 400), ("&maxwidth=wide", 400), ("x", 404), ("/front.png", 404)] {
        assert_eq!(ask(rest).await.status, status, "{rest}");
    }
    assert_eq!(visit(&world, "/oembed").await.status, 400);
}
