//! Runs a competition with real splats and the real models, and reports the CPU time per result.
//!
//! `SN17_BENCH_BASELINE` names another `sn17`, which gets the same load at the same time. `SN17_BENCH_OBJECTS` is described in
//! [`Objects::load`].

mod objects;
mod players;
mod usage;

use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use futures_util::future::try_join_all;
use serde_json::{Value, json};
use sn17_test_support::harness::programs;
use tokio::task::JoinSet;
use tokio::time::Instant;

use self::objects::Objects;
use self::players::{Game, TaskEnd};
use self::usage::Usage;
use crate::contest::Size;
use crate::miner::Miner;
use crate::network::{self, Launch, Network};
use crate::{load, machine};

pub(crate) const NAME: &str = "competition";
const DURATION: Duration = Duration::from_secs(20 * 60);

/// The size of a competition. Both sizes have the same share of duels and of clients' tasks.
#[derive(Clone, Copy, Debug)]
struct Load {
    last_miner: u8,
    cooldown_secs: u64,
    duels_per_minute: u32,
    client_interval: Duration,
}

/// The default policy.
const FULL: Load = Load {
    last_miner: 255,
    cooldown_secs: 300,
    duels_per_minute: 6,
    client_interval: Duration::from_secs(60),
};
/// A sixth of [`FULL`], which one core can score. Behind a backlog, two programs would finish different shares of their duels.
const SIXTH: Load = Load {
    last_miner: 16,
    cooldown_secs: 120,
    duels_per_minute: 1,
    client_interval: Duration::from_secs(360),
};

impl Load {
    fn policy(self) -> Value {
        json!({
            "miners": { "cooldown_secs": self.cooldown_secs },
            "duels": { "start_delay_secs": 0, "slots": 0, "per_minute": self.duels_per_minute, "few_miners": { "below": 0 } },
        })
    }
}

struct Outcome {
    usage: Usage,
    submitted: u64,
    tasks: Vec<TaskEnd>,
}

pub(crate) fn measure(size: Size) -> anyhow::Result<()> {
    let load = if size == Size::Full { FULL } else { SIXTH };
    let objects = Arc::new(Objects::load()?);
    let prompts = tempfile::NamedTempFile::new()?;
    fs::write(prompts.path(), objects.prompts().join("\n"))?;
    let baseline = env::var_os("SN17_BENCH_BASELINE").map(PathBuf::from);
    let programs = Vec::from_iter([programs::sn17().to_owned()].into_iter().chain(baseline));
    let networks = programs.iter().map(|program| start(program, prompts.path(), load));
    let networks = networks.collect::<anyhow::Result<Vec<_>>>()?;

    println!("{}; {} miners; {objects}", machine::describe(), u16::from(load.last_miner) + 1);
    eprintln!("running for {} minutes …", DURATION.as_secs() / 60);
    let runs = networks.iter().map(|network| run(network, &objects, load));
    let outcomes = load::runtime()?.block_on(try_join_all(runs))?;
    for (program, outcome) in programs.iter().zip(&outcomes) {
        report(program, outcome);
    }
    if let [ours, baseline] = outcomes.as_slice() {
        let ratio = ours.usage.cpu_secs_per_result() / baseline.usage.cpu_secs_per_result();
        println!("CPU time per result: {ratio:.2} of the baseline's");
    }
    Ok(())
}

fn start(program: &Path, prompts: &Path, load: Load) -> anyhow::Result<Network> {
    // Each program scores with its own newest set.
    let arguments = vec!["--models".into(), "open".into(), "--prompts".into(), prompts.into()];
    let stakes = (0..=load.last_miner).map(|number| (network::miner(number), 0.0));
    Network::launch(Launch { program: program.to_owned(), arguments }, stakes, &load.policy())
        .with_context(|| format!("cannot start {}", program.display()))
}

async fn run(network: &Network, objects: &Arc<Objects>, load: Load) -> anyhow::Result<Outcome> {
    let usage_at_start = Usage::of(network)?;
    let start = Instant::now();
    let game = Arc::new(Game::new(network, Arc::clone(objects), start + DURATION));
    let mut miners = JoinSet::new();
    for number in 0..=load.last_miner {
        // Spreads the first pulls evenly over one cooldown.
        let delay =
            Duration::from_secs(load.cooldown_secs) * number.into() / (u32::from(load.last_miner) + 1);
        let miner = Miner::with(network::miner(number), network);
        miners.spawn(Arc::clone(&game).mine(miner, number, start + delay));
    }
    let tasks = tokio::select! {
        tasks = game.ask_for_objects(load.client_interval) => tasks?,
        Some(ended) = miners.join_next() => match ended?.context("a miner failed")? {},
    };
    Ok(Outcome { usage: Usage::of(network)?.since(&usage_at_start)?, submitted: game.submitted(), tasks })
}

fn report(program: &Path, Outcome { usage, submitted, tasks }: &Outcome) {
    let mut latencies = Vec::from_iter(tasks.iter().filter(|task| task.succeeded).map(|task| task.secs));
    latencies.sort_unstable();
    println!("{}", program.display());
    println!("  {submitted} results submitted");
    println!("{usage}");
    print!("  {} of {} ended clients' tasks succeeded", latencies.len(), tasks.len());
    match latencies.last() {
        Some(longest) => {
            println!(", in a median of {} s and at most {longest} s", latencies[latencies.len() / 2]);
        }
        None => println!(),
    }
}
