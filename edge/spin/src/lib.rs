//! The network as a component for Spin, and for every other host of `wasi:http/service@0.3.0`.
//!
//! This crate only connects others: the routes are in `sn17-http`, the use cases in `sn17-app`, the adapters in
//! `sn17-aws`. It adds what depends on the host: an HTTP client for the AWS SDK, clock, sleep and randomness, variables
//! and logs.
//!
//! One instance serves several requests at once, each as a task of the host. In `wit-bindgen` 0.57 the instance ends if
//! one task wakes another. So no request may wait for another one, which `sn17_aws::edge` ensures.

mod client;
mod platform;
mod service;
mod telemetry;
mod variables;

use axum::body::Body;
use axum::response::IntoResponse as _;
use http::{Response, StatusCode};
use sn17_aws::edge_follower::{SETTINGS_CACHE_SECS, Unavailable};
use sn17_http::Arriving;
use spin_sdk::http::Request;
use spin_sdk::http_service;
use tower::ServiceExt as _;

#[http_service]
async fn serve(request: Request) -> Response<Body> {
    telemetry::init();
    let follower = match service::follower().await {
        Ok(follower) => follower,
        Err(error) => {
            for fault in error.0 {
                tracing::error!(fault, "cannot use the variables");
            }
            return (StatusCode::INTERNAL_SERVER_ERROR, "this host is not configured").into_response();
        }
    };
    match follower.service(service::router).await {
        Ok(router) => router
            .oneshot(request.map(|body| Body::new(Arriving::new(body, platform::timer))))
            .await
            .unwrap_or_else(|never| match never {}),
        Err(error) => {
            tracing::error!(%error, "the component cannot serve");
            (StatusCode::SERVICE_UNAVAILABLE, [("retry-after", SETTINGS_CACHE_SECS)], Unavailable::MESSAGE)
                .into_response()
        }
    }
}
