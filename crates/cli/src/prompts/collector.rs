//! A client for prompt collectors: it hands prompts in and fetches them.

use std::time::Duration;

use anyhow::{Context as _, anyhow};
use reqwest::{Client, Response, StatusCode, redirect};
use secrecy::{ExposeSecret as _, SecretString};
use sn17_core::prompts::collector::Receipt;
use sn17_lists::prompt_set::collector::{fetch_batch, refusal};
use sn17_llm::without_key;
use sn17_outbound::address;
use sn17_program::host;
use sn17_wire::prompts::{GetPrompts, SubmitPrompts};
use sn17_wire::sr25519::Keypair;

/// Maximum number of prompts in one request, the same as the original's generator sends.
const SUBMITTED_AT_ONCE: usize = 1_000;
/// Maximum number of attempts to hand prompts in. This, the timeout and the pause between attempts are the original
/// generator's.
const TRIES: u32 = 5;
const ANSWERED_WITHIN: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_secs(1);
/// Maximum pause between two attempts, even if a full collector asks for a longer one.
const PAUSE_MAX: Duration = Duration::from_secs(300);
/// Timeout for fetching a whole batch.
const FETCHED_WITHIN: Duration = Duration::from_secs(300);
/// A collector by its URL.
#[derive(Debug)]
pub(super) struct Collector {
    base: String,
}

impl Collector {
    pub(super) fn new(url: &str) -> Self {
        Self { base: sn17_program::network_url::network_url(url) }
    }

    /// Hands prompts in, a thousand at a time; returns how many were taken, refused, repeated and ignored.
    pub(super) async fn submit(&self, key: &SecretString, prompts: &[String]) -> anyhow::Result<Receipt> {
        sn17_outbound::check_secrecy(&self.base)?;
        // The client follows no redirects, so that the key goes to this URL only.
        let client = sn17_program::proxy::client_for_url(&self.base)
            .redirect(redirect::Policy::none())
            .timeout(ANSWERED_WITHIN)
            .build()?;
        let mut sum = Receipt::default();
        for some in prompts.chunks(SUBMITTED_AT_ONCE) {
            let Receipt { taken, refused, repeated, ignored } =
                self.submit_some(&client, key, some).await.with_context(|| {
                    format!(
                        "submitted {} of {} prompts to {}",
                        sum.taken,
                        prompts.len(),
                        address::shown(&self.base)
                    )
                })?;
            sum.taken += taken;
            sum.refused += refused;
            sum.repeated += repeated;
            sum.ignored += ignored;
        }
        Ok(sum)
    }

    async fn submit_some(
        &self,
        client: &Client,
        key: &SecretString,
        prompts: &[String],
    ) -> anyhow::Result<Receipt> {
        let body = SubmitPrompts { prompts: prompts.to_vec() };
        let refusal = async |response| anyhow!(without_key(&refusal(response).await.to_string(), key));
        let mut tries = 0;
        loop {
            tries += 1;
            let request =
                client.post(format!("{}/submit", self.base)).header("x-api-key", key.expose_secret());
            let (pause, error) = match request.json(&body).send().await.map_err(address::shown_by) {
                Ok(response) if response.status() == StatusCode::OK => {
                    // The parser's own error would quote the response.
                    return response.json().await.ok().context("the collector's receipt cannot be read");
                }
                Ok(response) if response.status() == StatusCode::FORBIDDEN => {
                    return Err(refusal(response).await).context(
                        "the collector rejected this key; `sn17 keys add --owner prompts` creates a key there",
                    );
                }
                Ok(response) if is_busy(response.status()) => (pause(&response), refusal(response).await),
                Ok(response) => return Err(refusal(response).await),
                Err(error) => (PAUSE, anyhow::Error::new(error).context("the collector cannot be reached")),
            };
            if tries == TRIES {
                return Err(error);
            }
            tracing::warn!("submitting the prompts again in {} s: {error:#}", pause.as_secs());
            tokio::time::sleep(pause).await;
        }
    }

    /// Fetches the current batch by a signed request.
    pub(super) async fn fetch(&self, keypair: &Keypair) -> anyhow::Result<Vec<String>> {
        let nonce = host::SystemClock::default().now().0 * 1_000_000;
        let request = GetPrompts::sign(keypair, nonce, host::random_secret());
        // The client follows redirects: for a large batch, the collector redirects to its store.
        let client = sn17_program::proxy::client_for_url(&self.base)
            .redirect(redirect::Policy::default())
            .timeout(FETCHED_WITHIN)
            .build()?;
        fetch_batch(&client, &self.base, &request).await
    }
}

fn is_busy(status: StatusCode) -> bool {
    status == StatusCode::TOO_MANY_REQUESTS || status.is_server_error()
}

/// The pause that a busy collector asks for, but at least [`PAUSE`] and at most [`PAUSE_MAX`].
fn pause(response: &Response) -> Duration {
    sn17_outbound::retry_after(response).clamp(PAUSE, PAUSE_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn client() -> Client {
        sn17_outbound::client_builder().no_proxy().build().unwrap()
    }
    use sn17_test_support::mock_server::{Mock, answer, busy_for_a_moment};

    #[tokio::test]
    async fn a_busy_collector_is_asked_again_at_the_date_that_it_names() {
        let receipt = serde_json::to_vec(&Receipt::default()).unwrap();
        let server = Mock::start(busy_for_a_moment(answer(200, "", &receipt))).await;
        let collector = Collector { base: server.url() };
        collector.submit_some(&client(), &"key".into(), &["a lamp".to_owned()]).await.unwrap();
        assert_eq!(server.asked().len(), 2);
    }

    #[tokio::test]
    async fn a_response_that_repeats_the_key_is_not_quoted() {
        for status in [200, 400, 403] {
            let body = br#"{"message": "bad key hunter2", "taken": "hunter2"}"#;
            let server = Mock::start(move |_| answer(status, "", body)).await;
            let collector = Collector { base: server.url() };
            let error = collector.submit_some(&client(), &"hunter2".into(), &[]).await.unwrap_err();
            assert!(!format!("{error:?}").contains("hunter2"), "{error:?}");
        }
    }
}
