//! Miners in a network with the default policy, real scores and the built-in judge. Only the clock is simulated.

use std::sync::{Arc, Mutex};

use fastrand::Rng;
use sn17_app::ports::BlobKey;
use sn17_app::{App, Host, KeySecret, Ports, PromptBook, PullAnswer, run_decision, sha256};
use sn17_core::ledger::QueueName;
use sn17_core::policy::Policy;
use sn17_core::state::Neuron;
use sn17_core::submit::{self, Payload, ReceivedSubmission, Submit};
use sn17_jobs::{BuiltInJudge, DeviceArgs, ScoringProcess};
use sn17_models::Choice;
use sn17_splat::{Splats, SpzDialect};
use sn17_store::conformance::{ManualClock, samples, work};
use sn17_store::{Embedded, MemoryBlobs, Options};

const STEP_SECS: u64 = 5;

pub(crate) struct Season<'a> {
    pub(crate) models: &'a Choice,
    pub(crate) seed: u64,
    pub(crate) minutes: u64,
    /// Their uids count from 0.
    pub(crate) miners: u8,
    pub(crate) prompts: Vec<String>,
}

/// Returns the network as the season leaves it. `make` gets a miner's uid, a prompt and a seed.
pub(crate) async fn play(season: Season<'_>, make: impl Fn(u8, &str, u64) -> Splats) -> anyhow::Result<App> {
    let Season { models, seed, minutes, miners, prompts } = season;
    let clock = ManualClock::default();
    let app = network(&clock, seed, miners, prompts).await?;
    let models = crate::objects::models(models)?;
    let scorer = Arc::new(ScoringProcess::new(models, app.policy(), DeviceArgs::default())?);
    println!("models: {}", scorer.start().await?.model_version);
    let (judge, queue) = (BuiltInJudge::new(Arc::clone(&scorer), *app.policy()), &app.ports().queue);
    let mut free_at: Vec<u64> = (0..miners).map(|uid| app.now().secs() + 10 * u64::from(uid)).collect();
    for step in 0..minutes * 60 / STEP_SECS {
        for (uid, free_at) in (0..).zip(&mut free_at).filter(|(_, free_at)| **free_at <= app.now().secs()) {
            *free_at = mine(&app, uid, &make).await?;
        }
        for delivery in queue.receive(QueueName::Scoring, 10, 60, 0).await? {
            work::score(&app, &delivery, &*scorer).await?;
            queue.ack(&delivery.receipt).await?;
        }
        for delivery in queue.receive(QueueName::Judging, 10, 60, 0).await? {
            work::judge(&app, &delivery, &judge).await?;
            queue.ack(&delivery.receipt).await?;
            eprintln!("minute {}: a duel has ended", step * STEP_SECS / 60);
        }
        app.make_duels().await?;
        clock.advance(STEP_SECS);
    }
    Ok(app)
}

async fn network(clock: &ManualClock, seed: u64, miners: u8, prompts: Vec<String>) -> anyhow::Result<App> {
    let store = Arc::new(Embedded::memory(clock.clock(), Options::default())?);
    let ports = Ports { ledger: store.clone(), blobs: Arc::new(MemoryBlobs::default()), queue: store };
    let (clock, random) = (clock.clone(), Mutex::new(Rng::with_seed(seed)));
    let host = Host {
        now: Arc::new(move || clock.now()),
        random: Arc::new(move || random.lock().expect("drawing does not panic").u128(..)),
    };
    let mut policy = Policy::default();
    policy.judge.enabled = true;
    let prompts = PromptBook::new(prompts, Vec::new());
    let app = App::new(ports, host, policy, samples::VALIDATOR, KeySecret::new([7; 32]), prompts);
    let neuron = |uid: u8| Neuron {
        uid: uid.into(),
        hotkey: samples::hotkey(uid),
        coldkey: None,
        stake: 0.0,
        incentive: 0.0,
    };
    app.apply_roster((0..miners).map(neuron).collect()).await?;
    Ok(app)
}

/// Pulls a task and hands in its result. Returns when to pull again, in Unix seconds.
async fn mine(app: &App, uid: u8, make: &impl Fn(u8, &str, u64) -> Splats) -> anyhow::Result<u64> {
    let (hotkey, now, policy) = (samples::hotkey(uid), app.now(), *app.policy());
    let task = match app.pull(hotkey).await? {
        PullAnswer::Wait { cooldown_until, .. } => return Ok(cooldown_until),
        PullAnswer::Task(task) => task,
    };
    let seed = u64::try_from(app.random() >> 64)?;
    let made = make(uid, &task.prompt, seed);
    let spz = sn17_splat::encode_spz(&made, SpzDialect::Network, 1)?;
    let payload =
        Payload { blob: format!("submissions/{seed}"), bytes: spz.len() as u64, sha256: sha256(&spz) };
    let Ports { ledger, blobs, .. } = app.ports();
    let upload = blobs.begin(&BlobKey(payload.blob.clone())).await?;
    blobs.part(&upload, spz.into()).await?;
    blobs.finish(&upload).await?;
    let result = Submit {
        hotkey,
        task: task.id,
        signature_is_valid: true,
        signature: String::new(),
        submit_time: i64::try_from(now.0 * 1_000_000)?,
        prompt_sha256: sha256(task.prompt.as_bytes()),
        payload: Some(payload),
        refusal: None,
    };
    let received = ReceivedSubmission::new(result);
    run_decision(&**ledger, &|| samples::decision_id().0, now, policy, move |tx| {
        submit::receive(tx, &received)
    })
    .await?;
    Ok(now.secs() + policy.miners.cooldown_secs)
}
