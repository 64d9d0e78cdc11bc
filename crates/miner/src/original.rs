//! Sends a generator's own mesh after its splat.

use std::time::Duration;

use anyhow::{Context as _, anyhow};
use reqwest::header::{CONTENT_LENGTH, IF_NONE_MATCH};
use reqwest::{Client, RequestBuilder, Url};
use sn17_generator::Permanent;
use sn17_wire::originals::{Next, TICKET_HEADER};
use tokio::sync::mpsc;

use crate::events::Event;
use crate::link::{Link, words_of};

/// Meshes that wait in memory while another is sent.
pub(crate) const WAITING_MAX: usize = 8;
/// The time for one, so that the others' tickets do not expire.
const WITHIN: Duration = Duration::from_secs(180);
const FAILURES_MAX: u32 = 4;
const PAUSE_FIRST: Duration = Duration::from_millis(300);
const PAUSE_MAX: Duration = Duration::from_secs(5);
const ANSWER_BYTES_MAX: usize = 64 << 10;

pub(crate) struct Original {
    pub(crate) task: String,
    pub(crate) ticket: String,
    pub(crate) glb: Vec<u8>,
}

/// Runs beside the miner's loop, so that no generator waits for a verdict or an upload.
pub(crate) async fn hand_in_all(
    link: &Link,
    mut waiting: mpsc::Receiver<Original>,
    report: &impl Fn(Event<'_>),
) {
    while let Some(Original { task, ticket, glb }) = waiting.recv().await {
        hand_in(link, &task, &ticket, &glb, report).await;
    }
}

/// A failure is only reported: the client gets the network's mesh then.
async fn hand_in(link: &Link, task: &str, ticket: &str, glb: &[u8], report: &impl Fn(Event<'_>)) {
    let url = format!("{}/originals/{task}", link.base);
    let steps = async {
        let (mut pause, mut failures) = (PAUSE_FIRST, 0);
        loop {
            match step(link, &url, ticket, glb).await {
                Ok(true) => return Ok(()),
                Ok(false) => {}
                Err(error) if error.is::<Permanent>() || failures == FAILURES_MAX => return Err(error),
                Err(_) => failures += 1,
            }
            tokio::time::sleep(pause).await;
            pause = (pause * 5 / 4).min(PAUSE_MAX);
        }
    };
    let late = |_| Err(anyhow!("it has not been sent and checked within {} s", WITHIN.as_secs()));
    match tokio::time::timeout(WITHIN, steps).await.unwrap_or_else(late) {
        Ok(()) => {
            tracing::info!(task.id = task, bytes = glb.len(), "the client gets the generator's own mesh");
        }
        Err(error) => report(Event::Failed(format!("the generator's own mesh: {error:#}"))),
    }
}

/// Does what the network says is next. Returns whether nothing is.
async fn step(link: &Link, url: &str, ticket: &str, glb: &[u8]) -> anyhow::Result<bool> {
    let next = send(link.client.post(url).header(TICKET_HEADER, ticket).header(CONTENT_LENGTH, 0)).await?;
    let upload = match serde_json::from_slice(&next)? {
        Next::Upload { url: None } => link.client.put(url).header(TICKET_HEADER, ticket),
        Next::Upload { url: Some(presigned) } => {
            let presigned = Url::parse(&presigned)?;
            if presigned.host_str() == Some(&link.axon.ip) {
                link.client.put(presigned)
            } else {
                sn17_outbound::client_of_public(&presigned, Client::builder())?.put(presigned)
            }
        }
        Next::Done => return Ok(true),
        Next::Wait | _ => return Ok(false),
    };
    send(upload.header(IF_NONE_MATCH, "*").body(glb.to_vec())).await.map(|_| false)
}

async fn send(request: RequestBuilder) -> anyhow::Result<Vec<u8>> {
    let mut response = request.send().await.map_err(reqwest::Error::without_url)?;
    let status = response.status();
    let body = sn17_outbound::read_within(&mut response, ANSWER_BYTES_MAX)
        .await?
        .context("the answer is too long")?;
    if status.is_success() {
        return Ok(body);
    }
    let answer: serde_json::Value = serde_json::from_slice(&body).unwrap_or_default();
    let message = answer["message"]
        .as_str()
        .map_or_else(|| format!("status {status} with {}", words_of(&body)), str::to_owned);
    Err(if status.is_client_error() && status != 429 { Permanent(message).into() } else { anyhow!(message) })
}

#[cfg(test)]
mod tests;
