//! `sn17 demo --open`: a network with clients' tasks, miners of different skill and duels, to look at in a browser.

mod craft;

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use sn17_app::DUELS_PAGE_MAX;
use sn17_chain::wallet::address;
use sn17_core::policy::{MinerRules, Policy, TaskRules};
use sn17_generator::Generator;
use sn17_miner::events::Event;
use sn17_miner::link::Link;
use sn17_miner::work;
use sn17_program::stop_signal;
use sn17_serve::{Config, JudgeChoice, JudgingArgs, Server};

use super::client::Client;
use super::folder::fresh_data;
use super::network::{config, link, new_keypair, register, show_page};
use super::{DemoArgs, check_prompt, models};
use craft::Craft;

/// What the clients ask for before the browser opens, besides `--prompt`. Two cores score them in half a minute.
const WISHES: [&str; 2] = ["a small green house", "a yellow mushroom with white dots"];
/// The browser opens at the latest after this, with what there is by then.
const FILLED_WITHIN: Duration = Duration::from_secs(120);
/// How often the standings are computed anew.
const STANDINGS_EVERY: Duration = Duration::from_secs(5);

/// Rules under which much happens in a short time. The threshold is unchanged.
fn policy() -> Policy {
    Policy {
        miners: MinerRules { cooldown_secs: 15, throttle_secs: 2, penalty_secs: 10, ..MinerRules::default() },
        tasks: TaskRules { first_result_secs: 20, ..TaskRules::default() },
        ..Policy::default()
    }
}

pub(super) async fn demonstrate(args: &DemoArgs) -> anyhow::Result<()> {
    check_prompt(args)?;
    let models = models::choose(args.models.as_ref()).await?;
    let data = fresh_data(&args.out)?;
    let keypairs = Craft::ALL.map(|_| new_keypair());
    register(&data, &keypairs, 0.0)?;
    let judge = JudgingArgs::of(JudgeChoice::BuiltIn);
    let network = Server::start(&Config { models: Some(models), judge, ..config(&data, policy()) }).await?;
    println!("network    http://{}   scoring: {}", network.address, network.scoring);
    let client = Client::new(&network).await?;

    let mut working = tokio::task::JoinSet::new();
    for (number, keypair) in keypairs.iter().enumerate() {
        println!("miner      {:<9} {}", Craft::ALL[number].name, address(keypair));
        let generator = Arc::new(Generator::Own(|number, words| Craft::ALL[number].make(words), number));
        // The demo reads the network's state where it needs it, so nobody listens to the miners' events.
        let report = Arc::new(|_: &Link, _: Event<'_>| {});
        let options = work::Options { submissions_max: None, report };
        working.spawn(work::mine(link(&network, keypair)?, generator, options));
    }
    let app = Arc::clone(&network.app);
    working.spawn(async move {
        loop {
            if let Err(error) = app.note_leaderboard().await {
                tracing::warn!(%error, "the standings cannot be computed");
            }
            tokio::time::sleep(STANDINGS_EVERY).await;
        }
    });

    for wish in std::iter::once(args.prompt.as_str()).chain(WISHES) {
        println!("client     asks for \"{wish}\"");
        client.ask_in_words(wish).await?;
    }
    fill(&network).await?;
    show_page(&client.base, &client.key);
    network.run_until(stop_signal()).await?;
    working.shutdown().await;
    Ok(())
}

/// Waits until there is something to see on every page: ended tasks, and a duel with a verdict.
async fn fill(network: &Server) -> anyhow::Result<()> {
    let started = Instant::now();
    while started.elapsed() < FILLED_WITHIN {
        let open = network.app.ports().ledger.open_tasks().await?;
        let duels = network.app.duels(None, DUELS_PAGE_MAX).await.context("cannot read the duels")?;
        // Without a result there is nothing to compare, and the judge is not asked.
        let is_judged = duels.iter().any(|duel| duel.left.score.is_some() && duel.right.score.is_some());
        if open == 0 && is_judged {
            return Ok(());
        }
        let duels = if is_judged { "a duel is judged" } else { "no duel is judged yet" };
        println!("{:>4} s     open tasks: {open}; {duels}", started.elapsed().as_secs());
        tokio::time::sleep(STANDINGS_EVERY).await;
    }
    Ok(())
}
