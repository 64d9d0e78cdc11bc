//! The network's HTTP surface as a Cloudflare Worker: clients, miners and operators over DynamoDB and S3.
//!
//! The routes are those of `sn17-http`, the adapters those of `sn17-aws`. This crate connects them to workerd:
//! `exchange` converts requests and answers, `fetch` is the AWS SDK's HTTP client, `platform` its clock and timers,
//! `upstream` the client for requests that go to the stack, `console` the logs.

mod console;
mod exchange;
mod fetch;
mod platform;
mod service;
mod streams;
mod upstream;

use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use worker::{Context, Env, event, web_sys};

use crate::service::Service;

#[event(start)]
fn start() {
    console::init();
}

#[event(fetch)]
async fn fetch(request: web_sys::Request, env: Env, context: Context) -> worker::Result<web_sys::Response> {
    exchange::answer(respond(&request, &env, &context).await, &context).await
}

async fn respond(request: &web_sys::Request, env: &Env, context: &Context) -> Response {
    let service = match Service::of(env) {
        Ok(service) => service,
        Err(error) => {
            tracing::error!(%error, "the Worker's variables are invalid");
            return (StatusCode::INTERNAL_SERVER_ERROR, "internal error").into_response();
        }
    };
    match exchange::request(request) {
        Some(request) => service.respond(request, context).await,
        None => (StatusCode::BAD_REQUEST, "the request cannot be read").into_response(),
    }
}
