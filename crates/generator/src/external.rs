//! A generator outside this program, with what comes before and after it: the picture server, and the turn upright.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow};
use sn17_core::on_demand::attendance::Pause;
use sn17_splat_file::{BadMesh, UpAxes};
use sn17_wire::synapse::{PromptKind, ProtocolTask};

use crate::adapter::Adapter;
use crate::answer::{Answer, Made, shown};
use crate::args::GeneratorArgs;
use crate::catalogue::{self, Spec};
use crate::command::Command;
use crate::endpoint::Endpoint;
use crate::failure::{OtherKindOnly, Permanent};
use crate::job::Job;
use crate::key::Environment;
use crate::order::Order;
use crate::pictures;
use crate::service::Service;

/// Longest time for one task, with all attempts at it, unless a preset or the user says otherwise.
pub const GENERATED_WITHIN: Duration = Duration::from_secs(280);

/// Whether a check fails for the day's limit of paid calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Limits {
    Heeded,
    Ignored,
}

#[derive(Debug)]
pub struct External {
    adapter: Adapter,
    /// Only if the generator may need it.
    picture_server: Option<Job>,
    may_refuse_texts: bool,
    pub(crate) up: UpAxes,
    pub(crate) timeout: Duration,
    /// Where its miner keeps what must outlast a restart.
    pub(crate) state_folder: Option<PathBuf>,
    /// Added to a failed check, if the name may have been meant as a preset's.
    advice: Option<String>,
    /// What the doctor tells its user.
    pub(crate) remarks: Vec<String>,
}

impl External {
    pub(crate) fn new(
        name: &str,
        args: &GeneratorArgs,
        environment: Environment<'_>,
    ) -> anyhow::Result<Self> {
        let spec = Spec::parse(name);
        let preset = spec.as_ref().map(Spec::preset).transpose()?.unwrap_or_default();
        let timeout = args.timeout.or(preset.timeout_secs).map_or(GENERATED_WITHIN, Duration::from_secs);
        let up = args.axes_or(preset.up);
        let (may_refuse_texts, mut advice) = (preset.may_refuse_texts, None);
        let mut remarks = Vec::from_iter(preset.advice.clone());
        let adapter = match spec {
            Some(spec) => Adapter::of_preset(spec.name, preset, args, environment)?,
            None if Command::is_meant(name) => Adapter::Command(Command::new(name, timeout)?),
            None => {
                advice = catalogue::advice(name);
                let unknown =
                    |error| anyhow!("{error:#}; `sn17 miner presets` lists the generators that have a name");
                Adapter::Endpoint(Endpoint::new(name, timeout).map_err(unknown)?)
            }
        };
        remarks.extend(adapter.advice());
        let may_need_pictures = may_refuse_texts || adapter.takes(PromptKind::Text) != Some(true);
        let url = args.picture_server.as_ref().filter(|_| may_need_pictures);
        let picture_server = url.map(|url| pictures::server(url, args, environment)).transpose()?;
        Ok(Self {
            adapter,
            picture_server,
            may_refuse_texts,
            up,
            timeout,
            state_folder: args.journals(environment),
            advice,
            remarks,
        })
    }

    pub(crate) fn jobs(&self) -> impl Iterator<Item = &Job> {
        self.adapter.job().into_iter().chain(&self.picture_server)
    }

    pub(crate) fn has_job(&self, prefix: &str) -> bool {
        self.adapter.job().is_some_and(|job| job.open_task(prefix).is_some())
    }

    /// Whether it is not known to refuse prompts of this kind.
    pub(crate) fn may_take(&self, kind: PromptKind) -> bool {
        self.adapter.takes(kind) != Some(false) || kind == PromptKind::Text && self.picture_server.is_some()
    }

    pub(crate) fn paid_calls(&self, kind: PromptKind) -> u32 {
        let own = |kind| self.adapter.job().map_or(0, |job| job.paid_calls(kind));
        match &self.picture_server {
            Some(server) if kind == PromptKind::Text => server.paid_calls(kind) + own(PromptKind::Image),
            Some(_) | None => own(kind),
        }
    }

    /// Why the day's limit allows no object for a prompt of this kind, if it does not.
    pub(crate) fn shortage(&self, kind: PromptKind) -> Option<Pause> {
        let own = |kind| self.adapter.job()?.shortage(kind);
        match &self.picture_server {
            Some(server) if kind == PromptKind::Text => {
                own(PromptKind::Image).or_else(|| server.shortage(kind))
            }
            Some(_) | None => own(kind),
        }
    }

    pub(crate) async fn check(&self, limits: Limits) -> anyhow::Result<()> {
        if limits == Limits::Heeded {
            self.jobs().try_for_each(Job::check_limit)?;
        }
        self.adapter.check().await.map_err(|error| match &self.advice {
            Some(advice) => anyhow!("{error:#} ({advice})"),
            None => error,
        })?;
        match &self.picture_server {
            Some(server) => server.check().await,
            None => Ok(()),
        }
    }

    pub(crate) async fn make(&self, task: &ProtocolTask, order: &Order<'_>) -> anyhow::Result<Option<Made>> {
        let started = Instant::now();
        let answer = self.answer(task, order).await?;
        if answer.file.is_empty() {
            return Ok(None);
        }
        let service = self.adapter.service();
        let start = service.map_or_else(|| shown(&answer.file), |service| service.quote(&answer.file));
        let no_object = format!("the generator's answer is no splat or mesh; it begins with: {start}");
        let quotes_too = |error: &anyhow::Error| {
            matches!(error.downcast_ref(), Some(sn17_splat::ImportError::Text { .. }))
        };
        answer.convert(self.up, started.elapsed()).await.map(Some).map_err(|error| match service {
            _ if error.is::<BadMesh>() => Permanent::of(error.context("the generator's answer")),
            // The reader's own quotation of a text could end within a key, where it would not be recognised.
            Some(_) if quotes_too(&error) => Permanent::of(no_object),
            Some(_) => Permanent::of(error.context(no_object)),
            None if quotes_too(&error) => anyhow::Error::msg(no_object),
            None => error.context(no_object),
        })
    }

    async fn answer(&self, task: &ProtocolTask, order: &Order<'_>) -> anyhow::Result<Answer> {
        let Some(server) = self.picture_server.as_ref().filter(|_| task.kind == PromptKind::Text) else {
            return self.generate(task, order).await;
        };
        if self.adapter.takes(PromptKind::Text).is_none() {
            match self.generate(task, order).await {
                Err(error) if error.is::<OtherKindOnly>() => {}
                answer => return answer,
            }
        }
        // No picture is paid for that the generator's own limit would leave unused.
        let own_job = self.adapter.job();
        own_job.map(|job| job.reserve(task, PromptKind::Image)).transpose()?;
        let drawn = self.in_time(&server.service, pictures::draw(server, task, order)).await;
        if let (Err(_), Some(job)) = (&drawn, own_job) {
            job.drop_reservation(task);
        }
        self.generate(&drawn?, order).await
    }

    async fn generate(&self, task: &ProtocolTask, order: &Order<'_>) -> anyhow::Result<Answer> {
        let answer = Box::pin(self.adapter.generate(task, order));
        // The other adapters have their own timeouts.
        let Some(service) = self.adapter.service() else { return answer.await };
        let answer = self.in_time(service, answer).await;
        let is_about_inputs = |Permanent(words): &Permanent| {
            ["'image", "\"image", "argument 'prompt'"].iter().any(|name| words.contains(name))
        };
        let refusal = answer.as_ref().err().and_then(anyhow::Error::downcast_ref);
        if self.may_refuse_texts && task.kind == PromptKind::Text && refusal.is_some_and(is_about_inputs) {
            return answer.context(OtherKindOnly(task.kind));
        }
        answer
    }

    async fn in_time<T>(
        &self,
        service: &Service,
        work: impl Future<Output = anyhow::Result<T>>,
    ) -> anyhow::Result<T> {
        let late = |_| {
            service.failure(&format!(
                "has not finished within {} s; --timeout allows more",
                self.timeout.as_secs()
            ))
        };
        tokio::time::timeout(self.timeout, work).await.map_err(late)?
    }
}
