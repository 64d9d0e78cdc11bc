//! What is done to a miner's splats before the models see them.

use sn17_render::{
    BBOX_DEFAULT, Camera, CpuRenderer, RenderBudget, RenderError, Surface, ValidityRules, WHITE, check,
    depth_of_sides, geometry_fingerprint, geometry_sketch, normalise, render,
};
use sn17_splat::Splats;

/// Not a multiple of the renderer's tiles.
const SIZE_PX: u32 = 40;
const ROW_BYTES: usize = 14 * 4;

/// The input is rows of 14 numbers, so that each can be any that a PLY file holds.
fn splats_of(input: &[u8]) -> Splats {
    let numbers: Vec<f32> = input.as_chunks().0.iter().copied().map(f32::from_le_bytes).collect();
    let mut splats = Splats::default();
    for &[x, y, z, width, height, depth, real, i, j, k, opacity, red, green, blue] in numbers.as_chunks().0 {
        splats.positions.push([x, y, z]);
        splats.scales.push([width, height, depth]);
        splats.rotations.push([real, i, j, k]);
        splats.opacities.push(opacity);
        splats.colors.push([red, green, blue]);
    }
    splats
}

/// Splats are drawn and described, or refused as the miner's fault.
pub(crate) fn scene(input: &[u8]) -> bool {
    let splats = splats_of(input);
    let _ = check(&splats, &ValidityRules { splats_min: 1, ..ValidityRules::default() });
    let Ok(scene) = normalise(&splats, BBOX_DEFAULT) else { return false };
    let _ = geometry_fingerprint(&splats);
    let budget = RenderBudget::default();
    let refuse = |error: &RenderError| assert!(!error.is_ours(), "{error}");
    let drawn = render(&scene, &Camera::orbit(24.0, -15.0, 2.5, SIZE_PX), WHITE, &budget).inspect_err(refuse);
    // The surface takes a hundred times as long, so it is made of few inputs.
    if input.len() % ROW_BYTES != 1 {
        return drawn.is_ok();
    }
    let Ok(surface) = Surface::of(&scene, &mut CpuRenderer, &budget).inspect_err(refuse) else {
        return false;
    };
    let _ = geometry_sketch(&surface, 17);
    let depth = depth_of_sides(&surface);
    assert!((0.0..=1.0).contains(&depth), "a depth of {depth}");
    true
}
