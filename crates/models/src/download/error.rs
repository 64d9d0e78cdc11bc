//! Why a download fails, and what the user can do.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use sn17_score::advice::{elsewhere, for_unwritable};

/// Why files could not be downloaded. Each message is a sentence for the user.
#[derive(Debug, thiserror::Error)]
pub enum DownloadError {
    /// The variable `HF_ENDPOINT` is empty or has no address of a server.
    #[error(
        "the variable HF_ENDPOINT is not the URL of a server; set it to one, such as https://huggingface.co, or unset it"
    )]
    Endpoint,
    /// The variable `HF_TOKEN` cannot be sent in a header.
    #[error(
        "the variable HF_TOKEN contains a line break or another control character; correct the token, or unset HF_TOKEN"
    )]
    Token,
    /// A file's URL is none.
    #[error("`{0}` is not a URL; update sn17")]
    Address(String),
    /// The HTTP client cannot be set up.
    #[error("cannot set up the download: {0}; check this machine's certificates and proxy settings")]
    Client(String),
    /// There is no network, or no way from it to the server. Nothing was answered.
    #[error(
        "cannot reach {host}: {cause}; check this machine's network, or name a proxy in HTTPS_PROXY or a mirror in HF_ENDPOINT"
    )]
    Unreachable {
        host: String,
        /// The error of the connection.
        cause: String,
    },
    /// The server has answered, and named another host for the file, which does not.
    #[error(
        "{named_by} keeps the file on {host}, which cannot be reached: {cause}; allow that host in the firewall or proxy, or \
         name a mirror in HF_ENDPOINT"
    )]
    Blocked {
        host: String,
        /// The server that has answered.
        named_by: String,
        /// The error of the connection.
        cause: String,
    },
    /// The user has forbidden downloads, and this file is missing or damaged.
    #[error(
        "`{0}` is missing or damaged, and HF_HUB_OFFLINE forbids its download; unset that, or copy the set from a machine \
         where `sn17 models get --to DIR` has written it"
    )]
    Offline(String),
    /// The connection broke again and again, or the server sent nothing for a long time.
    #[error(
        "the download from {host} was interrupted: {cause}; start it again, and it continues where it stopped"
    )]
    Interrupted {
        host: String,
        /// What broke it off the last time.
        cause: String,
    },
    /// A proxy, or the login page of a network, answers in place of the server.
    #[error("the network returned a web page instead of `{0}`; log in to it with a browser, then try again")]
    WebPage(String),
    /// The proxy wants a user and a password.
    #[error("the proxy requires a login (407); set HTTPS_PROXY to http://USER:PASSWORD@HOST:PORT")]
    Proxy,
    /// The server, or a proxy on the way, does not give the file to this program.
    #[error("{host} denied access to `{name}` ({status}); {advice}")]
    Refused {
        host: String,
        name: String,
        /// 401 or 403.
        status: u16,
        advice: &'static str,
    },
    /// The server does not have the file.
    #[error("{host} does not have `{name}` ({status}); update sn17, or name another server in HF_ENDPOINT")]
    Missing {
        host: String,
        name: String,
        /// 404 or 410.
        status: u16,
    },
    /// The server has had too many requests from this network.
    #[error("{host} has had too many requests from this network (429); try again {}, or set HF_TOKEN to get your own limit", after(.wait))]
    TooManyRequests {
        host: String,
        /// The time after which it accepts requests again, if it names one.
        wait: Option<Duration>,
    },
    /// The server has a fault, or answers in a way that makes no sense.
    #[error("{host} cannot send the file now (status {status}); try again {}", after(.wait))]
    Status {
        host: String,
        /// The status of its answer.
        status: u16,
        /// The time after which it may work again, if it names one.
        wait: Option<Duration>,
    },
    /// The server has a file of another length.
    #[error(
        "{host} has another `{name}`, with {found} bytes instead of {expected}; update sn17, or name another server in HF_ENDPOINT"
    )]
    Length {
        host: String,
        name: String,
        /// The length of the published file in bytes.
        expected: u64,
        /// The length of the server's file in bytes.
        found: u64,
    },
    /// The file was damaged or exchanged on the way. It was deleted.
    #[error(
        "`{name}` from {host} was damaged or replaced in transit, and was deleted; try again, or use another network"
    )]
    Checksum { host: String, name: String },
    /// The disk has too little space.
    #[error(
        "the disk of `{}` has too little space: {} MB more are needed; free some, or {}",
        folder.display(),
        needed.div_ceil(1_000_000),
        elsewhere(folder)
    )]
    DiskFull {
        /// The folder of the files.
        folder: PathBuf,
        /// The bytes that the files still need.
        needed: u64,
    },
    /// A file cannot be read or written.
    #[error("cannot read or write `{}`: {cause}; {}", path.display(), for_unwritable(path))]
    File {
        path: PathBuf,
        /// The error of the operating system.
        cause: io::Error,
    },
}

impl DownloadError {
    /// Whether this machine has no way to the hub at all, or is not to use it.
    pub const fn is_without_network(&self) -> bool {
        matches!(self, Self::Unreachable { .. } | Self::Offline(_))
    }

    /// Adds the path to an error of the operating system.
    pub(super) fn file(path: &Path) -> impl FnOnce(io::Error) -> Self {
        let path = path.to_owned();
        move |cause| Self::File { path, cause }
    }
}

fn after(wait: &Option<Duration>) -> String {
    wait.map_or_else(|| "later".to_owned(), |wait| format!("in {} seconds", wait.as_secs()))
}
