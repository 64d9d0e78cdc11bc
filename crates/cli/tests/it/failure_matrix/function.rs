//! The code of a stack's generator function, with stand-ins for Lambda, its queue and the sweep.
//!
//! Each invocation starts from nothing, and the queue delivers every message to two invocations at once.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use serde_json::Value;
use sn17_app::{App, KeySecret, Mode, PromptBook, Switches, records};
use sn17_miner::stack::{Outgoing, StackGenerators};
use sn17_program::host::{SystemClock, host};
use sn17_teams::decisions::stack_generator::schedule::Message;
use sn17_teams::model::stack_generator::GeneratorState;
use tokio::runtime::Handle;
use tokio::sync::watch;

/// The generator's name, which is also that of the miner that the other cases use.
pub(super) const NAME: &str = "studio";
/// A stack sweeps every minute. More frequent sweeps only shorten the cases.
const SWEEP_EVERY: Duration = Duration::from_secs(3);
const QUEUE_TICK: Duration = Duration::from_millis(50);

/// What a deployment gives the function.
#[derive(Clone, Default)]
pub(super) struct Deployment {
    pub(super) generators: Vec<Value>,
    pub(super) keys: BTreeMap<String, String>,
    pub(super) version: u32,
}

struct Shared {
    app: Arc<App>,
    runtime: Handle,
    deployment: Mutex<Deployment>,
    queue: Mutex<Vec<(Instant, Message)>>,
    /// The invocations that were running when the value changed end at once. `true` also stops the queue.
    kill: watch::Sender<bool>,
    log: Mutex<Vec<String>>,
}

pub(super) struct Function {
    shared: Arc<Shared>,
    driver: Option<JoinHandle<()>>,
}

impl Function {
    /// Runs over the store of `network`. `runtime` must have worker threads.
    pub(super) fn start(network: &App, runtime: Handle, deployment: Deployment) -> Self {
        let (ports, clock) = (network.ports().clone(), host(&SystemClock::default()));
        let app = App::new(
            ports,
            clock,
            *network.policy(),
            network.validator(),
            KeySecret::new([0; 32]),
            PromptBook::default(),
        );
        let shared = Arc::new(Shared {
            app: Arc::new(app.with_switches()),
            runtime,
            deployment: Mutex::new(deployment),
            queue: Mutex::default(),
            kill: watch::Sender::new(false),
            log: Mutex::default(),
        });
        let driven = Arc::clone(&shared);
        let function = Self { shared, driver: Some(thread::spawn(move || driven.deliver_messages())) };
        function.wake();
        function
    }

    /// What `dispatch` does for a new task, and `deploy` at its end.
    pub(super) fn wake(&self) {
        self.shared.queue.lock().push((Instant::now(), Message::default()));
    }

    pub(super) fn redeploy(&self, change: impl FnOnce(&mut Deployment)) {
        let mut deployment = self.shared.deployment.lock();
        deployment.version += 1;
        change(&mut deployment);
        self.wake();
    }

    /// Ends the running invocations as Lambda's timeout does.
    pub(super) fn time_out(&self) {
        self.shared.kill.send_replace(false);
    }

    pub(super) fn set_mode(&self, mode: Mode) {
        let Shared { app, runtime, .. } = &*self.shared;
        let switch = move |_| Some(Switches { mode, ..Switches::default() });
        runtime.block_on(records::update(&*app.ports().ledger, app.now(), records::ONLY, switch)).unwrap();
    }

    /// The mode as the function sees it, which lags behind the stored mode.
    pub(super) fn mode(&self) -> Mode {
        self.shared.runtime.block_on(self.shared.app.switches()).unwrap().mode
    }

    pub(super) fn state(&self) -> GeneratorState {
        self.shared.runtime.block_on(self.shared.app.record(NAME)).unwrap().unwrap_or_default()
    }

    /// The generators that a sweep would wake now.
    pub(super) fn overdue(&self) -> Vec<String> {
        self.shared.runtime.block_on(self.shared.app.overdue_generators()).unwrap()
    }

    pub(super) fn log(&self) -> MutexGuard<'_, Vec<String>> {
        self.shared.log.lock()
    }
}

impl Drop for Function {
    fn drop(&mut self) {
        self.shared.kill.send_replace(true);
        drop(self.driver.take().map(JoinHandle::join));
    }
}

impl Shared {
    fn deliver_messages(&self) {
        let mut next_sweep = Instant::now() + SWEEP_EVERY;
        thread::scope(|scope| {
            while !*self.kill.borrow() {
                let now = Instant::now();
                if now >= next_sweep {
                    next_sweep = now + SWEEP_EVERY;
                    self.sweep();
                }
                let due: Vec<_> = self.queue.lock().extract_if(.., |(at, _)| *at <= now).collect();
                for (_, message) in due {
                    let copy = message.clone();
                    scope.spawn(move || self.invoke(&message, true));
                    scope.spawn(move || self.invoke(&copy, false));
                }
                thread::sleep(QUEUE_TICK);
            }
        });
    }

    fn sweep(&self) {
        for name in self.runtime.block_on(self.app.overdue_generators()).unwrap() {
            let routine = Message { generator: Some(name), turn: None, is_routine: true };
            self.queue.lock().push((Instant::now(), routine));
        }
    }

    fn invoke(&self, message: &Message, is_first_delivery: bool) {
        let mut kill = self.kill.subscribe();
        if *kill.borrow() {
            return;
        }
        let Deployment { generators, keys, version } = self.deployment.lock().clone();
        let keys: BTreeMap<_, _> = keys.into_iter().map(|(variable, key)| (variable, key.into())).collect();
        let definitions = Value::from(generators).to_string();
        let stack = StackGenerators::new(
            Arc::clone(&self.app),
            &definitions,
            "bucket".to_owned(),
            version.to_string(),
        );
        let stack = stack.unwrap();
        let outcome = self.runtime.block_on(async {
            tokio::select! {
                outcome = Box::pin(stack.handle(message, async || Ok(keys))) => outcome,
                _ = kill.changed() => Err(anyhow::anyhow!("timed out")),
            }
        });
        let sent = outcome.unwrap_or_else(|error| {
            self.log.lock().push(format!("{message:?} failed: {error:#}"));
            Vec::new()
        });
        for Outgoing { message, delay } in sent {
            // Otherwise a message that is repeated would double each time.
            if is_first_delivery || message.turn.is_some() {
                self.queue.lock().push((Instant::now() + delay, message));
            }
        }
    }
}
