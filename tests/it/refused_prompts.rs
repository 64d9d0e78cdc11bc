//! `sn17 serve` with the operator's own rules for prompts.

use serde_json::json;
use sn17_test_support::judge_server::ModerationServer;

use crate::binary::failure;
use crate::server::{Answer, Server, Setup};

const KEY: &str = "sk-of-the-tests";

#[tokio::test]
async fn an_operator_refuses_prompts_by_words_and_by_a_service() {
    let folder = tempfile::tempdir().unwrap();
    let words = folder.path().join("words.txt");
    std::fs::write(&words, "# weapons\nMachine Gun\n武器\n").unwrap();
    let service = ModerationServer::start(KEY).await.unwrap();
    let arguments = ["--simulate", "--refused-words", words.to_str().unwrap(), "--moderation-url"];
    let url = service.url();
    let arguments = arguments.into_iter().chain([url.as_str(), "--moderation-api-key", KEY]);
    // The longest there is: a late answer is refused as a failed one is.
    let arguments = arguments.chain(["--moderation-timeout-secs", "60"]).map(str::to_owned).collect();
    let server = Server::start(Setup { arguments, policy: json!({}), ..Setup::default() }).await;
    for (prompt, status, text) in [
        ("a MACHINE-GUN", 400, "Bad request: Prompt is not accepted here: it contains `Machine Gun`"),
        ("红色武器模型", 400, "Bad request: Prompt is not accepted here: it contains `武器`"),
        ("a red knife", 400, "Bad request: Prompt is not accepted here: it is flagged as violence"),
        ("fail", 503, "Service unavailable: Prompts cannot be checked at the moment"),
    ] {
        let answer = Answer::read(server.add_task_request(prompt).send().await.unwrap()).await.unwrap();
        assert_eq!((answer.status, answer.text().as_str()), (status, text));
        assert_eq!(answer.header("retry-after"), if status == 503 { "10" } else { "" });
    }
    server.add_task("a red spoon").await;
    assert_eq!(service.seen().questions.len(), 3, "nobody asks about what the words refuse");
}

#[test]
fn a_list_with_a_line_that_refuses_nothing_does_not_start() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
    std::fs::write(path("words.txt"), "gun\n***\n").unwrap();
    let said = failure(&["serve", "--data", &path("data"), "--refused-words", &path("words.txt")]);
    assert!(
        said.contains("words.txt is not a valid list of blocked words: line 2: `***` has no letter or digit"),
        "{said}"
    );
}
