//! A competition whose clock, scores and judging a test controls.

use std::convert::Infallible;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::stream;
use parking_lot::Mutex;
use sn17_app::ports::{Delivery, Receipt};
use sn17_app::{AddTask, App, AssignedTask, KeyLimits, LoadedPrompt, PullAnswer, SubmitNotes, Weighed};
use sn17_core::ledger::{Contest, Effect, LoadSpec, View, Write};
use sn17_core::miner::track_record::{TrackRecord, UsualWork};
use sn17_core::policy::{IncentiveRules, Policy};
use sn17_core::scoring::Metrics;
use sn17_core::settle::Finding;
use sn17_core::state::{DuelNonce, Item, Key, ModelSet, Neuron, Origin, Session, Task, TaskKind};
use sn17_core::{Hotkey, TaskId, UnixMs, ss58, task};
use sn17_store::conformance::samples;
use sn17_wire::sr25519::Keypair;

use crate::miners::{signed_submission, verified};
use crate::recorder;
use crate::world::START;

/// Miners are named by their uids.
pub(super) struct Network {
    pub(super) app: App,
    clock: Arc<Mutex<UnixMs>>,
    keys: Vec<Keypair>,
}

impl Network {
    /// Every miner has its own coldkey.
    pub(super) async fn of(miners: u8) -> Self {
        Self::start(&Vec::from_iter(0..miners), IncentiveRules::default()).await
    }

    /// Has one miner for each entry of `owners`. Miners with equal entries share a coldkey.
    pub(super) async fn start(owners: &[u8], incentives: IncentiveRules) -> Self {
        let mut policy = Policy { incentives, ..Policy::default() };
        policy.judge.enabled = true;
        policy.submissions.wait_secs = 0;
        policy.duels.start_delay_secs = 0;
        let clock = Arc::new(Mutex::new(START));
        let shared_clock = Arc::clone(&clock);
        let app = recorder::start(policy, move || *shared_clock.lock()).0;
        let keys: Vec<Keypair> =
            (1..=u8::MAX).take(owners.len()).map(|seed| Keypair::from_mini_secret(&[seed; 32])).collect();
        let neuron = |(uid, (key, owner)): (u16, (&Keypair, &u8))| Neuron {
            uid,
            hotkey: key.hotkey(),
            coldkey: Some(Hotkey([*owner; 32])),
            stake: 1.0,
            incentive: 0.0,
        };
        app.apply_roster((0..).zip(keys.iter().zip(owners)).map(neuron).collect()).await.unwrap();
        // The first call only starts the matchmaker.
        app.make_duels().await.unwrap();
        Self { app, clock, keys }
    }

    /// Makes the network follow the published backlog.
    pub(super) fn with_slowdown(self) -> Self {
        Self { app: self.app.with_slowdown(), ..self }
    }

    pub(super) fn hotkey(&self, miner: usize) -> Hotkey {
        self.keys[miner].hotkey()
    }

    pub(super) fn pass(&self, secs: u64) {
        let mut now = self.clock.lock();
        *now = now.plus_secs(secs);
    }

    pub(super) async fn add_task(&self) -> TaskId {
        let key = self.app.add_key("client", KeyLimits { hourly: None, daily: None }).await.unwrap().text;
        let caller = self.app.authenticate(&key).await.unwrap().unwrap();
        let request = AddTask::new(LoadedPrompt::Text("a lamp".to_owned()), Origin::Api);
        self.app.add_task(&caller, request).await.unwrap()
    }

    /// Adds a task whose first copy is taken, by a miner that the test does not play.
    pub(super) async fn add_served_task(&self) {
        let id = self.add_task().await;
        let view = self.read(Key::Task(id)).await;
        let (row, task) = view.task(id).unwrap();
        let served = Item::Task(task::assign(task, Hotkey([255; 32]), true, self.app.now()));
        let writes = vec![Write::replace(Key::Task(id), row, served)];
        samples::commit(&*self.app.ports().ledger, self.app.now(), writes).await.unwrap();
    }

    pub(super) async fn pull(&self, miner: usize) -> AssignedTask {
        match Box::pin(self.app.pull(self.hotkey(miner))).await.unwrap() {
            PullAnswer::Task(task) => task,
            wait @ PullAnswer::Wait { .. } => panic!("miner {miner} got {wait:?}"),
        }
    }

    pub(super) async fn pull_kind(&self, miner: usize) -> TaskKind {
        self.pull(miner).await;
        self.session(miner).await.assignment.unwrap().kind
    }

    /// Submits a result for the miner's current or next task, and gives the result this score.
    pub(super) async fn deliver(&self, miner: usize, score: f64) {
        self.deliver_signed_at(miner, score, self.app.now()).await;
    }

    /// Submits a result for the miner's current or next task, and returns the task.
    pub(super) async fn submit(&self, miner: usize, signed: UnixMs) -> TaskId {
        let task = self.pull(miner).await;
        let file = format!("{}/{miner}", task.id);
        let sign = |time| signed_submission(&self.keys[miner], &task, file.as_bytes(), time);
        // The headers must be recent, and their signature does not cover the body.
        let (caller, request) = (verified(&self.app, &sign(self.app.now())).unwrap(), sign(signed));
        let body = stream::iter([Ok::<_, Infallible>(Bytes::from(request.body))]);
        Box::pin(self.app.submit(caller, &SubmitNotes::default(), body, || Some(()))).await.unwrap();
        task.id
    }

    pub(super) async fn deliver_signed_at(&self, miner: usize, score: f64, signed: UnixMs) {
        let task = self.submit(miner, signed).await;
        // Equal views add 0.05 to the score, and the other two metrics weigh 0.95.
        let metric = (score - 0.05) / 0.95;
        let metrics = Metrics { alignment: metric, iqa: metric, lpips: 1.0, ssim: 1.0 };
        let finding =
            Finding::Measured { metrics, synthetic: false, models: ModelSet::Original, likeness: None };
        assert!(self.app.settle(task, self.hotkey(miner), finding).await.unwrap());
    }

    /// Every miner delivers a result, and waits for the end of its cooldown.
    pub(super) async fn play_round(&self, score: f64) {
        for miner in 0..self.keys.len() {
            self.deliver(miner, score).await;
        }
        self.pass(self.app.policy().miners.cooldown_secs);
    }

    /// Makes the duels that are due, and returns the first that waits for miner 0.
    pub(super) async fn make_duel(&self) -> DuelNonce {
        assert!(self.app.make_duels().await.unwrap() > 0);
        self.session(0).await.next_duel(self.app.now()).unwrap().nonce
    }

    /// Moves the only waiting duel to a nonce in Unix seconds, as stored duels may have.
    pub(super) async fn shorten_nonce(&self, long: DuelNonce) -> DuelNonce {
        let short = DuelNonce(long.secs());
        let view = self.read(Key::Duel(long)).await;
        let (row, duel) = view.duel(long).unwrap();
        let mut writes = vec![
            Write::delete(Key::Duel(long), row),
            Write::create(Key::Duel(short), row.item.clone(), None),
        ];
        for hotkey in duel.sides().map(|side| side.hotkey) {
            let view = self.read(Key::Session(hotkey)).await;
            let (row, session) = view.session(&hotkey).unwrap();
            let mut session = session.clone();
            session.duels[0].nonce = short;
            writes.push(Write::replace(Key::Session(hotkey), row, Item::Session(session)));
        }
        samples::commit(&*self.app.ports().ledger, self.app.now(), writes).await.unwrap();
        short
    }

    /// Judges by the stored metrics.
    pub(super) async fn judge(&self, contest: Contest) {
        let delivery = Delivery::new(Receipt(String::new()), Effect::Judge(contest), 1);
        if let Weighed::Found(judgement) = self.app.weigh(&delivery, None).await.unwrap() {
            self.app.pronounce(&judgement).await.unwrap();
        }
    }

    pub(super) async fn fire_timer(&self, task: TaskId) {
        self.app.timer(Effect::Timer { task, at: self.app.now() }).await.unwrap();
    }

    /// Gives a miner the track record that duels with this score and time would give.
    pub(super) async fn set_usual_work(&self, miner: usize, score: f64, secs: f64) {
        let usual = Some(UsualWork { score, secs });
        let owner = self.app.roster().await.unwrap()[miner].coldkey;
        let track =
            TrackRecord { owner, usual, until: self.app.now().plus_secs(86_400), ..TrackRecord::default() };
        self.app
            .update_record(&ss58::encode(&self.hotkey(miner)), move |_| Some(track.clone()))
            .await
            .unwrap();
    }

    pub(super) async fn track_record(&self, miner: usize) -> TrackRecord {
        self.app.record(&ss58::encode(&self.hotkey(miner))).await.unwrap().unwrap_or_default()
    }

    pub(super) async fn session(&self, miner: usize) -> Session {
        let hotkey = self.hotkey(miner);
        self.read(Key::Session(hotkey)).await.session(&hotkey).unwrap().1.clone()
    }

    pub(super) async fn task(&self, id: TaskId) -> Task {
        self.read(Key::Task(id)).await.task(id).unwrap().1.clone()
    }

    async fn read(&self, key: Key) -> View {
        self.app.ports().ledger.read(self.app.now(), LoadSpec::keys([key])).await.unwrap()
    }
}
