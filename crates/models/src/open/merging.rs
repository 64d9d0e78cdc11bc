//! The nodes that replace the blank patches of each square of 2 × 2 patches with one token (`docs/design/models.md`).
//!
//! About two thirds of a view are background. The token that remains counts in attention as often as the patches that it stands
//! for, so the network's answer hardly changes. The nodes compute with floats that are 0 or 1, because CUDA has kernels for those.

use super::head::length;
use crate::graph::{GraphBuilder, Value, ints};
use crate::onnx::ElementKind;

/// Patches along the side of a square.
const SQUARE: i64 = 2;
/// A patch is blank if no channel of any pixel differs by this much from the image's first pixel, on a scale of 0 to 1.
const INK_MIN: f32 = 0.01;
/// Turns the smallest float difference from [`INK_MIN`] into at least 1, so that a patch is never partly blank.
const STEEPNESS: f32 = 1e12;
/// Gives the rows that pad an image a finite logarithm, and no share of any attention.
const WEIGHT_MIN: f32 = 1e-30;
/// An image that has lost this share of its tokens needs the whole [offset](Merged::corrected). Most views lose more.
const USUAL_LOSS: f32 = 0.3;

/// How a network cuts an image into tokens.
#[derive(Clone, Copy)]
pub(super) struct Layout {
    pub(super) patch_px: i64,
    /// Patches along a side of the image.
    pub(super) grid: i64,
    /// Tokens before the patches, which are always kept.
    pub(super) leading: i64,
    pub(super) width: i64,
}

/// The tokens that remain of a batch of images. Each image is padded to the length of the longest.
pub(super) struct Merged {
    /// The number of tokens of each image, [1].
    count: Value,
    /// What attention adds to the logit of each key, [n, 1, 1, count].
    pub(super) bias: Value,
    /// The row of each token, or of the token that stands for it, from 1, [n, tokens].
    places: Value,
    /// The numbers from 1 to `count`.
    numbers: Value,
    /// 1 for each token that remains and otherwise 0, [n, tokens].
    kept: Value,
    layout: Layout,
}

impl Merged {
    /// Finds the blank patches of resized `pixels` [n, 3, size, size], and reduces the `rows` [n × tokens, width] to those that remain.
    pub(super) fn of(graph: &mut GraphBuilder, pixels: &Value, rows: &mut Value, layout: Layout) -> Self {
        let blank = blank_tokens(graph, pixels, layout);
        let same_square = matrix(graph, layout, |from, to| layout.square(from) == layout.square(to));
        let precedes = matrix(graph, layout, |from, to| {
            layout.square(from) == layout.square(to) && layout.turn(from) < layout.turn(to)
        });
        let up_to = matrix(graph, layout, |from, to| from <= to);

        let blank_before = graph.op("MatMul", &[&blank, &precedes]);
        let none_before = is_zero(graph, &blank_before);
        let stands_in = graph.op("Mul", &[&blank, &none_before]);
        let inked = is_zero(graph, &blank);
        let kept = graph.op("Add", &[&inked, &stands_in]);
        let blank_in_square = graph.op("MatMul", &[&blank, &same_square]);
        let weights = sum_of_products(graph, [&inked, &inked], [&stands_in, &blank_in_square]);

        let ranks = graph.op("MatMul", &[&kept, &up_to]);
        let stand_in_ranks = graph.op("Mul", &[&stands_in, &ranks]);
        let square_ranks = graph.op("MatMul", &[&stand_in_ranks, &same_square]);
        let places = sum_of_products(graph, [&inked, &ranks], [&blank, &square_ranks]);
        let (count, numbers) = numbers_up_to_largest(graph, &ranks, layout.tokens());

        let kept_ranks = graph.op("Mul", &[&kept, &ranks]);
        let selection = matches(graph, (&numbers, &[-1, 1]), (&kept_ranks, &[0, 1, -1]));
        let weights = graph.reshape(&weights, &[0, -1, 1]);
        let weights = graph.op("MatMul", &[&selection, &weights]);
        let weights = graph.plus(&weights, WEIGHT_MIN);
        let bias = graph.op("Log", &[&weights]);
        let bias = graph.reshape(&bias, &[0, 1, 1, -1]);

        let tokens = graph.reshape(rows, &[-1, layout.tokens(), layout.width]);
        let remaining = graph.op("MatMul", &[&selection, &tokens]);
        *rows = graph.reshape(&remaining, &[-1, layout.width]);
        Self { count, bias, places, numbers, kept, layout }
    }

    /// Returns a row for every token again. Each blank patch gets the row of the token that stood for it.
    pub(super) fn spread(&self, graph: &mut GraphBuilder, rows: &Value) -> Value {
        let spreading = graph.shared("spreading", |graph| {
            matches(graph, (&self.places, &[0, -1, 1]), (&self.numbers, &[1, -1]))
        });
        let tokens = self.reshape(graph, rows, &[self.layout.width]);
        let all = graph.op("MatMul", &[&spreading, &tokens]);
        graph.reshape(&all, &[-1, self.layout.width])
    }

    /// Adds an `offset` to each image's `features` [n, length]. An image without blank patches is unchanged by merging, and gets none.
    pub(super) fn corrected(&self, graph: &mut GraphBuilder, features: &Value, offset: &[f32]) -> Value {
        let removed = is_zero(graph, &self.kept);
        let loss = graph.reduce("ReduceMean", &removed, &[1]);
        let loss = graph.reshape(&loss, &[-1, 1]);
        let share = graph.times(&loss, 1.0 / USUAL_LOSS);
        let share = graph.clip_unit(&share);
        let offset = graph.floats(&[1, length(offset)], offset);
        let offset = graph.op("Mul", &[&share, &offset]);
        graph.op("Add", &[features, &offset])
    }

    /// Reshapes rows to [n, count, `rest`…].
    pub(super) fn reshape(&self, graph: &mut GraphBuilder, rows: &Value, rest: &[i64]) -> Value {
        let [images, rest] = [&[-1], rest].map(|lengths| graph.ints(lengths));
        let shape = graph.concat(&[&images, &self.count, &rest], 0);
        graph.op("Reshape", &[rows, &shape])
    }
}

impl Layout {
    const fn tokens(self) -> i64 {
        self.leading + self.grid * self.grid
    }

    /// The row and column of a token's square. A leading token has none.
    fn square(self, token: i64) -> Option<[i64; 2]> {
        let patch = token - self.leading;
        (patch >= 0).then_some([patch / self.grid / SQUARE, patch % self.grid / SQUARE])
    }

    /// The blank patch with the lowest turn stands in for its square. The first corner changes from square to square, so that the
    /// background does not seem shifted.
    fn turn(self, token: i64) -> i64 {
        let [row, column] = self.square(token).unwrap_or_default();
        let patch = token - self.leading;
        let corner = patch / self.grid % SQUARE * SQUARE + patch % self.grid % SQUARE;
        (corner + SQUARE * row + column).rem_euclid(SQUARE * SQUARE)
    }
}

/// 1 for each blank patch and 0 for any other token, [n, tokens].
fn blank_tokens(graph: &mut GraphBuilder, pixels: &Value, layout: Layout) -> Value {
    let [starts, ends, axes] = [[0, 0], [1, 1], [2, 3]].map(|pair| graph.ints(&pair));
    let background = graph.op("Slice", &[pixels, &starts, &ends, &axes]);
    let difference = graph.op("Sub", &[pixels, &background]);
    let squares = graph.op("Mul", &[&difference, &difference]);
    let side = [layout.patch_px; 2];
    let ink =
        graph.op_with("MaxPool", &[&squares], vec![ints("kernel_shape", &side), ints("strides", &side)]);
    let ink = graph.reduce("ReduceMax", &ink, &[1]);
    let ink = graph.reshape(&ink, &[0, -1]);
    let excess = graph.plus(&ink, -INK_MIN * INK_MIN);
    let blank = graph.times(&excess, -STEEPNESS);
    let blank = graph.clip_unit(&blank);
    let [start, end, axis] = [0, layout.leading, 1].map(|number| graph.ints(&[number]));
    let leading = graph.op("Slice", &[&blank, &start, &end, &axis]);
    let leading = graph.times(&leading, 0.0);
    graph.concat(&[&leading, &blank], 1)
}

/// A constant [tokens, tokens] that is 1 where `holds` for the row's and the column's token. It is stored in bytes, which keeps the
/// graph's file small.
fn matrix(graph: &mut GraphBuilder, layout: Layout, holds: impl Fn(i64, i64) -> bool) -> Value {
    let tokens = layout.tokens();
    let cells = (0..tokens * tokens).map(|cell| u8::from(holds(cell / tokens, cell % tokens)));
    let bytes = graph.bytes(&[tokens; 2], cells.collect());
    graph.cast(&bytes, ElementKind::Float)
}

/// The largest of the `ranks` as a length, and the floats from 1 to that length.
fn numbers_up_to_largest(graph: &mut GraphBuilder, ranks: &Value, tokens: i64) -> (Value, Value) {
    let largest = graph.reduce("ReduceMax", ranks, &[0, 1]);
    let largest = graph.reshape(&largest, &[1]);
    let count = graph.cast(&largest, ElementKind::Int64);
    let all: Vec<f32> =
        (1..=u16::MAX).take_while(|&number| i64::from(number) <= tokens).map(f32::from).collect();
    let (all, start) = (graph.floats(&[length(&all)], &all), graph.ints(&[0]));
    let numbers = graph.op("Slice", &[&all, &start, &count]);
    (count, numbers)
}

/// 1 where two tensors of whole numbers are equal and otherwise 0, after each is reshaped for broadcasting.
fn matches(graph: &mut GraphBuilder, one: (&Value, &[i64]), other: (&Value, &[i64])) -> Value {
    let [one, other] = [one, other].map(|(value, shape)| graph.reshape(value, shape));
    let difference = graph.op("Sub", &[&one, &other]);
    let squares = graph.op("Mul", &[&difference, &difference]);
    is_zero(graph, &squares)
}

/// 1 where a whole number that is not negative is 0, and otherwise 0.
fn is_zero(graph: &mut GraphBuilder, value: &Value) -> Value {
    let one = graph.float(1.0);
    let rest = graph.op("Sub", &[&one, value]);
    graph.op("Relu", &[&rest])
}

fn sum_of_products(graph: &mut GraphBuilder, first: [&Value; 2], second: [&Value; 2]) -> Value {
    let [first, second] = [first, second].map(|factors| graph.op("Mul", &factors));
    graph.op("Add", &[&first, &second])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_patches_of_a_square_have_different_turns() {
        let layout = Layout { patch_px: 14, grid: 16, leading: 1, width: 384 };
        assert_eq!(layout.square(0), None);
        for token in 1..layout.tokens() {
            let square = (0..layout.tokens()).filter(|&other| layout.square(other) == layout.square(token));
            let mut turns: Vec<i64> = square.map(|other| layout.turn(other)).collect();
            turns.sort_unstable();
            assert_eq!(turns, [0, 1, 2, 3], "token {token}");
        }
    }
}
