//! A competition whose scoring falls behind, and recovers (CD-3, LD-2).
//!
//! The test needs a stack of its own, with `overload_policy.json`. A slowdown would change other tests' cooldowns, and the shared
//! stack resends waiting results after 30 seconds. The cooldown is an hour, so that a small backlog causes a measurable delay,
//! and the slowdown ends with the backlog.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::cannot_run;
use crate::deployed::until;
use crate::host::{Host, on_deployed, on_embedded};
use crate::miner::{Miner, Task, settled};
use crate::server::{Answer, Server};
use crate::worker::OUTPUTS;

on_embedded!(
    #[ignore = "waits for a slow scorer; `cargo xtask ci long` runs it"]
    cd_3_a_backlog_slows_miners_but_not_clients
);
// The filters of the shared stack's tests, such as `::lambda::`, must not match these modules.
on_deployed!(
    #[ignore = "needs its own deployment; `cargo xtask ci aws-operations` runs it"]
    on_lambda, Lambda: cd_3_a_backlog_slows_miners_but_not_clients
);
on_deployed!(
    #[ignore = "needs its own deployment; `cargo xtask ci edges` runs it"]
    on_worker, Worker: cd_3_a_backlog_slows_miners_but_not_clients
);
on_deployed!(
    #[ignore = "needs its own deployment; `cargo xtask ci spin` runs it"]
    on_spin, Spin: cd_3_a_backlog_slows_miners_but_not_clients
);

const POLICY: &str = include_str!("overload_policy.json");
/// A slowdown starts above 32. The margin covers results that are on their way to the queue.
const BACKLOG: u64 = 36;
/// The time that the only scorer needs for a synthetic result.
const SCORING_SECS: u64 = 10;
/// Keeps the backlog for two more sweeps. No miner can refill it while a client's tasks wait, because the miner would get those tasks.
const RESERVE: u64 = 120 / SCORING_SECS;
/// Each miner submits at most once. Most are needed only on a slow machine. The last miner serves the client.
const MINERS: u16 = 128;
/// On a stack, each request for the status reads every miner's rows.
const STATUS_INTERVAL: Duration = Duration::from_secs(2);
/// The tasks that a greedy key adds at once. The network has places for about thirty.
const BURST: usize = 10;
const SPLAT: &[u8] = b"a splat";
const PENDING: &str = "Success; verdict pending";

async fn cd_3_a_backlog_slows_miners_but_not_clients(host: Host) {
    let server = start_with_slow_scorer(host).await;
    let earlier_recoveries = logged_recoveries(&server);
    let mut load = Load { server: &server, started: Instant::now(), submissions: Vec::new() };
    assert!(!is_delayed(&server, &load.submit().await), "a cooldown is longer without a backlog");

    load.sustain_until_reported().await;
    load.sustain_until_delayed().await;

    complete_client_task(&server).await;
    assert_eq!(load.repeat_last().await.message(), PENDING, "the client waited for the backlog");

    load.add_tasks_until_refused().await;

    load.speed_up_scorer().await;
    load.assert_all_accepted().await;
    // The status cannot tell a removed record from an expired record.
    until("the sweep never ends the slowdown", async || logged_recoveries(&server) > earlier_recoveries)
        .await;
    until("the status still reports a backlog", async || poll_scoring_behind(&server).await.is_null()).await;
}

async fn start_with_slow_scorer(host: Host) -> Server {
    let policy: Value = serde_json::from_str(POLICY).unwrap();
    if let Some(deployment) = host.deployment() {
        if policy["miners"]["cooldown_secs"] != deployment.outputs.worker.policy.miners.cooldown_secs {
            cannot_run("the stack was not deployed with overload_policy.json");
        }
        deployment.score_one_at_a_time().await;
    }
    let server = host.with_clients(MINERS, policy).await;
    for _ in 0..MINERS {
        server.script_for_anyone(json!({ "delay_ms": SCORING_SECS * 1000 })).await;
    }
    server
}

/// The synthetic results that miners have submitted.
struct Load<'a> {
    server: &'a Server,
    started: Instant,
    submissions: Vec<(Miner, Task)>,
}

impl Load<'_> {
    /// Submits the next miner's result, without waiting for the verdict.
    async fn submit(&mut self) -> Answer {
        let number = u16::try_from(self.submissions.len() + 1).unwrap();
        assert!(number < MINERS, "all miners have submitted, and none was slowed down");
        let miner = self.server.miner(number);
        let task = miner.task(self.server).await;
        let answer = miner.submit_once(self.server, &task, SPLAT).await;
        assert_eq!(answer.message(), PENDING, "{}", answer.text());
        self.submissions.push((miner, task));
        answer
    }

    /// Replaces every result that the scorer can have finished, so that the backlog does not depend on the machine's speed.
    async fn refill(&mut self) {
        while (self.submissions.len() as u64) < BACKLOG + self.started.elapsed().as_secs() / SCORING_SECS {
            self.submit().await;
        }
    }

    async fn sustain_until_reported(&mut self) {
        self.refill().await;
        until("the status never reports a slowdown", async || {
            self.refill().await;
            let behind = poll_scoring_behind(self.server).await;
            behind["cooldown_factor"].as_f64().is_some_and(|factor| factor > 1.0)
        })
        .await;
    }

    /// One submission may not suffice: each process caches the slowdown, and a random delay can be zero.
    async fn sustain_until_delayed(&mut self) {
        let server = self.server;
        until("no cooldown is longer", async || {
            self.refill().await;
            is_delayed(server, &self.submit().await)
        })
        .await;
    }

    /// LD-2. No miner pulls the client's tasks, so they stay unfinished.
    async fn add_tasks_until_refused(&mut self) {
        for _ in 0..RESERVE {
            self.submit().await;
        }
        let server = self.server;
        // On a stack, the limit begins with the first sweep after a worker has reported its speed.
        until("a greedy key is never refused", async || {
            for _ in 0..BURST {
                let answer =
                    Answer::read(server.add_task_request("a lamp").send().await.unwrap()).await.unwrap();
                if answer.status == 503 {
                    assert!(
                        answer.text().contains("Task queue is full: scoring is behind"),
                        "{}",
                        answer.text()
                    );
                    assert!(answer.header("retry-after").parse::<u64>().unwrap() >= 5);
                    return true;
                }
                assert_eq!(answer.status, 200, "{}", answer.text());
            }
            assert!(poll_scoring_behind(server).await.is_object(), "the backlog is gone");
            false
        })
        .await;
        let quiet =
            server.operate(reqwest::Method::POST, "/admin/keys", &json!({ "owner": "quiet" })).await.json();
        let request = server.http.post(format!("{}/add_task", server.url));
        let request = request.header("x-api-key", quiet["key"].as_str().unwrap());
        assert_eq!(request.json(&json!({ "prompt": "a chair" })).send().await.unwrap().status(), 200);
    }

    async fn repeat_last(&self) -> Answer {
        let (miner, task) = self.submissions.last().unwrap();
        miner.submit_once(self.server, task, SPLAT).await
    }

    async fn speed_up_scorer(&self) {
        for (miner, _) in &self.submissions {
            self.server.script(miner, json!({ "delay_ms": 0 })).await;
        }
    }

    async fn assert_all_accepted(&self) {
        for (miner, task) in &self.submissions {
            let answer = settled(|| miner.submit_once(self.server, task, SPLAT)).await;
            assert_eq!(answer.json()["feedback"]["generations_within_the_window"], 1, "{}", answer.text());
        }
    }
}

async fn complete_client_task(server: &Server) {
    let id = server.add_task("a red wooden robot").await;
    let miner = server.miner(MINERS);
    let task = miner.task(server).await;
    assert_eq!(task.id, id);
    server.script(&miner, json!({ "delay_ms": 0 })).await;
    assert_eq!(miner.submit_once(server, &task, SPLAT).await.status, 200);
    assert_eq!(server.ended(&id).await["status"], "Success");
}

/// Whether the cooldown ends later than the policy alone allows (CD-2).
fn is_delayed(server: &Server, answer: &Answer) -> bool {
    answer.cooldown_until() > server.now_secs() + server.policy.miners.cooldown_secs
}

async fn poll_scoring_behind(server: &Server) -> Value {
    tokio::time::sleep(STATUS_INTERVAL).await;
    let request =
        server.http.get(format!("{}/admin/status", server.url)).header("x-admin-key", &server.admin_key);
    let answer = Answer::read(request.send().await.unwrap()).await.unwrap();
    assert_eq!(answer.status, 200, "{}", answer.text());
    answer.json()["scoring_behind"].take()
}

/// How often the sweep has removed the slowdown's record.
fn logged_recoveries(server: &Server) -> usize {
    let log = if server.is_deployed() { functions_log() } else { server.log() };
    log.matches("scoring has caught up").count()
}

fn functions_log() -> String {
    let file = PathBuf::from(std::env::var_os(OUTPUTS).unwrap()).with_file_name("functions.log");
    String::from_utf8_lossy(&std::fs::read(file).unwrap()).into_owned()
}
