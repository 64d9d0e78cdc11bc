//! The miners' first page, run as it is written but for the port.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use serde_json::Value;
use tokio::process::{Child, Command};

use crate::binary;

const PAGE: &str = include_str!("../../docs/miners/first-submission.md");
const EARNED_WITHIN: Duration = Duration::from_secs(300);

/// Types a block of commands into a terminal. The last one, which the page puts in the background, takes the shell's place, so
/// that it ends with the test.
fn terminal(block: &str, folder: &Path, address: &str) -> Child {
    let block = format!("set -e\n{}", block.trim().replace("127.0.0.1:4443", address));
    let (first, last) = block.strip_suffix(" &").unwrap().rsplit_once('\n').unwrap();
    let path = format!("{}:{}", binary::path().parent().unwrap().display(), std::env::var("PATH").unwrap());
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("{first}\nexec {last}")]).current_dir(folder);
    shell.env("PATH", path).env("SN17_LISTEN", address).env("RUST_LOG", "error");
    shell.stdin(Stdio::null()).stdout(Stdio::null()).kill_on_drop(true).spawn().unwrap()
}

#[tokio::test]
async fn a_first_try_earns_something() {
    binary::need_onnx_runtime();
    let blocks: Vec<&str> =
        PAGE.split("```sh").skip(1).map(|block| block.split("```").next().unwrap()).collect();
    let folder = tempfile::tempdir().unwrap();
    let address = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
    let earned = async {
        let mut network = terminal(blocks[0], folder.path(), &address);
        while tokio::net::TcpStream::connect(&address).await.is_err() {
            assert!(network.try_wait().unwrap().is_none(), "the network has ended");
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        let mut miner = terminal(blocks[1], folder.path(), &address);
        let hotkey = std::fs::read_to_string(folder.path().join("address")).unwrap();
        let history = format!("http://{address}/v1/miners/{}", hotkey.trim());
        let client = crate::server::client();
        loop {
            let page: Value =
                serde_json::from_slice(&client.get(&history).send().await.unwrap().bytes().await.unwrap())
                    .unwrap();
            if let Some(first) = page["verdicts"].get(0) {
                break assert_eq!(first["verdict"], "accepted", "{page}");
            }
            assert!(miner.try_wait().unwrap().is_none(), "the miner has ended");
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    };
    tokio::time::timeout(EARNED_WITHIN, earned).await.unwrap();

    // Real models accept only objects that show their prompts.
    let prompts = std::fs::read_to_string(folder.path().join("prompts.txt")).unwrap();
    let known = sn17_splat::procedural::prompts();
    assert!(prompts.lines().all(|prompt| known.iter().any(|known| known == prompt)), "{prompts}");
}
