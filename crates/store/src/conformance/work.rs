//! Handling a delivery as a worker does, without its retries.

use sn17_app::ports::{Delivery, PortResult};
use sn17_app::{App, Disposition, Examined, Judge, Scorer, Weighed};

/// Has a submission scored and settled.
pub async fn score(app: &App, delivery: &Delivery, scorer: &dyn Scorer) -> PortResult<Disposition> {
    match app.examine(delivery, scorer).await? {
        Examined::Over(disposition) => Ok(disposition),
        Examined::Concluded(conclusion) => app.conclude(&conclusion).await,
    }
}

/// Has two results compared, and lets the verdict take effect.
pub async fn judge(app: &App, delivery: &Delivery, judge: &dyn Judge) -> PortResult<Disposition> {
    match app.weigh(delivery, Some(judge)).await? {
        Weighed::Over(disposition) => Ok(disposition),
        Weighed::Found(judgement) => app.pronounce(&judgement).await.map(|()| Disposition::Done),
    }
}
