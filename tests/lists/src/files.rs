//! An output folder: its files, and the journal that rules 1 and 2 read.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use crate::list::{BatchId, Field, ListName, Row, Run, value};
use crate::state::{AssetId, TaskId, Team};

/// A copy of a folder is a folder of its own, because the journal is inside. A browser and an MCP client are
/// folders without files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Folder {
    pub files: BTreeMap<AssetId, File>,
    /// The files that were replaced.
    pub previous: Vec<File>,
    last_runs: BTreeMap<ListName, LastRun>,
    /// By list, so that a list of corrections does not make the main list's unchanged row a revert.
    last_rows: BTreeMap<(ListName, AssetId), Row>,
    /// The tasks that each list has created.
    ordered: BTreeSet<(ListName, TaskId)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LastRun {
    pub(crate) batch: BatchId,
    /// In the order of the rows.
    pub(crate) assets: Vec<AssetId>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct File {
    pub name: String,
    pub task: TaskId,
    pub size: String,
    /// The asset's file name in its batch. `name` differs if another batch has taken that name in this folder.
    stem: String,
}

/// A file is added, renamed or replaced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileChange {
    pub old_name: Option<String>,
    pub new_name: String,
    pub is_replaced: bool,
}

impl Folder {
    /// Saves each asset's current object. An asset without an object keeps its file.
    pub fn save(&mut self, team: &Team, assets: &[AssetId]) -> Vec<FileChange> {
        let current = Vec::from_iter(assets.iter().filter_map(|id| Some((*id, team.current(*id)?))));
        // Renamed files give up their names first, so that other files can take those names.
        let mut renamed = BTreeMap::new();
        for (id, _) in &current {
            if self.files.get(id).is_some_and(|file| file.stem != team.assets[*id].file) {
                renamed.extend(self.files.remove_entry(id));
            }
        }
        current.into_iter().filter_map(|(id, task)| self.write(team, id, task, renamed.remove(&id))).collect()
    }

    fn write(&mut self, team: &Team, id: AssetId, task: TaskId, renamed: Option<File>) -> Option<FileChange> {
        let (asset, kept) = (&team.assets[id], self.files.remove(&id));
        let taken = Vec::from_iter(self.files.values().map(|file| file.name.clone()));
        let name = kept.as_ref().map_or_else(|| free_name(&asset.file, &taken), |kept| kept.name.clone());
        let new =
            File { name, task, size: value(&asset.values, Field::Size).to_owned(), stem: asset.file.clone() };
        let old = kept.or(renamed);
        let is_replaced = old.as_ref().is_some_and(|old| (old.task, &old.size) != (new.task, &new.size));
        let old_name = old.as_ref().map(|old| old.name.clone());
        let change = FileChange { old_name, new_name: new.name.clone(), is_replaced };
        self.previous.extend(old.filter(|_| is_replaced));
        self.files.insert(id, new);
        (is_replaced || change.old_name.as_ref() != Some(&change.new_name)).then_some(change)
    }

    /// Records only the rows that took effect.
    pub(crate) fn record(&mut self, batch: BatchId, run: &Run, assets: &[Option<AssetId>]) {
        for (row, asset) in run.list.rows.iter().zip(assets) {
            let Some(asset) = asset else { continue };
            let last_row = self.last_rows.entry((run.list.name.clone(), *asset)).or_default();
            // The name identifies the row, so an unnamed row must not keep an earlier name.
            last_row.remove(&Field::Name);
            last_row.extend(row.clone());
        }
        let assets = assets.iter().flatten().copied().collect();
        self.last_runs.insert(run.list.name.clone(), LastRun { batch, assets });
    }

    pub(crate) fn record_orders(&mut self, list: &ListName, tasks: Range<TaskId>) {
        self.ordered.extend(tasks.map(|task| (list.clone(), task)));
    }

    pub(crate) fn has_ordered(&self, list: &ListName, task: TaskId) -> bool {
        self.ordered.contains(&(list.clone(), task))
    }

    pub(crate) fn last_run(&self, list: &ListName) -> Option<&LastRun> {
        self.last_runs.get(list)
    }

    pub(crate) fn last_row(&self, list: &ListName, id: AssetId) -> Option<&Row> {
        self.last_rows.get(&(list.clone(), id))
    }
}

/// `name`, or else `name-2`, `name-3` and so on.
pub(crate) fn free_name(name: &str, taken: &[String]) -> String {
    let numbered = (2..).map(|number| format!("{name}-{number}"));
    let mut names = [name.to_owned()].into_iter().chain(numbered);
    names.find(|name| !taken.contains(name)).expect("the numbers never end")
}
