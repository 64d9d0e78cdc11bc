//! `sn17 votes blind`: shows each task's results in a random order, and names their generators only after the choice.

use std::fs::Permissions;
use std::io::{IsTerminal as _, Write as _, stdin, stdout};
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;

use anyhow::Context as _;
use clap::Args;
use sn17_environment::Scratch;
use sn17_program::host;
use sn17_program::output::check_file;
use sn17_program::terminal::{print, printable};
use sn17_program::whole_file::write_whole;
use sn17_wire::v1::{ChoiceRequest, ChoiceVerdict, Status, TaskReply, TaskResult};

use super::lineup::{Lineup, Screen};
use super::remarks::receipt;
use crate::api::error::CallError;
use crate::api::library::tag_filter;
use crate::api::{Api, progress, task_id};
use crate::login::AccessArgs;
use crate::names::find_tasks;
use crate::wording::counted;

#[derive(Args, Debug)]
pub struct BlindArgs {
    /// The names or task IDs of the objects to vote on, even if they already have votes [default: tasks without your vote, newest first].
    #[arg(value_name = "TASK", conflicts_with_all = ["tags", "limit"])]
    tasks: Vec<String>,
    /// Only include tasks with this tag. May be repeated.
    #[arg(long = "tag", value_name = "TAG")]
    tags: Vec<String>,
    /// The maximum number of tasks to show.
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = clap::value_parser!(u16).range(1..))]
    limit: u16,
    /// Save the comparison image to this PNG file. The image shows each result from four sides and is overwritten for
    /// each task [default: a temporary file].
    #[arg(long = "save-image", value_name = "FILE")]
    picture: Option<PathBuf>,
    /// Open an image of each task's results in your image viewer.
    #[arg(long)]
    open: bool,
    #[command(flatten)]
    access: AccessArgs,
}

#[derive(Debug, PartialEq, Eq)]
enum Input {
    /// The result at this place, from 0.
    Prefer(usize),
    Equal,
    Neither,
    Skip,
    Undo,
    Quit,
}

impl Input {
    fn parse(line: &str, results: usize) -> Option<Self> {
        match line.trim().to_lowercase().as_str() {
            "e" | "equal" | "=" => Some(Self::Equal),
            "n" | "neither" => Some(Self::Neither),
            "s" | "skip" => Some(Self::Skip),
            "u" | "undo" => Some(Self::Undo),
            "q" | "quit" => Some(Self::Quit),
            other => {
                let number: usize = other.parse().ok()?;
                (1..=results).contains(&number).then(|| Self::Prefer(number - 1))
            }
        }
    }

    /// Asks until it understands. Ctrl-C is not caught, since every choice is stored at once.
    fn read(results: usize) -> anyhow::Result<Self> {
        loop {
            print(&format!("Which is best? 1-{results}, [e]qual, [n]either, [s]kip, [u]ndo, [q]uit: "))?;
            stdout().flush()?;
            let line = stdin().lines().next().transpose()?;
            let is_echoed = line.is_some() && stdin().is_terminal();
            if !is_echoed {
                print("\n")?;
            }
            if let Some(input) = line.map_or(Some(Self::Quit), |line| Self::parse(&line, results)) {
                return Ok(input);
            }
        }
    }
}

struct Session<'a> {
    args: &'a BlindArgs,
    api: Api,
    picture: PathBuf,
    /// The tasks as they were after this session's choices.
    decided: Vec<TaskReply>,
    /// The number of tasks in which no choice could be made.
    left_out: usize,
    has_quit: bool,
}

pub(super) async fn run(args: &BlindArgs) -> anyhow::Result<()> {
    // The machine's other users must not see the team's objects.
    let private = tempfile::Builder::new().permissions(Permissions::from_mode(0o700)).tempdir();
    let scratch = Scratch::new(private.context("cannot create a temporary folder; set TMPDIR")?);
    let picture = args.picture.clone().unwrap_or_else(|| scratch.path().join("results.png"));
    let is_png = picture.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("png"));
    anyhow::ensure!(is_png, "--save-image is written as PNG: give a name that ends with .png");
    check_file(&picture).context("--save-image")?;
    let api = args.access.api()?;
    api.check_access().await?;
    let ids = tasks_to_show(args, &api).await?;
    if ids.is_empty() {
        return print("no undecided task found; only a task with two or more results needs a vote\n");
    }
    let mut session = Session { args, api, picture, decided: Vec::new(), left_out: 0, has_quit: false };
    for (number, id) in (1..).zip(&ids) {
        match session.decide(id, &format!("[{number}/{}]", ids.len())).await {
            Ok(()) if session.has_quit => break,
            Ok(()) => {}
            // One task without its pictures would otherwise stop every session at the same place.
            Err(error) if CallError::is_about_one_task(&error) => {
                session.leave_out(id, &format!("{error:#}"));
            }
            Err(error) => return Err(error),
        }
    }
    print(&session.summary())?;
    let left_out = session.left_out;
    anyhow::ensure!(left_out == 0, "{} had to be skipped; see the reasons above", counted(left_out, "task"));
    Ok(())
}

async fn tasks_to_show(args: &BlindArgs, api: &Api) -> anyhow::Result<Vec<String>> {
    if !args.tasks.is_empty() {
        let tasks = find_tasks(api, &args.tasks).await?;
        return tasks.iter().map(|text| Ok(task_id(text)?.to_string())).collect();
    }
    let mut filters = vec![("choice", "undecided-by-me".to_owned())];
    filters.extend(tag_filter(&args.tags)?);
    let found = api.find(&filters, usize::from(args.limit)).await?;
    if found.has_more {
        eprintln!("there are more tasks than --limit allows; run the command again to continue");
    }
    Ok(found.tasks.into_iter().map(|task| task.id).collect())
}

impl Session<'_> {
    async fn decide(&mut self, id: &str, counter: &str) -> anyhow::Result<()> {
        let task = self.api.task_now(id).await?;
        let can_choose = task.status == Status::Succeeded && task.results.len() > 1;
        if !can_choose {
            let state = progress(&task);
            self.leave_out(id, &format!("{state}; a vote needs a finished task with two or more results"));
            return Ok(());
        }
        let subject = task.prompt.as_deref().unwrap_or("generated from the unnumbered image");
        print(&format!("{counter} {}\n", printable(subject)))?;
        if self.args.tasks.is_empty() && task.choices.iter().any(|vote| vote.mine) {
            return print("you have voted on this task in the meantime\n\n");
        }
        let mut results = task.results.clone();
        results.sort_by_cached_key(|_| host::random());
        self.show(&task, &results).await?;
        if let Some(mut choice) = self.ask(&results).await? {
            choice.seen = Some(results.len());
            // Whoever has chosen here before has been told the names.
            choice.blind = !task.choices.iter().any(|earlier| earlier.mine);
            let task = self.api.choose(id, &choice).await?;
            print(&receipt(&task, &results))?;
            self.decided.push(task);
        }
        print("\n")
    }

    fn leave_out(&mut self, id: &str, reason: &str) {
        eprintln!("{}", printable(&format!("skipped task {id}: {reason}")));
        self.left_out += 1;
    }

    async fn show(&self, task: &TaskReply, results: &[TaskResult]) -> anyhow::Result<()> {
        let mut lineup = Lineup::default();
        if let Some(image) = &task.image {
            lineup.add(None, &self.api.file(image).await?)?;
        }
        for (number, result) in (1..).zip(results) {
            lineup.add(Some(number), &self.api.file(&result.pictures.grid).await?)?;
        }
        write_whole(&self.picture, &lineup.to_png()?)?;
        if let Some(screen) = Screen::of_standard_output() {
            print(&lineup.to_text(screen))?;
        }
        if self.args.open && open::that_detached(&self.picture).is_err() {
            eprintln!("cannot open an image viewer");
        }
        print(&format!("see {}\n", self.picture.display()))
    }

    /// None if the user skips the task or quits.
    async fn ask(&mut self, results: &[TaskResult]) -> anyhow::Result<Option<ChoiceRequest>> {
        let blind = |verdict, miner| Ok(Some(ChoiceRequest::new(verdict, miner, true)));
        loop {
            match Input::read(results.len())? {
                Input::Prefer(place) => {
                    return blind(ChoiceVerdict::Prefer, Some(results[place].hotkey.clone()));
                }
                Input::Equal => return blind(ChoiceVerdict::Equal, None),
                Input::Neither => return blind(ChoiceVerdict::Neither, None),
                Input::Undo => self.undo().await?,
                Input::Skip => return Ok(None),
                Input::Quit => {
                    self.has_quit = true;
                    return Ok(None);
                }
            }
        }
    }

    /// That task is not shown again now, since its generators have just been named.
    async fn undo(&mut self) -> anyhow::Result<()> {
        let Some(task) = self.decided.last() else { return print("there is no vote to undo\n") };
        let subject = printable(task.prompt.as_ref().unwrap_or(&task.id)).into_owned();
        // A failure concerns the earlier task. Returned as an error, it would skip the one that is shown now.
        if let Err(error) = self.api.withdraw(&task.id).await {
            let reason = printable(&format!("{error:#}")).into_owned();
            return print(&format!("your vote on \"{subject}\" could not be withdrawn: {reason}\n"));
        }
        self.decided.pop();
        print(&format!("your vote on \"{subject}\" is withdrawn; returning to the images above\n"))
    }

    fn summary(&self) -> String {
        let is_judges_best = |task: &TaskReply| {
            let own = task.choices.iter().find(|choice| choice.mine)?;
            own.hotkey.is_some().then(|| own.hotkey == task.judges_best)
        };
        let preferences: Vec<bool> = self.decided.iter().filter_map(is_judges_best).collect();
        let choices = counted(self.decided.len(), "vote");
        if preferences.is_empty() {
            return format!("{choices} cast\n");
        }
        let agreed = preferences.iter().filter(|agrees| **agrees).count();
        format!(
            "{choices} cast; the judge agrees with {agreed} of {}\n",
            counted(preferences.len(), "preference")
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_shown_number_is_a_preference() {
        assert_eq!(Input::parse(" 3\r", 3), Some(Input::Prefer(2)));
        for line in ["", "0", "4", "-1", "1 2", "next"] {
            assert_eq!(Input::parse(line, 3), None, "{line}");
        }
    }
}
