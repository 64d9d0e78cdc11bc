//! A miner's connection to one validator.

use std::error::Error;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use reqwest::header::{CONTENT_TYPE, HeaderMap, HeaderValue};
use reqwest::{Client, Response};
use sn17_core::spending::Spent;
use sn17_generator::Generator;
use sn17_models::open::Edition;
use sn17_program::asked_pause::AskedPause;
use sn17_program::host::{self, SystemClock};
use sn17_program::proxy::{self, Proxy};
use sn17_wire::dendrite::proof_to_query;
use sn17_wire::members::{JoinLink, JoinRequest};
use sn17_wire::originals::{BYTES_HEADER, TICKET_HEADER};
use sn17_wire::report::{ABSENT_AFTER_HEADER, LATE_HEADER, REPORT_HEADER, Report};
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::{
    self, AnswerError, Axon, DendriteRequest, Feedback, PromptKind, PullTaskReply, Signing, Submission,
};
use sn17_wire::v1::Warning;

use super::outbox::Announcement;
use super::rules::Published;
use sn17_outbound::{self, OutboundError};

/// Longest wait for a verdict, the same as the subnet's own miner's.
const SUBMIT_TIMEOUT_SECS: f64 = 300.0;
/// Maximum size of an answer. The largest one is a task with a picture in base64, and the largest picture of any
/// network known here has 5 MB.
const ANSWER_BYTES_MAX: usize = 32 << 20;
/// Timeout of the request for the validator's time.
const TIME_WITHIN: Duration = Duration::from_secs(15);
/// Timeout of a pull, for a picture over a slow connection.
const PULLED_WITHIN: Duration = Duration::from_secs(60);
/// Timeout of any other request. No validator takes longer to answer.
pub(crate) const ANSWER_WITHIN: Duration = Duration::from_secs(310);
const CONNECT_WITHIN: Duration = Duration::from_secs(10);
/// Longest pause that a busy validator gets.
const ASKED_PAUSE_MAX: Duration = Duration::from_secs(60);
/// The same for a network on demand, whose clients wait as soon as it is resumed.
const ON_DEMAND_PAUSE_MAX: Duration = Duration::from_secs(4);
/// Number of characters that an error shows of an answer that is no validator's.
const SHOWN_MAX: usize = 120;
/// Status codes with which a proxy says that it has not reached the server, or wants a password.
const OF_A_PROXY: [u16; 4] = [407, 502, 503, 504];

#[derive(Debug, thiserror::Error)]
pub enum LinkError {
    /// The validator did not answer.
    #[error("the validator cannot be reached: {}{}", causes(.0), proxy::note(.1.as_ref()))]
    Unreachable(reqwest::Error, Option<Proxy>),
    /// The validator redirects to a URL that is not allowed, such as one in a private network.
    #[error("the validator redirects: {0}")]
    Redirected(OutboundError),
    /// The validator's answer is too large.
    #[error("the validator's answer has more than {ANSWER_BYTES_MAX} bytes")]
    Endless,
    /// A web server or a proxy answered in the validator's place.
    #[error("no validator answers, but status {status} with {words}{}", proxy::note(.proxy.as_ref()))]
    Foreign {
        status: u16,
        /// The first words of the answer.
        words: String,
        /// The proxy on this side, which may have answered itself.
        proxy: Option<Proxy>,
    },
    /// The validator refused the request, or its answer cannot be read.
    #[error(transparent)]
    Answer(#[from] AnswerError),
}

impl LinkError {
    pub(crate) const fn is_too_large(&self) -> bool {
        matches!(
            self,
            Self::Foreign { status: 413, .. } | Self::Answer(AnswerError::Refused { status: 413, .. })
        )
    }

    /// Whether a connection was made and then broke.
    pub(crate) fn is_cut_off(&self) -> bool {
        matches!(self, Self::Unreachable(error, _) if !error.is_connect() && !error.is_timeout())
    }
}

pub(crate) struct Pulled {
    pub(crate) reply: PullTaskReply,
    /// Whether nobody waits for the task any more; `None` if the validator does not tell.
    pub(crate) is_withdrawn: Option<bool>,
    /// Whether it is withdrawn, but an object would still be added to it.
    pub(crate) takes_late_object: bool,
}

/// What a submission says besides its result. Validators that know nothing of it ignore it.
#[derive(Default)]
pub(crate) struct SubmitNotes {
    pub(crate) original: Option<Announcement>,
    /// Why the result is empty.
    pub(crate) error: Option<String>,
    pub(crate) spent: Option<Spent>,
    pub(crate) warnings: Vec<Warning>,
}

/// The answer to a submission.
#[derive(Clone, Debug)]
pub struct MinerFeedback {
    pub feedback: Option<Feedback>,
    /// When the next pull is allowed, in Unix seconds.
    pub cooldown_until: u64,
    pub message: String,
    /// Allows the upload of the generator's own mesh, if the network wants that.
    pub(crate) ticket: Option<String>,
}

impl MinerFeedback {
    /// Whether the validator has not taken the submission.
    pub(crate) fn is_ignored(&self) -> bool {
        self.message.starts_with("Unchanged")
    }
}

/// A miner's connection to one validator. Like a dendrite of bittensor's SDK, it keeps the same uuid and sends
/// increasing nonces.
#[derive(Debug)]
pub struct Link {
    pub(crate) axon: Axon,
    pub(crate) keypair: Arc<Keypair>,
    /// The validator's URL, without a path.
    pub(crate) base: String,
    pub(crate) is_invited: bool,
    /// After so many seconds without a request a network on demand takes the miner for absent; 0 for other networks.
    absent_secs: AtomicU64,
    pub(crate) client: Client,
    uuid: String,
    nonce: AtomicU64,
    /// The proxy that requests to the validator go through.
    proxy: Option<Proxy>,
    /// Whether the validator gets the signature only if the URL has it too.
    is_signed_in_url: AtomicBool,
    asked_pause: AskedPause,
}

/// An answer that may be a validator's: status, headers and body.
type Answer = (u16, HeaderMap, Vec<u8>);

impl Link {
    pub fn new(axon: Axon, keypair: Arc<Keypair>) -> anyhow::Result<Self> {
        Self::at(format!("http://{}:{}", axon.ip, axon.port), None, axon, keypair)
    }

    /// A connection to the network of an invitation, which trusts the certificate that is pinned in it.
    pub(crate) fn invited(link: &JoinLink, keypair: Arc<Keypair>) -> anyhow::Result<Self> {
        sn17_outbound::check_secrecy(&link.url)?;
        let url = reqwest::Url::parse(&link.url)?;
        let (ip, port) =
            (url.host_str().unwrap_or_default().to_owned(), url.port_or_known_default().unwrap_or_default());
        let axon = Axon { ip, port, hotkey: link.validator };
        Ok(Self { is_invited: true, ..Self::at(link.url.clone(), link.certificate, axon, keypair)? })
    }

    fn at(base: String, pin: Option<[u8; 32]>, axon: Axon, keypair: Arc<Keypair>) -> anyhow::Result<Self> {
        let proxy = Proxy::of(&base);
        let client = pin
            .into_iter()
            .try_fold(proxy::client_for(&axon.ip, proxy.as_ref()), sn17_program::trust::pin)?;
        let client = client.timeout(ANSWER_WITHIN).connect_timeout(CONNECT_WITHIN);
        let client = sn17_outbound::client_of(&axon.ip, client)?;
        let uuid = sn17_core::TaskId(host::random()).to_string();
        let is_signed_in_url = AtomicBool::new(false);
        let (nonce, asked_pause) = (AtomicU64::new(0), AskedPause::at_most(ASKED_PAUSE_MAX));
        let absent_secs = AtomicU64::new(0);
        Ok(Self {
            axon,
            keypair,
            base,
            is_invited: false,
            absent_secs,
            client,
            uuid,
            nonce,
            proxy,
            is_signed_in_url,
            asked_pause,
        })
    }

    pub async fn pull(&self) -> Result<PullTaskReply, LinkError> {
        Ok(self.pull_with(&[]).await?.reply)
    }

    /// Pulls, and says which tasks the generator takes. On demand a heartbeat gets no new task.
    pub(crate) async fn pull_for(
        &self,
        generator: &Generator,
        is_heartbeat: bool,
        report: &Report,
    ) -> Result<Pulled, LinkError> {
        let kinds = [(PromptKind::Text, "text,"), (PromptKind::Image, "image,")];
        let kinds = kinds.into_iter().filter(|(kind, _)| generator.wants(*kind)).map(|(_, name)| name);
        let paid = generator.is_hosted().then_some("paid,");
        let mut headers = vec![("x-sn17-abilities", kinds.chain(paid).chain(["heartbeat"]).collect())];
        let report = Report { calls: generator.calls_per_task(), ..report.clone() };
        headers.extend(report.to_header().map(|report| (REPORT_HEADER, report)));
        headers.extend(is_heartbeat.then(|| ("x-sn17-heartbeat", "1".to_owned())));
        self.pull_with(&headers).await
    }

    /// Says that the miner still works on this task.
    pub(crate) async fn heartbeat(&self, generator: &Generator, task_id: &str) -> Result<Pulled, LinkError> {
        self.pull_for(generator, true, &Report { keeps: task_id.parse().ok(), ..Report::default() }).await
    }

    /// The longest pause between two tries of a request, if the network needs a short one. A guest's is mostly on demand.
    pub(crate) fn pause_max(&self) -> Option<Duration> {
        let of_guest = self.is_invited.then_some(ON_DEMAND_PAUSE_MAX);
        self.heartbeat_interval().map(|interval| interval.min(ON_DEMAND_PAUSE_MAX)).or(of_guest)
    }

    /// The time between two heartbeats. None unless the last pull or the rules have shown a network on demand.
    pub(crate) fn heartbeat_interval(&self) -> Option<Duration> {
        Some(Duration::from_secs(self.absent_secs.load(Ordering::Relaxed)) / 6)
            .filter(|interval| !interval.is_zero())
    }

    pub(crate) fn is_on_demand(&self) -> bool {
        self.heartbeat_interval().is_some()
    }

    /// Shows an invitation. The inner error is the network's reason for refusing it.
    pub(crate) async fn join(&self, link: &JoinLink) -> Result<Result<(), String>, LinkError> {
        let request = JoinRequest::new(link, &self.keypair, host::random_secret());
        let response = self
            .client
            .post(format!("{}/join", self.base))
            .timeout(PULLED_WITHIN)
            .json(&request)
            .send()
            .await;
        let (status, _, body) = self.received(&mut response.map_err(|error| self.failure(error))?).await?;
        let answer: serde_json::Value =
            serde_json::from_slice(&body).map_err(|_| self.foreign(status, &body))?;
        Ok(if status == 200 {
            Ok(())
        } else {
            Err(answer["message"].as_str().map_or_else(|| words_of(&body), str::to_owned))
        })
    }

    async fn pull_with(&self, headers: &[(&'static str, String)]) -> Result<Pulled, LinkError> {
        let build = |signing: &Signing<'_>| {
            let mut request = synapse::pull_task(&self.axon, signing);
            request.headers.extend_from_slice(headers);
            request
        };
        let (status, headers, body) = self.ask(build, PULLED_WITHIN).await?;
        let lookup = |name: &str| headers.get(name).map(HeaderValue::as_bytes);
        let is_withdrawn = lookup("x-sn17-task").map(|state| state == b"withdrawn");
        let reply = synapse::parse_pull_task(status, lookup, &body)?.0;
        self.absent_secs.store(absent_secs_in(&headers).unwrap_or(0), Ordering::Relaxed);
        Ok(Pulled { reply, is_withdrawn, takes_late_object: headers.contains_key(LATE_HEADER) })
    }

    /// Submits a result. An empty one means that the miner passes on the task.
    pub async fn submit(
        &self,
        task_id: &str,
        prompt: &str,
        results: &[u8],
    ) -> Result<MinerFeedback, LinkError> {
        self.submit_with(task_id, prompt, results, &SubmitNotes::default()).await
    }

    pub(crate) async fn submit_with(
        &self,
        task_id: &str,
        prompt: &str,
        results: &[u8],
        notes: &SubmitNotes,
    ) -> Result<MinerFeedback, LinkError> {
        let submission = Submission {
            task_id,
            prompt,
            results,
            submit_time: i64::try_from(nanoseconds()).unwrap_or(i64::MAX),
            timeout_secs: SUBMIT_TIMEOUT_SECS,
            randomness: host::random_secret(),
        };
        let build = |signing: &Signing<'_>| {
            let mut request = synapse::submit_results(&self.axon, signing, &submission);
            if let Some(original) = notes.original.as_ref().filter(|_| !results.is_empty()) {
                request.headers.push((BYTES_HEADER, original.bytes.to_string()));
                request.headers.push((TICKET_HEADER, original.ticket.clone()));
            }
            let report = Report {
                error: notes.error.clone(),
                spent: notes.spent,
                warnings: notes.warnings.clone(),
                ..Report::default()
            };
            request.headers.extend(report.to_header().map(|report| (REPORT_HEADER, report)));
            request
        };
        let (status, headers, body) = self.ask(build, ANSWER_WITHIN).await?;
        let lookup = |name: &str| headers.get(name).map(HeaderValue::as_bytes);
        let (feedback, cooldown_until, message) = synapse::parse_submit_results(status, lookup, &body)?;
        let ticket = headers.get(TICKET_HEADER).and_then(|ticket| ticket.to_str().ok()).map(str::to_owned);
        Ok(MinerFeedback { feedback, cooldown_until, message, ticket })
    }

    /// Whole seconds by which the validator's clock is ahead of ours; `None` if it does not send its time.
    pub(crate) async fn clock_skew_secs(&self) -> Result<Option<i64>, LinkError> {
        let url = format!("{}/healthz", self.base);
        let response = self.client.get(url).timeout(TIME_WITHIN).send().await;
        let mut response = response.map_err(|error| self.failure(error))?;
        if OF_A_PROXY.contains(&response.status().as_u16()) {
            let (status, _, body) = self.received(&mut response).await?;
            return Err(self.foreign(status, &body));
        }
        let date = response.headers().get(reqwest::header::DATE).and_then(|date| date.to_str().ok());
        let theirs = date.and_then(|date| httpdate::parse_http_date(date).ok());
        Ok(theirs.map(|theirs| match theirs.duration_since(std::time::SystemTime::now()) {
            Ok(ahead) => i64::try_from(ahead.as_secs()).unwrap_or(i64::MAX),
            Err(behind) => -i64::try_from(behind.duration().as_secs()).unwrap_or(i64::MAX),
        }))
    }

    /// The answer to `GET /v1/rules`; none if the validator has no such route.
    pub(super) async fn rules(&self) -> Result<Option<Published>, LinkError> {
        let url = format!("{}/v1/rules", self.base);
        let response = self.client.get(url).timeout(TIME_WITHIN).send().await;
        let mut response = response.map_err(|error| self.failure(error))?;
        // Release 0.5 says it only with a pull.
        if let Some(secs) = absent_secs_in(response.headers()) {
            self.absent_secs.store(secs, Ordering::Relaxed);
        }
        let version = response.headers().get("x-sn17-models-version");
        let edition = version.and_then(|version| Edition::named(version.to_str().ok()?));
        let (status, _, body) = self.received(&mut response).await?;
        let rules = serde_json::from_slice(&body).ok().filter(|_| status == 200);
        Ok(rules.map(|rules| Published { rules, edition }))
    }

    /// Whether a proxy in front of the validator drops the headers with the signature. Known after the first request.
    pub(crate) fn is_signed_in_url(&self) -> bool {
        self.is_signed_in_url.load(Ordering::Relaxed)
    }

    fn signed(&self, build: impl FnOnce(&Signing<'_>) -> DendriteRequest) -> DendriteRequest {
        let nonce = self.next_nonce();
        let randomness = host::random_secret();
        build(&Signing { keypair: &self.keypair, ip: "0.0.0.0", nonce, uuid: &self.uuid, randomness })
    }

    /// The current time in nanoseconds, or the last nonce plus one if that is greater.
    fn next_nonce(&self) -> u64 {
        let now = nanoseconds();
        let last = self.nonce.fetch_max(now, Ordering::Relaxed);
        if last < now { now } else { self.nonce.fetch_add(1, Ordering::Relaxed) + 1 }
    }

    /// Sends a signed request. Proxies such as nginx drop the headers with the signature, since these have underscores in
    /// their names. So if the validator does not accept it, the URL gets them too, as from `sn17 redirector`.
    async fn ask(
        &self,
        build: impl Fn(&Signing<'_>) -> DendriteRequest,
        within: Duration,
    ) -> Result<Answer, LinkError> {
        self.asked_pause.wait_at_most(self.pause_max().unwrap_or(ASKED_PAUSE_MAX)).await;
        let is_in_url = self.is_signed_in_url();
        let answer = self.send(self.signed(&build), is_in_url, within).await?;
        if is_in_url || answer.0 != 401 {
            return Ok(answer);
        }
        let second = self.send(self.signed(&build), true, within).await?;
        if second.0 == 401 {
            return Ok(answer);
        }
        self.is_signed_in_url.store(true, Ordering::Relaxed);
        Ok(second)
    }

    async fn send(
        &self,
        request: DendriteRequest,
        is_signed_in_url: bool,
        within: Duration,
    ) -> Result<Answer, LinkError> {
        let mut url = format!("{}{}", self.base, request.path);
        let header = |name: &str| request.headers.iter().find(|(known, _)| *known == name);
        if is_signed_in_url && let Some(proof) = proof_to_query(|name| Some(header(name)?.1.as_bytes())) {
            url = format!("{url}?{proof}");
        }
        let mut builder = self.client.post(url).timeout(within).body(request.body);
        for (name, value) in request.headers {
            builder = builder.header(name, value);
        }
        let mut response = builder.send().await.map_err(|error| self.failure(error))?;
        let (status, headers, body) = self.received(&mut response).await?;
        let media_type = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
        if !media_type.contains("json") {
            return Err(self.foreign(status, &body));
        }
        Ok((status, headers, body))
    }

    async fn received(&self, response: &mut Response) -> Result<Answer, LinkError> {
        self.asked_pause.note(response);
        let (status, headers) = (response.status().as_u16(), response.headers().clone());
        let body = sn17_outbound::read_within(response, ANSWER_BYTES_MAX).await;
        let body = body.map_err(|error| self.failure(error))?;
        Ok((status, headers, body.ok_or(LinkError::Endless)?))
    }

    fn failure(&self, mut error: reqwest::Error) -> LinkError {
        // The signature in it is for the validator alone.
        if let Some(url) = error.url_mut() {
            url.set_query(None);
        }
        match sn17_outbound::refused(&error) {
            Some(refused) => LinkError::Redirected(refused.clone()),
            None => LinkError::Unreachable(error, self.proxy.clone()),
        }
    }

    fn foreign(&self, status: u16, body: &[u8]) -> LinkError {
        LinkError::Foreign { status, words: words_of(body), proxy: self.proxy.clone() }
    }
}

fn absent_secs_in(headers: &HeaderMap) -> Option<u64> {
    headers.get(ABSENT_AFTER_HEADER)?.to_str().ok()?.parse().ok()
}

/// The first words of an answer that is no validator's, without the tags of a web page.
pub(super) fn words_of(body: &[u8]) -> String {
    let text = String::from_utf8_lossy(&body[..body.len().min(8 * SHOWN_MAX)]);
    let mut outside_tags = String::new();
    for part in text.split_inclusive('>') {
        outside_tags.push_str(part.split('<').next().unwrap_or_default());
        outside_tags.push(' ');
    }
    let words = outside_tags.split_whitespace().collect::<Vec<_>>().join(" ");
    match words.char_indices().nth(SHOWN_MAX) {
        Some((end, _)) => format!("\"{}…\"", &words[..end]),
        None if words.is_empty() => "no words".to_owned(),
        None => format!("\"{words}\""),
    }
}

/// An error with all its causes. The outermost one says only that a request failed.
fn causes(error: &reqwest::Error) -> String {
    let causes = std::iter::successors(Some(error as &dyn Error), |cause| Error::source(*cause));
    causes.map(ToString::to_string).collect::<Vec<_>>().join(": ")
}

fn nanoseconds() -> u64 {
    let since_epoch = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since_epoch.as_nanos()).unwrap_or(u64::MAX)
}

pub fn now_secs() -> u64 {
    SystemClock::default().now().secs()
}

#[cfg(test)]
mod tests {
    use super::*;
    use sn17_test_support::mock_server::{Asked, Mock, answer, nowhere};

    const JSON: &str = "content-type: application/json\r\n";

    async fn link(answer: impl Fn(&Asked) -> Vec<u8> + Send + Sync + 'static) -> (Mock, Link) {
        let server = Mock::start(answer).await;
        let keypair = Keypair::from_mini_secret(&[1; 32]);
        let axon = Axon { ip: "127.0.0.1".to_owned(), port: server.address.port(), hotkey: keypair.hotkey() };
        (server, Link::new(axon, Arc::new(keypair)).unwrap())
    }

    #[tokio::test]
    async fn a_busy_validator_is_left_alone_until_the_date_that_it_names() {
        let (_server, link) = link(sn17_test_support::mock_server::busy_for_a_moment(answer(
            200,
            &format!("{JSON}bt_header_axon_status_code: 200\r\n"),
            b"{}",
        )))
        .await;
        link.pull().await.unwrap_err();
        link.pull().await.unwrap();
    }

    /// As behind nginx, which drops the headers with the signature.
    #[tokio::test]
    async fn a_signature_that_does_not_arrive_goes_into_the_url() {
        let (server, link) = link(|asked| {
            if !asked.line.contains("?bt_header_dendrite_hotkey=5") {
                return answer(401, JSON, br#"{"message": "no signature"}"#);
            }
            answer(200, &format!("{JSON}bt_header_axon_status_code: 200\r\n"), b"{}")
        })
        .await;
        link.pull().await.unwrap();
        assert_eq!(server.asked().len(), 2);
        link.pull().await.unwrap();
        assert_eq!(server.asked().len(), 1, "it is remembered");
    }

    #[tokio::test]
    async fn a_signature_that_is_refused_in_any_case_stays_out_of_the_url() {
        let (server, link) = link(|_| answer(401, JSON, br#"{"message": "wrong signature"}"#)).await;
        for _ in 0..2 {
            assert!(link.pull().await.unwrap_err().to_string().contains("401: wrong signature"));
            assert_eq!(server.asked()[0].line, "POST /PullTask");
        }
    }

    #[tokio::test]
    async fn an_answer_that_is_no_validators_is_shown_by_its_words() {
        let page =
            b"<html>\r\n<head><title>413 Too Large</title></head>\r\n<body>\r\n<hr>nginx</body></html>";
        let (_server, link) = link(|_| answer(413, "content-type: text/html\r\n", page)).await;
        let words = link.pull().await.unwrap_err().to_string();
        assert_eq!(words, "no validator answers, but status 413 with \"413 Too Large nginx\"");
        for (body, words) in [("", "no words"), ("upstream <b", "\"upstream\""), ("a < b", "\"a\"")] {
            assert_eq!(words_of(body.as_bytes()), words);
        }
        assert_eq!(words_of("ü".repeat(SHOWN_MAX).as_bytes()), format!("\"{}\"", "ü".repeat(SHOWN_MAX)));
        let longer = format!("\"{}…\"", "ü".repeat(SHOWN_MAX));
        assert_eq!(words_of("ü".repeat(SHOWN_MAX + 1).as_bytes()), longer);
    }

    #[tokio::test]
    async fn an_error_never_shows_the_signature() {
        let keypair = Keypair::from_mini_secret(&[1; 32]);
        let address = nowhere().await;
        let axon = Axon { ip: "127.0.0.1".to_owned(), port: address.port(), hotkey: keypair.hotkey() };
        let link = Link::new(axon, Arc::new(keypair)).unwrap();
        link.is_signed_in_url.store(true, Ordering::Relaxed);
        let words = link.pull().await.unwrap_err().to_string();
        assert!(words.contains("/PullTask") && !words.contains("signature"), "{words}");
    }
}
