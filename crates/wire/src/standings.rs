//! Standings as JSON: the file that `sn17 admin export` writes, and the bodies of the admin route.

pub mod original;

use serde::{Deserialize, Serialize};
use sn17_core::glicko::Rating;
use sn17_core::ss58::{self, Ss58Error};
use sn17_core::standings::{MinerStanding, RestoreRefusal, Restored, Snapshot};
use sn17_core::state::{DuelNonce, History, RatingPoint, Record};
use sn17_core::window::ResultWindow;
use sn17_core::{Hotkey, UnixMs};

use crate::json::{JsonError, from_slice};
use crate::metagraph::NEURONS_MAX;

/// Version of the document that is written, and the only version that is accepted.
pub const VERSION: u32 = 1;
/// Maximum number of accepted results per miner.
pub const ACCEPTED_MAX: usize = 1024;
/// Maximum number of duels in a miner's history; no policy keeps more.
pub const HISTORY_MAX: usize = 256;
/// Maximum size in bytes of a document for a whole subnet. A miner with all lists full takes about 100 KB.
pub const BYTES_MAX: u64 = 32 << 20;

/// The standings of a network, or a part of them, as JSON.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Standings {
    /// [`VERSION`].
    pub version: u32,
    /// When the standings were exported, in whole Unix seconds.
    pub taken: u64,
    /// The ss58 address of the validator that the standings come from.
    pub validator: String,
    /// One entry per registered miner, at most [`NEURONS_MAX`].
    pub miners: Vec<MinerEntry>,
    /// The last uid in this document, if more miners follow. The next request continues after it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<u16>,
}

/// One miner of [`Standings`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MinerEntry {
    /// Its uid, the number of its slot.
    pub uid: u16,
    /// Its ss58 address.
    pub hotkey: String,
    /// Its duel rating.
    pub rating: Rating,
    /// Moving average of its accepted scores.
    pub average_score: f64,
    /// When its recent results were accepted, in Unix seconds, oldest first, at most [`ACCEPTED_MAX`].
    pub accepted: Vec<u64>,
    /// Duels fought.
    pub duels: u32,
    /// Duels won.
    pub wins: u32,
    /// Duels drawn.
    pub draws: u32,
    /// The miner gets no task before this time, in Unix seconds; 0 for no cooldown.
    pub cooldown_until: u64,
    /// Violations: pulls during the cooldown. Each submission with a valid signature removes one.
    pub violations: u32,
    /// The current count of empty results. One is removed after a fixed time.
    pub passes: u32,
    /// The instant from which the time to the next removal from `passes` is measured, in Unix milliseconds.
    pub passes_at_ms: u64,
    /// When the last accepted result that synthetic models have scored was received, in Unix seconds; 0 if there was none.
    /// Left out if unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_synthetic: Option<u64>,
    /// Its last duels, oldest first, at most [`HISTORY_MAX`].
    pub history: Vec<DuelEntry>,
}

/// One duel of a [`MinerEntry`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DuelEntry {
    /// The duel's nonce.
    pub nonce: u64,
    /// When it was judged, Unix milliseconds.
    pub at_ms: u64,
    /// The other side's ss58 address.
    pub opponent: String,
    /// The ss58 address of the other side's owner, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
    /// 1 for a win, 0.5 for a draw, 0 for a loss.
    pub score: f64,
    /// The miner's rating after the duel.
    pub rating: f64,
    /// The deviation after the duel.
    pub deviation: f64,
    /// Change of the miner's rating by the duel, in points.
    pub moved: f64,
}

/// Why a document is not valid standings.
#[derive(Debug, thiserror::Error)]
pub enum StandingsError {
    /// The document is not the JSON of [`Standings`].
    #[error("malformed JSON: {0}")]
    Malformed(JsonError),
    /// The document has another version than [`VERSION`].
    #[error("version {0} of the standings is not supported; expected version {VERSION}")]
    Version(u32),
    /// More miners than a subnet has slots.
    #[error("more than {NEURONS_MAX} miners")]
    TooMany,
    /// The validator is not a valid ss58 address.
    #[error("validator: {0}")]
    Validator(Ss58Error),
    /// A miner's hotkey, or one in its history, is not a valid ss58 address.
    #[error("uid {uid}: {error}")]
    Address {
        /// The miner's uid.
        uid: u16,
        /// What is wrong with the address.
        error: Ss58Error,
    },
    /// A uid or a hotkey occurs twice.
    #[error("uid {uid} or its hotkey occurs twice")]
    Twice {
        /// The uid of the second entry.
        uid: u16,
    },
    /// A miner has more than [`ACCEPTED_MAX`] accepted results.
    #[error("uid {uid}: more than {ACCEPTED_MAX} accepted results")]
    Accepted {
        /// The miner's uid.
        uid: u16,
    },
    /// A miner has more than [`HISTORY_MAX`] duels in its history.
    #[error("uid {uid}: more than {HISTORY_MAX} duels")]
    History {
        /// The miner's uid.
        uid: u16,
    },
}

impl Standings {
    /// Converts a snapshot to its JSON form.
    pub fn of(snapshot: &Snapshot) -> Self {
        Self {
            version: VERSION,
            taken: snapshot.taken.secs(),
            validator: ss58::encode(&snapshot.validator),
            miners: snapshot.miners.iter().map(MinerEntry::of).collect(),
            next: snapshot.next,
        }
    }

    /// Parses and checks a JSON document; the caller must limit its size. The returned miners are sorted by uid.
    ///
    /// # Errors
    /// [`StandingsError`] for the first thing that is wrong.
    pub fn read(json: &[u8]) -> Result<Snapshot, StandingsError> {
        /// The field that all versions of the document have.
        #[derive(Deserialize)]
        struct Versioned {
            version: u32,
        }
        let Versioned { version } = from_slice(json).map_err(StandingsError::Malformed)?;
        if version != VERSION {
            return Err(StandingsError::Version(version));
        }
        from_slice::<Self>(json).map_err(StandingsError::Malformed)?.check()
    }

    /// Checks what the types alone do not guarantee. The returned miners are sorted by uid.
    ///
    /// # Errors
    /// [`StandingsError`] for the first thing that is wrong.
    pub fn check(self) -> Result<Snapshot, StandingsError> {
        if self.version != VERSION {
            return Err(StandingsError::Version(self.version));
        }
        if self.miners.len() > NEURONS_MAX {
            return Err(StandingsError::TooMany);
        }
        let validator = ss58::decode(&self.validator).map_err(StandingsError::Validator)?;
        let mut miners: Vec<MinerStanding> = Vec::with_capacity(self.miners.len());
        for entry in self.miners {
            let miner = entry.read()?;
            if miners.iter().any(|other| other.uid == miner.uid || other.hotkey == miner.hotkey) {
                return Err(StandingsError::Twice { uid: miner.uid });
            }
            miners.push(miner);
        }
        miners.sort_unstable_by_key(|miner| miner.uid);
        Ok(Snapshot { taken: UnixMs::from_secs(self.taken), validator, miners, next: self.next })
    }
}

impl MinerEntry {
    fn of(miner: &MinerStanding) -> Self {
        let MinerStanding { record, history, .. } = miner;
        Self {
            uid: miner.uid,
            hotkey: ss58::encode(&miner.hotkey),
            rating: record.rating,
            average_score: record.average_score,
            accepted: record.accepted.accepted_secs().to_vec(),
            duels: record.duels,
            wins: record.wins,
            draws: record.draws,
            cooldown_until: miner.cooldown_until,
            violations: miner.violations,
            passes: miner.passes,
            passes_at_ms: miner.passes_at.0,
            last_synthetic: record.last_synthetic,
            history: history.points.iter().map(DuelEntry::of).collect(),
        }
    }

    fn read(self) -> Result<MinerStanding, StandingsError> {
        let uid = self.uid;
        if self.accepted.len() > ACCEPTED_MAX {
            return Err(StandingsError::Accepted { uid });
        }
        if self.history.len() > HISTORY_MAX {
            return Err(StandingsError::History { uid });
        }
        let wrong = |error| StandingsError::Address { uid, error };
        let points: Result<Vec<RatingPoint>, Ss58Error> = self.history.iter().map(DuelEntry::read).collect();
        Ok(MinerStanding {
            uid,
            hotkey: ss58::decode(&self.hotkey).map_err(wrong)?,
            record: Record {
                rating: self.rating,
                average_score: self.average_score,
                // Without results none is synthetic, whoever wrote the document.
                last_synthetic: self.last_synthetic.or(self.accepted.is_empty().then_some(0)),
                accepted: ResultWindow::from_iter(self.accepted),
                duels: self.duels,
                wins: self.wins,
                draws: self.draws,
                excuses: Vec::new(),
            },
            history: History { points: points.map_err(wrong)? },
            cooldown_until: self.cooldown_until,
            violations: self.violations,
            passes: self.passes,
            passes_at: UnixMs(self.passes_at_ms),
        })
    }
}

impl DuelEntry {
    fn of(point: &RatingPoint) -> Self {
        Self {
            nonce: point.nonce.0,
            at_ms: point.at.0,
            opponent: ss58::encode(&point.opponent),
            owner: point.owner.as_ref().map(ss58::encode),
            score: point.score,
            rating: point.rating,
            deviation: point.deviation,
            moved: point.moved,
        }
    }

    fn read(&self) -> Result<RatingPoint, Ss58Error> {
        Ok(RatingPoint {
            nonce: DuelNonce(self.nonce),
            at: UnixMs(self.at_ms),
            opponent: ss58::decode(&self.opponent)?,
            owner: self.owner.as_deref().map(ss58::decode).transpose()?,
            score: self.score,
            rating: self.rating,
            deviation: self.deviation,
            moved: self.moved,
        })
    }
}

/// The answer of `PUT /admin/standings`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreReply {
    /// Whether this was a dry run, which changes nothing.
    pub dry_run: bool,
    /// The outcome for each miner, in the order of their uids.
    pub miners: Vec<RestoreRow>,
}

/// One miner of a [`RestoreReply`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreRow {
    /// Its uid in the request.
    pub uid: u16,
    /// Its ss58 address.
    pub hotkey: String,
    /// Whether its standing was restored.
    pub outcome: RestoreOutcome,
    /// Why the miner was skipped, as readable text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

/// The outcome for one miner of a [`RestoreReply`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RestoreOutcome {
    /// The imported standing replaced the stored one.
    Restored,
    /// The stored standing was already the same.
    Unchanged,
    /// The imported standing was refused.
    Skipped,
}

impl RestoreRow {
    /// Builds the row for one miner.
    pub fn of(uid: u16, hotkey: &Hotkey, restored: Restored) -> Self {
        let (outcome, reason) = match restored {
            Restored::Changed => (RestoreOutcome::Restored, None),
            Restored::Unchanged => (RestoreOutcome::Unchanged, None),
            Restored::Refused(refusal) => (RestoreOutcome::Skipped, Some(refusal)),
        };
        let reason = reason.as_ref().map(RestoreRefusal::to_string);
        Self { uid, hotkey: ss58::encode(hotkey), outcome, reason }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::{Value, json};

    use super::*;

    const ALICE: &str = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY";
    const BOB: &str = "5FHneW46xGXgs5mUiveU4sbTyGBzmstUspZC92UhjJM694ty";

    fn entry(uid: u16, hotkey: &str) -> Value {
        json!({
            "uid": uid, "hotkey": hotkey,
            "rating": { "rating": 1612.25, "deviation": 71.5, "volatility": 0.06 },
            "average_score": 0.875, "accepted": [1_800_000_000, 1_799_999_000],
            "duels": 4, "wins": 2, "draws": 1,
            "cooldown_until": 1_800_000_300, "violations": 3, "passes": 2, "passes_at_ms": 1_799_999_999_500_u64,
            "history": [{
                "nonce": 1_735_691_400, "at_ms": 1_799_999_000_250_u64, "opponent": BOB,
                "score": 0.5, "rating": 1612.25, "deviation": 71.5, "moved": -3.25,
            }],
        })
    }

    fn document(miners: Vec<Value>) -> Value {
        json!({ "version": 1, "taken": 1_800_000_000, "validator": BOB, "miners": miners })
    }

    fn read(document: &Value) -> Result<Snapshot, StandingsError> {
        Standings::read(document.to_string().as_bytes())
    }

    #[test]
    fn standings_read_by_uid_and_write() {
        let snapshot = read(&document(vec![entry(9, BOB), entry(3, ALICE)])).unwrap();
        assert_eq!(snapshot.miners.iter().map(|miner| miner.uid).collect::<Vec<_>>(), [3, 9]);
        let alice = &snapshot.miners[0];
        assert_eq!(alice.record.accepted.accepted_secs(), [1_799_999_000, 1_800_000_000]);
        assert_eq!(ss58::encode(&alice.history.points[0].opponent), BOB);
        let written = serde_json::to_vec(&Standings::of(&snapshot)).unwrap();
        assert_eq!(Standings::read(&written).unwrap(), snapshot);
    }

    /// Applies `change` to a valid document and checks that the resulting error starts with `words`.
    #[track_caller]
    fn check_refused(words: &str, change: impl FnOnce(&mut Value)) {
        let mut document = document(vec![entry(3, ALICE), entry(9, BOB)]);
        change(&mut document);
        let error = read(&document).unwrap_err().to_string();
        assert!(error.starts_with(words), "{error}");
    }

    #[test]
    fn what_is_none_is_refused_with_its_reason() {
        check_refused("version 2 of the standings is not supported; expected version 1", |all| {
            *all = json!({ "version": 2, "whatever": [] });
        });
        check_refused("malformed JSON: missing field `version`", |all| *all = json!({ "miners": [] }));
        check_refused("malformed JSON: unknown field `ratings`", |all| all["ratings"] = json!([]));
        check_refused("malformed JSON: unknown field `score`", |all| all["miners"][0]["score"] = json!(1));
        check_refused("malformed JSON: missing field `wins`", |all| {
            all["miners"][0].as_object_mut().unwrap().remove("wins");
        });
        check_refused("malformed JSON: invalid value: integer `-1`, expected u32", |all| {
            all["miners"][0]["duels"] = json!(-1);
        });
        check_refused("malformed JSON: invalid value: integer `65536`, expected u16", |all| {
            all["miners"][0]["uid"] = json!(65_536);
        });
        check_refused("malformed JSON: invalid type: null, expected f64", |all| {
            all["miners"][0]["rating"]["rating"] = Value::Null;
        });
        check_refused("validator: not a base58", |all| all["validator"] = json!("5Grw"));
        check_refused("uid 3: not a base58", |all| all["miners"][0]["hotkey"] = json!("5Grw"));
        check_refused("uid 3: not a base58", |all| {
            all["miners"][0]["history"][0]["opponent"] = json!("");
        });
        check_refused("uid 9 or its hotkey occurs twice", |all| {
            all["miners"][0]["hotkey"] = json!(BOB);
        });
        check_refused("uid 3 or its hotkey occurs twice", |all| all["miners"][1]["uid"] = json!(3));
    }

    #[test]
    fn numbers_that_json_does_not_have_are_refused() {
        let text = document(vec![entry(3, ALICE)]).to_string();
        for (from, to) in [("1612.25", "1e999"), ("1612.25", "NaN"), ("0.875", "Infinity")] {
            let error = Standings::read(text.replace(from, to).as_bytes()).unwrap_err().to_string();
            assert!(error.starts_with("malformed JSON: "), "{error}");
        }
        let twice = text.replace("\"wins\":2", "\"wins\":2,\"wins\":3");
        let error = Standings::read(twice.as_bytes()).unwrap_err().to_string();
        assert!(error.starts_with("malformed JSON: duplicate field `wins`"), "{error}");
    }

    #[test]
    fn lists_end_at_their_bounds() {
        let miners = |count: usize| {
            let hotkey = |uid: usize| {
                let mut key = [0; 32];
                key[..8].copy_from_slice(&uid.to_le_bytes());
                ss58::encode(&Hotkey(key))
            };
            let entries = (0..count).map(|uid| entry(u16::try_from(uid).unwrap(), &hotkey(uid)));
            document(entries.collect())
        };
        assert_eq!(read(&miners(NEURONS_MAX)).unwrap().miners.len(), NEURONS_MAX);
        assert!(matches!(read(&miners(NEURONS_MAX + 1)), Err(StandingsError::TooMany)));

        let with = |name: &str, list: Vec<Value>| {
            let mut entry = entry(3, ALICE);
            entry[name] = Value::Array(list);
            read(&document(vec![entry]))
        };
        let duel = entry(3, ALICE)["history"][0].clone();
        assert!(with("accepted", vec![json!(7); ACCEPTED_MAX]).is_ok());
        let long = with("accepted", vec![json!(7); ACCEPTED_MAX + 1]).unwrap_err().to_string();
        assert_eq!(long, "uid 3: more than 1024 accepted results");
        assert!(with("history", vec![duel.clone(); HISTORY_MAX]).is_ok());
        let long = with("history", vec![duel; HISTORY_MAX + 1]).unwrap_err().to_string();
        assert_eq!(long, "uid 3: more than 256 duels");
    }

    #[test]
    fn the_largest_document_fits() {
        let mut entry = entry(u16::MAX, ALICE);
        let mut duel = entry["history"][0].clone();
        for figure in ["nonce", "at_ms"] {
            duel[figure] = json!(u64::MAX);
        }
        for figure in ["score", "rating", "deviation", "moved"] {
            duel[figure] = json!(-1.234_567_890_123_456_7e-300_f64);
        }
        duel["owner"] = json!(ALICE);
        entry["history"] = Value::Array(vec![duel; HISTORY_MAX]);
        entry["accepted"] = Value::Array(vec![json!(u64::MAX); ACCEPTED_MAX]);
        let bytes = document(vec![entry; NEURONS_MAX]).to_string().len();
        assert!(bytes as u64 <= BYTES_MAX, "{bytes}");
    }

    #[test]
    fn a_text_cut_short_is_refused() {
        let text = document(vec![entry(3, ALICE)]).to_string();
        for end in 0..text.len() {
            assert!(Standings::read(&text.as_bytes()[..end]).is_err(), "cut at {end}");
        }
    }

    proptest! {
        #[test]
        fn figures_survive_to_the_last_bit(rating in 0.0..3000.0, deviation in 30.0..350.0, average in 0.0..1.0) {
            let mut snapshot = read(&document(vec![entry(3, ALICE)])).unwrap();
            let miner = &mut snapshot.miners[0];
            miner.record.rating = Rating { rating, deviation, volatility: deviation / 1750.0 };
            miner.record.average_score = average;
            miner.history.points[0].moved = average - rating / 7.0;
            let written = serde_json::to_vec(&Standings::of(&snapshot)).unwrap();
            prop_assert_eq!(Standings::read(&written).unwrap(), snapshot);
        }

        #[test]
        fn no_text_brings_the_reader_down(text in ".{0,200}") {
            let _ = Standings::read(text.as_bytes());
        }
    }
}
