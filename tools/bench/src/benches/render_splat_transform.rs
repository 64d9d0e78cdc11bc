//! A view on a software Vulkan device, compared with `@playcanvas/splat-transform` on the same one, in CPU time.
//!
//! `SN17_BENCH_PEERS` names the folder of `npm install --prefix FOLDER @playcanvas/splat-transform@3.7.0`.
//! splat-transform rejects the lavapipe of Debian 12 (Mesa 22.3), so name a newer driver there in `VK_DRIVER_FILES`.

use std::hint::black_box;
use std::path::PathBuf;
use std::process::Command;
use std::{env, fs};

use anyhow::{Context as _, ensure};
use cpu_time::ProcessTime;
use serde_json::{Value, json};
use sn17_render::{
    Adapters, BBOX_DEFAULT, Camera, RenderBudget, Renderer, SCORING_SIZE_PX, Scene, WHITE, WgpuRenderer,
    normalise,
};
use sn17_splat::{Limits, Splats, decode, encode_ply};
use tempfile::TempDir;

use super::render_gsplat::psnr_db;
use crate::contest::{Benchmark, Budget, Contest, Figure, Missing, Size};
use crate::{inputs, machine};

/// From splats on the device to an encoded picture, on both sides.
pub(crate) const BENCHMARK: Benchmark = Benchmark { figures: &[VIEW], prepare };

const VIEW: Figure =
    Figure { name: "render.splat_transform", unit: "s", budget: Some(Budget::RatioMax(1.0)) };

const SAMPLE: &str = "robocop with hammer in one hand.spz";
/// The sample's number of splats, which the made splats match.
const SPLATS: usize = 267_776;
const AZIMUTHS_DEG: [f32; 4] = [24.0, 120.0, 216.0, 312.0];
const PROGRAM: &str = "node_modules/@playcanvas/splat-transform/bin/cli.mjs";
/// The two sides blend by slightly different rules. Pictures from different cameras agree far less.
const PSNR_DB_MIN: f64 = 30.0;

fn prepare(_: Size) -> anyhow::Result<Contest> {
    let folder = env::var_os("SN17_BENCH_PEERS").ok_or_else(|| missing("SN17_BENCH_PEERS is not set"))?;
    if WgpuRenderer::new(Adapters::Hardware).is_ok() {
        return Err(
            missing("CPU time does not measure a GPU; name a software driver in VK_DRIVER_FILES").into()
        );
    }
    let mut device = WgpuRenderer::new(Adapters::Any).map_err(|error| missing(&error.to_string()))?;
    let (splats, source) = splats()?;
    let scene = normalise(&splats, BBOX_DEFAULT)?;
    let cameras = AZIMUTHS_DEG.map(|azimuth| Camera::orbit(azimuth, -15.0, 2.5, SCORING_SIZE_PX));
    let peer = Peer::new(PathBuf::from(folder).join(PROGRAM), &splats)?;
    peer.run(&cameras[..1]).map_err(|error| missing(&format!("{error:#}")))?;

    let own = device.views(&scene, &cameras[..1], WHITE, &RenderBudget::default())?;
    let agreement_db = psnr_db(&own.pixels, &peer.first_picture()?);
    ensure!(agreement_db >= PSNR_DB_MIN, "splat-transform draws something else: {agreement_db:.1} dB");
    let note = format!(
        "CPU time per view of {source}, {} splats, {}; baseline: splat-transform; their pictures agree to \
         {agreement_db:.0} dB",
        splats.len(),
        device.device()
    );
    let same_cameras = cameras.clone();
    Ok(Contest {
        variant: Box::new(move || Ok(vec![secs_per_view(&mut device, &scene, &cameras[1..])?])),
        baseline: Box::new(move || Ok(vec![peer.secs_per_later_view(&same_cameras)?])),
        note,
        is_judged: true,
    })
}

fn missing(reason: &str) -> Missing {
    Missing(format!("{}: {reason}", VIEW.name))
}

/// The splats that both sides draw, and where they are from.
fn splats() -> anyhow::Result<(Splats, &'static str)> {
    let (splats, source) = match inputs::sample(SAMPLE)? {
        Some(bytes) => (decode(&bytes, &Limits::default())?, "the sample file"),
        None => (inputs::made(SPLATS), "made splats"),
    };
    Ok((fitted(splats)?, source))
}

/// Moves and scales splats so that [`normalise`] leaves them as they are, and drops the colours that it ignores.
fn fitted(splats: Splats) -> anyhow::Result<Splats> {
    let positions: Vec<[f32; 3]> =
        normalise(&splats, BBOX_DEFAULT)?.gaussians.iter().map(|gaussian| gaussian.mean).collect();
    let growth = (width(&positions) / width(&splats.positions)).ln();
    let scales = splats.scales.iter().map(|scale| scale.map(|log| log + growth)).collect();
    Ok(Splats { positions, scales, sh: Vec::new(), sh_degree: 0, ..splats })
}

fn width(positions: &[[f32; 3]]) -> f32 {
    let along = positions.iter().map(|position| position[0]);
    along.clone().fold(f32::MIN, f32::max) - along.fold(f32::MAX, f32::min)
}

fn secs_per_view(renderer: &mut dyn Renderer, scene: &Scene, cameras: &[Camera]) -> anyhow::Result<f64> {
    let start = ProcessTime::now();
    for frame in renderer.views(scene, cameras, WHITE, &RenderBudget::default())?.frames() {
        black_box(frame.to_png()?);
    }
    Ok(start.elapsed().as_secs_f64() / cameras.len() as f64)
}

/// The program splat-transform, with a folder for its input and its pictures.
struct Peer {
    program: PathBuf,
    folder: TempDir,
}

impl Peer {
    fn new(program: PathBuf, splats: &Splats) -> anyhow::Result<Self> {
        let folder = tempfile::tempdir()?;
        fs::write(folder.path().join("object.ply"), encode_ply(splats)?)?;
        Ok(Self { program: std::path::absolute(program)?, folder })
    }

    /// Subtracts a run with only the first camera, to leave out the time for starting and loading.
    fn secs_per_later_view(&self, cameras: &[Camera]) -> anyhow::Result<f64> {
        Ok((self.run(cameras)? - self.run(&cameras[..1])?) / (cameras.len() - 1) as f64)
    }

    /// Draws a picture for each camera, and returns the CPU seconds of the whole process.
    fn run(&self, cameras: &[Camera]) -> anyhow::Result<f64> {
        let frames: Vec<Value> = cameras.iter().map(track_frame).collect();
        fs::write(
            self.folder.path().join("track.json"),
            json!({ "frameRate": 1, "frames": frames }).to_string(),
        )?;
        let before = machine::ended_children_cpu_secs()?;
        let output = Command::new("node")
            .arg(&self.program)
            .args(["--overwrite", "--quiet", "--gpu-backend", "vulkan", "object.ply", "view.webp"])
            .args(["--webp-effort", "0", "--camera-track", "track.json", "--background", "1,1,1,1"])
            .args(["--resolution", &format!("{SCORING_SIZE_PX}x{SCORING_SIZE_PX}")])
            .current_dir(self.folder.path())
            .output()
            .context("node does not start")?;
        ensure!(
            output.status.success(),
            "splat-transform fails: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        Ok(machine::ended_children_cpu_secs()? - before)
    }

    /// The first picture of the last run, as RGB.
    fn first_picture(&self) -> anyhow::Result<Vec<u8>> {
        Ok(image::open(self.folder.path().join("view.0000.webp"))?.into_rgb8().into_raw())
    }
}

/// An orbit camera in splat-transform's terms. It turns the splats of a PLY file half a turn about the z axis.
fn track_frame(camera: &Camera) -> Value {
    let [x, y, z, distance] = camera.world_to_camera[2];
    let fov_deg = 2.0 * (camera.principal_px / camera.focal_px).atan().to_degrees();
    let position = [x * distance, y * distance, -z * distance];
    json!({ "position": position, "target": [0, 0, 0], "up": [0, -1, 0], "fov": fov_deg })
}
