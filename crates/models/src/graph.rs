//! Builds ONNX graphs node by node. Large weights stay in their own files, which a graph refers to.

use prost::Message;

use crate::onnx::{
    Attribute, AttributeKind, DataLocation, Dim, DimValue, ElementKind, Entry, Graph, Model, Node,
    OperatorSet, Shape, TensorData, TensorType, ValueInfo, ValueType,
};
use sn17_score::manifest::{Dimension, Dtype, Role, Tensor};

/// Version of ONNX's operator set: 18 is the first whose reductions take axes as an input and whose Resize can
/// antialias.
const OPSET: i64 = 18;
/// Version of ONNX's intermediate representation in the release that introduced operator set 18.
const IR_VERSION: i64 = 8;
/// The domain of ONNX Runtime's own operators.
const RUNTIME_DOMAIN: &str = "com.microsoft";

/// The name of a tensor in a graph: an input, a constant or a node's output. The default value stands for an optional
/// input that is omitted.
#[derive(Clone, Debug, Default)]
pub(crate) struct Value(String);

/// A graph under construction; methods add a node and return its output.
#[derive(Debug, Default)]
pub(crate) struct GraphBuilder {
    nodes: Vec<Node>,
    constants: Vec<TensorData>,
    shared: Vec<(&'static str, Value)>,
}

impl GraphBuilder {
    /// One of the role's inputs.
    pub(crate) fn input(name: &str) -> Value {
        Value(name.to_owned())
    }

    pub(crate) fn floats(&mut self, dims: &[i64], values: &[f32]) -> Value {
        self.constant(dims, ElementKind::Float, values.iter().flat_map(|value| value.to_le_bytes()).collect())
    }

    /// A constant of one float, for arithmetic with a tensor of any shape.
    pub(crate) fn float(&mut self, value: f32) -> Value {
        self.floats(&[], &[value])
    }

    /// A constant of one byte.
    pub(crate) fn byte(&mut self, value: u8) -> Value {
        self.constant(&[], ElementKind::Uint8, vec![value])
    }

    pub(crate) fn bytes(&mut self, dims: &[i64], values: Vec<u8>) -> Value {
        self.constant(dims, ElementKind::Uint8, values)
    }

    /// The value of this name, which is made when it is first asked for.
    pub(crate) fn shared(&mut self, name: &'static str, make: impl FnOnce(&mut Self) -> Value) -> Value {
        if let Some((_, value)) = self.shared.iter().find(|(known, _)| *known == name) {
            return value.clone();
        }
        let value = make(self);
        self.shared.push((name, value.clone()));
        value
    }

    /// A constant list of integers.
    pub(crate) fn ints(&mut self, values: &[i64]) -> Value {
        let length = i64::try_from(values.len()).expect("the lists in this module are short");
        self.constant(
            &[length],
            ElementKind::Int64,
            values.iter().flat_map(|value| value.to_le_bytes()).collect(),
        )
    }

    fn constant(&mut self, dims: &[i64], kind: ElementKind, raw_data: Vec<u8>) -> Value {
        let name = format!("c{}", self.constants.len());
        let dims = dims.to_vec();
        let constant = TensorData {
            dims,
            data_type: kind.into(),
            name: name.clone(),
            raw_data,
            ..TensorData::default()
        };
        self.constants.push(constant);
        Value(name)
    }

    /// A constant that lies in `file`, in the folder of the graph, from the byte `offset` on.
    pub(crate) fn stored(&mut self, file: &str, offset: u64, kind: ElementKind, dims: &[i64]) -> Value {
        let length = kind.bytes(dims);
        let place =
            [("location", file.to_owned()), ("offset", offset.to_string()), ("length", length.to_string())];
        let name = format!("c{}", self.constants.len());
        self.constants.push(TensorData {
            dims: dims.to_vec(),
            data_type: kind.into(),
            name: name.clone(),
            raw_data: Vec::new(),
            external_data: place.map(|(key, value)| Entry { key: key.to_owned(), value }).to_vec(),
            data_location: DataLocation::External.into(),
        });
        Value(name)
    }

    /// Adds a node without attributes.
    pub(crate) fn op(&mut self, op_type: &str, inputs: &[&Value]) -> Value {
        self.op_with(op_type, inputs, vec![])
    }

    /// Adds a node with attributes.
    pub(crate) fn op_with(&mut self, op_type: &str, inputs: &[&Value], attribute: Vec<Attribute>) -> Value {
        self.node("", op_type, inputs, attribute)
    }

    /// Adds a node of an operator that ONNX Runtime has beyond the standard.
    pub(crate) fn runtime_op(&mut self, op_type: &str, inputs: &[&Value]) -> Value {
        self.node(RUNTIME_DOMAIN, op_type, inputs, vec![])
    }

    fn node(&mut self, domain: &str, op_type: &str, inputs: &[&Value], attribute: Vec<Attribute>) -> Value {
        let name = format!("n{}", self.nodes.len());
        self.nodes.push(Node {
            input: inputs.iter().map(|value| value.0.clone()).collect(),
            output: vec![name.clone()],
            name: name.clone(),
            op_type: op_type.to_owned(),
            attribute,
            domain: domain.to_owned(),
        });
        Value(name)
    }

    pub(crate) fn cast(&mut self, value: &Value, kind: ElementKind) -> Value {
        self.op_with("Cast", &[value], vec![int("to", kind as i64)])
    }

    /// The sum of a tensor and a number.
    pub(crate) fn plus(&mut self, value: &Value, number: f32) -> Value {
        let number = self.float(number);
        self.op("Add", &[value, &number])
    }

    /// A tensor times a number.
    pub(crate) fn times(&mut self, value: &Value, number: f32) -> Value {
        let number = self.float(number);
        self.op("Mul", &[value, &number])
    }

    /// A tensor clamped to 0..=1.
    pub(crate) fn clip_unit(&mut self, value: &Value) -> Value {
        let (low, high) = (self.float(0.0), self.float(1.0));
        self.op("Clip", &[value, &low, &high])
    }

    /// A reduction such as `ReduceMean` over some axes, which are kept with length 1.
    pub(crate) fn reduce(&mut self, op_type: &str, value: &Value, axes: &[i64]) -> Value {
        let axes = self.ints(axes);
        self.op(op_type, &[value, &axes])
    }

    /// A tensor with the same data in another shape; 0 keeps a dimension, -1 infers it from the rest.
    pub(crate) fn reshape(&mut self, value: &Value, shape: &[i64]) -> Value {
        let shape = self.ints(shape);
        self.op("Reshape", &[value, &shape])
    }

    /// Concatenates tensors along an axis.
    pub(crate) fn concat(&mut self, values: &[&Value], axis: i64) -> Value {
        self.op_with("Concat", values, vec![int("axis", axis)])
    }

    /// Moves all rows of the first dimension up by one, and the first to the end.
    pub(crate) fn next_of_each(&mut self, rows: &Value) -> Value {
        let [start, second, end] = [0, 1, i64::MAX].map(|row| self.ints(&[row]));
        let first = self.op("Slice", &[rows, &start, &second]);
        let rest = self.op("Slice", &[rows, &second, &end]);
        self.concat(&[&rest, &first], 0)
    }

    /// Converts pixels [n, height, width, 3] to floats in 0..=1 [n, 3, height, width].
    pub(crate) fn pixels(&mut self, frames: &Value) -> Value {
        let planes = self.op_with("Transpose", &[frames], vec![ints("perm", &[0, 3, 1, 2])]);
        let floats = self.cast(&planes, ElementKind::Float);
        self.times(&floats, 1.0 / 255.0)
    }

    /// Means over squares of `side` pixels.
    pub(crate) fn average_pool(&mut self, value: &Value, side: i64) -> Value {
        let settings = vec![ints("kernel_shape", &[side, side]), ints("strides", &[side, side])];
        self.op_with("AveragePool", &[value], settings)
    }

    /// Completes the graph and returns a role's model file, whose only output is `output`.
    pub(crate) fn finish(self, role: Role, output: &Value) -> Vec<u8> {
        let (inputs, outputs) = role.contract();
        let outputs: Vec<(&Tensor, &Value)> = outputs.iter().map(|tensor| (tensor, output)).collect();
        self.finish_with(role.name(), &inputs, &outputs)
    }

    /// Completes the graph and returns the model file, with an output for each of the values.
    pub(crate) fn finish_with(
        mut self,
        name: &str,
        inputs: &[Tensor],
        outputs: &[(&Tensor, &Value)],
    ) -> Vec<u8> {
        for (tensor, value) in outputs {
            self.nodes.push(Node {
                input: vec![value.0.clone()],
                output: vec![tensor.name.clone()],
                name: tensor.name.clone(),
                op_type: "Identity".to_owned(),
                attribute: vec![],
                domain: String::new(),
            });
        }
        let mut opset_import = vec![OperatorSet { domain: String::new(), version: OPSET }];
        if self.nodes.iter().any(|node| node.domain == RUNTIME_DOMAIN) {
            opset_import.push(OperatorSet { domain: RUNTIME_DOMAIN.to_owned(), version: 1 });
        }
        let graph = Graph {
            node: self.nodes,
            name: name.to_owned(),
            initializer: self.constants,
            input: inputs.iter().map(value_info).collect(),
            output: outputs.iter().map(|(tensor, _)| value_info(tensor)).collect(),
        };
        let model = Model {
            ir_version: IR_VERSION,
            producer_name: "sn17".to_owned(),
            graph: Some(graph),
            opset_import,
        };
        model.encode_to_vec()
    }
}

pub(crate) fn int(name: &str, value: i64) -> Attribute {
    Attribute {
        name: name.to_owned(),
        i: Some(value),
        kind: AttributeKind::Int.into(),
        ..Attribute::default()
    }
}

pub(crate) fn float(name: &str, value: f32) -> Attribute {
    let kind = AttributeKind::Float.into();
    Attribute { name: name.to_owned(), f: Some(value), kind, ..Attribute::default() }
}

/// An attribute with several integers.
pub(crate) fn ints(name: &str, values: &[i64]) -> Attribute {
    let kind = AttributeKind::Ints.into();
    Attribute { name: name.to_owned(), ints: values.to_vec(), kind, ..Attribute::default() }
}

pub(crate) fn text(name: &str, value: &str) -> Attribute {
    let kind = AttributeKind::String.into();
    Attribute { name: name.to_owned(), s: Some(value.as_bytes().to_vec()), kind, ..Attribute::default() }
}

fn value_info(tensor: &Tensor) -> ValueInfo {
    let elem_type = match tensor.dtype {
        Dtype::U8 => ElementKind::Uint8,
        Dtype::I64 => ElementKind::Int64,
        Dtype::F32 => ElementKind::Float,
    };
    let dim = |dimension: &Dimension| Dim {
        value: Some(match dimension {
            Dimension::Fixed(length) => DimValue::Length(*length),
            Dimension::Free(name) => DimValue::Name(name.clone()),
        }),
    };
    let shape = Shape { dim: tensor.shape.iter().map(dim).collect() };
    let tensor_type = TensorType { elem_type: elem_type.into(), shape: Some(shape) };
    ValueInfo { name: tensor.name.clone(), value_type: Some(ValueType { tensor_type: Some(tensor_type) }) }
}
