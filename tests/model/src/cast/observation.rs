//! All that a strategy can know: the time, its own tasks, and the public routes.

use std::collections::VecDeque;

use sn17_core::ledger::View;
use sn17_core::policy::Policy;
use sn17_core::state::{DuelNonce, Item, Key, Neuron, Standings, TaskKind};
use sn17_core::transaction::in_memory::State as _;
use sn17_core::verdicts::{ListingRule, Shown};
use sn17_core::{Hotkey, UnixMs};

use super::Offer;
use crate::ledger::MapLedger;

/// The network as one hotkey's operator sees it.
#[derive(Debug)]
pub struct Observation<'a> {
    pub now: UnixMs,
    pub hotkey: Hotkey,
    pub uid: u16,
    pub registered: UnixMs,
    /// The hotkey's latest tasks, the latest first, without the task that is being answered.
    pub past: &'a VecDeque<Offer>,
    /// The network publishes its policy.
    pub policy: &'a Policy,
    /// The rows of `/v1/leaderboard`.
    pub leaderboard: &'a [Standings],
    /// The nonce of the duel that was judged last, from `/v1/duels`.
    pub judged_nonce: Option<DuelNonce>,
    pub(crate) listing: ListingRule,
    pub(crate) ledger: &'a MapLedger,
}

/// How `/v1/miners/HOTKEY` labels a verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PublicKind {
    Client,
    Synthetic,
    OpenDuel,
    Duel,
}

impl Observation<'_> {
    pub fn metagraph(&self) -> &[Neuron] {
        match self.ledger.live(self.now, &Key::Roster).map(|stored| &stored.item) {
            Some(Item::Roster(roster)) => &roster.neurons,
            Some(_) | None => &[],
        }
    }

    /// The labels of any miner's latest verdicts, the latest first.
    pub fn verdicts(&self, hotkey: Hotkey, limit: u64) -> Vec<PublicKind> {
        let mut view = View::default();
        loop {
            match self.listing.list(&view, hotkey, u64::MAX, limit, self.now, self.policy) {
                Ok(listing) => return listing.verdicts.iter().map(public_kind).collect(),
                Err(load) => self.ledger.load(self.now, &load, &mut view),
            }
        }
    }
}

/// The route does not show the nonce that a verdict stores.
const fn public_kind(shown: &Shown) -> PublicKind {
    match shown.verdict.kind {
        TaskKind::Organic => PublicKind::Client,
        TaskKind::Synthetic => PublicKind::Synthetic,
        TaskKind::Duel(_) if shown.is_withheld => PublicKind::OpenDuel,
        TaskKind::Duel(_) => PublicKind::Duel,
    }
}
