//! The Lambda function behind the routes of miners. `dispatch` shares this program.

mod dispatch;

use lambda_http::Error;
use sn17_aws::settings::Role;
use sn17_functions::{BODY_BYTES_MAX, Started, behind_front, embedded_metrics, serve};
use sn17_http::{HttpOptions, Pictures, PlatformLimit, RateLimits};

/// Enough to decode a generated image, which the miner has already scaled down. The function has no memory for photos.
const IMAGE_MEMORY_BYTES: usize = 32 << 20;

#[tokio::main]
async fn main() -> Result<(), Error> {
    sn17_functions::init_telemetry();
    if sn17_functions::is_deployed_as("dispatch")? {
        return dispatch::run().await;
    }
    let started = Started::from_env(Role::Miner).await?;
    let settings = &started.settings;
    let clock = started.host.clone();
    let options = HttpOptions {
        pictures: Pictures::Small { memory_bytes_max: IMAGE_MEMORY_BYTES },
        body_limit: Some(PlatformLimit { bytes_max: BODY_BYTES_MAX, edge: settings.edge_url.clone() }),
        observer: Some(embedded_metrics(settings.stage.clone(), move || (clock.now)().0)),
        // An instance serves one request at a time, so rate limits in its memory would count next to nothing. A web ACL
        // limits rates instead.
        limits: RateLimits::NONE,
        ..HttpOptions::default()
    };
    let router = sn17_http::miner_router(started.app(None)?, options);
    serve(behind_front(router, settings.front_secret.clone())).await
}
