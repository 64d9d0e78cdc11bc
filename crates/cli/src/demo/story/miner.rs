//! A miner of the story: the loop of `sn17 miner`, run for one task at a time.

use std::sync::Arc;

use anyhow::Context as _;
use sn17_chain::wallet::address;
use sn17_generator::Generator;
use sn17_miner::events::Event;
use sn17_miner::link::Link;
use sn17_miner::work;
use sn17_program::terminal::printable;
use sn17_serve::Server;
use sn17_wire::history::{MinerReply, MinerVerdict};
use sn17_wire::sr25519::Keypair;
use tokio::sync::mpsc;

use crate::demo::client::Client;
use crate::demo::models::score_label;
use crate::demo::network::link;
use crate::demo::waiting::{until, within};

/// Continues a reason in the next line, below its beginning.
const REASON_BREAK: &str = ":\n                         ";

pub(super) struct Miner {
    pub(super) name: &'static str,
    pub(super) address: String,
    keypair: Arc<Keypair>,
}

/// A result that the network has taken, and may not have scored yet.
pub(super) struct Submission<'a> {
    miner: &'a Miner,
    /// How many verdicts the miner had before it.
    verdicts_before: usize,
}

impl Miner {
    pub(super) fn new(name: &'static str, keypair: &Arc<Keypair>) -> Self {
        Self { name, address: address(keypair), keypair: Arc::clone(keypair) }
    }

    /// Pulls once, and submits what the generator makes. Fails rather than answer another task than this one.
    pub(super) async fn submit(
        &self,
        network: &Server,
        client: &Client,
        task: &str,
        generator: Generator,
    ) -> anyhow::Result<Submission<'_>> {
        let verdicts_before = self.verdicts(client).await?.len();
        let name = self.name;
        let expected = task.to_owned();
        let (give_up, mut reasons) = mpsc::unbounded_channel();
        let report = Arc::new(move |_: &Link, event: Event<'_>| {
            let reason = match event {
                Event::Pulled(task) if task.id != expected => format!("it got task {}", task.id),
                Event::Refused(reason) => reason,
                // The miner tries again, or passes on the task.
                Event::Failed(reason) => return eprintln!("   {name:<10} {}", printable(&reason)),
                Event::Pulled(_)
                | Event::Answered(..)
                | Event::LateVerdict(..)
                | Event::Duel(..)
                | Event::Waiting(_)
                | Event::Alert(_) => return,
            };
            // It fails if the demo has given up already.
            let _ = give_up.send(reason);
        });
        let options = work::Options { submissions_max: Some(1), report };
        let mining = Box::pin(work::mine(link(network, &self.keypair)?, Arc::new(generator), options));
        let submitted = async {
            tokio::select! {
                biased;
                Some(reason) = reasons.recv() => anyhow::bail!("miner {name} cannot submit a result for task {task}: {reason}"),
                () = mining => Ok(()),
            }
        };
        within(&format!("miner {name} has submitted"), submitted).await?;
        Ok(Submission { miner: self, verdicts_before })
    }

    /// The latest first.
    async fn verdicts(&self, client: &Client) -> anyhow::Result<Vec<MinerVerdict>> {
        let history: MinerReply = client.get(&format!("/v1/miners/{}", self.address)).await?;
        Ok(history.verdicts)
    }
}

impl Submission<'_> {
    /// Waits for the verdict, and puts it into words.
    pub(super) async fn verdict(&self, client: &Client) -> anyhow::Result<String> {
        let name = self.miner.name;
        let new_verdict = async || {
            let verdicts = self.miner.verdicts(client).await?;
            Ok(verdicts.into_iter().rev().nth(self.verdicts_before))
        };
        let verdict = until(&format!("the result of miner {name} is scored"), new_verdict).await?;
        let words = words_of(&verdict).with_context(|| format!("the result of miner {name} has no score"))?;
        Ok(format!("{name:<10} {words}"))
    }
}

fn words_of(verdict: &MinerVerdict) -> anyhow::Result<String> {
    let reason = printable(verdict.reason.as_deref().unwrap_or_default());
    let label = score_label(verdict);
    match (verdict.verdict.as_str(), verdict.score) {
        ("accepted", Some(score)) => Ok(format!("accepted   score {score:.3}{label}")),
        // The reason names the score, if there is one, and then the fault.
        ("rejected", _) => {
            let (score, fault) = reason.split_once("; ").unwrap_or((&reason, ""));
            let separator = if fault.is_empty() { "" } else { REASON_BREAK };
            Ok(format!("rejected   {score}{label}{separator}{fault}"))
        }
        ("empty", _) => Ok("skipped    the miner submitted nothing".to_owned()),
        (other, _) => {
            anyhow::bail!("its verdict is `{other}`: {reason}; `sn17 models check` checks the models")
        }
    }
}
