use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use sn17_splat::procedural::{Quality, object};
use sn17_test_support::mock_server::{Asked, Mock, answer, nowhere};

use super::*;
use crate::{Generator, GeneratorArgs};

/// A picture as far as these tests look at it.
const PICTURE: &[u8] = b"\x89PNG a picture";

fn text() -> ProtocolTask {
    ProtocolTask {
        seed: None,
        kind: PromptKind::Text,
        id: "1".to_owned(),
        prompt: "a red & blue robot".to_owned(),
    }
}

fn picture() -> ProtocolTask {
    ProtocolTask {
        seed: None,
        kind: PromptKind::Image,
        id: "2".to_owned(),
        prompt: BASE64_STANDARD.encode(PICTURE),
    }
}

fn at(url: &str) -> Generator {
    Generator::named(url, &GeneratorArgs::default()).unwrap()
}

fn splat() -> Vec<u8> {
    answer(200, "", &sn17_splat::encode_ply(&object("a lamp", Quality::Intact, 1)).unwrap())
}

/// The answer of Python's `fastapi` to a request without a field that it needs.
fn missing(field: &str) -> Vec<u8> {
    let body =
        format!(r#"{{"detail":[{{"type":"missing","loc":["body","{field}"],"msg":"Field required"}}]}}"#);
    answer(422, "content-type: application/json\r\n", body.as_bytes())
}

/// Today's published base miner: `/generate`, to which its framework redirects, with a picture as a file.
fn base_miner(asked: &Asked) -> Vec<u8> {
    match asked.line.as_str() {
        "POST /generate/" => answer(307, "location: /generate\r\n", b""),
        "POST /generate"
            if asked.is_multipart() && asked.has("name=\"prompt_image_file\"; filename=\"prompt.png\"") =>
        {
            splat()
        }
        "POST /generate" => missing("prompt_image_file"),
        _ => answer(405, "", b""),
    }
}

#[tokio::test]
async fn todays_base_miner_gets_pictures_as_files() {
    let server = Mock::start(base_miner).await;
    let generator = at(&server.url());
    generator.check().await.unwrap();
    assert!(generator.make(&picture()).await.unwrap().is_some());
    assert!(server.asked().last().unwrap().has("PNG a picture\r\n--"), "the picture itself");

    assert!(generator.make(&picture()).await.unwrap().is_some());
    let lines: Vec<String> = server.asked().into_iter().map(|asked| asked.line).collect();
    assert_eq!(lines, ["POST /generate/", "POST /generate"], "the layout is remembered");

    let error = generator.make(&text()).await.unwrap_err();
    assert!(error.is::<OtherKindOnly>(), "{error:#}");
}

#[tokio::test]
async fn prompts_are_sent_in_the_form_that_the_server_takes() {
    // As the original network's miners send it; a multipart form may limit the size of a text.
    let encoded = |asked: &Asked| if asked.is_multipart() { answer(400, "", b"too large") } else { splat() };
    // As a server that reads only multipart forms wants it.
    let part = |asked: &Asked| {
        if asked.has("name=\"prompt\"\r\n\r\n") { splat() } else { answer(400, "", b"no boundary") }
    };
    // Without the slash, and without a redirect to there.
    let no_slash =
        |asked: &Asked| if asked.line == "POST /generate" { splat() } else { answer(404, "", b"") };
    let json = |asked: &Asked| if asked.has(r#"{"prompt":""#) { splat() } else { missing("prompt") };
    // As the public contests have it.
    let seeded = |asked: &Asked| if asked.has("seed") { splat() } else { missing("seed") };
    for server in [
        Mock::start(encoded).await,
        Mock::start(part).await,
        Mock::start(no_slash).await,
        Mock::start(json).await,
        Mock::start(seeded).await,
    ] {
        let generator = at(&server.url());
        for task in [text(), picture()] {
            assert!(generator.make(&task).await.unwrap().is_some(), "{task:?}");
            server.asked();
            assert!(generator.make(&task).await.unwrap().is_some());
            assert_eq!(server.asked().len(), 1, "what worked is remembered");
        }
    }
    let (content_type, body) = form(Layout::Encoded, &text()).unwrap();
    assert_eq!(content_type, "application/x-www-form-urlencoded");
    assert_eq!(body, b"prompt=a+red+%26+blue+robot");
}

#[tokio::test]
async fn only_a_successful_answer_without_a_body_is_a_pass() {
    for status in [200, 204] {
        let server = Mock::start(move |_| answer(status, "", b"")).await;
        let generator = at(&server.url());
        assert_eq!(generator.make(&text()).await.unwrap(), None, "{status}");
    }
    let cases: [(u16, &'static [u8], &str); 7] = [
        (302, b"", "status 302"),
        (404, b"", "status 404"),
        (404, b"", "has the generator's own URL"),
        (422, b"prompt too long", "prompt too long"),
        (500, b"", "status 500"),
        (503, b"CUDA out\nof memory", "CUDA out of memory"),
        (200, b"<html>Welcome</html>", "is not a splat or mesh, but 20 bytes of HTML or XML"),
    ];
    for (status, body, words) in cases {
        let server = Mock::start(move |_| answer(status, "", body)).await;
        let generator = at(&server.url());
        let error = generator.make(&text()).await.unwrap_err();
        assert!(format!("{error:#}").contains(words) && !error.is::<OtherKindOnly>(), "{status}: {error:#}");
    }
}

#[tokio::test]
async fn no_error_has_the_secrets_of_the_address() {
    let echo = Mock::start(|_| answer(500, "", b"cannot POST /generate/?token=hidden")).await;
    let with_secrets =
        |host: &str| format!("hidden:hidden@{}/?token=hidden", host.trim_start_matches("http://"));
    let down = at(&with_secrets(&nowhere().await.to_string()));
    let errors = [
        down.check().await.unwrap_err(),
        down.make(&text()).await.unwrap_err(),
        at(&with_secrets(&echo.url())).make(&text()).await.unwrap_err(),
        Endpoint::new(&with_secrets("gpu:port"), Duration::ZERO).unwrap_err(),
    ];
    for error in errors {
        assert!(!format!("{error:#}").contains("hidden"), "{error:#}");
    }
    assert_eq!(echo.asked()[0].line, "POST /generate/?token=hidden");
}

#[tokio::test]
async fn a_server_that_is_down_is_found_without_a_task() {
    let down = at(&nowhere().await.to_string());
    let words = format!("{:#}", down.check().await.unwrap_err());
    assert!(words.contains("correct --generator") && words.to_lowercase().contains("refused"), "{words}");

    let starting = Mock::start(|_| answer(503, "", b"")).await;
    let words = at(&starting.url()).check().await.unwrap_err().to_string();
    assert!(words.contains("not ready"), "{words}");
    assert_eq!(starting.asked()[0].line, "GET /generate/");
}

#[test]
fn the_url_may_name_the_route_or_not() {
    for (given, route) in [
        ("127.0.0.1:10006", "http://127.0.0.1:10006/generate/"),
        ("localhost:10006/", "http://localhost:10006/generate/"),
        ("http://[::1]:10006/generate", "http://[::1]:10006/generate/"),
        ("https://gpu.example/models/generate/", "https://gpu.example/models/generate/"),
    ] {
        let endpoint = Endpoint::new(given, Duration::from_secs(1)).unwrap();
        assert_eq!(endpoint.routes[0].as_str(), route);
        assert_eq!(endpoint.routes[1].as_str(), route.trim_end_matches('/'));
    }
    for wrong in ["", "ftp://host", "http://", "http://host:port"] {
        assert!(Endpoint::new(wrong, Duration::from_secs(1)).is_err(), "{wrong}");
    }
}

#[test]
fn a_seed_is_a_field_of_every_form() {
    let body = |layout, task| {
        String::from_utf8_lossy(&form(layout, &ProtocolTask { seed: Some(42), ..task }).unwrap().1)
            .into_owned()
    };
    assert_eq!(body(Layout::Encoded, text()), "prompt=a+red+%26+blue+robot&seed=42");
    for body in [body(Layout::Part, text()), body(Layout::File, picture())] {
        assert!(body.contains("name=\"seed\"\r\n\r\n42\r\n--sn17-"), "{body}");
    }
}

#[tokio::test]
async fn an_answer_may_be_streamed_but_not_for_ever() {
    use axum::body::Body;
    use futures_util::{StreamExt as _, stream};

    let ply = sn17_splat::encode_ply(&object("a lamp", Quality::Intact, 1)).unwrap();
    let pieces: Vec<_> = ply.chunks(50_000).map(<[u8]>::to_vec).collect();
    let pieces = move || stream::iter(pieces.clone()).map(Ok::<_, std::io::Error>);
    let (whole, endless) = (pieces.clone(), pieces);
    let router = axum::Router::new()
        .route("/whole/generate", axum::routing::post(async move || Body::from_stream(whole())))
        .route(
            "/endless/generate",
            axum::routing::post(async move || Body::from_stream(endless().chain(stream::pending()))),
        );
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(axum::serve(listener, router).into_future());

    assert!(at(&format!("{address}/whole")).make(&text()).await.unwrap().is_some());
    let endless = Generator::named(
        &format!("me:secret@{address}/endless"),
        &GeneratorArgs { timeout: Some(1), ..GeneratorArgs::default() },
    )
    .unwrap();
    let words = format!("{:#}", endless.make(&text()).await.unwrap_err());
    assert!(words.contains("did not finish its response within 1 s") && !words.contains("secret"), "{words}");

    let huge = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n", ANSWER_BYTES_MAX + 1);
    let huge = Mock::start(move |_| huge.clone().into_bytes()).await;
    assert!(at(&huge.url()).make(&text()).await.unwrap_err().to_string().contains("returned more than"));
}

#[tokio::test]
async fn a_busy_server_is_asked_again_at_the_date_that_it_names() {
    let server = Mock::start(sn17_test_support::mock_server::busy_for_a_moment(splat())).await;
    assert!(at(&server.url()).make(&text()).await.unwrap().is_some());
    assert_eq!(server.asked().len(), 2);
}

#[tokio::test]
async fn a_server_that_crashes_on_forms_gets_json() {
    let lamp = sn17_splat::encode_ply(&object("a lamp", Quality::Intact, 1)).unwrap();
    let server =
        Mock::start(
            move |asked| {
                if asked.body.starts_with(b"{") { answer(200, "", &lamp) } else { answer(500, "", b"") }
            },
        )
        .await;
    let generator = at(&server.url());
    for requests in [2, 1] {
        assert!(generator.make(&text()).await.unwrap().is_some());
        assert_eq!(server.asked().len(), requests);
    }
}

#[tokio::test]
async fn an_error_that_quotes_the_prompt_does_not_turn_seeds_on() {
    let strict_json = |asked: &Asked| {
        if asked.has("{\"prompt\"") && !asked.has("\"seed\"") {
            splat()
        } else {
            answer(422, "", b"invalid input: a sunflower seed")
        }
    };
    let server = Mock::start(strict_json).await;
    assert!(at(&server.url()).make(&text()).await.unwrap().is_some());
}
