//! The settings of the HTTP API, which the host chooses.

use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use secrecy::{ExposeSecret as _, SecretString};
use subtle::ConstantTimeEq as _;

use sn17_app::{GatewayName, NetworkInfo, PublicUrl};
use sn17_teams::model::batch::list_file::ParsedList;

use crate::{Blocking, Observer, Sleep, Upstream};

/// Memory in bytes for converting results and decoding pictures on an edge, both in total and for a single one. A usual
/// result of 270,000 splats takes 29 MiB to become SOG; 1024² pixels with four 16-bit channels take three times 8 MiB.
const EDGE_CONVERSION_BYTES: usize = 32 << 20;

/// Settings of the HTTP API.
#[derive(Clone, Debug)]
pub struct HttpOptions {
    pub routes: Routes,
    /// The secret that the header `x-admin-key` must contain. Without it, the admin routes are off, or are forwarded to
    /// `upstream`.
    pub admin_key: Option<AdminKey>,
    /// Memory in bytes for all small bodies of miners and operators together. A request beyond it is told to retry
    /// later.
    pub body_memory_bytes: usize,
    /// Memory in bytes for all bodies of `add_task` and all pictures on their way to miners, together.
    pub prompt_memory_bytes: usize,
    /// Memory in bytes for all submissions being received, together. A submission beyond it waits.
    pub submission_memory_bytes: usize,
    /// Memory in bytes for all bodies of `btauth/1` requests together, which are buffered until their signature is
    /// verified. One body may have half of it.
    pub btauth_memory_bytes: usize,
    /// The timer with which a submission waits for memory. Without it, the submission is told to retry later.
    pub sleep: Option<Sleep>,
    /// Memory in bytes for all results being converted to PLY and all pictures being decoded, together. One that
    /// needs more than this runs alone.
    pub conversion_memory_bytes: usize,
    /// Maximum memory in bytes for a single conversion. One that needs more is always refused. None for no such limit,
    /// on hosts with enough memory for one of any size.
    pub conversion_bytes_max: Option<usize>,
    /// Which pictures clients may send.
    pub pictures: Pictures,
    /// Maximum number of blobs being sent at once: results, previews, pictures of duels. It must be less than the
    /// store can have open, so that scoring can still read its own.
    pub downloads_max: usize,
    /// How long, and how many, requests may wait for changes of a task.
    pub following: Following,
    pub limits: RateLimits,
    /// Where CPU-bound work runs that would block other requests.
    pub blocking: Blocking,
    /// The largest request that the platform accepts. None if it has no limit of its own.
    pub body_limit: Option<PlatformLimit>,
    /// Results of more bytes than this are downloaded from the blob store, by a redirect, unless the client asks for
    /// direct bytes or the store has no URL of its own. None for no redirects. For platforms that limit the size of a
    /// response, or charge for it.
    pub redirect_above: Option<u64>,
    /// The most bytes of an answer that the platform delivers. A larger converted result is refused. None for no limit.
    pub answer_bytes_max: Option<u64>,
    /// Whether `unpacked.spz` may be sent with `Content-Encoding: zstd`. Cloudflare hides from a Worker who takes that, and
    /// streaming function URLs are reported to drop the header.
    pub sends_zstd: bool,
    /// Where validators reach this gateway. None for the host that a request names, which suits every host that is reached
    /// directly.
    pub gateway: Option<GatewayName>,
    /// What links to this network begin with. None for the address that each client has used.
    pub public_url: Option<PublicUrl>,
    /// The stack to which an edge forwards the requests that it cannot serve.
    pub upstream: Option<Upstream>,
    /// The last characters of an edge's AWS access key id, which `/readyz` reports.
    pub access_key_hint: Option<String>,
    /// What pages say about this network.
    pub network: NetworkInfo,
    /// The version of the models that score, such as `open-7`, from when the host knows it.
    pub models_version: Arc<OnceLock<String>>,
    /// For invitations: where this process listens, and the SHA-256 of its certificate in hexadecimal.
    pub listener: Arc<OnceLock<(std::net::SocketAddr, String)>>,
    /// Called for every request. If it is set, the host counts the requests, and `/metrics` does not.
    pub observer: Option<Observer>,
    /// Where the list of registered miners comes from.
    pub roster_from: RosterSource,
    /// How pictures are fetched that clients have on the web. None if they are not.
    pub fetch: Option<Fetch>,
    /// None on a host that cannot read list files. An edge forwards those requests.
    pub list_reader: Option<ListReader>,
}

/// Which pictures a host takes from clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pictures {
    /// Also photos that are larger than the policy allows, which it scales down. The largest takes 1.3 GB of memory.
    Photos,
    /// Only those within the policy's limits.
    Small {
        /// Maximum memory in bytes for decoding one.
        memory_bytes_max: usize,
    },
}

/// Fetches files from the public internet, and from nowhere else.
#[derive(Clone)]
pub struct Fetch(Arc<FetchFn>);

type FetchFn = dyn Fn(String, usize) -> BoxFuture<'static, Result<Bytes, String>> + Send + Sync;

impl Fetch {
    /// Fetches with this function, which takes a URL and the largest size in bytes, and returns why it cannot.
    pub fn new(
        fetch: impl Fn(String, usize) -> BoxFuture<'static, Result<Bytes, String>> + Send + Sync + 'static,
    ) -> Self {
        Self(Arc::new(fetch))
    }

    pub(crate) async fn get(&self, url: String, bytes_max: usize) -> Result<Bytes, String> {
        (self.0)(url, bytes_max).await
    }
}

impl std::fmt::Debug for Fetch {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("Fetch(…)")
    }
}

/// Reads list files. The host provides the reader, so that an edge does not contain its code.
#[derive(Clone)]
pub struct ListReader {
    read: Arc<ReadListFn>,
    memory_bytes: fn(&[u8]) -> usize,
}

type ReadListFn = dyn Fn(&[u8], &str, Option<&str>) -> Result<ParsedList, String> + Send + Sync;

impl ListReader {
    /// `read` takes a file's bytes, its name and a sheet. `memory_bytes` says how much memory `read` needs for these bytes.
    pub fn new<E: std::fmt::Display>(
        read: impl Fn(&[u8], &str, Option<&str>) -> Result<ParsedList, E> + Send + Sync + 'static,
        memory_bytes: fn(&[u8]) -> usize,
    ) -> Self {
        let read: Arc<ReadListFn> = Arc::new(move |bytes, file, sheet| {
            read(bytes, file, sheet).map_err(|error| format!("{error:#}"))
        });
        Self { read, memory_bytes }
    }

    pub(crate) fn read(&self, bytes: &[u8], file: &str, sheet: Option<&str>) -> Result<ParsedList, String> {
        (self.read)(bytes, file, sheet)
    }

    pub(crate) fn memory_bytes(&self, bytes: &[u8]) -> usize {
        (self.memory_bytes)(bytes)
    }
}

impl std::fmt::Debug for ListReader {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("ListReader(…)")
    }
}

/// Which routes a host serves; any other path is unknown to it. All have `/`, `/healthz` and `/readyz`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Routes {
    #[default]
    All,
    /// Those of clients, operators and the public, and `/metrics`.
    Clients,
    Miners,
    /// All routes. Those of dead letters need an `upstream`, because only the Lambda functions can reach the queues.
    Edge,
    /// Those of the prompt collector and of its operators, and `/metrics`.
    Collector,
}

impl Routes {
    /// Whether this host has the routes of clients, operators and the public.
    pub(crate) const fn has_clients(self) -> bool {
        matches!(self, Self::All | Self::Clients | Self::Edge)
    }

    /// Whether generators hand in prompts here, and validators fetch them.
    pub(crate) const fn has_collector(self) -> bool {
        self.has_clients() || matches!(self, Self::Collector)
    }

    pub(crate) const fn has_miners(self) -> bool {
        matches!(self, Self::All | Self::Miners | Self::Edge)
    }

    /// Whether operators see the dead letters.
    pub(crate) const fn has_dead_letters(self) -> bool {
        matches!(self, Self::All | Self::Clients)
    }
}

/// The largest request that AWS Lambda lets through, the one platform here that has such a limit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlatformLimit {
    /// Maximum size of a body in bytes. Lambda's quota is 6 MiB for a synchronous invocation, and counts the whole
    /// event: headers too, and a binary body in base64.
    pub bytes_max: u64,
    /// URL of the host that accepts larger requests, if there is one.
    pub edge: Option<String>,
}

/// Where the list of registered miners comes from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RosterSource {
    /// A file that the host watches. Operators cannot set the list by request: it would last only until the file's
    /// next change.
    #[default]
    File,
    /// The chain, which the host polls. Operators cannot set the list by request, for the same reason.
    Chain,
    /// Operators, with `PUT /admin/metagraph`.
    Operator,
}

impl Default for HttpOptions {
    /// All routes but the admin ones, 64 MiB for small bodies, 256 MiB for prompts, 512 MiB for submissions, 1 GiB
    /// for conversions of any size, photos, 384 downloads, the usual bounds on waiting, the original gateway's rate limits, CPU-bound work on the calling
    /// thread, no limit of a platform, no redirects, the name that requests use, no observer, the roster from a file, nothing fetched from the web.
    fn default() -> Self {
        Self {
            routes: Routes::All,
            admin_key: None,
            body_memory_bytes: 64 << 20,
            prompt_memory_bytes: 256 << 20,
            submission_memory_bytes: 512 << 20,
            btauth_memory_bytes: 512 << 20,
            sleep: None,
            conversion_memory_bytes: 1 << 30,
            conversion_bytes_max: None,
            pictures: Pictures::Photos,
            downloads_max: 384,
            following: Following::default(),
            limits: RateLimits::default(),
            blocking: Blocking::default(),
            body_limit: None,
            redirect_above: None,
            answer_bytes_max: None,
            sends_zstd: true,
            gateway: None,
            public_url: None,
            upstream: None,
            access_key_hint: None,
            network: NetworkInfo::default(),
            models_version: Arc::default(),
            listener: Arc::default(),
            observer: None,
            roster_from: RosterSource::File,
            fetch: None,
            list_reader: None,
        }
    }
}

impl HttpOptions {
    /// Whether clients may send photos that have to be scaled down first.
    pub(crate) const fn takes_photos(&self) -> bool {
        matches!(self.pictures, Pictures::Photos)
    }

    /// Settings for every edge: an isolate or instance with 128 MB of memory (Cloudflare's limit for a Worker), which
    /// is started and stopped with the load. The platform handles its connections.
    ///
    /// All memory limits together come to 110 MiB. That includes six submissions, each of which holds a part of up to 5 MiB
    /// while it fills, and while it is sent to the store. Downloads' conversions and forwardable `btauth/1` bodies yield to each
    /// other, which keeps ordinary traffic below 80 MiB.
    pub fn edge(observer: Observer) -> Self {
        Self {
            routes: Routes::Edge,
            body_memory_bytes: 2 << 20,
            // One picture on its way to a miner needs 10 MiB.
            prompt_memory_bytes: 12 << 20,
            submission_memory_bytes: 24 << 20,
            btauth_memory_bytes: 32 << 20,
            conversion_memory_bytes: EDGE_CONVERSION_BYTES,
            conversion_bytes_max: Some(EDGE_CONVERSION_BYTES),
            pictures: Pictures::Small { memory_bytes_max: EDGE_CONVERSION_BYTES },
            // Each process sees few of the requests and does not live long, so rate limits belong in the platform.
            following: Following::SHORT,
            limits: RateLimits::NONE,
            sends_zstd: false,
            observer: Some(observer),
            roster_from: RosterSource::Operator,
            ..Self::default()
        }
    }
}

/// Bounds on requests of `/v1` that stay open until a task changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Following {
    /// The longest time that a request may wait for the end of a task, in seconds. Those that ask for more get this.
    pub wait_secs_max: u64,
    /// The longest time that a stream of events lasts, in seconds. Clients go on with a new one where it ended.
    pub stream_secs_max: u64,
    /// Maximum number of both together. One key can have a part of them only.
    pub requests_max: usize,
}

impl Default for Following {
    /// Less than a minute, after which proxies such as nginx give up, a quarter of an hour, and 4,096 requests.
    fn default() -> Self {
        Self { wait_secs_max: 55, stream_secs_max: 900, requests_max: 4096 }
    }
}

impl Following {
    /// For platforms that charge for the time that a request is open: ten seconds, after which clients ask again.
    pub const SHORT: Self = Self { wait_secs_max: 10, stream_secs_max: 10, requests_max: 256 };
}

/// Rate limits per sender: an address (of IPv6 its first 64 bits), a hotkey or an API key. None for no limit. Each
/// process counts for itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RateLimits {
    /// `get_status` with one key.
    pub get_status: Option<RateLimit>,
    /// `add_task` without a valid key, by address.
    pub unauthorised_add_task: Option<RateLimit>,
    /// Unknown API keys and wrong admin keys, on all routes together, by address.
    pub wrong_keys: Option<RateLimit>,
    /// Synapses with a wrong signature, by address.
    pub wrong_signatures: Option<RateLimit>,
    /// Synapses of one hotkey, on all routes together; a miner needs two a minute.
    pub synapses: Option<RateLimit>,
    /// The public routes, all together, by address.
    pub public: Option<RateLimit>,
}

impl Default for RateLimits {
    /// For clients, the limits of the original gateway: 600 a minute, 50 an hour, and 50 in ten minutes with a ban of
    /// five. For miners, whom the original does not limit: 60 wrong signatures and 600 synapses a minute. For the
    /// public routes, which the original does not have: 600 a minute, as for `get_status`.
    fn default() -> Self {
        Self {
            get_status: Some(RateLimit { requests: 600, window_secs: 60, ban_secs: 0 }),
            unauthorised_add_task: Some(RateLimit { requests: 50, window_secs: 3600, ban_secs: 0 }),
            wrong_keys: Some(RateLimit { requests: 50, window_secs: 600, ban_secs: 300 }),
            wrong_signatures: Some(RateLimit { requests: 60, window_secs: 60, ban_secs: 0 }),
            synapses: Some(RateLimit { requests: 600, window_secs: 60, ban_secs: 0 }),
            public: Some(RateLimit { requests: 600, window_secs: 60, ban_secs: 0 }),
        }
    }
}

impl RateLimits {
    pub const NONE: Self = Self {
        get_status: None,
        unauthorised_add_task: None,
        wrong_keys: None,
        wrong_signatures: None,
        synapses: None,
        public: None,
    };
}

/// The number of requests allowed in a window of time, which begins with the first of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RateLimit {
    pub requests: u32,
    /// Length of the window in seconds.
    pub window_secs: u64,
    /// How long the first request beyond the limit locks the sender out, in seconds; 0 for the rest of the window.
    pub ban_secs: u64,
}

/// The secret of the admin routes.
#[derive(Clone, Debug)]
pub struct AdminKey(SecretString);

impl AdminKey {
    /// Minimum length of an admin key in characters.
    pub const CHARS_MIN: usize = 16;

    /// Takes a key of at least [`Self::CHARS_MIN`] characters; none if it is shorter.
    pub fn new(text: impl Into<SecretString>) -> Option<Self> {
        let text = text.into();
        (text.expose_secret().chars().count() >= Self::CHARS_MIN).then_some(Self(text))
    }

    /// Compares in constant time: the duration depends on the length alone.
    pub(crate) fn matches(&self, offered: &[u8]) -> bool {
        self.0.expose_secret().as_bytes().ct_eq(offered).into()
    }
}
