//! Turns ONNX Runtime's messages about CUDA into a cause and a next step.

use sn17_score::{RuntimeError, ScoreError};

/// Why the models cannot run on CUDA.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoCuda {
    #[error(
        "this build of ONNX Runtime has no CUDA; set ORT_DYLIB_PATH to the library of the package onnxruntime-gpu, or \
         use a scorer image built with VARIANT=gpu"
    )]
    CpuBuild,
    #[error("the CUDA library {0} was not found; install CUDA 13 and add its folder to LD_LIBRARY_PATH")]
    Library(String),
    #[error("cuDNN was not found; install cuDNN 9 for CUDA 13 and add its folder to LD_LIBRARY_PATH")]
    Cudnn,
    #[error(
        "NVIDIA's driver (libcuda.so.1) was not found; install version 580 or newer. A container needs `--gpus all` and \
         `compute` in NVIDIA_DRIVER_CAPABILITIES"
    )]
    NoDriver,
    #[error("NVIDIA's driver is missing or too old for CUDA 13; install version 580 or newer")]
    OldDriver,
    #[error(
        "no GPU is visible to CUDA; check that `nvidia-smi` lists the GPU and that CUDA_VISIBLE_DEVICES does not hide \
         it. A container needs `--gpus all`"
    )]
    NoDevice,
    #[error("{0}; check the GPU with `nvidia-smi`")]
    Other(String),
}

impl NoCuda {
    /// The cause of an error, if CUDA is at fault.
    pub(crate) fn of(error: &ScoreError) -> Option<Self> {
        if let ScoreError::Runtime(RuntimeError::Cuda(message)) = error {
            return Some(Self::of_message(message));
        }
        // ONNX Runtime loads cuDNN only when a graph needs it, so a missing cuDNN appears as the error of a model.
        is_about_missing_cudnn(&error.to_string()).then_some(Self::Cudnn)
    }

    fn of_message(message: &str) -> Self {
        match missing_library(message) {
            Some("libcuda.so.1") => Self::NoDriver,
            Some(library) if library.starts_with("libcudnn") => Self::Cudnn,
            Some(library) if library.contains("libonnxruntime_providers") => Self::CpuBuild,
            Some(library) => Self::Library(library.to_owned()),
            None if message.contains("has no CUDA") => Self::CpuBuild,
            None if message.contains("CUDA failure 35:") => Self::OldDriver,
            None if message.contains("CUDA failure 100:") => Self::NoDevice,
            None => Self::Other(message.to_owned()),
        }
    }
}

/// The library that the dynamic loader's message names.
fn missing_library(message: &str) -> Option<&str> {
    message.split_once(": cannot open shared object file")?.0.rsplit(' ').next()
}

fn is_about_missing_cudnn(message: &str) -> bool {
    message.contains("cuDNN is unavailable") || message.contains("cuDNN is not available")
}

#[cfg(test)]
mod tests {
    use sn17_score::manifest::Role;

    use super::*;

    fn without(library: &str) -> String {
        format!(
            "Failed to load library /opt/libonnxruntime_providers_cuda.so with error: {library}: cannot open shared \
             object file: No such file or directory"
        )
    }

    #[test]
    fn each_message_of_onnx_runtime_has_its_cause() {
        let unknown = "CUDA failure 999: unknown error".to_owned();
        for (message, cause) in [
            (without("libcublasLt.so.13"), NoCuda::Library("libcublasLt.so.13".to_owned())),
            (without("libcudnn.so.9"), NoCuda::Cudnn),
            (without("libcuda.so.1"), NoCuda::NoDriver),
            (without("/opt/libonnxruntime_providers_cuda.so"), NoCuda::CpuBuild),
            ("CUDA failure 35: CUDA driver version is insufficient ; GPU=-1".to_owned(), NoCuda::OldDriver),
            ("CUDA failure 100: no CUDA-capable device is detected ; GPU=-1".to_owned(), NoCuda::NoDevice),
            (unknown.clone(), NoCuda::Other(unknown)),
        ] {
            assert_eq!(NoCuda::of(&RuntimeError::Cuda(message).into()), Some(cause));
        }
    }

    #[test]
    fn a_model_fails_because_of_cuda_only_if_it_misses_cudnn() {
        let cause = |message: &str| NoCuda::of(&ScoreError::Run { role: Role::Iqa, message: message.into() });
        assert_eq!(cause("Conv: cuDNN is unavailable for CUDA Execution Provider: "), Some(NoCuda::Cudnn));
        assert_eq!(cause("the output is missing"), None);
    }
}
