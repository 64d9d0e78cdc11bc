//! Reads a network's leaderboard and derives weights from it.

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use anyhow::Context as _;
use clap::ValueEnum;
use sn17_chain::weights::Weights;
use sn17_chain::{Endpoint, EndpointError, Snapshot};
use sn17_core::policy::{WeightRules, WeightScheme};
use sn17_core::{UnixMs, ss58};
use sn17_environment::file::json_error;
use sn17_wire::leaderboard::LeaderboardReply;

use crate::inputs::read_text;
use crate::limits::fitted;

/// Time limit for the network's answer.
const ANSWER_WITHIN: Duration = Duration::from_secs(20);
/// Maximum length of the answer in bytes; 256 rows take about 100 KB.
const ANSWER_BYTES_MAX: usize = 1 << 20;
/// Maximum age of a leaderboard. The network updates it every minute, so an older one means that the network has
/// stopped.
const AGE_SECS_MAX: f64 = 3600.0;

/// Where the leaderboard is read from.
#[derive(Clone, Debug)]
pub(crate) enum Source {
    /// A network, by its base URL. The connection is encrypted unless it is local: a man in the middle could otherwise
    /// decide who is paid.
    Network(Endpoint),
    /// A file with a network's answer.
    File(PathBuf),
}

/// How weights are derived from rewards.
#[derive(Clone, Copy, Debug, Default, ValueEnum)]
pub(crate) enum Scheme {
    /// Use the weights that the leaderboard already lists.
    #[default]
    Network,
    /// Make each miner's weight proportional to the fifth power of its reward.
    FifthPower,
    /// Make each miner's weight proportional to its reward.
    Reward,
    /// Derive each miner's weight from its rank, using the formula of 404-GEN's validator.
    RankCurve,
}

/// A leaderboard that is recent enough to derive weights from.
#[derive(Debug)]
pub(crate) struct Board {
    reply: LeaderboardReply,
    age_secs: f64,
}

impl FromStr for Source {
    type Err = EndpointError;

    fn from_str(text: &str) -> Result<Self, EndpointError> {
        if text.contains("://") { text.parse().map(Self::Network) } else { Ok(Self::File(text.into())) }
    }
}

impl Source {
    /// Reads the leaderboard, which must be at most an hour old.
    pub(crate) async fn read(&self, now: UnixMs) -> anyhow::Result<Board> {
        let bytes = match self {
            Self::File(file) => read_text(file)?.into_bytes(),
            Self::Network(base) => fetch(base).await.context("cannot get the leaderboard")?,
        };
        Board::parse(&bytes, now)
    }
}

/// Requests `GET /leaderboard` from a network; redirects are not followed.
async fn fetch(base: &Endpoint) -> anyhow::Result<Vec<u8>> {
    let builder = sn17_outbound::client_builder();
    // A proxy on another machine would look for this machine's network there.
    let client = if base.is_local() { builder.no_proxy() } else { builder }
        .redirect(reqwest::redirect::Policy::none())
        .timeout(ANSWER_WITHIN)
        .build()?;
    let url = format!("{}/leaderboard", base.url().trim_end_matches('/'));
    let mut response = client
        .get(url)
        .send()
        .await
        .map_err(reqwest::Error::without_url)
        .with_context(|| format!("{base} does not respond"))?;
    let status = response.status();
    anyhow::ensure!(status == reqwest::StatusCode::OK, "it responded with {status}");
    let mut bytes = Vec::new();
    while let Some(chunk) = response.chunk().await? {
        anyhow::ensure!(bytes.len() + chunk.len() <= ANSWER_BYTES_MAX, "its response is too long");
        bytes.extend_from_slice(&chunk);
    }
    Ok(bytes)
}

impl Board {
    fn parse(bytes: &[u8], now: UnixMs) -> anyhow::Result<Self> {
        let reply = serde_json::from_slice(bytes)
            .map_err(|error| json_error(&String::from_utf8_lossy(bytes), &error, "a leaderboard"));
        Self::of(reply.context("it is not a leaderboard")?, now)
    }

    pub(crate) fn of(reply: LeaderboardReply, now: UnixMs) -> anyhow::Result<Self> {
        let taken = reply.taken.context("the network has no standings yet")?;
        let age_secs = Duration::from_millis(now.0).as_secs_f64() - taken;
        let is_recent = age_secs.abs() <= AGE_SECS_MAX;
        anyhow::ensure!(
            is_recent,
            "the standings are {age_secs:.0} s old, and the limit is {AGE_SECS_MAX:.0}"
        );
        Ok(Self { reply, age_secs })
    }

    /// Whether the scores come from synthetic model weights, in which case they say nothing about the miners.
    pub(crate) const fn is_synthetic(&self) -> bool {
        self.reply.synthetic
    }

    /// The weights by uid under a scheme, for the uids that miners have on the chain now. A miner that has left the
    /// subnet gets nothing, and no miner gets more than the subnet's limit.
    pub(crate) fn paid(&self, scheme: Scheme, snapshot: &Snapshot) -> anyhow::Result<Weights> {
        let rewards: Vec<f64> = self.reply.rows.iter().map(|row| row.reward).collect();
        let by =
            |scheme| sn17_core::weights::weights(&rewards, &WeightRules { scheme, ..WeightRules::default() });
        let weights = match scheme {
            Scheme::Network => self.reply.rows.iter().map(|row| row.weight).collect(),
            Scheme::FifthPower => by(WeightScheme::FifthPower),
            Scheme::Reward => by(WeightScheme::Reward),
            Scheme::RankCurve => by(WeightScheme::RankCurve),
        };
        let mut paid = Vec::new();
        for (row, weight) in self.reply.rows.iter().zip(weights) {
            let hotkey = ss58::decode(&row.hotkey).with_context(|| format!("hotkey {}", row.hotkey))?;
            if let Some(neuron) = snapshot.neuron(&hotkey).filter(|_| weight != 0.0) {
                paid.push((neuron.uid, weight));
            }
        }
        anyhow::ensure!(!paid.is_empty(), "nobody on the leaderboard has earned anything");
        Ok(fitted(&paid, snapshot.subnet.max_weights_limit)?)
    }
}

impl fmt::Display for Board {
    /// Prints the leaderboard, one row per miner.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let rows = &self.reply.rows;
        writeln!(formatter, "leaderboard of {} miners, {:.0} s old:", rows.len(), self.age_secs)?;
        for row in rows {
            let (uid, hotkey, reward, weight) = (row.uid, &row.hotkey, row.reward, row.weight);
            writeln!(formatter, "  uid {uid:>3}  {hotkey}  reward {reward:>12.1}  weight {weight:.6}")?;
        }
        if self.is_synthetic() {
            writeln!(
                formatter,
                "its scores were made with synthetic model weights: they say nothing about miners"
            )?;
        }
        Ok(())
    }
}
