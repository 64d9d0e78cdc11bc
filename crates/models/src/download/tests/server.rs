//! A small server whose answers are given beforehand.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Notify;

/// The longest time that a server runs.
const RUNS_FOR: Duration = Duration::from_secs(600);

/// What a server does on a connection, after it has read a request.
#[derive(Clone)]
pub(super) enum Step {
    Send(Vec<u8>),
    /// Waits for the test.
    Wait(Arc<Notify>),
}

pub(super) struct Server {
    pub(super) host: String,
    /// The head of each request, in lower case.
    requests: Arc<Mutex<Vec<String>>>,
}

impl Server {
    /// Starts a server that gives one answer to each connection, in this order, and then closes its port.
    pub(super) async fn start(answers: impl IntoIterator<Item = Vec<Step>>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let host = listener.local_addr().unwrap().to_string();
        let requests = Arc::new(Mutex::new(Vec::new()));
        let (seen, answers) = (Arc::clone(&requests), answers.into_iter().collect::<Vec<_>>());
        tokio::spawn(tokio::time::timeout(RUNS_FOR, async move {
            let mut connections = tokio::task::JoinSet::new();
            for answer in answers {
                let (stream, _) = listener.accept().await.unwrap();
                connections.spawn(answer_one(stream, answer, Arc::clone(&seen)));
            }
            drop(listener);
            connections.join_all().await;
        }));
        Self { host, requests }
    }

    /// The first line of each request, and where it asked the file to begin.
    pub(super) fn requests(&self) -> Vec<String> {
        let line = |request: &str| request.lines().next().unwrap().trim_end_matches(" http/1.1").to_owned();
        let lines: Vec<_> = self.requests.lock().unwrap().iter().map(|request| line(request)).collect();
        lines
            .iter()
            .zip(self.headers("range", "all"))
            .map(|(line, range)| format!("{line} {range}"))
            .collect()
    }

    /// A header of each request.
    pub(super) fn headers(&self, name: &str, absent: &str) -> Vec<String> {
        let value = |request: &String| {
            request
                .lines()
                .find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
                .unwrap_or(absent)
                .to_owned()
        };
        self.requests.lock().unwrap().iter().map(value).collect()
    }
}

async fn answer_one(mut stream: TcpStream, answer: Vec<Step>, seen: Arc<Mutex<Vec<String>>>) {
    let mut request = Vec::new();
    while !request.ends_with(b"\r\n\r\n") {
        let Ok(byte) = stream.read_u8().await else { return };
        request.push(byte);
    }
    seen.lock().unwrap().push(String::from_utf8(request).unwrap().to_lowercase());
    for step in answer {
        match step {
            // The client may hang up before it has read everything.
            Step::Send(bytes) => drop(stream.write_all(&bytes).await),
            Step::Wait(test) => test.notified().await,
        }
    }
}

/// An answer with a status line, more headers and a body.
pub(super) fn answer(status: &str, headers: &[&str], body: &[u8]) -> Vec<Step> {
    let headers: String = headers.iter().map(|header| format!("{header}\r\n")).collect();
    let head = format!("HTTP/1.1 {status}\r\n{headers}connection: close\r\n\r\n");
    vec![Step::Send([head.as_bytes(), body].concat())]
}

/// An answer with a body of this length, of which only `sent` comes before the connection ends.
pub(super) fn ok(length: usize, sent: &[u8]) -> Vec<Step> {
    answer("200 OK", &[&format!("content-length: {length}")], sent)
}

/// The rest of a file of `length` bytes, from byte `from` on, of which only `sent` comes.
pub(super) fn rest(from: usize, length: usize, sent: &[u8]) -> Vec<Step> {
    let range = format!("content-range: bytes {from}-{}/{length}", length - 1);
    answer("206 Partial Content", &[&range, &format!("content-length: {}", length - from)], sent)
}

/// An answer that goes on when the test says so.
pub(super) fn then(mut first: Vec<Step>, test: &Arc<Notify>, later: &[u8]) -> Vec<Step> {
    first.extend([Step::Wait(Arc::clone(test)), Step::Send(later.to_vec())]);
    first
}
