//! `sn17 demo --cluster`: three gateways whose clients' tasks are made by the miners of two validators. One gateway is
//! stopped for a while.

use std::io::{IsTerminal as _, Write as _};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use sn17_core::gateways::Gateway;
use sn17_core::policy::{LendingRules, MinerRules, OrganicRoute, Policy, TaskRules};
use sn17_generator::Generator;
use sn17_miner::events::Event;
use sn17_miner::link::Link;
use sn17_miner::work;
use sn17_serve::{ClusterArgs, Config, Server, Verdicts, signer};
use sn17_splat::procedural::Quality;
use sn17_wire::sr25519::Keypair;
use sn17_wire::validators::TasksReply;
use tokio::task::{JoinHandle, JoinSet};

use super::DemoArgs;
use super::client::Client;
use super::folder::fresh_data;
use super::network::{config, link, new_keypair, register};

const GATEWAYS: [&str; 3] = ["gateway-1", "gateway-2", "gateway-3"];
const VALIDATORS: [&str; 2] = ["validator-1", "validator-2"];
/// Miners of each validator.
const MINERS: usize = 10;
/// What each gateway's client asks for.
const WISHES: [&str; 8] = [
    "a red wooden robot",
    "a small green boat",
    "a blue ceramic teapot",
    "an old oak chair",
    "a yellow rubber duck",
    "a striped lighthouse",
    "a copper kettle",
    "a stone bridge",
];
/// The third gateway is stopped between these times after the start.
const STOPPED: std::ops::Range<Duration> = Duration::from_secs(6)..Duration::from_secs(16);
/// Everything has ended within this.
const ENDS_WITHIN: Duration = Duration::from_secs(120);
const STAKE: f64 = 20_000.0;

/// A gateway with its client's tasks.
struct Place {
    config: Config,
    network: Option<Server>,
    /// Its end, while it is being stopped.
    stopping: Option<JoinHandle<()>>,
    /// What follows the other gateways, until the first stop.
    following: Vec<JoinHandle<()>>,
    client: Client,
    tasks: Vec<String>,
    done: usize,
}

/// What `get_status` answers.
#[derive(serde::Deserialize)]
struct Status {
    status: String,
    #[serde(default)]
    reason: String,
}

pub(super) async fn demonstrate(args: &DemoArgs) -> anyhow::Result<()> {
    let data = fresh_data(&args.out)?;
    let keys = VALIDATORS.map(|_| new_keypair());
    let mut places = Vec::new();
    for name in GATEWAYS {
        places.push(open_gateway(&data.join(name), &keys).await?);
    }
    let urls: Vec<String> = places.iter().map(|place| place.client.base.clone()).collect();
    for place in &mut places {
        place.join(&urls)?;
    }
    let (mut validators, mut miners, mut others) = (Vec::new(), JoinSet::new(), Vec::new());
    for (name, key) in VALIDATORS.into_iter().zip(keys) {
        let folder = data.join(name);
        let (network, working) = open_validator(&folder, key, &urls, &mut miners).await?;
        validators.push(network);
        others.extend(working);
    }
    println!(
        "{} clients' tasks at 3 gateways, and 2 validators with {MINERS} miners each. Scores are scripted.\n\
         gateway-3 is stopped from second {} to {}, to show that no task is lost.\n",
        3 * WISHES.len(),
        STOPPED.start.as_secs(),
        STOPPED.end.as_secs()
    );
    watch(&mut places, &validators).await?;
    miners.shutdown().await;
    others.iter().for_each(JoinHandle::abort);
    for network in validators {
        network.stop().await;
    }
    for place in &mut places {
        place.stop().await?;
    }
    Ok(())
}

/// Starts a gateway that lends its tasks to both validators, and asks for everything there.
async fn open_gateway(data: &Path, keys: &[Arc<Keypair>; 2]) -> anyhow::Result<Place> {
    std::fs::create_dir_all(data)?;
    register(data, keys, STAKE)?;
    let mut config = Config { verdicts: Verdicts::Scripted, ..config(data, gateway_policy()) };
    let network = Server::start(&config).await?;
    // The same port after the break.
    config.listen = network.address;
    let client = Client::new(&network).await?;
    let mut tasks = Vec::new();
    for wish in WISHES {
        tasks.push(client.ask_in_words(wish).await?);
    }
    Ok(Place {
        config,
        network: Some(network),
        stopping: None,
        following: Vec::new(),
        client,
        tasks,
        done: 0,
    })
}

/// Starts a validator with its miners and its signer.
async fn open_validator(
    data: &Path,
    key: Arc<Keypair>,
    gateways: &[String],
    miners: &mut JoinSet<()>,
) -> anyhow::Result<(Server, Vec<JoinHandle<()>>)> {
    std::fs::create_dir_all(data)?;
    let keys: Vec<_> = (0..MINERS).map(|_| new_keypair()).collect();
    register(data, &keys, 0.0)?;
    let config = Config { verdicts: Verdicts::Scripted, ..config(data, validator_policy()) };
    let network = Server::start(&config).await?;
    for key in keys {
        let report = Arc::new(|_: &Link, _: Event<'_>| {});
        let generator = Arc::new(Generator::procedural(Quality::Noisy, key.hotkey(), None));
        let options = work::Options { submissions_max: None, report };
        miners.spawn(work::mine(link(&network, &key)?, generator, options));
    }
    let socket = data.join("signer");
    let mut working = vec![signer::start(key, &socket).await?];
    let gateways = gateways.iter().map(|url| url.as_str().into()).collect();
    let cluster = ClusterArgs { gateways, signer: Some(socket), ..ClusterArgs::default() };
    working.extend(cluster.start(&network.app)?);
    Ok((network, working))
}

impl Place {
    fn join(&mut self, urls: &[String]) -> anyhow::Result<()> {
        let others = urls.iter().filter(|url| **url != self.client.base);
        self.config.cluster.peers = others.map(|url| url.as_str().into()).collect();
        if let Some(network) = &self.network {
            self.following = self.config.cluster.start(&network.app)?;
        }
        Ok(())
    }

    /// Begins to stop. Requests that are under way are answered first.
    fn begin_stop(&mut self) {
        self.following.drain(..).for_each(|task| task.abort());
        if let Some(network) = self.network.take() {
            self.stopping = Some(tokio::spawn(network.stop()));
        }
    }

    async fn stop(&mut self) -> anyhow::Result<()> {
        self.begin_stop();
        match self.stopping.take() {
            Some(stopping) => Ok(stopping.await?),
            None => Ok(()),
        }
    }

    /// Counts the tasks that have ended, if the gateway is there.
    async fn count(&mut self) -> anyhow::Result<()> {
        if self.network.is_none() {
            return Ok(());
        }
        self.done = 0;
        for task in &self.tasks {
            let status: Status = self.client.get(&format!("/get_status?id={task}")).await?;
            anyhow::ensure!(status.status != "Failure", "a task has failed: {}", status.reason);
            self.done += usize::from(status.status == "Success");
        }
        Ok(())
    }
}

/// Shows the gateways until all tasks have ended, and stops the third one for a while.
async fn watch(places: &mut [Place], validators: &[Server]) -> anyhow::Result<()> {
    let started = Instant::now();
    let is_live = std::io::stdout().is_terminal();
    let mut lines = 0;
    loop {
        let passed = started.elapsed();
        anyhow::ensure!(passed < ENDS_WITHIN, "the tasks did not end within {ENDS_WITHIN:?}");
        let third = places.last_mut().context("there are three")?;
        match &third.network {
            Some(_) if STOPPED.contains(&passed) => {
                third.begin_stop();
            }
            None if passed >= STOPPED.end => {
                third.stop().await?;
                third.network = Some(Server::start(&third.config).await?);
            }
            Some(_) | None => {}
        }
        for place in &mut *places {
            place.count().await?;
        }
        let load: TasksReply = places[0].client.get("/get_load").await?;
        let table = table(places, &load.gateways, validators, passed);
        if is_live && lines > 0 {
            print!("\x1b[{lines}A\x1b[J");
        }
        lines = table.lines().count();
        println!("{table}");
        std::io::stdout().flush()?;
        if places.iter().all(|place| place.done == place.tasks.len()) && passed > STOPPED.end {
            println!("\nEvery task has its result.");
            return Ok(());
        }
        tokio::time::sleep(Duration::from_secs(if is_live { 1 } else { 4 })).await;
    }
}

fn table(places: &[Place], listed: &[Gateway], validators: &[Server], passed: Duration) -> String {
    let now = sn17_miner::link::now_secs();
    let mut table = format!(
        "{:>4} s  {:<10} {:>5}  {:>8}  {:>12}",
        passed.as_secs(),
        "GATEWAY",
        "DONE",
        "WAITING",
        "LAST ASKED"
    );
    for (name, place) in GATEWAYS.into_iter().zip(places) {
        let port = place.config.listen.port();
        let row = listed.iter().find(|gateway| gateway.http_port == port);
        let (waiting, asked) = match row.filter(|_| place.network.is_some()) {
            None => ("stopped".to_owned(), String::new()),
            Some(row) => {
                let secs = now.saturating_sub(row.last_task_acquisition);
                (row.available_tasks.to_string(), format!("{secs} s ago"))
            }
        };
        let done = format!("{}/{}", place.done, place.tasks.len());
        table += &format!("\n        {name:<10} {done:>5}  {waiting:>8}  {asked:>12}");
    }
    let returned = VALIDATORS.into_iter().zip(validators).map(|(name, network)| {
        let returned = network.app.borrowed_tasks().get("returned").copied().unwrap_or_default();
        format!("{name} has returned {returned}")
    });
    table + "\n        " + &returned.collect::<Vec<_>>().join(", ")
}

fn gateway_policy() -> Policy {
    let tasks = TaskRules { organic_route: OrganicRoute::Validators, ..TaskRules::default() };
    Policy { tasks, lending: LendingRules { copies: 1, ..LendingRules::default() }, ..Policy::default() }
}

fn validator_policy() -> Policy {
    Policy {
        miners: MinerRules { cooldown_secs: 2, throttle_secs: 1, ..MinerRules::default() },
        tasks: TaskRules { copies: 2, first_result_secs: 2, ..TaskRules::default() },
        ..Policy::default()
    }
}
