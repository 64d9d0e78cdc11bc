//! The errors of reading and verifying a models folder.

use std::io;
use std::path::PathBuf;

use super::role::Role;
use super::{MANIFEST_BYTES_MAX, advice};
use crate::tokenizer::TokenizerError;
use crate::views::VIEW_COUNT;

/// Why a models folder is invalid.
#[derive(Debug, thiserror::Error)]
pub enum ManifestError {
    /// There is no such folder, or it has no manifest.
    #[error("there are no models in `{}`: {}", .0.display(), advice::for_no_models(.0))]
    NoModels(PathBuf),
    /// The folder has a version of the open set that no longer runs.
    #[error(
        "`{}` contains {version}, which sn17 no longer runs; name the set `open` instead, or a new folder that `sn17 models get --to DIR` \
         has filled",
        folder.display()
    )]
    Retired { folder: PathBuf, version: &'static str },
    /// The rules against tricks lack the sections that they rely on.
    #[error("`{}` has `tricks`, so it also needs `subjects` and `\"own_views_only\": true`", .0.display())]
    IncompleteTricks(PathBuf),
    /// A file that the manifest lists is missing.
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
    /// A model's list of views is invalid for its role.
    #[error("`{role}` looks at the views {views:?}; it must be different ones of 0 to {last}, and all of them for `lpips`, or two neighbours", last = VIEW_COUNT - 1)]
    Views {
        role: Role,
        /// The views in the manifest.
        views: Vec<usize>,
    },
    /// A calibration's offset or scale is out of range.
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
    /// The vocabulary cannot be used.
    #[error(transparent)]
    Tokenizer(#[from] TokenizerError),
}
