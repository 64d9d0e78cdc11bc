//! Many uploads at once, honest and forged. No miner here sends a result twice.

use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use http_body::{Body, Frame};
use serde_json::json;
use sha2::{Digest as _, Sha256};
use sn17_core::ss58;
use sn17_wire::synapse::DendriteRequest;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio::time::{Sleep, sleep};

use crate::host::{Host, on_every_host};
use crate::miner::{Miner, Task};
use crate::payload::Random;
use crate::server::{Answer, Server};

/// The size of a real 404-GEN result.
pub(crate) const RESULT_BYTES: usize = 3_500_000;
const MINERS: u16 = 16;
const PIECE_BYTES: usize = 64 << 10;

on_every_host!(
    sixteen_dendrite_results_arrive_at_once,
    sixteen_btauth_results_arrive_at_once,
    #[ignore = "takes 512 MiB of memory; `cargo xtask ci long` runs it"]
    in_1_stalled_forgeries_block_no_signed_request,
);

#[derive(Clone, Copy, Debug)]
pub(crate) enum Signature {
    Dendrite,
    Btauth,
}

impl Signature {
    /// Replaces a dendrite's headers if need be.
    fn sign(self, server: &Server, miner: &Miner, request: DendriteRequest) -> DendriteRequest {
        let Self::Btauth = self else { return request };
        let header = |name| request.headers.iter().find(|header| header.0 == name).unwrap().1.clone();
        let (nonce, timeout) = (header("bt_header_dendrite_nonce"), header("timeout"));
        let (sender, receiver) = (miner.address(), ss58::encode(&server.validator));
        let (path, hash) = (request.path, hex::encode(Sha256::digest(&request.body)));
        let message = format!("btauth/1\nsr25519\nPOST\n{path}\n{hash}\n{nonce}\n{sender}\n{receiver}");
        let signature = hex::encode(miner.keypair.sign(message.as_bytes(), [0; 32]));
        let headers = vec![
            ("x-bittensor-version", "1".to_owned()),
            ("x-bittensor-hotkey", sender),
            ("x-bittensor-receiver", receiver),
            ("x-bittensor-nonce", nonce),
            ("x-bittensor-signature", format!("0x{signature}")),
            ("content-type", "application/json".to_owned()),
            ("timeout", timeout),
        ];
        DendriteRequest { headers, ..request }
    }

    pub(crate) async fn pull(self, server: &Server, miner: &Miner) -> Task {
        let answer = server.synapse(self.sign(server, miner, miner.pull_request(server))).await;
        answer.task().unwrap_or_else(|| panic!("no task: {}", answer.text()))
    }

    pub(crate) fn submission(
        self,
        server: &Server,
        miner: &Miner,
        task: &Task,
        result: &[u8],
    ) -> DendriteRequest {
        self.sign(server, miner, miner.submit_request(server, task, result))
    }
}

/// Sends a request once, with its body spread evenly over `duration`.
pub(crate) async fn upload(server: &Server, mut request: DendriteRequest, duration: Duration) -> Answer {
    let body = std::mem::take(&mut request.body);
    let pieces = Vec::from_iter(body.chunks(PIECE_BYTES).map(Bytes::copy_from_slice));
    let pause = duration / u32::try_from(pieces.len()).unwrap();
    let paced = Paced { pieces: pieces.into_iter(), pause, timer: Box::pin(sleep(pause)) };
    let request = server.synapse_request(request).header("content-length", body.len());
    drop(body);
    Answer::read(request.body(reqwest::Body::wrap(paced)).send().await.unwrap()).await.unwrap()
}

/// Pauses before each piece. It has no schedule, so a miner that had to wait is not faster afterwards.
struct Paced {
    pieces: std::vec::IntoIter<Bytes>,
    pause: Duration,
    timer: Pin<Box<Sleep>>,
}

impl Body for Paced {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        ready!(self.timer.as_mut().poll(context));
        self.timer = Box::pin(sleep(self.pause));
        Poll::Ready(self.pieces.next().map(|piece| Ok(Frame::data(piece))))
    }
}

#[track_caller]
fn assert_taken(answer: &Answer) {
    assert!(
        answer.message().starts_with("Success"),
        "{} {} {}",
        answer.status,
        answer.message(),
        answer.text()
    );
}

async fn sixteen_dendrite_results_arrive_at_once(host: Host) {
    submit_at_once(host, Signature::Dendrite).await;
}

async fn sixteen_btauth_results_arrive_at_once(host: Host) {
    submit_at_once(host, Signature::Btauth).await;
}

async fn submit_at_once(host: Host, signature: Signature) {
    // Alone, because they take all of an edge's memory for submissions.
    let server = host.with_clients(MINERS, json!({})).await;
    let result = Random::new(16).bytes(RESULT_BYTES);
    let mut assignments = Vec::new();
    for miner in (1..=MINERS).map(|number| server.miner(number)) {
        assignments.push((signature.pull(&server, &miner).await, miner));
    }
    let requests =
        assignments.iter().map(|(task, miner)| signature.submission(&server, miner, task, &result));
    let answers = join_all(requests.map(|request| upload(&server, request, Duration::from_secs(2)))).await;
    answers.iter().for_each(assert_taken);
    #[cfg(feature = "hosts")]
    crate::edge::check_worker_memory(host);
}

async fn in_1_stalled_forgeries_block_no_signed_request(host: Host) {
    let server = host.with_clients(1, json!({})).await;
    let miner = server.miner(1);
    // Together they are more than the host's memory for unverified bodies.
    let forged_bytes = if server.is_deployed() { 4 << 20 } else { 47 << 20 };
    let mut stalled = Vec::new();
    for _ in 0..12 {
        stalled.push(stall_forgery(&server, &miner, forged_bytes).await);
    }
    let task = Signature::Btauth.pull(&server, &miner).await;
    let request = Signature::Btauth.submission(&server, &miner, &task, &Random::new(1).bytes(RESULT_BYTES));
    assert_taken(&upload(&server, request, Duration::ZERO).await);
}

/// Sends all but the last byte of a body that the miner has not signed, in the miner's name and from its address.
async fn stall_forgery(server: &Server, miner: &Miner, bytes: usize) -> TcpStream {
    let mut head = format!("POST /SubmitResults HTTP/1.1\r\nhost: {}\r\n", server.address());
    for (name, value) in Signature::Btauth.sign(server, miner, miner.pull_request(server)).headers {
        head += &format!("{name}: {value}\r\n");
    }
    head += &format!("content-length: {}\r\n\r\n", bytes + 1);
    let mut connection = TcpStream::connect(server.address()).await.unwrap();
    connection.write_all(head.as_bytes()).await.unwrap();
    connection.write_all(&vec![b' '; bytes]).await.unwrap();
    connection
}
