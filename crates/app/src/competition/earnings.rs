//! Samples each miner's reward and weight once an hour.

use futures_util::future::try_join_all;
use sn17_core::Hotkey;
use sn17_core::earnings::{Earnings, SAMPLE_SECS, Sample, hour_of};
use sn17_core::leaderboard::{Leaderboard, Standings};
use sn17_core::record::keys;

use crate::ports::PortResult;
use crate::{App, records};

/// The number of miners whose records are updated concurrently. On `DynamoDB`, the records share a partition, which takes 200 full
/// records a second.
const UPDATES_AT_ONCE: usize = 2;

impl App {
    /// Saves the standings, and samples the earnings if this hour has no samples yet. An edge may not write them.
    pub async fn note_leaderboard_and_earnings(&self) -> PortResult<Leaderboard> {
        let leaderboard = self.note_leaderboard().await?;
        let earners = Vec::from_iter(leaderboard.rows.iter().filter(|row| row.reward > 0.0).copied());
        if earners.is_empty() || self.policy.ranks_by_rating() {
            return Ok(leaderboard);
        }
        // The counter saves reading every record on each call. A failure after this loses one hour's samples.
        let (store, now) = (&*self.ports.ledger, leaderboard.taken);
        let counter = format!("earnings-{}", hour_of(now));
        if records::count_up(store, now, &counter, 1, now.plus_secs(SAMPLE_SECS)).await? {
            for some in earners.chunks(UPDATES_AT_ONCE) {
                let added =
                    try_join_all(some.iter().map(|standings| add_sample(self, &leaderboard, standings)));
                // A gap in a chart must not keep the leaderboard from its caller.
                if let Err(error) = added.await {
                    tracing::warn!(%error, "cannot save this hour's earnings of the remaining miners");
                    break;
                }
            }
        }
        Ok(leaderboard)
    }

    /// A miner's reward and weight in each of the last hours in which it earned, oldest first.
    pub async fn earnings(&self, hotkey: Hotkey) -> PortResult<Vec<Sample>> {
        let earnings = self.record::<Earnings>(&keys::earnings(hotkey).id).await?;
        Ok(earnings.unwrap_or_default().samples(self.now()))
    }
}

async fn add_sample(app: &App, leaderboard: &Leaderboard, standings: &Standings) -> PortResult<bool> {
    let now = leaderboard.taken;
    let add = |old: Option<Earnings>| Some(old.unwrap_or_default().with(standings, now));
    records::update(&*app.ports.ledger, now, &keys::earnings(standings.hotkey).id, add).await
}
