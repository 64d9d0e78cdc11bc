//! A network in memory with two miners and a client, behind the router.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use axum::Router;
use axum::body::Body;
use axum::http::{Request, StatusCode};
use http_body_util::BodyExt as _;
use sn17_app::{AddTask, App, Host, KeyLimits, KeySecret, LoadedPrompt, Ports, PromptBook, PullAnswer};
use sn17_core::policy::Policy;
use sn17_core::scoring::Metrics;
use sn17_core::settle::Finding;
use sn17_core::state::{ModelSet, Neuron, Origin};
use sn17_core::{TaskId, UnixMs};
use sn17_http::{AdminKey, Following, HttpOptions, RateLimits, RemoteIp};
use sn17_store::{Clock, Embedded, MemoryBlobs, Options};
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::{self, Axon, Signing, Submission};
use tower::ServiceExt as _;

pub(crate) const ADMIN_KEY: &str = "the fuzzer's admin key";
/// What the miners make.
const SPLAT: &[u8] = include_bytes!("../corpus/spz/network_v2");

pub(crate) struct Network {
    pub(crate) app: Arc<App>,
    pub(crate) api_key: String,
    pub(crate) miners: [Keypair; 2],
    router: Router,
    now_ms: Arc<AtomicU64>,
}

impl Network {
    /// Nothing in it waits, since its clock stands still.
    pub(crate) async fn start(mut policy: Policy) -> Self {
        policy.submissions.wait_secs = 0;
        let (now_ms, drawn) = (Arc::new(AtomicU64::new(1_800_000_000_000)), AtomicU64::new(1));
        let shown = Arc::clone(&now_ms);
        let clock = Clock::new(move || UnixMs(shown.load(Ordering::Relaxed)));
        let store = Arc::new(Embedded::memory(clock.clone(), Options::default()).expect("a store in memory"));
        let random = move || {
            let number = u128::from(drawn.fetch_add(1, Ordering::Relaxed));
            number.wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835)
        };
        let host = Host { now: Arc::new(move || clock.now()), random: Arc::new(random) };
        let ports = Ports { ledger: store.clone(), blobs: Arc::new(MemoryBlobs::default()), queue: store };
        let [validator, miners @ ..] = [9, 1, 2].map(|seed| Keypair::from_mini_secret(&[seed; 32]));
        let prompts = PromptBook::new(vec!["a red chair".to_owned()], Vec::new());
        let app = Arc::new(App::new(ports, host, policy, validator.hotkey(), KeySecret([7; 32]), prompts));
        let neuron = |(uid, miner): (u16, &Keypair)| Neuron {
            uid,
            hotkey: miner.hotkey(),
            coldkey: None,
            stake: 1e6,
            incentive: 0.5,
        };
        app.apply_roster((0..).zip(&miners).map(neuron).collect()).await.expect("miners can be registered");
        let api_key = app.add_key("fuzzer", KeyLimits::default()).await.expect("a key can be made").text;
        let options = HttpOptions {
            admin_key: AdminKey::new(ADMIN_KEY),
            limits: RateLimits::NONE,
            following: Following { wait_secs_max: 0, stream_secs_max: 0, requests_max: 8 },
            ..HttpOptions::default()
        };
        Self { router: sn17_http::router(Arc::clone(&app), options), app, api_key, miners, now_ms }
    }

    /// Answers a request to its end. It is never the server's fault.
    pub(crate) async fn send(&self, mut request: Request<Body>) -> StatusCode {
        request.extensions_mut().insert(RemoteIp(None));
        let Ok(response) = self.router.clone().oneshot(request).await;
        let status = response.status();
        let body = response.into_body().collect().await.expect("an answer has an end").to_bytes();
        assert_ne!(status, StatusCode::INTERNAL_SERVER_ERROR, "{}", String::from_utf8_lossy(&body));
        status
    }

    /// The validator's address, and what signs the next request of a miner.
    pub(crate) fn signing<'a>(&self, keypair: &'a Keypair) -> (Axon, Signing<'a>) {
        let nonce = self.now_ms.fetch_add(1, Ordering::Relaxed) * 1_000_000;
        let axon = Axon { ip: "192.0.2.1".to_owned(), port: 4443, hotkey: self.app.validator() };
        (axon, Signing { keypair, ip: "192.0.2.2", nonce, uuid: "0c4b5f0e", randomness: [5; 32] })
    }

    /// A client's task, if the policy allows one.
    pub(crate) async fn add_task(&self) -> Option<TaskId> {
        let caller = self.app.authenticate(&self.api_key).await.expect("the store answers")?;
        let request = AddTask::new(LoadedPrompt::Text("a blue table".to_owned()), Origin::Api);
        self.app.add_task(&caller, request).await.ok()
    }

    /// Each miner pulls, submits, and gets a verdict. Then `secs` pass, and what is due is done.
    pub(crate) async fn play_round(&self, secs: u64) {
        for (miner, measured) in self.miners.iter().zip([0.95, 0.9]) {
            let pulled = self.app.pull(miner.hotkey()).await.expect("a pull is answered");
            let PullAnswer::Task(task) = pulled else { continue };
            let (axon, signing) = self.signing(miner);
            let submission = Submission {
                task_id: &task.id.to_string(),
                prompt: &task.prompt,
                results: SPLAT,
                submit_time: signing.nonce.cast_signed(),
                timeout_secs: 30.0,
                randomness: [3; 32],
            };
            let signed = synapse::submit_results(&axon, &signing, &submission);
            let headers = signed.headers.into_iter();
            let request = headers
                .fold(Request::post(signed.path), |request, (name, value)| request.header(name, value));
            self.send(request.body(Body::from(signed.body)).expect("it is well formed")).await;
            let metrics = Metrics { iqa: measured, alignment: measured, ssim: measured, lpips: measured };
            let finding =
                Finding::Measured { metrics, synthetic: true, models: ModelSet::Synthetic, likeness: None };
            self.app.settle(task.id, miner.hotkey(), finding).await.expect("a verdict is committed");
        }
        self.now_ms.fetch_add(secs * 1000, Ordering::Relaxed);
        self.app.make_duels().await.expect("duels are made");
        self.app.sweep().await.expect("what is due is done");
        self.app.note_leaderboard().await.expect("the standings are computed");
    }
}
