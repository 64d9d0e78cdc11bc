//! What a node of the chain answers by JSON-RPC, from the first question to the plan for setting weights.

use std::cell::{OnceCell, RefCell};
use std::collections::VecDeque;
use std::time::Duration;

use axum::Router;
use axum::body::Bytes;
use serde_json::Value;
use sn17_chain::weights::{Weights, preflight};
use sn17_chain::{Metagraph, Settings};
use sn17_core::UnixMs;

use crate::{block_on, serve};

thread_local! {
    /// What the node has yet to answer. It runs on the thread of its client.
    static LINES: RefCell<VecDeque<String>> = const { RefCell::new(VecDeque::new()) };
    static CLIENT: OnceCell<Metagraph> = const { OnceCell::new() };
}

/// Answers a question, or each of a batch, with the next line.
fn answer(question: &Value) -> String {
    if let Value::Array(batch) = question {
        return format!("[{}]", batch.iter().map(answer).collect::<Vec<_>>().join(","));
    }
    let line = LINES.with_borrow_mut(VecDeque::pop_front).unwrap_or_else(|| "null".to_owned());
    let (name, value) = line.strip_prefix('!').map_or(("result", &*line), |error| ("error", error));
    format!(r#"{{"jsonrpc":"2.0","id":{},"{name}":{value}}}"#, question["id"])
}

async fn connect() -> Metagraph {
    let node =
        Router::new().fallback(async |body: Bytes| answer(&serde_json::from_slice(&body).expect("JSON")));
    let settings = Settings::new(vec![serve(node).await.parse().expect("it is an endpoint")]);
    Metagraph::new(Settings { retry_after: Duration::ZERO, ..settings }).expect("a client can be made")
}

/// Each line of the input is the result of one question, or its error if it begins with `!`.
pub(crate) fn node(input: &[u8]) -> bool {
    LINES.set(String::from_utf8_lossy(input).lines().map(str::to_owned).collect());
    let fetched = CLIENT.with(|client| {
        block_on(client.get_or_init(|| block_on(connect())).fetch(UnixMs(1_800_000_000_000), None))
    });
    let snapshot = match fetched {
        Ok(snapshot) => snapshot,
        Err(error) => {
            let text = error.to_string();
            assert!(
                text.len() < 2000 && !text.contains(char::is_control),
                "it is one short line for the log: {text:?}"
            );
            return false;
        }
    };
    assert_eq!(snapshot.roster().neurons.len(), snapshot.neurons.len());
    for setter in &snapshot.neurons {
        let weights = Weights::relative(&[(0, 1.0), (1, 0.5)]).expect("they are valid");
        let _ = preflight(&snapshot, &setter.hotkey, weights, 1).map(|plan| plan.to_string());
    }
    true
}
