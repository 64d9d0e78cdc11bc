//! The pictures that are scored.

/// Number of views per splat (as in the original validation service).
pub const VIEW_COUNT: usize = 16;

/// Side length of a view in pixels (as in the original; also `DINOv2`'s native size).
pub const VIEW_SIZE_PX: usize = 518;

/// Size of all views of a splat in bytes, as 8-bit RGB.
pub const VIEWS_BYTES: usize = VIEW_COUNT * VIEW_SIZE_PX * VIEW_SIZE_PX * 3;

pub(crate) const VIEW_BYTES: usize = VIEWS_BYTES / VIEW_COUNT;

/// The pixels of one view.
pub(crate) fn view_of(views: &[u8], view: usize) -> &[u8] {
    &views[view * VIEW_BYTES..(view + 1) * VIEW_BYTES]
}

/// Maximum side length of a prompt picture in pixels, which is also the network's limit; larger pictures are refused.
pub const PROMPT_SIZE_PX_MAX: usize = 1024;
