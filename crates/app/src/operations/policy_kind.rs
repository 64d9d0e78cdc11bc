//! Whether a network is on demand or a competition.
//!
//! A competition makes work for idle miners, which costs money with a rented generator. So no host starts one unasked over a
//! network that has been on demand.

use sn17_core::policy::Policy;

/// The two ways in which a network can run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PolicyKind {
    /// Miners work only for clients.
    OnDemand,
    /// Miners also get synthetic tasks and duels.
    Competition,
}

impl PolicyKind {
    pub const fn of(policy: &Policy) -> Self {
        if policy.on_demand.is_some() { Self::OnDemand } else { Self::Competition }
    }

    /// The word that data folders and backups note.
    pub const fn name(self) -> &'static str {
        match self {
            Self::OnDemand => "on-demand",
            Self::Competition => "competition",
        }
    }

    pub fn named(name: &str) -> Option<Self> {
        [Self::OnDemand, Self::Competition].into_iter().find(|kind| kind.name() == name)
    }
}
