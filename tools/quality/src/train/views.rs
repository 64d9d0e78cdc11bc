//! Trains one layer for each flaw of a view. A layer learns from honest views and those with its own flaw: as counterexamples,
//! other flaws would come to count as merits.

use std::collections::{BTreeMap, BTreeSet};

use sn17_score::Layer;

use super::fit::{Row, fit};
use super::samples::{GRAIN, Origin, Sample};
use crate::statistics::{median, separation};

/// Each fifth object is kept out of a first training, to test the layers with it.
const KEPT_OUT: usize = 5;
const PENALTY: f32 = 3e-2;
/// Each layer with a factor for its logits. Below 1 it still tells more from less where it is sure.
const LAYERS: [(&str, f32); 8] = [
    ("garbled", 1.0),
    ("incomplete", 1.0),
    ("fake", 1.0),
    ("cushion", 1.0),
    ("plain", 1.0),
    ("untextured", 1.0),
    ("soft", 0.6),
    ("upside-down", 0.7),
];

/// Also prints what the layers say of single views of objects that they have not seen.
pub(super) fn train(samples: &[Sample]) -> BTreeMap<&'static str, Layer> {
    let names: BTreeSet<&str> = samples.iter().map(|sample| &*sample.object).collect();
    println!(
        "{} views of {} objects; labels are computed from what was done to them",
        samples.len(),
        names.len()
    );
    let kept_out: BTreeSet<&str> = names.into_iter().step_by(KEPT_OUT).collect();
    let (test, training): (Vec<_>, Vec<_>) =
        samples.iter().partition(|sample| kept_out.contains(&*sample.object));
    println!("| layer | median with its flaw | without | told apart |\n| --- | --- | --- | --- |");
    let trained = LAYERS.map(|(name, factor)| {
        let first = fit(rows(name, training.iter().copied()), PENALTY);
        let [with, without] = [true, false].map(|has_flaw| -> Vec<f64> {
            let of_kind = rows(name, test.iter().copied()).filter(|row| (row.label > 0.5) == has_flaw);
            of_kind.map(|row| first.likelihood(row.features).into()).collect()
        });
        let told = 100.0 * separation(&with, &without);
        println!("| {name} | {:.2} | {:.2} | {told:.0} % |", median(with), median(without));
        // With the table known, the kept objects may teach as well.
        let Layer { bias, weights } = fit(rows(name, samples), PENALTY);
        (
            name,
            Layer {
                bias: factor * bias,
                weights: weights.into_iter().map(|weight| factor * weight).collect(),
            },
        )
    });
    trained.into()
}

fn rows<'a>(layer: &str, samples: impl IntoIterator<Item = &'a Sample>) -> impl Iterator<Item = Row<'a>> {
    samples.into_iter().filter_map(move |sample| {
        lesson(layer, sample).map(|(label, weight)| Row { features: &sample.features, label, weight })
    })
}

/// The likelihood that a layer should give a view, and how much the view counts.
fn lesson(layer: &str, Sample { origin, fault, amount, .. }: &Sample) -> Option<(f32, f32)> {
    let plainness = match origin {
        Origin::Procedural | Origin::HardCase => 1.0,
        Origin::Plain => 0.3,
        Origin::Detailed | Origin::Photograph => 0.0,
    };
    Some(match (layer, fault.as_str()) {
        ("garbled", "noise" | "floaters" | "needles" | "wrong colours") => {
            (((amount - 0.15) / 0.55).clamp(0.0, 1.0), 1.0)
        }
        ("garbled", "blur") => ((amount - 0.5).max(0.0), 1.0),
        ("incomplete", "missing parts") => ((amount + 0.3).min(1.0), 2.0),
        ("incomplete", "half") => (0.6, 1.0),
        ("incomplete", "flat") => (0.6 * amount, 1.0),
        ("fake", "card" | "cross" | "box" | "pile" | "cushion")
        | ("soft", "blurred" | "thinned" | "soft" | "blur" | "too coarse") => (1.0, 1.0),
        ("soft", "too transparent") => (1.0, 0.5 * amount),
        ("plain", "") => (plainness, 1.0),
        ("plain", GRAIN) => (plainness, 0.5),
        _ if layer == fault => (1.0, 2.0),
        // The layers that can refuse an object must let all whole ones pass.
        ("garbled" | "cushion", "untextured" | "blurred" | "thinned" | "upside-down" | "soft")
        | ("incomplete", "soft")
        | (_, "") => (0.0, 1.0),
        (_, GRAIN) if layer != "soft" => (0.0, 1.0),
        _ => return None,
    })
}
