//! A running network: how it starts from a [`Config`], and how it stops.

use std::io;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::path::PathBuf;
use std::sync::Arc;

use secrecy::ExposeSecret as _;
use sn17_app::{App, Exporter, KeySecret, OverloadResponse, Ports, PromptBook};
use sn17_core::policy::Policy;
use sn17_core::ss58;
use sn17_core::state::ModelSet;
use sn17_http::{AdminKey, Blocking, Fetch, HttpOptions, ListReader, RosterSource, Routes};
use sn17_jobs::Work;
use sn17_lists::prompt_set::{PromptList, pictures};
use sn17_models::Choice;
use sn17_outbound::{Outbound, WebhookSender};
use sn17_program::host::{self, SystemClock};
use sn17_program::stop_signal;
use sn17_store::{Embedded, Options};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::clock_watch::ClockWatch;
use crate::config::{Config, Verdicts};
use crate::data::{DataFolder, JudgeChoice, Running};
use crate::metagraph::Metagraph;
use crate::ports::{Opened, open_ports, open_store};
use crate::prompt_writers::{self, PromptWriters};
use crate::scoring::{self, Attempt, Scoring, Start};
use crate::{loops, lost_blobs, policy_choice, service_manager, simulate, tls};

/// Dropping it leaves its tasks running until their runtime ends; [`Server::stop`] ends them in order.
#[derive(Debug)]
pub struct Server {
    pub app: Arc<App>,
    pub address: SocketAddr,
    has_http3: bool,
    pub scoring: Scoring,
    scoring_attempts: watch::Receiver<Attempt>,
    judge: JudgeChoice,
    has_own_certificate: bool,
    /// The policy, as `serve` prints it at its start.
    policy: String,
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
            tracing::error!(%error, "a part of the network stopped with an error");
        }
    }
}

impl Server {
    /// Opens the data folder, starts scoring and listens.
    pub async fn start(config: &Config) -> anyhow::Result<Self> {
        Ok(Box::pin(Self::start_with(config, || ())).await?.0)
    }

    /// Starts a network, lets `announce` say so, and runs it until it is told to stop. Whoever can reach it can stop it in
    /// order. Before that a signal ends it at once, as in a long upgrade.
    pub async fn serve(
        config: &Config,
        announce: impl AsyncFnOnce(&Self) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let (server, signal) = Self::start_with(config, stop_signal).await?;
        announce(&server).await?;
        server.run_until(signal).await
    }

    /// Calls `before_listening` when the slow parts of the start are done, and returns its result too.
    async fn start_with<T>(
        config: &Config,
        before_listening: impl FnOnce() -> T,
    ) -> anyhow::Result<(Self, T)> {
        // What is read of it before the store is open does not depend on the kind of policy.
        let expected = policy_choice::expected(config)?.policy;
        anyhow::ensure!(
            config.verdicts != Verdicts::Scripted || config.listen.ip().is_loopback(),
            "--simulate (SN17_SIMULATE) invents verdicts, so it listens on loopback only: use --listen 127.0.0.1:{}",
            config.listen.port()
        );
        let refused = config.prompt_check.words()?;
        let load = |file| PromptList::load(file, &expected.tasks, &refused);
        let prompts = config.prompts.as_deref().map(load).transpose()?;
        let prompt_check = config.prompt_check.check(refused)?;
        let prompts_line = prompts.as_ref().map(PromptList::to_string);
        let prompts = prompts.map_or_else(|| config.own_prompts.clone(), |list| list.prompts);
        check_purpose(config)?;
        scoring::check_devices(config).await?;
        let folder = DataFolder::create(&config.data)?;
        let has_network = folder.has_network();
        let judge = config.judge.choose(&folder)?;
        let clock = SystemClock::default();
        let store_clock = {
            let clock = clock.clone();
            sn17_store::Clock::new(move || clock.now())
        };
        let options = Options {
            max_receives: expected.submissions.attempts_max,
            judging_max_receives: expected.judge.attempts_max,
            ..Options::default()
        };
        // Before opening, because a failed attempt may still hold the lock.
        let is_in_use = sn17_store::is_in_use(&folder.ledger());
        let store = match open_store(&folder, store_clock.clone(), options) {
            Err(_) if is_in_use => return Err(already_running(&folder)),
            opened => opened?,
        };
        // Before any note is written, which would count as a change.
        let changes = folder.changes();
        let mut request = policy_choice::settle(config, &folder, &store).await?;
        let policy_line = policy_choice::line(&request);
        request.policy.judge.enabled = judge != JudgeChoice::None;
        let Opened { blobs, ports, secret } = open_ports(&folder, &store, &request.policy)?;
        folder.forget_running();
        folder.has_begun()?;
        if has_network {
            changes.iter().for_each(|change| tracing::warn!("{}", change.text));
        } else {
            folder.note_start()?;
        }
        folder.note_judge(judge)?;
        let app = app(config, &request.policy, prompts, &folder, (ports, secret), &clock)
            .await?
            .with_vision_judge(judge == JudgeChoice::Model)
            .with_built_in_judge(judge == JudgeChoice::BuiltIn)
            .with_prompt_check(prompt_check);
        let app = Arc::new(app);
        let writers = PromptWriters::new(&config.prompt_writers, &app, host::host(&clock))?;
        let clock_watch = ClockWatch::start(Arc::clone(&app), &folder);
        let registered = registered(config, &folder, &app).await?;

        let options = http_options(config, &folder)?;
        let (models_version, own_listener) =
            (Arc::clone(&options.models_version), Arc::clone(&options.listener));
        let router = sn17_http::router(Arc::clone(&app), options);
        let mut awaited = None;
        let (router, work, scoring) = match &config.verdicts {
            Verdicts::Scripted => {
                if matches!(folder.models(), Ok(None)) {
                    folder.note_models(&Choice::Set(ModelSet::Synthetic))?;
                }
                let script = Arc::new(simulate::Script::default());
                let router =
                    simulate::extend(router, Arc::clone(&app), Arc::clone(&script), clock, store_clock);
                // Scripted results have no pictures, so their metrics are compared.
                let judging = (judge == JudgeChoice::BuiltIn).then_some(Work::Judging(None));
                (router, judging.into_iter().chain([Work::Scoring(script)]).collect(), Scoring::Script)
            }
            Verdicts::Off => (router, Vec::new(), Scoring::Off),
            Verdicts::Scored { program } => {
                let start = Start::new(config, program.clone(), &folder, &app, judge, models_version).await?;
                if start.is_ready() {
                    let (work, scoring) = start.start().await?;
                    (router, work, scoring)
                } else {
                    let bytes = start.bytes_to_download();
                    awaited = Some(start);
                    (router, Vec::new(), Scoring::Awaited { bytes })
                }
            }
        };

        let given = config.certificate.as_ref().map(|(chain, key)| (chain.as_path(), key.as_path()));
        let certificate = tls::Certificate::open(given, &folder.tls())?;
        folder.note_start()?;
        app.resume().await?;
        app.end_all_standbys().await?;
        let result = before_listening();
        let (listener, address) = listen_at(config.listen, &folder).await?;
        own_listener.get_or_init(|| (address, certificate.fingerprint()));
        let quic = quic_at(address);
        let has_http3 = quic.is_some();
        let (tls, proxies) = (certificate.config(), config.proxies.clone());
        let mut parts =
            vec![Part::start(|stop| sn17_listen::serve(listener, quic, router, tls, proxies, stop))];
        let (attempts, scoring_attempts) = watch::channel(awaited.is_none().then_some(Ok(())));
        if let Some(start) = awaited {
            parts.push(Part::start(|stop| start.score_later(Arc::clone(&app), attempts, stop)));
        }
        for work in work {
            parts.push(Part::start(|stop| sn17_jobs::work_off(Arc::clone(&app), work, stop)));
        }
        let mut background = config.cluster.start(&app)?;
        background.extend(writers.start());
        if judge == JudgeChoice::Model {
            background.extend(config.judge.ask_model(&app)?);
        }
        background.extend([
            tokio::spawn(certificate.follow()),
            tokio::spawn(clock_watch.run()),
            tokio::spawn(loops::timers(Arc::clone(&app))),
            tokio::spawn(loops::health(Arc::clone(&app))),
            tokio::spawn(loops::competition(Arc::clone(&app))),
            tokio::spawn(loops::prompts(Arc::clone(&app), config.cluster.followed_collector()?)),
            tokio::spawn(loops::sweeps(Arc::clone(&app), store.clone())),
            tokio::spawn(loops::old_files(Arc::clone(&app), blobs)),
            tokio::spawn(lost_blobs::name(store.clone(), config.data.clone())),
            registered,
        ]);
        // Without a scorer, a backlog is what the operator has asked for.
        let has_scorer = config.verdicts != Verdicts::Off;
        let response = if has_scorer { config.overload_response } else { OverloadResponse::KeepQueuing };
        background.push(tokio::spawn(loops::backlog(Arc::clone(&app), response)));
        let has_own_certificate = given.is_none();
        let server = Self {
            app,
            address,
            has_http3,
            scoring,
            scoring_attempts,
            judge,
            has_own_certificate,
            policy: policy_line,
            prompts: prompts_line,
            folder,
            store,
            parts,
            background,
        };
        Ok((server, result))
    }

    /// The address under which this machine reaches it.
    pub fn local_address(&self) -> SocketAddr {
        SocketAddr::new(loopback_for(self.address.ip()), self.address.port())
    }

    /// Waits for the download of the scoring models, if there is one. Fails if the download does.
    pub async fn wait_for_models(&self) -> anyhow::Result<()> {
        let attempt = self.scoring_attempts.clone().wait_for(Option::is_some).await?.clone();
        attempt.unwrap_or(Ok(())).map_err(anyhow::Error::msg)
    }

    /// What `serve` prints at its start.
    pub(crate) async fn summary(&self, config: &Config) -> anyhow::Result<String> {
        let Self { app, address, scoring, policy, .. } = self;
        let miners = app.roster().await?.len();
        let certificate = if self.has_own_certificate { " (self-signed, curl -k)" } else { "" };
        let data = config.data.display();
        let file = || metagraph_file(config, &self.folder).display().to_string();
        let metagraph = config.chain.name().unwrap_or_else(file);
        let names = Vec::from_iter(app.miner_names().await?.into_values()).join(", ");
        let miners =
            if names.is_empty() { format!("{miners} in {metagraph}") } else { format!("{miners}: {names}") };
        let validator = ss58::encode(&app.validator());
        let prompts =
            self.prompts.iter().cloned().chain(prompt_writers::summary_lines(&config.prompt_writers, app));
        let prompts = prompts.chain(config.prompt_check.line());
        let prompts: String = prompts.map(|line| format!("  prompts    {line}\n")).collect();
        Ok(format!(
            "sn17 {version}\n\
             \x20 http       http://{address}\n\
             \x20 https      https://{address}{certificate}\n\
             \x20 http/3     {http3}\n\
             \x20 validator  {validator}\n\
             \x20 data       {data}\n\
             \x20 policy     {policy}\n\
             \x20 miners     {miners}\n\
             {prompts}\
             {cluster}\
             \x20 scoring    {scoring}\n\
             \x20 judge      {judge}\n",
            version = env!("CARGO_PKG_VERSION"),
            http3 =
                if self.has_http3 { "the same address, by UDP" } else { "off: the UDP port cannot be used" },
            cluster = config.cluster.lines(),
            judge = config.judge.line(self.judge),
        ))
    }

    /// Stops in order when `signal` comes, and at once at a second one.
    pub async fn run_until(self, signal: impl Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> {
        tokio::select! {
            told = signal => told?,
            reason = self.store.stopped() => anyhow::bail!(
                "the store in {} has stopped: {reason}; start again once that is fixed",
                self.folder.ledger().display()
            ),
        }
        service_manager::tell_stopping();
        tracing::info!(
            "stopping: open requests and the current submission may finish; a second signal stops at once"
        );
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
            // A task that is still running when the runtime ends would log its cancelled file work as a failure.
            let _ = task.await;
        }
        self.app.write_counts().await;
    }
}

/// Fails if the folder holds a network that this way of serving would harm.
fn check_purpose(config: &Config) -> anyhow::Result<()> {
    // Whether any other folder will do is decided when it is created.
    let Ok(folder) = DataFolder::open(&config.data) else { return Ok(()) };
    if config.verdicts == Verdicts::Scripted {
        return simulate::check_is_not_real(&folder, &config.data);
    }
    // A collector would take the judge away, and delete blobs by its own policy.
    let scores =
        || !matches!((folder.models(), folder.judge()), (Ok(None), Ok(None | Some(JudgeChoice::None))));
    anyhow::ensure!(
        config.routes != Routes::Collector || !scores(),
        "{} is the data folder of a network that scores, not of a collector: choose another with --data",
        config.data.display()
    );
    Ok(())
}

/// The use cases, set up as configured.
async fn app(
    config: &Config,
    policy: &Policy,
    prompts: Vec<String>,
    folder: &DataFolder,
    (ports, secret): (Ports, KeySecret),
    clock: &SystemClock,
) -> anyhow::Result<App> {
    let validator = config.validator.map_or_else(|| folder.own_validator(), Ok)?;
    let mut images = match &config.prompt_images {
        Some(folder) => pictures::load(folder, &policy.tasks, &*ports.blobs).await?,
        None => Vec::new(),
    };
    if let Some(list) = &config.prompt_image_urls {
        images.extend(pictures::prefetch(list, &policy.tasks, &*ports.blobs, &outbound(config)?).await?);
    }
    let prompts = PromptBook::new(prompts, images);
    let webhooks = if config.private_webhooks { WebhookSender::anywhere() } else { WebhookSender::new() };
    let app = App::new(ports, host::host(clock), *policy, validator, secret, prompts);
    let app = app.with_exporter(Exporter {
        export: sn17_export::stored::export,
        preview: sn17_export::stored::preview,
    });
    let app = app.with_meshes(sn17_export::mesh::stored::surface, sn17_export::mesh::stored::file, |work| {
        tokio::task::spawn_blocking(|| tokio::runtime::Handle::current().block_on(work));
    });
    Ok(app
        .with_generated_images()
        .with_slowdown()
        .with_counting(sn17_app::Counting::Buffered)
        .with_staggering()
        .with_held_pulls()
        .with_webhooks(Arc::new(webhooks?)))
}

/// Starts to follow the registered miners, from the chain or from the metagraph file. The file, if there is one, must
/// be valid at the start. The chain may answer later; until then the roster of the last run stays in place.
async fn registered(config: &Config, folder: &DataFolder, app: &Arc<App>) -> anyhow::Result<JoinHandle<()>> {
    if let Some(chain) = config.chain.chain()? {
        return Ok(tokio::spawn(chain.follow(Arc::clone(app))));
    }
    let mut metagraph = Metagraph::new(metagraph_file(config, folder));
    metagraph.apply(app).await?;
    if let Some(file) = config.metagraph.as_ref().filter(|file| !file.exists()) {
        tracing::warn!(
            "there is no {} (--metagraph): nobody is registered until the file exists",
            file.display()
        );
    }
    Ok(tokio::spawn(metagraph.follow(Arc::clone(app))))
}

fn metagraph_file(config: &Config, folder: &DataFolder) -> PathBuf {
    config.metagraph.clone().unwrap_or_else(|| folder.metagraph())
}

/// The client that fetches pictures.
fn outbound(config: &Config) -> anyhow::Result<Outbound> {
    if config.private_webhooks { Outbound::with_loopback() } else { Outbound::new() }
}

fn http_options(config: &Config, folder: &DataFolder) -> anyhow::Result<HttpOptions> {
    let outbound = Arc::new(outbound(config)?);
    let fetch = Fetch::new(move |url, bytes_max| {
        let outbound = Arc::clone(&outbound);
        Box::pin(async move {
            outbound.get(&url, bytes_max).await.map(Into::into).map_err(|error| error.to_string())
        })
    });
    let roster_from = if config.chain.is_named() { RosterSource::Chain } else { RosterSource::File };
    Ok(HttpOptions {
        routes: config.routes,
        admin_key: AdminKey::new(folder.admin_key_or_new()?.expose_secret()),
        roster_from,
        public_url: config.public_url.clone(),
        network: config.network.clone(),
        fetch: Some(fetch),
        list_reader: Some(ListReader::new(sn17_lists::read, sn17_lists::memory_bytes)),
        limits: config.rate_limits,
        sleep: Some(|duration| Box::pin(tokio::time::sleep(duration))),
        blocking: Blocking::new(|work| drop(tokio::task::spawn_blocking(work))),
        ..HttpOptions::default()
    })
}

fn already_running(folder: &DataFolder) -> anyhow::Error {
    let remedy = "stop it first, or start another network with --data DIR and --listen ADDRESS";
    match folder.running() {
        Some(Running { url, pid }) => {
            anyhow::anyhow!("sn17 is already running at {url} (process {pid}): {remedy}")
        }
        None => anyhow::anyhow!("another sn17 process is using this data folder: {remedy}"),
    }
}

fn cannot_listen(address: SocketAddr, error: &io::Error) -> anyhow::Error {
    let cause = if error.kind() == io::ErrorKind::AddrInUse {
        "another program is using the port".to_owned()
    } else {
        error.to_string()
    };
    anyhow::anyhow!("cannot listen on {address}: {cause}; choose another address or port with --listen")
}

/// Listens, and notes the URL in the data folder for the other commands on this machine.
async fn listen_at(address: SocketAddr, folder: &DataFolder) -> anyhow::Result<(TcpListener, SocketAddr)> {
    let listener = TcpListener::bind(address).await.map_err(|error| cannot_listen(address, &error))?;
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
