//! Prints the time and the memory that each stage of scoring a splat takes, for several sets of models side by side.
//!
//! `cargo run --release -p sn17-bench --bin scoring-stages FOLDER...`, each with a set of models. A set is measured in a
//! process of its own, so that the memory is its own. Processor time and memory are known on Linux only.

#![expect(clippy::print_stdout, reason = "a tool prints its result")]

use std::error::Error;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Instant;
use std::{env, fs};

use serde::{Deserialize, Serialize};
use sn17_app::LoadedPrompt;
use sn17_core::scoring::{MetricRules, PromptKind};
use sn17_render::{
    BBOX_DEFAULT, Camera, CpuRenderer, Framed, RenderBudget, Renderer as _, Surface, WHITE, scoring_views,
};
use sn17_score::manifest::Role;
use sn17_score::tricks::Sight;
use sn17_score::{
    Frames, LoadedModel, Manifest, Provider, Scorer, ScorerOptions, VIEW_COUNT, VIEW_SIZE_PX, VIEWS_BYTES,
    ssim,
};
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Limits, SpzDialect};

/// Runs of each stage that can be repeated; the quickest counts.
const RUNS: usize = 3;
/// The first argument of the process that measures one set.
const ONE_SET: &str = "--one-set";
const PROMPT: &str = "a red robot";
/// They share no phrase, so that a cache knows none.
const SHORT: [&str; RUNS] = ["a red tin android", "a boxy red droid", "a red toy automaton"];
const LONG: [&str; RUNS] = [
    "For a puzzle game on phones we want clean quads, a single material, soft pastel shading and a pivot at the feet. The artists \
     are busy until spring, and the publisher expects a demo next week. Please model a cheerful red helper robot with an antenna.",
    "octane render, 8k, studio lighting, sharp focus, centered, isometric, trending, highly detailed, PBR, ambient occlusion, \
     35mm, film grain, vibrant, watertight, symmetrical, neutral backdrop, a vintage red wind-up robot, no base, no text",
    "My son has a birthday on Sunday, and I promised him a surprise from our resin printer. It needs thick walls, a level underside \
     and no overhangs, at a height of ten centimetres. He would love a chunky red space robot that has square eyes.",
];
/// Linux counts processor time in hundredths of a second.
const TICKS_PER_SEC: f64 = 100.0;

type Outcome<T> = Result<T, Box<dyn Error>>;

#[derive(Serialize, Deserialize)]
struct Stage {
    name: String,
    secs: f64,
    /// Of all cores together.
    processor_secs: f64,
    /// The most that the process has had during the stage.
    megabytes: f64,
}

#[derive(Default, Serialize, Deserialize)]
struct Stages(Vec<Stage>);

impl Stages {
    /// Notes the least times of some runs.
    fn time<T>(&mut self, name: &str, runs: usize, mut stage: impl FnMut() -> Outcome<T>) -> Outcome<T> {
        // Makes Linux forget the peak so far. Where it does not, that of an earlier stage may show.
        let _ = fs::write("/proc/self/clear_refs", "5");
        let (mut secs, mut least_processor_secs, mut made) = (f64::NAN, f64::NAN, None);
        for _ in 0..runs {
            drop(made.take());
            let (start, before) = (Instant::now(), processor_secs());
            made = Some(stage()?);
            secs = secs.min(start.elapsed().as_secs_f64());
            least_processor_secs = least_processor_secs.min(processor_secs() - before);
        }
        let megabytes = peak_megabytes();
        self.0.push(Stage { name: name.to_owned(), secs, processor_secs: least_processor_secs, megabytes });
        made.ok_or_else(|| "there was no run".into())
    }
}

fn processor_secs() -> f64 {
    let stat = fs::read_to_string("/proc/self/stat").unwrap_or_default();
    // `utime` and `stime`, counted from the end of the program's name.
    let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace().skip(11).take(2);
    fields.filter_map(|ticks| ticks.parse::<f64>().ok()).sum::<f64>() / TICKS_PER_SEC
}

fn peak_megabytes() -> f64 {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let peak =
        status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.split_whitespace().next()?.parse().ok());
    peak.map_or(0.0, |kibibytes: f64| kibibytes * 1024.0 / 1e6)
}

/// What the scoring process does, from its start on.
fn whole(stages: &mut Stages, folder: &Path, spz: &[u8]) -> Outcome<()> {
    let mut scorer = stages.time("check and load the models, once", 1, || {
        let mut scorer = Scorer::load(folder, &ScorerOptions::default())?;
        scorer.prepare(PromptKind::Text)?;
        Ok(scorer)
    })?;
    let mut submit = |prompt: LoadedPrompt| {
        let (rules, budget) = (MetricRules::default(), RenderBudget::default());
        Ok(sn17_jobs::measure_for_each(spz, &[&prompt], &rules, budget, &mut CpuRenderer, &mut scorer)?)
    };
    let text = |text: &str| LoadedPrompt::Text(text.to_owned());
    stages.time("the first submission", 1, || submit(text(PROMPT)))?;
    stages.time("a submission, known prompt", RUNS, || submit(text(PROMPT)))?;
    for (name, texts) in [("a submission, new prompt", SHORT), ("a submission, new long prompt", LONG)] {
        let mut texts = texts.into_iter();
        stages.time(name, RUNS, || submit(text(texts.next().unwrap_or_default())))?;
    }
    let scene = Framed::new(&sn17_splat::decode(spz, &Limits::default())?)?.scene;
    let mut pictures = Vec::new();
    // From afar, since a small subject takes the most work.
    for azimuth in [10.0, 20.0, 30.0] {
        let frame = sn17_render::render(
            &scene,
            &Camera::orbit(azimuth, -10.0, 6.0, 1024),
            WHITE,
            &RenderBudget::default(),
        )?;
        pictures.push(LoadedPrompt::Image(frame.to_png()?.into()));
    }
    for name in ["a submission, new picture", "a submission, known picture"] {
        let mut left = pictures.clone();
        stages.time(name, left.len(), || submit(left.remove(0)))?;
    }
    Ok(())
}

/// The parts of a start and of a submission, one at a time.
fn parts(stages: &mut Stages, folder: &Path, spz: &[u8]) -> Outcome<()> {
    let manifest = Manifest::read(folder)?;
    stages.time("checksums", 1, || Ok(manifest.check_files(folder)?))?;
    let tokenizer = stages.time("read the tokenizer", 1, || Ok(manifest.tokenizer(folder)?))?;
    let splats = stages.time("decode", RUNS, || Ok(sn17_splat::decode(spz, &Limits::default())?))?;
    let (scene, budget) = (sn17_render::normalise(&splats, BBOX_DEFAULT)?, RenderBudget::default());
    let views = stages.time("render 16 views", RUNS, || {
        Ok(CpuRenderer.views(&scene, &scoring_views(), WHITE, &budget)?)
    })?;
    stages.time("SSIM", RUNS, || Ok(ssim::of_scoring_views(&views.pixels, manifest.ssim_step)))?;

    if manifest.tricks.is_some() {
        let framed = Framed::new(&splats)?;
        let surface = stages.time("depths of the surface", RUNS, || {
            Ok(Surface::of_framed(&framed, &mut CpuRenderer, &budget)?)
        })?;
        stages.time("4 own views, shape and look", RUNS, || {
            Ok(Sight::new(CpuRenderer.views(&framed.scene, &framed.own_views(), WHITE, &budget)?, &surface))
        })?;
    }

    let threads = ScorerOptions::default().intra_threads.get();
    let load = |role| LoadedModel::load(folder, &manifest, role, Provider::Cpu, threads);
    // The same number of views for every set, whichever it looks at.
    for (role, count) in [(Role::Lpips, VIEW_COUNT), (Role::Iqa, 2), (Role::ClipImage, 2)] {
        let mut model = load(role)?;
        let pixels = &views.pixels[..count * VIEWS_BYTES / VIEW_COUNT];
        let frames = Frames::new(pixels, count, [VIEW_SIZE_PX; 2], Provider::Cpu)?;
        stages.time(&format!("{role}, {count} views"), RUNS, || Ok(model.of_frames(&[role], &frames)?))?;
    }
    let (mut model, tokens) =
        (load(Role::ClipText)?, tokenizer.encode(PROMPT, manifest.models.clip_text.context()));
    stages.time("clip_text, 1 text", RUNS, || Ok(model.of_tokens(&tokens)?))?;
    Ok(())
}

/// Measures a set in a child process.
fn stages_of(folder: &str) -> Outcome<(String, Stages)> {
    let manifest = Manifest::read(Path::new(folder)).map_err(|error| error.to_string())?;
    let child =
        Command::new(env::current_exe()?).args([ONE_SET, folder]).stderr(Stdio::inherit()).output()?;
    if !child.status.success() {
        return Err(format!("the models in `{folder}` could not be measured").into());
    }
    Ok((manifest.version, serde_json::from_slice(&child.stdout)?))
}

/// A column for each set, and a line for each stage that one of them has.
fn print(sets: &[(String, Stages)]) {
    let line = |name: &str, cell: &dyn Fn(&str, &Stages) -> String| {
        let cells: Vec<String> =
            sets.iter().map(|(set, stages)| format!("{:>26}", cell(set, stages))).collect();
        println!("{name:<34}{}", cells.concat());
    };
    line("", &|set, _| set.to_owned());
    line("", &|_, _| format!("{:>7}{:>8}{:>7}", "s", "CPU s", "MB"));
    let mut printed = Vec::new();
    for Stage { name, .. } in sets.iter().flat_map(|(_, stages)| &stages.0) {
        if !printed.contains(&name) {
            printed.push(name);
            line(name, &|_, stages| match stages.0.iter().find(|stage| stage.name == *name) {
                Some(stage) => {
                    format!("{:>7.2}{:>8.2}{:>7.0}", stage.secs, stage.processor_secs, stage.megabytes)
                }
                None => String::new(),
            });
        }
    }
}

fn main() -> Outcome<()> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    match &arguments[..] {
        [] => return Err("name the folders of the sets to measure; `sn17 models` lists them".into()),
        [first, folder] if first == ONE_SET => {
            let spz = sn17_splat::encode_spz(&object(PROMPT, Quality::Intact, 1), SpzDialect::Network, 1)?;
            let mut stages = Stages::default();
            whole(&mut stages, Path::new(folder), &spz)?;
            parts(&mut stages, Path::new(folder), &spz)?;
            println!("{}", serde_json::to_string(&stages)?);
        }
        folders => print(&folders.iter().map(|folder| stages_of(folder)).collect::<Outcome<Vec<_>>>()?),
    }
    Ok(())
}
