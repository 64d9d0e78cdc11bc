//! The demo on a network that runs already on this machine, as `cargo xtask aws demo` deploys one. It uses the programs
//! and routes that everybody uses.
//!
//! One miner works at a time and stops after one submission, so that nothing is scored but what the demo shows, and one
//! instance of a scoring function is enough.

mod commands;
mod report;
mod trace;
mod webhook;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use clap::Args;
use serde::de::DeserializeOwned;
use serde_json::json;
use sn17_app::KeyLimits;
use sn17_client::api::Api;
use sn17_core::UnixMs;
use sn17_core::policy::Policy;
use sn17_import::encode_for_network;
use sn17_miner::link::now_secs;
use sn17_program::stop_signal;
use sn17_program::terminal::print_json;
use sn17_splat::procedural::{self, Quality};
use sn17_wire::duels::DuelRecord;
use sn17_wire::history::{MinerReply, MinerVerdict};
use sn17_wire::leaderboard::DuelsReply;
use sn17_wire::metagraph::Metagraph;
use sn17_wire::v1::TaskReply;

use super::folder::{IMAGE_RESULT, SHEET, TEXT_RESULT};
use super::network::{neuron, show_page};
use super::pictures::{PICTURE_OF, draw_sheet, write_picture};
use super::waiting::{STEP_WITHIN, asking_every};
use super::{DemoArgs, MINERS, check_prompt};
use crate::admin::server::AdminClient;
use commands::{Make, Miner};
use report::{Report, Row};
use trace::Logs;
use webhook::Receiver;

/// Seldom, since each question runs a function or reads the logs again.
const ASK_EVERY: Duration = Duration::from_secs(1);
/// Duels that are fought until one changes the ratings: a draw between equals does not.
const DUELS_MAX: usize = 3;
/// How each of [`MINERS`] makes what a text asks for.
const SKILLS: [&[&str]; 2] =
    [&["--procedural", "--known-only"], &["--procedural", "--known-only", "--flawed"]];

/// Hidden, since the demo replaces the network's miners: it is for a network that was made for it.
#[derive(Args, Debug)]
pub(super) struct DeployedArgs {
    /// Where that network listens. Its policy must let a task wait for both miners, and its prompts must be known to them.
    #[arg(long, hide = true, requires_all = ["admin_key", "log"], conflicts_with_all = ["cluster", "splats"])]
    pub(super) at: Option<SocketAddr>,
    #[arg(long, hide = true, env = "SN17_ADMIN_KEY", hide_env_values = true, value_name = "KEY")]
    admin_key: Option<String>,
    /// A file that gets the network's log, as JSON.
    #[arg(long, hide = true, requires = "at")]
    log: Vec<PathBuf>,
    /// Print what was counted as JSON, and everything else to standard error.
    #[arg(long, hide = true, requires = "at", conflicts_with = "open")]
    json: bool,
}

struct Journey<'a> {
    args: &'a DemoArgs,
    url: String,
    key: String,
    api: Api,
    admin: AdminClient,
    miners: Vec<Miner>,
    logs: Logs,
    report: Report,
    /// Those of all submissions so far.
    verdicts: Vec<MinerVerdict>,
}

pub(super) async fn demonstrate(args: &DemoArgs, at: SocketAddr) -> anyhow::Result<()> {
    anyhow::ensure!(
        at.ip().is_loopback(),
        "the demo replaces a network's miners, so {at} must be on this machine"
    );
    check_prompt(args)?;
    // The programs that the journey has started end when it is dropped.
    let stopped = stop_signal();
    tokio::pin!(stopped);
    let journey = async {
        let mut journey = Journey::begin(args, at).await?;
        journey.run().await.map(|()| journey)
    };
    let journey = tokio::select! {
        journey = Box::pin(journey) => journey?,
        _ = &mut stopped => anyhow::bail!("the demo was stopped"),
    };
    if args.open {
        show_page(&journey.url, &journey.key);
        stopped.await?;
    }
    Ok(())
}

impl<'a> Journey<'a> {
    /// Registers the miners, and makes the client's key.
    async fn begin(args: &'a DemoArgs, at: SocketAddr) -> anyhow::Result<Self> {
        std::fs::create_dir_all(&args.out)
            .with_context(|| format!("cannot create {}", args.out.display()))?;
        let url = format!("http://{at}");
        let admin = AdminClient::local(&url, args.deployed.admin_key.clone().unwrap_or_default())?;
        let validator = format!("{}@{at}", admin.roster().await?.validator);
        let miners =
            MINERS.iter().map(|name| Miner::new(name, &validator)).collect::<anyhow::Result<Vec<_>>>()?;
        let neurons = (1..).zip(&miners).map(|(uid, miner)| neuron(uid, miner.address.clone(), 0.0));
        admin.register(&Metagraph { neurons: neurons.collect() }).await?;
        let key = admin.add_key("demo", KeyLimits::default()).await?;
        let report = Report::new(Instant::now()).aside(args.deployed.json);
        report.say(&format!("network    {url}"));
        for miner in &miners {
            report.say(&format!("miner      {:<9} {}", miner.name, miner.address));
        }
        let (api, logs) =
            (Api::new(&url, &key, &Default::default())?, Logs::from_now_on(&args.deployed.log)?);
        Ok(Self { args, url, key, api, admin, miners, logs, report, verdicts: Vec::new() })
    }

    async fn run(&mut self) -> anyhow::Result<()> {
        let receiver = Receiver::start(&self.api.account().await?.webhook_secret).await?;
        let (text, shared_page) = self.ask_in_words(&receiver).await?;
        self.ask_by_picture().await?;
        let duels = self.fight().await?;
        let trace =
            until("the logs have every stage of the text's task", async || self.logs.whole_trace(&text.id))
                .await
                .with_context(|| self.logs.missing(&text.id))?;

        let is_synthetic = text.results.iter().any(|result| result.synthetic);
        self.show_results(is_synthetic)?;
        self.report.say(&format!(
            "shared     {shared_page}\n\ntrace of {}\n{}",
            text.id,
            trace::table(&trace)
        ));
        if self.args.deployed.json {
            print_json(&json!({
                "models": text.results.first().map(|result| &result.models),
                "submitted": self.verdicts.len(),
                "accepted": self.verdicts.iter().filter(|verdict| verdict.verdict == "accepted").count(),
                "duels_judged": duels.len(),
                "webhooks": receiver.taken().len(),
                "stages_traced": trace::stages(&trace).count(),
                "duels": duels,
                "trace": trace,
            }))?;
        }
        Ok(())
    }

    /// Draws the text's result, and prints the table and where the files are.
    fn show_results(&self, is_synthetic: bool) -> anyhow::Result<()> {
        let text = self.args.out.join(TEXT_RESULT);
        let image = self.args.out.join(IMAGE_RESULT);
        let sheet = self.args.out.join(SHEET);
        draw_sheet(&text, &sheet)?;
        self.report.print(is_synthetic);
        self.report.say(&format!("\nresults    {} and {}", text.display(), image.display()));
        self.report.say(&format!("image      {}", sheet.display()));
        Ok(())
    }

    /// A text that both miners work on. Returns its task, and the address of its shared page.
    async fn ask_in_words(&mut self, receiver: &Receiver) -> anyhow::Result<(TaskReply, String)> {
        let (prompt, file) = (&self.args.prompt, self.args.out.join(TEXT_RESULT));
        let wish = [prompt, "--results", "2", "--share", "--webhook", &receiver.url];
        let make = Make::start(&self.url, &self.key, &wish, &file).await?;
        self.report.line("client", &format!("sn17 make \"{prompt}\": task {}", make.task));
        for (number, skill) in SKILLS.into_iter().enumerate() {
            let verdict = self.mine(number, skill, "client").await?;
            self.note(number, &format!("\"{prompt}\""), verdict).await?;
        }
        let (task, shared) = make.ended().await?;
        self.report.line("client", &format!("got {}", file.display()));

        let is_told = async || Ok(receiver.taken().contains(&task.id).then_some(()));
        until("a webhook with a valid signature has arrived", is_told).await?;
        self.report.line("client", "got a webhook with a valid signature");

        // A deployment knows itself by the name of its distribution, which this machine does not have.
        let shared = reqwest::Url::parse(&shared.context("sn17 make has shared nothing")?.url)?;
        let page = format!("{}{}", self.url, shared.path());
        let visitor = sn17_outbound::client_builder()
            .no_proxy()
            .tls_certs_only([])
            .redirect(reqwest::redirect::Policy::default())
            .timeout(STEP_WITHIN)
            .build()?;
        let html = visitor.get(&page).send().await?.error_for_status()?.text().await?;
        anyhow::ensure!(html.contains("<html"), "the shared result at {page} is not a web page");
        self.report.line("visitor", &format!("fetched the shared page without a key, {} bytes", html.len()));
        Ok((task, page))
    }

    /// A picture, for the first miner alone. It cannot look at pictures, so it is given the object as a file.
    async fn ask_by_picture(&mut self) -> anyhow::Result<()> {
        let picture = write_picture(&self.args.out)?;
        let (picture, file) = (picture.to_string_lossy(), self.args.out.join(IMAGE_RESULT));
        let make = Make::start(&self.url, &self.key, &["--image", &picture, "--results", "1"], &file).await?;
        self.report.line("client", &format!("sn17 make --image {picture}: task {}", make.task));
        let folder = tempfile::tempdir()?;
        let object = encode_for_network(&procedural::object(PICTURE_OF, Quality::Intact, 6))?;
        std::fs::write(folder.path().join("object.spz"), object)?;
        let verdict =
            self.mine(0, &["--no-score", "--splats", &folder.path().to_string_lossy()], "client").await?;
        self.note(0, "(picture)", verdict).await?;
        make.ended().await?;
        self.report.line("client", &format!("got {}", file.display()));
        Ok(())
    }

    /// Has the miners fight the duels that matchmaking makes, until their ratings have changed. Returns those duels.
    async fn fight(&mut self) -> anyhow::Result<Vec<DuelRecord>> {
        let mut judged = Vec::new();
        for fought in 0..DUELS_MAX {
            // No route tells of an open duel, and a miner that pulls before it gets a synthetic task.
            self.report.line("network", "waits for matchmaking, which runs once a minute");
            let nonce =
                until("matchmaking has created a duel", async || Ok(self.logs.duels()?.get(fought).copied()))
                    .await?;
            for (number, skill) in SKILLS.into_iter().enumerate() {
                self.mine(number, skill, "duel").await?;
            }
            let record = async || {
                let DuelsReply { duels, .. } = self.get("/duels").await?;
                Ok(duels.into_iter().find(|duel| duel.timestamp_nonce == nonce))
            };
            let duel = until("the duel is judged", record).await?;
            self.note_duel(&duel).await?;
            let has_changed = [&duel.left, &duel.right]
                .iter()
                .all(|side| (side.glicko_after - side.glicko_before).abs() > 0.0);
            judged.push(duel);
            if has_changed {
                return Ok(judged);
            }
        }
        anyhow::bail!("{DUELS_MAX} duels were judged, and none has changed the ratings")
    }

    async fn note_duel(&mut self, duel: &DuelRecord) -> anyhow::Result<()> {
        let mut changes = Vec::new();
        for number in 0..self.miners.len() {
            // Until now the network has withheld it.
            let verdict = self.last_verdict(number).await?.context("a miner's verdicts are gone")?;
            self.note(number, &format!("duel: \"{}\"", duel.prompt), verdict).await?;
            let Miner { name, address, .. } = &self.miners[number];
            let side = if duel.left.hotkey == *address { &duel.left } else { &duel.right };
            anyhow::ensure!(side.score.is_some(), "the judge had nothing to compare: {}", duel.explanation);
            changes.push(format!("{name} {:.0} to {:.0}", side.glicko_before, side.glicko_after));
        }
        self.report.line("judge", &format!("{}; ratings: {}", duel.explanation, changes.join(", ")));
        Ok(())
    }

    /// Runs a miner for one task, which must be of this kind, and waits for the verdict.
    async fn mine(&self, number: usize, source: &[&str], kind: &str) -> anyhow::Result<MinerVerdict> {
        let miner = &self.miners[number];
        let before = self.last_verdict(number).await?.map(|verdict| verdict.number);
        self.report.line(miner.name, &format!("sn17 miner {}", source.join(" ")));
        miner.submit_once(source).await?;
        // The miner may have been told that it is pending.
        let is_new = |verdict: &MinerVerdict| Some(verdict.number) != before;
        let what = format!("the result of miner {} is scored", miner.name);
        let verdict = until(&what, async || Ok(self.last_verdict(number).await?.filter(is_new))).await?;
        anyhow::ensure!(
            verdict.task.ends_with(kind),
            "miner {} got a {} task, not a {kind}'s",
            miner.name,
            verdict.task
        );
        Ok(verdict)
    }

    /// Adds a verdict to the table, with what its miner has earned by now.
    async fn note(&mut self, number: usize, prompt: &str, verdict: MinerVerdict) -> anyhow::Result<()> {
        let (miner, standings) = (self.miners[number].name, self.admin.standings(None).await?);
        let record = &standings.miners.get(number).context("a miner is no longer registered")?.record;
        let (now, rules, rating) =
            (UnixMs::from_secs(now_secs() + 1), Policy::default().rewards, record.rating.rating);
        let reason = verdict.reason.as_ref().map(|reason| format!(": {reason}")).unwrap_or_default();
        let score = verdict
            .score
            .with_context(|| format!("miner {miner} got no score, but `{}{reason}`", verdict.verdict))?;
        // Without this result the judge has nothing to compare, and the demo would wait for it in vain.
        anyhow::ensure!(
            verdict.verdict == "accepted",
            "the result of miner {miner} for {prompt} is `{}{reason}`, but the demo needs it accepted",
            verdict.verdict
        );
        self.report.answered(Row {
            miner,
            prompt: prompt.to_owned(),
            verdict: format!("{}{reason}", verdict.verdict),
            score,
            score_label: super::models::score_label(&verdict),
            accepted: record.accepted.count(now, &rules) as u64,
            rating,
            reward: record.accepted.reward(rating, now, &rules),
            cooldown_secs: verdict.cooldown_secs,
        });
        self.verdicts.push(verdict);
        Ok(())
    }

    async fn last_verdict(&self, number: usize) -> anyhow::Result<Option<MinerVerdict>> {
        let history: MinerReply = self.get(&format!("/v1/miners/{}", self.miners[number].address)).await?;
        Ok(history.verdicts.into_iter().next())
    }

    async fn get<T: DeserializeOwned>(&self, path: &str) -> anyhow::Result<T> {
        self.api.get(path).await.with_context(|| format!("cannot get {path}"))
    }
}

/// Asks until there is an answer.
async fn until<T>(what: &str, ask: impl AsyncFn() -> anyhow::Result<Option<T>>) -> anyhow::Result<T> {
    asking_every(ASK_EVERY, what, ask).await
}
