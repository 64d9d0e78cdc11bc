//! A client for chat completions.
//!
//! It is built on reqwest rather than on the commonly used async-openai (version 0.43 was evaluated). That crate reads
//! a reply's body without a size limit, has no limits on rate and cost, and ignores a `Retry-After` that is a date.
//! Using only its types does not work either: they require fields that compatible servers leave out (`created`,
//! `object`, a fixed set of finish reasons), so every such reply would be an error.

mod fault;

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;
use reqwest::StatusCode;
use serde_json::Value;
use sn17_app::Host;
use sn17_core::UnixMs;
use tokio::time::{Instant, sleep, timeout};
use tracing::{Instrument as _, field};

use crate::client::{with_sources, without_mark};
use crate::completion::{Completion, Reply, events};
use crate::context::Context;
use crate::daily_budget::{DailyBudget, Reserved, renewal_secs};
use crate::endpoint::{Endpoint, EndpointError};
use crate::gate::Gate;
use crate::parameters::Parameter;
use crate::reasoning::{Allowance, GROWTH_PAUSE_SECS};
use crate::request::Request;
use crate::transport::{OpenAiServer, Transport};
use crate::{api_key, backoff, client, parameters, server_message, usage};
use fault::{ErrorDetail, Fault, STILL_REASONING, error_in};

pub use fault::ChatError;

/// The reason of [`ChatError::Throttled`] if the daily budget, and not the server, has prevented a call.
pub const BUDGET_USED_UP: &str = "the tokens of the day are used up";
/// Maximum size of a reply's body in bytes. An answer of 1,024 tokens is below 10 KiB, a long chain of thought below
/// 200 KiB.
const REPLY_BYTES_MAX: usize = 1 << 20;
/// Maximum length of an error code that is repeated in our own errors, in bytes.
const CODE_BYTES_MAX: usize = 64;
/// Seconds to wait if the ledger cannot say whether tokens are left.
const UNCOUNTED_SECS: u64 = 30;
/// The statuses with which a gateway gives up waiting for a model. 524 is Cloudflare's.
const GATEWAY_TIMEOUTS: [u16; 2] = [504, 524];

/// A client for one endpoint. Everyone who uses the same `Chat` shares its limits.
///
/// It uses the environment's proxy (`HTTPS_PROXY` and the like), which may be the only way out, but never for this
/// machine. It does not follow redirects, so the key and the pictures are sent to the configured URL only.
#[derive(Debug)]
pub struct Chat {
    endpoint: Endpoint,
    transport: Arc<dyn Transport>,
    gate: Gate,
    budget: Option<DailyBudget>,
    tokens_total: AtomicU64,
    /// Parameters that the endpoint does not accept; the list grows with each refusal.
    omitted: Mutex<Vec<Parameter>>,
    /// The largest reasoning allowance that an answer has needed. Errors never change it.
    reasoning_tokens: AtomicU32,
    growth_paused_until: Mutex<UnixMs>,
    context: Mutex<Context>,
    /// What all calls have cost, if the endpoint says so.
    cost: Mutex<Option<f64>>,
    host: Host,
}

/// The data that all tries of a call share.
struct Call<'a> {
    request: &'a Request,
    allowance: Allowance,
    body: Bytes,
    /// Optional parameters that are not sent, since the server does not accept them.
    omitted: Vec<Parameter>,
    /// Maximum number of tokens that the call can cost.
    tokens_max: u64,
}

impl Chat {
    /// Creates a client with the limits of `endpoint`. `host` provides the time, for the budget and for dates in
    /// replies, and the randomness for waits.
    ///
    /// If the process has no default crypto provider for TLS yet, ring is installed.
    ///
    /// # Errors
    /// [`EndpointError`], which names the invalid setting.
    pub fn new(endpoint: Endpoint, host: Host) -> Result<Self, EndpointError> {
        endpoint.check_figures()?;
        let url = endpoint.completions_url()?;
        let client = client::of(&url, endpoint.api_key.as_ref())?;
        let gate = Gate::new(endpoint.max_in_flight, endpoint.calls_per_minute);
        let known = parameters::known(url.host_str().unwrap_or_default());
        let omitted = Mutex::new([known, &endpoint.omitted].concat());
        let context = Mutex::default();
        Ok(Self {
            endpoint,
            transport: Arc::new(OpenAiServer { client, url }),
            gate,
            budget: None,
            tokens_total: AtomicU64::new(0),
            omitted,
            reasoning_tokens: AtomicU32::new(0),
            growth_paused_until: Mutex::default(),
            context,
            cost: Mutex::default(),
            host,
        })
    }

    /// Counts every request in a budget, which other clients and processes may share.
    #[must_use]
    pub fn sharing(self, budget: DailyBudget) -> Self {
        Self { budget: Some(budget), ..self }
    }

    /// Sends the requests through a provider's adapter instead of to the endpoint's URL.
    #[must_use]
    pub fn via(self, transport: Arc<dyn Transport>) -> Self {
        Self { transport, ..self }
    }

    pub const fn endpoint(&self) -> &Endpoint {
        &self.endpoint
    }

    /// Tokens that finished tries have cost since the process started; never decreases. Calls whose future was dropped
    /// are not counted.
    pub fn tokens_total(&self) -> u64 {
        self.tokens_total.load(Ordering::Relaxed)
    }

    /// What all calls have cost in the endpoint's currency; none if it does not say.
    pub fn cost(&self) -> Option<f64> {
        *self.cost.lock()
    }

    /// Requests one completion, within the limits of the endpoint.
    ///
    /// Tries again if the connection fails, and after the statuses 408, 429 and 5xx. A response that was cut off during
    /// reasoning is requested again with more tokens. Any other complete reply is final. So is a
    /// timeout: a slow server still works on the question, and would be slower with a second one.
    /// Dropping the future ends the call; the tokens reserved for it then count as spent.
    pub async fn complete(&self, request: &Request) -> Result<Completion, ChatError> {
        let span = tracing::info_span!(
            "llm.chat",
            llm.model = request.model(&self.endpoint),
            llm.tries = field::Empty,
            llm.tokens = field::Empty,
            duration_ms = field::Empty,
        );
        let begun = Instant::now();
        let outcome = self.try_often(request).instrument(span.clone()).await;
        let duration_ms = u64::try_from(begun.elapsed().as_millis()).unwrap_or(u64::MAX);
        span.record("duration_ms", duration_ms);
        let _entered = span.enter();
        match &outcome {
            Ok(completion) => {
                span.record("llm.tokens", completion.tokens);
                tracing::debug!(llm.tokens = completion.tokens, duration_ms, "a model responded");
            }
            Err(error) => tracing::debug!(%error, duration_ms, "a model did not respond"),
        }
        outcome
    }

    async fn try_often(&self, request: &Request) -> Result<Completion, ChatError> {
        let mut call = self.call(request, Allowance::new(self.reasoning_tokens.load(Ordering::Relaxed)));
        let mut tried = 0;
        loop {
            tried += 1;
            tracing::Span::current().record("llm.tries", tried);
            let fault = match self.try_once(&call).await? {
                Ok(completion) => return Ok(completion),
                Err(fault) => fault,
            };
            if let Some(resized) = self.resized(&call, &fault) {
                tried -= 1;
                call = resized;
                continue;
            }
            if call.allowance.has_grown() && fault.is_limit_refused() {
                self.pause_growth();
                // Not a lasting refusal: the model may need less reasoning for the next question.
                return Err(ChatError::Invalid(format!(
                    "{STILL_REASONING}. With more tokens, {}",
                    fault.into_error()
                )));
            }
            if self.leave_out(fault.refused(), &call) {
                // The request was refused before a model saw the question, so this does not count as a try.
                tried -= 1;
                call = self.call(request, call.allowance);
                continue;
            }
            if let Fault::Status { status: StatusCode::TOO_MANY_REQUESTS, retry_after: Some(pause), .. } =
                fault
            {
                self.gate.pause(pause);
            }
            let may_retry = fault.is_passing() && tried < self.endpoint.tries;
            let wait = backoff::wait(tried, fault.retry_after(), (self.host.random)());
            let Some(wait) = wait.filter(|_| may_retry) else {
                return Err(fault.into_error());
            };
            let wait_ms = u64::try_from(wait.as_millis()).unwrap_or(u64::MAX);
            tracing::debug!(error = %fault.into_error(), tried, wait_ms, "trying again");
            sleep(wait).await;
        }
    }

    fn call<'a>(&self, request: &'a Request, allowance: Allowance) -> Call<'a> {
        let sent = request.with_reasoning(allowance.tokens, &self.endpoint);
        let omitted = self.omitted.lock().clone();
        Call {
            body: Bytes::from(sent.to_json(&self.endpoint, &omitted)),
            omitted,
            request,
            allowance,
            tokens_max: sent.tokens_max(&self.endpoint),
        }
    }

    /// The call with another reasoning allowance, if that can avoid the fault.
    fn resized<'a>(&self, call: &Call<'a>, fault: &Fault) -> Option<Call<'a>> {
        let allowance = if matches!(fault, Fault::StillReasoning { .. }) {
            self.grow(call.allowance)?
        } else if fault.is_limit_refused() {
            // A long question can leave less of the context than earlier questions did.
            call.allowance.smaller()?
        } else {
            return None;
        };
        let resized = self.call(call.request, allowance);
        // The body stays the same if the operator has fixed or omitted the limit.
        (resized.body != call.body).then_some(resized)
    }

    /// The next allowance after a cut. Growth pauses after a cut at the largest one, so that a model that never finishes
    /// reasoning is not paid for every step on every call. The first step stays available, or one hard question would fail
    /// all the ordinary questions after it.
    fn grow(&self, allowance: Allowance) -> Option<Allowance> {
        if allowance.is_largest() {
            self.pause_growth();
        }
        let is_paused = (self.host.now)() < *self.growth_paused_until.lock();
        if is_paused && allowance.tokens > 0 { None } else { allowance.larger() }
    }

    fn pause_growth(&self) {
        *self.growth_paused_until.lock() = (self.host.now)().plus_secs(GROWTH_PAUSE_SECS);
    }

    fn remember(&self, allowance: Allowance) {
        let tokens = allowance.tokens;
        if self.reasoning_tokens.fetch_max(tokens, Ordering::Relaxed) < tokens {
            tracing::info!(
                tokens,
                llm.model = self.endpoint.model,
                "the model gets extra tokens for reasoning"
            );
        }
    }

    /// Remembers the parameters that the endpoint has refused. Returns whether leaving them out changes this call.
    fn leave_out(&self, refused: &[Parameter], call: &Call<'_>) -> bool {
        let mut omitted = self.omitted.lock();
        for parameter in refused.iter().filter(|parameter| !call.omitted.contains(parameter)) {
            if !omitted.contains(parameter) {
                tracing::warn!(
                    parameter = parameter.name(),
                    llm.model = self.endpoint.model,
                    "the endpoint does not support this parameter, so it is omitted"
                );
                omitted.push(*parameter);
            }
        }
        refused.iter().any(|parameter| !call.omitted.contains(parameter))
    }

    /// Makes one try, when the rate limit and the budget allow it.
    async fn try_once(&self, call: &Call<'_>) -> Result<Result<Completion, Fault>, ChatError> {
        let tokens_max = call.tokens_max;
        let _turn = self.gate.enter().await.map_err(ChatError::from)?;
        let reserved = self.reserve(tokens_max).await?;
        let within = self.endpoint.timeout;
        let outcome = timeout(within, self.exchange(call)).await.unwrap_or(Err(Fault::Late(within)));
        let tokens = match &outcome {
            Ok(completion) => completion.tokens,
            Err(Fault::Unusable { tokens, .. } | Fault::StillReasoning { tokens }) => *tokens,
            // The model may still be working, or may have answered without the reply arriving, so the tokens count as
            // spent.
            Err(Fault::Lost(_) | Fault::Late(_) | Fault::Status { may_be_charged: true, .. }) => tokens_max,
            Err(Fault::Unreachable(_) | Fault::Status { .. }) => 0,
        };
        self.tokens_total.fetch_add(tokens, Ordering::Relaxed);
        if let Some((budget, reserved)) = self.budget.as_ref().zip(reserved)
            && let Err(error) = budget.settle((self.host.now)(), reserved, tokens).await
        {
            tracing::warn!(%error, "cannot correct the daily budget, so a request counts at its token limit");
        }
        Ok(outcome)
    }

    /// Returns `None` if there is no budget.
    async fn reserve(&self, tokens: u64) -> Result<Option<Reserved>, ChatError> {
        let Some(budget) = &self.budget else { return Ok(None) };
        let now = (self.host.now)();
        let (retry_after_secs, reason) = match budget.reserve(now, tokens).await {
            Ok(Some(reserved)) => return Ok(Some(reserved)),
            Ok(None) => (renewal_secs(now), BUDGET_USED_UP.to_owned()),
            Err(error) => (UNCOUNTED_SECS, format!("the tokens of the day cannot be counted: {error}")),
        };
        Err(ChatError::Throttled { retry_after_secs, reason })
    }

    /// Sends the request and reads the reply.
    async fn exchange(&self, call: &Call<'_>) -> Result<Completion, Fault> {
        let sent = self.transport.send(call.body.clone()).await;
        let mut response = sent.map_err(|error| {
            let fault = if error.is_connect() { Fault::Unreachable } else { Fault::Lost };
            fault(with_sources(&error.without_url()))
        })?;
        let status = response.status();
        let retry_after = backoff::retry_after(response.headers(), (self.host.now)());
        let mut reply = Vec::new();
        loop {
            let chunk = match response.chunk().await {
                Ok(Some(chunk)) => chunk,
                Ok(None) => break,
                // The status is enough; the rest of an error's body is not worth waiting for.
                Err(_) if !status.is_success() => break,
                Err(error) => return Err(Fault::Lost(with_sources(&error.without_url()))),
            };
            if reply.len() + chunk.len() > REPLY_BYTES_MAX {
                if !status.is_success() {
                    break;
                }
                let reason = format!("the reply is larger than {REPLY_BYTES_MAX} bytes");
                return Err(Fault::Unusable { tokens: call.tokens_max, reason });
            }
            reply.extend_from_slice(&chunk);
        }
        if let Some(joined) = events::joined(without_mark(&reply)) {
            reply = joined.to_string().into_bytes();
        }
        let error = error_in(&reply);
        // A gateway such as OpenRouter sends status 200 before it knows whether its model answers, so the body may hold
        // an error.
        let status = error.as_ref().filter(|_| status == StatusCode::OK).map_or(status, ErrorDetail::status);
        if status != StatusCode::OK {
            let is_refusal = matches!(
                status,
                StatusCode::BAD_REQUEST | StatusCode::FORBIDDEN | StatusCode::UNPROCESSABLE_ENTITY
            );
            let refused = if is_refusal { parameters::refused(&reply) } else { Vec::new() };
            let code = error.and_then(|error| self.code_of(error));
            let message =
                server_message::redacted(&reply, self.endpoint.api_key.as_ref(), &call.request.texts());
            let may_be_charged = GATEWAY_TIMEOUTS.contains(&status.as_u16())
                || (response.status() == StatusCode::OK && status.is_server_error());
            return Err(Fault::Status { status, code, message, retry_after, refused, may_be_charged });
        }
        let reply =
            Reply::from_json(&reply).map_err(|reason| Fault::Unusable { tokens: call.tokens_max, reason })?;
        if let Some(tokens) = reply.question_tokens()
            && self.context.lock().is_found_full(call.request.text_bytes(), tokens)
        {
            tracing::warn!(
                tokens,
                llm.model = self.endpoint.model,
                "the server truncates requests; increase its context size"
            );
        }
        if let Some(cost) = reply.cost() {
            *self.cost.lock().get_or_insert_default() += cost;
        }
        let estimate =
            usage::estimate(call.request.text_bytes() + reply.text_bytes(), call.request.image_count());
        let tokens = usage::counted(reply.tokens(), estimate, call.tokens_max);
        let alternatives = reply.alternatives();
        if reply.is_cut_by_reasoning(call.request, call.allowance.tokens > 0) {
            return Err(Fault::StillReasoning { tokens });
        }
        let plain_limit = call.request.max_tokens.unwrap_or(self.endpoint.max_tokens);
        // In doubt, an allowance saves a repeated request. But it also turns off the probabilities that some requests need.
        let needs_allowance = reply
            .needs_allowance(plain_limit, call.request.may_be_cut)
            .unwrap_or(call.request.alternatives.is_none());
        let (text, is_cut) =
            reply.into_text(call.request.may_be_cut).map_err(|reason| Fault::Unusable { tokens, reason })?;
        if self.endpoint.api_key.as_ref().is_some_and(|key| api_key::is_in_answer(key, &text)) {
            return Err(Fault::Unusable { tokens, reason: "the response repeats the API key".to_owned() });
        }
        if needs_allowance {
            self.remember(call.allowance);
        }
        Ok(Completion { text, tokens, is_cut, alternatives })
    }

    /// The code of an error, if it is one word and not the key.
    fn code_of(&self, error: ErrorDetail) -> Option<String> {
        let is_word = |code: &String| {
            !code.is_empty()
                && code.len() <= CODE_BYTES_MAX
                && code.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b'.'))
        };
        let holds_key =
            |code: &String| self.endpoint.api_key.as_ref().is_some_and(|key| api_key::is_in_error(key, code));
        let code = error.code.as_ref().and_then(Value::as_str).map(str::to_owned);
        code.or(error.r#type).filter(|code| is_word(code) && !holds_key(code))
    }
}
