//! Runs a local network for the duration of `sn17 make`, if the user has no other network.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use secrecy::ExposeSecret as _;
use sn17_app::{App, Caller};
use sn17_client::api::Api;
use sn17_client::login::{self, LocalGenerator, LocalNetwork, OwnLogin};
use sn17_client::make::local::{self, Connection, MinerStart};
use sn17_client::make::{GivenUp, MakeArgs};
use sn17_core::ss58;
use sn17_generator::{Generator, plain_spelling};
use sn17_program::runtime;
use sn17_program::settings_folder::settings_folder;
use sn17_program::trust::Trust;
use sn17_serve::data::DataFolder;
use sn17_serve::{Config, PolicyOptions, Scoring, Server};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::generator_options::GeneratorOptions;
use super::make_target::{self, is_generator_definition};
use super::miners::Miners;
use super::other_commands::{Locks, open_lock};
use super::{NetworkArgs, identities, names, operator_key, payment_notes};
use crate::price::Price;

/// How long the network of another process may take to start listening, and a miner to report to its network.
const STARTUP_MAX: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Args, Debug)]
pub(crate) struct MakeCommand {
    #[command(flatten)]
    args: MakeArgs,
    #[command(flatten)]
    options: GeneratorOptions,
}

/// The network that this command runs.
struct Started {
    server: Server,
    connection: Connection,
    /// The number of tasks that earlier commands have left.
    unfinished: usize,
}

pub(crate) fn run(MakeCommand { mut args, options }: MakeCommand) -> anyhow::Result<()> {
    let Some(data) = make_target::data_folder(&args)? else {
        options.check_none("an existing network")?;
        return sn17_client::make::run(&args);
    };
    let runtime = runtime()?;
    // Of two commands that start at the same time, one runs the network and the other uses it.
    let start_lock = open_lock(&state_folder()?, "start.lock")?;
    start_lock.lock().context("cannot lock the local network")?;
    if sn17_store::is_in_use(&DataFolder::at(&data).ledger()) {
        options.check_none(&format!("the network that is already running in {}", data.display()))?;
        let (connection, locks) = runtime.block_on(join(&data, args.generator_values()))?;
        drop(start_lock);
        args.connect(connection);
        let outcome = sn17_client::make::run(&args);
        drop(locks);
        return outcome;
    }

    let (sender, receiver) = watch::channel(false);
    let miner_start = MinerStart::new(move || sender.send_modify(|has_started| *has_started = true));
    // Otherwise the miners would buy the outdated rows of a list that is being corrected.
    let mut miners = Miners::waiting_for(receiver);
    let Started { server, connection, unfinished } =
        runtime.block_on(start(&data, &args, options, &mut miners))?;
    let locks = Locks::open(&connection.markers)?;
    drop(start_lock);
    let key = connection.key.clone();
    args.connect(Connection { miner_start: Some(miner_start.clone()), ..connection });
    let mut outcome = sn17_client::make::run(&args);
    runtime.block_on(async {
        let has_waited = locks.wait_for_other_commands(&miner_start).await;
        let app = Arc::clone(&server.app);
        server.stop().await;
        miners.finish().await;
        if has_waited || unfinished > 0 {
            payment_notes::tell_total(&miners);
        }
        let caller = app.authenticate(key.expose_secret()).await.ok().flatten();
        if let Some(caller) = &caller {
            payment_notes::warn_of_open_jobs(&miners, &app, caller).await;
        }
        // While the network ran on for another command, the task may have been generated.
        if !has_waited
            && let Some(given_up) = outcome.as_mut().err().and_then(anyhow::Error::downcast_mut)
            && let Err(error) =
                cancel_if_unpaid(&app, caller, args.generator_values(), &miners, given_up).await
        {
            tracing::warn!("cannot cancel the task: {error:#}");
        }
    });
    outcome
}

/// Keeps the next command from buying a task that was given up. No paid request may be possible any more, so that the journals
/// are final.
async fn cancel_if_unpaid(
    app: &App,
    caller: Option<Caller>,
    names: &[String],
    miners: &Miners,
    given_up: &mut GivenUp,
) -> anyhow::Result<()> {
    let Some(task) = given_up.unpaid_task_of(names).filter(|task| !miners.may_have_paid_for(task)) else {
        return Ok(());
    };
    let caller = caller.context("the API key is no longer valid")?;
    if app.cancel_task(&caller, task.parse()?).await? {
        given_up.note_cancelled();
    }
    Ok(())
}

fn state_folder() -> anyhow::Result<PathBuf> {
    Ok(settings_folder().context("there is no home folder: set XDG_CONFIG_HOME")?.join("make"))
}

/// Connects to the network that another process runs in `data`. Also returns the locks that keep that network running.
async fn join(data: &Path, values: &[String]) -> anyhow::Result<(Connection, Locks)> {
    let shown = data.display();
    let deadline = Instant::now() + STARTUP_MAX;
    let running = loop {
        if let Some(running) = DataFolder::at(data).running() {
            break running;
        }
        anyhow::ensure!(
            Instant::now() < deadline && sn17_store::is_in_use(&DataFolder::at(data).ledger()),
            "another process was starting or stopping the network in {shown}; run this command again"
        );
        sleep(POLL_INTERVAL).await;
    };
    let url = running.url;
    let pid = running.pid;
    let login = login::own_logins().into_iter().rfind(|login| login.url == url).with_context(|| {
        format!(
            "process {pid} is already running the network in {shown}, and you have no API key for it. Stop that process, or \
             create a key with `sn17 keys add --owner me --data {shown}` and run `sn17 login --url {url}`"
        )
    })?;
    let mut generators = Vec::new();
    for value in values {
        let name = match &login.local {
            Some(local) if is_generator_definition(value) => miner_name(local, value).with_context(|| {
                format!(
                    "process {pid} is already running the network in {shown}, but without that generator. Stop the process, \
                     or restart `sn17 serve` with the same --generator"
                )
            })?,
            _ => value.clone(),
        };
        generators.push(name);
    }
    // Otherwise the task would wait for the generators of earlier runs.
    if let Some(local) = login.local.as_ref().filter(|local| values.is_empty() && !local.is_served) {
        generators = local.generators.iter().map(|running| running.name.clone()).collect();
    }
    let markers = state_folder()?.join(&login.network);
    let locks = Locks::open(&markers)?;
    let miner_start = login.local.as_ref().is_some_and(|local| !local.is_served).then_some(locks.join()?);
    let remark = if miner_start.is_some() {
        "; another `sn17 make` runs it, whose generators wait while that command asks a question, and otherwise work on all \
         unfinished tasks"
    } else {
        ""
    };
    eprintln!("using the network that is already running in {shown}{remark}");
    Ok((Connection { url, key: login.key, markers, generators, miner_start }, locks))
}

fn miner_name(local: &LocalNetwork, value: &str) -> Option<String> {
    let is_meant = |known: &&LocalGenerator| {
        known.name == value || plain_spelling(&known.value) == plain_spelling(value)
    };
    local.generators.iter().find(is_meant).map(|known| known.name.clone())
}

async fn start(
    data: &Path,
    args: &MakeArgs,
    options: GeneratorOptions,
    miners: &mut Miners,
) -> anyhow::Result<Started> {
    let values = make_target::generators(data, args)?;
    let network_args = network_args(data, &values, options)?;
    let prices = network_args.price.clone();
    let wanted = network_args.wanted()?;
    let generators = match network_args.generators() {
        // A finished task can be downloaded without the generator's API key.
        Err(error) if args.is_download() => {
            tracing::warn!("no generator is started: {error:#}");
            Vec::new()
        }
        generators => generators?,
    };
    if !args.is_download() {
        check_generators(&values, &generators).await?;
    }
    let config = config(network_args)?;
    let is_new = make_target::is_missing_or_empty(data);
    if !is_new && DataFolder::open(data).is_err() {
        eprintln!(
            "warning: {} already contains other files, and now also gets the network's secret keys; do not commit or ship it",
            data.display()
        );
    }
    let started = Server::start(&config).await;
    // Even a failed start may have written secrets.
    if is_new && data.is_dir() {
        let file = data.join(".gitignore");
        fs::write(&file, "*\n").with_context(|| format!("cannot write {}", file.display()))?;
    }
    let server = started?;
    let folder = DataFolder::at(data);
    let generators = super::use_paid_jobs(&folder, generators)?;
    let own = identities::settle(&server.app, &folder, &wanted).await?;
    let names = names::register(&server.app, &wanted, &own).await?;
    for (name, Price(price)) in names.iter().zip(prices) {
        server.app.set_price(name, price).await?;
    }

    let url = format!("http://{}", server.local_address());
    let network = ss58::encode(&server.app.validator());
    let key = operator_key::find_or_make(&server.app, &folder, &network).await?.text;
    let local = Some(LocalNetwork { is_served: false, ..super::local_network(data, &wanted, &names)? });
    login::save_own(OwnLogin {
        network: network.clone(),
        url: url.clone(),
        key: key.as_str().into(),
        local,
    })?;
    let api = Api::new(&url, &key, &Trust::default())?;
    let unfinished = local::count_unfinished_tasks(&api).await?;
    announce(&server, data, &names);

    if !generators.is_empty() {
        // Without the models, the command would pay for an object that it cannot deliver.
        if !args.is_download() && !args.is_dry_run() {
            server.wait_for_models().await.context("nothing was generated")?;
        }
        for ((miner, generator), name) in own.started.into_iter().zip(generators).zip(&names) {
            miners.start(&server, name, miner, generator).await?;
        }
        miners.finish_jobs(&server, own.replaced).await?;
        if !args.is_dry_run() {
            payment_notes::announce_unfinished(unfinished, miners);
        }
        wait_for_miners(&api, &names).await?;
    }
    let markers = state_folder()?.join(network);
    let connection = Connection { url, key: key.into(), markers, generators: names, miner_start: None };
    Ok(Started { server, connection, unfinished })
}

/// Parses the options as `sn17 serve` does, so that the same environment variables apply.
fn network_args(
    data: &Path,
    generators: &[String],
    options: GeneratorOptions,
) -> anyhow::Result<NetworkArgs> {
    let mut line =
        vec!["serve".into(), "--listen=127.0.0.1:0".into(), "--data".into(), data.as_os_str().to_owned()];
    line.extend(generators.iter().map(|generator| format!("--generator={generator}").into()));
    let serve = NetworkArgs::augment_args(clap::Command::new("sn17 serve"));
    let mut args = sn17_environment::parse_line::<NetworkArgs, sn17_models::Choice>(serve, &line)?;
    args.price = options.price;
    if let Some(calls_per_day) = options.calls_per_day {
        args.generating.calls_per_day = calls_per_day;
    }
    if !options.concurrency.is_empty() {
        args.generating.concurrency = options.concurrency;
    }
    Ok(args)
}

fn config(args: NetworkArgs) -> anyhow::Result<Config> {
    let config = args.serve.into_config_on_demand()?;
    anyhow::ensure!(
        !config.policy_options.as_ref().is_some_and(PolicyOptions::names_competition),
        "`sn17 make` does not run a competition; unset SN17_COMPETITION and SN17_POLICY, or use `sn17 serve`"
    );
    if let Ok(folder) = DataFolder::open(&config.data) {
        anyhow::ensure!(
            folder.policy()?.is_some_and(|saved| saved.is_on_demand()),
            "the network in {} is not an on-demand network; start it with `sn17 serve`, or choose another folder with --data",
            config.data.display()
        );
    }
    Ok(config)
}

/// Reports a rejected API key or a stopped engine at once, before any folder or task is created.
async fn check_generators(values: &[String], generators: &[Generator]) -> anyhow::Result<()> {
    for (value, generator) in values.iter().zip(generators) {
        let kind = sn17_generator::PublicName::of(value).kind;
        generator.check_running().await.with_context(|| format!("the generator {kind} is not ready"))?;
    }
    Ok(())
}

fn announce(server: &Server, data: &Path, names: &[String]) {
    let generators = if names.is_empty() { "no generator".to_owned() } else { names.join(", ") };
    eprintln!("started a local network with {generators}; its data is in {}", data.display());
    if let Scoring::Awaited { bytes } = server.scoring {
        eprintln!("downloading the scoring models ({} MB, only once)", bytes.div_ceil(1_000_000));
    }
}

/// The network rejects a task for a miner that has never said which prompts it accepts.
async fn wait_for_miners(api: &Api, names: &[String]) -> anyhow::Result<()> {
    let deadline = Instant::now() + STARTUP_MAX;
    loop {
        let listed = local::generators(api).await?;
        let is_online =
            |name: &String| listed.iter().any(|listed| listed.name == *name && listed.state != "away");
        let Some(missing) = names.iter().find(|name| !is_online(name)) else { return Ok(()) };
        anyhow::ensure!(Instant::now() < deadline, "{missing} has not started; set RUST_LOG=info to see why");
        sleep(POLL_INTERVAL).await;
    }
}
