//! Bodies of the public routes for the standings, a miner's last duels and the list of duels.

use serde::{Deserialize, Serialize};
use sn17_core::earnings::Sample;
use sn17_core::leaderboard::{Leaderboard, Standings};
use sn17_core::state::{History, RatingPoint};
use sn17_core::{UnixMs, ss58};

use crate::duels::DuelRecord;
use crate::v1::{PeoplesChoices, PeoplesRating};

/// The answer of `GET /leaderboard`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LeaderboardReply {
    /// When the standings were computed, in Unix seconds; `None` before the first computation.
    pub taken: Option<f64>,
    /// Whether any score behind the standings comes from synthetic model weights. Such standings show that the network
    /// works, but say nothing about its miners.
    pub synthetic: bool,
    /// Whether the rows are ordered by rating instead of by reward.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub on_demand: bool,
    /// One row per registered miner, the best first.
    pub rows: Vec<LeaderboardRow>,
    /// The summary of the votes. Only on demand.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub people: Option<PeoplesChoices>,
}

/// One miner of a [`LeaderboardReply`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LeaderboardRow {
    /// Its place, from 1.
    pub rank: usize,
    /// Its ss58 address.
    pub hotkey: String,
    /// Its uid.
    pub uid: u16,
    /// Its duel rating.
    pub rating: f64,
    /// The rating's deviation.
    pub deviation: f64,
    /// Number of its results accepted in the reward window.
    pub accepted: u32,
    /// RW-1: rating × accepted results.
    pub reward: f64,
    /// The miner's share of the chain weights. The shares of all rows sum to 1, or to 0 if no miner has earned
    /// anything.
    pub weight: f64,
    /// Duels fought.
    pub duels: u32,
    /// Duels won.
    pub wins: u32,
    /// Duels drawn.
    pub draws: u32,
    /// Share of duels won, from 0 to 1, a draw counting as half a win; `None` before the first duel.
    pub win_rate: Option<f64>,
    /// The name that the operator has given the miner.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Only on demand.
    #[serde(flatten)]
    pub work: Option<WorkFigures>,
}

/// How a miner of an on-demand network performs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WorkFigures {
    /// Whether the miner is online.
    pub present: bool,
    /// Number of latest tasks that the next two are taken over.
    pub tasks: u32,
    /// The share of those tasks whose result was accepted.
    pub accepted_share: Option<f64>,
    /// The median time from getting a task to submitting an object.
    pub median_secs: Option<f64>,
    /// Includes the attempts of an outage, which `accepted_share` leaves out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub attempts: Option<FailedAttempts>,
    /// Half the width of the interval of the judge's rating.
    #[serde(default)]
    pub margin: f64,
    /// The hotkeys of the miners that the judge cannot yet tell from this one.
    #[serde(default)]
    pub level_with: Vec<String>,
    /// None until somebody has compared one of its results.
    #[serde(default)]
    pub people: Option<PeoplesRating>,
}

/// How many of a generator's latest attempts ended with an error instead of an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedAttempts {
    /// The attempts that failed.
    pub failed: u32,
    /// All attempts.
    pub of: u32,
}

/// The answer of `GET /leaderboard/{hotkey}/history`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct HistoryReply {
    /// The miner's last duels, oldest first; empty for an unknown miner.
    pub duels: Vec<HistoryRow>,
    /// The hours of the last week in which the miner had a reward, oldest first. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earnings: Vec<EarningsRow>,
}

/// One hour of a [`HistoryReply`].
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct EarningsRow {
    /// The start of the hour, in Unix seconds.
    pub at: u64,
    /// The miner's reward, rounded to whole points.
    pub reward: f64,
    /// The miner's share of the weights.
    pub weight: f64,
}

/// One duel of a [`HistoryReply`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct HistoryRow {
    /// The duel's nonce.
    pub nonce: u64,
    /// When it was judged, Unix seconds.
    pub at: f64,
    /// The other side's ss58 address.
    pub opponent: String,
    /// The ss58 address of the other side's owner, if known.
    pub owner: Option<String>,
    /// 1 for a win, 0.5 for a draw, 0 for a loss.
    pub score: f64,
    /// The miner's rating after the duel.
    pub rating: f64,
    /// The deviation after the duel.
    pub deviation: f64,
    /// Change of the miner's rating by the duel, in points.
    pub moved: f64,
}

/// The answer of `GET /duels`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct DuelsReply {
    /// Duels that have ended with a verdict, the latest first.
    pub duels: Vec<DuelRecord>,
    /// Value of the query parameter `before` for the next page; `None` if there are no more duels.
    pub next: Option<u64>,
}

impl LeaderboardReply {
    /// Builds the reply from the stored leaderboard.
    pub fn of(leaderboard: &Leaderboard) -> Self {
        let rows = leaderboard.rows.iter().zip(1..);
        Self {
            taken: Some(unix_secs(leaderboard.taken)),
            synthetic: leaderboard.synthetic,
            on_demand: false,
            people: None,
            rows: rows.map(|(standings, rank)| LeaderboardRow::of(standings, rank)).collect(),
        }
    }
}

impl LeaderboardRow {
    fn of(standings: &Standings, rank: usize) -> Self {
        Self {
            rank,
            hotkey: ss58::encode(&standings.hotkey),
            uid: standings.uid,
            rating: standings.rating,
            deviation: standings.deviation,
            accepted: standings.accepted,
            reward: standings.reward,
            weight: standings.weight,
            duels: standings.duels,
            wins: standings.wins,
            draws: standings.draws,
            win_rate: standings.win_rate(),
            name: None,
            work: None,
        }
    }
}

impl HistoryReply {
    /// Builds the reply from a miner's stored history.
    pub fn of(history: &History) -> Self {
        Self { duels: history.points.iter().map(HistoryRow::of).collect(), earnings: Vec::new() }
    }

    /// The reply with the miner's earnings.
    #[must_use]
    pub fn with_earnings(self, samples: &[Sample]) -> Self {
        let row = |&Sample { at, reward, weight }| EarningsRow { at: at.secs(), reward, weight };
        Self { earnings: samples.iter().map(row).collect(), ..self }
    }
}

impl HistoryRow {
    fn of(point: &RatingPoint) -> Self {
        Self {
            nonce: point.nonce.0,
            at: unix_secs(point.at),
            opponent: ss58::encode(&point.opponent),
            owner: point.owner.as_ref().map(ss58::encode),
            score: point.score,
            rating: point.rating,
            deviation: point.deviation,
            moved: point.moved,
        }
    }
}

fn unix_secs(at: UnixMs) -> f64 {
    core::time::Duration::from_millis(at.0).as_secs_f64()
}

#[cfg(test)]
mod tests {
    use sn17_core::Hotkey;

    use super::*;

    #[test]
    fn rows_are_ranked_in_the_order_of_the_standings() {
        let row = |uid, duels, wins| Standings {
            hotkey: Hotkey([u8::try_from(uid).unwrap(); 32]),
            uid,
            rating: 1600.0,
            deviation: 80.0,
            accepted: 3,
            reward: 4800.0,
            weight: 0.5,
            duels,
            wins,
            draws: 1,
        };
        let rows = vec![row(7, 4, 2), row(3, 0, 0)];
        let reply =
            LeaderboardReply::of(&Leaderboard { taken: UnixMs(1_800_000_000_500), synthetic: true, rows });
        assert_eq!(reply.taken, Some(1_800_000_000.5));
        let places: Vec<_> = reply.rows.iter().map(|row| (row.rank, row.uid, row.win_rate)).collect();
        assert_eq!(places, [(1, 7, Some(0.625)), (2, 3, None)]);
        assert_eq!(reply.rows[0].hotkey, ss58::encode(&Hotkey([7; 32])));
        assert!(reply.synthetic, "the label goes along");
    }
}
