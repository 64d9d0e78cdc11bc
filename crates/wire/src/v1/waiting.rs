//! Why a task waits, and what the miners of a network on demand are doing.

use serde::{Deserialize, Serialize};
use sn17_core::on_demand::attendance::Availability;
use sn17_core::on_demand::waiting::Wait;
use sn17_core::{Hotkey, UnixMs};

use super::timestamp;

/// Number of miners that a waiting task lists.
const MINERS_MAX: usize = 8;

/// What an open task waits for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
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
#[non_exhaustive]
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
    /// The state of the miner with this name.
    #[must_use]
    pub fn new(name: String, availability: &Availability) -> Self {
        let plain =
            |state: &str| Self { name, state: state.to_owned(), cause: None, until: None, since: None };
        match availability {
            Availability::Ready => plain("ready"),
            Availability::Working => plain("working"),
            Availability::Paused(pause) => Self {
                cause: Some(pause.cause.clone()),
                until: pause.until.map(timestamp),
                ..plain("paused")
            },
            Availability::Away { since } => Self { since: since.map(timestamp), ..plain("away") },
        }
    }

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
    /// Explains why a task waits.
    pub fn new(wait: &Wait, fails_at: Option<UnixMs>, name_of: impl Fn(&Hotkey) -> String) -> Self {
        let listed = wait.holders.iter().chain(&wait.candidates).take(MINERS_MAX);
        let miners: Vec<MinerState> =
            listed.map(|(hotkey, availability)| MinerState::new(name_of(hotkey), availability)).collect();
        let blocked = wait.is_blocked();
        let reason = if wait.is_being_scored && wait.holders.is_empty() {
            "its objects are being scored and compared".to_owned()
        } else if miners.is_empty() && wait.has_choice {
            "none of the selected generators is available any more: cancel the task, and select another generator".to_owned()
        } else if miners.is_empty() {
            "no generator of this network supports the task: ask the operator to add one".to_owned()
        } else if blocked || wait.candidates.is_empty() {
            miners.iter().map(MinerState::words).collect::<Vec<_>>().join("; ")
        } else if let Some(awaited) = &wait.awaited {
            format!("it waits for {}, which is rated higher than the free generators", name_of(awaited))
        } else {
            "it waits for its turn".to_owned()
        };
        Self { reason, blocked, fails_at: fails_at.map(timestamp), miners, no_miner_online: false }
    }

    /// That of a task which was accepted on demand, by a network that is a competition now.
    #[must_use]
    pub fn for_competition() -> Self {
        let reason =
            "the network has become a competition, whose miners get the earlier tasks one by one".to_owned();
        Self { reason, blocked: false, fails_at: None, miners: Vec::new(), no_miner_online: false }
    }

    /// That of a competition's task while no miner is online. Released clients cancel a blocked task, so it is not blocked.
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
