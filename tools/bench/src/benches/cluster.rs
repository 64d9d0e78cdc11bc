//! How long it takes until a cluster knows that one of its gateways has another task.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde_json::json;
use sn17_wire::validators::TasksReply;

use crate::connection::{Connection, Transport, request};
use crate::contest::{Benchmark, Contest, Figure, Size};
use crate::load;
use crate::network::{Network, Scoring};

/// Changes in one run, whose mean counts.
const CHANGES: u32 = 4;
/// Who has not heard of a change by then never will.
const KNOWN_WITHIN: Duration = Duration::from_secs(20);
/// How often a gateway is asked what it knows.
const ASK_EVERY: Duration = Duration::from_millis(5);

pub(crate) const BENCHMARK: Benchmark =
    Benchmark { figures: &[Figure { name: "cluster.change_known", unit: "ms", budget: None }], prepare };

fn prepare(_: Size) -> anyhow::Result<Contest> {
    let rules = json!({ "tasks": { "organic_route": "both" } });
    let changing = Network::start(Scoring::None, &rules)?;
    let other = Network::start_beside(Some(changing.address()), Scoring::None, &rules)?;
    let runtime = load::runtime()?;
    let mut far = runtime.block_on(Watch::new(&changing, other.address()))?;
    let mut near = runtime.block_on(Watch::new(&changing, changing.address()))?;
    let same_runtime = Arc::clone(&runtime);
    Ok(Contest {
        variant: Box::new(move || {
            let _alive = &other;
            Ok(vec![runtime.block_on(far.mean_ms())?])
        }),
        baseline: Box::new(move || {
            let _alive = &changing;
            Ok(vec![same_runtime.block_on(near.mean_ms())?])
        }),
        note: "from a new task until another gateway lists it; baseline: until its own gateway does"
            .to_owned(),
        is_judged: true,
    })
}

/// Adds tasks to one gateway, and watches what another one, or the same, says of it.
struct Watch {
    changing: Connection,
    asked: Connection,
    add: Vec<u8>,
}

impl Watch {
    async fn new(changing: &Network, asked: SocketAddr) -> anyhow::Result<Self> {
        let headers = [("x-api-key", changing.api_key.as_str()), ("content-type", "application/json")];
        Ok(Self {
            add: request("POST", "/add_task", &headers, br#"{"prompt":"a red wooden robot"}"#),
            changing: Transport::Plain.connect(changing.address()).await?,
            asked: Transport::Plain.connect(asked).await?,
        })
    }

    /// How long a change takes to be known, in milliseconds.
    async fn mean_ms(&mut self) -> anyhow::Result<f64> {
        let mut total = Duration::ZERO;
        for _ in 0..CHANGES {
            let before = self.tasks().await?;
            let start = Instant::now();
            self.changing.exchange(&self.add).await?;
            while self.tasks().await? == before {
                anyhow::ensure!(start.elapsed() < KNOWN_WITHIN, "a new task is not known");
                tokio::time::sleep(ASK_EVERY).await;
            }
            total += start.elapsed();
        }
        Ok((total / CHANGES).as_secs_f64() * 1000.0)
    }

    /// How many tasks there are by what the asked gateway knows. Only the changing one has any.
    async fn tasks(&mut self) -> anyhow::Result<u64> {
        let answer = self.asked.exchange(&request("GET", "/get_load", &[], b"")).await?;
        let reply: TasksReply = serde_json::from_slice(answer.body)?;
        Ok(reply.gateways.iter().map(|gateway| gateway.available_tasks).sum())
    }
}
