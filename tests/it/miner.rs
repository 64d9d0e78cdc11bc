//! A miner that signs as the bittensor SDK does.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use sn17_core::{Hotkey, ss58};
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::{self, Axon, DendriteRequest, Signing, Submission};

use crate::server::{Answer, Server};

const IP: &str = "192.0.2.1";
const UUID: &str = "0c4b5f0e-black-box";
/// How long a miner waits for the answer to a submission, as the subnet's own does. No network waits longer for a verdict.
pub(crate) const TIMEOUT_SECS: f64 = 300.0;
/// The `submissions.wait_secs` of networks whose verdicts take their time, so that a busy machine has them in the first answer.
pub(crate) const WAIT_SECS: u64 = 280;
/// Parts of the refusals of a host whose memory is taken, and of one that takes few uploads of the same miner at once;
/// and how long that lasts at most.
const TOO_MANY_OF_ALL: (u16, &str) = (503, "too many submissions are being received");
const TOO_MANY_OF_ONE: (u16, &str) = (429, "too many submissions at once");
const TAKEN_WITHIN: Duration = Duration::from_secs(120);
/// The pause before the first retry. It doubles up to the refusal's `Retry-After`.
const FIRST_BACKOFF: Duration = Duration::from_millis(250);
/// A verdict comes within this, on a machine that has much else to do.
const SCORED_WITHIN: Duration = Duration::from_secs(300);
/// The pause before a pending verdict is asked for again.
const ASK_AGAIN_AFTER: Duration = Duration::from_millis(250);

/// A task as a miner knows it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Task {
    pub(crate) id: String,
    pub(crate) prompt: String,
}

/// A miner; number `n` of a network has the uid `n`.
#[derive(Debug)]
pub(crate) struct Miner {
    pub(crate) keypair: Arc<Keypair>,
    pub(crate) number: u16,
    /// Sent with each request, which the server holds against the clock.
    last_nonce: AtomicU64,
    /// How long it waits for an answer to a submission.
    pub(crate) timeout_secs: f64,
}

impl Miner {
    /// Miner `number` of a network that is a process; its key is the same in every one of them.
    pub(crate) fn new(number: u16) -> Self {
        Self::of(7, number)
    }

    /// Miner `number` of the network of this seed.
    pub(crate) fn of(seed: u64, number: u16) -> Self {
        Self {
            keypair: Arc::new(keypair(seed, number)),
            number,
            last_nonce: AtomicU64::new(0),
            timeout_secs: TIMEOUT_SECS,
        }
    }

    /// How a metagraph lists it: its number as uid, and a tenth of that as incentive in hundredths.
    pub(crate) fn neuron(&self) -> Value {
        let incentive = f64::from(self.number) / 1000.0;
        json!({ "uid": self.number, "hotkey": self.address(), "stake": 0.0, "incentive": incentive })
    }

    pub(crate) fn address(&self) -> String {
        ss58::encode(&self.keypair.hotkey())
    }

    pub(crate) fn pull_request(&self, server: &Server) -> DendriteRequest {
        synapse::pull_task(&axon(server), &self.signing(server))
    }

    /// A signed `SubmitResults` with its signed consent.
    pub(crate) fn submit_request(&self, server: &Server, task: &Task, results: &[u8]) -> DendriteRequest {
        self.submit_encoder(server, task, results)()
    }

    fn submit_encoder(
        &self,
        server: &Server,
        task: &Task,
        results: &[u8],
    ) -> impl FnOnce() -> DendriteRequest + use<> {
        let Signing { nonce, randomness, .. } = self.signing(server);
        let (axon, keypair, timeout_secs) = (axon(server), Arc::clone(&self.keypair), self.timeout_secs);
        let (task_id, prompt, results) = (task.id.clone(), task.prompt.clone(), results.to_vec());
        let submit_time = i64::try_from(server.now_ms() * 1_000_000).unwrap();
        move || {
            let (task_id, prompt, results) = (&*task_id, &*prompt, &*results);
            let submission =
                Submission { task_id, prompt, results, submit_time, timeout_secs, randomness: [3; 32] };
            let signing = Signing { keypair: &keypair, ip: IP, nonce, uuid: UUID, randomness };
            synapse::submit_results(&axon, &signing, &submission)
        }
    }

    pub(crate) async fn pull(&self, server: &Server) -> Answer {
        server.synapse(self.pull_request(server)).await
    }

    /// Submits. A deployment is asked until it has the verdict, since other tests' submissions count towards the backlog
    /// at which it stops waiting. The Python miners, who have it to themselves, check that the first answer has one.
    pub(crate) async fn submit(&self, server: &Server, task: &Task, results: &[u8]) -> Answer {
        let submit = || self.submit_once(server, task, results);
        if server.is_deployed() { settled(submit).await } else { submit().await }
    }

    /// The first answer other than that the host is full. Its verdict may be pending.
    pub(crate) async fn submit_once(&self, server: &Server, task: &Task, results: &[u8]) -> Answer {
        taken(async || {
            // Encoding megabytes would block the test's only thread. Another request may have just taken an idle connection,
            // which the server closes meanwhile.
            let request = tokio::task::spawn_blocking(self.submit_encoder(server, task, results));
            server.synapse(request.await.unwrap()).await
        })
        .await
    }

    /// Pulls; there must be a task.
    pub(crate) async fn task(&self, server: &Server) -> Task {
        let answer = self.pull(server).await;
        answer.task().unwrap_or_else(|| panic!("no task: {}", answer.text()))
    }

    fn signing(&self, server: &Server) -> Signing<'_> {
        let now = server.now_ms() * 1_000_000;
        let nonce =
            self.last_nonce.try_update(Ordering::SeqCst, Ordering::SeqCst, |last| Some(now.max(last + 1)));
        let nonce = now.max(nonce.unwrap() + 1);
        Signing { keypair: &self.keypair, ip: IP, nonce, uuid: UUID, randomness: [5; 32] }
    }
}

/// The answer to a submission, sent again after a moment if the host takes no more at once, be it of all miners or of
/// this one: an edge has memory for a few, and the tests of a deployment share it. Each is to be signed anew.
///
/// A refused attempt costs the table a read and a write, so retries without backoff slow down the uploads that they wait for.
pub(crate) async fn taken(mut submit: impl AsyncFnMut() -> Answer) -> Answer {
    let (started, mut backoff) = (Instant::now(), FIRST_BACKOFF);
    loop {
        let answer = submit().await;
        let is_full = [TOO_MANY_OF_ALL, TOO_MANY_OF_ONE]
            .iter()
            .any(|(status, part)| answer.status == *status && answer.text().contains(part));
        if !is_full || started.elapsed() > TAKEN_WITHIN {
            return answer;
        }
        tokio::time::sleep(backoff).await;
        backoff = (2 * backoff).min(Duration::from_secs(answer.header("retry-after").parse().unwrap()));
    }
}

/// The answer to a submission, sent again while its verdict is pending.
pub(crate) async fn settled(mut submit: impl AsyncFnMut() -> Answer) -> Answer {
    let started = Instant::now();
    loop {
        let answer = submit().await;
        if answer.status != 200 || answer.message() != "Success; verdict pending" {
            return answer;
        }
        assert!(started.elapsed() < SCORED_WITHIN, "it is never scored");
        tokio::time::sleep(ASK_AGAIN_AFTER).await;
    }
}

fn keypair(seed: u64, number: u16) -> Keypair {
    let mut secret = [7; 32];
    secret[..2].copy_from_slice(&number.to_le_bytes());
    secret[2..10].copy_from_slice(&seed.to_le_bytes());
    Keypair::from_mini_secret(&secret)
}

fn axon(server: &Server) -> Axon {
    let validator: Hotkey = server.validator;
    Axon { ip: "127.0.0.1".into(), port: 4443, hotkey: validator }
}
