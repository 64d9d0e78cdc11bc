//! The nodes that multiply rows of floats with a matrix of integers.
//!
//! The rows become unsigned bytes, and the matrix is signed in 7 bits. With a signed matrix, processors that have
//! AVX2 but no VNNI add pairs of products in 16 bits. In 8 bits those would saturate, so that scores would depend on the processor.

use sn17_score::quantise::{GROUP, STEPS, ZERO, mixing};

use crate::graph::{GraphBuilder, Value, int};
use crate::onnx::ElementKind;

/// Keeps a row of zeros from being divided by 0.
const SCALE_MIN: f32 = 1e-20;

const GROUP_LENGTH: i64 = GROUP as i64;

fn mixing_matrix(graph: &mut GraphBuilder) -> Value {
    graph.shared("mixing", |graph| graph.floats(&[GROUP_LENGTH; 2], &mixing()))
}

/// The floats [width, out] that a signed matrix stands for, with its mixing and its `balance` [width] undone.
///
/// All inputs are constants, so ONNX Runtime computes this once, when it loads the graph.
pub(super) fn restored(
    graph: &mut GraphBuilder,
    [matrix, scales, balance]: [&Value; 3],
    [width, out]: [i64; 2],
) -> Value {
    let balance = graph.reshape(balance, &[-1, GROUP_LENGTH, 1]);
    let mixing = mixing_matrix(graph);
    let unmixing = graph.op("Mul", &[&balance, &mixing]);
    let groups = graph.reshape(matrix, &[-1, GROUP_LENGTH, out]);
    let groups = graph.cast(&groups, ElementKind::Float);
    let unmixed = graph.op("MatMul", &[&unmixing, &groups]);
    let unmixed = graph.reshape(&unmixed, &[width, out]);
    graph.op("Mul", &[&unmixed, scales])
}

/// Rows that were mixed as [`mixing`] says, and rounded to 8 bits.
///
/// Each row has a scale of its own. A few tokens are far larger than the others; and what a picture or a text gives must not
/// depend on the others of its call.
pub(super) struct Bytes {
    steps: Value,
    /// [rows, 1]
    scales: Value,
    zero: Value,
}

impl Bytes {
    pub(super) fn of(graph: &mut GraphBuilder, rows: &Value, width: i64) -> Self {
        let groups = graph.reshape(rows, &[-1, GROUP_LENGTH]);
        let mixing = mixing_matrix(graph);
        let mixed = graph.op("MatMul", &[&groups, &mixing]);
        let mixed = graph.reshape(&mixed, &[-1, width]);

        // Two reductions are quicker than a tensor of absolute values.
        let [highest, lowest] =
            ["ReduceMax", "ReduceMin"].map(|reduction| graph.reduce(reduction, &mixed, &[1]));
        let lowest = graph.op("Neg", &[&lowest]);
        let largest = graph.op("Max", &[&highest, &lowest]);
        let scales = graph.times(&largest, 1.0 / STEPS);
        let scales = graph.plus(&scales, SCALE_MIN);

        let (list, zero) = (graph.reshape(&scales, &[-1]), graph.byte(ZERO));
        let count = graph.op("Shape", &[&list]);
        let zeros = graph.op("Expand", &[&zero, &count]);
        let steps = graph.op_with("QuantizeLinear", &[&mixed, &list, &zeros], vec![int("axis", 0)]);
        Self { steps, scales, zero }
    }

    /// The product with a matrix [width, out] that has a scale for each column, in floats.
    pub(super) fn times(&self, graph: &mut GraphBuilder, matrix: &Value, scales: &Value) -> Value {
        // The operator takes only one scale for all rows.
        let one = graph.float(1.0);
        let inputs = [&self.steps, matrix, &one, scales, &self.zero];
        let product = graph.runtime_op("MatMulIntegerToFloat", &inputs);
        graph.op("Mul", &[&product, &self.scales])
    }
}
