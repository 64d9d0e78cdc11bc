//! What a miner sees of the competition's incentives, on every host.

use std::time::Duration;

use serde_json::{Value, json};
use sn17_app::{App, run_decision};
use sn17_core::TaskId;
use sn17_core::bans::Bans;
use sn17_core::matchmaking::{self, Draw, MatchmakingRule, Pace};
use sn17_core::state::{Key, Prompt};
use sn17_core::transaction::Transaction;

use crate::host::{Host, on_every_host};
use crate::miner::{Miner, WAIT_SECS};
use crate::payload;
use crate::server::{Answer, Server};

/// Something that another process does has happened within this time, on a busy machine.
const DONE_WITHIN: Duration = Duration::from_secs(120);
const POLL_EVERY: Duration = Duration::from_millis(200);

on_every_host!(du_3_a_duel_looks_like_a_synthetic_task, a_renumbered_miner_keeps_its_record_and_its_task);

async fn du_3_a_duel_looks_like_a_synthetic_task(host: Host) {
    let policy = json!({ "duels": { "start_delay_secs": 0 }, "submissions": { "wait_secs": WAIT_SECS } });
    let server = host.with_clients(2, policy).await;
    let miners = [server.miner(1), server.miner(2)];
    let mut pulls = pull_both(&server, &miners).await;
    let synthetic = shape(&pulls[0]);
    if let Some(deployment) = host.deployment() {
        make_duel(&deployment.outputs.worker.app().await, &miners).await;
    }
    let meet = async {
        while pulls[0].task() != pulls[1].task() {
            for (miner, pull) in miners.iter().zip(&pulls) {
                miner.submit(&server, &pull.task().unwrap(), &payload::robot()).await;
            }
            server.pass(server.policy.miners.cooldown_secs).await;
            tokio::time::sleep(POLL_EVERY).await;
            pulls = pull_both(&server, &miners).await;
        }
    };
    tokio::time::timeout(2 * DONE_WITHIN, meet).await.expect("both miners get the same task");

    assert_eq!([shape(&pulls[0]), shape(&pulls[1])], [synthetic.clone(), synthetic]);
    let duel = pulls[0].task().unwrap();
    assert_eq!(duel.id.chars().nth(14), Some('4'), "the id has no time: {}", duel.id);
    assert!(!server.get("/duels").await.text().contains(&duel.prompt));
}

async fn pull_both(server: &Server, miners: &[Miner; 2]) -> [Answer; 2] {
    [miners[0].pull(server).await, miners[1].pull(server).await]
}

/// A pull's response without what is random: the prompt, and all of the id but its version.
fn shape(pull: &Answer) -> Value {
    let mut body = pull.json();
    let version = pull.task().unwrap().id.chars().nth(14);
    (body["task"]["id"], body["task"]["prompt"]) = (json!(version), Value::Null);
    let fields: Vec<&String> = body.as_object().unwrap().keys().collect();
    json!([
        fields,
        body["task"],
        body["cooldown_until"],
        body["throttle_period"],
        body["validation_threshold"]
    ])
}

/// The shared deployment has no judge, so that no duel disturbs other tests. This runs the matchmaker's rule for two miners alone.
async fn make_duel(app: &App, miners: &[Miner; 2]) {
    let mut policy = *app.policy();
    (policy.judge.enabled, policy.duels.start_delay_secs) = (true, 0);
    let hotkeys = miners.each_ref().map(|miner| miner.keypair.hotkey());
    let mut load = matchmaking::load();
    load.keys.extend(hotkeys.map(Key::Session));
    let make = async {
        loop {
            let (now, random) = (app.now(), app.random());
            let prompt = Some(Prompt::Text("a robot for a duel".to_owned()));
            let draw = Draw { task: TaskId::without_time(app.random()), prompt, random, backlog: 0 };
            let first = load.clone();
            let decide = move |tx: &mut Transaction<'_>| {
                let view = tx.load(first.clone())?;
                let sessions = hotkeys.map(|hotkey| view.session(&hotkey).unwrap().1.clone());
                matchmaking::make_duel(
                    tx,
                    &draw,
                    &Pace::among(&sessions, now, &policy),
                    MatchmakingRule::default(),
                    &Bans::default(),
                )
            };
            let ledger = &*app.ports().ledger;
            run_decision(ledger, &|| app.random(), now, policy, decide).await.unwrap();
            let view = ledger.read(now, load.clone()).await.unwrap();
            if view.session(&hotkeys[0]).unwrap().1.next_duel(now).is_some() {
                return;
            }
            tokio::time::sleep(POLL_EVERY).await;
        }
    };
    tokio::time::timeout(DONE_WITHIN, make).await.expect("a duel is due");
}

async fn a_renumbered_miner_keeps_its_record_and_its_task(host: Host) {
    let server = host.mining(1).await;
    let miner = server.miner(1);
    miner.submit(&server, &miner.task(&server).await, &payload::robot()).await;
    server.pass(server.policy.miners.cooldown_secs).await;
    let task = miner.task(&server).await;

    let uid = server.free_uid();
    server.renumber(&miner, uid).await;
    let renumbered = async {
        while uid_of(&server, &miner).await != Some(uid.into()) {
            tokio::time::sleep(POLL_EVERY).await;
        }
    };
    tokio::time::timeout(DONE_WITHIN, renumbered).await.expect("the metagraph is applied");

    assert_eq!(miner.task(&server).await, task);
    let answer = miner.submit(&server, &task, &payload::robot()).await;
    assert_eq!(answer.json()["feedback"]["generations_within_the_window"], 2, "{}", answer.text());
}

async fn uid_of(server: &Server, miner: &Miner) -> Option<u64> {
    let mut path = "/admin/standings".to_owned();
    loop {
        let page = server.operate(reqwest::Method::GET, &path, &Value::Null).await.json();
        if let Some(row) = page["miners"].as_array()?.iter().find(|row| row["hotkey"] == miner.address()) {
            return row["uid"].as_u64();
        }
        path = format!("/admin/standings?after={}", page["next"].as_u64()?);
    }
}
