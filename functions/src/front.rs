//! Makes a function answer only requests from the CloudFront distribution.
//!
//! A function's URL is open to everybody who learns of it. Requests that bypass the distribution also bypass the web
//! ACL and the limit on bodies.

use axum::Router;
use axum::extract::Request;
use axum::http::header::HOST;
use axum::http::{HeaderName, StatusCode};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse as _, Response};
use secrecy::{ExposeSecret as _, SecretString};
use subtle::ConstantTimeEq as _;

/// The header that the distribution adds to each request.
const FRONT: HeaderName = HeaderName::from_static("x-sn17-front");

/// The header in which the distribution passes on the host name that its client has used.
const VIEWERS_HOST: HeaderName = HeaderName::from_static("x-sn17-host");

/// Refuses every request without the distribution's `secret`. If `secret` is `None`, all requests are served.
pub fn behind_front(router: Router, secret: Option<SecretString>) -> Router {
    let Some(secret) = secret else { return router };
    router.layer(middleware::from_fn(move |mut request: Request, next: Next| {
        let secret = secret.clone();
        async move {
            if !is_from_front(&request, &secret) {
                return refusal();
            }
            if let Some(host) = request.headers_mut().remove(VIEWERS_HOST) {
                request.headers_mut().insert(HOST, host);
            }
            next.run(request).await
        }
    }))
}

fn is_from_front(request: &Request, secret: &SecretString) -> bool {
    let offered = request.headers().get(FRONT);
    offered.is_some_and(|offered| offered.as_bytes().ct_eq(secret.expose_secret().as_bytes()).into())
}

fn refusal() -> Response {
    let message = "this URL serves only the network's CloudFront distribution: use the network's own URL";
    (StatusCode::FORBIDDEN, message).into_response()
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use sn17_aws::settings::{Role, Settings};
    use tower::ServiceExt as _;

    use super::*;

    const SECRET: &str = "what the distribution of the tests adds";

    /// The secret, read from the settings as in a function.
    fn secret() -> Option<SecretString> {
        let lookup = |name: &str| {
            let value = match name {
                "SN17_TABLE" => "sn17-test",
                "SN17_BUCKET" => "sn17-blobs",
                "SN17_SCORING_QUEUE_URL" => "https://sqs.eu-central-1.amazonaws.com/123456789012/scoring",
                "SN17_VALIDATOR_HOTKEY" => "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY",
                "SN17_FRONT_SECRET" => SECRET,
                _ => return None,
            };
            Some(value.to_owned())
        };
        Settings::from_lookup(Role::Miner, lookup).unwrap().front_secret
    }

    async fn status(secret: Option<SecretString>, offered: Option<&str>) -> StatusCode {
        let router = behind_front(Router::new().fallback(|| async { "reached" }), secret);
        let mut request = Request::new(Body::empty());
        if let Some(offered) = offered {
            request.headers_mut().insert(FRONT, offered.parse().unwrap());
        }
        router.oneshot(request).await.unwrap().status()
    }

    #[tokio::test]
    async fn only_what_the_distribution_sends_is_served() {
        assert_eq!(status(secret(), Some(SECRET)).await, 200);
        for offered in [None, Some(""), Some(&SECRET[1..]), Some("what the distribution of a test added")] {
            assert_eq!(status(secret(), offered).await, 403, "{offered:?}");
        }
        assert_eq!(status(None, None).await, 200, "a deployment without the secret serves as before");
    }
}
