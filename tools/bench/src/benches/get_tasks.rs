//! `get_tasks` through the whole stack: a validator's signature, ten tasks that are lent durably, the list of gateways.
//!
//! To check the signature takes a server some three times as long as all else that a bare handler does, so there are two
//! baselines. The budget stands against the one that checks it, too: a quarter of the other's speed leaves hardly any time
//! for ten durable loans.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use serde_json::json;
use sn17_core::UnixMs;
use sn17_wire::validators::{GetTasks, Proof};

use crate::connection::{Transport, request};
use crate::contest::{Benchmark, Budget, Contest, Figure, Size};
use crate::load::Target;
use crate::network::{Network, Scoring};
use crate::{bare, load, network};

/// Tasks are passed over for good only when they are older than this. Before, each request looks at them again.
const SETTLED_AFTER: Duration = Duration::from_secs(10);
const TASKS: u64 = 10;
/// Tasks that wait, enough for all runs: each validator gets each of them once.
const WAITING: usize = 100_000;

pub(crate) const BENCHMARK: Benchmark = Benchmark {
    figures: &[
        Figure { name: "http.get_tasks", unit: "requests/CPU s", budget: None },
        Figure { name: "http.get_tasks.rate", unit: "requests/s", budget: None },
        Figure {
            name: "http.get_tasks.proven",
            unit: "requests/CPU s",
            budget: Some(Budget::RatioMin(0.22)),
        },
    ],
    prepare,
};

fn prepare(_: Size) -> anyhow::Result<Contest> {
    let network = Network::start(
        Scoring::None,
        &json!({
            "tasks": { "organic_route": "both", "assignable_secs": 86_400, "deadline_secs": 86_400 },
            // The signatures are made once.
            "lending": { "copies": 16, "proof_secs": 86_400 },
        }),
    )?;
    let bare = bare::start(&network.scratch)?;
    let runtime = load::runtime()?;
    runtime.block_on(fill(&network))?;
    let now = SystemTime::UNIX_EPOCH.elapsed()?.as_secs();
    let mut bodies = Vec::new();
    for validator in network::validators() {
        let proof = Proof::sign(&validator, UnixMs::from_secs(now), [3; 32]);
        bodies.push(serde_json::to_vec(&GetTasks { proof, requested_task_count: TASKS })?);
    }
    let to = |path| -> Vec<_> {
        let post = |body: &Vec<u8>| request("POST", path, &[("content-type", "application/json")], body);
        bodies.iter().map(|body| Arc::new(post(body))).collect()
    };
    let (requests, proven) = (to("/get_tasks"), to("/proven/get_tasks"));
    let (same_runtime, same_requests) = (Arc::clone(&runtime), requests.clone());
    let bare_target = Target { address: bare.address, pid: bare.pid() };
    let connections = requests.len();
    Ok(Contest {
        variant: Box::new(move || {
            let run = runtime.block_on(load::run(&Transport::Plain, network.target(), &requests))?;
            Ok([run.figures(), vec![run.per_cpu_sec]].concat())
        }),
        baseline: Box::new(move || {
            let _alive = &bare;
            let run = |requests| same_runtime.block_on(load::run(&Transport::Plain, bare_target, requests));
            Ok([run(&same_requests)?.figures(), vec![run(&proven)?.per_cpu_sec]].concat())
        }),
        note: format!(
            "{connections} connections, HTTP/1.1; baseline: a bare axum handler that answers ten tasks in JSON; \
             proven: after it has checked the signature"
        ),
        is_judged: true,
    })
}

async fn fill(network: &Network) -> anyhow::Result<()> {
    let headers = [("x-api-key", network.api_key.as_str()), ("content-type", "application/json")];
    let add = Arc::new(request("POST", "/add_task", &headers, br#"{"prompt":"a red wooden robot"}"#));
    let mut clients = tokio::task::JoinSet::new();
    for _ in 0..64 {
        let mut connection = Transport::Plain.connect(network.address()).await?;
        let add = Arc::clone(&add);
        clients.spawn(async move {
            for _ in 0..WAITING / 64 {
                connection.exchange(&add).await?;
            }
            anyhow::Ok(())
        });
    }
    while let Some(client) = clients.join_next().await {
        client??;
    }
    tokio::time::sleep(SETTLED_AFTER).await;
    Ok(())
}
