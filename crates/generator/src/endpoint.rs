//! A generator behind HTTP: a server beside the miner that makes splats of prompts.
//!
//! Two forms of its route are common. Miners of the original network post `prompt` to `/generate/`, whether it is a text
//! or a picture in base64. Today's published base miner has `/generate`, and wants a picture as the file
//! `prompt_image_file`. An endpoint finds out what the server takes, and remembers it.

use std::fmt;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::Context as _;
use reqwest::{Client, StatusCode, Url};
use sn17_outbound::address;
use sn17_program::asked_pause::AskedPause;
use sn17_program::proxy::Proxy;
use sn17_program::{host, proxy};
use sn17_teams::decisions::failure::Failure;
use sn17_teams::model::category::Category;
use sn17_wire::synapse::{PromptKind, ProtocolTask};

use super::formats::ANSWER_BYTES_MAX;
use crate::failure::{Diagnosis, OtherKindOnly};
use crate::order::{Order, seed_ignored};
use crate::prompt::{decode_picture, extension_of, random_seed};
use crate::redaction::Redactor;
use crate::service::{RETRY_AFTER_MAX, host_of};

const CONNECTED_WITHIN: Duration = Duration::from_secs(5);
/// Timeout for the answer to a check. A server that has accepted the connection but answers later is busy.
const CHECKED_WITHIN: Duration = Duration::from_secs(8);
/// The file field of the base miner.
const PICTURE_FIELD: &str = "prompt_image_file";
const NO_ROUTE_ADVICE: &str =
    "; this server has no route `POST /generate`, so check that --generator has the generator's own URL";

/// How a prompt is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Layout {
    /// As the field `prompt` of a URL-encoded form. Python's `fastapi` limits the size of such a field only in a
    /// multipart form.
    Encoded,
    /// As the field `prompt` of a multipart form.
    Part,
    /// As the file [`PICTURE_FIELD`] of a multipart form.
    File,
    /// As the member `prompt` of a JSON object.
    Json,
}

pub(crate) struct Endpoint {
    /// The possible URLs of its route.
    routes: [Url; 2],
    client: Client,
    /// The proxy that requests to the server go through.
    proxy: Option<Proxy>,
    /// Index of the route that worked last.
    route: AtomicUsize,
    /// Indices of the layouts that worked last, for texts and for pictures.
    layouts: [AtomicUsize; 2],
    /// Whether a request with a form has succeeded.
    takes_forms: AtomicBool,
    /// Whether the server has asked for a seed, as those of the public contests do.
    wants_seed: AtomicBool,
    within: Duration,
    pub(crate) redactor: Redactor,
}

/// The routes may have a password.
impl fmt::Debug for Endpoint {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Endpoint").field("name", &self.named(&self.routes[0])).finish_non_exhaustive()
    }
}

impl Endpoint {
    /// `url` is the server's address, with or without `http://` and `/generate`. A request takes `within` at most.
    pub(super) fn new(url: &str, within: Duration) -> anyhow::Result<Self> {
        let full = if url.contains("://") { url.to_owned() } else { format!("http://{url}") };
        let url = address::shown(url);
        let parsed = Url::parse(&full).with_context(|| format!("the generator's URL {url} is not valid"))?;
        let host = host_of(&parsed);
        anyhow::ensure!(
            matches!(parsed.scheme(), "http" | "https") && !host.is_empty(),
            "the generator's URL {url} is not http://HOST:PORT"
        );
        let proxy = Proxy::of(parsed.as_str());
        let builder = proxy::client_for(host, proxy.as_ref());
        let builder = builder.timeout(within).connect_timeout(CONNECTED_WITHIN);
        let client = sn17_outbound::client_of(host, builder)?;
        let base = parsed.path().trim_end_matches('/');
        let base = base.strip_suffix("/generate").unwrap_or(base);
        let routes = ["/generate/", "/generate"].map(|route| {
            let mut url = parsed.clone();
            url.set_path(&format!("{base}{route}"));
            url
        });
        let layouts = [AtomicUsize::new(0), AtomicUsize::new(0)];
        let mut redactor = Redactor::of_process();
        redactor.add_url(&parsed);
        Ok(Self {
            routes,
            client,
            proxy,
            route: AtomicUsize::new(0),
            layouts,
            takes_forms: false.into(),
            wants_seed: false.into(),
            within,
            redactor,
        })
    }

    /// Fails if the server does not run, without asking it for anything.
    pub(super) async fn check(&self) -> anyhow::Result<()> {
        let url = &self.routes[0];
        match self.client.get(url.clone()).timeout(CHECKED_WITHIN).send().await {
            Ok(answer) if is_down(answer.status()) => {
                let message =
                    format!("{} is not ready: it answers with status {}", self.named(url), answer.status());
                Err(Diagnosis::of_status(answer.status(), message).into())
            }
            Err(error) if error.is_connect() || !error.is_timeout() => {
                Err(error.without_url()).with_context(|| {
                    format!("{} cannot be reached; start it, or correct --generator", self.named(url))
                })
            }
            Ok(_) | Err(_) => Ok(()),
        }
    }

    /// The generator as errors name it.
    fn named(&self, url: &Url) -> String {
        format!("the generator at {}{}", address::shown(url.as_str()), proxy::note(self.proxy.as_ref()))
    }

    /// Asks for a splat. Returns the answer's body, which is empty if the generator has nothing to offer.
    pub(super) async fn generate(&self, task: &ProtocolTask, order: &Order<'_>) -> anyhow::Result<Vec<u8>> {
        // On demand every task has a seed, and a strict server rejects a field that it does not know.
        match self.try_layouts(task).await {
            Err(error) if order.is_on_demand() && task.seed.is_some() && may_be_about_seed(&error) => {
                let file = self.try_layouts(&ProtocolTask { seed: None, ..task.clone() }).await?;
                order.warn(seed_ignored());
                Ok(file)
            }
            result => result,
        }
    }

    async fn try_layouts(&self, task: &ProtocolTask) -> anyhow::Result<Vec<u8>> {
        let (known, layouts): (_, &[Layout]) = match task.kind {
            PromptKind::Text => (&self.layouts[0], &[Layout::Encoded, Layout::Part, Layout::Json]),
            PromptKind::Image => {
                (&self.layouts[1], &[Layout::Encoded, Layout::File, Layout::Part, Layout::Json])
            }
        };
        let mut refusals: Vec<String> = Vec::new();
        let mut has_crashed = false;
        let mut last_status = StatusCode::NOT_FOUND;
        'routes: for route in from(self.route.load(Ordering::Relaxed), self.routes.len()) {
            for index in from(known.load(Ordering::Relaxed), layouts.len()) {
                if has_crashed && layouts[index] != Layout::Json {
                    continue;
                }
                let (status, body) = self.ask(&self.routes[route], layouts[index], task).await?;
                if status.is_success() {
                    self.route.store(route, Ordering::Relaxed);
                    known.store(index, Ordering::Relaxed);
                    self.takes_forms.fetch_or(layouts[index] != Layout::Json, Ordering::Relaxed);
                    return Ok(body);
                }
                let refusal = format!("status {status}: {}", self.redactor.quote(&body));
                last_status = status;
                match status {
                    StatusCode::NOT_FOUND | StatusCode::METHOD_NOT_ALLOWED => {
                        refusals.push(refusal);
                        continue 'routes;
                    }
                    StatusCode::BAD_REQUEST
                    | StatusCode::PAYLOAD_TOO_LARGE
                    | StatusCode::UNSUPPORTED_MEDIA_TYPE
                    | StatusCode::UNPROCESSABLE_ENTITY => refusals.push(refusal),
                    // A server that takes only JSON may crash on a form.
                    StatusCode::INTERNAL_SERVER_ERROR
                        if layouts[index] != Layout::Json && !self.takes_forms.load(Ordering::Relaxed) =>
                    {
                        refusals.push(refusal);
                        has_crashed = true;
                    }
                    _ => {
                        let message = format!("{} answers with {refusal}", self.named(&self.routes[route]));
                        return Err(Diagnosis::of_status(status, message).into());
                    }
                }
            }
            // The route exists, but takes none of the forms.
            break;
        }
        if task.kind == PromptKind::Text && refusals.iter().any(|refusal| refusal.contains(PICTURE_FIELD)) {
            return Err(OtherKindOnly(task.kind).into());
        }
        refusals.dedup();
        let status = if has_crashed { StatusCode::INTERNAL_SERVER_ERROR } else { last_status };
        let advice = if status == StatusCode::NOT_FOUND { NO_ROUTE_ADVICE } else { "" };
        let message =
            format!("{} answers with {}{advice}", self.named(&self.routes[0]), refusals.join("; with "));
        Err(Diagnosis::of_status(status, message).into())
    }

    /// Posts a task. One without a seed gets a seed only if the server misses it, since the server may have a better default.
    async fn ask(
        &self,
        url: &Url,
        layout: Layout,
        task: &ProtocolTask,
    ) -> anyhow::Result<(StatusCode, Vec<u8>)> {
        if task.seed.is_none() && !self.wants_seed.load(Ordering::Relaxed) {
            let (status, body) = self.post(url, layout, task).await?;
            if !(status.is_client_error() && String::from_utf8_lossy(&body).contains("seed")) {
                return Ok((status, body));
            }
        }
        let seed = Some(task.seed.unwrap_or_else(random_seed));
        let (status, body) = self.post(url, layout, &ProtocolTask { seed, ..task.clone() }).await?;
        // The error may only have quoted a prompt such as "a sunflower seed".
        self.wants_seed.fetch_or(task.seed.is_none() && status.is_success(), Ordering::Relaxed);
        Ok((status, body))
    }

    async fn post(
        &self,
        url: &Url,
        layout: Layout,
        task: &ProtocolTask,
    ) -> anyhow::Result<(StatusCode, Vec<u8>)> {
        let (content_type, body) = form(layout, task)?;
        // The body is in one piece, so that it can be sent again after a redirect.
        let body = bytes::Bytes::from(body);
        let send = || {
            let request = self.client.post(url.clone()).header(reqwest::header::CONTENT_TYPE, &content_type);
            request.body(body.clone()).send()
        };
        let failed = |error: reqwest::Error| {
            if error.is_timeout() && !error.is_connect() {
                let message = format!(
                    "{} did not finish its response within {} s",
                    self.named(url),
                    self.within.as_secs()
                );
                Diagnosis::new(message).in_category(Category::Timeout).into()
            } else {
                anyhow::Error::from(error.without_url())
                    .context(format!("{} does not respond", self.named(url)))
            }
        };
        let mut answer = send().await.map_err(failed)?;
        let pause = AskedPause::at_most(self.within.min(RETRY_AFTER_MAX));
        if pause.note(&answer) {
            pause.wait().await;
            answer = send().await.map_err(failed)?;
        }
        let body = sn17_outbound::read_within(&mut answer, ANSWER_BYTES_MAX).await.map_err(failed)?;
        let body =
            body.with_context(|| format!("{} returned more than {ANSWER_BYTES_MAX} bytes", self.named(url)))?;
        Ok((answer.status(), body))
    }
}

fn may_be_about_seed(error: &anyhow::Error) -> bool {
    let diagnosis = Diagnosis::of(error);
    diagnosis.failure == Failure::Rejected
        || diagnosis.failure == Failure::Uncertain && diagnosis.to_string().contains("seed")
}

/// Whether a proxy answers in place of the server, or the server is still starting.
fn is_down(status: StatusCode) -> bool {
    matches!(status, StatusCode::BAD_GATEWAY | StatusCode::SERVICE_UNAVAILABLE | StatusCode::GATEWAY_TIMEOUT)
}

/// All indices below `length`, beginning at `first`.
fn from(first: usize, length: usize) -> impl Iterator<Item = usize> {
    (0..length).map(move |step| (first + step) % length)
}

/// The content type and the body of a form with a prompt, and its seed if it has one.
fn form(layout: Layout, task: &ProtocolTask) -> anyhow::Result<(String, Vec<u8>)> {
    let (prompt, seed) = (&task.prompt, task.seed.map(|seed| ("seed", seed.to_string())));
    let picture;
    let (disposition, content): (_, &[u8]) = match layout {
        Layout::Encoded => {
            let body = form_urlencoded::Serializer::new(String::new())
                .append_pair("prompt", prompt)
                .extend_pairs(seed)
                .finish();
            return Ok(("application/x-www-form-urlencoded".to_owned(), body.into_bytes()));
        }
        Layout::Json => {
            let mut body = serde_json::json!({ "prompt": prompt });
            if let Some(seed) = task.seed {
                body["seed"] = seed.into();
            }
            return Ok(("application/json".to_owned(), body.to_string().into_bytes()));
        }
        Layout::Part => ("name=\"prompt\"".to_owned(), prompt.as_bytes()),
        Layout::File => {
            picture = decode_picture(task)?;
            let ending = extension_of(&picture);
            let headers = format!(
                "name=\"{PICTURE_FIELD}\"; filename=\"prompt.{ending}\"\r\nContent-Type: image/{ending}"
            );
            (headers, &picture)
        }
    };
    let boundary = format!("sn17-{:032x}", host::random());
    let part =
        |disposition: &str| format!("--{boundary}\r\nContent-Disposition: form-data; {disposition}\r\n\r\n");
    let seed = seed.map(|(name, seed)| format!("{}{seed}\r\n", part(&format!("name=\"{name}\""))));
    let head = seed.unwrap_or_default() + &part(&disposition);
    let body = [head.as_bytes(), content, format!("\r\n--{boundary}--\r\n").as_bytes()].concat();
    Ok((format!("multipart/form-data; boundary={boundary}"), body))
}

#[cfg(test)]
mod tests;
