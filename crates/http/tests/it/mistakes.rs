//! What `/v1` tells a newcomer who makes a common mistake.

use axum::http::Method;

use crate::on_demand::present;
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
