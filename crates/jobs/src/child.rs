//! The scoring process: reads jobs from standard input, writes answers to standard output, and exits when its input
//! ends.
//!
//! It is separate from the process that serves requests, so that a splat that crashes it, or a model that exhausts the
//! memory, costs one scoring attempt and nothing else.
//!
//! Jobs pass through a pipeline whose stages each handle one job at a time, so that the renderer and the models are
//! busy at the same time: unpacking (decode, check, normalise), rendering, the models. The pictures are made in the
//! background on idle cores, and a last stage waits for them. A stage that finishes early waits for the next one; the
//! parent decides how many jobs are in flight.

use std::io::{self, BufReader, BufWriter, Stdout, Write as _};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread;

use bytes::Bytes;
use clap::Args;
use parking_lot::Mutex;
use sn17_app::{LoadedPrompt, Scored};
use sn17_core::scoring::MetricRules;
use sn17_core::settle::Finding;
use sn17_render::{RenderBudget, Renderer};
use sn17_score::{Provider, ScoreError, Scorer};
use sn17_splat::{Container, Format};

use crate::devices::{DeviceArgs, RendererChoice, graph_kind};
use crate::drawing::Needs;
use crate::error::{JobError, in_one_line};
use crate::graphics::{NoGpu, adapters};
use crate::measure::{Drawn, Measured, Unpacked};
use crate::messages::{AnswerHeader, JobHeader, Ready, read_exactly, read_line, write_answer, write_line};
use crate::original::check_original;
use crate::utilisation::{Stage, Utilisation};
use crate::wanted::Wanted;

/// The command-line arguments of the scoring process.
#[derive(Args, Clone, Debug)]
pub struct ChildArgs {
    /// Folder of the model files.
    #[arg(long)]
    pub models: PathBuf,
    /// Maximum number of splats in a submission.
    #[arg(long, default_value_t = 2_000_000)]
    pub splats_max: usize,
    /// Where the scoring process renders and runs the models.
    #[command(flatten)]
    pub devices: DeviceArgs,
}

/// A job as read from standard input.
struct Job {
    id: u64,
    splat: Vec<u8>,
    prompt: LoadedPrompt,
    rules: MetricRules,
    wanted: Wanted,
}

/// A job between two stages, with the output of the previous stage.
struct Step<T> {
    id: u64,
    prompt: LoadedPrompt,
    rules: MetricRules,
    made: T,
}

/// Standard output, shared by all stages; the lock lets one answer be written at a time.
#[derive(Clone)]
struct Answers(Arc<Mutex<BufWriter<Stdout>>>);

/// Answers jobs until standard input ends.
///
/// # Errors
/// Fails if a required device is missing, if the models cannot be loaded, if the parent sends something that is not a
/// job, or if it stops reading.
pub fn run(args: &ChildArgs) -> Result<(), JobError> {
    let mut renderer = args.devices.renderer()?;
    let mut scorer = args.devices.scorer(&args.models)?;
    tracing::info!(
        renderer.device = renderer.device(),
        models.provider = scorer.provider().name(),
        models.graphs = graph_kind(&scorer),
        "ready to render and score"
    );
    if args.devices.renderer == RendererChoice::Auto && scorer.provider() == Provider::Cuda {
        warn_without_gpu();
    }
    let answers = Answers(Arc::new(Mutex::new(BufWriter::new(io::stdout()))));
    let ready = Ready {
        synthetic: scorer.is_synthetic(),
        model_version: scorer.version().to_owned(),
        uses_cuda: scorer.provider() == Provider::Cuda,
    };
    answers.write(|output| write_line(output, &ready))?;

    let utilisation = Utilisation::default();
    let needs = Needs::of(scorer.manifest());
    thread::scope(|scope| {
        // Capacity 0: a stage hands a job over only when the next stage is ready for it, so that jobs do not pile up in
        // memory.
        let (unpack, to_unpack) = sync_channel::<Job>(0);
        let (draw, to_draw) = sync_channel::<Step<Unpacked>>(0);
        let (measure, to_measure) = sync_channel::<Step<Drawn>>(0);
        let (finish, to_finish) = sync_channel::<(u64, Measured)>(0);
        let measure_grid = measure.clone();
        let stages = [
            scope.spawn(|| {
                unpack_all(
                    to_unpack,
                    draw,
                    args.devices.render_budget(args.splats_max),
                    needs,
                    &utilisation,
                    &answers,
                )
            }),
            scope.spawn(|| draw_all(to_draw, measure, &mut *renderer, &utilisation, &answers)),
            scope.spawn(|| measure_all(to_measure, finish, &mut scorer, &utilisation, &answers)),
            scope.spawn(|| finish_all(to_finish, &utilisation, &answers)),
        ];
        let read = read_jobs(unpack, measure_grid, &args.devices.render_budget(args.splats_max), &answers);
        for stage in stages {
            stage.join().map_err(|_panic| JobError::Stage)??;
        }
        read
    })
}

/// A machine on which CUDA works has a GPU, so rendering on its CPU is almost certainly unintended.
fn warn_without_gpu() {
    let adapters = adapters();
    if adapters.iter().all(|adapter| !adapter.hardware) {
        tracing::warn!(
            "the models run on the GPU, but rendering runs on the CPU: {}",
            NoGpu::find(&adapters)
        );
    }
}

/// Aborts the process when a stage panics, so that callers who wait for an answer learn of it at once.
struct EndsTheProcess;

impl Drop for EndsTheProcess {
    fn drop(&mut self) {
        if thread::panicking() {
            std::process::abort();
        }
    }
}

/// Passes jobs to the first stage, and grids straight to the models, until the input ends or a stage has stopped.
fn read_jobs(
    next: SyncSender<Job>,
    models: SyncSender<Step<Drawn>>,
    budget: &RenderBudget,
    answers: &Answers,
) -> Result<(), JobError> {
    let mut input = BufReader::new(io::stdin().lock());
    while let Some(header) = read_line::<JobHeader>(&mut input)? {
        let splat = read_exactly(&mut input, header.splat_bytes)?;
        let prompt = read_exactly(&mut input, header.prompt_bytes)?;
        if header.is_original {
            // A reader's panic at a miner's file must not fail the other miners' jobs.
            let checked = std::panic::catch_unwind(|| check_original(&prompt, &splat, budget));
            let reason =
                checked.unwrap_or_else(|_panic| Err("it is damaged; export it again".to_owned())).err();
            let answer = AnswerHeader {
                id: header.id,
                finding: reason.map(|reason| Finding::Invalid { reason }),
                ..AnswerHeader::default()
            };
            answers.write(|output| write_line(output, &answer))?;
            continue;
        }
        let prompt = if header.is_image {
            LoadedPrompt::Image(Bytes::from(prompt))
        } else {
            LoadedPrompt::Text(String::from_utf8(prompt).map_err(io::Error::other)?)
        };
        let JobHeader { id, rules, wanted, .. } = header;
        let is_taken = if !header.is_grid {
            next.send(Job { id, splat, prompt, rules, wanted }).is_ok()
        } else if let Some(made) = Drawn::of_grid(&splat) {
            models.send(Step { id, prompt, rules, made }).is_ok()
        } else {
            answers.refuse(id, "the image is not a grid of four views".to_owned())?;
            true
        };
        if !is_taken {
            break;
        }
    }
    Ok(())
}

fn unpack_all(
    jobs: Receiver<Job>,
    next: SyncSender<Step<Unpacked>>,
    budget: RenderBudget,
    needs: Needs,
    utilisation: &Utilisation,
    answers: &Answers,
) -> Result<(), JobError> {
    let _guard = EndsTheProcess;
    for Job { id, splat, prompt, rules, wanted } in jobs {
        let unpacked = utilisation.during(Stage::Unpack, || {
            check_container(&splat).and_then(|()| Unpacked::new(&splat, budget, wanted, needs))
        });
        match unpacked {
            Ok(made) => {
                if next.send(Step { id, prompt, rules, made }).is_err() {
                    break;
                }
            }
            Err(reason) => answers.refuse(id, reason)?,
        }
    }
    Ok(())
}

fn draw_all(
    steps: Receiver<Step<Unpacked>>,
    next: SyncSender<Step<Drawn>>,
    renderer: &mut dyn Renderer,
    utilisation: &Utilisation,
    answers: &Answers,
) -> Result<(), JobError> {
    let _guard = EndsTheProcess;
    for Step { id, prompt, rules, made } in steps {
        match utilisation.during(Stage::Render, || made.draw(renderer)) {
            Ok(Ok(made)) => {
                if next.send(Step { id, prompt, rules, made }).is_err() {
                    break;
                }
            }
            Ok(Err(reason)) => answers.refuse(id, reason)?,
            Err(error) => answers.fail(id, &error)?,
        }
    }
    Ok(())
}

fn measure_all(
    steps: Receiver<Step<Drawn>>,
    next: SyncSender<(u64, Measured)>,
    scorer: &mut Scorer,
    utilisation: &Utilisation,
    answers: &Answers,
) -> Result<(), JobError> {
    let _guard = EndsTheProcess;
    for Step { id, prompt, rules, mut made } in steps {
        match utilisation.during(Stage::Models, || made.measure(&prompt, &rules, scorer)) {
            Ok(measured) => {
                if next.send((id, measured)).is_err() {
                    break;
                }
            }
            Err(error) => {
                let is_model =
                    matches!(error, JobError::Metrics(ScoreError::Run { .. } | ScoreError::Frames(_)));
                answers.fail(id, &error)?;
                if is_model && let Err(error) = scorer.check() {
                    // Only a new process recovers a lost GPU context. Aborting tells the waiting callers at once.
                    tracing::error!(
                        error = in_one_line(&error.into()),
                        "the models no longer pass their check"
                    );
                    std::process::abort();
                }
            }
        }
    }
    Ok(())
}

fn finish_all(
    measured: Receiver<(u64, Measured)>,
    utilisation: &Utilisation,
    answers: &Answers,
) -> Result<(), JobError> {
    let _guard = EndsTheProcess;
    for (id, measured) in measured {
        match utilisation.during(Stage::Pictures, || measured.finish()) {
            Ok(scored) => answers.answer(id, scored)?,
            Err(error) => answers.fail(id, &error)?,
        }
        utilisation.log_minute();
    }
    Ok(())
}

impl Answers {
    fn answer(&self, id: u64, scored: Scored) -> Result<(), JobError> {
        self.write(|output| write_answer(output, id, scored))
    }

    /// Answers that the splat is at fault.
    fn refuse(&self, id: u64, reason: String) -> Result<(), JobError> {
        self.answer(id, Finding::Invalid { reason }.into())
    }

    /// Answers that scoring has failed.
    fn fail(&self, id: u64, error: &JobError) -> Result<(), JobError> {
        self.answer(id, Finding::Failed { reason: in_one_line(error) }.into())
    }

    fn write(
        &self,
        write: impl FnOnce(&mut BufWriter<Stdout>) -> Result<(), JobError>,
    ) -> Result<(), JobError> {
        let mut output = self.0.lock();
        write(&mut output)?;
        Ok(output.flush()?)
    }
}

/// Accepts only the network's own container, since clients are served the file unchanged.
fn check_container(splat: &[u8]) -> Result<(), String> {
    if !matches!(Format::detect(splat), Ok(Format::Spz(Container::Network))) {
        return Err(format!(
            "it is not SPZ in one zstd frame (compression 2); {}",
            sn17_app::CONVERSION_ADVICE
        ));
    }
    sn17_splat::inspect(splat).map(drop).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use sn17_splat::Export;
    use sn17_splat::procedural::{Quality, object};

    use super::*;

    #[test]
    fn a_result_in_another_format_is_rejected_with_the_command_that_converts_it() {
        let robot = object("a red robot", Quality::Noisy, 17);
        assert_eq!(check_container(&Export::Network.encode(&robot).unwrap()), Ok(()));
        for format in [Export::SpzV2, Export::SpzV4, Export::Ply, Export::Glb] {
            let reason = check_container(&format.encode(&robot).unwrap()).unwrap_err();
            assert!(reason.ends_with("`sn17 spz convert INPUT result.spz --to network`"), "{reason}");
            assert!(reason.len() <= sn17_core::verdicts::TEXT_BYTES_MAX, "history would cut off {reason}");
        }
    }
}
