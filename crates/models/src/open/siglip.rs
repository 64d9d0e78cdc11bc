//! `SigLIP` 2 (Tschannen et al. 2025), base size at 224 pixels: compares views with a text.

use sn17_score::manifest::Tensor;
use sn17_score::subject::STATES;

use super::OpenError;
use super::layers::{self, Blocks, Gelu, Tokens, unit_rows};
use super::weighted_graph::{Finished, Linear, WeightedGraph};
use crate::graph::GraphBuilder;

/// Figures of each token's vector, and of the embeddings.
pub(super) const WIDTH: i64 = 768;
/// Tokens of a text.
pub(super) const CONTEXT: i64 = 64;
const HEADS: i64 = 12;
const BLOCKS: usize = 12;
/// Side of the picture that the network sees, in pixels.
pub(super) const SIDE_PX: i64 = 224;
const PATCH_PX: i64 = 16;
const PATCHES: i64 = (SIDE_PX / PATCH_PX) * (SIDE_PX / PATCH_PX);
/// Mean and standard deviation of every channel.
pub(super) const HALF: [f32; 3] = [0.5; 3];
/// Size of the text tower's vocabulary.
const VOCABULARY: i64 = 256_000;
/// The text tower's blocks after which the layer for words looks. Later ones mix the words too much.
const STATES_AFTER: [usize; 2] = [1, 3];

const fn blocks(prefix: &'static str) -> Blocks {
    Blocks {
        prefix,
        norms: ["layer_norm1", "layer_norm2"],
        attention: ["self_attn.q_proj", "self_attn.k_proj", "self_attn.v_proj", "self_attn.out_proj"],
        perceptron: ["mlp.fc1", "mlp.fc2"],
        factors: None,
        gelu: Gelu::Tanh,
        heads: HEADS,
        width: WIDTH,
    }
}

/// The graph that embeds views.
pub(super) fn image(
    mut network: WeightedGraph<'_>,
    input: &[Tensor],
    output: &Tensor,
) -> Result<Finished, OpenError> {
    let pixels = network.pixels(&GraphBuilder::input(&input[0].name), SIDE_PX, HALF, HALF);
    let patches = network.patches(&pixels, "vision_model.embeddings.patch_embedding", [PATCH_PX, WIDTH]);
    let positions = network.weights("vision_model.embeddings.position_embedding.weight", &[PATCHES, WIDTH]);
    let placed = network.graph.op("Add", &[&patches, &positions]);
    let mut rows = network.graph.reshape(&placed, &[-1, WIDTH]);
    let tokens = Tokens::Fixed(PATCHES);
    for number in 0..BLOCKS {
        rows = network.block(&rows, tokens, &blocks("vision_model.encoder.layers."), number);
    }
    let rows = network.norm(&rows, "vision_model.post_layernorm", WIDTH);

    // One learned question asks all patches what the picture shows. Queries, keys and values are parts of one matrix.
    let attention = "vision_model.head.attention";
    let probe = network.weights("vision_model.head.probe", &[1, WIDTH]);
    let part = |part: i64| Linear {
        weight: format!("{attention}.in_proj_weight"),
        bias: format!("{attention}.in_proj_bias"),
        first: Some(part * WIDTH),
    };
    let [query] = network.linears(&probe, [part(0)], [WIDTH, WIDTH]);
    let [keys, values] = network.linears(&rows, [part(1), part(2)], [WIDTH, WIDTH]);
    let query = network.split(&query, Tokens::Fixed(1), HEADS, &[0, 2, 1, 3]);
    let keys = network.split(&keys, tokens, HEADS, &[0, 2, 3, 1]);
    let values = network.split(&values, tokens, HEADS, &[0, 2, 1, 3]);
    let found = network.attend([&query, &keys, &values], tokens, WIDTH);
    let found = network.linear(&found, &format!("{attention}.out_proj"), [WIDTH, WIDTH]);
    let normal = network.norm(&found, "vision_model.head.layernorm", WIDTH);
    let names = ["vision_model.head.mlp.fc1", "vision_model.head.mlp.fc2"];
    let made = network.perceptron(&normal, names, WIDTH, Gelu::Tanh);
    let whole = network.graph.op("Add", &[&found, &made]);
    let embeddings = unit_rows(&mut network.graph, &whole);
    network.finish("siglip_image", input, &[(output, &embeddings)])
}

/// The graph that embeds texts. It also gives the tokens' states after each number of blocks in [`STATES_AFTER`].
pub(super) fn text(
    mut network: WeightedGraph<'_>,
    input: &[Tensor],
    output: &Tensor,
) -> Result<Finished, OpenError> {
    let tokens = GraphBuilder::input(&input[0].name);
    let words = network.look_up("text_model.embeddings.token_embedding.weight", [VOCABULARY, WIDTH], &tokens);
    let positions = network.weights("text_model.embeddings.position_embedding.weight", &[CONTEXT, WIDTH]);
    let placed = network.graph.op("Add", &[&words, &positions]);
    let mut rows = network.graph.reshape(&placed, &[-1, WIDTH]);
    let blocks = blocks("text_model.encoder.layers.");
    let mut states = Vec::new();
    for number in 0..BLOCKS - 1 {
        rows = network.block(&rows, Tokens::Fixed(CONTEXT), &blocks, number);
        if STATES_AFTER.contains(&(number + 1)) {
            states.push(unit_rows(&mut network.graph, &rows));
        }
    }
    // The vector of the last token stands for the text.
    let last = network.block_for_last_tokens(&rows, CONTEXT, &blocks, BLOCKS - 1);
    let last = network.norm(&last, "text_model.final_layer_norm", WIDTH);
    let whole = network.linear(&last, "text_model.head", [WIDTH, WIDTH]);
    let embeddings = unit_rows(&mut network.graph, &whole);
    let width = super::head::length(&states) * WIDTH;
    let states = network.graph.concat(&states.iter().collect::<Vec<_>>(), 1);
    let states = network.graph.reshape(&states, &[-1, CONTEXT, width]);
    network.finish(
        "siglip_text",
        input,
        &[(output, &embeddings), (&layers::output(STATES, &[CONTEXT, width]), &states)],
    )
}
