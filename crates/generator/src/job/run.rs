//! One job, from its first request or from where it was interrupted, to its file.

use std::time::Duration;

use anyhow::{Context as _, anyhow};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use reqwest::{Method, RequestBuilder};
use serde_json::Value;
use sn17_core::on_demand::paid_job::{self, Action, Demand, JobState, Remaining};
use sn17_wire::synapse::{PromptKind, ProtocolTask};
use tokio::time::Instant;

use super::journal::Journal;
use super::progress::Progress;
use crate::backoff::Backoff;
use crate::download;
use crate::failure::{AccountTrouble, LostAnswer, Permanent, Withdrawn};
use crate::order::Order;
use crate::placeholders::{Values, plain};
use crate::preset::{Request, Step};
use crate::prompt::{extension_of, png_or_jpeg};
use crate::service::{POLL_TIMEOUT, Reply, Service, Unreachable};

/// Polls that have failed for so long are reported as a failure. The job can still be resumed.
const POLLS_LOST_AFTER: Duration = Duration::from_secs(50);
/// How often a request is sent to a service that says that it is busy, as Cog does for a moment after each answer.
const BUSY_TRIES: u32 = 10;

pub(super) struct Run<'a, 'o> {
    service: &'a Service,
    journal: Option<&'a Journal>,
    steps: &'a [Step],
    order: &'a Order<'o>,
    values: Values,
    picture: Vec<u8>,
    progress: Progress,
}

impl<'a, 'o> Run<'a, 'o> {
    /// `progress` is that of a job that is reserved or resumed.
    pub(super) fn new(
        service: &'a Service,
        journal: Option<&'a Journal>,
        steps: &'a [Step],
        constants: &Values,
        task: &ProtocolTask,
        mut progress: Progress,
        order: &'a Order<'o>,
    ) -> anyhow::Result<Self> {
        let (mut values, mut picture) = (Values::of(task), Vec::new());
        if task.kind == PromptKind::Image {
            picture = png_or_jpeg(task).map_err(Permanent::of)?;
            let encoded = BASE64_STANDARD.encode(&picture);
            values.set("image", format!("data:image/{};base64,{encoded}", extension_of(&picture)));
            values.set("image_base64", encoded);
        }
        if progress.state == JobState::Reserved {
            // Until something is started, beginning anew is better than resuming with an upload that has expired.
            progress.step = 0;
            progress.saved = Values::default();
        }
        values.0.extend(constants.0.clone().into_iter().chain(progress.saved.0.clone()));
        Ok(Self { service, journal, steps, order, values, picture, progress })
    }

    pub(super) async fn finish(mut self) -> anyhow::Result<Vec<u8>> {
        if self.next(self.order.latest())? == Action::HandIn
            && let Some(journal) = self.journal
        {
            return journal.result(&self.progress);
        }
        if self.progress.step > 0 {
            tracing::info!("resuming a job of {}", self.service.name);
        }
        let (last, others) = self.steps.split_last().context("the preset has no steps")?;
        while let Some(step) = others.get(self.progress.step) {
            if !self.is_needless(step) {
                let reply = self.ask(step).await?;
                self.note(step, &reply)?;
            }
            self.progress.step += 1;
            if self.has_started_a_job() {
                self.progress.state = JobState::Running;
                self.journal.inspect(|journal| journal.keep(&self.progress));
            }
        }
        let reply = self.ask(last).await?;
        let file = match (&last.file[..], self.service.stated_error(&reply.json)) {
            ([], Some(error)) => return Err(self.service.failure(&format!("has failed: {error}"))),
            ([], None) => reply.body,
            (pointers, _) => download::file_in(self.service, &reply.json, pointers).await?,
        };
        self.journal.inspect(|journal| journal.keep_result(&self.progress, &file));
        Ok(file)
    }

    /// What follows in the job's state. The error is that of a job that cannot go on.
    fn next(&self, demand: Demand) -> anyhow::Result<Action> {
        let remaining = match self.steps.get(self.progress.step..).unwrap_or_default() {
            [first, ..] if first.paid => Remaining::PaidNext,
            steps if paid_calls(steps) > 0 => Remaining::PaidLater,
            _ => Remaining::Free,
        };
        match paid_job::next(self.progress.state, demand, remaining) {
            Action::Cancel => Err(Withdrawn.into()),
            Action::Abandon => Err(LostAnswer::earlier()),
            action @ (Action::Pay | Action::Continue | Action::HandIn | Action::ConfirmOriginal) => {
                Ok(action)
            }
        }
    }

    /// Such as the lookup of a version that the user has named.
    fn is_needless(&self, step: &Step) -> bool {
        let is_known = |name| self.values.0.contains_key(name) && !self.progress.saved.0.contains_key(name);
        step.request.method == Method::GET && !step.save.is_empty() && step.save.keys().all(is_known)
    }

    fn has_started_a_job(&self) -> bool {
        self.steps[..self.progress.step].iter().any(|step| step.paid || step.cancel.is_some())
    }

    fn note(&mut self, step: &Step, reply: &Reply) -> anyhow::Result<()> {
        let missing =
            |at| self.service.failure(&format!("answers without `{at}`: {}", self.service.message(reply)));
        let found = self.values.found_in(&reply.json, &step.save).map_err(missing)?;
        self.values.0.extend(found.0.clone());
        self.progress.saved.0.extend(found.0);
        if step.cancel.is_some() || step.repeat_while.is_some() {
            self.progress.cancel = step.cancel.as_ref().map(|cancel| filled(cancel, &self.values));
        }
        Ok(())
    }

    /// The answer with which a step succeeds.
    async fn ask(&mut self, step: &Step) -> anyhow::Result<Reply> {
        let mut body = step.json.as_ref().map(|body| self.values.fill(body));
        let is_poll = step.repeat_while.is_some() || step.request.method == Method::GET && !step.paid;
        let (mut backoff, mut tries) = (Backoff::default(), 1);
        loop {
            let reply = if is_poll {
                self.poll(step, body.as_ref()).await?
            } else {
                self.send(step, body.as_ref()).await?
            };
            let Err(error) = check_reply(self.service, step, &reply) else { return Ok(reply) };
            if reply.is_about_account() {
                return Err(error.context(AccountTrouble { is_certain: reply.status != 403 }));
            }
            if self.progress.state == JobState::Starting {
                return Err(if reply.status.is_success() { error } else { LostAnswer::after(&error) });
            }
            // What is gone for a poll is its job, not the route.
            let prompt = self.values.0.get("prompt").and_then(Value::as_str).unwrap_or_default();
            if let Some(retired) = self.service.retirement(&reply, prompt).filter(|_| !is_poll) {
                return Err(retired);
            }
            if reply.is_transient()
                && (matches!(reply.status.as_u16(), 409 | 429) || !reply.retry_after.is_zero())
                && tries < BUSY_TRIES
            {
                tries += 1;
                backoff.wait(reply.retry_after).await;
            } else if body
                .as_mut()
                .and_then(|body| remove_named(body, step, &self.service.message(&reply)))
                .is_none()
            {
                return Err(error);
            }
        }
    }

    fn request(&self, step: &Step, body: Option<&Value>) -> anyhow::Result<RequestBuilder> {
        let request = filled(&step.request, &self.values);
        match (&step.upload, body) {
            (Some(field), _) => self.service.upload(&request, field, &self.picture),
            (None, Some(body)) => Ok(self.service.request(&request)?.json(body)),
            (None, None) => self.service.request(&request),
        }
    }

    /// Sends a request once.
    async fn send(&mut self, step: &Step, body: Option<&Value>) -> anyhow::Result<Reply> {
        let request = self.request(step, body)?;
        let action = self.next(self.order.latest())?;
        match self.journal {
            Some(journal) if action == Action::Pay => self.pay(journal, request).await,
            // Only its answer tells how to cancel the job that it starts.
            Some(_) if step.cancel.is_some() => self.service.send(request).await,
            Some(_) | None => self.order.unless_gone(self.service.send(request)).await,
        }
    }

    /// Sends a paid request, which counts unless it has certainly started nothing.
    async fn pay(&mut self, journal: &Journal, request: RequestBuilder) -> anyhow::Result<Reply> {
        self.next(self.order.confirmed().await?)?;
        let before = self.progress.state;
        journal.start(&mut self.progress)?;
        let sent = self.service.send(request).await;
        let is_refused = match &sent {
            Ok(reply) => self.has_started_nothing(reply),
            Err(error) => error.is::<Unreachable>(),
        };
        if !is_refused {
            return sent.map_err(|error| LostAnswer::after(&error));
        }
        self.progress.state = before;
        self.progress.reserved.count += 1;
        self.progress.sent -= 1;
        journal.keep(&self.progress);
        sent
    }

    fn has_started_nothing(&self, reply: &Reply) -> bool {
        match reply.status.as_u16() {
            // A timeout or a conflict may be that of a job that runs.
            408 | 409 => false,
            // A proxy may say so after it has passed the request on. The service itself explains it.
            503 => self.service.stated_error(&reply.json).is_some(),
            _ => reply.status.is_client_error(),
        }
    }

    /// Repeats a request that starts nothing while the job runs, and when its answer is lost.
    async fn poll(&self, step: &Step, body: Option<&Value>) -> anyhow::Result<Reply> {
        let mut backoff = Backoff::default();
        let mut lost_since: Option<Instant> = None;
        let is_file = step.file.is_empty() && self.progress.step + 1 >= self.steps.len();
        loop {
            self.next(self.order.latest())?;
            let request = self.request(step, body)?;
            let request = if is_file { request } else { request.timeout(POLL_TIMEOUT) };
            let sent = self.order.unless_gone(self.service.send(request)).await;
            let asked = sent.as_ref().map_or(Duration::ZERO, |reply| reply.retry_after);
            let error = match sent {
                Ok(reply) if reply.is_transient() => self.service.check_status(&reply).err(),
                Ok(reply) if reply.status.is_success() && reply.json.is_null() && !is_file => Some(anyhow!(
                    "{} answers with no JSON: {}",
                    self.service.name,
                    self.service.message(&reply)
                )),
                Ok(reply)
                    if step.repeat_while.as_ref().is_some_and(|runs| runs.unmet(&reply.json).is_none()) =>
                {
                    None
                }
                Ok(reply) => return Ok(reply),
                Err(error) => Some(error),
            };
            let has_lasted = lost_since.is_some_and(|since| since.elapsed() >= POLLS_LOST_AFTER);
            match error {
                Some(error) if has_lasted || error.is::<Permanent>() || error.is::<Withdrawn>() => {
                    return Err(error);
                }
                Some(error) if lost_since.is_none() => {
                    tracing::warn!("polling again: {error:#}");
                    lost_since = Some(Instant::now());
                }
                Some(_) => {}
                None => lost_since = None,
            }
            backoff.wait(asked).await;
        }
    }
}

pub(super) fn paid_calls(steps: &[Step]) -> u32 {
    steps.iter().map(|step| u32::from(step.paid)).sum()
}

pub(super) fn filled(request: &Request, values: &Values) -> Request {
    Request { method: request.method.clone(), address: values.fill_address(&request.address) }
}

/// Many services answer a failure with status 200.
pub(super) fn check_reply(service: &Service, step: &Step, reply: &Reply) -> anyhow::Result<()> {
    service.check_status(reply)?;
    let Some((pointer, found)) = step.expect.unmet(&reply.json) else { return Ok(()) };
    if found.is_null() {
        return Err(service.failure(&format!("answers without `{pointer}`: {}", service.message(reply))));
    }
    let (member, found) = (pointer.rsplit('/').next().unwrap_or_default(), service.quote(plain(found)));
    let cause =
        service.stated_error(&reply.json).filter(|cause| *cause != found).map(|cause| format!(": {cause}"));
    Err(service.failure(&format!("reports {member} `{found}`{}", cause.unwrap_or_default())))
}

/// Removes the optional member that a refusal names first, in quotes or as a "property".
fn remove_named(body: &mut Value, step: &Step, refusal: &str) -> Option<Value> {
    let refusal = refusal.replace(['"', '`'], "'");
    let named =
        step.optional.iter().filter(|pointer| body.pointer(pointer).is_some()).filter_map(|pointer| {
            let (parent, name) = pointer.rsplit_once('/')?;
            Some((
                refusal.find(&format!("'{name}'")).or_else(|| refusal.find(&format!("property {name} ")))?,
                parent,
                name,
            ))
        });
    let (_, parent, name) = named.min()?;
    body.pointer_mut(parent)?.as_object_mut()?.remove(name)
}
