//! The router, with DynamoDB and S3 behind it, made once for each instance.

use std::sync::OnceLock;

use axum::Router;
use sn17_app::GatewayName;
use sn17_aws::edge::Edge;
use sn17_aws::settings::SettingsError;
use sn17_http::{AdminKey, HttpOptions};

use crate::{platform, telemetry, variables};

/// The instance's router, which the first call makes.
///
/// # Errors
/// Lists every fault of the variables. They are read again for the next request.
pub(crate) async fn router() -> Result<Router, SettingsError> {
    static ROUTER: OnceLock<Router> = OnceLock::new();
    if let Some(router) = ROUTER.get() {
        return Ok(router.clone());
    }
    let variables = variables::read().await;
    let edge = Edge::new(platform::platform(), |name| variables.get(name).cloned())?;
    let observer = telemetry::observer(edge.settings().stage.clone());
    let gateway = edge.settings().edge_url.as_deref().and_then(GatewayName::of_url);
    let options = HttpOptions {
        gateway,
        public_url: edge.settings().public_url.clone(),
        meshes_at: edge.settings().stack_url.clone(),
        network: edge.settings().info.clone(),
        ..HttpOptions::edge(AdminKey::new(edge.admin_key()), observer)
    };
    // If two requests get here at the same time, both use the router that was stored first.
    Ok(ROUTER.get_or_init(|| sn17_http::router(edge.app(), options)).clone())
}
