//! The steps of a history, and how a failure describes them. Ids are those of the model.

use sn17_list_model::{AssetId, BatchId, Field, Run, Target, TaskId, Team};

use crate::list_file;

pub(crate) const GENERATORS: [&str; 2] = ["alpha", "beta"];
/// The output folders. Each belongs to the colleague of the same name.
pub(crate) const FOLDERS: [&str; 3] = ["ann", "ben", "cleo"];

#[derive(Clone, Debug)]
pub(crate) enum Step {
    Make(Make),
    Download {
        folder: usize,
        batch: BatchId,
    },
    Command {
        command: Command,
        loses_response: bool,
    },
    /// The generator buys a job for every task that it gets.
    StartJobs(&'static str),
    EndJob(TaskId, Outcome),
    /// Both generators work until no task is open.
    FinishAll,
}

#[derive(Clone, Debug)]
pub(crate) struct Make {
    pub(crate) folder: usize,
    pub(crate) run: Run,
    pub(crate) accepts_rejected: bool,
    /// Interrupts a first attempt, after which the user runs the list again.
    pub(crate) cut: Option<Cut>,
    /// The generators that work while `make` waits. `make` is killed if tasks remain.
    pub(crate) working: Vec<&'static str>,
    /// How the first jobs end meanwhile.
    pub(crate) first_outcome: Outcome,
}

/// A request whose connection is closed before the response.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cut {
    pub(crate) at: CutPoint,
    pub(crate) reaches_server: bool,
    pub(crate) kills: bool,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum CutPoint {
    /// Counted from 0.
    Request(usize),
    Rows,
}

#[derive(Clone, Debug)]
pub(crate) enum Command {
    Cancel { batch: BatchId, includes_running: bool },
    Redo(AssetId, Option<String>),
    Select(AssetId, TaskId),
    Remove(AssetId),
    Rename(AssetId, TaskId, String),
    Trash(TaskId),
    Restore(TaskId),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    Object,
    /// An object with a score below the threshold.
    Rejected,
    /// The job fails, and the generator asks to buy another job.
    Retry,
    /// The job fails, and the generator leaves the task.
    GiveUp,
}

impl Step {
    /// `team` is the state before the step.
    pub(crate) fn describe(&self, team: &Team) -> String {
        match self {
            Self::Make(make) => make.describe(),
            Self::Download { folder, batch } => format!("{}: download batch {batch}", FOLDERS[*folder]),
            Self::Command { command, loses_response: false } => command.describe(team),
            Self::Command { command, loses_response: true } => {
                format!("{}; the response is lost", command.describe(team))
            }
            Self::StartJobs(generator) => format!("{generator} buys jobs"),
            Self::EndJob(task, outcome) => {
                format!("the job of {} ends: {outcome:?}", describe_task(team, *task))
            }
            Self::FinishAll => "the generators finish every task".to_owned(),
        }
    }
}

impl Make {
    /// All options but `--batch`, whose value only the network knows.
    pub(crate) fn options(&self) -> String {
        let run = &self.run;
        let options = [
            run.list.name.sheet.as_ref().map(|sheet| format!(" --sheet {sheet}")),
            run.flags.get(&Field::Generator).map(|generator| format!(" --generator {generator}")),
            run.flags.get(&Field::Seed).map(|seed| format!(" --seed {seed}")),
            (run.target == Target::NewBatch).then(|| " --new-batch".to_owned()),
            run.overrides_conflicts.then(|| " --overwrite".to_owned()),
            self.accepts_rejected.then(|| " --refused".to_owned()),
        ];
        options.into_iter().flatten().collect()
    }

    fn describe(&self) -> String {
        let list = &self.run.list;
        let rows = Vec::from_iter(list_file::table(list).iter().map(|line| line.join(","))).join("; ");
        let batch = if let Target::Batch(batch) = self.run.target {
            format!(" --batch {batch}")
        } else {
            String::new()
        };
        let (person, file) = (FOLDERS[self.folder], list_file::file_name(list));
        let notes = [
            Some(format!("{person}: make {file}{}{batch} [{rows}]", self.options())),
            self.cut.map(Cut::describe),
            Some(format!("working: {:?}", self.working)),
            (self.first_outcome != Outcome::Object).then(|| format!("first job: {:?}", self.first_outcome)),
        ];
        Vec::from_iter(notes.into_iter().flatten()).join(", ")
    }
}

impl Cut {
    fn describe(self) -> String {
        let lost = if self.reaches_server { "the response to " } else { "" };
        let request = match self.at {
            CutPoint::Request(number) => format!("request {number}"),
            CutPoint::Rows => "its rows".to_owned(),
        };
        let ending = if self.kills { " and is killed" } else { "" };
        format!("after an attempt that loses {lost}{request}{ending}")
    }
}

impl Command {
    fn describe(&self, team: &Team) -> String {
        match self {
            Self::Cancel { batch, includes_running: false } => format!("cancel batch {batch}"),
            Self::Cancel { batch, includes_running: true } => format!("cancel batch {batch} --running"),
            Self::Redo(asset, None) => format!("redo {}", describe_asset(team, *asset)),
            Self::Redo(asset, Some(prompt)) => {
                format!("redo {} --prompt {prompt}", describe_asset(team, *asset))
            }
            Self::Select(asset, task) => {
                format!("use {} for {}", describe_task(team, *task), describe_asset(team, *asset))
            }
            Self::Remove(asset) => format!("remove {}", describe_asset(team, *asset)),
            Self::Rename(asset, _, name) => format!("rename {} to {name}", describe_asset(team, *asset)),
            Self::Trash(task) => format!("trash {}", describe_task(team, *task)),
            Self::Restore(task) => format!("restore {}", describe_task(team, *task)),
        }
    }
}

pub(crate) fn describe_asset(team: &Team, id: AssetId) -> String {
    format!("{} of batch {}", team.assets[id].file, team.assets[id].batch)
}

pub(crate) fn describe_task(team: &Team, id: TaskId) -> String {
    format!("task {id} ({})", team.tasks[id].request[&Field::Content])
}
