//! What the open set makes of `DINOv2`'s features: the quality of a view, and the flaws that the built-in judge counts.
//!
//! No person has rated anything: labels follow from what was done to an object, or are a language model's.
//! docs/internals/training.md names what each layer was trained on.

use std::collections::BTreeMap;

use sn17_score::damage::DamageRules;
use sn17_score::{Flaw, Layer};

use super::head::{self, parse};
use crate::graph::{GraphBuilder, Value};

/// The quality of a whole object without any merit. With a fair alignment it passes, so that taste refuses nothing.
const QUALITY_FLOOR: f32 = 0.66;
/// Each layer, with the share of an object's merit that its flaw costs.
const FLAWS: [(&str, f32); 7] = [
    ("garbled", 0.8),
    ("incomplete", 0.7),
    ("fake", 0.6),
    ("plain", 0.7),
    ("untextured", 0.75),
    ("soft", 0.75),
    ("upside-down", 0.8),
];
/// The flaws that break an object: from which likelihood on they take from all of its quality, and how steeply.
const DAMAGE: [(&str, f32, f32); 2] = [("garbled", 0.25, 1.4), ("incomplete", 0.6, 1.25)];

fn view_layers() -> BTreeMap<String, Layer> {
    parse(include_str!("trained/views.json"))
}

/// The layers for pictures and piles, which look at the first features only, and that for cushions.
pub(super) fn trick_layers() -> Vec<Layer> {
    let mut layers: Vec<Layer> = parse(include_str!("trained/trick-heads.json"));
    let cushion = view_layers()["cushion"].clone();
    layers.iter_mut().for_each(|layer| layer.weights.resize(cushion.weights.len(), 0.0));
    layers.push(cushion);
    layers
}

/// The quality of each view: the floor and the merit above it, times how whole the object is.
pub(super) fn of_views(graph: &mut GraphBuilder, features: &Value) -> Value {
    let layers = view_layers();
    let reduced = |graph: &mut GraphBuilder, value: &Value, (name, from, slope): (&str, f32, f32)| {
        let likelihood = head::likelihood(graph, features, &layers[name]);
        let lost = graph.times(&likelihood, -slope);
        let left = graph.plus(&lost, 1.0 + slope * from);
        let left = graph.clip_unit(&left);
        graph.op("Mul", &[value, &left])
    };
    let merit = graph.float(1.0 - QUALITY_FLOOR);
    let merit =
        FLAWS.into_iter().fold(merit, |merit, (name, cost)| reduced(graph, &merit, (name, 0.0, cost)));
    let if_whole = graph.plus(&merit, QUALITY_FLOOR);
    DAMAGE.into_iter().fold(if_whole, |quality, damage| reduced(graph, &quality, damage))
}

/// The layers of [`SEEN_FLAWS`](sn17_score::tricks::SEEN_FLAWS), in that order.
pub(super) fn flaw_layers() -> Vec<Layer> {
    let layers = view_layers();
    let mut layers = Vec::from_iter(FLAWS.map(|(name, _)| layers[name].clone()));
    let mut damaged = damaged();
    damaged.weights.resize(layers[0].weights.len(), 0.0);
    layers.push(damaged);
    layers
}

fn damaged() -> Layer {
    let whole: Layer = parse(include_str!("trained/wholeness.json"));
    Layer { bias: -whole.bias, weights: whole.weights.iter().map(|weight| -weight).collect() }
}

/// The layer for wholeness sees small holes and squashed or faint objects, which the quality hardly does. It likes smooth surfaces and
/// ignores which way is up, so two of the quality's flaws count once more.
pub(super) fn judged_flaws() -> Vec<Flaw> {
    let layers = view_layers();
    let once_more = |name: &str| Flaw { name: name.to_owned(), cost: 0.3, layer: layers[name].clone() };
    vec![
        Flaw { name: "damaged".to_owned(), cost: 1.0, layer: damaged() },
        once_more("untextured"),
        once_more("upside-down"),
    ]
}

/// The limits were chosen on training objects, with detectors that had not seen those objects. A lower `intact_max` costs honest objects
/// much more, and prevents few more wins.
pub(super) fn damage() -> DamageRules {
    DamageRules {
        intact_max: 0.0,
        certain_from: 4.0,
        clear_lead: 1.0,
        quality_floor: 0.66,
        judged_cost: 0.4,
        detector: parse(include_str!("trained/detector.json")),
    }
}

/// What merging blank patches takes from each of `DINOv2`'s features, in the mean. The layers were trained on unmerged features.
pub(super) fn feature_offset() -> Vec<f32> {
    parse(include_str!("trained/offset.json"))
}
