//! Converts requests and answers between workerd and the router.

use axum::body::{Body, HttpBody as _, to_bytes};
use axum::extract::Request;
use axum::http::header::{ACCEPT_ENCODING, DATE};
use axum::http::{HeaderName, HeaderValue};
use axum::response::Response;
use sn17_http::{Arriving, RemoteIp};
use worker::send::SendFuture;
use worker::{Delay, EncodeBody, Headers, ResponseBody, ResponseBuilder, js_sys, web_sys};

use crate::streams::{Reading, announced_bytes, sending};

/// The header in which Cloudflare puts the sender's IP address, in place of any that the sender has set.
const SENDER: &str = "cf-connecting-ip";

/// Converts a request for the router; `None` if its method, URL, headers or body are invalid.
pub(crate) fn request(incoming: &web_sys::Request) -> Option<Request> {
    let mut request = Request::new(match incoming.body() {
        Some(stream) => body(stream)?,
        None => Body::empty(),
    });
    *request.method_mut() = incoming.method().parse().ok()?;
    *request.uri_mut() = incoming.url().parse().ok()?;
    for (name, value) in Headers(incoming.headers()).entries() {
        let name = HeaderName::from_bytes(name.as_bytes()).ok()?;
        request.headers_mut().append(name, HeaderValue::from_bytes(value.as_bytes()).ok()?);
    }
    // Cloudflare replaces this header with its own, so it does not tell what the client accepts. Cloudflare compresses the
    // response for the clients that do.
    request.headers_mut().remove(ACCEPT_ENCODING);
    let sender = request.headers().get(SENDER).and_then(|ip| ip.to_str().ok()?.parse().ok());
    request.extensions_mut().insert(RemoteIp(sender));
    Some(request)
}

fn body(stream: web_sys::ReadableStream) -> Option<Body> {
    let sleep = |duration| SendFuture::new(Delay::from(duration));
    Some(Body::new(Arriving::new(Reading::new(stream).ok()?, sleep)))
}

/// Converts the router's answer for workerd. A body of known size is sent in one piece, any other is streamed.
pub(crate) async fn answer(
    response: Response,
    context: &worker::Context,
) -> worker::Result<web_sys::Response> {
    let (parts, body) = response.into_parts();
    let headers = Headers::new();
    for (name, value) in &parts.headers {
        headers.append(name.as_str(), &String::from_utf8_lossy(value.as_bytes()))?;
    }
    if !parts.headers.contains_key(DATE) {
        // Cloudflare's network adds this header, but workerd alone does not. Miners compare their clock with it.
        headers.set(DATE.as_str(), &String::from(js_sys::Date::new_0().to_utc_string()))?;
    }
    let body = match body.size_hint().exact() {
        Some(0) => ResponseBody::Empty,
        Some(_) => ResponseBody::Body(to_bytes(body, usize::MAX).await.map_err(text)?.to_vec()),
        None => {
            let sending = sending(body.into_data_stream(), announced_bytes(&parts.headers))?;
            // Without `wait_until`, workerd abandons this future when the client has gone, and its memory is never
            // freed.
            context.wait_until(sending.piping);
            ResponseBody::Stream(sending.stream)
        }
    };
    let builder = ResponseBuilder::new().with_status(parts.status.as_u16()).with_headers(headers);
    // Otherwise workerd would compress a body with `Content-Encoding` a second time.
    Ok(builder.with_encode_body(EncodeBody::Manual).body(body).into())
}

fn text(error: axum::Error) -> worker::Error {
    error.to_string().into()
}
