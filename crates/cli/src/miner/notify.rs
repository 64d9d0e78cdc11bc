//! Sends a miner's alerts to its owner.

use std::collections::HashMap;
use std::time::Duration;

use anyhow::Context as _;
use reqwest::{Client, Url};
use serde_json::{Value, json};
use sn17_core::Hotkey;
use sn17_core::alerts::Alert;
use sn17_wire::ss58;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use super::link::now_secs;
use super::proxy::{self, Proxy};
use crate::terminal::printable;

/// A trouble that lasts is told again after this time.
const AGAIN_AFTER: Duration = Duration::from_secs(3600);
const ANSWERED_WITHIN: Duration = Duration::from_secs(10);
/// Pauses before the further tries of a message.
const PAUSES: [Duration; 3] = [Duration::from_secs(1), Duration::from_secs(10), Duration::from_secs(60)];
/// Maximum number of alerts that wait to be sent; further ones are lost.
const WAITING_MAX: usize = 256;
/// Discord takes 2,000 characters, and a validator's reason may have any length.
const WORDS_CHARS_MAX: usize = 1_000;

#[derive(Debug)]
pub(super) struct Webhook {
    /// A secret: whoever knows it can write into the chat.
    url: Url,
    client: Client,
}

impl Webhook {
    pub(super) fn new(url: &str) -> anyhow::Result<Self> {
        let url = Url::parse(url).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
        let url = url.context("--notify takes a URL that begins with https:// or http://")?;
        let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
        let builder = proxy::client_for(host, Proxy::of(url.as_str()).as_ref()).timeout(ANSWERED_WITHIN);
        Ok(Self { client: sn17_outbound::client_of(host, builder)?, url })
    }

    /// Sends a message that only shows that messages arrive.
    pub(super) async fn test(&self) -> anyhow::Result<String> {
        self.post(&message("test", "sn17 miner: alerts arrive here.")).await?;
        Ok("a test message was accepted".to_owned())
    }

    async fn post(&self, message: &Value) -> anyhow::Result<()> {
        let sent = self.client.post(self.url.clone()).json(message).send().await;
        let answer =
            sent.map_err(reqwest::Error::without_url).context("the URL of --notify cannot be reached")?;
        anyhow::ensure!(answer.status().is_success(), "the URL of --notify answers with {}", answer.status());
        Ok(())
    }

    async fn deliver(&self, message: &Value) {
        let mut pauses = PAUSES.into_iter();
        while let Err(error) = self.post(message).await {
            let Some(pause) = pauses.next() else {
                return tracing::error!("an alert could not be sent: {error:#}");
            };
            tokio::time::sleep(pause).await;
        }
    }
}

/// Slack, Mattermost and Telegram show `text`, Discord shows `content`.
fn message(kind: &str, words: &str) -> Value {
    // A validator's words must not call everybody in a chat, or become a link with another text.
    let words = words.replace('<', "‹").replace('@', "@\u{200b}");
    json!({ "kind": kind, "time": now_secs(), "text": words, "content": words })
}

/// Takes alerts without keeping the miner waiting.
#[derive(Clone, Debug)]
pub(super) struct Notifier(mpsc::Sender<(Option<Hotkey>, Alert)>);

impl Notifier {
    /// Logs a miner's alerts and sends them, until the last notifier is dropped.
    pub(super) fn start(miner: Hotkey, webhook: Option<Webhook>) -> (Self, JoinHandle<()>) {
        let (sender, mut alerts) = mpsc::channel::<(Option<Hotkey>, Alert)>(WAITING_MAX);
        let sending = tokio::spawn(async move {
            let mut told = Told::default();
            while let Some((validator, alert)) = alerts.recv().await {
                if !told.is_news(validator, &alert, Instant::now()) {
                    continue;
                }
                let [miner, validator] = [Some(miner), validator].map(|hotkey| Some(ss58::encode(&hotkey?)));
                let words: String = printable(&alert.words()).chars().take(WORDS_CHARS_MAX).collect();
                tracing::error!(validator, "{words}");
                let Some(webhook) = &webhook else { continue };
                let at = validator.as_ref().map(|validator| format!(" at validator {validator:.8}…"));
                let who =
                    format!("Miner {:.8}…{}", miner.as_deref().unwrap_or_default(), at.unwrap_or_default());
                let mut message = message(alert.kind(), &format!("{who}: {words}"));
                (message["hotkey"], message["validator"]) = (miner.into(), validator.into());
                webhook.deliver(&message).await;
            }
        });
        (Self(sender), sending)
    }

    /// `validator` is none for what the chain says.
    pub(super) fn tell(&self, validator: Option<Hotkey>, alert: Alert) {
        if self.0.try_send((validator, alert)).is_err() {
            tracing::warn!("an alert is lost: {WAITING_MAX} others wait to be sent");
        }
    }
}

/// When each trouble was told last.
#[derive(Debug, Default)]
struct Told(HashMap<(&'static str, Option<Hotkey>), Instant>);

impl Told {
    fn is_news(&mut self, validator: Option<Hotkey>, alert: &Alert, now: Instant) -> bool {
        // All validators share the generator and the registration.
        let is_shared = matches!(alert, Alert::GeneratorAway { .. } | Alert::Unregistered);
        let trouble = (alert.kind(), validator.filter(|_| !is_shared));
        let is_news = self.0.get(&trouble).is_none_or(|last| now.duration_since(*last) >= AGAIN_AFTER);
        if is_news {
            self.0.insert(trouble, now);
        }
        is_news
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use super::*;
    use crate::mock::{Mock, answer, nowhere};

    #[test]
    fn a_trouble_is_told_once_an_hour() {
        let (mut told, now) = (Told::default(), Instant::now());
        let [one, other] = [1, 2].map(|byte| Some(Hotkey([byte; 32])));
        let refusals = Alert::Refusals { reason: String::new() };
        assert!(told.is_news(one, &refusals, now) && told.is_news(other, &refusals, now));
        assert!(
            told.is_news(one, &Alert::Unregistered, now) && !told.is_news(other, &Alert::Unregistered, now)
        );
        assert!(!told.is_news(one, &refusals, now + AGAIN_AFTER - Duration::from_secs(1)));
        assert!(told.is_news(one, &refusals, now + AGAIN_AFTER));
    }

    #[tokio::test]
    async fn an_alert_reaches_a_chat_that_fails_at_first_and_stays_text() {
        let is_up = AtomicBool::new(false);
        let chat = Mock::start(move |_| {
            answer(if is_up.swap(true, Ordering::Relaxed) { 204 } else { 503 }, "", b"")
        })
        .await;
        let (notifier, sending) = Notifier::start(Hotkey([1; 32]), Some(Webhook::new(&chat.url()).unwrap()));
        let reason = format!("<!channel> @everyone\n{}", "x".repeat(5_000));
        notifier.tell(Some(Hotkey([2; 32])), Alert::Refusals { reason });
        drop(notifier);
        sending.await.unwrap();
        let asked = chat.asked();
        let message: Value = serde_json::from_slice(&asked[1].body).unwrap();
        let text = message["content"].as_str().unwrap();
        assert_eq!((asked.len(), &message["kind"]), (2, &json!("refusals")));
        assert_eq!(message["validator"], ss58::encode(&Hotkey([2; 32])));
        assert!(!text.contains("<!") && !text.contains("@everyone") && text.len() < 2_000, "{text}");
    }

    #[tokio::test]
    async fn no_error_shows_the_url() {
        let away = Webhook::new(&format!("http://{}/secret", nowhere().await)).unwrap();
        for error in [away.test().await.unwrap_err(), Webhook::new("chat.example/secret").unwrap_err()] {
            assert!(
                error.to_string().contains("--notify") && !format!("{error:#}").contains("secret"),
                "{error:#}"
            );
        }
    }
}
