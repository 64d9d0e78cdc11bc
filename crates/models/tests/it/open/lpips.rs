//! Our LPIPS beside the authors' package. `reference/lpips_values.py` computed the expected distances.

use serde::Deserialize;
use sn17_score::manifest::Role;
use sn17_score::{Frames, LoadedModel, Provider, VIEW_SIZE_PX};

const TOLERANCE: f32 = 0.001;

#[derive(Deserialize)]
struct Reference {
    images: Vec<usize>,
    distances_to_next: Vec<f32>,
}

/// A patterned disc on white, as the script draws it.
fn image(number: usize) -> Vec<u8> {
    let mut pixels = Vec::new();
    for y in 0..VIEW_SIZE_PX {
        for x in 0..VIEW_SIZE_PX {
            let is_inside =
                x.abs_diff(200 + 15 * number).pow(2) + y.abs_diff(250).pow(2) < (40 * number).pow(2);
            let square = (x / (9 * number + 1) + y / 23) % 2;
            for channel in 0..3 {
                let colour = (x * (channel + number) / 5 + y * (3 - channel) / 4 + 90 * square) % 256;
                pixels.push(if is_inside { u8::try_from(colour).unwrap() } else { u8::MAX });
            }
        }
    }
    pixels
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn distances_are_those_of_the_authors_package() {
    let (folder, manifest) = super::harness::written();
    let reference: Reference =
        serde_json::from_str(include_str!("../../reference/lpips_values.json")).unwrap();
    let pixels: Vec<u8> = reference.images.iter().copied().flat_map(image).collect();
    let frames = Frames::new(&pixels, reference.images.len(), [VIEW_SIZE_PX; 2], Provider::Cpu).unwrap();
    let mut model = LoadedModel::load(folder.path(), &manifest, Role::Lpips, Provider::Cpu, 1).unwrap();
    let found = model.of_frames(&[Role::Lpips], &frames).unwrap().concat();
    eprintln!("{found:?} for {:?}", reference.distances_to_next);
    assert_eq!(found.len(), reference.distances_to_next.len());
    for (found, expected) in found.iter().zip(&reference.distances_to_next) {
        assert!((found - expected).abs() < TOLERANCE, "{found} for {expected}");
    }
}
