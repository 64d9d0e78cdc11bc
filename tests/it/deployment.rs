//! A deployment, which `cargo xtask aws up` makes, served by its functions or by an edge over the same table and bucket:
//! one for all tests of a process, each of which takes its share of the miners.

use std::sync::atomic::{AtomicU16, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, SystemTime};

use reqwest::Method;
use serde::Deserialize;
use serde_json::{Value, json};
use sn17_app::App;
use sn17_app::ports::PortErrorKind;
use sn17_core::index::OpenQueue;
use sn17_core::ledger::{LoadSpec, OpenPage, View};
use sn17_core::{Hotkey, TaskId, ss58};
use sn17_http::{HttpOptions, RateLimits};
use tokio::net::TcpListener;
use tokio::sync::{OnceCell, watch};

use crate::miner::Miner;
use crate::scripted::{Script, ScriptedVerdict};
use crate::server::{Answer, client};
use crate::turns::{Actors, Admitted, Turns};
use crate::worker::{self, OPEN_TASKS_MAX, OUTPUTS, Outputs};

/// Miners that are registered for all tests together; the rest of a subnet's 256 places is for those that tests admit.
const MINERS: u16 = 160;

/// The table's hints name a new task within this.
const HINTED_WITHIN: Duration = Duration::from_secs(150);
/// How often the table is looked at.
const POLL_EVERY: Duration = Duration::from_millis(50);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum DeployedHost {
    Lambda,
    /// The edge on Cloudflare's runtime.
    Worker,
    /// The edge in Spin's world.
    Spin,
}

/// The header that the distribution adds to each request.
pub(crate) const FRONT_HEADER: &str = "x-sn17-front";

/// What was deployed, as `cargo xtask aws up` and `cargo xtask edge up` write it.
#[derive(Debug, Deserialize)]
pub(crate) struct DeployedOutputs {
    pub(crate) host: DeployedHost,
    pub(crate) url: String,
    pub(crate) admin_key: String,
    /// Named by the refusal of large bodies.
    pub(crate) edge_url: String,
    /// The functions without anything in front.
    pub(crate) gateway_url: String,
    pub(crate) miner_url: String,
    /// What they want to see of the distribution, in the header [`FRONT_HEADER`].
    pub(crate) front_secret: String,
    #[serde(flatten)]
    pub(crate) worker: Outputs,
}

/// The deployment and what the tests of this process share in it.
#[derive(Debug)]
pub(crate) struct Deployment {
    pub(crate) outputs: DeployedOutputs,
    pub(crate) validator: Hotkey,
    /// Makes the miners of this process strangers to those of every other one.
    seed: u64,
    /// Miners that no test has yet.
    unused: AtomicU16,
    strangers: AtomicU16,
    neurons: tokio::sync::Mutex<Vec<Value>>,
    script: Arc<Script>,
    worker: Mutex<Option<Worker>>,
    turns: Turns,
}

/// The worker whose verdicts are scripted.
#[derive(Debug)]
struct Worker {
    stop: watch::Sender<bool>,
    thread: JoinHandle<()>,
}

/// While this lives, the worker whose verdicts are scripted does nothing.
#[derive(Debug)]
pub(crate) struct Paused(&'static Deployment);

impl Drop for Paused {
    fn drop(&mut self) {
        self.0.start_worker(worker::LOOPS);
    }
}

/// A test's part of the deployment.
#[derive(Debug)]
pub(crate) struct Turn {
    pub(crate) deployment: &'static Deployment,
    /// The number before the first of its miners.
    before: u16,
    /// Reads the table as any other process would. Tests cannot share it: each pooled connection runs on the runtime of
    /// the test that opened it, and stalls while that test blocks.
    bystander: Arc<App>,
    admitted: Mutex<Option<Admitted>>,
}

/// The deployment that the environment names, made ready by the first test that asks for it. The error says why there
/// is none that `wanted` serves.
pub(crate) async fn given(wanted: DeployedHost) -> Result<&'static Deployment, String> {
    static GIVEN: OnceCell<Deployment> = OnceCell::const_new();
    let file = std::env::var_os(OUTPUTS).ok_or_else(|| format!("{OUTPUTS} names no deployment"))?;
    let text = std::fs::read(&file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
    let outputs: DeployedOutputs = serde_json::from_slice(&text).unwrap();
    if outputs.host != wanted {
        return Err(format!("the deployment of {OUTPUTS} is served by {:?}", outputs.host));
    }
    Ok(GIVEN.get_or_init(|| Deployment::open(outputs)).await)
}

impl Deployment {
    async fn open(outputs: DeployedOutputs) -> Self {
        let seed = u64::try_from(SystemTime::UNIX_EPOCH.elapsed().unwrap().as_millis()).unwrap();
        let neurons = (1..=MINERS).map(|number| Miner::of(seed, number).neuron()).collect();
        let deployment = Self {
            validator: ss58::decode(&outputs.worker.validator).unwrap(),
            seed,
            unused: AtomicU16::new(0),
            strangers: AtomicU16::new(1000),
            neurons: tokio::sync::Mutex::new(neurons),
            script: Arc::new(Script::default()),
            worker: Mutex::new(None),
            outputs,
            turns: Turns::default(),
        };
        deployment.register(&deployment.neurons.lock().await).await;
        deployment.start_worker(worker::LOOPS);
        deployment
    }

    /// Waits for a test's turn and gives it its miners.
    pub(crate) async fn turn(&'static self, miners: u16, actors: Actors) -> Turn {
        let admitted = self.turns.enter(actors).await;
        let bystander = Arc::new(self.outputs.worker.app().await);
        // No other test that has tasks is admitted now, so every open task is a leftover.
        if actors != Actors::Clients {
            worker::cancel_open_tasks(&bystander).await;
        }
        let before = self.unused.fetch_add(miners, Ordering::SeqCst);
        assert!(before + miners <= MINERS, "the tests need more miners than {MINERS}");
        Turn { deployment: self, before, bystander, admitted: Mutex::new(Some(admitted)) }
    }

    /// Serves the deployment's table from this process, with a policy whose tasks expire after two seconds. Returns the URL.
    /// A task stores its deadline, so the deployed functions end the tasks that are added here.
    pub(crate) async fn gateway_with_short_deadlines(&self) -> String {
        let mut outputs = self.outputs.worker.clone();
        outputs.policy.tasks.assignable_secs = 1;
        outputs.policy.tasks.deadline_secs = 2;
        let options = HttpOptions { limits: RateLimits::NONE, ..HttpOptions::default() };
        let router = sn17_http::router(Arc::new(outputs.app().await), options);
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(axum::serve(listener, router).into_future());
        url
    }

    /// A miner that is not registered.
    pub(crate) fn stranger(&self) -> Miner {
        Miner::of(self.seed, self.strangers.fetch_add(1, Ordering::SeqCst))
    }

    /// A place that is not given away.
    pub(crate) fn free_uid(&self) -> u16 {
        MINERS + 1 + (self.strangers.fetch_add(1, Ordering::SeqCst) - 1000)
    }

    pub(crate) async fn admit(&self, neuron: Value) {
        let mut neurons = self.neurons.lock().await;
        neurons.retain(|listed| listed["hotkey"] != neuron["hotkey"]);
        neurons.push(neuron);
        self.register(&neurons).await;
    }

    /// Scripts the next verdict on what a miner hands in.
    pub(crate) fn script(&self, miner: Option<Hotkey>, verdict: ScriptedVerdict) {
        self.script.push(miner, verdict);
    }

    /// Starts the worker whose verdicts are scripted.
    fn start_worker(&self, loops: usize) {
        let (outputs, script) = (self.outputs.worker.clone(), Arc::clone(&self.script));
        let (stop, stopped) = watch::channel(false);
        // A runtime of its own: that of the test that happens to come first ends with it.
        let thread = std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            runtime.block_on(worker::work(&outputs, script, loops, stopped));
        });
        *self.worker.lock().unwrap() = Some(Worker { stop, thread });
    }

    /// Lets the worker finish what it has in hand; another one may take its place until the answer is dropped.
    pub(crate) async fn pause_worker(&'static self) -> Paused {
        self.stop_worker().await;
        Paused(self)
    }

    /// Reduces the worker to one loop, as `serve --simulate` has, for all tests of this process.
    pub(crate) async fn score_one_at_a_time(&self) {
        self.stop_worker().await;
        self.start_worker(1);
    }

    async fn stop_worker(&self) {
        let worker = self.worker.lock().unwrap().take().expect("it was started");
        worker.stop.send_replace(true);
        tokio::task::spawn_blocking(|| worker.thread.join().unwrap()).await.unwrap();
    }

    async fn register(&self, neurons: &[Value]) {
        let request = client().request(Method::PUT, format!("{}/admin/metagraph", self.outputs.url));
        let request =
            request.header("x-admin-key", &self.outputs.admin_key).json(&json!({ "neurons": neurons }));
        let answer = Answer::read(request.send().await.unwrap()).await.unwrap();
        assert_eq!(answer.status, 200, "{}", answer.text());
    }
}

impl Turn {
    /// Miner `number` of this test, from 1.
    pub(crate) fn miner(&self, number: u16) -> Miner {
        Miner::of(self.deployment.seed, self.before + number)
    }

    /// Lets others in: what this test still does with its miners disturbs nobody.
    pub(crate) fn end(&self) {
        self.admitted.lock().unwrap().take();
    }

    /// Waits until every process of the deployment gives these new tasks away: each
    /// remembers for a moment where tasks wait, and takes that from hints in the table.
    pub(crate) async fn tasks_added(&self, tasks: &[&str]) {
        let tasks: Vec<TaskId> = tasks.iter().map(|task| task.parse().unwrap()).collect();
        let hinted = async {
            for task in tasks {
                while !is_hinted(&self.bystander, task).await {
                    tokio::time::sleep(POLL_EVERY).await;
                }
            }
        };
        tokio::time::timeout(HINTED_WITHIN, hinted).await.expect("new tasks are hinted at");
        // The table's hints name them; nobody uses older ones for longer than this.
        #[cfg(feature = "hosts")]
        tokio::time::sleep(Duration::from_millis(sn17_aws::ledger::LedgerOptions::new("").hints_ms)).await;
    }
}

/// Whether a process that is told by the hints alone finds the task.
async fn is_hinted(bystander: &App, task: TaskId) -> bool {
    let page = OpenPage { queue: OpenQueue::Anyone, after: None, limit: OPEN_TASKS_MAX };
    let load = LoadSpec { open_tasks: vec![page], ..LoadSpec::default() };
    let view = read_table(bystander, load).await;
    view.pages().iter().flat_map(|(_, positions)| positions).any(|position| position.task == task)
}

/// Retries while the table is unavailable, since a read can time out on a busy machine. The caller sets the time limit.
async fn read_table(bystander: &App, load: LoadSpec) -> View {
    loop {
        match bystander.ports().ledger.read(bystander.now(), load.clone()).await {
            Err(error) if error.kind == PortErrorKind::Unavailable => tokio::time::sleep(POLL_EVERY).await,
            answer => return answer.unwrap(),
        }
    }
}
