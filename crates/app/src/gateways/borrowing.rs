//! Tasks of other gateways: taken, worked on like any client's task, and returned.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use sn17_core::ledger::LoadSpec;
use sn17_core::state::{BorrowedTask, Key, Prompt, TaskState};
use sn17_core::{Hotkey, TaskId, UnixMs, borrowing};
use sn17_wire::validators::LentTask;

use crate::files::blobs::{fetch, put};
use crate::ports::{BlobKey, PortError, PortResult};
use crate::prompts::synthetic::sha256;
use crate::queue::review::review_new_task;
use crate::slowdown::current_slowdown;
use crate::transaction::{transact, transact_at};
use crate::{App, LoadedPrompt, PromptRefusal};

/// Why a task of another gateway cannot be worked on.
#[derive(Clone, Debug, thiserror::Error)]
pub enum BorrowError {
    /// It has neither a text nor a picture, or one that is too large for this network.
    #[error("the task has no usable prompt")]
    Prompt,
    /// The gateway has given the task before, and it is still to be returned.
    #[error("the gateway gave this task before")]
    Repeated,
    /// The operator's rules do not allow its prompt.
    #[error("its prompt is not accepted here: {0}")]
    Refused(#[from] PromptRefusal),
    #[error(transparent)]
    Port(#[from] PortError),
}

/// What has become of a task of another gateway.
#[derive(Clone, Debug, PartialEq)]
pub enum BorrowedResult {
    /// The best result.
    Success {
        /// The miner who made it.
        miner: Hotkey,
        /// Its uid and its rating; none if it is not registered any more.
        registration: Option<(u16, f64)>,
        score: f64,
        /// The SPZ file.
        splat: Bytes,
    },
    /// There is no result.
    Failure { reason: String },
}

/// How a task of another gateway has ended for that gateway.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BorrowedEnd {
    /// It has the result, or knows that there is none.
    Returned,
    /// It does not want the result.
    Refused,
    /// It could not be told in time.
    Late,
}

/// Whether a text can be handed to miners. Which characters it may have is decided by its own gateway.
fn is_prompt(text: &str, chars_max: usize) -> bool {
    !text.trim().is_empty() && text.chars().take(chars_max + 1).count() <= chars_max
}

impl App {
    /// Takes on a task of another gateway. It is durable when this returns.
    pub async fn borrow(&self, gateway: &str, lent: &LentTask) -> Result<BorrowedTask, BorrowError> {
        let (now, policy) = (self.now(), self.policy());
        let task = TaskId::new(now, self.random());
        let prompt = match (&lent.prompt, &lent.image) {
            (Some(text), None) if is_prompt(text, policy.tasks.prompt_chars_max) => {
                LoadedPrompt::Text(text.clone())
            }
            (None, Some(picture)) => {
                let picture = STANDARD.decode(picture).map_err(|_| BorrowError::Prompt)?;
                if picture.is_empty() || picture.len() > policy.tasks.image_bytes_max {
                    return Err(BorrowError::Prompt);
                }
                LoadedPrompt::Image(picture.into())
            }
            (_, _) => return Err(BorrowError::Prompt),
        };
        self.prompt_check.check(&prompt).await?;
        let prompt = match prompt {
            LoadedPrompt::Text(text) => Prompt::Text(text),
            LoadedPrompt::Image(picture) => {
                let (sha256, blob) = (sha256(&picture), format!("prompts/{task}"));
                put(&*self.ports.blobs, &BlobKey(blob.clone()), picture).await?;
                Prompt::Image { blob, sha256 }
            }
        };
        let rules = &policy.gateways;
        let until = now.plus_secs(rules.deadline_secs + rules.return_secs);
        let new = BorrowedTask { task, gateway: gateway.to_owned(), id: lent.id, until };
        let borrowed = new.clone();
        if !transact_at(self, now, move |tx| borrowing::borrow(tx, &new, &prompt)).await? {
            return Err(BorrowError::Repeated);
        }
        review_new_task(self, task).await;
        self.memory.note_borrowed("taken");
        Ok(borrowed)
    }

    /// The tasks of other gateways that are still to be returned, the oldest first.
    pub async fn borrowed(&self) -> PortResult<Vec<BorrowedTask>> {
        let view = self.ports.ledger.read(self.now(), LoadSpec::keys([Key::Borrowed])).await?;
        Ok(view.borrowed().to_vec())
    }

    /// False while the network refuses its own clients' tasks, or soon will (LD-2).
    pub async fn has_room_to_borrow(&self) -> bool {
        let intake = current_slowdown(self).await.and_then(|slowdown| slowdown.intake);
        let has_full_disk = self.ports.blobs.disk_space().is_some_and(|disk| disk.is_full());
        !has_full_disk && !intake.is_some_and(|intake| intake.is_full())
    }

    /// Waits until `until` for a task of another gateway to end. None if it is still open then.
    pub async fn borrowed_result(&self, id: TaskId, until: UnixMs) -> PortResult<Option<BorrowedResult>> {
        let mut rev = 0;
        loop {
            let view = self.ports.ledger.read(self.now(), LoadSpec::keys([Key::Task(id)])).await?;
            let Some((stored, task)) = view.task(id) else {
                return Ok(Some(BorrowedResult::Failure { reason: "the task is gone".to_owned() }));
            };
            match self.task_state(id, task, self.now()).await? {
                TaskState::Failure { reason, .. } => return Ok(Some(BorrowedResult::Failure { reason })),
                TaskState::Cancelled { .. } => {
                    return Ok(Some(BorrowedResult::Failure {
                        reason: sn17_core::state::CANCELLED.to_owned(),
                    }));
                }
                TaskState::Success { .. } => {
                    let Some(best) = task.best() else { return Ok(None) };
                    let bytes_max = self.policy.submissions.splat_bytes_max;
                    let splat = fetch(&*self.ports.blobs, &BlobKey(best.blob.clone()), bytes_max).await?;
                    let (miner, registration, score) = (best.hotkey, best.registration(), best.score);
                    return Ok(Some(BorrowedResult::Success { miner, registration, score, splat }));
                }
                TaskState::Open => {}
            }
            if self.now() >= until {
                return Ok(None);
            }
            rev = rev.max(stored.rev);
            // It ends by itself at its due time, which no revision announces.
            self.ports.ledger.watch(&Key::Task(id), rev, task.due_or(until)).await?;
        }
    }

    /// Forgets a task of another gateway, which has ended for it.
    pub async fn forget_borrowed(&self, task: TaskId, end: BorrowedEnd) -> PortResult<()> {
        self.memory.note_borrowed(match end {
            BorrowedEnd::Returned => "returned",
            BorrowedEnd::Refused => "refused",
            BorrowedEnd::Late => "late",
        });
        transact(self, move |tx| borrowing::forget(tx, task)).await
    }
}
