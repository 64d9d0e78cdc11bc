//! Calls the API `/v1` of any network.

use std::time::{Duration, SystemTime};

use anyhow::Context as _;
use reqwest::{Client, Method, RequestBuilder, Url, redirect};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use sn17_core::TaskId;
use sn17_program::host;
use sn17_program::proxy::{self, Proxy};
use sn17_program::trust::{self, Trust};
use sn17_wire::v1::{Problem, ShareBody, Status, TaskBody, TaskReply, TaskResult};

use super::picture::Source;
use super::saved::Saved;
use crate::mesh::Files;

/// Maximum size of an answer: eight times the largest result by the default policy.
const ANSWER_BYTES_MAX: usize = 256 << 20;
/// How many seconds a generator's own mesh is waited for. Assistants give up on a call after a minute.
const ORIGINAL_POLLS: u32 = 40;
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
    key: String,
    client: Client,
}

struct Failure {
    error: anyhow::Error,
    /// After how many seconds it may succeed: 0 if the server does not say, none if never.
    retry_secs: Option<u64>,
}

impl Api {
    pub fn new(url: &str, key: &str, trust: &Trust) -> anyhow::Result<Self> {
        sn17_outbound::check_secrecy(url)?;
        let host = Url::parse(url)?.host_str().unwrap_or_default().trim_matches(['[', ']']).to_owned();
        // Without redirects the key goes to this host alone.
        let client = proxy::client_for(&host, Proxy::of(url).as_ref()).redirect(redirect::Policy::none());
        Ok(Self {
            url: url.to_owned(),
            shown: sn17_outbound::address::shown(url),
            key: key.to_owned(),
            client: trust.add_to(client)?.read_timeout(SILENCE_MAX).build()?,
        })
    }

    /// Asks what the key may do. It tries again only if the server says when, so a wrong address is told at once.
    pub async fn usage(&self) -> anyhow::Result<sn17_wire::v1::Usage> {
        self.parse(&self.send_often(self.request(Method::GET, "/v1/usage")?, 1).await?)
    }

    /// Adds a task. It is made once, however often the request is repeated.
    pub(super) async fn create(
        &self,
        prompt: Option<&str>,
        image: Option<&Source>,
        results: Option<u8>,
        seed: Option<i64>,
        webhook: Option<&str>,
    ) -> anyhow::Result<TaskReply> {
        let is_fetched = matches!(image, Some(Source::Web(_)));
        let image = image.map(Source::field).transpose()?;
        // A wrong address is told at once, not after all tries.
        self.usage().await?;
        let request = self
            .request(Method::POST, "/v1/tasks")?
            .header("idempotency-key", format!("{:x}", host::random()));
        self.call(
            request.json(&json!({ "prompt": prompt, "image": image, "results": results, "seed": seed, "webhook": webhook })),
        )
        .await
        .map_err(|error| match error.to_string().strip_prefix("`#/image`: ") {
            Some(reason) if is_fetched => {
                anyhow::anyhow!("the network cannot use this address; download the picture, and give its file: {reason}")
            }
            _ => error,
        })
    }

    /// A task once it has ended, or as it is after a moment.
    pub(super) async fn task(&self, id: &str) -> anyhow::Result<TaskReply> {
        let not_before = tokio::time::sleep(Duration::from_secs(1));
        let task: TaskReply = self.call(self.about(Method::GET, id, &format!("?wait={WAIT_SECS}"))?).await?;
        if is_open(&task) {
            // For a server that does not wait.
            not_before.await;
        }
        Ok(task)
    }

    pub(super) async fn keep(&self, id: &str) -> anyhow::Result<TaskReply> {
        self.call(self.about(Method::POST, id, "/keep")?).await
    }

    pub(super) async fn share(&self, id: &str) -> anyhow::Result<ShareBody> {
        self.call(self.about(Method::POST, id, "/share")?.json(&Value::Null)).await
    }

    /// A file at an address that a task names.
    pub async fn file(&self, path: &str) -> anyhow::Result<Vec<u8>> {
        self.send_often(self.request(Method::GET, &format!("{path}?direct=1"))?, 0).await
    }

    /// A result as it is saved under `path`. Splats are converted here: the download is smaller, and every version of the network
    /// has it.
    pub(super) async fn saved_as(
        &self,
        task: &TaskReply,
        result: &TaskResult,
        format: Saved,
        path: Option<&std::path::Path>,
    ) -> anyhow::Result<Files> {
        let splats = result.splats.as_ref().context("the task has not ended yet")?;
        if format.prefers_original() && task.originals.contains_key(&result.hotkey) {
            match self.original(task, &result.hotkey).await {
                Ok(main) => {
                    let note =
                        "this is the generator's own mesh; choose triangles or a size for a closed one";
                    return Ok(Files { main, note: Some(note.to_owned()), ..Files::default() });
                }
                Err(error) => eprintln!(
                    "making a mesh of the splats: {}",
                    sn17_program::terminal::printable(&error.to_string())
                ),
            }
        }
        format.encode(self.file(&splats.spz).await?, path)
    }

    /// A generator's own mesh, which its miner sends after the task may have ended.
    async fn original(&self, task: &TaskReply, hotkey: &str) -> anyhow::Result<Vec<u8>> {
        let mut original = task.originals.get(hotkey).cloned();
        for polls in 0..ORIGINAL_POLLS {
            let offered = original.context("the generator's own mesh was refused")?;
            if offered.ready {
                return self.file(&offered.glb).await;
            }
            if polls == 0 {
                eprintln!("waiting for the generator's own mesh");
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
            original = self.task(&task.id).await?.originals.remove(hotkey);
        }
        anyhow::bail!(
            "the generator's own mesh has not arrived; `sn17 make --task {} --mesh` asks again",
            task.id
        )
    }

    fn about(&self, method: Method, id: &str, rest: &str) -> anyhow::Result<RequestBuilder> {
        // The address of a task, also that of its page, ends with the id.
        let last = sn17_environment::trimmed(id).trim_end_matches('/').rsplit('/').next().unwrap_or_default();
        let id: TaskId = last.parse().with_context(|| format!("{id} is not the id of a task"))?;
        self.request(method, &format!("/v1/tasks/{id}{rest}"))
    }

    fn request(&self, method: Method, path: &str) -> anyhow::Result<RequestBuilder> {
        anyhow::ensure!(path.starts_with('/'), "the server names an address elsewhere: {path}");
        Ok(self.client.request(method, format!("{}{path}", self.url)).bearer_auth(&self.key))
    }

    async fn call<T: DeserializeOwned>(&self, request: RequestBuilder) -> anyhow::Result<T> {
        self.parse(&self.send_often(request, 0).await?)
    }

    fn parse<T: DeserializeOwned>(&self, body: &[u8]) -> anyhow::Result<T> {
        serde_json::from_slice(body)
            .with_context(|| format!("{} does not answer as the API /v1 does; check --url", self.shown))
    }

    /// Tries again after failures that may pass, if the server asks for a pause of at least `asked_secs_min`.
    async fn send_often(&self, request: RequestBuilder, asked_secs_min: u64) -> anyhow::Result<Vec<u8>> {
        let mut pauses = PAUSES_SECS.into_iter();
        loop {
            let Failure { error, retry_secs } =
                match self.send(request.try_clone().context("the API key is not valid")?).await {
                    Ok(body) => return Ok(body),
                    Err(failure) => failure,
                };
            let retry_secs = retry_secs.filter(|asked| *asked >= asked_secs_min);
            let (Some(asked @ ..=PAUSE_SECS_MAX), Some(pause)) = (retry_secs, pauses.next()) else {
                return Err(error);
            };
            tracing::warn!("{error:#}; trying again");
            tokio::time::sleep(Duration::from_secs(asked.max(pause))).await;
        }
    }

    async fn send(&self, request: RequestBuilder) -> Result<Vec<u8>, Failure> {
        let lost = |error: reqwest::Error| {
            let retry_secs = (!trust::is_untrusted(&error)).then_some(0);
            let error = trust::with_advice(error.without_url())
                .context(format!("{} cannot be reached (--url)", self.shown));
            Failure { error, retry_secs }
        };
        let mut answer = request.send().await.map_err(lost)?;
        let status = answer.status();
        let target = answer.headers().get("location").and_then(|link| Url::parse(link.to_str().ok()?).ok());
        let target = target
            .map(|link| format!(" and points to {}", link.origin().ascii_serialization()))
            .unwrap_or_default();
        let error = match sn17_outbound::read_within(&mut answer, ANSWER_BYTES_MAX).await.map_err(lost)? {
            None => anyhow::anyhow!("the answer has more than {ANSWER_BYTES_MAX} bytes"),
            Some(body) if status.is_success() => return Ok(body),
            Some(body) => match serde_json::from_slice::<Problem>(&body) {
                Ok(problem) if status == 401 => {
                    anyhow::anyhow!("{}; `sn17 login` saves another key", problem.detail)
                }
                Ok(problem) => anyhow::anyhow!("{}", problem.detail),
                Err(_) => anyhow::anyhow!("{} answers {status}{target}; check --url", self.shown),
            },
        };
        let asked = sn17_outbound::retry_after_secs(answer.headers(), SystemTime::now()).unwrap_or(0);
        Err(Failure { error, retry_secs: (status == 429 || status.is_server_error()).then_some(asked) })
    }
}

pub(super) const fn is_open(task: &TaskBody) -> bool {
    matches!(task.status, Status::Queued | Status::Running)
}

/// How far a task is, in words.
pub(super) fn progress(task: &TaskBody) -> String {
    let (results, at_work) = (task.results.len(), task.miners_at_work);
    match (task.status, task.position) {
        (Status::Queued, Some(position)) => format!("waiting for a miner, number {position} in line"),
        (Status::Queued, None) => "waiting for a miner".to_owned(),
        (Status::Running, _) => format!("miners at work: {at_work}, results: {results}"),
        (Status::Succeeded, _) => format!("done, results: {results}"),
        (Status::Failed | Status::Cancelled, _) => {
            format!("it has failed: {}", task.failure.as_deref().unwrap_or_default())
        }
    }
}

/// A result's score and maker, in words.
pub(super) fn describe(task: &TaskReply, result: &TaskResult) -> String {
    let label = if result.synthetic { " (SYNTHETIC, it means nothing)" } else { "" };
    let miner = result.uid.map_or_else(|| result.hotkey.clone(), |uid| uid.to_string());
    let miner = task.miner_names.get(&result.hotkey).unwrap_or(&miner);
    format!("score {:.2}{label}, by miner {miner}", result.score)
}

#[cfg(test)]
mod tests {
    use std::sync::OnceLock;

    use super::*;
    use sn17_test_support::mock_server::{Mock, answer};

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
}
