//! Searches the queue for a free miner's next task.

use sn17_core::TaskId;
use sn17_core::index::OpenPosition;
use sn17_core::on_demand::backlog::Backlog;
use sn17_core::on_demand::cursor::{Cursors, Line};
use sn17_core::on_demand::{Choice, Crowd};
use sn17_core::policy::OnDemandRules;
use sn17_core::pull::{PAGE, SEARCH_MAX};
use sn17_core::state::KeyHash;
use sn17_domain::miner::status::MinerStatus;

use crate::App;
use crate::ports::PortResult;
use crate::queue::allowed_miners::load_allowed_miners;
use crate::queue::miners::{load_crowd, with_vote_ratings};
use crate::queue::open_tasks::open_tasks_after;

/// The sizes of the pages that one search reads. The next search continues from the miner's cursors.
const PAGES: [usize; 5] = [PAGE, SEARCH_MAX, SEARCH_MAX, SEARCH_MAX, SEARCH_MAX];

#[derive(Default)]
pub(super) struct Search {
    pub(super) found: Choice,
    /// The crowd that the selection was based on. `None` if there was no candidate task.
    pub(super) crowd: Option<Crowd>,
    /// The miner's cursors, if they have changed.
    pub(super) cursors: Option<Cursors>,
    line: Line,
}

impl Search {
    /// The task that was found, and the owner under which its allowed miners were looked up.
    pub(super) fn found_task(&self) -> Option<(TaskId, KeyHash)> {
        self.line.with_ids().find(|(id, _)| Some(*id) == self.found.task).map(|(id, task)| (id, task.owner))
    }
}

pub(super) async fn search_task(app: &App, miner: &MinerStatus, rules: &OnDemandRules) -> PortResult<Search> {
    if !app.policy.tasks.organic_route.has_miners() {
        return Ok(Search::default());
    }
    let presence = &miner.presence;
    let stored = miner.cursors.clone().live(presence, app.now());
    let mut cursors = stored.clone();
    if cursors.has_shortcut() {
        cursors.check_shortcut(&load_crowd(app, rules).await?);
    }
    let start = cursors.start().map(|cursor| cursor.after);
    let backlog = cursors.start().map(|cursor| cursor.backlog.clone()).unwrap_or_default();

    // While its generator fails, the miner rotates through the tasks, which shows whether the tasks are to blame.
    let last_failure = miner.failures.last_failure();
    if last_failure > start {
        let behind = search_after(app, last_failure, &backlog, miner, rules).await?;
        if behind.found.task.is_some() {
            return Ok(behind);
        }
    }

    let mut search = search_after(app, start, &backlog, miner, rules).await?;
    cursors.pass_unsuited(&search.line, presence, app.now());
    let has_found_nothing = search.found.task.is_none() && !search.found.is_deferred;
    if has_found_nothing && let Some(crowd) = &search.crowd {
        cursors.pass_all(&search.line, presence, crowd);
    }
    search.cursors = (cursors != stored).then_some(cursors);
    Ok(search)
}

async fn search_after(
    app: &App,
    mut after: Option<OpenPosition>,
    backlog: &Backlog,
    status: &MinerStatus,
    rules: &OnDemandRules,
) -> PortResult<Search> {
    let miner = &status.presence;
    let is_rotating = status.failures.last_failure().is_some();
    let mut search = Search::default();
    let line = &mut search.line;
    for limit in PAGES {
        let page = open_tasks_after(app, after, limit).await?;
        // A task that appears on two pages keeps the owner under which its allowed miners were read.
        for (position, task) in page.tasks {
            line.tasks.entry(position).or_insert(task);
        }
        line.seen_to = page.seen_to;
        after = page.seen_to;

        let suiting = line.suiting(miner, app.now()).map(|(id, task)| (id, task.owner)).collect();
        load_allowed_miners(app, suiting, &mut line.chosen).await?;
        let has_candidate = line.suiting(miner, app.now()).next().is_some();
        if has_candidate {
            let crowd = load_crowd(app, rules).await?.with_chosen(line.chosen.clone());
            let suiting: Vec<_> = line.suiting(miner, app.now()).collect();
            let crowd = with_vote_ratings(app, crowd, &suiting).await?;
            // If low-priority tasks also came last in a rotation, one failing task would block all older low-priority tasks.
            let tasks = if is_rotating { line.with_ids().collect() } else { line.in_turn() };
            search.found = crowd.choose_behind(backlog, &tasks, miner);
            search.crowd = Some(crowd);
        }
        if search.found.task.is_some() || after.is_none() {
            break;
        }
    }
    Ok(search)
}
