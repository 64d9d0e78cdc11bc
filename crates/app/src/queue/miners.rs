//! Loads the miners' statuses, and derives the `Crowd` for decisions and the miner states for responses.

use std::collections::BTreeMap;

use futures_util::future::{try_join, try_join_all};
use sn17_core::policy::OnDemandRules;
use sn17_core::state::{Task, TaskState};
use sn17_core::{Hotkey, TaskId, UnixMs, ss58};
use sn17_teams::decisions::queue::allowed_miners;
use sn17_teams::decisions::queue::waiting::Explainer;
use sn17_teams::model::audience::Audience;
use sn17_teams::model::generator_errors::GeneratorErrors;
use sn17_teams::model::keys;
use sn17_teams::model::miner::status::{MinerStatus, crowd_of};
use sn17_teams::model::queue::chosen::ChosenMiners;
use sn17_teams::model::queue::crowd::Crowd;
use sn17_teams::model::queue::presence::Presence;
use sn17_teams::model::task::metadata::TaskMetadata;
use sn17_teams::model::uptime::Uptime;
use sn17_teams::model::votes::ratings::Ratings;
use sn17_wire::v1::{MinerState, Waiting};

use crate::App;
use crate::ports::PortResult;
use crate::queue::online::lack_of_miners;
use crate::records::{self, ONLY};
use crate::votes::load_tally;

/// A snapshot of all miners, for responses to clients and operators.
pub(crate) struct Lineup {
    pub(crate) miners: Vec<MinerStatus>,
    names: BTreeMap<Hotkey, String>,
    now: UnixMs,
}

impl Lineup {
    /// The state of each miner, by SS58 address.
    pub(crate) fn states(&self, reader: Audience<'_>) -> BTreeMap<String, MinerState> {
        let state_of = |miner: &MinerStatus| {
            let Presence { hotkey, until, .. } = miner.presence;
            let mut state = miner.availability(reader, self.now).state_of(self.name_of(&hotkey));
            // A ready or working miner can still be paused for some tasks.
            if let Some(pause) = miner.pause(reader).filter(|_| self.now < until) {
                state.cause = Some(pause.cause);
                state.until = pause.until.map(sn17_wire::v1::timestamp);
            }
            (ss58::encode(&hotkey), state)
        };
        self.miners.iter().map(state_of).collect()
    }

    fn name_of(&self, hotkey: &Hotkey) -> String {
        self.names.get(hotkey).cloned().unwrap_or_else(|| ss58::encode(hotkey))
    }
}

pub(super) async fn load_crowd(app: &App, rules: &OnDemandRules) -> PortResult<Crowd> {
    let now = app.now();
    crowd_at(app, &miner_statuses(app).await?, now, rules).await
}

/// `miners` were read at `now`.
pub(super) async fn crowd_at(
    app: &App,
    miners: &[MinerStatus],
    now: UnixMs,
    rules: &OnDemandRules,
) -> PortResult<Crowd> {
    let crowd = crowd_of(miners, now, rules, &app.policy);
    if !crowd.misses_a_holder() {
        return Ok(crowd);
    }
    let is_starting =
        app.record::<Uptime>(ONLY).await?.is_some_and(|uptime| uptime.is_starting(now, rules.absent_secs));
    Ok(if is_starting { crowd.starting() } else { crowd })
}

/// Adds the ratings from votes to a crowd. The ratings are read only if one of the tasks has a free place.
pub(super) async fn with_vote_ratings(
    app: &App,
    crowd: Crowd,
    tasks: &[(TaskId, &Task)],
) -> PortResult<Crowd> {
    if tasks.iter().all(|(id, task)| crowd.places(*id, task) == 0) {
        return Ok(crowd);
    }
    Ok(crowd.with_peoples_ratings(&Ratings::fit(&load_tally(app).await?, &app.policy.glicko)))
}

/// Returns `None` in a competition, whose miners send no heartbeats.
pub(crate) async fn load_lineup(app: &App) -> PortResult<Option<Lineup>> {
    if app.policy.presence_rules().is_none() {
        return Ok(None);
    }
    let (miners, names) = try_join(miner_statuses(app), app.miner_names()).await?;
    Ok(Some(Lineup { miners, names, now: app.now() }))
}

/// Explains what the open tasks are waiting for. The reader must own all the tasks.
pub(crate) async fn waiting_of(
    app: &App,
    tasks: &[(TaskId, &Task, &TaskMetadata)],
) -> PortResult<BTreeMap<TaskId, Waiting>> {
    let mut open = Vec::new();
    for &(id, task, _) in tasks {
        if task.state == TaskState::Open {
            open.push((id, task));
        }
    }
    let lineup = if open.is_empty() { None } else { load_lineup(app).await? };
    let Some((lineup, rules)) = lineup.zip(app.policy.presence_rules()) else {
        return Ok(Box::pin(waiting_in_competition(app, open)).await);
    };
    let mut allowed = ChosenMiners::default();
    for (id, _, metadata) in tasks.iter().filter(|(_, task, _)| task.state == TaskState::Open) {
        allowed.insert(*id, allowed_miners::current(metadata, &lineup.miners));
    }
    let crowd = crowd_of(&lineup.miners, lineup.now, rules, &app.policy).with_chosen(allowed);
    let crowd = with_vote_ratings(app, crowd, &open).await?;
    let owned: Vec<TaskId> = tasks.iter().map(|(id, ..)| *id).collect();
    let errors = try_join_all(open.iter().map(|(id, _)| errors_if_any(app, *id, &lineup))).await?;
    let explainer = Explainer {
        miners: &lineup.miners,
        crowd: &crowd,
        names: &lineup.names,
        reader: Audience::OwnerOf(&owned),
    };
    let mut waiting = BTreeMap::new();
    for ((id, task), errors) in open.into_iter().zip(errors) {
        waiting.insert(id, explainer.explain(id, task, &errors));
    }
    Ok(waiting)
}

/// Explains only the tasks from the network's time on demand, and the tasks that wait while no miner is online.
async fn waiting_in_competition(app: &App, open: Vec<(TaskId, &Task)>) -> BTreeMap<TaskId, Waiting> {
    let mut waiting = BTreeMap::new();
    for (id, task) in open {
        if task.schedule.is_queued() {
            waiting.insert(id, Waiting::for_competition());
        } else if let Some(lack) = lack_of_miners(app, task).await {
            waiting.insert(id, lack);
        }
    }
    waiting
}

/// Reads nothing unless a miner may have failed on the task, or has parked the task.
async fn errors_if_any(app: &App, id: TaskId, lineup: &Lineup) -> PortResult<GeneratorErrors> {
    if lineup.miners.iter().any(|miner| miner.failures.may_include(id) || miner.parked.contains(&id)) {
        return Ok(app.record(&keys::generator_errors(id).id).await?.unwrap_or_default());
    }
    Ok(GeneratorErrors::default())
}

/// The statuses of the registered miners. A miner from the chain counts only after its first pull, because most never pull.
pub(crate) async fn miner_statuses(app: &App) -> PortResult<Vec<MinerStatus>> {
    let stored = records::list::<MinerStatus>(&*app.ports.ledger, app.now());
    let (roster, stored) = try_join(app.noted_roster(), stored).await?;
    let mut stored: BTreeMap<Hotkey, MinerStatus> =
        stored.into_values().map(|miner| (miner.presence.hotkey, miner)).collect();
    let is_own = roster.block.is_none();
    let status = |hotkey| stored.remove(&hotkey).or_else(|| is_own.then(|| MinerStatus::unseen(hotkey)));
    Ok(roster.neurons.iter().map(|neuron| neuron.hotkey).filter_map(status).collect())
}
