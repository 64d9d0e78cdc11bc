//! Plays one run of `sn17 make`.
//!
//! The relay holds the run's first poll of its batch. By then the rows are submitted and nothing is saved, so the generators can
//! work and the run can be killed without a race. A run whose tasks have all ended then finishes without a pause.

use anyhow::{Context as _, Result, ensure};
use sn17_list_model::{AssetId, Field, Folder, Object, RowPlan, Run, State, Target, TaskId, Team};

use crate::history::{Cut, CutPoint, FOLDERS, Make};
use crate::list_file;
use crate::relay::{Relayed, Request};
use crate::world::World;

/// One poll is enough for a run that has nothing to wait for.
const POLLS_MAX: usize = 4;

impl World<'_> {
    pub(crate) fn make(&mut self, make: &Make) -> Result<()> {
        list_file::write(&self.user, &make.run.list);
        let line = self.make_line(make)?;
        if let Some(cut) = make.cut {
            self.interrupt(make, &line, cut)?;
        }
        let mut process = self.start(make.folder, &line)?;
        let poll = run_until_poll(&mut process, None)?.poll;
        let poll =
            poll.with_context(|| format!("`make` has ended without following a batch:\n{}", process.log()))?;
        self.output = process.log();
        self.check_other_option(make)?;
        if make.accepts_rejected {
            self.links.accepting = accept_rejected(&mut self.team, &self.folders[make.folder], &make.run);
        }
        self.allow_replaced_tasks(make)?;
        let assets = submit(&mut self.team, &mut self.folders[make.folder], &make.run);
        self.links.update(&self.team)?;
        self.work(&make.working, make.first_outcome)?;
        self.links.update(&self.team)?;
        if assets.iter().any(|asset| self.team.keeps_run_waiting(*asset)) {
            drop(process);
            self.allow_renames(make.folder, &assets);
            return Ok(());
        }
        self.folders[make.folder].save(&self.team, &assets);
        poll.pass_on()?;
        run_to_end(&mut process)?;
        self.output = process.log();
        self.links.accepting.clear();
        Ok(())
    }

    /// The plan of a list that may be a correction names the other option. After an interrupted attempt, the list has decided.
    fn check_other_option(&self, make: &Make) -> Result<()> {
        let is_doubtful = self.team.plan(&self.folders[make.folder], &make.run).may_correct.is_some();
        let names_option = self.output.contains("a correction of");
        ensure!(
            make.cut.is_some() || names_option == is_doubtful,
            "the model's list is doubtful: {is_doubtful}"
        );
        Ok(())
    }

    fn make_line(&self, make: &Make) -> Result<String> {
        let batch = match make.run.target {
            Target::Batch(batch) => format!(" --batch {}", self.links.batch(batch)?),
            Target::Find | Target::NewBatch => String::new(),
        };
        let (file, out) = (list_file::file_name(&make.run.list), FOLDERS[make.folder]);
        Ok(format!("make {file} -o {out} --format stl -n 1 --yes{}{batch}", make.options()))
    }

    /// An attempt that does not get beyond its first poll.
    fn interrupt(&mut self, make: &Make, line: &str, cut: Cut) -> Result<()> {
        let rows = run_until_poll(&mut self.start(make.folder, line)?, Some(cut))?.rows;
        // The next attempt submits the same rows, so only a submission that the journal has missed changes the outcome.
        if rows == Rows::Unanswered {
            self.allow_replaced_tasks(make)?;
            submit(&mut self.team, &mut self.folders[make.folder].clone(), &make.run);
        }
        Ok(())
    }

    /// A row may take the waiting task that an edited row gives up. If the edit is submitted first, that task is cancelled
    /// instead, and the row gets an equal task at the same cost.
    fn allow_replaced_tasks(&mut self, make: &Make) -> Result<()> {
        let plan = self.team.plan(&self.folders[make.folder], &make.run);
        let is_edited =
            |row: &&RowPlan| row.changes.iter().any(|it| it.field == Field::Content && !it.is_conflict);
        let mut after_edits = self.team.clone();
        plan.rows.iter().filter(is_edited).filter_map(|row| row.asset).for_each(|id| after_edits.remove(id));
        for row in &plan.rows {
            if let Object::Existing(task) = row.object
                && self.team.tasks[task].state == State::Waiting
                && !after_edits.is_wanted(task)
                && self.links.is_cancelled(task)?
            {
                self.team.tasks[task].state = State::Cancelled;
            }
        }
        Ok(())
    }

    /// The rules do not say whether a run renames files before or after it waits.
    fn allow_renames(&mut self, folder: usize, assets: &[AssetId]) {
        if !self.file_differences(folder).is_empty() {
            self.folders[folder].rename(&self.team, assets);
        }
    }
}

struct Progress {
    /// `None` if the run has ended or was cut before its first poll.
    poll: Option<Request>,
    rows: Rows,
}

#[derive(PartialEq, Eq)]
enum Rows {
    Unsent,
    Unanswered,
    Answered,
}

fn run_until_poll(process: &mut Relayed, mut cut: Option<Cut>) -> Result<Progress> {
    let (mut rows, mut has_planned, mut is_offline) = (Rows::Unsent, false, false);
    for number in 0.. {
        let Some(request) = process.next_request()? else { break };
        // Before the plan, the same request looks up `--batch`.
        if has_planned && is_poll(&request) {
            // A poll that follows lost rows is lost too, so that the run sends the rows again before it saves anything.
            if std::mem::take(&mut is_offline) {
                continue;
            }
            return Ok(Progress { poll: Some(request), rows });
        }
        has_planned |= request.method == "POST" && request.path == "/v1/batches";
        let has_rows = request.path.ends_with("/rows");
        let Some(cut) = cut.take_if(|cut| is_at(cut.at, number, has_rows)) else {
            request.pass_on()?;
            if has_rows {
                (rows, is_offline) = (Rows::Answered, false);
            }
            continue;
        };
        is_offline = has_rows;
        if cut.reaches_server {
            request.lose_response()?;
            rows = if has_rows { Rows::Unanswered } else { rows };
        }
        if cut.kills {
            break;
        }
    }
    Ok(Progress { poll: None, rows })
}

/// The exit code is not checked, because a row without an object makes the command fail.
fn run_to_end(process: &mut Relayed) -> Result<()> {
    let mut polls = 1;
    while let Some(request) = process.next_request()? {
        polls += usize::from(is_poll(&request));
        ensure!(
            polls <= POLLS_MAX,
            "`make` keeps waiting, although it needs no open task:\n{}",
            process.log()
        );
        request.pass_on()?;
    }
    Ok(())
}

const fn is_at(point: CutPoint, number: usize, has_rows: bool) -> bool {
    match point {
        CutPoint::Request(chosen) => number == chosen,
        CutPoint::Rows => has_rows,
    }
}

fn is_poll(request: &Request) -> bool {
    request.method == "GET" && request.path.strip_prefix("/v1/batches/").is_some_and(|id| !id.contains('/'))
}

fn submit(team: &mut Team, folder: &mut Folder, run: &Run) -> Vec<AssetId> {
    let plan = team.plan(folder, run);
    team.submit(folder, run, &plan).unwrap().into_iter().flatten().collect()
}

/// `--refused` accepts a rejected result instead of retrying an unchanged row.
fn accept_rejected(team: &mut Team, folder: &Folder, run: &Run) -> Vec<TaskId> {
    let mut accepted = Vec::new();
    for row in team.plan(folder, run).rows {
        let is_edited = row.changes.iter().any(|change| change.field.is_part_of_request());
        let Some(asset) = row.asset.filter(|_| matches!(row.object, Object::New(_)) && !is_edited) else {
            continue;
        };
        let last = team.assets[asset].versions.last().map(|version| version.task);
        if let Some(task) = last.filter(|task| team.tasks[*task].state == State::Rejected) {
            team.accept(asset, task);
            accepted.push(task);
        }
    }
    accepted
}
