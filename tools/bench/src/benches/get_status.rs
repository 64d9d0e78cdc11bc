//! `get_status` through the whole stack: TLS, HTTP, limits, key, ledger.

use std::sync::Arc;

use serde_json::json;

use crate::connection::{Transport, request};
use crate::contest::{Benchmark, Budget, Contest, Figure};
use crate::load::Target;
use crate::network::{Network, Scoring};
use crate::processors::{Part, keep_to};
use crate::scratch::Scratch;
use crate::{bare, load};

/// Connections, each of which asks for a task of its own.
const CONNECTIONS: usize = 64;

pub(crate) const BENCHMARK: Benchmark = Benchmark {
    figures: &[
        // By CPU time, because the rate of one pair of runs says more about what else the machine does.
        Figure { name: "http.get_status.tls", unit: "requests/CPU s", budget: Some(Budget::RatioMin(0.6)) },
        Figure { name: "http.get_status.tls.rate", unit: "requests/s", budget: None },
    ],
    prepare: |_| prepare("HTTP/1.1 over TLS", Transport::tls),
};

pub(crate) const OVER_HTTP3: Benchmark = Benchmark {
    figures: &[
        Figure { name: "http.get_status.http3", unit: "requests/CPU s", budget: Some(Budget::RatioMin(0.6)) },
        Figure { name: "http.get_status.http3.rate", unit: "requests/s", budget: None },
    ],
    prepare: |_| prepare("HTTP/3", Transport::http3),
};

fn prepare(name: &str, transport: fn(&Scratch) -> anyhow::Result<Transport>) -> anyhow::Result<Contest> {
    let (network, bare) = keep_to(Part::One, || {
        let network = Network::start(Scoring::None, &json!({}))?;
        let bare = bare::start(&network.scratch)?;
        Ok((network, bare))
    })?;
    let runtime = load::sleepless_runtime()?;
    let transport = runtime.block_on(async { transport(&network.scratch) })?;
    let requests = Arc::new(runtime.block_on(requests(&network))?);
    let bare_target = Target { address: bare.address, pid: bare.pid() };
    let (same_runtime, same_transport, same_requests) =
        (Arc::clone(&runtime), transport.clone(), Arc::clone(&requests));
    Ok(Contest {
        variant: Box::new(move || {
            Ok(runtime.block_on(load::run(&transport, network.target(), &requests))?.figures())
        }),
        baseline: Box::new(move || {
            let _alive = &bare;
            Ok(same_runtime.block_on(load::run(&same_transport, bare_target, &same_requests))?.figures())
        }),
        note: format!("one processor, {CONNECTIONS} connections, {name}; baseline: a bare axum JSON handler"),
        is_judged: true,
    })
}

async fn requests(network: &Network) -> anyhow::Result<Vec<Arc<Vec<u8>>>> {
    let key = ("x-api-key", network.api_key.as_str());
    let json = ("content-type", "application/json");
    let add = request("POST", "/add_task", &[key, json], br#"{"prompt":"a red wooden robot"}"#);
    let mut connection = Transport::Plain.connect(network.address()).await?;
    let mut requests = Vec::with_capacity(CONNECTIONS);
    for _ in 0..CONNECTIONS {
        let added = connection.exchange(&add).await?.json()?;
        let path = format!("/get_status?id={}", added["id"].as_str().unwrap_or_default());
        requests.push(Arc::new(request("GET", &path, &[key], b"")));
    }
    Ok(requests)
}
