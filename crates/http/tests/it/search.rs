//! Names, tags, and finding tasks by them.

use axum::body::Body;
use axum::http::{Method, Request};
use serde_json::{Value, json};
use sn17_app::KeyLimits;

use crate::library::DAY_SECS;
use crate::on_demand::{PROMPT, deliver, present, pull};
use crate::world::{FORM, World, form, world};

async fn add(world: &World, request: &Value) -> String {
    world.advance(1);
    let answer = world.create(request, &[]).await;
    assert_eq!(answer.status, 202, "{}", answer.text());
    answer.json()["id"].as_str().unwrap().to_owned()
}

/// The names on all pages, followed by their links.
async fn names(world: &World, query: &[(&str, &str)]) -> String {
    let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(query).finish();
    let mut path = format!("/v1/tasks?limit=2&{query}");
    let mut names = Vec::new();
    loop {
        let page = world.get(&path).await;
        assert_eq!(page.status, 200, "{}", page.text());
        names.extend(
            page.json()["tasks"]
                .as_array()
                .unwrap()
                .iter()
                .map(|task| task["name"].as_str().unwrap().to_owned()),
        );
        let Some((link, _)) = page.header("link").split_once('>') else { return names.join(" ") };
        link[1..].clone_into(&mut path);
    }
}

#[tokio::test]
async fn every_filter_finds_the_same_with_and_without_a_library_and_before_and_after_filing() {
    for keeps in [true, false] {
        let world = present(2).await;
        world.set_library(&json!({ "keeps": keeps })).await;
        let made = add(
            &world,
            &json!({ "prompt": PROMPT, "results": 1, "name": "Thrön", "tags": ["Hall", "level 2"] }),
        )
        .await;
        world.advance(60);
        pull(&world, 1).await.unwrap();
        deliver(&world, 1, &made, 0.9).await;
        // From 15 January 2027, 08:00, to the next day.
        world.advance(DAY_SECS * 3 / 4);
        let cancelled =
            add(&world, &json!({ "prompt": "一把绿色的椅子", "name": "yizi", "tags": ["hallway"] })).await;
        world.act(Method::POST, &cancelled, "/cancel", "").await;
        add(&world, &json!({ "prompt": "зелёный стул", "name": "<b>stul", "tags": ["hall", "\"&\\"] })).await;

        for _ in 0..2 {
            let cases: [(&[(&str, &str)], &str); 16] = [
                (&[], "<b>stul yizi Thrön"),
                (&[("q", "CHAIR thron")], "Thrön"),
                (&[("q", "椅子")], "yizi"),
                (&[("q", "Зеленый")], "<b>stul"),
                (&[("q", "hall")], "<b>stul yizi Thrön"),
                (&[("q", "shelving")], ""),
                (&[("tag", "HALL")], "<b>stul Thrön"),
                (&[("tag", "hall"), ("tag", "level 2")], "Thrön"),
                (&[("tag", "\"&\\")], "<b>stul"),
                (&[("miner", "m1")], "Thrön"),
                (&[("miner", "m2")], ""),
                (&[("status", "cancelled")], "yizi"),
                (&[("status", "queued"), ("q", "hall")], "<b>stul"),
                (&[("until", "2027-01-15")], "Thrön"),
                (&[("since", "2027-01-16")], "<b>stul yizi"),
                (&[("since", "2027-01-17"), ("until", "2027-01-15")], ""),
            ];
            for (query, expected) in cases {
                assert_eq!(names(&world, query).await, expected, "{query:?}, keeps: {keeps}");
            }
            world.fire_timers().await;
        }
    }
}

#[tokio::test]
async fn one_request_finds_a_rare_word_behind_many_tasks_and_another_key_finds_nothing() {
    let mut world = present(1).await;
    let rare = add(&world, &json!({ "prompt": "a brass astrolabe" })).await;
    for _ in 0..600 {
        add(&world, &json!({ "prompt": PROMPT })).await;
    }
    let page = world.get("/v1/tasks?q=astrolabe").await.json();
    assert_eq!((&page["tasks"][0]["id"], &page["next_cursor"]), (&json!(rare), &Value::Null));

    world.key = world.app.add_key("tests", KeyLimits::default()).await.unwrap().text;
    assert_eq!(names(&world, &[("q", "astrolabe")]).await, "");
    assert_eq!(world.act(Method::PATCH, &rare, "", r#"{"name": "mine"}"#).await.status, 404);
    assert_eq!(world.act(Method::POST, &rare, "/again", "").await.status, 404);
}

#[tokio::test]
async fn a_task_is_found_by_its_new_labels_only() {
    let world = present(1).await;
    let fields =
        form(&[("prompt", PROMPT.as_bytes()), ("name", b"stool"), ("tags", b"a, b"), ("tags", b"c")]);
    let request = Request::post("/v1/tasks").header("x-api-key", &world.key).header("content-type", FORM);
    let created = world.send(request.body(Body::from(fields)).unwrap()).await.json();
    let id = created["id"].as_str().unwrap();

    let renamed = world.act(Method::PATCH, id, "", r#"{"name": "bench"}"#).await.json();
    assert_eq!((&renamed["tags"], &renamed["asked_by"]), (&json!(["a", "b", "c"]), &json!("tests")));
    assert_eq!(names(&world, &[("q", "stool")]).await, "");
    assert_eq!(names(&world, &[("q", "bench")]).await, "bench");
    let bare = world.act(Method::PATCH, id, "", r#"{"name": "", "tags": []}"#).await.json();
    assert!(bare["name"].is_null() && bare["tags"].is_null(), "{bare}");
}

#[tokio::test]
async fn a_filter_that_would_be_ignored_is_refused() {
    let world = present(1).await;
    world.create(&json!({ "prompt": PROMPT }), &[]).await;
    for (path, advice) in [
        ("/v1/tasks?tags=draft", "did you mean `tag`?"),
        ("/v1/tasks?_tag=draft", "did you mean `tag`?"),
        ("/v1/tasks?prompt=a+chair", "create a task with `POST /v1/tasks`"),
        ("/v1/tasks?generator=m2", "did you mean `miner`?"),
        ("/v1/tasks?q=chair&shininess=3", "are `q`, `tag`"),
        ("/v1/tasks?tag", "`tag` is empty"),
        ("/v1/tasks?tag=a&tag=%20", "`tag` is empty"),
        ("/v1/tasks?tag=,", "an empty tag"),
        ("/v1/tasks?tag=,draft", "an empty tag"),
        ("/v1/tasks?q=", "`q` is empty"),
        ("/v1/tasks?q=***", "no letter or digit"),
        ("/v1/tasks?miner=", "`miner` is empty"),
        ("/v1/tasks?status=failed&status=queued", "takes one value"),
        ("/v1/batches?name=props", "are `limit`, `cursor`"),
        ("/v1/generators?state=online", "has no parameters"),
        ("/duels?page=2", "did you mean `before`?"),
    ] {
        let answer = world.get(path).await;
        assert!(answer.status == 422 && answer.text().contains(advice), "{path}: {}", answer.text());
    }
    for query in ["_=1&limit=5", "cursor=", "q=a&q=a"] {
        assert_eq!(
            world.get(&format!("/v1/tasks?{query}")).await.json()["tasks"][0]["prompt"],
            PROMPT,
            "{query}"
        );
    }
}

#[tokio::test]
async fn an_unknown_parameter_is_shown_shortened_and_without_its_value() {
    let world = present(1).await;
    let answer = world.get(&format!("/v1/tasks?{}=hidden", "x".repeat(65))).await;
    let text = answer.text();
    assert!(
        text.contains(&"x".repeat(64)) && !text.contains(&"x".repeat(65)) && !text.contains("hidden"),
        "{text}"
    );
}

#[tokio::test]
async fn a_wrong_filter_is_refused_with_the_right_one() {
    let world = present(1).await;
    let words = |count: u32| (0..count).fold("q=".to_owned(), |query, number| format!("{query}+{number}"));
    for (query, advice) in [
        ("since=31.1.2027", "such as 2027-01-31"),
        ("until=2027-02-30", "such as 2027-01-31"),
        (&words(81), "at most 80"),
    ] {
        let answer = world.get(&format!("/v1/tasks?{query}")).await;
        assert!(answer.status == 422 && answer.text().contains(advice), "{query}: {}", answer.text());
    }
    for query in ["_=1798761600", &words(80)] {
        assert_eq!(world.get(&format!("/v1/tasks?{query}")).await.status, 200, "{query}");
    }
}

#[tokio::test]
async fn a_competition_takes_no_labels_and_no_unknown_filter() {
    let world = world().await;
    let refused = world.create(&json!({ "prompt": PROMPT, "tags": ["hall"] }), &[]).await;
    assert!(refused.status == 422 && refused.text().contains("on-demand"), "{}", refused.text());
    assert_eq!(world.get("/v1/tasks?shininess=3").await.status, 422);
    assert_eq!(world.get("/v1/tasks?q=chair").await.status, 200);
}
