//! Chooses ONNX Runtime's execution provider: the processor, or a GPU with CUDA.

use ort::ep::{CUDA, ExecutionProvider as _};
use ort::memory::AllocationDevice;
use ort::session::SessionInputValue;
use ort::value::{Tensor, TensorRef};

use crate::error::ScoreError;
use crate::runtime::{self, RuntimeError};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ProviderChoice {
    /// CUDA if it works, else the processor.
    #[default]
    Auto,
    Cpu,
    /// A GPU with CUDA; an error if it does not work.
    Cuda,
}

/// The execution provider that all sessions of a scorer use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Provider {
    Cpu,
    /// The first GPU that is visible to CUDA; `CUDA_VISIBLE_DEVICES` determines which one that is.
    Cuda,
}

impl Provider {
    /// Chooses a provider, after testing CUDA if necessary.
    ///
    /// # Errors
    /// If ONNX Runtime is missing, or if CUDA is required and does not work.
    pub fn choose(choice: ProviderChoice) -> Result<Self, ScoreError> {
        runtime::environment()?;
        match choice {
            ProviderChoice::Cpu => Ok(Self::Cpu),
            ProviderChoice::Cuda => match try_cuda() {
                Ok(()) => Ok(Self::Cuda),
                Err(message) => Err(RuntimeError::Cuda(message).into()),
            },
            ProviderChoice::Auto if !has_cuda() => Ok(Self::Cpu),
            ProviderChoice::Auto => Ok(match try_cuda() {
                Ok(()) => Self::Cuda,
                Err(error) => {
                    tracing::warn!(error, "CUDA does not work, the models run on the CPU instead");
                    Self::Cpu
                }
            }),
        }
    }

    pub const fn name(self) -> &'static str {
        match self {
            Self::Cpu => "CPU",
            Self::Cuda => "CUDA",
        }
    }
}

/// Whether the loaded library was built with CUDA.
fn has_cuda() -> bool {
    CUDA::is_available().unwrap_or(false)
}

/// Tests CUDA by copying a byte to the GPU. This needs everything that a session needs: the provider's library, CUDA,
/// cuDNN, a device.
fn try_cuda() -> Result<(), String> {
    if !has_cuda() {
        return Err("this build of ONNX Runtime has no CUDA".to_owned());
    }
    let copied = Tensor::from_array(([1], vec![0_u8])).and_then(|byte| byte.to(AllocationDevice::CUDA, 0));
    match copied {
        Ok(_) => Ok(()),
        // The message begins with a location inside ONNX Runtime; only its last part says what is missing.
        Err(error) => {
            let line = error.message().lines().next().unwrap_or_default();
            Err(line.rsplit(" : ").next().unwrap_or(line).to_owned())
        }
    }
}

/// Frames of 8-bit RGB in the memory of the provider, so that they are copied to a GPU once for all models.
#[derive(Debug)]
pub struct Frames<'a>(Place<'a>);

#[derive(Debug)]
enum Place<'a> {
    /// In the caller's memory.
    Host(TensorRef<'a, u8>),
    /// In the GPU's memory.
    Device(Tensor<u8>),
}

impl<'a> Frames<'a> {
    /// Wraps `count` frames of one size, stored one after the other, each row by row.
    ///
    /// # Errors
    /// [`ScoreError::Frames`] if `pixels` has the wrong length, or the copy to the GPU fails.
    pub fn new(
        pixels: &'a [u8],
        count: usize,
        [width, height]: [usize; 2],
        provider: Provider,
    ) -> Result<Self, ScoreError> {
        let place = || -> Result<Place<'a>, ort::Error> {
            let tensor = TensorRef::from_array_view(([count, height, width, 3], pixels))?;
            Ok(match provider {
                Provider::Cpu => Place::Host(tensor),
                Provider::Cuda => Place::Device(tensor.to(AllocationDevice::CUDA, 0)?),
            })
        };
        place().map(Self).map_err(|error| ScoreError::Frames(error.message().to_owned()))
    }

    pub(crate) fn count(&self) -> i64 {
        match &self.0 {
            Place::Host(tensor) => tensor.shape()[0],
            Place::Device(tensor) => tensor.shape()[0],
        }
    }

    pub(crate) fn input(&self) -> SessionInputValue<'_> {
        match &self.0 {
            Place::Host(tensor) => tensor.view().into(),
            Place::Device(tensor) => tensor.into(),
        }
    }
}
