//! What operators see of the network: its figures, and a note of every task that ends and every submission that is
//! settled.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use parking_lot::Mutex;
use sn17_core::ledger::{Change, LoadSpec, QueueName, Step, View, Write};
use sn17_core::policy::Policy;
use sn17_core::state::{Item, Key, Neuron, Task, TaskState};
use sn17_core::{TaskId, UnixMs};
use sn17_wire::history::verdict_of;
use sn17_wire::ss58;
use sn17_wire::status::{SettledSubmission, Status};

use crate::App;
use crate::ports::{PortResult, transact};

/// Number of verdicts that a process remembers.
const VERDICTS_MAX: usize = 50;
/// How long ago an active miner has got its last task at most, in milliseconds.
const ACTIVE_MS: u64 = 3_600_000;

/// Which figures [`App::network_status`] gives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StatusScope {
    /// Those of the network that cost little on every host.
    Network,
    /// All of them. For a host where one process does everything, over a store of its own.
    Process,
}

/// What a process remembers for its operators.
#[derive(Debug)]
pub(crate) struct Memory {
    pub(crate) started: UnixMs,
    /// Submissions settled since then, by their verdicts.
    settled: Mutex<BTreeMap<String, u64>>,
    /// Tasks of other gateways since then, by what became of them.
    borrowed: Mutex<BTreeMap<&'static str, u64>>,
    /// The oldest first.
    verdicts: Mutex<VecDeque<SettledSubmission>>,
}

impl Memory {
    /// The memory of a process that starts now.
    pub(crate) const fn new(started: UnixMs) -> Self {
        Self {
            started,
            settled: Mutex::new(BTreeMap::new()),
            borrowed: Mutex::new(BTreeMap::new()),
            verdicts: Mutex::new(VecDeque::new()),
        }
    }

    /// Counts a task of another gateway that was `taken`, and later `returned`, `refused` or `late`.
    pub(crate) fn note_borrowed(&self, event: &'static str) {
        *self.borrowed.lock().entry(event).or_default() += 1;
    }

    fn note(&self, verdict: SettledSubmission) {
        *self.settled.lock().entry(verdict.verdict.clone()).or_default() += 1;
        let mut verdicts = self.verdicts.lock();
        if verdicts.len() == VERDICTS_MAX {
            verdicts.pop_front();
        }
        verdicts.push_back(verdict);
    }

    fn latest_first(&self) -> Vec<SettledSubmission> {
        self.verdicts.lock().iter().rev().cloned().collect()
    }
}

/// What a commit brings about. Neither a task nor a submission changes after its end, so each is told once.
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
    /// The network's figures at this moment.
    ///
    /// # Errors
    /// Those of the ledger. A queue that this host does not reach only leaves out its figure.
    pub async fn network_status(&self, scope: StatusScope) -> PortResult<Status> {
        let queue = &self.ports.queue;
        let neurons = self.roster().await?;
        let status = Status {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            open_tasks: self.ports.ledger.open_tasks().await?,
            scoring: queue.backlog(QueueName::Scoring).await.ok(),
            judging: queue.backlog(QueueName::Judging).await.ok(),
            miners: neurons.len(),
            ..Status::default()
        };
        Ok(match scope {
            StatusScope::Network => status,
            StatusScope::Process => Status {
                uptime_secs: Some(self.now().ms_since(self.memory.started) / 1000),
                dead_letters: Some(self.dead_letters().await?.len()),
                active_miners: Some(self.active_miners(&neurons).await?),
                verdicts: Some(self.memory.latest_first()),
                scoring_ms: Some(self.pace_ms.load(Ordering::Relaxed)).filter(|ms| *ms > 0),
                judge_trouble: self.judge_trouble(),
                ..status
            },
        })
    }

    /// How many submissions this process has settled, by their verdicts: `accepted`, `rejected`, `empty` or `failed`.
    pub fn settled_submissions(&self) -> BTreeMap<String, u64> {
        self.memory.settled.lock().clone()
    }

    /// How many tasks of other gateways this process has `taken`, and how many it has `returned`, or not because they were
    /// `refused` or `late`.
    pub fn borrowed_tasks(&self) -> BTreeMap<&'static str, u64> {
        self.memory.borrowed.lock().clone()
    }

    async fn active_miners(&self, neurons: &[Neuron]) -> PortResult<usize> {
        let now = self.now();
        let load = LoadSpec::keys(neurons.iter().map(|neuron| Key::Session(neuron.hotkey)));
        let view = self.ports.ledger.read(now, load).await?;
        let is_active = |neuron: &&Neuron| {
            view.session(&neuron.hotkey)
                .is_some_and(|(_, session)| now.ms_since(session.last_pull) < ACTIVE_MS)
        };
        Ok(neurons.iter().filter(is_active).count())
    }

    /// Runs a decision that may end tasks or settle submissions, and tells of those that it did.
    pub(crate) async fn transact<R: Send + 'static>(
        &self,
        now: UnixMs,
        load: LoadSpec,
        mut decide: impl FnMut(&View) -> Step<R> + Send + 'static,
    ) -> PortResult<R> {
        let news = Arc::new(Mutex::new(Vec::new()));
        let latest = Arc::clone(&news);
        let policy = self.policy;
        let decide = move |view: &View| {
            let step = decide(view);
            // The decision may run again, and then only its last run counts.
            *latest.lock() = match &step {
                Step::Commit { writes, .. } => {
                    writes.iter().filter_map(|write| news_of(view, write, now, &policy)).collect()
                }
                Step::Load(_) | Step::Reply(_) => Vec::new(),
            };
            step
        };
        let reply = transact(&*self.ports.ledger, self.decision_id(), now, load, decide).await?;
        let news = std::mem::take(&mut *news.lock());
        for news in news {
            self.act_on(news).await;
        }
        Ok(reply)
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
    match (write.key, item) {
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
    let (ended, outcome, reason) = match &task.state {
        TaskState::Open => return None,
        TaskState::Success { ended, .. } => (ended, "success", None),
        TaskState::Failure { ended, reason } => (ended, "failure", Some(reason.clone())),
    };
    Some(EndedTask {
        id,
        outcome,
        reason,
        miners: task.holders.len(),
        results: task.results.len(),
        open_secs: ended.ms_since(task.created) / 1000,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_verdict_is_forgotten_first() {
        let memory = Memory::new(UnixMs(0));
        for time in 0..=VERDICTS_MAX as u64 {
            let verdict = SettledSubmission {
                time,
                task: String::new(),
                miner: String::new(),
                verdict: "empty".to_owned(),
                score: None,
                models: None,
                reason: None,
            };
            memory.note(verdict);
        }
        let times: Vec<u64> = memory.latest_first().iter().map(|verdict| verdict.time).collect();
        assert_eq!(times, (1..=VERDICTS_MAX as u64).rev().collect::<Vec<_>>());
    }
}
