//! How an adapter and its mock API are described.

use super::backend::Backend;
use super::http::{Request, Response};

/// The key of every paid service.
pub(super) const KEY: &str = "made-up-for-loopback";
/// More requests than the miner's immediate retries of any step.
pub(super) const HITS_MAX: u32 = 16;

/// Returns `None` if the request is malformed or names something that does not exist.
type Handler = fn(&mut Backend, &Request) -> Option<Response>;
type Guard = fn(&Backend, &Request) -> bool;

pub(crate) struct Adapter {
    pub(super) name: &'static str,
    /// The miner's options, in which `{url}` stands for the mock service.
    pub(super) options: &'static str,
    /// The name and content of a file that the options refer to.
    pub(super) file: Option<(&'static str, &'static str)>,
    /// The environment variable that gets [`KEY`].
    pub(super) key_variable: Option<&'static str>,
    pub(super) takes_images: bool,
    /// Whether the default sample of the table has rows of this adapter.
    pub(super) is_sampled: bool,
    /// In the order of a job's steps. The last route that matches a request handles it.
    pub(super) routes: &'static [Route],
}

impl Adapter {
    pub(super) const fn new(name: &'static str, options: &'static str, routes: &'static [Route]) -> Self {
        Self { name, options, file: None, key_variable: None, takes_images: false, is_sampled: true, routes }
    }

    pub(super) const fn with_file(self, name: &'static str, content: &'static str) -> Self {
        Self { file: Some((name, content)), ..self }
    }

    pub(super) const fn with_key(self, variable: &'static str) -> Self {
        Self { key_variable: Some(variable), ..self }
    }

    pub(super) const fn not_sampled(self) -> Self {
        Self { is_sampled: false, ..self }
    }

    pub(super) const fn for_images(self) -> Self {
        Self { takes_images: true, ..self }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Check,
    /// A lookup, an upload, or a request that runs a free job.
    Free,
    Paid,
    Poll,
    /// Asks for the result of a job that has ended.
    Result,
    Download,
    /// Not a step of a job, so no fault is injected.
    Auxiliary,
}

pub(super) struct Route {
    pub(super) name: &'static str,
    pub(super) role: Role,
    pub(super) handle: Handler,
    /// The scheme of the `Authorization` header, if the route requires the key.
    pub(super) scheme: Option<&'static str>,
    /// Whether the response can say that the job has failed.
    pub(super) reports_failure: bool,
    /// The most requests that a fault hits.
    pub(super) hits_max: u32,
    /// The method and the path, with at most one `*`.
    pattern: &'static str,
    guard: Option<Guard>,
}

impl Route {
    pub(super) const fn new(name: &'static str, role: Role, pattern: &'static str, handle: Handler) -> Self {
        Self {
            name,
            role,
            handle,
            scheme: None,
            reports_failure: false,
            hits_max: HITS_MAX,
            pattern,
            guard: None,
        }
    }

    pub(super) const fn auth(self, scheme: &'static str) -> Self {
        Self { scheme: Some(scheme), ..self }
    }

    pub(super) const fn reporting_failure(self) -> Self {
        Self { reports_failure: true, ..self }
    }

    /// Shortens the outage of a step at which the mock cannot see that the miner has started over.
    pub(super) const fn failing_at_most(self, hits_max: u32) -> Self {
        Self { hits_max, ..self }
    }

    /// Tells this step apart from an earlier step with the same URL.
    pub(super) const fn when(self, guard: Guard) -> Self {
        Self { guard: Some(guard), ..self }
    }

    pub(super) fn matches(&self, backend: &Backend, request: &Request) -> bool {
        let matches_line = match self.pattern.split_once('*') {
            Some((start, end)) => request.line.starts_with(start) && request.line.ends_with(end),
            None => request.line == self.pattern,
        };
        matches_line && self.guard.is_none_or(|guard| guard(backend, request))
    }
}

pub(super) fn paid_calls(routes: &[Route]) -> usize {
    routes.iter().filter(|route| route.role == Role::Paid).count()
}
