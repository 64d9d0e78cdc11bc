//! Everything at once by which a sender, careless or not, could keep the others out, and a thousand clients beside it.

use futures_util::{StreamExt as _, stream};
use serde_json::json;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;

use crate::payload::Random;
use crate::server::{Answer, Server};

const CLIENTS: usize = 1000;
/// Clients that are served at the same time.
const AT_ONCE: usize = 50;
/// Keys that the clients share.
const KEYS: usize = 100;
/// A result that does not fit into the buffers of a connection.
const LARGE_BYTES: usize = 16 << 20;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "holds 1,400 connections open; `cargo xtask ci long` runs it"]
async fn in_1_a_thousand_clients_are_served_while_others_take_all_they_can_get() {
    let server = Server::simulating_with(3, json!({ "tasks": { "copies": 1 } })).await;
    let greedy = server.api_key.clone();
    let large = finished_task(&server, &greedy, 1, &Random::new(1).bytes(LARGE_BYTES)).await;
    let keys: Vec<String> = stream::iter(0..KEYS).then(|_| new_key(&server)).collect().await;
    let small = finished_task(&server, &keys[0], 2, b"a splat").await;

    let mut held = Vec::new();
    for _ in 0..17 {
        held.push(send(&server, &downloads(&server, &greedy, &large, 30)).await);
    }
    for _ in 0..63 {
        held.push(send(&server, picture_head(&greedy).as_bytes()).await);
    }
    for _ in 0..1024 {
        held.push(send(&server, b"PRI * HT").await);
    }
    for _ in 0..300 {
        held.push(send(&server, pull_of_a_stranger(&server).as_bytes()).await);
    }
    for number in 0..100 {
        let unknown = format!("00000000-0000-4000-8000-{number:012}");
        assert_ne!(get(&server, &unknown, "/get_status?id=1").await.status, 200);
        assert_ne!(server.http.post(format!("{}/PullTask", server.url)).send().await.unwrap().status(), 200);
    }
    let miner = server.miner(3);
    let recorded = miner.pull_request(&server);
    for _ in 0..600 {
        server.synapse(recorded.clone()).await;
    }
    assert_eq!(miner.pull(&server).await.status, 200, "what others replay does not count for a miner");

    let flood = async {
        loop {
            add(&server, &greedy).await;
        }
    };
    let clients =
        stream::iter(0..CLIENTS).map(|number| client(&server, &keys[number % KEYS], &keys[0], &small));
    let refused: Vec<String> = tokio::select! {
        () = flood => unreachable!("it has no end"),
        refused = clients.buffer_unordered(AT_ONCE).filter_map(async |refused| refused).collect() => refused,
    };
    assert_eq!(refused, [""; 0], "{} of {CLIENTS} clients", refused.len());
    assert_eq!(server.operate(reqwest::Method::GET, "/admin/keys", &json!({})).await.status, 200);
    let metrics = get(&server, &greedy, "/metrics").await.text();
    assert!(metrics.contains("reason=\"own_share\""), "who is held back is seen: {metrics}");
    drop(held);
}

/// An ordinary client: asks for an object, looks at it, and downloads another one. Says what it was refused.
async fn client(server: &Server, key: &str, owner: &str, finished: &str) -> Option<String> {
    let added = add(server, key).await;
    if added.status != 200 {
        return Some(format!("add_task: {} {}", added.status, added.text()));
    }
    let id = added.json()["id"].as_str().unwrap().to_owned();
    for (key, path) in [(key, format!("/get_status?id={id}")), (owner, format!("/get_result?id={finished}"))]
    {
        let answer = get(server, key, &path).await;
        if answer.status != 200 {
            return Some(format!("{path}: {} {}", answer.status, answer.text()));
        }
    }
    None
}

async fn add(server: &Server, key: &str) -> Answer {
    let request = server.http.post(format!("{}/add_task", server.url)).header("x-api-key", key);
    Answer::read(request.json(&json!({ "prompt": "a small boat" })).send().await.unwrap()).await.unwrap()
}

async fn get(server: &Server, key: &str, path: &str) -> Answer {
    let request = server.http.get(format!("{}{path}", server.url)).header("x-api-key", key);
    Answer::read(request.send().await.unwrap()).await.unwrap()
}

async fn new_key(server: &Server) -> String {
    let made = server.operate(reqwest::Method::POST, "/admin/keys", &json!({ "owner": "a client" })).await;
    made.json()["key"].as_str().unwrap().to_owned()
}

/// A task of this key whose result is there.
async fn finished_task(server: &Server, key: &str, miner: u16, result: &[u8]) -> String {
    let id = add(server, key).await.json()["id"].as_str().unwrap().to_owned();
    let miner = server.miner(miner);
    let task = miner.task(server).await;
    assert_eq!(task.id, id);
    assert_eq!(miner.submit(server, &task, result).await.message(), "Success");
    let status = get(server, key, &format!("/get_status?id={id}")).await.json();
    assert_eq!(status["status"], "Success");
    id
}

/// A connection on which these bytes are sent and nothing is read.
async fn send(server: &Server, bytes: &[u8]) -> TcpStream {
    let mut connection = TcpStream::connect(server.address()).await.unwrap();
    // What is refused at once may be closed already.
    let _ = connection.write_all(bytes).await;
    connection
}

/// The head of a request whose body never comes.
fn picture_head(key: &str) -> String {
    format!(
        "POST /add_task HTTP/1.1\r\nhost: x\r\nx-api-key: {key}\r\ncontent-type: multipart/form-data; boundary=b\r\n\
         content-length: 2000000\r\n\r\n--b"
    )
}

/// The same of a miner that is not registered, signed as it should be.
fn pull_of_a_stranger(server: &Server) -> String {
    let request = server.stranger().pull_request(server);
    let mut head = format!("POST {} HTTP/1.1\r\nhost: x\r\ncontent-length: 60000\r\n", request.path);
    for (name, value) in &request.headers {
        head += &format!("{name}: {value}\r\n");
    }
    head + "\r\n{"
}

/// An HTTP/2 connection (RFC 9113) that asks for the same result so many times.
fn downloads(server: &Server, key: &str, task: &str, times: u32) -> Vec<u8> {
    const SETTINGS: u8 = 4;
    const HEADERS: u8 = 1;
    const LAST: u8 = 0x5;
    let frame = |kind: u8, flags: u8, stream: u32, payload: &[u8]| {
        let length = u32::try_from(payload.len()).unwrap().to_be_bytes();
        [&length[1..], &[kind, flags], &stream.to_be_bytes(), payload].concat()
    };
    let path = format!("/get_result?id={task}");
    let fields = [
        (":method", "GET"),
        (":scheme", "http"),
        (":path", &*path),
        (":authority", server.address()),
        ("x-api-key", key),
    ];
    // Literal fields without indexing (RFC 7541, section 6.2.2).
    let text = |text: &str| [&[u8::try_from(text.len()).unwrap()], text.as_bytes()].concat();
    let block: Vec<u8> =
        fields.iter().flat_map(|(name, value)| [vec![0], text(name), text(value)].concat()).collect();
    let requests = (0..times).flat_map(|number| frame(HEADERS, LAST, 2 * number + 1, &block));
    let opening = [&b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"[..], &frame(SETTINGS, 0, 0, &[])].concat();
    opening.into_iter().chain(requests).collect()
}
