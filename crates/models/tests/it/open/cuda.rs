//! Checks without a GPU that CUDA has a kernel for every operator of the graphs that GPU workers run.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use ort::session::Session;
use ort::session::builder::GraphOptimizationLevel;
use ort::value::Tensor;
use prost::Message;
use serde_json::Value;
use sn17_score::manifest::{Dtype, Model, Role};
use sn17_score::{GraphChoice, Manifest, Provider, VIEW_SIZE_PX, runtime};

const KERNELS: &str = include_str!("../../reference/cuda_kernels.txt");
/// The operator sets that the list is for, by their domains.
const OPERATOR_SETS: [(&str, i64); 2] = [("", 18), ("com.microsoft", 1)];

/// The part of an ONNX file that names its operator sets.
#[derive(Message)]
struct Header {
    #[prost(message, repeated, tag = "8")]
    operator_sets: Vec<OperatorSet>,
}

#[derive(Message)]
struct OperatorSet {
    #[prost(string, tag = "1")]
    domain: String,
    #[prost(int64, tag = "2")]
    version: i64,
}

/// The release that the list is for, and the element types of each operator.
fn kernels() -> (&'static str, BTreeMap<&'static str, Vec<&'static str>>) {
    let mut lines = KERNELS.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let release = lines.next().unwrap();
    let operators = lines.map(|line| line.split_once(' ').unwrap());
    (release, operators.map(|(name, types)| (name, types.split(' ').collect())).collect())
}

/// Runs a graph, and returns each operator that ran, with the element type of its first input.
///
/// The basic level folds constants. ONNX Runtime applies it before it assigns nodes to devices, so it is the same for all of them.
fn operators_run(graph: &Path, model: &Model) -> BTreeSet<(String, String)> {
    let (environment, scratch) = (runtime::environment().unwrap(), tempfile::tempdir().unwrap());
    let builder =
        Session::builder(&environment).unwrap().with_optimization_level(GraphOptimizationLevel::Level1);
    let mut builder = builder.unwrap().with_profiling(scratch.path().join("profile")).unwrap();
    let mut session = builder.commit_from_file(graph).unwrap();
    let input = if model.inputs[0].dtype == Dtype::I64 {
        Tensor::from_array(([1, model.context()], vec![1_i64; model.context()])).unwrap().into_dyn()
    } else {
        let pixels = vec![128_u8; 2 * VIEW_SIZE_PX * VIEW_SIZE_PX * 3];
        Tensor::from_array(([2, VIEW_SIZE_PX, VIEW_SIZE_PX, 3], pixels)).unwrap().into_dyn()
    };
    session.run(ort::inputs![input]).unwrap();
    let events: Vec<Value> =
        serde_json::from_slice(&fs::read(session.end_profiling().unwrap()).unwrap()).unwrap();
    let nodes = events.iter().filter(|event| event["cat"] == "Node");
    nodes.map(|event| operator_of(&event["args"])).collect()
}

fn operator_of(node: &Value) -> (String, String) {
    let element_type = node["input_type_shape"][0].as_object().unwrap().keys().next().unwrap();
    (node["op_name"].as_str().unwrap().to_owned(), element_type.clone())
}

/// The operators of a role's graph that would run on the CPU.
fn without_kernel(folder: &Path, manifest: &Manifest, role: Role) -> Vec<String> {
    let model = manifest.models.get(role);
    let graph = folder.join(&model.file.name);
    for set in Header::decode(&*fs::read(&graph).unwrap()).unwrap().operator_sets {
        assert!(OPERATOR_SETS.contains(&(&set.domain, set.version)), "the list is not for {set:?}");
    }
    let ((_, kernels), mut operators) = (kernels(), operators_run(&graph, model));
    assert!(operators.len() > 5, "the profile of {role} has only {operators:?}");
    operators.retain(|(name, taken)| {
        !kernels.get(name.as_str()).is_some_and(|types| types.contains(&taken.as_str()))
    });
    operators.into_iter().map(|(name, taken)| format!("{name} {taken}")).collect()
}

#[test]
fn the_kernel_list_is_for_the_release_in_the_worker_image() {
    let image = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../gpu-workers/Containerfile");
    let (release, _) = kernels();
    let pins = fs::read_to_string(image).unwrap().split([' ', '\n', ';']).any(|word| word.ends_with(release));
    assert!(pins, "the worker image no longer has {release}; update tests/reference/cuda_kernels.txt");
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn cuda_has_every_kernel_of_the_float_graphs_and_not_of_the_integer_graphs() {
    let (folder, integer) = super::harness::written();
    let on_cuda = integer.clone().with_graphs(GraphChoice::Auto, Provider::Cuda);
    for role in Role::ALL {
        assert_eq!(without_kernel(folder.path(), &on_cuda, role), [""; 0], "{role}");
    }
    for role in [Role::ClipImage, Role::ClipText] {
        assert_eq!(without_kernel(folder.path(), &integer, role), ["MatMulIntegerToFloat uint8"], "{role}");
    }
}
