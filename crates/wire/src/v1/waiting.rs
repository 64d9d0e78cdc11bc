//! Why a task waits, and what the miners of a network on demand are doing.

use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;

use super::timestamp;

/// What an open task waits for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Waiting {
    /// A description for users.
    pub reason: String,
    /// Whether nothing happens until a miner comes back or its pause ends.
    pub blocked: bool,
    /// When the task fails if no miner has delivered by then. Downtime of the network is added later.
    pub fails_at: Option<String>,
    /// Up to eight miners that have the task or could take it.
    pub miners: Vec<MinerState>,
    /// True if no miner of a competition is online. `blocked` stays false then, because a miner may pull at any moment.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub no_miner_online: bool,
}

/// What a miner is doing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MinerState {
    /// The miner's name, or its hotkey if it has no name.
    pub name: String,
    /// `ready`, `working`, `paused` or `away`.
    pub state: String,
    /// Why it is paused, or takes only one kind of task at the moment.
    pub cause: Option<String>,
    /// When the pause or restriction ends, if known.
    pub until: Option<String>,
    /// When an offline miner was last seen. Null if the miner has never been seen.
    pub since: Option<String>,
}

impl MinerState {
    /// What there is to say besides its state, such as "20 of 20 paid calls used, until 00:00 UTC".
    #[must_use]
    pub fn detail(&self) -> Option<String> {
        match (&self.cause, &self.until, &self.since) {
            (Some(cause), Some(until), _) => Some(format!("{cause}, until {} UTC", time_of_day(until))),
            (Some(cause), None, _) => Some(cause.clone()),
            (None, _, Some(since)) => {
                let day = since.split('T').next().unwrap_or_default();
                Some(format!("last seen on {day} at {} UTC", time_of_day(since)))
            }
            (None, _, None) => (self.state == "away").then(|| "it has not been seen yet".to_owned()),
        }
    }

    /// Its name, state and detail as a sentence.
    #[must_use]
    pub fn words(&self) -> String {
        let detail = self.detail().map(|detail| format!(": {detail}")).unwrap_or_default();
        format!("{} is {}{detail}", self.name, self.state)
    }
}

impl Waiting {
    /// That of a task which was accepted on demand, by a network that is a competition now.
    #[must_use]
    pub fn for_competition() -> Self {
        let reason =
            "the network has become a competition, whose miners get the earlier tasks one by one".to_owned();
        Self { reason, blocked: false, fails_at: None, miners: Vec::new(), no_miner_online: false }
    }

    /// That of a competition's task while no miner is online. Clients may cancel a blocked task, so it is not blocked.
    #[must_use]
    pub fn without_miners(fails_at: UnixMs) -> Self {
        Self {
            reason: "no miner is online: the task fails unless a miner returns soon, so tell the network's operator".to_owned(),
            blocked: false,
            fails_at: Some(timestamp(fails_at)),
            miners: Vec::new(),
            no_miner_online: true,
        }
    }
}

/// `08:15:00` as `08:15`, of a time of RFC 3339.
fn time_of_day(timestamp: &str) -> &str {
    let time = timestamp.split_once('T').map_or(timestamp, |(_, time)| time.trim_end_matches('Z'));
    time.strip_suffix(":00").unwrap_or(time)
}
