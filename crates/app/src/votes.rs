//! Votes on the results of a task, and the ratings that the leaderboard derives from the votes.

mod casting;
pub(crate) mod ranking;

use sn17_teams::model::votes::tally::Tally;

use crate::App;
use crate::ports::PortResult;
use crate::records::ONLY;

pub(crate) async fn load_tally(app: &App) -> PortResult<Tally> {
    Ok(app.record(ONLY).await?.unwrap_or_default())
}
