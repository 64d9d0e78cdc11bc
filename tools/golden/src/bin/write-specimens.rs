//! Writes specimens to a folder as SPZ, with their prompts in `prompts.tsv` and views of them in `sheet.png`.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::{Parser, Subcommand};
use fs_err as fs;
use image::{RgbImage, imageops};
use sn17_render::{Camera, RenderBudget, WHITE};
use sn17_specimens::{Picture, SIZE, Source, Trick};
use sn17_splat::procedural::{self, Quality};
use sn17_splat::{Splats, SpzDialect};

const VIEW_PX: u32 = 160;
const AZIMUTHS: [f32; 2] = [24.0, 120.0];
/// Specimens in a row of the sheet.
const ACROSS: u32 = 6;

#[derive(Parser)]
#[command(about = "Writes specimens to a folder as SPZ, with prompts.tsv and sheet.png")]
struct Arguments {
    folder: PathBuf,
    /// The first seed.
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// How many seeds.
    #[arg(long, default_value_t = 1)]
    seeds: u64,
    #[command(subcommand)]
    what: What,
}

#[derive(Subcommand)]
enum What {
    /// Each trick, of procedural objects.
    Tricks {
        /// Aim every variant at the cameras, as seed 0 is.
        #[arg(long)]
        aimed: bool,
    },
    /// The hard honest cases: all, or those named.
    Cases { names: Vec<String> },
    /// Bodies from cut-out pictures; their prompts are the names of the files.
    Inflated { pictures: Vec<PathBuf> },
    /// Procedural objects with detail.
    Detailed { prompts: Vec<String> },
}

fn main() -> anyhow::Result<()> {
    let Arguments { folder, seed, seeds, what } = Arguments::parse();
    fs::create_dir_all(&folder)?;
    let mut output = Output { folder: &folder, prompts: String::new(), views: Vec::new() };
    let seeds = seed..seed.saturating_add(seeds);
    match what {
        What::Tricks { aimed } => {
            let mut prompts = procedural::prompts();
            prompts.retain(|prompt| Trick::WrongColour.applies_to(prompt));
            fastrand::Rng::with_seed(seed).shuffle(&mut prompts);
            let objects: Vec<Splats> = prompts[..16]
                .iter()
                .map(|prompt| procedural::object(prompt, Quality::Intact, seed))
                .collect();
            let variants =
                Trick::ALL.into_iter().flat_map(|trick| seeds.clone().map(move |seed| (trick, seed)));
            for ((trick, seed), number) in variants.zip((0..objects.len()).cycle()) {
                let mut others: Vec<&Splats> = objects.iter().collect();
                let source =
                    Source { splats: others.remove(number), prompt: &prompts[number], others: &others };
                let splats = if aimed { trick.aimed(&source, seed) } else { trick.of(&source, seed) };
                output.add(trick.name(), seed, source.prompt, &splats)?;
            }
        }
        What::Cases { mut names } => {
            if names.is_empty() {
                names = sn17_specimens::hard_case_names().map(str::to_owned).collect();
            }
            for (name, seed) in names.iter().flat_map(|name| seeds.clone().map(move |seed| (name, seed))) {
                let case = sn17_specimens::hard_case(name, seed).with_context(|| {
                    let known: Vec<_> = sn17_specimens::hard_case_names().collect();
                    format!("there is no case `{name}`; there are {}", known.join(", "))
                })?;
                output.add(name, seed, &case.prompt, &case.splats)?;
            }
        }
        What::Inflated { pictures } => {
            for file in pictures {
                let rgba = image::open(&file)
                    .with_context(|| format!("cannot read {}", file.display()))?
                    .into_rgba8();
                let picture = Picture::from_rgba(rgba.width(), rgba.height(), &rgba)
                    .with_context(|| format!("{} has no opaque pixel", file.display()))?;
                let name = file.file_stem().unwrap_or_default().to_string_lossy();
                for seed in seeds.clone() {
                    output.add(
                        &name,
                        seed,
                        &name.replace(['_', '-'], " "),
                        &sn17_specimens::inflated(&picture, seed),
                    )?;
                }
            }
        }
        What::Detailed { prompts } => {
            for (prompt, seed) in
                prompts.iter().flat_map(|prompt| seeds.clone().map(move |seed| (prompt, seed)))
            {
                let splats =
                    sn17_specimens::detailed(&procedural::object(prompt, Quality::Intact, seed), seed);
                output.add(
                    &prompt.replace(|letter: char| !letter.is_alphanumeric(), "-"),
                    seed,
                    prompt,
                    &splats,
                )?;
            }
        }
    }
    output.finish()
}

struct Output<'a> {
    folder: &'a Path,
    prompts: String,
    views: Vec<RgbImage>,
}

impl Output<'_> {
    fn add(&mut self, name: &str, seed: u64, prompt: &str, splats: &Splats) -> anyhow::Result<()> {
        let file = format!("{name}-{seed}.spz");
        fs::write(self.folder.join(&file), sn17_splat::encode_spz(splats, SpzDialect::Network, 1)?)?;
        writeln!(self.prompts, "{file}\t{prompt}")?;
        let scene = sn17_render::normalise(splats, SIZE)?;
        for azimuth in AZIMUTHS {
            let camera = Camera::orbit(azimuth, -15.0, 2.5, VIEW_PX);
            let frame = sn17_render::render(&scene, &camera, WHITE, &RenderBudget::default())?;
            self.views.extend(RgbImage::from_raw(VIEW_PX, VIEW_PX, frame.pixels));
        }
        Ok(())
    }

    fn finish(self) -> anyhow::Result<()> {
        fs::write(self.folder.join("prompts.tsv"), self.prompts)?;
        let columns = ACROSS * u32::try_from(AZIMUTHS.len())?;
        let rows = u32::try_from(self.views.len())?.div_ceil(columns).max(1);
        let mut sheet = RgbImage::new(columns * VIEW_PX, rows * VIEW_PX);
        for (number, view) in (0..).zip(&self.views) {
            let [x, y] = [number % columns, number / columns].map(|at| i64::from(at * VIEW_PX));
            imageops::replace(&mut sheet, view, x, y);
        }
        Ok(sheet.save(self.folder.join("sheet.png"))?)
    }
}
