//! Lends clients' tasks to validators and takes back what their miners made.

use std::collections::BTreeMap;

use bytes::Bytes;
use futures_util::{Stream, StreamExt as _};
use parking_lot::Mutex;
use sn17_core::index::{OpenPosition, OpenQueue};
use sn17_core::ledger::{LoadSpec, OpenPage};
use sn17_core::lending::{self, ReturnReply, Returned};
use sn17_core::state::{Key, Prompt};
use sn17_core::{Hotkey, TaskId};
use sn17_wire::inputs::TaskInputs;

use crate::files::input_images::prompt_text_within;
use crate::files::upload::SplatUpload;
use crate::ports::{PortError, PortErrorKind, PortResult};
use crate::queue::follow_up::transact_and_follow_up;
use crate::transaction::transact;
use crate::{App, AssignedTask};

/// Maximum number of pages that one request reads. With [`lending::SEARCH_PAGE`] these are some ten thousand tasks.
const PAGES_MAX: usize = 40;
/// For each validator and queue, a position up to which there is nothing to lend to it. Without it, each request would read
/// all tasks that the validator already has. Losing it costs only that.
#[derive(Debug, Default)]
pub(crate) struct Cursors(Mutex<BTreeMap<(Hotkey, OpenQueue), OpenPosition>>);

impl Cursors {
    fn get(&self, validator: Hotkey, queue: OpenQueue) -> Option<OpenPosition> {
        self.0.lock().get(&(validator, queue)).copied()
    }

    fn set(&self, validator: Hotkey, queue: OpenQueue, position: OpenPosition) {
        self.0.lock().insert((validator, queue), position);
    }
}

/// Why a validator's result is not accepted.
#[derive(Clone, Debug, thiserror::Error)]
pub enum ReturnError {
    /// The validator has already returned the task.
    #[error("this task was already returned")]
    Repeated,
    /// The task has ended.
    #[error("the task ended before its result came")]
    Ended,
    /// The validator never had the task, or it no longer exists.
    #[error("no such task was assigned to this hotkey")]
    Unknown,
    /// The splat has more bytes than the policy allows.
    #[error("the asset has more than {bytes_max} bytes")]
    TooLarge { bytes_max: u64 },
    /// The splat did not arrive completely.
    #[error("the asset ended early")]
    Broken,
    #[error(transparent)]
    Port(#[from] PortError),
}

/// A validator's splat that was received but not returned yet. Dropping it discards it.
pub struct ReceivedSplat(SplatUpload);

impl std::fmt::Debug for ReceivedSplat {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_tuple("ReceivedSplat").field(&self.0.payload()).finish()
    }
}

impl App {
    /// Whether a hotkey is registered with more stake than the policy asks of validators and is not banned, or is this
    /// network's own validator.
    pub async fn is_validator(&self, hotkey: Hotkey) -> PortResult<bool> {
        if hotkey == self.validator {
            return Ok(true);
        }
        if self.ban_of(hotkey).await?.is_some() {
            return Ok(false);
        }
        let view = self.ports.ledger.read(self.now(), LoadSpec::keys([Key::Session(hotkey)])).await?;
        let stake_above = self.policy.lending.stake_above;
        Ok(view.session(&hotkey).is_some_and(|(_, session)| session.stake > stake_above))
    }

    /// Lends a validator up to `count` clients' tasks, the oldest first. Their prompts together stay within the policy's
    /// limit, unless the first alone exceeds it. `has_room` is called with the size of each picture before it is read; if
    /// there is no room, the tasks found before are lent.
    ///
    /// # Errors
    /// Those of the ports, and `Throttled` if there is no room for the first picture; only if no task was lent before.
    pub async fn lend_tasks(
        &self,
        validator: Hotkey,
        count: u64,
        has_room: impl FnMut(u64) -> bool + Send,
    ) -> PortResult<Vec<AssignedTask>> {
        let rules = &self.policy.lending;
        let count = usize::try_from(count).unwrap_or(usize::MAX).min(rules.tasks_max);
        let mut answer = Answer { tasks: Vec::new(), bytes: 0, count, bytes_max: rules.answer_bytes_max };
        if count > 0 && self.policy.tasks.organic_route.has_validators() {
            match fill(self, &mut answer, validator, has_room).await {
                Err(error) if answer.tasks.is_empty() => return Err(error),
                Err(error) => tracing::warn!(%error, "a validator gets fewer tasks than it could"),
                Ok(()) => {}
            }
        }
        Ok(answer.tasks)
    }

    /// Receives a splat for a task that was lent to this validator.
    ///
    /// # Errors
    /// See [`ReturnError`]; nothing is kept then. Whether the validator has the task is checked before anything is read.
    pub async fn receive_splat<E: Send>(
        &self,
        task: TaskId,
        validator: Hotkey,
        mut splat: impl Stream<Item = Result<Bytes, E>> + Send + Unpin,
    ) -> Result<ReceivedSplat, ReturnError> {
        let view = self.ports.ledger.read(self.now(), LoadSpec::keys([Key::Task(task)])).await?;
        if !view.task(task).is_some_and(|(_, task)| task.has_loan(&validator)) {
            return Err(ReturnError::Unknown);
        }
        let bytes_max = self.policy.submissions.splat_bytes_max;
        let mut upload = SplatUpload::begin(self).await?;
        while let Some(piece) = splat.next().await {
            upload.push(piece.map_err(|_| ReturnError::Broken)?).await?;
            if upload.bytes() > bytes_max {
                return Err(ReturnError::TooLarge { bytes_max });
            }
        }
        Ok(ReceivedSplat(upload))
    }

    /// Accepts a validator's result for scoring. It is durable when this returns.
    ///
    /// # Errors
    /// See [`ReturnError`]; the splat is discarded then.
    pub async fn return_task(
        &self,
        task: TaskId,
        validator: Hotkey,
        miner: Hotkey,
        splat: ReceivedSplat,
    ) -> Result<(), ReturnError> {
        let ReceivedSplat(upload) = splat;
        upload.finish().await?;
        let returned = Returned { task, validator, miner, payload: upload.payload() };
        let reply = transact(self, move |tx| lending::take_back(tx, &returned)).await?;
        if reply == ReturnReply::Accepted {
            upload.keep();
        } else {
            upload.discard().await;
        }
        accepted(reply)
    }

    /// Notes that a validator has no result for a task.
    pub async fn return_nothing(&self, task: TaskId, validator: Hotkey) -> Result<(), ReturnError> {
        let reply = transact_and_follow_up(self, move |tx| lending::give_up(tx, task, validator));
        accepted(reply.await?)
    }
}

async fn fill(
    app: &App,
    answer: &mut Answer,
    validator: Hotkey,
    mut has_room: impl FnMut(u64) -> bool + Send,
) -> PortResult<()> {
    let mut pages = 0;
    for queue in OpenQueue::ALL {
        let mut after = app.lending.get(validator, queue);
        let mut limit = lending::LEND_MAX;
        while pages < PAGES_MAX {
            pages += 1;
            let request = answer.request(validator);
            let page = OpenPage { queue, after, limit };
            let page = transact(app, move |tx| lending::lend_page(tx, page, &request)).await?;
            if let Some(behind) = page.behind {
                app.lending.set(validator, queue, behind);
            }
            limit = page.next_limit();
            for (id, prompt) in page.texts {
                answer.add(AssignedTask {
                    seed: None,
                    id,
                    is_image: false,
                    prompt,
                    inputs: TaskInputs::default(),
                    is_withdrawn: false,
                    takes_late_object: false,
                });
            }
            let all_fit = lend_pictures(app, validator, page.pictures, answer, &mut has_room).await?;
            if page.is_full || !all_fit || answer.tasks.len() == answer.count {
                return Ok(());
            }
            match page.last {
                Some(last) => after = Some(last),
                None => break,
            }
        }
    }
    Ok(())
}

/// Reads and lends those of these tasks for whose pictures there is room. Returns whether that were all.
async fn lend_pictures(
    app: &App,
    validator: Hotkey,
    tasks: Vec<(TaskId, Prompt)>,
    answer: &mut Answer,
    has_room: &mut (impl FnMut(u64) -> bool + Send),
) -> PortResult<bool> {
    let mut chosen = Vec::new();
    let mut bytes = 0;
    let mut all_fit = true;
    for (id, prompt) in tasks {
        let is_first = answer.tasks.is_empty() && chosen.is_empty();
        // In base64 a picture is a third larger.
        let in_base64 = |picture: u64| usize::try_from(picture / 3 * 4).unwrap_or(usize::MAX);
        let fits = |picture: u64| is_first || answer.fits(in_base64(picture).saturating_add(bytes));
        match prompt_text_within(app, &prompt, |picture| fits(picture) && has_room(picture)).await {
            Ok(prompt) => {
                bytes += prompt.len();
                chosen.push(AssignedTask {
                    seed: None,
                    id,
                    is_image: true,
                    prompt,
                    inputs: TaskInputs::default(),
                    is_withdrawn: false,
                    takes_late_object: false,
                });
            }
            Err(error) if error.kind == PortErrorKind::NotFound => {}
            Err(error) if error.kind == PortErrorKind::Throttled && !is_first => {
                all_fit = false;
                break;
            }
            Err(error) => return Err(error),
        }
    }
    if !chosen.is_empty() {
        for task in lend(app, validator, chosen).await? {
            answer.add(task);
        }
    }
    Ok(all_fit)
}

/// Lends these tasks, of one page, and returns those that were still available.
async fn lend(app: &App, validator: Hotkey, mut tasks: Vec<AssignedTask>) -> PortResult<Vec<AssignedTask>> {
    let ids: Vec<TaskId> = tasks.iter().map(|task| task.id).collect();
    let given = transact(app, move |tx| lending::lend(tx, &ids, validator)).await?;
    tasks.retain(|task| given.contains(&task.id));
    Ok(tasks)
}

/// The tasks for a validator so far.
struct Answer {
    tasks: Vec<AssignedTask>,
    /// Size of their prompts.
    bytes: usize,
    /// Maximum number of them.
    count: usize,
    /// Maximum size of their prompts, unless there is only one.
    bytes_max: usize,
}

impl Answer {
    fn add(&mut self, task: AssignedTask) {
        self.bytes += task.prompt.len();
        self.tasks.push(task);
    }

    const fn fits(&self, more: usize) -> bool {
        self.bytes.saturating_add(more) <= self.bytes_max
    }

    const fn request(&self, validator: Hotkey) -> lending::Request {
        let bytes_max = self.bytes_max.saturating_sub(self.bytes);
        let count = self.count - self.tasks.len();
        lending::Request { validator, count, bytes_max, is_first: self.tasks.is_empty() }
    }
}

const fn accepted(reply: ReturnReply) -> Result<(), ReturnError> {
    match reply {
        ReturnReply::Accepted | ReturnReply::Again => Ok(()),
        ReturnReply::Repeated => Err(ReturnError::Repeated),
        ReturnReply::Ended => Err(ReturnError::Ended),
        ReturnReply::Unknown => Err(ReturnError::Unknown),
    }
}
