//! What `/v1` tells a newcomer who makes a common mistake.

use axum::http::Method;

use crate::on_demand::{ask, deliver, present, pull};
use crate::world::{Answer, World, form};

async fn post(world: &World, path: &str, body: &str) -> Answer {
    world.v1(Method::POST, path, &[("content-type", "application/json")], body.to_owned()).await
}

#[track_caller]
fn check(response: &Answer, status: u16, advice: &str) {
    assert_eq!(response.status, status, "{}", response.text());
    assert!(response.text().contains(advice), "{advice}: {}", response.text());
}

#[tokio::test]
async fn a_wrong_plan_is_told_its_real_fault() {
    let world = present(1).await;
    for (body, advice) in [
        (
            r#"{"name":"x","rows":[{"prompt":"a pot","seed":5.0},{"prompt":7}]}"#,
            "`rows[1].prompt` must be a string",
        ),
        (r#"{"name":"x","rows":[{"prompt":"a pot","seed":5.0}],"z":1}"#, "unknown field `z`"),
        (r#"{"name":"x","rows":[],"z":1}"#, "remove the field, or correct its name"),
        (r#"{"rows":[]}"#, "add this field"),
        ("null", "the body must be an object"),
        (r#"[{"prompt":"a pot"}]"#, "the body must be an object"),
        ("\"name\",\"prompt\"\n\"Pot\",\"a pot\"", "`POST /v1/lists`"),
    ] {
        check(&post(&world, "/v1/batches", body).await, 400, advice);
    }
}

async fn post_form(world: &World, fields: &[(&str, &[u8])]) -> Answer {
    world
        .v1(Method::POST, "/v1/tasks", &[("content-type", "multipart/form-data; boundary=b")], form(fields))
        .await
}

#[tokio::test]
async fn a_form_uses_one_name_for_its_generators() {
    let world = present(2).await;
    let both = post_form(&world, &[("prompt", b"a pot"), ("generators", b"m1"), ("miners", b"m2")]).await;
    check(&both, 422, "send only one of the two");
    for name in ["miners", "generators"] {
        check(&post_form(&world, &[("prompt", b"a pot"), (name, b"m1"), (name, b"m2")]).await, 202, "m2");
    }
    check(
        &post(&world, "/v1/tasks", r#"{"generators":"m1"}"#).await,
        422,
        "`#/generators`: must be an array",
    );
}

#[tokio::test]
async fn a_wrong_task_is_told_the_remedy() {
    let world = present(1).await;
    for (body, status, advice) in [
        (r#"{"seed":"42"}"#, 400, "without quotes"),
        ("{\"prompt\":\"a\nchair\"}", 400, "contains a line break"),
        (r#"{"results":"2"}"#, 422, "without quotes"),
        (r#"{"prompt":["a","b"]}"#, 422, "`POST /v1/tasks/batch`"),
        (r#"{"format":"glb"}"#, 422, "when you download"),
        (r#"{"wait":true}"#, 422, "`Prefer: wait=60`"),
        (r#"{"stream":true}"#, 422, "/events`"),
        (r#"{"api_key":"k"}"#, 422, "`Authorization: Bearer KEY`"),
        (r#"{"idempotency_key":"k"}"#, 422, "`Idempotency-Key`"),
        (r#"{"negative_prompt":"x"}"#, 422, "settings go in `options`"),
        ("task.json", 400, "`-d @task.json`"),
        ("prompt=a pot", 400, "send an object such as"),
        ("", 400, "send a task in the body"),
        ("[]", 400, "send a task in the body"),
        ("{}", 400, "send a task in the body"),
    ] {
        check(&post(&world, "/v1/tasks", body).await, status, advice);
    }
    check(&world.v1(Method::POST, "/v1/tasks", &[], "{}").await, 400, "add `-H");
    for (content_type, status, advice) in
        [("text/plain", 415, "add `-H"), ("multipart/form-data", 400, "omit the Content-Type")]
    {
        check(
            &world.v1(Method::POST, "/v1/tasks", &[("content-type", content_type)], "{}").await,
            status,
            advice,
        );
    }
    check(&post_form(&world, &[("steps", b"9")]).await, 400, "and also `results`");
    check(&post(&world, "/v1/tasks/batch", r#"["a","b"]"#).await, 422, "send a body such as");
}

#[tokio::test]
async fn a_patch_of_the_status_is_told_how_to_cancel() {
    let world = present(1).await;
    ask(&world, 1).await;
    let path = format!("/v1/tasks/{}", pull(&world, 1).await.unwrap());
    let response = world.v1(Method::PATCH, &path, &[], r#"{"status":"cancelled"}"#).await;
    check(&response, 400, "`POST /v1/tasks/{id}/cancel`");
}

#[tokio::test]
async fn a_wrong_path_or_method_is_told_the_right_one() {
    let world = present(1).await;
    for (method, path, status, advice) in [
        (Method::GET, "/v1/tasks/null", 404, "valid task id"),
        (Method::GET, "/v1/assets/null", 404, "valid asset id"),
        (Method::GET, "/v2/tasks", 404, "`/v1/tasks`?"),
        (Method::GET, "/api/v1/tasks", 404, "`/v1/tasks`?"),
        (Method::POST, "/v1/images/generations", 404, "`/v1/tasks`?"),
        (Method::GET, "/v1/models", 404, "`/v1/generators`?"),
        (Method::GET, "/v1/nope", 404, "`/openapi.json`"),
        (Method::GET, "/v1/tasks/7/status", 404, "`/v1/tasks/{id}`?"),
        (Method::GET, "/v1/tasks/7/mesh.glb", 404, "/results/{number}/{file}`?"),
        (Method::GET, "/v1/tasks/7/download", 404, "/results/1/mesh.glb`"),
        (Method::POST, "/v1/tasks/7/delete", 404, "`DELETE /v1/tasks/{id}`"),
        (Method::DELETE, "/v1/tasks", 405, "`DELETE /v1/tasks/{id}`"),
        (Method::GET, "/v1/tasks/7/cancel", 405, "`-X POST`"),
        (Method::DELETE, "/v1/tasks/7/trash", 405, "`Allow` header"),
        (Method::GET, "/v1/batches/7/rows", 405, "/assets`"),
        (Method::PUT, "/v1/tasks/7", 405, "PATCH changes"),
        (Method::POST, "/v1/usage", 405, "`Allow` header"),
    ] {
        check(&world.v1(method, path, &[], "").await, status, advice);
    }
}

#[tokio::test]
async fn a_wrong_key_is_told_the_remedy() {
    let mut world = present(1).await;
    for (key, advice) in [
        ("$KEY", "in double quotes"),
        ("fec115cb", "copy the whole key"),
        ("123e4567-e89b-12d3-a456-426614174999", "ask the operator for a new key"),
    ] {
        world.key = key.to_owned();
        check(&world.v1(Method::GET, "/v1/usage", &[], "").await, 401, advice);
    }
}

#[tokio::test]
async fn a_missing_result_is_explained() {
    let world = present(1).await;
    ask(&world, 1).await;
    let id = pull(&world, 1).await.unwrap();
    check(&world.get(&format!("/v1/tasks/{id}/results/1/splat.glb")).await, 404, "it has no results; poll");
    deliver(&world, 1, &id, 0.9).await;
    check(
        &world.get(&format!("/v1/tasks/{id}/results/0/splat.glb")).await,
        404,
        "numbered from 1, and it has 1",
    );
}
