//! Fetches a batch from a prompt collector.

use anyhow::Context as _;
use reqwest::{Client, Response, StatusCode};
use serde::Deserialize;
use sn17_outbound::address;
use sn17_wire::prompts::GetPrompts;

/// Maximum size of a batch: 100,000 prompts of 384 characters, and more than half as much again.
const BATCH_BYTES_MAX: usize = 64 << 20;
/// Maximum number of quotation marks in a batch: two million strings. Tiny strings need many times their size in memory.
const QUOTES_MAX: usize = 4_000_000;
/// Maximum size of the answer that explains a refusal.
const MESSAGE_BYTES_MAX: usize = 4 << 10;

#[derive(Deserialize)]
struct Batch {
    prompts: Vec<String>,
}

#[derive(Deserialize)]
struct Explanation {
    message: String,
}

/// `client` must follow redirects, because a collector serves large batches from its store.
pub async fn fetch_batch(
    client: &Client,
    base_url: &str,
    request: &GetPrompts,
) -> anyhow::Result<Vec<String>> {
    let url = format!("{base_url}/get");
    let response = client
        .post(&url)
        .json(request)
        .send()
        .await
        .map_err(address::shown_by)
        .context("the collector cannot be reached")?;
    if response.status() == StatusCode::FORBIDDEN {
        return Err(refusal(response).await).context(
                "the collector gives prompts to hotkeys that are registered with a stake of at least 1, and to its own",
            );
    }
    if response.status() != StatusCode::OK {
        return Err(refusal(response).await);
    }
    let body = read(response, BATCH_BYTES_MAX).await?;
    anyhow::ensure!(
        body.iter().filter(|&&byte| byte == b'"').count() <= QUOTES_MAX,
        "the collector's batch has too many prompts"
    );
    let batch: Batch = serde_json::from_slice(&body).context("the collector's batch cannot be read")?;
    Ok(batch.prompts)
}

/// An error with the collector's own message, if that can be read.
pub async fn refusal(response: Response) -> anyhow::Error {
    let status = response.status();
    let body = read(response, MESSAGE_BYTES_MAX).await.unwrap_or_default();
    match serde_json::from_slice::<Explanation>(&body) {
        Ok(Explanation { message }) => anyhow::anyhow!("the collector responded with {status}: {message}"),
        Err(_) => anyhow::anyhow!("unexpected status {status} from the collector; check its URL"),
    }
}

async fn read(mut response: Response, bytes_max: usize) -> anyhow::Result<Vec<u8>> {
    let body = sn17_outbound::read_within(&mut response, bytes_max)
        .await
        .context("the collector's response was interrupted")?;
    body.with_context(|| format!("the response has more than {bytes_max} bytes"))
}
