//! `DINOv2` (Oquab et al. 2023), small size, at 224 pixels: rates the quality of views with a linear head of our own, and
//! compares views with a picture.

use sn17_score::manifest::Tensor;
use sn17_score::subject::{FEATURES, PATCHES};
use sn17_score::tricks::{FLAWS, HEADS};

use super::layers::{Blocks, Gelu, Tokens, output, unit_rows};
use super::merging::{Layout, Merged};
use super::weighted_graph::{Finished, WeightedGraph};
use super::{OpenError, head, quality};
use crate::graph::{GraphBuilder, Value, int, ints};

/// Figures of each token's vector, and of the embeddings.
pub(super) const WIDTH: i64 = 384;
/// Side of the picture that the network sees, in pixels.
pub(super) const SIDE_PX: i64 = 224;
/// Mean and standard deviation of the pictures that it was trained on (`ImageNet`).
pub(super) const MEAN: [f32; 3] = [0.485, 0.456, 0.406];
pub(super) const DEVIATION: [f32; 3] = [0.229, 0.224, 0.225];
const PATCH_PX: i64 = 14;
const GRID: i64 = SIDE_PX / PATCH_PX;
/// The patches and the token that stands for the whole picture.
const TOKENS: i64 = GRID * GRID + 1;
const LAYOUT: Layout = Layout { patch_px: PATCH_PX, grid: GRID, leading: 1, width: WIDTH };
/// The published positions are those of a larger picture, 518 pixels a side.
const PUBLISHED_GRID: i64 = 37;
const BLOCKS: Blocks = Blocks {
    prefix: "encoder.layer.",
    norms: ["norm1", "norm2"],
    attention: [
        "attention.attention.query",
        "attention.attention.key",
        "attention.attention.value",
        "attention.output.dense",
    ],
    perceptron: ["mlp.fc1", "mlp.fc2"],
    factors: Some(["layer_scale1.lambda1", "layer_scale2.lambda1"]),
    gelu: Gelu::Exact,
    heads: 6,
    width: WIDTH,
};
const BLOCKS_COUNT: usize = 12;
/// After these blocks, and after the last one, the head looks at the mean of the patches.
const SEEN_AFTER: [usize; 3] = [3, 6, 9];

/// The graph with all outputs.
pub(super) fn graph(
    mut network: WeightedGraph<'_>,
    input: &[Tensor],
    [embeddings_output, quality_output]: [&Tensor; 2],
) -> Result<Finished, OpenError> {
    let resized = network.resized(&GraphBuilder::input(&input[0].name), SIDE_PX);
    let pixels = network.normalised(&resized, MEAN, DEVIATION);
    let mut rows = tokens(&mut network, &pixels);
    let merged = Merged::of(&mut network.graph, &resized, &mut rows, LAYOUT);
    let mut seen = Vec::new();
    for number in 0..BLOCKS_COUNT {
        if SEEN_AFTER.contains(&number) {
            let all = merged.spread(&mut network.graph, &rows);
            seen.push(mean_of_patches(&mut network.graph, &all, [1, TOKENS]));
        }
        rows = network.block(&rows, Tokens::Merged(&merged), &BLOCKS, number);
    }
    let rows = network.norm(&rows, "layernorm", WIDTH);
    let rows = merged.spread(&mut network.graph, &rows);
    seen.push(mean_of_patches(&mut network.graph, &rows, [1, TOKENS]));

    let whole = slice_of_tokens(&mut network.graph, &rows, [0, 1]);
    let whole = network.graph.reshape(&whole, &[-1, WIDTH]);
    let embeddings = unit_rows(&mut network.graph, &whole);

    let graph = &mut network.graph;
    // A mean over all patches would not tell whether legs are above or below.
    let middle = 1 + TOKENS / 2;
    let [upper, lower] = [[1, middle], [middle, TOKENS]].map(|half| mean_of_patches(graph, &rows, half));
    seen.extend([whole, graph.op("Sub", &[&upper, &lower])]);
    let features = graph.concat(&seen.iter().collect::<Vec<_>>(), 1);
    let features = merged.corrected(graph, &features, &quality::feature_offset());
    let qualities = quality::of_views(graph, &features);
    let qualities = graph.reshape(&qualities, &[-1]);
    let tricks = quality::trick_layers();
    let logits = head::logits(graph, &features, &tricks);
    let flaws = quality::flaw_layers();
    let flaw_logits = head::logits(graph, &features, &flaws);
    let flaw_likelihoods = graph.op("Sigmoid", &[&flaw_logits]);
    let patches = slice_of_tokens(graph, &rows, [1, TOKENS]);
    let patches = unit_rows(graph, &patches);
    let outputs = [
        (embeddings_output, &embeddings),
        (quality_output, &qualities),
        (&output(FEATURES, &[head::length(&seen) * WIDTH]), &features),
        (&output(HEADS, &[head::length(&tricks)]), &logits),
        (&output(FLAWS, &[head::length(&flaws)]), &flaw_likelihoods),
        (&output(PATCHES, &[TOKENS - 1, WIDTH]), &patches),
    ];
    network.finish("dinov2", input, &outputs)
}

/// The patches of each picture with their positions, after the token that stands for the whole picture.
fn tokens(network: &mut WeightedGraph<'_>, pixels: &Value) -> Value {
    let positions = "embeddings.position_embeddings";
    let patches = network.patches(pixels, "embeddings.patch_embeddings.projection", [PATCH_PX, WIDTH]);
    let grid = network.rows(positions, 1, &[PUBLISHED_GRID * PUBLISHED_GRID, WIDTH]);
    let grid = network.graph.reshape(&grid, &[1, PUBLISHED_GRID, PUBLISHED_GRID, WIDTH]);
    let planes = network.graph.op_with("Transpose", &[&grid], vec![ints("perm", &[0, 3, 1, 2])]);
    let planes = network.resize(&planes, GRID);
    let grid = network.graph.op_with("Transpose", &[&planes], vec![ints("perm", &[0, 2, 3, 1])]);
    let grid = network.graph.reshape(&grid, &[1, GRID * GRID, WIDTH]);
    let patches = network.graph.op("Add", &[&patches, &grid]);

    let whole = network.weights("embeddings.cls_token", &[1, 1, WIDTH]);
    let position = network.rows(positions, 0, &[1, WIDTH]);
    let whole = network.graph.op("Add", &[&whole, &position]);
    let graph = &mut network.graph;
    let count = graph.op_with("Shape", &[&patches], vec![int("start", 0), int("end", 1)]);
    let rest = graph.ints(&[1, WIDTH]);
    let shape = graph.concat(&[&count, &rest], 0);
    let whole = graph.op("Expand", &[&whole, &shape]);
    let tokens = graph.concat(&[&whole, &patches], 1);
    graph.reshape(&tokens, &[-1, WIDTH])
}

/// The mean vector of each picture's patches, [n, width].
fn mean_of_patches(graph: &mut GraphBuilder, rows: &Value, range: [i64; 2]) -> Value {
    let patches = slice_of_tokens(graph, rows, range);
    let mean = graph.reduce("ReduceMean", &patches, &[1]);
    graph.reshape(&mean, &[-1, WIDTH])
}

/// Some tokens of each picture, [n, tokens, width].
fn slice_of_tokens(graph: &mut GraphBuilder, rows: &Value, range: [i64; 2]) -> Value {
    let tokens = graph.reshape(rows, &[-1, TOKENS, WIDTH]);
    let [start, end, axis] = [range[0], range[1], 1].map(|number| graph.ints(&[number]));
    graph.op("Slice", &[&tokens, &start, &end, &axis])
}
