//! Rule 3: which object each row gets.

use crate::files::{FileChange, Folder};
use crate::list::{BatchId, Field, Row, Run, Target, Values, request, title};
use crate::matching;
use crate::patch::{self, Change};
use crate::state::{Asset, AssetId, State, TaskId, Team};

/// A plan allows one retry for this many first attempts, rounded up.
const FIRST_ATTEMPTS_PER_RETRY: usize = 10;

/// Everything that a run changes, if no other request comes first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// `None` starts a batch.
    pub batch: Option<BatchId>,
    /// The batch that the list may be meant to correct, although the list starts a batch. `make` asks the user, if it can.
    pub may_correct: Option<BatchId>,
    pub(crate) cancellations: u32,
    pub rows: Vec<RowPlan>,
    /// The unfinished unnamed rows that the list has dropped, whose assets are removed. Correcting such a row drops it.
    pub withdrawn: Vec<AssetId>,
    /// What happens to the folder's files if every task succeeds. The client computes this part.
    pub files: Vec<FileChange>,
    /// For each new task, the first attempt of every generator that may take it. Also includes `allowance`.
    pub paid_calls_max: usize,
    /// The paid calls that the new tasks share for retries.
    pub allowance: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RowPlan {
    /// `None` adds an asset.
    pub asset: Option<AssetId>,
    pub(crate) cells: Row,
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
    let (batch, may_correct) = matching::find_batch(team, folder, run);
    let paired = match batch {
        Some(batch) => matching::pair(team, folder, &run.list, batch),
        None => vec![None; run.list.rows.len()],
    };
    let planner = Planner { team, folder, run, batch };
    let mut rows = Vec::from_iter(run.list.rows.iter().zip(paired).map(|(row, id)| planner.row(row, id)));
    planner.reuse_tasks(&mut rows);
    let first_attempts: usize = rows.iter().map(|row| planner.first_attempts(row)).sum();
    let allowance = first_attempts.div_ceil(FIRST_ATTEMPTS_PER_RETRY);
    Plan {
        batch,
        may_correct,
        cancellations: batch.map_or(0, |batch| team.batches[batch].cancellations),
        withdrawn: planner.dropped_rows(&rows),
        rows,
        files: Vec::new(),
        paid_calls_max: first_attempts + allowance,
        allowance,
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
        let cells = patch::cells(&self.run.list, row, Some(&asset));
        let changes = patch::changes(&asset, &cells, last_row, self.run.overrides_conflicts);
        patch::apply(&mut asset, &changes);
        let flagged = request(&asset.values, &self.run.flags);
        let object = self.object(&asset, id, &changes, &flagged);
        let kept = match object {
            Object::Unchanged => self.team.usable_version(&asset),
            Object::Existing(task) => Some(task),
            Object::InTrash | Object::New(_) => None,
        };
        let ignores_flags = kept.is_some_and(|task| !self.team.is_usable(task, &flagged));
        RowPlan { asset: id, cells, changes, returns: asset.is_removed, object, ignores_flags }
    }

    fn object(
        &self,
        asset: &Asset,
        asset_id: Option<AssetId>,
        changes: &[Change],
        flagged: &Values,
    ) -> Object {
        match changes.iter().find(|change| change.field.is_part_of_request()) {
            Some(change) if change.is_conflict => return Object::Unchanged,
            Some(_) => return self.own_or_new(asset, flagged, flagged),
            None => {}
        }
        let Some((asset_id, id)) = asset_id.zip(self.team.usable_version(asset)) else {
            // Flags alone generate nothing again, not even an object that is in the trash.
            return self.own_or_new(asset, flagged, &request(&asset.values, &Values::new()));
        };
        let task = &self.team.tasks[id];
        // A script that always passes the same flags must not replace a colleague's queued correction.
        let is_own = self.folder.last_order(&self.run.list.name, asset_id) == Some(id);
        if task.state == State::Waiting && is_own && !task.fulfils(flagged) {
            self.own_or_new(asset, flagged, flagged)
        } else if task.is_open() && !asset.wishes(id) {
            // The task has outlived a cancellation, and is wanted again.
            Object::Existing(id)
        } else if task.has_object() && self.team.current(asset_id) != Some(id) {
            Object::Existing(id)
        } else {
            Object::Unchanged
        }
    }

    /// An open task must match exactly, because a user may have cleared a generator that does not respond. A task in the
    /// trash blocks a new task if it fulfils `blocking`.
    fn own_or_new(&self, asset: &Asset, asked: &Values, blocking: &Values) -> Object {
        let tasks = &self.team.tasks;
        let fitting = asset.tasks().filter(|task| tasks[*task].fulfils(asked));
        let mut earlier = asset.tasks().filter(|task| tasks[*task].fulfils(blocking));
        let exact =
            fitting.clone().find(|task| tasks[*task].is_promising() && tasks[*task].request == *asked);
        if let Some(task) = exact.or_else(|| fitting.clone().find(|task| tasks[*task].has_object())) {
            Object::Existing(task)
        } else if earlier.clone().next().is_some_and(|last| tasks[last].is_trashed)
            || earlier.any(|task| tasks[task].is_trashed && tasks[task].state == State::Done)
        {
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
            // A redo has a random seed, and stands for the asked seed only within its batch.
            let has_seed =
                |task: &TaskId| !(self.team.tasks[*task].is_redo() && asked.contains_key(&Field::Seed));
            let mut tasks = swapped.chain(self.lent_tasks(title(row)).filter(has_seed));
            if let Some(task) = tasks.find(|task| self.team.is_usable(*task, asked) && !taken.contains(task))
            {
                plan.object = Object::Existing(task);
                taken.push(task);
            }
        }
    }

    /// Rows that swap or renumber their names take each other's objects.
    fn given_up_tasks(&self, rows: &[RowPlan]) -> Vec<(AssetId, TaskId)> {
        let assets = self.batch.into_iter().flat_map(|batch| self.team.assets_of(batch));
        let givers = assets.filter(|id| self.gives_up(*id, rows));
        givers.filter_map(|id| Some((id, self.given_up_task(id)?))).collect()
    }

    /// An object comes before an open variation, which an edit cancels.
    fn given_up_task(&self, id: AssetId) -> Option<TaskId> {
        let asset = &self.team.assets[id];
        let asked = request(&asset.values, &Values::new());
        let current = self.team.current(id).filter(|task| self.team.is_usable(*task, &asked));
        current.or_else(|| self.team.usable_version(asset))
    }

    fn gives_up(&self, id: AssetId, rows: &[RowPlan]) -> bool {
        let Some(row) = rows.iter().find(|row| row.asset == Some(id)) else {
            return matching::was_listed(self.team, self.folder, &self.run.list, id);
        };
        row.object != Object::InTrash
            && row.changes.iter().any(|it| it.field == Field::Content && !it.is_conflict)
    }

    /// The tasks that other batches have had under this name.
    fn lent_tasks(&self, name: &str) -> impl Iterator<Item = TaskId> {
        let lenders = self.team.assets.iter().filter(|asset| Some(asset.batch) != self.batch);
        let versions = lenders.flat_map(|asset| asset.versions.iter().rev());
        versions.filter(move |version| version.names.contains(name)).map(|version| version.task)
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
        dropped.retain(|id| !self.team.assets[*id].is_removed);
        dropped.retain(|id| self.team.awaited(*id).is_some() || self.team.current(*id).is_none());
        dropped
    }

    fn first_attempts(&self, row: &RowPlan) -> usize {
        let Object::New(request) = &row.object else { return 0 };
        self.team.takers(request).len()
    }
}
