//! Reads items, and stages their writes. A decision writes each item at most once.

use super::{Decision, Interrupt, Transaction};
use crate::ledger::{Change, Effect, LoadSpec, OpenPage, View, Write};
use crate::state::{Duel, DuelNonce, Item, Key, Session, Submission};
use crate::{Hotkey, TaskId, UnixMs};

/// A write that has just been staged.
#[derive(Debug)]
pub struct Staged<'t>(&'t mut Write);

impl Staged<'_> {
    pub fn expiring(self, at: UnixMs) -> Self {
        self.with_expiry(Some(at))
    }

    /// `None` keeps the item until it is deleted.
    pub fn with_expiry(self, expiry: Option<UnixMs>) -> Self {
        if let Change::Put(_, expires) = &mut self.0.change {
            *expires = expiry;
        }
        self
    }

    /// Queues these messages in the same commit.
    pub fn causing(self, effects: impl IntoIterator<Item = Effect>) -> Self {
        self.0.effects.extend(effects);
        self
    }
}

impl<'a> Transaction<'a> {
    /// A view that contains these items and pages. A ledger allows [`LOADS_MAX`](crate::ledger::LOADS_MAX) loads, so ask for
    /// everything that is known to be needed at once.
    pub fn load(&self, spec: LoadSpec) -> Decision<&'a View> {
        let has_keys = spec.keys.iter().all(|key| self.items.has_loaded(key));
        let has_page = |page: &OpenPage| self.items.pages().iter().any(|(loaded, _)| loaded == page);
        if has_keys && spec.open_tasks.iter().all(has_page) {
            Ok(self.items)
        } else {
            Err(Interrupt::NeedsItems(spec))
        }
    }

    pub fn load_keys(&self, keys: impl IntoIterator<Item = Key>) -> Decision<&'a View> {
        self.load(LoadSpec::keys(keys))
    }

    /// Like [`Self::load_keys`], after the decision may have used up its loads. The host then reads all items again.
    pub fn load_extra(&self, keys: Vec<Key>) -> Decision<&'a View> {
        let has_keys = keys.iter().all(|key| self.items.has_loaded(key));
        if has_keys { Ok(self.items) } else { Err(Interrupt::NeedsExtraItems(LoadSpec::keys(keys))) }
    }

    pub fn session(&self, hotkey: Hotkey) -> Decision<Option<&'a Session>> {
        Ok(self.load_keys([Key::Session(hotkey)])?.session(&hotkey).map(|(_, session)| session))
    }

    pub fn submission(&self, id: TaskId, hotkey: Hotkey) -> Decision<Option<&'a Submission>> {
        let view = self.load_keys([Key::Submission(id, hotkey)])?;
        Ok(view.submission(id, &hotkey).map(|(_, submission)| submission))
    }

    pub fn duel(&self, nonce: DuelNonce) -> Decision<Option<&'a Duel>> {
        Ok(self.load_keys([Key::Duel(nonce)])?.duel(nonce).map(|(_, duel)| duel))
    }

    /// Writes an item, and keeps its expiry. The commit fails if the item has changed since it was loaded.
    pub fn put_item(&mut self, key: Key, item: Item) -> Staged<'_> {
        match self.items.get(&key) {
            Some(old) => self.stage(Write::replace(key, old, item)),
            None => self.create_item(key, item),
        }
    }

    pub fn put_session(&mut self, hotkey: Hotkey, session: Session) {
        self.put_item(Key::Session(hotkey), Item::Session(session));
    }

    /// Writes an item whose key is new, which needs no load. The commit fails if the item exists.
    pub fn create_item(&mut self, key: Key, item: Item) -> Staged<'_> {
        self.stage(Write::create(key, item, None))
    }

    /// Deletes a loaded item if it exists.
    pub fn delete_item(&mut self, key: Key) {
        self.changes.items.extend(self.items.get(&key).map(|old| Write::delete(key, old)));
    }

    /// The new value of an item, if this decision has written the item.
    pub fn staged(&self, key: Key) -> Option<&Item> {
        match &self.changes.items.iter().find(|write| write.key == key)?.change {
            Change::Put(item, _) => Some(item),
            Change::Delete => None,
        }
    }

    /// Whether this decision writes an item that did not exist.
    pub fn creates(&self, key: Key) -> bool {
        self.staged(key).is_some() && self.items.get(&key).is_none()
    }

    fn stage(&mut self, write: Write) -> Staged<'_> {
        Staged(self.changes.items.push_mut(write))
    }
}
