//! A generator behind HTTP: a server beside the miner that makes splats of prompts.
//!
//! Two forms of its route are common. Miners of the original network post `prompt` to `/generate/`, whether it is a text
//! or a picture in base64. Today's published base miner has `/generate`, and wants a picture as the file
//! `prompt_image_file`. An endpoint finds out what the server takes, and remembers it.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::Context as _;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use reqwest::{Client, StatusCode, Url};
use sn17_wire::synapse::{PromptKind, ProtocolTask};

use crate::host;
use crate::miner::proxy::{self, Proxy};

/// Timeout for connecting.
const CONNECTED_WITHIN: Duration = Duration::from_secs(5);
/// Timeout for the answer to a check. A server that has accepted the connection but answers later is busy.
const CHECKED_WITHIN: Duration = Duration::from_secs(8);
/// Maximum size of an answer: 2 million splats with all their harmonics have half as much as PLY.
const ANSWER_BYTES_MAX: usize = 1 << 30;
/// Number of characters that an error shows of an answer.
const SHOWN_MAX: usize = 200;
/// The file field of the base miner.
const PICTURE_FIELD: &str = "prompt_image_file";

/// The server makes splats of pictures only, and the prompt is a text.
#[derive(Debug, thiserror::Error)]
#[error("the generator takes pictures only, and this prompt is a text")]
pub(crate) struct PicturesOnly;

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
}

/// A generator's server.
#[derive(Debug)]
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
}

impl Endpoint {
    /// `url` is the server's address, with or without `http://` and `/generate`. A request takes `within` at most.
    pub(crate) fn new(url: &str, within: Duration) -> anyhow::Result<Self> {
        let full = if url.contains("://") { url.to_owned() } else { format!("http://{url}") };
        let parsed = Url::parse(&full).with_context(|| format!("the generator's URL {url} is not valid"))?;
        let host = parsed.host_str().unwrap_or_default().trim_matches(['[', ']']);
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
        Ok(Self { routes, client, proxy, route: AtomicUsize::new(0), layouts })
    }

    /// Fails if the server does not run, without asking it for anything.
    pub(crate) async fn check(&self) -> anyhow::Result<()> {
        let url = &self.routes[0];
        match self.client.get(url.clone()).timeout(CHECKED_WITHIN).send().await {
            Ok(answer) if is_down(answer.status()) => {
                anyhow::bail!("{} is not ready: it answers with status {}", self.named(url), answer.status())
            }
            Err(error) if error.is_connect() || !error.is_timeout() => Err(error).with_context(|| {
                format!("{} cannot be reached; start it, or correct --generator", self.named(url))
            }),
            Ok(_) | Err(_) => Ok(()),
        }
    }

    /// The generator as errors name it.
    fn named(&self, url: &Url) -> String {
        format!("the generator at {url}{}", proxy::note(self.proxy.as_ref()))
    }

    /// Asks for a splat. Returns the answer's body, which is empty if the generator has nothing to offer.
    pub(crate) async fn generate(&self, task: &ProtocolTask) -> anyhow::Result<Vec<u8>> {
        let (known, layouts): (_, &[Layout]) = match task.kind {
            PromptKind::Text => (&self.layouts[0], &[Layout::Encoded, Layout::Part]),
            PromptKind::Image => (&self.layouts[1], &[Layout::Encoded, Layout::File, Layout::Part]),
        };
        let mut refusals: Vec<String> = Vec::new();
        'routes: for route in from(self.route.load(Ordering::Relaxed), self.routes.len()) {
            for index in from(known.load(Ordering::Relaxed), layouts.len()) {
                let (status, body) = self.post(&self.routes[route], layouts[index], task).await?;
                if status.is_success() {
                    self.route.store(route, Ordering::Relaxed);
                    known.store(index, Ordering::Relaxed);
                    return Ok(body);
                }
                let refusal = format!("status {status}: {}", shown(&body));
                match status {
                    StatusCode::NOT_FOUND | StatusCode::METHOD_NOT_ALLOWED => {
                        refusals.push(refusal);
                        continue 'routes;
                    }
                    StatusCode::BAD_REQUEST
                    | StatusCode::PAYLOAD_TOO_LARGE
                    | StatusCode::UNSUPPORTED_MEDIA_TYPE
                    | StatusCode::UNPROCESSABLE_ENTITY => refusals.push(refusal),
                    _ => anyhow::bail!("{} answers with {refusal}", self.named(&self.routes[route])),
                }
            }
            // The route exists, but takes none of the forms.
            break;
        }
        if task.kind == PromptKind::Text && refusals.iter().any(|refusal| refusal.contains(PICTURE_FIELD)) {
            return Err(PicturesOnly.into());
        }
        refusals.dedup();
        anyhow::bail!("{} answers with {}", self.named(&self.routes[0]), refusals.join("; with "))
    }

    async fn post(
        &self,
        url: &Url,
        layout: Layout,
        task: &ProtocolTask,
    ) -> anyhow::Result<(StatusCode, Vec<u8>)> {
        let (content_type, body) = form(layout, task)?;
        // The body is in one piece, so that it can be sent again after a redirect.
        let request =
            self.client.post(url.clone()).header(reqwest::header::CONTENT_TYPE, content_type).body(body);
        let failed = || format!("{} does not answer", self.named(url));
        let mut answer = request.send().await.with_context(failed)?;
        let body = sn17_outbound::read_within(&mut answer, ANSWER_BYTES_MAX).await.with_context(failed)?;
        let body = body
            .with_context(|| format!("the generator at {url} answers with over {ANSWER_BYTES_MAX} bytes"))?;
        Ok((answer.status(), body))
    }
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
        Layout::Part => ("name=\"prompt\"".to_owned(), prompt.as_bytes()),
        Layout::File => {
            picture = BASE64_STANDARD.decode(prompt).context("the picture is not valid base64")?;
            let ending = ending_of(&picture);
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

/// The file name ending of a picture, which is also its media type's. Validators send no other formats.
fn ending_of(picture: &[u8]) -> &'static str {
    match picture {
        [0xff, 0xd8, ..] => "jpeg",
        [b'R', b'I', b'F', b'F', ..] => "webp",
        _ => "png",
    }
}

/// The beginning of an answer, for an error.
pub(crate) fn shown(body: &[u8]) -> String {
    let text = String::from_utf8_lossy(&body[..body.len().min(4 * SHOWN_MAX)]);
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    match text.char_indices().nth(SHOWN_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None if text.is_empty() => "(nothing)".to_owned(),
        None => text,
    }
}

#[cfg(test)]
mod tests;
