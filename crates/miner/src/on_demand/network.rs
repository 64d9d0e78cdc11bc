//! What the on-demand loop needs from its network, which is either behind HTTP or in the same process.

use std::time::Duration;

use async_trait::async_trait;
use sn17_core::policy::SubmissionRules;
use sn17_core::{Hotkey, TaskId};
use sn17_generator::Generator;
use sn17_teams::model::report::Report;
use sn17_wire::inputs::View;
use sn17_wire::synapse::ProtocolTask;
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::ending::Ending;
use crate::events::Event;
use crate::link::{Link, LinkError, MinerFeedback, Pulled, SubmitNotes};
use crate::requests;
use crate::thinning::FullObject;

pub(crate) type Reporter<'a> = &'a (dyn Fn(Event<'_>) + Sync);

/// A result and what accompanies it.
pub(crate) struct Delivery<'a> {
    pub(crate) task: &'a ProtocolTask,
    pub(crate) ending: &'a mut Ending,
    pub(crate) notes: SubmitNotes,
    pub(crate) full: &'a FullObject<'a>,
    pub(crate) rules: &'a SubmissionRules,
}

#[async_trait]
pub(crate) trait Network: Sync {
    /// Whether the host pays for waiting, so that a round must end while a service works.
    const IS_STEPWISE: bool;

    /// The hotkey by which the network knows the miner.
    fn miner(&self) -> Hotkey;

    /// `None` if the network is not on demand.
    fn heartbeat_interval(&self) -> Option<Duration>;

    /// Sends one heartbeat, without a retry.
    async fn send_heartbeat(&self, generator: &Generator, report: &Report) -> Result<Pulled, LinkError>;

    /// Pulls once one of the miner's `turns` is free. The turn lasts until the permit is dropped.
    async fn pull_in_turn<'a>(
        &self,
        turns: &'a Semaphore,
        generator: &Generator,
        is_heartbeat: bool,
        report: &Report,
        reporter: Reporter<'_>,
    ) -> Result<(Option<SemaphorePermit<'a>>, Pulled), LinkError>;

    /// `None` if the network does not have the view.
    async fn pull_view(&self, task: TaskId, view: View) -> Result<Option<Vec<u8>>, LinkError>;

    /// Stores the image that was generated from the task's text prompt.
    async fn submit_image(&self, task: TaskId, image: &[u8]) -> Result<(), LinkError>;

    async fn deliver(
        &self,
        delivery: Delivery<'_>,
        reporter: Reporter<'_>,
    ) -> Result<MinerFeedback, LinkError>;
}

#[async_trait]
impl Network for Link {
    const IS_STEPWISE: bool = false;

    fn miner(&self) -> Hotkey {
        self.identity()
    }

    fn heartbeat_interval(&self) -> Option<Duration> {
        Self::heartbeat_interval(self)
    }

    async fn send_heartbeat(&self, generator: &Generator, report: &Report) -> Result<Pulled, LinkError> {
        self.pull_for(generator, true, report).await
    }

    async fn pull_in_turn<'a>(
        &self,
        turns: &'a Semaphore,
        generator: &Generator,
        is_heartbeat: bool,
        report: &Report,
        reporter: Reporter<'_>,
    ) -> Result<(Option<SemaphorePermit<'a>>, Pulled), LinkError> {
        requests::pull_in_turn(turns, self, generator, is_heartbeat, report, &reporter).await
    }

    async fn pull_view(&self, task: TaskId, view: View) -> Result<Option<Vec<u8>>, LinkError> {
        Self::pull_view(self, task, view).await
    }

    async fn submit_image(&self, task: TaskId, image: &[u8]) -> Result<(), LinkError> {
        Self::submit_image(self, task, image).await
    }

    async fn deliver(
        &self,
        delivery: Delivery<'_>,
        reporter: Reporter<'_>,
    ) -> Result<MinerFeedback, LinkError> {
        let Delivery { task, ending, notes, full, rules } = delivery;
        requests::submit(self, task, ending, notes, Some(full), rules, &reporter).await
    }
}
