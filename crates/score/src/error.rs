//! Why something cannot be scored.

use std::path::PathBuf;

use crate::manifest::{ManifestError, Role};
use crate::runtime::RuntimeError;
use crate::views::{PROMPT_SIZE_PX_MAX, VIEWS_BYTES};

/// Why views cannot be scored.
#[derive(Debug, thiserror::Error)]
pub enum ScoreError {
    /// ONNX Runtime is missing or unusable.
    #[error(transparent)]
    Runtime(#[from] RuntimeError),
    /// The models folder is invalid.
    #[error(transparent)]
    Manifest(#[from] ManifestError),
    /// ONNX Runtime cannot load a graph.
    #[error("cannot load model `{role}` from `{}`: {message}", path.display())]
    Load { role: Role, path: PathBuf, message: String },
    /// A model failed while running.
    #[error("model `{role}` failed: {message}")]
    Run { role: Role, message: String },
    /// A model's answer to the sample input is too far from the CPU's answer.
    #[error(
        "model `{role}` differs from the CPU's output by {deviation:.3}, and the limit is {limit}; update the GPU's driver, \
         hide the GPU with CUDA_VISIBLE_DEVICES, or use `--provider cpu`"
    )]
    WrongAnswer { role: Role, deviation: f32, limit: f32 },
    /// Frames could not be copied to the memory of the models' device.
    #[error("frames cannot be given to the models: {0}")]
    Frames(String),
    /// A model returned a tensor of the wrong shape.
    #[error("model `{role}` gave a tensor of shape {found:?}, expected {expected:?}")]
    Shape {
        role: Role,
        found: Vec<i64>,
        /// The shape that the role's contract requires.
        expected: Vec<i64>,
    },
    /// The views do not have [`VIEWS_BYTES`] bytes.
    #[error("{0} bytes of views given, expected {VIEWS_BYTES}")]
    ViewsSize(usize),
    /// The prompt picture is empty or too large, or its number of bytes does not match its size.
    #[error(
        "a prompt image of {width}x{height} px with {bytes} bytes is not RGBA of 1 to {PROMPT_SIZE_PX_MAX} px a side"
    )]
    PromptSize { width: usize, height: usize, bytes: usize },
}
