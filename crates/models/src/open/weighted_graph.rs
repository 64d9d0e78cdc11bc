//! Gives a graph its weights: by reference to the published file, or converted to a file of its own.

use sn17_score::manifest::{File, Tensor};
use sn17_score::quantise::{self, Rounded, ZERO};

use super::OpenError;
use super::converted::Converted;
use super::integers::Bytes;
use super::tensors::{Tensors, TensorsError};
use crate::graph::{GraphBuilder, Value, int};
use crate::onnx::ElementKind;

/// A graph under construction.
///
/// Between the layers, the vectors of all tokens of all pictures or texts are the rows of one matrix.
pub(super) struct WeightedGraph<'a> {
    pub(super) graph: GraphBuilder,
    weights: &'a Tensors,
    /// None if the graph refers to the published file.
    converted: Option<(Converted, Bits)>,
    /// The first weights that the published file does not have, or that could not be written.
    fault: Option<OpenError>,
}

/// How the matrices of a converted network are stored. Its other weights stay floats.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Bits {
    /// They stay integers in memory, and are multiplied as such.
    Eight,
    /// They become floats when the graph is loaded.
    Sixteen,
}

/// The names of a linear layer's weights.
pub(super) struct Linear {
    pub(super) weight: String,
    pub(super) bias: String,
    /// Its first row, if it is a part of larger weights.
    pub(super) first: Option<i64>,
}

impl Linear {
    pub(super) fn named(name: &str) -> Self {
        Self { weight: format!("{name}.weight"), bias: format!("{name}.bias"), first: None }
    }
}

/// A finished graph.
pub(super) struct Finished {
    pub(super) graph: Vec<u8>,
    /// The file of its converted weights.
    pub(super) weights: Option<File>,
}

impl<'a> WeightedGraph<'a> {
    pub(super) fn new(weights: &'a Tensors, converted: Option<(Converted, Bits)>) -> Self {
        Self { graph: GraphBuilder::default(), weights, converted, fault: None }
    }

    /// Whether it may differ from the published network in the last digits. The graphs of the first edition must stay as they are.
    pub(super) const fn is_converted(&self) -> bool {
        self.converted.is_some()
    }

    pub(super) fn finish(
        self,
        name: &str,
        inputs: &[Tensor],
        outputs: &[(&Tensor, &Value)],
    ) -> Result<Finished, OpenError> {
        self.fault.map_or(Ok(()), Err)?;
        let weights = self.converted.map(|(file, _)| file.finish()).transpose()?;
        Ok(Finished { graph: self.graph.finish_with(name, inputs, outputs), weights })
    }

    /// All floats of these weights.
    pub(super) fn weights(&mut self, name: &str, shape: &[i64]) -> Value {
        self.floats(name, None, shape)
    }

    /// Some rows of these weights.
    pub(super) fn rows(&mut self, name: &str, first: i64, shape: &[i64]) -> Value {
        self.floats(name, Some(first), shape)
    }

    /// The rows of a table that have these numbers.
    pub(super) fn look_up(
        &mut self,
        name: &str,
        shape @ [length, width]: [i64; 2],
        numbers: &Value,
    ) -> Value {
        if !self.is_converted() {
            let table = self.weights(name, &shape);
            return self.graph.op("Gather", &[&table, numbers]);
        }
        let table = self.read(name, None, &shape);
        let (table, scales) = self.rounded(
            &quantise::to_8_bits(&table, count(width)),
            ElementKind::Uint8,
            &shape,
            &[length, 1],
        );
        // Only the rows that are needed become floats.
        let [steps, scales] = [table, scales].map(|table| self.graph.op("Gather", &[&table, numbers]));
        let steps = self.graph.cast(&steps, ElementKind::Float);
        let steps = self.graph.plus(&steps, -f32::from(ZERO));
        self.graph.op("Mul", &[&steps, &scales])
    }

    /// A linear layer from `width` to `out` figures.
    pub(super) fn linear(&mut self, rows: &Value, name: &str, sizes: [i64; 2]) -> Value {
        let [made] = self.linears(rows, [Linear::named(name)], sizes);
        made
    }

    /// Linear layers that take the same rows.
    pub(super) fn linears<const N: usize>(
        &mut self,
        rows: &Value,
        layers: [Linear; N],
        [width, out]: [i64; 2],
    ) -> [Value; N] {
        let bits = self.converted.as_ref().map(|(_, bits)| *bits);
        if bits == Some(Bits::Eight) {
            return self.linears_of_integers(rows, &layers, [width, out]);
        }
        layers.map(|Linear { weight, bias, first }| {
            let shape = [out, width];
            let weight = if bits == Some(Bits::Sixteen) {
                let rounded = quantise::to_16_bits(&self.read(&weight, first, &shape), count(width));
                let (steps, scales) = self.rounded(&rounded, ElementKind::Int16, &shape, &[out, 1]);
                let steps = self.graph.cast(&steps, ElementKind::Float);
                self.graph.op("Mul", &[&steps, &scales])
            } else {
                self.floats(&weight, first, &shape)
            };
            let bias = self.floats(&bias, first, &[out]);
            self.graph.op_with("Gemm", &[rows, &weight, &bias], vec![int("transB", 1)])
        })
    }

    fn linears_of_integers<const N: usize>(
        &mut self,
        rows: &Value,
        layers: &[Linear; N],
        [width, out]: [i64; 2],
    ) -> [Value; N] {
        let matrices = layers.each_ref().map(|layer| self.read(&layer.weight, layer.first, &[out, width]));
        let balance = quantise::balance(&matrices, count(width));
        let factors = self.push_floats(&balance, &[width]);
        let balanced = self.graph.op("Mul", &[rows, &factors]);
        let bytes = Bytes::of(&mut self.graph, &balanced, width);
        std::array::from_fn(|part| {
            let rounded = quantise::mixed_to_8_bits(&matrices[part], &balance);
            let (steps, scales) = self.rounded(&rounded, ElementKind::Uint8, &[width, out], &[out]);
            let product = bytes.times(&mut self.graph, &steps, &scales);
            let bias = self.floats(&layers[part].bias, layers[part].first, &[out]);
            self.graph.op("Add", &[&product, &bias])
        })
    }

    fn floats(&mut self, name: &str, first: Option<i64>, shape: &[i64]) -> Value {
        if self.is_converted() {
            let bytes = self.read(name, first, shape);
            return self.push(&bytes, ElementKind::Float, shape);
        }
        let offset = self.or_default(self.place(name, first, shape));
        self.graph.stored(&self.weights.file_name(), offset, ElementKind::Float, shape)
    }

    fn place(&self, name: &str, first: Option<i64>, shape: &[i64]) -> Result<u64, TensorsError> {
        match first {
            Some(first) => self.weights.place_of_rows(name, first, shape),
            None => self.weights.place(name, shape),
        }
    }

    /// The bytes of published weights; none after a fault.
    fn read(&mut self, name: &str, first: Option<i64>, shape: &[i64]) -> Vec<u8> {
        if self.fault.is_some() {
            return Vec::new();
        }
        let floats = count(shape.iter().product());
        self.or_default(self.place(name, first, shape).and_then(|place| self.weights.read(place, floats)))
    }

    /// Stores a matrix and its scales.
    fn rounded(
        &mut self,
        matrix: &Rounded,
        kind: ElementKind,
        shape: &[i64],
        scales: &[i64],
    ) -> (Value, Value) {
        (self.push(&matrix.bytes, kind, shape), self.push_floats(&matrix.scales, scales))
    }

    fn push_floats(&mut self, floats: &[f32], shape: &[i64]) -> Value {
        let bytes: Vec<u8> = floats.iter().flat_map(|float| float.to_le_bytes()).collect();
        self.push(&bytes, ElementKind::Float, shape)
    }

    fn push(&mut self, bytes: &[u8], kind: ElementKind, shape: &[i64]) -> Value {
        let (file, _) = self.converted.as_mut().expect("only a converted network stores weights");
        let (name, pushed) = (file.name(), file.push(bytes));
        let offset = self.or_default(pushed);
        self.graph.stored(name, offset, kind, shape)
    }

    /// Keeps the first fault for the end, so that the layers need not pass errors on.
    fn or_default<T: Default>(&mut self, result: Result<T, impl Into<OpenError>>) -> T {
        result.unwrap_or_else(|error| {
            self.fault.get_or_insert(error.into());
            T::default()
        })
    }
}

fn count(length: i64) -> usize {
    usize::try_from(length).expect("the networks' sizes are constants of some millions at most")
}
