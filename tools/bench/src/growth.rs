//! What each call costs as one network grows, what it takes to hold and restart it, and to end all tasks at once.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant, SystemTime};

use anyhow::Context as _;
use futures_util::future::try_join_all;
use serde_json::json;
use sn17_core::UnixMs;
use sn17_wire::validators::{GetTasks, Proof};
use tokio::task::JoinSet;

use crate::connection::{Connection, Transport, request};
use crate::contest::Size;
use crate::miner::Miner;
use crate::network::{Network, Scoring};
use crate::{inputs, load, machine, network};

pub(crate) const NAME: &str = "growth";
const CONNECTIONS: [usize; 2] = [256, 8000];
/// Calls behind each figure. Those that write are fewer, since they change the size that is measured.
const READS: usize = 32_000;
const WRITES: usize = 8000;
/// Tasks that are asked for, spread over all: far more than the store keeps in memory.
const SAMPLES: usize = 100_000;
/// So small that a submission's cost is that of the store. The benchmark `submit` has a real size.
const RESULT_BYTES: usize = 1000;
/// Submissions at once. The network has memory for 128.
const UPLOADS: usize = 120;
const PROMPT: &str = "a red wooden robot with a hammer in one hand and a lamp in the other";
const DAY_SECS: u64 = 86_400;
const JSON: (&str, &str) = ("content-type", "application/json");

struct Spent {
    cpu_secs: f64,
    secs: f64,
}

pub(crate) fn measure(size: Size) -> anyhow::Result<()> {
    let (largest, ending) = if size == Size::Full { (10_000_000, 1_000_000) } else { (500_000, 100_000) };
    let policy = json!({
        "tasks": { "organic_route": "both", "assignable_secs": DAY_SECS, "deadline_secs": DAY_SECS, "open_max": 20_000_000 },
        "lending": { "copies": 16, "proof_secs": DAY_SECS },
        "miners": { "cooldown_secs": 0, "throttle_secs": 0 },
        "submissions": { "wait_secs": 0 },
    });
    let runtime = load::runtime()?;
    println!("{}", machine::describe());

    let network = Network::start(Scoring::Scripted, &policy)?;
    runtime.block_on(end_at_once(&network, ending))?;
    drop(network);

    let mut network = Network::start(Scoring::None, &policy)?;
    runtime.block_on(grow(&network, [1000, 100_000, largest]))?;
    println!("peak memory {:.0} MB", machine::resident_peak_mb(network.pid())?);
    for _ in 0..3 {
        let secs = network.restart()?.as_secs_f64();
        println!("ready {secs:.1} s after kill -9, with {:.0} MB", machine::resident_peak_mb(network.pid())?);
    }
    Ok(())
}

async fn grow(network: &Network, sizes: [usize; 3]) -> anyhow::Result<()> {
    let key = [("x-api-key", network.api_key.as_str())];
    let now = UnixMs::from_secs(SystemTime::UNIX_EPOCH.elapsed()?.as_secs());
    let take = |validator| {
        let asked = GetTasks { proof: Proof::sign(&validator, now, [3; 32]), requested_task_count: 1 };
        Ok(request("POST", "/get_tasks", &[JSON], &serde_json::to_vec(&asked)?))
    };
    let takes = network::validators().map(take).collect::<anyhow::Result<Vec<_>>>()?;
    println!("µs of the server's CPU time for each call");
    println!(
        "     tasks  connections  get_status /v1/tasks/ID list of 20   get_tasks    add_task        pull      submit"
    );
    let mut stored = 0;
    for size in sizes {
        eprintln!("adding tasks up to {size} …");
        let (_, ids) = ask(network, CONNECTIONS[0], vec![add(network)], size - stored).await?;
        stored = size;
        let each =
            |path: &str| ids.iter().map(|id| request("GET", &format!("{path}{id}"), &key, b"")).collect();
        let list = request("GET", "/v1/tasks?limit=20", &key, b"");
        let calls = [
            (each("/get_status?id="), READS),
            (each("/v1/tasks/"), READS),
            (vec![list], WRITES),
            (takes.clone(), WRITES),
            (vec![add(network)], WRITES),
        ];
        let mut rows = CONNECTIONS.map(|connections| format!("{size:>10}{connections:>13}"));
        for (requests, count) in calls {
            for (row, connections) in rows.iter_mut().zip(CONNECTIONS) {
                until_idle(network).await?;
                let (spent, _) = ask(network, connections, Vec::clone(&requests), count).await?;
                row.push_str(&format!("{:>12.0}", micros_each(spent.cpu_secs, count)));
            }
        }
        for (row, connections) in rows.iter_mut().zip(CONNECTIONS) {
            until_idle(network).await?;
            row.extend(mine(network, connections).await?.map(|micros| format!("{micros:>12.0}")));
        }
        stored += CONNECTIONS.len() * WRITES;
        println!("{}", rows.join("\n"));
    }
    Ok(())
}

/// All miners pull a client's task and then submit, again and again. Returns the microseconds for each of the two.
/// A subnet has fewer miners than there are connections, so the others are only open.
async fn mine(network: &Network, connections: usize) -> anyhow::Result<[f64; 2]> {
    let mut idle = connect(network, connections).await?;
    let miners = network::miners().map(|keypair| Miner::with(keypair, network));
    let mut miners: Vec<(Miner, Connection)> = miners.map_while(|miner| Some((miner, idle.pop()?))).collect();
    let (result, cpu_secs) = (inputs::noise(RESULT_BYTES), || machine::cpu_secs(network.pid()));
    let (mut spent, mut calls) = ([0.0; 2], 0);
    while calls < WRITES {
        let start = cpu_secs()?;
        let tasks = try_join_all(miners.iter_mut().map(|(miner, connection)| miner.pull(connection))).await?;
        anyhow::ensure!(tasks.iter().all(|task| task.prompt == PROMPT), "a miner got no client's task");
        let pulled = cpu_secs()?;
        let submit = async |((miner, connection), task): (&mut (Miner, Connection), _)| {
            let answer = connection.exchange(&miner.submission(task, &result)).await?;
            anyhow::ensure!(answer.says("verdict pending"), "{}", String::from_utf8_lossy(answer.head));
            Ok(())
        };
        for (miners, tasks) in miners.chunks_mut(UPLOADS).zip(tasks.chunks(UPLOADS)) {
            try_join_all(miners.iter_mut().zip(tasks).map(submit)).await?;
        }
        spent = [spent[0] + pulled - start, spent[1] + cpu_secs()? - pulled];
        calls += miners.len();
    }
    Ok(spent.map(|cpu_secs| micros_each(cpu_secs, calls)))
}

/// Adds tasks, and moves the clock past their deadline.
async fn end_at_once(network: &Network, tasks: usize) -> anyhow::Result<()> {
    let (added, _) = ask(network, CONNECTIONS[0], vec![add(network)], tasks).await?;
    let added_later = until_idle(network).await?;
    let added = Spent { cpu_secs: added.cpu_secs + added_later.cpu_secs, ..added };
    let clock = json!({ "offset_ms": (DAY_SECS + 3600) * 1000 }).to_string();
    ask(network, 1, vec![request("POST", "/simulate/clock", &[JSON], clock.as_bytes())], 1).await?;
    let ended = until_idle(network).await?;
    let mut connection = Transport::Plain.connect(network.address()).await?;
    let admin_key = std::fs::read_to_string(network.scratch.path().join("data/admin-key"))?;
    let metrics =
        connection.exchange(&request("GET", "/metrics", &[("x-admin-key", admin_key.trim())], b"")).await?;
    let are_over = String::from_utf8_lossy(metrics.body).lines().any(|line| line == "sn17_open_tasks 0");
    anyhow::ensure!(are_over, "the network is idle, and tasks are still open");
    for (what, spent) in [("added", added), ("ended at once", ended)] {
        println!(
            "{tasks} tasks {what} in {:.0} s, {:.0} µs of CPU time each",
            spent.secs,
            micros_each(spent.cpu_secs, tasks)
        );
    }
    Ok(())
}

fn add(network: &Network) -> Vec<u8> {
    let body = json!({ "prompt": PROMPT }).to_string();
    request("POST", "/add_task", &[("x-api-key", &network.api_key), JSON], body.as_bytes())
}

#[expect(clippy::cast_precision_loss, reason = "millions are exact")]
fn micros_each(cpu_secs: f64, count: usize) -> f64 {
    cpu_secs * 1e6 / count as f64
}

/// Waits until the network has done next to nothing for two seconds.
async fn until_idle(network: &Network) -> anyhow::Result<Spent> {
    let (start, cpu_secs) = (Instant::now(), || machine::cpu_secs(network.pid()));
    let first = cpu_secs()?;
    loop {
        let spent = Spent { cpu_secs: cpu_secs()? - first, secs: start.elapsed().as_secs_f64() };
        tokio::time::sleep(Duration::from_secs(2)).await;
        if cpu_secs()? - first - spent.cpu_secs < 0.05 {
            return Ok(spent);
        }
    }
}

async fn connect(network: &Network, connections: usize) -> anyhow::Result<Vec<Connection>> {
    let mut connected = Vec::new();
    for _ in 0..connections {
        let mut connection =
            Transport::Plain.connect(network.address()).await.context("raise `ulimit -n`?")?;
        connection.exchange(&request("GET", "/healthz", &[], b"")).await?;
        connected.push(connection);
    }
    Ok(connected)
}

/// Sends the requests in turn until `count` are answered. Returns a sample of the ids in the answers, in no order.
async fn ask(
    network: &Network,
    connections: usize,
    requests: Vec<Vec<u8>>,
    count: usize,
) -> anyhow::Result<(Spent, Vec<String>)> {
    let connected = connect(network, connections).await?;
    let (requests, sent, mut clients) = (Arc::new(requests), Arc::new(AtomicUsize::new(0)), JoinSet::new());
    let (start, cpu_before) = (Instant::now(), machine::cpu_secs(network.pid())?);
    for mut connection in connected {
        let (requests, sent) = (Arc::clone(&requests), Arc::clone(&sent));
        clients.spawn(async move {
            let mut ids = Vec::new();
            while let Some(number) =
                Some(sent.fetch_add(1, Ordering::Relaxed)).filter(|number| *number < count)
            {
                let answer = connection.exchange(&requests[number % requests.len()]).await?;
                if number % count.div_ceil(SAMPLES) == 0 && answer.body.starts_with(br#"{"id""#) {
                    ids.extend(answer.json()?["id"].as_str().map(str::to_owned));
                }
            }
            // Closing is no part of a call.
            anyhow::Ok((ids, connection))
        });
    }
    let done = clients.join_all().await.into_iter().collect::<anyhow::Result<Vec<_>>>()?;
    let spent = Spent {
        cpu_secs: machine::cpu_secs(network.pid())? - cpu_before,
        secs: start.elapsed().as_secs_f64(),
    };
    Ok((spent, done.into_iter().flat_map(|(ids, _)| ids).collect()))
}
