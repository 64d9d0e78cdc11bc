//! Duels as hosts make them, and the standings.

use sn17_core::bans::Bans;
use sn17_core::leaderboard::{self, Leaderboard};
use sn17_core::ledger::{Change, DecisionId, Expect, LoadSpec, View, Write};
use sn17_core::matchmaking::{Draw, MatchmakingRule, Pace, make_duel};
use sn17_core::state::{DuelState, Item, Key};
use sn17_core::transaction::Transaction;
use sn17_core::transaction::in_memory::State as _;
use sn17_core::{Hotkey, TaskId};

use super::{Event, Fault, Season};

/// Up to this many miners are a small network. A season with more stands for the whole subnet, and keeps its pace
/// unless the season is eventful.
const SMALL_NETWORK_MAX: u16 = 10;

impl Season {
    /// Makes the duels that are due, as every host does.
    pub(super) fn make_duels(&mut self) -> Result<(), Fault> {
        loop {
            let cooldown_factor = self.slowdown().map(|slowdown| slowdown.cooldown_factor);
            let rule = MatchmakingRule { cooldown_factor, ..MatchmakingRule::default() };
            let pace = self.pace(rule);
            let random = self.random.wide();
            let prompt = pace.can_pair().then(|| self.draw_prompt());
            let task = TaskId::without_time(self.random.wide());
            // Now and then too much waits for the judge.
            let backlog = if self.has(50) { u64::MAX } else { self.backlog };
            if self.has(20) {
                self.meanwhile = Some(Event::SecondMatchmaker);
            }
            let draw = Draw { task, prompt, random, backlog };
            let decide = |tx: &mut Transaction<'_>| make_duel(tx, &draw, &pace, rule, &Bans::default());
            let made = if self.setup.is_eventful {
                // No two hosts draw the same id. It does no harm unless the same miner is drawn twice with it.
                let id = DecisionId(self.random.wide());
                self.decide_as(id, "make duel", &decide, false)?
            } else {
                self.transact("make duel", &decide)?
            };
            if made.is_none() {
                break;
            }
        }
        Ok(())
    }

    fn pace(&self, rule: MatchmakingRule) -> Pace {
        let policy = self.policy();
        if self.setup.miners > SMALL_NETWORK_MAX && !self.setup.is_eventful {
            return Pace::fixed(&policy.duels);
        }
        let active = |hotkey| {
            let session = self.session(hotkey)?;
            rule.is_active(session, self.now, &policy).then(|| session.clone())
        };
        let active: Vec<_> = self.neurons().iter().filter_map(|neuron| active(neuron.hotkey)).collect();
        rule.pace(&active, self.now, &policy)
    }

    /// Notes the standings, as a host does now and then.
    pub(super) fn note_standings(&mut self) -> Result<(), Fault> {
        let (now, policy, neurons) = (self.now, self.policy(), self.neurons());
        let records = neurons.iter().map(|neuron| Key::Record(neuron.hotkey));
        let load = LoadSpec::keys(records.chain([Key::Leaderboard]));
        self.transact("note standings", &|tx| {
            let standings = Leaderboard::of(tx.load(load.clone())?, &neurons, &Bans::default(), now, &policy);
            leaderboard::note(tx, &standings)
        })
    }

    /// Notes what a commit says about a duel.
    pub(super) fn note_duel(&mut self, write: &Write) {
        let (Key::Duel(nonce), Change::Put(Item::Duel(duel), _)) = (write.key, &write.change) else { return };
        match duel.state {
            DuelState::Open => self.tally.duels_made += u64::from(write.expect == Expect::Absent),
            DuelState::Awaiting { .. } => {}
            DuelState::Void { .. } => self.tally.duels_void += 1,
            DuelState::Judged { .. } => {
                self.judged += 1;
                if let Some(tournament) = &mut self.tournament {
                    tournament.judged_nonce = Some(nonce);
                }
            }
        }
    }

    /// How good a miner's result for a task is. Without a cast, all of a miner's results are alike.
    pub(super) fn quality(&self, task: TaskId, hotkey: Hotkey) -> f64 {
        let usual = || self.truths.get(&hotkey).map_or(0.0, |truth| truth.quality_at(self.now));
        self.made(task, hotkey).map_or_else(usual, |made| made.quality)
    }

    pub(super) fn standings(&self) -> Leaderboard {
        let neurons = self.neurons();
        let mut view = View::default();
        let records = LoadSpec::keys(neurons.iter().map(|neuron| Key::Record(neuron.hotkey)));
        self.ledger.load(self.now, &records, &mut view);
        Leaderboard::of(&view, &neurons, &Bans::default(), self.now, &self.setup.policy)
    }
}
