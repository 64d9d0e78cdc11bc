//! Decides whether a miner that pulls keeps the task that it holds.

use sn17_core::index::OpenPosition;
use sn17_core::policy::OnDemandRules;
use sn17_core::pull::{PullReply, Pulled};
use sn17_core::state::{Key, Prompt, Session, TaskState};
use sn17_core::task::ending;
use sn17_core::task::parts::{self, Part};
use sn17_core::transaction::event::Event;
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, TaskId};
use sn17_wire::inputs::TaskInputs;

use crate::decisions::asset::wishes;
use crate::decisions::queue::assignment::{holds, load_parked};
use crate::decisions::queue::check_in::status_of;
use crate::decisions::queue::{holders, paid_calls};
use crate::decisions::ratings;
use crate::model::audience::Audience;
use crate::model::keys;
use crate::model::miner::MinerModel;
use crate::model::miner::failures::{Blame, Failure};
use crate::model::miner::pull::PullOptions;
use crate::model::miner::status::crowd_of;
use crate::model::queue::parking;
use crate::model::queue::presence::kind_of;
use crate::model::task::TaskWithMetadata;

/// The reply to a pull, with what only an on-demand network says about the task.
#[derive(Debug)]
pub struct PulledWithInputs {
    pub pulled: Pulled,
    /// Empty in the reply to a heartbeat.
    pub inputs: TaskInputs,
    /// Whether the task is withdrawn, but still accepts a late result.
    pub takes_late_object: bool,
}

impl From<Pulled> for PulledWithInputs {
    fn from(pulled: Pulled) -> Self {
        Self { pulled, inputs: TaskInputs::default(), takes_late_object: false }
    }
}

/// The generator's error, if the miner pauses because the generator failed on the task.
struct TaskError {
    message: String,
    is_rejection: bool,
}

/// Frees a miner that parks its task, or that is paused or full and has not paid for the task. Returns whether the miner is freed.
pub fn park_or_requeue(
    tx: &mut Transaction<'_>,
    miner: &MinerModel,
    options: &PullOptions,
    rules: &OnDemandRules,
) -> Decision<bool> {
    let Some(held) = &miner.session.assignment else { return Ok(false) };
    let id = held.task;
    let report = &options.report;
    let pause =
        miner.status.pause(Audience::OwnerOf(&[id])).filter(|pause| pause.covers(kind_of(&held.prompt)));
    if options.parks(id) && !options.is_heartbeat {
        // After a lost response, the reason may be about another team's task.
        let reason = report.parked_because.clone().filter(|_| report.keeps == Some(id));
        park(tx, miner.hotkey, id, reason, rules)?;
        if !miner.status.running.contains(&id) {
            tx.emit(Event::TaskNeedsReview(id));
        }
    } else if let Some(pause) = pause.filter(|_| !options.keeps(id)) {
        let error = TaskError { message: pause.cause, is_rejection: report.rejected };
        requeue(tx, miner.hotkey, id, (report.failed == Some(id)).then_some(error), rules)?;
        tx.emit(Event::TaskReturned(id));
    } else if report.is_full && !options.keeps(id) {
        requeue(tx, miner.hotkey, id, None, rules)?;
        tx.emit(Event::TaskReturned(id));
    } else {
        return Ok(false);
    }
    Ok(true)
}

/// Returns the task that the miner holds (AS-1), or releases the miner and returns `None` (OD-1).
///
/// `lost` is a task whose assigned image no longer exists.
pub fn repeat_or_release(
    tx: &mut Transaction<'_>,
    miner: &MinerModel,
    options: &PullOptions,
    lost: Option<TaskId>,
    rules: &OnDemandRules,
) -> Decision<Option<PulledWithInputs>> {
    let Some(held) = &miner.session.assignment else { return Ok(None) };
    let id = held.task;
    let hotkey = miner.hotkey;
    let task = tx.task(id)?;
    let is_wanted = ending::open_task(tx, id)?.is_some();
    if is_wanted && release_before_next_job(tx, miner, options, id)? {
        tx.emit(Event::TaskReturned(id));
        return Ok(None);
    }
    let takes_late_object = task.is_some_and(parking::takes_late_object);
    let crowd = crowd_of(std::slice::from_ref(&miner.status), tx.now, rules, tx.policy);
    let is_overdue = task.is_some_and(|task| crowd.is_overdue(id, task, hotkey));
    let continues = if options.keeps(id) { is_wanted || takes_late_object } else { is_wanted && !is_overdue };

    let is_lost = lost == Some(id);
    let moved_prompt =
        task.map(|task| &task.prompt).filter(|prompt| is_lost && continues && **prompt != held.prompt);
    if let Some(prompt) = moved_prompt {
        refresh_prompt(tx, id, hotkey, prompt)?;
    }
    let has_prompt = !is_lost || moved_prompt.is_some();
    let inputs = inputs_of(tx, miner, options, id)?;
    // The miner may have been restarted with another generator. A job that is already paid for is still finished.
    let is_supported = options.keeps(id) || miner.status.supports(&inputs);
    let can_continue = continues && has_prompt && is_supported;
    if options.is_heartbeat || can_continue {
        let reply = PullReply::Task { id, prompt: moved_prompt.unwrap_or(&held.prompt).clone() };
        let seed = task.and_then(|task| task.seed_for(id, &hotkey));
        return Ok(Some(PulledWithInputs {
            pulled: Pulled { reply, seed, is_withdrawn: !is_wanted },
            inputs,
            takes_late_object,
        }));
    }
    if free_session(tx, id, hotkey)? {
        parts::finish(tx, id, Part::abandoned(hotkey))?;
    }
    tx.emit(Event::TaskReturned(id));
    Ok(None)
}

/// Takes an open task from a miner that is about to start or pay for a job, if nobody wants the task (BT-4) or the job would
/// exceed the confirmed calls (BT-5). Returns whether the miner is released.
fn release_before_next_job(
    tx: &mut Transaction<'_>,
    miner: &MinerModel,
    options: &PullOptions,
    id: TaskId,
) -> Decision<bool> {
    let pays = options.report.pays;
    let starts = !options.is_heartbeat && !options.keeps(id);
    if !pays && !starts {
        return Ok(false);
    }
    tx.load_keys([Key::Session(miner.hotkey), Key::Task(id)])?;
    let Some(task) = TaskWithMetadata::load(tx, id)? else { return Ok(false) };
    if wishes::is_wanted(tx, &task)? {
        let is_within_limit = !pays || paid_calls::grant(tx, task, miner.hotkey, &options.report)?;
        if is_within_limit {
            return Ok(false);
        }
    }
    if !free_session(tx, id, miner.hotkey)? {
        return Ok(false);
    }
    if pays {
        // A miner that could get the task again would resume its parked job, and ask again.
        parts::finish(tx, id, Part::abandoned(miner.hotkey))?;
    } else {
        give_back(tx, id, miner.hotkey)?;
    }
    Ok(true)
}

/// Ends the miner's assignment, and leaves the task as it is. Returns false if the miner no longer holds the task.
fn free_session(tx: &mut Transaction<'_>, id: TaskId, hotkey: Hotkey) -> Decision<bool> {
    let Some(session) = tx.session(hotkey)?.filter(|session| holds(session, id)) else { return Ok(false) };
    tx.put_session(hotkey, Session { assignment: None, ..session.clone() });
    Ok(true)
}

/// Takes a task from a miner without using up the miner's attempt.
fn give_back(tx: &mut Transaction<'_>, id: TaskId, hotkey: Hotkey) -> Decision<()> {
    match ending::open_task(tx, id)? {
        Some(task) => holders::remove_holder(tx, id, task, hotkey),
        None => drop(parts::finish(tx, id, Part::abandoned(hotkey))?),
    }
    Ok(())
}

/// Points an assignment at the task's current image. Archiving or keeping an ended task moves the image.
fn refresh_prompt(tx: &mut Transaction<'_>, id: TaskId, hotkey: Hotkey, prompt: &Prompt) -> Decision<()> {
    let Some(mut session) = tx.session(hotkey)?.cloned() else { return Ok(()) };
    if let Some(held) = session.assignment.as_mut().filter(|held| held.task == id) {
        held.prompt.clone_from(prompt);
        tx.put_session(hotkey, session);
    }
    Ok(())
}

/// Reads the task's metadata only if the miner could have been assigned a task with inputs.
fn inputs_of(
    tx: &Transaction<'_>,
    miner: &MinerModel,
    options: &PullOptions,
    id: TaskId,
) -> Decision<TaskInputs> {
    if options.is_heartbeat || miner.status.capabilities.is_none() {
        return Ok(TaskInputs::default());
    }
    Ok(TaskWithMetadata::load(tx, id)?.map(|task| task.metadata.inputs).unwrap_or_default())
}

fn park(
    tx: &mut Transaction<'_>,
    hotkey: Hotkey,
    id: TaskId,
    reason: Option<String>,
    rules: &OnDemandRules,
) -> Decision<()> {
    let before = status_of(tx, hotkey)?;
    let mut status = before.done_with(id, tx.now, rules);
    status.running = before.running;
    let errors = tx.get(&keys::generator_errors(id))?.unwrap_or_default();
    load_parked(tx, id, hotkey)?;
    if !free_session(tx, id, hotkey)? {
        return Ok(());
    }
    if let Some(reason) = reason
        && ending::open_task(tx, id)?.is_some()
    {
        tx.put(&keys::generator_errors(id), &errors.with_parking_reason(hotkey, reason, tx.now))?;
    }
    status.parked.push(id);
    tx.put(&keys::miner_status(hotkey), &status)
}

/// Takes the task from the miner. The miner's attempt is used up only if the task is to blame (OD-5).
fn requeue(
    tx: &mut Transaction<'_>,
    hotkey: Hotkey,
    id: TaskId,
    error: Option<TaskError>,
    rules: &OnDemandRules,
) -> Decision<()> {
    let status_key = keys::miner_status(hotkey);
    let errors_key = keys::generator_errors(id);
    tx.prefetch([status_key.name(), keys::performance(hotkey).name(), errors_key.name()])?;
    tx.load_keys([Key::Session(hotkey), Key::Task(id)])?;
    let mut status = status_of(tx, hotkey)?.done_with(id, tx.now, rules);
    let mut errors = tx.get(&errors_key)?.unwrap_or_default();

    let mut blame = Blame::Generator;
    // Deletion cancels a task first, and must leave no message behind.
    if let Some(task) = tx.task(id)?.filter(|task| !matches!(task.state, TaskState::Cancelled { .. })) {
        let position = OpenPosition { created: task.created, task: id };
        status.cursors.rewind_to(position);
        let mut strikes = errors.strikes(hotkey).unwrap_or_default();
        if let Some(TaskError { message, is_rejection }) = error {
            let failure = Failure { position, kind: kind_of(&task.prompt), is_rejection };
            blame = status.failures.note_failure(failure, &mut strikes, rules);
            status.attempts.note(true);
            errors = errors.with(hotkey, message, tx.now);
        }
        if errors.strikes(hotkey) != Some(strikes) {
            errors = errors.with_strikes(hotkey, strikes, tx.now);
        }
    }

    if !free_session(tx, id, hotkey)? {
        return Ok(());
    }
    match blame {
        Blame::Generator => give_back(tx, id, hotkey)?,
        Blame::Task => {
            let task = parts::finish(tx, id, Part::abandoned(hotkey))?;
            errors.blame(hotkey);
            let performance = tx.get(&keys::performance(hotkey))?.unwrap_or_default().with_failure(tx.now);
            ratings::finish_attempt(tx, id, task.as_ref(), hotkey, performance)?;
        }
    }
    tx.put_if_changed(&errors_key, &errors)?;
    tx.put(&status_key, &status)
}
