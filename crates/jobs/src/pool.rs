//! Starts the scoring processes of a machine, and spreads them over its GPUs.

use std::num::NonZero;
use std::sync::Arc;
use std::{iter, thread};

use clap::Args;
use sn17_app::Scorer;
use sn17_core::policy::Policy;

use crate::built_in_judge::BuiltInJudge;
use crate::devices::DeviceArgs;
use crate::error::JobError;
use crate::messages::Ready;
use crate::scoring_process::ScoringProcess;
use crate::work::Work;

const PROCESSES_MAX: i64 = 64;
/// Each stage of a process handles one submission; more would only wait in memory.
const IN_FLIGHT_MAX: i64 = 8;
/// A process uses all cores for most of a job, so only a large machine gets further copies of the models.
const CORES_PER_PROCESS: usize = 16;
/// Limits the memory that a machine without a GPU uses by default.
const DEFAULT_CPU_PROCESSES_MAX: usize = 4;
/// With fewer cores and no GPU, a second submission in a process would only delay a client's result.
const OVERLAP_CORES_MIN: usize = 4;

/// How many submissions a machine scores concurrently.
#[derive(Args, Clone, Copy, Debug, Default)]
pub struct PoolArgs {
    /// The number of scoring processes. Each process loads its own copy of the models [default: one per GPU if the models run on CUDA, or else
    /// one per 16 cores, from 1 to 4].
    #[arg(long, env = "SN17_PROCESSES", value_parser = clap::value_parser!(u16).range(1..=PROCESSES_MAX))]
    pub processes: Option<u16>,
    /// The number of submissions that each scoring process handles concurrently. A client's result cannot overtake these
    /// submissions [default: 4 in `scorer`; in `sn17 serve`, 2 with CUDA or at least four cores, or else 1].
    #[arg(long, env = "SN17_IN_FLIGHT", value_parser = clap::value_parser!(u16).range(1..=IN_FLIGHT_MAX))]
    #[arg(hide_short_help = true, help_heading = "Scoring")]
    pub in_flight: Option<u16>,
}

/// The hardware that scoring may use.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Machine {
    pub(crate) cores: usize,
    pub(crate) gpus: usize,
}

impl Machine {
    /// GPUs count only if the models run on them, because the models take most of the time and memory.
    pub(crate) fn detect(devices: DeviceArgs, uses_cuda: bool) -> Self {
        let gpus = if uses_cuda { devices.gpus().len() } else { 0 };
        Self { cores: thread::available_parallelism().map_or(1, NonZero::get), gpus }
    }

    pub(crate) fn default_processes(self) -> usize {
        if self.gpus > 0 {
            self.gpus
        } else {
            (self.cores / CORES_PER_PROCESS).clamp(1, DEFAULT_CPU_PROCESSES_MAX)
        }
    }

    /// Two submissions keep the renderer and the models busy at the same time.
    const fn default_in_flight(self) -> usize {
        if self.gpus > 0 || self.cores >= OVERLAP_CORES_MIN { 2 } else { 1 }
    }
}

/// Running scoring processes that have the same models.
#[derive(Debug)]
pub struct ScoringPool {
    processes: Vec<Arc<ScoringProcess>>,
    in_flight: usize,
}

impl ScoringPool {
    /// Starts replicas of `template` one at a time, because the first one may download ONNX Runtime, and because loading
    /// the models takes more memory than running them.
    ///
    /// # Errors
    /// Fails if any process cannot start.
    pub async fn start(template: &ScoringProcess, args: PoolArgs) -> Result<(Self, Ready), JobError> {
        let devices = template.devices();
        let listed = tokio::task::spawn_blocking(move || devices.gpus()).await;
        let mut gpus = listed.map_err(|error| JobError::Start(error.into()))?.iter().cycle();
        let first = template.replica(gpus.next());
        let ready = first.start().await?;
        let machine = Machine::detect(devices, ready.uses_cuda);
        let count = args.processes.map_or(machine.default_processes(), usize::from);
        let in_flight = args.in_flight.map_or(machine.default_in_flight(), usize::from);
        let mut processes = vec![Arc::new(first)];
        while processes.len() < count {
            let process = template.replica(gpus.next());
            process.start().await?;
            processes.push(Arc::new(process));
        }
        tracing::info!(processes = count, in_flight, gpus = machine.gpus, "the scoring processes are ready");
        Ok((Self { processes, in_flight }, ready))
    }

    /// The work of one lease loop for each submission in flight. `as_scorer` may wrap a process, for example to log its jobs.
    pub fn scoring(&self, as_scorer: fn(Arc<ScoringProcess>) -> Arc<dyn Scorer>) -> Vec<Work> {
        let slots = iter::repeat_n(&self.processes, self.in_flight).flatten();
        slots.map(|process| Work::Scoring(as_scorer(Arc::clone(process)))).collect()
    }

    /// The work of one built-in judge for each process.
    pub fn judging(&self, policy: &Policy) -> Vec<Work> {
        let judges = self.processes.iter().map(|process| BuiltInJudge::new(Arc::clone(process), *policy));
        judges.map(|judge| Work::Judging(Some(Arc::new(judge)))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_concurrency_grows_with_the_machine() {
        for (cores, gpus, expected) in [
            (3, 0, (1, 1)),
            (4, 0, (1, 2)),
            (31, 0, (1, 2)),
            (32, 0, (2, 2)),
            (192, 0, (4, 2)),
            (2, 1, (1, 2)),
            (64, 8, (8, 2)),
        ] {
            let machine = Machine { cores, gpus };
            assert_eq!((machine.default_processes(), machine.default_in_flight()), expected, "{machine:?}");
        }
    }
}
