//! What is known of the route that a request takes.

use axum::http::{Extensions, HeaderValue};

/// Who a route is for, which decides what its errors look like.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Surface {
    /// Clients: plain text.
    Client,
    /// Clients of `/v1`: problems as RFC 9457 has them.
    Api,
    /// Miners: JSON with a `message`, and bittensor's status headers.
    Miner,
    /// Operators: JSON with a `message`.
    Operator,
    /// The public, and the generators and readers of prompts: JSON with a `message`.
    Public,
}

impl Surface {
    /// Whether web pages of any origin may use it. That is safe where callers are known by a key or not at all, never
    /// by a cookie.
    pub(crate) const fn is_for_pages(self) -> bool {
        match self {
            Self::Client | Self::Api | Self::Public => true,
            Self::Miner | Self::Operator => false,
        }
    }
}

/// Who may call a route. It is checked before anything of the body is read. A handler finds who has called with
/// [`Known`](crate::access::Known).
#[derive(Clone, Copy, Debug)]
pub(crate) enum Access {
    Anyone,
    /// Everybody, but only so many requests from an address.
    Public,
    /// A client, known by its API key: a `Caller`.
    Client,
    /// Like `Client`, but a signed URL may stand in for the key.
    File,
    /// Like `Client`, but an address may send only so many requests without a good key.
    ClientWithTask,
    /// A generator of prompts, known by its API key: a `Caller`.
    Generator,
    /// A hotkey that has signed the request: a `VerifiedDendrite`. A `btauth/1` signature covers the body, so
    /// `routes::btauth` completes that check.
    Hotkey,
    /// An operator, known by the admin key.
    Operator,
    /// An edge forwards the request unchecked, and the stack checks the caller.
    Forwarded,
}

impl Access {
    /// The `cache-control` of an answer that has none of its own: what only one caller may see is not for shared caches,
    /// and what operators see may be a new key.
    pub(crate) const fn cache_control(self) -> Option<HeaderValue> {
        match self {
            Self::Anyone | Self::Public | Self::Hotkey | Self::Forwarded => None,
            Self::Client | Self::File | Self::ClientWithTask | Self::Generator => {
                Some(HeaderValue::from_static("private"))
            }
            Self::Operator => Some(SECRET),
        }
    }
}

/// What is known of a request's route. It is among the request's extensions if the request may have a body.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Endpoint {
    /// Its name in metrics and logs, never a text that a client can choose.
    pub(crate) label: &'static str,
    /// Who it is for.
    pub(crate) surface: Surface,
    pub(crate) access: Access,
    /// Maximum size of a request's body in bytes.
    pub(crate) body_bytes_max: u64,
}

impl Endpoint {
    /// Maximum size of this request's body in bytes.
    pub(crate) fn body_bytes_max_of(extensions: &Extensions) -> u64 {
        extensions.get::<Self>().map_or(0, |endpoint| endpoint.body_bytes_max)
    }
}

/// The `cache-control` of a response with a secret in it.
pub(crate) const SECRET: HeaderValue = HeaderValue::from_static("private, no-store");
