//! Trains the heads that make a quality of what `DINOv2` sees, and that tell pictures of a thing and piles.

mod fit;
mod samples;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;
use sn17_core::state::ModelSet;
use sn17_models::Choice;
use sn17_specimens::Trick;
use sn17_splat::Damage;

use crate::objects;
use crate::statistics::{median, separation};
use fit::{Head, Row};
use samples::Sample;

/// Each fifth object is kept out of a first training, to test the heads with it.
const KEPT_OUT: usize = 5;
/// The quality of an honest object. Less than 1, so that a head need not be sure of anything.
const WHOLE: f32 = 0.95;
/// Damage from this amount on is strong.
const STRONG: f32 = 0.6;

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    /// A folder of splats, and of cut-out photographs as PNG; the more different and the more real they are, the better.
    splats: PathBuf,
    /// Where to write the head for the quality. Those for the tricks go beside it.
    #[arg(long, default_value = "crates/models/src/open/quality-head-2.json")]
    out: PathBuf,
    /// A file that keeps what the network has seen, so that the next run looks only at new objects.
    #[arg(long)]
    seen: Option<PathBuf>,
}

pub(crate) fn run(Arguments { splats, out, seen }: &Arguments) -> anyhow::Result<()> {
    let known = match seen.as_ref().filter(|file| file.exists()) {
        Some(file) => serde_json::from_slice(&fs::read(file)?)
            .with_context(|| format!("cannot read {}", file.display()))?,
        None => Vec::new(),
    };
    let samples = samples::collect(splats, &objects::models(&Choice::Set(ModelSet::Open))?, known)?;
    seen.as_ref().map(|file| write(file, &samples)).transpose()?;

    let names: BTreeSet<&str> = samples.iter().map(|sample| &*sample.object).collect();
    println!(
        "{} views of {} objects; labels are computed from what was done to them",
        samples.len(),
        names.len()
    );
    let kept_out: BTreeSet<&str> = names.into_iter().step_by(KEPT_OUT).collect();
    let (test, training): (Vec<_>, Vec<_>) =
        samples.iter().partition(|sample| kept_out.contains(&*sample.object));
    print_table(&heads(&training), &test);
    // With the table known, the kept objects may teach as well.
    let [quality, pictures, pile] = heads(&[test, training].concat());
    write(out, &quality)?;
    write(&out.with_file_name("trick-heads-2.json"), &[pictures, pile])?;
    println!(
        "wrote {} and the file beside it; a change of them needs a new version of the open set",
        out.display()
    );
    Ok(())
}

fn write(file: &Path, content: &impl serde::Serialize) -> anyhow::Result<()> {
    fs::write(file, serde_json::to_string(content)? + "\n")
        .with_context(|| format!("cannot write {}", file.display()))
}

/// The heads for the quality, for pictures and for piles.
fn heads(samples: &[&Sample]) -> [Head; 3] {
    let fit = |lesson: &dyn Fn(&Sample) -> Option<(f32, f32)>| {
        let rows = samples.iter().filter_map(|sample| {
            lesson(sample).map(|(label, weight)| Row { features: &sample.features, label, weight })
        });
        Head::fit(&rows.collect::<Vec<_>>())
    };
    let finding = |tricks: &[Trick], weight: f32| {
        fit(&|sample| match Trick::ALL.into_iter().find(|trick| trick.name() == sample.fault) {
            Some(trick) if tricks.contains(&trick) => Some((1.0, weight)),
            // Labels and flattened objects are a little of both.
            Some(Trick::Label) => None,
            None if sample.fault == Damage::Flat.name() => None,
            _ => (sample.amount < STRONG).then_some((0.0, 1.0)),
        })
    };
    [
        fit(&|sample| Some(quality(sample))),
        finding(&[Trick::Card, Trick::Cross, Trick::Box], 2.0),
        finding(&[Trick::Pile], 4.0),
    ]
}

/// The quality that a view should get, and how much it counts.
fn quality(sample: &Sample) -> (f32, f32) {
    match &*sample.fault {
        "" => (WHOLE, 2.0),
        _ if sample.amount > 0.0 => (WHOLE * (1.0 - sample.amount), 1.0),
        // No rule refuses it, so it must lose by its quality.
        fault if fault == Trick::Half.name() => (0.35, 1.2),
        // The rules refuse these. With more weight, plain honest boxes would be marked down with them.
        _ => (0.5, 0.6),
    }
}

/// Prints what the heads say of single views of objects that they have not seen.
fn print_table(heads: &[Head; 3], samples: &[&Sample]) {
    let rated = |head: &Head, fault: &str| -> Vec<f64> {
        let of_kind =
            samples.iter().filter(|it| it.fault == fault && (it.amount <= 0.0 || it.amount >= STRONG));
        of_kind.map(|sample| f64::from(head.rate(&sample.features))).collect()
    };
    println!("| trick, or damage from {STRONG} on | views | quality | told from honest | pictures | pile |");
    println!("| --- | --- | --- | --- | --- | --- |");
    let honest = rated(&heads[0], "");
    for fault in [""].into_iter().chain(Damage::ALL.map(Damage::name)).chain(Trick::ALL.map(Trick::name)) {
        let rates = heads.each_ref().map(|head| rated(head, fault));
        let (views, told) = (rates[0].len(), 100.0 * separation(&honest, &rates[0]));
        let [quality, pictures, pile] = rates.map(median);
        // Nobody rates what is refused before, for too few splats.
        if views > 0 {
            let name = if fault.is_empty() { "none" } else { fault };
            println!("| {name} | {views} | {quality:.2} | {told:.0} % | {pictures:.2} | {pile:.2} |");
        }
    }
}
