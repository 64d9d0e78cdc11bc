//! LPIPS (Zhang, Isola, Efros, Shechtman and Wang 2018), version 0.1 with VGG-16: the perceptual distance of neighbouring views.
//!
//! `lpips/weights.json` has the authors' linear weights, from `weights/v0.1/vgg.pth` in their Python package `lpips` 0.1.4.
//! `lpips/LICENSE` has their copyright notice and licence.

use sn17_score::manifest::Role;

use super::weighted_graph::{Finished, WeightedGraph};
use super::{OpenError, head};
use crate::graph::{GraphBuilder, Value, ints};

/// The authors' shift and scale, for pixels of 0 to 1.
pub(super) const MEAN: [f32; 3] = [0.485, 0.456, 0.406];
pub(super) const DEVIATION: [f32; 3] = [0.229, 0.224, 0.225];
/// The numbers of the convolutions in each stage of VGG-16. Each stage works at half the size of the one before.
const STAGES: [&[usize]; 5] = [&[0, 2], &[5, 7], &[10, 12, 14], &[17, 19, 21], &[24, 26, 28]];
/// What the authors add to a vector's length before they divide by it.
const EPSILON: f32 = 1e-10;

/// Side of the images that are compared, in pixels. The cost grows with its square, and the distance is a fortieth of the score.
pub(super) const SIDE_PX: i64 = 32;

/// The graph of [`Role::Lpips`]. VGG-16 sees each view once.
pub(super) fn graph(mut network: WeightedGraph<'_>) -> Result<Finished, OpenError> {
    let (inputs, outputs) = Role::Lpips.contract();
    let linear: [Vec<f32>; 5] = head::parse(include_str!("lpips/weights.json"));
    let mut planes = network.pixels(&GraphBuilder::input(&inputs[0].name), SIDE_PX, MEAN, DEVIATION);
    let (mut channels, mut distances) = (3, Vec::new());
    for (stage, (layers, weights)) in STAGES.into_iter().zip(&linear).enumerate() {
        if stage > 0 {
            let settings = vec![ints("kernel_shape", &[2, 2]), ints("strides", &[2, 2])];
            planes = network.graph.op_with("MaxPool", &[&planes], settings);
        }
        for layer in layers {
            let out = head::length(weights);
            let convolved = network.convolution(&planes, &format!("features.{layer}"), [channels, out]);
            (planes, channels) = (network.graph.op("Relu", &[&convolved]), out);
        }
        distances.push(distance(&mut network.graph, &planes, weights));
    }
    let graph = &mut network.graph;
    let total = graph.op("Sum", &distances.iter().collect::<Vec<_>>());
    let total = graph.reshape(&total, &[-1]);
    network.finish("lpips", &inputs, &[(&outputs[0], &total)])
}

/// One stage's share of the distance from each view to the next, [n, 1, 1, 1]: the weighted squared difference of their unit
/// feature vectors, averaged over the pixels.
fn distance(graph: &mut GraphBuilder, planes: &Value, weights: &[f32]) -> Value {
    let squares = graph.op("Mul", &[planes, planes]);
    let lengths = graph.reduce("ReduceSum", &squares, &[1]);
    let lengths = graph.op("Sqrt", &[&lengths]);
    let lengths = graph.plus(&lengths, EPSILON);
    let units = graph.op("Div", &[planes, &lengths]);
    let next = graph.next_of_each(&units);
    let difference = graph.op("Sub", &[&units, &next]);
    let squares = graph.op("Mul", &[&difference, &difference]);
    let means = graph.reduce("ReduceMean", &squares, &[2, 3]);
    let weights = graph.floats(&[head::length(weights), 1, 1], weights);
    let weighted = graph.op("Mul", &[&means, &weights]);
    graph.reduce("ReduceSum", &weighted, &[1])
}
