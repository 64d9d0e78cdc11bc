//! The network under load.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use sn17_app::App;
use sn17_core::policy::Policy;
use tokio::time::Instant;

use super::report::Report;
use super::scenario::Scenario;
use crate::digest::Digest;
use crate::recorder;
use crate::world::START;

pub(super) const CLIENT_PROMPT: &str = "a lamp for a client";

pub(super) struct Network {
    pub(super) scenario: Scenario,
    pub(super) app: Arc<App>,
    pub(super) report: Mutex<Report>,
    /// The accepted tasks that have not ended.
    pub(super) open_tasks: AtomicU64,
    pub(super) digest: Arc<Mutex<Digest>>,
}

impl Network {
    pub(super) fn start(scenario: Scenario) -> Arc<Self> {
        let begun = Instant::now();
        let now = move || START.plus_ms(begun.elapsed().as_millis().try_into().unwrap());
        let mut policy = Policy::default();
        policy.judge.enabled = true;
        // Short runs need duels too.
        policy.duels.start_delay_secs = 0;
        let (app, digest) = recorder::start(policy, now);
        Arc::new(Self {
            scenario,
            app: Arc::new(app.with_slowdown()),
            report: Mutex::default(),
            open_tasks: AtomicU64::new(0),
            digest,
        })
    }

    pub(super) fn minute(&self) -> u64 {
        self.app.now().ms_since(START) / 60_000
    }

    pub(super) fn is_running(&self) -> bool {
        self.minute() < self.scenario.minutes
    }

    /// Miners stay until the last task has ended.
    pub(super) fn needs_miners(&self) -> bool {
        self.is_running() || self.open_tasks.load(Ordering::Relaxed) > 0
    }

    pub(super) fn random_below(&self, limit: u64) -> u64 {
        (self.app.random() % u128::from(limit)).try_into().unwrap()
    }
}
