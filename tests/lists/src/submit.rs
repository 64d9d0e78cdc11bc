//! Rule 5: a plan shows every change, and a submission does at most what its plan shows.

use std::collections::BTreeSet;

use crate::files::{Folder, free_name};
use crate::list::{BatchId, Field, Run, Target, Values, request, value};
use crate::patch;
use crate::plan::{Object, Plan, RowPlan, plan_rows};
use crate::state::{Allowance, Asset, AssetId, Batch, State, Task, TaskId, Team};

/// The batch was cancelled after the plan was made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cancelled;

impl Team {
    pub fn plan(&self, folder: &Folder, run: &Run) -> Plan {
        let plan = plan_rows(self, folder, run);
        let (mut team, mut folder) = (self.clone(), folder.clone());
        let assets = team.commit(&mut folder, run, &plan, &plan);
        for task in team.tasks.iter_mut().filter(|task| task.is_open()) {
            task.state = State::Done;
        }
        Plan { files: folder.save(&team, &Vec::from_iter(assets.into_iter().flatten())), ..plan }
    }

    /// Returns each row's asset, or `None` for a row that is skipped because it now needs more than was confirmed.
    pub fn submit(
        &mut self,
        folder: &mut Folder,
        run: &Run,
        confirmed: &Plan,
    ) -> Result<Vec<Option<AssetId>>, Cancelled> {
        let run = Run { target: confirmed.batch.map_or(run.target, Target::Batch), ..run.clone() };
        let plan = plan_rows(self, folder, &run);
        if plan.cancellations != confirmed.cancellations {
            return Err(Cancelled);
        }
        Ok(self.commit(folder, &run, &plan, confirmed))
    }

    fn commit(
        &mut self,
        folder: &mut Folder,
        run: &Run,
        plan: &Plan,
        confirmed: &Plan,
    ) -> Vec<Option<AssetId>> {
        let batch = plan.batch.unwrap_or(self.batches.len());
        if plan.batch.is_none() {
            self.batches.push(Batch { file: run.list.name.file.clone(), ..Batch::default() });
        }
        if self.batches[batch].is_namesake(&run.list) {
            self.batches[batch].sheets.extend(run.list.name.sheet.clone());
        }
        self.allowances.push(Allowance { batch, paid_calls: confirmed.allowance });
        let mut assets = Vec::new();
        for (position, (planned, confirmed)) in plan.rows.iter().zip(&confirmed.rows).enumerate() {
            let earlier = Vec::from_iter(planned.asset.into_iter().flat_map(|id| self.assets[id].tasks()));
            let id = is_covered(planned, confirmed).then(|| self.commit_row(batch, position, planned, run));
            if let Some(id) = id {
                let order = self.assets[id].tasks().find(|task| !earlier.contains(task));
                folder.record_row(&run.list.name, id, &planned.cells, order);
            }
            assets.push(id);
        }
        for id in plan.withdrawn.iter().filter(|id| confirmed.withdrawn.contains(id)) {
            self.assets[*id].is_removed = true;
            self.assets[*id].withdraw_wishes();
        }
        // A skipped row is still in the list.
        let listed = assets.iter().zip(&plan.rows).filter_map(|(id, row)| id.or(row.asset));
        folder.record_run(&run.list.name, batch, listed.collect());
        self.cancel_unwanted_tasks();
        assets
    }

    fn commit_row(&mut self, batch: BatchId, position: usize, row: &RowPlan, run: &Run) -> AssetId {
        let id = row.asset.unwrap_or(self.assets.len());
        if row.asset.is_none() {
            let is_addition = !self.batches[batch].is_namesake(&run.list);
            self.assets.push(Asset { batch, position, is_addition, ..Asset::default() });
        }
        let old_name = self.assets[id].name().to_owned();
        patch::apply(&mut self.assets[id], &row.changes);
        self.assets[id].is_removed = false;
        self.commit_object(id, row, &run.flags);
        if self.assets[id].name() != old_name {
            self.apply_name(id);
        }
        id
    }

    fn commit_object(&mut self, id: AssetId, row: &RowPlan, flags: &Values) {
        let task = match &row.object {
            Object::Unchanged => return,
            Object::InTrash => return self.overtake_versions(id),
            Object::Existing(task) => *task,
            Object::New(request) => self.add_task(request.clone(), Some(self.allowances.len() - 1)),
        };
        self.choose(id, task);
        if !row.ignores_flags {
            self.assets[id].flags.clone_from(flags);
        }
    }

    /// Gives the asset's new name to its file and to its usable version.
    fn apply_name(&mut self, id: AssetId) {
        let others = self.assets_of(self.assets[id].batch).filter(|other| *other != id);
        let taken = Vec::from_iter(others.map(|other| self.assets[other].file.clone()));
        let (name, usable) = (self.assets[id].name().to_owned(), self.usable_version(&self.assets[id]));
        let asset = &mut self.assets[id];
        asset.file = free_name(&name, &taken);
        if let Some(version) = asset.versions.iter_mut().find(|version| Some(version.task) == usable) {
            version.names.insert(name);
        }
    }

    fn add_task(&mut self, request: Values, allowance: Option<usize>) -> TaskId {
        let (jobs, given_up) = (Vec::new(), BTreeSet::new());
        self.tasks.push(Task {
            request,
            state: State::Waiting,
            is_trashed: false,
            jobs,
            given_up,
            allowance,
        });
        self.tasks.len() - 1
    }

    /// A rename, tag or mesh setting from the web UI or a command.
    pub fn edit(&mut self, id: AssetId, field: Field, new: &str) {
        assert!(!field.is_part_of_request(), "only a list, a redo or a selection changes the request");
        let renames = field == Field::Name && self.assets[id].name() != new;
        self.assets[id].set(field, new);
        if renames {
            self.apply_name(id);
        }
    }

    /// `assets redo`, which is always a new request. A random seed is not stored as the asset's value.
    pub fn redo(&mut self, id: AssetId, content: Option<&str>) -> TaskId {
        // The last version may be another batch's task, which has asked for more than this asset.
        let repeated =
            self.assets[id].tasks().next().map(|task| self.tasks[task].request.clone()).unwrap_or_default();
        // People request several variations at once, so only a correction replaces the other versions.
        if let Some(content) = content.filter(|new| *new != value(&self.assets[id].values, Field::Content)) {
            self.assets[id].set(Field::Content, content);
            self.overtake_versions(id);
        }
        let asset = &mut self.assets[id];
        asset.is_removed = false;
        let asked = request(&asset.values, &repeated);
        let task = self.add_task(asked, None);
        self.add_wish(id, task);
        self.cancel_unwanted_tasks();
        task
    }

    /// `assets use`. The asset's values follow the version, so that an unchanged list does not undo the selection.
    pub fn select(&mut self, id: AssetId, task: TaskId) {
        for (field, asked) in request(&self.assets[id].values, &Values::new()) {
            let used = self.tasks[task].request.get(&field).cloned().unwrap_or_default();
            if !self.tasks[task].fulfils(&[(field, asked)].into()) {
                self.assets[id].set(field, &used);
            }
        }
        self.choose(id, task);
        self.cancel_unwanted_tasks();
    }

    /// Accepts a rejected result for the whole team, which withdraws a queued retry.
    pub fn accept(&mut self, id: AssetId, task: TaskId) {
        if self.tasks[task].state == State::Rejected {
            self.tasks[task].state = State::Done;
            self.select(id, task);
        }
    }
}

/// Tasks end and colleagues submit while a user reads the plan, so a row may need less or more than was shown.
fn is_covered(row: &RowPlan, confirmed: &RowPlan) -> bool {
    let has_only_shown_edits =
        row.changes.iter().all(|change| change.is_conflict || confirmed.changes.contains(change));
    let has_shown_object = match row.object {
        Object::Unchanged | Object::InTrash => true,
        Object::Existing(_) => matches!(confirmed.object, Object::Existing(_) | Object::New(_)),
        Object::New(_) => row.object == confirmed.object,
    };
    has_only_shown_edits && has_shown_object && (confirmed.returns || !row.returns)
}
