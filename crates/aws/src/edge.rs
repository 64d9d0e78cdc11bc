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
use sn17_app::{App, Host, Ports};

use crate::backlog::{SnapshotQueue, Snapshots};
use crate::blobs::{BlobOptions, S3Blobs};
use crate::clients::{Clients, retries};
use crate::ledger::{DynamoLedger, LedgerOptions};
use crate::settings::{Access, Role, Settings, SettingsError};

/// Maximum number of concurrent uploads in one process. They use at most 60 MiB of the 128 MB that a Cloudflare
/// isolate has.
const UPLOADS_MAX: usize = 8;

const KEY_HINT_CHARS: usize = 4;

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
        let ledger = LedgerOptions::new(&settings.table)
            .with_shards(network.shards, network.policy.on_demand.is_some());
        let blobs = BlobOptions { uploads_max: UPLOADS_MAX, ..BlobOptions::new(&network.bucket) };
        let dynamodb = clients.dynamodb();
        let ports = Ports {
            ledger: Arc::new(DynamoLedger::new(dynamodb.clone(), ledger, host.clone(), clients.sleep())),
            blobs: Arc::new(S3Blobs::new(clients.s3(), blobs, host.clone())),
            queue: Arc::new(SnapshotQueue::new(Snapshots::new(dynamodb, &settings.table), host.clone())),
        };
        let app = network.app(ports, host, access.key_secret.clone()).with_parallel_uploads();
        Ok(Self { app: Arc::new(app), settings })
    }

    pub fn app(&self) -> Arc<App> {
        Arc::clone(&self.app)
    }

    /// The last characters of the access key id, as AWS's own tools show them.
    pub fn access_key_hint(&self) -> Option<String> {
        let id = self.settings.access.as_ref()?.credentials.access_key_id();
        id.get(id.len().saturating_sub(KEY_HINT_CHARS)..).map(str::to_owned)
    }

    /// The settings read from the variables.
    pub const fn settings(&self) -> &Settings {
        &self.settings
    }
}

/// The SDK's clients on the platform.
pub(crate) fn clients(access: &Access, platform: Platform) -> Clients {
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
