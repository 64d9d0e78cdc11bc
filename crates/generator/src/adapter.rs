//! The ways to reach a generator outside this program.

use anyhow::Context as _;
use serde_json::{Value, json};
use sn17_teams::model::miner::capabilities::Capabilities;
use sn17_wire::synapse::{PromptKind, ProtocolTask};

use crate::answer::Answer;
use crate::comfyui::ComfyUi;
use crate::command::Command;
use crate::endpoint::Endpoint;
use crate::gradio::Gradio;
use crate::hold::Hold;
use crate::job::{Job, JobOptions};
use crate::key::Environment;
use crate::order::Order;
use crate::placeholders::names_in;
use crate::preset::Preset;
use crate::redaction::Redactor;
use crate::service::Service;
use crate::workflow::Workflow;

#[derive(Debug)]
pub(crate) enum Adapter {
    Endpoint(Endpoint),
    Command(Command),
    Job(Job),
    Gradio(Gradio),
    ComfyUi(ComfyUi),
}

impl Adapter {
    pub(crate) fn of_preset(
        name: &str,
        preset: Preset,
        options: &JobOptions,
        environment: Environment<'_>,
    ) -> anyhow::Result<Self> {
        let service = Service::new(name, &preset, environment)?;
        let constants = preset.constants();
        let parameters = preset.parameters();
        if let Some(steps) = preset.job {
            let mut job = Job::new(service, steps, constants, options)?;
            job.parameters = parameters;
            return Ok(Self::Job(job));
        }
        if let Some(steps) = preset.gradio {
            return Ok(Self::Gradio(Gradio { service, steps, parameters, hold: Hold::default() }));
        }
        let file =
            preset.comfyui.and_then(|comfyui| comfyui.workflow).context("the preset names no `workflow`")?;
        ComfyUi::new(service, Workflow::read(&file)?, parameters, options, environment).map(Self::ComfyUi)
    }

    pub(crate) fn advice(&self) -> Option<String> {
        if let Self::ComfyUi(comfyui) = self { comfyui.advice() } else { None }
    }

    pub(crate) fn capabilities(&self) -> Capabilities {
        match self {
            Self::Endpoint(_) | Self::Command(_) => Capabilities::default(),
            Self::Job(Job { parameters, .. })
            | Self::Gradio(Gradio { parameters, .. })
            | Self::ComfyUi(ComfyUi { parameters, .. }) => parameters.capabilities(),
        }
    }

    pub(crate) const fn hold(&self) -> Option<&Hold> {
        match self {
            Self::Command(Command { hold, .. }) | Self::Gradio(Gradio { hold, .. }) => Some(hold),
            Self::Endpoint(_) | Self::Job(_) | Self::ComfyUi(_) => None,
        }
    }

    /// `None` if only trying tells.
    pub(crate) fn takes(&self, kind: PromptKind) -> Option<bool> {
        match self {
            Self::Endpoint(_) => None,
            Self::Command(command) => Some(command.takes(kind)),
            Self::Job(job) => Some(job.steps.of(kind).is_ok()),
            Self::Gradio(gradio) => Some(gradio.steps.of(kind).is_ok()),
            Self::ComfyUi(comfyui) => Some(comfyui.workflow.takes == kind),
        }
    }

    /// Whether a request of this kind has a place for the seed.
    pub(crate) fn takes_seed(&self, kind: PromptKind) -> bool {
        match self {
            Self::Endpoint(_) => true,
            Self::Command(command) => command.takes_seed(),
            Self::Job(job) => job
                .steps
                .of(kind)
                .into_iter()
                .flatten()
                .any(|step| has_seed(&json!([step.request, step.json, step.form]))),
            Self::Gradio(gradio) => {
                gradio.steps.of(kind).into_iter().flatten().flat_map(|call| &call.data).any(has_seed)
            }
            Self::ComfyUi(comfyui) => comfyui.workflow.takes_seed(),
        }
    }

    pub(crate) fn job(&self) -> Option<&Job> {
        match self {
            Self::Job(job) => Some(job),
            Self::ComfyUi(comfyui) => comfyui.paid_job.as_deref(),
            Self::Endpoint(_) | Self::Command(_) | Self::Gradio(_) => None,
        }
    }

    pub(crate) fn paid_job(&self) -> Option<&Job> {
        self.job().filter(|job| job.is_paid())
    }

    pub(crate) const fn service(&self) -> Option<&Service> {
        match self {
            Self::Endpoint(_) | Self::Command(_) => None,
            Self::Job(Job { service, .. })
            | Self::Gradio(Gradio { service, .. })
            | Self::ComfyUi(ComfyUi { service, .. }) => Some(service),
        }
    }

    pub(crate) const fn redactor(&self) -> &Redactor {
        match self {
            Self::Endpoint(Endpoint { redactor, .. }) | Self::Command(Command { redactor, .. }) => redactor,
            Self::Job(Job { service, .. })
            | Self::Gradio(Gradio { service, .. })
            | Self::ComfyUi(ComfyUi { service, .. }) => &service.redactor,
        }
    }

    pub(crate) async fn check(&self) -> anyhow::Result<()> {
        match self {
            Self::Endpoint(endpoint) => endpoint.check().await,
            Self::Command(command) => command.check(),
            Self::Job(job) => job.check().await,
            Self::Gradio(gradio) => gradio.check().await,
            Self::ComfyUi(comfyui) => comfyui.check().await,
        }
    }

    pub(crate) async fn generate(&self, task: &ProtocolTask, order: &Order<'_>) -> anyhow::Result<Answer> {
        self.hold().map(Hold::check).transpose()?;
        match self {
            Self::Endpoint(endpoint) => {
                order.unless_gone(endpoint.generate(task, order)).await.map(Answer::from)
            }
            Self::Command(command) => order.unless_gone(command.generate(task, order)).await,
            // It knows itself which of its requests must be finished.
            Self::Job(job) => job.generate(task, order).await.map(Answer::from),
            Self::Gradio(gradio) => {
                order.unless_gone(gradio.generate(task, &order.inputs)).await.map(Answer::from)
            }
            Self::ComfyUi(comfyui) => comfyui.generate(task, order).await.map(Answer::from),
        }
    }
}

fn has_seed(template: &Value) -> bool {
    names_in(template).any(|name| name == "seed")
}
