//! The leaderboard as it is served, with names and performances, and the operator's list of miners.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sn17_core::leaderboard::Leaderboard;
use sn17_core::ledger::LoadSpec;
use sn17_core::miner::activity::MinerActivity;
use sn17_core::miner::track_record::TrackRecord;
use sn17_core::record::keys;
use sn17_core::ss58;
use sn17_core::state::{Key, Neuron};
use sn17_teams::model::audience::Audience;
use sn17_teams::model::miner::member::Member;
use sn17_teams::model::miner::status::MinerStatus;
use sn17_teams::model::queue::performance::Performance;
use sn17_teams::model::queue::precedence::Precedence;
use sn17_wire::leaderboard::{LeaderboardReply, LeaderboardRow, WorkFigures};
use sn17_wire::v1::MinerState;

use crate::App;
use crate::billing::{MinerCost, miner_costs};
use crate::competition::duels::current_leaderboard;
use crate::ports::PortResult;
use crate::queue::miners::load_lineup;
use crate::records::{self, Record as _};
use crate::votes::ranking::opinions_of;

/// Up to so many miners on demand, the standings are computed for each request.
const LIVE_MINERS_MAX: usize = 32;

/// The body of `GET /admin/miners`.
#[derive(Debug, Serialize, Deserialize)]
pub struct MinerList {
    #[serde(flatten)]
    pub ranking: LeaderboardReply,
    /// When each unused invitation expires, in Unix seconds, by name.
    pub invited: BTreeMap<String, u64>,
    /// What each miner is doing, by hotkey. Only on demand. It may quote generators, so the public leaderboard does not have it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub states: BTreeMap<String, MinerState>,
    /// What each miner is doing, by hotkey. Only in a competition.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub activity: BTreeMap<String, MinerActivity>,
    /// Prices and estimated costs, by hotkey.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub costs: BTreeMap<String, MinerCost>,
    /// The reason of each banned miner's ban, by hotkey.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub banned: BTreeMap<String, String>,
}

impl App {
    pub async fn ranking(&self) -> PortResult<LeaderboardReply> {
        Ok(self.ranking_with_precedence().await?.0)
    }

    /// The leaderboard, and the order in which an on-demand network prefers its miners.
    pub(crate) async fn ranking_with_precedence(&self) -> PortResult<(LeaderboardReply, Precedence)> {
        let saved = self.leaderboard().await?;
        let miners = saved.as_ref().map_or(0, |saved| saved.rows.len());
        let leaderboard = match saved {
            _ if self.policy.ranks_by_rating() && miners <= LIVE_MINERS_MAX => {
                current_leaderboard(self).await?
            }
            Some(saved) if miners > 0 || self.roster().await?.is_empty() => saved,
            // None were saved since the first miner came.
            Some(_) | None => self.note_leaderboard().await?,
        };
        ranking_of(self, leaderboard).await
    }

    pub async fn miner_list(&self) -> PortResult<MinerList> {
        let members = records::list::<Member>(&*self.ports.ledger, self.now()).await?;
        let invited =
            members.into_iter().filter_map(|(name, member)| Some((name, member.expires()?.secs()))).collect();
        let states =
            load_lineup(self).await?.map(|lineup| lineup.states(Audience::Operator)).unwrap_or_default();
        let costs = miner_costs(self).await?;
        let mut banned = BTreeMap::new();
        for ban in self.ban_list().await? {
            banned.extend(ban.hotkeys.into_iter().map(|hotkey| (hotkey, ban.reason.clone())));
        }
        Ok(MinerList {
            ranking: ranking_of(self, current_leaderboard(self).await?).await?.0,
            invited,
            states,
            activity: activity_of_all(self).await?,
            costs,
            banned,
        })
    }
}

async fn activity_of_all(app: &App) -> PortResult<BTreeMap<String, MinerActivity>> {
    let mut all = BTreeMap::new();
    if app.policy.presence_rules().is_some() {
        return Ok(all);
    }
    let now = app.now();
    let tracks = records::list::<TrackRecord>(&*app.ports.ledger, now).await?;
    let neurons = app.roster().await?;
    let view = app
        .ports
        .ledger
        .read(now, LoadSpec::keys(neurons.iter().map(|neuron| Key::Session(neuron.hotkey))))
        .await?;
    for Neuron { hotkey, .. } in &neurons {
        let session = view.session(hotkey).map(|(_, session)| session);
        let activity =
            MinerActivity::of(session, tracks.get(&keys::track_record(*hotkey).id), now, &app.policy);
        all.insert(ss58::encode(hotkey), activity);
    }
    Ok(all)
}

async fn ranking_of(app: &App, mut leaderboard: Leaderboard) -> PortResult<(LeaderboardReply, Precedence)> {
    let store = &*app.ports.ledger;
    let now = app.now();
    let on_demand = app.policy.ranks_by_rating();
    let mut present = BTreeMap::new();
    let mut performances = BTreeMap::new();
    if on_demand {
        leaderboard.rows.sort_by(|a, b| b.rating.total_cmp(&a.rating));
        present = records::list::<MinerStatus>(store, now).await?;
        performances = records::list::<Performance>(store, now).await?;
    }
    let mut names = app.miner_names().await?;
    let LeaderboardReply { taken, synthetic, rows, .. } = LeaderboardReply::of(&leaderboard);
    let synthetic = synthetic || performances.values().any(|performance| performance.synthetic);
    let opinions = opinions_of(app, &leaderboard.rows).await?;
    let precedence = match opinions.as_ref().zip(app.policy.presence_rules()) {
        Some((opinions, rules)) => opinions.precedence(&performances, rules),
        None => Precedence::default(),
    };
    let people = opinions.as_ref().map(|opinions| opinions.vote_summary(&precedence));
    let rows = rows.into_iter().zip(&leaderboard.rows).map(|(row, miner)| {
        let performance = performances.remove(&row.hotkey).unwrap_or_default();
        let work = opinions.as_ref().map(|opinions| WorkFigures {
            present: present
                .get(&row.hotkey)
                .is_some_and(|miner| now < miner.presence.until && miner.presence.has_pulled()),
            tasks: performance.tasks(),
            accepted_share: performance.accepted_share(),
            median_secs: performance.median_ms().map(|ms| Duration::from_millis(ms).as_secs_f64()),
            attempts: present.get(&row.hotkey).and_then(|miner| miner.attempts.failed()),
            margin: opinions.judges_margin(miner),
            level_with: opinions.level_for_the_judge(miner),
            people: opinions.vote_rating(miner.hotkey),
        });
        let name = names.remove(&miner.hotkey);
        LeaderboardRow { name, work, ..row }
    });
    Ok((LeaderboardReply { taken, synthetic, on_demand, rows: rows.collect(), people }, precedence))
}
