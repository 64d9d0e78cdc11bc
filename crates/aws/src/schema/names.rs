//! The primary keys of the table.

use sha2::{Digest, Sha256};
use sn17_app::ports::{Nonce, QuotaWindow};
use sn17_core::state::{DuelNonce, Key, KeyHash, RequestName, ShareName};
use sn17_core::{Hotkey, TaskId, ss58};

/// Maximum length in bytes of a client's session name that is written out in a key. Longer names are hashed. DynamoDB
/// allows partition keys of 2,048 bytes.
const SESSION_BYTES_MAX: usize = 128;

/// The primary key of an item in the table.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Place {
    /// Partition key.
    pub partition: String,
    /// Sort key.
    pub sort: String,
}

impl Place {
    fn new(partition: impl Into<String>, sort: impl Into<String>) -> Self {
        Self { partition: partition.into(), sort: sort.into() }
    }

    fn of_miner(hotkey: &Hotkey, sort: String) -> Self {
        Self { partition: format!("M#{}", ss58::encode(hotkey)), sort }
    }

    /// The primary key of the item of `key`.
    pub fn of(key: &Key) -> Self {
        match key {
            Key::Task(task) => Self::new(format!("T#{task}"), "T"),
            Key::Submission(task, hotkey) => {
                Self::new(format!("T#{task}"), format!("S#{}", ss58::encode(hotkey)))
            }
            Key::Session(hotkey) => Self::of_miner(hotkey, "S".to_owned()),
            Key::Record(hotkey) => Self::of_miner(hotkey, "R".to_owned()),
            Key::ApiKey(hash) => Self::new(format!("K#{}", hex::encode(hash.0)), "K"),
            Key::Roster => Self::new("X#roster", "X"),
            Key::Duel(nonce) => Self::new(format!("D#{nonce}"), "D"),
            Key::History(hotkey) => Self::of_miner(hotkey, "H".to_owned()),
            Key::Matchmaker => Self::new("X#matchmaker", "X"),
            Key::Leaderboard => Self::new("X#leaderboard", "X"),
            Key::Prompts => Self::new("X#prompts", "X"),
            Key::Borrowed => Self::new("X#borrowed", "X"),
            Key::Cluster => Self::new("X#cluster", "X"),
            Key::Request(name) => Self::new(format!("R#{}", name.0), "R"),
            Key::Share(name) => Self::new(format!("P#{name}"), "P"),
            Key::Storage(hash) => Self::new(format!("K#{}", hex::encode(hash.0)), "S"),
            Key::Verdicts(hotkey, None) => Self::of_miner(hotkey, "V".to_owned()),
            Key::Verdicts(hotkey, Some(first)) => Self::of_miner(hotkey, format!("V#{first}")),
            Key::Thumbnail(hotkey, place) => Self::of_miner(hotkey, format!("P#{place}")),
        }
    }

    /// The primary key of a claimed nonce.
    pub fn of_nonce(nonce: &Nonce) -> Self {
        let session = if nonce.uuid.len() <= SESSION_BYTES_MAX {
            nonce.uuid.clone()
        } else {
            // A client can choose a name that looks like such a hash, but that collides only with names of its own
            // hotkey.
            format!("~{}", hex::encode(Sha256::digest(&nonce.uuid)))
        };
        Self::new(format!("N#{}#{session}", ss58::encode(&nonce.hotkey)), format!("N#{}", nonce.nonce))
    }

    /// The primary key of one part of a quota window. Each part has a partition of its own, so that counting does not
    /// use up the write capacity of the API key's item or of the other parts.
    pub fn of_window(window: &QuotaWindow, part: u16) -> Self {
        let partition = format!("W#{}#{part}", hex::encode(window.key.0));
        Self::new(partition, format!("W#{}#{}", window.period_secs, window.number))
    }

    /// The primary key of a record.
    pub fn of_record(kind: &str, id: &str) -> Self {
        Self::new(format!("Z#{kind}"), id)
    }

    /// The primary key of the hints about the queues.
    pub fn of_hints() -> Self {
        Self::new("X#hints", "X")
    }

    /// The primary key of the lease for refreshing the hints.
    pub fn of_hints_lease() -> Self {
        Self::new("X#hints", "L")
    }

    /// The primary key of the unfinished counts of the queues.
    pub fn of_count_progress() -> Self {
        Self::new("X#hints", "C")
    }

    /// The primary key of the scoring backlog, which the sweeper writes.
    pub fn of_backlog() -> Self {
        Self::new("X#backlog", "X")
    }

    /// The primary key of the settings that the edges follow, which the sweeper writes.
    pub fn of_stack_settings() -> Self {
        Self::new("X#settings", "X")
    }

    /// The key of the item at this place. `None` for records, nonces, quota windows, hints, the backlog and unknown rows.
    pub fn key(&self) -> Option<Key> {
        let (kind, name) = self.partition.split_once('#')?;
        match (kind, self.sort.as_str()) {
            ("T", "T") => Some(Key::Task(task(name)?)),
            ("T", sort) => Some(Key::Submission(task(name)?, hotkey(sort.strip_prefix("S#")?)?)),
            ("M", "S") => Some(Key::Session(hotkey(name)?)),
            ("M", "R") => Some(Key::Record(hotkey(name)?)),
            ("K", "K") => Some(Key::ApiKey(hash(name)?)),
            ("M", "H") => Some(Key::History(hotkey(name)?)),
            ("M", "V") => Some(Key::Verdicts(hotkey(name)?, None)),
            ("M", sort) => match sort.split_once('#')? {
                ("V", first) => Some(Key::Verdicts(hotkey(name)?, Some(first.parse().ok()?))),
                ("P", place) => Some(Key::Thumbnail(hotkey(name)?, place.parse().ok()?)),
                _ => None,
            },
            ("R", "R") => Some(Key::Request(RequestName(task(name)?))),
            ("P", "P") => ShareName::parse(name.as_bytes()).map(Key::Share),
            ("K", "S") => Some(Key::Storage(hash(name)?)),
            ("D", "D") => Some(Key::Duel(DuelNonce(name.parse().ok()?))),
            ("X", "X") => match name {
                "roster" => Some(Key::Roster),
                "matchmaker" => Some(Key::Matchmaker),
                "leaderboard" => Some(Key::Leaderboard),
                "prompts" => Some(Key::Prompts),
                "borrowed" => Some(Key::Borrowed),
                "cluster" => Some(Key::Cluster),
                _ => None,
            },
            _ => None,
        }
    }
}

fn task(text: &str) -> Option<TaskId> {
    text.parse().ok()
}

fn hotkey(text: &str) -> Option<Hotkey> {
    ss58::decode(text).ok()
}

fn hash(text: &str) -> Option<KeyHash> {
    let mut bytes = [0; 32];
    hex::decode_to_slice(text, &mut bytes).ok()?;
    Some(KeyHash(bytes))
}

#[cfg(test)]
mod tests {
    use sn17_core::UnixMs;

    use super::*;

    #[test]
    fn keys_come_back_from_their_places() {
        let (task, hotkey) = (TaskId::new(UnixMs(1_700_000_000_000), 7), Hotkey([9; 32]));
        let keys = [
            Key::Task(task),
            Key::Submission(task, hotkey),
            Key::Session(hotkey),
            Key::Record(hotkey),
            Key::ApiKey(KeyHash([0xab; 32])),
            Key::Roster,
            Key::Duel(DuelNonce(0)),
            Key::Duel(DuelNonce(u64::MAX)),
            Key::History(hotkey),
            Key::Matchmaker,
            Key::Leaderboard,
            Key::Prompts,
            Key::Borrowed,
            Key::Cluster,
            Key::Request(RequestName(task)),
            Key::Share(ShareName::new(17)),
            Key::Storage(KeyHash([4; 32])),
            Key::Verdicts(hotkey, None),
            Key::Verdicts(hotkey, Some(0)),
            Key::Thumbnail(hotkey, 7),
        ];
        for key in keys {
            assert_eq!(Place::of(&key).key(), Some(key), "{key:?}");
        }
        let places = keys.map(|key| Place::of(&key));
        assert_eq!(places[0].partition, places[1].partition, "a task and its submissions lie together");
    }

    #[test]
    fn other_places_hold_no_items() {
        let window = QuotaWindow { key: KeyHash([1; 32]), period_secs: 3600, number: 4 };
        let nonce = Nonce { hotkey: Hotkey([1; 32]), uuid: "K#K".to_owned(), nonce: 17 };
        let places = [
            Place::of_window(&window, 0),
            Place::of_window(&window, 15),
            Place::of_nonce(&nonce),
            Place::of_hints(),
            Place::of_hints_lease(),
            Place::of_backlog(),
            Place::new("", ""),
            Place::new("T#no-uuid", "T"),
            Place::new("M#no-address", "S"),
            Place::new("K#no-hex", "K"),
            Place::new("D#no-number", "D"),
            Place::new("R#no-uuid", "R"),
            Place::new("D#18446744073709551616", "D"),
            Place::new("M#no-address", "H"),
            Place::new("X#unheard-of", "X"),
        ];
        for place in places {
            assert_eq!(place.key(), None, "{place:?}");
        }
    }

    #[test]
    fn long_sessions_fit_into_a_key() {
        let nonce = |length| Nonce { hotkey: Hotkey([1; 32]), uuid: "é".repeat(length), nonce: u64::MAX };
        let (longest, first, second) = (nonce(64), nonce(65), nonce(8000));
        assert!(Place::of_nonce(&longest).partition.ends_with(&longest.uuid));
        for long in [&first, &second] {
            assert!(Place::of_nonce(long).partition.len() < 200);
        }
        assert_ne!(Place::of_nonce(&first), Place::of_nonce(&second));
    }
}
