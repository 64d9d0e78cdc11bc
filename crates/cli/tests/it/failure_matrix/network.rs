//! `sn17 serve --simulate`, and a client of its API.

use std::time::Duration;

use anyhow::{Result, ensure};
use bytes::Bytes;
use reqwest::{Client, RequestBuilder};
use serde_json::{Value, json};
use sn17_wire::{sr25519, ss58};
use tokio::runtime::Handle;

use crate::own_network::{Running, serve_with};
use crate::user::User;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(120);

pub(super) struct Network {
    /// The options with which `sn17 miner` works for this network.
    pub(super) miner_options: String,
    url: String,
    key: String,
    client: Client,
    runtime: Handle,
    _server: Running,
}

impl Network {
    /// Starts a network with one API key and one registered miner. The admin API costs less CPU time than `sn17` commands.
    pub(super) fn start(operator: &User, runtime: Handle) -> Self {
        let (server, summary) = serve_with(operator, "--simulate --policy on-demand --rate-limits none");
        let (url, validator) = (summary_value(&summary, "http"), summary_value(&summary, "validator"));
        let address = url.trim_start_matches("http://");
        sn17_program::choose_tls_library();
        let mut network = Self {
            miner_options: format!("--hotkey hotkey.json --validator {validator}@{address}"),
            url: url.to_owned(),
            key: String::new(),
            client: Client::builder()
                .no_proxy()
                .tls_certs_only([])
                .pool_max_idle_per_host(0)
                .build()
                .unwrap(),
            runtime,
            _server: server,
        };
        let created = network.administer(operator, "keys", &json!({ "owner": "client" }));
        network.key = created["key"].as_str().unwrap().to_owned();

        operator.write("hotkey.json", json!({ "secretSeed": format!("0x{}", "17".repeat(32)) }).to_string());
        let hotkey = ss58::encode(&sr25519::Keypair::from_mini_secret(&[0x17; 32]).hotkey());
        network.administer(operator, "miners", &json!({ "name": "studio", "hotkey": hotkey }));
        network
    }

    fn administer(&self, operator: &User, route: &str, body: &Value) -> Value {
        let admin_key = std::fs::read_to_string(operator.path("data/admin-key")).unwrap();
        let request = self.client.post(format!("{}/admin/{route}", self.url)).json(body);
        serde_json::from_slice(&self.send(request.header("x-admin-key", admin_key.trim())).unwrap()).unwrap()
    }

    pub(super) fn download(&self, path: &str) -> Result<Bytes> {
        self.send(self.client.get(format!("{}{path}", self.url)))
    }

    pub(super) fn get(&self, path: &str) -> Result<Value> {
        Ok(serde_json::from_slice(&self.download(path)?)?)
    }

    pub(super) fn post(&self, path: &str, body: &Value) -> Result<Value> {
        Ok(serde_json::from_slice(&self.send(self.client.post(format!("{}{path}", self.url)).json(body))?)?)
    }

    fn send(&self, request: RequestBuilder) -> Result<Bytes> {
        self.runtime.block_on(async {
            let response = request.bearer_auth(&self.key).timeout(REQUEST_TIMEOUT).send().await?;
            let (status, body) = (response.status(), response.bytes().await?);
            ensure!(status.is_success(), "the network responds with {status}: {body:?}");
            Ok(body)
        })
    }
}

fn summary_value<'a>(summary: &'a str, label: &str) -> &'a str {
    summary.split_whitespace().skip_while(|word| *word != label).nth(1).unwrap()
}
