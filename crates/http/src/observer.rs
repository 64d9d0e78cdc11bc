//! Tells the host about every answered request.

use std::sync::Arc;

use axum::http::request::Parts;
use axum::response::Response;
use sn17_core::TaskId;

use crate::Server;
use crate::reply::parameter;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Served {
    pub request: RequestId,
    /// The task that the request names, has made or was assigned. None if there is none, or there are several.
    pub task: Option<TaskId>,
    /// The pattern of the path, such as `/add_task`; never a text that a client can choose.
    pub route: &'static str,
    /// The method, `other` for an unusual one.
    pub method: &'static str,
    pub status: u16,
    /// Milliseconds from the request's headers to the answer's, by the host's clock.
    pub duration_ms: u64,
    /// Why the request was refused, if it was.
    pub refusal: Option<Refused>,
    /// The verdict on a submission: `accepted`, `rejected`, `empty`, `failed`, `unchecked`, `pending` or `unchanged`. None for any
    /// other request, and for a submission that was refused.
    pub verdict: Option<&'static str>,
}

impl Served {
    /// Logs one line, as an error if the status is 500 or above. A host adds what it knows: the name of its deployment, and
    /// the bytes of memory that it uses.
    pub fn log(&self, stage: Option<&str>, memory: Option<usize>) {
        let Self { request, task, route, method, status, duration_ms, refusal, verdict } = *self;
        let (request, task) = (request.as_str(), task.map(tracing::field::display));
        let reason = refusal.map(|refused| refused.reason);
        let invariant = refusal.and_then(|refused| refused.invariant);
        // The level of an event must be a constant.
        macro_rules! line {
            ($level:ident) => {
                tracing::$level!(
                    stage,
                    route,
                    method,
                    status,
                    duration_ms,
                    reason,
                    invariant,
                    verdict,
                    memory,
                    request.id = request,
                    task.id = task,
                    "served"
                )
            };
        }
        if status >= 500 { line!(error) } else { line!(info) }
    }
}

/// The id of a request, as in the header `x-request-id` of its answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestId([u8; 16]);

impl RequestId {
    /// The low half of `random` in hexadecimal, without an allocation.
    pub fn new(random: u128) -> Self {
        let mut text = [0; 16];
        for (position, digit) in text.iter_mut().enumerate() {
            let nibble = (random >> (4 * position) & 0xf) as usize;
            *digit = b"0123456789abcdef"[nibble];
        }
        Self(text)
    }

    pub fn as_str(&self) -> &str {
        str::from_utf8(&self.0).unwrap_or_default()
    }
}

/// Why a request was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Refused {
    /// In a word, such as `quota` or `signature`.
    pub reason: &'static str,
    /// The id of the invariant that the refusal enforces, such as `AU-1`, if there is one.
    pub invariant: Option<&'static str>,
}

/// A callback for every request, called once when the response's headers are known. A host without a long-lived
/// process counts requests with it.
#[derive(Clone)]
pub struct Observer(Arc<dyn Fn(&Served) + Send + Sync>);

impl Observer {
    /// Calls `observe` for every request. It MUST NOT block, because the response waits for it.
    pub fn new(observe: impl Fn(&Served) + Send + Sync + 'static) -> Self {
        Self(Arc::new(observe))
    }

    pub(crate) fn tell(&self, served: &Served) {
        (self.0)(served);
    }
}

impl std::fmt::Debug for Observer {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Observer").finish_non_exhaustive()
    }
}

/// Response extension: the verdict on a submission, as metrics call it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct VerdictLabel(pub(crate) &'static str);

/// Response extension: the task of a request whose address names none.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TaskLabel(pub(crate) TaskId);

impl Server {
    /// Names the task of an answer to the observer. An extension costs allocations, so none is made without an observer.
    pub(crate) fn about(&self, task: Option<TaskId>, mut response: Response) -> Response {
        if let Some(task) = task.filter(|_| self.options.observer.is_some()) {
            response.extensions_mut().insert(TaskLabel(task));
        }
        response
    }
}

/// The task that a request's address names: in the path of `/v1`, or in the query of an original route.
pub(crate) fn named_task(parts: &Parts) -> Option<TaskId> {
    match parts.uri.path().strip_prefix("/v1/tasks/") {
        Some(rest) => rest.split('/').next()?.parse().ok(),
        None => parameter(parts, "id")?.parse().ok(),
    }
}
