//! Miners: most of them work and wait as they should; some are early, late, gone, forgetful or careless.

use std::collections::BTreeMap;
use std::sync::Arc;

use sn17_core::ledger::{LoadSpec, View};
use sn17_core::miner::{self, Figures};
use sn17_core::pull::{self, Owners, Pull, PullReply};
use sn17_core::state::{Key, Neuron, Roster};
use sn17_core::submit::{self, Payload, ReceivedSubmission, Submit, SubmitReply};
use sn17_core::{Hotkey, TaskId, UnixMs};

use super::{Event, Fault, HOUR_MS, MINUTE_MS, Miner, NOTE, ROSTER_MS, START, Season};
use crate::laws::Laws;

/// In so many of a thousand looks at the metagraph, and for each place, another miner holds the place: a tenth of all
/// miners in four days.
const NEWCOMERS_PER_100_000: u64 = 17;
/// The same in eventful seasons: each place changes hands three times a day.
const NEWCOMERS_PER_100_000_EVENTFUL: u64 = 2000;

impl Season {
    pub(super) fn draw_miner(&mut self, uid: u16) -> Miner {
        let quarter_ms = self.setup.hours * HOUR_MS / 4;
        let changes = START.plus_ms(self.random.between(quarter_ms, 3 * quarter_ms));
        let changes = self.random.per_mille(self.setup.changing_per_mille).then_some(changes);
        let mut miner = Miner::draw(&mut self.random, uid, self.setup.miners, changes);
        if self.has(100) {
            miner.coldkey = None;
        }
        self.truths.insert(miner.hotkey, miner.truth);
        miner
    }

    pub(super) fn intend(&mut self, place: usize, after_ms: u64, event: impl Fn(u64) -> Event) {
        self.miners[place].turn += 1;
        let turn = self.miners[place].turn;
        self.plan(after_ms, event(turn));
    }

    /// A miner asks for a task; `lost` is one that it holds and whose prompt is gone.
    pub(super) fn pull(&mut self, place: usize, lost: Option<TaskId>) -> Result<(), Fault> {
        let (now, policy) = (self.now, self.policy());
        let hotkey = self.miners[place].hotkey;
        if self.has(10) {
            let unknown = TaskId::new(now, self.random.wide());
            let request = self.draw_submission(hotkey, unknown);
            self.submit(&request)?;
        }
        if self.has(40) {
            // Two miners at once, or one that asks twice.
            let other = self.random.index(self.miners.len());
            self.meanwhile = Some(Event::Pull(other, self.miners[other].turn));
        }
        let mut request =
            Pull { lost, ..Pull::new(hotkey, TaskId::without_time(self.random.wide()), self.draw_prompt()) };
        // Some pulls reach a host that may have lost the miner's result.
        let replaces_overdue = self.has(300);
        let lost = Laws::overdue(&self.ledger, now, &policy, hotkey).filter(|_| replaces_overdue).or(lost);
        self.laws.lost.extend(lost.map(|task| (task, hotkey)));
        let slowdown = self.slowdown().map(|slowdown| (slowdown, self.random.wide()));
        (request.replaces_overdue, request.slowdown) = (replaces_overdue, slowdown);
        let waiting = self.session(hotkey).map(|session| session.duels.clone()).unwrap_or_default();
        let owners = Arc::clone(&self.owners);
        let reply = self.transact("pull", &|tx| Ok(pull::pull(tx, &request, &owners)?.reply))?;
        let pull_secs = policy.duels.pull_secs;
        self.lawful(self.laws.incentives.check_first_copies(&self.ledger, now, pull_secs, hotkey, &waiting))?;
        let checked = self.laws.check_pull(&self.ledger, now, hotkey, &reply);
        self.lawful(checked.and(Laws::check_replaced(lost, &reply)))?;
        match reply {
            PullReply::Task { id, prompt } if self.tournament.is_some() => {
                self.follow_strategy(place, id, prompt);
            }
            PullReply::Task { id, .. } => self.work(place, id),
            PullReply::OnCooldown { cooldown_until, .. } => self.rest(place, cooldown_until),
            PullReply::Unregistered { .. } => {
                self.intend(place, 10 * MINUTE_MS, |turn| Event::Pull(place, turn));
            }
        }
        Ok(())
    }

    /// A miner works on its task; some forget it, and get it again when they come back.
    fn work(&mut self, place: usize, task: TaskId) {
        if self.has(5) {
            self.intend(place, 1000, |turn| Event::PullAgain(place, turn, task));
            return;
        }
        if self.random.per_mille(5) {
            let after = self.random.between(10 * MINUTE_MS, 50 * MINUTE_MS);
            self.intend(place, after, |turn| Event::Pull(place, turn));
            return;
        }
        let least = self.miners[place].work_ms;
        let after = self.random.between(least, least + 10_000);
        self.intend(place, after, |turn| Event::HandIn(place, turn, task));
    }

    /// A miner waits for the end of its cooldown; some do not, and some are gone for hours.
    fn rest(&mut self, place: usize, cooldown_until: u64) {
        if self.has(50) {
            // Too early, and too soon after the last time to count again.
            self.intend(place, 300, |turn| Event::Pull(place, turn));
            return;
        }
        let left_ms = UnixMs::from_secs(cooldown_until).ms_since(self.now);
        if self.tournament.is_some() {
            return self.pull_punctually(place, left_ms);
        }
        let after = match self.random.between(1, 1000) {
            1..=2 => left_ms + self.random.between(HOUR_MS / 2, 6 * HOUR_MS),
            3..=12 => left_ms.saturating_sub(5000) + 1,
            _ => left_ms + self.random.between(500, self.miners[place].idle_ms),
        };
        self.intend(place, after, |turn| Event::Pull(place, turn));
    }

    pub(super) fn hand_in(&mut self, place: usize, task: TaskId) -> Result<(), Fault> {
        let mut request = self.draw_submission(self.miners[place].hotkey, task);
        if self.setup.is_eventful {
            self.spoil(&mut request);
        }
        let reply = self.submit(&request)?;
        // The same request once more, or another result for the same task: SB-1.
        if self.random.per_mille(20) {
            self.submit(&request)?;
        }
        if self.random.per_mille(5) {
            let other = Payload { blob: "other".to_owned(), bytes: 1, sha256: self.random.bytes() };
            self.submit(&Submit { payload: Some(other), ..request.clone() })?;
        }
        if self.has(60) {
            // By then there is a verdict.
            let after = self.random.between(1000, 5 * MINUTE_MS);
            self.plan(after, Event::Repeat(Box::new(request.clone())));
        }
        match reply {
            SubmitReply::Taken { .. } => {
                let until = self.session(request.hotkey).map_or(0, |session| session.cooldown_until);
                self.rest(place, until);
            }
            SubmitReply::Unregistered
            | SubmitReply::NoTask
            | SubmitReply::Ignored { .. }
            | SubmitReply::Closed => self.intend(place, MINUTE_MS, |turn| Event::Pull(place, turn)),
        }
        Ok(())
    }

    /// What a miner hands in; now and then that is nothing, or not signed as it should be.
    fn draw_submission(&mut self, hotkey: Hotkey, task: TaskId) -> Submit {
        let payload = Payload { blob: "splat".to_owned(), bytes: 1 << 20, sha256: self.random.bytes() };
        let has_cast = self.tournament.is_some();
        let is_empty = if has_cast { self.made(task, hotkey).is_none() } else { self.random.per_mille(5) };
        Submit {
            hotkey,
            task,
            signature_is_valid: has_cast || !self.random.per_mille(2),
            signature: String::new(),
            submit_time: i64::try_from(self.now.0 * 1_000_000).unwrap_or(i64::MAX),
            prompt_sha256: [0; 32],
            payload: (!is_empty).then_some(payload),
            refusal: None,
        }
    }

    /// Makes some requests worse than usual.
    fn spoil(&mut self, request: &mut Submit) {
        match self.random.between(1, 1000) {
            1..=40 => request.payload = None,
            41..=70 => request.signature_is_valid = false,
            71..=90 => request.refusal = Some("the payload is no SPZ".to_owned()),
            91..=110 => request.submit_time -= 3_600_000_000_000,
            111..=115 => request.submit_time = -1,
            116..=130 => request.task = TaskId(self.random.wide()),
            _ => {}
        }
    }

    pub(super) fn submit(&mut self, request: &Submit) -> Result<SubmitReply, Fault> {
        let delay_secs =
            self.slowdown().map_or(0, |slowdown| slowdown.delay_secs(self.random.wide(), &self.setup.policy));
        self.laws.slowdown.delay_secs = delay_secs;
        let received = ReceivedSubmission { submit: request.clone(), delay_secs, shift_secs: 0, note: NOTE };
        let reply = self.transact("submit", &|tx| Ok(submit::receive(tx, &received)?.reply))?;
        self.tell_figures(request.hotkey)?;
        Ok(reply)
    }

    /// What a miner is told about itself with each answer. Only the hashes of an eventful season depend on it.
    pub(super) fn tell_figures(&mut self, hotkey: Hotkey) -> Result<(), Fault> {
        if !self.setup.is_eventful {
            return Ok(());
        }
        let (now, policy) = (self.now, self.policy());
        let asked = LoadSpec::keys([Key::Session(hotkey), Key::Record(hotkey)]);
        let figures = |view: &View| {
            let (_, session) = view.session(&hotkey)?;
            let (_, record) = view.record(&hotkey)?;
            Some(Figures::of(session, record, now, &policy))
        };
        self.answer("figures", &asked, figures).map(|_| ())
    }

    /// The metagraph as it is now is applied: who has left goes first, then everybody is brought up to date.
    pub(super) fn change_roster(&mut self) -> Result<(), Fault> {
        let (now, policy) = (self.now, self.policy());
        if now > START {
            self.change_places();
        }
        let roster = Roster { neurons: self.neurons(), block: None };
        self.laws.incentives.metagraph = roster.neurons.iter().map(|neuron| neuron.hotkey).collect();
        self.owners = Arc::new(Owners::of(&roster.neurons));
        let compare = |view: &View| {
            let old = view.roster().map(|(_, roster)| roster.clone()).unwrap_or_default();
            let strong = miner::strong_uids(&roster.neurons, policy.miners.strong_miners);
            (miner::departed(&old, &roster), strong)
        };
        let (departed, strong) = self.answer("compare roster", &LoadSpec::keys([Key::Roster]), compare)?;
        for hotkey in departed {
            self.transact("deregister", &|tx| miner::deregister(tx, hotkey))?;
            if self.has(200) {
                // Another host applies the same metagraph.
                self.transact("deregister", &|tx| miner::deregister(tx, hotkey))?;
            }
        }
        for neuron in &roster.neurons {
            let is_strong = strong.binary_search(&neuron.uid).is_ok();
            self.transact("register", &|tx| miner::register(tx, neuron, is_strong))?;
        }
        self.transact("note roster", &|tx| miner::note_roster(tx, &roster))?;
        self.plan(ROSTER_MS, Event::Roster);
        Ok(())
    }

    pub(super) fn neurons(&self) -> Vec<Neuron> {
        self.miners.iter().filter(|miner| !miner.is_absent).map(Miner::neuron).collect()
    }

    /// Two miners exchange their uids, as miners get new ones when an owner trims the subnet.
    fn renumber(&mut self) {
        let [one, other] = [(); 2].map(|()| self.random.index(self.miners.len()));
        (self.miners[one].uid, self.miners[other].uid) = (self.miners[other].uid, self.miners[one].uid);
        self.tally.renumberings += u64::from(one != other);
    }

    /// Incentives follow the weights, and some places change hands.
    fn change_places(&mut self) {
        let rows = self.standings().rows;
        let weights: BTreeMap<Hotkey, f64> = rows.iter().map(|row| (row.hotkey, row.weight)).collect();
        for miner in &mut self.miners {
            miner.incentive = weights.get(&miner.hotkey).copied().unwrap_or(miner.incentive);
        }
        if let Some(tournament) = &mut self.tournament {
            tournament.leaderboard = rows;
            return self.replace_hotkeys();
        }
        if self.has(300) {
            self.renumber();
        }
        let newcomers =
            if self.setup.is_eventful { NEWCOMERS_PER_100_000_EVENTFUL } else { NEWCOMERS_PER_100_000 };
        for place in 0..self.miners.len() {
            self.miners[place].is_absent = self.has(30);
            if self.has(100) {
                self.miners[place].stake = self.random.around(500_000_000, 499_000_000);
            }
            if self.random.between(1, 100_000) > newcomers {
                continue;
            }
            if self.setup.is_eventful {
                // Whoever was replaced does not know it yet.
                let unknown = TaskId::new(self.now, self.random.wide());
                let request = self.draw_submission(self.miners[place].hotkey, unknown);
                self.plan(MINUTE_MS, Event::Repeat(Box::new(request)));
            }
            let uid = self.miners[place].uid;
            let turn = self.miners[place].turn;
            self.miners[place] = self.draw_miner(uid);
            self.miners[place].turn = turn;
            self.tally.newcomers += 1;
            let after = self.random.between(1000, 10 * MINUTE_MS);
            self.intend(place, after, |turn| Event::Pull(place, turn));
        }
    }
}
