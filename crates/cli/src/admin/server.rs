//! An HTTP client for the admin routes of a running network.

use std::io::Write;
use std::time::Duration;

use anyhow::Context as _;
use reqwest::StatusCode;
use reqwest::header::HeaderValue;
use secrecy::{ExposeSecret as _, SecretString};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde::{Deserialize, Serialize};
use sn17_app::{
    Adopted, AdoptionCursor, Invitation, KeyLimits, KeyMove, LibraryChange, LinkRequest, ListedBan,
    ListedKey, MinerList, MovedKey, MovedTasks, NewLink, PaidJobs, PersonRemoval, RemovedPerson,
    RemovedTasks, Replacement, RestoreMode, Revoked, TakenDown, TaskMove, TaskOrPage, TaskRemoval, TeamList,
};
use sn17_core::standings::Snapshot;
use sn17_http::AdminKey;
use sn17_outbound::address;
use sn17_program::proxy;
use sn17_program::trust::{Trust, with_advice};
use sn17_wire::metagraph::{Metagraph, NeuronEntry};
use sn17_wire::standings::{RestoreReply, RestoreRow, Standings};
use sn17_wire::v1::LibraryState;

use super::DeadLetter;

/// Timeout of an admin request. Registering the miners of a whole subnet takes seconds if the store is remote.
const ANSWER_WITHIN: Duration = Duration::from_secs(60);
/// Timeout of the whole store, which may be written to a slow disk.
const DUMPED_WITHIN: Duration = Duration::from_secs(6 * 3600);

/// A client for the admin routes of a running network. The type has no `Debug`, because its URL may have a password.
pub(crate) struct AdminClient {
    client: reqwest::Client,
    base: String,
    admin_key: SecretString,
}

/// The registered miners and the network's validator.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Roster {
    /// The validator's ss58 address.
    pub(crate) validator: String,
    pub(super) neurons: Vec<NeuronEntry>,
}

#[derive(Deserialize)]
struct Made {
    key: String,
}

#[derive(Deserialize)]
struct MinerChanged {
    paid_jobs: Option<PaidJobs>,
}

#[derive(Deserialize)]
struct Redriven {
    redriven: usize,
}

#[derive(Deserialize)]
struct Applied {
    miners: usize,
}

impl AdminClient {
    /// A client for a network elsewhere. It uses the proxy that the environment names, if any.
    pub(super) fn remote(url: &str, admin_key: SecretString, trust: &Trust) -> anyhow::Result<Self> {
        sn17_outbound::check_secrecy(url)?;
        Self::new(trust.add_to(proxy::client_for_url(url))?, url, admin_key)
    }

    /// A client for a network on this machine, which is reached over plain HTTP. It uses no proxy, and no certificates:
    /// small systems have none, and without any the client would be refused.
    pub(crate) fn local(url: &str, admin_key: impl Into<SecretString>) -> anyhow::Result<Self> {
        Self::new(sn17_outbound::client_builder().no_proxy().tls_certs_only([]), url, admin_key.into())
    }

    /// The client follows no redirects, so that the admin key goes to this URL only.
    fn new(builder: reqwest::ClientBuilder, url: &str, admin_key: SecretString) -> anyhow::Result<Self> {
        let client = builder.redirect(reqwest::redirect::Policy::none()).timeout(ANSWER_WITHIN).build()?;
        let base = format!("{}/admin", url.trim_end_matches('/'));
        Ok(Self { client, base, admin_key })
    }

    pub(crate) async fn add_key(&self, owner: &str, limits: KeyLimits) -> anyhow::Result<String> {
        let KeyLimits { hourly, daily } = limits;
        let body = serde_json::json!({ "owner": owner, "hourly": hourly, "daily": daily });
        Ok(self.send::<Made>(self.client.post(self.url("keys")).json(&body)).await?.key)
    }

    pub(super) async fn keys(&self) -> anyhow::Result<Vec<ListedKey>> {
        self.send(self.client.get(self.url("keys"))).await
    }

    pub(super) async fn revoke_keys(&self, prefix: &str) -> anyhow::Result<Revoked> {
        self.send(self.client.delete(self.url(&format!("keys/{prefix}")))).await
    }

    pub(super) async fn add_team_key(
        &self,
        owner: &str,
        limits: KeyLimits,
        team: &str,
    ) -> anyhow::Result<String> {
        let KeyLimits { hourly, daily } = limits;
        let body = serde_json::json!({ "owner": owner, "hourly": hourly, "daily": daily, "team": team });
        Ok(self.send::<Made>(self.client.post(self.url("keys")).json(&body)).await?.key)
    }

    pub(crate) async fn replace_key(&self, key: &str) -> anyhow::Result<Replacement> {
        self.change_keys("replace", &serde_json::json!({ "key": key })).await
    }

    pub(crate) async fn move_key(&self, request: &KeyMove) -> anyhow::Result<MovedKey> {
        self.change_keys("move", request).await
    }

    pub(crate) async fn move_tasks(&self, request: &TaskMove) -> anyhow::Result<MovedTasks> {
        self.change_keys("move-tasks", request).await
    }

    pub(crate) async fn remove_person(&self, request: &PersonRemoval) -> anyhow::Result<RemovedPerson> {
        self.change_keys("remove", request).await
    }

    pub(crate) async fn remove_tasks(&self, request: &TaskRemoval) -> anyhow::Result<RemovedTasks> {
        self.change_keys("remove-tasks", request).await
    }

    pub(crate) async fn add_login_link(&self, request: &LinkRequest) -> anyhow::Result<NewLink> {
        self.change_keys("invite", request).await
    }

    async fn change_keys<T: DeserializeOwned>(
        &self,
        action: &str,
        body: &impl Serialize,
    ) -> anyhow::Result<T> {
        self.send(self.client.post(self.url(&format!("keys/{action}"))).json(body)).await
    }

    /// A collector has none.
    pub(super) async fn teams(&self) -> anyhow::Result<TeamList> {
        let response = self.response_to(self.client.get(self.url("teams"))).await?;
        if response.status() == StatusCode::NOT_FOUND {
            return Ok(TeamList::default());
        }
        self.read(response).await
    }

    pub(crate) async fn invite(&self, name: &str, valid_secs: u64) -> anyhow::Result<Invitation> {
        let body = serde_json::json!({ "name": name, "valid_secs": valid_secs });
        self.send(self.client.post(self.url("invitations")).json(&body)).await
    }

    pub(crate) async fn invite_again(&self, name: &str, valid_secs: u64) -> anyhow::Result<Invitation> {
        let body = serde_json::json!({ "name": name, "valid_secs": valid_secs, "again": true });
        self.send(self.client.post(self.url("invitations")).json(&body)).await
    }

    pub(crate) async fn replace_miner_key(
        &self,
        name: &str,
        hotkey: &str,
    ) -> anyhow::Result<Option<PaidJobs>> {
        let body = serde_json::json!({ "name": name, "hotkey": hotkey, "again": true });
        Ok(self.send::<MinerChanged>(self.client.post(self.url("miners")).json(&body)).await?.paid_jobs)
    }

    pub(crate) async fn miners(&self) -> anyhow::Result<MinerList> {
        self.send(self.client.get(self.url("miners"))).await
    }

    pub(crate) async fn add_miner(&self, name: &str, hotkey: &str) -> anyhow::Result<()> {
        let body = serde_json::json!({ "name": name, "hotkey": hotkey });
        self.send::<IgnoredAny>(self.client.post(self.url("miners")).json(&body)).await.map(drop)
    }

    pub(crate) async fn set_price(&self, name: &str, usd_per_call: Option<f64>) -> anyhow::Result<()> {
        let url = self.url(&format!("miners/{name}/price"));
        let request = match usd_per_call {
            Some(usd) => self.client.put(url).json(&serde_json::json!({ "usd_per_call": usd })),
            None => self.client.delete(url),
        };
        self.send::<IgnoredAny>(request).await.map(drop)
    }

    pub(crate) async fn remove_miner(&self, name: &str) -> anyhow::Result<Option<PaidJobs>> {
        let request = self.client.delete(self.url(&format!("miners/{name}")));
        Ok(self.send::<MinerChanged>(request).await?.paid_jobs)
    }

    pub(crate) async fn bans(&self) -> anyhow::Result<Vec<ListedBan>> {
        self.send(self.client.get(self.url("bans"))).await
    }

    pub(crate) async fn ban(&self, address: &str, reason: &str) -> anyhow::Result<Vec<ListedBan>> {
        let body = serde_json::json!({ "reason": reason });
        self.send(self.client.put(self.url(&format!("bans/{address}"))).json(&body)).await
    }

    pub(crate) async fn lift_ban(&self, address: &str) -> anyhow::Result<Vec<ListedBan>> {
        self.send(self.client.delete(self.url(&format!("bans/{address}")))).await
    }

    pub(crate) async fn library(&self) -> anyhow::Result<LibraryState> {
        self.send(self.client.get(self.url("library"))).await
    }

    pub(crate) async fn change_library(&self, change: LibraryChange) -> anyhow::Result<LibraryState> {
        self.send(self.client.put(self.url("library")).json(&change)).await
    }

    pub(crate) async fn adopt_tasks(&self, cursor: Option<AdoptionCursor>) -> anyhow::Result<Adopted> {
        self.send(self.client.post(self.url("library/adopt")).json(&cursor)).await
    }

    pub(super) async fn take_down(&self, named: TaskOrPage) -> anyhow::Result<TakenDown> {
        self.send(self.client.delete(self.url(&format!("tasks/{named}")))).await
    }

    pub(super) async fn status(&self) -> anyhow::Result<sn17_app::FullStatus> {
        self.send(self.client.get(self.url("status"))).await
    }

    pub(super) async fn dead_letters(&self) -> anyhow::Result<Vec<DeadLetter>> {
        self.send(self.client.get(self.url("dead-letters"))).await
    }

    pub(super) async fn redrive(&self) -> anyhow::Result<usize> {
        let request = self.client.post(self.url("dead-letters/redrive"));
        Ok(self.send::<Redriven>(request).await?.redriven)
    }

    pub(crate) async fn roster(&self) -> anyhow::Result<Roster> {
        self.send(self.client.get(self.url("metagraph"))).await
    }

    /// Replaces the registered miners by these; returns how many there are.
    pub(crate) async fn register(&self, metagraph: &Metagraph) -> anyhow::Result<usize> {
        let request = self.client.put(self.url("metagraph")).json(metagraph);
        Ok(self.send::<Applied>(request).await?.miners)
    }

    /// One page of the miners' standings, in the order of their uids. It begins after uid `after`, or with the first.
    pub(crate) async fn standings(&self, after: Option<u16>) -> anyhow::Result<Snapshot> {
        let query = after.map_or_else(String::new, |uid| format!("&after={uid}"));
        let request = self.client.get(self.url(&format!("standings?synthetic=true{query}")));
        let page = self.send::<Standings>(request).await?.check();
        page.context("the server's response does not contain standings")
    }

    /// Restores a page of standings; returns the outcome for each miner.
    pub(super) async fn restore_standings(
        &self,
        page: &Snapshot,
        mode: RestoreMode,
    ) -> anyhow::Result<Vec<RestoreRow>> {
        let url = self.url(&format!("standings?dry_run={}", mode == RestoreMode::DryRun));
        Ok(self.send::<RestoreReply>(self.client.put(url).json(&Standings::of(page))).await?.miners)
    }

    pub(super) async fn dump(&self, file: &mut impl Write) -> anyhow::Result<()> {
        let request = self.with_key(self.client.get(self.url("dump")).timeout(DUMPED_WITHIN))?;
        let mut response = request
            .send()
            .await
            .map_err(address::shown_by)
            .context("cannot reach the network's admin API")?;
        let status = response.status();
        anyhow::ensure!(
            status != StatusCode::UNAUTHORIZED,
            "the data folder's admin-key has changed since the network started: put it back, or restart the network"
        );
        anyhow::ensure!(
            status.is_success(),
            "the server responded with {status}: {}",
            self.without_key(&response.text().await?)
        );
        while let Some(piece) = response.chunk().await? {
            file.write_all(&piece)?;
        }
        Ok(())
    }

    pub(super) fn url(&self, path: &str) -> String {
        format!("{}/{path}", self.base)
    }

    async fn send<T: DeserializeOwned>(&self, request: reqwest::RequestBuilder) -> anyhow::Result<T> {
        self.read(self.response_to(request).await?).await
    }

    async fn response_to(&self, request: reqwest::RequestBuilder) -> anyhow::Result<reqwest::Response> {
        self.with_key(request)?.send().await.map_err(|error| self.cannot_reach(error))
    }

    fn with_key(&self, request: reqwest::RequestBuilder) -> anyhow::Result<reqwest::RequestBuilder> {
        let mut key = HeaderValue::from_str(self.admin_key.expose_secret())
            .context("the admin key has a control character; copy the key again")?;
        key.set_sensitive(true);
        Ok(request.header("x-admin-key", key))
    }

    /// A proxy's or another service's error page may repeat the request's headers.
    fn without_key(&self, text: &str) -> String {
        let key = self.admin_key.expose_secret();
        // A shorter text is no network's key, and may be a part of any word.
        if key.len() < AdminKey::CHARS_MIN { text.to_owned() } else { text.replace(key, "***") }
    }

    fn cannot_reach(&self, error: reqwest::Error) -> anyhow::Error {
        let url = address::shown(self.base.trim_end_matches("/admin"));
        let error = with_advice(address::shown_by(error));
        match error.downcast_ref::<&str>() {
            Some(advice) => anyhow::anyhow!("cannot reach {url}: {advice}"),
            None => anyhow::anyhow!(
                "cannot reach {url}: {}; check the URL, and that the network is running",
                error.root_cause()
            ),
        }
    }

    async fn read<T: DeserializeOwned>(&self, response: reqwest::Response) -> anyhow::Result<T> {
        let status = response.status();
        let body = response.bytes().await?;
        anyhow::ensure!(status.is_success(), self.without_key(&describe_failure(status, &body)));
        serde_json::from_slice(&body)
            .context("unexpected response from the server; check that the URL is that of an sn17 network")
    }
}

fn describe_failure(status: StatusCode, body: &[u8]) -> String {
    let json: serde_json::Value = serde_json::from_slice(body).unwrap_or_default();
    match json["message"].as_str() {
        Some(message) if status == StatusCode::UNAUTHORIZED => format!(
            "{message} ({status}): the key is in the file `admin-key` in the network's data folder; on AWS, \
             `sn17-aws env` prints it"
        ),
        Some(message) => format!("{message} ({status})"),
        None if body.trim_ascii_start().starts_with(b"<") => {
            format!(
                "the server responded with a web page ({status}); check that the URL is that of an sn17 network"
            )
        }
        None => format!("the server responded with {status}: {}", String::from_utf8_lossy(body)),
    }
}

#[cfg(test)]
mod tests {
    use sn17_test_support::harness::closed_url;

    use super::*;

    #[test]
    fn a_failure_leads_with_the_networks_message() {
        let describe = |body: &str| describe_failure(StatusCode::NOT_FOUND, body.as_bytes());
        assert_eq!(describe(r#"{"message": "no such key"}"#), "no such key (404 Not Found)");
        assert_eq!(describe("gone"), "the server responded with 404 Not Found: gone");
        assert!(describe("\n<html>").ends_with("check that the URL is that of an sn17 network"));
    }

    #[tokio::test]
    async fn an_unreachable_network_is_reported_with_one_cause() {
        let client = AdminClient::local(&closed_url(), "a key".to_owned()).unwrap();
        let error = client.keys().await.unwrap_err();
        assert_eq!(error.chain().count(), 1, "{error:#}");
        assert!(error.to_string().ends_with("check the URL, and that the network is running"), "{error}");
    }
}
