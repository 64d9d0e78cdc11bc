//! `sn17 serve`: runs the whole network in one process, with a child process for scoring.

#![expect(clippy::print_stdout, reason = "a command speaks on its terminal")]

mod arguments;
mod borrowing;
pub mod chain;
pub mod cluster;
pub mod data;
mod gateway_link;
pub mod judging;
mod loops;
mod lost_blobs;
pub mod metagraph;
pub mod pairs;
pub mod prompt_check;
pub mod proxies;
pub(crate) mod scoring;
mod service_manager;
pub mod signer;
mod simulate;
mod tls;

use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Context as _;
use sn17_app::ports::{Ledger, Queue};
use sn17_app::{App, KeySecret, Ports, PromptBook};
use sn17_core::policy::{Policy, TaskRules};
use sn17_core::state::ModelSet;
use sn17_http::{AdminKey, Blocking, Fetch, HttpOptions, RosterSource, Routes};
use sn17_input_file::policy_file;
use sn17_jobs::Work;
use sn17_library::{PromptList, pictures};
use sn17_models::{Choice, sets};
use sn17_program::host::{self, SystemClock};
use sn17_program::{runtime, stop_signal};
use sn17_store::{Embedded, FolderBlobs, FolderOptions, Options};
use sn17_wire::ss58;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinHandle;

pub use arguments::{RateLimitsChoice, ServeArgs};
use data::{DataFolder, Running};
use judging::JudgeChoice;
use metagraph::Metagraph;
pub use scoring::Scoring;
use scoring::Start;
use sn17_outbound::{Outbound, WebhookSender};

#[derive(Debug)]
pub struct Network {
    pub app: Arc<App>,
    pub address: SocketAddr,
    has_http3: bool,
    pub scoring: Scoring,
    judge: JudgeChoice,
    has_own_certificate: bool,
    /// The operator's own prompts, as `serve` prints them at its start.
    prompts: Option<String>,
    folder: DataFolder,
    store: Embedded,
    /// Stopped one after the other, in this order: requests that wait for their verdicts are answered while scoring
    /// goes on.
    parts: Vec<Part>,
    /// Tasks that may be aborted at any point.
    background: Vec<JoinHandle<()>>,
}

/// A task that finishes its current work when it is told to stop.
#[derive(Debug)]
struct Part {
    stop: watch::Sender<bool>,
    task: JoinHandle<()>,
}

impl Part {
    fn start<F>(run: impl FnOnce(watch::Receiver<bool>) -> F) -> Self
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let (stop, stopped) = watch::channel(false);
        Self { stop, task: tokio::spawn(run(stopped)) }
    }

    async fn stop(self) {
        self.stop.send_replace(true);
        if let Err(error) = self.task.await {
            tracing::error!(%error, "a part of the network ended badly");
        }
    }
}

pub fn run(args: &ServeArgs) -> anyhow::Result<()> {
    runtime()?.block_on(Network::serve(args, async |network| {
        print!("{}", network.summary(args).await?);
        service_manager::tell_ready();
        Ok(())
    }))
}

fn policy(args: &ServeArgs) -> anyhow::Result<Policy> {
    let mut policy = match &args.policy {
        None => Policy::default(),
        Some(file) => policy_file::read(file)?,
    };
    if args.no_worker {
        // Nobody scores here, so no verdict can come while a miner waits.
        policy.submissions.wait_secs = 0;
    }
    Ok(policy)
}

impl Network {
    /// Opens the data folder, starts scoring and listens.
    pub async fn start(args: &ServeArgs, policy: Policy) -> anyhow::Result<Self> {
        Ok(Self::start_with(args, policy, || ()).await?.0)
    }

    /// Starts a network, lets `announce` say so, and runs it until it is told to stop. Whoever can reach it can stop it in
    /// order. Before that a signal ends it at once, as in a long upgrade.
    pub async fn serve(
        args: &ServeArgs,
        announce: impl AsyncFnOnce(&Self) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let (network, signal) = Self::start_with(args, policy(args)?, stop_signal).await?;
        announce(&network).await?;
        network.run_until(signal).await
    }

    /// Calls `before_listening` when the slow parts of the start are done, and returns its result too.
    async fn start_with<T>(
        args: &ServeArgs,
        mut policy: Policy,
        before_listening: impl FnOnce() -> T,
    ) -> anyhow::Result<(Self, T)> {
        policy.validate()?;
        anyhow::ensure!(
            !args.simulate || args.listen.ip().is_loopback(),
            "--simulate (SN17_SIMULATE) invents verdicts, so it listens on loopback only: use --listen 127.0.0.1:{}",
            args.listen.port()
        );
        let refused = args.prompt_check.words()?;
        let load = |file| PromptList::load(file, &policy.tasks, &refused);
        let prompts = args.prompts.as_deref().map(load).transpose()?;
        let prompt_check = args.prompt_check.check(refused)?;
        let prompts_line = prompts.as_ref().map(PromptList::to_string);
        let prompts = prompts.map_or_else(|| args.own_prompts.clone(), |list| list.prompts);
        check_purpose(args)?;
        let folder = DataFolder::create(&args.data)?;
        let has_network = folder.has_network();
        let judge = args.judge.choose(&folder)?;
        policy.judge.enabled = judge != JudgeChoice::None;
        let clock = SystemClock::default();
        let store_clock = {
            let clock = clock.clone();
            sn17_store::Clock::new(move || clock.now())
        };
        let options = Options {
            max_receives: policy.submissions.attempts_max,
            judging_max_receives: policy.judge.attempts_max,
            ..Options::default()
        };
        let Opened { store, blobs, ports, secret } =
            open_ports(&folder, store_clock.clone(), options, &policy)?;
        folder.forget_running();
        folder.has_begun()?;
        if has_network {
            folder.changes().iter().for_each(|change| tracing::warn!("{}", change.text));
        } else {
            folder.note_start()?;
        }
        folder.note_judge(judge)?;
        let app = app(args, policy, prompts, &folder, (ports, secret), &clock)
            .await?
            .with_prompt_check(prompt_check);
        let app = Arc::new(app);
        let registered = registered(args, &folder, &app).await?;

        let options = http_options(args, &folder)?;
        let models_version = Arc::clone(&options.models_version);
        let router = sn17_http::router(Arc::clone(&app), options);
        let mut awaited = None;
        let (router, work, scoring) = if args.simulate {
            if matches!(folder.models(), Ok(None)) {
                folder.note_models(&Choice::Set(ModelSet::Synthetic))?;
            }
            let script = Arc::new(simulate::Script::default());
            let router = simulate::extend(router, Arc::clone(&app), Arc::clone(&script), clock, store_clock);
            // Scripted results have no pictures, so their metrics are compared.
            let judging = (judge == JudgeChoice::BuiltIn).then_some(Work::Judging(None));
            (router, judging.into_iter().chain([Work::Scoring(script)]).collect(), Scoring::Script)
        } else if args.no_worker {
            (router, Vec::new(), Scoring::Off)
        } else {
            let start = Start::new(args, &folder, &app, judge, models_version).await?;
            if start.is_ready() {
                let (work, scoring) = start.start().await?;
                (router, work, scoring)
            } else {
                awaited = Some(start);
                (router, Vec::new(), Scoring::Awaited { bytes: sets::published_bytes() })
            }
        };

        let given = args.tls_certificate.as_deref().zip(args.tls_key.as_deref());
        let certificate = tls::Certificate::open(given, &folder.tls())?;
        folder.note_start()?;
        let result = before_listening();
        let (listener, address) = listen_at(args.listen, &folder).await?;
        let quic = quic_at(address);
        let has_http3 = quic.is_some();
        let (tls, proxies) = (certificate.config(), args.proxies.proxies());
        let mut parts =
            vec![Part::start(|stop| sn17_listen::serve(listener, quic, router, tls, proxies, stop))];
        if let Some(start) = awaited {
            parts.push(Part::start(|stop| start.score_later(Arc::clone(&app), stop)));
        }
        for work in work {
            parts.push(Part::start(|stop| sn17_jobs::work_off(Arc::clone(&app), work, stop)));
        }
        let mut background = args.cluster.start(&app)?;
        if judge == JudgeChoice::Model {
            background.extend(args.judge.ask_model(&app)?);
        }
        background.extend([
            tokio::spawn(certificate.follow()),
            tokio::spawn(loops::timers(Arc::clone(&app))),
            tokio::spawn(loops::competition(Arc::clone(&app))),
            tokio::spawn(loops::prompts(Arc::clone(&app))),
            tokio::spawn(loops::sweeps(Arc::clone(&app), store.clone())),
            tokio::spawn(loops::old_files(blobs)),
            tokio::spawn(lost_blobs::name(store.clone(), args.data.clone())),
            registered,
        ]);
        let has_own_certificate = given.is_none();
        let network = Self {
            app,
            address,
            has_http3,
            scoring,
            judge,
            has_own_certificate,
            prompts: prompts_line,
            folder,
            store,
            parts,
            background,
        };
        Ok((network, result))
    }

    /// What `serve` prints at its start.
    async fn summary(&self, args: &ServeArgs) -> anyhow::Result<String> {
        let Self { app, address, scoring, .. } = self;
        let miners = app.roster().await?.len();
        let certificate = if self.has_own_certificate { " (self-signed, curl -k)" } else { "" };
        let data = args.data.display();
        let file = || metagraph_file(args, &self.folder).display().to_string();
        let metagraph = args.chain.name().unwrap_or_else(file);
        let validator = ss58::encode(&app.validator());
        let prompts = self.prompts.iter().cloned().chain(args.prompt_check.line());
        let prompts: String = prompts.map(|line| format!("  prompts    {line}\n")).collect();
        Ok(format!(
            "sn17 {version}\n\
             \x20 http       http://{address}\n\
             \x20 https      https://{address}{certificate}\n\
             \x20 http/3     {http3}\n\
             \x20 validator  {validator}\n\
             \x20 data       {data}\n\
             \x20 miners     {miners} in {metagraph}\n\
             {prompts}\
             {cluster}\
             \x20 scoring    {scoring}\n\
             \x20 judge      {judge}\n\
             \x20 next       sn17 keys add --owner me --data {data}\n",
            version = env!("CARGO_PKG_VERSION"),
            http3 =
                if self.has_http3 { "the same address, by UDP" } else { "off: the UDP port cannot be used" },
            cluster = args.cluster.lines(),
            judge = args.judge.line(self.judge),
        ))
    }

    /// Stops in order when `signal` comes, and at once at a second one.
    pub async fn run_until(self, signal: impl Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> {
        tokio::select! {
            told = signal => told?,
            reason = self.store.stopped() => anyhow::bail!(
                "the store in {} has stopped: {reason}; start again once that is mended",
                self.folder.ledger().display()
            ),
        }
        service_manager::tell_stopping();
        tracing::info!("stopping: open requests and the submission in hand may finish");
        tokio::select! {
            () = self.stop() => Ok(()),
            told = stop_signal() => told,
        }
    }

    /// Lets open requests finish, then the submission that is being scored, then stops.
    pub async fn stop(self) {
        self.folder.forget_running();
        self.app.leave();
        for part in self.parts {
            part.stop().await;
        }
        for task in self.background {
            task.abort();
        }
    }
}

/// Fails if the folder holds a network that this way of serving would harm.
fn check_purpose(args: &ServeArgs) -> anyhow::Result<()> {
    // Whether any other folder will do is decided when it is created.
    let Ok(folder) = DataFolder::open(&args.data) else { return Ok(()) };
    if args.simulate {
        return simulate::check_is_not_real(&folder, &args.data);
    }
    // A collector would take the judge away, and delete blobs by its own policy.
    let scores =
        || !matches!((folder.models(), folder.judge()), (Ok(None), Ok(None | Some(JudgeChoice::None))));
    anyhow::ensure!(
        args.routes != Routes::Collector || !scores(),
        "{} is the data folder of a network that scores, not of a collector: name another with --data",
        args.data.display()
    );
    Ok(())
}

/// The use cases, set up by the arguments of `serve`.
async fn app(
    args: &ServeArgs,
    policy: Policy,
    prompts: Vec<String>,
    folder: &DataFolder,
    (ports, secret): (Ports, KeySecret),
    clock: &SystemClock,
) -> anyhow::Result<App> {
    let validator = args.validator_hotkey.map_or_else(|| folder.own_validator(), Ok)?;
    let mut images = match &args.prompt_images {
        Some(folder) => pictures::load(folder, &policy.tasks, &*ports.blobs).await?,
        None => Vec::new(),
    };
    if let Some(list) = &args.prompt_image_urls {
        images.extend(pictures::prefetch(list, &policy.tasks, &*ports.blobs, &outbound(args)?).await?);
    }
    let prompts = PromptBook::new(prompts, images);
    let webhooks = if args.private_webhooks { WebhookSender::anywhere() } else { WebhookSender::new() };
    let app = App::new(ports, host::host(clock), policy, validator, secret, prompts);
    Ok(app.with_webhooks(Arc::new(webhooks?)))
}

/// The use cases over a data folder that no server has open.
pub fn app_over(folder: &DataFolder) -> anyhow::Result<App> {
    let clock = SystemClock::default();
    let Opened { ports, secret, .. } =
        open_ports(folder, sn17_store::Clock::system(), Options::default(), &Policy::default())?;
    // Only a start makes one, and says so if it replaces one that is lost.
    let validator = folder.clone().making_nothing().own_validator()?;
    Ok(App::new(ports, host::host(&clock), Policy::default(), validator, secret, PromptBook::default()))
}

/// What a data folder holds, opened.
struct Opened {
    store: Embedded,
    blobs: Arc<FolderBlobs>,
    ports: Ports,
    secret: KeySecret,
}

fn open_ports(
    folder: &DataFolder,
    clock: sn17_store::Clock,
    options: Options,
    policy: &Policy,
) -> anyhow::Result<Opened> {
    let store = Embedded::open(&folder.ledger(), clock, options).context("cannot open the store")?;
    let secret = folder.key_secret(store.has_api_keys().context("cannot read the store")?)?;
    let blobs = FolderBlobs::open(&folder.blobs(), blob_options(policy))
        .with_context(|| format!("cannot open {}", folder.blobs().display()))?;
    let blobs = Arc::new(blobs);
    let ports = Ports {
        ledger: Arc::new(store.clone()) as Arc<dyn Ledger>,
        blobs: Arc::clone(&blobs) as Arc<_>,
        queue: Arc::new(store.clone()) as Arc<dyn Queue>,
    };
    Ok(Opened { store, blobs, ports, secret })
}

/// How long blobs are kept: an hour longer than any item that refers to them (BL-1).
fn blob_options(policy: &Policy) -> FolderOptions {
    const SPARE_SECS: u64 = 3600;
    let Policy { tasks, submissions, duels, .. } = policy;
    let tasks_secs = tasks.deadline_secs + tasks.lifetime_secs;
    let kept_secs = tasks_secs.max(submissions.lifetime_secs).max(policy.duel_secs_max()) + SPARE_SECS;
    let kept = ["submissions", "prompts", "previews"].map(|name| (name, kept_secs));
    let records = ("duels", duels.lifetime_secs + SPARE_SECS);
    // A kept task ends at the start of the day after its last.
    let for_clients = ("kept", (u64::from(TaskRules::KEPT_DAYS_MAX) + 1) * 24 * 3600 + SPARE_SECS);
    let retention_secs =
        kept.into_iter().chain([records, for_clients]).map(|(name, secs)| (name.to_owned(), secs));
    FolderOptions { retention_secs: retention_secs.collect(), ..FolderOptions::default() }
}

/// Starts to follow the registered miners, from the chain or from the metagraph file. The file, if there is one, must
/// be valid at the start. The chain may answer later; until then the roster of the last run stays in place.
async fn registered(args: &ServeArgs, folder: &DataFolder, app: &Arc<App>) -> anyhow::Result<JoinHandle<()>> {
    if let Some(chain) = args.chain.chain()? {
        return Ok(tokio::spawn(chain.follow(Arc::clone(app))));
    }
    let mut metagraph = Metagraph::new(metagraph_file(args, folder));
    metagraph.apply(app).await?;
    if let Some(file) = args.metagraph.as_ref().filter(|file| !file.exists()) {
        tracing::warn!(
            "there is no {} (--metagraph): nobody is registered until it is there",
            file.display()
        );
    }
    Ok(tokio::spawn(metagraph.follow(Arc::clone(app))))
}

fn metagraph_file(args: &ServeArgs, folder: &DataFolder) -> PathBuf {
    args.metagraph.clone().unwrap_or_else(|| folder.metagraph())
}

/// The client that fetches pictures.
fn outbound(args: &ServeArgs) -> anyhow::Result<Outbound> {
    if args.private_webhooks { Outbound::with_loopback() } else { Outbound::new() }
}

fn http_options(args: &ServeArgs, folder: &DataFolder) -> anyhow::Result<HttpOptions> {
    let outbound = Arc::new(outbound(args)?);
    let fetch = Fetch::new(move |url, bytes_max| {
        let outbound = Arc::clone(&outbound);
        Box::pin(async move {
            outbound.get(&url, bytes_max).await.map(Into::into).map_err(|error| error.to_string())
        })
    });
    let roster_from = if args.chain.is_named() { RosterSource::Chain } else { RosterSource::File };
    Ok(HttpOptions {
        routes: args.routes,
        admin_key: AdminKey::new(folder.admin_key_or_new()?),
        roster_from,
        public_url: args.public_url.clone(),
        fetch: Some(fetch),
        limits: args.rate_limits.limits(),
        blocking: Blocking::new(|work| drop(tokio::task::spawn_blocking(work))),
        ..HttpOptions::default()
    })
}

/// Listens, and notes the URL in the data folder for the other commands on this machine.
async fn listen_at(address: SocketAddr, folder: &DataFolder) -> anyhow::Result<(TcpListener, SocketAddr)> {
    let listener = TcpListener::bind(address).await.with_context(|| format!("cannot listen on {address}"))?;
    let address = listener.local_addr()?;
    let url = format!("http://{}", SocketAddr::new(loopback_for(address.ip()), address.port()));
    folder.note_running(&Running { url, pid: std::process::id() })?;
    Ok((listener, address))
}

/// The UDP socket for HTTP/3, beside the TCP port. None if another program has it: all else works without.
fn quic_at(address: SocketAddr) -> Option<UdpSocket> {
    UdpSocket::bind(address)
        .inspect_err(|error| tracing::warn!(%error, %address, "no HTTP/3: the UDP port cannot be used"))
        .ok()
}

/// The address under which this machine reaches a listener on `ip`.
fn loopback_for(ip: IpAddr) -> IpAddr {
    match ip {
        IpAddr::V4(ip) if ip.is_unspecified() => std::net::Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(ip) if ip.is_unspecified() => std::net::Ipv6Addr::LOCALHOST.into(),
        IpAddr::V4(_) | IpAddr::V6(_) => ip,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bl_1_blobs_outlive_every_task_that_the_policy_lets_live() {
        let mut policy = Policy::default();
        for lifetime_secs in [3600, 24 * 3600, 30 * 24 * 3600] {
            policy.tasks.lifetime_secs = lifetime_secs;
            let named_secs = policy.submissions.lifetime_secs.max(lifetime_secs + policy.tasks.deadline_secs);
            for (folder, kept_secs) in blob_options(&policy).retention_secs {
                assert!(kept_secs > named_secs, "{folder}");
            }
        }
    }
}
