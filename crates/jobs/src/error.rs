//! Errors of scoring.

use std::error::Error;
use std::io;
use std::path::PathBuf;

use sn17_picture::PictureError;
use sn17_render::{NoDevice, PngError, RenderError};
use sn17_score::ScoreError;

use crate::cuda::NoCuda;
use crate::graphics::NoGpu;

/// Why a splat could not be measured, through no fault of the miner.
#[derive(Debug, thiserror::Error)]
pub enum JobError {
    /// The models of a folder cannot be loaded.
    #[error("cannot load the models in {}", folder.display())]
    Models { folder: PathBuf, source: ScoreError },
    /// A model failed while it ran.
    #[error(transparent)]
    Metrics(#[from] ScoreError),
    /// The prompt picture cannot be decoded.
    #[error("cannot decode the prompt image")]
    PromptPicture(#[from] PictureError),
    /// Rendering failed on our side: the device failed, or it took too long. A splat that is too costly to render is
    /// not an error but a finding of an invalid splat.
    #[error(transparent)]
    Render(#[from] RenderError),
    /// A view cannot be written as PNG.
    #[error(transparent)]
    Png(#[from] PngError),
    /// The graphics device cannot be opened.
    #[error(transparent)]
    NoDevice(#[from] NoDevice),
    /// `--renderer` requires a graphics device, and there is none.
    #[error("--renderer {renderer} (SN17_RENDERER) finds no device to render on: {cause}")]
    NoGpu { renderer: &'static str, cause: NoGpu },
    /// The models are to run on CUDA, and it does not work.
    #[error("the models cannot run on CUDA: {0}")]
    NoCuda(NoCuda),
    /// The check of the devices at a worker's start has failed, with this message.
    #[error("{0}")]
    Devices(String),
    /// The built-in test object cannot be scored.
    #[error("cannot score the test object: {0}")]
    TestObject(String),
    #[error("cannot write to standard output")]
    Print(#[source] io::Error),
    /// The turntable cannot be written.
    #[error("cannot write the turntable: {0}")]
    Turntable(String),
    /// A stage of the scoring process panicked.
    #[error("a stage of the scoring process panicked")]
    Stage,
    /// The scoring process cannot be started.
    #[error("cannot start the scoring process")]
    Start(#[source] io::Error),
    /// The scoring process did not load its models in time.
    #[error("timeout while the scoring process loaded its models")]
    NotReady,
    /// The scoring process exited before it was ready.
    #[error("the scoring process ended during its start; its error is logged above")]
    EndedAtStart,
    /// The scoring process took too long for a job.
    #[error("scoring exceeded its timeout")]
    TooLong,
    /// The pipe broke: the scoring process or its parent has ended.
    #[error("the connection to the scoring process was lost")]
    Pipe(#[from] io::Error),
    /// One side of the pipe sent a message that the other cannot parse.
    #[error("cannot parse a message to or from the scoring process")]
    Message(#[from] serde_json::Error),
    /// The scoring process announced a picture that exceeds the size limit.
    #[error("a preview of {0} bytes is too large")]
    PreviewSize(u64),
}

/// Formats an error and its causes on one line.
pub(crate) fn in_one_line(error: &JobError) -> String {
    let mut line = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        line.push_str(": ");
        line.push_str(&error.to_string());
        cause = error.source();
    }
    line
}
