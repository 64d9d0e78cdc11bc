//! A network in memory with two miners and a client, behind the router.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, LazyLock};

use async_trait::async_trait;
use axum::Router;
use axum::body::{Body, Bytes};
use axum::http::{Request, StatusCode};
use http_body_util::BodyExt as _;
use sn17_app::ports::Queue as _;
use sn17_app::{
    AddTask, App, AssignedTask, Examined, Host, KeyLimits, KeySecret, LoadedPrompt, Ports, Previews,
    PromptBook, PullAnswer, Scored, Scorer, ScoringJob, Upload, WebhookMessage, WebhookOutcome, Webhooks,
    Weighed,
};
use sn17_core::ledger::QueueName;
use sn17_core::likeness::{Likeness, Sketch};
use sn17_core::policy::Policy;
use sn17_core::scoring::Metrics;
use sn17_core::settle::{Finding, Remarks};
use sn17_core::state::{ModelSet, Neuron, Origin};
use sn17_core::{TaskId, UnixMs};
use sn17_http::{AdminKey, Fetch, Following, HttpOptions, ListReader, RateLimits, RemoteIp, RosterSource};
use sn17_outbound::WebhookSender;
use sn17_store::{Clock, Embedded, MemoryBlobs, Options};
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::{self, Axon, DendriteRequest, Signing, Submission};
use tower::ServiceExt as _;

pub(crate) const ADMIN_KEY: &str = "the fuzzer's admin key";
/// Every picture of the network, and what is found at every URL.
pub(crate) const PICTURE: Bytes = Bytes::from_static(include_bytes!("../corpus/picture/png"));
/// What the miners make.
const SPLAT: &[u8] = include_bytes!("../corpus/spz/network_v2");

pub(crate) struct Network {
    pub(crate) app: Arc<App>,
    /// A client's key, with which prompts can be handed in too.
    pub(crate) api_key: String,
    pub(crate) miners: [Keypair; 2],
    router: Router,
    store: Arc<Embedded>,
    now_ms: Arc<AtomicU64>,
}

impl Network {
    /// Nothing in it waits, since its clock stands still. It opens no connection, whatever URL it is given.
    pub(crate) async fn start(mut policy: Policy) -> Self {
        policy.submissions.wait_secs = 0;
        policy.judge.enabled = true;
        let (now_ms, drawn) = (Arc::new(AtomicU64::new(1_800_000_000_000)), AtomicU64::new(1));
        let shown = Arc::clone(&now_ms);
        let clock = Clock::new(move || UnixMs(shown.load(Ordering::Relaxed)));
        let store = Arc::new(Embedded::memory(clock.clone(), Options::default()).expect("a store in memory"));
        let random = move || {
            let number = u128::from(drawn.fetch_add(1, Ordering::Relaxed));
            number.wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835)
        };
        let host = Host { now: Arc::new(move || clock.now()), random: Arc::new(random) };
        let blobs = Arc::new(MemoryBlobs::default());
        let ports = Ports { ledger: store.clone(), blobs, queue: store.clone() };
        let [validator, miners @ ..] = [9, 1, 2].map(|seed| Keypair::from_mini_secret(&[seed; 32]));
        // The pair of a duel follows from its prompt, so there must be several.
        let prompts =
            PromptBook::new((2..10).map(|legs| format!("a chair with {legs} legs")).collect(), Vec::new());
        let app = App::new(ports, host, policy, validator.hotkey(), KeySecret::new([7; 32]), prompts);
        let app = Arc::new(app.with_webhooks(Arc::new(Unsent)));
        let neuron = |(uid, miner): (u16, &Keypair)| Neuron {
            uid,
            hotkey: miner.hotkey(),
            coldkey: None,
            stake: 1e6,
            incentive: 0.5,
        };
        app.apply_roster((0..).zip(&miners).map(neuron).collect()).await.expect("miners can be registered");
        // The owner's name makes it a generator's key too.
        let api_key = app.add_key("prompts", KeyLimits::default()).await.expect("a key can be made").text;
        let options = HttpOptions {
            admin_key: AdminKey::new(ADMIN_KEY),
            limits: RateLimits::NONE,
            following: Following { wait_secs_max: 0, stream_secs_max: 0, requests_max: 8 },
            roster_from: RosterSource::Operator,
            fetch: Some(Fetch::new(|_, _| Box::pin(async { Ok(PICTURE) }))),
            list_reader: Some(ListReader::new(sn17_lists::read, sn17_lists::memory_bytes)),
            ..HttpOptions::default()
        };
        Self { router: sn17_http::router(Arc::clone(&app), options), app, api_key, miners, store, now_ms }
    }

    /// Answers a request to its end. It is never the server's fault.
    pub(crate) async fn send(&self, request: Request<Body>) -> StatusCode {
        self.respond(request).await.0
    }

    /// Like [`send`](Self::send), but also returns the response's body.
    pub(crate) async fn respond(&self, mut request: Request<Body>) -> (StatusCode, Bytes) {
        request.extensions_mut().insert(RemoteIp(None));
        let Ok(response) = self.router.clone().oneshot(request).await;
        let status = response.status();
        let body = response.into_body().collect().await.expect("an answer has an end").to_bytes();
        assert_ne!(status, StatusCode::INTERNAL_SERVER_ERROR, "{}", String::from_utf8_lossy(&body));
        (status, body)
    }

    /// The validator's address, and what signs the next request of a miner.
    pub(crate) fn signing<'a>(&self, keypair: &'a Keypair) -> (Axon, Signing<'a>) {
        let nonce = self.now_ms.fetch_add(1, Ordering::Relaxed) * 1_000_000;
        let axon = Axon { ip: "192.0.2.1".to_owned(), port: 4443, hotkey: self.app.validator() };
        (axon, Signing { keypair, ip: "192.0.2.2", nonce, uuid: "0c4b5f0e", randomness: [5; 32] })
    }

    /// A client's task, if the policy allows one.
    pub(crate) async fn add_task(&self, prompt: LoadedPrompt) -> Option<TaskId> {
        let caller = self.app.authenticate(&self.api_key).await.expect("the store answers")?;
        self.app.add_task(&caller, AddTask::new(prompt, Origin::Api)).await.ok()
    }

    pub(crate) async fn pull(&self, miner: &Keypair) -> Option<AssignedTask> {
        let pulled = self.app.pull(miner.hotkey()).await.expect("a pull is answered");
        if let PullAnswer::Task(task) = pulled { Some(task) } else { None }
    }

    /// The request with which a miner hands in its result.
    pub(crate) fn submission(&self, miner: &Keypair, task: &AssignedTask) -> DendriteRequest {
        let (axon, signing) = self.signing(miner);
        let submission = Submission {
            task_id: &task.id.to_string(),
            prompt: &task.prompt,
            results: SPLAT,
            submit_time: signing.nonce.cast_signed(),
            timeout_secs: 30.0,
            randomness: [3; 32],
        };
        synapse::submit_results(&axon, &signing, &submission)
    }

    /// Each miner pulls, submits, and gets a verdict. Then `secs` pass, and what is due is done.
    pub(crate) async fn play_round(&self, secs: u64) {
        for miner in &self.miners {
            let Some(task) = self.pull(miner).await else { continue };
            let signed = self.submission(miner, &task);
            let headers = signed.headers.into_iter();
            let request = headers
                .fold(Request::post(signed.path), |request, (name, value)| request.header(name, value));
            self.send(request.body(Body::from(signed.body)).expect("it is well formed")).await;
        }
        self.work_off().await;
        self.now_ms.fetch_add(secs * 1000, Ordering::Relaxed);
        self.app.make_duels().await.expect("duels are made");
        self.app.sweep().await.expect("what is due is done");
        self.app.note_leaderboard().await.expect("the standings are computed");
    }

    /// Archives the tasks that have ended, which copies their status into their assets.
    pub(crate) async fn fire_timers(&self) {
        for delivery in self.store.receive(QueueName::Timers, 100, 60, 0).await.expect("the queue answers") {
            self.app.timer(delivery.effect).await.expect("a timer is handled");
            self.store.ack(&delivery.receipt).await.expect("its lease holds");
        }
    }

    /// Scores and compares what waits for it.
    async fn work_off(&self) {
        let Self { app, store, .. } = self;
        for queue in [QueueName::Scoring, QueueName::Judging] {
            for delivery in store.receive(queue, 10, 60, 0).await.expect("the queue answers") {
                if let Examined::Concluded(found) =
                    app.examine(&delivery, &ByHotkey).await.expect("it is scored")
                {
                    app.conclude(&found).await.expect("a verdict is committed");
                }
                if let Weighed::Found(found) = app.weigh(&delivery, None).await.expect("they are compared") {
                    app.pronounce(&found).await.expect("a comparison is committed");
                }
                store.ack(&delivery.receipt).await.expect("its lease holds");
            }
        }
    }
}

/// Finds every splat good, and that of one miner better than that of the other.
struct ByHotkey;

#[async_trait]
impl Scorer for ByHotkey {
    async fn score(&self, job: ScoringJob) -> Scored {
        let [byte, ..] = job.hotkey.0;
        let measured = 0.85 + f64::from(byte) / 2000.0;
        let metrics = Metrics { iqa: measured, alignment: measured, ssim: measured, lpips: measured };
        let likeness = job.wants_pictures.then(|| Likeness {
            geometry: job.hotkey.0,
            sketch: Sketch([byte.into(); 64]),
            picture: u64::from_le_bytes([byte; 8]),
            sides: 0.5,
            appearance: None,
        });
        Scored {
            finding: Finding::Measured { metrics, synthetic: true, models: ModelSet::Synthetic, likeness },
            remarks: Remarks::default(),
            ranking: None,
            for_judge: None,
            previews: Some(Previews { front: PICTURE, grid: PICTURE, neutral: PICTURE, turntable: PICTURE }),
            thumbnail: Some(PICTURE),
        }
    }
}

/// Checks URLs as the network does, and sends nothing to them.
struct Unsent;

#[async_trait]
impl Webhooks for Unsent {
    fn check(&self, url: &str) -> Result<(), String> {
        static SENDER: LazyLock<WebhookSender> =
            LazyLock::new(|| WebhookSender::new().expect("a client can be made"));
        SENDER.check(url)
    }

    async fn send(&self, _: &WebhookMessage) -> WebhookOutcome {
        Ok(200).into()
    }

    async fn upload(&self, _: &str, file: Upload) -> WebhookOutcome {
        file().map(|_| 200).into()
    }
}
