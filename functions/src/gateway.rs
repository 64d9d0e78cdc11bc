//! The router of the function that serves clients and operators.

use std::sync::{Arc, OnceLock};

use axum::Router;
use sn17_app::GatewayName;
use sn17_http::{
    AdminKey, Following, HttpOptions, ListReader, Pictures, PlatformLimit, RateLimits, RosterSource, Routes,
};

use crate::http::{ANSWER_BYTES_MAX, BODY_BYTES_MAX, CONVERSION_BYTES_MAX, REDIRECT_ABOVE_BYTES};
use crate::moderation::ModerationSettings;
use crate::{Started, behind_front, embedded_metrics};

/// Fetches the gateway's secrets, and makes its router.
///
/// # Errors
/// If a secret cannot be fetched, or a setting is wrong.
pub async fn gateway(started: &Started, moderation: Option<ModerationSettings>) -> anyhow::Result<Router> {
    let Started { settings, clients, host, outside } = started;
    let secrets = settings.secrets()?;
    let (key_secret, admin_key) =
        tokio::try_join!(clients.key_secret(&secrets.api_key), clients.secret(&secrets.admin_key))?;
    // The sweeper sends webhooks. Here their addresses are checked, while the client can still be told.
    let app = started.app_for_clients(Some(key_secret))?.with_prompt_check(started.prompt_check(moderation)?);
    let clock = host.clone();
    let models_version = std::env::var("SN17_MODELS_VERSION").ok().filter(|version| !version.is_empty());
    let options = HttpOptions {
        admin_key: AdminKey::new(admin_key),
        routes: Routes::Clients,
        roster_from: RosterSource::Operator,
        body_limit: Some(PlatformLimit { bytes_max: BODY_BYTES_MAX, edge: settings.edge_url.clone() }),
        conversion_bytes_max: Some(CONVERSION_BYTES_MAX),
        // An instance serves one request at a time, and has memory for the largest photo.
        pictures: Pictures::Photos,
        fetch: Some(outside.fetch()),
        list_reader: Some(ListReader::new(sn17_lists::read, sn17_lists::memory_bytes)),
        redirect_above: Some(REDIRECT_ABOVE_BYTES),
        answer_bytes_max: Some(ANSWER_BYTES_MAX),
        sends_zstd: false,
        // Validators return results that may be too large for a function.
        gateway: settings.edge_url.as_deref().and_then(GatewayName::of_url),
        public_url: settings.public_url.clone(),
        network: settings.info.clone(),
        models_version: Arc::new(models_version.map_or_else(OnceLock::new, OnceLock::from)),
        observer: Some(embedded_metrics(settings.stage.clone(), move || (clock.now)().0)),
        following: Following::SHORT,
        // An instance serves one request at a time, so rate limits in its memory would count next to nothing. A web ACL
        // limits rates instead.
        limits: RateLimits::NONE,
        ..HttpOptions::default()
    };
    Ok(behind_front(sn17_http::router(Arc::new(app), options), settings.front_secret.clone()))
}
