//! An object that a name can stand for.

use sn17_teams::model::asset::{MeshSettings, Status};
use sn17_teams::model::batch::responses::{AssetBody, VersionBody};
use sn17_teams::model::file_name::{stem_of_name, stem_of_prompt};
use sn17_wire::v1::TaskReply;

/// What a command needs of an object. Two matches count as one if they do not differ in that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Need {
    Task,
    TrashedTask,
    /// The task, the file name and the mesh settings.
    File,
    Asset,
}

#[derive(Debug)]
pub(super) enum Object {
    /// An asset, with the version that its name stands for.
    Asset { asset: Box<AssetBody>, version: Box<VersionBody> },
    /// A task that stands for itself.
    Task(Box<TaskReply>),
}

impl Object {
    /// Without a current version, the name stands for the version that may still get an object, or else for the latest version.
    /// None if every version is deleted.
    pub(super) fn of_asset(asset: AssetBody) -> Option<Self> {
        let open = asset.versions.iter().rfind(|version| version.status == Status::Open);
        let latest = asset.versions.iter().rfind(|version| version.status != Status::Deleted);
        let version = Box::new(asset.current_version().or(open).or(latest)?.clone());
        Some(Self::Asset { asset: Box::new(asset), version })
    }

    pub(super) fn task(&self) -> &str {
        match self {
            Self::Asset { version, .. } => &version.task,
            Self::Task(task) => &task.id,
        }
    }

    pub(super) fn asset(&self) -> Option<&AssetBody> {
        match self {
            Self::Asset { asset, .. } => Some(asset),
            Self::Task(_) => None,
        }
    }

    /// Without an extension.
    pub(super) fn file(&self) -> String {
        match self {
            // The server's text must not become a path.
            Self::Asset { asset, .. } => stem_of_name(&asset.file),
            Self::Task(task) if task.name.is_some() => stem_of_name(name_of(task)),
            Self::Task(task) => stem_of_prompt(name_of(task)),
        }
    }

    pub(super) fn mesh(&self) -> MeshSettings {
        self.asset().map(|asset| asset.mesh).unwrap_or_default()
    }

    pub(super) fn is_same_as(&self, other: &Self, need: Need) -> bool {
        self.task() == other.task()
            && match need {
                Need::Task | Need::TrashedTask => true,
                Need::File => self.file() == other.file() && self.mesh() == other.mesh(),
                Need::Asset => self.asset().map(|asset| asset.id) == other.asset().map(|asset| asset.id),
            }
    }

    /// Such as `Chair is version 1 of 2 (task ID); version 2 has failed`.
    pub(super) fn note(&self) -> String {
        let (asset, version) = match self {
            Self::Asset { asset, version } => (asset, version),
            Self::Task(task) => return format!("{} is task {}", name_of(task), task.id),
        };
        let last = asset.versions.last().unwrap_or(version);
        let news = match last.status {
            _ if last.number == version.number => String::new(),
            Status::Open => format!("; version {} is still being generated", last.number),
            Status::Failed => format!("; version {} has failed", last.number),
            Status::Done | Status::Cancelled | Status::Rejected | Status::Deleted => String::new(),
        };
        format!(
            "{} is version {} of {} (task {}){news}",
            asset.name, version.number, last.number, version.task
        )
    }
}

/// A task without a name goes by its prompt, as in `sn17 objects list`.
pub(super) fn name_of(task: &TaskReply) -> &str {
    task.name.as_deref().or(task.prompt.as_deref()).unwrap_or_default()
}
