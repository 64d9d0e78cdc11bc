//! `sn17 render`: a splat file to a picture.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Context as _;
use clap::{Args, ValueEnum, ValueHint};
use sn17_import::{Up, own_limits};
use sn17_program::output::Output;
use sn17_render::{
    Adapters, BBOX_DEFAULT, Camera, CpuRenderer, DUEL_VIEWS, Frame, RenderBudget, Renderer, SCORING_SIZE_PX,
    Scene, WHITE, WgpuRenderer, contact_sheet, duel_grid, normalise, scoring_views,
};
use sn17_splat::Splats;

use crate::picture_file::PictureFormat;

/// If more than one in so many splats lies outside of the picture, the user is told.
const OUTSIDE_SHARE: usize = 50;

/// Pairs of a splat and a tile that there is memory for, for each splat that there is memory for.
const PAIRS_PER_SPLAT: u64 = 8;
/// Longer than anybody waits for a picture.
const TIME_MAX: Duration = Duration::from_secs(24 * 60 * 60);

/// Renders a splat file as the scoring does.
#[derive(Args, Debug)]
pub(crate) struct RenderArgs {
    /// A splat file (PLY, SPZ, .splat, .ksplat, .sog, glTF) or mesh (GLB, glTF, OBJ, PLY).
    file: PathBuf,
    /// The image file to write: .png, .jpg or .webp. Use `-` for standard output.
    #[arg(short, long, value_name = "OUT.png", value_parser = Output::parser(), value_hint = ValueHint::FilePath)]
    output: Output,
    /// The image width and height in pixels.
    #[arg(long, value_name = "N", default_value_t = SCORING_SIZE_PX)]
    size: u32,
    /// The camera's horizontal angle around the object, in degrees. At 0, the camera looks along −Z.
    #[arg(long, value_name = "DEG", default_value_t = 24.0, allow_negative_numbers = true)]
    azimuth: f32,
    /// The camera's vertical angle, in degrees. Negative values look down from above.
    #[arg(long, value_name = "DEG", default_value_t = -15.0, allow_negative_numbers = true)]
    elevation: f32,
    /// The camera's distance from the origin.
    #[arg(long, value_name = "R", default_value_t = 2.5)]
    radius: f32,
    /// Scale the object so that the longest edge of its bounding box has this length.
    #[arg(long, value_name = "B", default_value_t = BBOX_DEFAULT)]
    bbox: f32,
    /// Centre the object on the origin before rendering. Scoring does not centre objects.
    #[arg(long)]
    center: bool,
    /// Rotate the object 180° around the x axis. Most PLY scans need this rotation. Files in .splat and .ksplat format
    /// are rotated automatically.
    #[arg(long)]
    upside_down: bool,
    /// The up axis of the input file: y, -y, z, -z, x or -x [default: the file format's convention].
    #[arg(long, value_name = "AXIS", allow_hyphen_values = true, conflicts_with = "upside_down")]
    up: Option<Up>,
    /// The rendering backend. `wgpu` uses a GPU, or a software graphics driver if there is no GPU.
    #[arg(long, value_enum, default_value_t = Backend::Cpu)]
    backend: Backend,
    /// Render the 2×2 grid of views that the judge sees in a duel.
    #[arg(long, conflicts_with_all = ["contact_sheet", "size", "azimuth", "elevation", "radius"])]
    grid: bool,
    /// Render all 16 views used for scoring, as a 4×4 grid of thumbnails.
    #[arg(long, conflicts_with_all = ["size", "azimuth", "elevation", "radius"])]
    contact_sheet: bool,
}

/// The renderers of this build.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum Backend {
    /// The reference renderer, which uses all CPU cores.
    Cpu,
    /// Compute shaders on a GPU, or on a software driver if there is no GPU.
    Wgpu,
}

/// Renders the file and writes the picture.
///
/// # Errors
/// Fails if the file cannot be read or decoded, if it cannot be rendered, or if the picture cannot be written.
pub(crate) fn run(args: &RenderArgs) -> anyhow::Result<()> {
    let format = args.output.file().map_or(Ok(PictureFormat::Png), PictureFormat::of)?;
    args.output.check(Some(&args.file))?;
    let mut splats = sn17_import::read_upright_and_tell(&args.file, args.up)?.splats;
    // They are not drawn, and take most of the memory.
    (splats.sh, splats.sh_degree) = (Vec::new(), 0);
    if args.upside_down {
        splats.turn_upside_down();
    }
    if args.center {
        center(&mut splats);
    }
    let scene = normalise(&splats, args.bbox).context("cannot normalise the object")?;
    drop(splats);
    let mut renderer: Box<dyn Renderer> = match args.backend {
        Backend::Cpu => Box::new(CpuRenderer),
        Backend::Wgpu => Box::new(WgpuRenderer::new(Adapters::Any)?),
    };
    let frame = picture(args, &scene, &mut *renderer).context("cannot render the object")?;
    let camera = Camera::orbit(args.azimuth, args.elevation, args.radius, args.size);
    if let Some(share) = outside(&scene, &camera) {
        let advice =
            if args.center { "a larger --radius shows more" } else { "--center moves it to the middle" };
        eprintln!("{}: {share} lies outside the image; {advice}", args.file.display());
    }
    args.output.write(&format.encode(&frame)?)
}

/// Moves the object so that the middle of its bounding box is the origin.
fn center(splats: &mut Splats) {
    for axis in 0..3 {
        let along = || splats.positions.iter().map(|position| position[axis]);
        let middle =
            f32::midpoint(along().fold(f32::INFINITY, f32::min), along().fold(f32::NEG_INFINITY, f32::max));
        splats.positions.iter_mut().for_each(|position| position[axis] -= middle);
    }
}

/// What of the object lies outside of the picture, in words; `None` if it is next to nothing.
fn outside(scene: &Scene, camera: &Camera) -> Option<&'static str> {
    let all = scene.gaussians.len();
    let outside = scene.gaussians.iter().filter(|gaussian| !sees(camera, gaussian.mean)).count();
    if outside <= all / OUTSIDE_SHARE {
        return None;
    }
    Some(if outside == all { "the object" } else { "a part of the object" })
}

/// Whether a point is within the camera's picture.
fn sees(camera: &Camera, point: [f32; 3]) -> bool {
    let [x, y, depth] =
        camera.world_to_camera.map(|[a, b, c, shift]| a * point[0] + b * point[1] + c * point[2] + shift);
    let half = camera.principal_px / camera.focal_px * depth;
    depth > camera.near && x.abs() <= half && y.abs() <= half
}

/// What drawing a user's own file may cost: this machine's memory is the only limit, and who waits can end it.
fn own_budget(splats: usize) -> RenderBudget {
    let least = RenderBudget::default();
    RenderBudget {
        splats_max: least.splats_max.max(splats),
        tile_pairs_max: least.tile_pairs_max.max(PAIRS_PER_SPLAT * u64::from(own_limits().splats_max)),
        overdraw_max: u64::MAX,
        time_max: TIME_MAX,
        ..least
    }
}

fn picture(args: &RenderArgs, scene: &Scene, renderer: &mut dyn Renderer) -> anyhow::Result<Frame> {
    let budget = own_budget(scene.gaussians.len());
    if !args.grid && !args.contact_sheet {
        let camera = Camera::orbit(args.azimuth, args.elevation, args.radius, args.size);
        return Ok(renderer.views(scene, &[camera], WHITE, &budget)?.frame(0));
    }
    let views = renderer.views(scene, &scoring_views(), WHITE, &budget)?.frames();
    if args.contact_sheet {
        return Ok(contact_sheet(&views));
    }
    Ok(duel_grid(DUEL_VIEWS.map(|view| &views[view])))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An object with a splat at each of these places.
    fn object(positions: Vec<[f32; 3]>) -> Splats {
        let splats = positions.len();
        Splats {
            positions,
            scales: vec![[-5.0; 3]; splats],
            rotations: vec![[1.0, 0.0, 0.0, 0.0]; splats],
            opacities: vec![5.0; splats],
            colors: vec![[0.0; 3]; splats],
            ..Splats::default()
        }
    }

    /// The corners of a cube with edges of length 1.
    fn cube(middle: [f32; 3]) -> Splats {
        let corner = |n: u8| [0, 1, 2].map(|axis| middle[axis] + f32::from(n >> axis & 1) - 0.5);
        object((0..8).map(corner).collect())
    }

    /// What lies outside of a picture that is taken from the front, at the default distance.
    fn outside_of_picture(mut splats: Splats, bbox: f32, is_centered: bool) -> Option<&'static str> {
        if is_centered {
            center(&mut splats);
        }
        let scene = normalise(&splats, bbox).unwrap();
        outside(&scene, &Camera::orbit(0.0, 0.0, 2.5, SCORING_SIZE_PX))
    }

    #[test]
    fn an_object_beside_the_origin_is_seen_if_it_is_moved_to_the_middle() {
        for (middle, share) in [
            ([0.0; 3], None),
            ([0.9, 0.0, 0.0], Some("a part of the object")),
            ([9.0, 0.0, 0.0], Some("the object")),
            // Behind the camera.
            ([0.0, 0.0, 9.0], Some("the object")),
        ] {
            assert_eq!(outside_of_picture(cube(middle), BBOX_DEFAULT, false), share, "{middle:?}");
            assert_eq!(outside_of_picture(cube(middle), BBOX_DEFAULT, true), None, "{middle:?}");
        }
    }

    #[test]
    fn an_object_may_fill_the_picture_and_no_more() {
        let camera = Camera::orbit(0.0, 0.0, 2.5, SCORING_SIZE_PX);
        let half = camera.principal_px / camera.focal_px * 2.5;
        // A square that faces the camera in the plane of the origin.
        let square =
            || object([[-1.0, -1.0], [-1.0, 1.0], [1.0, -1.0], [1.0, 1.0]].map(|[x, y]| [x, y, 0.0]).into());
        for is_centered in [false, true] {
            assert_eq!(outside_of_picture(square(), 1.99 * half, is_centered), None);
            assert_eq!(outside_of_picture(square(), 2.01 * half, is_centered), Some("the object"));
        }
    }

    #[test]
    fn a_few_strays_are_not_worth_a_word() {
        let with_strays = |strays: usize| {
            let mut positions = vec![[0.0; 3]; OUTSIDE_SHARE - strays];
            // In pairs on both sides, so that the rest stays in the middle.
            positions.extend((0..strays).map(|n| [if n % 2 == 0 { 1.0 } else { -1.0 }, 0.0, 0.0]));
            outside_of_picture(object(positions), 9.0, false)
        };
        assert_eq!(with_strays(1), None);
        assert_eq!(with_strays(2), Some("a part of the object"));
    }

    #[test]
    fn ones_own_object_may_have_more_splats_than_a_strangers() {
        let strangers = RenderBudget::default();
        assert_eq!(own_budget(1).splats_max, strangers.splats_max);
        let own = own_budget(strangers.splats_max + 1);
        assert_eq!(own.splats_max, strangers.splats_max + 1);
        assert!(own.tile_pairs_max > strangers.tile_pairs_max, "{own:?}");
    }

    #[test]
    fn the_middle_is_that_of_the_bounding_box() {
        let mut splats = object(vec![[1.0, -2.0, 5.0], [1.0, -2.0, 5.0], [3.0, 0.0, 5.0]]);
        center(&mut splats);
        assert_eq!(splats.positions, [[-1.0, -1.0, 0.0], [-1.0, -1.0, 0.0], [1.0, 1.0, 0.0]]);
    }
}
