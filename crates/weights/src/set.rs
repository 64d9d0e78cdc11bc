//! Chooses the weights to set and builds the call for them.

use std::path::PathBuf;

use anyhow::Context as _;
use clap::Args;
use sn17_chain::extrinsic::Call;
use sn17_chain::sending::Mode;
use sn17_chain::weights::{self, Plan, Route, Weights};
use sn17_chain::{Snapshot, epochs};
use sn17_core::{Hotkey, UnixMs};

use crate::leaderboard::{Scheme, Source};
use crate::output::print;
use crate::{inputs, timelock};

/// Which weights, and how they are sent.
#[derive(Args, Debug)]
pub struct SetArgs {
    /// A JSON file with each miner's uid and weight, such as `[{"uid": 3, "weight": 0.5}]`. Only the ratios between the
    /// weights matter.
    #[arg(required_unless_present = "leaderboard", conflicts_with = "leaderboard")]
    weights: Option<PathBuf>,
    /// Take the weights from a network's leaderboard. Accepts the network's URL, or a file with a saved
    /// `GET /leaderboard` response.
    #[arg(long, value_name = "URL|FILE", env = "SN17_LEADERBOARD", hide_env_values = true)]
    leaderboard: Option<Source>,
    /// How to derive the miners' weights from --leaderboard. `network` uses the weights that the leaderboard already
    /// lists. `fifth-power` and `reward` make each miner's weight proportional to the fifth power of its reward, or to
    /// the reward itself. `rank-curve` computes each miner's weight from its rank, as 404-GEN does.
    #[arg(long, value_enum, default_value_t, requires = "leaderboard")]
    scheme: Scheme,
    /// The validator version number to send with the weights (Bittensor's `version_key`). The chain rejects the weights
    /// if this number is below the subnet's minimum.
    #[arg(long, default_value_t = 0)]
    #[arg(hide_short_help = true, help_heading = "Chain")]
    version_key: u64,
    /// When the chain can decrypt the miners' weights, on subnets that keep new weights secret for a time. Give the
    /// time as a round number of drand quicknet, a public service that releases one decryption key per round. The round
    /// must occur before the chain reads the weights. The default is the last round before that deadline.
    #[arg(long, value_name = "ROUND")]
    #[arg(hide_short_help = true, help_heading = "Chain")]
    reveal_round: Option<u64>,
}

impl SetArgs {
    /// Prints the weights to set, and builds the call for them.
    ///
    /// # Errors
    /// If the input cannot be read, if the chain would reject the weights, if it could not use the reveal round, or if
    /// scores from synthetic models would be sent.
    pub async fn call(
        &self,
        snapshot: &Snapshot,
        hotkey: &Hotkey,
        now: UnixMs,
        mode: Mode,
    ) -> anyhow::Result<Call> {
        let weights = match (&self.leaderboard, &self.weights) {
            (Some(source), _) => {
                let board = source.read(now).await?;
                print(&board)?;
                if board.is_synthetic() && mode == Mode::Send {
                    anyhow::bail!("not sent: the standings come from synthetic model weights");
                }
                board.paid(self.scheme, snapshot)?
            }
            (None, Some(file)) => Weights::relative(&inputs::weights(file)?)?,
            (None, None) => anyhow::bail!("there are neither weights nor a leaderboard"),
        };
        let plan = weights::preflight(snapshot, hotkey, weights, self.version_key)
            .context("the chain would reject them")?;
        print(&plan)?;
        call_of(&plan, snapshot, self.reveal_round, now)
    }
}

/// Builds the call of a plan. Timelocked weights are revealed at `reveal_round`, or else at the last round possible.
pub(crate) fn call_of(
    plan: &Plan,
    snapshot: &Snapshot,
    reveal_round: Option<u64>,
    now: UnixMs,
) -> anyhow::Result<Call> {
    match &plan.route {
        Route::Set => {
            anyhow::ensure!(reveal_round.is_none(), "the subnet takes plain weights, not commits");
            Ok(Call::set_weights(plan.netuid, &plan.weights, plan.version_key))
        }
        Route::CommitTimelocked { payload, commit_version, .. } => {
            let published = timelock::round_at(now);
            let last = timelock::last_round_before(epochs::reveal_time(snapshot, now));
            let round = reveal_round.unwrap_or(last);
            anyhow::ensure!(
                round > published,
                "round {round} hides nothing: quicknet has already reached round {published}"
            );
            anyhow::ensure!(
                round <= last,
                "round {round} comes after the chain has looked for it: {last} is the last one that it can use"
            );
            let commit = timelock::encrypt(payload, round)?;
            print(format_args!("commit, revealed at round {round}: 0x{}\n", hex::encode(&commit)))?;
            Ok(Call::commit_timelocked_weights(plan.netuid, &commit, round, *commit_version)?)
        }
    }
}
