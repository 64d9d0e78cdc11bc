//! The simulated network that histories share. Each history has its own team.

use serde_json::json;
use sn17_core::ss58;
use sn17_test_support::harness::{self, Client, User, programs};
use sn17_wire::synapse::Axon;

use crate::generator::Generator;
use crate::history::GENERATORS;

pub(crate) struct Network {
    pub(crate) address: String,
    pub(crate) generators: Vec<Generator>,
    server: harness::Network,
    operator: User,
}

impl Network {
    pub(crate) fn start() -> Self {
        let operator = User::new(programs::sn17());
        // Without reservations, backoffs and timeouts, only the history decides who gets a task and when.
        let rules = json!({
            "hold_secs": 0, "reserve_secs": 0, "patience_secs": 0, "failures_allowed": 1_000_000,
            "absent_secs": 3600, "silent_secs": 3600,
        });
        operator.write("policy.json", json!({"on_demand": rules}).to_string());
        let server = operator.serve("--simulate --rate-limits none --judge none --policy policy.json");
        let address = server.url.trim_start_matches("http://").to_owned();
        let (ip, port) = address.split_once(':').unwrap();
        let hotkey = ss58::decode(operator.read_text("data/validator-hotkey").trim()).unwrap();
        let axon = Axon { ip: ip.to_owned(), port: port.parse().unwrap(), hotkey };
        let generators = GENERATORS.map(|name| Generator::register(name, &operator, axon.clone())).into();
        Self { address, generators, server, operator }
    }

    pub(crate) fn add_key(&self, owner: &str, team: &str) -> String {
        let admin = Client::admin(&self.server.url, &self.operator.admin_key());
        let added =
            admin.post("/admin/keys", &json!({"owner": owner, "team": team, "hourly": 0, "daily": 0}));
        added.unwrap()["key"].as_str().unwrap().to_owned()
    }

    pub(crate) fn client(&self, key: &str) -> Client {
        self.server.client(key)
    }

    pub(crate) fn generator(&mut self, name: &str) -> &mut Generator {
        self.generators.iter_mut().find(|generator| generator.name == name).unwrap()
    }
}
