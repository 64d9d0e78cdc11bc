//! A generator outside this program, with what comes before and after it: the picture server, and the turn upright.

use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};
use sn17_import::{BadMesh, UpAxes};
use sn17_teams::decisions::failure::{Failure, is_error_page};
use sn17_teams::decisions::warnings::SEED_UNSUPPORTED;
use sn17_teams::model::category::Category;
use sn17_teams::model::list_prices::ListPrices;
use sn17_teams::model::miner::capabilities::Capabilities;
use sn17_teams::model::paid_job::JobState;
use sn17_teams::model::pause::Pause;
use sn17_wire::synapse::{PromptKind, ProtocolTask};
use sn17_wire::v1::Warning;

use crate::adapter::Adapter;
use crate::answer::{Answer, Made};
use crate::args::GeneratorArgs;
use crate::catalogue::{self, Spec};
use crate::command::{self, Command};
use crate::earlier::{self, Current, Earlier, Kind};
use crate::endpoint::Endpoint;
use crate::failure::{Diagnosis, OtherKindOnly, StillRunning};
use crate::hold::Hold;
use crate::job::{Job, JobOptions};
use crate::key::Environment;
use crate::order::Order;
use crate::redaction::Redactor;
use crate::service::Service;
use crate::storage::StateFolder;
use crate::{migrate, output, pictures};

/// Longest time for one task, with all attempts at it, unless a preset or the user says otherwise.
pub const GENERATED_WITHIN: Duration = Duration::from_secs(280);

const GENERATOR_CHANGED: &str = "generator_changed";
/// The delays before the immediate retries of a paid job. After the last retry, the miner parks the job.
const PAID_RETRY_SECS: [u64; 3] = [1, 2, 4];
/// No immediate retry begins later than this after the first failure.
const PAID_RETRIES_WITHIN: Duration = Duration::from_secs(10);

/// Whether a check fails for the day's limit of paid calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Limits {
    Heeded,
    Ignored,
}

#[derive(Debug)]
pub struct External {
    adapter: Adapter,
    /// These finish the jobs that were started with other settings, including those of image servers.
    earlier: Vec<Earlier>,
    options: JobOptions,
    /// Only if the generator may need it.
    picture_server: Option<Job>,
    /// Whether `picture_server` is the preset's `text_to_image`, and so the generator's own service.
    draws_itself: bool,
    may_refuse_texts: bool,
    pub(crate) up: UpAxes,
    pub(crate) timeout: Duration,
    pub(crate) concurrency: u32,
    /// Where its miner keeps what must outlast a restart.
    pub(crate) state_folder: Option<StateFolder>,
    /// Leads the error of a failed check, if the name was probably not meant as a URL.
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
        let mut preset = spec.as_ref().map(Spec::preset).transpose()?.unwrap_or_default();
        let timeout = args.timeout.or(preset.timeout_secs).map_or(GENERATED_WITHIN, Duration::from_secs);
        let up = args.axes_or(preset.up);
        let concurrency = args.concurrency.first().copied().or(preset.concurrency).unwrap_or(1);
        let (may_refuse_texts, mut advice) = (preset.may_refuse_texts, None);
        let mut remarks = Vec::from_iter(preset.advice.clone());
        let options = JobOptions::new(args, environment, timeout);
        let mut earlier = Vec::new();
        if let Some(spec) = &spec
            && let Some(adapter) = migrate::superseded_adapter(spec, &options, environment)?
        {
            earlier.push(Earlier { adapter, up, kind: Kind::Superseded });
        }
        let source = spec.as_ref().map(|spec| spec.source(&preset, up)).transpose()?;
        let text_to_image = std::mem::take(&mut preset.text_to_image);
        let mut adapter = match &spec {
            Some(spec) => Adapter::of_preset(spec.name, preset, &options, environment)?,
            None if Command::is_meant(name) => {
                let mut command = Command::new(name, timeout)?;
                command.within_on_demand =
                    args.timeout.map_or(command::ON_DEMAND_TIMEOUT, Duration::from_secs);
                Adapter::Command(command)
            }
            None => {
                advice = catalogue::advice(name);
                let unknown = |error| anyhow!("{error:#}; `sn17 miner presets` lists the presets");
                Adapter::Endpoint(Endpoint::new(name, timeout).map_err(unknown)?)
            }
        };
        remarks.extend(adapter.advice());
        let may_need_pictures = may_refuse_texts || adapter.takes(PromptKind::Text) != Some(true);
        let url = args.picture_server.as_ref().filter(|_| may_need_pictures);
        let picture_server = match (url, &mut adapter) {
            (Some(url), _) => Some(pictures::server(url, args, &options, environment)?),
            (None, Adapter::Job(job)) if !text_to_image.is_empty() => {
                Some(job.add_text_to_image(text_to_image, &options)?)
            }
            (None, _) => None,
        };
        let draws_itself = url.is_none() && picture_server.is_some();
        if let Some(((spec, source), job)) = spec.zip(source).zip(adapter.job()) {
            if let Some(server) = picture_server.as_ref().filter(|_| draws_itself) {
                server.record_setup(spec.name, text_to_image_of(source.clone()), &options);
            }
            job.record_setup(spec.name, source, &options);
        }
        // Any other generator keeps its miner waiting, or is one GPU.
        let runs_jobs_itself = matches!(&adapter, Adapter::Job(job) if job.is_paid());
        Ok(Self {
            concurrency: if runs_jobs_itself { concurrency } else { 1 },
            adapter,
            earlier,
            options,
            draws_itself,
            picture_server,
            may_refuse_texts,
            up,
            timeout,
            state_folder: args.journals(environment),
            advice,
            remarks,
        })
    }

    pub(crate) fn adopt_earlier_jobs(&mut self, current: &Current, environment: Environment<'_>) {
        if let Some(folder) = &self.state_folder {
            self.earlier.extend(earlier::find(folder, current, &self.options, environment));
        }
    }

    /// The earlier generators of objects, as opposed to images.
    fn earlier_generators(&self) -> impl Iterator<Item = &Earlier> {
        self.earlier.iter().filter(|earlier| earlier.adapter.job().is_some_and(|job| !job.is_intermediate))
    }

    fn earlier_picture_servers(&self) -> impl Iterator<Item = &Job> {
        self.earlier.iter().filter_map(|earlier| earlier.adapter.job()).filter(|job| job.is_intermediate)
    }

    fn adapters(&self) -> impl Iterator<Item = &Adapter> {
        std::iter::once(&self.adapter).chain(self.earlier_generators().map(|earlier| &earlier.adapter))
    }

    fn picture_servers(&self) -> impl Iterator<Item = &Job> {
        self.picture_server.iter().chain(self.earlier_picture_servers())
    }

    fn earlier_for(&self, task: &ProtocolTask) -> Option<&Earlier> {
        self.earlier_generators()
            .find(|earlier| earlier.adapter.job().is_some_and(|job| job.can_resume(task)))
    }

    fn adapter_for(&self, task: &ProtocolTask) -> &Adapter {
        self.earlier_for(task).map_or(&self.adapter, |earlier| &earlier.adapter)
    }

    fn picture_server_for(&self, task: &ProtocolTask) -> Option<&Job> {
        let takes_images = self.adapter_for(task).takes(PromptKind::Image) != Some(false);
        let earlier = self.earlier_picture_servers().find(|server| takes_images && server.can_resume(task));
        earlier.or(self.picture_server.as_ref())
    }

    /// The jobs of objects come first.
    pub(crate) fn jobs(&self) -> impl Iterator<Item = &Job> {
        self.adapters().filter_map(Adapter::job).chain(self.picture_servers())
    }

    /// The jobs that take new tasks, and so have limits.
    pub(crate) fn current_jobs(&self) -> impl Iterator<Item = &Job> {
        self.adapter.job().into_iter().chain(&self.picture_server)
    }

    pub(crate) fn current_services(&self) -> impl Iterator<Item = &Service> {
        self.adapter.service().into_iter().chain(self.picture_server.iter().map(|server| &server.service))
    }

    pub(crate) fn has_job(&self, prefix: &str) -> bool {
        self.adapters().filter_map(Adapter::job).any(|job| job.has_open_task(prefix))
    }

    pub(crate) fn capabilities(&self) -> Capabilities {
        self.adapter.capabilities()
    }

    pub(crate) fn is_hosted(&self) -> bool {
        self.adapter.paid_job().is_some()
    }

    /// An image that is already on disk is not an open job: it waits there for the next attempt at its task.
    pub(crate) fn paid_tasks(&self, prefix: &str) -> Vec<String> {
        let objects = self.adapters().filter_map(Adapter::paid_job).flat_map(|job| job.open_tasks(prefix));
        let images = self.picture_servers().flat_map(|server| server.open_tasks(prefix));
        objects.chain(images.filter(|(_, state)| *state != JobState::Fetched)).map(|(task, _)| task).collect()
    }

    pub(crate) fn tasks_with_paid_image(&self, prefix: &str) -> Vec<String> {
        let images = self.picture_servers().flat_map(|server| server.open_tasks(prefix));
        images.filter(|(_, state)| *state == JobState::Fetched).map(|(task, _)| task).collect()
    }

    pub(crate) async fn release(&self, prefix: &str, current: Option<&str>) {
        let adapters: Vec<&Adapter> = self.adapters().collect();
        for adapter in adapters {
            if let Adapter::ComfyUi(comfyui) = adapter {
                comfyui.cancel_paid_jobs(prefix, current).await;
            }
        }
        let jobs: Vec<&Job> = self.jobs().collect();
        for job in jobs {
            job.release(&|task, _| task.starts_with(prefix), current).await;
        }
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

    pub(crate) fn list_prices(&self) -> ListPrices {
        let own = |kind| self.adapter.job().map(|job| job.list_prices(kind, false)).unwrap_or_default();
        let text = match &self.picture_server {
            Some(server) => [server.list_prices(PromptKind::Text, true), own(PromptKind::Image)].concat(),
            None => own(PromptKind::Text),
        };
        Some(ListPrices { text, image: own(PromptKind::Image) })
            .filter(|prices| !prices.is_empty())
            .unwrap_or_default()
    }

    /// Why a limit allows no object for a prompt of this kind, if it does not.
    pub(crate) fn shortage(&self, kind: PromptKind) -> Option<Pause> {
        if let Some(pause) = self.adapter.hold().and_then(Hold::pause) {
            return Some(pause);
        }
        let own = |kind| self.adapter.job()?.shortage(kind);
        match &self.picture_server {
            Some(server) if kind == PromptKind::Text => {
                own(kind).or_else(|| own(PromptKind::Image)).or_else(|| server.shortage(kind))
            }
            Some(_) | None => own(kind),
        }
    }

    fn redactor(&self) -> Redactor {
        let mut redactor = self.adapter.redactor().clone();
        for job in self.jobs() {
            redactor.merge(&job.service.redactor);
        }
        redactor
    }

    pub(crate) async fn check(&self, limits: Limits) -> anyhow::Result<()> {
        self.check_unredacted(limits).await.map_err(|error| self.redactor().redact_error(error))
    }

    async fn check_unredacted(&self, limits: Limits) -> anyhow::Result<()> {
        if limits == Limits::Heeded {
            self.current_jobs().try_for_each(Job::check_limit)?;
            self.adapter.hold().map(Hold::check).transpose()?;
        }
        self.adapter.check().await.map_err(|error| match &self.advice {
            Some(advice) => anyhow!("{advice} ({error:#})"),
            None => error,
        })?;
        match &self.picture_server {
            Some(server) if !self.draws_itself => server.check().await,
            Some(_) | None => Ok(()),
        }
    }

    pub(crate) async fn make(&self, task: &ProtocolTask, order: &Order<'_>) -> anyhow::Result<Option<Made>> {
        let made = Box::pin(self.make_unredacted(task, order)).await;
        let redactor = self.redactor();
        for warning in &mut *order.warnings.lock() {
            warning.message = redactor.redact(&warning.message);
        }
        made.map_err(|error| redactor.redact_error(error))
    }

    async fn make_unredacted(&self, task: &ProtocolTask, order: &Order<'_>) -> anyhow::Result<Option<Made>> {
        let Some(parks_at) = order.parks_at else { return self.make_once(task, order).await };
        // The seed is part of a job's name, and a network may derive another seed after an upgrade.
        let started = self.jobs().find_map(|job| job.as_started(task));
        let task = started.as_ref().unwrap_or(task);
        if let Some(request) = order.request.as_ref().filter(|_| self.earlier_for(task).is_none()) {
            Box::pin(self.take_over_paid_job(task, request)).await?;
        }
        let mut made = self.make_once(task, order).await;
        let retries_end = parks_at.min(tokio::time::Instant::now() + PAID_RETRIES_WITHIN);
        for secs in PAID_RETRY_SECS {
            let retry_at = tokio::time::Instant::now() + Duration::from_secs(secs);
            let Err(error) = &made else { break };
            let may_pass = Diagnosis::of(error).may_pass() && !order.is_stepwise;
            if !may_pass || retry_at > retries_end || self.paid_tasks(&task.id).is_empty() {
                break;
            }
            tokio::time::sleep_until(retry_at).await;
            made = self.make_once(task, order).await;
        }
        made
    }

    /// The object's job comes first, because a task that has such a job needs no image.
    async fn take_over_paid_job(&self, task: &ProtocolTask, request: &str) -> anyhow::Result<()> {
        let jobs: Vec<&Job> = self.current_jobs().collect();
        for job in jobs {
            if !job.has_live_job(task) {
                job.take_over(task, request).await?;
            }
            if job.has_live_job(task) {
                break;
            }
        }
        Ok(())
    }

    async fn make_once(&self, task: &ProtocolTask, order: &Order<'_>) -> anyhow::Result<Option<Made>> {
        order.warnings.lock().clear();
        let earlier = self.earlier_for(task);
        if let Some(Earlier { adapter, kind: Kind::Unknown, .. }) = earlier {
            adapter.service().map(Service::check_ban).transpose()?;
        }
        let started = Instant::now();
        let answer = Box::pin(self.answer(task, order)).await?;
        let took = started.elapsed();
        let paid_job = self.adapter_for(task).paid_job();
        if answer.file.is_empty() && !(paid_job.is_some() && order.is_on_demand()) {
            return Ok(None);
        }
        let file = &answer.file;
        match (answer.convert(earlier.map_or(self.up, |earlier| earlier.up)).await, paid_job) {
            (Ok(converted), _) => {
                paid_job.inspect(|job| job.accept_file(task));
                if earlier.is_some_and(|earlier| earlier.kind == Kind::Changed) {
                    let message = "the object comes from a job that was paid for before the generator's model or URL changed";
                    order.warn(Warning::new(GENERATOR_CHANGED, message));
                }
                let folder = self.state_folder.as_ref();
                Ok(Some(converted.into_made(took, order, || answer.keep(folder, &task.id))))
            }
            (Err(error), Some(job)) => Err(job.reject_file(task, file, order, self.unreadable(file, error))),
            (Err(error), None) => Err(self.unreadable(file, error)),
        }
    }

    /// Explains why a file could not be converted.
    fn unreadable(&self, file: &[u8], error: anyhow::Error) -> anyhow::Error {
        let found = output::describe(file, &self.redactor());
        let no_object = format!("the generator's response is not a splat or mesh, but {found}");
        let mut diagnosis = if error.is::<BadMesh>() {
            Diagnosis::new(error.context("the generator's response")).with(Failure::BadOutput).permanent()
        } else if matches!(error.downcast_ref(), Some(sn17_splat::ImportError::Text { .. })) {
            // The reader's own error quotes the text.
            Diagnosis::new(no_object)
        } else {
            let failure = if is_error_page(file) { Failure::Uncertain } else { Failure::BadOutput };
            Diagnosis::new(error.context(no_object)).with(failure)
        };
        diagnosis.is_permanent |= self.adapter.service().is_some();
        diagnosis.in_category(Category::UnusableOutput).into()
    }

    async fn answer(&self, task: &ProtocolTask, order: &Order<'_>) -> anyhow::Result<Answer> {
        let adapter = self.adapter_for(task);
        let earlier_job = self.earlier_for(task).and_then(|earlier| earlier.adapter.job());
        if task.kind == PromptKind::Image || earlier_job.is_some_and(|job| !job.is_from_image(task)) {
            return self.generate(task, order).await;
        }
        let without_image = ProtocolTask { kind: PromptKind::Image, prompt: String::new(), ..task.clone() };
        let Some(server) = self.picture_server_for(task) else {
            return self.generate(if earlier_job.is_some() { &without_image } else { task }, order).await;
        };
        if adapter.takes(PromptKind::Text).is_none() && !server.has_open_task(&task.id) {
            match self.generate(task, order).await {
                Err(error) if error.is::<OtherKindOnly>() => {}
                answer => return answer,
            }
        }
        // No picture is paid for that the generator's own limit would leave unused.
        let own_job = adapter.job();
        let has_paid_image = server.is_paid() && server.has_open_task(&task.id);
        if !has_paid_image && own_job.is_some_and(|job| job.has_sent_images(&task.id)) {
            return self.generate(&without_image, order).await;
        }
        // A free server draws a new picture for each attempt, which a resumed job has never seen.
        let is_picture_used = server.is_paid() || !self.has_job(&task.id);
        own_job.map(|job| job.reserve(task, PromptKind::Image)).transpose()?;
        let drawn =
            self.in_time(&server.service, server.is_paid(), order, pictures::draw(server, task, order)).await;
        // While the image is being drawn, other tasks must not take the calls that its object needs.
        if let Some(job) = own_job.filter(|_| drawn.as_ref().is_err_and(|error| !error.is::<StillRunning>()))
        {
            job.drop_reservation(task);
        }
        let picture = drawn?;
        let task = ProtocolTask {
            kind: PromptKind::Image,
            prompt: BASE64_STANDARD.encode(&picture),
            ..task.clone()
        };
        if is_picture_used {
            *order.generated_image.lock() = Some(picture);
        }
        self.generate(&task, order).await
    }

    async fn generate(&self, task: &ProtocolTask, order: &Order<'_>) -> anyhow::Result<Answer> {
        let adapter = self.adapter_for(task);
        if task.seed.is_some() && !adapter.takes_seed(task.kind) {
            // Not logged: only the network knows whether the client chose the seed.
            let message = "the generator takes no seed, so the same request may give another object";
            order.warnings.lock().push(Warning::new(SEED_UNSUPPORTED, message));
        }
        let answer = Box::pin(adapter.generate(task, order));
        // The other adapters have their own timeouts.
        let Some(service) = adapter.service() else { return answer.await };
        let answer = self.in_time(service, adapter.paid_job().is_some(), order, answer).await;
        let may_be_refusal = self.may_refuse_texts && task.kind == PromptKind::Text;
        if may_be_refusal
            && answer.as_ref().is_err_and(is_about_inputs)
            && self.paid_tasks(&task.id).is_empty()
        {
            return answer.context(OtherKindOnly(task.kind));
        }
        answer
    }

    async fn in_time<T>(
        &self,
        service: &Service,
        is_paid: bool,
        order: &Order<'_>,
        work: impl Future<Output = anyhow::Result<T>>,
    ) -> anyhow::Result<T> {
        // Such a job stops by itself between two requests, so that no paid response and no download is cut off.
        if is_paid && order.is_on_demand() {
            return work.await;
        }
        tokio::time::timeout(self.timeout, work).await.map_err(|_| {
            let message = format!(
                "{} did not finish within {} s; increase --timeout",
                service.name,
                self.timeout.as_secs()
            );
            Diagnosis::new(message).in_category(Category::Timeout).permanent()
        })?
    }
}

/// The preset whose only job is another preset's `text_to_image`.
fn text_to_image_of(mut source: Value) -> Value {
    source["job"] = json!({ "text": source["text_to_image"] });
    (source["text_to_image"], source["models"]) = (json!([]), json!({}));
    source
}

/// Whether a server refuses a text because its model needs an image.
fn is_about_inputs(error: &anyhow::Error) -> bool {
    let diagnosis = Diagnosis::of(error);
    let message = diagnosis.to_string().replace('"', "'");
    let rejects_field = diagnosis.failure == Failure::Rejected && message.contains("'image");
    // A failed prediction may mention an image for any reason, so only Python's errors about the call's arguments count.
    let rejects_call = ["argument: 'image", "arguments: 'image", "argument 'prompt'"]
        .iter()
        .any(|error| message.contains(error));
    diagnosis.is_permanent && (rejects_field || rejects_call)
}
