//! Runs one graph of a folder as an ONNX Runtime session.

use std::collections::BTreeSet;
use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::thread;

use ort::ep::CUDA;
use ort::ep::cuda::ConvAlgorithmSearch;
use ort::session::builder::GraphOptimizationLevel;
use ort::session::{Session, SessionInputValue, SessionOutputs};
use ort::value::{Outlet, TensorElementType, TensorRef, ValueType};

use crate::error::ScoreError;
use crate::layer::dot;
use crate::manifest::{Dimension, Dtype, File, Manifest, Model, Role, Tensor, check_tensors, is_same_tensor};
use crate::provider::{Frames, Provider};
use crate::runtime;
use crate::views::{VIEW_COUNT, VIEW_SIZE_PX, VIEWS_BYTES};

/// Maximum distance between a working session's answer and its first answer to the same input, relative to the first
/// answer's length or, if that is below 1, absolute. They can differ because GPU kernels may add numbers in any order.
const DRIFT_MAX: f32 = 0.01;
/// The same distance from the CPU's answer. A GPU may multiply in TF32 or half precision.
const FLOAT_DEVIATION_MAX: f32 = 0.03;
/// The same for integer graphs, whose rounding amplifies small differences.
const INTEGER_DEVIATION_MAX: f32 = 0.25;
/// The batches that jobs use besides the manifest's views: one image, a pair of views, and an object's own views.
const SMALL_BATCHES: [usize; 3] = [1, 2, 4];

/// How a session is created.
#[derive(Clone, Copy)]
pub(crate) struct Options {
    provider: Provider,
    intra_threads: usize,
    level: GraphOptimizationLevel,
}

impl Options {
    /// For a session that only checks its graph. Folding the constants of a float graph would take seconds and 1.7 GB of memory.
    pub(crate) const UNOPTIMISED: Self =
        Self { provider: Provider::Cpu, intra_threads: 1, level: GraphOptimizationLevel::Disable };

    pub(crate) const fn optimised(provider: Provider, intra_threads: usize) -> Self {
        Self { provider, intra_threads, level: GraphOptimizationLevel::All }
    }
}

/// A session, which serves all models of the manifest that share its graph.
#[derive(Debug)]
pub struct LoadedModel {
    session: Session,
    provider: Provider,
    /// The models that it serves.
    models: Vec<(Role, Model)>,
    /// Its answer to the sample input when it was loaded.
    pub first_answer: Vec<f32>,
}

impl LoadedModel {
    /// Loads a role's graph, checks it against the manifest, and runs it once. So the first splat does not wait for lazy
    /// initialisation, and a model that cannot run is noticed at the start.
    ///
    /// # Errors
    /// If the graph does not match the manifest, or does not run.
    pub fn load(
        folder: &Path,
        manifest: &Manifest,
        role: Role,
        provider: Provider,
        intra_threads: usize,
    ) -> Result<Self, ScoreError> {
        let options = Options::optimised(provider, intra_threads);
        Self::open(folder, manifest, role, options, &mut Vec::new())?.run_once()
    }

    /// Loads the graphs of several roles, each one once. ONNX Runtime creates a session on one core, so each graph gets a
    /// thread as soon as its checksums are right. `checked` is that of [`Manifest::model_path`].
    pub(crate) fn load_all(
        folder: &Path,
        manifest: &Manifest,
        roles: &[Role],
        provider: Provider,
        intra_threads: usize,
        checked: &mut Vec<File>,
    ) -> Result<Vec<Self>, ScoreError> {
        thread::scope(|scope| {
            let (mut loaded, mut loading) = (Vec::new(), Vec::new());
            for (index, &role) in roles.iter().enumerate() {
                let model = manifest.models.get(role);
                if roles[..index].iter().any(|&earlier| manifest.models.get(earlier).file == model.file) {
                    continue;
                }
                manifest.model_path(folder, role, checked)?;
                let mut checked = checked.clone();
                let mut load = move || {
                    Self::open(
                        folder,
                        manifest,
                        role,
                        Options::optimised(provider, intra_threads),
                        &mut checked,
                    )?
                    .run_once()
                };
                // A graph that holds its weights itself takes twice their memory while it is loaded.
                if model.weights.is_empty() {
                    loaded.push(load());
                } else {
                    loading.push(scope.spawn(load));
                }
            }
            let joined =
                loading.into_iter().map(|thread| thread.join().unwrap_or_else(|panic| resume_unwind(panic)));
            loaded.into_iter().chain(joined).collect()
        })
    }

    /// The second half of [`LoadedModel::load`].
    fn run_once(mut self) -> Result<Self, ScoreError> {
        self.first_answer = self.answer_sample(self.sample_frames())?;
        if self.provider == Provider::Cuda {
            // CUDA selects kernels for each batch size, which would delay the first jobs.
            for count in self.batch_sizes() {
                self.answer_sample(count)?;
            }
        }
        Ok(self)
    }

    /// Like [`LoadedModel::load`], without running the graph. `checked` is that of [`Manifest::model_path`].
    pub(crate) fn open(
        folder: &Path,
        manifest: &Manifest,
        role: Role,
        Options { provider, intra_threads, level }: Options,
        checked: &mut Vec<File>,
    ) -> Result<Self, ScoreError> {
        let path = manifest.model_path(folder, role, checked)?;
        let environment = runtime::environment()?;
        let commit = || -> Result<Session, ort::Error> {
            let mut builder = Session::builder(&environment)?
                .with_optimization_level(level)?
                .with_intra_threads(intra_threads)?
                // Each session has threads of its own. While they spin, they take cores from the renderer and the other sessions.
                .with_intra_op_spinning(false)?
                // With patterns, the second run takes the memory of the first once more, and is no quicker.
                .with_memory_pattern(false)?;
            if provider == Provider::Cuda {
                // By default, cuDNN benchmarks every algorithm whenever an input has a new shape.
                let cuda = CUDA::default().with_conv_algorithm_search(ConvAlgorithmSearch::Heuristic);
                builder = builder.with_execution_providers([cuda.build().error_on_failure()])?;
            }
            builder.commit_from_file(&path)
        };
        let session = commit().map_err(|error| ScoreError::Load {
            role,
            path: path.clone(),
            message: error.message().to_owned(),
        })?;
        let file = &manifest.models.get(role).file;
        let sharing = Role::ALL.into_iter().map(|role| (role, manifest.models.get(role)));
        let models: Vec<(Role, Model)> = sharing
            .filter(|(_, model)| model.file == *file)
            .map(|(role, model)| (role, model.clone()))
            .collect();
        for (role, model) in &models {
            check_graph(*role, "inputs", session.inputs(), &model.inputs, &path)?;
            check_graph(*role, "outputs", session.outputs(), &model.outputs, &path)?;
        }
        Ok(Self { session, provider, models, first_answer: Vec::new() })
    }

    /// Whether the session's graph is that of this role.
    pub(crate) fn serves(&self, role: Role) -> bool {
        self.models.iter().any(|(served, _)| *served == role)
    }

    /// Runs the graph on frames. Returns for each of the roles the values for all frames in one list.
    ///
    /// # Errors
    /// If the model fails, or does not serve one of the roles.
    pub fn of_frames(&mut self, roles: &[Role], frames: &Frames<'_>) -> Result<Vec<Vec<f32>>, ScoreError> {
        self.run(roles, frames.input(), frames.count(), &[])
    }

    /// Like [`LoadedModel::of_frames`]. After the roles' values follow those of further outputs of the graph, by name.
    ///
    /// # Errors
    /// Also if the graph lacks one of them.
    pub fn of_frames_with(
        &mut self,
        roles: &[Role],
        frames: &Frames<'_>,
        outputs: &[&str],
    ) -> Result<Vec<Vec<f32>>, ScoreError> {
        self.run(roles, frames.input(), frames.count(), outputs)
    }

    /// Runs the text tower on a tokenized text.
    ///
    /// # Errors
    /// If the model fails, or does not take texts of this length.
    pub fn of_tokens(&mut self, tokens: &[i64]) -> Result<Vec<f32>, ScoreError> {
        Ok(self.run_text(tokens, &[])?.concat())
    }

    /// Like [`LoadedModel::of_tokens`], for another output of the graph.
    pub(crate) fn output_for_tokens(&mut self, tokens: &[i64], output: &str) -> Result<Vec<f32>, ScoreError> {
        Ok(self.run_text(tokens, &[output])?.pop().unwrap_or_default())
    }

    fn run_text(&mut self, tokens: &[i64], outputs: &[&str]) -> Result<Vec<Vec<f32>>, ScoreError> {
        let role = Role::ClipText;
        let tensor = TensorRef::from_array_view(([1, tokens.len()], tokens))
            .map_err(|error| run_error(role, &error))?;
        self.run(&[role], tensor.into(), 1, outputs)
    }

    /// Runs the model on the sample again and compares the result with the first answer. After a failure, a GPU may
    /// stop answering or return wrong values.
    pub(crate) fn check(&mut self) -> Result<(), ScoreError> {
        let answer = self.answer_sample(self.sample_frames())?;
        if distance(&answer, &self.first_answer) <= DRIFT_MAX {
            return Ok(());
        }
        let role = self.models[0].0;
        Err(ScoreError::Run { role, message: "its output has changed since the first run".to_owned() })
    }

    /// Compares the first answer with that of the unoptimised graph on the CPU. `checked` is that of [`Manifest::model_path`].
    pub(crate) fn compare_with_cpu(
        &self,
        folder: &Path,
        manifest: &Manifest,
        intra_threads: usize,
        checked: &mut Vec<File>,
    ) -> Result<(), ScoreError> {
        let (role, options) = (self.models[0].0, Options { intra_threads, ..Options::UNOPTIMISED });
        let expected =
            Self::open(folder, manifest, role, options, checked)?.answer_sample(self.sample_frames())?;
        let deviation = distance(&self.first_answer, &expected);
        let limit = if manifest.runs_integer_graphs() { INTEGER_DEVIATION_MAX } else { FLOAT_DEVIATION_MAX };
        if deviation <= limit { Ok(()) } else { Err(ScoreError::WrongAnswer { role, deviation, limit }) }
    }

    /// A GPU gets two frames, because the perceptual distance of a single frame is 0 even with wrong kernels.
    fn sample_frames(&self) -> usize {
        if self.provider == Provider::Cuda { 2 } else { 1 }
    }

    /// The numbers of frames that jobs pass to this graph.
    fn batch_sizes(&self) -> BTreeSet<usize> {
        let mut sizes = BTreeSet::new();
        for (role, model) in self.models.iter().filter(|(role, _)| *role != Role::ClipText) {
            sizes.insert(if model.views.is_empty() { VIEW_COUNT } else { model.views.len() });
            if *role != Role::Lpips {
                sizes.extend(SMALL_BATCHES);
            }
        }
        sizes
    }

    fn run(
        &mut self,
        roles: &[Role],
        input: SessionInputValue<'_>,
        count: i64,
        other_outputs: &[&str],
    ) -> Result<Vec<Vec<f32>>, ScoreError> {
        let served = |role: &Role| self.models.iter().find(|(served, _)| served == role);
        let wanted: Option<Vec<&(Role, Model)>> = roles.iter().map(served).collect();
        let Some((wanted, (first, model))) =
            wanted.and_then(|wanted| Some((wanted.clone(), *wanted.first()?)))
        else {
            let role = roles.first().copied().unwrap_or(Role::Iqa);
            return Err(ScoreError::Run { role, message: "the graph is that of another model".to_owned() });
        };
        let inputs = vec![(only(&model.inputs), input)];
        let outputs = self.session.run(inputs).map_err(|error| run_error(*first, &error))?;
        let other = other_outputs.iter().map(|name| {
            let missing = || ScoreError::Run { role: *first, message: format!("it has no output `{name}`") };
            let values = outputs.get(name).ok_or_else(missing)?.try_extract_tensor::<f32>();
            Ok(values.map_err(|error| run_error(*first, &error))?.1.to_vec())
        });
        wanted.into_iter().map(|(role, model)| extract(*role, model, &outputs, count)).chain(other).collect()
    }

    /// Runs the model on its sample input: frames of coloured stripes, or a text that repeats one token.
    fn answer_sample(&mut self, count: usize) -> Result<Vec<f32>, ScoreError> {
        let (role, model) = &self.models[0];
        if *role == Role::ClipText {
            return self.of_tokens(&vec![1; model.context()]);
        }
        // The period is a prime number of bytes, so that no two rows are alike.
        let stripes: Vec<u8> = (0..251).cycle().take(count * VIEWS_BYTES / VIEW_COUNT).collect();
        let frames = Frames::new(&stripes, count, [VIEW_SIZE_PX; 2], self.provider)?;
        let roles: Vec<Role> = self.models.iter().map(|(role, _)| *role).collect();
        Ok(self.of_frames(&roles, &frames)?.concat())
    }
}

/// The distance between two answers, as [`DRIFT_MAX`] defines it. It is NaN if an answer contains NaN.
fn distance(found: &[f32], expected: &[f32]) -> f32 {
    let squares: f32 = found.iter().zip(expected).map(|(found, expected)| (found - expected).powi(2)).sum();
    (squares / dot(expected, expected).max(1.0)).sqrt()
}

/// The name of a model's only input or output.
fn only(tensors: &[Tensor]) -> &str {
    tensors.first().map_or("", |tensor| &tensor.name)
}

fn run_error(role: Role, error: &ort::Error) -> ScoreError {
    ScoreError::Run { role, message: error.message().to_owned() }
}

/// Compares the graph's inputs or outputs with those of the manifest. A graph may have more outputs than one role uses.
fn check_graph(
    role: Role,
    side: &'static str,
    found: &[Outlet],
    expected: &[Tensor],
    path: &Path,
) -> Result<(), ScoreError> {
    let tensors: Option<Vec<Tensor>> =
        found.iter().map(|outlet| graph_tensor(outlet.name(), outlet.dtype())).collect();
    let Some(mut tensors) = tensors else {
        let message = format!("its {side} are not tensors of u8, i64 or f32");
        return Err(ScoreError::Load { role, path: PathBuf::from(path), message });
    };
    if side == "outputs" && tensors.iter().any(|tensor| tensor.name == only(expected)) {
        tensors.retain(|tensor| tensor.name == only(expected));
    }
    Ok(check_tensors(role, "the graph", side, &tensors, expected, is_same_tensor)?)
}

/// Returns a model's values for `count` frames or texts, after checking their shape against the manifest.
fn extract(
    role: Role,
    model: &Model,
    outputs: &SessionOutputs<'_>,
    count: i64,
) -> Result<Vec<f32>, ScoreError> {
    let Some(output) = outputs.get(only(&model.outputs)) else {
        return Err(ScoreError::Run { role, message: "the output is missing".to_owned() });
    };
    let (shape, values) = output.try_extract_tensor::<f32>().map_err(|error| run_error(role, &error))?;
    let expected = model.output_shape(count);
    if shape[..] != expected {
        return Err(ScoreError::Shape { role, found: shape.to_vec(), expected });
    }
    Ok(values.to_vec())
}

/// Converts a graph's input or output to the manifest's format; `None` if its type occurs in no contract.
fn graph_tensor(name: &str, value_type: &ValueType) -> Option<Tensor> {
    let ValueType::Tensor { ty, shape, dimension_symbols } = value_type else { return None };
    #[expect(clippy::wildcard_enum_match_arm, reason = "the other twenty element types are all unusable")]
    let dtype = match ty {
        TensorElementType::Uint8 => Dtype::U8,
        TensorElementType::Int64 => Dtype::I64,
        TensorElementType::Float32 => Dtype::F32,
        _ => return None,
    };
    let dimension = |(index, &length): (usize, &i64)| {
        let symbol = || dimension_symbols.get(index).cloned().unwrap_or_default();
        if length < 0 { Dimension::Free(symbol()) } else { Dimension::Fixed(length) }
    };
    let shape = shape.iter().enumerate().map(dimension).collect();
    Some(Tensor { name: name.to_owned(), dtype, shape })
}
