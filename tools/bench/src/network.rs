//! The real `sn17 serve` in a process of its own, over a folder that goes when nobody needs it.

use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use sn17_core::{Hotkey, ss58};
use sn17_test_support::harness::{Client, Process, announced_url, programs};
use sn17_wire::sr25519::Keypair;

use crate::load::Target;
use crate::scratch::Scratch;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Scoring {
    /// Nobody, for measurements that need none: no layer but those of every network.
    None,
    /// The simulation, at once.
    Scripted,
}

/// An `sn17` program, and the arguments of `serve` that differ between measurements.
#[derive(Debug)]
pub(crate) struct Launch {
    pub(crate) program: PathBuf,
    pub(crate) arguments: Vec<OsString>,
}

/// A running network.
#[derive(Debug)]
pub(crate) struct Network {
    /// Ends before its folder is removed.
    process: Process,
    pub(crate) scratch: Scratch,
    /// A key without limits.
    pub(crate) api_key: String,
    pub(crate) validator: Hotkey,
    launch: Launch,
    address: SocketAddr,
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
        let scoring = match verdicts {
            Scoring::None => "--no-worker",
            Scoring::Scripted => "--simulate",
        };
        let mut arguments = vec![scoring.into(), "--no-slowdown".into()];
        if let Some(peer) = peer {
            arguments.extend(["--peers".into(), format!("http://{peer}").into()]);
        }
        let stakes = miners().map(|miner| (miner, 0.0)).chain(validators().map(|key| (key, 20_000.0)));
        Self::launch(Launch { program: programs::sn17().into(), arguments }, stakes, policy)
    }

    /// Starts a network whose subnet has these keys, each with its stake.
    pub(crate) fn launch(
        launch: Launch,
        stakes: impl Iterator<Item = (Keypair, f64)>,
        policy: &Value,
    ) -> anyhow::Result<Self> {
        let scratch = Scratch(tempfile::tempdir()?);
        std::fs::create_dir(scratch.data())?;
        let neuron = |(uid, (key, stake)): (u16, (Keypair, f64))| {
            let incentive = if uid == 0 { 0.5 } else { 0.0 };
            json!({ "uid": uid, "hotkey": ss58::encode(&key.hotkey()), "stake": stake, "incentive": incentive })
        };
        let neurons: Vec<Value> = (0..).zip(stakes).map(neuron).collect();
        std::fs::write(scratch.data().join("metagraph.json"), json!({ "neurons": neurons }).to_string())?;
        std::fs::write(scratch.path().join("policy.json"), policy.to_string())?;
        let (process, address) = serve(&scratch, &launch)?;
        let validator = std::fs::read_to_string(scratch.data().join("validator-hotkey"))?;
        let validator = ss58::decode(validator.trim())?;
        let api_key = new_key(&scratch, &launch.program)?;
        Ok(Self { scratch, api_key, validator, launch, address, process })
    }

    pub(crate) const fn address(&self) -> SocketAddr {
        self.address
    }

    pub(crate) fn pid(&self) -> u32 {
        self.process.id()
    }

    pub(crate) fn target(&self) -> Target {
        Target { address: self.address, pid: self.pid() }
    }

    /// Kills the process outright and starts it again; the time from its start to its being ready.
    pub(crate) fn restart(&mut self) -> anyhow::Result<Duration> {
        self.process.kill();
        let start = Instant::now();
        (self.process, self.address) = serve(&self.scratch, &self.launch)?;
        Ok(start.elapsed())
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

fn serve(scratch: &Scratch, launch: &Launch) -> anyhow::Result<(Process, SocketAddr)> {
    let mut command = Command::new(&launch.program);
    command
        .arg("serve")
        .args(&launch.arguments)
        .args(["--rate-limits", "none", "--listen", "127.0.0.1:0", "--data"])
        .arg(scratch.data())
        .arg("--policy")
        .arg(scratch.path().join("policy.json"))
        .env_remove("RUST_LOG")
        .stdin(Stdio::null());
    let mut process = Process::start(&mut command);
    let address = process.wait_until(|process| address_if_ready(scratch, process))?;
    Ok((process, address))
}

fn address_if_ready(scratch: &Scratch, process: &Process) -> Option<SocketAddr> {
    let url = announced_url(&scratch.data(), process.id())?;
    Client::new(&url, "").download("/readyz").ok()?;
    url.strip_prefix("http://")?.parse().ok()
}

fn new_key(scratch: &Scratch, program: &Path) -> anyhow::Result<String> {
    let output = Command::new(program)
        .args(["keys", "add", "--owner", "bench"])
        // Counted like anybody's, and never used up.
        .args(["--hourly", "4294967295", "--daily", "4294967295", "--data"])
        .arg(scratch.data())
        .output()?;
    anyhow::ensure!(output.status.success(), "no key: {}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?.trim().to_owned())
}
