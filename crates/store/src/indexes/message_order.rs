//! The order in which a queue's messages are delivered.

use std::collections::BTreeSet;
use std::ops::Bound::{Excluded, Unbounded};

use sn17_core::UnixMs;

/// Set in the number of a message that is background work. Numbers are stored, so the class survives a restart.
pub(crate) const BACKGROUND_BIT: u64 = 1 << 63;

/// The time from which a message is visible, and its number.
type Entry = (UnixMs, u64);

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct MessageOrder {
    pub(super) clients: BTreeSet<Entry>,
    background: BTreeSet<Entry>,
}

impl MessageOrder {
    pub(super) fn of(entries: Vec<Entry>) -> Self {
        let (background, clients): (Vec<Entry>, Vec<Entry>) =
            entries.into_iter().partition(|(_, number)| is_background(*number));
        Self { clients: BTreeSet::from_iter(clients), background: BTreeSet::from_iter(background) }
    }

    pub(super) fn len(&self) -> usize {
        self.clients.len() + self.background.len()
    }

    pub(super) fn next_visible(&self) -> Option<UnixMs> {
        self.clients.first().into_iter().chain(self.background.first()).map(|&(at, _)| at).min()
    }

    pub(super) fn visible(&self, now: UnixMs, max: usize) -> Vec<Entry> {
        let last = (now, u64::MAX);
        self.clients.range(..=last).chain(self.background.range(..=last)).take(max).copied().collect()
    }

    /// Like [`Self::visible`], after the messages that are hidden beyond `horizon`. Those would starve behind a backlog.
    pub(super) fn deliverable(&self, now: UnixMs, horizon: UnixMs, max: usize) -> Vec<Entry> {
        let (due, stranded) = (..=(now, u64::MAX), (Excluded((horizon, u64::MAX)), Unbounded));
        let classes = [&self.clients, &self.background].into_iter();
        classes.flat_map(|class| class.range(stranded).chain(class.range(due))).take(max).copied().collect()
    }

    /// The entries of the class that a message belongs to.
    pub(super) const fn class_mut(&mut self, number: u64) -> &mut BTreeSet<Entry> {
        if is_background(number) { &mut self.background } else { &mut self.clients }
    }
}

const fn is_background(number: u64) -> bool {
    number & BACKGROUND_BIT != 0
}
