//! Cameras, normalisation and the splat renderer.
//!
//! Scores are comparable with the original validator's only if the pixels are. The renderer therefore uses the formulas
//! and constants of gsplat 1.5.3's rasteriser, on the CPU and in f32. The usual path is [`check`] → [`normalise`] →
//! [`render_view`] over [`scoring_views`] → models, with [`duel_grid`] and [`neutral_grid`] for the judge of duels.
//! [`geometry_fingerprint`], [`geometry_sketch`] of the [`Surface`] and [`picture_hash`] recognise results that are
//! submitted again; [`depth_of_sides`] recognises objects that are only a facade. Sets of models with rules
//! against tricks take [`Framed`] in place of [`normalise`], and measure its [`Shape`] and its [`Look`].
//!
//! The result is the same bit for bit whatever the number of threads: every pixel belongs to one tile, every tile is
//! composited by one thread, and splats at equal depth keep their order in the file.
//!
//! # Example
//!
//! ```
//! use sn17_render::{BBOX_DEFAULT, RenderBudget, WHITE, normalise, render, scoring_views};
//! use sn17_splat::procedural::{self, Quality};
//!
//! let scene = normalise(&procedural::object("a red chair", Quality::Intact, 1), BBOX_DEFAULT)?;
//! let frame = render(&scene, &scoring_views()[0], WHITE, &RenderBudget::default())?;
//! assert_eq!((frame.width, frame.height), (518, 518));
//! assert!(frame.to_png()?.starts_with(b"\x89PNG"));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

#![warn(missing_docs)]

mod bins;
mod camera;
mod composite;
mod cushion;
mod frame;
mod framing;
mod likeness;
mod look;
mod neutral;
mod plane;
mod project;
mod render;
mod renderer;
mod scene;
mod shape;
mod sheet;
mod sides;
mod statistics;
mod surface;
mod surface_tile;
mod thickness;
mod validity;
mod wgpu;

pub use camera::{Camera, FRONT_VIEW, SCORING_SIZE_PX, scoring_views};
pub use cushion::Relief;
pub use frame::{Frame, PngError};
pub use framing::{Framed, OWN_VIEWS};
pub use likeness::{SKETCH_VALUES, appearance, geometry_fingerprint, geometry_sketch, picture_hash, profile};
pub use look::{Colour, Colours, Look};
pub use neutral::{COLOR_BLUR, GAP, MID_GRAY, OUTLINE_BLUR, neutral_grid, neutral_view};
pub use render::{RenderBudget, RenderError, View, WHITE, render, render_view, render_views};
pub use renderer::{CpuRenderer, Renderer, Views};
pub use scene::{BBOX_DEFAULT, Gaussian, NormaliseError, Scene, normalise};
pub use shape::Shape;
pub use sheet::{DUEL_VIEWS, contact_sheet, duel_grid, duel_grid_views};
pub use sides::depth_of_sides;
pub use statistics::surface_statistics;
pub use surface::Surface;
pub use thickness::Thickness;
pub use validity::{InvalidSplat, ValidityRules, check};
pub use wgpu::{Adapters, NoDevice, WgpuRenderer};
