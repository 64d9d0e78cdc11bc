//! The five roles that the models of a set fill.

use std::fmt;

/// The purpose of a model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Maps views to unit vectors that can be compared with text vectors (upstream: `OpenCLIP` `convnext_large_d`).
    ClipImage,
    /// Maps texts to unit vectors that can be compared with view vectors (upstream: `OpenCLIP` `convnext_large_d`).
    ClipText,
    /// Maps views and prompt images to unit vectors (upstream: LLM2CLIP-Openai-L-14-336).
    ImageImage,
    /// Maps views to a quality in 0..=1 (upstream: DINOv2-small with a linear head and a sigmoid).
    Iqa,
    /// Computes the perceptual distance of each view to the next one, and of the last to the first (upstream: LPIPS on
    /// `AlexNet`).
    Lpips,
}

impl Role {
    /// Every role, in the manifest's order.
    pub const ALL: [Self; 5] = [Self::ClipImage, Self::ClipText, Self::ImageImage, Self::Iqa, Self::Lpips];

    /// The name in the manifest.
    pub const fn name(self) -> &'static str {
        match self {
            Self::ClipImage => "clip_image",
            Self::ClipText => "clip_text",
            Self::ImageImage => "image_image",
            Self::Iqa => "iqa",
            Self::Lpips => "lpips",
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name())
    }
}
