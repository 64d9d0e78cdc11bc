//! The miners that `serve` or `make` runs in the network's own process.

use std::sync::Arc;

use anyhow::Context as _;
use sn17_core::TaskId;
use sn17_generator::Generator;
use sn17_miner::link::Link;
use sn17_miner::stack::handover::Handover;
use sn17_miner::{events, work};
use sn17_program::exit_gate::{require_orderly_exit, wait_for_paid_responses};
use sn17_serve::Server;
use sn17_wire::synapse::Axon;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;
use tracing::Instrument as _;

use super::identities::OwnMiner;
use super::restarts;

/// By default, a miner takes tasks as soon as it is started.
#[derive(Default)]
pub(super) struct Miners {
    running: Vec<Miner>,
    /// Replaced miners that only deliver their paid jobs. Each shares the generator of a running miner.
    finishing: Vec<Miner>,
    /// If set, the miners take no task before this is true.
    start: Option<watch::Receiver<bool>>,
    /// The tasks that copy open jobs to the store. Each ends once its sender is dropped.
    exports: Vec<(oneshot::Sender<()>, JoinHandle<()>)>,
}

struct Miner {
    name: String,
    link: Link,
    generator: Arc<Generator>,
}

impl Miners {
    pub(super) fn waiting_for(start: watch::Receiver<bool>) -> Self {
        Self { start: Some(start), ..Self::default() }
    }

    /// The miner runs until the runtime ends.
    pub(super) async fn start(
        &mut self,
        server: &Server,
        name: &str,
        miner: OwnMiner,
        generator: Generator,
    ) -> anyhow::Result<()> {
        require_orderly_exit();
        let new_link = linker(server, miner);
        // What keeps a miner from ever starting is an error of `serve`.
        let link = new_link()?;
        let generator = Arc::new(generator);
        if let Some(handover) = Handover::new(&server.app, name, &link, &generator) {
            handover
                .import()
                .await
                .with_context(|| format!("cannot take over the open paid jobs of {name}"))?;
            let (sender, stop) = oneshot::channel();
            self.exports.push((sender, tokio::spawn(handover.keep_exporting(stop))));
        }
        self.running.push(Miner { name: name.to_owned(), link, generator: Arc::clone(&generator) });

        let start = self.start.clone();
        let mine = move || {
            let link = new_link();
            let generator = Arc::clone(&generator);
            let start = until_started(start.clone());
            async move {
                let options = work::Options { submissions_max: None, report: events::log_without_prompts() };
                work::mine_after(start, link?, generator, options).await;
                Ok(())
            }
        };
        tokio::spawn(restarts::keep_running(mine).instrument(tracing::warn_span!("miner", name)));
        Ok(())
    }

    /// Runs the miners that this start does not ask for until their paid jobs are delivered, so that no other miner pays for their
    /// tasks again. Every running generator knows the jobs of earlier generators.
    pub(super) async fn finish_jobs(
        &mut self,
        server: &Server,
        replaced: Vec<OwnMiner>,
    ) -> anyhow::Result<()> {
        let names = server.app.miner_names().await?;
        for miner in replaced {
            if let Some(name) = names.get(&miner.identity) {
                self.finish_jobs_of(server, name, miner)?;
            }
        }
        Ok(())
    }

    fn finish_jobs_of(&mut self, server: &Server, name: &str, miner: OwnMiner) -> anyhow::Result<()> {
        let identity = miner.identity;
        let new_link = linker(server, miner);
        let link = new_link()?;
        let mut generators = self.running.iter().map(|miner| &miner.generator);
        let found = generators.find(|generator| work::has_paid_work(&link, generator));
        let Some(generator) = found.filter(|_| server.app.on_demand().is_some()).cloned() else {
            return Ok(());
        };
        tracing::info!("{name} finishes its paid jobs, and takes no new task");
        if let Some(handover) = Handover::new(&server.app, name, &link, &generator) {
            let (sender, stop) = oneshot::channel();
            self.exports.push((sender, tokio::spawn(handover.keep_exporting(stop))));
        }
        self.finishing.push(Miner {
            name: name.to_owned(),
            link: new_link()?,
            generator: Arc::clone(&generator),
        });
        let (app, start) = (Arc::clone(&server.app), until_started(self.start.clone()));
        let finish = async move {
            let options = work::Options { submissions_max: None, report: events::log_without_prompts() };
            work::finish_jobs_after(start, link, generator, options).await;
            if let Err(error) = app.note_miner_stopped(identity).await {
                tracing::warn!("the miner counts as online for a while: {error}");
            }
        };
        tokio::spawn(finish.instrument(tracing::warn_span!("miner", name)));
        Ok(())
    }

    /// Call this after the network has stopped. Afterwards, the journals and their copies in the store have every paid call.
    pub(super) async fn finish(&mut self) {
        wait_for_paid_responses().await;
        for (sender, export) in self.exports.drain(..) {
            drop(sender);
            if let Err(error) = export.await {
                tracing::warn!("a backup would lack the open paid jobs: {error}");
            }
        }
    }

    /// Whether a journal has a call for this task that a service may have charged for.
    pub(super) fn may_have_paid_for(&self, task: &str) -> bool {
        // A journal's name for a task also says which network the task belongs to.
        let is_meant = |known: &String| known.contains(task);
        self.running.iter().any(|Miner { generator, .. }| {
            let has_calls = |known: &String| is_meant(known) && generator.sent_calls(known).all > 0;
            generator.paid_tasks("").iter().any(is_meant) || generator.dormant_tasks("").iter().any(has_calls)
        })
    }

    /// The paid calls since the miners were started.
    pub(super) fn calls_made(&self) -> u32 {
        self.running.iter().map(|miner| miner.generator.calls_made()).sum()
    }

    /// Each miner's name, with the tasks whose paid jobs are open at its service.
    pub(super) fn open_jobs(&self) -> Vec<(&str, Vec<TaskId>)> {
        let miners = self.running.iter().chain(&self.finishing);
        miners
            .map(|miner| (&*miner.name, work::tasks_with_open_jobs(&miner.link, &miner.generator)))
            .collect()
    }
}

fn linker(server: &Server, miner: OwnMiner) -> impl Fn() -> anyhow::Result<Link> + use<> {
    let address = server.local_address();
    let ip = if address.is_ipv6() { format!("[{}]", address.ip()) } else { address.ip().to_string() };
    let axon = Axon { ip, port: address.port(), hotkey: server.app.validator() };
    let (identity, keypair) = (miner.identity, Arc::new(miner.keypair));
    move || Ok(Link::new(axon.clone(), Arc::clone(&keypair))?.with_identity(identity))
}

async fn until_started(start: Option<watch::Receiver<bool>>) {
    let Some(mut start) = start else { return };
    // A command that has ended without the signal has not agreed to anything.
    if start.wait_for(|has_started| *has_started).await.is_err() {
        std::future::pending::<()>().await;
    }
}
