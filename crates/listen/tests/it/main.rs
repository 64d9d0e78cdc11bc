//! The program of the front's image.

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::TcpStream;
use std::process::{ChildStdout, Command, Stdio};

/// The head of the answer to a pull at the address that the program prints.
fn pull(summary: &mut ChildStdout) -> io::Result<Vec<String>> {
    let mut lines = BufReader::new(summary).lines().map_while(Result::ok);
    let address = lines.find_map(|line| Some(line.split_once("http://")?.1.to_owned()));
    let mut stream = TcpStream::connect(address.unwrap_or_default())?;
    stream.write_all(b"POST /PullTask HTTP/1.1\r\nhost: front\r\ncontent-length: 0\r\n\r\n")?;
    Ok(BufReader::new(stream).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect())
}

#[test]
fn it_redirects_to_the_edge_that_its_environment_names() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_redirector"));
    command.env_clear().env("SN17_LISTEN", "127.0.0.1:0").env("SN17_EDGE_URL", "https://edge.example");
    let mut front = command.stdout(Stdio::piped()).spawn().unwrap();
    let head = pull(front.stdout.as_mut().unwrap());
    front.kill().unwrap();
    front.wait().unwrap();
    let head = head.unwrap().join("\n");
    assert!(head.starts_with("HTTP/1.1 307") && head.contains("https://edge.example/PullTask"), "{head}");
}
