//! A network of a test's own, over a folder that goes with it: in the tests' process, or as the program's `serve`.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::binary;
use crate::in_process::InProcess;
use crate::server::Setup;

/// A network is ready within this; the first one on a machine may have to fetch ONNX Runtime.
const READY_WITHIN: Duration = Duration::from_secs(300);
/// Nothing is asked for more often than this.
const POLL_EVERY: Duration = Duration::from_millis(5);
/// A network that was told to stop has stopped within this.
const STOPPED_WITHIN: Duration = Duration::from_secs(300);
const NO_PROGRAM: &str = "this network is no program; start it from `Setup::spawned()`";
const LOG_FILTER: &str = "info,fjall=warn,lsm_tree=warn,ort=warn";

/// `serve`, running or killed.
#[derive(Debug)]
pub(crate) struct Process {
    serve: Serve,
    setup: Setup,
    folder: TempDir,
}

#[derive(Debug)]
enum Serve {
    Here(InProcess),
    Program(Child),
}

impl Process {
    /// Starts the process on a free port, with these miners registered.
    pub(crate) fn start(setup: Setup, neurons: &[Value]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path().join("data");
        std::fs::create_dir(&data).unwrap();
        write_metagraph(&data, neurons);
        std::fs::write(folder.path().join("policy.json"), setup.policy.to_string()).unwrap();
        let serve = start(folder.path(), &setup, "127.0.0.1:0");
        Self { serve, setup, folder }
    }

    /// Arguments that the process has from its next start on.
    pub(crate) fn add_arguments(&mut self, arguments: &[String]) {
        self.setup.arguments.extend_from_slice(arguments);
    }

    pub(crate) fn use_program(&mut self, program: Option<PathBuf>) {
        self.setup.program = program.or(Setup::spawned().program);
    }

    /// Waits until the process has failed by itself, and returns the last line of its log.
    #[cfg(target_os = "linux")]
    pub(crate) async fn last_words(&mut self) -> String {
        let started = Instant::now();
        while self.child().try_wait().unwrap().is_none() {
            assert!(started.elapsed() < STOPPED_WITHIN, "it goes on");
            tokio::time::sleep(POLL_EVERY).await;
        }
        assert_eq!(self.child().wait().unwrap().code(), Some(1));
        self.log().lines().last().unwrap().to_owned()
    }

    /// Starts the process again over the same folder.
    pub(crate) fn start_again(&mut self, listen: &str) {
        self.serve = start(self.folder.path(), &self.setup, listen);
    }

    /// Waits until the process serves, and tells where.
    pub(crate) async fn ready(&mut self, http: &reqwest::Client) -> String {
        let started = Instant::now();
        loop {
            let has_ended = match &mut self.serve {
                Serve::Here(network) => network.has_ended(),
                Serve::Program(child) => child.try_wait().unwrap().is_some(),
            };
            assert!(!has_ended, "serve has ended:\n{}", self.log());
            if let Some(url) = self.running_url()
                && http.get(format!("{url}/readyz")).send().await.is_ok_and(|answer| answer.status() == 200)
            {
                return url;
            }
            assert!(started.elapsed() < READY_WITHIN, "serve is not ready:\n{}", self.log());
            // The longer a start takes, the less often it is disturbed.
            tokio::time::sleep(POLL_EVERY.max(started.elapsed() / 20)).await;
        }
    }

    /// Asks the process to stop (SIGTERM) and tells whether it ended well.
    pub(crate) async fn stop(&mut self) -> bool {
        ends_when_told(self.child()).await
    }

    /// Kills the process outright (SIGKILL).
    pub(crate) fn kill(&mut self) {
        // An error means that it has ended already.
        let _ = self.child().kill();
        self.child().wait().unwrap();
    }

    pub(crate) fn pid(&self) -> u32 {
        match &self.serve {
            Serve::Here(_) => panic!("{NO_PROGRAM}"),
            Serve::Program(child) => child.id(),
        }
    }

    fn child(&mut self) -> &mut Child {
        match &mut self.serve {
            Serve::Here(_) => panic!("{NO_PROGRAM}"),
            Serve::Program(child) => child,
        }
    }

    /// How many miners were registered at the start.
    pub(crate) fn miners(&self) -> u16 {
        self.setup.miners
    }

    pub(crate) fn data(&self) -> PathBuf {
        self.folder.path().join("data")
    }

    /// Where this very process says it listens; the note of an earlier one is passed over.
    fn running_url(&self) -> Option<String> {
        let text = std::fs::read(self.data().join("running.json")).ok()?;
        let running: Value = serde_json::from_slice(&text).ok()?;
        let is_own = matches!(self.serve, Serve::Here(_)) || running["pid"] == self.pid();
        is_own.then(|| running["url"].as_str().unwrap().to_owned())
    }

    pub(crate) fn log(&self) -> String {
        std::fs::read_to_string(self.folder.path().join("log")).unwrap_or_default()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if matches!(self.serve, Serve::Program(_)) {
            self.kill();
        }
        if std::thread::panicking() {
            eprintln!("the network's log:\n{}", self.log());
        }
    }
}

/// Asks a process to stop (SIGTERM) and tells whether it ended well.
pub(crate) async fn ends_when_told(child: &mut Child) -> bool {
    tell_to_stop(child);
    ends_well(child).await
}

pub(crate) fn tell_to_stop(child: &Child) {
    signal("TERM", child.id());
}

/// Sends a signal by the shell's own `kill`: not every Linux has the program of that name.
pub(crate) fn signal(name: &str, pid: u32) {
    let kill = format!("kill -s {name} {pid}");
    assert!(std::process::Command::new("sh").args(["-c", &kill]).status().unwrap().success());
}

pub(crate) async fn ends_well(child: &mut Child) -> bool {
    let started = Instant::now();
    loop {
        if let Some(status) = child.try_wait().unwrap() {
            return status.success();
        }
        assert!(started.elapsed() < STOPPED_WITHIN, "it does not stop");
        tokio::time::sleep(POLL_EVERY).await;
    }
}

fn start(folder: &Path, setup: &Setup, listen: &str) -> Serve {
    let log = std::fs::OpenOptions::new().create(true).append(true).open(folder.join("log")).unwrap();
    let mut words: Vec<OsString> = ["serve", "--listen", listen, "--data"].map(Into::into).into();
    words.extend([folder.join("data").into(), "--policy".into(), folder.join("policy.json").into()]);
    words.extend(setup.arguments.iter().map(Into::into));
    let Some(program) = &setup.program else { return Serve::Here(InProcess::start(&words, log, LOG_FILTER)) };
    let mut command = std::process::Command::new(program);
    command.args(words).env("RUST_LOG", LOG_FILTER).env(binary::MODELS.0, binary::MODELS.1);
    Serve::Program(command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).spawn().unwrap())
}

/// Makes these the registered miners.
pub(crate) fn write_metagraph(data: &Path, neurons: &[Value]) {
    let draft = data.join("metagraph.draft");
    std::fs::write(&draft, json!({ "neurons": neurons }).to_string()).unwrap();
    std::fs::rename(&draft, data.join("metagraph.json")).unwrap();
}
