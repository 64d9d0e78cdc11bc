//! The pictures that a demo draws: the prompt of its image task, and the contact sheet of a result.

use std::path::{Path, PathBuf};

use sn17_render::{BBOX_DEFAULT, FRONT_VIEW, RenderBudget, WHITE};
use sn17_splat::Limits;
use sn17_splat::procedural::{self, Quality};

use super::folder;
use super::waiting::STEP_WITHIN;

/// What the picture of the image task shows.
pub(super) const PICTURE_OF: &str = "hamburger";

/// Writes the picture of the image task into a folder; returns the file.
pub(super) fn write_picture(out: &Path) -> anyhow::Result<PathBuf> {
    let scene = sn17_render::normalise(&procedural::object(PICTURE_OF, Quality::Intact, 5), BBOX_DEFAULT)?;
    let camera = &sn17_render::scoring_views()[FRONT_VIEW];
    let front = sn17_render::render(&scene, camera, WHITE, &render_budget())?;
    let file = out.join("prompt.png");
    folder::write(&file, &front.to_png()?)?;
    Ok(file)
}

pub(super) fn draw_sheet(splat: &Path, sheet: &Path) -> anyhow::Result<()> {
    let splats = sn17_splat::decode(&std::fs::read(splat)?, &Limits::default())?;
    let scene = sn17_render::normalise(&splats, BBOX_DEFAULT)?;
    let views = sn17_render::render_views(&scene, &sn17_render::scoring_views(), &render_budget())?;
    folder::write(sheet, &sn17_render::contact_sheet(&views).to_png()?)
}

/// The usual time limit is there for strangers' files, and a busy machine may exceed it with ours.
fn render_budget() -> RenderBudget {
    RenderBudget { time_max: STEP_WITHIN, ..RenderBudget::default() }
}
