//! A network whose disk is full.

use std::sync::Arc;

use axum::body::Body;
use axum::http::Request;
use sn17_core::disk::DISK_FULL;
use sn17_store::{FolderBlobs, FolderOptions};

use crate::world::{ADMIN_KEY, options, world_over};

#[tokio::test]
async fn a_full_disk_refuses_new_tasks_without_using_quota() {
    let folder = tempfile::tempdir().unwrap();
    let free_bytes_min = vec![("prompts".to_owned(), u64::MAX)];
    let blobs =
        FolderBlobs::open(folder.path(), FolderOptions { free_bytes_min, ..FolderOptions::default() });
    let world = world_over(Arc::new(blobs.unwrap()), options()).await;
    let usage = world.get("/v1/usage").await.json();

    let request =
        Request::post("/v1/tasks").header("x-api-key", &world.key).header("content-type", "application/json");
    let refused = world.send(request.body(Body::from(r#"{"prompt": "a red robot"}"#)).unwrap()).await;
    assert_eq!((refused.status, refused.header("retry-after")), (503, "600"));
    assert_eq!(refused.json()["detail"], DISK_FULL);
    assert_eq!(world.get("/v1/usage").await.json(), usage);

    let request = Request::get("/admin/status").header("x-admin-key", ADMIN_KEY);
    let status = world.send(request.body(Body::empty()).unwrap()).await.json();
    assert!(status["disk"]["free_bytes"].as_u64().unwrap() > 0, "{status}");
}
