//! The layers that the open networks are made of.

use super::weights::{Weights, WeightsError};
use crate::graph::{GraphBuilder, Value, float, int, ints, text};

/// A graph under construction whose weights lie in a published file.
///
/// Between the layers, the vectors of all tokens of all pictures or texts are the rows of one matrix.
pub(super) struct Network<'a> {
    pub(super) graph: GraphBuilder,
    weights: &'a Weights,
    /// The first weights that the file does not have.
    missing: Option<WeightsError>,
}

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
    pub(super) tokens: i64,
}

/// The figures of each head.
const HEAD_WIDTH: i64 = 64;
/// Keeps layer normalisation from dividing by 0, the same in all these networks.
const EPSILON: f32 = 1e-6;

impl<'a> Network<'a> {
    pub(super) fn new(weights: &'a Weights) -> Self {
        Self { graph: GraphBuilder::default(), weights, missing: None }
    }

    /// Gives the graph, or the first weights that were missing.
    pub(super) fn into_graph(self) -> Result<GraphBuilder, WeightsError> {
        self.missing.map_or(Ok(self.graph), Err)
    }

    /// All floats of these weights.
    pub(super) fn weights(&mut self, name: &str, shape: &[i64]) -> Value {
        self.stored(self.weights.place(name, shape), shape)
    }

    /// Some rows of these weights.
    pub(super) fn rows(&mut self, name: &str, first: i64, shape: &[i64]) -> Value {
        self.stored(self.weights.place_of_rows(name, first, shape), shape)
    }

    fn stored(&mut self, place: Result<u64, WeightsError>, shape: &[i64]) -> Value {
        let offset = place.unwrap_or_else(|error| {
            self.missing.get_or_insert(error);
            0
        });
        self.graph.stored_floats(&self.weights.file_name(), offset, shape)
    }

    /// A linear layer from `width` to `out` figures.
    pub(super) fn linear(&mut self, rows: &Value, name: &str, [width, out]: [i64; 2]) -> Value {
        let weight = self.weights(&format!("{name}.weight"), &[out, width]);
        let bias = self.weights(&format!("{name}.bias"), &[out]);
        self.graph.op_with("Gemm", &[rows, &weight, &bias], vec![int("transB", 1)])
    }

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
        let graph = &mut self.graph;
        let share = match gelu {
            Gelu::Exact => {
                let scaled = graph.times(value, std::f32::consts::FRAC_1_SQRT_2);
                graph.op("Erf", &[&scaled])
            }
            Gelu::Tanh => {
                // √(2/π) · (x + 0.044715 x³), as Hendrycks and Gimpel (2016) approximate the error function.
                let square = graph.op("Mul", &[value, value]);
                let cube = graph.op("Mul", &[&square, value]);
                let cube = graph.times(&cube, 0.044_715);
                let sum = graph.op("Add", &[value, &cube]);
                let scaled = graph.times(&sum, 0.797_884_6);
                graph.op("Tanh", &[&scaled])
            }
        };
        let share = graph.plus(&share, 1.0);
        let product = graph.op("Mul", &[value, &share]);
        graph.times(&product, 0.5)
    }

    /// Splits rows into tokens and heads. `order` is that of the dimensions: pictures, tokens, heads, figures.
    pub(super) fn split(&mut self, rows: &Value, [tokens, heads]: [i64; 2], order: &[i64]) -> Value {
        let split = self.graph.reshape(rows, &[-1, tokens, heads, HEAD_WIDTH]);
        self.graph.op_with("Transpose", &[&split], vec![ints("perm", order)])
    }

    /// What the queries find among the keys, as rows again. Takes queries and values as pictures, heads, tokens, figures, and
    /// keys as pictures, heads, figures, tokens.
    pub(super) fn attend(&mut self, [queries, keys, values]: [&Value; 3], width: i64) -> Value {
        let graph = &mut self.graph;
        #[expect(clippy::cast_precision_loss, reason = "a head has 64 figures")]
        let queries = graph.times(queries, 1.0 / (HEAD_WIDTH as f32).sqrt());
        let likeness = graph.op("MatMul", &[&queries, keys]);
        let shares = graph.op_with("Softmax", &[&likeness], vec![int("axis", -1)]);
        let found = graph.op("MatMul", &[&shares, values]);
        let found = graph.op_with("Transpose", &[&found], vec![ints("perm", &[0, 2, 1, 3])]);
        graph.reshape(&found, &[-1, width])
    }

    /// One block of a transformer: attention and a perceptron, each added to what came in.
    pub(super) fn block(&mut self, rows: &Value, blocks: &Blocks, number: usize) -> Value {
        let Blocks { prefix, norms, attention, perceptron, factors, gelu, heads, width, tokens } = blocks;
        let name = |part: &str| format!("{prefix}{number}.{part}");
        let (square, split) = ([*width, *width], [*tokens, *heads]);

        let normal = self.norm(rows, &name(norms[0]), *width);
        let [queries, keys, values] =
            [0, 1, 2].map(|part| self.linear(&normal, &name(attention[part]), square));
        let queries = self.split(&queries, split, &[0, 2, 1, 3]);
        let keys = self.split(&keys, split, &[0, 2, 3, 1]);
        let values = self.split(&values, split, &[0, 2, 1, 3]);
        let found = self.attend([&queries, &keys, &values], *width);
        let found = self.linear(&found, &name(attention[3]), square);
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
        let pixels = self.graph.pixels(frames);
        let resized = self.resize(&pixels, size);
        let graph = &mut self.graph;
        // The cubic filter overshoots at edges.
        let resized = graph.clip_unit(&resized);
        let mean = graph.floats(&[3, 1, 1], &mean);
        let deviation = graph.floats(&[3, 1, 1], &deviation);
        let centred = graph.op("Sub", &[&resized, &mean]);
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
