//! Measures how often the result that follows a prompt's details wins, and chooses the weight of the details.

mod contest;
mod table;
mod trial;

use std::num::NonZero;
use std::path::PathBuf;

use clap::Args;
use sn17_models::Choice;
use sn17_score::{Scorer, ScorerOptions};
use sn17_specimens::Split;

use crate::generated::kept;
use crate::objects;
use crate::pairs::Pairs;
use contest::Contest;
use trial::Trial;

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    pairs: Pairs,
    /// The sets of models or their folders. Each gets a column.
    #[arg(long, value_delimiter = ',', default_value = "open")]
    models: Vec<Choice>,
    /// Use the pairs that are not held out, and choose the weight of the details.
    #[arg(long)]
    training: bool,
    /// Also judge by four fixed views, as a competition does without stored rankings. This doubles the time.
    #[arg(long)]
    duels: bool,
    /// A folder that keeps each pair's results, so that a stopped run can continue. Empty it when the models or the list change.
    #[arg(long, value_name = "DIR")]
    keep: Option<PathBuf>,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    let pairs =
        arguments.pairs.of_split(if arguments.training { Split::Training } else { Split::HeldOut })?;
    let options = ScorerOptions { intra_threads: NonZero::<usize>::MIN, ..ScorerOptions::default() };
    let mut columns: Vec<Vec<Contest>> = Vec::new();
    let mut weights = Vec::new();
    for set in &arguments.models {
        let scorer = Scorer::load(&objects::models(set)?, &options)?;
        let version = scorer.version().to_owned();
        weights.push(scorer.details().map(|details| details.weight));
        let mut trial = Trial { pairs: &arguments.pairs, scorer, asks_judge: arguments.duels };
        let mut contests = Vec::new();
        for (number, pair) in pairs.iter().enumerate() {
            eprintln!("{version}: pair {} of {}, {}", number + 1, pairs.len(), pair.name);
            let name = format!("{version}-{}", pair.name);
            contests.extend(kept::or_make(arguments.keep.as_deref(), &name, || trial.of_pair(number, pair))?);
        }
        columns.push(contests);
    }
    table::print(&arguments.models, pairs.len(), &columns);
    if arguments.training {
        for (contests, weight) in columns.iter().zip(weights) {
            if let Some(weight) = weight {
                table::print_weights(contests, weight);
            }
        }
    }
    Ok(())
}
