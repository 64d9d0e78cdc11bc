//! Sends a miner's alerts to its owner.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;
use sn17_core::alerts::Alert;
use sn17_core::{Hotkey, ss58};
use sn17_program::terminal::printable;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use super::chat::{self, NoWebhook, Webhook};
use super::link::now_secs;
use super::troubles::Trouble;

/// A trouble that lasts is told again after this time.
const AGAIN_AFTER: Duration = Duration::from_secs(3600);
/// Pauses before the next tries of a message.
const PAUSES: [Duration; 3] = [Duration::from_secs(1), Duration::from_secs(10), Duration::from_secs(30)];
/// Pause before each further one.
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// Pause before each further one if all of them may be showing in the chat.
const PAUSE_IN_DOUBT: Duration = Duration::from_secs(900);
/// A message says its age from this one on.
const LATE_AFTER: Duration = Duration::from_secs(120);
/// Maximum number of alerts that come while a message is sent; further ones are lost.
const WAITING_MAX: usize = 1024;
/// Maximum number of characters that are logged of an alert: a validator's reason may have any length.
const LOGGED_CHARS_MAX: usize = 1_000;

/// Takes alerts without keeping the miner waiting.
#[derive(Clone, Debug)]
pub(super) struct Notifier(mpsc::Sender<(Option<Hotkey>, Trouble)>);

impl Notifier {
    /// Logs a miner's alerts and sends them, until the last notifier is dropped and all have arrived.
    pub(super) fn start(miner: Hotkey, webhook: Option<Webhook>) -> (Self, JoinHandle<()>) {
        let (sender, alerts) = mpsc::channel(WAITING_MAX);
        let webhook = webhook.map(Arc::new);
        let post = move |message: Value| {
            let webhook = webhook.clone();
            async move {
                let Some(webhook) = webhook else { return Ok(()) };
                webhook.post(&message).await
            }
        };
        (Self(sender), tokio::spawn(deliver(miner, alerts, post)))
    }

    /// `validator` is none for what the chain says.
    pub(super) fn tell(&self, validator: Option<Hotkey>, trouble: Trouble) {
        if self.0.try_send((validator, trouble)).is_err() {
            tracing::warn!("an alert is lost: {WAITING_MAX} others wait to be sent");
        }
    }
}

async fn deliver<F: Future<Output = anyhow::Result<()>>>(
    miner: Hotkey,
    mut alerts: mpsc::Receiver<(Option<Hotkey>, Trouble)>,
    post: impl Fn(Value) -> F,
) {
    let mut outbox = Outbox::default();
    loop {
        let next = outbox.next();
        let due = async {
            let (topic, due) = next?;
            tokio::time::sleep_until(due).await;
            Some(topic)
        };
        tokio::select! {
            biased;
            Some((validator, trouble)) = alerts.recv() => outbox.add(validator, &trouble),
            Some(topic) = due => {
                let posted = post(outbox.waiting[&topic].message(miner, topic.0)).await;
                outbox.note(topic, posted);
            }
            else => return,
        }
    }
}

/// The kind of a trouble, and its validator unless all share it.
type Topic = (&'static str, Option<Hotkey>);

/// The alerts that have not arrived, one for each topic, and when the others did.
#[derive(Debug, Default)]
struct Outbox {
    waiting: BTreeMap<Topic, Waiting>,
    arrived: HashMap<Topic, Instant>,
}

#[derive(Debug)]
struct Waiting {
    validator: Option<Hotkey>,
    words: String,
    noticed: Instant,
    failures: usize,
    due: Instant,
}

impl Outbox {
    fn add(&mut self, validator: Option<Hotkey>, trouble: &Trouble) {
        // All validators share the generator and the registration.
        let is_shared = matches!(trouble, Trouble::Alert(Alert::GeneratorAway { .. } | Alert::Unregistered));
        let topic = (trouble.kind(), validator.filter(|_| !is_shared));
        if self.arrived.get(&topic).is_some_and(|at| at.elapsed() < AGAIN_AFTER) {
            return;
        }
        let words: String = printable(&trouble.words()).chars().take(LOGGED_CHARS_MAX).collect();
        let now = Instant::now();
        let waiting = self.waiting.entry(topic).or_insert_with(|| {
            tracing::error!(validator = validator.as_ref().map(ss58::encode), "{words}");
            Waiting { validator, words: String::new(), noticed: now, failures: 0, due: now }
        });
        (waiting.validator, waiting.words, waiting.noticed) = (validator, words, now);
    }

    /// What is to be sent next, and when.
    fn next(&self) -> Option<(Topic, Instant)> {
        self.waiting.iter().map(|(topic, waiting)| (*topic, waiting.due)).min_by_key(|(_, due)| *due)
    }

    /// Only an alert that has arrived begins the hour in which its topic is not told again.
    fn note(&mut self, topic: Topic, posted: anyhow::Result<()>) {
        let Some(mut waiting) = self.waiting.remove(&topic) else { return };
        let Err(error) = posted else {
            if waiting.failures > PAUSES.len() {
                tracing::info!(kind = topic.0, "the alert has been sent");
            }
            self.arrived.insert(topic, Instant::now());
            return;
        };
        let longest = if error.is::<NoWebhook>() { PAUSE_IN_DOUBT } else { PAUSE_MAX };
        let pause = PAUSES.get(waiting.failures).copied().unwrap_or(longest);
        if waiting.failures >= PAUSES.len() {
            let error = format!("{error:#}");
            tracing::error!(
                "an alert could not be sent, trying again in {} s: {}",
                pause.as_secs(),
                printable(&error)
            );
        }
        (waiting.failures, waiting.due) = (waiting.failures + 1, Instant::now() + pause);
        self.waiting.insert(topic, waiting);
    }
}

impl Waiting {
    fn message(&self, miner: Hotkey, kind: &str) -> Value {
        let (miner, validator) = (ss58::encode(&miner), self.validator.as_ref().map(ss58::encode));
        let at = validator.as_ref().map(|validator| format!(" at validator {validator:.8}…"));
        let age = self.noticed.elapsed();
        let when = (age >= LATE_AFTER).then(|| format!(", {} minutes ago", age.as_secs() / 60));
        let words = format!(
            "Miner {miner:.8}…{}{}: {}",
            at.unwrap_or_default(),
            when.unwrap_or_default(),
            self.words
        );
        let mut message = chat::message(kind, &words, now_secs().saturating_sub(age.as_secs()));
        (message["hotkey"], message["validator"]) = (miner.into(), validator.into());
        message
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;
    use std::sync::atomic::{AtomicBool, Ordering};

    use super::*;
    use sn17_test_support::mock_server::{Mock, answer};

    fn refusals() -> Trouble {
        Alert::Refusals { reason: String::new() }.into()
    }

    /// Tells troubles at these seconds and of these validators to a chat that takes what `takes` allows. Returns what has
    /// arrived at which second.
    async fn arrived(
        troubles: Vec<(u64, u8, Trouble)>,
        takes: impl Fn(u64, &Value) -> bool,
    ) -> Vec<(u64, Value)> {
        let (started, arrived) = (Instant::now(), Mutex::new(Vec::new()));
        let (sender, alerts) = mpsc::channel(WAITING_MAX);
        tokio::spawn(async move {
            for (secs, validator, trouble) in troubles {
                tokio::time::sleep_until(started + Duration::from_secs(secs)).await;
                Notifier(sender.clone()).tell(Some(Hotkey([validator; 32])), trouble);
            }
        });
        let post = async |message: Value| {
            anyhow::ensure!(takes(started.elapsed().as_secs(), &message), "it is down");
            arrived.lock().unwrap().push((started.elapsed().as_secs(), message));
            Ok(())
        };
        deliver(Hotkey([9; 32]), alerts, post).await;
        arrived.into_inner().unwrap()
    }

    fn seconds(arrived: &[(u64, Value)]) -> Vec<u64> {
        arrived.iter().map(|(secs, _)| *secs).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn a_trouble_is_told_once_an_hour() {
        let unregistered = || Alert::Unregistered.into();
        let troubles = vec![
            (0, 1, refusals()),
            (1, 2, refusals()),
            (2, 1, unregistered()),
            (3, 2, unregistered()),
            (3599, 1, refusals()),
            (3600, 1, refusals()),
        ];
        assert_eq!(seconds(&arrived(troubles, |_, _| true).await), [0, 1, 2, 3600]);
    }

    #[tokio::test(start_paused = true)]
    async fn the_hour_begins_when_the_alert_has_arrived() {
        let troubles = [0, 50, 600, 3700, 4001].map(|secs| (secs, 1, refusals())).into();
        let arrived = arrived(troubles, |secs, _| secs > 400).await;
        assert_eq!(seconds(&arrived), [401, 4001]);
        assert!(arrived[0].1["text"].as_str().unwrap().contains(", 5 minutes ago: "), "{arrived:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn an_alert_that_is_refused_holds_up_no_other() {
        let troubles = vec![(0, 1, refusals()), (5, 1, Trouble::ValidatorAway(String::new()))];
        let arrived = arrived(troubles, |secs, message| secs > 100 || message["kind"] != "refusals").await;
        assert_eq!(
            (seconds(&arrived), arrived[0].1["kind"].as_str()),
            (vec![5, 101], Some("validator_away"))
        );
    }

    #[tokio::test]
    async fn an_alert_reaches_a_chat_that_fails_at_first() {
        let is_up = AtomicBool::new(false);
        let chat = Mock::start(move |_| {
            answer(if is_up.swap(true, Ordering::Relaxed) { 204 } else { 503 }, "", b"")
        })
        .await;
        let (notifier, sending) = Notifier::start(Hotkey([1; 32]), Some(Webhook::new(&chat.url()).unwrap()));
        notifier.tell(Some(Hotkey([2; 32])), refusals());
        drop(notifier);
        sending.await.unwrap();
        let asked = chat.asked();
        let message: Value = serde_json::from_slice(&asked[1].body).unwrap();
        assert_eq!((asked.len(), message["kind"].as_str()), (2, Some("refusals")));
        assert_eq!(message["validator"], ss58::encode(&Hotkey([2; 32])));
    }
}
