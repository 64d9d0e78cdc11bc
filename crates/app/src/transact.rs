//! The one way in which use cases change the ledger. It tells of every task that ends and every submission that is settled.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use sn17_core::ledger::{Change, LoadSpec, Step, View, Write};
use sn17_core::policy::Policy;
use sn17_core::state::{Item, Key, Task, TaskState};
use sn17_core::{TaskId, UnixMs};
use sn17_wire::history::verdict_of;
use sn17_wire::ss58;
use sn17_wire::status::SettledSubmission;

use crate::App;
use crate::ports::{Decide, PortResult, with_reply};

/// What a commit brings about.
enum News {
    /// A task has a result, and nobody works on it.
    Idle(TaskId, Box<Task>),
    Ended(EndedTask),
    Settled(SettledSubmission),
}

struct EndedTask {
    id: TaskId,
    outcome: &'static str,
    reason: Option<String>,
    miners: usize,
    results: usize,
    open_secs: u64,
}

impl App {
    /// Runs a decision, and returns its reply.
    pub(crate) async fn transact<R: Send + 'static>(
        &self,
        now: UnixMs,
        load: LoadSpec,
        decide: impl FnMut(&View) -> Step<R> + Send + 'static,
    ) -> PortResult<R> {
        let (decide, reply) = with_reply(decide);
        self.commit(now, load, decide).await?;
        reply.take()
    }

    /// The future is boxed, since news may lead to another decision.
    fn commit(&self, now: UnixMs, load: LoadSpec, mut decide: Decide) -> BoxFuture<'_, PortResult<()>> {
        let news = Arc::new(Mutex::new(Vec::new()));
        let (latest, policy) = (Arc::clone(&news), self.policy);
        let decide: Decide = Box::new(move |view| {
            let step = decide(view);
            // The decision may run again, and then only its last run counts.
            *latest.lock() = match &step {
                Step::Commit { writes, .. } => {
                    writes.iter().filter_map(|write| news_of(view, write, now, &policy)).collect()
                }
                Step::Load(_) | Step::Reply(_) => Vec::new(),
            };
            step
        });
        Box::pin(async move {
            self.ports.ledger.transact(self.decision_id(), now, load, decide).await?;
            let news = std::mem::take(&mut *news.lock());
            for news in news {
                self.act_on(news).await;
            }
            Ok(())
        })
    }

    async fn act_on(&self, news: News) {
        match news {
            News::Idle(id, task) => {
                if let Err(error) = self.end_if_nobody_comes(id, &task).await {
                    tracing::warn!(task.id = %id, %error, "a task could not be ended early; its timer ends it");
                }
            }
            News::Ended(EndedTask { id, outcome, reason, miners, results, open_secs }) => {
                tracing::info!(
                    task.id = %id,
                    outcome,
                    reason,
                    miners,
                    results,
                    open_secs,
                    "a task has ended"
                );
            }
            News::Settled(settled) => {
                let SettledSubmission { task, miner, verdict, score, models, reason, .. } = &settled;
                tracing::info!(
                    task.id = task,
                    miner.hotkey = miner,
                    verdict,
                    score,
                    models,
                    reason,
                    "a verdict"
                );
                self.memory.note(settled);
            }
        }
    }
}

fn news_of(view: &View, write: &Write, now: UnixMs, policy: &Policy) -> Option<News> {
    let Change::Put(item, _) = &write.change else { return None };
    // What has ended may be written again, as when a task is shared.
    let before = view.get(&write.key).map(|before| &before.item);
    let had_ended = matches!(before, Some(Item::Task(task)) if task.state != TaskState::Open)
        || matches!(before, Some(Item::Submission(submission)) if verdict_of(&submission.state).is_some());
    match (write.key, item) {
        _ if had_ended => None,
        (Key::Task(id), Item::Task(task)) if task.waits_for_miners(now, policy) => {
            Some(News::Idle(id, Box::new(task.clone())))
        }
        (Key::Task(id), Item::Task(task)) => ended(id, task).map(News::Ended),
        (Key::Submission(task, hotkey), Item::Submission(submission)) => {
            let (verdict, reason) = verdict_of(&submission.state)?;
            let scored = submission.state.verdict();
            // A validator hands in what a miner of its own has made.
            let maker = view.task(task).and_then(|(_, task)| task.loan(&hotkey)?.miner).unwrap_or(hotkey);
            let settled = SettledSubmission {
                time: now.secs(),
                task: task.to_string(),
                miner: ss58::encode(&maker),
                verdict: verdict.to_owned(),
                score: scored.map(|scored| scored.score),
                models: scored.map(|scored| scored.models.name().to_owned()),
                reason: reason.cloned(),
            };
            Some(News::Settled(settled))
        }
        _ => None,
    }
}

fn ended(id: TaskId, task: &Task) -> Option<EndedTask> {
    let (ended, reason) = (task.state.ended()?, task.state.failure().map(str::to_owned));
    Some(EndedTask {
        id,
        outcome: if reason.is_some() { "failure" } else { "success" },
        reason,
        miners: task.holders.len(),
        results: task.results.len(),
        open_secs: ended.ms_since(task.created) / 1000,
    })
}
