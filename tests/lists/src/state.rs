//! What the network stores. Ids are positions in the team's vectors.

use std::collections::{BTreeMap, BTreeSet};

use crate::list::{BatchId, Field, ListName, Values, title, value};

pub type AssetId = usize;
pub type TaskId = usize;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Team {
    pub batches: Vec<Batch>,
    pub assets: Vec<Asset>,
    pub tasks: Vec<Task>,
    pub(crate) allowances: Vec<Allowance>,
}

/// The retries that are left of one confirmed plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Allowance {
    pub(crate) batch: BatchId,
    pub(crate) paid_calls: u32,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Batch {
    pub name: ListName,
    /// Counts the cancellations, which invalidate earlier plans.
    pub(crate) cancellations: u32,
    /// The assets in the latest submission of each list, from any client.
    pub(crate) listed: BTreeMap<ListName, Vec<AssetId>>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Asset {
    pub batch: BatchId,
    /// The file name without an extension, unique within the batch.
    pub file: String,
    pub values: Values,
    /// The flags with which a list last ordered the asset. A redo inherits them.
    pub flags: Values,
    /// Every value that the asset has had before its current value.
    pub(crate) replaced: BTreeSet<(Field, String)>,
    /// Ordered by when each version was last chosen.
    pub versions: Vec<Version>,
    /// Whether the asset still wants the task of its last version. It never wants another task.
    pub(crate) has_wish: bool,
    pub is_removed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Version {
    pub task: TaskId,
    /// Another version was chosen before this version finished. It replaces no object, unless somebody chooses it again.
    pub is_overtaken: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Task {
    /// The fields that were asked for. No value is empty.
    pub request: Values,
    pub state: State,
    pub is_trashed: bool,
    pub paid_calls: u32,
    /// The allowance that pays for the task's retries.
    pub(crate) allowance: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    Waiting,
    /// A job is paid for, and has not ended.
    Running,
    Done,
    /// The task has only results that the scorer rejected.
    Rejected,
    Failed,
    Cancelled,
}

impl Task {
    pub const fn is_open(&self) -> bool {
        matches!(self.state, State::Waiting | State::Running)
    }

    pub const fn has_object(&self) -> bool {
        matches!(self.state, State::Done) && !self.is_trashed
    }

    /// Whether the task has an object, or may still get an object.
    pub const fn is_promising(&self) -> bool {
        self.has_object() || (self.is_open() && !self.is_trashed)
    }
}

impl Asset {
    pub fn name(&self) -> &str {
        title(&self.values)
    }

    pub(crate) fn set(&mut self, field: Field, new: &str) {
        let old = self.values.insert(field, new.to_owned()).unwrap_or_default();
        // A new asset has had no values, not empty values.
        if old != new && !self.versions.is_empty() {
            self.replaced.insert((field, old));
        }
    }

    pub(crate) fn had(&self, field: Field, old: &str) -> bool {
        self.replaced.contains(&(field, old.to_owned()))
    }

    /// The last chosen task first.
    pub(crate) fn tasks(&self) -> impl Iterator<Item = TaskId> + Clone {
        self.versions.iter().rev().map(|version| version.task)
    }

    pub(crate) fn wish(&self) -> Option<TaskId> {
        self.tasks().next().filter(|_| self.has_wish)
    }
}

impl Team {
    /// The last chosen version that has an object. A failed correction therefore hides nothing.
    pub fn current(&self, asset: AssetId) -> Option<TaskId> {
        let versions =
            self.assets[asset].versions.iter().filter(|version| self.tasks[version.task].has_object());
        versions.max_by_key(|version| !version.is_overtaken).map(|version| version.task)
    }

    /// Replaces the asset's wish.
    pub(crate) fn choose(&mut self, id: AssetId, task: TaskId) {
        let asset = &mut self.assets[id];
        asset.versions.retain(|version| version.task != task);
        for version in &mut asset.versions {
            version.is_overtaken |= self.tasks[version.task].is_open();
        }
        asset.versions.push(Version { task, is_overtaken: false });
        asset.has_wish = true;
    }

    pub fn assets_of(&self, batch: BatchId) -> impl Iterator<Item = AssetId> {
        (0..self.assets.len()).filter(move |asset| self.assets[*asset].batch == batch)
    }

    /// The paid calls so far.
    pub fn bill(&self) -> u32 {
        self.tasks.iter().map(|task| task.paid_calls).sum()
    }

    pub(crate) fn has_content(&self, asset: AssetId, content: &str) -> bool {
        self.assets[asset].tasks().any(|task| value(&self.tasks[task].request, Field::Content) == content)
    }
}
