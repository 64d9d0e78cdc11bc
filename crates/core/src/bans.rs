//! The operator's bans of hotkeys and coldkeys (AU-8).
//!
//! The bans are one record. They are not copied into sessions, which a refresh of the roster replaces, and which an edge may write.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::record::keys;
use crate::state::Neuron;
use crate::transaction::{Decision, Transaction};
use crate::{Hotkey, UnixMs};

/// Maximum number of entries, including lifted bans. Only a restore exceeds it, because a restore must lose no entry.
pub const ENTRIES_MAX: usize = 256;
pub const REASON_BYTES_MAX: usize = 200;
/// Maximum size of the JSON of [`ENTRIES_MAX`] entries. JSON escapes a character of a reason in at most two bytes.
pub const JSON_BYTES_MAX: usize = ENTRIES_MAX * (2 * REASON_BYTES_MAX + 128);
/// Precedes the reason in the response to a banned miner.
pub const REFUSAL_PREFIX: &str = "banned: ";

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bans {
    /// By hotkey or coldkey. An address does not show which of the two it is, so a ban applies to both.
    entries: BTreeMap<Hotkey, Entry>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ban {
    pub reason: String,
    pub at: UnixMs,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Entry {
    Banned(Ban),
    /// Keeps the restore of an older backup from bringing the ban back.
    Lifted {
        at: UnixMs,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BanRejection {
    /// The miner protocol carries the reason in a header, which has no other characters.
    #[error("a ban's reason must have 1 to {REASON_BYTES_MAX} printable ASCII characters")]
    BadReason,
    #[error(
        "this network has reached its limit of {ENTRIES_MAX} bans: lift a ban with `sn17 miners unban ADDRESS`"
    )]
    Full,
    #[error(
        "this address is not banned: `sn17 miners bans` lists the bans, one of which may name a hotkey's coldkey"
    )]
    NotBanned,
}

/// Applies `edit` to the stored bans. `edit` gets the time.
pub fn change(
    tx: &mut Transaction<'_>,
    edit: impl FnOnce(&mut Bans, UnixMs) -> Result<(), BanRejection>,
) -> Decision<Result<(), BanRejection>> {
    let mut bans = tx.get(&keys::bans())?.unwrap_or_default();
    let edited = edit(&mut bans, tx.now);
    if edited.is_ok() {
        tx.put_if_changed(&keys::bans(), &bans)?;
    }
    Ok(edited)
}

impl Bans {
    /// The ban of a hotkey, or else of its coldkey.
    pub fn find(&self, hotkey: Hotkey, coldkey: Option<Hotkey>) -> Option<&Ban> {
        [Some(hotkey), coldkey].into_iter().flatten().find_map(|address| self.entries.get(&address)?.ban())
    }

    pub fn covers(&self, neuron: &Neuron) -> bool {
        self.find(neuron.hotkey, neuron.coldkey).is_some()
    }

    /// The bans that are not lifted, with their addresses.
    pub fn in_force(&self) -> impl Iterator<Item = (Hotkey, &Ban)> {
        self.entries.iter().filter_map(|(address, entry)| Some((*address, entry.ban()?)))
    }

    /// Bans an address, or replaces the reason of its ban. The oldest lifted bans make room.
    pub fn ban(&mut self, address: Hotkey, reason: &str, now: UnixMs) -> Result<(), BanRejection> {
        let reason = reason.trim();
        let is_printable = reason.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic());
        if !is_printable || !(1..=REASON_BYTES_MAX).contains(&reason.len()) {
            return Err(BanRejection::BadReason);
        }
        if self.in_force().filter(|(other, _)| *other != address).count() >= ENTRIES_MAX {
            return Err(BanRejection::Full);
        }
        let at = self.stamp(address, now);
        self.entries.insert(address, Entry::Banned(Ban { reason: reason.to_owned(), at }));
        while self.entries.len() > ENTRIES_MAX {
            let Some(oldest) = self.oldest_lifted() else { break };
            self.entries.remove(&oldest);
        }
        Ok(())
    }

    /// Safe to repeat.
    pub fn lift(&mut self, address: Hotkey, now: UnixMs) -> Result<(), BanRejection> {
        let at = self.stamp(address, now);
        *self.entries.get_mut(&address).ok_or(BanRejection::NotBanned)? = Entry::Lifted { at };
        Ok(())
    }

    /// Keeps the later entry of each address. The order of merges does not matter.
    pub fn merge(&mut self, other: &Self) {
        for (address, entry) in &other.entries {
            if self.entries.get(address).is_none_or(|own| own.precedence() < entry.precedence()) {
                self.entries.insert(*address, entry.clone());
            }
        }
    }

    /// A time after the address's stored entry, also if the clock has been set back (CD-5).
    fn stamp(&self, address: Hotkey, now: UnixMs) -> UnixMs {
        self.entries.get(&address).map_or(now, |entry| now.max(entry.at().plus_ms(1)))
    }

    fn oldest_lifted(&self) -> Option<Hotkey> {
        let lifted = self.entries.iter().filter(|(_, entry)| entry.ban().is_none());
        lifted.min_by_key(|(_, entry)| entry.at()).map(|(address, _)| *address)
    }
}

impl Entry {
    const fn ban(&self) -> Option<&Ban> {
        match self {
            Self::Banned(ban) => Some(ban),
            Self::Lifted { .. } => None,
        }
    }

    const fn at(&self) -> UnixMs {
        match self {
            Self::Banned(Ban { at, .. }) | Self::Lifted { at } => *at,
        }
    }

    /// Of two entries from the same instant, a ban wins.
    fn precedence(&self) -> (UnixMs, Option<&str>) {
        (self.at(), self.ban().map(|ban| ban.reason.as_str()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: UnixMs = UnixMs::from_secs(1_800_000_000);

    fn address(number: usize) -> Hotkey {
        let mut bytes = [0; 32];
        bytes[..2].copy_from_slice(&u16::try_from(number).unwrap().to_be_bytes());
        Hotkey(bytes)
    }

    fn reason_of(bans: &Bans, hotkey: usize, coldkey: Option<usize>) -> Option<&str> {
        bans.find(address(hotkey), coldkey.map(address)).map(|ban| ban.reason.as_str())
    }

    /// The bans of the addresses below `count`.
    fn banned(count: usize, reason: &str, at: UnixMs) -> Bans {
        let mut bans = Bans::default();
        for number in 0..count {
            bans.ban(address(number), reason, at).unwrap();
        }
        bans
    }

    fn lifted(mut bans: Bans, number: usize, at: UnixMs) -> Bans {
        bans.lift(address(number), at).unwrap();
        bans
    }

    fn merged(first: &Bans, second: &Bans) -> Bans {
        let (mut forward, mut backward) = (first.clone(), second.clone());
        forward.merge(second);
        backward.merge(first);
        assert_eq!(forward, backward);
        forward
    }

    #[test]
    fn au_8_a_ban_covers_a_hotkey_or_a_coldkey_until_it_is_lifted() {
        let mut bans = banned(1, "copies", NOW);
        bans.ban(address(1), "floods", NOW).unwrap();
        assert_eq!(reason_of(&bans, 1, Some(0)), Some("floods"));
        assert_eq!(reason_of(&bans, 2, Some(0)), Some("copies"));
        assert_eq!(reason_of(&bans, 2, Some(3)), None);

        let mut bans = lifted(bans, 1, NOW);
        assert_eq!(reason_of(&bans, 1, None), None);
        assert_eq!(reason_of(&bans, 1, Some(0)), Some("copies"), "the coldkey stays banned");
        assert_eq!(bans.lift(address(1), NOW), Ok(()));
        assert_eq!(bans.lift(address(2), NOW), Err(BanRejection::NotBanned));
    }

    #[test]
    fn a_reason_is_short_printable_ascii() {
        let ban = |reason: &str| Bans::default().ban(address(0), reason, NOW);
        for reason in ["a", "see <https://example.org/~7>", &"a".repeat(REASON_BYTES_MAX)] {
            assert_eq!(ban(reason), Ok(()), "{reason}");
        }
        for reason in ["", " ", "a\nb", "a\u{7f}", "é", &"a".repeat(REASON_BYTES_MAX + 1)] {
            assert_eq!(ban(reason), Err(BanRejection::BadReason), "{reason}");
        }
    }

    #[test]
    fn a_full_record_drops_its_oldest_lifted_ban_and_never_a_ban() {
        let mut bans = banned(ENTRIES_MAX, "copies", NOW);
        assert_eq!(bans.ban(address(ENTRIES_MAX), "copies", NOW), Err(BanRejection::Full));
        assert_eq!(bans.ban(address(0), "another reason", NOW), Ok(()));

        let mut bans = lifted(lifted(bans, 7, NOW.plus_secs(1)), 3, NOW.plus_secs(2));
        bans.ban(address(ENTRIES_MAX), "copies", NOW.plus_secs(3)).unwrap();
        assert_eq!([7, 3].map(|number| bans.entries.contains_key(&address(number))), [false, true]);
        assert_eq!((bans.entries.len(), bans.in_force().count()), (ENTRIES_MAX, ENTRIES_MAX - 1));
    }

    #[test]
    fn the_largest_record_has_the_declared_size_and_can_be_read() {
        let bans = lifted(banned(ENTRIES_MAX, &"\"".repeat(REASON_BYTES_MAX), UnixMs(u64::MAX)), 0, NOW);
        let json = serde_json::to_string(&bans).unwrap();
        assert!(json.len() <= JSON_BYTES_MAX, "{}", json.len());
        assert_eq!(serde_json::from_str::<Bans>(&json).unwrap(), bans);
    }

    #[test]
    fn a_merge_keeps_the_later_entry_also_after_the_clock_was_set_back() {
        for later in [NOW.plus_secs(1), NOW, UnixMs(0)] {
            let first = banned(2, "copies", NOW);
            let second = lifted(first.clone(), 0, later);
            let mut third = second.clone();
            third.ban(address(0), "again", later).unwrap();
            assert_eq!(merged(&Bans::default(), &first), first);
            assert_eq!(merged(&first, &second), second);
            assert_eq!(merged(&second, &third), third);
        }
    }

    #[test]
    fn a_ban_wins_a_merge_with_a_lifting_of_the_same_instant() {
        let (ban, lifting) = (banned(1, "copies", NOW), lifted(banned(1, "old", UnixMs(0)), 0, NOW));
        assert_eq!(merged(&ban, &lifting), ban);
    }
}
