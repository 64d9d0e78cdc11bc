//! `POST /v1/lists`.

use axum::http::Method;
use serde_json::json;
use sn17_core::policy::Policy;
use sn17_http::{HttpOptions, ListReader};

use crate::world::{Answer, World, options, world_with};

const FILE_BYTES_MAX: usize = 4 << 20;

async fn world(options: HttpOptions) -> World {
    let list_reader = Some(ListReader::new(sn17_lists::read, sn17_lists::memory_bytes));
    world_with(Policy::default(), HttpOptions { list_reader, ..options }).await
}

async fn read(world: &World, query: &str, file: impl Into<Vec<u8>>) -> Answer {
    let headers = [("content-type", "application/octet-stream")];
    world.v1(Method::POST, &format!("/v1/lists{query}"), &headers, file.into()).await
}

#[tokio::test]
async fn a_list_is_read_within_the_networks_limits_for_prompts() {
    let world = world(options()).await;
    let [longest, too_long] = [384, 385].map(|chars| "x".repeat(chars));
    let file = format!("name,prompt,height\nOar,{longest},2 m\nNet,{too_long}\nSail,#NV");
    let list = read(&world, "?file=my%20docks.csv", file).await.json();
    assert_eq!(list["name"], "my docks");
    assert_eq!(
        list["rows"],
        json!([{ "line": 2, "name": "Oar", "prompt": longest, "mesh": { "height": 2000.0 } }])
    );
    assert_eq!([&list["problems"][0]["name"], &list["problems"][1]["name"]], ["Net", "Sail"]);
    assert_eq!(read(&world, "", "- an oar").await.json()["rows"][0]["prompt"], "an oar");
}

#[tokio::test]
async fn an_unusable_or_oversized_list_is_refused() {
    let mut world = world(HttpOptions { answer_bytes_max: Some(500), ..options() }).await;
    let response = read(&world, "?file=a.csv", "name,promt\nOar,an oar").await;
    assert_eq!(response.status, 422);
    assert!(
        response.text().contains("cannot use a.csv as a list: no column in line 1"),
        "{}",
        response.text()
    );
    assert_eq!(read(&world, "?file=a.xlsx", vec![0; FILE_BYTES_MAX]).await.status, 422);
    let oversized = read(&world, "?file=a.xlsx", vec![0; FILE_BYTES_MAX + 1]).await;
    assert_eq!(oversized.status, 413);
    assert!(oversized.text().contains("limit of 4 MiB: remove its embedded images"), "{}", oversized.text());
    assert_eq!(read(&world, "", "an oar\n".repeat(20)).await.status, 413);
    world.key = "unknown".to_owned();
    assert_eq!(read(&world, "", "an oar").await.status, 401);
}

#[tokio::test]
async fn a_form_is_refused_with_advice_that_works() {
    let world = world(options()).await;
    let form = "--x\r\nContent-Disposition: form-data; name=\"file\"\r\n\r\nan oar\r\n--x--\r\n";
    let headers = [("content-type", "multipart/form-data; boundary=x")];
    let response = world.v1(Method::POST, "/v1/lists", &headers, Vec::from(form)).await;
    assert_eq!(response.status, 415);
    assert!(response.text().contains("curl --data-binary"), "{}", response.text());
    // The type that curl sends with `--data-binary`.
    let headers = [("content-type", "application/x-www-form-urlencoded")];
    let response = world.v1(Method::POST, "/v1/lists", &headers, Vec::from("an oar")).await;
    assert_eq!(response.json()["rows"][0]["prompt"], "an oar");
}
