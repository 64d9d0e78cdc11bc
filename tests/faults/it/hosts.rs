//! The processes that serve requests and work in the background, and that crash.

use std::sync::Arc;

use sn17_app::{App, Host, KeySecret, Ports, PromptBook};
use sn17_core::UnixMs;

use crate::link::Link;
use crate::plan::HOSTS;
use crate::workers;
use crate::world::{VALIDATOR, World, pause};

/// A host from its start to its crash.
pub(crate) struct Process {
    pub(crate) app: Arc<App>,
    pub(crate) link: Arc<Link>,
}

impl Process {
    /// None if the process crashes first.
    pub(crate) async fn run<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        tokio::select! {
            biased;
            _ = self.link.down_secs.wait() => None,
            done = work => Some(done),
        }
    }
}

impl World {
    /// The process of this host or, as a load balancer would have it, of the next one that is up.
    pub(crate) fn process(&self, host: usize) -> Option<Arc<Process>> {
        let processes = self.processes.lock();
        (0..HOSTS).find_map(|offset| processes[(host + offset) % HOSTS].clone())
    }
}

/// Runs a host, and starts it again after each crash.
pub(crate) async fn keep_running(world: Arc<World>, host: usize) {
    loop {
        let process = Arc::new(start(&world, host));
        world.processes.lock()[host] = Some(Arc::clone(&process));
        process.run(workers::work(&world, host, &process.app)).await;
        world.processes.lock()[host] = None;
        world.count("crashes of a host");
        let down_secs = *process.link.down_secs.wait().await;
        pause(down_secs * 1000).await;
    }
}

fn start(world: &Arc<World>, host: usize) -> Process {
    let link = Arc::new(Link::new(Arc::clone(world), host));
    let ports = Ports { ledger: link.clone(), blobs: link.clone(), queue: link.clone() };
    let (of_clock, of_random, skew_ms) = (Arc::clone(world), Arc::clone(world), world.plan.skews_ms[host]);
    let host = Host {
        now: Arc::new(move || UnixMs(of_clock.now().0.saturating_add_signed(skew_ms))),
        random: Arc::new(move || of_random.random.lock().wide()),
    };
    let prompts = PromptBook::new(["a chair", "a table", "a lamp"].map(str::to_owned).to_vec(), Vec::new());
    let app = App::new(ports, host, world.plan.policy, VALIDATOR.hotkey(), KeySecret::new([7; 32]), prompts);
    Process { app: Arc::new(app), link }
}
