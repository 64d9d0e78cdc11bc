//! Looks at a task after it has changed, and ends it if no miner can add to it.

use futures_util::future::try_join;
use sn17_core::TaskId;
use sn17_core::ledger::{LoadSpec, View};
use sn17_core::on_demand::chosen::ChosenMiners;
use sn17_core::policy::OnDemandRules;
use sn17_core::state::{Key, TaskState};
use sn17_domain::queue::review;

use super::arrivals::Arrivals;
use crate::App;
use crate::ports::PortResult;
use crate::transaction::{apply_rule, transact_at};

impl App {
    /// For use cases that have just changed a task. Their work is done whatever happens here: the sweep looks at the task too.
    pub(crate) async fn review_after_commit(&self, id: TaskId) {
        self.try_to_review(id, false).await;
    }

    /// The same for a task that has just been accepted. It fails at once if no miner could ever take it.
    pub(crate) async fn review_new_task(&self, id: TaskId) {
        self.try_to_review(id, true).await;
    }

    /// Wakes the pulls that are held open.
    pub(super) fn announce_place(&self) {
        self.arrivals.iter().for_each(Arrivals::announce);
    }

    async fn try_to_review(&self, id: TaskId, is_new: bool) {
        let Some(rules) = self.regime.presence_rules() else { return };
        if let Err(error) = Box::pin(self.load_and_review(id, is_new, rules)).await {
            tracing::warn!(task.id = %id, %error, "nobody knows yet whether a task has miners left to wait for");
        }
    }

    async fn load_and_review(&self, id: TaskId, is_new: bool, rules: &OnDemandRules) -> PortResult<()> {
        let load = LoadSpec::keys([Key::Task(id)]);
        let (view, crowd) =
            try_join(self.ports.ledger.read(self.now(), load.clone()), self.crowd(rules)).await?;
        let Some((_, task)) = view.task(id).filter(|(_, task)| task.state == TaskState::Open) else {
            return Ok(());
        };
        let mut chosen = ChosenMiners::default();
        self.load_choices(vec![(id, task.owner)], &mut chosen).await?;
        let crowd = crowd.with_chosen(chosen);
        if is_new && crowd.is_hopeless(id, task) {
            let (now, policy) = (crowd.now, self.policy);
            return apply_rule(self, now, load, move |view: &View| crowd.refuse(view, id, &policy)).await;
        }
        if crowd.places(id, task) > 0 {
            self.announce_place();
        }
        let task = task.clone();
        transact_at(self, crowd.now, move |tx| review::review(tx, &crowd, id, &task)).await
    }
}
