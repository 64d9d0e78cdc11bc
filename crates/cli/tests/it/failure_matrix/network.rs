//! `sn17 serve --simulate`, and a client of its API.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use bytes::Bytes;
use clap::Parser;
use reqwest::{Client, RequestBuilder};
use serde_json::{Value, json};
use sn17_app::App;
use sn17_serve::{ServeArgs, Server};
use sn17_wire::{sr25519, ss58};
use tokio::runtime::Handle;

use crate::own_network::{Running, serve_with};
use crate::user::User;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(120);

const OPTIONS: &str = "--simulate --policy on-demand --rate-limits none";

#[derive(Parser)]
struct ServeLine {
    #[command(flatten)]
    serve: ServeArgs,
}

/// What serves the API.
enum Serving {
    Process(#[expect(dead_code, reason = "dropping it ends the process")] Running),
    /// A function needs the server's store, which only one process can open.
    Here(Server),
    Stopped,
}

pub(super) struct Network {
    /// The options with which `sn17 miner` works for this network.
    pub(super) miner_options: String,
    url: String,
    key: String,
    client: Client,
    runtime: Handle,
    server: Serving,
}

impl Network {
    /// Starts a network with one API key and one registered miner. The admin API costs less CPU time than `sn17` commands.
    pub(super) fn start(operator: &User, runtime: Handle, is_in_process: bool) -> Self {
        sn17_program::choose_tls_library();
        let mut network = Self {
            miner_options: String::new(),
            url: String::new(),
            key: String::new(),
            client: Client::builder()
                .no_proxy()
                .tls_certs_only([])
                .pool_max_idle_per_host(0)
                .build()
                .unwrap(),
            runtime,
            server: Serving::Stopped,
        };
        if is_in_process {
            network.serve_here(operator);
        } else {
            network.serve_in_child(operator, "");
        }
        let created = network.administer(operator, "keys", &json!({ "owner": "client" }));
        network.key = created["key"].as_str().unwrap().to_owned();

        operator.write("hotkey.json", json!({ "secretSeed": format!("0x{}", "17".repeat(32)) }).to_string());
        network.administer(operator, "miners", &json!({ "name": "studio", "hotkey": miner_hotkey() }));
        network
    }

    /// Replaces the server with `sn17 serve` and these further options.
    pub(super) fn serve_in_child(&mut self, operator: &User, options: &str) {
        self.stop();
        let (server, summary) = serve_with(operator, &format!("{OPTIONS} {options}"));
        let (url, validator) = (summary_value(&summary, "http"), summary_value(&summary, "validator"));
        let address = url.trim_start_matches("http://");
        self.miner_options = format!("--hotkey hotkey.json --validator {validator}@{address}");
        url.clone_into(&mut self.url);
        self.server = Serving::Process(server);
    }

    /// Replaces the server with one in this process.
    pub(super) fn serve_here(&mut self, operator: &User) {
        self.stop();
        let data = operator.path("data").display().to_string();
        let words =
            ["serve", "--listen", "127.0.0.1:0", "--data", &data].into_iter().chain(OPTIONS.split(' '));
        let config = ServeLine::parse_from(words).serve.into_config().unwrap();
        let server = self.runtime.block_on(Box::pin(Server::start(&config))).unwrap();
        self.url = format!("http://{}", server.local_address());
        let validator = ss58::encode(&server.app.validator());
        self.miner_options =
            format!("--hotkey hotkey.json --validator {validator}@{}", server.local_address());
        self.server = Serving::Here(server);
    }

    fn stop(&mut self) {
        if let Serving::Here(server) = std::mem::replace(&mut self.server, Serving::Stopped) {
            self.runtime.block_on(server.stop());
        }
    }

    pub(super) fn app(&self) -> Arc<App> {
        let Serving::Here(server) = &self.server else { panic!("the server is not in this process") };
        Arc::clone(&server.app)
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

impl Drop for Network {
    fn drop(&mut self) {
        self.stop();
    }
}

pub(super) fn miner_hotkey() -> String {
    ss58::encode(&sr25519::Keypair::from_mini_secret(&[0x17; 32]).hotkey())
}

fn summary_value<'a>(summary: &'a str, label: &str) -> &'a str {
    summary.split_whitespace().skip_while(|word| *word != label).nth(1).unwrap()
}
