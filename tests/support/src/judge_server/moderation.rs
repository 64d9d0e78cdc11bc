//! A moderation API for tests.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;

use axum::body::Bytes;
use axum::extract::{ConnectInfo, DefaultBodyLimit, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::routing::post;
use axum::{Json, Router};
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

use super::REQUEST_BYTES_MAX;

/// A running API, which ends when it is dropped.
///
/// It flags whatever has the word `knife` in it as violence. It fails for `fail`, answers nonsense to `nonsense` and too much
/// to `flood`, and never answers `silence`.
#[derive(Debug)]
pub struct ModerationServer {
    address: SocketAddr,
    seen: Arc<Mutex<Seen>>,
    serving: JoinHandle<std::io::Result<()>>,
}

/// What has been asked so far.
#[derive(Clone, Debug, Default)]
pub struct Seen {
    /// The questions, in their order.
    pub questions: Vec<Value>,
    /// The clients' ends of the connections.
    pub connections: BTreeSet<SocketAddr>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Question {
    #[serde(default)]
    model: Option<String>,
    input: Value,
}

impl ModerationServer {
    /// Serves on a free port of this machine, for those who have this key.
    pub async fn start(api_key: &'static str) -> std::io::Result<Self> {
        let seen = Arc::<Mutex<Seen>>::default();
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        let router = Router::new()
            .route("/v1/moderations", post(moderate))
            .layer(DefaultBodyLimit::max(REQUEST_BYTES_MAX))
            .with_state((api_key, Arc::clone(&seen)));
        let service = router.into_make_service_with_connect_info::<SocketAddr>();
        let serving = tokio::spawn(async move { axum::serve(listener, service).await });
        Ok(Self { address, seen, serving })
    }

    /// The base URL of the API.
    pub fn url(&self) -> String {
        format!("http://{}/v1", self.address)
    }

    /// What has been asked so far.
    pub fn seen(&self) -> Seen {
        self.seen.lock().clone()
    }
}

impl Drop for ModerationServer {
    fn drop(&mut self) {
        self.serving.abort();
    }
}

async fn moderate(
    State((api_key, seen)): State<(&'static str, Arc<Mutex<Seen>>)>,
    ConnectInfo(client): ConnectInfo<SocketAddr>,
    headers: HeaderMap,
    body: Bytes,
) -> (StatusCode, Json<Value>) {
    let given = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
    if given != Some(&format!("Bearer {api_key}")) {
        return (StatusCode::UNAUTHORIZED, Json(json!({ "error": { "code": "invalid_api_key" } })));
    }
    let Ok(Question { model, input }) = serde_json::from_slice(&body) else {
        return (StatusCode::BAD_REQUEST, Json(json!({ "error": { "code": "invalid_request" } })));
    };
    {
        let mut seen = seen.lock();
        seen.questions.push(json!({ "model": model, "input": input }));
        seen.connections.insert(client);
    }
    let text = input.as_str().unwrap_or_default();
    match text {
        "fail" => return (StatusCode::INTERNAL_SERVER_ERROR, Json(Value::Null)),
        "nonsense" => return (StatusCode::OK, Json(json!({ "fine": true }))),
        "flood" => return (StatusCode::OK, Json(json!({ "results": " ".repeat(1 << 20) }))),
        "silence" => std::future::pending().await,
        _ => {}
    }
    let is_violent = text.contains("knife");
    let finding = json!({
        "flagged": is_violent,
        "categories": { "hate": false, "violence": is_violent },
        "category_scores": { "hate": 0.01, "violence": if is_violent { 0.9 } else { 0.02 } },
    });
    (StatusCode::OK, Json(json!({ "id": "modr-1", "model": "made-up", "results": [finding] })))
}
