//! A network whose miners work only for clients: who is present, how each performs, and tasks that nobody is left to answer.

mod arrivals;
mod pull;
mod refused;

use sn17_core::index::OpenQueue;
use sn17_core::ledger::{Change, Expect, LoadSpec, OpenPage, View, Write};
use sn17_core::on_demand::{Crowd, Performance, Presence};
use sn17_core::policy::OnDemandRules;
use sn17_core::pull::SEARCH_MAX;
use sn17_core::regime::Regime;
use sn17_core::state::{Item, Key, Submission, Task, TaskState};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_wire::ss58;

use crate::App;
use crate::ports::PortResult;
use crate::records::{self, Record};

pub(crate) use arrivals::Arrivals;
pub use pull::PullOptions;
pub use refused::Refused;

impl Record for Presence {
    const KIND: &'static str = "presence";

    fn expires(&self) -> Option<UnixMs> {
        Some(self.until)
    }
}

impl Record for Performance {
    const KIND: &'static str = "performance";
}

/// What must follow a commit. A crash in between costs one entry of a performance; the sweep and expiry make up for the rest.
pub(crate) enum FollowUp {
    Registered(Hotkey),
    Left(Hotkey),
    Submitted(Hotkey, TaskId),
    Settled(Hotkey, Box<Submission>),
    /// A task has changed, and is open.
    Changed(TaskId, Box<Task>),
}

impl FollowUp {
    /// Those of tasks come last, as they depend on the others.
    pub(crate) fn of(view: &View, writes: &[Write]) -> Vec<Self> {
        let (mut all, mut tasks) = (Vec::new(), Vec::new());
        for Write { key, expect, change, .. } in writes {
            let is_new = *expect == Expect::Absent;
            match (*key, change) {
                (Key::Session(hotkey), Change::Delete) => all.push(Self::Left(hotkey)),
                (Key::Session(hotkey), _) if is_new => all.push(Self::Registered(hotkey)),
                (Key::Submission(task, hotkey), Change::Put(Item::Submission(new), _)) => {
                    all.extend(is_new.then_some(Self::Submitted(hotkey, task)));
                    let has_changed =
                        view.submission(task, &hotkey).is_none_or(|(_, old)| old.state != new.state);
                    if has_changed && Performance::counts(view, task, new) {
                        all.push(Self::Settled(hotkey, Box::new(new.clone())));
                    }
                }
                (Key::Task(id), Change::Put(Item::Task(task), _)) if task.state == TaskState::Open => {
                    tasks.push(Self::Changed(id, Box::new(task.clone())));
                }
                _ => {}
            }
        }
        all.extend(tasks);
        all
    }
}

/// The oldest tasks of each queue.
struct OpenTasks {
    tasks: Vec<(TaskId, Task)>,
    is_complete: bool,
}

impl App {
    /// With rules, miners work only for clients.
    #[must_use]
    pub const fn with_on_demand(mut self, rules: Option<OnDemandRules>) -> Self {
        self.regime = Regime::new(rules);
        self
    }

    /// Holds a pull open until a task arrives. For the one process of a network, which sees every commit.
    #[must_use]
    pub fn with_held_pulls(mut self) -> Self {
        self.arrivals = Some(Arrivals::default());
        self
    }

    pub const fn on_demand(&self) -> Option<&OnDemandRules> {
        self.regime.presence_rules()
    }

    /// Gives all miners time to connect, after a start of the network's only process. Its open tasks would fail otherwise.
    pub async fn expect_miners(&self) -> PortResult<()> {
        let neurons = self.roster().await?;
        let all = neurons.iter().map(|neuron| self.follow_up(FollowUp::Registered(neuron.hotkey)));
        futures_util::future::try_join_all(all).await.map(drop)
    }

    pub(crate) async fn follow_up(&self, follow_up: FollowUp) -> PortResult<()> {
        let (Some(rules), now) = (self.regime.presence_rules(), self.now()) else { return Ok(()) };
        match follow_up {
            FollowUp::Registered(hotkey) => {
                let expected = |old| Some(Presence::expected(old, hotkey, now, rules));
                self.update_record(&ss58::encode(&hotkey), expected).await?;
            }
            FollowUp::Left(hotkey) => {
                self.delete_record::<Presence>(hotkey).await?;
                self.delete_record::<Performance>(hotkey).await?;
            }
            FollowUp::Submitted(hotkey, task) => {
                let free = |old: Option<Presence>| old?.after_submitting(task, now, rules);
                self.update_record(&ss58::encode(&hotkey), free).await?;
            }
            FollowUp::Settled(hotkey, submission) => {
                let add = |old: Option<Performance>| Some(old.unwrap_or_default().with(&submission));
                self.update_record(&ss58::encode(&hotkey), add).await?;
            }
            FollowUp::Changed(id, task) => {
                let crowd = self.crowd(rules).await?;
                if let Some(arrivals) = self.arrivals.as_ref().filter(|_| crowd.places(id, &task) > 0) {
                    arrivals.announce();
                }
                self.end_if_done(&crowd, id, &task).await?;
            }
        }
        Ok(())
    }

    /// Ends the open tasks whose miners have become absent or late.
    pub(crate) async fn end_abandoned_tasks(&self) -> PortResult<()> {
        let Some(rules) = self.regime.presence_rules() else { return Ok(()) };
        let open = self.oldest_open_tasks(SEARCH_MAX).await?.tasks;
        if !open.is_empty() {
            let crowd = self.crowd(rules).await?;
            for (id, task) in &open {
                self.end_if_done(&crowd, *id, task).await?;
            }
        }
        Ok(())
    }

    async fn end_if_done(&self, crowd: &Crowd, id: TaskId, task: &Task) -> PortResult<()> {
        if !crowd.is_done_with(id, task, &self.policy) {
            return Ok(());
        }
        let (crowd, policy) = (crowd.clone(), self.policy);
        self.transact(crowd.now, LoadSpec::keys([Key::Task(id)]), move |view| crowd.end(view, id, &policy))
            .await
    }

    async fn crowd(&self, rules: &OnDemandRules) -> PortResult<Crowd> {
        let now = self.now();
        Ok(Crowd::new(records::list(&*self.ports.ledger, now).await?.into_values(), now, *rules))
    }

    /// Each queue is read by itself, since a ledger may limit the queries of one read.
    async fn oldest_open_tasks(&self, limit: usize) -> PortResult<OpenTasks> {
        let read = |queue| {
            let open_tasks = vec![OpenPage { queue, after: None, limit }];
            self.ports.ledger.read(self.now(), LoadSpec { keys: Vec::new(), open_tasks })
        };
        let mut open = OpenTasks { tasks: Vec::new(), is_complete: true };
        for view in futures_util::future::try_join_all(OpenQueue::ALL.map(read)).await? {
            for (_, positions) in view.pages() {
                open.is_complete &= positions.len() < limit;
                open.tasks
                    .extend(positions.iter().filter_map(|at| Some((at.task, view.task(at.task)?.1.clone()))));
            }
        }
        Ok(open)
    }

    async fn delete_record<T: Record>(&self, hotkey: Hotkey) -> PortResult<()> {
        let (store, now, id) = (&*self.ports.ledger, self.now(), ss58::encode(&hotkey));
        let Some(found) = records::read::<T>(store, now, &id).await? else { return Ok(()) };
        records::write::<T>(store, now, &id, Some(found.rev), None).await.map(drop)
    }
}
