//! The one way in which use cases change the ledger. It tells of every stage that a task reaches.

mod trace;

use std::sync::Arc;

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use sn17_core::ledger::{Change, LoadSpec, Step, View, Write};
use sn17_core::policy::Policy;
use sn17_core::state::{Item, Key, Task};
use sn17_core::{TaskId, UnixMs};

use crate::App;
use crate::ports::{Decide, Joined, PortResult, with_reply};

pub(crate) use trace::Work;

/// What a commit brings about.
#[derive(Default)]
struct News {
    stages: Vec<trace::Reached>,
    /// Tasks that have a result, and that nobody works on.
    idle: Vec<(TaskId, Task)>,
}

impl App {
    /// Runs a decision, and returns its reply.
    pub(crate) fn transact<R: Send + 'static>(
        &self,
        now: UnixMs,
        load: LoadSpec,
        decide: impl FnMut(&View) -> Step<R> + Send + 'static,
    ) -> impl Future<Output = PortResult<R>> {
        self.transact_after(Work::Other, now, load, decide)
    }

    /// Like [`App::transact`], for a decision that commits the outcome of `work`.
    pub(crate) fn transact_after<R: Send + 'static>(
        &self,
        work: Work,
        now: UnixMs,
        load: LoadSpec,
        mut decide: impl FnMut(&View) -> Step<R> + Send + 'static,
    ) -> impl Future<Output = PortResult<R>> {
        self.transact_joined(work, now, load, move |view| decide(view).map(Joined::alone))
    }

    /// Like [`App::transact_after`], for a decision whose commit is joined by writes of records.
    ///
    /// # Errors
    /// Those of the ledger; `Conflict` also if one of the records has changed since it was read.
    pub(crate) async fn transact_joined<R: Send + 'static>(
        &self,
        work: Work,
        now: UnixMs,
        load: LoadSpec,
        decide: impl FnMut(&View) -> Step<Joined<R>> + Send + 'static,
    ) -> PortResult<R> {
        let (decide, reply) = with_reply(decide);
        self.commit(work, now, load, decide).await?;
        reply.take()
    }

    /// The future is boxed, since news may lead to another decision.
    fn commit(
        &self,
        work: Work,
        now: UnixMs,
        load: LoadSpec,
        mut decide: Decide,
    ) -> BoxFuture<'_, PortResult<()>> {
        let news = Arc::new(Mutex::new(News::default()));
        let (latest, policy, ends_by_sessions) =
            (Arc::clone(&news), self.policy, self.regime.presence_rules().is_none());
        let decide: Decide = Box::new(move |view| {
            let step = decide(view);
            // The decision may run again, and then only its last run counts.
            *latest.lock() = match &step {
                Step::Commit { writes, .. } => News {
                    stages: trace::reached(view, writes, work, now),
                    idle: writes
                        .iter()
                        .filter(|_| ends_by_sessions)
                        .filter_map(|write| idle(write, now, &policy))
                        .collect(),
                },
                Step::Load(_) | Step::Reply(_) => News::default(),
            };
            step
        });
        Box::pin(async move {
            self.ports.ledger.transact(self.decision_id(), now, load, decide).await?;
            let News { stages, idle } = std::mem::take(&mut *news.lock());
            let mut address = trace::LastAddress::default();
            for reached in stages {
                reached.log(self.now(), &mut address);
                if let Some(settled) = reached.into_settled() {
                    self.memory.note(settled);
                }
            }
            for (id, task) in idle {
                if let Err(error) = self.end_if_nobody_comes(id, &task).await {
                    tracing::warn!(task.id = %id, %error, "a task could not be ended early; its timer ends it");
                }
            }
            Ok(())
        })
    }
}

fn idle(write: &Write, now: UnixMs, policy: &Policy) -> Option<(TaskId, Task)> {
    let (Key::Task(id), Change::Put(Item::Task(task), _)) = (write.key, &write.change) else { return None };
    task.waits_for_miners(now, policy).then(|| (id, task.clone()))
}
