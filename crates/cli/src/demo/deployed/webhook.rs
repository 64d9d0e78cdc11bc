//! A client's receiver of webhooks.

use std::net::Ipv4Addr;
use std::sync::Arc;

use anyhow::Context as _;
use axum::Router;
use axum::http::{HeaderMap, StatusCode};
use axum::routing::post;
use bytes::Bytes;
use parking_lot::Mutex;
use sn17_wire::v1::WebhookBody;
use standardwebhooks::Webhook;
use tokio::net::TcpListener;

/// Listens on this machine until the program ends, and takes what is signed with the client's secret.
pub(super) struct Receiver {
    pub(super) url: String,
    taken: Arc<Mutex<Vec<String>>>,
}

impl Receiver {
    pub(super) async fn start(secret: &str) -> anyhow::Result<Self> {
        let webhook = Arc::new(Webhook::new(secret).context("the network returned no valid webhook secret")?);
        let listener =
            TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.context("cannot listen for webhooks")?;
        let receiver =
            Self { url: format!("http://{}/ended", listener.local_addr()?), taken: Arc::default() };
        let taken = Arc::clone(&receiver.taken);
        let take = async move |headers: HeaderMap, body: Bytes| {
            let (Ok(()), Ok(message)) =
                (webhook.verify(&body, &headers), serde_json::from_slice::<WebhookBody>(&body))
            else {
                return StatusCode::BAD_REQUEST;
            };
            taken.lock().push(message.data.id);
            StatusCode::NO_CONTENT
        };
        tokio::spawn(axum::serve(listener, Router::new().route("/ended", post(take))).into_future());
        Ok(receiver)
    }

    /// The task of each message that was taken.
    pub(super) fn taken(&self) -> Vec<String> {
        self.taken.lock().clone()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use sn17_miner::link::now_secs;

    const SECRET: &str = "whsec_c24xNy1leGFtcGxlLXNlY3JldC0yNGJ5dGVzIQ==";

    #[tokio::test]
    async fn only_what_is_signed_with_the_secret_is_taken() {
        let receiver = Receiver::start(SECRET).await.unwrap();
        assert_eq!(send(&receiver, "whsec_b3RoZXI=").await, 400);
        assert!(receiver.taken().is_empty());
        assert_eq!(send(&receiver, SECRET).await, 204);
        assert_eq!(receiver.taken(), ["1"]);
    }

    async fn send(receiver: &Receiver, secret: &str) -> StatusCode {
        let task = json!({
            "id": "1", "url": "", "status": "succeeded", "created_at": "", "wanted_results": 1, "miners_at_work": 0,
            "results": [], "kept": false, "deliveries": [],
        });
        let body = json!({ "type": "task.succeeded", "timestamp": "", "data": task }).to_string();
        let now = i64::try_from(now_secs()).unwrap();
        let signature = Webhook::new(secret).unwrap().sign("msg_1", now, body.as_bytes()).unwrap();
        let request = sn17_outbound::client_builder().no_proxy().build().unwrap().post(&receiver.url);
        let request = request.header("webhook-id", "msg_1").header("webhook-timestamp", now);
        request.header("webhook-signature", signature).body(body).send().await.unwrap().status()
    }
}
