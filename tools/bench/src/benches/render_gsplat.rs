//! The judge's sixteen views on a graphics device, compared with gsplat on the same one.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::time::Instant;

use anyhow::{Context as _, ensure};
use serde_json::json;
use sn17_render::{
    Adapters, BBOX_DEFAULT, RenderBudget, Renderer, Scene, WHITE, WgpuRenderer, normalise, scoring_views,
};
use sn17_score::VIEWS_BYTES;

use crate::contest::{Benchmark, Budget, Contest, Figure, Missing, Size};
use crate::inputs;

/// From splats in memory to pixels in memory, on both sides.
pub(crate) const BENCHMARK: Benchmark = Benchmark {
    figures: &[
        Figure { name: "render.gsplat.50k", unit: "ms", budget: None },
        // An H100 is to be so fast.
        Figure { name: "render.gsplat.250k", unit: "ms", budget: Some(Budget::TimeMax(20.0)) },
        Figure { name: "render.gsplat.1m", unit: "ms", budget: None },
    ],
    prepare,
};

/// Splats of the figures' scenes, in their order.
const SPLATS: [usize; 3] = [50_000, 250_000, 1_000_000];
const PROGRAM: &str = include_str!("gsplat.py");
/// Two renderers that keep the same rules agree better than this, any others worse.
const PSNR_DB_MIN: f64 = 50.0;

fn prepare(_: Size) -> anyhow::Result<Contest> {
    let missing =
        |reason: String| Missing(format!("render.gsplat wants graphics hardware and PyTorch: {reason}"));
    let mut device = WgpuRenderer::new(Adapters::Hardware).map_err(|error| missing(error.to_string()))?;
    let scenes = SPLATS.map(|count| normalise(&inputs::made(count), BBOX_DEFAULT));
    let scenes = scenes.into_iter().collect::<Result<Vec<Scene>, _>>()?;
    let mut gsplat = Gsplat::start(&scenes).map_err(|error| missing(format!("{error:#}")))?;
    let mut agreement_db = f64::INFINITY;
    for (number, scene) in scenes.iter().enumerate() {
        let (_, own) = render(&mut device, scene)?;
        agreement_db = agreement_db.min(psnr_db(&own, &gsplat.render(number)?.1));
    }
    ensure!(agreement_db >= PSNR_DB_MIN, "gsplat draws something else: {agreement_db:.1} dB");
    let note = format!(
        "made splats, {}; baseline: {}; their pictures agree to {agreement_db:.0} dB",
        device.device(),
        gsplat.name
    );
    Ok(Contest {
        variant: Box::new(move || scenes.iter().map(|scene| Ok(render(&mut device, scene)?.0)).collect()),
        baseline: Box::new(move || (0..SPLATS.len()).map(|scene| Ok(gsplat.render(scene)?.0)).collect()),
        note,
        is_judged: true,
    })
}

/// The milliseconds that the views take, and their pixels.
fn render(renderer: &mut dyn Renderer, scene: &Scene) -> anyhow::Result<(f64, Vec<u8>)> {
    let start = Instant::now();
    let views = renderer.views(scene, &scoring_views(), WHITE, &RenderBudget::default())?;
    Ok((start.elapsed().as_secs_f64() * 1000.0, views.pixels))
}

/// The Python program that draws the same scenes.
struct Gsplat {
    child: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
    /// What draws, and on which device.
    name: String,
}

impl Gsplat {
    fn start(scenes: &[Scene]) -> anyhow::Result<Self> {
        let mut child = Command::new("python3")
            .args(["-c", PROGRAM])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .context("python3 does not start")?;
        let input = child.stdin.take().context("its input is piped")?;
        let output = BufReader::new(child.stdout.take().context("its output is piped")?);
        let mut gsplat = Self { child, input, output, name: String::new() };

        let folder = tempfile::tempdir()?;
        let mut files = Vec::new();
        for (number, scene) in scenes.iter().enumerate() {
            let path = folder.path().join(number.to_string());
            fs::write(&path, floats(scene))?;
            files.push(path);
        }
        let cameras = scoring_views().map(|camera| {
            json!({
                "world_to_camera": camera.world_to_camera,
                "focal_px": camera.focal_px,
                "principal_px": camera.principal_px,
                "size_px": camera.size_px,
                "near": camera.near,
                "far": camera.far,
            })
        });
        let request = json!({ "cameras": &cameras[..], "scenes": files });
        let name = gsplat.ask(&request.to_string()).context("python3 does not draw")?;
        gsplat.name = serde_json::from_str(&name)?;
        Ok(gsplat)
    }

    /// The milliseconds that the views of a scene take, and their pixels.
    fn render(&mut self, scene: usize) -> anyhow::Result<(f64, Vec<u8>)> {
        let millis = self.ask(&scene.to_string())?.trim().parse()?;
        let mut pixels = vec![0; VIEWS_BYTES];
        self.output.read_exact(&mut pixels)?;
        Ok((millis, pixels))
    }

    fn ask(&mut self, line: &str) -> anyhow::Result<String> {
        let mut answer = String::new();
        // Why it has ended, it says itself.
        let is_answered = writeln!(self.input, "{line}").is_ok() && self.output.read_line(&mut answer)? > 0;
        ensure!(is_answered, "the Python program has ended");
        Ok(answer)
    }
}

impl Drop for Gsplat {
    fn drop(&mut self) {
        // Errors mean that it has ended already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Mean, covariance, opacity and colour of each Gaussian, as little-endian f32.
fn floats(scene: &Scene) -> Vec<u8> {
    let gaussians = scene.gaussians.iter();
    let values = gaussians.flat_map(|gaussian| {
        let shape = gaussian.mean.iter().chain(&gaussian.covariance);
        shape.chain([&gaussian.opacity]).chain(&gaussian.color)
    });
    values.flat_map(|value| value.to_le_bytes()).collect()
}

/// How alike two pictures are.
#[expect(clippy::cast_precision_loss, reason = "counts of pixels are far below 2^52")]
pub(super) fn psnr_db(a: &[u8], b: &[u8]) -> f64 {
    let squares: u64 = a.iter().zip(b).map(|(a, b)| u64::from(a.abs_diff(*b)).pow(2)).sum();
    10.0 * (255.0 * 255.0 * a.len() as f64 / squares as f64).log10()
}

#[cfg(test)]
mod tests {
    use sn17_render::CpuRenderer;

    use super::*;

    #[test]
    #[ignore = "needs PyTorch; `cargo xtask ci tools` runs it"]
    fn the_baseline_draws_the_same_pictures() {
        let scene = normalise(&inputs::made(5_000), BBOX_DEFAULT).unwrap();
        let mut gsplat = match Gsplat::start(std::slice::from_ref(&scene)) {
            Ok(gsplat) => gsplat,
            Err(error) => panic!("cannot run here: {error:#}"),
        };
        let (_, own) = render(&mut CpuRenderer, &scene).unwrap();
        let agreement_db = psnr_db(&own, &gsplat.render(0).unwrap().1);
        eprintln!("{}: {agreement_db:.1} dB", gsplat.name);
        assert!(agreement_db >= PSNR_DB_MIN, "{}: {agreement_db:.1} dB", gsplat.name);
    }
}
