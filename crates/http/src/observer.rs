//! Tells the host about every answered request.

use std::sync::Arc;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Served {
    /// The pattern of the path, such as `/add_task`; never a text that a client can choose.
    pub route: &'static str,
    /// The method, `other` for an unusual one.
    pub method: &'static str,
    pub status: u16,
    /// Milliseconds from the request's headers to the answer's, by the host's clock.
    pub duration_ms: u64,
    /// Why the request was refused, if it was.
    pub refusal: Option<Refused>,
    /// The verdict on a submission: `accepted`, `rejected`, `empty`, `failed`, `pending` or `unchanged`. None for any
    /// other request, and for a submission that was refused.
    pub verdict: Option<&'static str>,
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
