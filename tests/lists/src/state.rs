//! What the network stores. Ids are positions in the team's vectors.

use std::collections::BTreeSet;

use crate::list::{BatchId, Field, List, Values, fulfils, request, title, value};

pub type AssetId = usize;
pub type TaskId = usize;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Team {
    /// The network's paid generators. Each job is one paid call.
    pub generators: Vec<String>,
    pub batches: Vec<Batch>,
    pub assets: Vec<Asset>,
    pub tasks: Vec<Task>,
    pub(crate) allowances: Vec<Allowance>,
}

/// The retries that are left of one confirmed plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Allowance {
    pub(crate) batch: BatchId,
    pub(crate) paid_calls: usize,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Batch {
    /// The file name of the list that started the batch.
    pub file: String,
    /// The sheets of the namesakes that have started or continued the batch. A batch of 0.7.0 has none.
    pub(crate) sheets: BTreeSet<String>,
    /// Counts the cancellations, which invalidate earlier plans.
    pub(crate) cancellations: u32,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Asset {
    pub batch: BatchId,
    /// The file name without an extension, unique within the batch.
    pub file: String,
    /// The place of the row that added the asset.
    pub(crate) position: usize,
    pub values: Values,
    /// The flags with which a list last ordered the asset.
    pub flags: Values,
    /// Every value that the asset has had before its current value.
    pub(crate) replaced: BTreeSet<(Field, String)>,
    /// Ordered by when each version was last chosen.
    pub versions: Vec<Version>,
    /// The asset was added by a list that was not the batch's namesake.
    pub(crate) is_addition: bool,
    pub is_removed: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Version {
    pub task: TaskId,
    /// Whether the asset still wants jobs to be bought for the task.
    pub(crate) is_wished: bool,
    /// The names under which other batches can borrow the task.
    pub(crate) names: BTreeSet<String>,
    /// Another version was chosen before this version finished. It replaces no object, unless somebody chooses it again.
    pub is_overtaken: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Task {
    /// The fields that were asked for. No value is empty.
    pub request: Values,
    pub state: State,
    pub is_trashed: bool,
    /// The generator of each paid job.
    pub jobs: Vec<String>,
    /// The generators that make no further attempt.
    pub(crate) given_up: BTreeSet<String>,
    /// The allowance that pays for the task's retries. A redo has no plan, and so no limit.
    pub(crate) allowance: Option<usize>,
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

impl Batch {
    /// A renamed sheet is not another sheet, because its workbook no longer has the earlier name.
    pub(crate) fn is_other_sheet(&self, list: &List) -> bool {
        list.name.sheet.as_ref().is_none_or(|sheet| !self.sheets.contains(sheet))
            && list.other_sheets.iter().any(|sheet| self.sheets.contains(sheet))
    }

    pub(crate) fn is_namesake(&self, list: &List) -> bool {
        self.file == list.name.file && !self.is_other_sheet(list)
    }
}

impl Task {
    pub const fn is_redo(&self) -> bool {
        self.allowance.is_none()
    }

    /// An object also fulfils the generator that has made it, whichever generators the task was asked for.
    pub fn fulfils(&self, asked: &Values) -> bool {
        let mut made = self.request.clone();
        let maker = self.jobs.last().filter(|_| self.state == State::Done);
        made.extend(maker.map(|maker| (Field::Generator, maker.clone())));
        fulfils(&made, asked)
    }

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

    pub(crate) fn wishes(&self, task: TaskId) -> bool {
        self.versions.iter().any(|version| version.task == task && version.is_wished)
    }

    pub(crate) fn withdraw_wishes(&mut self) {
        for version in &mut self.versions {
            version.is_wished = false;
        }
    }
}

impl Team {
    pub fn new(generators: &[&str]) -> Self {
        let generators = generators.iter().copied().map(str::to_owned).collect();
        Self {
            generators,
            batches: Vec::new(),
            assets: Vec::new(),
            tasks: Vec::new(),
            allowances: Vec::new(),
        }
    }

    /// The last chosen version that has an object. A failed correction therefore hides nothing.
    pub fn current(&self, asset: AssetId) -> Option<TaskId> {
        let versions =
            self.assets[asset].versions.iter().filter(|version| self.tasks[version.task].has_object());
        versions.max_by_key(|version| !version.is_overtaken).map(|version| version.task)
    }

    /// The last chosen version that fits the asset's values, and that has or may get an object.
    pub(crate) fn usable_version(&self, asset: &Asset) -> Option<TaskId> {
        let asked = request(&asset.values, &Values::new());
        asset.tasks().find(|task| self.is_usable(*task, &asked))
    }

    pub(crate) fn is_usable(&self, task: TaskId, asked: &Values) -> bool {
        self.tasks[task].is_promising() && self.tasks[task].fulfils(asked)
    }

    /// Makes the task the asset's only wish.
    pub(crate) fn choose(&mut self, id: AssetId, task: TaskId) {
        self.overtake_versions(id);
        self.add_wish(id, task);
    }

    pub(crate) fn overtake_versions(&mut self, id: AssetId) {
        for version in &mut self.assets[id].versions {
            version.is_wished = false;
            version.is_overtaken |= self.tasks[version.task].is_open();
        }
    }

    /// Makes the task the asset's last version, and leaves the other versions alone.
    pub(crate) fn add_wish(&mut self, id: AssetId, task: TaskId) {
        let asset = &mut self.assets[id];
        let place = asset.versions.iter().position(|version| version.task == task);
        let mut names = place.map(|place| asset.versions.remove(place).names).unwrap_or_default();
        names.insert(asset.name().to_owned());
        asset.versions.push(Version { task, is_wished: true, names, is_overtaken: false });
    }

    pub fn assets_of(&self, batch: BatchId) -> impl Iterator<Item = AssetId> {
        (0..self.assets.len()).filter(move |asset| self.assets[*asset].batch == batch)
    }

    /// The paid calls so far.
    pub fn bill(&self) -> usize {
        self.tasks.iter().map(|task| task.jobs.len()).sum()
    }

    pub(crate) fn has_content(&self, asset: AssetId, content: &str) -> bool {
        self.assets[asset].tasks().any(|task| value(&self.tasks[task].request, Field::Content) == content)
    }
}
