//! A miner that takes a random time for each result.

use std::convert::Infallible;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::stream;
use sn17_app::{AssignedTask, PullAnswer, SubmitNotes};
use sn17_core::UnixMs;
use sn17_core::state::Neuron;
use sn17_wire::sr25519::Keypair;

use super::network::{CLIENT_PROMPT, Network};
use crate::miners::{signed_submission, verified};
use crate::plan::Make;
use crate::world::pause;

const POLL_MS: u64 = 60_000;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Conduct {
    Obedient,
    /// Pulls during its cooldown.
    Polling,
    /// Submits results that are rejected.
    Failing,
    /// Makes poor objects for clients, in less time.
    Neglectful,
}

pub(super) struct Miner {
    network: Arc<Network>,
    key: Keypair,
    pub(super) neuron: Neuron,
    pub(super) conduct: Conduct,
    pub(super) submissions: Vec<UnixMs>,
    cooldown_until: u64,
}

impl Miner {
    pub(super) fn new(network: Arc<Network>, uid: u16) -> Self {
        let mut secret = [9; 32];
        secret[..2].copy_from_slice(&uid.to_le_bytes());
        let key = Keypair::from_mini_secret(&secret);
        let neuron = Neuron {
            uid,
            hotkey: key.hotkey(),
            coldkey: None,
            stake: 0.0,
            incentive: f64::from(uid) / 1000.0,
        };
        let conduct = match (network.scenario.has_bad_miners, uid % 16) {
            (true, 0) => Conduct::Polling,
            (true, 1) => Conduct::Failing,
            (_, 2..6) if network.scenario.has_neglectful_miners => Conduct::Neglectful,
            (_, _) => Conduct::Obedient,
        };
        Self { network, key, neuron, conduct, submissions: Vec::new(), cooldown_until: 0 }
    }

    pub(super) async fn run(mut self) -> Self {
        if !self.network.scenario.starts_together {
            pause(self.network.random_below(self.network.app.policy().miners.cooldown_secs * 1000)).await;
        }
        while self.network.needs_miners() {
            match self.network.app.pull(self.neuron.hotkey).await.unwrap() {
                PullAnswer::Task(task) => Box::pin(self.work_on(&task)).await,
                PullAnswer::Wait { cooldown_until, violations, .. } => {
                    self.note_wait(cooldown_until, violations);
                }
            }
            let wait_ms = UnixMs::from_secs(self.cooldown_until).ms_since(self.network.app.now());
            pause(if self.conduct == Conduct::Polling { wait_ms.min(POLL_MS) } else { wait_ms }).await;
        }
        self
    }

    fn note_wait(&mut self, cooldown_until: u64, violations: u32) {
        let mut report = self.network.report.lock();
        match self.conduct {
            Conduct::Obedient | Conduct::Neglectful => {
                report.pulls_without_task += 1;
                report.violations += violations;
            }
            Conduct::Polling => report.early_pulls += 1,
            Conduct::Failing => {
                let rules = &self.network.app.policy().miners;
                let was_delayed =
                    self.cooldown_until > self.submissions.last().unwrap().secs() + rules.cooldown_secs;
                report.penalties +=
                    u32::from(was_delayed && cooldown_until == self.cooldown_until + rules.penalty_secs);
            }
        }
        self.cooldown_until = cooldown_until;
    }

    async fn work_on(&mut self, task: &AssignedTask) {
        let assigned_secs = self.network.app.now().secs();
        self.network.report.lock().early_tasks += u32::from(assigned_secs < self.cooldown_until);
        let work_ms = if self.neglects(task) {
            1000
        } else {
            self.network.scenario.work_secs * 1000 + self.network.random_below(10_000)
        };
        pause(work_ms).await;
        self.submissions.push(self.network.app.now());
        self.cooldown_until = self.submit(task).await;
        let is_exact = self.cooldown_until == assigned_secs + self.network.app.policy().miners.cooldown_secs;
        if self.conduct == Conduct::Obedient && !is_exact {
            self.network.report.lock().last_slowed_minute = Some(self.network.minute());
        }
    }

    fn neglects(&self, task: &AssignedTask) -> bool {
        self.conduct == Conduct::Neglectful && task.prompt == CLIENT_PROMPT
    }

    /// Returns the end of the cooldown.
    async fn submit(&self, task: &AssignedTask) -> u64 {
        let app = &self.network.app;
        let quality = if self.neglects(task) { 75 } else { 92 };
        let make = if self.conduct == Conduct::Failing { Make::Invalid } else { Make::Measured(quality) };
        let file = make.file(self.network.random_below(u64::MAX));
        let request = signed_submission(&self.key, task, &file, app.now());
        let caller = verified(app, &request).unwrap();
        let body = stream::iter([Ok::<_, Infallible>(Bytes::from(request.body))]);
        let taken = app.submit(caller, &SubmitNotes::default(), body, || Some(())).await.unwrap();
        taken.answer().await.unwrap().figures.cooldown_until
    }
}
