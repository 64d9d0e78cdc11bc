//! The connection to the collector that a network follows.

use std::time::Duration;

use anyhow::Context as _;
use reqwest::{Client, Url};
use sn17_app::App;
use sn17_app::ports::PortResult;
use sn17_wire::prompts::GetPrompts;

use crate::prompt_set::collector::fetch_batch;

/// Leaves the sweeper function enough of its 120 s to write the batch.
const FETCH_TIMEOUT: Duration = Duration::from_secs(45);

#[derive(Debug)]
pub struct FollowedCollector {
    base_url: String,
    client: Client,
}

impl FollowedCollector {
    pub fn new(url: &str) -> anyhow::Result<Self> {
        let parsed = Url::parse(url).context("the collector's URL is invalid")?;
        let host = parsed.host_str().context("the collector's URL has no host")?;
        // This client does not let a public collector redirect into the operator's private network.
        let builder = sn17_outbound::client_builder().timeout(FETCH_TIMEOUT);
        let client = sn17_outbound::client_of(host, builder)?;
        Ok(Self { base_url: url.trim_end_matches('/').to_owned(), client })
    }

    /// Runs [`App::follow_collector`]. `request` is awaited only if a fetch is due.
    pub async fn follow(
        &self,
        app: &App,
        request: impl Future<Output = anyhow::Result<GetPrompts>> + Send,
    ) -> PortResult<()> {
        let fetch = async move {
            let request = request.await.map_err(|error| format!("{error:#}"))?;
            fetch_batch(&self.client, &self.base_url, &request).await.map_err(|error| format!("{error:#}"))
        };
        Box::pin(app.follow_collector(&self.base_url, fetch)).await
    }
}
