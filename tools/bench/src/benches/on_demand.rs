//! How long a client of a network on demand waits, beyond generating and scoring.

use std::fs;
use std::process::{Command, Stdio};
use std::rc::Rc;
use std::time::Instant;

use anyhow::{Context as _, ensure};
use serde::Deserialize;
use sn17_splat::procedural::{Quality, object};
use sn17_test_support::harness::{Process, programs};
use tempfile::TempDir;

use crate::contest::{Benchmark, Budget, Contest, Figure, Missing, Run, Size};

const PROMPT: &str = "a red robot";
const AT_ONCE: &str = "sh -c 'cat object.spz' {prompt}";
const SLOW_SECS: u32 = 10;
const WAITING_TASKS: u32 = 20;
/// The name of the miner that joins a deployment.
const GUEST: &str = "bench";

pub(crate) const SERVE: Benchmark = Benchmark {
    figures: &[Figure { name: "on_demand.serve", unit: "s", budget: Some(Budget::ExcessMax(1.0)) }],
    prepare: |_| Ok(make_against_score(Studio::serve(&[AT_ONCE])?)),
};

pub(crate) const LAMBDA: Benchmark = Benchmark {
    figures: &[Figure { name: "on_demand.lambda", unit: "s", budget: Some(Budget::ExcessMax(8.0)) }],
    prepare: |_| Ok(make_against_score(Studio::join(Deployment::running()?)?)),
};

pub(crate) const BUSY: Benchmark = Benchmark {
    figures: &[Figure { name: "on_demand.busy", unit: "tasks/min", budget: Some(Budget::RatioMin(0.9)) }],
    prepare: busy,
};

fn make_against_score(studio: Studio) -> Contest {
    let studio = Rc::new(studio);
    let side = |arguments: &'static [&'static str]| -> Run {
        let (studio, mut prompt) = (Rc::clone(&studio), PROMPT.to_owned());
        Box::new(move || {
            // A new prompt each time, so that no cache knows it.
            prompt.push('.');
            let start = Instant::now();
            studio.run(&[arguments, &[&prompt]].concat())?;
            Ok(vec![start.elapsed().as_secs_f64()])
        })
    };
    Contest {
        variant: side(&["make"]),
        baseline: side(&["score", "object.spz", "--models", "open", "--prompt"]),
        note: "`sn17 make` with one idle miner that answers at once; baseline: `sn17 score`".to_owned(),
        is_judged: true,
    }
}

fn busy(size: Size) -> anyhow::Result<Contest> {
    ensure!(size == Size::Full, Missing("on_demand.busy takes ten minutes, and needs --full".to_owned()));
    let slow = format!("sh -c 'sleep {SLOW_SECS}; cat object.spz' {{prompt}}");
    let studio = Studio::serve(&[&slow, &slow])?;
    let variant = Box::new(move || {
        let start = Instant::now();
        std::thread::scope(|scope| {
            let ask = |_| scope.spawn(|| studio.run(&["make", PROMPT, "-n", "1"]));
            let clients: Vec<_> = (0..WAITING_TASKS).map(ask).collect();
            clients.into_iter().try_for_each(|client| client.join().expect("it does not panic").map(drop))
        })?;
        Ok(vec![60.0 * f64::from(WAITING_TASKS) / start.elapsed().as_secs_f64()])
    });
    Ok(Contest {
        variant,
        baseline: Box::new(|| Ok(vec![2.0 * 60.0 / f64::from(SLOW_SECS)])),
        note: format!(
            "{WAITING_TASKS} tasks at once for two generators of {SLOW_SECS} s, until the last file; baseline: computed, \
             for generators that never wait"
        ),
        is_judged: true,
    })
}

#[derive(Deserialize)]
struct Deployment {
    url: String,
    admin_key: String,
    policy: serde_json::Value,
}

impl Deployment {
    fn running() -> anyhow::Result<Self> {
        let text =
            std::env::var_os("SN17_AWS_OUTPUTS").map(fs::read).transpose().context("SN17_AWS_OUTPUTS")?;
        let named = text.map(|text| serde_json::from_slice::<Self>(&text)).transpose()?;
        let advice = "SN17_AWS_OUTPUTS does not name the file of `cargo xtask aws up --policy on-demand`";
        Ok(named.filter(|named| named.policy["on_demand"].is_object()).ok_or(Missing(advice.to_owned()))?)
    }
}

/// A user's folder with one object, and the network or the miner that runs in it.
struct Studio {
    folder: TempDir,
    /// With an API key.
    deployment: Option<(Deployment, String)>,
    running: Option<Process>,
}

impl Studio {
    fn new() -> anyhow::Result<Self> {
        let folder = tempfile::tempdir()?;
        let spz = sn17_import::encode_for_network(&object(PROMPT, Quality::Intact, 1))?;
        fs::write(folder.path().join("object.spz"), spz)?;
        Ok(Self { folder, deployment: None, running: None })
    }

    fn serve(generators: &[&str]) -> anyhow::Result<Self> {
        let mut arguments =
            vec!["serve", "--listen", "127.0.0.1:0", "--models", "open", "--rate-limits", "none"];
        arguments.extend(generators.iter().flat_map(|generator| ["--generator", generator]));
        Self::new()?.start(&arguments, "  next")
    }

    fn join(deployment: Deployment) -> anyhow::Result<Self> {
        let (mut studio, url) = (Self::new()?, deployment.url.clone());
        let mut add_key = studio.command(&["keys", "add", "--owner", GUEST, "--url", &url]);
        let key = output(add_key.env("SN17_ADMIN_KEY", &deployment.admin_key))?;
        studio.deployment = Some((deployment, key));
        let link = studio.run(&["miners", "invite", GUEST, "--url", &url])?;
        studio.start(&["miner", "--join", &link, "--generator", AT_ONCE], "joined")
    }

    /// Starts a command, and waits until it has printed `ready`.
    fn start(mut self, arguments: &[&str], ready: &str) -> anyhow::Result<Self> {
        let process = Process::start(&mut self.command(arguments));
        self.running
            .insert(process)
            .wait_until(|process| (process.stdout() + &process.stderr()).find(ready))?;
        Ok(self)
    }

    fn run(&self, arguments: &[&str]) -> anyhow::Result<String> {
        output(&mut self.command(arguments))
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let (mut command, folder) = (Command::new(programs::sn17()), self.folder.path());
        command.args(arguments).current_dir(folder).env("XDG_CONFIG_HOME", folder).stdin(Stdio::null());
        command.env_remove("RUST_LOG").env_remove("SN17_URL").env_remove("SN17_KEY");
        if let Some((Deployment { url, admin_key, .. }, key)) = &self.deployment {
            command.envs([("SN17_URL", url), ("SN17_ADMIN_KEY", admin_key), ("SN17_KEY", key)]);
        }
        command
    }
}

impl Drop for Studio {
    fn drop(&mut self) {
        self.running = None;
        if let Some((Deployment { url, .. }, _)) = &self.deployment {
            // An error means that the guest has never joined.
            let _ = self.run(&["miners", "remove", GUEST, "--url", url]);
        }
    }
}

fn output(command: &mut Command) -> anyhow::Result<String> {
    let output = command.output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?.trim().to_owned())
}
