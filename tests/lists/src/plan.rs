//! Rule 3: which object each row gets.

use crate::files::{FileChange, Folder};
use crate::list::{BatchId, Field, Row, Run, Target, Values, fulfils, request, title};
use crate::matching;
use crate::patch::{self, Change};
use crate::state::{Asset, AssetId, State, TaskId, Team};

/// Everything that a run changes, if no other request comes first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// `None` starts a batch.
    pub batch: Option<BatchId>,
    pub(crate) cancellations: u32,
    pub rows: Vec<RowPlan>,
    /// The unnamed rows that the list has dropped, and whose tasks are no longer wanted. Correcting such a row drops it.
    pub withdrawn: Vec<AssetId>,
    /// What happens to the folder's files if every task succeeds. The client computes this part.
    pub files: Vec<FileChange>,
    /// The first attempt of each new task, and the allowance for retries.
    pub paid_calls_max: u32,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RowPlan {
    /// `None` adds an asset.
    pub asset: Option<AssetId>,
    pub changes: Vec<Change>,
    /// The asset was removed from its batch, and returns.
    pub returns: bool,
    pub object: Object,
    /// The row keeps an object that the flags do not ask for.
    pub ignores_flags: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Object {
    /// The row asks for nothing new.
    Unchanged,
    /// The row's task is in the trash. Restoring it is free, so the row is not bought again.
    InTrash,
    Existing(TaskId),
    New(Values),
}

/// The plan without its files.
pub(crate) fn plan_rows(team: &Team, folder: &Folder, run: &Run) -> Plan {
    let batch = matching::continued_batch(team, folder, run);
    let paired = match batch {
        Some(batch) => matching::pair(team, folder, &run.list, batch),
        None => vec![None; run.list.rows.len()],
    };
    let planner = Planner { team, folder, run, batch };
    let mut rows = Vec::from_iter(run.list.rows.iter().zip(paired).map(|(row, id)| planner.row(row, id)));
    planner.reuse_tasks(&mut rows);
    let new_tasks: u32 = rows.iter().map(|row| u32::from(matches!(row.object, Object::New(_)))).sum();
    Plan {
        batch,
        cancellations: batch.map_or(0, |batch| team.batches[batch].cancellations),
        withdrawn: planner.dropped_rows(&rows),
        rows,
        files: Vec::new(),
        paid_calls_max: if new_tasks == 0 { 0 } else { new_tasks + run.allowance },
    }
}

struct Planner<'a> {
    team: &'a Team,
    folder: &'a Folder,
    run: &'a Run,
    batch: Option<BatchId>,
}

impl Planner<'_> {
    /// Considers only the asset's own versions.
    fn row(&self, row: &Row, id: Option<AssetId>) -> RowPlan {
        let mut asset = id.map_or_else(Asset::default, |id| self.team.assets[id].clone());
        let last_row = id.and_then(|id| self.folder.last_row(&self.run.list.name, id));
        let changes = patch::changes(&asset, row, last_row, self.run.overrides_conflicts);
        patch::apply(&mut asset, &changes);
        let flagged = request(&asset.values, &self.run.flags);
        let object = self.object(&asset, id.and_then(|id| self.team.current(id)), &changes, &flagged);
        let kept = match object {
            Object::Unchanged => self.usable_version(&asset),
            Object::Existing(task) => Some(task),
            Object::InTrash | Object::New(_) => None,
        };
        let ignores_flags = kept.is_some_and(|task| !self.is_usable(task, &flagged));
        RowPlan { asset: id, changes, returns: asset.is_removed, object, ignores_flags }
    }

    fn object(&self, asset: &Asset, current: Option<TaskId>, changes: &[Change], flagged: &Values) -> Object {
        match changes.iter().find(|change| change.field.is_part_of_request()) {
            Some(change) if change.is_conflict => return Object::Unchanged,
            Some(_) => return self.own_or_new(asset, flagged),
            None => {}
        }
        let Some(id) = self.usable_version(asset) else { return self.own_or_new(asset, flagged) };
        let task = &self.team.tasks[id];
        // A script that always passes the same flags must not replace a colleague's queued correction.
        let is_own = self.folder.has_ordered(&self.run.list.name, id);
        if task.state == State::Waiting && is_own && task.request != *flagged {
            self.own_or_new(asset, flagged)
        } else if task.is_open() && asset.wish() != Some(id) {
            // The task has outlived a cancellation, and is wanted again.
            Object::Existing(id)
        } else if task.has_object() && current != Some(id) {
            Object::Existing(id)
        } else {
            Object::Unchanged
        }
    }

    fn usable_version(&self, asset: &Asset) -> Option<TaskId> {
        let asked = request(&asset.values, &Values::new());
        asset.tasks().find(|task| self.is_usable(*task, &asked))
    }

    /// An open task must match exactly, because a user may have cleared a generator that does not respond.
    fn own_or_new(&self, asset: &Asset, asked: &Values) -> Object {
        let tasks = &self.team.tasks;
        let mut fitting = asset.tasks().filter(|task| fulfils(&tasks[*task].request, asked));
        let exact =
            fitting.clone().find(|task| tasks[*task].is_promising() && tasks[*task].request == *asked);
        if let Some(task) = exact.or_else(|| fitting.clone().find(|task| tasks[*task].has_object())) {
            Object::Existing(task)
        } else if fitting.any(|task| tasks[task].is_trashed && tasks[task].state == State::Done) {
            Object::InTrash
        } else {
            Object::New(asked.clone())
        }
    }

    /// Replaces new tasks with the tasks of other assets. Identical rows count separately, so no two rows get one task.
    fn reuse_tasks(&self, rows: &mut [RowPlan]) {
        let assets = &self.team.assets;
        let given_up = self.given_up_tasks(rows);
        let own_assets = assets.iter().filter(|asset| Some(asset.batch) == self.batch);
        let mut taken = Vec::from_iter(own_assets.flat_map(Asset::tasks));
        taken.retain(|task| given_up.iter().all(|(_, given)| given != task));
        for (plan, row) in rows.iter_mut().zip(&self.run.list.rows) {
            let Object::New(asked) = &plan.object else { continue };
            let swapped =
                given_up.iter().filter(|(giver, _)| Some(*giver) != plan.asset).map(|(_, task)| *task);
            let namesakes = assets.iter().filter(|other| self.lends_by_name(other, title(row)));
            let mut tasks = swapped.chain(namesakes.flat_map(Asset::tasks));
            if let Some(task) = tasks.find(|task| self.is_usable(*task, asked) && !taken.contains(task)) {
                plan.object = Object::Existing(task);
                taken.push(task);
            }
        }
    }

    /// Rows that swap or renumber their names take each other's objects.
    fn given_up_tasks(&self, rows: &[RowPlan]) -> Vec<(AssetId, TaskId)> {
        let assets = self.batch.into_iter().flat_map(|batch| self.team.assets_of(batch));
        let givers = assets.filter(|id| self.gives_up(*id, rows));
        givers.filter_map(|id| Some((id, self.usable_version(&self.team.assets[id])?))).collect()
    }

    fn gives_up(&self, id: AssetId, rows: &[RowPlan]) -> bool {
        let Some(row) = rows.iter().find(|row| row.asset == Some(id)) else {
            return matching::was_listed(self.team, self.folder, &self.run.list, id);
        };
        row.object != Object::InTrash
            && row.changes.iter().any(|it| it.field == Field::Content && !it.is_conflict)
    }

    fn lends_by_name(&self, other: &Asset, name: &str) -> bool {
        Some(other.batch) != self.batch && (other.name() == name || other.had(Field::Name, name))
    }

    fn dropped_rows(&self, rows: &[RowPlan]) -> Vec<AssetId> {
        // A text list whose every line was corrected shares no row with its batch.
        let is_rewritten = self.batch.is_none() && self.run.target == Target::Find;
        let last = self
            .folder
            .last_run(&self.run.list.name)
            .filter(|last| is_rewritten || Some(last.batch) == self.batch);
        let mut dropped = last.map(|last| last.assets.clone()).unwrap_or_default();
        dropped.retain(|id| rows.iter().all(|row| row.asset != Some(*id)));
        dropped.retain(|id| !self.team.assets[*id].values.contains_key(&Field::Name));
        dropped.retain(|id| self.team.awaited(*id).is_some());
        dropped
    }

    fn is_usable(&self, task: TaskId, asked: &Values) -> bool {
        self.team.tasks[task].is_promising() && fulfils(&self.team.tasks[task].request, asked)
    }
}
