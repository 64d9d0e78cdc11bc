//! Lists and searches the tasks of an API key or a team. Each request reads a bounded number of tasks and returns a cursor.

use std::collections::BTreeMap;

use futures_util::future::try_join_all;
use sn17_core::index::OpenPosition;
use sn17_core::ledger::{LoadSpec, Stored};
use sn17_core::state::{Item, Key, KeyHash};
use sn17_core::{TaskId, UnixMs, record, ss58};
use sn17_teams::decisions::library::search::{MinerFilter, TaskFilter, VoteFilter};
use sn17_teams::model::keys;
use sn17_teams::model::library::catalogue::Shelving;
use sn17_teams::model::library::folding::fold;
use sn17_teams::model::task::metadata::{TaskMetadata, may_have_metadata};
use sn17_teams::model::votes::choice::Opinion;

use crate::clients::details::{details_of, name_miners};
use crate::library::metadata::{as_stored, metadata_of_tasks};
use crate::ports::PortResult;
use crate::queue::miners::waiting_of;
use crate::records::{Record as _, RecordRange};
use crate::{App, Caller, TaskDetails};

/// Number of metadata records that each successive read of a search examines. A common word fills the page in the first
/// read, and a rare word needs only a few reads.
const EXAMINED: [usize; 12] = [100, 400, 1500, 2000, 2000, 2000, 2000, 2000, 2000, 2000, 2000, 2000];
/// Maximum number of tasks that one search reads. Only an unarchived task can fail the filter after its metadata has matched.
const TASKS_READ_MAX: usize = 1000;
/// Minimum batch size for reading tasks.
const TASKS_AT_ONCE: usize = 20;
/// Maximum number of further reads with which a list replaces the tasks that are in the trash, and the size of those reads.
const REFILLS_MAX: usize = 10;
const REFILL_TASKS: usize = 100;
/// The bit offset of the timestamp in a task id.
const TIME_SHIFT: u32 = 80;

/// A page of tasks, latest first. A short or empty page is not necessarily the last page.
#[derive(Debug)]
pub struct FoundTasks {
    pub tasks: Vec<TaskDetails>,
    /// Where the next page begins. `None` at the end.
    pub next: Option<OpenPosition>,
}

struct Hit {
    id: TaskId,
    stored: Stored,
    metadata: TaskMetadata,
}

impl Hit {
    const fn position(&self) -> Option<OpenPosition> {
        let Item::Task(task) = &self.stored.item else { return None };
        Some(OpenPosition { created: task.created, task: self.id })
    }
}

#[derive(Default)]
struct Hits {
    hits: Vec<Hit>,
    next: Option<OpenPosition>,
}

#[derive(Clone, Copy)]
struct Query<'a> {
    owner: KeyHash,
    filter: &'a TaskFilter,
    before: Option<OpenPosition>,
    limit: usize,
}

impl App {
    /// Up to `limit` of the caller's tasks that are older than `before`.
    pub async fn find_tasks(
        &self,
        caller: &Caller,
        filter: &TaskFilter,
        before: Option<OpenPosition>,
        limit: usize,
    ) -> PortResult<FoundTasks> {
        let query = Query { owner: caller.task_owner, filter, before, limit };
        // Every task has search text in its metadata only if the library keeps all tasks. The trash has only tasks of the library.
        let Hits { hits, next } = if *filter == TaskFilter::default() {
            list_tasks(self, query).await?
        } else if filter.is_trash || self.active_library().await?.is_some_and(|library| library.keeps) {
            search_metadata(self, query).await?
        } else {
            walk_tasks(self, query).await?
        };

        let details = hits.into_iter().map(|hit| details_of(self, caller, hit.id, hit.stored, hit.metadata));
        let mut tasks: Vec<TaskDetails> = try_join_all(details).await?.into_iter().flatten().collect();
        let listed = Vec::from_iter(tasks.iter().map(|one| (one.id, &one.task, &one.metadata)));
        let mut waiting = waiting_of(self, &listed).await?;
        for details in &mut tasks {
            details.waiting = waiting.remove(&details.id);
        }
        name_miners(self, &mut tasks).await?;
        Ok(FoundTasks { tasks, next })
    }

    /// The filter for a miner's name or SS58 address.
    pub async fn miner_filter(&self, name: &str) -> PortResult<MinerFilter> {
        let names =
            if self.policy.names_miners_to_clients() { self.miner_names().await? } else { BTreeMap::new() };
        let named = names.into_iter().find(|(_, known)| known.eq_ignore_ascii_case(name));
        let hotkey = named.map(|(hotkey, _)| hotkey).or_else(|| ss58::decode(name).ok());
        Ok(MinerFilter { name: name.to_owned(), hotkey })
    }
}

/// Lists tasks without a filter. Clients expect a full page, so tasks in the trash are replaced by older tasks.
async fn list_tasks(app: &App, query: Query<'_>) -> PortResult<Hits> {
    let mut page = walk_tasks(app, query).await?;
    for _ in 0..REFILLS_MAX {
        if page.next.is_none() || page.hits.len() >= query.limit {
            break;
        }
        let more = walk_tasks(app, Query { before: page.next, limit: REFILL_TASKS, ..query }).await?;
        page.hits.extend(more.hits);
        page.next = more.next;
    }
    if page.hits.len() > query.limit {
        page.hits.truncate(query.limit);
        page.next = page.hits.last().and_then(Hit::position);
    }
    Ok(page)
}

/// Reads one page of tasks, and returns the tasks that match the filter.
async fn walk_tasks(app: &App, query: Query<'_>) -> PortResult<Hits> {
    let page = app.ports.ledger.tasks_of(app.now(), &query.owner, query.before, query.limit).await?;
    let next = page.last().filter(|_| page.len() == query.limit).map(|(position, _)| *position);
    let has_metadata =
        |stored: &Stored| matches!(&stored.item, Item::Task(task) if may_have_metadata(task, &app.policy));
    let labelled: Vec<TaskId> =
        page.iter().filter(|(_, stored)| has_metadata(stored)).map(|(position, _)| position.task).collect();
    let mut metadata_by_task = metadata_of_tasks(app, query.owner, &labelled).await?;
    let mut hits = Vec::new();
    for (OpenPosition { task: id, .. }, stored) in page {
        let metadata = metadata_by_task.remove(&id).unwrap_or_default();
        hits.extend(if_found(app, query.filter, Hit { id, stored, metadata }));
    }
    Ok(Hits { hits, next })
}

/// Lets the store preselect the metadata records that may match, and reads only their tasks.
async fn search_metadata(app: &App, query: Query<'_>) -> PortResult<Hits> {
    let mut range = query.range();
    let mut hits = Vec::new();
    let mut tasks_read = 0;
    for examined_max in EXAMINED {
        range.examined_max = examined_max;
        let page = app.ports.ledger.page_of_records(app.now(), &range).await?;
        let mut unparsed = page.found.iter();
        loop {
            let wanted = (query.limit - hits.len()).max(TASKS_AT_ONCE);
            let candidates = take_candidates(&mut unparsed, query.filter, wanted)?;
            if candidates.is_empty() {
                break;
            }
            let load = LoadSpec::keys(candidates.keys().copied().map(Key::Task));
            let view = app.ports.ledger.read(app.now(), load).await?;
            for (id, metadata) in candidates.into_iter().rev() {
                let stored = view.get(&Key::Task(id)).cloned();
                hits.extend(
                    stored.and_then(|stored| if_found(app, query.filter, Hit { id, stored, metadata })),
                );
                tasks_read += 1;
                if hits.len() == query.limit || tasks_read == TASKS_READ_MAX {
                    return Ok(Hits { hits, next: Some(position_of(id)) });
                }
            }
        }
        let Some(resume) = page.resume else { return Ok(Hits { hits, next: None }) };
        range.after = resume;
    }
    Ok(Hits { hits, next: keys::task_of_metadata(&range.after).map(position_of) })
}

fn if_found(app: &App, filter: &TaskFilter, mut hit: Hit) -> Option<Hit> {
    let Item::Task(task) = &mut hit.stored.item else { return None };
    let current_state = task.state_at(app.now());
    let stored_state = std::mem::replace(&mut task.state, current_state);
    let is_found = filter.finds(task, &hit.metadata);
    // `details_of` explains a failure only if the ending is not stored yet.
    task.state = stored_state;
    is_found.then_some(hit)
}

impl Query<'_> {
    /// The metadata records in the filter's period, and the strings that they must contain. An unarchived task passes the
    /// status and miner conditions, because its metadata may not have those fields yet.
    fn range(&self) -> RecordRange {
        let filter = self.filter;
        let first_id_at = |time: UnixMs| TaskId(u128::from(time.0) << TIME_SHIFT);
        let upper_bounds = [self.before.map(|position| position.task), filter.before.map(first_id_at)];
        let below = upper_bounds.into_iter().flatten().min().unwrap_or(TaskId(u128::MAX));

        let words = filter.words.iter().cloned().chain(filter.tags.iter().map(|tag| fold(tag)));
        let mut containing: Vec<Vec<String>> =
            words.filter(|word| !word.is_empty()).map(|word| vec![word]).collect();
        let unfiled = as_stored(&Shelving::Unfiled);
        if let Some(progress) = &filter.progress {
            containing.push(vec![as_stored(progress), unfiled.clone()]);
        }
        match self.filter.votes {
            Some(VoteFilter::Decided) => containing.push(vec![as_stored(&"choices")]),
            Some(VoteFilter::Rejected) => containing.push(vec![as_stored(&Opinion::Neither)]),
            Some(VoteFilter::Undecided | VoteFilter::UndecidedBy(_)) | None => {}
        }
        if self.filter.is_trash {
            containing.push(vec![as_stored(&"trashed")]);
        }
        if let Some(miner) = &filter.miner {
            let mut signs = vec![as_stored(&miner.name), unfiled];
            signs.extend(miner.hotkey.as_ref().map(as_stored));
            containing.push(signs);
        }
        RecordRange {
            kind: TaskMetadata::KIND,
            after: keys::metadata(self.owner, below).id,
            last: keys::metadata(self.owner, filter.since.map_or(TaskId(0), first_id_at)).id,
            containing,
            examined_max: 1,
        }
    }
}

/// Parses metadata records until `wanted` of them may match the filter.
fn take_candidates<'a>(
    unparsed: &mut impl Iterator<Item = (&'a String, &'a String)>,
    filter: &TaskFilter,
    wanted: usize,
) -> PortResult<BTreeMap<TaskId, TaskMetadata>> {
    let mut candidates = BTreeMap::new();
    while candidates.len() < wanted
        && let Some((name, json)) = unparsed.next()
    {
        let metadata: TaskMetadata = record::parse(name, json)?;
        if let Some(id) = keys::task_of_metadata(name).filter(|_| filter.may_find(&metadata)) {
            candidates.insert(id, metadata);
        }
    }
    Ok(candidates)
}

const fn position_of(task: TaskId) -> OpenPosition {
    OpenPosition { created: UnixMs((task.0 >> TIME_SHIFT) as u64), task }
}
