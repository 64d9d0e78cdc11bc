//! Matchmaking: when a duel is created, and between which miners.

mod balanced;
mod pace;

use crate::bans::Bans;
use crate::ledger::{LoadSpec, Stored, View};
use crate::policy::Policy;
use crate::state::{
    Duel, DuelNonce, DuelState, Entry, Item, Key, Matchmaker, Neuron, PendingDuel, Prompt, Session, Side,
    TaskKind,
};
use crate::transaction::event::{Event, Stage};
use crate::transaction::{Decision, Transaction};
use crate::{TaskId, UnixMs, scale};

use balanced::{Match, Search};

pub use pace::Pace;

/// Duels not created in time can be made up for over this period, so that a host that runs matchmaking once a minute
/// still creates as many as the policy allows.
const BURST_MS: u64 = 60_000;

/// Random input for a duel, drawn by the host, and the judge's backlog.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Draw {
    /// The id of the duel's task.
    pub task: TaskId,
    /// The duel's prompt. None unless [`Pace::can_pair`], because a draw may use up a prompt.
    pub prompt: Option<Prompt>,
    /// Secret bits that are new for each duel. They choose the miners and the nonce.
    pub random: u128,
    /// Number of comparisons that wait for the judge.
    pub backlog: u64,
}

/// The items that tell whether a duel is due, and who could meet.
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

/// How a slowdown changes matchmaking.
#[derive(Clone, Copy, Debug, Default)]
pub struct MatchmakingRule {
    /// Set while cooldowns are this many times as long as the policy's (CD-3). Miners then have more time to stay active, and to
    /// pull and finish their duels.
    pub cooldown_factor: Option<f64>,
    /// The shortest time between two duels, while clients need the scorers' capacity (LD-1).
    pub interval_ms_min: u64,
}

impl MatchmakingRule {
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

/// Creates a duel if one is due and two active miners may meet. Returns its nonce, from which and the prompt the pair
/// follows (DU-2). A banned miner is neither a side nor a decoy (AU-8).
///
/// Call this again as long as it returns a nonce: a host that does so once a minute creates all duels that are
/// allowed per minute.
pub fn make_duel(
    tx: &mut Transaction<'_>,
    draw: &Draw,
    pace: &Pace,
    rule: MatchmakingRule,
    bans: &Bans,
) -> Decision<Option<DuelNonce>> {
    let (view, now, policy) = (tx.load(load())?, tx.now, tx.policy);
    if !policy.judge.enabled {
        return Ok(None);
    }
    let Some((_, matchmaker)) = view.matchmaker() else {
        let first = Matchmaker { since: now, last_nonce: DuelNonce(0), next_at: now };
        tx.create_item(Key::Matchmaker, Item::Matchmaker(first));
        return Ok(None);
    };
    let interval_ms = pace.interval_ms.max(rule.interval_ms_min);
    let matchmaker = matchmaker.after_rollback(interval_ms, now);
    let is_early = now < matchmaker.since.plus_secs(pace.start_delay_secs) || now < matchmaker.next_at;
    if is_early || draw.backlog >= policy.judge.backlog_max {
        return Ok(None);
    }
    let Some((_, roster)) = view.roster() else {
        return Ok(None);
    };
    let secs = now.secs().max(matchmaker.last_nonce.secs().saturating_add(1));
    let search = Search { rule, view, roster, bans, pace, now, policy };
    let Some(prompt) = &draw.prompt else { return Ok(None) };
    let Some(Match { nonce, slots, left, right, decoys }) = search.run(prompt, draw.random, secs)? else {
        return Ok(None);
    };
    let not_before = now.plus_ms(interval_ms).0.saturating_sub(BURST_MS);
    let next_at = UnixMs(matchmaker.next_at.plus_ms(interval_ms).0.max(not_before));
    let matchmaker = Matchmaker { last_nonce: nonce, next_at, ..matchmaker };
    let (pull_secs, open_secs) = rule.time_limits(policy);
    let duel = Duel {
        task: draw.task,
        prompt: prompt.clone(),
        slots,
        created: now,
        pull_until: now.plus_secs(pull_secs),
        closes: now.plus_secs(open_secs),
        left: side(left),
        right: side(right),
        state: DuelState::Open,
    };
    let pending = PendingDuel { nonce, pull_until: duel.pull_until };
    tx.put_item(Key::Matchmaker, Item::Matchmaker(matchmaker));
    tx.create_item(Key::Duel(nonce), Item::Duel(duel));
    for Neuron { hotkey, .. } in [left, right].into_iter().chain(decoys) {
        if let Some((_, session)) = view.session(hotkey) {
            tx.put_session(*hotkey, session.clone().invited(pending, now));
        }
    }
    tx.emit(Event::Stage {
        task: draw.task,
        kind: TaskKind::Duel(nonce),
        stage: Stage::Created { began: now },
    });
    Ok(Some(nonce))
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
