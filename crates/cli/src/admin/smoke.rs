//! `sn17 admin smoke`: an end-to-end check of a running network, with one task from its prompt to its scored splat.
//!
//! The check uses the network as its users do: the clients' routes with a temporary API key, the miners' routes over
//! plain HTTP, and the download link into the blob store if the network answers with one. If the network has no miners,
//! the check registers a temporary miner and does its work. Afterwards it undoes its changes, even if it has failed.

mod step;
#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use bytes::Bytes;
use clap::Args;
use reqwest::Url;
use reqwest::header::LOCATION;
use secrecy::{ExposeSecret as _, SecretString};
use serde::Deserialize;
use sn17_app::KeyLimits;
use sn17_chain::wallet::address;
use sn17_core::ss58;
use sn17_generator::Generator;
use sn17_miner::link::{Link, MinerFeedback};
use sn17_miner::precheck;
use sn17_outbound::address;
use sn17_program::network_url::network_url;
use sn17_program::stop_signal;
use sn17_program::trust::{TrustArgs, with_advice};
use sn17_splat::Limits;
use sn17_splat::procedural::Quality;
use sn17_wire::metagraph::{Metagraph, NeuronEntry};
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::{Axon, ProtocolTask, SUCCESS};

use super::server::{AdminClient, Roster};
use step::{Lines, Step};

/// The task's prompt, one that the procedural generator can draw.
const PROMPT: &str = "a red wooden robot";
/// Owner of the temporary API key.
const OWNER: &str = "smoke";
/// Hourly task limit of the temporary API key, in case it is never revoked.
const KEY_HOURLY: u32 = 5;
/// The uid of the temporary miner, which is the only one registered.
const MINER_UID: u16 = 0;
/// Hashed together with the admin key to make the temporary miner's keypair. So only holders of the admin key can act
/// as this miner, and a later test recognises one that an earlier test has left registered.
const MINER_KEY_CONTEXT: &[u8] = b"sn17 smoke miner ";
/// Timeout of one request; its answer may be a result of 32 MiB.
const ANSWER_WITHIN: Duration = Duration::from_secs(120);
/// Pause between two attempts, and between two polls of a task's status.
const PAUSE: Duration = Duration::from_secs(1);
/// Maximum number of attempts at a request that may fail at first, because the store lags behind or a function is still
/// starting.
const TRIES: u32 = 10;
/// Time limit for undoing the test's changes.
const CLEAN_UP_WITHIN: Duration = Duration::from_secs(60);

#[derive(Args, Debug)]
pub(super) struct SmokeArgs {
    /// The URL of the network to test, such as `https://d111111abcdef8.cloudfront.net` [default: the local network that
    /// uses the --data folder].
    #[arg(requires = "admin_key")]
    url: Option<String>,
    /// The URL that the test's miner connects to. The miner always uses plain HTTP [default: the network's URL].
    #[arg(long, value_name = "URL")]
    miner_url: Option<String>,
    /// The network's admin key. The admin key authorises the operator's commands. Find the key in the file `admin-key`
    /// in the network's data folder, or run `sn17-aws env` for a network on AWS. Prefer the environment variable,
    /// because other users of this machine can see command-line arguments.
    #[arg(long, env = "SN17_ADMIN_KEY", hide_env_values = true, value_name = "KEY")]
    admin_key: Option<SecretString>,
    #[command(flatten)]
    trust: TrustArgs,
    /// A folder of splat files for the test's miner. The miner submits the file that best matches the prompt [default:
    /// an object built from simple shapes].
    #[arg(long, value_name = "DIR")]
    splats: Option<PathBuf>,
    /// The timeout for the whole test, in seconds. Allow time for the network's scorer to start.
    #[arg(long, value_name = "SECONDS", default_value_t = 900)]
    within: u64,
    /// Print one line of JSON as each step finishes.
    #[arg(long)]
    json: bool,
}

/// The state of a running test.
struct Smoke {
    server: AdminClient,
    client: reqwest::Client,
    url: String,
    axon_address: (String, u16),
    generator: Generator,
    keypair: Arc<Keypair>,
    until: Instant,
    lines: Lines,
    /// The temporary API key, to be revoked at the end.
    key: Option<SecretString>,
    /// Whether the test has registered its own miner, so that the roster must be emptied again.
    has_registered: bool,
}

#[derive(Deserialize)]
struct Added {
    id: String,
}

#[derive(Deserialize)]
struct Status {
    status: String,
    reason: Option<String>,
    miner_uid: Option<u16>,
    miner_rating: Option<f64>,
}

/// The temporary miner's submission and its score.
struct HandedIn {
    spz: Vec<u8>,
    score: f64,
}

pub(super) async fn run(args: SmokeArgs, data: &Path) -> anyhow::Result<()> {
    let mut smoke = Smoke::new(args, data)?;
    smoke.lines.begin();
    let outcome = tokio::select! {
        outcome = smoke.check() => outcome,
        told = stop_signal() => told.and(Err(anyhow::anyhow!("interrupted"))),
    };
    let put_back = smoke.clean_up().await;
    outcome.and(put_back)
}

impl Smoke {
    fn new(args: SmokeArgs, data: &Path) -> anyhow::Result<Self> {
        let (url, admin_key) = match args.url {
            Some(url) => {
                (url, args.admin_key.context("a URL needs --admin-key, or the variable SN17_ADMIN_KEY")?)
            }
            None => super::running(data)?,
        };
        let (url, trust) = (network_url(&url), args.trust.read()?);
        let axon_address = axon_address(&network_url(args.miner_url.as_deref().unwrap_or(&url)))?;
        // Redirects are followed by hand, so that the API key is not sent to their target.
        let no_redirects = reqwest::redirect::Policy::none();
        let client = trust
            .add_to(sn17_program::proxy::client_for_url(&url))?
            .redirect(no_redirects)
            .timeout(ANSWER_WITHIN)
            .build()?;
        let seed = sn17_app::sha256(&[MINER_KEY_CONTEXT, admin_key.expose_secret().as_bytes()].concat());
        let keypair = Arc::new(Keypair::from_mini_secret(&seed));
        let generator = match &args.splats {
            Some(folder) => Generator::folder(folder, None)?,
            None => Generator::procedural(Quality::Intact, keypair.hotkey(), None),
        };
        Ok(Self {
            server: AdminClient::remote(&url, admin_key, &trust)?,
            client,
            url,
            axon_address,
            generator,
            keypair,
            until: Instant::now() + Duration::from_secs(args.within),
            lines: if args.json { Lines::Json } else { Lines::Table },
            key: None,
            has_registered: false,
        })
    }

    async fn check(&mut self) -> anyhow::Result<()> {
        let (until, lines) = (self.until, self.lines);
        lines.take(Step::Ready, until, self.ready()).await?;
        let roster = lines.take(Step::Roster, until, self.roster()).await?;
        let key = lines.take(Step::Key, until, self.add_key()).await?;
        self.key = Some(key.as_str().into());
        let link = lines.take(Step::Miner, until, self.choose_miner(&roster)).await?;
        let id = lines.take(Step::Task, until, self.add_task(&key)).await?;
        let handed_in = match &link {
            None => None,
            Some(link) => {
                let task = lines.take(Step::Pull, until, self.pull(link, &id)).await?;
                let spz = lines.take(Step::Generate, until, self.generate(&task)).await?;
                let score = lines.take(Step::Submit, until, submit(link, &task, &spz)).await?;
                Some(HandedIn { spz, score })
            }
        };
        lines.take(Step::Status, until, self.ended(&key, &id)).await?;
        lines.take(Step::Result, until, self.result(&key, &id, handed_in.as_ref())).await
    }

    async fn ready(&self) -> anyhow::Result<((), String)> {
        let response = self.client.get(format!("{}/readyz", self.url)).send().await.map_err(with_advice)?;
        let (status, words) = (response.status(), response.text().await?);
        anyhow::ensure!(status.is_success(), "{status}: {words}");
        // An empty streamed answer is reported to hang on Lambda.
        let preflight = self.client.request(reqwest::Method::OPTIONS, format!("{}/v1/tasks", self.url));
        let answered =
            async { preflight.header("access-control-request-method", "POST").send().await?.bytes().await };
        answered.await.context(
            "a CORS preflight gets no response, so web pages of other origins cannot call the API",
        )?;
        Ok(((), "ready".to_owned()))
    }

    async fn roster(&self) -> anyhow::Result<(Roster, String)> {
        let roster = self.server.roster().await?;
        let words = format!("{} registered with validator {}", roster.neurons.len(), roster.validator);
        Ok((roster, words))
    }

    async fn add_key(&self) -> anyhow::Result<(String, String)> {
        let limits = KeyLimits { hourly: Some(KEY_HOURLY), daily: None };
        let key = self.server.add_key(OWNER, limits).await?;
        Ok((key, format!("made for `{OWNER}`, at most {KEY_HOURLY} tasks an hour")))
    }

    /// Leaves the work to the network's miners, if it has any. Otherwise registers the temporary miner and returns its
    /// link.
    async fn choose_miner(&mut self, roster: &Roster) -> anyhow::Result<(Option<Link>, String)> {
        let own = address(&self.keypair);
        if roster.neurons.iter().any(|neuron| neuron.hotkey != own) {
            return Ok((None, format!("left to those registered, {}", roster.neurons.len())));
        }
        self.register_afresh().await?;
        let (ip, port) = self.axon_address.clone();
        let hotkey = ss58::decode(&roster.validator).context("the validator has no address")?;
        let words = format!("registered the temporary miner {own} at {ip}:{port}");
        Ok((Some(Link::new(Axon { ip, port, hotkey }, Arc::clone(&self.keypair))?), words))
    }

    /// Registers the temporary miner anew, which discards the cooldown and the task of an earlier session.
    async fn register_afresh(&mut self) -> anyhow::Result<()> {
        self.has_registered = true;
        self.server.register(&Metagraph::default()).await?;
        self.server.register(&self.own_metagraph()).await?;
        Ok(())
    }

    fn own_metagraph(&self) -> Metagraph {
        let hotkey = address(&self.keypair);
        Metagraph {
            neurons: vec![NeuronEntry { uid: MINER_UID, hotkey, coldkey: None, stake: 0.0, incentive: 0.0 }],
        }
    }

    /// Adds the task. Retries at first, since another process may not know a new API key yet.
    async fn add_task(&self, key: &str) -> anyhow::Result<(String, String)> {
        let body = serde_json::json!({ "prompt": PROMPT });
        let mut tries = 0;
        loop {
            tries += 1;
            let request = self.client.post(format!("{}/add_task", self.url)).header("x-api-key", key);
            let response = request.json(&body).send().await?;
            let (status, answer) = (response.status(), response.bytes().await?);
            if status.is_success() {
                let added: Added = serde_json::from_slice(&answer).context("unexpected response")?;
                let words = format!("\"{PROMPT}\" is task {}", added.id);
                return Ok((added.id, words));
            }
            let may_pass = matches!(status.as_u16(), 401 | 503) && tries < TRIES;
            anyhow::ensure!(may_pass, "{status}: {}", String::from_utf8_lossy(&answer));
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Pulls until the network assigns this task. Another one may come first, if older tasks are waiting or an index
    /// lags behind. The miner then registers anew, which gives the other task back.
    async fn pull(&mut self, link: &Link, id: &str) -> anyhow::Result<(ProtocolTask, String)> {
        let mut last = String::new();
        for _ in 0..TRIES {
            match link.pull().await {
                Ok(reply) => match reply.task {
                    Some(task) if task.id == id => return Ok((task, "got the task".to_owned())),
                    Some(other) => {
                        last = format!("task {} was assigned instead", other.id);
                        self.register_afresh().await?;
                    }
                    None => "no task came".clone_into(&mut last),
                },
                Err(error) => last = error.to_string(),
            }
            tokio::time::sleep(PAUSE).await;
        }
        anyhow::bail!("{last}, {TRIES} times at most")
    }

    async fn generate(&self, task: &ProtocolTask) -> anyhow::Result<(Vec<u8>, String)> {
        let spz = self.generator.make(task).await?.context("the generator has nothing")?.spz;
        if !self.generator.is_built_in() {
            // Only the network knows whether it looks for tricks, and its verdict says so.
            let looks_for_tricks = false;
            precheck::check(&spz, &Default::default(), looks_for_tricks).await?;
        }
        let words = format!("{} bytes", spz.len());
        Ok((spz, words))
    }

    /// Waits until the task has ended; fails unless it ended in success.
    async fn ended(&self, key: &str, id: &str) -> anyhow::Result<((), String)> {
        loop {
            let request =
                self.client.get(format!("{}/get_status?id={id}", self.url)).header("x-api-key", key);
            let response = request.send().await?;
            let pause = sn17_outbound::retry_after(&response).max(PAUSE);
            let (code, answer) = (response.status(), response.bytes().await?);
            let is_busy = matches!(code.as_u16(), 429 | 503);
            anyhow::ensure!(code.is_success() || is_busy, "{code}: {}", String::from_utf8_lossy(&answer));
            if !is_busy {
                let status: Status = serde_json::from_slice(&answer).context("unexpected response")?;
                match status.status.as_str() {
                    "Success" => {
                        let (uid, rating) =
                            (status.miner_uid.unwrap_or(0), status.miner_rating.unwrap_or(0.0));
                        return Ok(((), format!("Success by uid {uid}, rated {rating:.0}")));
                    }
                    "Failure" => anyhow::bail!("the task failed: {}", status.reason.unwrap_or_default()),
                    _ => {}
                }
            }
            tokio::time::sleep(pause).await;
        }
    }

    /// Downloads the result as a client would, and decodes it.
    async fn result(
        &self,
        key: &str,
        id: &str,
        handed_in: Option<&HandedIn>,
    ) -> anyhow::Result<((), String)> {
        let request = self.client.get(format!("{}/get_result?id={id}", self.url)).header("x-api-key", key);
        let mut response = request.send().await?;
        let is_synthetic = response.headers().contains_key("x-sn17-synthetic");
        let mut way = "directly".to_owned();
        if response.status().is_redirection() {
            let location = response.headers().get(LOCATION).context("a redirect has no valid target")?;
            let link = Url::parse(&self.url)?.join(location.to_str()?)?;
            way = format!("from {}", link.host_str().unwrap_or("the store"));
            // The link itself authorises the download, so the store does not get our API key.
            response = self.client.get(link).send().await?;
        }
        let (status, spz) = (response.status(), response.bytes().await?);
        anyhow::ensure!(status.is_success(), "{way}: {status}: {}", beginning(&spz));
        if let Some(handed_in) = handed_in {
            anyhow::ensure!(spz == handed_in.spz, "{way}: the bytes differ from those submitted");
        }
        let bytes = spz.len();
        let splats =
            tokio::task::spawn_blocking(move || sn17_splat::decode(&spz, &Limits::default())).await??;
        let score = match handed_in {
            Some(handed_in) => format!("score {:.3}", handed_in.score),
            None => "score known to its miner".to_owned(),
        };
        let weights =
            if is_synthetic { "SYNTHETIC weights, the score means nothing" } else { "real weights" };
        Ok(((), format!("{} splats in {bytes} bytes {way}, {score}, {weights}", splats.len())))
    }

    /// Undoes the test's own changes: revokes its API key and unregisters its miner.
    async fn clean_up(&self) -> anyhow::Result<()> {
        let until = Instant::now() + CLEAN_UP_WITHIN;
        if self.key.is_none() && !self.has_registered {
            return Ok(());
        }
        let undone = async {
            let roster = self.empty_roster().await;
            let key = self.revoke_key().await;
            Ok(((), format!("{}, {}", key?, roster?)))
        };
        self.lines.take(Step::CleanUp, until, undone).await
    }

    async fn revoke_key(&self) -> anyhow::Result<&'static str> {
        let Some(key) = &self.key else { return Ok("no key was made") };
        self.server.revoke_keys(key.expose_secret()).await?;
        Ok("key revoked")
    }

    async fn empty_roster(&self) -> anyhow::Result<&'static str> {
        if !self.has_registered {
            return Ok("roster untouched");
        }
        // Somebody may have registered the real miners meanwhile.
        let now = self.server.roster().await?.neurons;
        if now.is_empty() {
            return Ok("roster empty");
        }
        if now != self.own_metagraph().neurons {
            return Ok("roster left as others have changed it");
        }
        self.server.register(&Metagraph::default()).await?;
        Ok("roster empty again")
    }
}

/// Submits a result, and repeats that while the verdict is pending; returns the score.
async fn submit(link: &Link, task: &ProtocolTask, spz: &[u8]) -> anyhow::Result<(f64, String)> {
    let mut failures = 0;
    loop {
        match link.submit(&task.id, &task.prompt, spz).await {
            Ok(verdict) if verdict.message == SUCCESS => return Ok(accepted(&verdict)),
            Ok(verdict) if verdict.message.starts_with(SUCCESS) => {}
            Ok(verdict) => anyhow::bail!("{}", verdict.message),
            Err(error) => {
                failures += 1;
                anyhow::ensure!(failures < TRIES, "{error}");
            }
        }
        tokio::time::sleep(PAUSE).await;
    }
}

fn accepted(verdict: &MinerFeedback) -> (f64, String) {
    let score = verdict.feedback.unwrap_or_default().task_fidelity_score;
    (score, format!("accepted with score {score:.3}"))
}

/// The host and port that miners use for a URL. They speak plain HTTP even if the URL is https, so the default port is
/// 80.
fn axon_address(url: &str) -> anyhow::Result<(String, u16)> {
    let (parsed, url) = (Url::parse(url), address::shown(url));
    let parsed = parsed.with_context(|| format!("{url} is not a URL"))?;
    let host = parsed.host_str().with_context(|| format!("{url} has no host"))?;
    anyhow::ensure!(parsed.path() == "/", "miners need a URL without a path, not {url}");
    Ok((host.to_owned(), parsed.port().unwrap_or(80)))
}

/// The first characters of an unexpected answer, for an error message.
fn beginning(answer: &Bytes) -> String {
    String::from_utf8_lossy(answer).chars().take(200).collect()
}
