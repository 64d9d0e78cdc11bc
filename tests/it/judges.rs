//! What operators learn of a judge that is of no use.

use std::time::{Duration, Instant};

use serde_json::{Value, json};
use sn17_test_support::judge_server::{Fault, ModelServer};

use crate::binary::{failure, stdout};
use crate::server::{Server, Setup};

const NOTICED_WITHIN: Duration = Duration::from_secs(300);

async fn always_the_second() -> ModelServer {
    let answer = |_: &_| Ok(json!({ "issues": "", "worst": 2 }).to_string());
    ModelServer::start(([127, 0, 0, 1], 0).into(), None, answer).await.unwrap()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "draws objects for a judge; `cargo xtask ci long` runs it"]
async fn a_trial_finds_out_a_judge_that_always_says_the_same() {
    let (judge, out) = (always_the_second().await, tempfile::tempdir().unwrap());
    let command = [
        "judge",
        "try",
        "--json",
        "--pairs",
        "2",
        "--judge-url",
        &judge.url(),
        "-o",
        out.path().to_str().unwrap(),
    ];
    let report: Value = serde_json::from_str(&stdout(&command)).unwrap();
    let figures =
        ["pairs", "right", "contradictions", "to_the_first", "malformed"].map(|name| report[name].as_f64());
    assert_eq!(figures, [2.0, 0.0, 1.0, 1.0, 0.0].map(Some), "{report}");
    assert!(report["trouble"].as_str().unwrap().contains("--judge-question single"), "{report}");
    let sizes =
        out.path().read_dir().unwrap().map(|file| image::image_dimensions(file.unwrap().path()).unwrap());
    assert_eq!(sizes.collect::<Vec<_>>(), [(2106, 1041); 2]);

    judge.then(vec![Fault::Status(404, None); 2]);
    let said = failure(&command);
    assert!(said.contains("responded with 404") && said.contains("--judge-model"), "{said}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "draws objects for a judge; `cargo xtask ci long` runs it"]
async fn a_network_waits_for_its_judge_and_tests_it() {
    let judge = always_the_second().await;
    judge.then(vec![Fault::Status(503, None); 3]);
    let arguments = vec!["--no-worker".to_owned(), "--judge-url".to_owned(), judge.url()];
    let server = Server::start(Setup { arguments, policy: json!({}), ..Setup::default() }).await;
    let started = Instant::now();
    let operate = async |path| server.operate(reqwest::Method::GET, path, &Value::Null).await;
    while operate("/admin/status").await.json()["judge_trouble"]["kind"] != "constant" {
        assert!(started.elapsed() < NOTICED_WITHIN, "nothing was noticed");
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    let metrics = operate("/metrics").await.text();
    for line in [r#"sn17_judge_trouble{kind="constant"} 1"#, r#"sn17_judge_trouble{kind="silent"} 0"#] {
        assert!(metrics.contains(line), "{metrics}");
    }
    let status = stdout(&["status", "--data", server.data().to_str().unwrap()]);
    assert!(status.contains("the same verdict for every input"), "{status}");
}
