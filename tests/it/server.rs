//! A running network to test, as its miners, clients and operators see it.

use std::path::PathBuf;
use std::sync::atomic::{AtomicI64, AtomicU16, Ordering};
use std::time::{Duration, Instant, SystemTime};

use reqwest::header::HeaderMap;
use serde_json::{Value, json};
use sn17_core::policy::Policy;
use sn17_core::{Hotkey, ss58};
use sn17_wire::synapse::DendriteRequest;

use crate::deployment::{Deployment, Turn};
use crate::http3;
use crate::miner::{self, Miner, Task};
use crate::process::{OwnNetwork, write_metagraph};
use crate::turns::Actors;

/// What a network is started with.
#[derive(Clone, Debug, Default)]
pub(crate) struct Setup {
    /// Miners 1 to this many are registered.
    pub(crate) miners: u16,
    /// The ss58 addresses of registered validators with enough stake to take clients' tasks.
    pub(crate) validators: Vec<String>,
    /// What differs from the default policy.
    pub(crate) policy: Value,
    pub(crate) arguments: Vec<String>,
    /// The `sn17` that serves it. Without one it runs in the tests' own process.
    pub(crate) program: Option<PathBuf>,
    /// Who acts in it, which says what other tests may use a shared network meanwhile.
    pub(crate) actors: Actors,
}

impl Setup {
    /// The defaults for a test that sends signals to the network, kills it, or looks at its process.
    pub(crate) fn spawned() -> Self {
        Self { program: Some(crate::binary::path().to_owned()), ..Self::default() }
    }
}

#[derive(Debug)]
pub(crate) struct Server {
    /// Without a slash at its end.
    pub(crate) url: String,
    /// Where requests are sent: the same, or what passes them on over HTTP/3.
    entrance: String,
    pub(crate) api_key: String,
    pub(crate) admin_key: String,
    pub(crate) validator: Hotkey,
    pub(crate) policy: Policy,
    pub(crate) http: reqwest::Client,
    /// How far its clock is ahead of ours.
    clock_ahead_ms: AtomicI64,
    /// Miners that were registered later or not at all.
    strangers: AtomicU16,
    backing: Backing,
}

/// What a network stands on.
#[derive(Debug)]
enum Backing {
    /// A process of the test's own.
    Process(Box<OwnNetwork>),
    /// A part of a deployment.
    Deployment(Turn),
}

#[derive(Debug)]
pub(crate) struct Answer {
    pub(crate) status: u16,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Vec<u8>,
}

impl Answer {
    pub(crate) async fn read(response: reqwest::Response) -> reqwest::Result<Self> {
        let (status, headers) = (response.status().as_u16(), response.headers().clone());
        Ok(Self { status, headers, body: response.bytes().await?.to_vec() })
    }

    pub(crate) fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }

    pub(crate) fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_else(|error| panic!("{error}: {}", self.text()))
    }

    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().unwrap())
    }

    /// The words that a validator puts to its status.
    pub(crate) fn message(&self) -> &str {
        self.header("bt_header_axon_status_message")
    }

    /// The task in an answer to `PullTask`.
    pub(crate) fn task(&self) -> Option<Task> {
        let task = self.json()["task"].take();
        let text = |name: &str| Some(task[name].as_str()?.to_owned());
        Some(Task { id: text("id")?, prompt: text("prompt")? })
    }

    pub(crate) fn cooldown_until(&self) -> u64 {
        self.json()["cooldown_until"].as_u64().unwrap()
    }
}

impl Server {
    /// A network of its own with scripted verdicts and the default policy.
    pub(crate) async fn simulating(miners: u16) -> Self {
        Self::simulating_with(miners, json!({})).await
    }

    /// A network of its own with scripted verdicts.
    pub(crate) async fn simulating_with(miners: u16, policy: Value) -> Self {
        Self::start(Setup { miners, policy, arguments: vec!["--simulate".into()], ..Setup::default() }).await
    }

    /// The same as a program; see [`Setup::spawned`].
    pub(crate) async fn spawned(miners: u16, policy: Value) -> Self {
        Self::start(Setup { miners, policy, arguments: vec!["--simulate".into()], ..Setup::spawned() }).await
    }

    /// Starts a network of its own and waits until it is ready.
    pub(crate) async fn start(setup: Setup) -> Self {
        let miners = (1..=setup.miners).map(|number| Miner::new(number).neuron());
        let validators = setup.validators.iter().zip(200..);
        let validators =
            validators.map(|(hotkey, uid)| json!({ "uid": uid, "hotkey": hotkey, "stake": 20_000.0 }));
        let neurons: Vec<Value> = miners.chain(validators).collect();
        let policy = sn17_wire::policy::from_json(&setup.policy.to_string()).unwrap();
        let http = client();
        let mut process = OwnNetwork::start(setup, &neurons);
        let url = process.ready(&http).await;
        let said = |name: &str| std::fs::read_to_string(process.data().join(name)).unwrap().trim().to_owned();
        let (validator, admin_key) = (ss58::decode(&said("validator-hotkey")).unwrap(), said("admin-key"));
        let entrance = http3::entrance(&url, &process.data()).await;
        let backing = Backing::Process(Box::new(process));
        let server = Self::over(url, admin_key, validator, policy, backing);
        Self { entrance, ..server }.with_new_key().await
    }

    /// A part of a deployment: so many of its miners, and its clients if need be.
    pub(crate) async fn deployed(deployment: &'static Deployment, setup: &Setup) -> Self {
        let turn = deployment.turn(setup.miners, setup.actors).await;
        let outputs = &deployment.outputs;
        let (url, admin_key) = (outputs.url.clone(), outputs.admin_key.clone());
        let (validator, policy) = (deployment.validator, outputs.worker.policy);
        Self::over(url, admin_key, validator, policy, Backing::Deployment(turn)).with_new_key().await
    }

    fn over(url: String, admin_key: String, validator: Hotkey, policy: Policy, backing: Backing) -> Self {
        Self {
            entrance: url.clone(),
            url,
            api_key: String::new(),
            admin_key,
            validator,
            policy,
            http: client(),
            clock_ahead_ms: AtomicI64::new(0),
            strangers: AtomicU16::new(0),
            backing,
        }
    }

    async fn with_new_key(mut self) -> Self {
        let unlimited = json!({ "owner": "tests", "hourly": 0, "daily": 0 });
        let answer = self.operate(reqwest::Method::POST, "/admin/keys", &unlimited).await;
        answer.json()["key"].as_str().unwrap().clone_into(&mut self.api_key);
        self
    }

    /// Registered miner `number` of this network, from 1.
    pub(crate) fn miner(&self, number: u16) -> Miner {
        match &self.backing {
            Backing::Process(_) => Miner::new(number),
            Backing::Deployment(turn) => turn.miner(number),
        }
    }

    /// A miner that is not registered.
    pub(crate) fn stranger(&self) -> Miner {
        match &self.backing {
            Backing::Process(_) => Miner::new(200 + self.strangers.fetch_add(1, Ordering::SeqCst)),
            Backing::Deployment(turn) => turn.deployment.stranger(),
        }
    }

    /// Registers one more miner, whose place is `uid`, beside those of the start.
    pub(crate) async fn admit(&self, uid: u16, address: &str) {
        self.admit_neuron(json!({ "uid": uid, "hotkey": address })).await;
    }

    /// The same as the metagraph lists it.
    pub(crate) async fn admit_neuron(&self, neuron: Value) {
        match &self.backing {
            Backing::Process(process) => {
                let miners = process.miners();
                let mut neurons: Vec<Value> =
                    (1..=miners).map(|number| Miner::new(number).neuron()).collect();
                neurons.push(neuron);
                write_metagraph(&process.data(), &neurons);
            }
            Backing::Deployment(turn) => turn.deployment.admit(neuron).await,
        }
    }

    /// Gives the network's only miner another uid, as the chain does when it trims a subnet.
    pub(crate) async fn renumber(&self, miner: &Miner, uid: u16) {
        let mut neuron = miner.neuron();
        neuron["uid"] = json!(uid);
        match &self.backing {
            Backing::Process(process) => write_metagraph(&process.data(), &[neuron]),
            Backing::Deployment(turn) => turn.deployment.admit(neuron).await,
        }
    }

    /// A place that no miner of the start has.
    pub(crate) fn free_uid(&self) -> u16 {
        match &self.backing {
            Backing::Process(process) => process.miners() + 1 + self.strangers.fetch_add(1, Ordering::SeqCst),
            Backing::Deployment(turn) => turn.deployment.free_uid(),
        }
    }

    /// The deployment that this network is a part of.
    pub(crate) fn deployment(&self) -> &'static Deployment {
        match &self.backing {
            Backing::Process(_) => panic!("this network is a process"),
            Backing::Deployment(turn) => turn.deployment,
        }
    }

    pub(crate) const fn is_deployed(&self) -> bool {
        matches!(self.backing, Backing::Deployment(_))
    }

    /// Lets other tests use the deployment: what this one still does disturbs nobody.
    pub(crate) fn let_others_in(&self) {
        match &self.backing {
            Backing::Process(_) => {}
            Backing::Deployment(turn) => turn.end(),
        }
    }

    /// Whether verdicts come from the server itself, which then labels every answer.
    pub(crate) fn is_simulated(&self) -> bool {
        matches!(self.backing, Backing::Process(_))
    }

    /// Kills the process outright (SIGKILL).
    pub(crate) fn kill(&mut self) {
        self.process_mut().child().kill();
    }

    /// Starts the process again with these arguments more.
    pub(crate) async fn restart_with(&mut self, arguments: &[String]) {
        self.process_mut().add_arguments(arguments);
        self.restart().await;
    }

    /// Starts the process again over the same folder, on the same port.
    pub(crate) async fn restart(&mut self) {
        let address = self.address().to_owned();
        let http = self.http.clone();
        let process = self.process_mut();
        process.child().kill();
        process.start_again(&address);
        let url = process.ready(&http).await;
        assert_eq!(url, self.url, "it listens where it did");
    }

    /// Starts the killed process again, this time as `program`, and does not wait for it.
    pub(crate) fn start_as(&mut self, program: Option<&std::path::Path>) {
        let address = self.address().to_owned();
        self.process_mut().use_program(program.map(Into::into));
        self.process_mut().start_again(&address);
    }

    /// Waits until the process has failed by itself, and returns its last words.
    #[cfg(target_os = "linux")]
    pub(crate) async fn last_words(&mut self) -> String {
        assert_eq!(self.process_mut().child().wait_async().await.code(), Some(1));
        self.log().lines().last().unwrap().to_owned()
    }

    pub(crate) async fn ready(&mut self) {
        let http = self.http.clone();
        self.process_mut().ready(&http).await;
    }

    /// Starts the killed process again and kills it `after` so long, ready or not.
    pub(crate) async fn start_and_kill(&mut self, after: Duration) {
        let address = self.address().to_owned();
        self.process_mut().start_again(&address);
        tokio::time::sleep(after).await;
        self.kill();
    }

    /// Asks the process to stop (SIGTERM) and tells whether it ended well.
    pub(crate) async fn stop(&mut self) -> bool {
        self.process_mut().child().stop().await.success()
    }

    /// Host and port.
    pub(crate) fn address(&self) -> &str {
        self.url.strip_prefix("http://").unwrap()
    }

    pub(crate) fn pid(&self) -> u32 {
        self.process().pid()
    }

    pub(crate) fn data(&self) -> PathBuf {
        self.process().data()
    }

    pub(crate) fn log(&self) -> String {
        self.process().log()
    }

    fn process(&self) -> &OwnNetwork {
        match &self.backing {
            Backing::Process(process) => process,
            Backing::Deployment(_) => panic!("a deployed network has no process here"),
        }
    }

    fn process_mut(&mut self) -> &mut OwnNetwork {
        match &mut self.backing {
            Backing::Process(process) => process,
            Backing::Deployment(_) => panic!("a deployed network has no process here"),
        }
    }

    pub(crate) async fn operate(&self, method: reqwest::Method, path: &str, body: &Value) -> Answer {
        let request = self
            .http
            .request(method, format!("{}{path}", self.entrance))
            .header("x-admin-key", &self.admin_key);
        Answer::read(request.json(body).send().await.unwrap()).await.unwrap()
    }

    /// The network's clock, in Unix milliseconds.
    pub(crate) fn now_ms(&self) -> u64 {
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_millis();
        u64::try_from(now).unwrap().strict_add_signed(self.clock_ahead_ms.load(Ordering::SeqCst))
    }

    pub(crate) fn now_secs(&self) -> u64 {
        self.now_ms() / 1000
    }

    /// Moves the clock of a simulating network.
    pub(crate) async fn advance(&self, secs: i64) {
        let ahead_ms = self.clock_ahead_ms.fetch_add(secs * 1000, Ordering::SeqCst) + secs * 1000;
        self.control("clock", json!({ "offset_ms": ahead_ms })).await;
    }

    /// Lets so many seconds pass.
    pub(crate) async fn pass(&self, secs: u64) {
        match &self.backing {
            Backing::Process(_) => self.advance(i64::try_from(secs).unwrap()).await,
            Backing::Deployment(_) => tokio::time::sleep(Duration::from_secs(secs)).await,
        }
    }

    /// Scripts the next verdict on what a miner hands in.
    pub(crate) async fn script(&self, miner: &Miner, mut verdict: Value) {
        match &self.backing {
            Backing::Process(_) => {
                verdict["hotkey"] = json!(miner.address());
                self.control("verdict", verdict).await;
            }
            Backing::Deployment(turn) => {
                turn.deployment
                    .script(Some(miner.keypair.hotkey()), serde_json::from_value(verdict).unwrap());
            }
        }
    }

    /// Scripts one verdict for any miner that has no scripted verdict of its own.
    pub(crate) async fn script_for_anyone(&self, verdict: Value) {
        match &self.backing {
            Backing::Process(_) => self.control("verdict", verdict).await,
            Backing::Deployment(turn) => {
                turn.deployment.script(None, serde_json::from_value(verdict).unwrap());
            }
        }
    }

    /// Uses a control route of a simulating network.
    pub(crate) async fn control(&self, route: &str, body: Value) {
        let answer = self.post(&format!("/simulate/{route}"), &body).await;
        assert_eq!(answer.status, 204, "{}", answer.text());
    }

    /// A POST without a key, not yet sent.
    pub(crate) fn request(&self, path: &str) -> reqwest::RequestBuilder {
        self.http.post(format!("{}{path}", self.entrance))
    }

    /// A client's request with its key as a bearer's token, not yet sent.
    pub(crate) fn ask(&self, method: reqwest::Method, path: &str) -> reqwest::RequestBuilder {
        self.http.request(method, format!("{}{path}", self.entrance)).bearer_auth(&self.api_key)
    }

    pub(crate) async fn post(&self, path: &str, body: &Value) -> Answer {
        let request = self.http.post(format!("{}{path}", self.entrance)).header("x-api-key", &self.api_key);
        Answer::read(request.json(body).send().await.unwrap()).await.unwrap()
    }

    pub(crate) async fn get(&self, path: &str) -> Answer {
        let request = self.http.get(format!("{}{path}", self.entrance)).header("x-api-key", &self.api_key);
        Answer::read(request.send().await.unwrap()).await.unwrap()
    }

    /// A client's new task, which miners know of: its id.
    pub(crate) async fn add_task(&self, prompt: &str) -> String {
        let answer = Answer::read(self.add_task_request(prompt).send().await.unwrap()).await.unwrap();
        assert_eq!(answer.status, 200, "{}", answer.text());
        let id = answer.json()["id"].as_str().unwrap().to_owned();
        self.miners_know_of(&[&id]).await;
        id
    }

    /// Adds a task that expires within seconds, and returns its id. An embedded network needs a policy with such deadlines.
    pub(crate) async fn add_expiring_task(&self, prompt: &str) -> String {
        let Backing::Deployment(turn) = &self.backing else { return self.add_task(prompt).await };
        let url = turn.deployment.gateway_with_short_deadlines().await;
        let request = self.http.post(format!("{url}/add_task")).header("x-api-key", &self.api_key);
        let response = request.json(&json!({ "prompt": prompt })).send().await.unwrap();
        let answer = Answer::read(response).await.unwrap();
        assert_eq!(answer.status, 200, "{}", answer.text());
        answer.json()["id"].as_str().unwrap().to_owned()
    }

    /// Waits until new tasks are given away.
    pub(crate) async fn miners_know_of(&self, tasks: &[&str]) {
        match &self.backing {
            Backing::Process(_) => {}
            Backing::Deployment(turn) => turn.tasks_added(tasks).await,
        }
    }

    /// A client's new task, not yet sent.
    pub(crate) fn add_task_request(&self, prompt: &str) -> reqwest::RequestBuilder {
        let request =
            self.http.post(format!("{}/add_task", self.entrance)).header("x-api-key", &self.api_key);
        request.json(&json!({ "prompt": prompt }))
    }

    pub(crate) async fn status(&self, task: &str) -> Value {
        self.get(&format!("/get_status?id={task}")).await.json()
    }

    /// Waits until a client's task has ended: its last status.
    pub(crate) async fn ended(&self, task: &str) -> Value {
        const ENDS_WITHIN: Duration = Duration::from_secs(300);
        let started = Instant::now();
        loop {
            let status = self.status(task).await;
            if status["status"] != "NoResult" {
                return status;
            }
            assert!(started.elapsed() < ENDS_WITHIN, "task {task} does not end");
            tokio::time::sleep(Duration::from_millis(150)).await;
        }
    }

    /// Sends a miner's request as it stands.
    pub(crate) async fn synapse(&self, request: DendriteRequest) -> Answer {
        Answer::read(self.synapse_request(request).send().await.unwrap()).await.unwrap()
    }

    /// A miner's request as it stands, not yet sent.
    pub(crate) fn synapse_request(&self, request: DendriteRequest) -> reqwest::RequestBuilder {
        let mut builder = self.http.post(format!("{}{}", self.entrance, request.path));
        for (name, value) in request.headers {
            builder = builder.header(name, value);
        }
        builder.body(request.body)
    }
}

/// An HTTP client. Requests of this machine never go through a proxy.
pub(crate) fn client() -> reqwest::Client {
    sn17_outbound::client_builder()
        .no_proxy()
        .redirect(reqwest::redirect::Policy::default())
        .timeout(Duration::from_secs_f64(miner::TIMEOUT_SECS))
        // Every host keeps an idle connection for longer: a request must not be sent on one that is just being closed.
        .pool_idle_timeout(Duration::from_secs(1))
        .build()
        .unwrap()
}
