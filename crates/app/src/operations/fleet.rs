//! Measures the work of a stack's scoring containers, and decides how many are wanted.

use sn17_core::ledger::QueueName;
use sn17_core::load::fleet::{Fleet, FleetRules, Load};
use sn17_core::load::slowdown::Slowdown;

use crate::App;
use crate::operations::status::notes::noted_pace;
use crate::ports::PortResult;
use crate::records::ONLY;

impl App {
    /// The number of containers that should run. Call this once a minute. `has_announced` says whether a container has recently
    /// announced itself to the queues' adapter.
    pub async fn wanted_workers(&self, rules: FleetRules, has_announced: bool) -> PortResult<u64> {
        let now = self.now();
        let load = measure(self, rules, has_announced).await?;
        let update = move |fleet: Option<Fleet>| Some(fleet.unwrap_or_default().after(load, rules, now));
        Ok(self.update_record(ONLY, update).await?.unwrap_or_default().wanted)
    }
}

async fn measure(app: &App, rules: FleetRules, has_announced: bool) -> PortResult<Load> {
    let queue = &app.ports.queue;
    // Only the built-in judge runs in the scoring containers.
    let queues: &[QueueName] = if app.has_built_in_judge {
        &[QueueName::Scoring, QueueName::Judging]
    } else {
        &[QueueName::Scoring]
    };
    let mut waiting = 0;
    let mut messages = 0;
    for &name in queues {
        waiting += queue.waiting(name).await?;
        messages += queue.backlog(name).await?;
    }
    let has_scored = noted_pace(app, 0).await.last_scored >= app.now();
    // Containers announce themselves only in a competition. Without a function, a score is a sign of them too.
    let has_worker = if rules.has_function {
        app.policy.makes_duels().then_some(has_announced)
    } else {
        Some(has_announced || has_scored)
    };
    let slows_miners = app.record::<Slowdown>(ONLY).await?.is_some_and(|slowdown| slowdown.delays_miners());
    Ok(Load { waiting, has_work: messages > 0 || has_scored, slows_miners, has_worker })
}
