//! The open set: networks under open licences that anybody may download and use.
//!
//! `SigLIP` 2 compares views with a text, `DINOv2` with a picture and rates their quality, and LPIPS compares neighbouring views.
//! The graphs are written here, node by node. Their weights are converted from the published files, with the matrices in 7, 8 or
//! 16 bits.

mod converted;
mod dinov2;
mod head;
mod integers;
mod layers;
mod lpips;
mod merging;
mod quality;
mod siglip;
mod subjects;
mod tensors;
mod tricks;
mod vocabulary;
mod weighted_graph;

use std::borrow::Cow;
use std::io;
use std::path::{Path, PathBuf};

use crate::download::Remote;
use crate::files::{WriteError, replace};
use converted::Converted;
use sn17_core::scoring::Calibration;
use sn17_core::state::ModelSet;
use sn17_score::manifest::{
    Calibrations, Dimension, FILE_NAME, File, Manifest, ManifestError, Model, Models, Preprocessing, Role,
    Tensor, Vocabulary, sha256_hex,
};
pub use subjects::grammar;
use tensors::Tensors;
pub use tensors::TensorsError;
use weighted_graph::{Bits, Finished, Storage, WeightedGraph};

/// The set's `version` in its manifest, and its folder in the cache. Any change of a file needs a new version, because the scores of
/// different files cannot be compared.
pub const VERSION: &str = "open-7";
/// The licences of its networks, as their publishers state them. VGG-16 is under BSD-3-Clause, and the linear weights of LPIPS are
/// under BSD-2-Clause.
pub const LICENCE: &str = "Apache-2.0, BSD";
/// The size of its folder, to within a megabyte.
pub const BYTES: u64 = 459_500_000;

const SIGLIP: Remote = Remote {
    url: Cow::Borrowed(
        "https://huggingface.co/google/siglip2-base-patch16-224/resolve/75de2d55ec2d0b4efc50b3e9ad70dba96a7b2fa2/model.safetensors",
    ),
    name: Cow::Borrowed("siglip2-base-patch16-224.safetensors"),
    bytes: 1_500_800_904,
    whole_bytes: None,
    sha256: Cow::Borrowed("612923381c76ec5a9bed335d1c48827e3f2e506ac31b044b63b2031fadee6a0b"),
};
const TOKENIZER: Remote = Remote {
    url: Cow::Borrowed(
        "https://huggingface.co/google/siglip2-base-patch16-224/resolve/75de2d55ec2d0b4efc50b3e9ad70dba96a7b2fa2/tokenizer.json",
    ),
    name: Cow::Borrowed("siglip2-base-patch16-224.tokenizer.json"),
    bytes: 34_363_039,
    whole_bytes: None,
    sha256: Cow::Borrowed("cb9140fae3ac5122c972d37adf83e1248471a38147ad76f8215c8872c6fd8322"),
};
const DINOV2: Remote = Remote {
    url: Cow::Borrowed(
        "https://huggingface.co/facebook/dinov2-small/resolve/ed25f3a31f01632728cabb09d1542f84ab7b0056/model.safetensors",
    ),
    name: Cow::Borrowed("dinov2-small.safetensors"),
    bytes: 88_249_960,
    whole_bytes: None,
    sha256: Cow::Borrowed("ae1e99fcefd534ed978cdeb8326f08030c96e28b7a81ffcbc98a857c84d14be1"),
};

/// The start of VGG-16's file: its header and the convolutions. The other nine tenths are a classifier, which LPIPS does not use.
const VGG: Remote = Remote {
    url: Cow::Borrowed(
        "https://huggingface.co/timm/vgg16.tv_in1k/resolve/b8d8aa2dd860af9233c8c67385a8097fd6c35d3f/model.safetensors",
    ),
    name: Cow::Borrowed("vgg16-convolutions.bin"),
    bytes: 58_861_562,
    whole_bytes: Some(553_432_986),
    sha256: Cow::Borrowed("d7d175e1efcf3c245e9f8f2dd2643071784a0867e18e7ace320ddc2836fae3ff"),
};

/// The published files that the set is made of. Each is named by a commit, since its publisher may replace the file on a branch.
pub const PUBLISHED: [Remote; 4] = [TOKENIZER, DINOV2, SIGLIP, VGG];

const TOKENS: &str = "siglip_text.tokens";
const GRAPHS: [&str; 4] = ["siglip_image.onnx", "siglip_text.onnx", "dinov2.onnx", "lpips.onnx"];
/// The weights of each of the [`GRAPHS`].
const WEIGHTS: [&str; 4] = ["siglip_image.weights", "siglip_text.weights", "dinov2.weights", "lpips.weights"];
/// `SigLIP`'s graphs for images and for texts that compute in floats, from the same weights.
const FLOAT_GRAPHS: [&str; 2] = ["siglip_image.float.onnx", "siglip_text.float.onnx"];

/// The views that the networks look at: one from the front and one from the side. More of them make no better scores.
const VIEWS: [usize; 2] = [1, 5];
/// The distance is a fortieth of the score, so one pair of views stands for all.
const COMPARED_VIEWS: [usize; 2] = [1, 2];
/// The least alignment of the default policy, 0.3, needs a cosine at the text's level, or a likeness of 0.38 with a picture. A usual right
/// object has an alignment of 0.9.
const CALIBRATION: Calibrations = Calibrations {
    text: Some(Calibration { offset: -0.3 * 0.087, scale: 0.087 }),
    image: Some(Calibration { offset: 0.2, scale: 0.6 }),
};

/// Why the set cannot be made of its published files.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// A published file is missing or damaged.
    #[error(transparent)]
    Tensors(#[from] TensorsError),
    /// The published vocabulary is missing or damaged.
    #[error("cannot read the vocabulary `{}`", path.display())]
    Vocabulary { path: PathBuf, source: io::Error },
    /// A file cannot be written.
    #[error(transparent)]
    Write(#[from] WriteError),
    /// The finished folder is not as it should be.
    #[error(transparent)]
    Manifest(#[from] ManifestError),
}

/// The names of all files of the set, the manifest last.
pub fn file_names() -> Vec<String> {
    let written = WEIGHTS.into_iter().chain(GRAPHS).chain(FLOAT_GRAPHS).chain([TOKENS, FILE_NAME]);
    written.map(str::to_owned).collect()
}

/// Writes the set to `folder`, which must exist, from the [`PUBLISHED`] files in `published`, which are only read. The manifest is
/// written last.
///
/// # Errors
/// If a published file is missing or not whole, or the folder cannot be written.
pub fn write(published: &Path, folder: &Path) -> Result<Manifest, OpenError> {
    let siglip = Tensors::open(&published.join(&*SIGLIP.name))?;
    let [clip_image, clip_text] = write_siglip(&siglip, folder)?;
    let [image_image, iqa] = write_dinov2(&Tensors::open(&published.join(&*DINOV2.name))?, folder)?;
    let lpips = write_lpips(&Tensors::open_start(&published.join(&*VGG.name), Some(VGG.bytes))?, folder)?;
    let path = published.join(&*TOKENIZER.name);
    let tokens = vocabulary::tokens(&path).map_err(|source| OpenError::Vocabulary { path, source })?;
    let tokens = write_file(folder, TOKENS, tokens.as_bytes())?;
    let models = Models { clip_image, clip_text, image_image, iqa, lpips };
    replace(folder, FILE_NAME, &manifest_json(tokens, models))?;
    Ok(Manifest::read(folder)?)
}

fn manifest_json(tokens: File, models: Models) -> Vec<u8> {
    let manifest = Manifest {
        version: VERSION.to_owned(),
        synthetic: false,
        set: Some(ModelSet::Open),
        tokenizer: Vocabulary::Tokens(tokens),
        calibration: CALIBRATION,
        tricks: Some(tricks::rules()),
        subjects: Some(subjects::rules()),
        judged_flaws: quality::judged_flaws(),
        own_views_only: true,
        damage: Some(quality::damage()),
        models,
    };
    let mut json = serde_json::to_vec_pretty(&manifest).expect("a manifest has only string keys");
    json.push(b'\n');
    json
}

/// Returns the models for views and for texts.
fn write_siglip(published: &Tensors, folder: &Path) -> Result<[Model; 2], OpenError> {
    let restored = |name| WeightedGraph::new(published, Storage::Restored { name, next_offset: 0 });

    let (inputs, outputs) = contract_of(Role::ClipImage, siglip::WIDTH);
    let graph = siglip::image(converted(published, folder, WEIGHTS[0], Bits::Seven)?, &inputs, &outputs[0])?;
    let floats = siglip::image(restored(WEIGHTS[0]), &inputs, &outputs[0])?;
    let image = Model {
        float_graph: Some(write_file(folder, FLOAT_GRAPHS[0], &floats.graph)?),
        views: VIEWS.into(),
        preprocessing: Some(preprocessing(siglip::SIDE_PX, siglip::HALF, siglip::HALF)),
        ..write_model(folder, GRAPHS[0], graph, (inputs, outputs))?
    };

    let (mut inputs, outputs) = contract_of(Role::ClipText, siglip::WIDTH);
    set_length(&mut inputs, siglip::CONTEXT);
    let graph = siglip::text(converted(published, folder, WEIGHTS[1], Bits::Seven)?, &inputs, &outputs[0])?;
    let floats = siglip::text(restored(WEIGHTS[1]), &inputs, &outputs[0])?;
    let text = Model {
        float_graph: Some(write_file(folder, FLOAT_GRAPHS[1], &floats.graph)?),
        ..write_model(folder, GRAPHS[1], graph, (inputs, outputs))?
    };
    Ok([image, text])
}

/// Returns the models for pictures and for the quality, which share one graph.
fn write_dinov2(published: &Tensors, folder: &Path) -> Result<[Model; 2], OpenError> {
    let (inputs, embeddings) = contract_of(Role::ImageImage, dinov2::WIDTH);
    let (_, quality) = Role::Iqa.contract();
    // The head multiplies small changes of the features: weights in 8 bits move a quality by 0.05.
    let network = converted(published, folder, WEIGHTS[2], Bits::Sixteen)?;
    let graph = dinov2::graph(network, &inputs, [&embeddings[0], &quality[0]])?;
    let for_pictures = Model {
        views: VIEWS.into(),
        preprocessing: Some(preprocessing(dinov2::SIDE_PX, dinov2::MEAN, dinov2::DEVIATION)),
        ..write_model(folder, GRAPHS[2], graph, (inputs, embeddings))?
    };
    Ok([for_pictures.clone(), Model { outputs: quality, ..for_pictures }])
}

fn write_lpips(published: &Tensors, folder: &Path) -> Result<Model, OpenError> {
    let graph = lpips::graph(converted(published, folder, WEIGHTS[3], Bits::Sixteen)?)?;
    Ok(Model {
        views: COMPARED_VIEWS.into(),
        preprocessing: Some(preprocessing(lpips::SIDE_PX, lpips::MEAN, lpips::DEVIATION)),
        ..write_model(folder, GRAPHS[3], graph, Role::Lpips.contract())?
    })
}

/// A graph that writes its weights to the file `name`.
fn converted<'a>(
    published: &'a Tensors,
    folder: &Path,
    name: &'static str,
    bits: Bits,
) -> Result<WeightedGraph<'a>, WriteError> {
    Ok(WeightedGraph::new(published, Storage::Converted(Box::new(Converted::create(folder, name)?), bits)))
}

fn write_model(
    folder: &Path,
    name: &str,
    Finished { graph, weights }: Finished,
    (inputs, outputs): (Vec<Tensor>, Vec<Tensor>),
) -> Result<Model, WriteError> {
    Ok(Model {
        file: write_file(folder, name, &graph)?,
        float_graph: None,
        weights: Vec::from_iter(weights),
        inputs,
        outputs,
        views: Vec::new(),
        preprocessing: None,
    })
}

fn write_file(folder: &Path, name: &str, bytes: &[u8]) -> Result<File, WriteError> {
    replace(folder, name, bytes)?;
    Ok(File { name: name.to_owned(), sha256: sha256_hex(bytes) })
}

fn preprocessing(side_px: i64, mean: [f32; 3], deviation: [f32; 3]) -> Preprocessing {
    Preprocessing {
        size_px: u32::try_from(side_px).expect("it is a constant of a few hundred"),
        filter: "bicubic, antialiased".to_owned(),
        mean: mean.map(f64::from),
        std: deviation.map(f64::from),
    }
}

/// A role's inputs and outputs, with vectors of this length.
fn contract_of(role: Role, length: i64) -> (Vec<Tensor>, Vec<Tensor>) {
    let (inputs, mut outputs) = role.contract();
    set_length(&mut outputs, length);
    (inputs, outputs)
}

fn set_length(tensors: &mut [Tensor], length: i64) {
    if let Some(last) = tensors.first_mut().and_then(|tensor| tensor.shape.last_mut()) {
        *last = Dimension::Fixed(length);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Needs no weights. `tests/it/open/files.rs` checks that the written graphs are those of the reference.
    #[test]
    fn the_manifest_is_the_same_on_every_machine() {
        let models = serde_json::from_str(include_str!("../../tests/reference/open_models.json")).unwrap();
        let sha256 = "45cc461960b7d7682c0db1176df2f5e9529e8c2c0726acd15973f561e0709ca1".to_owned();
        assert_eq!(
            sha256_hex(&manifest_json(File { name: TOKENS.to_owned(), sha256 }, models)),
            "5566613070635c1e8ff5eab66cce6da94e22a8a85698128569d5a18c62eb0e4b"
        );
    }

    #[test]
    fn the_layers_that_come_with_the_program_fit_the_network() {
        let width = usize::try_from(dinov2::WIDTH).unwrap();
        assert_eq!(quality::judged_flaws()[0].layer.weights.len(), 4 * width);
        assert_eq!(tricks::rules().broken.layer.weights.len(), 6 * width);
        let subjects = subjects::rules();
        let of_siglip = [subjects.text.levels.right.weights.len(), subjects.picture.mean_view.len()];
        assert_eq!(of_siglip, [usize::try_from(siglip::WIDTH).unwrap(); 2]);
        assert!(quality::trick_layers().iter().all(|layer| layer.weights.len() == 6 * width));
    }
}
