//! The network as a stack's generator reaches it: by calling the use cases in its own process.

use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use sn17_app::ports::PortError;
use sn17_app::{App, AssignedTask, Mode, PullAnswer, PullOptions};
use sn17_core::submit::SubmitReply;
use sn17_core::{Hotkey, TaskId};
use sn17_generator::Generator;
use sn17_teams::model::queue::presence::Abilities;
use sn17_teams::model::report::Report;
use sn17_wire::inputs::{TaskInputs, View};
use sn17_wire::synapse::{AnswerError, PromptKind, ProtocolTask, PullTaskReply, SUCCESS};
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::ending::Ending;
use crate::events::Event;
use crate::link::{LinkError, MinerFeedback, Pulled, with_limits};
use crate::on_demand::network::{Delivery, Network, Reporter};

pub(super) struct LocalNetwork<'a> {
    pub(super) app: &'a App,
    pub(super) hotkey: Hotkey,
}

impl LocalNetwork<'_> {
    /// Without a generator, the miner claims both kinds of task, so that no task fails while the generator is being repaired.
    pub(super) async fn pull(
        &self,
        generator: Option<&Generator>,
        is_heartbeat: bool,
        report: &Report,
    ) -> Result<Pulled, LinkError> {
        self.check_not_paused().await?;
        let wants = |kind| generator.is_none_or(|generator| generator.wants(kind));
        let mut abilities = Abilities::default();
        abilities.texts = wants(PromptKind::Text);
        abilities.pictures = wants(PromptKind::Image);
        // A miner without heartbeats keeps its task through a long silence. The silence after a dead invocation must not pass
        // the task to another generator, which would pay again.
        abilities.heartbeats = false;
        abilities.paid = true;
        let report = generator.map_or_else(|| report.clone(), |generator| with_limits(report, generator));
        let report = report.with_plain_texts();
        let capabilities = generator.map(Generator::capabilities);
        let options = PullOptions { abilities, capabilities, is_heartbeat, report, ..PullOptions::default() };
        let running = options.running().collect();
        let answer =
            Box::pin(self.app.pull_within(self.hotkey, options, |_| true)).await.map_err(unavailable)?;
        let withdrawn_jobs = self.app.withdrawn_jobs(running).await;
        Ok(match answer {
            PullAnswer::Wait { cooldown_until, is_withdrawn, .. } => Pulled {
                reply: PullTaskReply { cooldown_until, ..PullTaskReply::default() },
                inputs: TaskInputs::default(),
                is_withdrawn: is_withdrawn.then_some(true),
                takes_late_object: false,
                withdrawn_jobs,
            },
            PullAnswer::Task(task) => Pulled {
                inputs: task.inputs.clone(),
                is_withdrawn: Some(task.is_withdrawn),
                takes_late_object: task.takes_late_object,
                withdrawn_jobs,
                reply: PullTaskReply { task: Some(protocol_task(task)), ..PullTaskReply::default() },
            },
        })
    }

    /// The router makes this check for other miners.
    async fn check_not_paused(&self) -> Result<(), LinkError> {
        if self.app.switches().await.map_err(unavailable)?.mode >= Mode::Paused {
            return Err(refusal("the operator has paused the network".to_owned()));
        }
        Ok(())
    }
}

pub(super) fn protocol_task(task: AssignedTask) -> ProtocolTask {
    let kind = if task.is_image { PromptKind::Image } else { PromptKind::Text };
    ProtocolTask { kind, id: task.id.to_string(), prompt: task.prompt, seed: task.seed }
}

#[async_trait]
impl Network for LocalNetwork<'_> {
    const IS_STEPWISE: bool = true;

    fn miner(&self) -> Hotkey {
        self.hotkey
    }

    fn heartbeat_interval(&self) -> Option<Duration> {
        self.app.on_demand().map(|rules| Duration::from_secs(rules.absent_secs) / 6)
    }

    async fn send_heartbeat(&self, generator: &Generator, report: &Report) -> Result<Pulled, LinkError> {
        self.pull(Some(generator), true, report).await
    }

    async fn pull_in_turn<'a>(
        &self,
        _turns: &'a Semaphore,
        generator: &Generator,
        is_heartbeat: bool,
        report: &Report,
        _reporter: Reporter<'_>,
    ) -> Result<(Option<SemaphorePermit<'a>>, Pulled), LinkError> {
        Ok((None, self.pull(Some(generator), is_heartbeat, report).await?))
    }

    async fn pull_view(&self, task: TaskId, view: View) -> Result<Option<Vec<u8>>, LinkError> {
        let image = self.app.view_for_miner(self.hotkey, task, view, |_| true).await.map_err(unavailable)?;
        Ok(image.map(Vec::from))
    }

    async fn submit_image(&self, task: TaskId, image: &[u8]) -> Result<(), LinkError> {
        if !self.app.expects_generated_image(self.hotkey, task).await.map_err(unavailable)? {
            return Ok(());
        }
        self.app
            .store_generated_image(self.hotkey, task, Bytes::copy_from_slice(image))
            .await
            .map_err(unavailable)
    }

    async fn deliver(
        &self,
        delivery: Delivery<'_>,
        reporter: Reporter<'_>,
    ) -> Result<MinerFeedback, LinkError> {
        let Delivery { task, ending, mut notes, full, .. } = delivery;
        self.check_not_paused().await?;
        let mut spz = Bytes::new();
        if let Ending::Object(object, _) = ending {
            full.warn_if_thinned(object, &mut notes.warnings);
            spz = Bytes::copy_from_slice(object);
        }
        let Report { error, warnings, .. } =
            Report { error: notes.error, warnings: notes.warnings, ..Report::default() }.with_plain_texts();
        let source_mesh =
            notes.source_mesh.map(|mesh| self.app.announcement(mesh.bytes as u64, Some(&mesh.ticket)));
        let notes = sn17_app::SubmitNotes { source_mesh, error, spent: notes.spent, warnings };
        let id = task.id.parse().map_err(|_| refusal(format!("{} is not a task ID", task.id)))?;
        let reply = Box::pin(self.app.submit_unsigned(self.hotkey, id, &task.prompt, spz, &notes)).await;
        let (message, ticket) = match reply.map_err(unavailable)? {
            SubmitReply::Taken { .. } => {
                (format!("{SUCCESS}; verdict pending"), notes.source_mesh.map(|mesh| mesh.ticket))
            }
            SubmitReply::Ignored { reason } => (format!("Unchanged: {reason}"), None),
            SubmitReply::Closed | SubmitReply::NoTask | SubmitReply::Unregistered => {
                ("Unchanged: the miner does not hold this task".to_owned(), None)
            }
        };
        let feedback =
            MinerFeedback { feedback: None, cooldown_until: 0, message, models: None, remedy: None, ticket };
        reporter(Event::Answered(task, &feedback));
        Ok(feedback)
    }
}

fn unavailable(error: PortError) -> LinkError {
    refusal(error.to_string())
}

fn refusal(message: String) -> LinkError {
    AnswerError::Refused { status: 503, message }.into()
}
