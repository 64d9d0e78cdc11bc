//! An output folder: its files, and the journal that rules 1 and 2 read.

use std::collections::BTreeMap;

use crate::list::{BatchId, Field, ListName, Row, value};
use crate::state::{AssetId, TaskId, Team};

/// A copy of a folder is a folder of its own, because the journal is inside. A browser and an MCP client are
/// folders without files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Folder {
    /// Assets of different batches share a file while they have the same file name, object and size.
    pub files: BTreeMap<AssetId, File>,
    /// The files that were replaced.
    pub previous: Vec<File>,
    last_runs: BTreeMap<ListName, LastRun>,
    /// By list, so that a list of corrections does not make the main list's unchanged row a revert.
    last_rows: BTreeMap<(ListName, AssetId), LastRow>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct LastRow {
    cells: Row,
    /// The last task that the list has created for the row.
    order: Option<TaskId>,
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
    /// Saves each asset's current object. An asset without an object keeps its file, under the asset's name.
    pub fn save(&mut self, team: &Team, assets: &[AssetId]) -> Vec<FileChange> {
        let names = self.names(team, assets);
        let taken = Vec::from_iter(names.values().cloned());
        let mut changes = Vec::new();
        for (id, name) in names {
            let name = self.share_or_leave(team, id, name, &taken);
            changes.extend(name.and_then(|name| self.write(team, id, name)));
        }
        changes
    }

    /// The part of [`Self::save`] that needs no download. A killed run may have done this part.
    pub fn rename(&mut self, team: &Team, assets: &[AssetId]) {
        for (id, name) in self.names(team, assets) {
            let is_shared = self.is_shared(id);
            if let Some(file) = self.files.get_mut(&id).filter(|_| !is_shared) {
                (file.name, file.stem) = (name, team.assets[id].file.clone());
            }
        }
    }

    fn names(&self, team: &Team, assets: &[AssetId]) -> BTreeMap<AssetId, String> {
        // Renamed files give up their names, so that other files can take those names.
        let kept = self
            .files
            .iter()
            .filter(|(id, file)| !assets.contains(id) || file.stem == team.assets[**id].file);
        let mut names = BTreeMap::from_iter(kept.map(|(id, file)| (*id, file.name.clone())));
        for id in assets {
            if let Some(file) = self.equal_file(team, *id) {
                names.entry(*id).or_insert_with(|| file.name.clone());
            }
        }
        // Numbers come last, so that a second `rock` does not take the name of a later `rock-2`.
        for may_number in [false, true] {
            for id in assets {
                let (stem, taken) = (&team.assets[*id].file, Vec::from_iter(names.values().cloned()));
                if may_number || !taken.contains(stem) {
                    names.entry(*id).or_insert_with(|| free_name(stem, &taken));
                }
            }
        }
        names.retain(|id, _| assets.contains(id));
        names
    }

    fn other_files(&self, id: AssetId) -> impl Iterator<Item = &File> {
        self.files.iter().filter(move |(other, _)| **other != id).map(|(_, file)| file)
    }

    fn is_shared(&self, id: AssetId) -> bool {
        self.files.get(&id).is_some_and(|own| self.other_files(id).any(|other| other == own))
    }

    /// The other asset's file that an asset without a file of its own can use.
    fn equal_file(&self, team: &Team, id: AssetId) -> Option<&File> {
        let asset = &team.assets[id];
        let task = team.current(id).filter(|_| !self.files.contains_key(&id) || self.is_shared(id))?;
        let size = value(&asset.values, Field::Size);
        self.other_files(id).find(|file| file.task == task && file.size == size && file.stem == asset.file)
    }

    /// The name under which the asset writes a file, or `None` if the asset uses a shared file.
    fn share_or_leave(&mut self, team: &Team, id: AssetId, name: String, taken: &[String]) -> Option<String> {
        if let Some(file) = self.equal_file(team, id).cloned() {
            self.files.insert(id, file);
            return None;
        }
        if !self.is_shared(id) {
            return Some(name);
        }
        team.current(id)?;
        let shared = self.files.remove(&id)?;
        let taken = Vec::from_iter(self.files.values().map(|file| &file.name).chain(taken).cloned());
        Some(if name == shared.name { free_name(&team.assets[id].file, &taken) } else { name })
    }

    fn write(&mut self, team: &Team, id: AssetId, name: String) -> Option<FileChange> {
        let (asset, old) = (&team.assets[id], self.files.remove(&id));
        let current = team.current(id).map(|task| (task, value(&asset.values, Field::Size).to_owned()));
        let (task, size) = current.or_else(|| old.as_ref().map(|old| (old.task, old.size.clone())))?;
        let new = File { name, task, size, stem: asset.file.clone() };
        let is_replaced = old.as_ref().is_some_and(|old| (old.task, &old.size) != (new.task, &new.size));
        let old_name = old.as_ref().map(|old| old.name.clone());
        let change = FileChange { old_name, new_name: new.name.clone(), is_replaced };
        // A file is renamed before it is replaced.
        self.previous.extend(old.filter(|_| is_replaced).map(|old| File { name: new.name.clone(), ..old }));
        self.files.insert(id, new);
        (is_replaced || change.old_name.as_ref() != Some(&change.new_name)).then_some(change)
    }

    /// Records a row that took effect, and the task that the row has created.
    pub(crate) fn record_row(&mut self, list: &ListName, id: AssetId, row: &Row, order: Option<TaskId>) {
        let last = self.last_rows.entry((list.clone(), id)).or_default();
        // The name identifies the row, so an unnamed row must not keep an earlier name.
        last.cells.remove(&Field::Name);
        last.cells.extend(row.clone());
        last.order = order.or(last.order);
    }

    /// Forgets the rows that the list has dropped.
    pub(crate) fn record_run(&mut self, list: &ListName, batch: BatchId, assets: Vec<AssetId>) {
        self.last_rows.retain(|(name, id), _| name != list || assets.contains(id));
        self.last_runs.insert(list.clone(), LastRun { batch, assets });
    }

    pub(crate) fn last_order(&self, list: &ListName, id: AssetId) -> Option<TaskId> {
        self.last_rows.get(&(list.clone(), id))?.order
    }

    pub fn has_run(&self, list: &ListName) -> bool {
        self.last_runs.contains_key(list)
    }

    pub(crate) fn has_last_run_of(&self, batch: BatchId) -> bool {
        self.last_runs.values().any(|last| last.batch == batch)
    }

    /// Each file once, even if several assets share it.
    pub fn distinct_files(&self) -> impl Iterator<Item = &File> {
        BTreeMap::from_iter(self.files.values().map(|file| (&file.name, file))).into_values()
    }

    pub(crate) fn last_run(&self, list: &ListName) -> Option<&LastRun> {
        self.last_runs.get(list)
    }

    pub(crate) fn last_row(&self, list: &ListName, id: AssetId) -> Option<&Row> {
        self.last_rows.get(&(list.clone(), id)).map(|last| &last.cells)
    }
}

/// `name`, or else `name-2`, `name-3` and so on.
pub(crate) fn free_name(name: &str, taken: &[String]) -> String {
    let numbered = (2..).map(|number| format!("{name}-{number}"));
    let mut names = [name.to_owned()].into_iter().chain(numbered);
    names.find(|name| !taken.contains(name)).expect("the numbers never end")
}
