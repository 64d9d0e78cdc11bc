//! Chooses each step from the seed and the model's state, so that a seed gives the same history for every program.

use fastrand::Rng;
use sn17_list_model::{AssetId, Field, Folder, List, Plan, Run, State, Target, Task, TaskId, Team, Values};

use crate::documents::{Document, NAMES, PROMPTS, SEEDS, pick};
use crate::history::{Command, Cut, CutPoint, FOLDERS, GENERATORS, Make, Outcome, Step};

const RANDOM_STEPS: usize = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    /// One list with unique names, which nobody edits while its tasks are open.
    Simple,
    Full,
}

pub(crate) struct Author {
    /// Whether the generators run several jobs at once.
    pub(crate) is_concurrent: bool,
    rng: Rng,
    scope: Scope,
    documents: Vec<Document>,
    /// The flags of the team's script, which most runs pass.
    usual_flags: Values,
    last_make: Option<Make>,
    steps: usize,
}

impl Author {
    pub(crate) fn new(seed: u64, scope: Scope) -> Self {
        let mut rng = Rng::with_seed(seed);
        let documents =
            if scope == Scope::Full { Document::family(&mut rng) } else { vec![Document::empty()] };
        let usual_flags = flags(&mut rng);
        let is_concurrent = scope == Scope::Full && seed % 3 == 1;
        Self { is_concurrent, rng, scope, documents, usual_flags, last_make: None, steps: 0 }
    }

    /// A history ends with finished tasks and a complete run, because earlier steps may not have reached any file.
    pub(crate) fn next_step(&mut self, team: &Team, folders: &[Folder]) -> Option<Step> {
        self.steps += 1;
        match self.steps.saturating_sub(RANDOM_STEPS) {
            0 => loop {
                let step = match self.scope {
                    Scope::Simple => self.simple_step(team),
                    Scope::Full => self.full_step(team, folders),
                };
                if let Some(Step::Make(make)) = &step {
                    self.last_make = Some(make.clone());
                }
                if step.is_some() {
                    return step;
                }
            },
            1 => Some(Step::FinishAll),
            2 => self.repetition().map(Step::Make),
            _ => None,
        }
    }

    fn repetition(&self) -> Option<Make> {
        let last = self.last_make.clone()?;
        Some(complete_make(last.folder, Run { target: Target::Find, ..last.run }))
    }

    /// `None` if the chosen kind of step has nothing to act on.
    fn full_step(&mut self, team: &Team, folders: &[Folder]) -> Option<Step> {
        // Otherwise, few steps would happen while jobs are running.
        if self.is_concurrent
            && team.tasks.iter().all(|task| task.state != State::Running)
            && let Some(step) = self.start_jobs(team)
        {
            return Some(step);
        }
        let has_rejection = team.tasks.iter().any(|task| task.state == State::Rejected);
        match self.rng.usize(..28) {
            0..7 => Some(Step::Make(self.make(team, folders))),
            7..9 if has_rejection => Some(Step::Make(Make { accepts_rejected: true, ..self.repetition()? })),
            7..11 => self.start_jobs(team),
            11..17 => self.end_job(team),
            17 => self.download(team),
            _ => Some(Step::Command { command: self.command(team)?, loses_response: self.one_in(10) }),
        }
    }

    fn simple_step(&mut self, team: &Team) -> Option<Step> {
        let is_busy = team.tasks.iter().any(Task::is_open);
        match self.rng.usize(..8) {
            0..4 => {
                if !is_busy {
                    self.documents[0].edit_simply(&mut self.rng);
                }
                let run = Run {
                    list: List { keeps_images: false, ..self.documents[0].latest() },
                    flags: self.usual_flags.clone(),
                    ..Run::default()
                };
                let make = complete_make(self.rng.usize(..FOLDERS.len()), run);
                let first_outcome = if self.one_in(4) { Outcome::GiveUp } else { Outcome::Object };
                Some(Step::Make(Make { cut: self.cut(), working: self.working(), first_outcome, ..make }))
            }
            4 => self.start_jobs(team),
            5 => Some(Step::EndJob(self.task(team, |task| task.state == State::Running)?, Outcome::Object)),
            6 => self.download(team),
            _ => {
                let asset = self.rng.choice(0..team.assets.len()).filter(|_| !is_busy)?;
                Some(Step::Command { command: Command::Redo(asset, None), loses_response: false })
            }
        }
    }

    fn make(&mut self, team: &Team, folders: &[Folder]) -> Make {
        let folder = self.rng.choice([0, 0, 0, 1, 1, 2]).unwrap();
        let place = self.rng.usize(..self.documents.len());
        let (kind, document) = (self.rng.usize(..4), &mut self.documents[place]);
        if kind < 2 {
            document.edit(&mut self.rng);
        }
        let list = if kind == 2 { document.any_copy(&mut self.rng) } else { document.latest() };
        // The model does not cover a list that moves to another batch within its folder.
        let target = if folders[folder].has_run(&list.name) { Target::Find } else { self.target(team) };
        let flags = if self.one_in(5) { flags(&mut self.rng) } else { self.usual_flags.clone() };
        let mut run = Run { list, target, flags, overrides_conflicts: false };
        run.overrides_conflicts = has_conflict(&team.plan(&folders[folder], &run)) && self.one_in(3);
        // Each attempt with `--new-batch` would start a batch.
        let cut = self.cut().filter(|_| target == Target::Find);
        let working = self.working();
        let first_outcome =
            if self.one_in(3) && !working.is_empty() { self.outcome() } else { Outcome::Object };
        Make { cut, working, first_outcome, ..complete_make(folder, run) }
    }

    fn target(&mut self, team: &Team) -> Target {
        match self.rng.usize(..12) {
            0 => Target::NewBatch,
            1..3 => self.rng.choice(0..team.batches.len()).map_or(Target::Find, Target::Batch),
            _ => Target::Find,
        }
    }

    fn cut(&mut self) -> Option<Cut> {
        let at = if self.rng.bool() { CutPoint::Rows } else { CutPoint::Request(self.rng.usize(..8)) };
        let cut = Cut { at, reaches_server: !self.one_in(3), kills: !self.one_in(3) };
        self.one_in(6).then_some(cut)
    }

    fn working(&mut self) -> Vec<&'static str> {
        let mut working = GENERATORS.to_vec();
        self.rng.shuffle(&mut working);
        // A run during which no generator works leaves its tasks open for the next steps.
        let counts = if self.is_concurrent { [0, 0, 0, 1, 2] } else { [0, 0, 1, 2, 2] };
        working.truncate(self.rng.choice(counts).unwrap());
        working
    }

    fn outcome(&mut self) -> Outcome {
        self.rng
            .choice([Outcome::Object, Outcome::Rejected, Outcome::Retry, Outcome::Retry, Outcome::GiveUp])
            .unwrap()
    }

    fn start_jobs(&mut self, team: &Team) -> Option<Step> {
        let task = self.task(team, |task| task.state == State::Waiting)?;
        let taker = self.rng.choice(team.remaining_generators(task))?;
        GENERATORS.into_iter().find(|generator| *generator == taker).map(Step::StartJobs)
    }

    fn end_job(&mut self, team: &Team) -> Option<Step> {
        // The costly mistake is to buy another job for a task that nobody wants.
        let unwanted =
            (0..team.tasks.len()).find(|id| team.tasks[*id].state == State::Running && !team.is_wanted(*id));
        if let Some(task) = unwanted.filter(|_| self.rng.bool()) {
            return Some(Step::EndJob(task, Outcome::Retry));
        }
        Some(Step::EndJob(self.task(team, |task| task.state == State::Running)?, self.outcome()))
    }

    fn download(&mut self, team: &Team) -> Option<Step> {
        Some(Step::Download {
            folder: self.rng.usize(..FOLDERS.len()),
            batch: self.rng.choice(0..team.batches.len())?,
        })
    }

    fn command(&mut self, team: &Team) -> Option<Command> {
        let id = self.rng.choice(0..team.assets.len())?;
        let asset = &team.assets[id];
        let task = self.rng.choice(&asset.versions)?.task;
        let is_named = asset.values.contains_key(&Field::Name);
        // `assets redo` repeats one of the asset's tasks, and the model does not say which.
        let can_redo = asset.versions.iter().all(|version| !team.tasks[version.task].is_trashed);
        match self.rng.usize(..12) {
            0..3 if team.assets_of(asset.batch).any(|id| team.awaited(id).is_some()) => {
                Some(Command::Cancel { batch: asset.batch, includes_running: self.one_in(3) })
            }
            3 if can_redo => Some(Command::Redo(id, None)),
            4 if can_redo && is_named => {
                let prompt = pick(&mut self.rng, &PROMPTS);
                (prompt != asset.values[&Field::Content]).then_some(Command::Redo(id, Some(prompt)))
            }
            5..7 if asset.versions.len() > 1 && team.tasks[task].has_object() && !asset.is_removed => {
                Some(Command::Select(id, task))
            }
            7 if !asset.is_removed => Some(Command::Remove(id)),
            8 if is_only_asset_of(team, id, task) && !team.tasks[task].is_trashed && !asset.is_removed => {
                Some(Command::Rename(id, task, pick(&mut self.rng, &NAMES)))
            }
            9 if !team.tasks[task].is_trashed => Some(Command::Trash(task)),
            10..12 => self.task(team, |task| task.is_trashed).map(Command::Restore),
            _ => None,
        }
    }

    fn task(&mut self, team: &Team, fits: fn(&Task) -> bool) -> Option<TaskId> {
        self.rng.choice(Vec::from_iter((0..team.tasks.len()).filter(|id| fits(&team.tasks[*id]))))
    }

    fn one_in(&mut self, count: usize) -> bool {
        self.rng.usize(..count) == 0
    }
}

fn complete_make(folder: usize, run: Run) -> Make {
    let working = GENERATORS.to_vec();
    Make { folder, run, accepts_rejected: false, cut: None, working, first_outcome: Outcome::Object }
}

fn has_conflict(plan: &Plan) -> bool {
    plan.rows.iter().flat_map(|row| &row.changes).any(|change| change.is_conflict)
}

fn flags(rng: &mut Rng) -> Values {
    let generator = rng.bool().then(|| (Field::Generator, pick(rng, &GENERATORS)));
    let seed = (rng.usize(..6) == 0).then(|| (Field::Seed, pick(rng, &SEEDS)));
    generator.into_iter().chain(seed).collect()
}

/// `objects name` takes a task, which names no single asset if several assets share it.
fn is_only_asset_of(team: &Team, asset: AssetId, task: TaskId) -> bool {
    let mut others = team.assets.iter().enumerate().filter(|(id, _)| *id != asset);
    others.all(|(_, other)| other.versions.iter().all(|version| version.task != task))
}
