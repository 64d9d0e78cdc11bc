//! Runs a command whose requests reach the server only when the test passes them on.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};

use anyhow::{Result, ensure};
use sn17_test_support::harness::{Process, User};

use crate::http;

/// Dropping this kills the command.
pub(crate) struct Relayed {
    process: Process,
    listener: TcpListener,
    server: String,
}

/// Dropping this closes the connection without a response.
pub(crate) struct Request {
    pub(crate) method: String,
    /// Without the query.
    pub(crate) path: String,
    bytes: Vec<u8>,
    stream: TcpStream,
    server: String,
}

impl Relayed {
    pub(crate) fn start(user: &User, line: &str, server: &str) -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        listener.set_nonblocking(true)?;
        let process = user.start(&format!("{line} --url http://{}", listener.local_addr()?));
        Ok(Self { process, listener, server: server.to_owned() })
    }

    /// `None` once the command has ended.
    pub(crate) fn next_request(&mut self) -> Result<Option<Request>> {
        loop {
            let stream = match self.process.wait_until(|_| self.listener.accept().ok()) {
                Ok((stream, _)) => stream,
                Err(_) if self.process.exit_status().is_some() => return Ok(None),
                Err(timeout) => return Err(timeout),
            };
            if let Some(request) = Request::read(stream, &self.server)? {
                return Ok(Some(request));
            }
        }
    }

    pub(crate) fn check_success(&mut self) -> Result<()> {
        let status = self.process.wait();
        ensure!(status.success(), "the command ended with {status}:\n{}", self.log());
        Ok(())
    }

    pub(crate) fn log(&self) -> String {
        self.process.stderr()
    }
}

impl Request {
    /// `None` if the client has closed the connection without a request.
    fn read(stream: TcpStream, server: &str) -> Result<Option<Self>> {
        stream.set_nonblocking(false)?;
        stream.set_read_timeout(Some(http::READ_LIMIT))?;
        let (mut reader, mut head) = (BufReader::new(&stream), String::new());
        while !head.ends_with("\r\n\r\n") {
            if reader.read_line(&mut head)? == 0 {
                return Ok(None);
            }
        }
        let mut body = vec![0; http::header(&head, "content-length").unwrap_or("0").parse()?];
        reader.read_exact(&mut body)?;
        let mut words = head.split([' ', '?']).map(str::to_owned);
        let (method, path) = (words.next().unwrap(), words.next().unwrap());
        let bytes = [head.trim_end().as_bytes(), b"\r\nconnection: close\r\n\r\n", &body].concat();
        Ok(Some(Self { method, path, bytes, stream, server: server.to_owned() }))
    }

    pub(crate) fn pass_on(mut self) -> Result<()> {
        let response = http::exchange(&self.server, &self.bytes)?;
        Ok(self.stream.write_all(&response)?)
    }

    pub(crate) fn lose_response(self) -> Result<()> {
        http::exchange(&self.server, &self.bytes).map(drop)
    }
}
