//! Links begin with the address that the client has used, or with the operator's.

use axum::body::Body;
use axum::http::{Method, Request};
use sn17_app::PublicUrl;
use sn17_core::policy::Policy;
use sn17_http::{Connection, HttpOptions};

use crate::results::{succeeded, succeeded_in};
use crate::world::{Answer, World, options, world_with};

const PLAIN: Option<Connection> = Some(Connection { is_encrypted: false, is_of_proxy: false });
const TLS: Option<Connection> = Some(Connection { is_encrypted: true, is_of_proxy: false });
const PROXY: Option<Connection> = Some(Connection { is_encrypted: false, is_of_proxy: true });
const PROXY_BY_TLS: Option<Connection> = Some(Connection { is_encrypted: true, is_of_proxy: true });
const PLATFORM: Option<Connection> = None;

/// How a request has come: its connection, the beginning of its URL, and its headers, one a line.
type Way<'a> = (Option<Connection>, &'a str, &'a str);

async fn ask(world: &World, method: Method, path: &str, (connection, base, headers): Way<'_>) -> Answer {
    let mut request = Request::builder().method(method).uri(format!("{base}{path}"));
    for (name, value) in headers.lines().map(|line| line.split_once(": ").unwrap()) {
        request = request.header(name, value);
    }
    if let Some(connection) = connection {
        request = request.extension(connection);
    }
    world.send(request.header("x-api-key", &world.key).body(Body::empty()).unwrap()).await
}

/// Checks every place that has the network's address.
async fn check(world: &World, id: &str, way: Way<'_>, origin: &str) {
    let shared = ask(world, Method::POST, &format!("/v1/tasks/{id}/share"), way).await.json();
    let url = shared["url"].as_str().unwrap();
    let (beginning, path) = url.split_at(url.find("/s/").unwrap());
    assert_eq!(beginning, origin, "{way:?}");
    for field in ["embed", "picture", "download"] {
        assert!(shared[field].as_str().unwrap().contains(&format!("{url}/")), "{field}: {way:?}");
    }
    let page = ask(world, Method::GET, path, way).await;
    for link in [format!("\"{url}\""), format!("\"{url}/card.jpg\""), format!("&#34;{url}/embed&#34;")] {
        assert!(page.text().contains(&link), "{link}: {way:?}");
    }
    assert_eq!(page.header("content-location"), url);
    let description = ask(world, Method::GET, "/openapi.json", way).await;
    assert_eq!(description.json()["servers"], serde_json::json!([{ "url": origin }]));
    assert!([page, description].iter().all(|kept| kept.header("vary").contains("x-forwarded-host")));
    assert!(ask(world, Method::GET, "/", way).await.text().contains(&format!(" {origin}/v1/tasks")));
}

#[tokio::test]
async fn links_have_the_host_and_the_scheme_of_the_request() {
    let (world, id) = succeeded().await;
    let claims = "host: net.example\nx-forwarded-host: other.example\nx-forwarded-port: 81\n\
                  x-forwarded-proto: https\nforwarded: host=third.example;proto=https";
    for (way, origin) in [
        ((PLAIN, "", "host: office.local:8017"), "http://office.local:8017"),
        ((PLAIN, "", "host: office.local:80"), "http://office.local"),
        ((PLAIN, "", "host: office.local:443"), "http://office.local:443"),
        ((PLAIN, "", "host: [2001:db8::1]:8017"), "http://[2001:db8::1]:8017"),
        ((PLAIN, "", claims), "http://net.example"),
        ((TLS, "", "host: 192.0.2.4:4443\nx-forwarded-proto: http"), "https://192.0.2.4:4443"),
        ((TLS, "https://localhost:443", ""), "https://localhost"),
        ((PLATFORM, "", claims), "https://net.example"),
        ((PLATFORM, "https://net.example", ""), "https://net.example"),
        ((PLATFORM, "http://office.local:3000", ""), "http://office.local:3000"),
        ((PLATFORM, "http://net.example", "x-forwarded-proto: https, http"), "https://net.example"),
    ] {
        check(&world, &id, way, origin).await;
    }
}

#[tokio::test]
async fn a_trusted_proxy_says_what_its_client_has_asked_for() {
    let (world, id) = succeeded().await;
    for (headers, origin) in [
        ("", "http://inner:4443"),
        ("x-forwarded-proto: HTTPS", "https://inner:4443"),
        ("x-forwarded-proto: http, http", "http://inner:4443"),
        ("x-forwarded-host: a.example:81, b.example\nx-forwarded-proto: https,http", "https://a.example:81"),
        ("x-forwarded-host: a.example\nx-forwarded-host: b.example", "http://a.example"),
        ("x-forwarded-host: a.example\nx-forwarded-port: 8443, 80", "http://a.example:8443"),
        ("x-forwarded-host: [2001:db8::1]\nx-forwarded-port: 81", "http://[2001:db8::1]:81"),
        ("x-forwarded-host: a.example:81\nx-forwarded-port: 8080", "http://a.example:81"),
        ("x-forwarded-host: a.example\nx-forwarded-port: 80\nx-forwarded-proto: https", "https://a.example"),
        (
            "forwarded: for=192.0.2.4;Host=\"a.example:81\"; proto=https, host=b;proto=http",
            "https://a.example:81",
        ),
        (
            "forwarded: host=b.example;proto=https\nx-forwarded-host: a.example\nx-forwarded-proto: http",
            "http://a.example",
        ),
        ("x-forwarded-host: \"><a\nx-forwarded-proto: javascript\nforwarded: host=a/b", "http://inner:4443"),
    ] {
        check(&world, &id, (PROXY, "", format!("host: inner:4443\n{headers}").as_str()), origin).await;
    }
    check(&world, &id, (PROXY_BY_TLS, "", "host: a.example"), "https://a.example").await;
    check(&world, &id, (PROXY_BY_TLS, "", "host: a.example\nx-forwarded-proto: http"), "http://a.example")
        .await;
    let way = (PROXY, "", "host: inner:4443\nx-forwarded-host: a.example");
    assert_eq!(ask(&world, Method::GET, "/get_leader", way).await.json()["domain"], "a.example");
}

#[tokio::test]
async fn the_operators_address_counts_more_than_any_request() {
    let public_url = Some("HTTPS://net.example:443/".parse().unwrap());
    let world = world_with(Policy::default(), HttpOptions { public_url, ..options() }).await;
    let (world, id) = succeeded_in(world).await;
    for way in [(PLAIN, "", "host: inner"), (PROXY, "", "x-forwarded-host: a.example"), (PLATFORM, "", "")] {
        check(&world, &id, way, "https://net.example").await;
    }
}

#[tokio::test]
async fn the_gateway_that_validators_are_sent_to_is_not_in_links() {
    let gateway = sn17_app::GatewayName::parse("edge.example");
    let world = world_with(Policy::default(), HttpOptions { gateway, ..options() }).await;
    let (world, id) = succeeded_in(world).await;
    check(&world, &id, (PLATFORM, "", "host: stack.example"), "https://stack.example").await;
}

#[tokio::test]
async fn a_request_without_a_host_gets_relative_links_or_advice() {
    let (world, id) = succeeded().await;
    let way = (PLATFORM, "", "");
    assert_eq!(ask(&world, Method::GET, "/openapi.json", way).await.json()["servers"][0]["url"], "/");
    let refused = ask(&world, Method::POST, &format!("/v1/tasks/{id}/share"), way).await;
    assert!(refused.status == 400 && refused.text().contains("SN17_PUBLIC_URL"), "{}", refused.text());
}

#[test]
fn an_operator_is_told_what_is_wrong_with_an_address() {
    for (text, words) in [
        ("net.example", "such as https://network.example"),
        ("ftp://net.example", "is not a valid URL"),
        ("https://", "is not a valid URL"),
        ("https://me@net.example", "is not a valid URL"),
        ("https://net.example:65536", "is not a valid URL"),
        ("https://bücher.example", "xn--"),
        ("https://net.example/v1", "write https://net.example"),
        ("https://net.example?a", "has a path"),
    ] {
        assert!(text.parse::<PublicUrl>().unwrap_err().contains(words), "{text}");
    }
    assert_eq!([255, 256].map(|bytes| PublicUrl::new(true, &"a".repeat(bytes)).is_some()), [true, false]);
}
