//! Selects the devices for rendering and for the models.

use std::time::Duration;

use clap::{Args, ValueEnum};
use sn17_render::{Adapters, CpuRenderer, NoDevice, RenderBudget, Renderer, WgpuRenderer};
use sn17_score::{ProviderChoice, ScorerOptions};

use crate::error::JobError;

/// The devices of a scoring process.
#[derive(Args, Clone, Copy, Debug)]
pub struct DeviceArgs {
    /// The rendering backend. `auto` uses a GPU if available, or else the CPU. `wgpu` requires a GPU or a software
    /// graphics driver.
    #[arg(long, value_enum, default_value_t, env = "SN17_RENDERER")]
    pub renderer: RendererChoice,
    /// The device that runs the scoring models. `auto` uses a CUDA GPU if available, or else the CPU.
    #[arg(long, value_enum, default_value_t, env = "SN17_PROVIDER")]
    pub provider: ModelProvider,
    /// The timeout for rendering one object, in seconds. Increase the value if large objects time out.
    #[arg(long, default_value_t = RENDER_SECS, value_parser = clap::value_parser!(u64).range(1..=RENDER_SECS_MAX), env = "SN17_RENDER_SECS")]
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
            render_secs: RENDER_SECS,
        }
    }
}

impl DeviceArgs {
    /// Opens the selected renderer.
    ///
    /// # Errors
    /// [`JobError::NoDevice`] if a graphics device is required and there is none.
    pub fn renderer(self) -> Result<Box<dyn Renderer>, JobError> {
        self.renderer.open()
    }

    /// The options for the models' sessions.
    pub fn scorer_options(self) -> ScorerOptions {
        ScorerOptions { provider: self.provider.into(), ..ScorerOptions::default() }
    }

    /// What rendering a submission of at most so many splats may cost.
    pub fn render_budget(self, splats_max: usize) -> RenderBudget {
        let time_max = Duration::from_secs(self.render_secs);
        RenderBudget { splats_max, time_max, ..RenderBudget::default() }
    }

    /// These options as command-line arguments.
    pub(crate) fn words(self) -> [String; 3] {
        let Self { renderer, provider, render_secs } = self;
        [
            format!("--renderer={}", renderer.name()),
            format!("--provider={}", provider.name()),
            format!("--render-secs={render_secs}"),
        ]
    }
}

/// What renders in the scoring process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum RendererChoice {
    /// Use a GPU if available, or else the CPU.
    #[default]
    Auto,
    /// Use the CPU.
    Cpu,
    /// Use a GPU or a software graphics driver, and fail if neither is available.
    Wgpu,
}

impl RendererChoice {
    /// The value's name on the command line.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Auto => "auto",
            Self::Cpu => "cpu",
            Self::Wgpu => "wgpu",
        }
    }

    fn open(self) -> Result<Box<dyn Renderer>, JobError> {
        match self {
            Self::Cpu => Ok(Box::new(CpuRenderer)),
            Self::Wgpu => Ok(Box::new(WgpuRenderer::new(Adapters::Any)?)),
            Self::Auto => match WgpuRenderer::new(Adapters::Hardware) {
                Ok(renderer) => Ok(Box::new(renderer)),
                Err(NoDevice::NotFound) => Ok(Box::new(CpuRenderer)),
                Err(error) => {
                    tracing::warn!(%error, "rendering on the processor instead");
                    Ok(Box::new(CpuRenderer))
                }
            },
        }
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
