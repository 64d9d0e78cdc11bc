//! The size of the tiles into which a view is divided.

/// Edge of a tile in pixels, as the reference has it.
pub(super) const TILE_EDGE: u32 = 16;
const _: () = assert!(crate::project::TILE_PX == TILE_EDGE as usize);
/// Bytes of a drawn tile.
pub(super) const TILE_BYTES: u64 = 4 * (TILE_EDGE as u64).pow(2);

pub(super) const fn tiles_across(size_px: u32) -> u32 {
    size_px.div_ceil(TILE_EDGE)
}
