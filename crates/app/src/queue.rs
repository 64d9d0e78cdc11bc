//! A network whose miners work only for clients: who its miners are, which tasks they get, and when those end.

pub(crate) mod allowed_miners;
pub(crate) mod arrivals;
pub(crate) mod follow_up;
pub(crate) mod handover;
pub(crate) mod miners;
pub(crate) mod open_tasks;
pub(crate) mod pull;
pub(crate) mod review;
pub(crate) mod search;
pub(crate) mod upkeep;

use sn17_core::policy::OnDemandRules;
use sn17_core::regime::Regime;

use crate::App;
use crate::queue::arrivals::Arrivals;

impl App {
    /// With rules, miners work only for clients.
    #[must_use]
    pub const fn with_on_demand(mut self, rules: Option<OnDemandRules>) -> Self {
        self.regime = Regime::new(rules);
        self
    }

    /// Holds a pull open until a task arrives. For the one process of a network, which sees every commit.
    #[must_use]
    pub fn with_held_pulls(mut self) -> Self {
        self.arrivals = Some(Arrivals::default());
        self
    }

    pub const fn on_demand(&self) -> Option<&OnDemandRules> {
        self.regime.presence_rules()
    }
}
