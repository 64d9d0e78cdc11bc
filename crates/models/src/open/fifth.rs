//! The fifth edition: the fourth one's `DINOv2` and rules, with `SigLIP` in 7 bits, float graphs for GPUs, and LPIPS.

mod details;

use std::num::NonZero;
use std::path::Path;

use sn17_score::Manifest;
use sn17_score::manifest::Models;
use sn17_score::subject::Subjects;

use super::tensors::Tensors;
use super::weighted_graph::{Storage, WeightedGraph};
use super::{CONVERTED, Edition, OpenError, siglip, third, write_graph};

/// `SigLIP`'s graphs for images and for texts that compute in floats.
pub(super) const FLOAT_GRAPHS: [&str; 2] = ["siglip_image.float.onnx", "siglip_text.float.onnx"];

/// Three pairs of views, a third of a turn apart. On 13 generated objects, the scores are within 0.001 of those with all pairs.
const SSIM_STEP: Option<NonZero<usize>> = NonZero::new(5);

/// The manifest, from one with the fifth edition's files and the fourth one's rules.
pub(super) fn manifest(of_fourth: Manifest) -> Manifest {
    let subjects =
        of_fourth.subjects.map(|subjects| Subjects { details: Some(details::rules()), ..subjects });
    Manifest { version: Edition::Five.name().to_owned(), subjects, ssim_step: SSIM_STEP, ..of_fourth }
}

/// Writes the [`FLOAT_GRAPHS`], which read the weights of the integer graphs, and names them in `models`.
pub(super) fn add_float_graphs(
    models: &mut Models,
    published: &Tensors,
    folder: &Path,
) -> Result<(), OpenError> {
    let network = |name| WeightedGraph::new(published, Storage::Restored { name, next_offset: 0 });
    let Models { clip_image, clip_text, .. } = models;
    let image = siglip::image(network(CONVERTED[0]), &clip_image.inputs, &clip_image.outputs[0])?;
    let text =
        siglip::text(network(CONVERTED[1]), &third::STATES_AFTER, &clip_text.inputs, &clip_text.outputs[0])?;
    clip_image.float_graph = Some(write_graph(folder, FLOAT_GRAPHS[0], &image.graph)?);
    clip_text.float_graph = Some(write_graph(folder, FLOAT_GRAPHS[1], &text.graph)?);
    Ok(())
}
