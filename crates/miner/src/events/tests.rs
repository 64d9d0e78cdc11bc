use std::cell::RefCell;
use std::io;
use std::sync::Once;

use serde_json::json;
use sn17_core::alerts::Watch;
use sn17_test_support::mock_server::{Mock, answer};
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::Axon;

use super::*;
use crate::feedback::Follower;

const PROMPT: &str = "a secret\nlamp";

thread_local! {
    static LOG: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

struct ThreadLog;

impl io::Write for ThreadLog {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        LOG.with_borrow_mut(|log| log.write(bytes))
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Rejects every submission, and reports a late rejection, a won duel, and two lost duels of which one has a record.
async fn validator() -> Mock {
    let duel = |nonce: u64, score: f64| json!({ "nonce": nonce, "at": 1e12, "opponent": "", "score": score, "rating": 1400, "deviation": 80, "moved": -9 });
    let late = json!({ "task_id": "1", "verdict": "rejected", "reason": "a card", "remedy": "add depth" });
    let feedback = json!({ "cooldown_until": 0, "submissions": [late], "duels": [duel(1, 1.0), duel(2, 0.0), duel(3, 0.0)] });
    let side = json!({
        "hotkey": "", "uid": 0, "synthetic": false, "glicko_before": 0, "glicko_after": 0, "glicko_rd": 0, "glicko_vol": 0,
    });
    let diagnosis = json!({ "cause": "quality", "summary": "low quality", "remedy": "sharpen it" });
    let record = json!({
        "validator_hotkey": "", "finish_time": 0, "timestamp_nonce": 2, "slots": 2, "prompt": PROMPT, "task_type": "text",
        "winner": 1, "explanation": "", "loss": { "reason": "0.67 against 0.84", "diagnosis": diagnosis },
        "left": side, "right": side,
    });
    let rejection = "content-type: application/json\r\nbt_header_axon_status_code: 200\r\n\
                     bt_header_axon_status_message: Rejected: a ghost\r\nx-sn17-remedy: make it opaque\r\n";
    Mock::start(move |asked| match asked.line.as_str() {
        "POST /SubmitResults" => {
            answer(200, rejection, br#"{"results": "", "signature": "", "submit_time": 1}"#)
        }
        "POST /PullVerdicts" => {
            answer(200, "content-type: application/json\r\n", feedback.to_string().as_bytes())
        }
        "GET /duels/2" => answer(200, "", record.to_string().as_bytes()),
        _ => answer(500, "", b""),
    })
    .await
}

/// What a miner of the [`validator`] logs.
async fn lines(observer: Observer) -> Vec<String> {
    static LOGGING: Once = Once::new();
    LOGGING.call_once(|| tracing_subscriber::fmt().with_ansi(false).with_writer(|| ThreadLog).init());
    sn17_test_support::steady_clock::start();
    let (server, keypair) = (validator().await, Keypair::from_mini_secret(&[1; 32]));
    let axon = Axon { ip: "127.0.0.1".to_owned(), port: server.address.port(), hotkey: keypair.hotkey() };
    let link = Link::new(axon, Arc::new(keypair)).unwrap();
    let task: ProtocolTask =
        serde_json::from_value(json!({ "id": "1", "prompt": PROMPT, "type": "text" })).unwrap();
    observer(&link, Event::Answered(&task, &link.submit("1", PROMPT, b"").await.unwrap()));
    let mut follower = Follower::new();
    follower.note_pending("1", PROMPT);
    follower.finish(&link, &mut Watch::default(), &|event| observer(&link, event)).await;
    assert!(server.asked().iter().all(|asked| asked.line != "GET /duels/1"), "a win needs no record");
    String::from_utf8(LOG.take()).unwrap().lines().map(str::to_owned).collect()
}

#[tokio::test]
async fn a_loss_is_logged_with_its_prompt_reason_and_remedy() {
    let lines = lines(Arc::new(log)).await;
    let prompt = r#"prompt="a secret\nlamp""#;
    let expected: [&[&str]; 5] = [
        &["answered", prompt, "a ghost", r#"remedy="make it opaque""#],
        &["late verdict", prompt, r#"reason="a card" remedy="add depth""#],
        &["duel won"],
        &["duel lost", prompt, r#"reason="0.67 against 0.84" remedy="sharpen it""#],
        &["duel lost", "/#/duels/3"],
    ];
    assert_eq!(lines.len(), expected.len(), "{lines:#?}");
    for (line, parts) in lines.iter().zip(expected) {
        assert!(parts.iter().all(|part| line.contains(part)), "{line}");
    }
}

#[tokio::test]
async fn a_networks_own_log_has_the_remedies_without_the_prompts() {
    let log = lines(log_without_prompts()).await.join("\n");
    assert!(log.matches("remedy=").count() == 3 && !log.contains("secret"), "{log}");
}
