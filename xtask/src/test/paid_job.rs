//! Tests a failing paid generator on a deployment, whose roles must allow requeueing, parking, resuming and warnings.

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread;

use anyhow::{Context as _, ensure};
use fs_err as fs;
use serde_json::{Value, json};

const MINER: &str = "Dana";
/// The mock service stops after this many requests.
const REQUESTS_MAX: usize = 1000;

/// Orders two objects from a service that rejects the first request. Its first file is missing until the second job is bought.
/// `home` must have the teapot `undecided.spz`.
pub(super) fn run(
    url: &str,
    key: &str,
    home: &Path,
    succeed: &(dyn Fn(&[&str]) -> anyhow::Result<String> + Sync),
) -> anyhow::Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let step = json!({ "request": "POST /jobs", "paid": true, "file": ["/file"] });
    let preset = json!({ "url": format!("http://{}", listener.local_addr()?), "job": { "text": [step] } });
    fs::write(home.join("paid.json"), preset.to_string())?;
    let service = Arc::new(Service { file: fs::read(home.join("undecided.spz"))?, posts: AtomicU32::new(0) });
    let serving = Arc::clone(&service);
    thread::spawn(move || {
        for stream in listener.incoming().take(REQUESTS_MAX).flatten() {
            // The miner retries a broken response.
            let _ = serving.respond(&stream);
        }
    });

    let link = succeed(&["invite", MINER, "--url", url])?;
    let generator = ["--generator=preset:paid.json", "--paid-jobs=paid-jobs", "--timeout=2"];
    let mine =
        |count| succeed(&[&["miner", "--join", &link, "--submissions", count], &generator[..]].concat());
    let client = |arguments: &[&str]| succeed(&[arguments, &["--url", url, "--key", key, "--json"]].concat());
    mine("0")?;
    let make = |file| client(&["make", "a blue ceramic teapot", "--wait", "--seed=7", "-o", file]);
    thread::scope(|scope| {
        let runs = [scope.spawn(|| mine("2")), scope.spawn(|| make("a.spz")), scope.spawn(|| make("b.spz"))];
        runs.into_iter().try_for_each(|run| run.join().expect("it returns its errors").map(drop))
    })?;

    let posts = service.posts.load(Ordering::SeqCst);
    ensure!(posts == 3, "one rejected request and two jobs took {posts} requests");
    let list: Value = serde_json::from_str(&client(&["objects", "list"])?)?;
    for task in [&list["tasks"][0], &list["tasks"][1]] {
        ensure!(task["cost"]["calls"] == 1, "the task has the wrong cost: {task}");
        ensure!(task["warnings"][0]["code"] == "seed_unsupported", "the task lacks its warning: {task}");
        let id = task["id"].as_str().context("the task has no ID")?;
        succeed(&["objects", "delete", id, "--url", url, "--key", key])?;
    }
    succeed(&["miners", "remove", MINER, "--url", url]).map(drop)
}

struct Service {
    file: Vec<u8>,
    posts: AtomicU32,
}

impl Service {
    fn respond(&self, mut stream: &TcpStream) -> io::Result<()> {
        let lines = BufReader::new(stream).lines().map_while(Result::ok);
        let head: String = lines.take_while(|line| !line.is_empty()).collect();
        let is_post = head.starts_with("POST");
        let (status, body): (_, &[u8]) =
            match (is_post, self.posts.fetch_add(is_post.into(), Ordering::SeqCst)) {
                (true, 0) => (400, b"not today"),
                (true, _) => (200, br#"{"file": "/object.spz"}"#),
                (false, ..3) => (404, b""),
                (false, _) => (200, &self.file),
            };
        write!(stream, "HTTP/1.1 {status} -\r\nconnection: close\r\ncontent-length: {}\r\n\r\n", body.len())?;
        stream.write_all(body)
    }
}
