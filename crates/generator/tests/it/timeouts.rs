//! A job that never ends is given up, and taken off its server.

use std::time::Duration;

use serde_json::json;
use sn17_generator::{Generator, GeneratorArgs};
use sn17_test_support::mock_server::Mock;
use sn17_test_support::steady_clock;

use crate::service::{reply, task};

#[tokio::test]
async fn comfyui_is_told_to_stop_a_job_that_takes_too_long() {
    steady_clock::start();
    let (posted, mut posts) = tokio::sync::mpsc::unbounded_channel();
    let server = Mock::start(move |asked| {
        if asked.has("\"job\"") {
            posted.send(asked.line.clone()).unwrap();
        }
        reply(200, &json!({ "prompt_id": "job", "queue_running": [[0, "job"]] }))
    })
    .await;
    let workflow = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&workflow, r#"{"1": {"class_type": "Text", "inputs": {"text": "{prompt}"}}}"#).unwrap();
    let name = format!("comfyui:{}@{}", workflow.path().display(), server.url());
    let generator =
        Generator::named(&name, &GeneratorArgs { timeout: Some(3), ..GeneratorArgs::default() }).unwrap();

    let said = generator.make(&task("a")).await.unwrap_err().to_string();
    assert!(said.contains("did not finish within 3 s"), "{said}");
    let both = async { [posts.recv().await.unwrap(), posts.recv().await.unwrap()] };
    let mut both = tokio::time::timeout(Duration::from_secs(60), both).await.unwrap();
    both.sort();
    assert_eq!(both, ["POST /interrupt", "POST /queue"]);
}
