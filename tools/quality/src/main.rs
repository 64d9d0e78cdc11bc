//! How well a set of models tells good splats from bad ones, and the training of the open set's quality head:
//! `cargo xtask quality measure DIR` and `cargo xtask quality train DIR`. `duels` ranks miners with them.
//!
//! `generated`, `details` and `train-tricks` go by the labels of a list. The others damage splats in known ways. Nobody has rated anything: what a score should be follows from
//! the amount of the damage.

#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a command line talks to its user")]

mod damage;
mod details;
mod duels;
mod generated;
mod inputs;
mod measure;
mod objects;
mod pairs;
mod repeats;
mod season;
mod statistics;
mod train;
mod trick_miners;

use clap::{Parser, Subcommand};

#[derive(Debug, Parser)]
#[command(about = "How well models tell good splats from bad ones")]
struct Arguments {
    #[command(subcommand)]
    what: What,
}

#[derive(Debug, Subcommand)]
enum What {
    /// Lets five miners of known quality compete for an hour of simulated time, and prints the built-in judge's ratings.
    Duels {
        /// The models: `open`, `original`, `synthetic`, or a folder.
        #[arg(long, default_value = "open")]
        models: sn17_models::Choice,
        /// Decides prompts, pairs and objects.
        #[arg(long, default_value_t = 1)]
        seed: u64,
    },
    /// Lets a miner of each trick compete with honest ones in simulated time, and fails if a trick pays.
    Tricks(trick_miners::Arguments),
    /// The scoring process of `duels` and `tricks`.
    #[command(hide = true)]
    Worker(sn17_jobs::ChildArgs),
    /// Prints what share of results the network would accept: for the right prompt, for others, damaged, and as tricks.
    Measure(measure::Arguments),
    /// Trains the heads that rate the quality of views and tell tricks, and prints how good they are on objects that they have
    /// not seen.
    Train(train::Arguments),
    /// Trains the classifiers of tricks on generated objects, and prints how good they are on sources that they have not seen.
    TrainTricks(train::tricks::Arguments),
    /// Trains the layers that tell whether an object shows its text, and whether it is broken.
    TrainAcceptance(train::acceptance::Arguments),
    /// Prints one table for several sets of models on really generated objects: honest ones, near misses, tricks and pairs.
    Generated(generated::Arguments),
    /// Builds the pairs of objects that differ in a colour, a material or a part from the objects of a corpus.
    MakePairs(pairs::Arguments),
    /// Prints how often the right object of such a pair wins. With --training, also chooses the weight of the details.
    Details(details::Arguments),
    /// Prints how often a damaged or edited copy of an object gains score, or wins a duel against the object.
    Damage(damage::Arguments),
    /// Prints how often a disguised copy of an object, or another object, is taken for a repeat.
    Repeats(repeats::Arguments),
    /// Trains the detector of damage, and prints how good it is on objects that it has not seen.
    TrainDamage(damage::train::Arguments),
}

fn main() -> anyhow::Result<()> {
    match Arguments::parse().what {
        What::Measure(arguments) => tokio::runtime::Runtime::new()?.block_on(measure::run(arguments)),
        What::Duels { models, seed } => tokio::runtime::Runtime::new()?.block_on(duels::run(&models, seed)),
        What::Tricks(arguments) => tokio::runtime::Runtime::new()?.block_on(trick_miners::run(arguments)),
        What::Worker(args) => Ok(sn17_jobs::run_child(&args)?),
        What::Train(arguments) => train::run(&arguments),
        What::TrainTricks(arguments) => train::tricks::run(&arguments),
        What::TrainAcceptance(arguments) => train::acceptance::run(&arguments),
        What::Generated(arguments) => generated::run(&arguments),
        What::MakePairs(arguments) => pairs::run(&arguments),
        What::Details(arguments) => details::run(&arguments),
        What::Damage(arguments) => damage::run(&arguments),
        What::Repeats(arguments) => repeats::run(&arguments),
        What::TrainDamage(arguments) => damage::train::run(&arguments),
    }
}
