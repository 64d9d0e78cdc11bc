//! A mock service on loopback: it routes requests, injects faults, and records both.

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use serde_json::Value;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, watch};

use super::common::Cause;
use super::http::Transfer;
use super::{Backend, Fault, Job, Request, Response, Role, Route, Status};
use crate::mock_server::read_request;

/// The API key that every mock accepts.
pub const KEY: &str = "made-up-for-loopback";

#[derive(Clone, Debug)]
pub struct Received {
    /// The method and the path, such as `POST /generate/`.
    pub line: String,
    /// The JSON or form fields, with each image replaced by its name.
    pub body: Value,
    /// In lower case.
    pub authorization: Option<String>,
    /// `None` if no route matches.
    pub role: Option<Role>,
    pub fault: Option<Fault>,
    /// `None` if a fault was injected.
    pub status: Option<u16>,
    /// Since the start of the service.
    pub time: Duration,
}

type Faults = Box<dyn FnMut(&Route, &[Job]) -> Option<Fault> + Send>;

struct State {
    routes: &'static [Route],
    backend: Backend,
    keys: Vec<String>,
    faults: Faults,
    requests: Vec<Received>,
    started: Instant,
    /// One permit for each response that [`Fault::Stop`] may let go.
    releases: Arc<Semaphore>,
}

/// Serves on its own thread until it is dropped.
#[expect(missing_debug_implementations, reason = "it holds closures")]
pub struct MockService {
    url: String,
    state: Arc<Mutex<State>>,
    holds_paid_responses: watch::Sender<bool>,
}

impl MockService {
    /// The last route that matches a request handles it. By default, a job succeeds with `object` at its first poll.
    pub fn start(routes: &'static [Route], object: Vec<u8>) -> Self {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let state = Arc::new(Mutex::new(State {
            routes,
            backend: Backend::new(object),
            keys: vec![KEY.to_owned()],
            faults: Box::new(|_, _| None),
            requests: Vec::new(),
            started: Instant::now(),
            releases: Arc::new(Semaphore::new(0)),
        }));
        let (holds_paid_responses, holds) = watch::channel(false);
        let served = Arc::clone(&state);
        std::thread::spawn(move || serve(listener, served, holds));
        Self { url, state, holds_paid_responses }
    }

    pub fn url(&self) -> String {
        self.url.clone()
    }

    pub fn requests(&self) -> Vec<Received> {
        self.state.lock().requests.clone()
    }

    /// Every attempt to buy a job, including a rejected request and a `POST` to an unknown route.
    pub fn paid_requests(&self) -> Vec<Received> {
        self.requests().into_iter().filter(Received::is_paid).collect()
    }

    pub fn jobs(&self) -> Vec<Job> {
        self.state.lock().backend.jobs.clone()
    }

    /// Adds a running job that was bought before the test.
    pub fn add_job(&self, id: &str) {
        let backend = &mut self.state.lock().backend;
        backend.bills_request = false;
        backend.start("", "").id = id.to_owned();
    }

    pub fn accept_key(&self, key: &str) {
        self.state.lock().keys.push(key.to_lowercase());
    }

    /// Decides the status of a running job at each poll.
    pub fn set_status(&self, status_of: impl Fn(&Job) -> Status + Send + 'static) {
        self.state.lock().backend.status_of = Box::new(status_of);
    }

    /// Decides how fal and Meshy report a failed job.
    pub fn set_failure_cause(&self, cause: Cause) {
        self.state.lock().backend.failure_cause = cause;
    }

    /// Decides the file at each download. `None` is a missing file.
    pub fn set_objects(&self, object_of: impl Fn(&Job) -> Option<Vec<u8>> + Send + 'static) {
        self.state.lock().backend.object_of = Box::new(object_of);
    }

    /// Decides the file of a text-to-image job.
    pub fn set_images(&self, image_of: impl Fn(&Job) -> Vec<u8> + Send + 'static) {
        self.state.lock().backend.image_of = Box::new(image_of);
    }

    /// Decides whether a fault hits a request that has a valid route and key.
    pub fn set_faults(&self, faults: impl FnMut(&Route, &[Job]) -> Option<Fault> + Send + 'static) {
        self.state.lock().faults = Box::new(faults);
    }

    /// Sets the message that a Gradio app shows for a failed job.
    pub fn show_error(&self, message: &'static str) {
        self.state.lock().backend.shown_error = Some(message);
    }

    /// While this is on, a paid request is billed at once, but its response waits.
    pub fn hold_paid_responses(&self, holds: bool) {
        self.holds_paid_responses.send_replace(holds);
    }

    /// Sends the oldest response that [`Fault::Stop`] holds back.
    pub fn release_response(&self) {
        self.state.lock().releases.add_permits(1);
    }

    /// Deletes every job so far, as a service does after its retention period.
    pub fn expire_jobs(&self) {
        self.state.lock().backend.jobs.iter_mut().for_each(|job| job.has_expired = true);
    }
}

impl Received {
    pub fn is_post(&self) -> bool {
        self.line.starts_with("POST ")
    }

    fn is_paid(&self) -> bool {
        self.role.map_or(self.is_post(), |role| role == Role::Paid)
    }
}

impl State {
    /// Also returns the role of the request's route, and the fault that has hit the request.
    fn respond(&mut self, request: &Request) -> (Transfer, Option<Role>, Option<Fault>) {
        let route = self.routes.iter().rfind(|route| route.matches(&self.backend, request));
        let (transfer, fault) = match route {
            Some(route) if self.is_authorized(route, request) => self.handle(route, request),
            Some(_) => (Transfer::Complete(Response::error(401, "invalid key")), None),
            None => (Transfer::Complete(Response::error(404, "no such route")), None),
        };
        let role = route.map(|route| route.role);
        let status = if let (Transfer::Complete(response), None) = (&transfer, fault) {
            Some(response.status)
        } else {
            None
        };
        self.requests.push(Received {
            line: request.line.clone(),
            body: request.fields.clone(),
            authorization: request.header("authorization").map(str::to_owned),
            role,
            fault,
            status,
            time: self.started.elapsed(),
        });
        (transfer, role, fault)
    }

    fn is_authorized(&self, route: &Route, request: &Request) -> bool {
        let Some(scheme) = route.scheme else { return true };
        let header = request.header("authorization").unwrap_or_default();
        self.keys.iter().any(|key| header == format!("{scheme} {key}"))
    }

    fn handle(&mut self, route: &Route, request: &Request) -> (Transfer, Option<Fault>) {
        let fault = (self.faults)(route, &self.backend.jobs);
        self.backend.bills_request = route.role == Role::Paid;
        self.backend.fails_job = fault == Some(Fault::JobFailed);
        if fault == Some(Fault::Deleted)
            && let Ok(job) = self.backend.find(&request.line)
        {
            job.has_expired = true;
        }
        let transfer = match fault {
            Some(fault) => fault.apply(|| route.respond(&mut self.backend, request)),
            None => Transfer::Complete(route.respond(&mut self.backend, request)),
        };
        (transfer, fault)
    }
}

/// Returns when the sender of `holds` is dropped, which also closes all connections.
#[tokio::main(flavor = "current_thread")]
async fn serve(listener: std::net::TcpListener, state: Arc<Mutex<State>>, holds: watch::Receiver<bool>) {
    listener.set_nonblocking(true).unwrap();
    let listener = TcpListener::from_std(listener).unwrap();
    let mut owner = holds.clone();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(serve_connection(stream, Arc::clone(&state), holds.clone()));
        }
    });
    while owner.changed().await.is_ok() {}
}

async fn serve_connection(mut stream: TcpStream, state: Arc<Mutex<State>>, mut holds: watch::Receiver<bool>) {
    let Some(request) = read_request(&mut stream).await.map(Request::new) else { return };
    let (transfer, role, fault) = state.lock().respond(&request);
    if fault == Some(Fault::Stop) {
        let releases = Arc::clone(&state.lock().releases);
        releases.acquire().await.unwrap().forget();
    }
    if role == Some(Role::Paid) && holds.wait_for(|holds| !holds).await.is_err() {
        return;
    }
    // The client may disconnect first.
    let _ = transfer.perform(stream).await;
}
