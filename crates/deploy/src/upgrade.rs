//! Moves a running stack to this release's store format.
//!
//! The stack's old functions cannot read what the new functions write, and both run side by side during an update. So the stack is
//! paused, and the old scorers finish, before the update begins. No row is rewritten, because the new functions read the old rows.
//!
//! A note in the table lasts from before the pause until after the resumption, so the next run finishes an interrupted upgrade.

mod note;
mod switches;
mod waiting;

use std::time::Duration;

use anyhow::Context;

use crate::account::Account;
use crate::parameters::{Parameters, ROLL_BACK};
use crate::progress::Progress;
use crate::stack::Stack;
use crate::table_format::{self, FORMAT, OWN_VERSION};

use note::Note;
use switches::Mode;
use waiting::Work;

/// How long the upgrade waits for the next task to end. By default, a competition's task lasts for at most 15 minutes.
const TASKS_PATIENCE: Duration = Duration::from_secs(1200);
/// How long the upgrade waits for the next verdict. A GPU instance needs ten minutes to start.
const VERDICTS_PATIENCE: Duration = Duration::from_secs(900);
/// The same if the verdicts may never come.
const BRIEF_PATIENCE: Duration = Duration::from_secs(15);

/// The upgrade that a deployment has to make or to finish.
#[derive(Debug)]
pub(crate) struct Upgrade<'a> {
    account: &'a Account,
    /// The stack before this deployment.
    stack: Stack,
    table: String,
    progress: Progress,
}

/// What a run does before it updates the stack.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Preparation {
    pauses: bool,
    awaits_verdicts: bool,
    /// Whether the pause is the upgrade's own, and so ends with the upgrade.
    resumes: bool,
}

impl Preparation {
    /// `was_to_resume` is what an earlier run has noted. `has_begun` says whether an earlier run has raised the table's format.
    fn of(mode: Mode, was_to_resume: bool, has_begun: bool) -> Self {
        match mode {
            Mode::Running => Self { pauses: true, awaits_verdicts: true, resumes: true },
            Mode::Draining => Self { pauses: true, awaits_verdicts: true, resumes: was_to_resume },
            Mode::Paused => Self { pauses: false, awaits_verdicts: !has_begun, resumes: was_to_resume },
            // Nothing writes, and the restore resumes the stack.
            Mode::Restoring => Self { pauses: false, awaits_verdicts: false, resumes: false },
        }
    }
}

impl<'a> Upgrade<'a> {
    /// Returns `None` if the stack has this release's format, and no unfinished upgrade.
    pub(crate) fn find(
        account: &'a Account,
        stack: &Stack,
        progress: Progress,
    ) -> anyhow::Result<Option<Self>> {
        // A stack whose creation did not finish has no outputs, and no data.
        let Ok(table) = stack.output("TableName") else { return Ok(None) };
        let is_older = match table_format::read(account, &table)? {
            Some(format) => format < FORMAT,
            // `sam deploy` records no format.
            None => !table_format::runs_this_release(account, &table)?,
        };
        let is_needed = is_older || Note::read(account, &table)?.is_some();
        Ok(is_needed.then(|| Self { account, stack: stack.clone(), table, progress }))
    }

    /// The upgrade in a dry run's words.
    pub(crate) fn preview() -> String {
        format!(
            "pause the stack for its upgrade to store format {FORMAT}, and resume it afterwards unless you have paused it; \
             earlier releases cannot read that format, so first create a backup with the stack's present release"
        )
    }

    /// Names the value of `RollBack` that the stack is to end with. An interrupted run may have left the stack with `never`.
    pub(crate) fn keep_roll_back(&self, parameters: &mut Parameters) -> anyhow::Result<()> {
        if parameters.set.contains_key(ROLL_BACK) {
            return Ok(());
        }
        let noted = Note::read(self.account, &self.table)?.map(|note| note.roll_back);
        parameters.name(ROLL_BACK, noted.unwrap_or_else(|| parameters.get(ROLL_BACK)))
    }

    /// Pauses the stack, waits for its scorers, and raises the table's format. From then on there is no way back.
    pub(crate) fn begin(&self, parameters: &Parameters) -> anyhow::Result<()> {
        let Self { account, ref stack, ref table, progress } = *self;
        let has_begun = has_begun(account, table)?;
        let was_to_resume = Note::read(account, table)?.is_some_and(|note| note.resumes);
        let preparation = Preparation::of(switches::mode(account, table)?, was_to_resume, has_begun);
        Note { resumes: preparation.resumes, roll_back: parameters.get(ROLL_BACK) }.write(account, table)?;

        let has_scorers = parameters.before().is_some_and(|before| before.has_scorers());
        let needs_verdicts = needs_verdicts(has_scorers, can_pause(stack), has_begun);
        let unscored = self.prepare(preparation, needs_verdicts).with_context(|| self.unfinished())?;
        if unscored > 0 && needs_verdicts {
            self.end_pause()?;
            anyhow::bail!(
                "{} is not upgraded, because scoring makes no progress, and the upgrade could lose the submissions that have \
                 no verdict: {unscored}. A running stack sends them to scoring again within 15 minutes. Check the scorers \
                 (docs/runbooks/aws.md), then run this again",
                stack.name
            );
        }
        if unscored > 0 {
            progress.say(
                "warning",
                &format!("submissions that stay unscored until after the upgrade: {unscored}"),
            );
        }
        // Before the update, so that an earlier `sn17-aws` refuses the table even after an interruption.
        table_format::write(account, stack, FORMAT).with_context(|| self.unfinished())?;
        progress.say("upgrade", &format!("the table has store format {FORMAT}"));
        Ok(())
    }

    /// Returns the number of submissions that still have no verdict.
    fn prepare(&self, preparation: Preparation, needs_verdicts: bool) -> anyhow::Result<usize> {
        let Self { account, ref stack, ref table, progress } = *self;
        if preparation.pauses {
            progress
                .say("upgrade", &format!("pausing {} for the upgrade to store format {FORMAT}", stack.name));
            switches::set_mode(account, table, Mode::Draining)?;
            if let open @ 1.. = waiting::wait_for(Work::Tasks, account, stack, TASKS_PATIENCE, progress)? {
                progress
                    .say("warning", &format!("tasks that are still open, and keep their deadlines: {open}"));
            }
            switches::set_mode(account, table, Mode::Paused)?;
        }
        if !preparation.awaits_verdicts {
            return Ok(0);
        }
        let patience = if needs_verdicts { VERDICTS_PATIENCE } else { BRIEF_PATIENCE };
        waiting::wait_for(Work::Verdicts, account, stack, patience, progress)
    }

    /// Ends the upgrade of the updated `stack`.
    pub(crate) fn finish(&self, stack: &Stack) -> anyhow::Result<()> {
        // The settings that the sweeper publishes stop the edges of the earlier release.
        stack.invoke(self.account, "Sweeper")?;
        anyhow::ensure!(
            table_format::runs_this_release(self.account, &self.table)?,
            "the sweeper has not published the settings of sn17 {OWN_VERSION}: see its log"
        );
        self.end_pause()
    }

    /// Resumes the stack if the pause is still the upgrade's own, and deletes the note.
    fn end_pause(&self) -> anyhow::Result<()> {
        let Self { account, stack: Stack { ref name, .. }, ref table, progress } = *self;
        if switches::mode(account, table)? == Mode::Paused {
            if Note::read(account, table)?.is_some_and(|note| note.resumes) {
                progress.say("upgrade", &format!("resuming {name}"));
                switches::resume(account, table)?;
            } else {
                progress
                    .say("upgrade", &format!("{name} stays paused until `sn17-aws resume --stack {name}`"));
            }
        }
        Note::delete(account, table)
    }

    /// The context of an error that leaves the stack paused.
    pub(crate) fn unfinished(&self) -> String {
        format!(
            "the upgrade of {} is unfinished, so the stack stays paused; run the same command again",
            self.stack.name
        )
    }
}

/// Whether an unscored submission stops the upgrade. An old scorer that meets a new row fails, and the submission is then settled
/// as failed. But the wait could last for ever in a stack that has no scorers of its own, that ignores a pause, or that can no
/// longer be resumed.
const fn needs_verdicts(has_scorers: bool, can_pause: bool, has_begun: bool) -> bool {
    has_scorers && can_pause && !has_begun
}

fn has_begun(account: &Account, table: &str) -> anyhow::Result<bool> {
    Ok(table_format::read(account, table)? == Some(FORMAT))
}

/// The functions of a stack without this parameter ignore the mode, and keep writing.
pub fn can_pause(stack: &Stack) -> bool {
    stack.parameters.contains_key("WeightsVersionKey")
}

/// Makes the pause of an unfinished upgrade the operator's own, so that the upgrade does not end it.
pub fn keep_paused(account: &Account, table: &str) -> anyhow::Result<()> {
    let Some(note) = Note::read(account, table)? else { return Ok(()) };
    Note { resumes: false, ..note }.write(account, table)
}

/// Gives up an unfinished upgrade, so that the stack can be resumed. Fails if the stack may already have new rows.
pub fn abandon(account: &Account, stack: &Stack) -> anyhow::Result<()> {
    let table = &stack.output("TableName")?;
    if Note::read(account, table)?.is_none() {
        return Ok(());
    }
    anyhow::ensure!(
        !has_begun(account, table)?,
        "{} has an unfinished upgrade: run `sn17-aws deploy` again",
        stack.name
    );
    Note::delete(account, table)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_upgrades_own_pause_is_ended() {
        let resumes = |mode, was_to_resume| Preparation::of(mode, was_to_resume, false).resumes;
        assert!(resumes(Mode::Running, false));
        for mode in [Mode::Draining, Mode::Paused] {
            assert_eq!([resumes(mode, true), resumes(mode, false)], [true, false], "{mode:?}");
        }
    }

    #[test]
    fn a_restore_keeps_its_mode() {
        let nothing = Preparation { pauses: false, awaits_verdicts: false, resumes: false };
        assert_eq!(Preparation::of(Mode::Restoring, true, false), nothing);
    }

    #[test]
    fn a_paused_stack_waits_for_verdicts_until_its_format_is_raised() {
        let steps = |mode, has_begun| {
            let Preparation { pauses, awaits_verdicts, .. } = Preparation::of(mode, true, has_begun);
            [pauses, awaits_verdicts]
        };
        assert_eq!([steps(Mode::Paused, false), steps(Mode::Paused, true)], [[false, true], [false, false]]);
        // An earlier `sn17-aws` can resume a stack in the middle of its upgrade.
        assert_eq!(steps(Mode::Running, true), [true, true]);
    }

    #[test]
    fn unscored_submissions_stop_only_an_upgrade_that_can_wait_for_them() {
        assert!(needs_verdicts(true, true, false));
        for (has_scorers, can_pause, has_begun) in
            [(false, true, false), (true, false, false), (true, true, true)]
        {
            assert!(!needs_verdicts(has_scorers, can_pause, has_begun));
        }
    }
}
