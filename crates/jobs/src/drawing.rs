//! Renders the views that a set of models and a job need, and no others.

use std::sync::Arc;

use sn17_core::repeats::Profile;
use sn17_render::{
    Camera, FRONT_VIEW, Framed, OWN_VIEWS, RenderBudget, RenderError, Renderer, Surface, View, Views, WHITE,
    scoring_views,
};
use sn17_score::Manifest;
use sn17_score::tricks::Sight;

/// What a set of models looks at.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Needs {
    /// Views along the object's own axes, which a set with rules against tricks takes.
    pub(crate) own_views: bool,
    /// The statistics by which damage is detected.
    pub(crate) statistics: bool,
}

impl Needs {
    pub(crate) const fn of(manifest: &Manifest) -> Self {
        Self { own_views: manifest.tricks.is_some(), statistics: manifest.damage.is_some() }
    }
}

/// The views of a submission.
#[derive(Debug)]
pub(crate) struct Drawing {
    /// The sixteen views of a full turn, unless neither the models nor the previews need them.
    pub(crate) ring: Option<Arc<Views>>,
    /// The pixels of the two views that the similarities compare in place of the ring.
    pair: Vec<u8>,
    /// The view for the thumbnail.
    pub(crate) front: View,
}

/// What a set with rules against tricks sees.
#[derive(Debug)]
pub(crate) struct Seen {
    pub(crate) sight: Sight,
    /// Only where the rules hold.
    pub(crate) profile: Option<Profile>,
}

impl Drawing {
    pub(crate) fn of_ring(ring: Views) -> Self {
        Self { front: ring.view(FRONT_VIEW), ring: Some(Arc::new(ring)), pair: Vec::new() }
    }

    /// Returns the drawing and the own views. One call renders them all, because each call makes the host wait for a GPU.
    pub(crate) fn of_framed(
        framed: &Framed,
        wants_ring: bool,
        renderer: &mut dyn Renderer,
        budget: &RenderBudget,
    ) -> Result<(Self, Views), RenderError> {
        // The last view of the ring repeats the first.
        let [ring_cameras @ .., _] = scoring_views();
        let ring_count = if wants_ring { ring_cameras.len() } else { 0 };
        let mut cameras = ring_cameras[..ring_count].to_vec();
        cameras.extend(framed.own_views());
        cameras.push(framed.neighbouring_view());

        let mut ring = renderer.views(&framed.scene, &cameras, WHITE, budget)?;
        let front = ring.view(nearest(&cameras, &ring_cameras[FRONT_VIEW]));
        let mut own = split_off(&mut ring, ring_count);
        let neighbour = split_off(&mut own, OWN_VIEWS);
        let pair = [own.frame(0).pixels, neighbour.pixels].concat();
        let ring = (!ring.is_empty()).then(|| Arc::new(closed(ring)));
        Ok((Self { ring, pair, front }, own))
    }

    /// The pixels from which the models measure the similarities.
    pub(crate) fn compared(&self) -> &[u8] {
        match &self.ring {
            Some(ring) if self.pair.is_empty() => &ring.pixels,
            Some(_) | None => &self.pair,
        }
    }
}

impl Seen {
    /// `surface` must be present if the rules against tricks hold, or the set needs statistics.
    pub(crate) fn new(own: Views, surface: Option<&Surface>, needs: Needs, has_rules: bool) -> Self {
        let for_rules = surface.filter(|_| has_rules);
        // The own views, because the profile must not depend on whether previews were asked for.
        let profile = for_rules.map(|surface| sn17_render::profile(surface, &own));
        let statistics = surface
            .filter(|_| needs.statistics)
            .map(|surface| sn17_render::surface_statistics(&own, surface));
        let mut sight = match for_rules {
            Some(surface) => Sight::new(own, surface),
            None => Sight::without_rules(own),
        };
        sight.statistics = statistics.unwrap_or_default();
        Self { sight, profile }
    }
}

/// The index of the first camera that looks most nearly in the same direction as `wanted`.
fn nearest(cameras: &[Camera], wanted: &Camera) -> usize {
    let distance = |at: &usize| -> f32 {
        let directions = cameras[*at].world_to_camera[2].iter().zip(&wanted.world_to_camera[2]);
        directions.map(|(own, wanted)| (own - wanted).powi(2)).sum()
    };
    (0..cameras.len()).min_by(|one, other| distance(one).total_cmp(&distance(other))).unwrap_or_default()
}

/// Removes and returns the views from `first` on.
fn split_off(views: &mut Views, first: usize) -> Views {
    let pixels = first * views.size_px.pow(2) as usize;
    Views { pixels: views.pixels.split_off(3 * pixels), coverage: views.coverage.split_off(pixels), ..*views }
}

/// Appends the first view once more.
fn closed(mut views: Views) -> Views {
    let pixels = views.size_px.pow(2) as usize;
    views.pixels.extend_from_within(..3 * pixels);
    views.coverage.extend_from_within(..pixels);
    views
}
