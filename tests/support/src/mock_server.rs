//! A server for tests: it answers each request as the test says, and remembers them.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, SystemTime};

use serde_json::json;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

#[derive(Clone, Debug)]
pub struct Asked {
    /// Method and path, such as `POST /generate/`.
    pub line: String,
    /// Its headers in lower case.
    pub headers: String,
    pub body: Vec<u8>,
}

impl Asked {
    /// Whether the body is a multipart form.
    pub fn is_multipart(&self) -> bool {
        self.headers.contains("content-type: multipart/form-data; boundary=")
    }

    /// Whether the body contains this text.
    pub fn has(&self, text: &str) -> bool {
        self.body.windows(text.len()).any(|window| window == text.as_bytes())
    }
}

/// A running server, which ends with the test.
#[derive(Debug)]
pub struct Mock {
    pub address: SocketAddr,
    asked: Arc<Mutex<Vec<Asked>>>,
}

impl Mock {
    /// Starts a server that answers by `answer`, whose results come from [`answer`].
    pub async fn start(answer: impl Fn(&Asked) -> Vec<u8> + Send + Sync + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mock = Self { address: listener.local_addr().unwrap(), asked: Arc::default() };
        let asked = Arc::clone(&mock.asked);
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                let Some(request) = read_request(&mut stream).await else { continue };
                let answer = answer(&request);
                asked.lock().unwrap().push(request);
                // The client may hang up before it has read everything.
                let _ = stream.write_all(&answer).await;
                let _ = stream.shutdown().await;
            }
        });
        mock
    }

    /// Starts a validator that has a task for whoever pulls, and accepts every result of it. The cooldown lasts for years.
    pub async fn validator() -> Self {
        Self::start(|asked| {
            let no_task = asked.has("00000000-0000-0000-0000-000000000000");
            let (status, body) = match asked.line.as_str() {
                "POST /PullTask" => (200, json!({ "task": { "type": "text", "id": "1", "prompt": "a lamp" } })),
                "POST /SubmitResults" if no_task => (403, json!({ "message": "no task is assigned" })),
                "POST /SubmitResults" => (
                    200,
                    json!({ "results": "", "signature": "", "submit_time": 1, "cooldown_until": 9_000_000_000_u64 }),
                ),
                _ => (404, json!({ "message": "no such route" })),
            };
            let headers = format!("content-type: application/json\r\nbt_header_axon_status_code: {status}\r\n");
            answer(status, &headers, body.to_string().as_bytes())
        })
        .await
    }

    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    /// The requests since the last call.
    pub fn asked(&self) -> Vec<Asked> {
        std::mem::take(&mut *self.asked.lock().unwrap())
    }
}

/// An address at which nothing listens.
pub async fn nowhere() -> SocketAddr {
    TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap()
}

/// An answer; each of the headers ends with a line break.
pub fn answer(status: u16, headers: &str, body: &[u8]) -> Vec<u8> {
    let head = format!(
        "HTTP/1.1 {status} Status\r\n{headers}content-length: {}\r\nconnection: close\r\n\r\n",
        body.len()
    );
    [head.as_bytes(), body].concat()
}

/// Answers 503 with a date in `Retry-After` from the first request until that date, and `then` afterwards.
pub fn busy_for_a_moment(then: Vec<u8>) -> impl Fn(&Asked) -> Vec<u8> + Send + Sync {
    let date = OnceLock::new();
    move |_| {
        // Read once, so that the first request is refused however long this thread stalls.
        let now = SystemTime::now();
        let date = date.get_or_init(|| httpdate::fmt_http_date(now + Duration::from_secs(3)));
        if now < httpdate::parse_http_date(date).unwrap() {
            return answer(503, &format!("retry-after: {date}\r\n"), b"busy");
        }
        then.clone()
    }
}

/// Reads one request. `None` if the client disconnects first.
pub async fn read_request(stream: &mut TcpStream) -> Option<Asked> {
    let mut stream = BufReader::new(stream);
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        head.push(stream.read_u8().await.ok()?);
    }
    let head = String::from_utf8(head).unwrap();
    let (line, headers) = head.split_once(" HTTP/1.1\r\n").unwrap();
    let headers = headers.to_lowercase();
    let length = headers.lines().find_map(|line| line.strip_prefix("content-length: "));
    let mut body = vec![0; length.map_or(0, |length| length.parse().unwrap())];
    stream.read_exact(&mut body).await.ok()?;
    Some(Asked { line: line.to_owned(), headers, body })
}
