//! The doctor's trial of a generator: one object, and a picture of it.

use std::path::Path;

use anyhow::Context as _;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use sn17_core::policy::SubmissionRules;
use sn17_generator::{Generator, Made, OtherKindOnly};
use sn17_render::{
    BBOX_DEFAULT, DUEL_VIEWS, Frame, RenderBudget, WHITE, duel_grid, normalise, render, scoring_views,
};
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Limits, SH_C0, Splats};
use sn17_wire::synapse::{PromptKind, ProtocolTask};

use crate::{facing, precheck};

/// Anyone sees whether it stands upright.
const PROMPT: &str = "a wooden chair";
/// Always the same, so that a doctor resumes the paid job of one that was interrupted.
const TASK: &str = "doctor/";
/// The difference between a colour's channels that rounding explains.
const GREY_WITHIN: f32 = 0.03;
const BARE_SHAPE: &str = "it is a bare shape without colours, which scores lower: turn on the generator's stage for textures, or in \
                          ComfyUI name the node that saves the textured file, as in comfyui:FILE#NODE";

/// What a generator has made, and the words for it.
#[derive(Debug)]
pub(super) struct Sample {
    pub(super) spz: Vec<u8>,
    pub(super) words: String,
}

pub(super) fn paid_calls(generator: &Generator) -> u32 {
    generator.paid_calls(if generator.may_take(PromptKind::Text) {
        PromptKind::Text
    } else {
        PromptKind::Image
    })
}

/// A task that every working generator can do.
pub(super) fn task(id: String, kind: PromptKind) -> anyhow::Result<ProtocolTask> {
    let prompt = match kind {
        PromptKind::Text => PROMPT.to_owned(),
        PromptKind::Image => {
            let [view, ..] = views(&object(PROMPT, Quality::Intact, 1))?;
            BASE64_STANDARD.encode(view.to_png()?)
        }
    };
    Ok(ProtocolTask { seed: None, kind, id, prompt })
}

/// Asks a generator for one object: by a text, or by a picture if it takes nothing else. Saves four views of it in `picture`.
pub(super) async fn sample(
    generator: &Generator,
    picture: &Path,
    looks_for_tricks: bool,
) -> anyhow::Result<Sample> {
    generator.check_for(TASK).await?;
    let (made, of) = match generator.make(&task(TASK.to_owned(), PromptKind::Text)?).await {
        Err(error) if error.is::<OtherKindOnly>() => {
            let made = generator.make(&task(TASK.to_owned(), PromptKind::Image)?).await;
            (made, "an image; it takes no text prompts, so without --image-server the miner skips them")
        }
        made => (made, "a text"),
    };
    generator.release(TASK, None).await;
    let Made { spz, took, .. } =
        made?.context("the generator runs, but its response is empty, which skips a task")?;
    let spz = precheck::fitted(spz, &SubmissionRules::default()).await;
    let splats = sn17_splat::decode(&spz, &Limits::default())?;
    let saved =
        views(&splats).and_then(|views| Ok(std::fs::write(picture, duel_grid(views.each_ref()).to_png()?)?));
    let saved = match saved {
        Ok(()) => format!("see {}, and set --up if it is not upright", picture.display()),
        Err(error) => format!(
            "its image cannot be saved in {} ({error:#}); --save-image selects another file",
            picture.display()
        ),
    };
    precheck::check(&spz, &SubmissionRules::default(), looks_for_tricks).await?;
    let (count, secs, bytes) = (splats.len(), took.as_secs_f32(), spz.len());
    let mut words =
        format!("made {count} splats in {secs:.1} s ({bytes} bytes when compressed) of {of}; {saved}");
    let bare = is_grey(&splats).then(|| BARE_SHAPE.to_owned());
    let turned_away = generator.turn().and_then(|applied| facing::warning(&splats, applied));
    for warning in bare.into_iter().chain(turned_away).chain(generator.advice()) {
        words.extend(["\nwarning: ", &warning]);
    }
    Ok(Sample { spz, words })
}

/// A wooden chair is brown.
fn is_grey(splats: &Splats) -> bool {
    let has_hue = |&[red, green, blue]: &[f32; 3]| {
        (red.max(green).max(blue) - red.min(green).min(blue)) * SH_C0 > GREY_WITHIN
    };
    !splats.colors.iter().any(has_hue)
}

fn views(splats: &Splats) -> anyhow::Result<[Frame; 4]> {
    let (scene, cameras) = (normalise(splats, BBOX_DEFAULT)?, scoring_views());
    let [a, b, c, d] = DUEL_VIEWS.map(|view| render(&scene, &cameras[view], WHITE, &RenderBudget::default()));
    Ok([a?, b?, c?, d?])
}
