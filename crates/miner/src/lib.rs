//! `sn17 miner`: the miner's side of the protocol. The demo and the smoke test use it too.

#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a command speaks on its terminal")]

mod attempts;
mod chat;
mod crew;
mod doctor;
mod ending;
pub mod events;
mod facing;
mod feedback;
mod guest;
pub mod link;
mod moment;
mod network;
mod notify;
mod on_demand;
mod open_jobs;
mod original;
mod outbox;
pub mod precheck;
mod requests;
mod rules;
mod sample;
mod setbacks;
pub mod stack;
mod thinning;
mod troubles;
mod validator_option;
pub mod wallet;
mod wanted;
pub mod work;

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use clap::{Args, Subcommand};
use secrecy::{ExposeSecret as _, SecretString};
use sn17_app::Scorer;
use sn17_core::Hotkey;
use sn17_core::alerts::Alert;
use sn17_core::policy::Policy;
use sn17_core::state::ModelSet;
use sn17_generator::{Generator, GeneratorArgs, list_presets, preset_text};
use sn17_jobs::{DeviceArgs, ScoringProcess};
use sn17_models::Choice;
use sn17_program::exit_gate::{stop_after_paid_responses, wait_for_paid_responses};
use sn17_program::runtime;
use sn17_program::terminal::{print, print_json};
use sn17_wire::members::JoinLink;
use sn17_wire::sr25519;
use sn17_wire::synapse::Axon;
use tokio::sync::{Notify, Semaphore, mpsc};

use attempts::Attempts;
use chat::Webhook;
use crew::Crew;
use link::Link;
use network::{NetworkArgs, Subnet, Validator};
use notify::Notifier;
use validator_option::NamedValidator;
use wallet::WalletArgs;

/// How long a miner that has done its submissions still tries to send its alerts.
const LAST_ALERTS_WITHIN: Duration = Duration::from_secs(15);

#[derive(Args, Debug)]
#[command(args_conflicts_with_subcommands = true)]
pub struct MinerArgs {
    #[command(subcommand)]
    action: Option<Action>,
    #[command(flatten)]
    run: Box<RunArgs>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Check a miner's set-up without pulling a task.
    Doctor(Box<doctor::DoctorArgs>),
    /// List the presets (ready-made generator configurations), or print a preset to copy and edit.
    Presets {
        /// The preset to print, such as `meshy` or `fal:tripo3d/triposplat`.
        name: Option<String>,
        /// Print the list of presets as JSON.
        #[arg(long)]
        json: bool,
    },
    /// Create a hotkey (a miner's signing key) in the Bittensor wallet format.
    NewKey {
        /// The hotkey file to create.
        file: PathBuf,
    },
}

/// The options for each thing that a miner needs, as errors list them.
const SOURCE: &str = "a generator: --generator URL, --splats DIR, or --procedural for a test";
const HOTKEY: &str = "your hotkey: --wallet.name NAME --wallet.hotkey NAME, or --hotkey FILE (sn17 miner new-key FILE creates \
                      one)";
const VALIDATORS: &str = "a validator: --network finney, or --validator HOTKEY@HOST:PORT (sn17 serve runs one on this machine, \
                          and prints its HOTKEY beside `validator` and HOST:PORT beside `http`)";

/// The miner's hotkey and the validators that it works for.
#[derive(Args, Clone, Debug)]
pub(crate) struct Identity {
    /// The Bittensor hotkey file that the miner signs with. Wallets store these files as
    /// ~/.bittensor/wallets/NAME/hotkeys/NAME. With --wallet.name, pass the hotkey's name instead. If the file is
    /// encrypted, set `SN17_WALLET_PASSWORD` or enter the password when prompted.
    #[arg(long, value_name = "FILE|NAME")]
    hotkey: Option<PathBuf>,
    #[command(flatten)]
    wallet: WalletArgs,
    /// A validator to pull tasks from. A URL, as in `HOTKEY@https://HOST`, may replace HOST:PORT. May be repeated.
    #[arg(long = "validator", value_name = "HOTKEY@HOST:PORT")]
    validators: Vec<String>,
    /// Join a network with an invitation link. The operator creates the link with `sn17 miners invite`. A hotkey is
    /// generated unless you specify your own.
    #[arg(
        long,
        value_name = "LINK",
        env = "SN17_JOIN",
        hide_env_values = true,
        conflicts_with = "validators"
    )]
    join: Option<String>,
    #[command(flatten)]
    network: NetworkArgs,
}

/// A miner's key, and the validators that it works for.
struct Opened {
    keypair: Arc<sr25519::Keypair>,
    /// Those that the user has named.
    validators: Vec<Axon>,
    /// The URLs of those that were named by a URL.
    urls: Vec<(Axon, String)>,
    /// Where the others are found.
    subnet: Option<Subnet>,
    /// With it there is no other validator.
    invitation: Option<JoinLink>,
}

impl Opened {
    fn link(&self, axon: Axon) -> anyhow::Result<Link> {
        let keypair = Arc::clone(&self.keypair);
        match (&self.invitation, self.urls.iter().find(|(named, _)| *named == axon)) {
            (Some(invitation), _) => Link::invited(invitation, keypair),
            (None, Some((_, url))) => Link::at_url(url.clone(), axon, keypair),
            (None, None) => Link::new(axon, keypair),
        }
    }

    /// Shows the invitation, if there is one.
    async fn join(&self) -> anyhow::Result<()> {
        let Some((invitation, axon)) = self.invitation.as_ref().zip(self.validators.first()) else {
            return Ok(());
        };
        guest::join(&self.link(axon.clone())?, invitation).await
    }
}

impl Identity {
    /// Whether any of it was given.
    fn is_given(&self) -> bool {
        self.hotkey.is_some() || self.names_validators() || self.wallet.is_given()
    }

    /// Whether there is a validator, or a chain to find one on.
    fn names_validators(&self) -> bool {
        !self.validators.is_empty() || self.network.is_given() || self.join.is_some()
    }

    fn open(&self) -> anyhow::Result<Opened> {
        check_complete(&self.missing())?;
        if let Some(link) = &self.join {
            return self.open_invitation(link);
        }
        let file = self.wallet.file(self.hotkey.as_deref())?;
        // Before the password of the hotkey is asked for.
        let (mut validators, mut urls) = (Vec::new(), Vec::new());
        for text in self.validators.iter().flat_map(|list| validator_option::split_list(list)) {
            let NamedValidator { axon, url } = NamedValidator::parse(text)?;
            urls.extend(url.map(|url| (axon.clone(), url)));
            validators.push(axon);
        }
        let keypair = Arc::new(sn17_chain::wallet::hotkey(&file)?);
        let subnet = self.network.subnet(keypair.hotkey(), &file)?;
        Ok(Opened { keypair, validators, urls, subnet, invitation: None })
    }

    fn open_invitation(&self, link: &str) -> anyhow::Result<Opened> {
        anyhow::ensure!(
            !self.network.is_given(),
            "--join mines for one network: start another miner for the chain's"
        );
        let invitation: JoinLink = link.parse().map_err(anyhow::Error::msg).context("--join")?;
        let is_named = self.hotkey.is_some() || self.wallet.is_given();
        let file = if is_named {
            self.wallet.file(self.hotkey.as_deref())?
        } else {
            guest::hotkey_file(&invitation)?
        };
        let keypair = Arc::new(sn17_chain::wallet::hotkey(&file)?);
        let validators = vec![Link::invited(&invitation, Arc::clone(&keypair))?.axon];
        Ok(Opened { keypair, validators, urls: Vec::new(), subnet: None, invitation: Some(invitation) })
    }

    /// What a miner cannot do without and was not given.
    fn missing(&self) -> Vec<&'static str> {
        let has_hotkey = self.hotkey.is_some() || self.join.is_some() || self.wallet.is_given();
        let needed = [(has_hotkey, HOTKEY), (self.names_validators(), VALIDATORS)];
        needed.into_iter().filter(|(is_given, _)| !is_given).map(|(_, options)| options).collect()
    }
}

#[derive(Args, Debug)]
struct RunArgs {
    #[command(flatten)]
    identity: Identity,
    /// The generator to run: a preset, a server URL or a command. A preset is a ready-made configuration listed by
    /// `sn17 miner presets`, such as `triposplat:URL` or `meshy`. Use `preset:FILE` for your own preset. A server must
    /// accept prompts at `POST /generate`. A command looks like "python make.py {prompt} {out}". Repeat the option to
    /// distribute tasks across several generators.
    #[arg(long, value_name = "NAME|URL|COMMAND", group = "source")]
    generator: Vec<String>,
    #[command(flatten)]
    generating: GeneratorArgs,
    /// Submit existing splat or mesh files from this folder instead of running a generator. The miner picks the file
    /// whose name shares the most words with the prompt.
    #[arg(long, value_name = "DIR", group = "source")]
    splats: Option<PathBuf>,
    /// Submit test objects built from simple shapes instead of running a generator. A prompt for an unknown kind of
    /// object gets the closest known object or a generic figure. Image tasks are skipped.
    #[arg(long, group = "source")]
    procedural: bool,
    /// With --procedural, skip prompts for objects that the built-in generator cannot build. The scoring models would
    /// reject most results for such prompts.
    #[arg(long, conflicts_with_all = ["generator", "splats"])]
    known_only: bool,
    /// With --procedural, deliberately squash and blur the objects, for testing a judge.
    #[arg(long, conflicts_with_all = ["generator", "splats"])]
    flawed: bool,
    /// Stop after this many submissions to each validator.
    #[arg(long)]
    submissions: Option<usize>,
    /// The maximum number of tasks to work on concurrently. With --network, the default is the number of generators.
    /// Without --network, the default is the number of validators.
    #[arg(long, value_name = "TASKS")]
    at_once: Option<NonZeroUsize>,
    /// The maximum number of attempts per task. The miner retries with a new seed until an object passes the network's
    /// checks. On an on-demand network, the first object is always submitted. The default is 3 attempts, or 1 attempt
    /// for a paid generator.
    #[arg(long, value_name = "N")]
    attempts: Option<NonZeroUsize>,
    /// The models for scoring objects locally before submission. Accepts a folder, `open` (the openly licensed models), or
    /// `original` (404-GEN's models). Without this option, the miner uses `open` if those models are already downloaded.
    #[arg(long, value_name = "SET|DIR", env = "SN17_MODELS")]
    models: Option<Choice>,
    /// Submit objects without scoring them locally first.
    #[arg(long)]
    no_score: bool,
    #[command(flatten)]
    devices: DeviceArgs,
    /// Send the miner's alerts to this webhook URL. Alerts report problems such as a failing generator or repeatedly
    /// rejected results. The JSON payload works with Slack, Discord, Mattermost and Telegram.
    #[arg(long, value_name = "URL", env = "SN17_NOTIFY", hide_env_values = true)]
    notify: Option<SecretString>,
}

impl RunArgs {
    fn has_source(&self) -> bool {
        !self.generator.is_empty() || self.splats.is_some() || self.procedural
    }

    fn folder(&self) -> Option<anyhow::Result<Generator>> {
        let up = self.generating.axes_or(sn17_import::UpAxes::default());
        self.splats.as_deref().map(|folder| Generator::folder(folder, up))
    }

    fn built_in(&self, miner: Hotkey) -> Generator {
        Generator::for_trying(miner, self.flawed, self.known_only)
    }
}

pub fn run(args: &MinerArgs) -> anyhow::Result<()> {
    match &args.action {
        Some(Action::NewKey { file }) => {
            let address = wallet::create(file)?;
            println!("{address}");
            eprintln!("next: sn17 miner --hotkey {}", file.display());
            Ok(())
        }
        Some(Action::Presets { name: Some(name), .. }) => print(&preset_text(name)?),
        Some(Action::Presets { json: true, .. }) => print_json(&list_presets()?),
        Some(Action::Presets { .. }) => list_presets()?.iter().try_for_each(|preset| {
            let checked = preset.checked.as_ref().map(|checked| format!(" (checked on {})", checked.on));
            print(&format!("{:<17} {}{}\n", preset.usage, preset.about, checked.unwrap_or_default()))
        }),
        Some(Action::Doctor(doctor)) => runtime()?.block_on(doctor::run(doctor)),
        None => runtime()?.block_on(mine(&args.run)),
    }
}

async fn mine(args: &RunArgs) -> anyhow::Result<()> {
    let source = (!args.has_source()).then_some(SOURCE);
    check_complete(&source.into_iter().chain(args.identity.missing()).collect::<Vec<_>>())?;
    let given = match &args.generator[..] {
        [] => args.folder().transpose()?,
        names => Some(Generator::all_of(names, &args.generating)?.with_earlier_jobs()),
    };
    let webhook = args.notify.as_ref().map(|url| Webhook::new(url.expose_secret())).transpose()?;
    let opened = args.identity.open()?;
    let generator = given.unwrap_or_else(|| args.built_in(opened.keypair.hotkey()));
    opened.join().await?;
    // A network that invites is mostly on demand, where no miner scores.
    let is_unasked = opened.invitation.is_some() && args.models.is_none();
    let scorer =
        if args.no_score || is_unasked || generator.is_built_in() { None } else { scorer(args).await? };
    if let Some(left) = generator.calls_left().filter(|_| generator.is_paid()) {
        let limit = args.generating.calls_per_day;
        tracing::info!(
            "every task costs money, synthetic ones too, unless the network is on demand; {left} of {limit} paid calls are left today (--calls-per-day)"
        );
    }
    let usual = Attempts::of(&generator);
    let attempts = Attempts { objects_max: args.attempts.unwrap_or(usual.objects_max), scorer, ..usual };
    let (notifier, sending) = Notifier::start(opened.keypair.hotkey(), webhook);
    tokio::select! {
        mined = mine_for_all(opened, Arc::new(generator), attempts, notifier, args) => mined?,
        // Ending in order ends a generator's command too.
        told = stop_after_paid_responses() => return told,
    }
    if tokio::time::timeout(LAST_ALERTS_WITHIN, sending).await.is_err() {
        tracing::warn!("the last alerts could not be sent");
    }
    Ok(())
}

/// The scoring process, if there are models whose scores mean something. Only those that are named are downloaded, and only
/// their failure is an error.
async fn scorer(args: &RunArgs) -> anyhow::Result<Option<Arc<dyn Scorer>>> {
    let start = async |models: &Choice| {
        let folder = sn17_models::for_scoring(Some(models)).await?;
        let process = ScoringProcess::new(folder, &Policy::default(), args.devices)?.quiet();
        let ready = process.start().await.context("scoring cannot start (--no-score mines without it)")?;
        anyhow::Ok((!ready.synthetic).then(|| Arc::new(process) as Arc<dyn Scorer>))
    };
    let open = Choice::Set(ModelSet::Open);
    let scorer = match &args.models {
        Some(Choice::Set(ModelSet::Synthetic)) => None,
        Some(named) => start(named).await?,
        None if open.is_here() => {
            start(&open).await.inspect_err(|error| tracing::warn!("{error:#}")).unwrap_or_default()
        }
        None => None,
    };
    match scorer {
        Some(_) => tracing::info!("objects are scored before they are submitted"),
        None => tracing::info!(
            "objects are checked but not scored before they are submitted; --models open scores them"
        ),
    }
    Ok(scorer)
}

/// Fails if anything is missing, and names all of it at once.
fn check_complete(missing: &[&str]) -> anyhow::Result<()> {
    anyhow::ensure!(missing.is_empty(), "a miner still needs\n  {}", missing.join("\n  "));
    Ok(())
}

/// Mines for the validators that were named, and for those on the chain as they come and go.
async fn mine_for_all(
    mut opened: Opened,
    generator: Arc<Generator>,
    attempts: Attempts,
    notifier: Notifier,
    args: &RunArgs,
) -> anyhow::Result<()> {
    let (named, subnet, unregistered) =
        (opened.validators.clone(), opened.subnet.take(), Arc::new(Notify::new()));
    // A generator that makes one object after the other would be late for most of many validators.
    let at_once = if subnet.is_some() { generator.at_once() } else { named.len() };
    let turns =
        Arc::new(Semaphore::new(args.at_once.map_or(at_once, NonZeroUsize::get).min(Semaphore::MAX_PERMITS)));
    let mut crew = Crew::new(|axon, left| {
        let link = opened.link(axon)?;
        let unregistered = Arc::clone(&unregistered);
        let place = work::Place {
            attempts: attempts.clone(),
            turns: Arc::clone(&turns),
            left,
            awaits_verdicts: true,
            only_finishes: false,
        };
        let notifier = notifier.clone();
        let report = move |link: &Link, event: events::Event<'_>| {
            if let events::Event::Alert(alert) = event {
                if matches!(alert, troubles::Trouble::Alert(Alert::Unregistered)) {
                    unregistered.notify_one();
                }
                notifier.tell(Some(link.axon.hotkey), alert);
            } else {
                events::log(link, event);
            }
        };
        let options = work::Options { submissions_max: args.submissions, report: Arc::new(report) };
        let generator = Arc::clone(&generator);
        Ok(async move { work::mine_when_checked(&place, &link, &generator, &options).await })
    });
    crew.keep_to(&named)?;
    let (sender, mut found) = mpsc::channel(1);
    let mut is_everyone_known = subnet.is_none();
    if let Some(subnet) = subnet {
        let notifier = notifier.clone();
        tokio::spawn(subnet.follow(sender, move |trouble| notifier.tell(None, trouble)));
    } else {
        drop(sender);
    }
    while !(is_everyone_known && crew.is_finished()) {
        tokio::select! {
            Some(found) = found.recv() => {
                is_everyone_known = true;
                crew.keep_to(&together(&named, found))?;
            }
            Some(ended) = crew.ended() => if ended.is_err() {
                wait_for_paid_responses().await;
                return ended;
            },
            () = unregistered.notified(), if opened.invitation.is_some() => {
                wait_for_paid_responses().await;
                anyhow::bail!("the operator has removed this miner or replaced its key: ask for a new invitation");
            }
            else => break,
        }
    }
    Ok(())
}

/// The validators that the user has named, and of those found on the chain the others.
fn together(named: &[Axon], found: Vec<Validator>) -> Vec<Axon> {
    let found = found.into_iter().map(|validator| validator.axon);
    let others = found.filter(|axon| !named.iter().any(|named| named.hotkey == axon.hotkey));
    named.iter().cloned().chain(others).collect()
}

#[cfg(test)]
mod tests;
