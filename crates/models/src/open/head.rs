//! The linear layers on top of `DINOv2`, as nodes of a graph.

use serde::de::DeserializeOwned;
use sn17_score::Layer;

use crate::graph::{GraphBuilder, Value, int};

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
