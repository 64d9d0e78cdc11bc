//! The network on an edge host, such as a Cloudflare Worker: the same use cases on the same table and bucket. The host
//! has no sockets, clock, threads or environment of its own.
//!
//! The table's stream delivers effects to the queues, so an edge needs no queue and has no permission for one. It
//! knows the scoring backlog only from the snapshot that the sweeper writes to the table.
//!
//! # Several requests in one process
//! A platform may end a request without dropping its futures, and may forbid one request to wait for work that another
//! one began. So the uploads of a miner do not wait for each other. The SDK's identity cache, which all requests would
//! share, is turned off; static credentials need none.

use std::sync::Arc;
use std::time::Duration;

use aws_sdk_dynamodb::config::{
    BehaviorVersion, IdentityCache, Region, SharedCredentialsProvider, StalledStreamProtectionConfig,
};
use aws_smithy_async::rt::sleep::SharedAsyncSleep;
use aws_smithy_async::time::SharedTimeSource;
use aws_smithy_runtime_api::client::http::SharedHttpClient;
use aws_types::SdkConfig;
use futures_util::future::join;
use sn17_app::ports::PortResult;
use sn17_app::{App, Host, Ports, Upkeep};

use crate::backlog::{SnapshotQueue, Snapshots};
use crate::blobs::{BlobOptions, S3Blobs, UPLOAD_STALE_SECS};
use crate::clients::{Clients, retries};
use crate::ledger::{DynamoLedger, LedgerOptions};
use crate::settings::{Access, Role, Settings, SettingsError};

/// Maximum number of concurrent uploads in one process. They use at most 60 MiB of the 128 MB that a Cloudflare
/// isolate has.
const UPLOADS_MAX: usize = 8;

/// Maximum numbers of overdue items and of stale uploads in one sweep. Each item takes two calls and each upload one.
/// Finding the items takes one call per shard, and finding the uploads up to ten. That makes some 650 calls with the
/// most shards. Cloudflare lets an invocation on its paid plan make 1,000 ("subrequests" in the limits of Workers;
/// 10,000 since 2026), beyond which every call fails.
const SWEEP_ITEMS_MAX: usize = 200;
const SWEEP_UPLOADS_MAX: usize = 100;

/// How long a download from the bucket may make no progress, as on a native host.
const STALL_GRACE: Duration = Duration::from_secs(5);

/// What an edge's platform provides in place of sockets, a clock and threads.
#[derive(Clone, Debug)]
pub struct Platform {
    pub http: SharedHttpClient,
    /// The clock for signing requests.
    pub time: SharedTimeSource,
    /// The sleep implementation for the SDK and the adapters.
    pub sleep: SharedAsyncSleep,
    /// The clock and the randomness of the use cases.
    pub host: Host,
}

/// An edge that is ready for requests.
#[derive(Debug)]
pub struct Edge {
    app: Arc<App>,
    blobs: Arc<S3Blobs>,
    settings: Settings,
}

impl Edge {
    /// Reads the variables of [`Role::Edge`] with `lookup` (from bindings, secrets, variables or the environment) and
    /// sets up the use cases on DynamoDB and S3. Makes no requests.
    ///
    /// # Errors
    /// Lists every fault of the variables at once.
    pub fn new(platform: Platform, lookup: impl Fn(&str) -> Option<String>) -> Result<Self, SettingsError> {
        let settings = Settings::from_lookup(Role::Edge, lookup)?;
        let (network, access) = (settings.deployment()?, settings.access()?);
        let host = platform.host.clone();
        let clients = clients(access, platform);
        let ledger =
            LedgerOptions::new(&settings.table).with_shards(network.shards, network.on_demand.is_some());
        let blobs = BlobOptions {
            uploads_max: UPLOADS_MAX,
            stale_max: SWEEP_UPLOADS_MAX,
            ..BlobOptions::new(&network.bucket)
        };
        let blobs = Arc::new(S3Blobs::new(clients.s3(), blobs, host.clone()));
        let dynamodb = clients.dynamodb();
        let ports = Ports {
            ledger: Arc::new(DynamoLedger::new(dynamodb.clone(), ledger, host.clone(), clients.sleep())),
            blobs: Arc::clone(&blobs) as _,
            queue: Arc::new(SnapshotQueue::new(Snapshots::new(dynamodb, &settings.table), host.clone())),
        };
        let app = network.app(ports, host, access.key_secret.clone()).with_parallel_uploads();
        Ok(Self { app: Arc::new(app), blobs, settings })
    }

    pub fn app(&self) -> Arc<App> {
        Arc::clone(&self.app)
    }

    pub fn admin_key(&self) -> &str {
        self.settings.access.as_ref().map_or("", |access| access.admin_key.reveal())
    }

    /// The settings read from the variables.
    pub const fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Handles overdue items and aborts stale uploads: the sweeper's duties that need no queue. One call handles at
    /// most 200 items and 100 uploads. If one of the two duties fails, the other is still done.
    ///
    /// # Errors
    /// Those of DynamoDB and S3; the next sweep does the rest.
    pub async fn sweep(&self) -> PortResult<Upkeep> {
        if self.app.switches().await?.mode >= sn17_app::Mode::Paused {
            return Ok(Upkeep::default());
        }
        let overdue = self.app.sweep_at_most(SWEEP_ITEMS_MAX);
        let (overdue, uploads) = join(overdue, self.blobs.abort_stale(UPLOAD_STALE_SECS)).await;
        if let (Err(error), Err(_)) = (&uploads, &overdue) {
            tracing::error!(%error, "stale uploads could not be aborted either");
        }
        let done = overdue?;
        tracing::info!(aborted = uploads?, "swept stale uploads");
        Ok(done)
    }
}

/// The SDK's clients on the platform.
fn clients(access: &Access, platform: Platform) -> Clients {
    // The SDK sees an upload's progress only if its body is polled, and the Worker sends it from memory instead. Every
    // upload of more than six seconds would count as stalled. The attempt's timeout still applies.
    let stalls = StalledStreamProtectionConfig::enabled().upload_enabled(false).grace_period(STALL_GRACE);
    let mut config = SdkConfig::builder()
        .behavior_version(BehaviorVersion::latest())
        .region(Region::new(access.region.clone()))
        .credentials_provider(SharedCredentialsProvider::new(access.credentials.clone()))
        .http_client(platform.http)
        .time_source(platform.time)
        .sleep_impl(platform.sleep)
        .stalled_stream_protection(stalls.build())
        .retry_config(retries());
    config.set_identity_cache(Some(IdentityCache::no_cache()));
    config.set_endpoint_url(access.endpoint.clone());
    Clients::new(config.build(), access.endpoint.is_some())
}
