//! Outgoing HTTP requests. Every client starts from [`client_builder`].
//!
//! Requests to URLs from untrusted sources reach the public internet only. Such a URL must not lead into the operator's
//! private network, where machines trust each other and clouds hand out credentials (server-side request forgery).
//! Addresses are checked after names are resolved, and again at each redirect. The connection goes to the very address
//! that was checked, so that a name which resolves to another one the next time gains nothing (DNS rebinding).
//!
//! A host that the user has named may have any address. Its redirects are checked, since the user has not chosen their
//! targets, unless the host itself is in a private network.

pub mod address;
mod client;
#[cfg(feature = "webhooks")]
mod webhooks;

use std::error::Error;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};

use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use reqwest::header::{HeaderMap, RETRY_AFTER};
use reqwest::{Client, ClientBuilder, Response, Url, redirect};

pub use client::{USER_AGENT, client_builder, crypto_provider};
#[cfg(feature = "webhooks")]
pub use webhooks::WebhookSender;

/// Maximum number of redirects of one request.
const REDIRECTS_MAX: usize = 5;
const CONNECTED_WITHIN: Duration = Duration::from_secs(10);
/// Timeout of a whole request, until the last byte of the answer is received.
const ANSWERED_WITHIN: Duration = Duration::from_secs(30);

/// IPv4 networks outside the public internet, as first address and prefix length: the special-purpose addresses of RFC
/// 6890 as IANA lists them, multicast and reserved addresses. Most clouds serve their instances' metadata at link-local
/// addresses (169.254.0.0/16).
const PRIVATE_V4: [(Ipv4Addr, u32); 16] = [
    (Ipv4Addr::new(0, 0, 0, 0), 8),
    (Ipv4Addr::new(10, 0, 0, 0), 8),
    (Ipv4Addr::new(100, 64, 0, 0), 10),
    (Ipv4Addr::new(127, 0, 0, 0), 8),
    // Azure's platform services: by its number the address is public, but it leads to the cloud's own network.
    (Ipv4Addr::new(168, 63, 129, 16), 32),
    (Ipv4Addr::new(169, 254, 0, 0), 16),
    (Ipv4Addr::new(172, 16, 0, 0), 12),
    (Ipv4Addr::new(192, 0, 0, 0), 24),
    (Ipv4Addr::new(192, 0, 2, 0), 24),
    (Ipv4Addr::new(192, 88, 99, 0), 24),
    (Ipv4Addr::new(192, 168, 0, 0), 16),
    (Ipv4Addr::new(198, 18, 0, 0), 15),
    (Ipv4Addr::new(198, 51, 100, 0), 24),
    (Ipv4Addr::new(203, 0, 113, 0), 24),
    (Ipv4Addr::new(224, 0, 0, 0), 4),
    (Ipv4Addr::new(240, 0, 0, 0), 4),
];

/// The IPv6 network with all public addresses that IANA has allocated so far (RFC 4291, section 2.4).
const PUBLIC_V6: (Ipv6Addr, u32) = (Ipv6Addr::new(0x2000, 0, 0, 0, 0, 0, 0, 0), 3);
/// The networks within [`PUBLIC_V6`] that are not public: Teredo and other protocols, documentation (two networks), and
/// 6to4, whose addresses contain IPv4 addresses of any kind.
const PRIVATE_V6: [(Ipv6Addr, u32); 4] = [
    (Ipv6Addr::new(0x2001, 0, 0, 0, 0, 0, 0, 0), 23),
    (Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 0), 32),
    (Ipv6Addr::new(0x2002, 0, 0, 0, 0, 0, 0, 0), 16),
    (Ipv6Addr::new(0x3fff, 0, 0, 0, 0, 0, 0, 0), 20),
];
/// IPv6 addresses of IPv4 hosts behind a translator (RFC 6052). Their last 32 bits are the IPv4 address.
const TRANSLATED: (Ipv6Addr, u32) = (Ipv6Addr::new(0x64, 0xff9b, 0, 0, 0, 0, 0, 0), 96);

/// How names end that lead to this machine or into its own network: RFC 6761, 6762 and 8375, and what ICANN has set aside for
/// private networks.
const PRIVATE_NAMES: [&str; 4] = ["localhost", "local", "internal", "home.arpa"];

/// Why a URL could not be fetched. No message repeats the URL, which may hold a secret, or says what a name resolves to: that
/// would tell strangers about the operator's own network.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OutboundError {
    /// Not a URL with a host.
    #[error("it is not a valid URL")]
    NotAUrl,
    /// Its scheme is not allowed: the answer could be read and changed on the way.
    #[error("it must be https, and so must every redirect from it")]
    NotEncrypted,
    /// It contains a user or a password.
    #[error("it must not contain a user or a password")]
    HasUser,
    /// It has this address, which is in a private network.
    #[error("it leads to {0}, which is not on the public internet")]
    NotPublic(IpAddr),
    /// Its name leads into a private network, or to nowhere. Both look the same to whoever has named it.
    #[error("it leads to a host which is not on the public internet")]
    PrivateName,
    #[error("it redirects more than {REDIRECTS_MAX} times")]
    Redirects,
    /// The server answered with another status than 200.
    #[error("the server responded with status {0}")]
    Status(u16),
    /// The answer is larger than the caller allows.
    #[error("it has more than {0} bytes")]
    TooLarge(usize),
    /// The request failed for another reason, such as a timeout.
    #[error("it cannot be fetched: {0}")]
    Failed(String),
}

/// An HTTP client that reaches the public internet only.
#[derive(Clone, Debug)]
pub struct Outbound {
    client: Client,
    reach: Reach,
}

/// The URL schemes and the IP addresses that requests may use.
#[derive(Clone, Copy, Debug)]
struct Reach {
    schemes: &'static [&'static str],
    may_connect: fn(IpAddr) -> bool,
}

impl Outbound {
    /// A client that resolves names by the system's resolver.
    pub fn new() -> anyhow::Result<Self> {
        Self::reaching(Reach { schemes: &["https"], may_connect: is_public }, Arc::new(SystemNames))
    }

    /// A client that also reaches this machine, and needs no encryption: for those who try a network out. Other private
    /// addresses stay out of its reach.
    pub fn with_loopback() -> anyhow::Result<Self> {
        let may_connect = |ip: IpAddr| is_public(ip) || ip.to_canonical().is_loopback();
        Self::reaching(Reach { schemes: &["https", "http"], may_connect }, Arc::new(SystemNames))
    }

    fn reaching(reach: Reach, names: Arc<dyn Resolve>) -> anyhow::Result<Self> {
        let builder = client_builder()
            // A proxy would resolve names itself, and could connect to private addresses.
            .no_proxy()
            .connect_timeout(CONNECTED_WITHIN);
        Ok(Self { client: within(builder, reach, names, None)?, reach })
    }

    /// Like [`Self::get`], for a caller that has less time than a request may take.
    pub async fn get_within(
        &self,
        url: &str,
        bytes_max: usize,
        time: Duration,
    ) -> Result<Vec<u8>, OutboundError> {
        let url = Url::parse(url).map_err(|_| OutboundError::NotAUrl)?;
        self.reach.check(&url)?;
        let mut response = self.client.get(url).timeout(time).send().await.map_err(|error| cause(&error))?;
        if response.status() != reqwest::StatusCode::OK {
            return Err(OutboundError::Status(response.status().as_u16()));
        }
        let body = read_within(&mut response, bytes_max).await.map_err(|error| cause(&error))?;
        body.ok_or(OutboundError::TooLarge(bytes_max))
    }

    /// Fetches a URL. Fails if the answer has more than `bytes_max` bytes, without reading the rest.
    pub async fn get(&self, url: &str, bytes_max: usize) -> Result<Vec<u8>, OutboundError> {
        self.get_within(url, bytes_max, ANSWERED_WITHIN).await
    }
}

/// Reads the body of an answer. Returns `None` if it has more than `bytes_max` bytes, without reading the rest.
pub async fn read_within(response: &mut Response, bytes_max: usize) -> reqwest::Result<Option<Vec<u8>>> {
    if response.content_length().is_some_and(|bytes| bytes > bytes_max as u64) {
        return Ok(None);
    }
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await? {
        if body.len() + chunk.len() > bytes_max {
            return Ok(None);
        }
        body.extend_from_slice(&chunk);
    }
    Ok(Some(body))
}

/// The seconds to wait that `Retry-After` asks for, as a number or as a date (RFC 9110, section 10.2.3). None if it is absent
/// or cannot be read.
#[must_use]
pub fn retry_after_secs(headers: &HeaderMap, now: SystemTime) -> Option<u64> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?.trim();
    let wait = if let Ok(secs) = text.parse() {
        // Some services write fractions.
        Duration::try_from_secs_f64(secs).ok()?
    } else {
        httpdate::parse_http_date(text).ok()?.duration_since(now).unwrap_or_default()
    };
    // Not a moment too early.
    Some(wait.as_secs().saturating_add(u64::from(wait.subsec_nanos() > 0)))
}

/// The same for an answer that has just arrived; zero if it asks for no wait.
#[must_use]
pub fn retry_after(answer: &Response) -> Duration {
    Duration::from_secs(retry_after_secs(answer.headers(), SystemTime::now()).unwrap_or(0))
}

/// Fails if a key sent to this URL could be read by others: the URL must be https or lead to this machine.
pub fn check_secrecy(url: &str) -> anyhow::Result<()> {
    let parsed = Url::parse(url).map_err(|_| OutboundError::NotAUrl)?;
    anyhow::ensure!(
        parsed.scheme() == "https" || parsed.host_str().is_some_and(is_loopback),
        "{} would let others read the key: use https, or a tunnel to this machine (ssh -L)",
        address::shown(url)
    );
    Ok(())
}

/// Whether a host is `localhost` or a loopback address.
pub fn is_loopback(host: &str) -> bool {
    let host = host.trim_matches(['[', ']']);
    host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.to_canonical().is_loopback())
}

/// A client for one host that the user has named, by name or address. The host's redirects must lead to the public
/// internet, unless the host itself is in a private network.
pub fn client_of(host: &str, builder: ClientBuilder) -> reqwest::Result<Client> {
    let reach = Reach { schemes: &["https", "http"], may_connect: is_public };
    client_of_with(host, builder, reach, Arc::new(SystemNames))
}

/// The same for a POST that must arrive with its body. Redirects with status 301, 302 and 303 would make it a GET, so they are
/// returned as the answer.
pub fn client_for_posts(host: &str, builder: ClientBuilder) -> reqwest::Result<Client> {
    let reach = Reach { schemes: &["https", "http"], may_connect: is_public };
    let home = Some(Home::new(host, reach));
    let checked = redirects(reach, home.clone());
    let with_body = redirect::Policy::custom(move |attempt| match attempt.status().as_u16() {
        307 | 308 => checked.redirect(attempt),
        _ => attempt.stop(),
    });
    let names = CheckedNames { names: Arc::new(SystemNames), reach, home };
    builder.redirect(with_body).dns_resolver(Arc::new(names)).build()
}

/// A client for a URL that only another server has named. It must be https and lead to the public internet.
pub fn client_of_public(url: &Url, builder: ClientBuilder) -> anyhow::Result<Client> {
    let reach = Reach { schemes: &["https"], may_connect: is_public };
    reach.check(url)?;
    // A proxy would resolve names itself, and could connect to private addresses.
    Ok(within(builder.no_proxy(), reach, Arc::new(SystemNames), None)?)
}

fn client_of_with(
    host: &str,
    builder: ClientBuilder,
    reach: Reach,
    names: Arc<dyn Resolve>,
) -> reqwest::Result<Client> {
    // A proxy on another machine would look for the host there.
    let builder = if is_loopback(host) { builder.no_proxy() } else { builder };
    within(builder, reach, names, Some(Home::new(host, reach)))
}

/// A client that checks the target of every redirect and every resolved address against `reach`. `home` is the host
/// that the user has named, if any.
fn within(
    builder: ClientBuilder,
    reach: Reach,
    names: Arc<dyn Resolve>,
    home: Option<Arc<Home>>,
) -> reqwest::Result<Client> {
    let redirects = redirects(reach, home.clone());
    builder.redirect(redirects).dns_resolver(Arc::new(CheckedNames { names, reach, home })).build()
}

fn redirects(reach: Reach, from: Option<Arc<Home>>) -> redirect::Policy {
    redirect::Policy::custom(move |attempt| {
        if attempt.previous().len() > REDIRECTS_MAX {
            return attempt.error(OutboundError::Redirects);
        }
        match reach.check(attempt.url()) {
            Err(error) if !from.as_ref().is_some_and(|home| home.is_private()) => attempt.error(error),
            Ok(()) | Err(_) => attempt.follow(),
        }
    })
}

/// The host that a user has named.
struct Home {
    name: String,
    /// Whether one of its addresses is private; false until the name is resolved.
    is_private: AtomicBool,
}

impl Home {
    fn new(host: &str, reach: Reach) -> Arc<Self> {
        let is_private = host.parse().is_ok_and(|ip| !(reach.may_connect)(ip));
        Arc::new(Self { name: host.to_owned(), is_private: AtomicBool::new(is_private) })
    }

    fn is_private(&self) -> bool {
        self.is_private.load(Ordering::Relaxed)
    }
}

impl Reach {
    /// Checks the URL itself. If its host is a name, the addresses are checked when the name is resolved.
    fn check(&self, url: &Url) -> Result<(), OutboundError> {
        let host = url.host_str().ok_or(OutboundError::NotAUrl)?;
        if !self.schemes.contains(&url.scheme()) {
            return Err(OutboundError::NotEncrypted);
        }
        if !url.username().is_empty() || url.password().is_some() {
            return Err(OutboundError::HasUser);
        }
        // Parsing the URL has already normalised addresses in other notations, such as 0x7f.1.
        match host.trim_start_matches('[').trim_end_matches(']').parse() {
            Ok(ip) if !(self.may_connect)(ip) => Err(OutboundError::NotPublic(ip)),
            // Wherever such a name leads, it is as private as this machine.
            Err(_) if is_private_name(host) && !(self.may_connect)(Ipv4Addr::LOCALHOST.into()) => {
                Err(OutboundError::PrivateName)
            }
            Ok(_) | Err(_) => Ok(()),
        }
    }
}

/// Whether a name never leads to the public internet. That is so for every name without a dot, too.
fn is_private_name(host: &str) -> bool {
    let host = host.trim_end_matches('.');
    let is_below =
        |name: &str| host.strip_suffix(name).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'));
    !host.contains('.') || PRIVATE_NAMES.into_iter().any(is_below)
}

/// Resolves names, and refuses a name if any of its addresses is not allowed: even a single private address suggests an
/// attack. The host that the user has named is exempt; if that host is private, so are all names.
struct CheckedNames {
    names: Arc<dyn Resolve>,
    reach: Reach,
    home: Option<Arc<Home>>,
}

impl Resolve for CheckedNames {
    fn resolve(&self, name: Name) -> Resolving {
        let (reach, home) = (self.reach, self.home.clone());
        let is_home = home.as_ref().is_some_and(|home| home.name.eq_ignore_ascii_case(name.as_str()));
        let looked_up = self.names.resolve(name);
        Box::pin(async move {
            let addresses: Vec<SocketAddr> = match looked_up.await {
                Ok(addresses) => addresses.collect(),
                Err(error) if home.is_some() => return Err(error),
                Err(_) => Vec::new(),
            };
            if home.is_none() && addresses.is_empty() {
                return Err(OutboundError::PrivateName.into());
            }
            if !addresses.iter().all(|address| (reach.may_connect)(address.ip())) {
                match home {
                    Some(home) if is_home => home.is_private.store(true, Ordering::Relaxed),
                    Some(home) if home.is_private() => {}
                    Some(_) | None => return Err(OutboundError::PrivateName.into()),
                }
            }
            Ok(Box::new(addresses.into_iter()) as Addrs)
        })
    }
}

struct SystemNames;

impl Resolve for SystemNames {
    fn resolve(&self, name: Name) -> Resolving {
        Box::pin(async move {
            // The HTTP client replaces this port by that of the URL.
            let addresses: Vec<SocketAddr> = tokio::net::lookup_host((name.as_str(), 0)).await?.collect();
            Ok(Box::new(addresses.into_iter()) as Addrs)
        })
    }
}

/// Whether an address is on the public internet.
pub fn is_public(ip: IpAddr) -> bool {
    let ip = match ip.to_canonical() {
        IpAddr::V4(ip) => return is_public_v4(ip),
        IpAddr::V6(ip) => ip,
    };
    let within =
        |(network, length): (Ipv6Addr, u32)| (ip.to_bits() ^ network.to_bits()) >> (128 - length) == 0;
    if within(TRANSLATED) {
        let [.., high, low] = ip.segments();
        return is_public_v4(Ipv4Addr::from_bits(u32::from(high) << 16 | u32::from(low)));
    }
    within(PUBLIC_V6) && !PRIVATE_V6.into_iter().any(within)
}

fn is_public_v4(ip: Ipv4Addr) -> bool {
    !PRIVATE_V4.into_iter().any(|(network, length)| (ip.to_bits() ^ network.to_bits()) >> (32 - length) == 0)
}

/// The [`OutboundError`] among the causes of an error, if there is one.
pub fn refused(error: &reqwest::Error) -> Option<&OutboundError> {
    let mut causes = std::iter::successors(error.source(), |cause| Error::source(*cause));
    causes.find_map(|cause| cause.downcast_ref())
}

/// The [`OutboundError`] among the causes of an error, or else one with the text of the last cause.
fn cause(error: &reqwest::Error) -> OutboundError {
    if let Some(refused) = refused(error) {
        return refused.clone();
    }
    let causes = std::iter::successors(Some(error as &dyn Error), |cause| Error::source(*cause));
    let last = causes.last().unwrap_or(error);
    let words = if error.is_timeout() { "it takes too long".to_owned() } else { last.to_string() };
    OutboundError::Failed(words)
}

#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;
