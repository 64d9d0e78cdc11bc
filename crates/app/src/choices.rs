//! People's choices among the results of a task, and what the leaderboard makes of them.

mod choosing;
pub(crate) mod ranking;

use sn17_core::choices::Tally;

use crate::App;
use crate::ports::PortResult;
use crate::records::ONLY;

impl App {
    pub(crate) async fn tally(&self) -> PortResult<Tally> {
        Ok(self.record(ONLY).await?.unwrap_or_default())
    }
}
