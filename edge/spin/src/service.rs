//! The router, with DynamoDB and S3 behind it, made for each instance and again when the stack's settings change.

use std::sync::OnceLock;

use axum::Router;
use sn17_app::GatewayName;
use sn17_aws::edge::Edge;
use sn17_aws::edge_follower::Follower;
use sn17_aws::settings::SettingsError;
use sn17_http::{HttpOptions, Upstream};

use crate::{client, platform, telemetry, variables};

/// The instance's source of routers, which the first call makes.
///
/// # Errors
/// Lists every fault of the variables. They are read again for the next request.
pub(crate) async fn follower() -> Result<&'static Follower<Router>, SettingsError> {
    static FOLLOWER: OnceLock<Follower<Router>> = OnceLock::new();
    if let Some(follower) = FOLLOWER.get() {
        return Ok(follower);
    }
    let variables = variables::read().await;
    let follower = Follower::new(platform::platform(), |name| variables.get(name).cloned())?;
    // If two requests get here at the same time, both use the one that was stored first.
    Ok(FOLLOWER.get_or_init(|| follower))
}

pub(crate) fn router(edge: &Edge) -> Router {
    let settings = edge.settings();
    let options = HttpOptions {
        gateway: settings.edge_url.as_deref().and_then(GatewayName::of_url),
        public_url: settings.public_url.clone(),
        upstream: settings
            .stack_url
            .clone()
            .map(|url| Upstream::new(url, |request| Box::pin(client::forward(request)))),
        access_key_hint: edge.access_key_hint(),
        network: settings.info.clone(),
        sleep: Some(platform::timer),
        ..HttpOptions::edge(telemetry::observer(settings.stage.clone()))
    };
    sn17_http::router(edge.app(), options)
}
