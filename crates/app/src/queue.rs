//! Which miners are online, and the queue of an on-demand network: which tasks the miners get, and when a task ends.

pub(crate) mod allowed_miners;
pub(crate) mod arrivals;
pub(crate) mod follow_up;
mod handover;
pub(crate) mod miners;
pub(crate) mod online;
pub(crate) mod open_tasks;
pub(crate) mod pull;
pub(crate) mod review;
mod search;
pub(crate) mod upkeep;

use sn17_core::policy::OnDemandRules;

use crate::App;
use crate::queue::arrivals::Arrivals;

impl App {
    /// Holds pulls open until a task arrives. Only for a single-process network, because the process must see every commit.
    #[must_use]
    pub fn with_held_pulls(mut self) -> Self {
        self.arrivals = Some(Arrivals::default());
        self
    }

    pub fn on_demand(&self) -> Option<&OnDemandRules> {
        self.policy.presence_rules()
    }
}
