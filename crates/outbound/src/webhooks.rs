//! Sends webhooks after the Standard Webhooks specification, and files to presigned addresses under the same rules.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use reqwest::header::CONTENT_TYPE;
use reqwest::{Client, RequestBuilder, Url, redirect};
use secrecy::ExposeSecret as _;
use sn17_app::{Upload, WebhookMessage, WebhookOutcome, Webhooks};
use standardwebhooks::Webhook;

use crate::{
    CheckedNames, OutboundError, Reach, SystemNames, cause, client_builder, is_public, retry_after_secs,
};

/// The specification wants 15 to 30 seconds.
const ANSWERED_WITHIN: Duration = Duration::from_secs(15);
/// Together with its conversion, an upload ends before its message is delivered again, after 30 seconds.
const UPLOADED_WITHIN: Duration = Duration::from_secs(22);

/// Sends webhooks to the public internet, or anywhere for those who try it on their own machine.
#[derive(Clone, Debug)]
pub struct WebhookSender {
    client: Client,
    reach: Reach,
}

impl WebhookSender {
    /// A sender that reaches public addresses by https only.
    ///
    /// # Errors
    /// If there is no TLS library.
    pub fn new() -> anyhow::Result<Self> {
        Self::reaching(Reach { schemes: &["https"], may_connect: is_public })
    }

    /// A sender that reaches every address, also without encryption. Clients of the network can then send requests to any
    /// machine that this one reaches.
    ///
    /// # Errors
    /// If there is no TLS library.
    pub fn anywhere() -> anyhow::Result<Self> {
        Self::reaching(Reach { schemes: &["https", "http"], may_connect: |_| true })
    }

    fn reaching(reach: Reach) -> anyhow::Result<Self> {
        let names = CheckedNames { names: Arc::new(SystemNames), reach, home: None };
        let client = client_builder()
            // A proxy would resolve names itself, and could connect to private addresses.
            .no_proxy()
            // A redirect is a failure by the specification.
            .redirect(redirect::Policy::none())
            .dns_resolver(Arc::new(names))
            .timeout(ANSWERED_WITHIN)
            .build()?;
        Ok(Self { client, reach })
    }

    async fn post(&self, message: &WebhookMessage) -> Result<WebhookOutcome, String> {
        let url = self.checked(&message.url)?;
        let time = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs();
        let signature = Webhook::new(message.secret.expose_secret())
            .and_then(|webhook| {
                webhook.sign(&message.id, i64::try_from(time).unwrap_or(i64::MAX), message.body.as_bytes())
            })
            .map_err(|error| format!("it cannot be signed: {error}"))?;
        let request = self
            .client
            .post(url)
            .header(CONTENT_TYPE, "application/json")
            .header("webhook-id", &message.id)
            .header("webhook-timestamp", time)
            .header("webhook-signature", signature)
            .body(message.body.clone());
        exchange(request).await
    }

    async fn put(&self, url: &str, file: Upload) -> Result<WebhookOutcome, String> {
        let url = self.checked(url)?;
        let content = tokio::task::spawn_blocking(file).await.map_err(|error| error.to_string())??;
        // Some signatures cover the content type, so none is sent. Azure needs the kind of blob, and the others pass over it.
        exchange(
            self.client.put(url).header("x-ms-blob-type", "BlockBlob").timeout(UPLOADED_WITHIN).body(content),
        )
        .await
    }

    /// The URL, if it may be called. The rules may have changed since the client has named it.
    fn checked(&self, url: &str) -> Result<Url, String> {
        let url = Url::parse(url).map_err(|_| OutboundError::NotAUrl.to_string())?;
        self.reach.check(&url).map_err(|error| error.to_string())?;
        Ok(url)
    }
}

/// The answer's body says nothing that matters, and is not read.
async fn exchange(request: RequestBuilder) -> Result<WebhookOutcome, String> {
    let answer = request.send().await.map_err(|error| cause(&error).to_string())?;
    let retry_after_secs = retry_after_secs(answer.headers(), SystemTime::now());
    Ok(WebhookOutcome { answer: Ok(answer.status().as_u16()), retry_after_secs })
}

#[async_trait]
impl Webhooks for WebhookSender {
    fn check(&self, url: &str) -> Result<(), String> {
        self.checked(url).map(drop)
    }

    async fn send(&self, message: &WebhookMessage) -> WebhookOutcome {
        self.post(message).await.unwrap_or_else(|reason| Err(reason).into())
    }

    async fn upload(&self, url: &str, file: Upload) -> WebhookOutcome {
        self.put(url, file).await.unwrap_or_else(|reason| Err(reason).into())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpListener;

    use super::*;

    fn message(url: String) -> WebhookMessage {
        let secret = "whsec_c24xNy1leGFtcGxlLXNlY3JldC0yNGJ5dGVzIQ==".into();
        WebhookMessage {
            url,
            id: "msg_01JF".to_owned(),
            secret,
            body: "{\"type\":\"task.succeeded\"}".to_owned(),
        }
    }

    /// A server that answers with these statuses, one after the other; returns its URL and the requests.
    async fn receiver(statuses: &'static [&'static str]) -> (String, Arc<Mutex<Vec<String>>>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let url = format!("http://{}/ended", listener.local_addr().expect("an address"));
        let requests = Arc::<Mutex<Vec<String>>>::default();
        let seen = Arc::clone(&requests);
        tokio::spawn(async move {
            for status in statuses {
                let (mut stream, _) = listener.accept().await.expect("a request");
                let mut request = Vec::new();
                while !request.ends_with(b"}") {
                    request.push(stream.read_u8().await.expect("the whole request"));
                }
                seen.lock().expect("nobody panics").push(String::from_utf8(request).expect("text"));
                let answer = format!("HTTP/1.1 {status}\r\ncontent-length: 0\r\nconnection: close\r\n\r\n");
                stream.write_all(answer.as_bytes()).await.expect("it is read");
            }
        });
        (url, requests)
    }

    #[tokio::test]
    async fn a_message_is_signed_so_that_its_receiver_can_check_it() {
        let (url, requests) = receiver(&["204 No Content"]).await;
        let message = message(url);
        assert_eq!(WebhookSender::anywhere().expect("a client").send(&message).await, Ok(204).into());
        let request = requests.lock().expect("nobody panics")[0].clone();
        let header = |name: &str| {
            let line = request.lines().find_map(|line| line.strip_prefix(&format!("{name}: ")));
            line.unwrap_or_else(|| panic!("{name} is missing in {request}")).to_owned()
        };
        let webhook = Webhook::new(message.secret.expose_secret()).expect("a good secret");
        let time = header("webhook-timestamp").parse().expect("a number");
        let expected = webhook.sign(&message.id, time, message.body.as_bytes()).expect("it can be signed");
        assert_eq!((header("webhook-id"), header("webhook-signature")), (message.id.clone(), expected));
        // The vector of the specification's own package.
        let body =
            "{\"type\":\"task.completed\",\"timestamp\":\"2026-12-20T08:20:00Z\",\"data\":{\"id\":\"7c0e\"}}";
        let signature = webhook.sign("msg_01JF", 1_797_757_200, body.as_bytes()).expect("it can be signed");
        assert_eq!(signature, "v1,Zu4klT6Pp8KtnNwdEm2aPgHqmvR0hHfhQLTLSOXBK1Q=");
    }

    #[tokio::test]
    async fn only_success_and_gone_are_final() {
        let statuses =
            &["410 Gone", "500 Error", "302 Found\r\nlocation: /there", "429 Slow\r\nretry-after: 60"];
        let (url, _) = receiver(statuses).await;
        let sender = WebhookSender::anywhere().expect("a client");
        let mut outcomes = Vec::new();
        for _ in statuses {
            outcomes.push(sender.send(&message(url.clone())).await);
        }
        let expected = [(410, None), (500, None), (302, None), (429, Some(60))]
            .map(|(status, retry_after_secs)| WebhookOutcome { answer: Ok(status), retry_after_secs });
        assert_eq!(outcomes, expected);
    }

    #[tokio::test]
    async fn private_addresses_are_refused_before_and_at_sending() {
        let sender = WebhookSender::new().expect("a client");
        for url in ["http://client.example/", "https://u@client.example/", "https://localhost:8443/ended"] {
            assert!(sender.check(url).is_err(), "{url}");
        }
        assert_eq!(sender.check("https://client.example/ended?x=1"), Ok(()));
        // What the client has named before the rules were changed. Only this test's own server is asked, if any.
        let (url, requests) = receiver(&["204 No Content"]).await;
        let sent = sender.send(&message(url.replace("http:", "https:"))).await;
        let reason = OutboundError::NotPublic([127, 0, 0, 1].into()).to_string();
        assert_eq!(sent, Err(reason).into());
        assert_eq!(sender.upload(&url.replace("http:", "https:"), Box::new(|| Ok(vec![1]))).await, sent);
        assert!(requests.lock().expect("nobody panics").is_empty());
    }
}
