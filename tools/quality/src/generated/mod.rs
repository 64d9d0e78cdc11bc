//! Measures sets of models side by side on really generated objects, as a competition scores them.

pub(crate) mod corpus;
pub(crate) mod kept;
mod table;
pub(crate) mod translations;
mod trial;

use std::num::NonZero;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use clap::Args;
use sn17_models::Choice;
use sn17_score::{Scorer, ScorerOptions};
use sn17_specimens::Split;

use crate::objects;
use corpus::{Corpus, Entry};
use trial::{Outcome, Trial};

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    corpus: Corpus,
    /// The sets of models or their folders; each gets a column.
    #[arg(long, value_delimiter = ',', default_value = "open")]
    models: Vec<Choice>,
    /// Take the objects that are not held out, as for choosing a limit.
    #[arg(long)]
    training: bool,
    /// A table of the objects' prompts in other languages, such as `crates/models/src/open/inputs/translations.tsv`.
    #[arg(long, value_name = "FILE")]
    translations: Option<PathBuf>,
    /// Leave out the tricks, which take most of the time.
    #[arg(long)]
    no_tricks: bool,
    /// A folder that keeps each object's results, so that a stopped run goes on. Empty it when the models or the list change.
    #[arg(long, value_name = "DIR")]
    keep: Option<PathBuf>,
    /// So many objects are scored at a time, each with its own copy of the models.
    #[arg(long, default_value = "2")]
    workers: NonZero<usize>,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    let split = if arguments.training { Split::Training } else { Split::HeldOut };
    let entries = arguments.corpus.entries(split)?;
    let next = AtomicUsize::new(0);
    let mut outcomes = Vec::new();
    thread::scope(|scope| {
        let workers: Vec<_> =
            (0..arguments.workers.get()).map(|_| scope.spawn(|| work(arguments, &entries, &next))).collect();
        for worker in workers {
            outcomes.extend(worker.join().expect("it returns its errors")?);
        }
        anyhow::Ok(())
    })?;
    table::print(&arguments.models, entries.len(), &outcomes);
    table::print_doubtful(&arguments.models, &outcomes, arguments.training);
    Ok(())
}

/// Takes the next object until there is none.
fn work(arguments: &Arguments, entries: &[Entry], next: &AtomicUsize) -> anyhow::Result<Vec<Outcome>> {
    let options = ScorerOptions { intra_threads: NonZero::<usize>::MIN, ..ScorerOptions::default() };
    let load = |set| Ok(Scorer::load(&objects::models(set)?, &options)?);
    let scorers = arguments.models.iter().map(load).collect::<anyhow::Result<_>>()?;
    let translations =
        &arguments.translations.as_deref().map(translations::read).transpose()?.unwrap_or_default();
    let mut trial = Trial {
        corpus: &arguments.corpus,
        entries,
        translations,
        scorers,
        makes_tricks: !arguments.no_tricks,
    };
    let mut outcomes = Vec::new();
    loop {
        let number = next.fetch_add(1, Ordering::Relaxed);
        let Some(entry) = entries.get(number) else { return Ok(outcomes) };
        outcomes.extend(kept::or_make(arguments.keep.as_deref(), &entry.name, || trial.of_object(number))?);
    }
}
