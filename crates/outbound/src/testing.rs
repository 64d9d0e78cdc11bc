//! A server, names that lead to it and elsewhere, and a client that reaches it.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex};

use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;

use crate::{Outbound, Reach, is_public};

/// A name that leads to the test's own server.
pub(crate) const HERE: &str = "here.example";
/// A name that leads into what counts as a private network here: another address of this machine, where the test's own server
/// listens as well. So a request that should have been refused reaches nobody else.
pub(crate) const INSIDE: &str = "inside.example";
pub(crate) const INSIDE_IP: IpAddr = IpAddr::V4(Ipv4Addr::new(127, 0, 0, 2));
/// A name that leads to both.
pub(crate) const BOTH: &str = "both.example";

/// A resolver with fixed addresses, which records the names that it is asked for.
#[derive(Default)]
pub(crate) struct Names {
    addresses: BTreeMap<&'static str, Vec<IpAddr>>,
    pub(crate) asked: Mutex<Vec<String>>,
}

impl Resolve for Names {
    fn resolve(&self, name: Name) -> Resolving {
        self.asked.lock().unwrap().push(name.as_str().to_owned());
        let addresses = self.addresses.get(name.as_str()).cloned().unwrap_or_default();
        Box::pin(async move {
            let addresses = addresses.into_iter().map(|ip| SocketAddr::new(ip, 0));
            Ok(Box::new(addresses) as Addrs)
        })
    }
}

/// A client that treats 127.0.0.1 as public, and that allows plain http.
pub fn outbound() -> Outbound {
    outbound_with(Arc::new(names()))
}

pub(crate) fn names() -> Names {
    let (here, inside) = (IpAddr::from([127, 0, 0, 1]), INSIDE_IP);
    let addresses = [(HERE, vec![here]), (INSIDE, vec![inside]), (BOTH, vec![here, inside])];
    Names { addresses: addresses.into(), asked: Mutex::default() }
}

pub(crate) fn outbound_with(names: Arc<Names>) -> Outbound {
    let may_connect = |ip| is_public(ip) || ip == IpAddr::from([127, 0, 0, 1]);
    Outbound::reaching(Reach { schemes: &["https", "http"], may_connect }, names).unwrap()
}

/// Starts a server that answers each path by `answer`; returns its URL, with [`HERE`] as its host.
pub async fn serve(answer: impl Fn(&str) -> Vec<u8> + Send + Sync + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let answer = Arc::new(answer);
    // Not every system has the second address.
    if let Ok(inside) = TcpListener::bind((INSIDE_IP, port)).await {
        tokio::spawn(answer_at(inside, Arc::clone(&answer)));
    }
    tokio::spawn(answer_at(listener, answer));
    format!("http://{HERE}:{port}")
}

async fn answer_at(listener: TcpListener, answer: Arc<impl Fn(&str) -> Vec<u8>>) {
    while let Ok((mut stream, _)) = listener.accept().await {
        let mut request = Vec::new();
        while !request.ends_with(b"\r\n\r\n") {
            let Ok(byte) = stream.read_u8().await else { break };
            request.push(byte);
        }
        let request = String::from_utf8(request).unwrap();
        let path = request.split(' ').nth(1).unwrap_or_default();
        // The client may hang up before it has read everything.
        let _ = stream.write_all(&answer(path)).await;
        let _ = stream.shutdown().await;
    }
}

/// An answer with a body of known length.
pub fn found(body: &[u8]) -> Vec<u8> {
    let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\nconnection: close\r\n\r\n", body.len());
    [head.as_bytes(), body].concat()
}
