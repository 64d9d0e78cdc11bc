//! Hugging Face for the build of an image: it serves the open set's published files from the user's cache, so that the
//! build really downloads and checks them, and this machine fetches them only once.

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use anyhow::Context;

use crate::process::BESIDE_LIMIT;
use crate::tools;
use crate::workspace::Workspace;

/// A client that neither sends nor reads for so long is dropped.
const SILENCE_MAX: Duration = Duration::from_secs(300);

/// Serves one request at a time, until it is dropped.
#[derive(Debug)]
pub(super) struct Hub {
    address: SocketAddr,
    is_over: Arc<AtomicBool>,
}

impl Hub {
    pub(super) fn start(workspace: &Workspace) -> anyhow::Result<Self> {
        let mut get = Command::new(workspace.program("sn17"));
        let said = tools::step(
            "the open models cannot be had",
            get.args(["models", "get", "published"]),
            BESIDE_LIMIT,
        )?;
        let (_, folder) =
            said.trim_end().split_once(" is in ").context("`sn17 models get` did not print a folder")?;
        Self::over(folder.into())
    }

    fn over(folder: PathBuf) -> anyhow::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let hub = Self { address: listener.local_addr()?, is_over: Arc::default() };
        let is_over = Arc::clone(&hub.is_over);
        thread::spawn(move || {
            for client in listener.incoming().take_while(|_| !is_over.load(Ordering::SeqCst)).flatten() {
                // The client says what has gone wrong.
                let _ = answer(&client, &folder);
            }
        });
        Ok(hub)
    }

    pub(super) fn url(&self) -> String {
        format!("http://{}", self.address)
    }
}

impl Drop for Hub {
    fn drop(&mut self) {
        self.is_over.store(true, Ordering::SeqCst);
        // Wakes the thread; if this fails, it has ended already.
        let _ = TcpStream::connect(self.address);
    }
}

fn answer(mut client: &TcpStream, folder: &Path) -> io::Result<()> {
    client.set_read_timeout(Some(SILENCE_MAX))?;
    client.set_write_timeout(Some(SILENCE_MAX))?;
    let head: Vec<String> =
        BufReader::new(client).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let name = head.first().and_then(|line| stored_name(line.split(' ').nth(1)?));
    let Some(mut file) = name.and_then(|name| std::fs::File::open(folder.join(name)).ok()) else {
        return client.write_all(b"HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\nconnection: close\r\n\r\n");
    };
    let bytes = file.metadata()?.len();
    // The cache has only the start of VGG-16's file, which is exactly the range that the build asks for.
    let range = format!("0-{}", bytes.saturating_sub(1));
    let status = if head.iter().any(|line| line.eq_ignore_ascii_case(&format!("range: bytes={range}"))) {
        format!("206 Partial Content\r\ncontent-range: bytes {range}/*")
    } else {
        "200 OK".to_owned()
    };
    write!(client, "HTTP/1.1 {status}\r\ncontent-length: {bytes}\r\nconnection: close\r\n\r\n")?;
    io::copy(&mut file, &mut client).map(drop)
}

/// The name in the cache of the file at `/OWNER/MODEL/resolve/REVISION/FILE`.
fn stored_name(path: &str) -> Option<String> {
    let ["", _, model, "resolve", _, file] = path.split('/').collect::<Vec<_>>()[..] else { return None };
    if model == "vgg16.tv_in1k" {
        return Some("vgg16-convolutions.bin".to_owned());
    }
    Some(format!("{model}.{}", file.strip_prefix("model.").unwrap_or(file)))
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;

    use super::*;

    #[test]
    fn it_serves_published_files_under_their_addresses() {
        let folder = tempfile::tempdir().unwrap();
        fs_err::write(folder.path().join("small.safetensors"), "weights").unwrap();
        fs_err::write(folder.path().join("small.tokenizer.json"), "tokens").unwrap();
        fs_err::write(folder.path().join("vgg16-convolutions.bin"), "start").unwrap();
        let hub = Hub::over(folder.path().into()).unwrap();
        let get_with = |path: &str, headers: &str| {
            let (mut connection, mut answer) = (TcpStream::connect(hub.address).unwrap(), String::new());
            write!(connection, "GET {path} HTTP/1.1\r\nhost: hub\r\n{headers}\r\n").unwrap();
            connection.read_to_string(&mut answer).unwrap();
            answer
        };
        let get = |path: &str| get_with(path, "");
        let start = get_with("/timm/vgg16.tv_in1k/resolve/main/model.safetensors", "range: bytes=0-4\r\n");
        assert!(start.starts_with("HTTP/1.1 206 ") && start.ends_with("\r\n\r\nstart"), "{start}");
        assert!(get("/owner/small/resolve/main/model.safetensors").ends_with("\r\n\r\nweights"));
        assert!(get("/owner/small/resolve/main/tokenizer.json").ends_with("\r\n\r\ntokens"));
        for path in ["/owner/large/resolve/main/model.safetensors", "/small.safetensors"] {
            assert!(get(path).starts_with("HTTP/1.1 404 "), "{path}");
        }
    }
}
