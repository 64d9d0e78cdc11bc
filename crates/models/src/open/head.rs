//! The linear layer that makes a quality of what `DINOv2` sees, in the first two editions.
//!
//! It was trained on splats with known damage, and its labels were computed from the amount of the damage: nobody has rated
//! anything. So it is a filter for broken objects and no judge of taste.
//!
//! The first edition's layer knows low-poly objects and few generated ones, and marks detail down. The second one's, and its two
//! layers for tricks, were trained on 3,418 views of 287 objects, with tricks as kinds of damage: low-poly models, generated
//! ones, 48 pieces of furniture and 90 photographs made into solids. docs/internals/training.md names their sources.

use serde::de::DeserializeOwned;
use sn17_score::Layer;

use crate::graph::{GraphBuilder, Value, int};

pub(super) const FIRST: &str = include_str!("quality-head.json");
pub(super) const SECOND: &str = include_str!("trained/wholeness.json");
/// Those that tell pictures of a thing, and piles.
pub(super) const SECOND_TRICKS: &str = include_str!("trained/trick-heads.json");

pub(super) fn parse<T: DeserializeOwned>(json: &str) -> T {
    serde_json::from_str(json).expect("the file is a part of the program, and a test reads it")
}

/// A layer and a sigmoid, [n, 1].
pub(super) fn likelihood(graph: &mut GraphBuilder, features: &Value, layer: &Layer) -> Value {
    let weight = graph.floats(&[length(&layer.weights), 1], &layer.weights);
    let bias = graph.floats(&[1], &[layer.bias]);
    let logit = graph.op("Gemm", &[features, &weight, &bias]);
    graph.op("Sigmoid", &[&logit])
}

/// Several layers side by side, [n, layers].
pub(super) fn logits(graph: &mut GraphBuilder, features: &Value, layers: &[Layer]) -> Value {
    let (weights, biases): (Vec<_>, Vec<_>) =
        layers.iter().map(|layer| (&*layer.weights, layer.bias)).unzip();
    let weight = graph.floats(&[length(layers), length(weights[0])], &weights.concat());
    let bias = graph.floats(&[length(layers)], &biases);
    graph.op_with("Gemm", &[features, &weight, &bias], vec![int("transB", 1)])
}

/// A length as a dimension of a tensor.
pub(super) fn length<T>(list: &[T]) -> i64 {
    i64::try_from(list.len()).expect("no list is that long")
}
