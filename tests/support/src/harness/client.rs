//! A blocking client for the API of a local network.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::wait::TIME_LIMIT;

#[derive(Debug)]
pub struct Client {
    address: String,
    key_header: String,
}

impl Client {
    pub fn new(url: &str, key: &str) -> Self {
        let address = url.trim_start_matches("http://").to_owned();
        Self { address, key_header: format!("authorization: Bearer {key}") }
    }

    pub fn admin(url: &str, admin_key: &str) -> Self {
        Self { key_header: format!("x-admin-key: {admin_key}"), ..Self::new(url, "") }
    }

    pub fn download(&self, path: &str) -> Result<Vec<u8>> {
        self.succeed("GET", path, None)
    }

    pub fn get(&self, path: &str) -> Result<Value> {
        Ok(serde_json::from_slice(&self.download(path)?)?)
    }

    pub fn post(&self, path: &str, body: &Value) -> Result<Value> {
        Ok(serde_json::from_slice(&self.succeed("POST", path, Some(body))?)?)
    }

    fn succeed(&self, method: &str, path: &str, body: Option<&Value>) -> Result<Vec<u8>> {
        let (status, body) = self.send(method, path, body)?;
        ensure!(
            (200..300).contains(&status),
            "{method} {path}: {status}: {}",
            String::from_utf8_lossy(&body)
        );
        Ok(body)
    }

    /// Returns the response's status and body. With HTTP/1.0, the body is never chunked and ends with the connection.
    pub fn send(&self, method: &str, path: &str, body: Option<&Value>) -> Result<(u16, Vec<u8>)> {
        self.send_bytes(method, path, body.map(Value::to_string).unwrap_or_default().as_bytes())
    }

    /// As [`send`](Self::send), with a body that need not be JSON.
    pub fn send_bytes(&self, method: &str, path: &str, body: &[u8]) -> Result<(u16, Vec<u8>)> {
        let Self { address, key_header } = self;
        let request = format!(
            "{method} {path} HTTP/1.0\r\nhost: {address}\r\n{key_header}\r\n\
             content-type: application/json\r\ncontent-length: {}\r\n\r\n",
            body.len()
        );
        let mut stream =
            TcpStream::connect(address).with_context(|| format!("cannot connect to {address}"))?;
        stream.set_read_timeout(Some(TIME_LIMIT))?;
        stream.write_all(&[request.as_bytes(), body].concat())?;
        let mut response = Vec::new();
        stream.read_to_end(&mut response)?;

        let head_length = response.windows(4).position(|bytes| bytes == b"\r\n\r\n");
        let body = response.split_off(head_length.context("the response is cut off")? + 4);
        let status = str::from_utf8(&response)?.split(' ').nth(1).context("the response has no status")?;
        Ok((status.parse()?, body))
    }
}
