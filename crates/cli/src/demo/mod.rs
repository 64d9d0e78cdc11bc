//! `sn17 demo`: runs a network with a client and two miners on this machine, from the prompts to the scored splats.

mod cluster;
mod deployed;
mod models;
mod open;
mod pictures;
mod report;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use clap::Args;
use sn17_core::Hotkey;
use sn17_core::policy::{MinerRules, Policy, TaskRules};
use sn17_generator::Generator;
use sn17_miner::events::Event;
use sn17_miner::link::Link;
use sn17_miner::work;
use sn17_models::Choice;
use sn17_program::{host, runtime};
use sn17_serve::data::DataFolder;
use sn17_serve::{Config, JudgeChoice, JudgingArgs, Scoring, Server};
use sn17_splat::procedural::{self, Quality};
use sn17_wallet::address;
use sn17_wire::metagraph::{Metagraph, NeuronEntry};
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::Axon;
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use pictures::{draw_sheet, write_picture};
use report::{Happening, Report};

/// The prompt of the text task.
const TEXT_PROMPT: &str = "a red wooden robot";
/// What the picture of the image task shows.
const PICTURE_OF: &str = "hamburger";
/// The files that the client gets.
const TEXT_RESULT: &str = "text-result.spz";
const IMAGE_RESULT: &str = "image-result.spz";
const SHEET: &str = "contact-sheet.png";
/// Timeout for a task to end.
const ENDS_WITHIN: Duration = Duration::from_secs(120);
const POLL_EVERY: Duration = Duration::from_millis(200);
/// The demo's two miners.
const MINERS: [&str; 2] = ["careful", "careless"];
/// Name of the file that marks a data folder as made by a demo, so that the next demo may remove it.
const MARKER: &str = "made-by-sn17-demo";

#[derive(Args, Debug)]
pub(crate) struct DemoArgs {
    /// Folder for the results; its `data` folder is made anew.
    #[arg(long, default_value = "sn17-demo")]
    out: PathBuf,
    /// The models that score: `open` (the default; it is `open-3`), `open-2`, `open-1`, `original`, `synthetic`, or a folder.
    #[arg(long, value_name = "SET|DIR", env = "SN17_MODELS")]
    models: Option<Choice>,
    /// Splat files for the first miner to submit, instead of procedural ones.
    #[arg(long, value_name = "DIR")]
    splats: Option<PathBuf>,
    /// The prompt of the text task.
    #[arg(long, default_value = TEXT_PROMPT)]
    prompt: String,
    /// Show three gateways instead, whose tasks are made by the miners of two validators. Scores are scripted.
    #[arg(long)]
    pub(crate) cluster: bool,
    /// Show the network in a browser instead, and keep it running until Ctrl+C.
    #[arg(long, conflicts_with = "cluster")]
    pub(crate) open: bool,
    #[command(flatten)]
    deployed: deployed::DeployedArgs,
}

pub(crate) fn run(args: &DemoArgs) -> anyhow::Result<()> {
    check_out(&args.out).context("--out")?;
    runtime()?.block_on(async {
        if let Some(at) = args.deployed.at {
            return deployed::demonstrate(args, at).await;
        }
        match (args.cluster, args.open) {
            (true, _) => cluster::demonstrate(args).await,
            (false, true) => open::demonstrate(args).await,
            (false, false) => demonstrate(args).await,
        }
    })
}

/// Fails if the results could not be written, before models are fetched and tasks are made.
fn check_out(out: &Path) -> anyhow::Result<()> {
    DataFolder::keep_out_of(out)?;
    sn17_program::output::check_folder(out)?;
    let files = [TEXT_RESULT, IMAGE_RESULT, SHEET].map(|name| out.join(name));
    files.iter().filter(|file| file.exists()).try_for_each(|file| sn17_program::output::check_file(file))
}

/// The original's rules with shorter times, so that the demo ends within a minute. The threshold is unchanged.
fn policy() -> Policy {
    Policy {
        miners: MinerRules { cooldown_secs: 4, throttle_secs: 2, penalty_secs: 60, ..MinerRules::default() },
        tasks: TaskRules { copies: 2, first_result_secs: 5, ..TaskRules::default() },
        ..Policy::default()
    }
}

async fn demonstrate(args: &DemoArgs) -> anyhow::Result<()> {
    check_prompt(args)?;
    let models = models::choose(args.models.as_ref()).await?;
    let started = Instant::now();
    let data = fresh_data(&args.out)?;
    let keypairs = MINERS.map(|_| Arc::new(Keypair::from_mini_secret(&host::random_secret())));
    write_metagraph(&data, &keypairs)?;
    let network = Server::start(&Config { models: Some(models), ..config(&data, policy()) }).await?;
    println!("network    http://{}   scoring: {}", network.address, network.scoring);
    let client = Client::new(&network).await?;
    let (text_task, image_task) = ask(args, &client).await?;

    let (sender, mut happenings) = mpsc::unbounded_channel();
    let mut working = set_to_work(args, &network, &keypairs, &sender)?;
    let mut report = Report::new(started);
    for task in [&text_task, &image_task] {
        watch(task, &client, &mut happenings, &mut report).await?;
    }
    working.shutdown().await;
    while let Ok(happening) = happenings.try_recv() {
        report.note(happening);
    }

    client.fetch(&text_task, &args.out.join(TEXT_RESULT)).await?;
    client.fetch(&image_task, &args.out.join(IMAGE_RESULT)).await?;
    show_results(&report, &args.out, matches!(network.scoring, Scoring::Models { synthetic: true, .. }))?;
    network.stop().await;
    Ok(())
}

/// Draws the text's result, and prints the table and where the files are.
fn show_results(report: &Report, out: &Path, is_synthetic: bool) -> anyhow::Result<()> {
    let (text, image, sheet) = (out.join(TEXT_RESULT), out.join(IMAGE_RESULT), out.join(SHEET));
    draw_sheet(&text, &sheet)?;
    report.print(is_synthetic);
    report.say(&format!("\nresults    {} and {}", text.display(), image.display()));
    report.say(&format!("picture    {}", sheet.display()));
    Ok(())
}

/// Opens the network's page in a browser, as the client with this key.
fn show_page(url: &str, key: &str) {
    // The page takes the key out of the address at once. What is behind `#` is not sent to any server.
    let page = format!("{url}/#key={key}");
    println!("\npage       {page}\nCtrl+C ends the network.");
    if let Err(error) = ::open::that_detached(&page) {
        println!("No browser can be opened ({error}): open the address yourself.");
    }
}

/// Fails if the demo's miners do not know what is asked for: they would pass on it.
fn check_prompt(args: &DemoArgs) -> anyhow::Result<()> {
    let prompt = &args.prompt;
    let is_known = args.splats.is_some() || procedural::known_object(prompt, Quality::Blank, 0).is_some();
    anyhow::ensure!(
        is_known,
        "the demo's miners compose simple things and do not know \"{prompt}\"; try \"a blue teapot\" or \"a wooden chair\", or \
         give them files with --splats"
    );
    Ok(())
}

/// Makes an empty data folder, and removes that of an earlier demo. Fails if no demo has made the existing one: it may
/// belong to a real network.
fn fresh_data(out: &Path) -> anyhow::Result<PathBuf> {
    let data = out.join("data");
    if data.exists() {
        anyhow::ensure!(
            data.join(MARKER).is_file(),
            "{} was not made by a demo and is not removed for one, choose another --out",
            data.display()
        );
        anyhow::ensure!(
            !sn17_store::is_in_use(&DataFolder::at(&data).ledger()),
            "a network runs in {}: stop it, or choose another --out",
            data.display()
        );
        std::fs::remove_dir_all(&data).with_context(|| format!("cannot remove {}", data.display()))?;
    }
    DataFolder::create(&data)?;
    std::fs::write(data.join(MARKER), "The next `sn17 demo` removes this folder.\n")
        .with_context(|| format!("cannot write to {}", data.display()))?;
    Ok(data)
}

/// Adds the client's two tasks, one with a text prompt and one with a picture; returns their ids.
async fn ask(args: &DemoArgs, client: &Client) -> anyhow::Result<(String, String)> {
    let (file, picture) = write_picture(&args.out)?;
    let text_task = client.ask_in_words(&args.prompt).await?;
    let image_task = client.ask_by_picture(picture).await?;
    println!(
        "client     asks for \"{}\" ({text_task}) and for what {} shows ({image_task})",
        args.prompt,
        file.display()
    );
    Ok((text_task, image_task))
}

/// Starts both miners, which send their events to `sender`.
fn set_to_work(
    args: &DemoArgs,
    network: &Server,
    keypairs: &[Arc<Keypair>],
    sender: &mpsc::UnboundedSender<Happening>,
) -> anyhow::Result<JoinSet<()>> {
    let generators = [
        first_generator(args, keypairs[0].hotkey())?,
        Generator::procedural(Quality::Noisy, keypairs[1].hotkey(), Some(PICTURE_OF)),
    ];
    let mut working = JoinSet::new();
    for ((name, keypair), generator) in MINERS.into_iter().zip(keypairs).zip(generators) {
        start_miner(network, name, keypair, generator, sender, &mut working)?;
    }
    Ok(working)
}

/// Starts a miner, which sends its events to `sender`.
fn start_miner(
    network: &Server,
    name: &'static str,
    keypair: &Arc<Keypair>,
    generator: Generator,
    sender: &mpsc::UnboundedSender<Happening>,
    working: &mut JoinSet<()>,
) -> anyhow::Result<()> {
    println!("miner      {name:<9} {}", address(keypair));
    let axon = Axon {
        ip: network.address.ip().to_string(),
        port: network.address.port(),
        hotkey: network.app.validator(),
    };
    let link = Link::new(axon, Arc::clone(keypair))?;
    let sender = sender.clone();
    let report = Arc::new(move |_: &Link, event: Event<'_>| {
        // It fails if nobody listens any more.
        let _ = sender.send(Happening::new(name, &event));
    });
    working.spawn(work::mine(link, Arc::new(generator), work::Options { submissions_max: None, report }));
    Ok(())
}

/// Reports the miners' events until a task has ended.
async fn watch(
    task: &str,
    client: &Client,
    happenings: &mut mpsc::UnboundedReceiver<Happening>,
    report: &mut Report,
) -> anyhow::Result<()> {
    let ended = tokio::time::timeout(ENDS_WITHIN, async {
        loop {
            tokio::select! {
                Some(happening) = happenings.recv() => report.note(happening),
                status = client.ended(task) => return status,
            }
        }
    });
    let status = ended.await.with_context(|| format!("task {task} did not end within {ENDS_WITHIN:?}"))??;
    report.task_ended(task, &status);
    Ok(())
}

/// A network without duels, whose synthetic tasks ask for what the demo's miners can make.
fn config(data: &Path, policy: Policy) -> Config {
    let (judge, own_prompts) = (JudgingArgs::of(JudgeChoice::None), procedural::prompts());
    Config { data: data.to_owned(), policy, judge, own_prompts, ..Config::default() }
}

fn write_metagraph(data: &Path, miners: &[Arc<Keypair>]) -> anyhow::Result<()> {
    write_neurons(data, metagraph(miners.iter().map(|keypair| address(keypair))).neurons.into_iter())
}

/// Miners with these addresses, under the uids from 1.
fn metagraph(addresses: impl Iterator<Item = String>) -> Metagraph {
    let entry = |(uid, hotkey)| NeuronEntry { uid, hotkey, coldkey: None, stake: 0.0, incentive: 0.0 };
    Metagraph { neurons: (1..).zip(addresses).map(entry).collect() }
}

/// Registers these neurons under the uids from 1.
fn write_neurons(data: &Path, neurons: impl Iterator<Item = NeuronEntry>) -> anyhow::Result<()> {
    let numbered = (1..).zip(neurons).map(|(uid, neuron)| NeuronEntry { uid, ..neuron });
    let file = Metagraph { neurons: numbered.collect() };
    std::fs::write(data.join("metagraph.json"), serde_json::to_string_pretty(&file)?)?;
    Ok(())
}

fn first_generator(args: &DemoArgs, miner: Hotkey) -> anyhow::Result<Generator> {
    match &args.splats {
        Some(folder) => Generator::folder(folder, None),
        None => Ok(Generator::procedural(Quality::Intact, miner, Some(PICTURE_OF))),
    }
}

/// A client of the network. It uses HTTP, like any other client.
struct Client {
    http: reqwest::Client,
    base: String,
    key: String,
}

#[derive(serde::Deserialize)]
struct Accepted {
    id: String,
}

/// What `get_status` answers.
#[derive(Clone, Debug, serde::Deserialize)]
struct Status {
    status: String,
    #[serde(default)]
    reason: String,
}

impl Client {
    async fn new(network: &Server) -> anyhow::Result<Self> {
        let key = network.app.add_key("demo", sn17_app::KeyLimits::default()).await?.text;
        let http = reqwest::Client::builder().no_proxy().build()?;
        Ok(Self { http, base: format!("http://{}", network.address), key })
    }

    async fn ask_in_words(&self, prompt: &str) -> anyhow::Result<String> {
        self.ask(
            self.http.post(format!("{}/add_task", self.base)).json(&serde_json::json!({ "prompt": prompt })),
        )
        .await
    }

    async fn ask_by_picture(&self, png: Vec<u8>) -> anyhow::Result<String> {
        let picture = reqwest::multipart::Part::bytes(png).file_name("prompt.png");
        let form = reqwest::multipart::Form::new().part("image", picture);
        self.ask(self.http.post(format!("{}/add_task", self.base)).multipart(form)).await
    }

    async fn ask(&self, request: reqwest::RequestBuilder) -> anyhow::Result<String> {
        let response = request.header("x-api-key", &self.key).send().await?;
        let status = response.status();
        let body = response.bytes().await?;
        anyhow::ensure!(
            status.is_success(),
            "add_task answered {status}: {}",
            String::from_utf8_lossy(&body)
        );
        Ok(serde_json::from_slice::<Accepted>(&body)?.id)
    }

    async fn ended(&self, task: &str) -> anyhow::Result<Status> {
        loop {
            let status = self.status(task).await?;
            if status.status != "NoResult" {
                return Ok(status);
            }
            tokio::time::sleep(POLL_EVERY).await;
        }
    }

    async fn status(&self, task: &str) -> anyhow::Result<Status> {
        let request = self.http.get(format!("{}/get_status?id={task}", self.base));
        Ok(request.header("x-api-key", &self.key).send().await?.json().await?)
    }

    async fn fetch(&self, task: &str, file: &Path) -> anyhow::Result<()> {
        let request = self.http.get(format!("{}/get_result?id={task}", self.base));
        let response = request.header("x-api-key", &self.key).send().await?;
        let status = response.status();
        let body = response.bytes().await?;
        anyhow::ensure!(
            status.is_success(),
            "get_result answered {status}: {}",
            String::from_utf8_lossy(&body)
        );
        std::fs::write(file, body).with_context(|| format!("cannot write {}", file.display()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_a_demo_made_is_removed() {
        let out = tempfile::tempdir().unwrap();
        let data = fresh_data(out.path()).unwrap();
        std::fs::write(data.join("left over"), "").unwrap();
        assert_eq!(fresh_data(out.path()).unwrap(), data);
        assert!(!data.join("left over").exists(), "a demo's folder is made anew");

        std::fs::remove_file(data.join(MARKER)).unwrap();
        std::fs::write(data.join("precious"), "").unwrap();
        assert!(fresh_data(out.path()).unwrap_err().to_string().contains("not made by a demo"));
        assert!(data.join("precious").exists());
    }
}
