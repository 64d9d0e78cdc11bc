//! One attempt at a job: a submission to score, or results to compare.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use sn17_app::ports::{Delivery, Disposition, PortResult};
use sn17_app::{App, Examined, Judge, Scorer, Weighed};
use sn17_core::ledger::QueueName;

/// Maximum number of tries of one step when a port fails; the lease is kept meanwhile.
const PORT_TRIES_MAX: u32 = 30;
/// Pause between two of these tries.
const PORT_PAUSE: Duration = Duration::from_secs(2);

/// A kind of work, with the port that does it.
#[derive(Clone)]
pub enum Work {
    Scoring(Arc<dyn Scorer>),
    /// Compares results: the judge does, or without one their metrics.
    Judging(Option<Arc<dyn Judge>>),
}

impl fmt::Debug for Work {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Scoring(_) => "Scoring",
            Self::Judging(_) => "Judging",
        })
    }
}

impl Work {
    /// The queue that it comes from.
    pub const fn queue(&self) -> QueueName {
        match self {
            Self::Scoring(_) => QueueName::Scoring,
            Self::Judging(_) => QueueName::Judging,
        }
    }

    pub(crate) fn visibility_secs(&self, app: &App) -> u32 {
        match self {
            Self::Scoring(_) => app.policy().submissions.visibility_secs,
            Self::Judging(_) => app.policy().judge.visibility_secs,
        }
    }

    pub(crate) async fn until_ready(&self) {
        let Self::Scoring(scorer) = self else { return };
        while let Err(secs) = scorer.get_ready().await {
            tokio::time::sleep(Duration::from_secs(secs)).await;
        }
    }

    /// Processes a delivery. If a port fails, only the failed step is repeated: such a failure is not the delivery's
    /// fault and must not use up its attempts, and nothing is scored or judged twice.
    pub(crate) async fn attempt(&self, app: &App, delivery: &Delivery) -> PortResult<Disposition> {
        let outcome = self.process(app, delivery).await;
        app.leave_note(self.queue()).await;
        outcome
    }

    async fn process(&self, app: &App, delivery: &Delivery) -> PortResult<Disposition> {
        match self {
            Self::Scoring(scorer) => match until_it_succeeds(|| app.examine(delivery, &**scorer)).await? {
                Examined::Over(disposition) => Ok(disposition),
                Examined::Concluded(conclusion) => until_it_succeeds(|| app.conclude(&conclusion)).await,
            },
            Self::Judging(judge) => {
                match until_it_succeeds(|| app.weigh(delivery, judge.as_deref())).await? {
                    Weighed::Over(disposition) => Ok(disposition),
                    Weighed::Found(judgement) => {
                        until_it_succeeds(|| app.pronounce(&judgement)).await?;
                        Ok(Disposition::Done)
                    }
                }
            }
        }
    }
}

/// Repeats a step while a port fails, up to [`PORT_TRIES_MAX`] times.
async fn until_it_succeeds<T, F>(mut step: impl FnMut() -> F) -> PortResult<T>
where
    F: Future<Output = PortResult<T>>,
{
    let mut tries = 1;
    loop {
        match step().await {
            Err(error) if tries < PORT_TRIES_MAX => {
                tracing::warn!(%error, tries, "a storage or queue operation failed, trying again");
                tries += 1;
                tokio::time::sleep(PORT_PAUSE).await;
            }
            outcome => return outcome,
        }
    }
}
