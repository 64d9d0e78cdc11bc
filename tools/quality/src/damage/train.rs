//! Trains the detector of damage, and tests it by cross-validation.

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::Args;
use sn17_score::damage::Detector;
use sn17_specimens::Split;
use sn17_splat::Damage;

use super::perceptron::{Row, fit};
use super::samples::{self, Sample};
use super::subjects::Subjects;
use crate::generated::kept;
use crate::measure::share::Share;
use crate::train::write;

/// The objects are dealt into so many groups. Each is tested by a detector that has learnt from the others.
const FOLDS: usize = 5;
/// An object has several times as many damaged samples as intact ones, and a false alarm is worse than a miss.
const INTACT_WEIGHT: f32 = 10.0;
/// Less noise than this can be invisible, so it counts less.
const PLAIN_AMOUNT: f32 = 0.15;
const DAMAGED_WEIGHT: f32 = 2.0;
/// Many honest objects are thin, faint or coarse, and native splats are often soft or have gaps. A detector that learns these kinds
/// flags most native splats. The networks see these kinds.
const UNTAUGHT: [Damage; 5] = [Damage::Flat, Damage::Faint, Damage::Coarse, Damage::Blur, Damage::Missing];
/// The logits above which the table counts samples.
const LIMITS: [f32; 4] = [0.0, 1.0, 2.0, 4.0];

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    subjects: Subjects,
    /// A folder that keeps each object's samples, so that a stopped run can continue. Empty it when the statistics change.
    #[arg(long, value_name = "DIR")]
    keep: Option<PathBuf>,
    /// Where to write the detector.
    #[arg(long, default_value = "crates/models/src/open/trained/detector.json")]
    out: PathBuf,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    let subjects = arguments.subjects.of_split(Split::Training)?;
    let mut families = Vec::new();
    for (number, subject) in subjects.iter().enumerate() {
        eprintln!("object {} of {}: {}", number + 1, subjects.len(), subject.name);
        families.push(kept::or_make(arguments.keep.as_deref(), &subject.name, || samples::of(subject))?);
    }
    println!(
        "| of objects that it has not seen | {} |",
        LIMITS.map(|limit| format!("logit above {limit}")).join(" | ")
    );
    println!("| --- |{}", " --- |".repeat(LIMITS.len()));
    for (kind, shares) in cross_validate(&families) {
        println!("| {kind} | {} |", shares.map(|share| share.to_string()).join(" | "));
    }
    write(&arguments.out, &trained(&families))?;
    println!("a change of the detector needs a new version of the open set");
    Ok(())
}

/// The shares above the [`LIMITS`], for each kind of damage and each origin of intact objects.
fn cross_validate(families: &[Vec<Sample>]) -> BTreeMap<String, [Share; LIMITS.len()]> {
    let mut above = BTreeMap::<_, [Share; LIMITS.len()]>::new();
    for fold in 0..FOLDS {
        let others = families.iter().enumerate().filter(|(number, _)| number % FOLDS != fold);
        let detector = trained(others.map(|(_, family)| family));
        for sample in families.iter().skip(fold).step_by(FOLDS).flatten() {
            let kind = if sample.kind.is_empty() {
                format!("intact: {:?}", sample.origin)
            } else {
                sample.kind.clone()
            };
            let logit = detector.logit(&sample.statistics);
            above
                .entry(kind)
                .or_default()
                .iter_mut()
                .zip(LIMITS)
                .for_each(|(share, limit)| share.count(logit > limit));
        }
    }
    above
}

fn trained<'a>(families: impl IntoIterator<Item = &'a Vec<Sample>>) -> Detector {
    let mut rows = Vec::new();
    for family in families {
        let original = rows.len();
        rows.extend(family.iter().filter(|sample| is_taught(sample)).map(
            |Sample { kind, amount, statistics: features, .. }| {
                if kind.is_empty() {
                    Row { features, original: None, weight: INTACT_WEIGHT }
                } else {
                    Row { features, original: Some(original), weight: weight(*amount) }
                }
            },
        ));
    }
    fit(&rows)
}

fn is_taught(sample: &Sample) -> bool {
    UNTAUGHT.iter().all(|damage| sample.kind != damage.name())
}

fn weight(amount: f32) -> f32 {
    DAMAGED_WEIGHT * (amount / PLAIN_AMOUNT).min(1.0)
}
