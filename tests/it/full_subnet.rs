//! Ten minutes of a full subnet's results through one Worker instance.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use serde_json::json;
use tokio::time::Instant;

use crate::deployment::DeployedHost;
use crate::edge::{check_worker_memory, worker_log};
use crate::host::Host;
use crate::miner::Miner;
use crate::payload::Random;
use crate::server::Server;
use crate::uploads::{RESULT_BYTES, Signature, upload};

const RUN_MS: u64 = 600_000;
/// 256 miners with a cooldown of five minutes submit 51 results a minute.
const RESULTS: usize = 510;
/// Each of them submits more often, which the deployment's short cooldown allows.
const MINERS: u16 = 128;
const FORWARDED: &str = "a submission goes to the stack";

#[tokio::test]
#[ignore = "takes ten minutes; docs/reference/measurements.md has the command"]
async fn ten_minutes_through_the_worker() {
    let host = Host::deployed(DeployedHost::Worker).await;
    let server = host.with_clients(MINERS, json!({})).await;
    let mut random = Random::new(51);
    let result = random.bytes(RESULT_BYTES);
    let miners = Vec::from_iter((1..=MINERS).map(|number| server.miner(number)));
    // Independent times, so that results arrive in bursts.
    let mut starts_ms = Vec::from_iter((0..RESULTS).map(|_| random.below(RUN_MS)));
    starts_ms.sort_unstable();
    let (begun, forwarded_before) = (Instant::now(), worker_log().matches(FORWARDED).count());
    let rounds = starts_ms.into_iter().zip(miners.iter().cycle()).map(|(start_ms, miner)| {
        let duration = Duration::from_millis(2_000 + random.below(6_001));
        play_round(&server, miner, &result, begun + Duration::from_millis(start_ms), duration)
    });
    let (outcomes, mut delays): (Vec<_>, Vec<_>) = join_all(rounds).await.into_iter().unzip();
    let mut counts = BTreeMap::<_, usize>::new();
    for outcome in &outcomes {
        *counts.entry(outcome).or_default() += 1;
    }
    delays.sort_unstable();
    let forwarded = worker_log().matches(FORWARDED).count() - forwarded_before;
    println!("{counts:#?}\nforwarded to the stack: {forwarded} of {RESULTS}");
    println!(
        "time beyond the upload: median {:.1?}, longest {:.1?}",
        delays[RESULTS / 2],
        delays[RESULTS - 1]
    );
    check_worker_memory(host);
    assert!(outcomes.iter().all(|outcome| outcome.contains("200 Success")));
}

/// Pulls and submits once. Returns the outcome, and how much longer than its upload the submission took.
async fn play_round(
    server: &Server,
    miner: &Miner,
    result: &[u8],
    start: Instant,
    duration: Duration,
) -> (String, Duration) {
    tokio::time::sleep_until(start).await;
    let signature = if miner.number.is_multiple_of(2) { Signature::Dendrite } else { Signature::Btauth };
    let task = signature.pull(server, miner).await;
    let request = signature.submission(server, miner, &task, result);
    let sent = Instant::now();
    let answer = upload(server, request, duration).await;
    let message = if answer.status == 200 { answer.message().to_owned() } else { answer.text() };
    (format!("{signature:?}: {} {message}", answer.status), sent.elapsed().saturating_sub(duration))
}
