//! Keeps ECS from stopping a worker that holds a message, through the agent's endpoint for task scale-in protection.
//!
//! No job waits for the endpoint. Without protection, a worker that is stopped still finishes or returns its messages.

mod schedule;

use std::convert::Infallible;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use serde_json::{Value, json};
use tokio::sync::watch;

use schedule::{EXPIRES_IN_MINUTES, Schedule};

/// ECS sets this variable in every container.
const AGENT_URI: &str = "ECS_AGENT_URI";
const STATE_PATH: &str = "task-protection/v1/state";
/// The agent gives up its own call to ECS a little earlier.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// The time between two evaluations of the schedule while no message comes or goes.
const TICK: Duration = Duration::from_millis(500);

/// The scale-in protection of the ECS task that runs this program.
#[derive(Debug)]
pub struct TaskProtection {
    client: reqwest::Client,
    url: String,
}

impl TaskProtection {
    /// Returns `None` outside ECS.
    pub(crate) fn from_env() -> Option<Self> {
        let agent_uri = std::env::var(AGENT_URI).ok().filter(|uri| !uri.is_empty())?;
        let protection = Self::new(&agent_uri);
        protection.inspect_err(|error| tracing::warn!(%error, "task scale-in protection is off")).ok()
    }

    /// Uses the agent at `agent_uri`.
    ///
    /// # Errors
    /// If the HTTP client cannot be created.
    pub fn new(agent_uri: &str) -> reqwest::Result<Self> {
        let client = sn17_outbound::client_builder().no_proxy().timeout(REQUEST_TIMEOUT).build()?;
        Ok(Self { client, url: format!("{}/{STATE_PATH}", agent_uri.trim_end_matches('/')) })
    }

    /// Protects the task while the number of `held` messages is above zero. The protection expires by itself after the
    /// future is dropped.
    pub(crate) async fn follow(&self, held: &watch::Sender<usize>) -> Infallible {
        let mut held = held.subscribe();
        let mut schedule = Schedule::default();
        let mut is_failing = false;
        loop {
            let is_busy = *held.borrow_and_update() > 0;
            if let Some(is_protected) = schedule.next_request(is_busy, Instant::now()) {
                let result = self.set(is_protected).await;
                schedule.record(is_protected, result.is_ok(), Instant::now());
                if let Some(error) = result.as_ref().err().filter(|_| !is_failing) {
                    tracing::warn!(
                        error = format!("{error:#}"),
                        "cannot change the task's scale-in protection; work continues (docs/runbooks/aws.md#no-worker)"
                    );
                }
                is_failing = result.is_err();
            }
            // The sender is borrowed, so the channel stays open.
            let _ = tokio::time::timeout(TICK, held.changed()).await;
        }
    }

    async fn set(&self, is_protected: bool) -> anyhow::Result<()> {
        let mut request = json!({ "ProtectionEnabled": is_protected });
        if is_protected {
            request["ExpiresInMinutes"] = json!(EXPIRES_IN_MINUTES);
        }
        let response = self.client.put(&self.url).json(&request).send().await?;
        let status = response.status();
        let body: Value = response
            .json()
            .await
            .with_context(|| format!("the ECS agent responded {status} without JSON"))?;
        // A `failure`, such as DEPLOYMENT_BLOCKED, comes with status 200.
        anyhow::ensure!(
            status.is_success() && body["protection"]["ProtectionEnabled"] == is_protected,
            "the ECS agent responded {status}: {body}"
        );
        Ok(())
    }
}
