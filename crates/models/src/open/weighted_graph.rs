//! Gives a graph its weights, which are converted from the published file into a file of their own.

use sn17_score::manifest::{File, Tensor};
use sn17_score::quantise::{self, Rounded, ZERO};

use super::OpenError;
use super::converted::{ALIGNMENT, Converted};
use super::integers::{self, Bytes};
use super::tensors::{Tensors, TensorsError};
use crate::graph::{GraphBuilder, Value, int, ints};
use crate::onnx::ElementKind;

const ROWS_AT_ONCE: i64 = 4_096;

/// A graph under construction.
///
/// Between the layers, the vectors of all tokens of all pictures or texts are the rows of one matrix.
pub(super) struct WeightedGraph<'a> {
    pub(super) graph: GraphBuilder,
    weights: &'a Tensors,
    storage: Storage,
    /// The first weights that the published file does not have, or that could not be written.
    fault: Option<OpenError>,
}

/// Where a graph's weights are.
pub(super) enum Storage {
    /// In a file that is written along with the graph.
    Converted(Box<Converted>, Bits),
    /// In the file that the same network has written with [`Bits::Seven`]. This graph turns the matrices into floats when it is
    /// loaded. It asks for the same tensors in the same order, so their sizes tell where each one begins.
    Restored { name: &'static str, next_offset: u64 },
}

/// How the matrices of a converted network are stored. Its other weights stay floats.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Bits {
    /// They stay signed integers in memory, and are multiplied as such.
    Seven,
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
    /// The file of weights that was written with it. A restored graph writes none.
    pub(super) weights: Option<File>,
}

impl<'a> WeightedGraph<'a> {
    pub(super) fn new(weights: &'a Tensors, storage: Storage) -> Self {
        Self { graph: GraphBuilder::default(), weights, storage, fault: None }
    }

    const fn bits(&self) -> Bits {
        match self.storage {
            Storage::Converted(_, bits) => bits,
            Storage::Restored { .. } => Bits::Seven,
        }
    }

    pub(super) fn finish(
        self,
        name: &str,
        inputs: &[Tensor],
        outputs: &[(&Tensor, &Value)],
    ) -> Result<Finished, OpenError> {
        self.fault.map_or(Ok(()), Err)?;
        let weights = match self.storage {
            Storage::Converted(file, _) => Some(file.finish()?),
            Storage::Restored { .. } => None,
        };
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
        // All rows in floats would take most of a gigabyte.
        let mut rounded = Rounded { bytes: Vec::new(), scales: Vec::new() };
        for first in (0..length).step_by(count(ROWS_AT_ONCE)) {
            let rows = self.read(name, Some(first), &[ROWS_AT_ONCE.min(length - first), width]);
            let Rounded { bytes, scales } = quantise::to_8_bits(&rows, count(width));
            rounded.bytes.extend(bytes);
            rounded.scales.extend(scales);
        }
        let (table, scales) = self.rounded(&rounded, ElementKind::Uint8, &shape, &[length, 1]);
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
        if self.bits() == Bits::Seven {
            return self.linears_of_integers(rows, &layers, [width, out]);
        }
        layers.map(|Linear { weight, bias, first }| {
            let weight = self.matrix(&weight, first, &[out, width]);
            let bias = self.floats(&bias, first, &[out]);
            self.graph.op_with("Gemm", &[rows, &weight, &bias], vec![int("transB", 1)])
        })
    }

    /// A convolution over 3 × 3 pixels from `width` to `out` channels, which keeps the size of the planes.
    pub(super) fn convolution(&mut self, planes: &Value, name: &str, [width, out]: [i64; 2]) -> Value {
        let weight = self.matrix(&format!("{name}.weight"), None, &[out, width, 3, 3]);
        let bias = self.weights(&format!("{name}.bias"), &[out]);
        let settings = vec![ints("kernel_shape", &[3, 3]), ints("pads", &[1; 4])];
        self.graph.op_with("Conv", &[planes, &weight, &bias], settings)
    }

    /// The weights of a layer that computes in floats, stored in 16 bits. The first dimension is that of its outputs.
    fn matrix(&mut self, name: &str, first: Option<i64>, shape: &[i64]) -> Value {
        let rounded =
            quantise::to_16_bits(&self.read(name, first, shape), count(shape[1..].iter().product()));
        let mut one_for_each_output = vec![1; shape.len()];
        one_for_each_output[0] = shape[0];
        let (steps, scales) = self.rounded(&rounded, ElementKind::Int16, shape, &one_for_each_output);
        let steps = self.graph.cast(&steps, ElementKind::Float);
        self.graph.op("Mul", &[&steps, &scales])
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
        let bytes = matches!(self.storage, Storage::Converted(..)).then(|| {
            let balanced = self.graph.op("Mul", &[rows, &factors]);
            Bytes::of(&mut self.graph, &balanced, width)
        });
        std::array::from_fn(|part| {
            let rounded = quantise::mixed_to_7_bits(&matrices[part], &balance);
            let (steps, scales) = self.rounded(&rounded, ElementKind::Int8, &[width, out], &[out]);
            let product = if let Some(bytes) = &bytes {
                bytes.times(&mut self.graph, &steps, &scales)
            } else {
                let matrix = integers::restored(&mut self.graph, [&steps, &scales, &factors], [width, out]);
                self.graph.op("MatMul", &[rows, &matrix])
            };
            let bias = self.floats(&layers[part].bias, layers[part].first, &[out]);
            self.graph.op("Add", &[&product, &bias])
        })
    }

    fn floats(&mut self, name: &str, first: Option<i64>, shape: &[i64]) -> Value {
        let bytes = self.read(name, first, shape);
        self.push(&bytes, ElementKind::Float, shape)
    }

    fn place(&self, name: &str, first: Option<i64>, shape: &[i64]) -> Result<u64, TensorsError> {
        match first {
            Some(first) => self.weights.place_of_rows(name, first, shape),
            None => self.weights.place(name, shape),
        }
    }

    /// The bytes of published weights; none after a fault, or if they have been converted already.
    fn read(&mut self, name: &str, first: Option<i64>, shape: &[i64]) -> Vec<u8> {
        if self.fault.is_some() || matches!(self.storage, Storage::Restored { .. }) {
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
        let (name, pushed) = match &mut self.storage {
            Storage::Converted(file, _) => (file.name(), file.push(bytes)),
            Storage::Restored { name, next_offset } => {
                let offset = *next_offset;
                *next_offset += kind.bytes(shape).next_multiple_of(ALIGNMENT as u64);
                (*name, Ok(offset))
            }
        };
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
