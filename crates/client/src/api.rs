//! Calls the API `/v1` of any network.

pub(crate) mod batches;
mod choices;
pub(crate) mod error;
mod files;
pub(crate) mod library;
pub(crate) mod new_task;

use std::time::{Duration, SystemTime};

use anyhow::Context as _;
use reqwest::{Client, ClientBuilder, Method, RequestBuilder, Response, Url, redirect};
use secrecy::{ExposeSecret as _, SecretString};
use serde::de::DeserializeOwned;
use serde_json::Value;
use sn17_core::TaskId;
use sn17_program::proxy::{self, Proxy};
use sn17_program::terminal::printable;
use sn17_program::trust::{self, Trust};
use sn17_wire::labels::Labels;
use sn17_wire::v1::{Problem, ShareBody, Status, TaskReply, TaskResult, Usage, Waiting, Warning};
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::obstacle;
use super::picture::Source;
use error::CallError;
use new_task::{Controls, FullQueue, TaskRequest};

pub(crate) const NO_CHOICE: &str =
    "this network is a competition, and has no generators to choose from: do not name a generator";
pub(crate) const OWN_CLOCK: &str =
    "this network is a competition, and uses its own task deadlines: leave out --wait-for";

/// Maximum size of an answer: eight times the largest result by the default policy.
const ANSWER_BYTES_MAX: usize = 256 << 20;
/// The longest time without a byte from the server.
const SILENCE_MAX: Duration = Duration::from_secs(60);
/// Seconds before each further try, which together outlast a restart.
const PAUSES_SECS: [u64; 5] = [1, 2, 4, 8, 16];
/// A server that asks for a longer pause is not waited for.
const PAUSE_SECS_MAX: u64 = 60;
/// How long one request waits for the end of a task, and so how often its progress is seen.
const WAIT_SECS: u64 = 2;

/// A network, and a key for it.
#[derive(Debug)]
pub struct Api {
    url: String,
    /// The address for messages.
    shown: String,
    key: SecretString,
    client: Client,
    trust: Trust,
    /// When the network last sent a file that its file store did not.
    store_failed_at: Mutex<Option<Instant>>,
    /// Replaces the reference to `--url` in the error for a refused connection.
    how_to_start: Option<String>,
}

/// What a new task asks for.
#[derive(Clone, Copy, Default)]
pub(super) struct Order<'a> {
    pub(super) prompt: Option<&'a str>,
    pub(super) image: Option<&'a Source>,
    pub(super) results: Option<u8>,
    pub(super) seed: Option<i64>,
    pub(super) webhook: Option<&'a str>,
    pub(super) queue_secs: Option<u64>,
    pub(super) labels: Option<&'a Labels>,
    pub(super) generators: &'a [String],
}

/// A task, and what this client has changed in its request.
pub(super) struct Ordered {
    pub(super) task: TaskReply,
    pub(super) warnings: Vec<Warning>,
}

impl From<TaskReply> for Ordered {
    fn from(task: TaskReply) -> Self {
        Self { task, warnings: Vec::new() }
    }
}

struct Failure {
    error: anyhow::Error,
    /// After how many seconds it may succeed: 0 if the server does not say, none if never.
    retry_secs: Option<u64>,
}

impl Failure {
    /// A request without a complete response.
    fn lost(error: reqwest::Error, words: String) -> Self {
        let retry_secs = (!trust::is_untrusted(&error)).then_some(0);
        let call = CallError { words, retry_secs, ..CallError::default() };
        Self { error: trust::with_advice(error.without_url()).context(call), retry_secs }
    }
}

/// A client without redirects, so that a key goes to this host alone.
fn client_for(url: &str, trust: &Trust) -> anyhow::Result<ClientBuilder> {
    sn17_outbound::check_secrecy(url)?;
    let host = Url::parse(url)?.host_str().unwrap_or_default().trim_matches(['[', ']']).to_owned();
    let client = proxy::client_for(&host, Proxy::of(url).as_ref()).redirect(redirect::Policy::none());
    Ok(trust.add_to(client)?.read_timeout(SILENCE_MAX))
}

impl Api {
    pub fn new(url: &str, key: &str, trust: &Trust) -> anyhow::Result<Self> {
        Ok(Self {
            client: client_for(url, trust)?.build()?,
            url: url.to_owned(),
            shown: sn17_outbound::address::shown(url),
            key: key.into(),
            trust: trust.clone(),
            store_failed_at: Mutex::default(),
            how_to_start: None,
        })
    }

    pub(crate) fn with_start_advice(self, how_to_start: Option<String>) -> Self {
        Self { how_to_start, ..self }
    }

    /// Reads the JSON at a path of the API.
    pub async fn get<T: DeserializeOwned>(&self, path: &str) -> anyhow::Result<T> {
        self.call(self.request(Method::GET, path)?).await
    }

    /// Adds a task. It is made once, however often the request is repeated with this key.
    pub(super) async fn create_once(
        &self,
        order: Order<'_>,
        account: &Usage,
        idempotency_key: &str,
    ) -> anyhow::Result<Ordered> {
        let request = TaskRequest::new(order, &Controls::default(), account)?;
        self.submit(&request, idempotency_key, FullQueue::Fail).await
    }

    /// A task once it has ended, or as it is after a moment.
    pub(super) async fn task(&self, id: &str) -> anyhow::Result<TaskReply> {
        let asked_at = Instant::now();
        let task = self.call(self.task_request(id)?).await?;
        Ok(paced(task, asked_at).await)
    }

    /// The same for a task that is known to exist, and that outlasts a stop of its network. It tries for as long as
    /// `outage_max`, or else for ever, and calls `on_failure` after each try that fails.
    pub(super) async fn task_despite_outage(
        &self,
        id: &str,
        outage_max: Option<Duration>,
        mut on_failure: impl FnMut(),
    ) -> anyhow::Result<TaskReply> {
        let begun = Instant::now();
        let mut pauses = PAUSES_SECS.into_iter();
        let mut pause_secs = 0;
        let mut told = String::new();
        loop {
            let asked_at = Instant::now();
            let Failure { error, retry_secs } = match self.send(self.task_request(id)?).await {
                Ok(body) => return Ok(paced(self.parse(&body)?, asked_at).await),
                Err(failure) => failure,
            };
            on_failure();
            let is_too_long = outage_max.is_some_and(|limit| begun.elapsed() >= limit);
            let Some(asked_secs) = retry_secs.filter(|_| !is_too_long) else { return Err(error) };
            // A night without the network is one line.
            if told != error.to_string() {
                told = error.to_string();
                tracing::warn!("{}; trying again", sn17_program::failure::describe(&error));
            }
            pause_secs = pauses.next().unwrap_or(pause_secs);
            tokio::time::sleep(Duration::from_secs(asked_secs.clamp(pause_secs, PAUSE_SECS_MAX))).await;
        }
    }

    /// Ends an open task. One that has ended stays as it is.
    pub(super) async fn cancel(&self, id: &str) -> anyhow::Result<TaskReply> {
        self.call(self.about(Method::POST, id, "/cancel")?).await
    }

    pub(super) async fn keep(&self, id: &str) -> anyhow::Result<TaskReply> {
        self.call(self.about(Method::POST, id, "/keep")?).await
    }

    pub(super) async fn share(&self, id: &str) -> anyhow::Result<ShareBody> {
        self.call(self.about(Method::POST, id, "/share")?.json(&Value::Null)).await
    }

    fn task_request(&self, id: &str) -> anyhow::Result<RequestBuilder> {
        self.about(Method::GET, id, &format!("?wait={WAIT_SECS}"))
    }

    fn about(&self, method: Method, id: &str, rest: &str) -> anyhow::Result<RequestBuilder> {
        let id = task_id(id)?;
        self.request(method, &format!("/v1/tasks/{id}{rest}"))
    }

    fn request(&self, method: Method, path: &str) -> anyhow::Result<RequestBuilder> {
        anyhow::ensure!(path.starts_with('/'), "the server returned a URL on another host: {path}");
        Ok(self.client.request(method, format!("{}{path}", self.url)).bearer_auth(self.key.expose_secret()))
    }

    async fn call<T: DeserializeOwned>(&self, request: RequestBuilder) -> anyhow::Result<T> {
        self.parse(&self.send_often(request, 0).await?)
    }

    fn parse<T: DeserializeOwned>(&self, body: &[u8]) -> anyhow::Result<T> {
        serde_json::from_slice(body)
            .with_context(|| format!("{} does not respond like the sn17 API; check --url", self.shown))
    }

    /// Tries again after failures that may pass, if the server asks for a pause of at least `asked_secs_min`.
    async fn send_often(&self, request: RequestBuilder, asked_secs_min: u64) -> anyhow::Result<Vec<u8>> {
        self.send_until(request, |failure| failure.retry_secs < Some(asked_secs_min)).await
    }

    /// Tries again after failures that may pass, except those that are `is_final`.
    async fn send_until(
        &self,
        request: RequestBuilder,
        is_final: impl Fn(&Failure) -> bool,
    ) -> anyhow::Result<Vec<u8>> {
        let mut pauses = PAUSES_SECS.into_iter();
        loop {
            let Failure { error, retry_secs } =
                match self.send(request.try_clone().context("the API key is not valid")?).await {
                    Ok(body) => return Ok(body),
                    Err(failure) if is_final(&failure) => return Err(failure.error),
                    Err(failure) => failure,
                };
            let (Some(asked @ ..=PAUSE_SECS_MAX), Some(pause)) = (retry_secs, pauses.next()) else {
                return Err(error);
            };
            tracing::warn!("{}; trying again", sn17_program::failure::describe(&error));
            tokio::time::sleep(Duration::from_secs(asked.max(pause))).await;
        }
    }

    async fn send(&self, request: RequestBuilder) -> Result<Vec<u8>, Failure> {
        self.read(request.send().await.map_err(|error| self.lost(error))?).await
    }

    fn lost(&self, error: reqwest::Error) -> Failure {
        let has_stopped = error.is_connect() && !trust::is_untrusted(&error);
        let Some(advice) = self.how_to_start.as_deref().filter(|_| has_stopped) else {
            let advice = if has_stopped { "start the network, or check --url" } else { "check --url" };
            return Failure::lost(error, format!("{} cannot be reached ({advice})", self.shown));
        };
        // The advice already names the cause.
        let words = format!("{} cannot be reached ({advice})", self.shown);
        let call = CallError { words, retry_secs: Some(0), ..CallError::default() };
        Failure { error: call.into(), retry_secs: Some(0) }
    }

    async fn read(&self, mut answer: Response) -> Result<Vec<u8>, Failure> {
        let status = answer.status();
        let target = answer.headers().get("location").and_then(|link| Url::parse(link.to_str().ok()?).ok());
        let target = target
            .map(|link| format!(" and redirects to {}", link.origin().ascii_serialization()))
            .unwrap_or_default();
        let mut kind = String::new();
        let body = sn17_outbound::read_within(&mut answer, ANSWER_BYTES_MAX).await;
        let words = match body.map_err(|error| self.lost(error))? {
            None => format!("the response has more than {ANSWER_BYTES_MAX} bytes"),
            Some(body) if status.is_success() => return Ok(body),
            Some(body) => match serde_json::from_slice::<Problem>(&body) {
                Ok(problem) if status == 401 && !self.key.expose_secret().is_empty() => {
                    format!("{}; run `sn17 login` to save another key", problem.detail)
                }
                Ok(problem) => {
                    kind = problem.kind;
                    problem.detail
                }
                Err(_) => format!("{} responds with {status}{target}; check --url", self.shown),
            },
        };
        let asked = sn17_outbound::retry_after_secs(answer.headers(), SystemTime::now()).unwrap_or(0);
        let retry_secs = (status == 429 || status.is_server_error()).then_some(asked);
        let error = CallError { words, status: Some(status.as_u16()), kind, retry_secs };
        Err(Failure { error: error.into(), retry_secs })
    }
}

/// The address of a task, also that of its page, ends with the id.
pub(super) fn task_id(text: &str) -> anyhow::Result<TaskId> {
    let last = sn17_environment::trimmed(text).trim_end_matches('/').rsplit('/').next().unwrap_or_default();
    last.parse().with_context(|| format!("{text} is not a task ID"))
}

/// That the library is nearly full, or full.
pub(super) fn warning(account: &Usage) -> Option<String> {
    Some(format!("warning: {}", printable(account.library.as_ref()?.warning.as_ref()?)))
}

pub(super) fn tell_warning(account: &Usage) {
    if let Some(warning) = warning(account) {
        eprintln!("{warning}");
    }
}

/// What a user should know who asks for a task with these labels.
pub(super) fn remark(account: &Usage, labels: &Labels) -> Option<String> {
    if account.library.is_none() && *labels != Labels::default() {
        return Some("this network is a competition, and keeps no names or tags".to_owned());
    }
    warning(account)
}

/// Holds an open task back until a second after it was asked for, since a server may not wait.
async fn paced(task: TaskReply, asked_at: Instant) -> TaskReply {
    if is_open(&task) {
        tokio::time::sleep_until(asked_at + Duration::from_secs(1)).await;
    }
    task
}

pub(super) const fn is_open(task: &TaskReply) -> bool {
    matches!(task.status, Status::Queued | Status::Running)
}

/// What a task waits for, if nothing happens until a miner comes back or its pause ends.
pub(super) fn blocked(task: &TaskReply) -> Option<&Waiting> {
    task.waiting.as_ref().filter(|waiting| waiting.blocked)
}

/// How far a task is and what it waits for, in words. They may quote a generator.
pub(super) fn progress(task: &TaskReply) -> String {
    let stage = stage(task);
    // A place in line already says that the task waits for its turn.
    match task
        .waiting
        .as_ref()
        .filter(|waiting| waiting.blocked || waiting.no_miner_online || task.position.is_none())
    {
        Some(waiting) => format!("{stage}; {}", obstacle::explain(waiting)),
        None => stage,
    }
}

fn stage(task: &TaskReply) -> String {
    let (results, at_work) = (task.results.len(), task.miners_at_work);
    match (task.status, task.position) {
        (Status::Queued, Some(position)) => format!("waiting for a miner, number {position} in the queue"),
        (Status::Queued, None) => "waiting for a miner".to_owned(),
        (Status::Running, _) => format!("miners at work: {at_work}, results: {results}"),
        (Status::Succeeded, _) => format!("done, results: {results}"),
        (Status::Failed | Status::Cancelled, _) => {
            format!("the task has failed: {}", task.failure.as_deref().unwrap_or_default())
        }
    }
}

/// A result's score and maker, in words.
pub(super) fn describe(task: &TaskReply, result: &TaskResult) -> String {
    let label = if result.synthetic { " (SYNTHETIC, not meaningful)" } else { "" };
    let miner = result.uid.map_or_else(|| result.hotkey.clone(), |uid| uid.to_string());
    let miner = task.miner_names.get(&result.hotkey).unwrap_or(&miner);
    format!("score {:.2}{label}, by miner {miner}", result.score)
}

#[cfg(test)]
mod tests {
    use std::sync::OnceLock;

    use serde_json::json;

    use super::*;
    use sn17_test_support::mock_server::{Mock, answer};

    #[tokio::test]
    async fn an_outage_is_outlasted_unless_it_is_too_long_or_the_task_is_gone() {
        for (status, outage_max, is_outlasted) in
            [(503, None, true), (503, Some(Duration::ZERO), false), (404, None, false)]
        {
            let task = crate::examples::task(json!({ "status": "failed" }));
            let body = serde_json::to_vec(&task).unwrap();
            let has_failed = OnceLock::new();
            let server =
                Mock::start(move |_| answer(has_failed.set(()).map_or(200, |()| status), "", &body)).await;
            let api = Api::new(&server.url(), "key", &Trust::default()).unwrap();
            let mut failures = 0;
            let found = api.task_despite_outage(&task.id, outage_max, || failures += 1).await;
            assert_eq!((found.is_ok(), failures), (is_outlasted, 1));
        }
    }

    #[tokio::test]
    async fn a_pause_until_a_date_is_kept_unless_it_is_long() {
        for (secs, asks) in [(4, 2), (3600, 1)] {
            let until = OnceLock::new();
            let server = Mock::start(move |_| {
                let now = SystemTime::now();
                let date = until.get_or_init(|| httpdate::fmt_http_date(now + Duration::from_secs(secs)));
                let is_over = now >= httpdate::parse_http_date(date).unwrap();
                answer(if is_over { 200 } else { 429 }, &format!("retry-after: {date}\r\n"), b"")
            })
            .await;
            let file = Api::new(&server.url(), "key", &Trust::default()).unwrap().file("/file").await;
            assert_eq!((file.is_ok(), server.asked().len()), (asks == 2, asks));
        }
    }

    #[tokio::test]
    async fn a_stopped_local_network_is_reported_without_causes() {
        let api = Api::new(&sn17_test_support::harness::closed_url(), "key", &Trust::default()).unwrap();
        let error = api.with_start_advice(Some("start it".to_owned())).account().await.unwrap_err();
        assert!(format!("{error:#}").ends_with("cannot be reached (start it)"), "{error:#}");
        assert!(CallError::may_pass(&error));
    }
}
