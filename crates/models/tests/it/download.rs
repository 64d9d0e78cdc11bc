//! Two programs that download to the same folder.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use std::env;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use sha2::{Digest as _, Sha256};
use sn17_models::download::{Progress, Remote, download};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

const TEST: &str = "download::a_program_that_waits_continues_for_one_that_is_killed";
/// Names the folder to a program that the test starts.
const FOLDER: &str = "SN17_TEST_DOWNLOADS_TO";
const TEXT: &[u8] = b"the weights of a network, and some more of them";
const HALF: usize = 20;
/// The longest time that each program, and each step of the test, may take.
const ENDS_WITHIN: Duration = Duration::from_secs(300);

#[tokio::test]
async fn a_program_that_waits_continues_for_one_that_is_killed() {
    if let Some(folder) = env::var_os(FOLDER) {
        return program(&PathBuf::from(folder)).await;
    }
    let folder = tempfile::tempdir().unwrap();
    let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}", server.local_addr().unwrap());

    let mut first = start(folder.path(), &address);
    let (mut connection, request) = accept(&server).await;
    assert!(request.starts_with("GET /owner/model/weights "), "{request}");
    send(&mut connection, &format!("200 OK\r\ncontent-length: {}", TEXT.len()), &TEXT[..HALF]).await;
    let mut second = start(folder.path(), &address);
    // It stays open until the program has ended, which could not write otherwise.
    let mut output = BufReader::new(second.stderr.take().unwrap());
    wait_for_line(&mut output, &format!("{HALF} bytes by another program"));
    first.kill().unwrap();
    first.wait().unwrap();

    let (mut connection, request) = accept(&server).await;
    assert!(request.to_lowercase().contains(&format!("range: bytes={HALF}-\r\n")), "{request}");
    let range = format!("content-range: bytes {HALF}-{}/{}", TEXT.len() - 1, TEXT.len());
    send(&mut connection, &format!("206 Partial Content\r\n{range}"), &TEXT[HALF..]).await;
    assert!(second.wait().unwrap().success());
    assert_eq!(fs::read(folder.path().join("weights")).unwrap(), TEXT);
}

/// What the programs do that the test starts.
async fn program(folder: &Path) {
    let file = Remote {
        url: "https://huggingface.co/owner/model/weights".into(),
        name: "weights".into(),
        bytes: TEXT.len() as u64,
        whole_bytes: None,
        sha256: hex::encode(Sha256::digest(TEXT)).into(),
    };
    let report = |progress: Progress| {
        let by = if progress.by_another_program { "another program" } else { "this program" };
        eprintln!("{} bytes by {by}", progress.bytes_there);
    };
    tokio::time::timeout(ENDS_WITHIN, download(&[file], folder, &report)).await.unwrap().unwrap();
}

/// Starts this test as a program of its own, for which the server at `address` is Hugging Face.
fn start(folder: &Path, address: &str) -> Child {
    let mut command = Command::new(env::current_exe().unwrap());
    command.args([TEST, "--exact", "--nocapture"]).env(FOLDER, folder).env("HF_ENDPOINT", address);
    // Whatever goes wrong, nothing but the test's server is asked.
    command.env("HTTPS_PROXY", address).env("https_proxy", address).env("NO_PROXY", "127.0.0.1");
    command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap()
}

/// Waits until a program has written this line. If it never does, it ends, and so does its output.
fn wait_for_line(output: &mut impl BufRead, expected: &str) {
    let mut seen = Vec::new();
    for line in output.lines().map_while(Result::ok) {
        if line == expected {
            return;
        }
        seen.push(line);
    }
    panic!("no line `{expected}` among {seen:#?}");
}

async fn accept(server: &TcpListener) -> (TcpStream, String) {
    let (mut connection, _) = tokio::time::timeout(ENDS_WITHIN, server.accept()).await.unwrap().unwrap();
    let mut request = Vec::new();
    while !request.ends_with(b"\r\n\r\n") {
        request.push(connection.read_u8().await.unwrap());
    }
    (connection, String::from_utf8(request).unwrap())
}

async fn send(connection: &mut TcpStream, head: &str, body: &[u8]) {
    let head = format!("HTTP/1.1 {head}\r\nconnection: close\r\n\r\n");
    connection.write_all(&[head.as_bytes(), body].concat()).await.unwrap();
}
