//! Matchmaking: when a duel is created, and between which miners.

mod balanced;
mod pace;

use alloc::vec;
use alloc::vec::Vec;

use crate::duel::{pair, published_prompt};
use crate::internal::{
    BalancedPairing, IncentiveRules, LONG_NONCE_MIN, MatchmakingRule, NONCES_PER_SEC, nonce_secs, scale,
};
use crate::ledger::{LoadSpec, Step, Stored, View, Write};
use crate::policy::{PairChoice, Policy};
use crate::state::{
    Duel, DuelNonce, DuelState, Entry, Item, Key, Matchmaker, Neuron, PendingDuel, Prompt, Roster, Session,
    Side,
};
use crate::{TaskId, UnixMs};

pub use pace::Pace;

/// Maximum number of pairs considered for one duel. Each needs two items loaded, or four if ratings matter.
const PAIRS_MAX: usize = 8;
/// Duels not created in time can be made up for over this period, so that a host that runs matchmaking once a minute
/// still creates as many as the policy allows.
const BURST_MS: u64 = 60_000;

/// Random input for a duel, drawn by the host, and the judge's backlog.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Draw {
    /// The id of the duel's task.
    pub task: TaskId,
    /// Candidate prompts. Each determines a pair of uids.
    pub prompts: Vec<Prompt>,
    /// Number of comparisons that wait for the judge.
    pub backlog: u64,
}

/// What to load first for a duel.
pub fn load() -> LoadSpec {
    LoadSpec::keys([Key::Matchmaker, Key::Roster])
}

impl View {
    /// The state of matchmaking, with its stored row.
    pub fn matchmaker(&self) -> Option<(&Stored, &Matchmaker)> {
        let stored = self.get(&Key::Matchmaker)?;
        let Item::Matchmaker(matchmaker) = &stored.item else {
            return None;
        };
        Some((stored, matchmaker))
    }
}

/// Creates at most one duel, if one is due and one of the prompts yields two active miners. Replies with its nonce.
///
/// If several prompts do, the policy decides between their pairs. The pair always follows from the duel's prompt
/// (DU-2).
///
/// Call this again as long as it replies with a nonce: a host that does so once a minute creates all duels that are
/// allowed per minute.
pub fn decide(view: &View, draw: &Draw, now: UnixMs, policy: &Policy) -> Step<Option<DuelNonce>> {
    decide_at(view, draw, &Pace::fixed(&policy.duels), now, policy)
}

/// As [`decide`], at a pace that may follow from the active miners.
pub fn decide_at(
    view: &View,
    draw: &Draw,
    pace: &Pace,
    now: UnixMs,
    policy: &Policy,
) -> Step<Option<DuelNonce>> {
    MatchmakingRule::default().decide(view, draw, pace, now, policy)
}

impl MatchmakingRule {
    /// The options for one duel under these incentives. `random` must be secret, and new for each duel.
    #[must_use]
    pub fn with_incentives(self, incentives: &IncentiveRules, random: u128, policy: &Policy) -> Self {
        let is_balanced = incentives.balanced_pairing && policy.duels.choice == PairChoice::Closest;
        let balanced = BalancedPairing {
            seed: u64::try_from(random >> 64).unwrap_or_default(),
            open_share: incentives.open_pairs_share,
            has_decoys: incentives.hidden_duels && incentives.duel_share > 0.0,
        };
        Self { balanced: is_balanced.then_some(balanced), ..self }
    }

    /// The number of prompts that a [`Draw`] needs.
    pub fn draws(self, pace: &Pace) -> usize {
        if self.balanced.is_some() { pace.draws.min(1) } else { pace.draws }
    }

    /// As [`decide_at`], with these options.
    pub fn decide(
        self,
        view: &View,
        draw: &Draw,
        pace: &Pace,
        now: UnixMs,
        policy: &Policy,
    ) -> Step<Option<DuelNonce>> {
        if !policy.judge.enabled {
            return Step::Reply(None);
        }
        let Some((row, matchmaker)) = view.matchmaker() else {
            let first = Matchmaker { since: now, last_nonce: DuelNonce(0), next_at: now };
            let write = Write::create(Key::Matchmaker, Item::Matchmaker(first), None);
            return Step::Commit { writes: vec![write], reply: None };
        };
        let interval_ms = pace.interval_ms.max(self.interval_ms_min);
        let matchmaker = matchmaker.after_rollback(interval_ms, now);
        let is_early = now < matchmaker.since.plus_secs(pace.start_delay_secs) || now < matchmaker.next_at;
        if is_early || draw.backlog >= policy.judge.backlog_max {
            return Step::Reply(None);
        }
        let Some((_, roster)) = view.roster() else {
            return Step::Reply(None);
        };
        let secs = now.secs().max(nonce_secs(matchmaker.last_nonce).saturating_add(1));
        let found = if let Some(options) = self.balanced {
            let search = balanced::Search { rule: self, options, view, roster, pace, now, policy };
            draw.prompts.first().map_or(Ok(None), |prompt| search.run(prompt, secs))
        } else {
            // Duels are listed by nonce, so nonces stay long once a network has used balanced pairing.
            let is_long = matchmaker.last_nonce >= LONG_NONCE_MIN;
            let nonce = DuelNonce(secs.saturating_mul(if is_long { NONCES_PER_SEC } else { 1 }));
            self.choose_by_prompt(view, (nonce, draw), roster, pace, now, policy)
        };
        let Match { nonce, slots, pair, decoys } = match found {
            Ok(Some(found)) => found,
            Ok(None) => return Step::Reply(None),
            Err(load) => return Step::Load(load),
        };
        let not_before = now.plus_ms(interval_ms).0.saturating_sub(BURST_MS);
        let next_at = UnixMs(matchmaker.next_at.plus_ms(interval_ms).0.max(not_before));
        let matchmaker = Matchmaker { last_nonce: nonce, next_at, ..matchmaker };
        let (pull_secs, open_secs) = self.time_limits(policy);
        let duel = Duel {
            task: draw.task,
            prompt: pair.prompt.clone(),
            slots,
            created: now,
            pull_until: now.plus_secs(pull_secs),
            closes: now.plus_secs(open_secs),
            left: side(pair.left),
            right: side(pair.right),
            state: DuelState::Open,
        };
        let pending = PendingDuel { nonce, pull_until: duel.pull_until };
        let invite = |neuron: &Neuron| {
            let (row, session) = view.session(&neuron.hotkey)?;
            let invited = session.clone().invited(pending, now);
            Some(Write::replace(Key::Session(neuron.hotkey), row, Item::Session(invited)))
        };
        let mut writes = vec![
            Write::replace(Key::Matchmaker, row, Item::Matchmaker(matchmaker)),
            Write::create(Key::Duel(nonce), Item::Duel(duel), None),
        ];
        writes.extend([pair.left, pair.right].into_iter().chain(decoys).filter_map(invite));
        Step::Commit { writes, reply: Some(nonce) }
    }

    /// Chooses among the pairs that the prompts give, as the policy's `choice` says. The error is what must be loaded first.
    fn choose_by_prompt<'a>(
        self,
        view: &View,
        (nonce, draw): (DuelNonce, &'a Draw),
        roster: &'a Roster,
        pace: &Pace,
        now: UnixMs,
        policy: &Policy,
    ) -> Result<Option<Match<'a>>, LoadSpec> {
        let choice = policy.duels.choice;
        let slots = slots(roster, pace.slots);
        let pairs = pairs(nonce, draw, slots, roster, pace, policy);
        let unseen: Vec<Key> =
            pairs.iter().flat_map(|pair| pair.keys(choice)).filter(|key| !view.has_loaded(key)).collect();
        if !unseen.is_empty() {
            return Err(LoadSpec::keys(unseen));
        }
        let is_ready = |neuron: &Neuron| {
            view.session(&neuron.hotkey).is_some_and(|(_, session)| {
                self.is_active(session, now, policy) && session.duels_waiting(now) < pace.pending_max
            })
        };
        let mut ready = pairs.into_iter().filter(|pair| is_ready(pair.left) && is_ready(pair.right));
        let gap =
            |pair: &Pair<'_>| (rating(view, pair.left, policy) - rating(view, pair.right, policy)).abs();
        let chosen = match choice {
            PairChoice::First => ready.next(),
            PairChoice::Closest => ready.min_by(|pair, other| gap(pair).total_cmp(&gap(other))),
        };
        Ok(chosen.map(|pair| Match { nonce, slots, pair, decoys: Vec::new() }))
    }

    /// Whether the miner has recently pulled a new task.
    pub fn is_active(self, session: &Session, now: UnixMs, policy: &Policy) -> bool {
        let secs = policy.duels.inactive_secs;
        let inactive_secs = self.cooldown_factor.map_or(secs, |factor| scale(secs, factor));
        now.ms_since(session.last_pull) <= inactive_secs.saturating_mul(1000)
    }

    /// As [`Pace::among`]. A slowdown keeps the share of duels among the tasks constant. Few miners already get new duels only as
    /// they finish earlier duels.
    pub fn pace(self, active: &[Session], now: UnixMs, policy: &Policy) -> Pace {
        match self.cooldown_factor {
            Some(factor) if active.len() >= policy.duels.few_miners.below => {
                let per_minute = scale(policy.duels.per_minute.into(), factor.recip());
                Pace { interval_ms: 60_000 / per_minute.max(1), ..Pace::fixed(&policy.duels) }
            }
            Some(_) | None => Pace::among(active, now, policy),
        }
    }

    /// The seconds within which a miner must pull a duel, and must finish the duel.
    fn time_limits(self, policy: &Policy) -> (u64, u64) {
        let rules = &policy.duels;
        let Some(factor) = self.cooldown_factor else { return (rules.pull_secs, rules.open_secs) };
        // After `duel_secs_max`, a miner's history shows the duel's prompt and result to the opponent.
        let open_secs = scale(rules.open_secs, factor).min(policy.duel_secs_max());
        (scale(rules.pull_secs, factor).min(open_secs), open_secs)
    }
}

/// The miners of a new duel.
struct Match<'a> {
    nonce: DuelNonce,
    slots: u32,
    pair: Pair<'a>,
    /// Miners that are invited without being a side. They get a synthetic task with a duel's precedence. Otherwise, every task that
    /// a busy network gives in place of a client's task would be a duel (DU-3).
    decoys: Vec<&'a Neuron>,
}

struct Pair<'a> {
    prompt: &'a Prompt,
    left: &'a Neuron,
    right: &'a Neuron,
}

impl Pair<'_> {
    /// The items needed to decide whether the two may duel and, if the choice depends on it, how far apart their
    /// ratings are.
    fn keys(&self, choice: PairChoice) -> impl Iterator<Item = Key> {
        let hotkeys = [self.left.hotkey, self.right.hotkey];
        let records = match choice {
            PairChoice::First => None,
            PairChoice::Closest => Some(hotkeys.map(Key::Record)),
        };
        hotkeys.map(Key::Session).into_iter().chain(records.into_iter().flatten())
    }
}

/// A miner's rating; the initial one if it has no record.
fn rating(view: &View, neuron: &Neuron, policy: &Policy) -> f64 {
    view.record(&neuron.hotkey).map_or(policy.glicko.initial, |(_, record)| record.rating).rating
}

/// The first [`PAIRS_MAX`] pairs of registered miners that follow from the prompts and may meet.
fn pairs<'a>(
    nonce: DuelNonce,
    draw: &'a Draw,
    slots: u32,
    roster: &'a Roster,
    pace: &Pace,
    policy: &Policy,
) -> Vec<Pair<'a>> {
    let neuron = |uid: u16| roster.neurons.iter().find(|neuron| neuron.uid == uid);
    let pair = |prompt: &'a Prompt| {
        let (left, right) = pair(nonce, &published_prompt(prompt), slots);
        if pace.ready.as_ref().is_some_and(|ready| !ready.contains(&left) || !ready.contains(&right)) {
            return None;
        }
        let (left, right) = (neuron(left)?, neuron(right)?);
        may_meet(left, right, policy).then_some(Pair { prompt, left, right })
    };
    draw.prompts.iter().take(pace.draws).filter_map(pair).take(PAIRS_MAX).collect()
}

fn may_meet(left: &Neuron, right: &Neuron, policy: &Policy) -> bool {
    let is_one_owner = left.coldkey.is_some() && left.coldkey == right.coldkey;
    left.uid != right.uid && (policy.fair_play.same_owner_duels || !is_one_owner)
}

/// The number of uids that pairs are drawn from: the policy's, or as many as the metagraph uses.
fn slots(roster: &Roster, fixed: u32) -> u32 {
    let used = || roster.neurons.iter().map(|neuron| u32::from(neuron.uid) + 1).max().unwrap_or(1);
    if fixed == 0 { used() } else { fixed }
}

fn side(neuron: &Neuron) -> Side {
    Side {
        hotkey: neuron.hotkey,
        coldkey: neuron.coldkey,
        uid: neuron.uid,
        pulled: None,
        entry: Entry::Awaited,
    }
}

impl Session {
    /// Whether the miner has recently pulled a new task.
    pub fn is_active(&self, now: UnixMs, policy: &Policy) -> bool {
        MatchmakingRule::default().is_active(self, now, policy)
    }

    fn duels_waiting(&self, now: UnixMs) -> usize {
        self.duels.iter().filter(|pending| now < pending.pull_until).count()
    }

    /// The session with one more duel waiting, and without those that can no longer be pulled.
    fn invited(mut self, pending: PendingDuel, now: UnixMs) -> Self {
        self.duels.retain(|pending| now < pending.pull_until);
        self.duels.push(pending);
        self
    }

    /// The oldest duel that waits for the miner.
    pub fn next_duel(&self, now: UnixMs) -> Option<PendingDuel> {
        self.duels.iter().find(|pending| now < pending.pull_until).copied()
    }
}
