//! The items that were written last, in memory. Nearly every request reads some of them, and to find and decode their rows
//! takes many times as long.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::RwLock;
use sn17_core::ledger::Stored;
use sn17_core::state::Key;

/// Items of each generation. Two of them take some 25 MB.
const ITEMS_MAX: usize = 16_384;

/// Items as they were committed. Only the writer changes them, after each commit and before it answers: who reads an item
/// here sees at least what the last answer was about.
#[derive(Debug, Default)]
pub(crate) struct Recent(RwLock<Generations>);

#[derive(Debug, Default)]
struct Generations {
    young: HashMap<Key, Arc<Stored>>,
    old: HashMap<Key, Arc<Stored>>,
}

impl Recent {
    /// An item, expired or not. None says nothing: it may be among the rows.
    pub(crate) fn get(&self, key: &Key) -> Option<Arc<Stored>> {
        let items = self.0.read();
        items.young.get(key).or_else(|| items.old.get(key)).cloned()
    }

    /// Takes over what was committed: new states of items, and none for those deleted.
    pub(crate) fn replace(&self, written: impl IntoIterator<Item = (Key, Option<Arc<Stored>>)>) {
        let mut items = self.0.write();
        for (key, stored) in written {
            items.old.remove(&key);
            match stored {
                Some(stored) => items.young.insert(key, stored),
                None => items.young.remove(&key),
            };
        }
        if items.young.len() >= ITEMS_MAX {
            // The older table is used again, so that none has to grow.
            let Generations { young, old } = &mut *items;
            std::mem::swap(young, old);
            young.clear();
        }
    }
}

#[cfg(test)]
mod tests {
    use sn17_core::Hotkey;
    use sn17_core::ledger::DecisionId;
    use sn17_core::state::Item;

    use super::*;
    use crate::conformance::samples::session;

    fn key(number: usize) -> Key {
        let mut hotkey = [0; 32];
        hotkey[..8].copy_from_slice(&number.to_le_bytes());
        Key::Session(Hotkey(hotkey))
    }

    fn stored(rev: u64) -> Option<Arc<Stored>> {
        let item = Item::Session(session(0));
        Some(Arc::new(Stored { rev, decision: DecisionId(1), expires: None, item }))
    }

    #[test]
    fn the_last_state_counts_and_memory_is_bounded() {
        let recent = Recent::default();
        recent.replace([(key(0), stored(1)), (key(1), stored(1))]);
        // The first items become the old generation.
        recent.replace((2..ITEMS_MAX).map(|number| (key(number), stored(1))));
        recent.replace([(key(0), stored(2)), (key(1), None)]);
        assert_eq!(recent.get(&key(0)).unwrap().rev, 2);
        assert_eq!(recent.get(&key(1)), None);
        assert_eq!(recent.get(&key(2)).unwrap().rev, 1);
        recent.replace((0..3 * ITEMS_MAX).map(|number| (key(ITEMS_MAX + number), stored(1))));
        assert_eq!(recent.get(&key(2)), None);
        let items = recent.0.read();
        assert!(items.young.is_empty());
    }
}
