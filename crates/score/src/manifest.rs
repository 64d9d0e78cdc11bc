//! The manifest `models.json`: the files of a models folder, and the inputs and outputs of each model.
//!
//! The inputs and outputs of each role follow a contract ([`Role::contract`]). A manifest repeats them with the names and
//! lengths that its graphs use, and the graph itself must match the manifest when a session is created from it.
//!
//! The manifest also holds what differs between model sets: the tokenizer, which
//! views each model receives, and how its cosines become an alignment. The score formula is the same for all sets.

mod advice;
mod contract;
mod error;
mod files;
pub mod migrate;
mod read;
mod role;

use serde::{Deserialize, Serialize};
use sn17_core::scoring::{Calibration, PromptKind};
use sn17_core::state::ModelSet;

use crate::damage::DamageRules;
use crate::flaw::Flaw;
use crate::subject::rules::Subjects;
use crate::tricks::rules::Rules;
pub use advice::for_damage;
pub(crate) use contract::{check_tensors, is_same_tensor};
pub use error::ManifestError;
pub use files::{sha256_file, sha256_hex};
pub use role::Role;

/// The manifest's file name inside a models folder.
pub const FILE_NAME: &str = "models.json";
/// Maximum size of a manifest in bytes.
const MANIFEST_BYTES_MAX: u64 = 1 << 20;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Manifest {
    /// The name of this set of weights, recorded with every score.
    pub version: String,
    /// Whether the weights are synthetic, so that scores say nothing about real objects.
    pub synthetic: bool,
    /// The model set. If omitted, the set is upstream's, unless `synthetic` is true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set: Option<ModelSet>,
    pub tokenizer: Vocabulary,
    /// How cosines become an alignment with the prompt.
    #[serde(default)]
    pub calibration: Calibrations,
    /// The rules that detect cheating submissions, if any. With these rules, the views are chosen for each object.
    /// They need `subjects` and `own_views_only`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tricks: Option<Rules>,
    /// How the subject of a prompt is detected. Only used together with `tricks`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subjects: Option<Subjects>,
    /// The flaws that the built-in judge penalises in addition to low quality. Only used together with `subjects`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub judged_flaws: Vec<Flaw>,
    /// Whether SSIM and LPIPS compare the first own view with its neighbour, so that a score needs five views in place of nineteen.
    /// Only used together with `tricks`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub own_views_only: bool,
    /// How visible damage is detected, and what it costs. Only used together with `subjects`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub damage: Option<DamageRules>,
    /// The models, one per role.
    pub models: Models,
}

impl Manifest {
    /// The set that scores are labelled with.
    pub fn set(&self) -> ModelSet {
        if self.synthetic { ModelSet::Synthetic } else { self.set.unwrap_or_default() }
    }

    /// Every file that the manifest lists, without duplicates.
    pub fn files(&self) -> Vec<&File> {
        let models = Role::ALL.into_iter().map(|role| self.models.get(role));
        let files =
            models.flat_map(|model| model.weights.iter().chain([&model.file]).chain(&model.float_graph));
        let mut files: Vec<&File> = files.chain(self.tokenizer.file()).collect();
        files.sort_unstable_by_key(|file| &file.name);
        files.dedup_by_key(|file| &file.name);
        files
    }
}

/// The calibration of a set of models for each kind of prompt. Without a calibration, cosines are used as in
/// upstream's validation service.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Calibrations {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<Calibration>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub image: Option<Calibration>,
}

impl Calibrations {
    /// The calibration for a kind of prompt.
    pub const fn of(&self, prompt: PromptKind) -> Option<Calibration> {
        match prompt {
            PromptKind::Text => self.text,
            PromptKind::Image => self.image,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Models {
    /// Embeds views, for comparison with a text prompt.
    pub clip_image: Model,
    /// Embeds a text prompt, for comparison with views.
    pub clip_text: Model,
    /// Embeds views and prompt images, for comparison with each other.
    pub image_image: Model,
    /// Rates the quality of views.
    pub iqa: Model,
    /// Measures the perceptual distance of neighbouring views.
    pub lpips: Model,
}

impl Models {
    /// The model of a role.
    pub fn get(&self, role: Role) -> &Model {
        match role {
            Role::ClipImage => &self.clip_image,
            Role::ClipText => &self.clip_text,
            Role::ImageImage => &self.image_image,
            Role::Iqa => &self.iqa,
            Role::Lpips => &self.lpips,
        }
    }
}

/// The vocabulary of the tokenizer.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Vocabulary {
    /// No merges: every byte is a token.
    Bytes,
    /// CLIP's: a gzip-compressed merge list such as `bpe_simple_vocab_16e6.txt.gz`.
    Merges(File),
    /// `SigLIP` 2's: one token on each line.
    Tokens(File),
}

impl Vocabulary {
    /// The file of the vocabulary, if there is one.
    pub fn file(&self) -> Option<&File> {
        match self {
            Self::Bytes => None,
            Self::Merges(file) | Self::Tokens(file) => Some(file),
        }
    }
}

/// A file of the models folder.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct File {
    /// A plain name inside the folder.
    pub name: String,
    /// The file's SHA-256 in lower-case hex.
    pub sha256: String,
}

/// A model's file, inputs and outputs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Model {
    /// The ONNX graph. Two models that share a graph also share a session.
    pub file: File,
    /// If `file` multiplies integers, which CUDA cannot: a graph that computes the same in floats, from the same `weights`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub float_graph: Option<File>,
    /// The files in the same folder that hold the graph's weights, unless the weights are embedded.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub weights: Vec<File>,
    pub inputs: Vec<Tensor>,
    pub outputs: Vec<Tensor>,
    /// The indices of the views that the model receives. An empty list means all views.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub views: Vec<usize>,
    /// The preprocessing of pixels inside the graph; `None` for models that take no pixels.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preprocessing: Option<Preprocessing>,
}

impl Model {
    /// The shape of the output for `count` frames or texts.
    pub(crate) fn output_shape(&self, count: i64) -> Vec<i64> {
        let dimensions = self.outputs.iter().flat_map(|tensor| &tensor.shape);
        let length = |dimension: &Dimension| match dimension {
            Dimension::Fixed(length) => *length,
            Dimension::Free(_) => count,
        };
        dimensions.map(length).collect()
    }

    /// The number of values that the model outputs for one frame or text.
    fn output_length(&self) -> i64 {
        self.output_shape(1).iter().product()
    }

    /// The number of tokens that the model takes.
    pub fn context(&self) -> usize {
        let lengths = self.inputs.iter().flat_map(|tensor| &tensor.shape);
        let mut fixed = lengths.filter_map(|dimension| match dimension {
            Dimension::Fixed(length) => usize::try_from(*length).ok(),
            Dimension::Free(_) => None,
        });
        fixed.next_back().unwrap_or_default()
    }
}

/// An input or output of a graph.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Tensor {
    /// The name in the graph.
    pub name: String,
    pub dtype: Dtype,
    pub shape: Vec<Dimension>,
}

/// The element types of the graphs' inputs and outputs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Dtype {
    /// 8-bit pixels.
    U8,
    /// Token ids.
    I64,
    /// All outputs.
    F32,
}

/// A dimension with a fixed length, or with a name and any length.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Dimension {
    Fixed(i64),
    /// Any length; the text is the dimension's name.
    Free(String),
}

/// Describes the preprocessing inside the graph, for people who compare or convert weights. No code uses these values.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Preprocessing {
    /// Side length of the network's input in pixels.
    pub size_px: u32,
    /// The filter for resizing to that size, such as `bicubic`.
    pub filter: String,
    /// Mean per channel, subtracted after division by 255.
    pub mean: [f64; 3],
    /// Standard deviation per channel, by which the difference is divided.
    pub std: [f64; 3],
}
