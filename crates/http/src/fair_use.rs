//! Limited resources, shared so that no holder can take what others need (IN-1).

use std::collections::HashMap;
use std::future::poll_fn;
use std::net::IpAddr;
use std::sync::Arc;
use std::task::{Poll, Waker};

use parking_lot::{Mutex, MutexGuard};
use sn17_core::Hotkey;
use sn17_core::fairness::may_take;
use sn17_core::state::KeyHash;

use crate::network;

/// A limited resource: bytes of memory, open files, connections.
#[derive(Debug)]
pub struct FairUse {
    whole: usize,
    taken: Mutex<Taken>,
}

#[derive(Debug, Default)]
struct Taken {
    free: usize,
    /// The amount that each holder has. Holders without any are removed, so it stays as small as the number of
    /// requests being served.
    by_holder: HashMap<Holder, usize>,
    /// Those who wait for a share. They try again whenever one is freed.
    waiting: Vec<Waker>,
}

/// Who a share is reserved for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Holder {
    /// The owner of an API key.
    Key(KeyHash),
    /// A registered miner. An unregistered hotkey is no holder, because anybody can make hotkeys.
    Miner(Hotkey),
    /// A sender known only by its address, of IPv6 by its first 64 bits.
    Address(IpAddr),
    /// A sender that cannot be told from others. Only the total limit applies to it.
    Unknown,
}

impl Holder {
    /// The holder for a sender that is known only by this address.
    #[must_use]
    pub fn of(address: IpAddr) -> Self {
        Self::Address(network(address))
    }
}

/// A reserved part of a resource. Dropping it frees the part.
#[derive(Debug)]
pub struct Reserved {
    of: Arc<FairUse>,
    holder: Holder,
    amount: usize,
}

/// Why a share cannot be reserved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shortage {
    /// There is too little left of the resource.
    Whole,
    /// This holder has so much already that too little would be left for others.
    Own,
}

impl FairUse {
    /// Creates a resource of this size, all of it free.
    #[must_use]
    pub fn new(whole: usize) -> Arc<Self> {
        Arc::new(Self { whole, taken: Mutex::new(Taken { free: whole, ..Taken::default() }) })
    }

    /// Reserves a share. A request for more than the whole resource gets the whole.
    ///
    /// # Errors
    /// If this amount is not available to this holder now.
    pub fn take(self: &Arc<Self>, holder: Holder, amount: usize) -> Result<Reserved, Shortage> {
        let mut share = Reserved { of: Arc::clone(self), holder, amount: 0 };
        share.grow(amount)?;
        Ok(share)
    }

    /// Reserves a share as soon as it is available to this holder.
    pub(crate) async fn wait_for(self: &Arc<Self>, holder: Holder, amount: usize) -> Reserved {
        poll_fn(|context| {
            // First, or a share that is freed in between would wake nobody.
            self.taken().waiting.push(context.waker().clone());
            self.take(holder, amount).map_or(Poll::Pending, Poll::Ready)
        })
        .await
    }

    /// How much is in use.
    pub fn used(&self) -> usize {
        self.whole - self.taken().free
    }

    fn taken(&self) -> MutexGuard<'_, Taken> {
        self.taken.lock()
    }
}

impl Reserved {
    /// Enlarges the share to `amount`. A larger share stays as it is.
    ///
    /// # Errors
    /// If this amount is not available to the holder now; the share stays as it is.
    pub fn grow(&mut self, amount: usize) -> Result<(), Shortage> {
        let amount = amount.min(self.of.whole);
        if amount <= self.amount {
            return Ok(());
        }
        let mut taken = self.of.taken();
        // Calculated as if the share were freed and reserved anew.
        let free = taken.free + self.amount;
        if amount > free {
            return Err(Shortage::Whole);
        }
        if self.holder != Holder::Unknown {
            let held = taken.by_holder.entry(self.holder).or_default();
            let others = *held - self.amount;
            if !may_take(others, amount, free) {
                return Err(Shortage::Own);
            }
            *held = others + amount;
        }
        taken.free = free - amount;
        self.amount = amount;
        Ok(())
    }

    /// Reduces the share to `amount`, and frees the rest.
    pub fn shrink(&mut self, amount: usize) {
        let surplus = self.amount.saturating_sub(amount);
        if surplus == 0 {
            return;
        }
        self.amount -= surplus;
        let mut taken = self.of.taken();
        taken.free += surplus;
        if let Some(held) = taken.by_holder.get_mut(&self.holder) {
            *held -= surplus;
            if *held == 0 {
                taken.by_holder.remove(&self.holder);
            }
        }
        let waiting = std::mem::take(&mut taken.waiting);
        drop(taken);
        waiting.into_iter().for_each(Waker::wake);
    }
}

impl Drop for Reserved {
    fn drop(&mut self) {
        self.shrink(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE: Holder = Holder::Miner(Hotkey([1; 32]));
    const OTHER: Holder = Holder::Miner(Hotkey([2; 32]));

    #[test]
    fn shares_come_back() {
        let shares = FairUse::new(10);
        let first = shares.take(ONE, 6).unwrap();
        assert_eq!(shares.take(OTHER, 5).unwrap_err(), Shortage::Whole);
        let second = shares.take(OTHER, 4).unwrap();
        assert_eq!(shares.used(), 10);
        drop(first);
        assert_eq!(shares.take(ONE, 99).unwrap_err(), Shortage::Whole, "all of it is not free");
        drop(second);
        assert!(shares.take(ONE, 99).is_ok(), "all of it is enough");
        assert_eq!((shares.used(), shares.taken().by_holder.len()), (0, 0));
    }

    #[test]
    fn nobody_holds_more_than_is_left_for_others() {
        let shares = FairUse::new(12);
        let take = |holder| {
            let mut held = Vec::new();
            while let Ok(share) = shares.take(holder, 1) {
                held.push(share);
            }
            held
        };
        let (one, other) = (take(ONE), take(OTHER));
        assert_eq!((one.len(), other.len()), (6, 3));
        assert_eq!(shares.take(ONE, 1).unwrap_err(), Shortage::Own);
        let third = take(Holder::Key(KeyHash([3; 32])));
        assert_eq!(third.len(), 1, "there is something for whoever comes next");
        drop(one);
        assert_eq!(take(OTHER).len(), 2);
        assert_eq!(take(Holder::Unknown).len(), 8, "who cannot be told from others is bounded by the whole");
    }

    #[test]
    fn shares_grow_and_shrink() {
        let shares = FairUse::new(10);
        let mut share = shares.take(ONE, 3).unwrap();
        let other = shares.take(OTHER, 2).unwrap();
        assert_eq!(share.grow(9), Err(Shortage::Whole));
        assert_eq!((share.grow(8), share.grow(5), shares.used()), (Ok(()), Ok(()), 10));
        drop(other);
        assert_eq!((share.grow(99), shares.used()), (Ok(()), 10), "a single one may be the whole");
        share.shrink(3);
        share.shrink(5);
        assert_eq!(shares.used(), 3, "it does not grow by shrinking");
        let second = shares.take(ONE, 2).unwrap();
        assert_eq!(share.grow(5), Err(Shortage::Own), "with what else its holder has");
        drop((share, second));
        assert_eq!((shares.used(), shares.taken().by_holder.len()), (0, 0));
    }
}
