//! The requests of a client's day: nine times `get_status`, one `get_result` of 1.5 MB, one `add_task`.

use std::sync::Arc;

use serde_json::json;
use tokio::runtime::Runtime;

use super::get_result::{RESULT_BYTES, done};
use crate::connection::{Transport, request};
use crate::contest::{Benchmark, Contest, Figure};
use crate::load::Target;
use crate::network::{Network, Scoring};
use crate::own_process::OwnProcess;
use crate::processors::{Part, keep_to};
use crate::{bare, load};

/// Clients at once.
const CONNECTIONS: usize = 64;
/// How often a client asks for the status of a task.
const STATUS_CALLS: usize = 9;

pub(crate) const BENCHMARK: Benchmark = Benchmark {
    figures: &[
        Figure { name: "http.day", unit: "requests/CPU s", budget: None },
        Figure { name: "http.day.rate", unit: "requests/s", budget: None },
    ],
    prepare: |_| {
        let (network, bare, result) = servers()?;
        contest(network, bare, &result, load::runtime()?, "all processors, which the clients use too")
    },
};

/// The same where the servers have one processor for themselves.
pub(crate) const ON_ONE: Benchmark = Benchmark {
    figures: &[
        Figure { name: "http.day.one", unit: "requests/CPU s", budget: None },
        Figure { name: "http.day.one.rate", unit: "requests/s", budget: None },
    ],
    prepare: |_| {
        let (network, bare, result) = keep_to(Part::One, servers)?;
        contest(network, bare, &result, load::sleepless_runtime()?, "one processor")
    },
};

fn servers() -> anyhow::Result<(Network, OwnProcess, Vec<u8>)> {
    // One result ends the task.
    let rules = json!({ "tasks": { "copies": 1, "first_result_secs": 0, "open_max": 10_000_000 } });
    let network = Network::start(Scoring::Scripted, &rules)?;
    let result = crate::inputs::noise(RESULT_BYTES);
    bare::put_result(&network.scratch, &result)?;
    let bare = bare::start(&network.scratch)?;
    Ok((network, bare, result))
}

fn contest(
    network: Network,
    bare: OwnProcess,
    result: &[u8],
    runtime: Arc<Runtime>,
    processors: &str,
) -> anyhow::Result<Contest> {
    let transport = Transport::tls(&network.scratch)?;
    let get = runtime.block_on(done(&network, result))?;
    let days = Arc::new(days(&network, get));
    let bare_target = Target { address: bare.address, pid: bare.pid() };
    let (same_runtime, same_transport, same_days) =
        (Arc::clone(&runtime), transport.clone(), Arc::clone(&days));
    Ok(Contest {
        variant: Box::new(move || {
            Ok(runtime.block_on(load::run_in_turn(&transport, network.target(), &days))?.figures())
        }),
        baseline: Box::new(move || {
            let _alive = &bare;
            let run = load::run_in_turn(&same_transport, bare_target, &same_days);
            Ok(same_runtime.block_on(run)?.figures())
        }),
        note: format!(
            "{processors}, {CONNECTIONS} connections, HTTP/1.1 over TLS; baseline: bare axum handlers"
        ),
        is_judged: true,
    })
}

/// The requests of each client. They begin at different times of their day.
fn days(network: &Network, get_result: Vec<u8>) -> Vec<Vec<Arc<Vec<u8>>>> {
    let headers = [("x-api-key", network.api_key.as_str()), ("content-type", "application/json")];
    let add = Arc::new(request("POST", "/add_task", &headers, br#"{"prompt":"a red wooden robot"}"#));
    let status = String::from_utf8_lossy(&get_result).replacen("/get_result", "/get_status", 1);
    let status = Arc::new(status.into_bytes());
    let mut day = vec![add, Arc::new(get_result)];
    day.extend((0..STATUS_CALLS).map(|_| Arc::clone(&status)));
    let beginning_at = |client: usize| {
        let mut day = day.clone();
        let begin = client % day.len();
        day.rotate_left(begin);
        day
    };
    (0..CONNECTIONS).map(beginning_at).collect()
}
