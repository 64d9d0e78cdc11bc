//! Runs several loops over one queue and shuts them down.

use std::sync::Arc;
use std::time::Duration;

use sn17_app::App;
use sn17_jobs::{Remote, Work, work_off_remotely};
use tokio::sync::{RwLock, mpsc, watch};
use tokio::task::{JoinError, JoinSet};

use crate::heartbeat::Heartbeat;
use crate::protection::TaskProtection;

/// Maximum number of pairs that a duelist judges at the same time.
pub const PROCESSES_MAX: u16 = 64;
/// Default number of seconds that messages in progress get at shutdown. ECS allows at most 120 s (`stopTimeout`). On
/// EC2 Spot, those 120 s begin with a notice that comes earlier than the signal, so the template sets less there.
pub const DRAIN_SECS_DEFAULT: u64 = 110;
/// Time limit for returning all messages to the queue.
const GIVE_BACK_WITHIN: Duration = Duration::from_secs(5);

/// Several loops over one queue, each with its own [`Work`].
pub struct Fleet {
    pub app: Arc<App>,
    /// The work of each loop.
    pub work: Vec<Work>,
    /// Where the loops report that they are alive. It must have been made for the same number of loops as `work` has.
    pub heartbeat: Option<Arc<Heartbeat>>,
    /// How long messages in progress may take to finish at shutdown.
    pub drain: Duration,
    /// Keeps ECS from stopping the worker while a loop holds a message.
    pub protection: Option<TaskProtection>,
}

impl std::fmt::Debug for Fleet {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Fleet").field("loops", &self.work.len()).finish_non_exhaustive()
    }
}

/// Why a fleet did not shut down cleanly.
#[derive(Debug, thiserror::Error)]
pub enum FleetError {
    /// A loop ended without being told to, which is a bug in this program.
    #[error("a loop ended by itself")]
    LoopEnded(#[source] Option<JoinError>),
    /// Not all messages were returned to the queue in time; it delivers the rest again when their leases expire.
    #[error("the queue did not take back the unfinished jobs")]
    NotGivenBack,
}

impl Fleet {
    /// Works until `told` receives a message. Then the loops lease nothing more, and messages in progress may finish.
    /// After [`Fleet::drain`], or at a second message from `told`, the unfinished ones are returned to the queue, so
    /// that other workers can take them at once.
    ///
    /// # Errors
    /// If a loop fails, or messages cannot be returned to the queue in time.
    pub async fn run(self, told: mpsc::Receiver<()>) -> Result<(), FleetError> {
        let held = watch::Sender::new(0);
        let working = self.work_until(told, &held);
        let Some(protection) = &self.protection else { return working.await };
        tokio::select! {
            ended = working => ended,
            never = protection.follow(&held) => match never {},
        }
    }

    async fn work_until(
        &self,
        mut told: mpsc::Receiver<()>,
        held: &watch::Sender<usize>,
    ) -> Result<(), FleetError> {
        let (stop, stopped) = watch::channel(false);
        let (give_back, given_back) = watch::channel(false);
        let mut loops = self.start(&stopped, &given_back, held);
        tokio::select! {
            _ = told.recv() => {}
            ended = loops.join_next() => return Err(FleetError::LoopEnded(ended.and_then(Result::err))),
        }
        tracing::info!(drain_secs = self.drain.as_secs(), "stopping: running jobs may finish");
        stop.send_replace(true);
        tokio::select! {
            ended = all_ended(&mut loops) => return ended,
            () = tokio::time::sleep(self.drain) => {}
            _ = told.recv() => {}
        }
        tracing::warn!(loops.busy = loops.len(), "stopping: returning unfinished jobs to the queue");
        give_back.send_replace(true);
        let ended = tokio::time::timeout(GIVE_BACK_WITHIN, all_ended(&mut loops)).await;
        ended.map_err(|_elapsed| FleetError::NotGivenBack)?
    }

    fn start(
        &self,
        stopped: &watch::Receiver<bool>,
        given_back: &watch::Receiver<bool>,
        held: &watch::Sender<usize>,
    ) -> JoinSet<()> {
        let mut loops = JoinSet::new();
        let asking = Arc::new(RwLock::new(()));
        for (number, work) in self.work.iter().enumerate() {
            let heartbeat = self.heartbeat.clone();
            let beat = Box::new(move || {
                if let Some(heartbeat) = &heartbeat {
                    heartbeat.beat(number);
                }
            });
            let remote = Remote {
                give_back: given_back.clone(),
                asking: Arc::clone(&asking),
                beat,
                held: held.clone(),
            };
            let (app, stopped) = (Arc::clone(&self.app), stopped.clone());
            loops.spawn(work_off_remotely(app, work.clone(), stopped, remote));
        }
        loops
    }
}

async fn all_ended(loops: &mut JoinSet<()>) -> Result<(), FleetError> {
    while let Some(ended) = loops.join_next().await {
        ended.map_err(|error| FleetError::LoopEnded(Some(error)))?;
    }
    Ok(())
}
