//! `make` against a competition that refuses new tasks.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use serde_json::{Value, json};
use sn17_test_support::harness::{Client, Network, User};

use crate::user::new_user;

const WAITING: &str = "waiting: Task queue is full";

/// A network whose queue holds one task, and has that task.
struct FullNetwork {
    user: User,
    client: Client,
    blocker: String,
    _server: Network,
}

impl FullNetwork {
    fn new(retry_after_secs: u64) -> Self {
        let user = new_user();
        let policy = json!({ "tasks": { "open_max": 1, "retry_after_secs": retry_after_secs } });
        user.write("policy.json", policy.to_string());
        let server = user.serve("--simulate --policy policy.json");
        let key = user.stdout("keys add --owner ann");
        user.is_told(&format!("login --url {} --key {}", server.url, key.trim()), 0, &[]);
        user.write("props.csv", "name,prompt\npot,a clay pot\n");
        let client = server.client(key.trim());
        let task = client.post("/v1/tasks", &json!({ "prompt": "a red robot" })).unwrap();
        Self { user, client, blocker: task["id"].as_str().unwrap().to_owned(), _server: server }
    }

    fn refusals(&self) -> u64 {
        let metrics = String::from_utf8(self.client.download("/metrics").unwrap()).unwrap();
        let line = metrics.lines().find(|line| line.contains("queue_full"));
        line.map_or(0, |line| line.rsplit(' ').next().unwrap().parse().unwrap())
    }

    fn tasks(&self) -> usize {
        self.client.get("/v1/tasks").unwrap()["tasks"].as_array().unwrap().len()
    }
}

#[test]
fn make_outlasts_many_refusals_and_creates_one_task() {
    for line in ["make 'a clay pot'", "make props.csv"] {
        let network = FullNetwork::new(1);
        let mut making = network.user.start(line);
        // Other temporary failures get six attempts.
        making.wait_until(|_| (network.refusals() > 6).then_some(())).unwrap();
        network.client.post(&format!("/v1/tasks/{}/cancel", network.blocker), &Value::Null).unwrap();
        making.wait_until(|_| (network.tasks() == 2).then_some(())).unwrap();
        let said = making.stderr();
        assert!(said.contains(WAITING) && said.contains("retrying in 1 s"), "{said}");
        assert!(!said.contains("WARN") && !said.contains("error"), "{said}");
    }
}

#[test]
fn a_long_wait_is_announced_and_can_be_stopped() {
    for line in ["make 'a clay pot'", "make props.csv"] {
        let network = FullNetwork::new(300);
        let mut making = network.user.start(line);
        making.wait_for("retrying in 3");
        making.signal("INT");
        assert_eq!(making.wait().code(), Some(1));
        assert!(making.stderr().contains("error: stopped"), "{}", making.stderr());
        assert_eq!((network.refusals(), network.tasks()), (1, 1));
    }
}
