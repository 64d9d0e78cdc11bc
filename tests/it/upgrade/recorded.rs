//! The competition and the team of 72308dad (0.9.0). Each folder's `expected.json` lists requests and commands, with that release's
//! responses.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Value, json};
use sn17_app::sha256;
use sn17_core::UnixMs;
use sn17_test_support::fixtures::assert_contains;
use sn17_test_support::harness::User;
use sn17_wire::prompts::GetPrompts;

use super::library::{pull_task, send};
use super::on_demand::{guest, serve_at};
use super::{user_with, user_with_restored};
use crate::server::client;

const COMPETITION: &str = "72308dad/competition";
const TEAM: &str = "72308dad/team";
const TEAMS_KEY: &str = "96962edc-24b9-42d1-92b3-4e2fc384959c";
const QUEUED: &str = "01a8967f-8d5f-7cc7-9e1e-49c4f067d51d";
/// 15 October 2027, 10:30 UTC. The operator's history, the budgets and the deduction's alert show only on that day.
const SAME_DAY: UnixMs = UnixMs(1_823_596_200_000);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tk_1_the_competition_folder_of_72308dad_opens_whole() {
    assert_responds_as_recorded(&mut user_with(COMPETITION)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tk_1_the_competition_backup_of_72308dad_is_restored_whole() {
    assert_responds_as_recorded(&mut user_with_restored(COMPETITION)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tk_1_the_team_folder_of_72308dad_opens_whole() {
    assert_team_is_whole(user_with(TEAM)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tk_1_the_team_backup_of_72308dad_is_restored_whole() {
    assert_team_is_whole(user_with_restored(TEAM)).await;
}

#[tokio::test]
async fn the_folders_of_72308dad_keep_their_kind_and_models() {
    assert_kind_and_models_are_kept(user_with).await;
}

#[tokio::test]
async fn the_backups_of_72308dad_keep_their_kind_and_models() {
    assert_kind_and_models_are_kept(user_with_restored).await;
}

/// `serve` runs with today's clock, so it is asked only for what never expires.
async fn assert_kind_and_models_are_kept(unpack: fn(&str) -> User) {
    for (folder, is_on_demand) in [(COMPETITION, false), (TEAM, true)] {
        let user = unpack(folder);
        // The second start reads what the first start has migrated.
        for _ in 0..2 {
            let network = user.serve("--no-worker");
            let leaderboard = send(client().get(format!("{}/leaderboard", network.url))).await.json();
            assert_eq!(leaderboard["on_demand"] == true, is_on_demand, "{folder}: {leaderboard}");
            assert_eq!(user.read_text("data/scored-by").trim(), "open-6", "{folder}");
        }
    }
}

async fn assert_team_is_whole(mut user: User) {
    let url = assert_responds_as_recorded(&mut user).await;
    user.set_variable("SN17_URL", &url);
    user.set_variable("SN17_KEY", TEAMS_KEY);
    let rows = json!([{ "action": "unchanged" }, { "action": "unchanged" }]);
    let plan = user.json("make props.csv --dry-run --json -o props-3d");
    assert_contains(&plan, &json!({ "at_most": { "calls": 0 }, "rows": rows }), "props.csv");
    assert_eq!(pull_task(&url, &user.path("data"), "cy.key", SAME_DAY).await["id"], QUEUED);
}

/// Serves the user's data folder until the test ends, and returns its URL.
async fn assert_responds_as_recorded(user: &mut User) -> String {
    let url = serve_at(&user.path("data"), SAME_DAY).await;
    user.set_variable("SN17_ADMIN_KEY", user.admin_key());
    let recording: Recording = serde_json::from_slice(&user.read("expected.json")).unwrap();
    for exchange in recording.any_day.iter().chain(&recording.same_day) {
        let (asked, (status, body)) = match (&exchange.path, &exchange.command) {
            (Some(path), None) => (path, exchange.request(&format!("{url}{path}")).await),
            (None, Some(command)) => (command, run(user, &url, command).await),
            _ => panic!("an exchange needs either a path or a command: {exchange:?}"),
        };
        exchange.assert_matches(status, &body, asked);
    }
    url
}

/// Returns the exit code and the output. A command would open the store, or sign a request, with today's clock. So it goes through
/// the server, or its request is signed here.
async fn run(user: &User, url: &str, command: &str) -> (i32, Vec<u8>) {
    if let Some(hotkey_file) = command.strip_prefix("prompts collect --url URL --hotkey ") {
        let keypair = guest(&user.path("data"), hotkey_file).keypair;
        let request = GetPrompts::sign(&keypair, SAME_DAY.0 * 1_000_000, [0; 32]);
        let response = send(client().post(format!("{url}/get")).json(&request)).await;
        return (i32::from(response.status != 200), response.body);
    }
    (0, user.stdout(&command.replace("--data data", &format!("--url {url}"))).into_bytes())
}

#[derive(Deserialize)]
struct Recording {
    any_day: Vec<Exchange>,
    same_day: Vec<Exchange>,
}

/// A request or a command, and what the release's response contained.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Exchange {
    command: Option<String>,
    path: Option<String>,
    key: Option<String>,
    #[serde(default)]
    headers: BTreeMap<String, String>,
    /// Makes the request a POST.
    body: Option<Value>,
    /// The HTTP status or the exit code.
    status: Option<i32>,
    json: Option<Value>,
    sha256: Option<String>,
    #[serde(default)]
    texts: Vec<String>,
}

impl Exchange {
    async fn request(&self, url: &str) -> (i32, Vec<u8>) {
        let mut request = match &self.body {
            Some(body) => client().post(url).json(body),
            None => client().get(url),
        };
        if let Some(key) = &self.key {
            request = request.header("x-api-key", key);
        }
        for (name, value) in &self.headers {
            request = request.header(name, value);
        }
        let response = send(request).await;
        (response.status.into(), response.body)
    }

    fn assert_matches(&self, status: i32, body: &[u8], asked: &str) {
        let text = String::from_utf8_lossy(body);
        if let Some(expected) = self.status {
            assert_eq!(status, expected, "{asked}: {text}");
        }
        if let Some(expected) = &self.json {
            assert_contains(&serde_json::from_slice(body).unwrap(), expected, asked);
        }
        if let Some(expected) = &self.sha256 {
            assert_eq!(&hex::encode(sha256(body)), expected, "{asked}");
        }
        for expected in &self.texts {
            assert!(text.contains(expected), "{asked} lacks `{expected}`: {text}");
        }
    }
}
