//! Scales and moves splats by the same rules as a mesh.

use glam::Vec3;
use sn17_splat::{MeshFormat, Splats};
use sn17_teams::model::mesh_export::ExportOptions;

use crate::placement::Placement;
use crate::scene::Bounds;

/// A splat whose opacity has a lower logit, about 5 %, does not count towards the object's size. Generators leave such splats
/// around the object.
const VISIBLE_LOGIT_MIN: f32 = -3.0;

/// Applies the options' scale and origin. A scaled object's unit is the metre.
///
/// # Errors
/// If the object is a single point, or is flat and a height is requested.
pub fn place_splats(splats: &mut Splats, options: ExportOptions) -> anyhow::Result<()> {
    let point = |position: &[f32; 3]| Vec3::from(*position).as_dvec3();
    let is_faint = splats.opacities.iter().all(|logit| *logit < VISIBLE_LOGIT_MIN);
    let all = splats.positions.iter().zip(&splats.opacities);
    let visible = all.filter(|(_, logit)| is_faint || **logit >= VISIBLE_LOGIT_MIN);
    let bounds = visible.map(|(position, _)| point(position)).fold(Bounds::EMPTY, Bounds::including);
    anyhow::ensure!(
        bounds.extent().max_element() > 0.0,
        "the splats have no extent, so they cannot be scaled"
    );
    // GLB has no default size.
    let placement = Placement::of(bounds, MeshFormat::Glb, options)?;
    for position in &mut splats.positions {
        *position = placement.of_point(point(position)).as_vec3().to_array();
    }
    let growth = placement.scale.ln() as f32;
    for logarithm in splats.scales.as_flattened_mut() {
        *logarithm += growth;
    }
    Ok(())
}
