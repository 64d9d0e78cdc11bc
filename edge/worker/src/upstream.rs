//! Sends forwarded requests to the stack with the platform's `fetch`.

use axum::body::{Body, HttpBody as _};
use axum::extract::Request;
use axum::http::header::CONTENT_LENGTH;
use axum::response::Response;
use futures_util::future::BoxFuture;
use worker::send::SendFuture;
use worker::wasm_bindgen_futures::spawn_local;
use worker::{Fetch, Headers, Method, RequestInit, RequestRedirect, ResponseBody};

use crate::streams::{Reading, announced_bytes, sending};

pub(crate) fn send(request: Request) -> BoxFuture<'static, Result<Response, String>> {
    Box::pin(SendFuture::new(async { exchange(request).await.map_err(|error| error.to_string()) }))
}

async fn exchange(request: Request) -> worker::Result<Response> {
    let received = Fetch::Request(outgoing(request)?).send().await?;
    let mut response = Response::builder().status(received.status_code());
    for (name, value) in received.headers() {
        response = response.header(name, value);
    }
    let body = match received.body() {
        ResponseBody::Stream(stream) => Body::new(Reading::new(stream.clone())?),
        ResponseBody::Body(bytes) => Body::from(bytes.clone()),
        ResponseBody::Empty => Body::empty(),
    };
    response.body(body).map_err(|error| error.to_string().into())
}

fn outgoing(request: Request) -> worker::Result<worker::Request> {
    let (parts, body) = request.into_parts();
    let headers = Headers::new();
    // `fetch` takes the length from the stream.
    for (name, value) in parts.headers.iter().filter(|(name, _)| *name != CONTENT_LENGTH) {
        headers.append(name.as_str(), &String::from_utf8_lossy(value.as_bytes()))?;
    }
    let mut init = RequestInit::new();
    init.with_method(Method::from(parts.method.to_string()))
        .with_headers(headers)
        .with_redirect(RequestRedirect::Manual);
    if !body.is_end_stream() {
        let sending = sending(body.into_data_stream(), announced_bytes(&parts.headers))?;
        spawn_local(sending.piping);
        init.with_body(Some(sending.stream.into()));
    }
    worker::Request::new_with_init(&parts.uri.to_string(), &init)
}
