//! `serve` with a rented generator: what tasks, clients and the bill do through outages, limits, cancellations and kills.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use std::fs;

use serde_json::{Value, json};
use sn17_test_support::harness::{Client, Network, User, until};
use sn17_test_support::services::{Fault, Job, KEY, MockService, Role, Status, UNKNOWN_ERROR, meshy};

use crate::user::{new_user, write_mesh};

/// An operator with an account at a stand-in for Meshy's first API, where a text takes two paid calls.
struct Studio {
    user: User,
    meshy: MockService,
    generator: String,
}

impl Studio {
    fn new() -> Self {
        let mut user = new_user();
        user.set_variable("MESHY_API_KEY", KEY);
        user.write("meshy.json", include_str!("../../../generator/presets/superseded/meshy-v1.json"));
        // No miner seems away, however slow the machine is.
        user.write("policy.json", r#"{"on_demand": {"absent_secs": 300}, "submissions": {"threshold": 0}}"#);

        let meshy = MockService::start(meshy::API_V1, write_mesh(&user));
        meshy.set_status(|_| Status::Running);
        Self { user, generator: format!("--generator preset:meshy.json@{}", meshy.url()), meshy }
    }

    fn serve(&self, options: &str) -> Queue {
        let options =
            format!("--models synthetic --policy policy.json --paid-jobs jobs {} {options}", self.generator);
        let server = self.user.serve(&options);
        Queue { client: server.client(&self.user.saved_key()), _server: server }
    }

    /// Lets the first `count` jobs succeed.
    fn finish_jobs(&self, count: usize) {
        self.meshy
            .set_status(move |job| if job.number < count { Status::Succeeded } else { Status::Running });
    }

    #[track_caller]
    fn wait_for_job(&self, number: usize, holds: fn(&Job) -> bool) {
        until(|| self.meshy.jobs().get(number).is_some_and(holds));
    }

    /// The miner keeps tomorrow's count both today and tomorrow, so midnight cannot reset the limit during a test.
    fn count_calls_for_tomorrow(&self) {
        let tomorrow = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs() / 86_400 + 1;
        for journal in fs::read_dir(self.user.path("jobs")).unwrap() {
            let calls = json!({ "day": tomorrow, "count": 0 });
            fs::write(journal.unwrap().path().join("calls.json"), calls.to_string()).unwrap();
        }
    }

    /// The `mode` of each paid request that no outage has hit.
    fn paid(&self) -> Vec<Value> {
        let requests = self.meshy.paid_requests().into_iter().filter(|request| request.fault.is_none());
        requests.map(|request| request.body["mode"].clone()).collect()
    }

    /// The service's bill at 25 cents a call, in the form of an estimate.
    fn bill(&self) -> Value {
        let calls = self.paid().len();
        json!({ "calls": calls, "usd": 0.25 * calls as f64 })
    }

    /// The estimate for the only miner.
    fn estimate(&self) -> Value {
        let list = self.user.json("miners list --json");
        list["costs"].as_object().unwrap().values().next().unwrap()["cost"].clone()
    }

    #[track_caller]
    fn assert_gets_the_original(&self, id: &str) {
        self.user.is_told(
            &format!("make --task {id} --mesh -o {id}.glb"),
            0,
            &["the generator's source mesh"],
        );
        assert!(self.user.read("own.glb") == self.user.read(&format!("{id}.glb")));
    }
}

/// The tasks of a running network. Dropping this kills the network.
struct Queue {
    client: Client,
    _server: Network,
}

impl Queue {
    fn ask_for(&self, prompt: &str) -> String {
        let task = self.client.post("/v1/tasks", &json!({ "prompt": prompt, "results": 1 })).unwrap();
        task["id"].as_str().unwrap().to_owned()
    }

    fn task(&self, id: &str) -> Value {
        self.client.get(&format!("/v1/tasks/{id}")).unwrap()
    }

    fn cancel(&self, id: &str) {
        self.client.post(&format!("/v1/tasks/{id}/cancel"), &json!({})).unwrap();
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

#[test]
#[ignore = "makes meshes on a running network; `cargo xtask ci guards` runs it"]
fn a_job_outlasts_a_change_of_the_generators_url() {
    // Without a name, the changed generator is a new miner.
    for name in ["", "--name studio"] {
        let mut studio = Studio::new();
        studio.finish_jobs(1);
        let network = studio.serve(name);
        let id = network.ask_for("a chair");
        studio.wait_for_job(1, |job| job.polls > 0);
        drop(network);

        let other = MockService::start(meshy::API_V1, Vec::new());
        studio.generator = format!("--generator preset:meshy.json@{}", other.url());
        studio.finish_jobs(2);
        let _network = studio.serve(name);
        studio.assert_gets_the_original(&id);
        assert_eq!(studio.paid(), ["preview", "refine"]);
        assert!(other.paid_requests().is_empty());
    }
}

#[test]
#[ignore = "makes meshes on a running network; `cargo xtask ci guards` runs it"]
fn a_restored_job_outlasts_a_change_of_the_generators_url() {
    let mut studio = Studio::new();
    studio.finish_jobs(1);
    let network = studio.serve("--name studio");
    let id = network.ask_for("a chair");
    studio.wait_for_job(1, |job| job.polls > 0);
    studio.user.is_told("backup saved", 0, &["is written and checked"]);
    drop(network);
    ["data", "jobs"].into_iter().for_each(|folder| fs::remove_dir_all(studio.user.path(folder)).unwrap());
    studio.user.is_told("restore saved", 0, &["is restored"]);

    let other = MockService::start(meshy::API_V1, Vec::new());
    studio.generator = format!("--generator preset:meshy.json@{}", other.url());
    studio.finish_jobs(2);
    let _network = studio.serve("--name studio");
    studio.assert_gets_the_original(&id);
    assert!(other.paid_requests().is_empty());
}

#[test]
#[ignore = "makes meshes on a running network; `cargo xtask ci guards` runs it"]
fn a_replaced_generator_uploads_the_source_mesh_of_a_result_that_waited_for_its_score() {
    let mut studio = Studio::new();
    studio.finish_jobs(2);
    let network = studio.serve("--no-worker");
    let id = network.ask_for("a chair");
    let is_submitted = |note: &std::path::Path| {
        fs::read_to_string(note).is_ok_and(|note| note.to_lowercase().contains(r#""submitted""#))
    };
    let inside = |folder: std::path::PathBuf| fs::read_dir(folder).into_iter().flatten().flatten();
    until(|| {
        let mut files = inside(studio.user.path("jobs/originals")).flat_map(|outbox| inside(outbox.path()));
        files.any(|file| is_submitted(&file.path()))
    });
    drop(network);

    let other = MockService::start(meshy::API_V1, Vec::new());
    studio.generator = format!("--generator preset:meshy.json@{}", other.url());
    let _network = studio.serve("");
    studio.assert_gets_the_original(&id);
}

#[test]
#[ignore = "makes meshes on a running network; `cargo xtask ci guards` runs it"]
fn a_queue_outlasts_an_outage_and_stops_at_the_daily_limit_between_two_objects() {
    let studio = Studio::new();
    studio.finish_jobs(usize::MAX);
    let network = studio.serve("--calls-per-day 5");
    studio.count_calls_for_tomorrow();
    studio.meshy.set_faults(|_, _| Some(Fault::Status(503)));
    let tasks = ["a chair", "a table", "a lamp"].map(|prompt| network.ask_for(prompt));
    network.wait_for_reason(&tasks[2], "is paused");
    studio.user.is_told("miners list", 0, &["paused", UNKNOWN_ERROR]);

    studio.meshy.set_faults(|_, _| None);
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
fn a_backup_brings_an_open_job_and_the_days_count_to_a_machine_without_them() {
    let studio = Studio::new();
    let network = studio.serve("--calls-per-day 3");
    studio.count_calls_for_tomorrow();
    network.ask_for("a chair");
    studio.wait_for_job(0, |job| job.polls > 0);
    studio.user.write("jobs/originals/of-a-guest/1.glb", "a mesh that waits for its upload");
    studio.user.is_told("backup saved", 0, &["is written and checked"]);
    drop(network);

    ["data", "jobs"].into_iter().for_each(|folder| fs::remove_dir_all(studio.user.path(folder)).unwrap());
    studio.user.is_told("restore saved", 0, &["is restored"]);
    let polls = studio.meshy.jobs()[0].polls;
    let network = studio.serve("--calls-per-day 3");
    until(|| studio.meshy.jobs()[0].polls > polls);
    network.wait_for_reason(&network.ask_for("a table"), "2 of 3 paid calls used");
    assert_eq!(studio.paid(), ["preview"]);
    assert_eq!(studio.user.read_text("jobs/originals/of-a-guest/1.glb"), "a mesh that waits for its upload");
}

#[test]
#[ignore = "makes meshes on a running network; `cargo xtask ci guards` runs it"]
fn a_kill_in_any_state_of_a_job_loses_no_mesh_and_pays_no_call_twice() {
    let studio = Studio::new();
    let network = studio.serve("--price 0.25");
    let id = network.ask_for("a chair");
    studio.wait_for_job(0, |job| job.polls > 0);
    drop(network);

    studio.finish_jobs(1);
    let network = studio.serve("");
    studio.wait_for_job(1, |job| job.polls > 0);
    drop(network);

    studio.finish_jobs(2);
    studio.meshy.set_faults(|route, _| (route.role == Role::Download).then_some(Fault::Status(503)));
    let network = studio.serve("");
    until(|| studio.meshy.requests().iter().any(|request| request.role == Some(Role::Download)));
    drop(network);

    studio.meshy.set_faults(|_, _| None);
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
    studio.wait_for_job(0, |job| job.polls > 0);
    network.cancel(&between_calls);
    studio.meshy.hold_paid_responses(true);
    studio.finish_jobs(1);

    let during_a_call = network.ask_for("a table");
    until(|| studio.paid().len() == 2);
    network.cancel(&during_a_call);
    studio.meshy.hold_paid_responses(false);
    studio.wait_for_job(1, |job| job.is_deleted);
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
    studio.wait_for_job(0, |job| job.polls >= 8);
    let miners = studio.user.json("miners list --json").to_string();
    assert!(miners.contains("working") && miners.contains("ready"), "{miners}");

    studio.finish_jobs(usize::MAX);
    studio.assert_gets_the_original(&id);
    assert_eq!(studio.paid(), ["preview", "refine"]);
}

#[test]
fn removing_a_miner_warns_of_its_open_paid_jobs() {
    let studio = Studio::new();
    let network = studio.serve("--name meshy --concurrency 2");
    let tasks = ["a chair", "a table"].map(|prompt| network.ask_for(prompt));
    studio.wait_for_job(1, |job| job.polls > 0);
    let output = studio.user.run("miners remove meshy");
    let warning = String::from_utf8(output.stderr).unwrap();
    assert_eq!((output.status.code(), &output.stdout[..]), (Some(0), &b"removed meshy\n"[..]));
    assert!(tasks.iter().all(|task| warning.matches(task).count() == 1), "{warning}");
    assert!(warning.contains("may be paid for again"), "{warning}");
}
