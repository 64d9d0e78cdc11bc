//! The manifest `models.json`: the files of a models folder, and the inputs and outputs of each model.
//!
//! The inputs and outputs of each role follow a contract ([`Role::contract`]). A manifest repeats them with the names and
//! lengths that its graphs use, and the graph itself must match the manifest when a session is created from it.
//!
//! What differs between sets of models is in the manifest too: the tokenizer, the languages that the text model reads, which
//! views each model looks at, and how its cosines become an alignment. The score formula is the same for all sets.

mod advice;

use std::fmt;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::{fs, io};

use ring::digest::{self, SHA256};
use serde::{Deserialize, Serialize};
use sn17_core::scoring::{Calibration, PromptKind};
use sn17_core::state::ModelSet;

use crate::advice::BrokenLink;
use crate::flaw::Flaw;
pub use crate::language::Languages;
use crate::subject::rules::Subjects;
use crate::tokenizer::{ClipTokenizer, Tokenizer, TokenizerError, UnigramTokenizer};
use crate::tricks::rules::Rules;
use crate::views::{VIEW_COUNT, VIEW_SIZE_PX};
pub use advice::for_damage;

/// The manifest's file name inside a models folder.
pub const FILE_NAME: &str = "models.json";
/// Maximum size of a manifest in bytes.
const MANIFEST_BYTES_MAX: u64 = 1 << 20;

/// Why a models folder is invalid.
#[derive(Debug, thiserror::Error)]
pub enum ManifestError {
    /// There is no such folder, or it has no manifest.
    #[error("there are no models in `{}`: {}", .0.display(), advice::for_no_models(.0))]
    NoModels(PathBuf),
    /// A file that the manifest names is not there.
    #[error("`{}` is missing; {advice}", path.display())]
    Missing { path: PathBuf, advice: String },
    /// A file of the folder cannot be read.
    #[error("cannot read `{}`", path.display())]
    Read {
        path: PathBuf,
        /// The error of the operating system.
        source: io::Error,
    },
    /// The manifest is larger than allowed.
    #[error("`{}` is larger than {MANIFEST_BYTES_MAX} bytes", .0.display())]
    TooLarge(PathBuf),
    /// The manifest is not valid JSON of the expected form.
    #[error("`{}` is not a model manifest", path.display())]
    Parse { path: PathBuf, source: serde_json::Error },
    /// A file name is not a plain name but a path, which could lead out of the folder.
    #[error("the file name `{0}` in the manifest is not a plain name")]
    FileName(String),
    /// A file's checksum differs from the manifest.
    #[error("`{}` has sha256 {found}, the manifest says {expected}: it is damaged; {advice}", path.display())]
    Checksum { path: PathBuf, expected: String, found: String, advice: String },
    /// The inputs or outputs do not match the role's contract.
    #[error("{subject} of `{role}` has {side} {found}, expected {expected}")]
    Contract {
        role: Role,
        /// "the manifest" or "the graph".
        subject: &'static str,
        /// "inputs" or "outputs".
        side: &'static str,
        found: String,
        expected: String,
    },
    /// Two models whose vectors are compared give vectors of different lengths.
    #[error(
        "`clip_image` gives vectors of {image} figures and `clip_text` of {text}, so they cannot be compared"
    )]
    VectorLengths {
        /// The length of the views' vectors.
        image: i64,
        /// The length of the texts' vectors.
        text: i64,
    },
    /// The views that a model looks at are not views of a splat.
    #[error("`{role}` looks at the views {views:?}; it must be different ones of 0 to {last}, and all of them for `lpips`, or two neighbours", last = VIEW_COUNT - 1)]
    Views {
        role: Role,
        /// The views in the manifest.
        views: Vec<usize>,
    },
    /// A calibration makes no alignment of a cosine.
    #[error(
        "the calibration for {prompts} has offset {offset} and scale {scale}; the offset must be a cosine, from -1 to 1, and \
         the scale above 0 and at most 2"
    )]
    Calibration {
        /// "texts" or "pictures".
        prompts: &'static str,
        offset: f64,
        scale: f64,
    },
    /// The list of languages cannot be used.
    #[error("`languages` in the manifest is wrong: {0}")]
    Languages(String),
    /// The vocabulary cannot be used.
    #[error(transparent)]
    Tokenizer(#[from] TokenizerError),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Manifest {
    /// The name of this set of weights, recorded with every score.
    pub version: String,
    /// Whether the weights are synthetic, so that scores say nothing about real objects.
    pub synthetic: bool,
    /// Which set it is. Without it the original's, or a synthetic one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set: Option<ModelSet>,
    pub tokenizer: Vocabulary,
    /// The languages that the text tower reads.
    #[serde(default)]
    pub languages: Languages,
    /// How cosines become an alignment with the prompt.
    #[serde(default)]
    pub calibration: Calibrations,
    /// The rules against tricks, if the set has any. With them the networks look at an object's own views.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tricks: Option<Rules>,
    /// How a set with such rules finds the subjects of prompts, if it does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subjects: Option<Subjects>,
    /// What the built-in judge marks down beyond the quality, in a set that finds subjects.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub judged_flaws: Vec<Flaw>,
    /// The models, one per role.
    pub models: Models,
}

/// The calibration of a set of models for each kind of prompt. Without one the cosines are used as the original's
/// validation service does.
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
    /// Embeds views, for comparison with a text.
    pub clip_image: Model,
    /// Embeds a text, for comparison with views.
    pub clip_text: Model,
    /// Embeds views and prompt pictures, for comparison with each other.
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
    /// `SigLIP`'s: pieces of words with their probabilities, a `tokenizer.json` of the kind `Unigram`.
    Unigram(File),
}

impl Vocabulary {
    /// The file of the vocabulary, if there is one.
    pub fn file(&self) -> Option<&File> {
        match self {
            Self::Bytes => None,
            Self::Merges(file) | Self::Unigram(file) => Some(file),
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
    /// The ONNX graph. Two models may share one, and then also a session.
    pub file: File,
    /// The files in the same folder that hold the graph's weights, if it does not hold them itself.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub weights: Vec<File>,
    pub inputs: Vec<Tensor>,
    pub outputs: Vec<Tensor>,
    /// The views that the model looks at, by number; all of them if the list is empty.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub views: Vec<usize>,
    /// The preprocessing of pixels inside the graph; `None` for models that take no pixels.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preprocessing: Option<Preprocessing>,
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

/// The purpose of a model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Maps views to unit vectors that can be compared with those of texts (originally `OpenCLIP` `convnext_large_d`).
    ClipImage,
    /// Maps texts to unit vectors that can be compared with those of views (originally `OpenCLIP` `convnext_large_d`).
    ClipText,
    /// Maps views and prompt pictures to unit vectors (originally LLM2CLIP-Openai-L-14-336).
    ImageImage,
    /// Maps views to a quality in 0..=1 (originally DINOv2-small with a linear head and a sigmoid).
    Iqa,
    /// Computes the perceptual distance of each view to the next one, and of the last to the first (originally LPIPS on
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

    /// The inputs and outputs that a model of this role must have, with the names that our own graphs use.
    ///
    /// The numbers of tokens and the lengths of embeddings are those of the original's networks: 77 and 768 for `OpenCLIP`
    /// `convnext_large_d`, 1280 for LLM2CLIP. Another set may have others. It may also take frames of any size.
    pub fn contract(self) -> (Vec<Tensor>, Vec<Tensor>) {
        let frames = || vec![tensor("frames", Dtype::U8, "n", &[518, 518, 3])];
        let floats = |name: &str, batch: &str, rest: &[i64]| tensor(name, Dtype::F32, batch, rest);
        match self {
            Self::ClipImage => (frames(), vec![floats("embeddings", "n", &[768])]),
            Self::ClipText => {
                (vec![tensor("tokens", Dtype::I64, "b", &[77])], vec![floats("embeddings", "b", &[768])])
            }
            Self::ImageImage => {
                let shape = ["n", "h", "w"].map(|name| Dimension::Free(name.to_owned()));
                let shape = shape.into_iter().chain([Dimension::Fixed(3)]).collect();
                let images = Tensor { name: "images".to_owned(), dtype: Dtype::U8, shape };
                (vec![images], vec![floats("embeddings", "n", &[1280])])
            }
            Self::Iqa => (frames(), vec![floats("quality", "n", &[])]),
            Self::Lpips => (frames(), vec![floats("distance", "n", &[])]),
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name())
    }
}

fn tensor(name: &str, dtype: Dtype, batch: &str, rest: &[i64]) -> Tensor {
    let fixed = rest.iter().map(|&length| Dimension::Fixed(length));
    let shape = [Dimension::Free(batch.to_owned())].into_iter().chain(fixed).collect();
    Tensor { name: name.to_owned(), dtype, shape }
}

impl Manifest {
    /// Reads a folder's manifest and checks its inputs and outputs against the roles' contracts. Does not read the
    /// models.
    ///
    /// # Errors
    /// If the manifest is missing or invalid, or describes models that do not fit their roles.
    pub fn read(folder: &Path) -> Result<Self, ManifestError> {
        let path = folder.join(FILE_NAME);
        let read_error = |source: io::Error| {
            if matches!(source.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) {
                return ManifestError::NoModels(folder.to_owned());
            }
            ManifestError::Read { path: path.clone(), source }
        };
        if fs::metadata(&path).map_err(read_error)?.len() > MANIFEST_BYTES_MAX {
            return Err(ManifestError::TooLarge(path));
        }
        let text = fs::read(&path).map_err(read_error)?;
        let manifest: Self = serde_json::from_slice(&text)
            .map_err(|source| ManifestError::Parse { path: path.clone(), source })?;
        for role in Role::ALL {
            let model = manifest.models.get(role);
            let (inputs, outputs) = role.contract();
            check_tensors(role, "the manifest", "inputs", &model.inputs, &inputs, fits_contract)?;
            check_tensors(role, "the manifest", "outputs", &model.outputs, &outputs, fits_contract)?;
            check_views(role, &model.views)?;
        }
        manifest.check_vectors()?;
        if let Languages::Listed(listed) = &manifest.languages {
            listed.check(manifest.models.clip_text.answer_length()).map_err(ManifestError::Languages)?;
        }
        check_calibration("texts", manifest.calibration.text)?;
        check_calibration("pictures", manifest.calibration.image)?;
        Ok(manifest)
    }

    /// The set that scores are labelled with.
    pub fn set(&self) -> ModelSet {
        if self.synthetic { ModelSet::Synthetic } else { self.set.unwrap_or_default() }
    }

    fn check_vectors(&self) -> Result<(), ManifestError> {
        let [image, text] =
            [Role::ClipImage, Role::ClipText].map(|role| self.models.get(role).answer_length());
        if image == text { Ok(()) } else { Err(ManifestError::VectorLengths { image, text }) }
    }

    /// Returns the path of a role's graph, after verifying the checksums of the graph and of its weights. Files in
    /// `checked` are not read again, and the others are added to it: several graphs may refer to the same weights.
    ///
    /// # Errors
    /// If a file cannot be read, or its checksum differs from the manifest.
    pub fn model_path(
        &self,
        folder: &Path,
        role: Role,
        checked: &mut Vec<File>,
    ) -> Result<PathBuf, ManifestError> {
        let model = self.models.get(role);
        for file in model.weights.iter().chain([&model.file]) {
            if !checked.contains(file) {
                self.checked_path(folder, file)?;
                checked.push(file.clone());
            }
        }
        Ok(folder.join(&model.file.name))
    }

    /// Creates the tokenizer with the manifest's vocabulary.
    ///
    /// # Errors
    /// If the vocabulary cannot be read, has another checksum than in the manifest, or is malformed.
    pub fn tokenizer(&self, folder: &Path) -> Result<Tokenizer, ManifestError> {
        Ok(match &self.tokenizer {
            Vocabulary::Bytes => Tokenizer::Clip(Box::new(ClipTokenizer::bytes_only())),
            Vocabulary::Merges(file) => {
                Tokenizer::Clip(Box::new(ClipTokenizer::from_gzip_file(&self.checked_path(folder, file)?)?))
            }
            Vocabulary::Unigram(file) => {
                Tokenizer::Unigram(UnigramTokenizer::from_file(&self.checked_path(folder, file)?)?)
            }
        })
    }

    /// Verifies the checksum of every file.
    ///
    /// # Errors
    /// If a file cannot be read, or its checksum differs from the manifest.
    pub fn check_files(&self, folder: &Path) -> Result<(), ManifestError> {
        self.files().into_iter().try_for_each(|file| self.checked_path(folder, file).map(|_path| ()))
    }

    /// Returns a file's path, after verifying its name and its checksum.
    fn checked_path(&self, folder: &Path, file: &File) -> Result<PathBuf, ManifestError> {
        let is_plain = !file.name.is_empty()
            && Path::new(&file.name).file_name().is_some_and(|name| *name == *file.name);
        if !is_plain {
            return Err(ManifestError::FileName(file.name.clone()));
        }
        let (path, advice) = (folder.join(&file.name), || for_damage(self, folder));
        if path.try_exists().is_ok_and(|exists| !exists) {
            let advice = BrokenLink::above(&path).map_or_else(advice, |link| link.to_string());
            return Err(ManifestError::Missing { path, advice });
        }
        let found = sha256_file(&path)?;
        if found != file.sha256 {
            return Err(ManifestError::Checksum {
                path,
                expected: file.sha256.clone(),
                found,
                advice: advice(),
            });
        }
        Ok(path)
    }

    /// Every file that the manifest names, each one once.
    pub fn files(&self) -> Vec<&File> {
        let models = Role::ALL.into_iter().map(|role| self.models.get(role));
        let files = models.flat_map(|model| model.weights.iter().chain([&model.file]));
        let mut files: Vec<&File> = files.chain(self.tokenizer.file()).collect();
        files.sort_unstable_by_key(|file| &file.name);
        files.dedup_by_key(|file| &file.name);
        files
    }
}

impl Model {
    /// The shape of the output for `count` frames or texts.
    pub(crate) fn answer_shape(&self, count: i64) -> Vec<i64> {
        let dimensions = self.outputs.iter().flat_map(|tensor| &tensor.shape);
        let length = |dimension: &Dimension| match dimension {
            Dimension::Fixed(length) => *length,
            Dimension::Free(_) => count,
        };
        dimensions.map(length).collect()
    }

    /// The number of figures that the model gives for one frame or text.
    fn answer_length(&self) -> i64 {
        self.answer_shape(1).iter().product()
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

/// Whether a manifest's tensor fits that of its role's contract. Its name is free.
fn fits_contract(found: &Tensor, expected: &Tensor) -> bool {
    // The length of a vector or a text, which each set of models chooses for itself.
    let has_own_length = ["embeddings", "tokens"].contains(&expected.name.as_str());
    let is_shape_right = found.shape.len() == expected.shape.len()
        && found.shape.iter().zip(&expected.shape).all(|pair| match pair {
            (Dimension::Fixed(found), Dimension::Fixed(expected)) => {
                found == expected || (has_own_length && *found > 0)
            }
            (Dimension::Free(_), Dimension::Free(_)) => true,
            // A graph for frames of any size takes ours, too.
            (Dimension::Free(_), Dimension::Fixed(expected)) => {
                usize::try_from(*expected).is_ok_and(|expected| expected == VIEW_SIZE_PX)
            }
            (Dimension::Fixed(_), Dimension::Free(_)) => false,
        });
    found.dtype == expected.dtype && is_shape_right
}

/// Whether a graph's tensor is that of its manifest. Names of free lengths do not count.
pub(crate) fn is_same_tensor(found: &Tensor, expected: &Tensor) -> bool {
    let is_same = |(found, expected): (&Dimension, &Dimension)| match (found, expected) {
        (Dimension::Fixed(found), Dimension::Fixed(expected)) => found == expected,
        (Dimension::Free(_), Dimension::Free(_)) => true,
        (Dimension::Fixed(_), Dimension::Free(_)) | (Dimension::Free(_), Dimension::Fixed(_)) => false,
    };
    found.name == expected.name
        && found.dtype == expected.dtype
        && found.shape.len() == expected.shape.len()
        && found.shape.iter().zip(&expected.shape).all(is_same)
}

/// Compares inputs or outputs one by one.
pub(crate) fn check_tensors(
    role: Role,
    subject: &'static str,
    side: &'static str,
    found: &[Tensor],
    expected: &[Tensor],
    agrees: fn(&Tensor, &Tensor) -> bool,
) -> Result<(), ManifestError> {
    if found.len() == expected.len()
        && found.iter().zip(expected).all(|(found, expected)| agrees(found, expected))
    {
        return Ok(());
    }
    Err(ManifestError::Contract { role, subject, side, found: describe(found), expected: describe(expected) })
}

/// The distance compares each view with the next one, so it needs all of them, or two neighbours.
fn check_views(role: Role, views: &[usize]) -> Result<(), ManifestError> {
    let is_new = |(index, view): (usize, &usize)| *view < VIEW_COUNT && !views[..index].contains(view);
    let takes_some = match role {
        Role::ClipImage | Role::ImageImage | Role::Iqa => true,
        Role::Lpips => matches!(views, [one, other] if one.abs_diff(*other) == 1),
        Role::ClipText => false,
    };
    if views.is_empty() || (takes_some && views.iter().enumerate().all(is_new)) {
        return Ok(());
    }
    Err(ManifestError::Views { role, views: views.to_vec() })
}

fn check_calibration(prompts: &'static str, calibration: Option<Calibration>) -> Result<(), ManifestError> {
    let Some(Calibration { offset, scale }) = calibration else { return Ok(()) };
    if (-1.0..=1.0).contains(&offset) && scale > 0.0 && scale <= 2.0 {
        return Ok(());
    }
    Err(ManifestError::Calibration { prompts, offset, scale })
}

/// Formats tensors as text, such as `frames u8 [n, 518, 518, 3]`, separated by commas.
fn describe(tensors: &[Tensor]) -> String {
    let one = |tensor: &Tensor| {
        let dtype = match tensor.dtype {
            Dtype::U8 => "u8",
            Dtype::I64 => "i64",
            Dtype::F32 => "f32",
        };
        let dimension = |dimension: &Dimension| match dimension {
            Dimension::Fixed(length) => length.to_string(),
            Dimension::Free(name) if name.is_empty() => "?".to_owned(),
            Dimension::Free(name) => name.clone(),
        };
        let shape: Vec<String> = tensor.shape.iter().map(dimension).collect();
        format!("`{}` {dtype} [{}]", tensor.name, shape.join(", "))
    };
    let all: Vec<String> = tensors.iter().map(one).collect();
    if all.is_empty() { "none".to_owned() } else { all.join(", ") }
}

/// The lower-case hex SHA-256 of some bytes.
pub fn sha256_hex(bytes: &[u8]) -> String {
    hex::encode(digest::digest(&SHA256, bytes))
}

/// The lower-case hex SHA-256 of a file, which is read in pieces, since real weights have more than a gigabyte.
pub fn sha256_file(path: &Path) -> Result<String, ManifestError> {
    let read_error = |source| ManifestError::Read { path: path.to_owned(), source };
    let mut hasher = digest::Context::new(&SHA256);
    let mut reader = fs::File::open(path).map_err(read_error)?;
    let mut piece = vec![0; 1 << 20];
    loop {
        let length = reader.read(&mut piece).map_err(read_error)?;
        if length == 0 {
            break;
        }
        hasher.update(&piece[..length]);
    }
    Ok(hex::encode(hasher.finish()))
}
