//! `sn17 serve --simulate`, and a client of its API.

use std::sync::Arc;

use clap::Parser;
use serde_json::json;
use sn17_app::App;
use sn17_core::ss58;
use sn17_serve::{ServeArgs, Server};
use sn17_test_support::harness::{Client, Process, User};
use sn17_wire::sr25519;
use tokio::runtime::Handle;

const OPTIONS: &str = "--simulate --policy on-demand --rate-limits none";

#[derive(Parser)]
struct ServeLine {
    #[command(flatten)]
    serve: ServeArgs,
}

/// What serves the API.
enum Serving {
    Process(#[expect(dead_code, reason = "dropping it ends the process")] Process),
    /// A function needs the server's store, which only one process can open.
    Here(Server),
    Stopped,
}

pub(super) struct Network {
    /// The options with which `sn17 miner` works for this network.
    pub(super) miner_options: String,
    url: String,
    key: String,
    runtime: Handle,
    server: Serving,
}

impl Network {
    /// Starts a network with one API key and one registered miner. The admin API costs less CPU time than `sn17` commands.
    pub(super) fn start(operator: &User, runtime: Handle, is_in_process: bool) -> Self {
        let mut network = Self {
            miner_options: String::new(),
            url: String::new(),
            key: String::new(),
            runtime,
            server: Serving::Stopped,
        };
        if is_in_process {
            network.serve_here(operator);
        } else {
            network.serve_in_child(operator, "");
        }
        let admin = Client::admin(&network.url, &operator.admin_key());
        let created = admin.post("/admin/keys", &json!({ "owner": "client" })).unwrap();
        network.key = created["key"].as_str().unwrap().to_owned();

        operator.write("hotkey.json", json!({ "secretSeed": format!("0x{}", "17".repeat(32)) }).to_string());
        admin.post("/admin/miners", &json!({ "name": "studio", "hotkey": miner_hotkey() })).unwrap();
        network
    }

    /// Replaces the server with `sn17 serve` and these further options.
    pub(super) fn serve_in_child(&mut self, operator: &User, options: &str) {
        self.stop();
        let server = operator.serve(&format!("{OPTIONS} {options}"));
        let validator = server.summary_value("validator");
        let address = server.url.trim_start_matches("http://");
        self.miner_options = format!("--hotkey hotkey.json --validator {validator}@{address}");
        self.url = server.url;
        self.server = Serving::Process(server.process);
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

    pub(super) fn client(&self) -> Client {
        Client::new(&self.url, &self.key)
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
