//! Sends a comparison's requests to the judge. A *round* shows one pair of pictures, in one order or in both.

use bytes::Bytes;
use futures_util::future::join;
use sn17_core::TaskId;
use sn17_core::judging::Answer;
use sn17_core::task::judge_wait;

use super::port::{Judge, JudgeError, JudgeKind, Question};
use crate::transaction::transact;
use crate::{App, LoadedPrompt};

/// Why a comparison has no verdict.
pub(super) enum NoVerdict {
    Failed(JudgeError),
    /// The task has ended, or ends before the judge can respond.
    TooLate,
}

impl From<JudgeError> for NoVerdict {
    fn from(error: JudgeError) -> Self {
        Self::Failed(error)
    }
}

/// What the rounds of one comparison share.
#[derive(Clone, Copy)]
pub(super) struct Rounds<'a> {
    pub(super) app: &'a App,
    pub(super) judge: &'a dyn Judge,
    pub(super) seed: u64,
    /// The client's task that waits for the verdict. `None` for a duel, and for the built-in judge.
    pub(super) waiting_task: Option<TaskId>,
}

impl Rounds<'_> {
    /// Keeps the waiting task open for this number of rounds.
    pub(super) async fn reserve_time(self, rounds: u64) -> Result<(), NoVerdict> {
        let Some(id) = self.waiting_task else { return Ok(()) };
        let response_ms = self.app.judging.fastest_response_ms().saturating_mul(rounds);
        match transact(self.app, move |tx| judge_wait::extend(tx, id, response_ms)).await {
            Ok(true) => Ok(()),
            Ok(false) => Err(NoVerdict::TooLate),
            // Returning the error would repeat the whole comparison, including the rounds that are paid for.
            Err(error) => {
                tracing::warn!(task.id = %id, %error, "a task could not be extended, and may end before the judge responds");
                Ok(())
            }
        }
    }

    /// The judge's answer, and its answer for the swapped pictures if the order can affect this judge.
    pub(super) async fn ask(
        self,
        prompt: &LoadedPrompt,
        [first, second]: [&Bytes; 2],
    ) -> Result<(Answer, Option<Answer>), JudgeError> {
        let Self { app, judge, seed, waiting_task } = self;
        let question =
            Question { prompt: prompt.clone(), first: first.clone(), second: second.clone(), seed };
        if !app.policy.judge.both_orders || judge.kind() != JudgeKind::Pair {
            return Ok((judge.ask(&question).await?, None));
        }
        let swapped = question.swapped();
        // No client waits for a duel, so a duel takes only one of the model's slots.
        if waiting_task.is_none() {
            return Ok((judge.ask(&question).await?, Some(judge.ask(&swapped).await?)));
        }
        match join(judge.ask(&question), judge.ask(&swapped)).await {
            // The first request may have occupied the only free slot.
            (Ok(answer), Err(JudgeError::Throttled { .. })) => Ok((answer, Some(judge.ask(&swapped).await?))),
            (answer, swapped_answer) => Ok((answer?, Some(swapped_answer?))),
        }
    }
}

/// After an attempt without a verdict, a client waits for one retry or a short rate limit, but not for a broken judge.
pub(super) async fn limit_wait(app: &App, id: TaskId, cause: &NoVerdict, attempt: u32) {
    let outcome = match *cause {
        NoVerdict::Failed(JudgeError::Invalid(_) | JudgeError::Unavailable(_)) if attempt == 1 => return,
        NoVerdict::Failed(JudgeError::Throttled { retry_after_secs, .. }) => {
            transact(app, move |tx| judge_wait::await_retry(tx, id, retry_after_secs)).await
        }
        NoVerdict::Failed(_) | NoVerdict::TooLate => {
            transact(app, move |tx| judge_wait::abandon(tx, id)).await
        }
    };
    if let Err(error) = outcome {
        tracing::warn!(task.id = %id, %error, "a task could not stop waiting for the judge; its timer ends the task");
    }
}
