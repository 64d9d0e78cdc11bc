//! How a generator learns whether its object is still wanted.

use futures_util::future::BoxFuture;
use sn17_core::on_demand::paid_job::Demand;
use tokio::sync::watch;

use crate::failure::{Unavailable, Withdrawn};

/// Asks the network now. None if that does not answer.
pub type Ask<'a> = &'a (dyn Fn() -> BoxFuture<'a, Option<Demand>> + Sync);

/// The standing of one task. The default is wanted for good.
#[derive(Default)]
#[expect(missing_debug_implementations, reason = "it holds a closure")]
pub struct Order<'a> {
    /// The network's last word.
    pub latest: Option<watch::Receiver<Demand>>,
    /// Without it, the last word also allows a paid request.
    pub ask: Option<Ask<'a>>,
}

impl Order<'_> {
    pub(crate) fn latest(&self) -> Demand {
        self.latest.as_ref().map_or(Demand::Wanted, |latest| *latest.borrow())
    }

    /// What the network says at this moment, before money is spent.
    pub(crate) async fn confirmed(&self) -> anyhow::Result<Demand> {
        let Some(ask) = self.ask else { return Ok(self.latest()) };
        let unknown =
            || Unavailable("the network does not say whether the task is still wanted".to_owned()).into();
        ask().await.ok_or_else(unknown)
    }

    /// Gives up work that can be dropped at any time, as soon as the task is gone.
    pub(crate) async fn unless_gone<T>(
        &self,
        work: impl Future<Output = anyhow::Result<T>>,
    ) -> anyhow::Result<T> {
        let Some(mut latest) = self.latest.clone() else { return work.await };
        let gone = async { latest.wait_for(|demand| *demand == Demand::Gone).await.map(drop) };
        tokio::select! {
            biased;
            Ok(()) = gone => Err(Withdrawn.into()),
            done = work => done,
        }
    }
}
