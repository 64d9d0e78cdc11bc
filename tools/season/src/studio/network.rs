//! Takes one task at a time through the decisions of a network on demand. Its miners are always present, and equally fast.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use sn17_core::judging::by_metrics;
use sn17_core::ledger::{DecisionId, LoadSpec, View};
use sn17_core::policy::{OnDemandRules, Policy};
use sn17_core::scoring::Metrics;
use sn17_core::settle::{self, Finding, Settlement};
use sn17_core::state::{Key, KeyHash, ModelSet, Neuron, Prompt, Record, Task, Verdict};
use sn17_core::submit::{self, Payload, ReceivedSubmission, Submit};
use sn17_core::task::NewTask;
use sn17_core::task::creation::{self, AcceptedRequest};
use sn17_core::task::knockout::{self, Comparison};
use sn17_core::transaction::event::Judging;
use sn17_core::transaction::in_memory::{self, State as _};
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, TaskId, UnixMs, miner};
use sn17_model::{Committed, MapLedger};
use sn17_teams::decisions::ratings;
use sn17_teams::model::queue::crowd::Crowd;
use sn17_teams::model::queue::performance::Performance;
use sn17_teams::model::queue::presence::{Abilities, Presence};
use sn17_teams::model::votes::ratings::Ratings;

const START: UnixMs = UnixMs(1_760_000_000_000);
/// Longer than any backoff.
const TASK_INTERVAL_SECS: u64 = 300;

#[derive(Debug)]
pub(super) struct Network {
    pub(super) policy: Policy,
    ledger: MapLedger,
    performances: BTreeMap<Hotkey, Performance>,
    now: UnixMs,
    decisions: u128,
}

impl Network {
    pub(super) fn new(miners: &[Hotkey]) -> Result<Self> {
        let mut policy = Policy::on_demand();
        policy.judge.enabled = true;
        // Nothing reads the histories, and each rating would copy two.
        policy.duels.history_max = 1;
        let mut network = Self {
            policy,
            ledger: MapLedger::default(),
            performances: miners.iter().map(|hotkey| (*hotkey, Performance::default())).collect(),
            now: START,
            decisions: 0,
        };
        for (uid, &hotkey) in (0..).zip(miners) {
            let neuron = Neuron { uid, hotkey, coldkey: None, stake: 0.0, incentive: 0.0 };
            network.transact(|tx| miner::register(tx, &neuron, false))?;
        }
        Ok(network)
    }

    pub(super) const fn rules(&self) -> &OnDemandRules {
        self.policy.presence_rules().expect("the policy is on demand")
    }

    pub(super) fn add_task(&mut self, copies: u8, randomness: u128) -> Result<TaskId> {
        let now = self.now.plus_secs(TASK_INTERVAL_SECS);
        self.now = now;
        let new =
            NewTask::new(TaskId::new(now, randomness), Prompt::Text("a chair".to_owned()), KeyHash([1; 32]));
        let request = AcceptedRequest { results: Some(copies), ..AcceptedRequest::new(new) };
        self.transact(|tx| creation::create(tx, &request).map(|created| created.id))
    }

    /// Every miner pulls. Returns those that get the task.
    pub(super) fn assign(&mut self, id: TaskId, people: &Ratings) -> Result<Vec<Hotkey>> {
        let policy = self.policy;
        let presences = self.presences()?;
        let crowd = Crowd::new(presences.clone(), self.now, *self.rules()).with_peoples_ratings(people);
        let line = [(id, self.task(id)?)];
        let mut takers = Vec::new();
        for miner in presences.iter().filter(|miner| crowd.choose(&line, miner).task.is_some()) {
            self.transact(|tx| crowd.assign(tx, id, miner))?;
            takers.push(miner.hotkey);
        }
        let is_lawful = !takers.is_empty() || crowd.is_done_with(id, &line[0].1, &policy);
        ensure!(is_lawful, "OD-8 is broken: every miner leaves {id} to another");
        Ok(takers)
    }

    /// A miner hands in an object of this quality, which is scored, rated and judged.
    pub(super) fn deliver(&mut self, id: TaskId, hotkey: Hotkey, quality: f64) -> Result<()> {
        let now = self.now;
        let request = Submit {
            hotkey,
            task: id,
            signature_is_valid: true,
            signature: "signed".to_owned(),
            submit_time: i64::try_from(now.0 * 1_000_000)?,
            prompt_sha256: [0; 32],
            payload: Some(Payload { blob: "splat".to_owned(), bytes: 1, sha256: hotkey.0 }),
            refusal: None,
        };
        let received = ReceivedSubmission::new(request);
        self.transact(|tx| submit::receive(tx, &received))?;

        let metrics = Metrics { alignment: 0.9, iqa: quality, lpips: 0.9, ssim: 0.9 };
        let finding = Finding::Measured { metrics, synthetic: false, models: ModelSet::Open, likeness: None };
        let settlement = Settlement::new(id, hotkey, now, finding);
        let settled =
            self.transact(|tx| settle::settle(tx, &settlement))?.context("a verdict has not counted")?;
        let mut performance = self.performances.remove(&hotkey).unwrap_or_default().with(&settled.submission);
        if let Some(task) = &settled.task {
            performance.note_forfeits(task, id, hotkey);
        }
        while let Some(forfeit) = performance.take_forfeit() {
            let reliability = [forfeit.winner, forfeit.loser]
                .map(|miner| self.performances.get(&miner).unwrap_or(&performance).reliability());
            self.transact(|tx| ratings::rate_forfeit(tx, forfeit, reliability))?;
        }
        self.performances.insert(hotkey, performance);
        self.judge(id)
    }

    pub(super) fn task(&self, id: TaskId) -> Result<Task> {
        self.read([Key::Task(id)], |view| Some(view.task(id)?.1.clone()))
    }

    pub(super) fn record(&self, hotkey: Hotkey) -> Result<Record> {
        self.read([Key::Record(hotkey)], |view| Some(view.record(&hotkey)?.1.clone()))
    }

    fn judge(&mut self, id: TaskId) -> Result<()> {
        let Self { now, policy, .. } = *self;
        let task = self.task(id)?;
        let Some(contest) = task.contest(&self.policy) else { return Ok(()) };
        let pair = contest.map(|result| result.hotkey);
        let outcome = by_metrics(&self.verdict(id, pair[0])?, &self.verdict(id, pair[1])?, &policy.judge)
            .worst
            .outcome();
        let judging = Judging { began: now, reason: "metrics", outcome: Some(outcome) };
        self.transact(|tx| {
            let counts = knockout::compare(tx, id, pair, Comparison::Judged(outcome), judging)?;
            if counts { ratings::rate_pair(tx, pair, outcome) } else { Ok(()) }
        })
    }

    fn verdict(&self, id: TaskId, hotkey: Hotkey) -> Result<Verdict> {
        self.read([Key::Submission(id, hotkey)], |view| {
            view.submission(id, &hotkey)?.1.state.verdict().copied()
        })
    }

    fn presences(&self) -> Result<Vec<Presence>> {
        let mut presences = Vec::new();
        for (&hotkey, performance) in &self.performances {
            let presence = |view: &View| {
                Presence::of(view, hotkey, Abilities::default(), performance, self.now, self.rules())
            };
            presences.push(self.read([Key::Session(hotkey), Key::Record(hotkey)], presence)?);
        }
        Ok(presences)
    }

    fn read<R>(&self, keys: impl IntoIterator<Item = Key>, find: impl Fn(&View) -> Option<R>) -> Result<R> {
        let mut view = View::default();
        self.ledger.load(self.now, &LoadSpec::keys(keys), &mut view);
        find(&view).context("an item is missing")
    }

    fn transact<R>(&mut self, decision: impl Fn(&mut Transaction<'_>) -> Decision<R>) -> Result<R> {
        let (reply, changes) = in_memory::decide(&self.ledger, self.now, &self.policy, decision)?;
        self.decisions += 1;
        let committed = self.ledger.commit(DecisionId(self.decisions), self.now, &changes.items);
        ensure!(committed == Committed::Now, "a commit has failed: {committed:?}");
        self.ledger.write_records(&changes.records);
        Ok(reply)
    }
}
