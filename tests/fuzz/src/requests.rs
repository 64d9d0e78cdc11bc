//! What a running network is given: requests with their forms, queries and JSON, and its policy.

use std::cell::RefCell;
use std::thread::LocalKey;

use axum::body::Body;
use axum::http::{HeaderName, HeaderValue, Request, Uri};
use serde_json::json;
use sn17_app::LoadedPrompt;
use sn17_core::policy::{OrganicRoute, Policy};
use sn17_core::ss58;
use sn17_wire::members::{JoinLink, JoinRequest};
use sn17_wire::prompts::GetPrompts;
use sn17_wire::synapse;
use sn17_wire::validators::Proof;

use crate::block_on;
use crate::network::{ADMIN_KEY, Network, PICTURE};
use crate::synapses::headers_and_body;

/// Rounds after which the first duel has been judged.
const ROUNDS_TO_A_DUEL: usize = 4;
/// Requests that show what a network holds.
const READINGS: [&str; 9] = [
    "GET /leaderboard\n",
    "GET /duels\n",
    "GET /v1/tasks\n",
    "GET /v1/batches\n",
    "GET /v1/batches/$batch/assets\n",
    "GET /v1/miners/$miner\n",
    "GET /admin/standings\n",
    "GET /admin/status\n",
    "GET /metrics\n",
];

thread_local! {
    /// Replaced after each served request that may have changed it, so that the next input finds its tasks as they were.
    static TARGET: RefCell<Option<Target>> = const { RefCell::new(None) };
    static TEAM_TARGET: RefCell<Option<Target>> = const { RefCell::new(None) };
}

struct Target {
    network: Network,
    /// What a request cannot guess, by the word that stands for it.
    words: Vec<(&'static str, String)>,
}

impl Target {
    /// A network with a judged duel, a task that has ended and is shared, and an open one that a miner and a validator hold.
    async fn start() -> Self {
        let mut policy = Policy::small();
        policy.tasks.organic_route = OrganicRoute::Both;
        let network = Network::start(policy).await;
        let (app, [miner, validator]) = (&network.app, &network.miners);
        let ended = network.add_task(LoadedPrompt::Image(PICTURE)).await.expect("the policy allows it");
        for _ in 0..ROUNDS_TO_A_DUEL {
            network.play_round(100).await;
        }
        let duel = app.duels(None, 1).await.expect("the store answers").pop().expect("a duel was judged");
        assert!(app.share(ended, None).await.expect("the store answers"));
        let caller = app.authenticate(&network.api_key).await.ok().flatten().expect("the key is valid");
        let task = app.task_of(&caller, ended).await.ok().flatten().expect("it is the caller's");
        let share = task.shared.expect("it is shared").name;

        let text = LoadedPrompt::Text("a blue table".to_owned());
        let open = network.add_task(text).await.expect("the policy allows it");
        app.lend_tasks(validator.hotkey(), 1, |_| true).await.expect("the store answers");
        let held = network.pull(miner).await.expect("its cooldown is over");
        let submission: serde_json::Value =
            serde_json::from_slice(&network.submission(miner, &held).body).expect("it is JSON");
        let json_of = |name: &str| submission[name].to_string();
        let proof = Proof::sign(validator, app.now(), [1; 32]);
        let reader = GetPrompts::sign(validator, app.now().0, [1; 32]);
        let secret = app.invite("ann", 3600).await.expect("the name is free").secret;
        let secret = u128::from_str_radix(&secret, 16).expect("it is hexadecimal").to_be_bytes();
        let link = JoinLink::new(String::new(), app.validator(), "ann".to_owned(), secret);
        let join = json!(JoinRequest::new(&link, miner, [1; 32]));
        let words = vec![
            ("$network", join["validator"].to_string()),
            ("$secret", join["secret"].to_string()),
            ("$guest", join["hotkey"].to_string()),
            ("$joining", join["signature"].to_string()),
            ("$ended", ended.to_string()),
            ("$open", open.to_string()),
            ("$duel", duel.timestamp_nonce.to_string()),
            ("$share", share.to_string()),
            ("$key", network.api_key.clone()),
            ("$prefix", network.api_key[..8].to_owned()),
            ("$assets", sn17_http::page::hash().to_owned()),
            ("$miner", ss58::encode(&miner.hotkey())),
            ("$held", json_of("task_id")),
            ("$assigned", text_of(&submission["task_id"])),
            ("$submit_time", json_of("submit_time")),
            ("$consent", json_of("signature")),
            ("$validator", ss58::encode(&validator.hotkey())),
            ("$time", proof.timestamp),
            ("$signature", proof.signature),
            ("$nonce", reader.nonce.to_string()),
            ("$reader", reader.signature),
        ];
        let mut target = Self { network, words };
        let signed_path = target.sign(&format!("/v1/tasks/{ended}/results/1/splat.spz")).await;
        target.words.push(("$signed", signed_path));
        target
    }

    /// An on-demand network with a batch. One row has an object, one row's task is in the trash, and one row is waiting.
    async fn start_with_batch() -> Self {
        let network = Network::start(Policy::on_demand()).await;
        network.play_round(1).await;
        let mut target = Self { network, words: Vec::new() };
        let rows = ["a chair", "a mug", "a pot"].map(|prompt| json!({ "prompt": prompt }));
        let plan = target.post("/v1/batches", &json!({ "name": "props", "rows": rows })).await;
        let batch = text_of(&plan["batch"]["id"]);
        let mut assets = Vec::new();
        for row in 0..rows.len() {
            let submission = json!({ "run": plan["batch"]["run"], "rows": [plan["rows"][row]["submit"]] });
            let mut submitted = target.post(&format!("/v1/batches/{batch}/rows"), &submission).await;
            assets.push(submitted["rows"][0]["asset"].take());
            if row + 1 < rows.len() {
                target.network.play_round(1).await;
                target.network.play_round(1).await;
                target.network.fire_timers().await;
            }
        }
        let task_of_row = |row: usize| text_of(&assets[row]["versions"][0]["task"]);
        target.post(&format!("/v1/tasks/{}/trash", task_of_row(1)), &json!({})).await;
        target.words = vec![
            ("$batch", batch),
            ("$asset", text_of(&assets[0]["id"])),
            ("$ended", task_of_row(0)),
            ("$trashed", task_of_row(1)),
            ("$open", task_of_row(2)),
        ];
        target
    }

    /// Sends a request that must succeed, and returns the response's body.
    async fn post(&self, path: &str, body: &serde_json::Value) -> serde_json::Value {
        let input = format!("POST {path}\ncontent-type:application/json\n\n{body}");
        let request = self.request(input.as_bytes()).expect("it is well formed");
        let (status, response) = self.network.respond(request).await;
        assert!(status.is_success(), "{path}: {}", String::from_utf8_lossy(&response));
        serde_json::from_slice(&response).expect("the response is JSON")
    }

    /// Returns the path and the query of a file's signed URL.
    async fn sign(&self, file: &str) -> String {
        let response = self.post("/v1/signed-urls", &json!({ "file": file })).await;
        let url: Uri = text_of(&response["url"]).parse().expect("the URL is well formed");
        url.path_and_query().expect("the URL has a path").to_string()
    }

    /// The request of an input, with a client's, an operator's and a miner's credentials. A header without a value is left out.
    fn request(&self, input: &[u8]) -> Option<Request<Body>> {
        let mut input = input.to_vec();
        for (word, text) in &self.words {
            while let Some(at) = input.windows(word.len()).position(|found| found == word.as_bytes()) {
                input.splice(at..at + word.len(), text.bytes());
            }
        }
        let (line, message) = input.split_at(input.iter().position(|byte| *byte == b'\n')?);
        let (method, path) = str::from_utf8(line).ok()?.split_once(' ')?;
        let mut request = Request::builder().method(method).uri(path);
        if path.as_bytes().get(1).is_some_and(u8::is_ascii_uppercase) {
            let (axon, signing) = self.network.signing(&self.network.miners[0]);
            for (name, value) in synapse::pull_task(&axon, &signing).headers {
                request = request.header(name, value);
            }
        }
        let (headers, body) = headers_and_body(message);
        let request = request.header("x-api-key", &self.network.api_key).header("x-admin-key", ADMIN_KEY);
        let mut request = request.header("host", "example.org").body(Body::from(body.to_vec())).ok()?;
        for (name, value) in headers {
            let name = HeaderName::from_bytes(name).ok()?;
            if value.is_empty() {
                request.headers_mut().remove(name);
            } else {
                request.headers_mut().insert(name, HeaderValue::from_bytes(value).ok()?);
            }
        }
        Some(request)
    }

    /// Whatever the network has accepted, it plays on and can be read.
    async fn go_on(self) {
        self.network.play_round(100).await;
        for reading in READINGS {
            self.network.send(self.request(reading.as_bytes()).expect("it is well formed")).await;
        }
    }
}

fn text_of(value: &serde_json::Value) -> String {
    value.as_str().expect("the field is a string").to_owned()
}

/// The input is a line with a method and a path, then headers and a body.
pub(crate) fn request(input: &[u8]) -> bool {
    send(input, &TARGET, Target::start())
}

/// The same kind of input, for the routes that only an on-demand network has.
pub(crate) fn team_request(input: &[u8]) -> bool {
    send(input, &TEAM_TARGET, Target::start_with_batch())
}

fn send(
    input: &[u8],
    cached: &'static LocalKey<RefCell<Option<Target>>>,
    start: impl Future<Output = Target>,
) -> bool {
    let target = cached.take().unwrap_or_else(|| block_on(start));
    let (is_served, may_change) = target.request(input).map_or((false, false), |request| {
        let may_change = !request.method().is_safe();
        (block_on(target.network.send(request)).as_u16() < 400, may_change)
    });
    if is_served && may_change {
        block_on(target.go_on());
    } else {
        cached.set(Some(target));
    }
    is_served
}

/// A network can run under every policy that passes the checks.
pub(crate) fn policy(input: &[u8]) -> bool {
    let policy = str::from_utf8(input).ok().and_then(|text| sn17_wire::policy::from_json(text).ok());
    let Some(policy) = policy.filter(|policy| policy.validate().is_ok()) else { return false };
    block_on(async {
        let network = Network::start(policy).await;
        network.add_task(LoadedPrompt::Text("a blue table".to_owned())).await;
        for secs in [1, 100, 100, 400, 86_400] {
            network.play_round(secs).await;
        }
    });
    true
}
