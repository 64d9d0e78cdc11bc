//! The real `sn17 serve` in a process of its own, over a folder that goes when nobody needs it.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use serde_json::{Value, json};
use sn17_core::Hotkey;
use sn17_wire::sr25519::Keypair;
use sn17_wire::ss58;

use crate::connection::Transport;
use crate::load::Target;
use crate::scratch::Scratch;

/// A network is ready within this, even over a million tasks on a loaded machine.
const READY_WITHIN: Duration = Duration::from_secs(120);
/// Nothing is asked for more often than this.
const POLL_EVERY: Duration = Duration::from_millis(2);

#[derive(Clone, Copy, Debug)]
pub(crate) enum Scoring {
    /// Nobody, for measurements that need none: no layer but those of every network.
    None,
    /// The simulation, at once.
    Scripted,
}

/// A running network whose subnet is full.
#[derive(Debug)]
pub(crate) struct Network {
    pub(crate) scratch: Scratch,
    /// A key without limits.
    pub(crate) api_key: String,
    pub(crate) validator: Hotkey,
    verdicts: Scoring,
    /// The other gateway of its cluster, if it has one.
    peer: Option<SocketAddr>,
    address: SocketAddr,
    child: Child,
}

impl Network {
    /// Starts a network whose rules are the default ones but for those named.
    pub(crate) fn start(verdicts: Scoring, policy: &Value) -> anyhow::Result<Self> {
        Self::start_beside(None, verdicts, policy)
    }

    /// Starts a network in a cluster with the gateway at `peer`.
    pub(crate) fn start_beside(
        peer: Option<SocketAddr>,
        verdicts: Scoring,
        policy: &Value,
    ) -> anyhow::Result<Self> {
        let scratch = Scratch(tempfile::tempdir()?);
        std::fs::create_dir(scratch.data())?;
        let stakes = miners().map(|miner| (miner, 0.0)).chain(validators().map(|key| (key, 20_000.0)));
        let neuron = |(uid, (key, stake)): (u16, (Keypair, f64))| {
            let incentive = if uid == 0 { 0.5 } else { 0.0 };
            json!({ "uid": uid, "hotkey": ss58::encode(&key.hotkey()), "stake": stake, "incentive": incentive })
        };
        let neurons: Vec<Value> = (0..).zip(stakes).map(neuron).collect();
        std::fs::write(scratch.data().join("metagraph.json"), json!({ "neurons": neurons }).to_string())?;
        std::fs::write(scratch.path().join("policy.json"), policy.to_string())?;
        let mut child = spawn(&scratch, verdicts, peer)?;
        let address = ready(&mut child, &scratch)?;
        let validator = std::fs::read_to_string(scratch.data().join("validator-hotkey"))?;
        let validator = ss58::decode(validator.trim())?;
        let api_key = new_key(&scratch)?;
        Ok(Self { scratch, api_key, validator, verdicts, peer, address, child })
    }

    pub(crate) const fn address(&self) -> SocketAddr {
        self.address
    }

    pub(crate) fn pid(&self) -> u32 {
        self.child.id()
    }

    pub(crate) fn target(&self) -> Target {
        Target { address: self.address, pid: self.pid() }
    }

    /// Kills the process outright and starts it again; the time from its start to its being ready.
    pub(crate) fn restart(&mut self) -> anyhow::Result<Duration> {
        self.child.kill()?;
        self.child.wait()?;
        let start = Instant::now();
        self.child = spawn(&self.scratch, self.verdicts, self.peer)?;
        self.address = ready(&mut self.child, &self.scratch)?;
        Ok(start.elapsed())
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        // Errors mean that it has ended already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// The keys of the registered miners, who fill the subnet together with the validators.
pub(crate) fn miners() -> impl Iterator<Item = Keypair> {
    (0..240).map(miner)
}

/// The key of a registered miner. Only the first has an incentive.
pub(crate) fn miner(number: u8) -> Keypair {
    let mut secret = [7; 32];
    secret[0] = number;
    Keypair::from_mini_secret(&secret)
}

/// The keys of registered validators with enough stake to take clients' tasks.
pub(crate) fn validators() -> impl Iterator<Item = Keypair> {
    (100..116).map(|number| Keypair::from_mini_secret(&[number; 32]))
}

fn spawn(scratch: &Scratch, verdicts: Scoring, peer: Option<SocketAddr>) -> anyhow::Result<Child> {
    let scoring = match verdicts {
        Scoring::None => "--no-worker",
        Scoring::Scripted => "--simulate",
    };
    let log = std::fs::OpenOptions::new().create(true).append(true).open(scratch.path().join("log"))?;
    let mut command = Command::new(binary()?);
    command
        .args(["serve", scoring, "--rate-limits", "none", "--listen", "127.0.0.1:0", "--data"])
        .arg(scratch.data())
        .arg("--policy")
        .arg(scratch.path().join("policy.json"))
        .env_remove("RUST_LOG")
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(log);
    if let Some(peer) = peer {
        command.args(["--peers", &format!("http://{peer}")]);
    }
    command.spawn().context("cannot start `sn17 serve`")
}

/// Waits until this very process is ready, and tells where.
fn ready(child: &mut Child, scratch: &Scratch) -> anyhow::Result<SocketAddr> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let start = Instant::now();
    let log = || std::fs::read_to_string(scratch.path().join("log")).unwrap_or_default();
    while start.elapsed() < READY_WITHIN {
        if let Some(status) = child.try_wait()? {
            anyhow::bail!("serve ended with {status}:\n{}", log());
        }
        if let Some(address) = listening(scratch, child.id())
            && runtime.block_on(is_ready(address))
        {
            return Ok(address);
        }
        std::thread::sleep(POLL_EVERY);
    }
    anyhow::bail!("serve is not ready:\n{}", log())
}

/// Where the process `pid` says it listens; the note of an earlier one is passed over.
fn listening(scratch: &Scratch, pid: u32) -> Option<SocketAddr> {
    let text = std::fs::read(scratch.data().join("running.json")).ok()?;
    let running: Value = serde_json::from_slice(&text).ok()?;
    let url = running["url"].as_str().filter(|_| running["pid"] == pid)?;
    url.strip_prefix("http://")?.parse().ok()
}

async fn is_ready(address: SocketAddr) -> bool {
    let asked = async {
        let mut connection = Transport::Plain.connect(address).await?;
        connection.exchange(&crate::connection::request("GET", "/readyz", &[], b"")).await.map(drop)
    };
    asked.await.is_ok()
}

fn new_key(scratch: &Scratch) -> anyhow::Result<String> {
    let output = Command::new(binary()?)
        .args(["keys", "add", "--owner", "bench"])
        // Counted like anybody's, and never used up.
        .args(["--hourly", "4294967295", "--daily", "4294967295", "--data"])
        .arg(scratch.data())
        .output()?;
    anyhow::ensure!(output.status.success(), "no key: {}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?.trim().to_owned())
}

/// The release build of `sn17`: what the environment variable `SN17_BIN` names, else built now beside this program.
pub(crate) fn binary() -> anyhow::Result<&'static Path> {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    if let Some(binary) = BINARY.get() {
        return Ok(binary);
    }
    let path = match std::env::var_os("SN17_BIN") {
        Some(given) => given.into(),
        None => build()?,
    };
    Ok(BINARY.get_or_init(|| path))
}

fn build() -> anyhow::Result<PathBuf> {
    let program = std::env::current_exe()?;
    let release = program.parent().context("this program lies in a folder")?;
    let target = release.parent().context("which lies in cargo's")?;
    let status = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
        .args(["build", "--release", "--quiet", "--package", "sn17-cli", "--target-dir"])
        .arg(target)
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .status()
        .context("cannot run cargo")?;
    anyhow::ensure!(status.success(), "`sn17` cannot be built; SN17_BIN may name one");
    Ok(release.join(format!("sn17{}", std::env::consts::EXE_SUFFIX)))
}
