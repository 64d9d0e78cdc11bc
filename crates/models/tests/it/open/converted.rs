//! The second edition's networks, whose weights are integers, beside the published ones.

use std::fs;
use std::path::Path;

use sn17_models::open::{self, Edition};
use sn17_render::{BBOX_DEFAULT, CpuRenderer, RenderBudget, Renderer as _, WHITE, scoring_views};
use sn17_score::manifest::Role;
use sn17_score::{Frames, LoadedModel, Manifest, Provider, VIEW_SIZE_PX};
use sn17_splat::procedural::{Quality, object};

use crate::require_runtime;

/// Validators agree only if they have the same networks, whichever machine and version has written them.
const CHECKSUMS: [(Edition, &str, &str); 6] = [
    (Edition::One, "siglip_image.onnx", "fb37baef69e9323d0aea9cf182f3e0e196539d058de6317bbe17b65b3393cf73"),
    (Edition::One, "siglip_text.onnx", "f859a32169ba6cbada4ba2675f86f70712702c06d77e263efc6ddef594497e0f"),
    (Edition::One, "dinov2.onnx", "ad5c99acc923bcf95e650d95efd1544b2b133e24dc22163d7097b60cf1922a28"),
    (
        Edition::Two,
        "siglip_image.weights",
        "b5912b782f65bc02546be988110389879f01aef09dd4831ede7dcb0345fffdfa",
    ),
    (Edition::Two, "siglip_text.weights", "cfa42b6a824d6aeadb89133e0f3f5679ec564ed60324c2eb700ead2e99ab1df4"),
    (Edition::Two, "dinov2.weights", "2aa3a68bda1808581caca9154bcfd27bbc02a9997e34d20edf91f302672b1921"),
];
/// It has the limits of the second edition, and the checksums of its graphs.
const SECOND_MANIFEST: &str = "f6c5839f6682d1aa237a1f09f444abf170decbeb27dfed5978ba84c94b9aedb6";
pub(super) const PROMPTS: [&str; 2] = ["a red robot", "a green tree"];

/// A unit vector for each prompt, or for a view of its object.
pub(super) fn embeddings(folder: &Path, role: Role, views: &[u8]) -> Vec<Vec<f32>> {
    let manifest = Manifest::read(folder).unwrap();
    let mut model = LoadedModel::load(folder, &manifest, role, Provider::Cpu, 1).unwrap();
    if role == Role::ClipText {
        let (tokenizer, context) = (manifest.tokenizer(folder).unwrap(), manifest.models.clip_text.context());
        return PROMPTS.map(|prompt| model.of_tokens(&tokenizer.encode(prompt, context)).unwrap()).into();
    }
    let mut of = |views: &[u8], count| {
        let frames = Frames::new(views, count, [VIEW_SIZE_PX; 2], Provider::Cpu).unwrap();
        model.of_frames(&[role], &frames).unwrap().concat()
    };
    let together = of(views, PROMPTS.len());
    if Edition::of(&manifest) == Some(Edition::Two) && role == Role::ClipImage {
        let alone = of(&views[..views.len() / PROMPTS.len()], 1);
        assert!(
            dot(&alone, &together) > 0.999_99,
            "a view's vector does not depend on the others of its call"
        );
    }
    together.chunks(together.len() / PROMPTS.len()).map(<[f32]>::to_vec).collect()
}

pub(super) fn dot(left: &[f32], right: &[f32]) -> f32 {
    left.iter().zip(right).map(|(left, right)| left * right).sum()
}

pub(super) fn view_of(prompt: &str) -> Vec<u8> {
    let scene = sn17_render::normalise(&object(prompt, Quality::Intact, 1), BBOX_DEFAULT).unwrap();
    CpuRenderer.views(&scene, &scoring_views()[1..2], WHITE, &RenderBudget::default()).unwrap().pixels
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn converted_networks_agree_with_the_published_ones() {
    require_runtime();
    let published = super::folder();
    let folder = tempfile::tempdir().unwrap();
    let converted = open::write(Edition::Two, &published, folder.path()).unwrap();
    let described = fs::read(folder.path().join(sn17_score::manifest::FILE_NAME)).unwrap();
    assert_eq!(sn17_score::manifest::sha256_hex(&described), SECOND_MANIFEST);

    let (mut names, mut bytes) = (Vec::new(), 0);
    for entry in fs::read_dir(folder.path()).unwrap().map(Result::unwrap) {
        names.push(entry.file_name().into_string().unwrap());
        bytes += entry.metadata().unwrap().len();
    }
    let mut expected = Edition::Two.file_names();
    names.sort_unstable();
    expected.sort_unstable();
    assert_eq!(names, expected);
    assert!(bytes.abs_diff(Edition::Two.bytes()) < 1_000_000, "{bytes}");
    let first = Manifest::read(&published).unwrap();
    for (edition, name, sha256) in CHECKSUMS {
        let files = if edition == Edition::One { first.files() } else { converted.files() };
        assert_eq!(files.iter().find(|file| file.name == name).unwrap().sha256, sha256, "{name}");
    }

    let views = PROMPTS.map(view_of).concat();
    // The heads of the quality differ. They need DINOv2 far more exact than a comparison of vectors does.
    let [images, texts, _] =
        [(Role::ClipImage, 0.998), (Role::ClipText, 0.999), (Role::ImageImage, 0.999_99)].map(
            |(role, least)| {
                let both = [&*published, folder.path()].map(|folder| embeddings(folder, role, &views));
                for (exact, rounded) in both[0].iter().zip(&both[1]) {
                    assert!(dot(exact, rounded) > least, "{role}: {}", dot(exact, rounded));
                }
                assert!(dot(&both[1][0], &both[1][1]) < 0.9, "{role} tells a robot from a tree");
                both
            },
        );
    let scale = converted.calibration.text.unwrap().scale;
    for (view, prompt) in [(0, 0), (0, 1), (1, 0), (1, 1)] {
        let [exact, rounded] =
            [0, 1].map(|edition| f64::from(dot(&images[edition][view], &texts[edition][prompt])));
        // The alignment is a fifth of the score.
        assert!(0.2 * (exact - rounded).abs() / scale < 0.01, "{rounded} for {exact}");
    }
}
