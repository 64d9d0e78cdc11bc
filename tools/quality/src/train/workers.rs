//! Runs the models on many inputs.

use std::num::NonZero;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use fastrand::Rng;
use sn17_score::{Scorer, ScorerOptions};

/// Each worker loads the models for itself.
const WORKERS_MAX: usize = 8;

/// The results in the order of the inputs. Each input's random numbers follow from its place, so the number of cores changes nothing.
pub(super) fn on_all_cores<Input: Sync, Output: Send>(
    what: &str,
    models: &Path,
    inputs: &[Input],
    work: impl Fn(&mut Scorer, &Input, Rng) -> anyhow::Result<Output> + Sync,
) -> anyhow::Result<Vec<Output>> {
    let (next, usual) = (AtomicUsize::new(0), ScorerOptions::default());
    let worker = || {
        let mut scorer =
            Scorer::load(models, &ScorerOptions { intra_threads: NonZero::<usize>::MIN, ..usual })?;
        let places = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed))
            .take_while(|&at| at < inputs.len());
        let done = places.map(|at| {
            if at % inputs.len().div_ceil(20) == 0 {
                eprintln!("{what}: {at} of {}", inputs.len());
            }
            Ok((at, work(&mut scorer, &inputs[at], Rng::with_seed(at as u64))?))
        });
        done.collect::<anyhow::Result<Vec<_>>>()
    };
    let done = thread::scope(|scope| {
        let workers: Vec<_> =
            (0..usual.intra_threads.get().min(WORKERS_MAX)).map(|_| scope.spawn(worker)).collect();
        workers
            .into_iter()
            .map(|worker| worker.join().expect("it returns its errors"))
            .collect::<anyhow::Result<Vec<_>>>()
    });
    let mut done: Vec<_> = done?.into_iter().flatten().collect();
    done.sort_by_key(|(at, _)| *at);
    Ok(done.into_iter().map(|(_, output)| output).collect())
}
