//! Keep-alive connections that ask as fast as they are answered.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::runtime::Runtime;
use tokio::task::JoinSet;

use crate::connection::{Connection, Transport};
use crate::machine;
use crate::processors::{Part, keep_to};

/// How long one run lasts.
const RUN: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug)]
pub(crate) struct Target {
    pub(crate) address: SocketAddr,
    pub(crate) pid: u32,
}

/// What one run came to.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Throughput {
    /// Answers in a second of time.
    pub(crate) per_sec: f64,
    /// Answers in a second of the server's CPU time.
    pub(crate) per_cpu_sec: f64,
}

impl Throughput {
    /// As figures: by CPU time first, which other work on the machine disturbs least.
    pub(crate) fn figures(self) -> Vec<f64> {
        vec![self.per_cpu_sec, self.per_sec]
    }
}

/// A runtime for the asking side.
pub(crate) fn runtime() -> anyhow::Result<Arc<Runtime>> {
    Ok(Arc::new(tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?))
}

/// A runtime for the asking side of servers that have a processor of their own. It never sleeps: to wake a client takes a
/// server on a virtual machine up to a tenth of the time of a small request, and the slower one of two would have to do it
/// more often.
pub(crate) fn sleepless_runtime() -> anyhow::Result<Arc<Runtime>> {
    let runtime = keep_to(Part::Others, || {
        Ok(tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?)
    })?;
    runtime.spawn(async {
        loop {
            tokio::task::yield_now().await;
        }
    });
    Ok(Arc::new(runtime))
}

/// Asks for some seconds, each connection its own request again and again. Handshakes and the first answers do not
/// count.
pub(crate) async fn run(
    transport: &Transport,
    target: Target,
    requests: &[Arc<Vec<u8>>],
) -> anyhow::Result<Throughput> {
    let requests: Vec<_> = requests.iter().map(|request| vec![Arc::clone(request)]).collect();
    run_in_turn(transport, target, &requests).await
}

/// Like [`run`], but each connection has several requests, which it sends in turn.
pub(crate) async fn run_in_turn(
    transport: &Transport,
    target: Target,
    requests: &[Vec<Arc<Vec<u8>>>],
) -> anyhow::Result<Throughput> {
    let mut connections = Vec::with_capacity(requests.len());
    for requests in requests {
        let mut connection = transport.connect(target.address).await?;
        if let Some(first) = requests.first() {
            connection.exchange(first).await?;
        }
        connections.push((connection, requests.clone()));
    }
    let cpu_before = machine::cpu_secs(target.pid)?;
    let start = Instant::now();
    let mut asking = JoinSet::new();
    for (connection, requests) in connections {
        asking.spawn(ask(connection, requests, start + RUN));
    }
    let mut answers = 0;
    while let Some(count) = asking.join_next().await {
        answers += count??;
    }
    let (answers, secs) = (f64::from(answers), start.elapsed().as_secs_f64());
    let cpu_secs = machine::cpu_secs(target.pid)? - cpu_before;
    Ok(Throughput { per_sec: answers / secs, per_cpu_sec: answers / cpu_secs })
}

async fn ask(mut connection: Connection, requests: Vec<Arc<Vec<u8>>>, until: Instant) -> anyhow::Result<u32> {
    let mut answers = 0;
    for request in requests.iter().cycle().take_while(|_| Instant::now() < until) {
        connection.exchange(request).await?;
        answers += 1;
    }
    Ok(answers)
}
