//! `serve` with a rented generator: what tasks, clients and the bill do through outages, limits, cancellations and kills.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use std::fs;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};
use serde_json::{Value, json};
use sn17_test_support::mock_server::{Asked, Mock, answer};
use tokio::task::block_in_place;

use crate::own_network::{Running, printed_json, saved_key, serve_with};
use crate::user::User;

const KEY: &str = "msy_made-up-for-loopback";
const PATIENCE: Duration = Duration::from_secs(300);

/// What the service has been asked, and how it behaves.
#[derive(Default)]
struct Account {
    /// The `mode` of each paid call. A job's id is its place here.
    paid: Vec<String>,
    polled: Vec<usize>,
    cancelled: Vec<usize>,
    /// The jobs with a lower id have ended.
    ended: usize,
    is_down: bool,
    /// A paid call is billed at once, and answered when this is false.
    delays_answers: bool,
    refuses_downloads: bool,
    downloads: usize,
}

#[derive(Default)]
struct Service {
    account: Mutex<Account>,
    changed: Condvar,
}

impl Service {
    fn answer(&self, asked: &Asked, mesh: &[u8]) -> Vec<u8> {
        let mut account = self.account.lock();
        let json = |body: Value| answer(200, "", body.to_string().as_bytes());
        let (method, path) = asked.line.split_once(' ').unwrap();
        let last = path.rsplit('/').next().unwrap();
        match (method, last) {
            _ if account.is_down => answer(503, "", br#"{"message": "under maintenance"}"#),
            ("GET", "balance") => json(json!({ "balance": 1000 })),
            ("GET", "object.glb") => {
                account.downloads += 1;
                if account.refuses_downloads { answer(503, "", b"") } else { answer(200, "", mesh) }
            }
            ("POST", _) => {
                let id = account.paid.len();
                let body: Value = serde_json::from_slice(&asked.body).unwrap();
                account.paid.push(body["mode"].as_str().unwrap().to_owned());
                self.changed.wait_while_for(&mut account, |account| account.delays_answers, PATIENCE);
                json(json!({ "result": id.to_string() }))
            }
            ("DELETE", id) => {
                account.cancelled.push(id.parse().unwrap());
                json(json!({}))
            }
            (_, id) => {
                let id: usize = id.parse().unwrap();
                account.polled.push(id);
                let status = if id < account.ended { "SUCCEEDED" } else { "IN_PROGRESS" };
                let host = asked.headers.lines().find_map(|line| line.strip_prefix("host: ")).unwrap();
                json(
                    json!({ "status": status, "model_urls": { "glb": format!("http://{host}/object.glb") } }),
                )
            }
        }
    }
}

/// An operator with an account at a stand-in for Meshy's first API, where a text takes two paid calls.
struct Studio {
    user: User,
    service: Arc<Service>,
    generator: String,
    runtime: tokio::runtime::Runtime,
}

impl Studio {
    fn new() -> Self {
        let mut user = User::new();
        user.variables.push(("MESHY_API_KEY", KEY.to_owned()));
        user.write("meshy.json", include_str!("../../../generator/presets/superseded/meshy-v1.json"));
        user.write("a.obj", "v 0 0 0\nv 1 0 0\nv 0 1 0\nv 0 0 1\nf 1 3 2\nf 1 2 4\nf 1 4 3\nf 2 3 4\n");
        user.is_told("spz mesh a.obj own.glb --triangles 200", 0, &["triangles"]);
        // No miner seems away, however slow the machine is.
        user.write("policy.json", r#"{"on_demand": {"absent_secs": 300}, "submissions": {"threshold": 0}}"#);

        let mesh = fs::read(user.path("own.glb")).unwrap();
        let service = Arc::new(Service::default());
        let answering = Arc::clone(&service);
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
        let mock =
            runtime.block_on(Mock::start(move |asked| block_in_place(|| answering.answer(asked, &mesh))));
        Self { user, service, generator: format!("--generator preset:meshy.json@{}", mock.url()), runtime }
    }

    fn serve(&self, options: &str) -> Network<'_> {
        let options =
            format!("--models synthetic --policy policy.json --paid-jobs jobs {} {options}", self.generator);
        let (server, summary) = serve_with(&self.user, &options);
        let page = summary.lines().find_map(|line| line.strip_prefix("  page")).unwrap();
        let url = page.split_whitespace().next().unwrap().to_owned();
        Network { studio: self, url, _server: server }
    }

    fn change(&self, change: impl FnOnce(&mut Account)) {
        change(&mut self.service.account.lock());
        self.service.changed.notify_all();
    }

    #[track_caller]
    fn wait_for(&self, holds: impl Fn(&Account) -> bool) {
        until(|| holds(&self.service.account.lock()));
    }

    /// The miner keeps tomorrow's count both today and tomorrow, so midnight cannot reset the limit during a test.
    fn count_calls_for_tomorrow(&self) {
        let tomorrow = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs() / 86_400 + 1;
        for journal in fs::read_dir(self.user.path("jobs")).unwrap() {
            let calls = json!({ "day": tomorrow, "count": 0 });
            fs::write(journal.unwrap().path().join("calls.json"), calls.to_string()).unwrap();
        }
    }

    fn paid(&self) -> Vec<String> {
        self.service.account.lock().paid.clone()
    }

    /// The service's bill at 25 cents a call, in the form of an estimate.
    fn bill(&self) -> Value {
        let calls = self.paid().len();
        json!({ "calls": calls, "usd": 0.25 * calls as f64 })
    }

    /// The estimate for the only miner.
    fn estimate(&self) -> Value {
        let list = printed_json(&self.user, "miners list --json");
        list["costs"].as_object().unwrap().values().next().unwrap()["cost"].clone()
    }

    #[track_caller]
    fn assert_gets_the_original(&self, id: &str) {
        self.user.is_told(&format!("make --task {id} --mesh -o {id}.glb"), 0, &["the generator's own mesh"]);
        let [made, fetched] =
            ["own.glb", &format!("{id}.glb")].map(|name| fs::read(self.user.path(name)).unwrap());
        assert!(made == fetched);
    }
}

/// It is killed when this is dropped.
struct Network<'a> {
    studio: &'a Studio,
    url: String,
    _server: Running,
}

impl Network<'_> {
    fn call(&self, method: reqwest::Method, path: &str, body: Option<Value>) -> Value {
        let mut request = reqwest::Client::new().request(method, format!("{}/v1/tasks{path}", self.url));
        if let Some(body) = body {
            request = request.header("content-type", "application/json").body(body.to_string());
        }
        self.studio.runtime.block_on(async {
            let answer = request.bearer_auth(saved_key(&self.studio.user)).send().await.unwrap();
            let status = answer.status();
            let text = answer.text().await.unwrap();
            assert!(status.is_success(), "{status}: {text}");
            serde_json::from_str(&text).unwrap_or_default()
        })
    }

    fn ask_for(&self, prompt: &str) -> String {
        let task = self.call(reqwest::Method::POST, "", Some(json!({ "prompt": prompt, "results": 1 })));
        task["id"].as_str().unwrap().to_owned()
    }

    fn task(&self, id: &str) -> Value {
        self.call(reqwest::Method::GET, &format!("/{id}"), None)
    }

    fn cancel(&self, id: &str) {
        self.call(reqwest::Method::POST, &format!("/{id}/cancel"), None);
    }

    /// Waits until the task is queued for a reason with these words.
    #[track_caller]
    fn wait_for_reason(&self, id: &str, words: &str) {
        until(|| {
            let task = self.task(id);
            assert!(task["waiting"].is_object() && !task.to_string().contains(KEY), "{task}");
            task["waiting"]["reason"].as_str().unwrap().contains(words)
        });
    }
}

#[track_caller]
pub(crate) fn until(holds: impl Fn() -> bool) {
    let start = Instant::now();
    while !holds() {
        assert!(start.elapsed() < PATIENCE, "it never happens");
        std::thread::sleep(Duration::from_millis(100));
    }
}

#[test]
#[ignore = "makes meshes on a running network; `cargo xtask ci guards` runs it"]
fn a_queue_outlasts_an_outage_and_stops_at_the_daily_limit_between_two_objects() {
    let studio = Studio::new();
    studio.change(|account| account.ended = usize::MAX);
    let network = studio.serve("--calls-per-day 5");
    studio.count_calls_for_tomorrow();
    studio.change(|account| account.is_down = true);
    let tasks = ["a chair", "a table", "a lamp"].map(|prompt| network.ask_for(prompt));
    network.wait_for_reason(&tasks[2], "is paused");
    studio.user.is_told("miners list", 0, &["paused", "under maintenance"]);

    studio.change(|account| account.is_down = false);
    studio.assert_gets_the_original(&tasks[0]);
    studio.assert_gets_the_original(&tasks[1]);
    network.wait_for_reason(&tasks[2], "of 5 paid calls used");
    studio.user.is_told("status", 0, &["of 5 paid calls used", "until 00:00 UTC"]);
    assert_eq!(studio.paid(), ["preview", "refine", "preview", "refine"]);

    drop(network);
    let _network = studio.serve("--calls-per-day 6");
    studio.assert_gets_the_original(&tasks[2]);
    assert_eq!(studio.paid().len(), 6);
}

#[test]
#[ignore = "makes meshes on a running network; `cargo xtask ci guards` runs it"]
fn a_kill_in_any_state_of_a_job_loses_no_mesh_and_pays_no_call_twice() {
    let studio = Studio::new();
    let network = studio.serve("--price 0.25");
    let id = network.ask_for("a chair");
    studio.wait_for(|account| account.polled.contains(&0));
    drop(network);

    studio.change(|account| account.ended = 1);
    let network = studio.serve("");
    studio.wait_for(|account| account.polled.contains(&1));
    drop(network);

    studio.change(|account| (account.ended, account.refuses_downloads) = (2, true));
    let network = studio.serve("");
    studio.wait_for(|account| account.downloads > 0);
    drop(network);

    studio.change(|account| account.refuses_downloads = false);
    let network = studio.serve("");
    until(|| {
        let task = network.task(&id);
        task["status"] == "succeeded"
            || task["waiting"]["reason"] == "its objects are being scored and compared"
    });
    drop(network);

    let network = studio.serve("");
    studio.assert_gets_the_original(&id);
    assert_eq!(studio.paid(), ["preview", "refine"]);
    until(|| network.task(&id)["cost"] == studio.bill());
    assert_eq!(studio.estimate(), studio.bill());
}

#[test]
#[ignore = "waits for a running miner; `cargo xtask ci guards` runs it"]
fn nothing_more_is_paid_for_a_cancelled_task_and_its_job_is_cancelled() {
    let studio = Studio::new();
    let network = studio.serve("--name meshy");
    studio.user.is_told("miners price meshy 0.25", 0, &["$0.25"]);

    // The shape is ready before the next heartbeat could tell of the cancellation.
    let between_calls = network.ask_for("a chair");
    studio.wait_for(|account| account.polled.contains(&0));
    network.cancel(&between_calls);
    studio.change(|account| (account.ended, account.delays_answers) = (1, true));

    let during_a_call = network.ask_for("a table");
    studio.wait_for(|account| account.paid.len() == 2);
    network.cancel(&during_a_call);
    studio.change(|account| account.delays_answers = false);
    studio.wait_for(|account| account.cancelled.contains(&1));
    assert_eq!(studio.paid(), ["preview", "preview"]);

    until(|| network.task(&during_a_call)["cost"]["calls"] == 1);
    assert_eq!(studio.estimate(), studio.bill());
    drop(network);
    studio.user.is_told("miners price meshy none", 0, &["has no price"]);
    studio.user.is_told("miners list", 0, &["ESTIMATED COST", "$0.50"]);
}

#[test]
#[ignore = "makes meshes on a running network; `cargo xtask ci guards` runs it"]
fn one_result_pays_one_of_two_generators() {
    let studio = Studio::new();
    // A miner that is not rented would be late at once, and replaced.
    let on_demand = json!({ "absent_secs": 300, "late_secs_new": 1, "late_secs_min": 1 });
    let policy = json!({ "on_demand": on_demand, "submissions": { "threshold": 0 } });
    studio.user.write("policy.json", policy.to_string());
    let network = studio.serve(&format!("{} --name a --name b", studio.generator));
    let id = network.ask_for("a chair");
    studio.wait_for(|account| account.polled.len() >= 8);
    let miners = printed_json(&studio.user, "miners list --json").to_string();
    assert!(miners.contains("working") && miners.contains("ready"), "{miners}");

    studio.change(|account| account.ended = usize::MAX);
    studio.assert_gets_the_original(&id);
    assert_eq!(studio.paid(), ["preview", "refine"]);
}
