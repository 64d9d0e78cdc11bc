//! Export and restore of what miners have earned, for moving a network from one store to another.
//!
//! Tasks, duels and nonces are not moved: they stay in the store in which they began.

use crate::clock_jumps::rollback_ms;
use crate::glicko::{Bounds, Rating};
use crate::ledger::{LoadSpec, View};
use crate::policy::Policy;
use crate::state::{History, Item, Key, Neuron, Record, Session};
use crate::transaction::{Decision, Transaction};
use crate::window::{ResultWindow, RewardRules};
use crate::{Hotkey, UnixMs};

/// Maximum length of a cooldown: a year, like every time in a [`Policy`].
const COOLDOWN_SECS_MAX: u64 = 365 * 24 * 3600;
/// Maximum volatility of a restored rating, unless the policy's initial one is higher: the original's initial value,
/// which its duels only lower.
const VOLATILITY_MAX: f64 = 0.5;

/// What a registered miner has earned: its full record and history, and the cooldown and penalty counts of its session,
/// which it must not escape by the move.
#[derive(Clone, Debug, PartialEq)]
pub struct MinerStanding {
    /// The miner's uid at the export. The standing follows the hotkey, whatever its uid is at the restore.
    pub uid: u16,
    /// Its key.
    pub hotkey: Hotkey,
    /// The miner's rating, accepted results, and counts of duels.
    pub record: Record,
    /// Its last duels.
    pub history: History,
    /// The miner gets no task before this time, in Unix seconds; 0 for no cooldown.
    pub cooldown_until: u64,
    /// Violations: pulls during the cooldown. Each submission with a valid signature removes one.
    pub violations: u32,
    /// The current count of empty results. One is removed after every `pass_secs` seconds.
    pub passes: u32,
    /// The instant from which the time to the next removal from `passes` is measured.
    pub passes_at: UnixMs,
}

/// The standings of a network at an instant, or one page of them.
#[derive(Clone, Debug, PartialEq)]
pub struct Snapshot {
    /// When they were taken.
    pub taken: UnixMs,
    /// The hotkey of the network's validator.
    pub validator: Hotkey,
    /// The miners, ordered by uid.
    pub miners: Vec<MinerStanding>,
    /// The uid of the last miner on this page, if more miners follow; none on the last page.
    pub next: Option<u16>,
}

/// The result of restoring one miner's standing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Restored {
    /// The standing was restored.
    Changed,
    /// The store already had this standing.
    Unchanged,
    /// The standing was refused. Nothing has changed.
    Refused(RestoreRefusal),
}

/// Why a miner's standing is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RestoreRefusal {
    /// The miner is not in the metagraph.
    #[error("it is not registered here")]
    NotRegistered,
    /// The rating cannot result from duels under this policy.
    #[error("its rating lies outside the policy's bounds")]
    Rating,
    /// The moving average cannot be an average of scores.
    #[error("its average score is not within 0 and 1")]
    AverageScore,
    /// More duels are won and drawn than were fought.
    #[error("it has won and drawn more duels than it fought")]
    Duels,
    /// The cooldown is longer than any rule allows.
    #[error("its cooldown ends more than a year from now")]
    Cooldown,
    /// The history lists a duel twice, or holds a value that is out of range or not finite.
    #[error("its rating history is inconsistent")]
    History,
}

impl MinerStanding {
    /// The standing of `neuron` according to `view`; none if it has no session or record.
    pub fn of(view: &View, neuron: &Neuron) -> Option<Self> {
        let (_, session) = view.session(&neuron.hotkey)?;
        let (_, record) = view.record(&neuron.hotkey)?;
        let history = view.history(&neuron.hotkey).map(|(_, history)| history.clone());
        Some(Self {
            uid: session.uid,
            hotkey: neuron.hotkey,
            record: record.clone(),
            history: history.unwrap_or_default(),
            cooldown_until: session.cooldown_until,
            violations: session.violations,
            passes: session.passes,
            passes_at: session.passes_at,
        })
    }

    /// The standing with its times after `latest` moved to `latest`. A clock that was briefly wrong leaves such times behind (CD-5).
    fn no_later_than(&self, latest: UnixMs) -> Self {
        let mut moved = self.clone();
        let rollback_secs = rollback_ms(self.passes_at, latest).unwrap_or(0) / 1000;
        moved.cooldown_until = self.cooldown_until.saturating_sub(rollback_secs);
        moved.passes_at = self.passes_at.min(latest);
        let accepted = self.record.accepted.accepted_secs().iter();
        moved.record.accepted = accepted.map(|secs| latest.secs().min(*secs)).collect();
        moved.record.last_synthetic = self.record.last_synthetic.map(|secs| secs.min(latest.secs()));
        moved.history.points.iter_mut().for_each(|point| point.at = point.at.min(latest));
        moved
    }

    /// Checks that the standing is plausible, whatever its source.
    fn check(&self, now: UnixMs, policy: &Policy) -> Result<(), RestoreRefusal> {
        let Self { record, history, .. } = self;
        if !is_reachable(record.rating, policy) {
            return Err(RestoreRefusal::Rating);
        }
        if !(0.0..=policy.rewards.average_initial.max(1.0)).contains(&record.average_score) {
            return Err(RestoreRefusal::AverageScore);
        }
        if record.wins.checked_add(record.draws).is_none_or(|decided| decided > record.duels) {
            return Err(RestoreRefusal::Duels);
        }
        if self.cooldown_until > now.secs().saturating_add(COOLDOWN_SECS_MAX) {
            return Err(RestoreRefusal::Cooldown);
        }
        if makes_sense(history) { Ok(()) } else { Err(RestoreRefusal::History) }
    }

    fn of_session(&self, session: &Session) -> Session {
        Session {
            cooldown_until: self.cooldown_until,
            violations: self.violations,
            passes: self.passes,
            passes_at: self.passes_at,
            ..session.clone()
        }
    }
}

impl ResultWindow {
    /// The window with only its newest `results_max` results.
    fn bounded(&self, rules: &RewardRules) -> Self {
        let surplus = self.accepted_secs().len().saturating_sub(rules.results_max);
        self.accepted_secs().iter().skip(surplus).copied().collect()
    }
}

/// What to load for a decision about `hotkey`'s standing.
pub fn load(hotkey: Hotkey) -> LoadSpec {
    LoadSpec::keys([Key::Session(hotkey), Key::Record(hotkey), Key::History(hotkey)])
}

/// Restores one miner's standing in one commit (DU-1, RW-1). Record and history are replaced as a whole, and the
/// session gets the values that [`MinerStanding`] has of it. Results and duels beyond the policy's limits are left out.
/// Times in the future are moved to the present. Otherwise, repeating the call changes nothing.
pub fn restore(tx: &mut Transaction<'_>, standing: &MinerStanding) -> Decision<Restored> {
    let changes = changes(tx.load(load(standing.hotkey))?, standing, tx.now, tx.policy);
    let restored = outcome(&changes);
    for (key, item) in changes.unwrap_or_default() {
        if let Some(item) = item {
            tx.put_item(key, item);
        } else {
            tx.delete_item(key);
        }
    }
    Ok(restored)
}

/// What [`restore`] would reply, without changing anything. `view` must hold what [`load`] asks for.
pub fn preview(view: &View, standing: &MinerStanding, now: UnixMs, policy: &Policy) -> Restored {
    outcome(&changes(view, standing, now, policy))
}

/// The items that differ from a standing, with their new values. `None` deletes an item.
type Differences = Result<Vec<(Key, Option<Item>)>, RestoreRefusal>;

const fn outcome(changes: &Differences) -> Restored {
    match changes {
        Err(refusal) => Restored::Refused(*refusal),
        Ok(items) if items.is_empty() => Restored::Unchanged,
        Ok(_) => Restored::Changed,
    }
}

fn changes(view: &View, standing: &MinerStanding, now: UnixMs, policy: &Policy) -> Differences {
    let hotkey = standing.hotkey;
    let (_, session) = view.session(&hotkey).ok_or(RestoreRefusal::NotRegistered)?;
    let standing = &standing.no_later_than(now.plus_secs(policy.submissions.clock_skew_secs));
    standing.check(now, policy)?;

    let accepted = standing.record.accepted.bounded(&policy.rewards);
    let surplus = standing.history.points.len().saturating_sub(policy.duels.history_max);
    let history = History { points: standing.history.points.iter().skip(surplus).copied().collect() };
    let is_stored = view.history(&hotkey).is_some_and(|(_, stored)| *stored == history);
    let mut items = vec![
        (Key::Session(hotkey), Some(Item::Session(standing.of_session(session)))),
        (Key::Record(hotkey), Some(Item::Record(Record { accepted, ..standing.record.clone() }))),
        (Key::History(hotkey), (is_stored || !history.points.is_empty()).then_some(Item::History(history))),
    ];
    items.retain(|(key, item)| view.get(key).map(|stored| &stored.item) != item.as_ref());
    Ok(items)
}

/// Whether a rating can result from duels that start at the initial rating. The initial values may lie outside the
/// policy's bounds. A volatility may come from a network with other bounds: the next duel clamps it.
fn is_reachable(rating: Rating, policy: &Policy) -> bool {
    let rules = &policy.glicko;
    let within = |value: f64, bounds: Bounds, initial: f64| {
        (bounds.min.min(initial)..=bounds.max.max(initial)).contains(&value)
    };
    within(rating.rating, rules.rating_bounds, rules.initial.rating)
        && within(rating.deviation, rules.deviation_bounds, rules.initial.deviation)
        && rating.volatility > 0.0
        && rating.volatility <= VOLATILITY_MAX.max(rules.initial.volatility)
}

fn makes_sense(history: &History) -> bool {
    let points = &history.points;
    points.iter().enumerate().all(|(position, point)| {
        (0.0..=1.0).contains(&point.score)
            && point.rating.is_finite()
            && point.deviation.is_finite()
            && point.moved.is_finite()
            && points.iter().skip(position + 1).all(|other| other.nonce != point.nonce)
    })
}
