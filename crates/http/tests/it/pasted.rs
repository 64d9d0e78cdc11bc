//! Keys and seeds as they come out of other programs.

use axum::body::Body;
use axum::http::{Method, Request};
use serde_json::{Value, json};

use crate::world::{ADMIN_KEY, Answer, FORM, World, form, world};

async fn with_header(world: &World, path: &str, name: &str, value: &[u8]) -> Answer {
    world.send(Request::get(path).header(name, value).body(Body::empty()).unwrap()).await
}

#[tokio::test]
async fn spaces_around_a_key_and_the_case_of_its_scheme_are_ignored() {
    let world = world().await;
    let key = &world.key;
    for (path, name, value) in [
        ("/v1/usage", "x-api-key", format!(" {key}\t")),
        ("/v1/usage", "authorization", format!("bEARER  {key} ")),
        ("/admin/keys", "x-admin-key", format!(" {ADMIN_KEY}\t")),
    ] {
        assert_eq!(with_header(&world, path, name, value.as_bytes()).await.status, 200, "{value:?}");
    }
}

#[tokio::test]
async fn au_1_a_strange_character_within_a_key_is_named() {
    let world = world().await;
    for (mark, code, index) in
        [('\u{feff}', "FEFF", 0), ('\u{200b}', "200B", 36), (' ', "0020", 8), ('\u{2011}', "2011", 8)]
    {
        let (start, end) = world.key.split_at(index);
        let detail = format!(
            "Invalid API key format: character {} is U+{code}, which is not valid in a key; copy the key again",
            index + 1
        );
        for (name, before) in [("x-api-key", ""), ("authorization", "Bearer ")] {
            let value = format!("{before}{start}{mark}{end}");
            let new = with_header(&world, "/v1/usage", name, value.as_bytes()).await;
            assert_eq!((new.status, &new.json()["detail"]), (401, &json!(detail)));
            let old = with_header(&world, "/get_status?id=x", name, value.as_bytes()).await;
            assert_eq!((old.status, old.text().to_owned()), (400, format!("Bad request: {detail}")));
        }
    }
}

/// The answers of every route that takes a seed, each with the task's id if it has made one.
async fn with_seed(world: &World, seed: &str) -> Vec<(String, Value)> {
    let wish = format!(r#"{{"prompt": "a robot", "seed": {seed}}}"#);
    let fields = form(&[("prompt", b"a robot"), ("seed", seed.as_bytes())]);
    let batch = format!(r#"{{"tasks": [{wish}]}}"#);
    let mut answers = Vec::new();
    for (path, media_type, body, id) in [
        ("/add_task", "application/json", wish.as_bytes(), "/id"),
        ("/add_task", FORM, &fields[..], "/id"),
        ("/v1/tasks", "application/json", wish.as_bytes(), "/id"),
        ("/v1/tasks", FORM, &fields[..], "/id"),
        ("/v1/tasks/batch", "application/json", batch.as_bytes(), "/items/0/task/id"),
    ] {
        let answer = world.v1(Method::POST, path, &[("content-type", media_type)], body.to_vec()).await;
        let json: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
        answers.push((format!("{path}: {}", answer.text()), json.pointer(id).cloned().unwrap_or_default()));
    }
    answers
}

#[tokio::test]
async fn seeds_of_64_bits_count_modulo_2_to_the_32() {
    for (given, seed) in [
        ("-1", Value::Null),
        ("7.0", json!(7)),
        ("4294967295", json!(u32::MAX)),
        ("4294967296", json!(0)),
        ("-4294967297", json!(u32::MAX)),
        // 2^53 + 1, which a float cannot hold.
        ("9007199254740993", json!(1)),
        ("-9223372036854775808", json!(0)),
        ("18446744073709551615", json!(u32::MAX)),
    ] {
        let world = world().await;
        for (answer, id) in with_seed(&world, given).await {
            let id = id.as_str().unwrap_or_else(|| panic!("{given} at {answer}"));
            let task = world.read_v1(&format!("/v1/tasks/{id}")).await.json();
            assert_eq!(task["seed"], seed, "{given} at {answer}");
        }
    }
}

#[tokio::test]
async fn other_seeds_are_refused_with_the_range() {
    let world = world().await;
    for given in ["18446744073709551616", "-9223372036854775809", "1e300", "0.5"] {
        for (answer, id) in with_seed(&world, given).await {
            let range = "a whole number from -9223372036854775808 to 18446744073709551615";
            assert!(id.is_null() && answer.contains(range), "{given} at {answer}");
        }
    }
}
