//! Each operation once, by the use cases themselves.

use std::convert::Infallible;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use futures_util::stream;
use sn17_app::ports::{Delivery, Receipt};
use sn17_app::{
    AddTask, AssignedTask, Caller, Disposition, KeyLimits, LoadedPrompt, Previews, PullAnswer, Scored,
    Scorer, ScoringJob, Sender, SubmitOutcome,
};
use sn17_core::TaskId;
use sn17_core::index::OpenQueue;
use sn17_core::ledger::{Effect, LoadSpec, OpenPage};
use sn17_core::repeats::Profile;
use sn17_core::scoring::Metrics;
use sn17_core::settle::{Finding, Remarks};
use sn17_core::state::{Measurement, ModelSet, Origin, Ranking, SubmissionState};
use sn17_scaling::costs::{Operation, VERDICT_MS};
use sn17_store::conformance::work;

use crate::network::Network;

/// Scores everything well, with the pictures that are wanted and this profile.
struct Good(Option<Profile>);

#[async_trait]
impl Scorer for Good {
    async fn score(&self, job: ScoringJob) -> Scored {
        let metrics = Metrics { alignment: 1.0, iqa: 0.9, lpips: 0.9, ssim: 0.9 };
        let [front, grid, neutral, turntable] = [const { Bytes::from_static(&[0; 64]) }; 4];
        let previews = job.wants_pictures.then_some(Previews { front, grid, neutral, turntable });
        let ranking = Ranking {
            alignment: 1.0,
            agreement: 1.0,
            quality: 0.5,
            damage: None,
            flaw: None,
            doubts: Vec::new(),
        };
        let measurement = Measurement { model_version: "open-5".to_owned(), ranking };
        Scored {
            finding: Finding::Measured {
                metrics,
                synthetic: false,
                models: ModelSet::Original,
                likeness: None,
            },
            remarks: Remarks::default().with_profile(self.0),
            ranking: None,
            for_judge: (job.wants_pictures && job.looks_for_tricks).then_some(measurement),
            previews,
            thumbnail: Some(Bytes::from_static(&[0; 1500])),
        }
    }
}

async fn key(network: &Network, hourly: Option<u32>) -> Caller {
    let key = network
        .app
        .add_key("owner", KeyLimits { hourly: hourly.or(Some(0)), daily: Some(0) })
        .await
        .expect("a key is made");
    network.app.authenticate(&key.text).await.expect("it can be read").expect("it is good")
}

async fn add(network: &Network, caller: &Caller) -> TaskId {
    let prompt = LoadedPrompt::Text("a small wooden chair with three legs".to_owned());
    let request = AddTask::new(prompt, Origin::Api);
    network.app.add_task(caller, request).await.expect("a task is accepted")
}

/// All that a pull costs, from its verified headers to its answer.
async fn ask(network: &Network, miner: usize) -> PullAnswer {
    let caller = network.pull(miner);
    assert_eq!(network.app.admit(&caller).await.expect("it is looked up"), Sender::Miner(caller.hotkey()));
    network.app.pull(caller.hotkey()).await.expect("a pull is answered")
}

pub(crate) async fn pull(network: &Network, miner: usize) -> AssignedTask {
    match ask(network, miner).await {
        PullAnswer::Task(task) => task,
        other @ PullAnswer::Wait { .. } => panic!("the miner may have a task: {other:?}"),
    }
}

pub(crate) async fn submit<'a>(
    app: &'a sn17_app::App,
    network: &Network,
    miner: usize,
    task: &AssignedTask,
) -> sn17_app::TakenSubmission<'a> {
    let (caller, body) = network.submission(miner, task);
    let body = stream::iter([Ok::<_, Infallible>(Bytes::from(body))]);
    app.submit(caller, &Default::default(), body, || Some(())).await.expect("it is taken")
}

pub(crate) async fn settle(app: &sn17_app::App, task: TaskId, hotkey: sn17_core::Hotkey) {
    settle_by(app, task, hotkey, &Good(None)).await;
}

async fn settle_by(app: &sn17_app::App, task: TaskId, hotkey: sn17_core::Hotkey, scorer: &Good) {
    let effect = Effect::Score { task, hotkey };
    let delivery = Delivery::new(Receipt(String::new()), effect, 1);
    assert_eq!(work::score(app, &delivery, scorer).await.expect("it is settled"), Disposition::Done);
}

/// What scoring costs with models that look for repeats.
async fn with_a_profile() -> Operation {
    let mut network = Network::start(|_| {}).await;
    let app = Arc::clone(&network.app);
    // The record of the profiles grows until the window is full.
    let mut last = Operation::default();
    for _ in 0..app.policy().rewards.window_secs / app.policy().miners.cooldown_secs {
        network.time.pass(1000 * app.policy().miners.cooldown_secs);
        let task = pull(&network, 4).await;
        drop(submit(&app, &network, 4, &task).await);
        network.measure("").await;
        let profile = Profile::new(&[[0.1; _]; _], &[[0.1; _]; _], 0.5, &[[0.5; _]; _], &[0.1; _]);
        settle_by(&app, task.id, network.hotkey(4), &Good(Some(profile))).await;
        last = network.measure("score and settle, synthetic, with the search for repeats").await;
    }
    last
}

/// The dearer kind of an idle miner's pulls, which renews its presence.
async fn idle_on_demand() -> Operation {
    let mut network = Network::under(&sn17_core::policy::Policy::on_demand()).await;
    assert!(matches!(ask(&network, 4).await, PullAnswer::Wait { .. }));
    network.measure("pull on demand, nothing waits").await
}

/// Every operation, in the order of a task's life.
pub(crate) async fn measure() -> Vec<Operation> {
    // Every miner counts as active, so that a task waits for all its copies.
    let mut network = Network::start(|policy| {
        policy.duels.inactive_secs = u64::MAX;
        // The costs are those of a large network.
        policy.duels.few_miners.below = 0;
    })
    .await;
    let app = Arc::clone(&network.app);
    let mut operations = Vec::new();
    let (quota, free) = (key(&network, Some(1000)).await, key(&network, None).await);
    network.measure("").await;

    // A synthetic task first, while no other is there.
    let synthetic = pull(&network, 4).await;
    operations.push(network.measure("pull, nothing waits: a synthetic task").await);
    ask(&network, 4).await;
    operations.push(network.measure("pull again with a task in hand").await);
    drop(submit(&app, &network, 4, &synthetic).await);
    operations.push(network.measure("submit, synthetic").await);
    settle(&app, synthetic.id, network.hotkey(4)).await;
    operations.push(network.measure("score and settle, synthetic").await);
    ask(&network, 4).await;
    operations.push(network.measure("pull, too early, once a second").await);
    ask(&network, 4).await;
    operations.push(network.measure("pull, too early, again in the same second").await);

    // A refresh of the hints is an operation of its own.
    network.time.pass(2_000);
    // No task waits for a strong miner, so with fresh hints this page costs nothing.
    let page = OpenPage { queue: OpenQueue::StrongOnly, after: None, limit: 8 };
    let load = LoadSpec { keys: Vec::new(), open_tasks: vec![page] };
    app.ports().ledger.read(network.time.now(), load).await.expect("the hints are taken");
    operations.push(network.measure("refresh the hints, 4 shards").await);

    let task = add(&network, &quota).await;
    operations.push(network.measure("add_task, a text, with an hourly quota").await);
    let other = add(&network, &free).await;
    operations.push(network.measure("add_task, a text, without a quota").await);
    app.status(&quota, task).await.expect("a status");
    operations.push(network.measure("status").await);

    let names = [
        ["pull, a client's task", "submit, a client's task", "score and settle, a client's first result"],
        ["", "", "score and settle, a client's later result"],
        ["", "", ""],
        ["pull, the last place of a client's task", "", "score and settle, a client's last result"],
    ];
    // Both were accepted in the same millisecond, so their ids say which comes first.
    let mut first = task;
    // All miners are at work when the first result arrives, so the task reads their usual times.
    let mut held = Vec::new();
    for (miner, [pulling, ..]) in names.into_iter().enumerate() {
        let pulled = pull(&network, miner).await;
        first = pulled.id;
        assert!([task, other].contains(&pulled.id), "a client's task");
        push(&mut operations, network.measure(pulling).await);
        held.push(pulled);
    }
    for (miner, (pulled, [_, submitting, settling])) in held.iter().zip(names).enumerate() {
        drop(submit(&app, &network, miner, pulled).await);
        push(&mut operations, network.measure(submitting).await);
        settle(&app, pulled.id, network.hotkey(miner)).await;
        push(&mut operations, network.measure(settling).await);
    }
    let owner = if first == task { &quota } else { &free };
    let ended = app.task_of(owner, first).await.expect("a view").expect("the client's task");
    network.measure("").await;
    app.task_of(owner, first).await.expect("a view").expect("the client's task");
    assert_eq!(app.results(first, &ended, 1).await.expect("a result").len(), 1, "{:?}", ended.state);
    operations.push(network.measure("result").await);
    operations.extend(waits(&mut network).await);

    let open = add(&network, &free).await;
    network.measure("").await;
    network.time.pass(600_000);
    app.timer(Effect::Timer { task: open, at: network.time.now() }).await.expect("it ends");
    operations.push(network.measure("end a task by its timer").await);
    app.timer(Effect::Timer { task: first, at: network.time.now() }).await.expect("it is reviewed");
    operations.push(network.measure("review a client's results").await);
    operations.push(with_a_profile().await);
    operations.push(idle_on_demand().await);
    operations.extend(crate::waiting::measure().await);
    operations.extend(crate::library::measure().await);
    operations.extend(crate::duels::measure().await);
    operations
}

fn push(operations: &mut Vec<Operation>, operation: Operation) {
    if !operation.name.is_empty() {
        operations.push(operation);
    }
}

/// The wait for a verdict that comes after the usual time, and for one that never comes.
async fn waits(network: &mut Network) -> Vec<Operation> {
    let app = Arc::clone(&network.app);
    let mut operations = Vec::new();
    // The process gets to know how long waits are.
    for name in ["", "", "wait for a verdict, the median", "wait for a verdict, the longest"] {
        network.time.pass(400_000);
        let task = pull(network, 4).await;
        let taken = submit(&app, network, 4, &task).await;
        network.measure("").await;
        if !name.ends_with("longest") {
            let (app, hotkey) = (Arc::clone(&network.elsewhere), network.hotkey(4));
            let settled = async move {
                let reason = "as planned".to_owned();
                let finding = Finding::Failed { reason };
                app.settle(task.id, hotkey, finding).await.expect("it is settled");
            };
            network.time.plan(network.time.now().plus_ms(VERDICT_MS), Box::pin(settled));
        }
        let answer = taken.answer().await.expect("an answer");
        let is_pending = matches!(answer.outcome, SubmitOutcome::Taken(SubmissionState::Submitted { .. }));
        assert_eq!(is_pending, name.ends_with("longest"), "{answer:?}");
        let operation = Operation { name, ..network.measure("").await };
        push(&mut operations, operation);
    }
    operations
}
