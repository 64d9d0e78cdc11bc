//! Rule 5: a plan shows every change, and a submission does at most what its plan shows.

use crate::files::{Folder, free_name};
use crate::list::{BatchId, Field, Run, Target, Values, request};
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
            self.batches.push(Batch { name: run.list.name.clone(), ..Batch::default() });
        }
        self.allowances.push(Allowance { batch, paid_calls: run.allowance });
        let (first_task, mut assets) = (self.tasks.len(), Vec::new());
        for (row, confirmed) in plan.rows.iter().zip(&confirmed.rows) {
            assets.push(is_covered(row, confirmed).then(|| self.commit_row(batch, row, &run.flags)));
        }
        for id in plan.withdrawn.iter().filter(|id| confirmed.withdrawn.contains(id)) {
            self.assets[*id].has_wish = false;
        }
        self.batches[batch].listed.insert(run.list.name.clone(), assets.iter().flatten().copied().collect());
        folder.record(batch, run, &assets);
        folder.record_orders(&run.list.name, first_task..self.tasks.len());
        self.cancel_unwanted_tasks();
        assets
    }

    fn commit_row(&mut self, batch: BatchId, row: &RowPlan, flags: &Values) -> AssetId {
        let id = row.asset.unwrap_or(self.assets.len());
        if row.asset.is_none() {
            self.assets.push(Asset { batch, ..Asset::default() });
        }
        let old_name = self.assets[id].name().to_owned();
        patch::apply(&mut self.assets[id], &row.changes);
        self.assets[id].is_removed = false;
        if self.assets[id].name() != old_name {
            self.name_file(id);
        }
        let task = match &row.object {
            Object::Unchanged => return id,
            Object::InTrash => {
                self.assets[id].has_wish = false;
                return id;
            }
            Object::Existing(task) => *task,
            Object::New(request) => self.add_task(request.clone()),
        };
        self.choose(id, task);
        if !row.ignores_flags {
            self.assets[id].flags.clone_from(flags);
        }
        id
    }

    fn name_file(&mut self, id: AssetId) {
        let others = self.assets_of(self.assets[id].batch).filter(|other| *other != id);
        let taken = Vec::from_iter(others.map(|other| self.assets[other].file.clone()));
        self.assets[id].file = free_name(self.assets[id].name(), &taken);
    }

    fn add_task(&mut self, request: Values) -> TaskId {
        let allowance = self.allowances.len() - 1;
        self.tasks.push(Task { request, state: State::Waiting, is_trashed: false, paid_calls: 0, allowance });
        self.tasks.len() - 1
    }

    /// A rename, tag or mesh setting from the web UI or a command.
    pub fn edit(&mut self, id: AssetId, field: Field, new: &str) {
        assert!(!field.is_part_of_request(), "only a list, a redo or a selection changes the request");
        let renames = field == Field::Name && self.assets[id].name() != new;
        self.assets[id].set(field, new);
        if renames {
            self.name_file(id);
        }
    }

    /// `assets redo`, which is always a new request. A random seed is not stored as the asset's value.
    pub fn redo(&mut self, id: AssetId, content: Option<&str>) -> TaskId {
        let asset = &mut self.assets[id];
        if let Some(content) = content {
            asset.set(Field::Content, content);
        }
        asset.is_removed = false;
        let asked = request(&asset.values, &asset.flags);
        self.allowances.push(Allowance { batch: asset.batch, paid_calls: 0 });
        let task = self.add_task(asked);
        self.choose(id, task);
        self.cancel_unwanted_tasks();
        task
    }

    /// `assets use`. The asset's values follow the version, so that an unchanged list does not undo the selection.
    pub fn select(&mut self, id: AssetId, task: TaskId) {
        for (field, asked) in request(&self.assets[id].values, &Values::new()) {
            let used = self.tasks[task].request.get(&field).cloned().unwrap_or_default();
            if used != asked {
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
