//! Identities and instants.

use std::fmt;
use std::ops::Range;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::text::{self, ascii, read_hex, write_hex};

/// A miner's or validator's sr25519 public key, the identity behind an ss58 address.
///
/// The ss58 form (prefix 42) is converted in the `wire` crate. `Debug` prints the first bytes in hexadecimal digits;
/// human-readable serde formats have all of them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Hotkey(#[serde(with = "crate::text::bytes32")] pub [u8; 32]);

impl fmt::Debug for Hotkey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Hotkey({:02x}{:02x}{:02x}{:02x}…)", self.0[0], self.0[1], self.0[2], self.0[3])
    }
}

/// Milliseconds since the Unix epoch, always taken from the host and passed in.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct UnixMs(pub u64);

impl UnixMs {
    /// The instant `secs` seconds after the epoch.
    pub const fn from_secs(secs: u64) -> Self {
        Self(secs.saturating_mul(1000))
    }

    /// Whole seconds since the epoch, rounded down (the original's `int(time.time())`).
    pub const fn secs(self) -> u64 {
        self.0 / 1000
    }

    /// This instant moved `secs` seconds into the future.
    pub const fn plus_secs(self, secs: u64) -> Self {
        Self(self.0.saturating_add(secs.saturating_mul(1000)))
    }

    /// This instant moved `ms` milliseconds into the future.
    pub const fn plus_ms(self, ms: u64) -> Self {
        Self(self.0.saturating_add(ms))
    }

    /// Milliseconds from `earlier` to this instant, zero when `earlier` is later.
    pub const fn ms_since(self, earlier: Self) -> u64 {
        self.0.saturating_sub(earlier.0)
    }
}

/// A task's identity: a UUID whose first 48 bits are its creation time (version 7, RFC 9562), so that ids sort
/// by age.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TaskId(pub u128);

impl Serialize for TaskId {
    /// A UUID string in human-readable formats, a number in others.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            serializer.serialize_str(ascii(&self.characters()))
        } else {
            serializer.serialize_u128(self.0)
        }
    }
}

impl<'de> Deserialize<'de> for TaskId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if !deserializer.is_human_readable() {
            return u128::deserialize(deserializer).map(Self);
        }
        text::parse(deserializer, str::parse)
    }
}

/// The text is not a hyphenated UUID of 36 characters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("expected a UUID, such as 0197c0de-5000-70af-9ce6-0302e76e41a8")]
pub struct ParseTaskIdError;

impl TaskId {
    /// Makes an id for a task created at `now` from 74 of the bits of `random`.
    pub const fn new(now: UnixMs, random: u128) -> Self {
        let time = (now.0 as u128 & 0xffff_ffff_ffff) << 80;
        let version = 0x7 << 76;
        let random_high = (random >> 64 & 0xfff) << 64;
        let variant = 0b10 << 62;
        let random_low = random & 0x3fff_ffff_ffff_ffff;
        Self(time | version | random_high | variant | random_low)
    }

    /// Makes an id for a duel's task or a synthetic task from 122 of the bits of `random`. A duel is created before it is pulled, so
    /// an id with a time would reveal the duel (DU-3). This is a UUID of version 4.
    pub const fn without_time(random: u128) -> Self {
        let fixed_bits = 0xf << 76 | 0b11 << 62;
        let version = 0x4 << 76;
        let variant = 0b10 << 62;
        Self(random & !fixed_bits | version | variant)
    }
}

/// The groups of a UUID: where each group's bytes are in the id, and where its digits begin in the text.
const GROUPS: [(Range<usize>, usize); 5] = [(0..4, 0), (4..6, 9), (6..8, 14), (8..10, 19), (10..16, 24)];

impl TaskId {
    fn characters(self) -> [u8; 36] {
        let (bytes, mut characters) = (self.0.to_be_bytes(), [b'-'; 36]);
        for (group, start) in GROUPS {
            write_hex(&bytes[group], &mut characters[start..]);
        }
        characters
    }
}

impl fmt::Display for TaskId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(ascii(&self.characters()))
    }
}

impl fmt::Debug for TaskId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "TaskId({self})")
    }
}

impl FromStr for TaskId {
    type Err = ParseTaskIdError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let characters: &[u8; 36] = text.as_bytes().try_into().map_err(|_| ParseTaskIdError)?;
        let mut bytes = [0; 16];
        for (group, start) in GROUPS {
            let end = start + 2 * group.len();
            let is_separated = characters.get(end).is_none_or(|next| *next == b'-');
            if !(is_separated && read_hex(&characters[start..end], &mut bytes[group])) {
                return Err(ParseTaskIdError);
            }
        }
        Ok(Self(u128::from_be_bytes(bytes)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn task_ids_are_version_7_and_sort_by_time() {
        let early = TaskId::new(UnixMs(1_700_000_000_000), u128::MAX);
        let late = TaskId::new(UnixMs(1_700_000_000_001), 0);
        assert!(early < late);
        let text = early.to_string();
        assert_eq!(&text[14..15], "7");
        assert!(matches!(&text[19..20], "8" | "9" | "a" | "b"));
        assert_eq!(text.parse(), Ok(early));
    }

    #[test]
    fn every_digit_has_its_place() {
        let (id, text) =
            (TaskId(0x0123_4567_89ab_cdef_fedc_ba98_7654_3210), "01234567-89ab-cdef-fedc-ba9876543210");
        assert_eq!((id.to_string().as_str(), text.parse()), (text, Ok(id)));
        for place in 0..text.len() {
            let changed = format!("{}+{}", &text[..place], &text[place + 1..]);
            assert_eq!(changed.parse::<TaskId>(), Err(ParseTaskIdError), "{changed}");
        }
    }

    #[test]
    fn only_hyphenated_uuids_parse() {
        for text in ["", "123e4567e89b12d3a456426614174001", "123e4567-e89b-12d3-a456-42661417400g"] {
            assert_eq!(text.parse::<TaskId>(), Err(ParseTaskIdError), "{text}");
        }
        assert!("123E4567-e89b-12d3-a456-426614174001".parse::<TaskId>().is_ok());
    }
}
