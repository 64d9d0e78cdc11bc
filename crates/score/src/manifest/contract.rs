//! The tensors that each role requires, and the comparison of manifests and graphs with those requirements.

use super::error::ManifestError;
use super::role::Role;
use super::{Dimension, Dtype, Tensor};
use crate::views::VIEW_SIZE_PX;

impl Role {
    /// The inputs and outputs that a model of this role must have, with the names that our own graphs use.
    ///
    /// The numbers of tokens and the lengths of embeddings match upstream's models: 77 and 768 for `OpenCLIP`
    /// `convnext_large_d`, 1280 for LLM2CLIP. Another set may use other lengths, and may accept frames of any size.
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

fn tensor(name: &str, dtype: Dtype, batch: &str, rest: &[i64]) -> Tensor {
    let fixed = rest.iter().map(|&length| Dimension::Fixed(length));
    let shape = [Dimension::Free(batch.to_owned())].into_iter().chain(fixed).collect();
    Tensor { name: name.to_owned(), dtype, shape }
}

/// Whether a manifest's tensor satisfies the role's contract. The tensor may have any name.
pub(super) fn fits_contract(found: &Tensor, expected: &Tensor) -> bool {
    // The length of a vector or a text, which each set of models chooses for itself.
    let has_own_length = ["embeddings", "tokens"].contains(&expected.name.as_str());
    let is_shape_right = found.shape.len() == expected.shape.len()
        && found.shape.iter().zip(&expected.shape).all(|pair| match pair {
            (Dimension::Fixed(found), Dimension::Fixed(expected)) => {
                found == expected || (has_own_length && *found > 0)
            }
            (Dimension::Free(_), Dimension::Free(_)) => true,
            // A graph for frames of any size also accepts the rendered views.
            (Dimension::Free(_), Dimension::Fixed(expected)) => {
                usize::try_from(*expected).is_ok_and(|expected| expected == VIEW_SIZE_PX)
            }
            (Dimension::Fixed(_), Dimension::Free(_)) => false,
        });
    found.dtype == expected.dtype && is_shape_right
}

/// Whether a graph's tensor matches the manifest. The names of dynamic dimensions are ignored.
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

/// Formats tensors as text, such as `frames u8 [n, 518, 518, 3]`, separated by commas.
fn describe(tensors: &[Tensor]) -> String {
    let all: Vec<String> = tensors.iter().map(describe_tensor).collect();
    if all.is_empty() { "none".to_owned() } else { all.join(", ") }
}

fn describe_tensor(tensor: &Tensor) -> String {
    let dtype = match tensor.dtype {
        Dtype::U8 => "u8",
        Dtype::I64 => "i64",
        Dtype::F32 => "f32",
    };
    let shape: Vec<String> = tensor.shape.iter().map(describe_dimension).collect();
    format!("`{}` {dtype} [{}]", tensor.name, shape.join(", "))
}

fn describe_dimension(dimension: &Dimension) -> String {
    match dimension {
        Dimension::Fixed(length) => length.to_string(),
        Dimension::Free(name) if name.is_empty() => "?".to_owned(),
        Dimension::Free(name) => name.clone(),
    }
}
