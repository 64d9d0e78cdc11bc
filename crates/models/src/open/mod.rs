//! The open set: networks under open licences that anybody may download and use.
//!
//! `SigLIP` compares views with a text, `DINOv2` with a picture and rates their quality, and LPIPS compares neighbouring views.
//! Before the fifth edition, structural similarity takes the place of LPIPS. The graphs are written here, node by node. Those of
//! the first edition refer to the published files for their weights; those of later ones have files of their own, with the
//! matrices in 7, 8 or 16 bits.

mod converted;
mod dinov2;
mod edition;
mod fifth;
mod fourth;
mod head;
mod integers;
mod languages;
mod layers;
mod lpips;
mod merging;
mod siglip;
mod similarity;
mod sixth;
mod tensors;
mod third;
mod tricks;
mod weighted_graph;

use std::borrow::Cow;
use std::path::Path;

use crate::download::Remote;
use crate::files::{WriteError, link_or_copy, replace};
use converted::Converted;
pub use edition::Edition;
use sn17_core::scoring::Calibration;
use sn17_core::state::ModelSet;
use sn17_score::manifest::{
    Calibrations, Dimension, FILE_NAME, File, Manifest, ManifestError, Model, Models, Preprocessing, Role,
    Tensor, Vocabulary, sha256_hex,
};
use tensors::Tensors;
pub use tensors::TensorsError;
pub use third::grammar;
use weighted_graph::{Bits, Finished, Storage, WeightedGraph};

const SIGLIP: Remote = Remote {
    url: Cow::Borrowed(
        "https://huggingface.co/google/siglip-base-patch16-224/resolve/7fd15f0689c79d79e38b1c2e2e2370a7bf2761ed/model.safetensors",
    ),
    name: Cow::Borrowed("siglip-base-patch16-224.safetensors"),
    bytes: 812_672_320,
    whole_bytes: None,
    sha256: Cow::Borrowed("2c63cb7d1f2e95ba501893cbb8faeb4ea9a3af295498d35097126228659c2af8"),
};
const TOKENIZER: Remote = Remote {
    url: Cow::Borrowed(
        "https://huggingface.co/google/siglip-base-patch16-224/resolve/7fd15f0689c79d79e38b1c2e2e2370a7bf2761ed/tokenizer.json",
    ),
    name: Cow::Borrowed("siglip-base-patch16-224.tokenizer.json"),
    bytes: 2_399_357,
    whole_bytes: None,
    sha256: Cow::Borrowed("c6e405cb7c670d56636a9402c81023a55bc6c3c53d89cf02b92f5c5005bfe920"),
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
pub const VGG: Remote = Remote {
    url: Cow::Borrowed(
        "https://huggingface.co/timm/vgg16.tv_in1k/resolve/b8d8aa2dd860af9233c8c67385a8097fd6c35d3f/model.safetensors",
    ),
    name: Cow::Borrowed("vgg16-convolutions.bin"),
    bytes: 58_861_562,
    whole_bytes: Some(553_432_986),
    sha256: Cow::Borrowed("d7d175e1efcf3c245e9f8f2dd2643071784a0867e18e7ace320ddc2836fae3ff"),
};

/// The published files that every edition is made of, the smallest first. Each is named by a commit, since its publisher may
/// replace the file on a branch.
pub const PUBLISHED: [Remote; 3] = [TOKENIZER, DINOV2, SIGLIP];

/// The graphs that are written beside them.
pub(crate) const GRAPHS: [&str; 4] =
    ["siglip_image.onnx", "siglip_text.onnx", "dinov2.onnx", "similarity.onnx"];

/// The later editions' weights, of the first three graphs.
const CONVERTED: [&str; 3] = ["siglip_image.weights", "siglip_text.weights", "dinov2.weights"];
/// Their size together.
const CONVERTED_BYTES: u64 = 254_000_000;

/// The graph that the fifth edition has in place of the last of [`GRAPHS`], and its weights.
const LPIPS: [&str; 2] = ["lpips.onnx", "lpips.weights"];
const LPIPS_BYTES: u64 = 30_000_000;

/// The views that the networks look at: one from the front and one from the side. More of them make no better scores.
const VIEWS: [usize; 2] = [1, 5];
/// By 65 objects with their own prompts and those of others: a usual right prompt has an alignment of 0.85, and the least
/// alignment that counts keeps out 99 of 100 wrong ones.
const CALIBRATION: Calibrations = Calibrations {
    text: Some(Calibration { offset: 0.026, scale: 0.087 }),
    image: Some(Calibration { offset: 0.35, scale: 0.6 }),
};

/// The same for the view that fits a text best, whose cosine is higher than the mean.
const BEST_VIEW: Calibration = Calibration { offset: 0.031, scale: 0.087 };

/// Why the set cannot be made of its published files.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// A published file is missing or damaged.
    #[error(transparent)]
    Tensors(#[from] TensorsError),
    /// A file cannot be written.
    #[error(transparent)]
    Write(#[from] WriteError),
    /// The finished folder is not as it should be.
    #[error(transparent)]
    Manifest(#[from] ManifestError),
}

/// Writes an edition to `folder`, which must exist, from its [`Edition::sources`] in `published`, which are only read. The two
/// may be one folder. The manifest is written last.
///
/// # Errors
/// If a published file is missing or not whole, or the folder cannot be written.
pub fn write(edition: Edition, published: &Path, folder: &Path) -> Result<Manifest, OpenError> {
    write_with_vgg_from(edition, published, published, folder)
}

/// Like [`write()`], with [`VGG`] in a folder of its own.
pub(crate) fn write_with_vgg_from(
    edition: Edition,
    published: &Path,
    vgg: &Path,
    folder: &Path,
) -> Result<Manifest, OpenError> {
    let siglip = Tensors::open(&published.join(&*SIGLIP.name))?;
    let dinov2 = Tensors::open(&published.join(&*DINOV2.name))?;
    if published != folder {
        let names = edition.file_names();
        let mut kept = PUBLISHED.iter().filter(|file| names.iter().any(|name| *name == file.name));
        kept.try_for_each(|file| link_or_copy(published, folder, &file.name))?;
    }
    let frames = contract_of(Role::ClipImage, siglip::WIDTH);
    let tokens = {
        let (mut inputs, outputs) = contract_of(Role::ClipText, siglip::WIDTH);
        set_length(&mut inputs, siglip::CONTEXT);
        (inputs, outputs)
    };
    let (pictures, embeddings) = contract_of(Role::ImageImage, dinov2::WIDTH);
    let (_, quality) = Role::Iqa.contract();

    let network = |weights, name, bits| -> Result<WeightedGraph<'_>, OpenError> {
        let storage =
            if edition == Edition::One { Storage::Published } else { converted(folder, name, bits)? };
        Ok(WeightedGraph::new(weights, storage))
    };
    let siglip_bits = if edition >= Edition::Five { Bits::Seven } else { Bits::Eight };
    let [image, text, both] = CONVERTED;
    let image = siglip::image(network(&siglip, image, siglip_bits)?, &frames.0, &frames.1[0])?;
    let states_after: &[usize] = if edition.finds_subjects() { &third::STATES_AFTER } else { &[] };
    let text = siglip::text(network(&siglip, text, siglip_bits)?, states_after, &tokens.0, &tokens.1[0])?;
    // The head multiplies small changes of the features: weights in 8 bits move a quality by 0.05.
    let both = network(&dinov2, both, Bits::Sixteen)?;
    let both = dinov2::graph(both, edition, &pictures, [&embeddings[0], &quality[0]])?;

    let files = |name, finished: Finished, published: &Remote| -> Result<(File, Vec<File>), OpenError> {
        Ok((
            write_graph(folder, name, &finished.graph)?,
            vec![finished.weights.unwrap_or_else(|| file(published))],
        ))
    };
    let image = files(GRAPHS[0], image, &SIGLIP)?;
    let text = files(GRAPHS[1], text, &SIGLIP)?;
    let both = files(GRAPHS[2], both, &DINOV2)?;

    let seen = |size_px: i64, mean, std| {
        let size_px = u32::try_from(size_px).expect("it is a constant of a few hundred");
        Some(Preprocessing { size_px, filter: "bicubic, antialiased".to_owned(), mean, std })
    };
    let dinov2_sees = seen(dinov2::SIDE_PX, dinov2::MEAN.map(f64::from), dinov2::DEVIATION.map(f64::from));
    let siglip_sees = seen(siglip::SIDE_PX, siglip::HALF.map(f64::from), siglip::HALF.map(f64::from));
    let (distance, distance_sees) = if edition.has_lpips() {
        let side_px = lpips::side_px(edition);
        let vgg = Tensors::open_start(&vgg.join(&*VGG.name), Some(VGG.bytes))?;
        let graph =
            lpips::graph(WeightedGraph::new(&vgg, converted(folder, LPIPS[1], Bits::Sixteen)?), side_px)?;
        (
            files(LPIPS[0], graph, &VGG)?,
            seen(side_px, lpips::MEAN.map(f64::from), lpips::DEVIATION.map(f64::from)),
        )
    } else {
        (
            (write_graph(folder, GRAPHS[3], &similarity::graph())?, Vec::new()),
            seen(similarity::SIDE_PX, [0.0; 3], [1.0; 3]),
        )
    };
    let model =
        |(file, weights): &(File, Vec<File>), (inputs, outputs), views: &[usize], preprocessing| Model {
            file: file.clone(),
            float_graph: None,
            weights: weights.clone(),
            inputs,
            outputs,
            views: views.to_vec(),
            preprocessing,
        };
    let (calibration, tricks) = match edition {
        Edition::One => (CALIBRATION, None),
        Edition::Three | Edition::Four | Edition::Five | Edition::Six => {
            (Calibrations { text: Some(BEST_VIEW), image: Some(third::PICTURES) }, Some(third::rules()))
        }
        Edition::Two => (Calibrations { text: Some(BEST_VIEW), ..CALIBRATION }, Some(tricks::rules())),
    };
    let mut manifest = Manifest {
        version: edition.name().to_owned(),
        synthetic: false,
        set: Some(ModelSet::Open),
        tokenizer: Vocabulary::Unigram(file(&TOKENIZER)),
        languages: languages::of(edition),
        calibration,
        tricks,
        subjects: edition.finds_subjects().then(third::subjects),
        judged_flaws: Vec::new(),
        ssim_step: None,
        own_views_only: false,
        damage: None,
        models: Models {
            clip_image: model(&image, frames, &VIEWS, siglip_sees),
            clip_text: model(&text, tokens, &[], None),
            image_image: model(&both, (pictures.clone(), embeddings), &VIEWS, dinov2_sees.clone()),
            iqa: model(&both, (pictures, quality), &VIEWS, dinov2_sees),
            lpips: model(&distance, Role::Lpips.contract(), &[], distance_sees),
        },
    };
    if edition >= Edition::Five {
        fifth::add_float_graphs(&mut manifest.models, &siglip, folder)?;
    }
    let manifest = match edition {
        Edition::One | Edition::Two | Edition::Three => manifest,
        Edition::Four => fourth::manifest(manifest),
        Edition::Five => fifth::manifest(fourth::manifest(manifest)),
        Edition::Six => sixth::manifest(fifth::manifest(fourth::manifest(manifest))),
    };
    write_manifest(&manifest, folder)
}

/// Writes the fourth edition to `folder`, which must exist, from a folder with the whole third one.
pub(crate) fn write_from_third(third: &Path, folder: &Path) -> Result<Manifest, OpenError> {
    let manifest = fourth::manifest(Manifest::read(third)?);
    for file in manifest.files() {
        link_or_copy(third, folder, &file.name)?;
    }
    write_manifest(&manifest, folder)
}

fn converted(folder: &Path, name: &'static str, bits: Bits) -> Result<Storage, WriteError> {
    Ok(Storage::Converted(Box::new(Converted::create(folder, name)?), bits))
}

fn write_graph(folder: &Path, name: &str, bytes: &[u8]) -> Result<File, WriteError> {
    replace(folder, name, bytes)?;
    Ok(File { name: name.to_owned(), sha256: sha256_hex(bytes) })
}

fn write_manifest(manifest: &Manifest, folder: &Path) -> Result<Manifest, OpenError> {
    let mut json = serde_json::to_vec_pretty(manifest).expect("a manifest has only string keys");
    json.push(b'\n');
    replace(folder, FILE_NAME, &json)?;
    Ok(Manifest::read(folder)?)
}

fn file(published: &Remote) -> File {
    File { name: published.name.to_string(), sha256: published.sha256.to_string() }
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

    #[test]
    fn the_head_that_comes_with_the_program_fits_the_network() {
        let width = usize::try_from(dinov2::WIDTH).unwrap();
        for json in [head::FIRST, head::SECOND] {
            assert_eq!(head::parse::<sn17_score::Layer>(json).weights.len(), 4 * width);
        }
        assert!(third::trick_layers().iter().all(|layer| layer.weights.len() == 6 * width));
    }
}
