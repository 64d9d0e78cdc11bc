//! The layers that the open networks are made of.

use sn17_score::manifest::{Dimension, Dtype, Tensor};

use super::merging::Merged;
use super::weighted_graph::{Linear, WeightedGraph};
use crate::graph::{GraphBuilder, Value, float, int, ints, text};

/// The function between the two layers of a block's perceptron.
#[derive(Clone, Copy)]
pub(super) enum Gelu {
    /// By the error function.
    Exact,
    /// By the hyperbolic tangent.
    Tanh,
}

/// The blocks of a transformer: their sizes, and how its publisher names their weights.
pub(super) struct Blocks {
    /// What the names of a block begin with, before its number.
    pub(super) prefix: &'static str,
    pub(super) norms: [&'static str; 2],
    /// Queries, keys, values, and the layer that joins the heads.
    pub(super) attention: [&'static str; 4],
    pub(super) perceptron: [&'static str; 2],
    /// The factors of both branches, if there are any.
    pub(super) factors: Option<[&'static str; 2]>,
    pub(super) gelu: Gelu,
    pub(super) heads: i64,
    pub(super) width: i64,
}

impl Blocks {
    fn name(&self, number: usize, part: &str) -> String {
        format!("{}{number}.{part}", self.prefix)
    }
}

/// The tokens of each picture or text.
#[derive(Clone, Copy)]
pub(super) enum Tokens<'a> {
    Fixed(i64),
    Merged(&'a Merged),
}

/// The figures of each head.
const HEAD_WIDTH: i64 = 64;
/// Keeps layer normalisation from dividing by 0, the same in all these networks.
const EPSILON: f32 = 1e-6;

impl WeightedGraph<'_> {
    pub(super) fn norm(&mut self, rows: &Value, name: &str, width: i64) -> Value {
        let weight = self.weights(&format!("{name}.weight"), &[width]);
        let bias = self.weights(&format!("{name}.bias"), &[width]);
        let settings = vec![int("axis", -1), float("epsilon", EPSILON)];
        self.graph.op_with("LayerNormalization", &[rows, &weight, &bias], settings)
    }

    /// A perceptron whose inner layer is four times as wide.
    pub(super) fn perceptron(&mut self, rows: &Value, names: [&str; 2], width: i64, gelu: Gelu) -> Value {
        let inner = self.linear(rows, names[0], [width, 4 * width]);
        let inner = self.gelu(&inner, gelu);
        self.linear(&inner, names[1], [4 * width, width])
    }

    fn gelu(&mut self, value: &Value, gelu: Gelu) -> Value {
        let operator = match gelu {
            Gelu::Exact => "Gelu",
            Gelu::Tanh => "FastGelu",
        };
        self.graph.runtime_op(operator, &[value])
    }

    /// Splits rows into tokens and heads. `order` is that of the dimensions: pictures, tokens, heads, figures.
    pub(super) fn split(&mut self, rows: &Value, tokens: Tokens<'_>, heads: i64, order: &[i64]) -> Value {
        let split = match tokens {
            Tokens::Fixed(count) => self.graph.reshape(rows, &[-1, count, heads, HEAD_WIDTH]),
            Tokens::Merged(merged) => merged.reshape(&mut self.graph, rows, &[heads, HEAD_WIDTH]),
        };
        self.graph.op_with("Transpose", &[&split], vec![ints("perm", order)])
    }

    /// What the queries find among the keys, as rows again. Takes queries and values as pictures, heads, tokens, figures, and
    /// keys as pictures, heads, figures, tokens.
    pub(super) fn attend(
        &mut self,
        [queries, keys, values]: [&Value; 3],
        tokens: Tokens<'_>,
        width: i64,
    ) -> Value {
        let graph = &mut self.graph;
        #[expect(clippy::cast_precision_loss, reason = "a head has 64 figures")]
        let queries = graph.times(queries, 1.0 / (HEAD_WIDTH as f32).sqrt());
        let mut likeness = graph.op("MatMul", &[&queries, keys]);
        if let Tokens::Merged(merged) = tokens {
            likeness = graph.op("Add", &[&likeness, &merged.bias]);
        }
        let shares = graph.op_with("Softmax", &[&likeness], vec![int("axis", -1)]);
        let found = graph.op("MatMul", &[&shares, values]);
        let found = graph.op_with("Transpose", &[&found], vec![ints("perm", &[0, 2, 1, 3])]);
        graph.reshape(&found, &[-1, width])
    }

    /// One block of a transformer: attention and a perceptron, each added to what came in.
    pub(super) fn block(
        &mut self,
        rows: &Value,
        tokens: Tokens<'_>,
        blocks: &Blocks,
        number: usize,
    ) -> Value {
        let normal = self.norm(rows, &blocks.name(number, blocks.norms[0]), blocks.width);
        let layers = [0, 1, 2].map(|part| Linear::named(&blocks.name(number, blocks.attention[part])));
        let projected = self.linears(&normal, layers, [blocks.width; 2]);
        self.rest_of_block(rows, &projected, [tokens; 2], blocks, number)
    }

    /// What [`WeightedGraph::block`] gives for the last token of each text, at a sixth of the cost.
    pub(super) fn block_for_last_tokens(
        &mut self,
        rows: &Value,
        tokens: i64,
        blocks: &Blocks,
        number: usize,
    ) -> Value {
        let name = |part: usize| blocks.name(number, blocks.attention[part]);
        let normal = self.norm(rows, &blocks.name(number, blocks.norms[0]), blocks.width);
        let [keys, values] =
            self.linears(&normal, [1, 2].map(|part| Linear::named(&name(part))), [blocks.width; 2]);
        let [last, normal] = [rows, &normal].map(|rows| self.last_tokens(rows, tokens, blocks.width));
        let queries = self.linear(&normal, &name(0), [blocks.width; 2]);
        self.rest_of_block(&last, &[queries, keys, values], [1, tokens].map(Tokens::Fixed), blocks, number)
    }

    /// The row of each text's last token.
    fn last_tokens(&mut self, rows: &Value, tokens: i64, width: i64) -> Value {
        let texts = self.graph.reshape(rows, &[-1, tokens * width]);
        let [start, end, axis] =
            [(tokens - 1) * width, tokens * width, 1].map(|number| self.graph.ints(&[number]));
        self.graph.op("Slice", &[&texts, &start, &end, &axis])
    }

    /// A block from its queries, keys and values on. `rows` and the queries are `asking` tokens of each picture or text.
    fn rest_of_block(
        &mut self,
        rows: &Value,
        [queries, keys, values]: &[Value; 3],
        [asking, tokens]: [Tokens<'_>; 2],
        blocks: &Blocks,
        number: usize,
    ) -> Value {
        let Blocks { norms, attention, perceptron, factors, gelu, heads, width, .. } = blocks;
        let name = |part: &str| blocks.name(number, part);
        let queries = self.split(queries, asking, *heads, &[0, 2, 1, 3]);
        let keys = self.split(keys, tokens, *heads, &[0, 2, 3, 1]);
        let values = self.split(values, tokens, *heads, &[0, 2, 1, 3]);
        let found = self.attend([&queries, &keys, &values], tokens, *width);
        let found = self.linear(&found, &name(attention[3]), [*width; 2]);
        let rows = self.add(rows, &found, factors.map(|factors| name(factors[0])), *width);

        let normal = self.norm(&rows, &name(norms[1]), *width);
        let inner = perceptron.map(name);
        let made = self.perceptron(&normal, [&inner[0], &inner[1]], *width, *gelu);
        self.add(&rows, &made, factors.map(|factors| name(factors[1])), *width)
    }

    /// Adds a branch, times its factors if it has any.
    fn add(&mut self, rows: &Value, branch: &Value, factors: Option<String>, width: i64) -> Value {
        let Some(name) = factors else { return self.graph.op("Add", &[rows, branch]) };
        let factors = self.weights(&name, &[width]);
        let branch = self.graph.op("Mul", &[branch, &factors]);
        self.graph.op("Add", &[rows, &branch])
    }

    /// Pixels [n, height, width, 3] as floats [n, 3, size, size], resized and normalised as in the networks' training.
    pub(super) fn pixels(&mut self, frames: &Value, size: i64, mean: [f32; 3], deviation: [f32; 3]) -> Value {
        let resized = self.resized(frames, size);
        self.normalised(&resized, mean, deviation)
    }

    /// The first half of [`WeightedGraph::pixels`], with floats from 0 to 1.
    pub(super) fn resized(&mut self, frames: &Value, size: i64) -> Value {
        let pixels = self.graph.pixels(frames);
        let resized = self.resize(&pixels, size);
        // The cubic filter overshoots at edges.
        self.graph.clip_unit(&resized)
    }

    pub(super) fn normalised(&mut self, resized: &Value, mean: [f32; 3], deviation: [f32; 3]) -> Value {
        let graph = &mut self.graph;
        let mean = graph.floats(&[3, 1, 1], &mean);
        let deviation = graph.floats(&[3, 1, 1], &deviation);
        let centred = graph.op("Sub", &[resized, &mean]);
        graph.op("Div", &[&centred, &deviation])
    }

    /// Resizes planes [n, c, h, w] with the antialiased bicubic filter of Pillow.
    pub(super) fn resize(&mut self, planes: &Value, size: i64) -> Value {
        let (unused, sizes) = (Value::default(), self.graph.ints(&[size, size]));
        let settings = vec![
            ints("axes", &[2, 3]),
            int("antialias", 1),
            text("mode", "cubic"),
            float("cubic_coeff_a", -0.5),
        ];
        self.graph.op_with("Resize", &[planes, &unused, &unused, &sizes], settings)
    }

    /// Cuts pictures into squares of `side` pixels and gives each one a vector: [n, squares, width].
    pub(super) fn patches(&mut self, pixels: &Value, name: &str, [side, width]: [i64; 2]) -> Value {
        let weight = self.weights(&format!("{name}.weight"), &[width, 3, side, side]);
        let bias = self.weights(&format!("{name}.bias"), &[width]);
        let settings = vec![ints("kernel_shape", &[side, side]), ints("strides", &[side, side])];
        let planes = self.graph.op_with("Conv", &[pixels, &weight, &bias], settings);
        let planes = self.graph.reshape(&planes, &[0, width, -1]);
        self.graph.op_with("Transpose", &[&planes], vec![ints("perm", &[0, 2, 1])])
    }
}

pub(super) fn unit_rows(graph: &mut GraphBuilder, rows: &Value) -> Value {
    graph.op_with("LpNormalization", &[rows], vec![int("axis", -1), int("p", 2)])
}

/// An output that belongs to no role, with this shape for each picture or text.
pub(super) fn output(name: &str, shape: &[i64]) -> Tensor {
    let shape =
        [Dimension::Free("n".to_owned())].into_iter().chain(shape.iter().copied().map(Dimension::Fixed));
    Tensor { name: name.to_owned(), dtype: Dtype::F32, shape: shape.collect() }
}
