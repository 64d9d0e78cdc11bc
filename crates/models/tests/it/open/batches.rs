//! What a network makes of a view does not depend on the other views of its call.

use sn17_render::{BBOX_DEFAULT, CpuRenderer, RenderBudget, Renderer as _, WHITE, scoring_views};
use sn17_score::manifest::Role;
use sn17_score::{Frames, Scorer, VIEW_SIZE_PX, dot};
use sn17_splat::procedural::{Quality, object};

use super::harness::with_scorer;

const VIEW_BYTES: usize = 3 * VIEW_SIZE_PX * VIEW_SIZE_PX;

fn view_of(prompt: &str) -> Vec<u8> {
    let scene = sn17_render::normalise(&object(prompt, Quality::Intact, 1), BBOX_DEFAULT).unwrap();
    CpuRenderer.views(&scene, &scoring_views()[1..2], WHITE, &RenderBudget::default()).unwrap().pixels
}

fn embeddings(scorer: &mut Scorer, role: Role, views: &[u8]) -> Vec<f32> {
    let frames = Frames::new(views, views.len() / VIEW_BYTES, [VIEW_SIZE_PX; 2], scorer.provider()).unwrap();
    scorer.model(role).unwrap().of_frames(&[role], &frames).unwrap().concat()
}

/// `SigLIP` rounds its inputs, and `DINOv2` merges blank patches.
#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn a_view_has_the_same_vector_alone_and_in_a_batch() {
    let stripes: Vec<u8> = (0..=250).cycle().take(VIEW_BYTES).collect();
    let views = [view_of("a red robot"), view_of("a green tree"), stripes, vec![255; VIEW_BYTES]];
    with_scorer(|scorer| {
        for role in [Role::ClipImage, Role::ImageImage] {
            let together = embeddings(scorer, role, &views.concat());
            let together: Vec<&[f32]> = together.chunks(together.len() / views.len()).collect();
            for (view, in_batch) in views.iter().zip(&together) {
                let cosine = dot(&embeddings(scorer, role, view), in_batch);
                assert!(cosine > 0.9999, "{role}: {cosine}");
            }
            assert!(dot(together[0], together[1]) < 0.9, "{role} tells a robot from a tree");
        }
    });
}
