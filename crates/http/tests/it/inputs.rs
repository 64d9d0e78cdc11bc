//! What people and their programs send to the client routes, in other spellings, encodings and under other names.

use axum::body::Body;
use axum::http::Request;
use sn17_core::policy::Policy;
use sn17_http::{HttpOptions, Routes};

use crate::results::succeeded;
use crate::world::{ADMIN_KEY, Answer, FORM, World, form, miner, options, world, world_with};

const JSON: &str = "application/json";

fn utf16(text: &str, unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(unit).collect()
}

/// What miners get of this request.
async fn prompt_of(content_type: &str, body: &[u8]) -> String {
    let world = world().await;
    let answer = world.add(content_type, body.to_vec()).await;
    assert_eq!(answer.status, 200, "{}", answer.text());
    world.pull(&miner(1)).await.1
}

async fn refused(content_type: &str, body: &[u8]) -> String {
    let world = world().await;
    let answer = world.add(content_type, body.to_vec()).await;
    assert_eq!((answer.status, answer.header("content-type")), (400, "text/plain; charset=utf-8"));
    assert_eq!(world.app.ports().ledger.open_tasks().await.unwrap(), 0);
    answer.text().to_owned()
}

#[tokio::test]
async fn a_prompt_is_read_in_every_encoding() {
    let json = "\u{feff}{\"prompt\": \"a red robot\"}";
    for body in [json.into(), utf16(json, u16::to_le_bytes), utf16(json, u16::to_be_bytes)] {
        assert_eq!(prompt_of(JSON, &body).await, "a red robot");
    }
    let text = "\u{feff}a red robot\r\n";
    for field in [text.into(), utf16(text, u16::to_le_bytes), utf16(text, u16::to_be_bytes)] {
        assert_eq!(prompt_of(FORM, &form(&[("prompt", &field)])).await, "a red robot");
    }
}

#[tokio::test]
async fn a_prompt_may_have_any_language_and_gets_plain_punctuation() {
    for (sent, got) in [
        ("a knight’s helmet", "a knight's helmet"),
        ("“big” – and\u{a0}red…", "\"big\" - and red…"),
        ("ein grüner Käfer", "ein grüner Käfer"),
        ("ein gru\u{308}ner Ka\u{308}fer", "ein grüner Käfer"),
        ("赤いロボット", "赤いロボット"),
        ("красный робот", "красный робот"),
        ("روبوت أحمر", "روبوت أحمر"),
        ("a 🤖 & a <box>", "a 🤖 & a <box>"),
    ] {
        assert_eq!(prompt_of(JSON, format!("{{\"prompt\":\"{sent}\"}}").as_bytes()).await, got);
        assert_eq!(prompt_of(FORM, &form(&[("prompt", sent.as_bytes())])).await, got);
    }
}

#[tokio::test]
async fn what_is_no_prompt_is_refused_with_the_cause() {
    let blank = "Bad request: Must provide either prompt or image";
    assert_eq!(refused(JSON, b"{\"prompt\": \"      \"}").await, blank);
    assert_eq!(refused(FORM, &form(&[("prompt", "\u{3000}\n".as_bytes())])).await, blank);
    let shell = refused(JSON, b"'{prompt: a red robot}'").await;
    assert!(shell.starts_with("Bad request: Invalid JSON: "), "{shell}");
    assert!(shell.contains("the shell has probably taken") && !shell.contains("robot}"), "{shell}");
    let latin1 = refused(JSON, b"{\"prompt\": \"gr\xfcn\"}").await;
    assert!(latin1.contains("save the text as UTF-8"), "{latin1}");
    let latin1 = refused(FORM, &form(&[("prompt", b"gr\xfcn")])).await;
    assert!(latin1.ends_with("save the text as UTF-8"), "{latin1}");
    let picture = refused(JSON, b"{\"image\": \"iVBORw0KGgo=\"}").await;
    assert!(picture.contains("curl -F image=@photo.jpg"), "{picture}");
}

#[tokio::test]
async fn json_fields_that_mean_nothing_here_are_ignored() {
    let body = b"{\"prompt\": \"a red robot\", \"steps\": 30, \"image\": null}";
    assert_eq!(prompt_of(JSON, body).await, "a red robot");
}

#[tokio::test]
async fn a_plug_in_that_wants_a_mesh_learns_which_model_there_is() {
    let mesh =
        [("prompt", &b"a red robot"[..]), ("model_params", b"{\"faces\": 9}"), ("model", b"404-voxel")];
    let text = "Bad request: Unsupported model '404-voxel'. Supported models: [\"404-3dgs\", \"404-mesh\", \"404-mesh-v2\"]";
    assert_eq!(refused(FORM, &form(&mesh)).await, text);
    assert_eq!(prompt_of(FORM, &form(&mesh[..2])).await, "a red robot");
}

#[tokio::test]
async fn every_route_reads_json_in_the_same_way() {
    let world = world().await;
    for (path, json) in [
        ("/add_task", "{\"prompt\": \"a red robot\"}"),
        ("/v1/tasks", "{\"prompt\": \"a red robot\"}"),
        ("/v1/tasks/batch", "{\"tasks\": [{\"prompt\": \"a red robot\"}], \"note\": 1}"),
    ] {
        let ask = async |body: Vec<u8>| {
            let request = Request::post(path)
                .header("x-api-key", &world.key)
                .header("content-type", "application/json");
            world.send(request.body(body.into()).unwrap()).await
        };
        let marked = format!("\u{feff}{json}\r\n");
        for body in
            [marked.clone().into(), utf16(&marked, u16::to_le_bytes), utf16(&marked, u16::to_be_bytes)]
        {
            let answer = ask(body).await;
            assert!(answer.status < 300, "{path}: {}", answer.text());
        }
        for (body, explained) in [
            ("'{prompt: a red robot}'", "the shell has probably taken or changed the quotes"),
            ("@task.json", "the body is a file name"),
            ("{“prompt”: “a red robot”}", "the quotes are typographic"),
        ] {
            let answer = ask(body.into()).await;
            assert!(answer.status == 400 && answer.text().contains(explained), "{path}: {}", answer.text());
        }
    }
}

#[tokio::test]
async fn slashes_too_many_change_nothing() {
    let world = world().await;
    let id = world.task("a red robot").await;
    for path in [
        "//v1/tasks",
        "/v1/tasks/",
        "/v1//tasks//?limit=1",
        &format!("//v1/tasks/{id}/"),
        &format!("//get_status/?id={id}"),
        "/healthz/",
        "//leaderboard",
        "///",
    ] {
        let answer = world.get(path).await;
        assert_eq!(answer.status, 200, "{path}: {}", answer.text());
    }
    let stranger = Request::get("//v1/tasks/").body(Body::empty()).unwrap();
    assert_eq!(world.send(stranger).await.status, 401, "the same key is needed");
    // What a proxy may guard by its path is found under that alone.
    for path in ["//metrics", "/metrics/", "//admin/keys", "/admin/keys/", "//PullTask", "/PullTask/"] {
        let request = Request::get(path).header("x-admin-key", ADMIN_KEY).body(Body::empty()).unwrap();
        let answer = world.send(request).await;
        assert!(answer.status == 404 && !answer.text().contains("PullTask"), "{path}: {}", answer.text());
    }
}

#[tokio::test]
async fn only_the_caller_keeps_what_is_for_the_caller() {
    let (world, id) = succeeded().await;
    for (path, cache) in [
        ("/v1/usage", "private, no-store"),
        ("/v1/tasks", "private"),
        (&format!("/v1/tasks/{id}/results/1/splat.spz"), "private, no-cache"),
        (&format!("/get_status?id={id}"), "private"),
        (&format!("/get_result?id={id}"), "private"),
        (&format!("/get_preview?id={id}"), "private"),
        ("/healthz", ""),
    ] {
        assert_eq!(world.get(path).await.header("cache-control"), cache, "{path}");
    }
    let keys = with_header(&world, "/admin/keys", ("x-admin-key", ADMIN_KEY)).await;
    assert_eq!((keys.status, keys.header("cache-control")), (200, "private, no-store"));
}

async fn with_header(world: &World, path: &str, header: (&str, &str)) -> Answer {
    world.send(Request::get(path).header(header.0, header.1).body(Body::empty()).unwrap()).await
}

#[tokio::test]
async fn a_key_in_the_wrong_place_is_told_the_right_one() {
    let world = world().await;
    let bearer = format!("Bearer {}", world.key);
    let answer = with_header(&world, "/get_status?id=x", ("authorization", &bearer)).await;
    assert_eq!(
        (answer.status, answer.text()),
        (400, "Bad request: Invalid task ID format"),
        "the key is taken"
    );
    for nothing in ["Bearer", "Bearer ", "bearer  "] {
        let answer = with_header(&world, "/v1/tasks", ("authorization", nothing)).await;
        assert!(answer.status == 401 && answer.text().contains("the key is empty"), "{}", answer.text());
    }
    let basic = format!("Basic {}", world.key);
    for (name, value) in
        [("authorization", basic.as_str()), ("api-key", &world.key), ("x-client-origin", "unity")]
    {
        let answer = with_header(&world, "/get_status?id=x", (name, value)).await;
        let place = match name {
            "x-client-origin" => String::new(),
            _ => format!(": it goes into the header `x-api-key`, not into `{name}`"),
        };
        let text = format!("Unauthorized request: Missing API key{place}");
        assert_eq!((answer.status, answer.text()), (401, text.as_str()));
        assert_eq!(answer.header("www-authenticate"), "ApiKey realm=\"sn17\", header=\"x-api-key\"");
    }
    let in_query =
        with_header(&world, &format!("/get_status?api_key={}", world.key), ("accept", "*/*")).await;
    assert!(in_query.text().ends_with("not into `api_key`"), "{}", in_query.text());
    let operator = with_header(&world, "/admin/keys", ("x-admin-key", &ADMIN_KEY[1..])).await;
    assert_eq!(operator.header("www-authenticate"), "ApiKey realm=\"sn17\", header=\"x-admin-key\"");
}

#[tokio::test]
async fn wrong_parameters_and_paths_are_told_the_right_ones() {
    let world = world().await;
    let id = world.task("a robot").await;
    for path in ["get_status", "get_result", "get_preview"] {
        let answer = world.get(&format!("/{path}?task_id={id}")).await;
        let text = "Bad request: Missing task ID: its parameter is `id`, not `task_id`";
        assert_eq!((answer.status, answer.text()), (400, text));
    }
    let answer = world.get(&format!("/get_result?id={id}&fromat=ply")).await;
    assert_eq!(answer.text(), "Bad request: Unknown parameter `fromat`: did you mean `format`?");
    for (path, right) in [
        ("/add-task", "/add_task"),
        ("/status", "/get_status"),
        ("/getStatus?id=1", "/get_status"),
        ("/api/get_result", "/get_result"),
    ] {
        let answer = world.get(path).await;
        assert_eq!(
            (answer.status, answer.text()),
            (404, format!("Not found. Did you mean `{right}`?").as_str())
        );
    }
    for (path, right) in [
        ("/v1/task", "/v1/tasks"),
        ("/v1/add_task", "/v1/tasks"),
        ("/v1/tasks/7/cancle", "/v1/tasks/{id}/cancel"),
        ("/v1/limits/", "/v1/usage"),
    ] {
        let problem = world.get(path).await.json();
        assert_eq!(problem["detail"], format!("Not found. Did you mean `{right}`?"), "{path}");
    }
    let words = world.get("/GetStatus").await.json()["message"].as_str().unwrap().to_owned();
    assert!(words.ends_with(". Did you mean `/get_status`?"), "{words}");
    let miners = world_with(Policy::default(), HttpOptions { routes: Routes::Miners, ..options() }).await;
    assert_eq!(miners.get("/getStatus").await.text(), "Not found", "nor is the right one here");
}

#[tokio::test]
async fn all_results_come_for_every_word_that_means_yes() {
    let (world, id) = succeeded().await;
    let archive = world.get(&format!("/get_result?id={id}&all=true")).await;
    assert_eq!((archive.status, archive.header("content-type")), (200, "application/zip"));
    for yes in ["True", "TRUE", "1", "yes"] {
        let answer = world.get(&format!("/get_result?id={id}&all={yes}")).await;
        assert!(answer.body == archive.body, "{yes}");
    }
    for no in ["False", "0", "no", ""] {
        let answer = world.get(&format!("/get_result?id={id}&all={no}")).await;
        assert_eq!(answer.header("content-type"), "application/octet-stream", "{no}");
    }
}
