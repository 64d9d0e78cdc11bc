//! The miners and the client of one network.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime};

use anyhow::Context as _;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep, sleep_until};

use super::objects::Objects;
use crate::connection::{Transport, request};
use crate::miner::{Miner, Reply};
use crate::network::Network;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct Game {
    address: SocketAddr,
    api_key: String,
    objects: Arc<Objects>,
    end: Instant,
    submitted: AtomicU64,
}

/// How a client's task ended.
#[derive(Debug)]
pub(super) struct TaskEnd {
    pub(super) succeeded: bool,
    pub(super) secs: u64,
}

impl Game {
    pub(super) fn new(network: &Network, objects: Arc<Objects>, end: Instant) -> Self {
        Self {
            address: network.address(),
            api_key: network.api_key.clone(),
            objects,
            end,
            submitted: 0.into(),
        }
    }

    pub(super) fn submitted(&self) -> u64 {
        self.submitted.load(Ordering::Relaxed)
    }

    /// Obeys every cooldown, and returns only if a request fails.
    pub(super) async fn mine(
        self: Arc<Self>,
        miner: Miner,
        number: u8,
        start: Instant,
    ) -> anyhow::Result<Infallible> {
        sleep_until(start).await;
        loop {
            let mut reply: Reply = self.send(&miner.pull_request()).await?;
            if let Some(task) = reply.task {
                let result = self.objects.result(&task.prompt, number)?;
                self.submitted.fetch_add(1, Ordering::Relaxed);
                reply = self.send(&miner.submission(&task, &result)).await?;
            }
            let cooldown_end = SystemTime::UNIX_EPOCH + Duration::from_secs(reply.cooldown_until);
            sleep(cooldown_end.duration_since(SystemTime::now()).unwrap_or_default() + POLL_INTERVAL).await;
        }
    }

    /// Adds one task per interval until the game ends. Returns the tasks that have ended by then.
    pub(super) async fn ask_for_objects(&self, interval: Duration) -> anyhow::Result<Vec<TaskEnd>> {
        let mut prompts = self.objects.prompts().into_iter().cycle();
        let mut next_task_at = Instant::now();
        let mut open = Vec::new();
        let mut ended = Vec::new();
        while Instant::now() < self.end {
            if Instant::now() >= next_task_at {
                open.push((self.add_task(&prompts.next().unwrap_or_default()).await?, next_task_at));
                next_task_at += interval;
            }
            for (id, added) in std::mem::take(&mut open) {
                match self.status(&id).await?["status"].as_str() {
                    Some("Success") => {
                        ended.push(TaskEnd { succeeded: true, secs: added.elapsed().as_secs() });
                    }
                    Some("Failure") => {
                        ended.push(TaskEnd { succeeded: false, secs: added.elapsed().as_secs() });
                    }
                    _ => open.push((id, added)),
                }
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(ended)
    }

    async fn add_task(&self, prompt: &str) -> anyhow::Result<String> {
        let headers = [("x-api-key", self.api_key.as_str()), ("content-type", "application/json")];
        let body = json!({ "prompt": prompt }).to_string();
        let added: Value = self.send(&request("POST", "/add_task", &headers, body.as_bytes())).await?;
        Ok(added["id"].as_str().with_context(|| format!("{added} has no id"))?.to_owned())
    }

    async fn status(&self, id: &str) -> anyhow::Result<Value> {
        let path = format!("/get_status?id={id}");
        self.send(&request("GET", &path, &[("x-api-key", &self.api_key)], b"")).await
    }

    /// Connects for each request, because the server closes connections that are idle for a cooldown.
    async fn send<T: DeserializeOwned>(&self, request: &[u8]) -> anyhow::Result<T> {
        let mut connection = Transport::Plain.connect(self.address).await?;
        Ok(serde_json::from_slice(connection.exchange(request).await?.body)?)
    }
}
