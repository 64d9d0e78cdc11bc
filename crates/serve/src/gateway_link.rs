//! Requests to a gateway: another one of this cluster, or one whose tasks our miners work on.

use std::time::Duration;

use anyhow::Context as _;
use reqwest::{Client, RequestBuilder, StatusCode, Url};
use secrecy::{ExposeSecret as _, SecretString};
use sn17_app::{BorrowedResult, GatewayName};
use sn17_core::gateways::Gateway;
use sn17_core::{TaskId, ss58};
use sn17_outbound::address;
use sn17_wire::validators::{GetTasks, Proof, TasksReply};

/// Timeout of a request, the same as the original validator's.
const ANSWERED_WITHIN: Duration = Duration::from_secs(30);
const CONNECTED_WITHIN: Duration = Duration::from_secs(5);
/// Timeout for asking a gateway how it is.
const LOAD_WITHIN: Duration = Duration::from_secs(3);
/// Maximum size of an answer with tasks: eight pictures of 2 MiB in base64, and some more.
const TASKS_BYTES_MAX: usize = 32 << 20;
/// Maximum size of the list of gateways.
const LOAD_BYTES_MAX: usize = 256 << 10;

/// A gateway, by its URL.
#[derive(Clone, Debug)]
pub(super) struct GatewayLink {
    /// As it is logged and stored: without secrets, and without a slash at its end.
    pub(super) url: String,
    /// As the user has given it, for requests.
    base: SecretString,
    pub(super) name: GatewayName,
    client: Client,
}

/// What a gateway says to a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Returned {
    /// It has it.
    Accepted,
    /// It does not want it, and would say the same again.
    Refused(StatusCode),
    /// It may accept it later, and has asked to be left alone for so long.
    Busy(StatusCode, Duration),
}

impl GatewayLink {
    /// A gateway that the user has named.
    pub(super) fn named(url: &Url) -> anyhow::Result<Self> {
        let host = url.host_str().context("the URL names no host")?;
        let client = sn17_outbound::client_of(host, builder())?;
        Self::new(url, client)
    }

    /// A gateway that another one has listed.
    pub(super) fn listed(gateway: &Gateway) -> anyhow::Result<Self> {
        let url = Url::parse(&format!("https://{}:{}", gateway.domain, gateway.http_port))?;
        let is_plain = url.host_str().is_some_and(|host| host.eq_ignore_ascii_case(&gateway.domain));
        anyhow::ensure!(is_plain && url.path() == "/", "its domain is not a valid host name");
        Self::public(&url)
    }

    /// A gateway that the user has not named.
    pub(super) fn public(url: &Url) -> anyhow::Result<Self> {
        Self::new(url, sn17_outbound::client_of_public(url, builder())?)
    }

    fn new(url: &Url, client: Client) -> anyhow::Result<Self> {
        // The origin has no user and no password.
        let name =
            GatewayName::of_url(&url.origin().ascii_serialization()).context("the URL names no host")?;
        let base = url.as_str().trim_end_matches('/').to_owned();
        Ok(Self { url: address::shown(&base), base: base.into(), name, client })
    }

    /// Whether a row of a list is this gateway's own.
    pub(super) fn is(&self, gateway: &Gateway) -> bool {
        self.name.port == gateway.http_port && self.name.domain.eq_ignore_ascii_case(&gateway.domain)
    }

    /// What the gateway says of itself.
    pub(super) async fn load(&self) -> anyhow::Result<Gateway> {
        let request = self.client.get(format!("{}/get_load", self.base.expose_secret())).timeout(LOAD_WITHIN);
        let reply = read(request, LOAD_BYTES_MAX).await?;
        let own = reply.gateways.into_iter().find(|gateway| self.is(gateway));
        own.with_context(|| format!("it does not list itself as {}", self.name.domain))
    }

    pub(super) async fn tasks(&self, proof: Proof, count: usize) -> anyhow::Result<TasksReply> {
        let body = GetTasks { proof, requested_task_count: count as u64 };
        read(
            self.client.post(format!("{}/get_tasks", self.base.expose_secret())).json(&body),
            TASKS_BYTES_MAX,
        )
        .await
    }

    pub(super) async fn return_task(
        &self,
        proof: Proof,
        id: TaskId,
        result: &BorrowedResult,
    ) -> anyhow::Result<Returned> {
        let form = reqwest::multipart::Form::new()
            .text("id", id.to_string())
            .text("signature", proof.signature)
            .text("timestamp", proof.timestamp)
            .text("validator_hotkey", proof.validator_hotkey);
        let form = match result {
            BorrowedResult::Success { miner, registration, score, splat } => {
                let asset = reqwest::multipart::Part::stream_with_length(splat.clone(), splat.len() as u64);
                let form = form
                    .text("status", "success")
                    .text("miner_hotkey", ss58::encode(miner))
                    .part("asset", asset)
                    .text("score", score.to_string());
                match registration {
                    Some((uid, rating)) => {
                        form.text("miner_uid", uid.to_string()).text("miner_rating", rating.to_string())
                    }
                    None => form,
                }
            }
            BorrowedResult::Failure { reason } => {
                form.text("status", "failure").text("reason", reason.chars().take(200).collect::<String>())
            }
        };
        let answer = self
            .client
            .post(format!("{}/add_result", self.base.expose_secret()))
            .multipart(form)
            .send()
            .await
            .map_err(address::shown_by)?;
        let busy = Returned::Busy(answer.status(), sn17_outbound::retry_after(&answer));
        Ok(match answer.status() {
            status if status.is_success() => Returned::Accepted,
            // The original answers 500 to whatever it does not want, but a broken gateway does so too.
            status if status.is_server_error() => busy,
            StatusCode::TOO_MANY_REQUESTS | StatusCode::REQUEST_TIMEOUT => busy,
            status => Returned::Refused(status),
        })
    }
}

fn builder() -> reqwest::ClientBuilder {
    sn17_outbound::client_builder().connect_timeout(CONNECTED_WITHIN).timeout(ANSWERED_WITHIN)
}

async fn read(request: RequestBuilder, bytes_max: usize) -> anyhow::Result<TasksReply> {
    let mut answer = request.send().await.map_err(address::shown_by)?;
    let body = sn17_outbound::read_within(&mut answer, bytes_max).await?;
    let body = body.with_context(|| format!("its response has more than {bytes_max} bytes"))?;
    if answer.status() != StatusCode::OK {
        let words: String = String::from_utf8_lossy(&body).chars().take(200).collect();
        anyhow::bail!("it responded with {}: {}", answer.status().as_u16(), words.escape_debug());
    }
    TasksReply::read(&body).context("its response is not that of a gateway")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn gateway(domain: &str) -> Gateway {
        let (name, ip) = (String::new(), String::new());
        let domain = domain.to_owned();
        Gateway {
            node_id: 1,
            domain,
            ip,
            name,
            http_port: 4443,
            available_tasks: 0,
            last_task_acquisition: 0,
            last_update: 0,
        }
    }

    #[test]
    fn only_public_hosts_are_taken_from_a_list() {
        let link = GatewayLink::listed(&gateway("gateway-eu.example")).unwrap();
        assert_eq!(link.url, "https://gateway-eu.example:4443");
        assert!(link.is(&gateway("Gateway-EU.example")) && !link.is(&gateway("gateway-us.example")));
        for domain in ["", "127.0.0.1", "169.254.169.254", "[::1]", "me@gateway.example", "a/b", "a b", "a?"]
        {
            assert!(GatewayLink::listed(&gateway(domain)).is_err(), "{domain}");
        }
        let named = GatewayLink::named(&Url::parse("http://127.0.0.1:4443/").unwrap()).unwrap();
        assert_eq!(named.url, "http://127.0.0.1:4443", "a user may name any host");
        let guarded = GatewayLink::named(&"http://me:hidden@127.0.0.1:4443/".parse().unwrap()).unwrap();
        assert_eq!(
            (&*guarded.url, guarded.base.expose_secret()),
            (&*named.url, "http://me:hidden@127.0.0.1:4443")
        );
        assert!(named.is(&gateway("127.0.0.1")));
    }
}
