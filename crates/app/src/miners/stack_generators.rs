//! What the generators of a stack's function need beyond an ordinary miner's use cases. The function is part of the network, so
//! its requests are not signed.

use bytes::Bytes;
use sha2::{Digest as _, Sha256};
use sn17_core::ledger::LoadSpec;
use sn17_core::state::{Key, Prompt, Task, TaskState};
use sn17_core::submit::{Submit, SubmitReply};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_teams::decisions::members;
use sn17_teams::decisions::queue::check_in;
use sn17_teams::decisions::stack_generator::schedule;
use sn17_teams::model::keys;
use sn17_teams::model::miner::status::MinerStatus;
use sn17_teams::model::spending::has_paid;
use sn17_teams::model::stack_generator::{GeneratorState, Phase};

use crate::files::input_images::prompt_text;
use crate::files::upload::SplatUpload;
use crate::library::metadata::metadata_of;
use crate::miners::pull::AssignedTask;
use crate::miners::submissions::committing::{SubmitNotes, commit_submission};
use crate::ports::PortResult;
use crate::queue::open_tasks::open_tasks_after;
use crate::transaction::transact;
use crate::{App, records};

/// Standby does not end by itself. Ten years keep the time printable.
const STANDBY_SECS: u64 = 10 * 365 * 86_400;

impl App {
    /// Submits a result for the task that `hotkey` holds, and does not wait for the verdict. An empty `spz` declines the task.
    pub async fn submit_unsigned(
        &self,
        hotkey: Hotkey,
        task: TaskId,
        prompt: &str,
        spz: Bytes,
        notes: &SubmitNotes,
    ) -> PortResult<SubmitReply> {
        let mut upload = None;
        if !spz.is_empty() {
            let upload = upload.insert(SplatUpload::begin(self).await?);
            upload.push(spz).await?;
            upload.finish().await?;
        }
        let now = self.now();
        let payload = upload.as_ref().map(SplatUpload::payload);
        // The blob expires by itself if the commit does not use it.
        upload.into_iter().for_each(SplatUpload::keep);
        let submit = Submit {
            hotkey,
            task,
            // The operator rents the generator, so there is no third party whose consent would be needed.
            signature_is_valid: true,
            signature: String::new(),
            submit_time: i64::try_from(now.0.saturating_mul(1_000_000)).unwrap_or(i64::MAX),
            prompt_sha256: Sha256::digest(prompt.as_bytes()).into(),
            refusal: None,
            payload,
        };
        commit_submission(self, submit, notes, 0, now).await
    }

    /// Reads a task's prompt without a pull, which a paused network would not allow. The seed is left out.
    pub async fn task_without_pull(&self, id: TaskId) -> PortResult<Option<AssignedTask>> {
        let view = self.ports.ledger.read(self.now(), LoadSpec::keys([Key::Task(id)])).await?;
        let Some((_, task)) = view.task(id) else { return Ok(None) };
        Ok(Some(AssignedTask {
            seed: None,
            id,
            is_image: matches!(task.prompt, Prompt::Image { .. }),
            prompt: prompt_text(self, &task.prompt).await?,
            inputs: metadata_of(self, id, task).await?.inputs,
            is_withdrawn: false,
            takes_late_object: false,
        }))
    }

    pub async fn has_open_tasks(&self) -> PortResult<bool> {
        let page = open_tasks_after(self, None, 1).await?;
        Ok(!page.tasks.is_empty() || page.seen_to.is_some())
    }

    /// Keeps a miner online although it no longer pulls.
    pub async fn enter_standby(&self, hotkey: Hotkey) -> PortResult<()> {
        let until = self.now().plus_secs(STANDBY_SECS);
        transact(self, move |tx| check_in::set_online_until(tx, hotkey, |_| until)).await
    }

    /// Takes a miner that is in standby offline at `until`, unless the miner pulls before.
    pub async fn end_standby(&self, hotkey: Hotkey, until: UnixMs) -> PortResult<()> {
        // No pull keeps a miner online for this long.
        let standby_from = self.now().plus_secs(STANDBY_SECS / 10);
        let end = move |old: UnixMs| if old > standby_from { until } else { old };
        transact(self, move |tx| check_in::set_online_until(tx, hotkey, end)).await
    }

    /// Takes a miner offline that this host used to run, and has not started.
    pub async fn note_miner_stopped(&self, hotkey: Hotkey) -> PortResult<()> {
        transact(self, move |tx| check_in::note_stopped(tx, hotkey)).await
    }

    pub async fn is_task_open(&self, id: TaskId) -> PortResult<bool> {
        Ok(open_task(self, id).await?.is_some())
    }

    /// The open tasks that a miner holds or has parked, and for which the miner has paid or may be paying right now.
    pub async fn tasks_in_payment(&self, hotkey: Hotkey) -> PortResult<Vec<TaskId>> {
        let status = self.record::<MinerStatus>(&keys::miner_status(hotkey).id).await?;
        let is_online = status.is_some_and(|status| self.now() < status.presence.until);
        let mut in_payment = Vec::new();
        for id in transact(self, move |tx| members::paid_tasks(tx, hotkey)).await? {
            let Some(task) = open_task(self, id).await? else { continue };
            if is_online || has_paid(&metadata_of(self, id, &task).await?.charges, hotkey) {
                in_payment.push(id);
            }
        }
        Ok(in_payment)
    }

    /// Returns the names of the generators that the sweep must wake. Their standby ends, so that a function that fails to
    /// start cannot leave its miners online.
    pub async fn overdue_generators(&self) -> PortResult<Vec<String>> {
        let Some(rules) = self.on_demand() else { return Ok(Vec::new()) };
        let now = self.now();
        let states = records::list::<GeneratorState>(&*self.ports.ledger, now).await?;
        let has_open_tasks = !states.is_empty() && self.has_open_tasks().await?;
        let mut names = Vec::new();
        for (name, state) in states {
            if !schedule::needs_waking(&state, has_open_tasks, now) {
                continue;
            }
            if let (Phase::Standby { .. }, Some(hotkey)) = (state.phase, state.hotkey) {
                self.end_standby(hotkey, now.plus_secs(rules.absent_secs)).await?;
            }
            names.push(name);
        }
        Ok(names)
    }

    /// Takes the miners of all generators in standby offline. For a network that has the generators' records but not their
    /// function, as after a move.
    pub async fn end_all_standbys(&self) -> PortResult<()> {
        let now = self.now();
        let Some(rules) = self.on_demand() else { return Ok(()) };
        let states = records::list::<GeneratorState>(&*self.ports.ledger, now).await?;
        for hotkey in states.into_values().filter_map(|state| state.hotkey) {
            self.end_standby(hotkey, now.plus_secs(rules.absent_secs)).await?;
        }
        Ok(())
    }
}

async fn open_task(app: &App, id: TaskId) -> PortResult<Option<Task>> {
    let view = app.ports.ledger.read(app.now(), LoadSpec::keys([Key::Task(id)])).await?;
    Ok(view.task(id).map(|(_, task)| task.clone()).filter(|task| task.state == TaskState::Open))
}
