//! Searches the queue for a free miner's next task.

use sn17_core::TaskId;
use sn17_core::index::{OpenPosition, OpenQueue};
use sn17_core::policy::OnDemandRules;
use sn17_core::pull::search::{PAGE, SEARCH_MAX};
use sn17_core::state::{KeyHash, Priority, Task};
use sn17_teams::model::miner::overtaking::Cursors;
use sn17_teams::model::miner::status::MinerStatus;
use sn17_teams::model::queue::assigning::Choice;
use sn17_teams::model::queue::backlog::Backlog;
use sn17_teams::model::queue::crowd::Crowd;
use sn17_teams::model::queue::cursor::Line;

use crate::App;
use crate::ports::PortResult;
use crate::queue::allowed_miners::load_allowed_miners;
use crate::queue::miners::{load_crowd, with_vote_ratings};
use crate::queue::open_tasks::read_queues;

/// The sizes of the pages that one search reads. The next search continues from the miner's cursors.
const PAGES: [usize; 5] = [PAGE, SEARCH_MAX, SEARCH_MAX, SEARCH_MAX, SEARCH_MAX];
/// The queues that hold the tasks of normal priority.
const NORMAL_QUEUES: [OpenQueue; 2] = [OpenQueue::Anyone, OpenQueue::StrongOnly];

#[derive(Default)]
pub(super) struct Search {
    pub(super) found: Choice,
    /// The crowd that the selection was based on. `None` if there was no candidate task.
    pub(super) crowd: Option<Crowd>,
    /// The miner's cursors, if they have changed.
    pub(super) cursors: Option<Cursors>,
    line: Line,
    /// The queues that have tasks beyond `line`.
    unfinished: Vec<OpenQueue>,
}

impl Search {
    /// The task that was found, and the owner under which its allowed miners were looked up.
    pub(super) fn found_task(&self) -> Option<(TaskId, KeyHash)> {
        self.found_item().map(|(id, task)| (id, task.owner))
    }

    fn found_item(&self) -> Option<(TaskId, &Task)> {
        self.line.with_ids().find(|(id, _)| Some(*id) == self.found.task)
    }
}

/// The tasks that a search considers.
#[derive(Clone, Copy)]
enum Scope {
    All,
    /// Only the tasks that may overtake a task of a lower priority.
    Overtaking(Priority),
}

/// The inputs that all searches for one miner share.
struct Searcher<'a> {
    app: &'a App,
    miner: &'a MinerStatus,
    rules: &'a OnDemandRules,
    backlog: Backlog,
}

pub(super) async fn search_task(app: &App, miner: &MinerStatus, rules: &OnDemandRules) -> PortResult<Search> {
    if !app.policy.tasks.organic_route.has_miners() {
        return Ok(Search::default());
    }
    let stored = miner.cursors.clone().live(&miner.presence, app.now());
    let mut cursors = stored.clone();
    if cursors.oldest.has_shortcut() {
        cursors.oldest.check_shortcut(&load_crowd(app, rules).await?);
    }
    let backlog = cursors.start().map(|cursor| cursor.backlog.clone()).unwrap_or_default();
    let searcher = Searcher { app, miner, rules, backlog };

    let oldest = searcher.find_oldest(&mut cursors).await?;
    let overtaking = Box::pin(searcher.find_overtaking(&oldest, &mut cursors)).await?;
    let mut search = overtaking.unwrap_or(oldest);
    search.cursors = (cursors != stored).then_some(cursors);
    Ok(search)
}

impl Searcher<'_> {
    /// Reads the queues only as far as necessary to find any task.
    async fn find_oldest(&self, cursors: &mut Cursors) -> PortResult<Search> {
        let start = cursors.start().map(|cursor| cursor.after);
        // While its generator fails, the miner rotates through the tasks, which shows whether the tasks are to blame.
        let last_failure = self.miner.failures.last_failure();
        if last_failure > start {
            let behind = self.search_after(last_failure, Scope::All).await?;
            if behind.found.task.is_some() {
                return Ok(behind);
            }
        }

        let search = self.search_after(start, Scope::All).await?;
        cursors.oldest.pass_unsuited(&search.line, &self.miner.presence, self.app.now());
        let has_found_nothing = search.found.task.is_none() && !search.found.is_deferred;
        if has_found_nothing && let Some(crowd) = &search.crowd {
            cursors.oldest.pass_all(&search.line, &self.miner.presence, crowd);
        }
        Ok(search)
    }

    /// Looks for a task that has a higher priority than the one in `oldest`, which may have stopped reading too early (TK-2).
    async fn find_overtaking(&self, oldest: &Search, cursors: &mut Cursors) -> PortResult<Option<Search>> {
        let is_rotating = self.is_rotating();
        let priority = match oldest.found_item().map(|(_, task)| task.priority) {
            None | Some(Priority::Normal) => return Ok(None),
            Some(Priority::Low) if is_rotating => return Ok(None),
            Some(priority) => priority,
        };
        let has_unread_tasks = |queue: &OpenQueue| is_rotating || oldest.unfinished.contains(queue);

        if NORMAL_QUEUES.iter().any(has_unread_tasks) {
            let start = cursors.start().map(|cursor| cursor.after);
            let normal = self.search_after(start, Scope::Overtaking(Priority::Normal)).await?;
            if normal.found.task.is_some() {
                return Ok(Some(normal));
            }
        }
        if priority != Priority::Batch || !has_unread_tasks(&OpenQueue::Surplus) {
            return Ok(None);
        }
        let low = self.search_after(cursors.scan_start(), Scope::Overtaking(Priority::Low)).await?;
        cursors.pass_batches(&low.line, &self.miner.presence, self.app.now());
        Ok(low.found.task.is_some().then_some(low))
    }

    async fn search_after(&self, mut after: Option<OpenPosition>, scope: Scope) -> PortResult<Search> {
        let Self { app, rules, .. } = *self;
        let miner = &self.miner.presence;
        let queues: &[OpenQueue] = match scope {
            Scope::All => &OpenQueue::ALL,
            Scope::Overtaking(Priority::Normal) => &NORMAL_QUEUES,
            Scope::Overtaking(Priority::Low | Priority::Batch) => &[OpenQueue::Surplus],
        };
        let mut search = Search::default();
        let line = &mut search.line;
        for limit in PAGES {
            let page = read_queues(app, queues, after, limit).await?;
            // A task that appears on two pages keeps the owner under which its allowed miners were read.
            for (position, task) in page.tasks {
                line.tasks.entry(position).or_insert(task);
            }
            line.seen_to = page.seen_to;
            after = page.seen_to;
            search.unfinished = page.unfinished;

            let suiting = self.candidates(line, scope).iter().map(|(id, task)| (*id, task.owner)).collect();
            load_allowed_miners(app, suiting, &mut line.chosen).await?;
            let candidates = self.candidates(line, scope);
            if !candidates.is_empty() {
                let crowd = load_crowd(app, rules).await?.with_chosen(line.chosen.clone());
                let crowd = with_vote_ratings(app, crowd, &candidates).await?;
                search.found = crowd.choose_behind(&self.backlog, &self.in_order(line, scope), miner);
                search.crowd = Some(crowd);
            }
            if search.found.task.is_some() || after.is_none() {
                break;
            }
        }
        Ok(search)
    }

    /// The tasks that suit the miner, as far as their allowed miners are known.
    fn candidates<'a>(&'a self, line: &'a Line, scope: Scope) -> Vec<(TaskId, &'a Task)> {
        let suiting = line.suiting(&self.miner.presence, self.app.now());
        suiting.filter(|(id, task)| self.considers(scope, *id, task)).collect()
    }

    fn in_order<'a>(&self, line: &'a Line, scope: Scope) -> Vec<(TaskId, &'a Task)> {
        let mut tasks: Vec<_> =
            line.with_ids().filter(|(id, task)| self.considers(scope, *id, task)).collect();
        // If low-priority tasks also came last in a rotation, one failing task would block all older low-priority tasks.
        if !self.is_rotating() {
            tasks.sort_by_key(|(_, task)| task.priority);
        }
        tasks
    }

    fn considers(&self, scope: Scope, id: TaskId, task: &Task) -> bool {
        let Scope::Overtaking(priority) = scope else { return true };
        // A task that may have failed already waits for its turn in the rotation, or the task would block the batch.
        task.priority == priority && !(self.is_rotating() && self.miner.failures.may_include(id))
    }

    fn is_rotating(&self) -> bool {
        self.miner.failures.last_failure().is_some()
    }
}
