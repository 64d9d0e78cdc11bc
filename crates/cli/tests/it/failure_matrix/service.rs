//! A mock service on loopback: it routes requests, injects the outage's faults, and logs both.

use std::sync::Arc;
use std::time::Instant;

use parking_lot::Mutex;
use sn17_test_support::mock_server::read_request;
use tokio::net::{TcpListener, TcpStream};

use super::backend::Backend;
use super::fault::Fault;
use super::http::{Request, Response, Transfer};
use super::outage::Outage;
use super::route::{KEY, Role, Route};

pub(super) struct Service {
    pub(super) backend: Backend,
    pub(super) outage: Option<Outage>,
    /// Requests for an unknown route, or without the key.
    pub(super) violations: Vec<String>,
    pub(super) log: Vec<String>,
    routes: &'static [Route],
    started: Instant,
}

impl Service {
    pub(super) fn new(routes: &'static [Route]) -> Self {
        let (violations, log) = (Vec::new(), Vec::new());
        Self { backend: Backend::default(), outage: None, violations, log, routes, started: Instant::now() }
    }

    pub(super) fn has_injected_fault(&self) -> bool {
        self.outage.as_ref().is_some_and(|outage| outage.hits > 0)
    }

    fn respond(&mut self, request: &Request) -> Transfer {
        let Some(step) = self.routes.iter().rposition(|route| route.matches(&self.backend, request)) else {
            return self.reject(request, 404, "no such route");
        };
        let route = &self.routes[step];
        let authorization = route.scheme.map(|scheme| format!("{scheme} {KEY}"));
        if authorization.is_some() && request.header("authorization") != authorization.as_deref() {
            return self.reject(request, 401, "wrong key");
        }
        let fault = self.outage.as_mut().and_then(|outage| outage.intercept(step, route.role));
        self.backend.bills_request = route.role == Role::Paid;
        self.backend.fails_job = fault == Some(Fault::JobFailed);
        if let Some(fault) = fault {
            self.record(request, &format!("FAULT {fault}"));
            return fault.apply(|| self.handle(route, request));
        }
        let response = self.handle(route, request);
        self.record(request, &response.status.to_string());
        Transfer::Complete(response)
    }

    fn handle(&mut self, route: &Route, request: &Request) -> Response {
        match (route.handle)(&mut self.backend, request) {
            Some(response) => response,
            None if request.body.is_empty() => Response::error(404, "not found"),
            None => Response::error(400, "invalid request"),
        }
    }

    fn reject(&mut self, request: &Request, status: u16, reason: &str) -> Transfer {
        self.record(request, reason);
        self.violations.push(format!("{}: {reason}", request.line));
        Transfer::Complete(Response::error(status, reason))
    }

    fn record(&mut self, request: &Request, outcome: &str) {
        let secs = self.started.elapsed().as_secs_f32();
        self.log.push(format!("{secs:6.1} s  {} -> {outcome}", request.line));
    }
}

/// Serves until the runtime is dropped. Returns the service's URL.
pub(super) async fn listen(service: Arc<Mutex<Service>>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(serve_connection(Arc::clone(&service), stream));
        }
    });
    url
}

async fn serve_connection(service: Arc<Mutex<Service>>, mut stream: TcpStream) {
    let Some(request) = read_request(&mut stream).await else { return };
    let transfer = service.lock().respond(&Request::new(request));
    // The miner may disconnect first.
    let _ = transfer.perform(stream).await;
}
