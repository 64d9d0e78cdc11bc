//! Sets weights on a schedule, through the first node that works.

use anyhow::Context as _;
use sn17_chain::sending::{Mode, Sender};
use sn17_chain::weights::{self, Obstacle};
use sn17_chain::{Metagraph, Settings};
use sn17_core::UnixMs;
use sn17_wire::leaderboard::LeaderboardReply;
use sn17_wire::sr25519::Keypair;

use crate::leaderboard::{Board, Scheme};
use crate::set::call_of;

#[derive(Debug)]
pub struct Unattended {
    pub nodes: Settings,
    pub keypair: Keypair,
    pub version_key: u64,
}

impl Unattended {
    /// Returns the hash of the extrinsic; none if the chain's rate limit does not allow new weights yet.
    pub async fn set(&self, leaderboard: LeaderboardReply, now: UnixMs) -> anyhow::Result<Option<String>> {
        let board = Board::of(leaderboard, now)?;
        anyhow::ensure!(
            !board.is_synthetic(),
            "the standings come from synthetic models (docs/operators/weights.md)"
        );
        let snapshot = Metagraph::new(self.nodes.clone())?.fetch(now, None).await;
        let snapshot = snapshot.context("the chain cannot be read; use other nodes if this continues")?;
        if let Some(warning) = snapshot.mechanisms_warning() {
            tracing::warn!("{warning}");
        }
        let paid = board.paid(Scheme::Network, &snapshot)?;
        let plan = match weights::preflight(&snapshot, &self.keypair.hotkey(), paid, self.version_key) {
            Err(Obstacle::TooFast { .. }) => return Ok(None),
            plan => plan.context("the chain would reject them (docs/operators/weights.md)")?,
        };
        let call = call_of(&plan, &snapshot, None, now)?;
        let mut failures = Vec::new();
        for endpoint in &self.nodes.endpoints {
            let mut randomness = [0; 32];
            getrandom::fill(&mut randomness).map_err(|error| anyhow::anyhow!("no randomness: {error}"))?;
            let sender = Sender::new(endpoint.clone(), self.nodes.answer_within)?;
            match sender.perform(&call, &snapshot, &self.keypair, randomness, Mode::Send).await {
                Ok(outcome) => return Ok(outcome.sent.map(|hash| hash.to_string())),
                Err(error) => failures.push(format!("{endpoint}: {:#}", anyhow::Error::from(error))),
            }
        }
        anyhow::bail!(
            "no node accepted them; try `sn17-weights set`, or use other nodes: {}",
            failures.join("; ")
        )
    }
}
