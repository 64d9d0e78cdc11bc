//! Selects the devices for rendering and for the models.

use std::path::Path;
use std::time::Duration;

use clap::{Args, ValueEnum};
use sn17_core::scoring::PromptKind;
use sn17_render::{Adapters, CpuRenderer, NoDevice, RenderBudget, Renderer, WgpuRenderer};
use sn17_score::{GraphChoice, Provider, ProviderChoice, ScoreError, Scorer, ScorerOptions};

use crate::cuda::NoCuda;
use crate::error::JobError;
use crate::graphics::{self, NoGpu};
use crate::nvidia::{Gpu, first_visible_gpu, visible_gpus};
use crate::renderer_check;

/// The devices of a scoring process.
#[derive(Args, Clone, Copy, Debug)]
pub struct DeviceArgs {
    /// The rendering backend. `auto` uses a GPU if available, or else the CPU. `gpu` requires a GPU. `wgpu`
    /// requires a GPU or a software graphics driver.
    #[arg(long, value_enum, default_value_t, env = "SN17_RENDERER")]
    pub renderer: RendererChoice,
    /// The device that runs the scoring models. `auto` uses a CUDA GPU if available, or else the CPU.
    #[arg(long, value_enum, default_value_t, env = "SN17_PROVIDER")]
    pub provider: ModelProvider,
    /// The kind of graphs that run SigLIP in the open models. `auto` uses floating-point graphs on CUDA, which has no kernels for
    /// the integer graphs, and integer graphs on the CPU. Other model sets have only one kind.
    #[arg(long, value_enum, default_value_t, env = "SN17_GRAPHS")]
    #[expect(clippy::doc_markdown, reason = "this is the text of --help")]
    #[arg(hide_short_help = true, help_heading = "Scoring")]
    pub graphs: ModelGraphs,
    /// The timeout for rendering one object, in seconds. Increase the value if large objects time out.
    #[arg(long, default_value_t = RENDER_SECS, value_parser = clap::value_parser!(u64).range(1..=RENDER_SECS_MAX), env = "SN17_RENDER_SECS")]
    #[arg(hide_short_help = true, help_heading = "Scoring")]
    pub render_secs: u64,
}

/// What the renderer allows by default.
const RENDER_SECS: u64 = 60;
/// An hour: no submission is worth more.
const RENDER_SECS_MAX: u64 = 3_600;

impl Default for DeviceArgs {
    fn default() -> Self {
        Self {
            renderer: RendererChoice::default(),
            provider: ModelProvider::default(),
            graphs: ModelGraphs::default(),
            render_secs: RENDER_SECS,
        }
    }
}

impl DeviceArgs {
    /// Opens the selected renderer.
    ///
    /// # Errors
    /// If a graphics device is required, and there is none or it cannot be opened.
    pub fn renderer(self) -> Result<Box<dyn Renderer>, JobError> {
        self.renderer.open()
    }

    /// The GPUs over which scoring processes are spread.
    pub(crate) fn gpus(self) -> &'static [Gpu] {
        if self.renderer == RendererChoice::Cpu && self.provider == ModelProvider::Cpu {
            return &[];
        }
        visible_gpus().unwrap_or_default()
    }

    /// The options for the models' sessions.
    pub fn scorer_options(self) -> ScorerOptions {
        ScorerOptions {
            provider: self.provider.into(),
            graphs: self.graphs.into(),
            ..ScorerOptions::default()
        }
    }

    /// Loads the models for text prompts on the selected device, and runs each of them once.
    pub(crate) fn scorer(self, folder: &Path) -> Result<Scorer, JobError> {
        match load_checked(folder, &self.scorer_options()) {
            Ok(scorer) => Ok(scorer),
            Err(error @ ScoreError::WrongAnswer { .. }) if self.provider == ModelProvider::Auto => {
                tracing::warn!(%error, "running the models on the CPU instead");
                Self { provider: ModelProvider::Cpu, ..self }.scorer(folder)
            }
            Err(source) => Err(match NoCuda::of(&source) {
                Some(cause) => JobError::NoCuda(cause),
                None => JobError::Models { folder: folder.to_owned(), source },
            }),
        }
    }

    /// What rendering a submission of at most so many splats may cost.
    pub fn render_budget(self, splats_max: usize) -> RenderBudget {
        let time_max = Duration::from_secs(self.render_secs);
        RenderBudget { splats_max, time_max, ..RenderBudget::default() }
    }

    /// These options as command-line arguments.
    pub(crate) fn words(self) -> [String; 4] {
        let Self { renderer, provider, graphs, render_secs } = self;
        [
            format!("--renderer={}", renderer.name()),
            format!("--provider={}", provider.name()),
            format!("--graphs={}", graphs.name()),
            format!("--render-secs={render_secs}"),
        ]
    }
}

fn load_checked(folder: &Path, options: &ScorerOptions) -> Result<Scorer, ScoreError> {
    let mut scorer = Scorer::load(folder, options)?;
    scorer.prepare(PromptKind::Text)?;
    if scorer.provider() == Provider::Cuda {
        scorer.compare_with_cpu()?;
    }
    Ok(scorer)
}

/// What renders in the scoring process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum RendererChoice {
    /// Use a GPU if available, or else the CPU.
    #[default]
    Auto,
    /// Use the CPU.
    Cpu,
    /// Use a GPU, and fail if none is available.
    Gpu,
    /// Use a GPU or a software graphics driver, and fail if neither is available.
    Wgpu,
}

impl RendererChoice {
    /// The value's name on the command line.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Auto => "auto",
            Self::Cpu => "cpu",
            Self::Gpu => "gpu",
            Self::Wgpu => "wgpu",
        }
    }

    fn open(self) -> Result<Box<dyn Renderer>, JobError> {
        match self {
            Self::Cpu => Ok(Box::new(CpuRenderer)),
            Self::Gpu => self.require(Adapters::Hardware),
            Self::Wgpu => self.require(Adapters::Any),
            Self::Auto if visible_gpus().is_some_and(<[Gpu]>::is_empty) => Ok(Box::new(CpuRenderer)),
            Self::Auto => match open_adapter(Adapters::Hardware).and_then(renderer_check::verified) {
                Ok(renderer) => Ok(Box::new(renderer)),
                Err(NoDevice::NotFound) => Ok(Box::new(CpuRenderer)),
                Err(error) => {
                    tracing::warn!(%error, "rendering on the CPU instead");
                    Ok(Box::new(CpuRenderer))
                }
            },
        }
    }

    fn require(self, adapters: Adapters) -> Result<Box<dyn Renderer>, JobError> {
        match open_adapter(adapters).and_then(renderer_check::verified) {
            Ok(renderer) => Ok(Box::new(renderer)),
            Err(NoDevice::NotFound) => {
                Err(JobError::NoGpu { renderer: self.name(), cause: NoGpu::find(&graphics::adapters()) })
            }
            Err(refused) => Err(refused.into()),
        }
    }
}

/// Opens the GPU that CUDA uses, or else the best adapter.
fn open_adapter(adapters: Adapters) -> Result<WgpuRenderer, NoDevice> {
    let Some(Gpu { pci_address, .. }) = first_visible_gpu() else { return WgpuRenderer::new(adapters) };
    match WgpuRenderer::at_pci_address(pci_address) {
        Err(NoDevice::NotFound) => {
            let other = WgpuRenderer::new(adapters)?;
            tracing::warn!(
                "Vulkan lists no GPU at {pci_address}, so {} renders; check NVIDIA's Vulkan driver",
                other.device()
            );
            Ok(other)
        }
        opened => opened,
    }
}

/// ONNX Runtime's execution provider for the models.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum ModelProvider {
    /// Use CUDA if available, or else the CPU.
    #[default]
    Auto,
    /// Use the CPU.
    Cpu,
    /// Use a CUDA GPU, and fail if none is available. Requires a CUDA build of ONNX Runtime.
    Cuda,
}

impl ModelProvider {
    const fn name(self) -> &'static str {
        match self {
            Self::Auto => "auto",
            Self::Cpu => "cpu",
            Self::Cuda => "cuda",
        }
    }

    /// Loads ONNX Runtime, and tests CUDA if it may be used.
    pub(crate) fn open(self) -> Result<Provider, JobError> {
        Provider::choose(self.into()).map_err(with_cuda_cause)
    }
}

fn with_cuda_cause(error: ScoreError) -> JobError {
    NoCuda::of(&error).map_or(JobError::Metrics(error), JobError::NoCuda)
}

impl From<ModelProvider> for ProviderChoice {
    fn from(provider: ModelProvider) -> Self {
        match provider {
            ModelProvider::Auto => Self::Auto,
            ModelProvider::Cpu => Self::Cpu,
            ModelProvider::Cuda => Self::Cuda,
        }
    }
}

/// The kind of graphs, for a model set that has two.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum ModelGraphs {
    /// Use floating-point graphs on CUDA, and integer graphs on the CPU.
    #[default]
    Auto,
    /// Use integer graphs, which are faster on the CPU.
    Integer,
    /// Use floating-point graphs, which can run on a GPU.
    Float,
}

impl ModelGraphs {
    const fn name(self) -> &'static str {
        match self {
            Self::Auto => "auto",
            Self::Integer => "integer",
            Self::Float => "float",
        }
    }
}

impl From<ModelGraphs> for GraphChoice {
    fn from(graphs: ModelGraphs) -> Self {
        match graphs {
            ModelGraphs::Auto => Self::Auto,
            ModelGraphs::Integer => Self::Integer,
            ModelGraphs::Float => Self::Float,
        }
    }
}

/// The kind of graphs that a scorer runs, as `--graphs` names it.
pub(crate) fn graph_kind(scorer: &Scorer) -> &'static str {
    let kind =
        if scorer.manifest().runs_integer_graphs() { ModelGraphs::Integer } else { ModelGraphs::Float };
    kind.name()
}
