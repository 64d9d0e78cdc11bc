//! Converts Lambda events to requests for the router, and returns its answers.

use std::convert::Infallible;
use std::panic::{AssertUnwindSafe, catch_unwind};

use aws_lambda_events::event::apigw::ApiGatewayV2httpRequest;
use axum::Router;
use axum::body::{Body, HttpBody as _};
use axum::extract::Request;
use axum::http::{Method, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use lambda_http::request::{LambdaRequest, RequestContext};
use lambda_http::{Adapter, Error, LambdaEvent, RequestExt as _, StreamAdapter, lambda_runtime, service_fn};
use sn17_http::RemoteIp;
use tower::ServiceBuilder;
use tower::ServiceExt as _;
use tracing::Instrument as _;

/// Maximum size of a body that always reaches a function, in bytes. An invocation's payload may have 6 MiB (Lambda
/// quotas), of which headers and the envelope take up to 64 KiB.
pub const BODY_BYTES_MAX: u64 = (6 << 20) - (64 << 10);
/// Maximum size of a result that the function itself sends, in bytes. Clients get a link to S3 for larger ones: after
/// this many bytes Lambda slows a streamed answer down to 2 MB/s (Lambda quotas), and the function would be paid for
/// while it waits.
pub const REDIRECT_ABOVE_BYTES: u64 = 6 << 20;
/// Maximum memory of a conversion, in bytes.
pub const CONVERSION_BYTES_MAX: usize = 400_000_000;
/// Maximum size of an answer, in bytes: Lambda streams no more (Lambda quotas), and would cut a larger one off.
pub(crate) const ANSWER_BYTES_MAX: u64 = 200_000_000;

/// Serves HTTP events with answers in one piece, until the platform ends the process.
pub async fn serve(router: Router) -> Result<(), Error> {
    let service = Adapter::from(service_fn(move |event| respond(router.clone(), event)));
    lambda_runtime::run(ServiceBuilder::new().map_request(with_readable_url).service(service)).await
}

/// Serves HTTP events with streamed answers, until the platform ends the process.
pub async fn serve_streaming(router: Router) -> Result<(), Error> {
    let service = StreamAdapter::from(service_fn(move |mut event: lambda_http::Request| {
        // A streaming function URL is reported to decode a compressed response, and then to cause 502 errors behind CloudFront.
        // CloudFront compresses the web UI instead.
        event.headers_mut().remove(header::ACCEPT_ENCODING);
        let is_head = event.method() == Method::HEAD;
        let answer = respond(router.clone(), event);
        async move {
            let answer = answer.await?;
            // An answer to `HEAD` has no body.
            Ok::<_, Infallible>(if is_head { answer } else { with_a_body(read_whole(answer).await) })
        }
    }));
    lambda_runtime::run(ServiceBuilder::new().map_request(with_readable_url).service(service)).await
}

/// Reads an answer of up to [`REDIRECT_ABOVE_BYTES`] completely before its first byte is sent, so that a failure
/// becomes an error status. Later, the client could not notice that the rest is missing, since a function URL renames
/// the header with the length.
async fn read_whole(answer: Response) -> Response {
    let length =
        answer.headers().get(header::CONTENT_LENGTH).and_then(|length| length.to_str().ok()?.parse().ok());
    if length.is_none_or(|length: u64| length > REDIRECT_ABOVE_BYTES) {
        return answer;
    }
    let (parts, body) = answer.into_parts();
    match axum::body::to_bytes(body, usize::MAX).await {
        Ok(bytes) => Response::from_parts(parts, bytes.into()),
        Err(error) => {
            tracing::error!(%error, "a response was interrupted before it was sent");
            (StatusCode::BAD_GATEWAY, "the response could not be read completely, try again").into_response()
        }
    }
}

/// Replaces an empty body by a line feed, unless the status allows no body.
///
/// A streamed answer is sent in chunks. If it has no other chunk, Lambda omits the final one too, and clients and
/// CloudFront wait for that until they time out (aws-lambda-web-adapter, issue 499).
fn with_a_body(mut answer: Response) -> Response {
    let never_has_one = [StatusCode::NO_CONTENT, StatusCode::NOT_MODIFIED].contains(&answer.status());
    if !never_has_one && answer.body().size_hint().exact() == Some(0) {
        *answer.body_mut() = Body::from("\n");
        answer.headers_mut().remove(header::CONTENT_LENGTH);
    }
    answer
}

fn with_readable_url(event: LambdaEvent<LambdaRequest>) -> LambdaEvent<LambdaRequest> {
    LambdaEvent { payload: readable_url(event.payload), context: event.context }
}

/// Removes the URL from an event if it is invalid, so that [`respond`] refuses the request.
///
/// `lambda_http` 1.3 joins scheme, host and path as the sender wrote them, and panics if the result is not a URL. The
/// runtime catches the panic and counts an error of the function, so anybody could raise its alarms. Therefore this
/// function first runs the same conversion on an event with nothing but the URL, and catches the panic itself.
fn readable_url(event: LambdaRequest) -> LambdaRequest {
    let LambdaRequest::ApiGatewayV2(mut event) = event else { return event };
    let mut url = ApiGatewayV2httpRequest::default();
    url.raw_path.clone_from(&event.raw_path);
    url.raw_query_string.clone_from(&event.raw_query_string);
    url.headers.clone_from(&event.headers);
    url.request_context.stage.clone_from(&event.request_context.stage);
    url.request_context.domain_name.clone_from(&event.request_context.domain_name);
    let converted = AssertUnwindSafe(|| lambda_http::Request::from(LambdaRequest::ApiGatewayV2(url)));
    if catch_unwind(converted).is_err() {
        event.raw_path = None;
        event.raw_query_string = None;
        event.headers.remove(header::HOST);
        event.request_context.stage = None;
        event.request_context.domain_name = None;
    }
    LambdaRequest::ApiGatewayV2(event)
}

/// Answers one HTTP event.
///
/// # Errors
/// None: the router answers everything.
async fn respond(router: Router, event: lambda_http::Request) -> Result<Response, Infallible> {
    // Every event has a path, unless `readable_url` has removed its URL.
    if event.raw_http_path().is_empty() {
        return Ok((StatusCode::BAD_REQUEST, "the URL cannot be read").into_response());
    }
    let context = event.lambda_context_ref();
    let span = tracing::info_span!(
        "invocation",
        aws.request_id = context.map_or("", |context| &context.request_id),
        aws.trace_id = context.and_then(|context| context.xray_trace_id.as_deref()).unwrap_or_default(),
    );
    router.oneshot(request(event)).instrument(span).await
}

fn request(event: lambda_http::Request) -> Request {
    let remote_ip = match event.request_context_ref() {
        Some(RequestContext::ApiGatewayV2(context)) => {
            context.http.source_ip.as_deref().and_then(|ip| ip.parse().ok())
        }
        Some(_) | None => None,
    };
    let mut request = event.map(|body| match body {
        lambda_http::Body::Empty => Body::empty(),
        lambda_http::Body::Text(text) => Body::from(text),
        lambda_http::Body::Binary(bytes) => Body::from(bytes),
        _ => Body::empty(),
    });
    request.extensions_mut().insert(RemoteIp(remote_ip));
    request
}

#[cfg(test)]
mod tests {
    use std::net::{IpAddr, Ipv4Addr};

    use axum::extract::Extension;
    use axum::http::HeaderMap;
    use axum::routing::post;

    use super::*;

    /// An event of a function URL (payload format 2.0), as the Lambda developer guide describes it.
    fn event(body: &str, is_base64: bool) -> serde_json::Value {
        serde_json::json!({
            "version": "2.0",
            "routeKey": "$default",
            "rawPath": "/PullTask",
            "rawQueryString": "id=a%20b",
            "headers": { "x-api-key": "key", "x-forwarded-for": "203.0.113.9" },
            "requestContext": {
                "accountId": "anonymous",
                "apiId": "abcdef",
                "domainName": "abcdef.lambda-url.us-east-1.on.aws",
                "http": {
                    "method": "POST",
                    "path": "/PullTask",
                    "protocol": "HTTP/1.1",
                    "sourceIp": "192.0.2.7",
                    "userAgent": "test",
                },
                "requestId": "id",
                "routeKey": "$default",
                "stage": "$default",
                "time": "12/Mar/2026:19:03:58 +0000",
                "timeEpoch": 1_773_342_238_000_u64,
            },
            "body": body,
            "isBase64Encoded": is_base64,
        })
    }

    /// The request that the service gets for an event.
    fn converted(event: &serde_json::Value) -> lambda_http::Request {
        readable_url(serde_json::from_value(event.clone()).unwrap()).into()
    }

    async fn echo(
        Extension(remote): Extension<RemoteIp>,
        headers: HeaderMap,
        uri: axum::http::Uri,
        body: String,
    ) -> String {
        assert_eq!(
            remote.0,
            Some(IpAddr::V4(Ipv4Addr::new(192, 0, 2, 7))),
            "the peer, not what a header says"
        );
        assert_eq!(headers["x-api-key"], "key");
        assert_eq!(uri.query(), Some("id=a%20b"));
        body
    }

    #[tokio::test]
    async fn an_event_reaches_the_router_as_the_request_it_was() {
        let router = Router::new().route("/PullTask", post(echo));
        for (body, is_base64) in [("{\"a\": 1}", false), ("eyJhIjogMX0=", true)] {
            let response = respond(router.clone(), converted(&event(body, is_base64))).await.unwrap();
            assert_eq!(response.status(), 200);
            let bytes = axum::body::to_bytes(response.into_body(), 100).await.unwrap();
            assert_eq!(bytes, "{\"a\": 1}");
        }
    }

    #[tokio::test]
    async fn a_streamed_answer_has_a_body_unless_it_never_has_one() {
        for (status, expected) in [(302, "\n"), (200, "\n"), (404, "\n"), (204, ""), (304, "")] {
            let status = StatusCode::from_u16(status).unwrap();
            let answer = with_a_body((status, [(header::CONTENT_LENGTH, "0")]).into_response());
            assert_eq!(
                answer.headers().contains_key(header::CONTENT_LENGTH),
                expected.is_empty(),
                "{status}"
            );
            assert_eq!(axum::body::to_bytes(answer.into_body(), 10).await.unwrap(), expected, "{status}");
        }
        let answer = with_a_body((StatusCode::SEE_OTHER, "there").into_response());
        assert_eq!(axum::body::to_bytes(answer.into_body(), 10).await.unwrap(), "there");
    }

    #[tokio::test]
    async fn an_answer_that_breaks_off_is_a_failure_instead() {
        let answer = |length: u64, parts: Vec<Result<&'static str, std::io::Error>>| {
            let body = Body::from_stream(futures_util::stream::iter(parts));
            ([(header::CONTENT_LENGTH, length.to_string())], body).into_response()
        };
        let whole = read_whole(answer(6, vec![Ok("abc"), Ok("def")])).await;
        assert_eq!(whole.status(), 200);
        assert_eq!(axum::body::to_bytes(whole.into_body(), 10).await.unwrap(), "abcdef");
        let broken = || vec![Ok("abc"), Err(std::io::Error::other("the store is gone"))];
        assert_eq!(read_whole(answer(6, broken())).await.status(), 502);
        assert_eq!(read_whole(answer(REDIRECT_ABOVE_BYTES, broken())).await.status(), 502);
        // A longer answer is not read in advance, so its status has been sent before the failure.
        assert_eq!(read_whole(answer(REDIRECT_ABOVE_BYTES + 1, broken())).await.status(), 200);
    }

    /// An event is refused if its path or query is invalid, or if its host or scheme makes no valid URL.
    #[tokio::test]
    async fn an_event_whose_url_cannot_be_read_is_refused() {
        let router = Router::new().fallback(|| async { "reached" });
        for (place, text, expected) in [
            ("/rawPath", "/a%", Some(200)),
            ("/rawPath", "//", None),
            ("/rawPath", "/\u{0}\n\u{fffd}é ", None),
            ("/rawPath", "", Some(400)),
            ("/rawPath", "@:::", None),
            ("/rawPath", "no slash", None),
            ("/rawQueryString", "%zz&&==", Some(200)),
            ("/rawQueryString", "a b\n\u{7f}", None),
            ("/rawQueryString", "é\u{202e}", None),
            ("/headers/host", "", None),
            ("/headers/host", "a b", None),
            ("/headers/host", "exa mple:99999", Some(400)),
            ("/headers/host", "example.org:99999", Some(400)),
            ("/headers/host", "[::1", Some(400)),
            ("/headers/host", "a@b@c/d?e#f", None),
            ("/headers/x-forwarded-proto", "", Some(400)),
            ("/headers/x-forwarded-proto", "ht tp", Some(400)),
            ("/headers/x-forwarded-proto", "http, https", Some(400)),
            ("/headers/x-forwarded-proto", "javascript", None),
        ] {
            let mut event = event("", false);
            event["headers"]["host"] = "example.org".into();
            event["headers"]["x-forwarded-proto"] = "https".into();
            *event.pointer_mut(place).unwrap() = text.into();
            let status = respond(router.clone(), converted(&event)).await.unwrap().status().as_u16();
            assert!(expected.is_none_or(|expected| expected == status), "{place} {text:?}: {status}");
            assert!(matches!(status, 200 | 400), "{place} {text:?}: {status}");
        }
    }

    /// `lambda_http` cannot convert a URL of this length, but the event is still answered.
    #[tokio::test]
    async fn a_very_long_url_is_refused() {
        let router = Router::new().fallback(|| async { "reached" });
        let mut event = event("", false);
        event["rawQueryString"] = "a".repeat(70_000).into();
        assert_eq!(respond(router, converted(&event)).await.unwrap().status(), 400);
    }
}
