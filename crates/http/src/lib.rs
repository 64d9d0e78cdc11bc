//! The HTTP API as one axum router, the same on every host.
//!
//! `routes` declares every path, by the surface that it belongs to, that is, who it is for: clients, miners, operators or
//! the public. `hygiene` is the middleware for every request and response. `refusal` words the errors of each surface. A
//! handler calls one use case. [`page`] has the files of the web UI.
//!
//! A host adds the extension [`RemoteIp`] to each request, and time-outs for slow clients: with [`Arriving`] where
//! the platform has none for request bodies. Nothing here has a timer of its own.

mod access;
mod address;
mod app_metrics;
mod arriving;
mod blocking;
mod body;
mod conversion;
mod download;
mod endpoint;
mod etag;
mod fair_use;
mod file;
mod gzip;
mod health_metrics;
mod hygiene;
mod limiter;
mod linger;
mod listing_query;
mod metrics;
mod observer;
mod options;
pub mod page;
mod patience;
mod recent_errors;
mod refusal;
mod reply;
mod routes;
mod signed_url;
mod store_link;
mod switches;
mod unverified;
mod upstream;

use std::net::{IpAddr, Ipv6Addr};
use std::sync::Arc;

use axum::Router;
use axum::http::Extensions;
use sn17_app::App;
use sn17_core::Hotkey;
use sn17_core::state::KeyHash;

pub use address::Connection;
pub use arriving::Arriving;
pub use blocking::Blocking;
pub use fair_use::{FairUse, Holder, Reserved, Shortage};
pub use observer::{Observer, Refused, RequestId, Served};
pub use options::{
    AdminKey, Fetch, Following, HttpOptions, ListReader, Pictures, PlatformLimit, RateLimit, RateLimits,
    RosterSource, Routes,
};
pub use patience::Sleep;
pub use upstream::Upstream;

use limiter::Limiter;
use metrics::Metrics;
use unverified::UnverifiedPool;

/// Request extension set by the host: the sender's address, or none if it is not known. Limits per address do not
/// apply to a request without one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RemoteIp(pub Option<IpAddr>);

/// Request extension set by the host if others could read the request: it came from another machine without
/// encryption. Admin keys are refused then.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InClear;

/// What all handlers share.
#[derive(Debug)]
struct Server {
    app: Arc<App>,
    options: HttpOptions,
    addresses: Limiter<IpAddr>,
    miners: Limiter<Hotkey>,
    /// Rate limits by API key.
    keys: Limiter<KeyHash>,
    metrics: Metrics,
    /// Memory for the small request bodies of verified senders, such as miners and operators.
    bodies: Arc<FairUse>,
    /// Memory for the bodies of `add_task`, and for pictures on their way to miners.
    prompts: Arc<FairUse>,
    /// Memory for submissions being received.
    uploads: Arc<FairUse>,
    /// Memory for bodies that must arrive before their signature can be verified.
    unverified: Arc<UnverifiedPool>,
    /// Memory for converting results to PLY, and for decoding pictures.
    conversions: Arc<FairUse>,
    /// Slots for blobs being sent.
    downloads: Arc<FairUse>,
    /// Slots for requests that follow a task.
    followers: Arc<FairUse>,
}

/// The router for clients, miners, operators and the public, with the routes that `options` enable.
pub fn router(app: Arc<App>, options: HttpOptions) -> Router {
    // Every caller gets the router that the miner function ships.
    if options.routes == Routes::Miners {
        return miner_router(app, options);
    }
    let server = server(app, options);
    routes::router(&server).with_state(server)
}

/// The router for [`Routes::Miners`]. A program that calls only this function does not link the other routes' handlers.
pub fn miner_router(app: Arc<App>, options: HttpOptions) -> Router {
    let server = server(app, HttpOptions { routes: Routes::Miners, ..options });
    routes::miner_router(&server).with_state(server)
}

fn server(app: Arc<App>, options: HttpOptions) -> Arc<Server> {
    Arc::new(Server {
        metrics: Metrics::new(options.observer.is_none(), Arc::clone(&app)),
        app,
        addresses: Limiter::default(),
        miners: Limiter::default(),
        keys: Limiter::default(),
        bodies: FairUse::new(options.body_memory_bytes),
        prompts: FairUse::new(options.prompt_memory_bytes),
        uploads: FairUse::new(options.submission_memory_bytes),
        unverified: UnverifiedPool::new(options.btauth_memory_bytes),
        conversions: FairUse::new(options.conversion_memory_bytes),
        downloads: FairUse::new(options.downloads_max),
        followers: FairUse::new(options.following.requests_max),
        options,
    })
}

/// The description of `/v1` as the code has it, in `OpenAPI` 3.1.
#[cfg(feature = "openapi")]
pub fn openapi() -> utoipa::openapi::OpenApi {
    routes::describe()
}

/// The holder of what a request without a key or a signature uses: its address, if the host knows it.
fn holder(extensions: &Extensions) -> Holder {
    remote_ip(extensions).map_or(Holder::Unknown, Holder::of)
}

/// The sender's address, if the host knows it.
fn remote_ip(extensions: &Extensions) -> Option<IpAddr> {
    extensions.get::<RemoteIp>().and_then(|remote| remote.0)
}

/// The sender's network, if the host knows it. Limits per address count by it.
fn remote_network(extensions: &Extensions) -> Option<IpAddr> {
    remote_ip(extensions).map(network)
}

/// What counts as one sender: an IPv4 address, or the first 64 bits of an IPv6 address, as a single user has at least
/// 2^64 of those.
fn network(ip: IpAddr) -> IpAddr {
    const IPV6_PREFIX: u128 = !0 << 64;
    match ip.to_canonical() {
        IpAddr::V4(ip) => IpAddr::V4(ip),
        IpAddr::V6(ip) => IpAddr::V6(Ipv6Addr::from_bits(ip.to_bits() & IPV6_PREFIX)),
    }
}
