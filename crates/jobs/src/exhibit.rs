//! The pictures of an object that a judge sees, and the fingerprints that tell it from other objects.

use std::sync::Arc;

use sn17_app::Previews;
use sn17_core::judging::{Appearance, Likeness, Sketch};
use sn17_render::{DUEL_VIEWS, FRONT_VIEW, Surface, Views};

use crate::close_up::close_up;
use crate::error::JobError;
use crate::turntable::turntable;

/// The pictures of an object and its likeness.
#[derive(Debug)]
pub(crate) struct Exhibit {
    /// Pictures for people and for the judge.
    pub(crate) previews: Previews,
    /// Fingerprints that identify the object, if they are wanted.
    pub(crate) likeness: Option<Likeness>,
}

/// What the likeness needs besides the surface.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Traits {
    /// Fingerprint of the splats' positions ([`geometry_fingerprint`](sn17_render::geometry_fingerprint)).
    pub(crate) geometry: [u8; 32],
    /// Salt of the sketch ([`geometry_sketch`](sn17_render::geometry_sketch)). Only likenesses with the same salt can
    /// be compared.
    pub(crate) salt: u64,
}

/// What an exhibit is made of.
#[derive(Debug)]
pub(crate) struct Material {
    pub(crate) views: Arc<Views>,
    pub(crate) for_likeness: Option<(Surface, Traits)>,
    pub(crate) wants_neutral: bool,
}

impl Exhibit {
    /// Makes the pictures for people and for the judge, and computes the likeness, on all cores.
    ///
    /// # Errors
    /// [`JobError::Png`] or [`JobError::Turntable`] if a picture cannot be encoded.
    pub(crate) fn new(material: &Material) -> Result<Self, JobError> {
        let views = &*material.views;
        let front = views.view(FRONT_VIEW);
        let duel = DUEL_VIEWS.map(|view| views.view(view));
        let likeness_of = |(surface, traits): &(Surface, Traits)| Likeness {
            geometry: traits.geometry,
            sketch: Sketch(sn17_render::geometry_sketch(surface, traits.salt)),
            picture: sn17_render::picture_hash(&front),
            sides: sn17_render::depth_of_sides(surface),
            appearance: Some(Appearance(duel.each_ref().map(sn17_render::appearance))),
        };
        let likeness = || material.for_likeness.as_ref().map(likeness_of);
        let neutral = || material.wants_neutral.then(|| sn17_render::neutral_grid(duel.each_ref()).to_png());
        let ((neutral, turntable), likeness) =
            rayon::join(|| rayon::join(neutral, || turntable(views)), likeness);
        let grid = sn17_render::duel_grid(duel.each_ref().map(|view| &view.frame)).to_png()?;
        let previews = Previews {
            front: close_up(&front, views.size_px).to_png()?.into(),
            grid: grid.into(),
            neutral: neutral.transpose()?.unwrap_or_default().into(),
            turntable: turntable?.into(),
        };
        Ok(Self { previews, likeness })
    }
}

#[cfg(test)]
mod tests {
    use sn17_render::{BBOX_DEFAULT, CpuRenderer, RenderBudget, Renderer as _, WHITE, scoring_views};
    use sn17_splat::procedural::{Quality, object};
    use sn17_splat::{Limits, Splats, SpzDialect};

    use super::*;

    fn exhibit(splats: &Splats, salt: u64) -> Exhibit {
        let scene = sn17_render::normalise(splats, BBOX_DEFAULT).unwrap();
        let (mut cpu, budget) = (CpuRenderer, RenderBudget::default());
        let views = cpu.views(&scene, &scoring_views(), WHITE, &budget).unwrap();
        let surface = Surface::of(&scene, &mut cpu, &budget).unwrap();
        let traits = Traits { geometry: sn17_render::geometry_fingerprint(splats), salt };
        let material =
            Material { views: views.into(), for_likeness: Some((surface, traits)), wants_neutral: true };
        Exhibit::new(&material).unwrap()
    }

    #[test]
    #[ignore = "renders many pictures; `cargo xtask ci long` runs it"]
    fn copies_are_the_same_and_other_objects_are_not() {
        let encoded = |splats: &Splats| {
            let spz = sn17_splat::encode_spz(splats, SpzDialect::Network, 1).unwrap();
            sn17_splat::decode(&spz, &Limits::default()).unwrap()
        };
        let original = encoded(&object("a red robot", Quality::Intact, 1));
        let (first, copy) = (exhibit(&original, 1), exhibit(&encoded(&original), 1));
        let other = exhibit(&object("a wooden chair", Quality::Intact, 1), 1);
        assert!(first.likeness.unwrap().looks_the_same(&copy.likeness.unwrap()));
        assert!(!first.likeness.unwrap().is_same(&other.likeness.unwrap()));
        let salted = exhibit(&original, 2);
        assert!(first.likeness.unwrap().sketch.similarity(&salted.likeness.unwrap().sketch) < 0.1);
        assert!(first.likeness.unwrap().sides > 0.1, "{:?}", first.likeness);
        let Previews { front, grid, neutral, turntable } = first.previews;
        for png in [&front, &grid, &neutral] {
            assert!(png.starts_with(b"\x89PNG"));
        }
        assert_ne!(grid, neutral);
        assert!(turntable.starts_with(b"RIFF"));
    }
}
