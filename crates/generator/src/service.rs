//! The HTTP client of all presets. Its key goes only to the origin that the user has named.

use std::fmt;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use parking_lot::Mutex;
use reqwest::header::{COOKIE, HeaderValue};
use reqwest::multipart::{Form, Part};
use reqwest::{Client, ClientBuilder, RequestBuilder, Response, StatusCode, Url, redirect};
use secrecy::ExposeSecret as _;
use serde_json::Value;
use sn17_outbound::address;
use sn17_program::proxy::{self, Proxy};
use sn17_teams::decisions::failure::{Absence, Failure};
use sn17_teams::model::category::Category;

use crate::failure::{Diagnosis, Unreachable, not_started, permanent};
use crate::formats::ANSWER_BYTES_MAX;
use crate::key::{ApiKey, Environment, KeyUse};
use crate::output::{self, USUAL_ERRORS};
use crate::placeholders::plain;
use crate::preset::{Condition, JobGone, Preset, Request};
use crate::prompt::{extension_of, short_hash};
use crate::redaction::{Redactor, SEARCHED_BYTES_MAX};
use crate::retirement::is_retirement;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Of a request that starts no work, and of a pause within a download.
pub(crate) const POLL_TIMEOUT: Duration = Duration::from_secs(20);
pub(crate) const RETRY_AFTER_MAX: Duration = Duration::from_secs(30);
/// Enough for a gigabyte at 2.5 Mbit/s. A download that stalls fails much sooner.
pub(crate) const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(3600);
const REDIRECTS_MAX: usize = 5;

#[derive(Clone)]
pub(crate) struct Service {
    /// As messages name it.
    pub(crate) name: String,
    pub(crate) base: Url,
    client: Client,
    /// Like `client`, but gives up on a response that stalls.
    file_client: Client,
    key: Option<ApiKey>,
    pub(crate) key_uses: Vec<KeyUse>,
    pub(crate) redactor: Redactor,
    /// Why the service must get no request. All clones share it.
    ban: Arc<OnceLock<String>>,
    errors: Vec<String>,
    task_refusals: Vec<String>,
    input_errors: Vec<Condition>,
    job_gone: JobGone,
    /// Those of a login. Like the key, they go only to the base's origin.
    cookies: Arc<Mutex<Option<HeaderValue>>>,
}

/// The base URL may have a password.
impl fmt::Debug for Service {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Service").field("name", &self.name).finish_non_exhaustive()
    }
}

#[derive(Debug)]
pub(crate) struct Reply {
    pub(crate) status: StatusCode,
    pub(crate) body: Vec<u8>,
    /// `null` if the body is no JSON.
    pub(crate) json: Value,
    pub(crate) retry_after: Duration,
    /// Whether the preset knows it as the refusal of one task.
    pub(crate) refuses_task: bool,
}

impl Reply {
    /// Whether the same request may succeed later.
    pub(crate) fn is_transient(&self) -> bool {
        let is_busy = self.status.is_server_error() || matches!(self.status.as_u16(), 408 | 409 | 429);
        is_busy && !self.is_about_account()
    }

    /// A wrong key or an empty account.
    pub(crate) fn is_about_account(&self) -> bool {
        matches!(self.status.as_u16(), 401..=403) && !self.refuses_task || self.has_billing_code()
    }

    /// OpenAI reports an empty account with status 429 or 400.
    fn has_billing_code(&self) -> bool {
        matches!(
            self.json["error"]["code"].as_str(),
            Some("insufficient_quota" | "billing_hard_limit_reached")
        )
    }
}

impl Service {
    pub(crate) fn new(name: &str, preset: &Preset, environment: Environment<'_>) -> anyhow::Result<Self> {
        let url = preset
            .url
            .as_ref()
            .context("the preset has no `url`: add one, or write preset:FILE@http://HOST:PORT")?;
        let base = parse_url(url)?;
        let key = preset.key.as_ref().map(|key| ApiKey::read(key, environment)).transpose();
        let key = key.with_context(|| format!("{name} needs a key"))?;
        if key.is_some() {
            sn17_outbound::check_secrecy(base.as_str())?;
        }
        let client = builder_within_origin(&base).build()?;
        let file_client =
            builder_within_origin(&base).read_timeout(POLL_TIMEOUT).timeout(DOWNLOAD_TIMEOUT).build()?;
        let (shown, proxy) = (address::shown(base.as_str()), Proxy::of(base.as_str()));
        let name = format!("{name} at {}{}", shown.trim_end_matches('/'), proxy::note(proxy.as_ref()));
        let mut redactor = Redactor::of_process();
        redactor.add_url(&base);
        let mut service = Self {
            name,
            base,
            client,
            file_client,
            key: key.clone(),
            key_uses: Vec::new(),
            redactor,
            ban: Arc::default(),
            errors: preset.errors.clone(),
            task_refusals: preset.task_refusals.clone(),
            input_errors: preset.input_errors.clone(),
            job_gone: preset.job_gone.clone(),
            cookies: Arc::default(),
        };
        if let Some(key) = &key {
            service.note_key(key);
        }
        Ok(service)
    }

    /// Notes a key that is sent to the service.
    pub(crate) fn note_key(&mut self, key: &ApiKey) {
        self.redactor.add(key.secret.expose_secret());
        self.key_uses.push(KeyUse::new(key, &self.base));
    }

    /// From now on, every request that could have a key fails with this message, and is not sent.
    pub(crate) fn ban(&self, message: String) {
        self.ban.get_or_init(|| message);
    }

    pub(crate) fn check_ban(&self) -> anyhow::Result<()> {
        self.ban.get().map_or(Ok(()), |message| Err(not_started(Category::GeneratorError, message.clone())))
    }

    /// Whether the base URL has a part that may be a secret.
    pub(crate) fn has_login(&self) -> bool {
        !self.base.username().is_empty() || self.base.password().is_some() || self.base.query().is_some()
    }

    pub(crate) const fn has_key(&self) -> bool {
        self.key.is_some()
    }

    pub(crate) fn keep_cookies(&self, mut cookies: HeaderValue) {
        cookies.set_sensitive(true);
        *self.cookies.lock() = Some(cookies);
    }

    /// A path lies below the base URL. Within its origin, a URL gets the base's user and query.
    pub(crate) fn url(&self, address: &str) -> anyhow::Result<Url> {
        let base_path = self.base.path().trim_end_matches('/');
        // Users copy a server's address with the first part of its routes, such as `/v1`.
        let is_repeated = |end: &&str| {
            address.strip_prefix(*end).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        let repeated = base_path.match_indices('/').map(|(at, _)| &base_path[at..]).find(is_repeated);
        let prefix = if address.starts_with('/') {
            &base_path[..base_path.len() - repeated.map_or(0, str::len)]
        } else {
            ""
        };
        let mut url = self
            .base
            .join(&format!("{prefix}{address}"))
            .map_err(|_| self.failure("names an invalid URL"))?;
        if url.origin() == self.base.origin() {
            // Both fail only for a URL without a host.
            let _ = (url.set_username(self.base.username()), url.set_password(self.base.password()));
            if self.base.query().is_some() {
                url.query_pairs_mut().extend_pairs(self.base.query_pairs());
            }
        }
        Ok(url)
    }

    pub(crate) fn request(&self, request: &Request) -> anyhow::Result<RequestBuilder> {
        self.check_ban()?;
        let url = self.url(&request.address)?;
        if url.origin() != self.base.origin() {
            let other = url.origin().ascii_serialization();
            return Err(self.failure(&format!(
                "asks for a request to {other}; if you trust that host, use it as the generator's URL"
            )));
        }
        let mut builder = self.client.request(request.method.clone(), url);
        if let Some(cookies) = self.cookies.lock().clone() {
            builder = builder.header(COOKIE, cookies);
        }
        Ok(match &self.key {
            Some(key) => builder.header(&key.header, key.header_value()?),
            None => builder,
        })
    }

    /// Posts a picture as a form's file.
    pub(crate) fn upload(
        &self,
        request: &Request,
        field: &str,
        picture: &[u8],
    ) -> anyhow::Result<RequestBuilder> {
        Ok(self.request(request)?.multipart(form_with(field, picture)?))
    }

    /// Returns as soon as the answer begins.
    pub(crate) async fn open(&self, request: RequestBuilder) -> anyhow::Result<Response> {
        request.send().await.map_err(|error| self.broken(error))
    }

    /// The answer, whatever its status.
    pub(crate) async fn send(&self, request: RequestBuilder) -> anyhow::Result<Reply> {
        let mut response = self.open(request).await?;
        let body = sn17_outbound::read_within(&mut response, ANSWER_BYTES_MAX)
            .await
            .map_err(|error| self.broken(error))?;
        let body =
            body.ok_or_else(|| self.failure(&format!("returned more than {ANSWER_BYTES_MAX} bytes")))?;
        let retry_after = sn17_outbound::retry_after(&response).min(RETRY_AFTER_MAX);
        let status = response.status();
        let start = &body[..body.len().min(SEARCHED_BYTES_MAX)];
        let has = |words: &String| String::from_utf8_lossy(start).contains(words.as_str());
        let may_be_refusal = matches!(status.as_u16(), 200 | 400 | 403 | 422);
        let json: Value = serde_json::from_slice(&body).unwrap_or_default();
        let blames_input = self.input_errors.iter().any(|condition| condition.unmet(&json).is_none());
        let refuses_task = may_be_refusal && (blames_input || self.task_refusals.iter().any(has));
        Ok(Reply { status, body, json, retry_after, refuses_task })
    }

    /// Like [`Self::send`], for a download that may take long but must not stall.
    pub(crate) async fn send_for_file(&self, request: RequestBuilder) -> anyhow::Result<Reply> {
        let request = request.build().map_err(|error| self.broken(error))?;
        self.send(RequestBuilder::from_parts(self.file_client.clone(), request)).await
    }

    /// The JSON of a successful answer.
    pub(crate) async fn json(&self, request: RequestBuilder) -> anyhow::Result<Value> {
        let reply = self.send(request).await?;
        self.check_status(&reply)?;
        ensure!(!reply.json.is_null(), "{} did not return JSON: {}", self.name, self.message(&reply));
        Ok(reply.json)
    }

    pub(crate) async fn get(&self, path: &str) -> anyhow::Result<Value> {
        self.json(self.request(&Request::get(path))?.timeout(POLL_TIMEOUT)).await
    }

    pub(crate) fn check_status(&self, reply: &Reply) -> anyhow::Result<()> {
        if reply.status.is_success() {
            return Ok(());
        }
        let advice = match (&self.key, reply.status.as_u16()) {
            (_, 402) => "; add credit to the account".to_owned(),
            (Some(key), 401) => format!("; check the key in {}", key.variable),
            (Some(key), _) if reply.is_about_account() => {
                format!("; check the account's credit, and the key in {}", key.variable)
            }
            (_, 300..=399) => "; use the URL that it redirects to".to_owned(),
            (_, 413) => "; let its proxy take larger requests, in nginx with client_max_body_size".to_owned(),
            _ => String::new(),
        };
        let words = format!("answers with status {}: {}{advice}", reply.status, self.message(reply));
        let mut diagnosis = Diagnosis::of_status(reply.status, format!("{} {words}", self.name));
        diagnosis.is_permanent = !reply.is_transient();
        if reply.refuses_task {
            diagnosis = diagnosis.with(Failure::InvalidTask).in_category(Category::GeneratorError);
        } else if reply.has_billing_code() {
            diagnosis = diagnosis.with(Failure::Unavailable).in_category(Category::OutOfCredit);
        }
        Err(diagnosis.into())
    }

    /// The failure of an answer that says that its route or model is retired. `prompt` is the task's text, if any.
    pub(crate) fn retirement(&self, reply: &Reply, prompt: &str) -> Option<anyhow::Error> {
        if !reply.status.is_client_error() {
            return None;
        }
        let message = self.message(reply);
        let words = format!(
            "answers with status {}: {message}; update sn17, or copy the preset and change it",
            reply.status
        );
        let retired =
            Diagnosis::new(format!("the preset's route or model is retired: {} {words}", self.name));
        is_retirement(reply.status.as_u16(), &reply.json, &message, prompt)
            .then(|| retired.with(Failure::Unavailable).in_category(Category::Retired).permanent().into())
    }

    /// The sign, if any, in the response to a request for a job that the service no longer has that job.
    pub(crate) fn absence(&self, reply: &Reply) -> Option<Absence> {
        let status = reply.status.as_u16();
        let is_from_service = !reply.json.is_null();
        if is_from_service
            && self.job_gone.when.iter().any(|condition| condition.unmet(&reply.json).is_none())
        {
            return Some(Absence::Stated);
        }
        let is_declared = self.job_gone.statuses.contains(&status);
        if is_from_service && is_declared {
            return Some(Absence::DeclaredStatus);
        }
        (is_declared || matches!(status, 404 | 410)).then_some(Absence::NotFound)
    }

    /// A permanent failure; `words` follow the service's name.
    pub(crate) fn failure(&self, words: &str) -> anyhow::Error {
        permanent(format!("{} {words}", self.name))
    }

    pub(crate) fn broken(&self, error: reqwest::Error) -> anyhow::Error {
        let is_unsent = error.is_connect();
        let error = anyhow::Error::from(error.without_url());
        if is_unsent {
            return error.context(Unreachable(self.name.clone()));
        }
        error.context(format!("{} did not finish its response", self.name))
    }

    /// The message of a failure, if the answer has one.
    pub(crate) fn stated_error(&self, answer: &Value) -> Option<String> {
        let pointers = self.errors.iter().map(String::as_str).chain(USUAL_ERRORS);
        let error =
            pointers.filter_map(|at| answer.pointer(at)).find(|error| !error.is_null() && *error != "")?;
        // FastAPI lists the faults of a request, each with the whole input.
        let fault =
            |fault: &Value| Some(format!("{}: {}", fault["loc"].as_array()?.last()?, fault["msg"].as_str()?));
        let faults = error.as_array().and_then(|faults| faults.iter().map(fault).collect::<Option<Vec<_>>>());
        Some(self.quote(faults.map_or_else(|| plain(error), |faults| faults.join("; "))))
    }

    /// Whether a response has an error message in a field that only failures use.
    pub(crate) fn has_error_field(&self, response: &Value) -> bool {
        let pointers = self.errors.iter().map(String::as_str).chain(["/error", "/error/message"]);
        pointers.filter_map(|at| response.pointer(at)?.as_str()).any(|message| !message.is_empty())
    }

    /// Only a failed request's body is quoted. Any other body is the generator's output.
    pub(crate) fn message(&self, reply: &Reply) -> String {
        self.stated_error(&reply.json).unwrap_or_else(|| {
            if reply.status.is_success() { self.describe(&reply.body) } else { self.quote(&reply.body) }
        })
    }

    /// The beginning of an error that the service has reported, without secrets.
    pub(crate) fn quote(&self, said: impl AsRef<[u8]>) -> String {
        self.redactor.quote(said.as_ref())
    }

    pub(crate) fn describe(&self, output: impl AsRef<[u8]>) -> String {
        output::describe(output.as_ref(), &self.redactor)
    }
}

pub(crate) fn form_with(field: &str, picture: &[u8]) -> anyhow::Result<Form> {
    let extension = extension_of(picture);
    let part = Part::bytes(picture.to_vec()).file_name(format!("sn17-{}.{extension}", short_hash(picture)));
    Ok(Form::new().part(field.to_owned(), part.mime_str(&format!("image/{extension}"))?))
}

/// `http://` may be left out.
pub(crate) fn parse_url(text: &str) -> anyhow::Result<Url> {
    let url = Url::parse(&if text.contains("://") { text.to_owned() } else { format!("http://{text}") });
    let url = url.ok().filter(|url| matches!(url.scheme(), "http" | "https"));
    url.with_context(|| format!("{} is not a URL of the form http://HOST:PORT", address::shown(text)))
}

pub(crate) fn host_of(url: &Url) -> &str {
    url.host_str().unwrap_or_default().trim_matches(['[', ']'])
}

pub(crate) fn builder_for(url: &Url) -> ClientBuilder {
    let builder = proxy::client_for(host_of(url), Proxy::of(url.as_str()).as_ref());
    builder.connect_timeout(CONNECT_TIMEOUT)
}

fn builder_within_origin(base: &Url) -> ClientBuilder {
    let origin = base.origin();
    let within_origin = redirect::Policy::custom(move |attempt| {
        let is_followed = attempt.url().origin() == origin && attempt.previous().len() <= REDIRECTS_MAX;
        if is_followed { attempt.follow() } else { attempt.stop() }
    });
    // If a reused connection breaks, nobody knows whether a paid request has arrived.
    builder_for(base).redirect(within_origin).pool_max_idle_per_host(0)
}
