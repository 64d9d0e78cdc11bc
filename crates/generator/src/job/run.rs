//! One job, from its first request or from where it was interrupted, to its file.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, anyhow};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use reqwest::{Method, RequestBuilder, StatusCode};
use serde_json::Value;
use sn17_teams::decisions::failure::{BAD_DOWNLOADS_MAX, Failure, LONG_OUTAGE};
use sn17_teams::model::paid_job::{Action, JobState};
use sn17_wire::inputs::View;
use sn17_wire::synapse::{PromptKind, ProtocolTask};
use tokio::time::Instant;

use super::Job;
use super::attempt::Attempt;
use super::downloads::{Downloaded, Downloads};
use super::responses::{
    check_reply, has_job_status, has_url, is_job_error, is_poll, is_running, remove_named, reports_failed_job,
};
use crate::backoff::Backoff;
use crate::failure::{Diagnosis, StillRunning, invalid_task, is_permanent, lost_response, unusable_file};
use crate::order::{option_ignored, seed_ignored};
use crate::placeholders::{Values, names_in, plain};
use crate::preset::{Request, Step};
use crate::prompt::extension_of;
use crate::service::{POLL_TIMEOUT, Reply, Service, form_with};
use crate::{download, kept};

/// Polls that have failed for so long are reported as a failure. The job can still be resumed.
const POLLS_LOST_AFTER: Duration = Duration::from_secs(50);
/// The same for a job that can be parked, since other tasks are waiting.
const POLLS_PARKED_AFTER: Duration = Duration::from_secs(5);
/// How often a request is sent to a service that says that it is busy, as Cog does for a moment after each answer.
const BUSY_TRIES: u32 = 10;

pub(super) struct Run<'a, 'o> {
    service: &'a Service,
    downloads: &'a Downloads,
    attempt: Attempt<'a, 'o>,
    values: Values,
    images: BTreeMap<View, Vec<u8>>,
}

impl<'a, 'o> Run<'a, 'o> {
    pub(super) fn new(attempt: Attempt<'a, 'o>, job: &'a Job, task: &ProtocolTask) -> anyhow::Result<Self> {
        let Job { constants, parameters, downloads, .. } = job;
        let inputs = &attempt.order.inputs;
        let mut values = parameters.values(task, &inputs.options);
        let mut images = BTreeMap::new();
        // A job that has sent its images is resumed without them.
        if task.kind == PromptKind::Image && !task.prompt.is_empty() {
            images = inputs.images(task)?;
            let urls = images.iter().map(|(view, image)| (*view, data_url(image).into())).collect();
            parameters.set_views(&mut values, &urls);
            values.set("image_base64", BASE64_STANDARD.encode(&images[&View::Front]));
        }
        values.0.extend(constants.0.clone().into_iter().chain(attempt.saved().0.clone()));
        Ok(Self { service: attempt.service, downloads, attempt, values, images })
    }

    pub(super) async fn finish(mut self) -> anyhow::Result<Vec<u8>> {
        if let Some(file) = self.attempt.stored_result()? {
            return Ok(file);
        }
        if let Some(downloaded) = self.earlier_download().await {
            return self.file_of(downloaded).inspect(|file| self.attempt.store_result(file));
        }
        if self.attempt.progress.step > 0 {
            tracing::info!("resuming a job of {}", self.service.name);
        }
        let (last, others) = self.attempt.steps.split_last().context("the preset has no steps")?;
        while let Some(step) = others.get(self.attempt.progress.step) {
            let saved = if self.is_needless(step) { Values::default() } else { self.run_step(step).await? };
            self.attempt.advance(saved);
        }
        let file = match self.attempt.progress.file_url.clone() {
            Some(url) => self.fetch(&url).await?,
            None => self.run_last_step(last).await?,
        };
        self.attempt.store_result(&file);
        Ok(file)
    }

    /// Such as the lookup of a version that the user has named.
    fn is_needless(&self, step: &Step) -> bool {
        let is_known = |name| self.values.0.contains_key(name) && !self.attempt.saved().0.contains_key(name);
        step.request.method == Method::GET && !step.save.is_empty() && step.save.keys().all(is_known)
    }

    /// Returns the values that the step saves.
    async fn run_step(&mut self, step: &Step) -> anyhow::Result<Values> {
        if step.view.is_some_and(|view| !self.images.contains_key(&view)) {
            let unset = Values(step.save.keys().map(|name| (name.clone(), Value::Null)).collect());
            self.values.0.extend(unset.0.clone());
            return Ok(unset);
        }
        let reply = self.ask(step).await?;
        let found = match self.values.found_in(&reply.json, &step.save) {
            Ok(found) => found,
            Err(at) => {
                let words = format!("responded without `{at}`: {}", self.service.message(&reply));
                return Err(self.classify(step, &reply, self.service.failure(&words)));
            }
        };
        self.values.0.extend(found.0.clone());
        if step.cancel.is_some() || step.repeat_while.is_some() {
            self.attempt.progress.cancel = step.cancel.as_ref().map(|cancel| filled(cancel, &self.values));
        }
        Ok(found)
    }

    async fn run_last_step(&mut self, step: &Step) -> anyhow::Result<Vec<u8>> {
        let reply = self.ask(step).await?;
        if std::mem::take(&mut self.attempt.progress.result_rejections) > 0 {
            self.attempt.save();
        }
        if step.file.is_empty() {
            return match self.service.stated_error(&reply.json) {
                Some(error) => Err(self.without_file(
                    step,
                    &reply,
                    self.service.failure(&format!("has failed: {error}")),
                )),
                None if step.paid && reply.body.is_empty() => Err(lost_response("the response is empty")),
                None => Ok(reply.body),
            };
        }
        let found = download::find(self.service, &reply.json, &step.file)
            .map_err(|error| self.without_file(step, &reply, error))?;
        if step.paid && !download::is_link(found) {
            return self.fetch(found).await.map_err(|error| self.keep_response(&reply, &error));
        }
        // The job has finished, so nothing is left to cancel. A paid request cannot be repeated to get the URL again.
        let job = &mut self.attempt.progress;
        if job.cancel.take().is_some() || step.paid {
            job.file_url = step.paid.then(|| found.to_owned());
            job.state = JobState::Running;
            self.attempt.save();
        }
        self.fetch(found).await
    }

    fn without_file(&mut self, step: &Step, reply: &Reply, error: anyhow::Error) -> anyhow::Error {
        let error = self.classify(step, reply, error);
        let may_hold_file = Diagnosis::of(&error).failure == Failure::LostResponse && !reply.json.is_null();
        if may_hold_file || self.keeps_listing_other_files(reply) {
            return self.keep_response(reply, &error);
        }
        let is_unexplained = Diagnosis::of(&error).failure == Failure::Uncertain && !has_url(reply);
        if is_unexplained { self.attempt.file_is_missing(error) } else { error }
    }

    /// Whether a finished job has repeatedly returned URLs, but none where the preset expects the file.
    fn keeps_listing_other_files(&mut self, reply: &Reply) -> bool {
        if !has_url(reply) || !self.attempt.can_park() || self.service.stated_error(&reply.json).is_some() {
            return false;
        }
        self.attempt.progress.bad_downloads += 1;
        self.attempt.save();
        self.attempt.progress.bad_downloads >= BAD_DOWNLOADS_MAX
    }

    async fn fetch(&mut self, found: &str) -> anyhow::Result<Vec<u8>> {
        let attempt = &self.attempt;
        let downloaded =
            if attempt.order.downloads_in_background && attempt.can_park() && download::is_link(found) {
                self.downloads.start(&attempt.progress.task, self.service, found).await
            } else {
                let file = download::fetch(self.service, found, attempt.download_retry_secs());
                Downloaded::Ended(attempt.order.unless_gone(file).await)
            };
        self.file_of(downloaded)
    }

    /// The download that an earlier attempt has left running.
    async fn earlier_download(&mut self) -> Option<Downloaded> {
        let Some(failure) = self.attempt.progress.failed_download.take() else {
            return self.downloads.take(&self.attempt.progress.task).await;
        };
        self.attempt.save();
        Some(Downloaded::Ended(Err(failure.into_error())))
    }

    fn file_of(&mut self, downloaded: Downloaded) -> anyhow::Result<Vec<u8>> {
        match downloaded {
            Downloaded::NotYet => {
                Err(StillRunning { is_downloading: true, ..self.attempt.still_running() }.into())
            }
            Downloaded::Ended(ended) => ended.map_err(|error| self.attempt.download_failed(error)),
        }
    }

    /// Keeps a paid response in which no file was found, so that the operator can recover the file.
    fn keep_response(&self, reply: &Reply, error: &anyhow::Error) -> anyhow::Error {
        let journal = self.attempt.journal.context("the job has no journal");
        let stored =
            journal.and_then(|journal| journal.keep_for_operator(&self.attempt.progress, &reply.body));
        unusable_file(format!("{error:#}; {}", kept::location(&stored)))
    }

    /// The answer with which a step succeeds.
    async fn ask(&mut self, step: &Step) -> anyhow::Result<Reply> {
        let mut body = step.json.as_ref().map(|body| self.values.fill(body));
        let (mut backoff, mut tries) = (Backoff::default(), 1);
        loop {
            let reply = if is_poll(step) {
                self.poll(step, body.as_ref()).await?
            } else {
                self.send(step, body.as_ref()).await?
            };
            self.attempt.check_presence(&reply)?;
            let Err(error) = check_reply(self.service, step, &reply) else { return Ok(reply) };
            if reply.is_about_account() {
                return Err(error.context("the account cannot be used"));
            }
            if self.attempt.progress.state == JobState::Starting {
                return Err(self.classify(step, &reply, error));
            }
            // What is gone for a poll is its job, not the route.
            let prompt = self.values.0.get("prompt").and_then(Value::as_str).unwrap_or_default();
            if let Some(retired) = self.service.retirement(&reply, prompt).filter(|_| !is_poll(step)) {
                return Err(retired);
            }
            let is_busy = matches!(reply.status.as_u16(), 409 | 429) || !reply.retry_after.is_zero();
            *self.attempt.order.retry_after.lock() = reply.retry_after;
            let may_wait = !self.attempt.order.is_stepwise && !self.attempt.is_out_of_time();
            if reply.is_transient() && is_busy && tries < BUSY_TRIES && may_wait {
                tries += 1;
                backoff.wait(reply.retry_after).await;
                continue;
            }
            match body.as_mut().and_then(|body| remove_named(body, step, &self.service.message(&reply))) {
                Some(pointer) => self.warn_of_removal(step, pointer),
                None => return Err(self.classify(step, &reply, error)),
            }
        }
    }

    /// Tells the client if the removed field of the body had the seed or one of the task's options.
    fn warn_of_removal(&mut self, step: &Step, pointer: &str) {
        let template = step.json.as_ref().and_then(|body| body.pointer(pointer));
        for name in template.into_iter().flat_map(names_in) {
            if name == "seed" {
                self.attempt.warn(seed_ignored());
            } else if self.attempt.order.inputs.options.contains_key(name) {
                self.attempt.warn(option_ignored(name));
            }
        }
    }

    /// Decides what a response that the step cannot use means for the job. By default, the job continues.
    fn classify(&mut self, step: &Step, reply: &Reply, error: anyhow::Error) -> anyhow::Error {
        let is_starting = self.attempt.progress.state == JobState::Starting;
        // An earlier stage is not bought again because the service refuses the next stage.
        let is_about_job = is_starting || !step.paid;
        let has_failed = is_about_job && reports_failed_job(self.service, step, reply);
        // A successful poll may repeat the prompt, and so any word.
        if reply.refuses_task && (has_failed || !is_poll(step) || !reply.status.is_success()) {
            return invalid_task(error);
        }
        if has_failed || self.keeps_rejecting_result(step, reply) {
            return self.attempt.job_failed(error);
        }
        if is_starting {
            return self.attempt.unexpected_response(reply, error);
        }
        if self.attempt.can_park() && is_job_error(step, reply) && reply.status.is_server_error() {
            let minutes = LONG_OUTAGE.as_secs() / 60;
            return error.context(format!(
                "this may be an outage, so the job counts as failed only after {minutes} minutes"
            ));
        }
        if self.attempt.can_park() && has_job_status(step, reply) && step.expect.unmet(&reply.json).is_some()
        {
            return anyhow!(
                "{error:#}; if this means that the job has failed, add `failed_when` to the preset"
            );
        }
        error
    }

    fn keeps_rejecting_result(&mut self, step: &Step, reply: &Reply) -> bool {
        let is_result_request = is_poll(step) && step.repeat_while.is_none() && self.attempt.can_park();
        let is_rejection = reply.status == StatusCode::UNPROCESSABLE_ENTITY || is_job_error(step, reply);
        is_result_request && is_rejection && self.attempt.has_failed_after(reply)
    }

    fn request(&self, step: &Step, body: Option<&Value>) -> anyhow::Result<RequestBuilder> {
        let request = filled(&step.request, &self.values);
        match (&step.upload, body) {
            (Some(field), _) => {
                let image = self.images.get(&step.view.unwrap_or(View::Front));
                let mut form = form_with(field, image.context("the task lacks the view to upload")?)?;
                for (name, template) in
                    step.form.iter().filter(|(_, template)| !self.values.is_unset(template))
                {
                    form = form.text(name.clone(), plain(&self.values.fill(template)));
                }
                Ok(self.service.request(&request)?.multipart(form))
            }
            (None, Some(body)) => Ok(self.service.request(&request)?.json(body)),
            (None, None) => self.service.request(&request),
        }
    }

    /// Sends a request once.
    async fn send(&mut self, step: &Step, body: Option<&Value>) -> anyhow::Result<Reply> {
        let request = self.request(step, body)?;
        let order = self.attempt.order;
        if self.attempt.next(order.latest())? == Action::Pay {
            return self.attempt.pay(request).await;
        }
        let sent = self.service.send(request.timeout(self.attempt.timeout + POLL_TIMEOUT));
        // Only its answer tells how to cancel the job that it starts.
        if step.cancel.is_some() { sent.await } else { order.unless_gone(sent).await }
    }

    /// Repeats a request that starts nothing while the job runs, and when its answer is lost.
    async fn poll(&mut self, step: &Step, body: Option<&Value>) -> anyhow::Result<Reply> {
        let attempt = &self.attempt;
        let mut backoff = Backoff::default();
        let mut lost_since: Option<Instant> = None;
        let patience = if attempt.can_park() { POLLS_PARKED_AFTER } else { POLLS_LOST_AFTER };
        let is_file = step.file.is_empty() && attempt.progress.step + 1 >= attempt.steps.len();
        let timeout = if is_file { attempt.timeout + POLL_TIMEOUT } else { POLL_TIMEOUT };
        loop {
            let attempt = &self.attempt;
            attempt.next(attempt.order.latest())?;
            let request = self.request(step, body)?.timeout(timeout);
            let sent = attempt.order.unless_gone(self.service.send(request)).await;
            let asked = sent.as_ref().map_or(Duration::ZERO, |reply| reply.retry_after);
            let error = match sent {
                // The journal counts these responses, one for each attempt.
                Ok(reply) if is_job_error(step, &reply) && attempt.can_park() => return Ok(reply),
                Ok(reply) if reply.is_transient() => self.service.check_status(&reply).err(),
                Ok(reply) if reply.status.is_success() && reply.json.is_null() && !is_file => Some(anyhow!(
                    "{} did not return JSON: {}",
                    self.service.name,
                    self.service.message(&reply)
                )),
                Ok(reply) if is_running(step, &reply) => None,
                Ok(reply) => return Ok(reply),
                Err(error) => Some(error),
            };
            if error.is_none() {
                self.attempt.note_presence();
            }
            let attempt = &self.attempt;
            if attempt.order.is_stepwise {
                *attempt.order.retry_after.lock() = asked;
                return Err(error
                    .or_else(|| attempt.check_time().err())
                    .unwrap_or_else(|| attempt.still_running().into()));
            }
            let has_lasted = lost_since.is_some_and(|since| since.elapsed() >= patience);
            match error {
                Some(error) if has_lasted || attempt.is_out_of_time() || is_permanent(&error) => {
                    return Err(error);
                }
                Some(error) if lost_since.is_none() => {
                    tracing::warn!("polling again: {error:#}");
                    lost_since = Some(Instant::now());
                }
                Some(_) => {}
                None => lost_since = None,
            }
            attempt.check_time()?;
            backoff.wait(asked).await;
        }
    }
}

fn data_url(image: &[u8]) -> String {
    format!("data:image/{};base64,{}", extension_of(image), BASE64_STANDARD.encode(image))
}

pub(super) fn filled(request: &Request, values: &Values) -> Request {
    Request { method: request.method.clone(), address: values.fill_address(&request.address) }
}
